//! The operators that keep the function of a sequence's last call: they change who sends it, or insert calls before it.

use super::{
    account_storage,
    calls::{addressed, behind_own_entry, donation, leaves, moves, own, sent_by, sized, then, variants},
    effects::{is_user, received, spent},
    exits::Position,
    lab::Lab,
    ordinary::{Ordinary, UNIT},
};
use crate::experiment::{
    Asset,
    Intervention::{Delay, Drop, Insert, React, Replace},
    Run, Scenario, Select,
};
use alloy_primitives::{B256, U256, keccak256};
use bellwether_evm::evm::{CallKind, selectors::BALANCE_OF};
use bellwether_world::{
    input::{BlockWords, Callback, CallbackAction, EnvStep, Transaction, Value},
    world::{World, users},
};
use std::collections::BTreeSet;

/// The number of blocks in which an attack with a stake must pay. A coin flip wins in all of them once in 256 times.
const BLOCKS: u8 = 8;
/// Seconds between those blocks: odd, so that a bet on the timestamp loses in some.
const SECONDS: u64 = 13;

impl Ordinary {
    /// The attacker makes the last call, passing the original sender in one address argument and itself in all others.
    pub(crate) fn impersonations(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let call = Transaction { sender: self.attacker, ..self.last().clone() };
        let victim = self.last().sender;
        let calls = addressed(lab, &call, victim).into_iter().chain(behind_own_entry(lab, &call, victim)).chain([call]);
        calls.map(|call| self.instead(lab, &[call])).collect()
    }

    /// The attacker replaces the last call with a zero-value copy, with and without the earlier calls that move assets.
    pub(crate) fn copies(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let copy = Transaction { sender: self.attacker, value: U256::ZERO, ..self.last().clone() };
        let paying = self.scenario.select(|at, _| at < self.scenario.last() && lab.moves_assets(&self.run.records[at]));
        let whole = self.instead(lab, &[copy]);
        let mut both = vec![lab.vary(&whole, &[Drop(paying)]), whole];
        both.dedup_by_key(|it| it.calls.len());
        both
    }

    /// If the last call forwards caller-supplied data to a caller-supplied address, the attacker forwards an `approve`
    /// to each token.
    pub(crate) fn forwarded_approvals(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let (table, mut last) = (&lab.harness.calls, self.last().clone());
        let arguments = leaves(&mut last);
        let forwarded =
            self.run.calls.iter().filter(|call| call.depth > 0 && call.kind == CallKind::Call).find_map(|node| {
                let target = arguments.iter().rposition(|argument| argument.as_address() == Some(node.target))?;
                Some((target, arguments.iter().rposition(|argument| argument.as_bytes() == Some(&node.input))?))
            });
        let attacks = table.deployed().filter_map(|(_, token)| {
            let ((target, data), spender) = (forwarded?, vec![self.attacker.into(), U256::MAX.into()]);
            let approval = lab.call_of((self.attacker, token.address), "approve(address,uint256)", spender)?;
            let mut call = sized(lab, &own(table, self.last(), self.attacker), U256::ZERO);
            let mut values = leaves(&mut call);
            **values.get_mut(target)? = token.address.into();
            **values.get_mut(data)? = approval.calldata(table).into();
            Some(self.instead(lab, &[call]))
        });
        attacks.collect()
    }

    /// The attacker makes all calls, or first calls each unrestricted function with its own address.
    pub(crate) fn takeovers(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let table = &lab.harness.calls;
        let mut all = vec![Vec::from_iter(self.scenario.calls.iter().map(|call| own(table, call, self.attacker)))];
        let last = Transaction { sender: self.attacker, ..self.last().clone() };
        // Call each function twice, so that a two-step takeover works in either order.
        let open = Vec::from_iter(self.free_calls(lab).into_iter().filter(|call| call.call != last.call));
        all.extend(self.self_grants(lab, &last));
        all.push([&open[..], &open, &[last]].concat());
        all.into_iter().map(|calls| Scenario::new(self.scenario.start.clone(), calls)).collect()
    }

    /// The attacker passes itself and a role that a denied call needs to another function, and then makes that call against a victim.
    fn self_grants(&self, lab: &mut Lab<'_>, denied: &Transaction) -> Vec<Vec<Transaction>> {
        let roles = self.guard_keys(lab, denied);
        let (mut aimed, victim) = (denied.clone(), users().find(|user| *user != self.attacker));
        for value in leaves(&mut aimed) {
            match (value, victim) {
                (Value::Address(account), Some(victim)) => *account = victim,
                (Value::Bool(flag), _) => *flag = true,
                _ => {}
            }
        }
        let mut uses = vec![denied.clone(), aimed];
        uses.dedup();
        // A function that strangers were refused so far may accept these arguments.
        let functions = moves(lab, World::owner()).into_iter().filter(|call| call.call != denied.call);
        let calls = functions
            .filter(|call| call.call.target == lab.subject.id)
            .map(|call| Transaction { value: U256::ZERO, ..own(&lab.harness.calls, &call, self.attacker) });
        let grants = calls.flat_map(|call| Vec::from_iter(roles.iter().filter_map(|role| granting(&call, *role))));
        grants.flat_map(|grant| uses.iter().map(move |call| vec![grant.clone(), call.clone()])).collect()
    }

    /// The mapping keys, other than its sender, that a denied call looks up: the ids of the roles that it needs.
    fn guard_keys(&self, lab: &mut Lab<'_>, denied: &Transaction) -> BTreeSet<B256> {
        let run = lab.runner.run(&Scenario::new(self.scenario.start.clone(), vec![denied.clone()]));
        let hashed = run.iter().flat_map(|run| &run.preimages).filter(|preimage| preimage.bytes.len() == 64);
        hashed
            .map(|preimage| B256::from_slice(&preimage.bytes[..32]))
            .filter(|key| *key != denied.sender.into_word())
            .collect()
    }

    fn free_calls(&self, lab: &Lab<'_>) -> Vec<Transaction> {
        let own = moves(lab, self.attacker).into_iter().filter(|it| it.call.target == lab.subject.id);
        own.map(|it| Transaction { value: U256::ZERO, ..it }).collect()
    }

    /// The attacker front-runs the last call with each free call that changes a slot that the last call reads.
    pub(crate) fn front_runs(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let (table, last) = (&lab.harness.calls, self.run.last().scenario());
        lab.runner.run(&last);
        let reads =
            BTreeSet::from_iter(lab.runner.executor.observation().reads.iter().map(|read| (read.address, read.slot)));
        let mut all = Vec::new();
        for call in self.free_calls(lab).into_iter().filter(|call| call.call != self.last().call) {
            let extremes = [U256::ZERO, UNIT].map(|it| sized(lab, &call, it));
            let mut calls = addressed(lab, &call, self.last().sender);
            calls.extend(variants(table, &call).take(1).chain(extremes).filter(|it| *it != call));
            for call in calls {
                let Some(run) = lab.success(&last, &[Replace(0, vec![call.clone()])]) else { continue };
                let is_read = last.start.changes(run.end()).iter().any(|change| reads.contains(&(change.0, change.1)));
                all.extend((is_read && !lab.moves_assets(run.last())).then(|| self.behind(lab, &[call])));
            }
        }
        all
    }

    /// The attacker donates one unit of ether, and of each token whose balance the last call reads.
    pub(crate) fn donations(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let reads = self
            .run
            .calls
            .iter()
            .filter(|call| call.selector() == Some(BALANCE_OF) && call.input.ends_with(&call.caller[..]));
        let held = BTreeSet::from_iter(
            reads.map(|read| (Asset::Erc20(read.target), read.caller)).chain([(Asset::Ether, lab.subject.address)]),
        );
        let gifts = held.into_iter().filter_map(|(asset, to)| donation(lab, asset, (self.attacker, to), U256::ONE));
        gifts.map(|gift| self.behind(lab, &[gift])).collect()
    }

    /// If the last call is a withdrawal: others close their positions first, in several orders. The attacker copies the sender's calls,
    /// early, late, or after the deployer has deposited a reward.
    pub(crate) fn bank_runs(&self, lab: &mut Lab<'_>) -> Option<Vec<Scenario>> {
        let (table, victim) = (&lab.harness.calls, self.last().sender);
        let (asset, due) = received(lab.runner.ledger(self.run.last()), victim)
            .filter(|_| account_storage::is_debited(victim, &self.run))?;
        let copy = |of: &Scenario| {
            Vec::from_iter(
                of.calls.iter().filter(|call| call.sender == victim).map(|call| sent_by(table, call, self.attacker)),
            )
        };
        let copied = copy(&self.scenario);
        let (exit, deposits) = copied.split_last()?;
        let early = lab.vary(&self.behind(lab, std::slice::from_ref(exit)), &[Insert(0, deposits.to_vec())]);
        let mut all = vec![self.behind(lab, &copied), early];
        all.extend(self.after_all_exits(lab, self.instead(lab, deposits), asset));

        let alone = lab.vary(&self.scenario, &[Drop(Select::NotSentBy(victim))]);
        let Some(run) = lab.success(&alone, &[]) else { return Some(all) };
        for reward in moves(lab, World::owner()) {
            let reward = sized(lab, &reward, due);
            let paid = lab.success(&run.last().scenario(), &[Replace(0, vec![reward.clone()])]);
            if paid.is_some_and(|it| spent(lab.runner.ledger(it.last()), reward.sender).is_some_and(|it| it.0 == asset))
            {
                all.push(lab.vary(&alone, &[Insert(alone.last(), [vec![reward], copy(&alone)].concat())]));
            }
        }
        Some(all)
    }

    /// Every other account makes up to two maximal withdrawals. The last sender then requests the full amount that it
    /// could withdraw before.
    fn after_all_exits(&self, lab: &mut Lab<'_>, mut open: Scenario, asset: Asset) -> Option<Scenario> {
        let (victim, contract) = (self.last().sender, self.last().call.target);
        let exits = |lab: &mut Lab<'_>, open: &Scenario, account| {
            let run = if open.calls.is_empty() { self.run.undone() } else { lab.runner.run(open)? };
            Some(Position::of(lab, &run, account, contract, asset).exits(lab, EnvStep::default()))
        };
        let full = exits(lab, &open, victim)?.into_iter().find(|it| it.call.call == self.last().call)?;
        let senders = open.calls.iter().map(|call| call.sender).chain([World::owner()]);
        let others =
            BTreeSet::from_iter(senders.chain(lab.setup_principals(asset).into_keys()).filter(|it| *it != victim));
        for account in others {
            for _ in 0..2 {
                let claim = exits(lab, &open, account)?.into_iter().rev().map(|it| then(&open, &[it.call]));
                let Some(longer) =
                    { claim }.find(|it| lab.runner.run(it).is_some_and(|it| lab.pays_claim(it.last(), asset)))
                else {
                    break;
                };
                open = longer;
            }
        }
        Some(then(&open, &[full.call]))
    }
}

/// The call with a role's id in each argument that can hold it, and each flag set. `None` if no argument can.
fn granting(call: &Transaction, role: B256) -> Option<Transaction> {
    let (mut grant, number, mut has_role) = (call.clone(), U256::from_be_bytes(role.0), false);
    for value in leaves(&mut grant) {
        match value {
            Value::FixedBytes(word, 32) => (*word, has_role) = (role, true),
            Value::Uint(own, bits) if number.bit_len() <= *bits => (*own, has_role) = (number, true),
            Value::Bool(flag) => *flag = true,
            _ => {}
        }
    }
    has_role.then_some(grant)
}

/// Right after the setup, a user makes a call in the name of each depositor of the setup. No call of the sequence leads to those accounts.
pub(crate) fn against_setup_deposits(lab: &Lab<'_>, call: &Transaction) -> Vec<Scenario> {
    let attacks = lab.setup_deposits().filter(|deposit| deposit.is_at_rest).filter_map(|deposit| {
        let call = own(&lab.harness.calls, call, users().rfind(|user| *user != deposit.holder)?);
        let call = sized(lab, &Transaction { value: U256::ZERO, ..call }, deposit.amount);
        Some(addressed(lab, &call, deposit.holder).into_iter().skip(1))
    });
    attacks.flatten().filter_map(|it| lab.scenario_of(vec![it])).collect()
}

/// One scenario for each user that the last call calls, in which that user reverts.
pub(crate) fn refusals(lab: &Lab<'_>, scenario: &Scenario, run: &Run) -> Vec<Scenario> {
    let called = run.calls.iter().filter(|call| call.kind != CallKind::Delegate).map(|call| call.target);
    let others = BTreeSet::from_iter(called.filter(|it| is_user(*it) && *it != run.last().transaction.sender));
    others
        .into_iter()
        .map(|other| lab.vary(scenario, &[React(scenario.last(), Some(Callback::new(other, CallbackAction::Revert)))]))
        .collect()
}

/// One scenario per upcoming block, with all calls from `first` on in that block. A bet loses in some blocks, and no
/// interest accrues in any.
pub(crate) fn in_later_blocks(lab: &Lab<'_>, scenario: &Scenario, first: usize) -> Vec<Scenario> {
    let in_block = |later: u8| {
        let block = BlockWords { prevrandao: Some(keccak256([later]).into()), ..BlockWords::default() };
        let wait = EnvStep { seconds: SECONDS * u64::from(later), blocks: later.into(), block };
        let attack = Select::At((first..scenario.calls.len()).collect());
        lab.vary(scenario, &[Delay(attack, EnvStep::default()), Delay(Select::At(vec![first]), wait)])
    };
    (1..=BLOCKS).map(in_block).collect()
}
