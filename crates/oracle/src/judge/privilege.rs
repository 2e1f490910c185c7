//! Judges privilege escalation. An attacker gains a role if its own calls get it past a `msg.sender` check, without any
//! call by a role holder. Authorisation by `tx.origin` is judged here too.

use super::{
    caveats::is_mock,
    judgement::{HELD, Judgement, judged},
    ownership::{self, owner_getter},
    subject_access::guard,
};
use crate::{
    attack::{
        Lab,
        account_storage::{is_debited, is_keyed_by},
        calls::sent_by,
        effects::{has_effect, is_user, received},
    },
    experiment::{
        Asset, Effect,
        Intervention::{Delay, Drop, Impersonate, Replace},
        Law, Query, Record, Run, Scenario, Select, Term, magnitude,
    },
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, CallKind, Edge, Snapshot};
use bellwether_world::{
    input::{
        CallTable, Callback, CallbackAction, EnvStep, FunctionKind, InstanceId, Origin, Transaction,
        packed::{has_part, holds},
    },
    world::{PROXY_SLOTS, World, attacker, is_deployer, is_initializer, users},
};
use std::rc::Rc;

const REMEDY: &str = "Restrict this function to the role's holder.";

/// The last sender takes a role, or uses one that it took.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    let of_standard_role = judged(lab, |lab| takes_standard_role(lab, scenario, run));
    of_standard_role.or_try(|| judged(lab, |lab| passes_role_check(lab, scenario, run)))
}

/// Whether only a privileged account can make a call.
pub(crate) fn is_restricted(lab: &mut Lab<'_>, record: &Record) -> bool {
    let call = &record.transaction;
    let Some(other_user) = users().find(|user| *user != call.sender) else { return false };
    let by_other_user = Transaction { sender: other_user, ..call.clone() };
    guard(lab, &record.scenario().start, &by_other_user).is_some()
}

/// The result that the last call of an attack must have.
#[derive(Clone, Copy)]
enum Goal {
    /// It writes an address of the attacker's choice to a slot of ERC-1967.
    Upgrade,
    /// It changes the owner of ERC-173.
    ChangeOwner,
    /// It passes a role check.
    Pass {
        check: RoleCheck,
        /// Whether the role has a holder after the scenario's setup.
        has_holder: bool,
    },
}

impl Goal {
    /// Runs a scenario, and tests whether its last call succeeds and reaches the goal.
    fn is_reached_by(self, lab: &mut Lab<'_>, scenario: &Scenario) -> bool {
        let Some(run) = lab.success(scenario, &[]) else { return false };
        match self {
            Self::Upgrade => upgrades_proxy(lab, &run),
            Self::ChangeOwner => changes_owner(lab, &run),
            Self::Pass { check, has_holder } => {
                if !check.is_passed_in(&run) {
                    return false;
                }
                // The author of a new record passes the same check as the author of an old one, and has taken nothing.
                let takes_role = check.is_exclusive() && (!has_holder || overwrites_address(&run, check.holder));
                takes_role || affects_others(lab, &run)
            }
        }
    }
}

/// A branch that a privileged account passes and the attacker does not.
#[derive(Clone, Copy)]
struct RoleCheck {
    holder: Address,
    branch: Branch,
}

impl RoleCheck {
    /// The check that denies a call on a state.
    fn find(lab: &mut Lab<'_>, state: &Rc<Snapshot>, call: &Transaction) -> Option<Self> {
        let (holder, branch) = guard(lab, state, call)?;
        Some(Self { holder, branch })
    }

    /// Whether the check compares with the holder's address, so that only one account can have the role.
    fn is_exclusive(&self) -> bool {
        self.branch.left == U256::from_be_slice(&self.holder[..])
    }

    fn is_passed_in(&self, run: &Run) -> bool {
        let passing_edge = Edge::of(&self.branch);
        run.branches.iter().any(|branch| Edge::of(branch) == passing_edge)
    }
}

/// The last call changes a slot of ERC-1967 or the owner of ERC-173.
fn takes_standard_role(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Judgement> {
    if upgrades_proxy(lab, run) {
        let Some(attack) = unaided_attack(lab, scenario, Goal::Upgrade) else { return HELD };
        let loss = "The attacker then controls the proxy's code, and all that it holds.".to_owned();
        let exploit = Proof::new(attack, Law::reverts(), "anyone can upgrade the contract", loss, REMEDY);
        return Some(judged(lab, |lab| triage(lab, exploit, Goal::Upgrade)));
    }

    // A contract without this getter has no owner to lose.
    lab.harness.calls.instance(lab.subject.id).interface.by_signature("owner()")?;
    if !changes_owner(lab, run) {
        return HELD;
    }
    let Some(attack) = unaided_attack(lab, scenario, Goal::ChangeOwner) else { return HELD };
    let law = stays_the_same(&owner_getter(lab));
    let loss = "`owner()` changes, although the owner made no call.".to_owned();
    let shows_harm = ownership::is_taken(lab, &attack) == Some(true);
    let exploit = Proof::new(attack, law, "anyone can change the owner", loss, REMEDY).with_harm(shows_harm);
    Some(judged(lab, |lab| triage(lab, exploit, Goal::ChangeOwner)))
}

/// Whether the last call writes its sender or one of its arguments to a slot of ERC-1967.
fn upgrades_proxy(lab: &Lab<'_>, run: &Run) -> bool {
    let proxy = lab.subject.address;
    let Record { transaction, before, after, .. } = run.last();
    for slot in PROXY_SLOTS {
        let word = after.slot(proxy, slot);
        if word == before.slot(proxy, slot) {
            continue;
        }
        // A proxy may also write its own default to these slots.
        let written = Address::from_word(word.into());
        if written == transaction.sender || transaction.names(written, &lab.harness.calls) {
            return true;
        }
    }
    false
}

/// Whether the last call changes `owner()`, although the owner did not send it.
fn changes_owner(lab: &mut Lab<'_>, run: &Run) -> bool {
    let last = run.last();
    let getter = owner_getter(lab);
    let sender: U256 = last.transaction.sender.into_word().into();
    let old_owner = Term::before(getter.clone()).value(&mut lab.runner, last);
    if old_owner == Some(sender) {
        return false;
    }
    let is_changed = stays_the_same(&getter).breach(&mut lab.runner, last).is_some();
    is_changed && !is_read_by_constructor(run, &getter)
}

/// The law that a call does not change a getter's result.
fn stays_the_same(getter: &Query) -> Law {
    Law::equal(Term::after(getter.clone()), Term::before(getter.clone()))
}

/// Whether a contract that the last call creates reads a getter. A factory passes parameters in this way, so they are no roles.
fn is_read_by_constructor(run: &Run, getter: &Query) -> bool {
    let selector = getter.selector();
    let reads = run.calls.iter().filter(|call| call.target == getter.contract && call.input.starts_with(&selector));
    let mut readers = reads.filter_map(|call| call.parent);
    readers.any(|reader| run.calls[reader].kind == CallKind::Create)
}

/// The last call passes a check that, after setup, only a privileged account passes.
fn passes_role_check(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Judgement> {
    let call = Transaction { env: EnvStep::default(), ..run.last().transaction.clone() };
    if !call.is_plain() || scenario.calls.len() <= 1 {
        return None;
    }
    let after_setup = lab.scenario_of(vec![call.clone()])?;
    let denied = lab.runner.run(&after_setup)?;
    if has_effect(denied.last()) {
        return None;
    }
    let is_denied_silently = denied.succeeded();
    if is_denied_silently && !has_effect(run.last()) {
        return None;
    }

    // A shrunk setup may lack the call that assigns the role, so the check is looked for after the planned one.
    let is_setup_shrunk = lab.lacks_steps_of(&lab.harness.setup);
    let start = if is_setup_shrunk { lab.starts().into_iter().next()? } else { after_setup.start };
    let assigned_check = RoleCheck::find(lab, &start, &call);
    let is_assigned = assigned_check.is_some();
    let check = assigned_check.or_else(|| vacant_role_check(lab, scenario, &start, &call))?;

    let goal = Goal::Pass { check, has_holder: is_assigned && !is_setup_shrunk };
    let Some(attack) = unaided_attack(lab, scenario, goal) else { return HELD };
    if attack.calls.len() <= 1 {
        return HELD;
    }
    let loss = format!(
        "`{}` is reserved for {}, but then succeeds for {}. No holder of the role granted it.",
        lab.harness.calls.function(call.call).name,
        lab.name(check.holder),
        lab.name(call.sender)
    );
    let mut exploit = Proof::new(attack, Law::reverts(), "anyone can take a privileged role", loss, REMEDY);
    // A guard that returns without reverting gives a test nothing to observe.
    if is_denied_silently {
        exploit.law = None;
    }

    Some(judged(lab, |lab| triage(lab, exploit, goal)))
}

/// The check of a role that is vacant after setup: the deployer claims the role with a free call, but the attacker can
/// still take it.
fn vacant_role_check(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    start: &Rc<Snapshot>,
    call: &Transaction,
) -> Option<RoleCheck> {
    let table = &lab.harness.calls;
    let (_, earlier) = scenario.calls.split_last()?;
    let attacker_claim = earlier
        .iter()
        .rfind(|other| other.sender == call.sender && other.call != call.call && other.value.is_zero())?;
    let deployer_claim = Transaction { env: EnvStep::default(), ..sent_by(table, attacker_claim, World::owner()) };
    let claim_run = lab.success(&Scenario::new(start.clone(), vec![deployer_claim]), &[])?;
    let claimed = Rc::new(claim_run.end().clone());

    let check = RoleCheck::find(lab, &claimed, call)?;
    let takeover = lab.runner.run(&Scenario::new(claimed, scenario.calls.clone()))?;
    let is_taken = check.is_exclusive() && check.is_passed_in(&takeover) && affects_others(lab, &takeover);
    is_taken.then_some(check)
}

/// Whether the calls before the last one overwrite a stored copy of an account's address.
fn overwrites_address(run: &Run, account: Address) -> bool {
    let changes = run.records[0].before.changes(&run.last().before);
    changes.into_iter().any(|(.., old, new)| holds(old, account) && !holds(new, account))
}

/// The last sender's minimal calls that reach a goal without waiting, for at most one wei each. They must work for
/// other users too.
fn unaided_attack(lab: &mut Lab<'_>, scenario: &Scenario, goal: Goal) -> Option<Scenario> {
    let table = &lab.harness.calls;
    let last = scenario.calls.last()?;
    let attacker = last.sender;
    let without_others = Drop(Select::NotSentBy(attacker));
    let without_waiting = Delay(Select::SentBy(attacker), EnvStep::default());
    let mut attack = lab.vary(scenario, &[without_others, without_waiting]);
    // A step that sets a stub's return value is not a call of its sender.
    attack.calls.retain(|call| table.function(call.call).kind != FunctionKind::Answer);
    for call in &mut attack.calls {
        call.value = call.value.min(U256::ONE);
    }
    if !goal.is_reached_by(lab, &attack) {
        return None;
    }
    let attack = attack.minimized(|shorter| goal.is_reached_by(lab, shorter));

    for user in users() {
        // The account that the last call is aimed at cannot stand in for the attacker.
        let is_victim = user != attacker && attack.calls[attack.last()].names(user, table);
        if last.at == Some(user) || is_victim {
            continue;
        }
        let by_user = lab.vary(&attack, &[Impersonate(Select::SentBy(attacker), attacker, user)]);
        if !goal.is_reached_by(lab, &by_user) {
            return None;
        }
    }
    Some(attack)
}

/// A call that only a privileged account may make also works from a contract that this account calls.
pub(crate) fn origin_check(lab: &mut Lab<'_>, last: &Run) -> Judgement {
    judged(lab, |lab| {
        if !lab.harness.reads_origin() {
            return None;
        }
        let table = &lab.harness.calls;
        let direct = direct_call(&last.last().transaction);
        let phisher = users().find(|user| !direct.names(*user, table))?;
        let scenario = lab.scenario()?;

        // The call has to succeed for a deployer, and for no user.
        success_with_last(lab, &scenario, direct.clone())?;
        if !is_deployer(direct.sender) {
            return None;
        }
        for sender in users() {
            if success_with_last(lab, &scenario, Transaction { sender, ..direct.clone() }).is_some() {
                return None;
            }
        }

        let relayed = relayed_by(phisher, direct);
        let Some(run) = success_with_last(lab, &scenario, relayed.clone()) else { return HELD };
        if !attacker::has_succeeded(run.end(), phisher) {
            return HELD;
        }
        let loss = format!("Any contract that {} calls can make this call in its name.", lab.name(relayed.sender));
        let law = Law::never(Effect::Callback(phisher));
        let attack = lab.vary(&scenario, &[Replace(scenario.last(), vec![relayed])]);
        let title = "`tx.origin` is used for authorisation";
        Some(Violated(Proof::new(attack, law, title, loss, "Check `msg.sender`.")))
    })
}

/// A transaction without callback, gas limit and ether. If it goes to a user's contract that relays a call, then that
/// call, from the same sender.
fn direct_call(transaction: &Transaction) -> Transaction {
    let call = match transaction.callback_call() {
        Some(relayed) if transaction.at.is_some_and(is_user) => relayed,
        _ => transaction,
    };
    Transaction { sender: transaction.sender, gas_limit: None, callback: None, value: U256::ZERO, ..call.clone() }
}

/// The transaction in which a call's sender calls the phisher's contract, which then makes the call.
fn relayed_by(phisher: Address, call: Transaction) -> Transaction {
    let inner = Transaction { sender: phisher, env: EnvStep::default(), ..call.clone() };
    let callback = Callback::new(phisher, CallbackAction::Call(Box::new(inner)));
    Transaction { at: Some(phisher), callback: Some(Box::new(callback)), ..call }
}

/// The run of a scenario with another last call, if that call succeeds.
fn success_with_last(lab: &mut Lab<'_>, scenario: &Scenario, call: Transaction) -> Option<Run> {
    lab.success(scenario, &[Replace(scenario.last(), vec![call])])
}

/// Whether the last call affects others: it takes funds, destroys the contract, sets a parameter or edits another account.
fn affects_others(lab: &mut Lab<'_>, run: &Run) -> bool {
    let sender = run.last().transaction.sender;
    if writes_shared_state(&lab.harness.calls, run) && !is_debited(sender, run) {
        return true;
    }
    let destroys_contract = !run.end().has_code(lab.subject.address);
    if destroys_contract {
        return true;
    }
    let ledger = lab.ledger_of(run, sender);
    received(&ledger, sender).is_some()
}

/// Whether the last call sets a parameter, flags another user, or lowers an entry of the owner.
fn writes_shared_state(table: &CallTable, run: &Run) -> bool {
    let last = run.last();
    let call = &last.transaction;
    let owner = World::owner();
    let inputs = call.words(table);
    let takes_bool = call.arguments.iter().any(|argument| argument.as_bool().is_some());
    // An id may equal the owner's address by chance.
    let has_owner_as_id = run.records.iter().any(|record| record.transaction.without_number(owner, table).is_some());

    for (_, slot, old, new) in last.before.changes(&last.after) {
        // A state variable has a low slot, unlike an entry of a mapping. A step of one may be a counter's.
        let is_input = inputs.iter().any(|(_, word)| *word == new);
        if slot.bit_len() <= 16 && is_input && new.abs_diff(old) > U256::ONE {
            return true;
        }
        let toggles_flag = takes_bool && (old ^ new) == U256::ONE;
        if toggles_flag && is_entry_of_other_user(table, run, slot) {
            return true;
        }
        if call.sender != owner && !has_owner_as_id && new < old && is_keyed_by(owner, slot, &run.preimages) {
            return true;
        }
    }
    false
}

/// Whether a slot belongs to a user that the last call passes as an argument, and not to its sender.
fn is_entry_of_other_user(table: &CallTable, run: &Run, slot: U256) -> bool {
    let call = &run.last().transaction;
    if is_keyed_by(call.sender, slot, &run.preimages) {
        return false;
    }
    users().any(|user| call.names(user, table) && is_keyed_by(user, slot, &run.preimages))
}

/// Whether a call calls or delegatecalls a stub, or queries one of the project's mocks about its sender. Either may allow everything.
pub(super) fn asks_mock_authority(lab: &mut Lab<'_>, record: &Record) -> bool {
    let table = &lab.harness.calls;
    let sender = record.transaction.sender;
    let Some(run) = lab.runner.run(&record.scenario()) else { return false };
    for call in run.calls.iter().filter(|call| call.depth > 0) {
        let is_delegated = call.code != call.target;
        if is_delegated && table.at(call.code).is_some_and(|id| table.instance(id).origin == Origin::StandIn) {
            return true;
        }
        let Some(id) = table.at(call.target) else { continue };
        let callee = table.instance(id);
        if id == InstanceId::MAIN || callee.interface.is_token() {
            continue;
        }
        if callee.origin == Origin::StandIn {
            return true;
        }
        if is_mock(lab, id) && has_part(&call.input, &sender[..]) {
            lab.has_mock_authority = true;
            return true;
        }
    }
    false
}

/// Blames the call that first writes the attacker's address, and checks the attack's preconditions.
fn triage(lab: &mut Lab<'_>, exploit: Proof, goal: Goal) -> Option<Judgement> {
    let attack = lab.scenario_of(exploit.attack.clone()?)?;
    let run = lab.runner.run(&attack)?;
    let attacker = run.last().transaction.sender;
    if buys_role(lab, &run, attacker) {
        return None;
    }
    if run.records.iter().any(|record| asks_mock_authority(lab, record)) {
        return None;
    }

    let works_once = starts_with_initializer(lab, &attack, attacker)?;
    let works_as_planned = lab.as_planned(&attack, |lab, planned| goal.is_reached_by(lab, planned));
    if !works_once && !works_as_planned {
        return HELD;
    }

    let fault = run.records.iter().position(|record| stores_address(record, attacker)).unwrap_or(0);
    let mut proof = exploit.blaming(fault).starting(0);
    proof.initializer = works_once.then_some(attack.calls[0].call);
    Some(Violated(proof))
}

/// Whether the attacker pays tokens, or more than one wei for each call. The role is then meant to be for sale.
fn buys_role(lab: &mut Lab<'_>, run: &Run, attacker: Address) -> bool {
    let ledger = lab.ledger_of(run, attacker);
    let negligible_wei = U256::from(run.records.len());
    let mut payments = ledger.entries().filter(|(_, account, change)| *account == attacker && change.is_negative());
    payments.any(|(asset, _, change)| asset != Asset::Ether || magnitude(change) > negligible_wei)
}

fn stores_address(record: &Record, account: Address) -> bool {
    let changes = record.before.changes(&record.after);
    changes.into_iter().any(|(.., new)| holds(new, account))
}

/// Whether the attack's first call is an initializer that reverts once it has been called. `None` if a run cannot be
/// made.
fn starts_with_initializer(lab: &mut Lab<'_>, attack: &Scenario, attacker: Address) -> Option<bool> {
    let harness = lab.harness;
    let first = &attack.calls[0];
    let contract = harness.contract_of(first.call.target);
    if !is_initializer(&harness.build, contract, harness.calls.function(first.call)) {
        return Some(false);
    }

    let mut earlier_senders = vec![World::owner()];
    // A transparent proxy does not forward the calls of its admin.
    earlier_senders.extend(users().find(|user| *user != attacker));
    // The call may need a callback that only the attacker has.
    if !first.is_plain() {
        earlier_senders.push(attacker);
    }
    for sender in earlier_senders {
        let twice = vec![Transaction { sender, ..first.clone() }, first.clone()];
        let run = lab.runner.run(&Scenario::new(attack.start.clone(), twice))?;
        if !run.succeeded() {
            return Some(true);
        }
    }
    Some(false)
}
