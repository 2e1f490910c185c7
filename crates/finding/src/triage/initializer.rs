//! Calls that come before a contract's initializer. They are possible only if the project deploys and initializes it in
//! separate transactions.

use super::{
    case::{Case, Executed, Suspicion, succeeds},
    confirmed::Confirmed,
    deployers::{creators, is_called_by_factory, script_that_postpones},
    implementation::{is_destroyed, is_upgradeable, on_implementation},
};
use bellwether_evm::evm::CallKind;
use bellwether_oracle::{
    oracle::{OracleSet, traits},
    proof::{Assumption, Reason},
};
use bellwether_source::names::is_called_initializer;
use bellwether_world::{
    harness::Harness,
    input::{CallId, FunctionId, FunctionKind, InstanceId, Origin, Sequence, Setup, SetupStep},
    world::{InitializerModifier, PROXY_SLOTS, initializer_modifier, is_first_initializer, is_initializer},
};

/// The setup lacks an initializer that the planned one calls. The controls restore it.
pub(super) fn left_out(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    let planned = harness.planned_setup(&sequence.setup);
    if harness.has_fixed_setup() || sequence.setup == *planned {
        return None;
    }
    let is_attack = traits(violation.oracle).is_attack();
    let (mut restored, mut assumptions) = (sequence.setup.steps().to_vec(), Vec::new());
    for (at, initializer) in planned_initializers(harness, planned) {
        let address = harness.calls.instance(initializer.target).address;
        let mut used =
            case.transactions().iter().filter(|transaction| transaction.succeeded).chain(case.steps().last());
        let Some(first) = used.find(|it| it.reaches(address)) else { continue };
        // Unless the attacker gains by it, a first call of the initializer is a deployment with other arguments.
        if first.call.call == initializer && !is_attack || case.setup().iter().any(|it| runs(harness, it, initializer))
        {
            continue;
        }
        assumptions.extend(before(&case.confirmed, initializer, oracles));
        let step = planned.steps()[at].clone();
        let deploys = |it: &SetupStep| matches!(it, SetupStep::Deploy(it) if it.instance == initializer.target);
        match restored.iter().position(deploys).filter(|_| deploys(&step)) {
            Some(own) => restored[own] = step,
            None => restored.push(step),
        }
    }
    let controls = Setup::new(restored).into_iter().chain([planned.clone()]).map(|it| case.after(it)).collect();
    Some(Suspicion { assumption: assumptions.into_iter().max_by_key(Assumption::cap)?, controls })
}

/// The attack begins with a call that works only once.
pub(super) fn front_run(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let initializer = case.confirmed.proof.initializer.or_else(|| blamed_initializer(case))?;
    let assumption = before(&case.confirmed, initializer, oracles)?;
    Some(Suspicion { assumption, controls: Vec::new() })
}

/// The function that an attack is blamed on, if it is an initializer that the project's setup has left open.
fn blamed_initializer(case: &Case) -> Option<CallId> {
    let Confirmed { harness, proof, .. } = &case.confirmed;
    if !harness.has_fixed_setup() {
        return None;
    }
    let blamed = proof.attack.as_ref()?.get(proof.blame.as_ref()?.fault)?;
    let step = case.transactions().iter().find(|step| step.succeeded && step.call.call == blamed.call)?;
    let function = step.call.call;
    let is_open =
        is_initializer(&harness.build, harness.contract_of(function.target), harness.calls.function(function))
            && !succeeds(harness, &step.call, &step.after)
            && !case.setup().iter().any(|earlier| runs(harness, earlier, function));
    is_open.then_some(function)
}

/// The initializer of a test's own instance reverts, because the fuzzer has put calls between the deployment and it.
pub(super) fn delayed(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let (last, earlier) = sequence.transactions.split_last()?;
    harness.repeated_test(&sequence.setup).filter(|_| harness.calls.is_created(last.call.target))?;
    // A proxy takes the call in its fallback function.
    let (data, mut functions) =
        (last.calldata(&harness.calls), harness.build.contracts.iter().flat_map(|contract| contract.abi.functions()));
    functions.find(|function| is_called_initializer(&function.name) && data.starts_with(&function.selector()[..]))?;
    let is_delayed = !case.steps().last()?.succeeded && case.setup().last()?.after.has_code(last.at?);
    is_delayed.then(|| case.suspect(&Vec::from_iter(0..earlier.len()), Reason::ContradictedDeployment.implied()))?
}

fn left_open(initializer: &str) -> Assumption {
    Reason::OpenInitializer.as_in(format!("it works only until the first `{initializer}`, so call that in the deploying transaction, and disable it on an implementation"))
}

/// What a finding assumes that comes before this initializer. `None` if an attacker can bring that about.
fn before(confirmed: &Confirmed, initializer: CallId, oracles: &mut OracleSet) -> Option<Assumption> {
    let Confirmed { harness, sequence, violation, .. } = confirmed;
    let (target, name) = (initializer.target, harness.calls.function(initializer).name.clone());
    let (instance, products) = (harness.calls.instance(target), oracles.products.clone());
    let has_factory = is_called_by_factory(harness, &products, initializer);
    // A test may initialize its contract in its next step, or leave it open in order to test the initializer.
    let is_of_test = match harness.calls.is_created(target) {
        true => harness.repeated_test(&sequence.setup).is_some(),
        false => harness.has_fixed_setup() && !harness.is_scripted() && has_factory,
    };
    if has_factory && is_template(confirmed, target) && !is_destroyed(confirmed, target) {
        return Some(left_open(&name));
    }
    if !is_of_test && (harness.has_fixed_setup() || instance.origin == Origin::Created) {
        // A recorded fixture may end before its tests initialize the contract.
        return harness.recorded().filter(|_| !harness.is_scripted()).map(|_| left_open(&name));
    }
    if traits(violation.oracle).takes_control && !has_factory && is_left_open_by_new_proxy(confirmed, initializer) {
        return inherits_first_initializer(harness, target).then(|| left_open(&name));
    }
    let is_proxy = instance.interface.functions.iter().any(|function| function.kind == FunctionKind::Fallback);
    let takes_proxy = || {
        traits(violation.oracle).chooses_code
            || has_implementation(confirmed, target) && is_destroyed(confirmed, target)
    };
    if is_proxy && !has_factory && !is_of_test && takes_proxy() {
        return Some(left_open(&name));
    }
    // A factory that uses `new` leaves no implementation behind.
    let is_copied =
        has_factory && harness.contract_of(target).is_some_and(|it| !creators(harness, &products, it).is_empty());
    if !is_copied && is_destroyed(confirmed, target) {
        let is_proved = !traits(violation.oracle).chooses_code && !is_of_test;
        return (!is_proved && (has_factory || is_of_test)).then(|| left_open(&name));
    }
    let is_behind_proxy = matches!(instance.origin, Origin::Proxy(_))
        && (is_called_initializer(&name)
            || planned_initializers(harness, &sequence.setup).iter().any(|it| it.1 == initializer));
    let is_takeover = traits(violation.oracle).takes_control;
    if !(is_behind_proxy || has_factory || is_of_test) {
        let is_doubtful = is_takeover || is_upgradeable(harness, target) && is_called_initializer(&name);
        return is_doubtful.then(|| left_open(&name));
    }
    let script = oracles.scripts.entry(initializer).or_insert_with(|| script_that_postpones(harness, initializer));
    Some(match script.clone() {
        Some(script) => Reason::OpenInitializer.as_in(format!("`{script}` leaves `{name}` to a later transaction, which an attacker can front-run, so make that call in the deploying transaction")),
        None if is_takeover && is_open_on_implementation(confirmed, initializer) => left_open(&name),
        None => Reason::ContradictedDeployment.implied(),
    })
}

/// Whether the planned setup leaves an implementation in an instance's ERC-1967 slot.
fn has_implementation(Confirmed { harness, sequence, .. }: &Confirmed, id: InstanceId) -> bool {
    let address = harness.calls.instance(id).address;
    let steps = Executed::planned(harness, &sequence.setup);
    steps.last().is_some_and(|last| !last.after.slot(address, PROXY_SLOTS[0]).is_zero())
}

/// Whether an instance is only the code that a factory's proxies or clones run: a step that cannot be repeated has created it, and it
/// holds nothing.
fn is_template(Confirmed { harness, sequence, .. }: &Confirmed, id: InstanceId) -> bool {
    let instance = harness.calls.instance(id);
    if instance.origin != Origin::Created {
        return false;
    }
    let steps = Executed::all(harness, &Sequence { setup: sequence.setup.clone(), transactions: Vec::new() });
    let (Some(creation), Some(last)) = (steps.iter().find(|step| step.after.has_code(instance.address)), steps.last())
    else {
        return false;
    };
    let is_once =
        creation.call.call.function == FunctionId::CONSTRUCTOR || !succeeds(harness, &creation.call, &creation.after);
    is_once
        && last.after.balance(instance.address).is_zero()
        && last.after.words(instance.address).all(|word| word.is_zero())
}

/// Whether a function is a reinitializer, and the setup runs another initializer, with which a new proxy starts.
fn is_left_open_by_new_proxy(Confirmed { harness, sequence, .. }: &Confirmed, call: CallId) -> bool {
    let Some(contract) = harness.contract_of(call.target) else { return false };
    let (build, calls) = (&harness.build, &harness.calls);
    let is_first = |(_, other): &(usize, CallId)| {
        other.target == call.target && *other != call && is_first_initializer(build, contract, calls.function(*other))
    };
    harness.upgraded_from().is_none()
        && initializer_modifier(build, contract, calls.function(call)) == Some(InitializerModifier::Reinitializer)
        && planned_initializers(harness, &sequence.setup).iter().any(is_first)
}

/// Whether an earlier version, which is a base, defines the first initializer. Such an heir may only be reached by an upgrade.
fn inherits_first_initializer(harness: &Harness, id: InstanceId) -> bool {
    let Harness { build, calls, .. } = harness;
    let Some(contract) = harness.contract_of(id) else { return false };
    let firsts = calls.instance(id).interface.functions.iter().filter(|it| is_first_initializer(build, contract, it));
    firsts.filter_map(|function| harness.definition(CallId { target: id, function: function.id })).all(
        |(source, span)| {
            let mut others = build.contract_ids().filter(|other| *other != contract).map(|other| build.contract(other));
            others.any(|base| base.source == source && base.span.contains(span) && base.is_deployable())
        },
    )
}

fn is_open_on_implementation(confirmed: &Confirmed, initializer: CallId) -> bool {
    on_implementation(confirmed, initializer.target).is_some_and(|sequence| {
        let mut steps = Executed::all(&confirmed.harness, &sequence).into_iter().skip(sequence.setup.steps().len());
        steps.all(|step| step.succeeded)
    })
}

/// The initializers of the planned setup, each with the index of its step: the call in a proxy's constructor, or a
/// call that succeeds only once. After an instance's first, its name or a modifier must say so too.
fn planned_initializers(harness: &Harness, setup: &Setup) -> Vec<(usize, CallId)> {
    let mut found: Vec<(usize, CallId)> = Vec::new();
    for (at, step) in Executed::planned(harness, setup).iter().enumerate().filter(|(_, it)| it.succeeded) {
        let call = step.call.call;
        if call.function == FunctionId::CONSTRUCTOR {
            let interface = &harness.calls.instance(call.target).interface;
            let delegated = step.nodes.iter().find(|node| node.kind == CallKind::Delegate && node.depth == 1);
            let function = delegated.and_then(|delegated| interface.by_selector(delegated.selector()?));
            found.extend(function.map(|it| (at, CallId { function: it.id, ..call })));
        } else if harness.contract_of(call.target).is_some()
            && (found.iter().all(|it| it.1.target != call.target)
                || is_initializer(&harness.build, harness.contract_of(call.target), harness.calls.function(call)))
            && !succeeds(harness, &step.call, &step.after)
        {
            found.push((at, call));
        }
    }
    found
}

/// Whether a step runs a function, directly or through another contract.
fn runs(harness: &Harness, step: &Executed, call: CallId) -> bool {
    let wanted = (harness.calls.instance(call.target).address, harness.calls.function(call).selector);
    step.succeeded && step.nodes.iter().any(|node| node.success && (node.target, node.selector()) == wanted)
}
