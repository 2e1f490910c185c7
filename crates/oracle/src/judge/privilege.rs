//! Privilege: an attacker gains a role if its own calls get it past a `msg.sender` check, without any call by a role
//! holder.

use super::{
    caveats::is_mock,
    judgement::{HELD, Judgement, judged},
    subject_access::guard,
};
use crate::{
    attack::{
        Lab,
        account_storage::{self},
        calls::sent_by,
        effects::{has_effect, is_user, received},
    },
    experiment::{
        Asset, Effect,
        Intervention::{Delay, Drop, Impersonate, Replace},
        Law, Query, Record, Run, Scenario, Select, Term, magnitude,
    },
    witness::{Checked::Violated, Witness},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, CallKind, Edge, Snapshot};
use bellwether_source::project::Level;
use bellwether_world::{
    input::{
        Callback, CallbackAction, EnvStep, FunctionKind, InstanceId, Origin, Transaction,
        packed::{self, holds},
    },
    world::{PROXY_SLOTS, World, attacker, is_deployer, is_initializer, users},
};
use std::rc::Rc;

const REMEDY: &str = "Restrict this function to the role's holder.";

/// The last sender takes a role, or uses one that it took.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    standard_role(lab, scenario, run).or_try(|| guarded_call(lab, scenario, run))
}

/// Whether only a privileged account can make a call.
pub(crate) fn is_restricted(lab: &mut Lab<'_>, record: &Record) -> bool {
    let call = &record.transaction;
    let other = users().find(|user| *user != call.sender).map(|sender| Transaction { sender, ..call.clone() });
    other.is_some_and(|other| guard(lab, &record.scenario().start, &other).is_some())
}

/// The last call changes the owner of ERC-173 or a slot of ERC-1967.
fn standard_role(lab: &mut Lab<'_>, whole: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let (harness, contract) = (lab.harness, lab.subject.address);
        // A proxy may also write its own default to these slots.
        let upgrades = |run: &Run| {
            let Record { transaction, before, after, .. } = run.last();
            PROXY_SLOTS.into_iter().any(|slot| {
                let chosen = Address::from_word(after.slot(contract, slot).into());
                before.slot(contract, slot) != after.slot(contract, slot)
                    && (chosen == transaction.sender || transaction.names(chosen, &harness.calls))
            })
        };
        if upgrades(last) {
            let Some(scenario) = alone(lab, whole, &|_, run| upgrades(run)) else { return HELD };
            let loss = "The attacker then controls the proxy's code, and all that it holds.".to_owned();
            let exploit = Witness::new(scenario, Law::reverts(), "anyone can upgrade the contract", loss, REMEDY);
            return Some(rated(lab, exploit, &|_, run| upgrades(run)));
        }
        harness.calls.instance(lab.subject.id).interface.by_signature("owner()")?;
        let owner = Query::new(contract, "owner()", Vec::new());
        let law = Law::equal(Term::after(owner.clone()), Term::before(owner.clone()));
        let changes = |lab: &mut Lab<'_>, run: &Run| {
            let was = Term::before(owner.clone()).value(&mut lab.runner, run.last());
            was != Some(run.last().transaction.sender.into_word().into())
                && law.breach(&mut lab.runner, run.last()).is_some()
                && !is_read_by_constructor(run, &owner)
        };
        let Some(scenario) = changes(lab, last).then(|| alone(lab, whole, &changes)).flatten() else { return HELD };
        let loss = "`owner()` changes, although the owner made no call.".to_owned();
        Some(rated(lab, Witness::new(scenario, law.clone(), "anyone can change the owner", loss, REMEDY), &changes))
    })
}

/// Whether a contract that the last call creates reads a getter. A factory passes parameters in this way, so they are no roles.
fn is_read_by_constructor(run: &Run, getter: &Query) -> bool {
    let selector = &getter.selector();
    let reads = run.calls.iter().filter(|node| node.target == getter.contract && node.input.starts_with(selector));
    reads.filter_map(|node| node.parent).any(|parent| run.calls[parent].kind == CallKind::Create)
}

/// The last call passes a check that, after setup, only a privileged account passes.
fn guarded_call(lab: &mut Lab<'_>, whole: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let call = Transaction { env: EnvStep::default(), ..last.last().transaction.clone() };
        let at_start = lab.scenario_of(vec![call.clone()]).filter(|_| call.is_plain() && whole.calls.len() > 1)?;
        let denied = lab.runner.run(&at_start).filter(|run| !has_effect(run.last()))?;
        if denied.succeeded() && !has_effect(last.last()) {
            return None;
        }
        let is_bare = lab.lacks_steps_of(&lab.harness.setup);
        let start = if is_bare { lab.starts().into_iter().next()? } else { at_start.start };
        let held = guard(lab, &start, &call);
        let (holder, guard) = held.or_else(|| vacant_guard(lab, whole, &start, &call))?;
        let is_exclusive = guard.left == U256::from_be_slice(&holder[..]);
        let passes = |lab: &mut Lab<'_>, run: &Run| {
            // The author of a new record passes the same check as the author of an old one, and has taken nothing.
            let is_taken = is_exclusive && (is_bare || held.is_none() || replaces(run, holder));
            run.branches.iter().any(|branch| Edge::of(branch) == Edge::of(&guard)) && (is_taken || has_power(lab, run))
        };
        let Some(scenario) = alone(lab, whole, &passes).filter(|it| it.calls.len() > 1) else { return HELD };
        let (function, holder) = (&lab.harness.calls.function(call.call).name, lab.name(holder));
        let loss = format!(
            "`{function}` is reserved for {holder}, but then succeeds for {}. No holder of the role granted it.",
            lab.name(call.sender)
        );
        let mut exploit = Witness::new(scenario, Law::reverts(), "anyone can take a privileged role", loss, REMEDY);
        // A guard that returns without reverting gives a test nothing to observe.
        exploit.law = exploit.law.filter(|_| !denied.succeeded());
        let rated = match rated(lab, exploit, &passes) {
            Violated(rated) => rated,
            other => return Some(other),
        };
        Some(Violated(Witness {
            level: if is_exclusive && held.is_some() { rated.level } else { Level::Warning },
            ..rated
        }))
    })
}

/// Whether the calls before the last one overwrite a stored copy of an account's address.
fn replaces(run: &Run, account: Address) -> bool {
    let changes = run.records[0].before.changes(&run.last().before);
    changes.into_iter().any(|(.., old, new)| holds(old, account) && !holds(new, account))
}

type Goal<'a> = &'a dyn Fn(&mut Lab<'_>, &Run) -> bool;

fn reaches(lab: &mut Lab<'_>, scenario: &Scenario, goal: Goal<'_>) -> bool {
    lab.success(scenario, &[]).is_some_and(|run| goal(lab, &run))
}

/// The last sender's minimal calls that reach a goal without waiting, for at most one wei each. They must work for
/// other users too.
fn alone(lab: &mut Lab<'_>, whole: &Scenario, goal: Goal<'_>) -> Option<Scenario> {
    let (table, last) = (&lab.harness.calls, whole.calls.last()?);
    let own = Select::SentBy(last.sender);
    let mut scenario = lab.vary(whole, &[Drop(Select::NotSentBy(last.sender)), Delay(own.clone(), EnvStep::default())]);
    // A stand-in's answer is not a call of its sender.
    scenario.calls.retain(|call| table.function(call.call).kind != FunctionKind::Answer);
    scenario.calls.iter_mut().for_each(|call| call.value = call.value.min(U256::ONE));
    let scenario = reaches(lab, &scenario, goal).then(|| scenario.minimized(|it| reaches(lab, it, goal)))?;
    // The account that the last call is aimed at is no other attacker.
    let is_victim = |user: Address| user != last.sender && scenario.calls[scenario.last()].names(user, table);
    let mut others = users().filter(|user| Some(*user) != last.at && !is_victim(*user));
    let works_for_all =
        others.all(|user| reaches(lab, &lab.vary(&scenario, &[Impersonate(own.clone(), last.sender, user)]), goal));
    works_for_all.then_some(scenario)
}

/// Like `guard`, for a role that is vacant after setup: the deployer claims the role with a free call, but the attacker
/// can still take it.
fn vacant_guard(
    lab: &mut Lab<'_>,
    whole: &Scenario,
    start: &Rc<Snapshot>,
    call: &Transaction,
) -> Option<(Address, Branch)> {
    let (table, earlier) = (&lab.harness.calls, whole.calls.split_last()?.1);
    let claim = earlier.iter().rfind(|it| it.sender == call.sender && it.call != call.call && it.value.is_zero())?;
    let claim = Transaction { env: EnvStep::default(), ..sent_by(table, claim, World::owner()) };
    let held = Rc::new(lab.success(&Scenario::new(start.clone(), vec![claim]), &[])?.end().clone());
    let (holder, check) = guard(lab, &held, call)?;
    let taken = lab.runner.run(&Scenario::new(held, whole.calls.clone()))?;
    let is_exclusive = check.left == U256::from_be_slice(&holder[..]);
    (is_exclusive && taken.branches.iter().any(|branch| Edge::of(branch) == Edge::of(&check)) && has_power(lab, &taken))
        .then_some((holder, check))
}

/// A call that only a privileged account may make also works from a contract that this account calls.
pub(crate) fn origin_check(lab: &mut Lab<'_>, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, outer) = (&lab.harness.calls, &last.last().transaction);
        let inner = outer.callback_call().filter(|_| outer.at.is_some_and(is_user)).unwrap_or(outer);
        let direct =
            Transaction { sender: outer.sender, gas_limit: None, callback: None, value: U256::ZERO, ..inner.clone() };
        let attacker = users().find(|user| !direct.names(*user, table)).filter(|_| lab.harness.reads_origin())?;
        let scenario = lab.scenario()?;
        let mut instead = |call: Transaction| lab.success(&scenario, &[Replace(scenario.last(), vec![call])]);
        instead(direct.clone()).filter(|_| is_deployer(direct.sender))?;
        if users().any(|sender| instead(Transaction { sender, ..direct.clone() }).is_some()) {
            return None;
        }
        let callback = Transaction { sender: attacker, env: EnvStep::default(), ..direct.clone() };
        let callback = Some(Box::new(Callback::new(attacker, CallbackAction::Call(Box::new(callback)))));
        let relayed = Transaction { at: Some(attacker), callback, ..direct };
        if !instead(relayed.clone()).is_some_and(|run| attacker::has_succeeded(run.end(), attacker)) {
            return HELD;
        }
        let loss = format!("Any contract that {} calls can make this call in its name.", lab.name(relayed.sender));
        let law = Law::never(Effect::Callback(attacker));
        let attack = lab.vary(&scenario, &[Replace(scenario.last(), vec![relayed])]);
        Some(Violated(Witness::new(attack, law, "`tx.origin` is used for authorisation", loss, "Check `msg.sender`.")))
    })
}

/// Whether the last call affects others: it takes funds, destroys the contract, sets a parameter or edits another account.
fn has_power(lab: &mut Lab<'_>, run: &Run) -> bool {
    let (last, sender) = (run.last(), run.last().transaction.sender);
    let is_argument = |word| last.transaction.words(&lab.harness.calls).iter().any(|it| it.1 == word);
    // An id may equal the owner's address by chance.
    let has_owner_as_id = run
        .records
        .iter()
        .any(|record| record.transaction.without_number(World::owner(), &lab.harness.calls).is_some());
    let flags_other_account = |slot, old: U256, new: U256| {
        let is_keyed_by = |account| account_storage::is_keyed_by(account, slot, &run.preimages);
        let mut others = users().filter(|user| last.transaction.names(*user, &lab.harness.calls));
        let is_flag = old ^ new == U256::ONE && last.transaction.arguments.iter().any(|it| it.as_bool().is_some());
        is_flag && !is_keyed_by(sender) && others.any(is_keyed_by)
    };
    let sets = last.before.changes(&last.after).into_iter().any(|(_, slot, old, new)| {
        let is_parameter = slot.bit_len() <= 16 && is_argument(new) && new.abs_diff(old) > U256::ONE;
        is_parameter
            || flags_other_account(slot, old, new)
            || sender != World::owner()
                && !has_owner_as_id
                && new < old
                && account_storage::is_keyed_by(World::owner(), slot, &run.preimages)
    });
    sets && !account_storage::is_debited(sender, run)
        || destroys(lab, run)
        || received(&lab.ledger_of(run, sender), sender).is_some()
}

fn destroys(lab: &Lab<'_>, run: &Run) -> bool {
    !run.end().has_code(lab.subject.address)
}

/// Whether a call calls or delegatecalls a stub, or queries one of the project's mocks about its sender. Either may allow everything.
pub(super) fn asks_mock_authority(lab: &mut Lab<'_>, record: &Record) -> bool {
    let (harness, sender) = (lab.harness, record.transaction.sender);
    let Some(run) = lab.runner.run(&record.scenario()) else { return false };
    run.calls.iter().filter(|node| node.depth > 0).any(|node| {
        let is_stand_in = |id| harness.calls.instance(id).origin == Origin::StandIn;
        if node.code != node.target && harness.calls.at(node.code).is_some_and(is_stand_in) {
            return true;
        }
        let Some(id) = harness.calls.at(node.target).filter(|id| *id != InstanceId::MAIN) else { return false };
        if harness.calls.instance(id).interface.is_token() {
            return false;
        }
        let asks_mock = !is_stand_in(id) && is_mock(lab, id) && packed::has_part(&node.input, &sender[..]);
        lab.has_mock_authority |= asks_mock;
        asks_mock || is_stand_in(id)
    })
}

/// Blames the call that first writes the attacker's address, and sets the level by what the attack needs.
fn rated(lab: &mut Lab<'_>, exploit: Witness, goal: Goal<'_>) -> Judgement {
    judged(lab, |lab| {
        let (harness, scenario) = (lab.harness, &lab.scenario_of(exploit.sequence.clone()?)?);
        let run = lab.runner.run(scenario)?;
        let attacker = run.last().transaction.sender;
        let ledger = lab.ledger_of(&run, attacker);
        // A role that is bought with tokens is for sale.
        if ledger.entries().any(|(asset, account, it)| {
            account == attacker
                && it.is_negative()
                && (asset != Asset::Ether || magnitude(it) > U256::from(run.records.len()))
        }) {
            return None;
        }
        if run.records.iter().any(|record| asks_mock_authority(lab, record)) {
            return None;
        }
        let fault = run
            .records
            .iter()
            .position(|record| record.before.changes(&record.after).iter().any(|change| holds(change.3, attacker)))
            .unwrap_or(0);

        let first = &scenario.calls[0];
        // A transparent proxy does not forward the calls of its admin.
        let rivals = [World::owner()].into_iter().chain(users().find(|user| *user != attacker));
        // The call may need a callback that only the attacker has.
        let rivals = rivals.chain((!first.is_plain()).then_some(attacker));
        let (contract, function) = (harness.contract_of(first.call.target), harness.calls.function(first.call));
        let rivals = if is_initializer(&harness.build, contract, function) { rivals.collect() } else { Vec::new() };
        let mut works_once = false;
        for sender in rivals {
            let twice = vec![Transaction { sender, ..first.clone() }, first.clone()];
            works_once = works_once || !lab.runner.run(&Scenario::new(scenario.start.clone(), twice))?.succeeded();
        }
        let works_as_planned = lab.as_planned(scenario, |lab, it| reaches(lab, it, goal));
        if !works_once && !works_as_planned {
            return HELD;
        }
        let is_free = scenario.calls.iter().all(|call| call.value.is_zero());
        Some(Violated(Witness {
            initializer: works_once.then_some(first.call),
            level: if is_free && !works_once { Level::Error } else { Level::Warning },
            ..exploit.blaming(fault).starting(0)
        }))
    })
}
