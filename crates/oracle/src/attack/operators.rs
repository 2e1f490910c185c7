//! Builds the attacks that keep the function of a sequence's last call: they change who sends it, or insert calls
//! before it. A judge decides whether an attack shows a bug.

use super::{
    calls::{addressed, behind_own_entry, donation, leaves, moves, own, sized, variants},
    effects::is_user,
    lab::Lab,
    ordinary::{Ordinary, UNIT},
};
use crate::experiment::{
    Asset,
    Intervention::{Delay, Drop, React, Replace},
    Run, Scenario, Select,
};
use alloy_primitives::{Address, B256, U256, keccak256};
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

/// The arguments of a call that it forwards, as indices into its [`leaves`].
#[derive(Clone, Copy)]
struct ForwardedArguments {
    target: usize,
    data: usize,
}

impl Ordinary {
    /// The attacker makes the last call, passing the original sender in one address argument and itself in all others.
    pub(crate) fn impersonations(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let victim = self.last().sender;
        let by_attacker = Transaction { sender: self.attacker, ..self.last().clone() };
        let mut calls = addressed(lab, &by_attacker, victim);
        calls.extend(behind_own_entry(lab, &by_attacker, victim));
        calls.push(by_attacker);
        calls.into_iter().map(|call| self.instead(lab, &[call])).collect()
    }

    /// The attacker replaces the last call with a zero-value copy, without and with the earlier calls that move assets.
    pub(crate) fn copies(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let copy = Transaction { sender: self.attacker, value: U256::ZERO, ..self.last().clone() };
        let payments =
            self.scenario.select(|at, _| at < self.scenario.last() && lab.moves_assets(&self.run.records[at]));
        let with_payments = self.instead(lab, &[copy]);
        let without_payments = lab.vary(&with_payments, &[Drop(payments)]);
        if without_payments.calls.len() == with_payments.calls.len() {
            return vec![without_payments];
        }
        vec![without_payments, with_payments]
    }

    /// If the last call forwards caller-supplied data to a caller-supplied address, the attacker forwards an `approve`
    /// to each token.
    pub(crate) fn forwarded_approvals(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let Some(forwarded) = self.forwarded_arguments() else { return Vec::new() };
        let mut attacks = Vec::new();
        for (_, token) in lab.harness.calls.deployed() {
            if let Some(call) = self.forwarded_approval(lab, forwarded, token.address) {
                attacks.push(self.instead(lab, &[call]));
            }
        }
        attacks
    }

    /// The arguments of the last call that become the target and the calldata of one of its external calls.
    fn forwarded_arguments(&self) -> Option<ForwardedArguments> {
        let mut last = self.last().clone();
        let arguments = leaves(&mut last);
        for node in &self.run.calls {
            if node.depth == 0 || node.kind != CallKind::Call {
                continue;
            }
            let target = arguments.iter().rposition(|argument| argument.as_address() == Some(node.target));
            let data = arguments.iter().rposition(|argument| argument.as_bytes() == Some(&node.input));
            if let (Some(target), Some(data)) = (target, data) {
                return Some(ForwardedArguments { target, data });
            }
        }
        None
    }

    /// The last call, changed so that the contract gives the attacker an unlimited allowance of a token.
    fn forwarded_approval(&self, lab: &Lab<'_>, forwarded: ForwardedArguments, token: Address) -> Option<Transaction> {
        let table = &lab.harness.calls;
        let unlimited_allowance = vec![self.attacker.into(), U256::MAX.into()];
        let approval = lab.call_of((self.attacker, token), "approve(address,uint256)", unlimited_allowance)?;
        let mut call = sized(lab, &own(table, self.last(), self.attacker), U256::ZERO);
        let mut arguments = leaves(&mut call);
        **arguments.get_mut(forwarded.target)? = token.into();
        **arguments.get_mut(forwarded.data)? = approval.calldata(table).into();
        Some(call)
    }

    /// The attacker makes all calls, grants itself a role, or first calls each unrestricted function with its own
    /// address.
    pub(crate) fn takeovers(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let table = &lab.harness.calls;
        let all_by_attacker = Vec::from_iter(self.scenario.calls.iter().map(|call| own(table, call, self.attacker)));
        let last = Transaction { sender: self.attacker, ..self.last().clone() };
        let unrestricted = self.other_unrestricted_calls(lab);

        let mut sequences = vec![all_by_attacker];
        sequences.extend(self.self_grants(lab, &last));
        // Call each function twice, so that a two-step takeover works in either order.
        sequences.push([&unrestricted[..], &unrestricted, &[last]].concat());
        sequences.into_iter().map(|calls| Scenario::new(self.scenario.start.clone(), calls)).collect()
    }

    /// The attacker passes itself and a role that a denied call needs to another function. It then makes the denied
    /// call, as it is or against a victim.
    fn self_grants(&self, lab: &mut Lab<'_>, denied: &Transaction) -> Vec<Vec<Transaction>> {
        let roles = self.needed_roles(lab, denied);
        let mut role_uses = vec![denied.clone(), self.against_victim(denied)];
        role_uses.dedup();

        let mut sequences = Vec::new();
        // The owner's functions count too: one that has reverted for users so far may accept these arguments.
        for template in moves(lab, World::owner()) {
            if template.call == denied.call || template.call.target != lab.subject.id {
                continue;
            }
            let by_attacker = Transaction { value: U256::ZERO, ..own(&lab.harness.calls, &template, self.attacker) };
            for &role in &roles {
                let Some(grant) = with_role(&by_attacker, role) else { continue };
                for role_use in &role_uses {
                    sequences.push(vec![grant.clone(), role_use.clone()]);
                }
            }
        }
        sequences
    }

    /// The call with another user in each address argument, and each flag set.
    fn against_victim(&self, call: &Transaction) -> Transaction {
        let victim = users().find(|user| *user != self.attacker);
        let mut attack = call.clone();
        for value in leaves(&mut attack) {
            match value {
                Value::Address(account) => *account = victim.unwrap_or(*account),
                Value::Bool(flag) => *flag = true,
                _ => {}
            }
        }
        attack
    }

    /// The mapping keys, other than its sender, that a denied call looks up: the ids of the roles that it needs.
    fn needed_roles(&self, lab: &mut Lab<'_>, denied: &Transaction) -> BTreeSet<B256> {
        let alone = Scenario::new(self.scenario.start.clone(), vec![denied.clone()]);
        let Some(run) = lab.runner.run(&alone) else { return BTreeSet::new() };
        let mut keys = BTreeSet::new();
        for preimage in &run.preimages {
            // A mapping entry is at the hash of two words: the key and the mapping's slot.
            if preimage.bytes.len() == 64 {
                keys.insert(B256::from_slice(&preimage.bytes[..32]));
            }
        }
        keys.remove(&denied.sender.into_word());
        keys
    }

    /// The attacker's call, without ether, of each function of the subject that it may be able to use, except the last
    /// call's function.
    fn other_unrestricted_calls(&self, lab: &Lab<'_>) -> Vec<Transaction> {
        let mut calls = Vec::new();
        for call in moves(lab, self.attacker) {
            if call.call.target == lab.subject.id && call.call != self.last().call {
                calls.push(Transaction { value: U256::ZERO, ..call });
            }
        }
        calls
    }

    /// The attacker front-runs the last call with each free call that changes a slot that the last call reads.
    pub(crate) fn front_runs(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let last_call = self.run.last().scenario();
        // The executor keeps the reads of its latest run only.
        lab.runner.run(&last_call);
        let reads = &lab.runner.executor.observation().reads;
        let read_slots = BTreeSet::from_iter(reads.iter().map(|read| (read.address, read.slot)));

        let mut attacks = Vec::new();
        for template in self.other_unrestricted_calls(lab) {
            for call in self.front_run_variants(lab, &template) {
                let Some(run) = lab.success(&last_call, &[Replace(0, vec![call.clone()])]) else { continue };
                let changes = last_call.start.changes(run.end());
                let changes_read_slot =
                    changes.iter().any(|&(contract, slot, ..)| read_slots.contains(&(contract, slot)));
                if changes_read_slot && !lab.moves_assets(run.last()) {
                    attacks.push(self.behind(lab, &[call]));
                }
            }
        }
        attacks
    }

    /// A call for the attacker and in the victim's name, with one changed argument, and with an amount of zero and of
    /// one token.
    fn front_run_variants(&self, lab: &Lab<'_>, call: &Transaction) -> Vec<Transaction> {
        let mut changed = Vec::from_iter(variants(&lab.harness.calls, call).next());
        changed.push(sized(lab, call, U256::ZERO));
        changed.push(sized(lab, call, UNIT));
        changed.retain(|variant| variant != call);

        let mut calls = addressed(lab, call, self.last().sender);
        calls.extend(changed);
        calls
    }

    /// The attacker donates one unit of ether, and of each token whose balance the last call reads.
    pub(crate) fn donations(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let mut balances = BTreeSet::from([(Asset::Ether, lab.subject.address)]);
        for call in &self.run.calls {
            let reads_own_balance = call.selector() == Some(BALANCE_OF) && call.input.ends_with(&call.caller[..]);
            if reads_own_balance {
                balances.insert((Asset::Erc20(call.target), call.caller));
            }
        }
        let mut attacks = Vec::new();
        for (asset, holder) in balances {
            if let Some(gift) = donation(lab, asset, (self.attacker, holder), U256::ONE) {
                attacks.push(self.behind(lab, &[gift]));
            }
        }
        attacks
    }
}

/// The call with a role's id in each argument that can hold it, and each flag set. `None` if no argument can.
fn with_role(call: &Transaction, role: B256) -> Option<Transaction> {
    let role_number = U256::from_be_bytes(role.0);
    let mut grant = call.clone();
    let mut has_role = false;
    for value in leaves(&mut grant) {
        match value {
            Value::FixedBytes(word, 32) => {
                *word = role;
                has_role = true;
            }
            Value::Uint(number, bits) if role_number.bit_len() <= *bits => {
                *number = role_number;
                has_role = true;
            }
            Value::Bool(flag) => *flag = true,
            _ => {}
        }
    }
    has_role.then_some(grant)
}

/// Right after the setup, a user makes a call in the name of each depositor of the setup. No call of the sequence leads
/// to those accounts.
pub(crate) fn against_setup_deposits(lab: &Lab<'_>, call: &Transaction) -> Vec<Scenario> {
    let mut attacks = Vec::new();
    for deposit in lab.setup_deposits().filter(|deposit| deposit.is_at_rest) {
        let Some(attacker) = users().rfind(|user| *user != deposit.holder) else { continue };
        let by_attacker = Transaction { value: U256::ZERO, ..own(&lab.harness.calls, call, attacker) };
        let with_amount = sized(lab, &by_attacker, deposit.amount);
        // The first variant passes only the attacker's own address.
        for attack in addressed(lab, &with_amount, deposit.holder).into_iter().skip(1) {
            attacks.extend(lab.scenario_of(vec![attack]));
        }
    }
    attacks
}

/// One scenario for each user that the last call calls, in which that user reverts.
pub(crate) fn refusals(lab: &Lab<'_>, scenario: &Scenario, run: &Run) -> Vec<Scenario> {
    let sender = run.last().transaction.sender;
    let mut called_users = BTreeSet::new();
    for call in &run.calls {
        if call.kind != CallKind::Delegate && is_user(call.target) && call.target != sender {
            called_users.insert(call.target);
        }
    }
    let mut attacks = Vec::new();
    for user in called_users {
        let callback = Callback::new(user, CallbackAction::Revert);
        attacks.push(lab.vary(scenario, &[React(scenario.last(), Some(callback))]));
    }
    attacks
}

/// One scenario per upcoming block, with all calls from `first` on in that block. A bet loses in some blocks, and no
/// interest accrues in any.
pub(crate) fn in_later_blocks(lab: &Lab<'_>, scenario: &Scenario, first: usize) -> Vec<Scenario> {
    let mut scenarios = Vec::new();
    for blocks in 1..=BLOCKS {
        let block = BlockWords { prevrandao: Some(keccak256([blocks]).into()), ..BlockWords::default() };
        let wait = EnvStep { seconds: SECONDS * u64::from(blocks), blocks: blocks.into(), block, is_batched: false };
        let attack = Select::At((first..scenario.calls.len()).collect());
        scenarios.push(lab.vary(scenario, &[Delay(attack, EnvStep::default()), Delay(Select::At(vec![first]), wait)]));
    }
    scenarios
}
