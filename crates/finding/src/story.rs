//! A [`Story`] is a sequence in readable form: the sender, call, time and ether of each step, the changes, and the failure
//! of the last call.

use super::{
    account_layouts::{Delegations, declares},
    escape::{code_span, escape_markdown},
    loops::Loop,
    revert_mismatch::RevertMismatch,
    signatures::decoded_error,
    slots::{Slots, number},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Stage,
    evm::{Executor, Outcome, Preimage, SlotAccess, Snapshot, Status},
};
use bellwether_source::compile::{SourceId, Span};
use bellwether_world::{
    harness::{self, Action, Harness},
    input::{
        BlockWords, CallbackAction, Deployment, EnvStep, FunctionKind, InstanceId, Origin, Sequence, SetupStep,
        Transaction, Type,
        brief::short,
        print::{Names, amount, brief, display_call, duration},
    },
    world::{Account, PROXY_SLOTS, World},
};
use foundry_compilers::artifacts::StorageLayout;
use std::{cell::RefCell, collections::BTreeMap, fmt::Write};

/// The maximum number of changes that are shown for a loop, or for a call in a summary.
pub(super) const MAX_CHANGES: usize = 5;

/// A variable that a call changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// Its name: `balances[alice]`.
    pub name: String,
    /// Its value before.
    pub before: String,
    /// Its value after.
    pub after: String,
}

/// One call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoryStep {
    /// The call in readable form: `deposit{value: 1 ether}(5)`.
    pub call: String,
    /// The name of the sender.
    pub sender: String,
    /// The delay before the call, such as `1 day`; empty if none.
    pub wait: String,
    /// The variables that the call changed. For a failed call, the changes before the revert.
    pub changes: Vec<Change>,
    /// The result: `ok`, `panic 0x01`, `revert Unauthorized()`.
    pub result: String,
    /// The result for display: `panic 0x01: assertion failed`.
    pub ending: String,
    /// Whether the call failed, which rolls its changes back.
    pub failed: bool,
    /// The definition of the function.
    pub definition: Option<(SourceId, Span)>,
    /// Whether it belongs to the setup.
    pub is_setup: bool,
}

/// A sequence in readable form.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Story {
    /// The deployment, then each transaction.
    pub steps: Vec<StoryStep>,
}

impl StoryStep {
    /// The changes that it made, a line each: `total: 0 → 1`, `before the revert, total: 1 → 0`.
    pub fn told_changes(&self) -> impl Iterator<Item = String> {
        let describe = |Change { name, before, after }: &Change| format!("{}{name}: {before} → {after}", self.until());
        self.changes.iter().map(describe)
    }

    /// The call without its arguments and its ether: `open(…)`.
    pub fn brief_call(&self) -> String {
        let rounds = self.call.rfind(" × ").map_or("", |at| &self.call[at..]);
        match self.call.find(['(', '{']) {
            Some(end) if !self.call[end..].starts_with("()") => format!("{}(…){rounds}", &self.call[..end]),
            _ => self.call.clone(),
        }
    }

    /// Whether two steps differ at most in their changes.
    pub(super) fn repeats(&self, other: &Self) -> bool {
        !self.is_setup
            && (&self.call, &self.sender, &self.ending, &self.wait)
                == (&other.call, &other.sender, &other.ending, &other.wait)
    }

    /// Rounds of `period` steps as one step with their combined changes: `(open(), bob: close()) × 50`.
    pub(super) fn of_rounds(steps: &[Self], period: usize) -> Self {
        let mut changes: Vec<Change> = Vec::new();
        for change in steps.iter().flat_map(|step| &step.changes) {
            let has_room = changes.len() < MAX_CHANGES;
            match changes.iter_mut().find(|known| known.name == change.name) {
                Some(known) => known.after.clone_from(&change.after),
                None => changes.extend(has_room.then(|| change.clone())),
            }
        }
        let (first, rounds) = (&steps[0], steps.len() / period);
        let later = String::from_iter(steps[1..period].iter().map(|step| {
            let wait = if step.wait.is_empty() { String::new() } else { format!("after {} ", step.wait) };
            let sender = if step.sender == first.sender { String::new() } else { format!("{}: ", step.sender) };
            format!(", {wait}{sender}{}", step.call)
        }));
        let round = if period == 1 { first.call.clone() } else { format!("({}{later})", first.call) };
        let wait = if first.wait.is_empty() { String::new() } else { format!("{} each", first.wait) };
        Self { call: format!("{round} × {rounds}"), wait, changes, ..first.clone() }
    }

    /// The prefix for a change that was rolled back.
    fn until(&self) -> &'static str {
        if self.failed { "before the revert, " } else { "" }
    }
}

impl Story {
    /// The steps, with each loop as one.
    pub fn folded(&self) -> Vec<StoryStep> {
        let step = |of: Loop| match &self.steps[of.range()] {
            [only] => only.clone(),
            steps => StoryStep::of_rounds(steps, of.period),
        };
        Loop::split(&self.steps, StoryStep::repeats).into_iter().map(step).collect()
    }

    /// The calls after the setup, on one line. Without such calls, the last setup step.
    pub fn calls(&self, separator: &str) -> String {
        Vec::from_iter(self.told_steps().into_iter().map(|step| step.call)).join(separator)
    }

    /// The folded steps after the setup, or else the last setup step.
    pub fn told_steps(&self) -> Vec<StoryStep> {
        let setup = self.steps.iter().filter(|step| step.is_setup).count();
        self.folded().into_iter().skip(setup.min(self.steps.len().saturating_sub(1))).collect()
    }

    /// Numbered lines of plain text, indented by two spaces.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for (number, step) in self.folded().iter().enumerate() {
            let wait = if step.wait.is_empty() { String::new() } else { format!("after {}, ", step.wait) };
            let _ = writeln!(text, "  {}. {wait}{}: {} → {}", number + 1, step.sender, step.call, step.ending);
            for change in step.told_changes() {
                let _ = writeln!(text, "       {change}");
            }
        }
        text
    }

    /// The steps as a numbered Markdown list.
    pub fn to_markdown(&self) -> String {
        let mut text = String::new();
        for (number, step) in self.folded().iter().enumerate() {
            let wait = if step.wait.is_empty() { String::new() } else { format!("*{} later*, ", step.wait) };
            let verb = if step.call.starts_with("new ") { "deploys" } else { "calls" };
            let [sender, ending] = [&step.sender, &step.ending].map(|text| escape_markdown(text));
            let call = code_span(&step.call);

            let _ = writeln!(text, "{}. {wait}**{sender}** {verb} {call} → {ending}", number + 1);
            for Change { name, before, after } in &step.changes {
                let values = escape_markdown(&format!("{before} → {after}"));
                let _ = writeln!(text, "   - {}{}: {values}", step.until(), code_span(name));
            }
        }
        text
    }
}

/// The calls of a world's setup, one line each, except those that set stubs' return values. A sender other than the
/// deployer is named.
pub fn told_setup_calls(harness: &Harness) -> Vec<String> {
    let name = |address: Address| name(harness, address);
    let calls = harness.setup.steps().iter().filter_map(|step| match step {
        SetupStep::Call(call) if harness.calls.function(call.call).kind != FunctionKind::Answer => Some(call),
        _ => None,
    });
    let describe = |transaction: &Transaction| {
        let call_text = call(harness, transaction, &name);
        match transaction.sender == World::owner() {
            true => call_text,
            false => format!("{}: {call_text}", sender(&name, transaction.sender)),
        }
    };
    calls.map(describe).collect()
}

/// Formats a call as in a counterexample.
pub fn format_call(harness: &Harness, transaction: &Transaction) -> String {
    call(harness, transaction, &|address| name(harness, address))
}

/// Replays the sequence from a clean world and describes each step.
pub fn tell(harness: &Harness, sequence: &Sequence) -> Story {
    describe_steps(harness, sequence, &mut harness.executor(), |_, _, _| {})
}

/// Like [`tell`], with a given executor. `each` receives every step, the slots of its changes, and the account names so
/// far.
pub(super) fn describe_steps(
    harness: &Harness,
    sequence: &Sequence,
    executor: &mut Executor,
    mut each: impl FnMut(&harness::ExecutedStep<'_>, Vec<Option<SlotAccess>>, Names<'_>),
) -> Story {
    executor.set_detailed(true);
    let mut story = Story::default();
    // An upgrade and the calls before it are part of the counterexample.
    let setup_steps = harness.history_start(sequence.setup.steps()).unwrap_or(sequence.setup.steps().len());
    let mut preimages = Vec::new();
    let mut delegations = Delegations::default();
    let created = RefCell::new(CreatedNames::default());
    let name = |address: Address| created.borrow().account(harness, address);
    harness.run(executor, sequence, |step| {
        preimages.extend(step.executor.observation().preimages.iter().cloned());
        created.borrow_mut().record(harness, step.after);
        delegations.record(harness, step);
        let (slots, changes) =
            changes(harness, &preimages, step, &created.borrow(), &delegations, &name).into_iter().unzip();
        each(step, slots, &name);
        story.steps.push(StoryStep {
            call: match step.action {
                Action::Deploy(deployment) => creation(harness, deployment, &name),
                Action::Call(call) => self::call(harness, call, &name),
            },
            is_setup: story.steps.len() < setup_steps,
            sender: sender(&name, step.action.sender()),
            wait: step.action.transaction().map(wait).unwrap_or_default(),
            changes,
            result: result(harness, step.outcome),
            ending: step_ending(harness, step),
            failed: step.outcome.status != Status::Success,
            definition: step.action.transaction().and_then(|call| harness.definition(call.call)),
        });
    });
    story
}

/// A slot of an account, with its words before and after.
type SlotChange = (Address, U256, U256, U256);

/// The slots that a step changed. For a failed step, the changes before the revert.
fn changed_slots(step: &harness::ExecutedStep<'_>) -> Vec<SlotChange> {
    if step.outcome.status == Status::Success {
        return step.before.changes(step.after);
    }
    let writes = &step.executor.observation().writes;
    let last: BTreeMap<(Address, U256), U256> =
        writes.iter().map(|write| ((write.address, write.slot), write.value)).collect();
    let changes = last.into_iter().map(|((of, slot), after)| (of, slot, step.before.slot(of, slot), after));
    changes.filter(|(_, _, before, after)| before != after).collect()
}

/// The changes of a step: storage by variable name, in the layout of its instance or implementation, then the balances of
/// instances. Contracts that a failed call created have no names, and are left out.
fn changes(
    harness: &Harness,
    preimages: &[Preimage],
    step: &harness::ExecutedStep<'_>,
    created: &CreatedNames,
    delegations: &Delegations,
    name: &dyn Fn(Address) -> Option<String>,
) -> Vec<(Option<SlotAccess>, Change)> {
    let mut changes = Vec::new();
    let calls = &harness.calls;
    let owner = |address: Address| match calls.at(address) {
        Some(InstanceId::MAIN) => String::new(),
        _ => format!("{}: ", name(address).unwrap_or_else(|| short(&address.to_string()))),
    };
    let failed = step.outcome.status != Status::Success;
    for (address, slot, before, after) in changed_slots(step) {
        let Some(VisibleStorage { kind, layout }) = created.storage(harness, address) else { continue };
        if failed && kind.is_none() {
            continue;
        }
        let delegated = delegations.layout(harness, address, slot, preimages);
        let layout = match &delegated {
            Some(delegated) if layout.is_none_or(|own| !declares(own, slot, preimages)) => Some(&**delegated),
            _ => layout,
        };
        let named = Slots::new(layout, preimages, name).describe(slot, before, after);
        changes.extend(named.into_iter().map(|(name, before, after)| {
            (Some(SlotAccess { address, slot }), Change { name: format!("{}{name}", owner(address)), before, after })
        }));
    }
    for instance in calls.instances() {
        let (before, after) = (step.before.balance(instance.address), step.after.balance(instance.address));
        if before != after {
            let name = format!("{}balance", owner(instance.address));
            let [before, after] = [before, after].map(|wei| short(&amount(wei)));
            changes.push((None, Change { name, before, after }));
        }
    }
    changes
}

/// The storage of an account whose changes are shown.
pub(super) struct VisibleStorage<'a> {
    /// Its instance; `None` for an account that the world does not know.
    pub(super) kind: Option<InstanceId>,
    /// The layout, where it is known.
    pub(super) layout: Option<&'a StorageLayout>,
}

/// The contracts created during a sequence, each with its representative instance and its name.
#[derive(Debug, Default)]
pub(super) struct CreatedNames {
    created: BTreeMap<Address, (Option<InstanceId>, String)>,
    /// The first implementation of each proxy, with a name if the world has only numbered it.
    implementations: BTreeMap<Address, (Address, Option<String>)>,
    /// The latest state, for the labels of `vm.label`.
    state: Option<Snapshot>,
}

impl CreatedNames {
    /// Names the contracts that a state lists and that have no name yet.
    pub(super) fn record(&mut self, harness: &Harness, state: &Snapshot) {
        let mut new: Vec<Address> = state.created().filter(|at| !self.created.contains_key(at)).collect();
        new.retain(|at| harness.calls.at(*at).is_none());
        new.reverse();
        for at in new {
            let code = state.code(at);
            let kind = harness.kind_at(state, at);
            let recognised = || {
                let program = *harness.programs.recognise(&code, Stage::Runtime).first()?;
                Some(&harness.build.contract(harness.programs.get(program).contract).name)
            };
            let Some(plain) = kind.map(|id| &harness.calls.instance(id).name).or_else(recognised) else { continue };
            self.add(harness, at, kind, plain);
        }
        self.record_implementations(harness, state);
        self.state = Some(state.clone());
    }

    /// Names a contract, with a number if the plain name is taken.
    pub(super) fn add(&mut self, harness: &Harness, address: Address, kind: Option<InstanceId>, plain: &str) {
        let is_free = |name: &String| {
            self.created.values().all(|(_, taken)| taken != name)
                && harness.calls.named(name).is_none_or(|id| Some(id) == kind)
        };
        let name =
            std::iter::once(plain.to_owned()).chain((2..).map(|number| format!("{plain}{number}"))).find(is_free);
        self.created.insert(address, (kind, name.unwrap_or_default()));
    }

    /// Names `staking2` as `stakingImplementation`, if a proxy starts with it.
    fn record_implementations(&mut self, harness: &Harness, state: &Snapshot) {
        for proxy in harness.calls.instances() {
            let id = match proxy.origin {
                _ if self.implementations.contains_key(&proxy.address) => None,
                Origin::Proxy(id) => Some(id),
                _ => harness.calls.at(Address::from_word(state.slot(proxy.address, PROXY_SLOTS[0]).into())),
            };
            let Some(instance) = id.filter(|it| *it != InstanceId::MAIN).map(|it| harness.calls.instance(it)) else {
                continue;
            };
            let numbered = instance.name.split_at_checked(instance.contract.len()).filter(|(stem, number)| {
                stem.eq_ignore_ascii_case(&instance.contract) && number.parse::<u32>().is_ok()
            });
            let is_taken = |name: &String| {
                harness.calls.named(name).is_some()
                    || (self.implementations.values())
                        .any(|(at, it)| *at != instance.address && it.as_ref() == Some(name))
            };
            let name = numbered.map(|(stem, _)| format!("{stem}Implementation")).filter(|it| !is_taken(it));
            self.implementations.insert(proxy.address, (instance.address, name));
        }
    }

    /// The name of a proxy's implementation, if it replaces the world's.
    fn implementation(&self, address: Address) -> Option<String> {
        self.implementations.values().find(|(at, _)| *at == address)?.1.clone()
    }

    /// The name of an account, including contracts created during the sequence.
    pub(super) fn account(&self, harness: &Harness, address: Address) -> Option<String> {
        self.implementation(address).or_else(|| name(harness, address)).or_else(|| self.name(address))
    }

    /// The storage of an account; `None` for an attacker or a stub, whose script or return values the call already
    /// shows.
    pub(super) fn storage<'a>(&self, harness: &'a Harness, address: Address) -> Option<VisibleStorage<'a>> {
        let calls = &harness.calls;
        let kind = calls.at(address).or_else(|| self.kind(address));
        let is_script = matches!(World::account(address, calls), Account::Actor(_))
            || kind.is_some_and(|id| calls.instance(id).origin == Origin::StandIn);
        let layout = kind.and_then(|id| calls.instance(id).layout.as_deref());
        (!is_script).then_some(VisibleStorage { kind, layout })
    }

    fn name(&self, address: Address) -> Option<String> {
        let label = || {
            // Tests label accounts "alice" and "owner" too, and may use one label twice. The zero address holds the marks of a setup.
            let label = self.state.as_ref()?.label(address).filter(|_| !address.is_zero())?;
            Some(format!("{}@{}", label.escape_debug(), &address.to_string()[38..]))
        };
        self.created.get(&address).map(|(_, name)| name.clone()).or_else(label)
    }

    fn kind(&self, address: Address) -> Option<InstanceId> {
        self.created.get(&address)?.0
    }
}

/// The result of a call, in the words of the JSON output: `ok`, `panic 0x01`, `revert Reason`, `halt ...`.
fn result(harness: &Harness, outcome: &Outcome) -> String {
    outcome.told(|selector| harness.build.error_name(selector).map(str::to_owned))
}

/// The result of a call for display, with the meaning of a panic code.
pub fn ending(harness: &Harness, outcome: &Outcome) -> String {
    let names = |address| name(harness, address);
    if let Some(RevertMismatch { actual, expected }) = RevertMismatch::of(&harness.build, outcome, &names) {
        return format!("{actual}, but the test expects {expected}");
    }
    outcome.told_in_words(|_| decoded_error(&harness.build, &outcome.output, &names))
}

/// The result of a step for display. A boolean property fails by returning false.
pub(super) fn step_ending(harness: &Harness, step: &harness::ExecutedStep<'_>) -> String {
    let is_property = step.action.transaction().is_some_and(|call| {
        let returns_bool = matches!(&harness.calls.function(call.call).outputs[..], [only] if only.ty == Type::Bool);
        returns_bool && harness.calls.property(call.call).is_some()
    });
    match is_property && step.outcome.status == Status::Success && step.outcome.output[..] == [0; 32] {
        true => "returns false".to_owned(),
        false => ending(harness, step.outcome),
    }
}

/// Formats a call with its callback.
pub(super) fn call(harness: &Harness, call: &Transaction, name: &dyn Fn(Address) -> Option<String>) -> String {
    let call_text = plain_call(harness, call, name);
    if call.has_svm_words() {
        // The cheatcodes log the values that they make of these.
        return call_text;
    }
    let call_text = if call.env.is_batched { format!("{call_text} in the same transaction") } else { call_text };
    let Some(callback) = call.callback.as_deref() else { return call_text };
    let reentrant_sender = sender(name, callback.account);
    // The attacker's contract may be the transaction's target, in which case the calldata is irrelevant.
    let call_text = if call.at == Some(callback.account) { format!("a call of {reentrant_sender}") } else { call_text };
    let action = match &callback.action {
        CallbackAction::Revert => "reverts".to_owned(),
        CallbackAction::BurnGas => "uses up all gas".to_owned(),
        CallbackAction::Bomb => "returns too much data to copy".to_owned(),
        CallbackAction::Answer => "accepts the call".to_owned(),
        CallbackAction::Return(words) => {
            format!("returns ({})", Vec::from_iter(words.iter().map(|word| short(&number(*word)))).join(", "))
        }
        CallbackAction::Repeat => "reenters with the same call".to_owned(),
        CallbackAction::Call(_) => {
            format!(
                "reenters with {}",
                Vec::from_iter(call.callback_calls().map(|call| plain_call(harness, call, name))).join(", then ")
            )
        }
    };
    let answer = callback.answer.map(|word| format!(" and returns {}", short(&number(word)))).unwrap_or_default();
    format!("{call_text} ({reentrant_sender} {action}{answer})")
}

/// Formats a call, naming any target but the main instance: `token.mint(alice, 5)`. Setting a stub's return value reads
/// `feed.price() returns 7`.
fn plain_call(harness: &Harness, call: &Transaction, name: &dyn Fn(Address) -> Option<String>) -> String {
    let instance = harness.calls.instance(call.call.target);
    let function = harness.calls.function(call.call);
    if function.kind == FunctionKind::Answer {
        let answers = call.arguments.iter().zip(&function.inputs);
        let answers: Vec<String> = answers.map(|(value, input)| brief(value, &input.ty, name)).collect();
        return format!("{}.{}() returns {}", instance.name, function.name, answers.join(", "));
    }
    let call_text = called_through(harness, call, name).unwrap_or_else(|| display_call(call, &harness.calls, name));
    match call.call.target {
        InstanceId::MAIN => call_text,
        _ if harness.proxied().is_some() && call.at == Some(harness.calls.main().address) => call_text,
        _ => {
            let at = name(call.at.unwrap_or(instance.address));
            format!("{}.{call_text}", at.as_ref().unwrap_or(&instance.name))
        }
    }
}

/// Formats a fallback call as the function of the world that its calldata encodes, as for a proxy.
fn called_through(harness: &Harness, call: &Transaction, name: &dyn Fn(Address) -> Option<String>) -> Option<String> {
    let calls = &harness.calls;
    if calls.function(call.call).kind != FunctionKind::Fallback {
        return None;
    }
    let inner = Transaction::encoded_by(&call.calldata(calls), calls)?;
    Some(display_call(&Transaction { value: call.value, ..inner }, calls, name))
}

pub(super) fn creation(harness: &Harness, deployment: &Deployment, name: &dyn Fn(Address) -> Option<String>) -> String {
    let instance = harness.calls.instance(deployment.instance);
    let inputs = instance.interface.constructor.inputs.iter();
    let arguments: Vec<_> =
        deployment.arguments.iter().zip(inputs).map(|(value, input)| brief(value, &input.ty, name)).collect();
    let value = if deployment.value.is_zero() {
        String::new()
    } else {
        format!("{{value: {}}}", short(&amount(deployment.value)))
    };
    let deployed = harness.deployed_contract(deployment.instance).map(|id| &harness.build.contract(id).name);
    if let Some(old) = harness.upgraded_from().filter(|_| deployment.instance == InstanceId::MAIN) {
        return format!("new proxy of the old {}", old.build.contract(old.contract).name);
    }
    let kind = match instance.origin {
        Origin::Deployed | Origin::Created | Origin::SetUp => String::new(),
        Origin::StandIn => " (a stand-in)".to_owned(),
        Origin::Proxy(_) if deployed.is_none() => " (behind a proxy)".to_owned(),
        Origin::Proxy(_) => format!(" (a proxy of {})", instance.contract),
    };
    format!("new {}{value}({}){kind}", deployed.unwrap_or(&instance.contract), arguments.join(", "))
}

/// The time and block before a call: `2 days`, `12 seconds, in a block with prevrandao 7`, or nothing.
pub(super) fn wait(call: &Transaction) -> String {
    let BlockWords { prevrandao, base_fee, coinbase } = call.env.block;
    let words = [
        prevrandao.map(|word| format!("prevrandao {}", short(&word.to_string()))),
        base_fee.map(|fee| format!("base fee {} (also the gas price)", amount(U256::from(fee)))),
        coinbase.map(|address| format!("coinbase {address}")),
    ];
    let words: Vec<String> = words.into_iter().flatten().collect();
    if words.is_empty() { time(call) } else { format!("{}, in a block with {}", time(call), words.join(" and ")) }
}

/// The time that passes before a call.
fn time(call: &Transaction) -> String {
    match (call.env.seconds, call.env.blocks) {
        (0, 0) => String::new(),
        // A delay shrunk to the minimum is irrelevant; most delays match the usual length of their blocks.
        (0 | 1, blocks) if blocks > 1 => format!("{blocks} blocks"),
        (seconds, blocks) if blocks <= 1 || EnvStep::of_seconds(seconds).blocks == blocks => duration(seconds),
        (seconds, blocks) => format!("{} and {blocks} blocks", duration(seconds)),
    }
}

/// The name of an account of the world. The main instance is named like its contract, in lower case, unless a test names it.
pub fn name(harness: &Harness, address: Address) -> Option<String> {
    harness.name_of(address)
}

pub(super) fn sender(name: &dyn Fn(Address) -> Option<String>, address: Address) -> String {
    name(address).unwrap_or_else(|| short(&address.to_string()))
}
