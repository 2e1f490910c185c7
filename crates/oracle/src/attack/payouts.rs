//! The operators on a sequence that pays the attacker: they add victims, put them first, and give both sides other amounts.

use super::{
    Lab, account_storage,
    calls::{is_named, sent_by},
    gain::{Gain, Payout},
    numbers,
    senders::bystanders,
};
use crate::{
    experiment::{
        Amounts, Asset,
        Intervention::{self, Drop, Insert, Postpone, Repeat, Replace, Scale},
        Override, Record, Scenario, Select, map_amounts,
    },
    proof::Violation,
};
use alloy_primitives::U256;
use bellwether_source::names;
use bellwether_world::{
    input::{EnvStep, FunctionKind, packed},
    world::is_deployer,
};
use std::{cmp::Ordering, collections::BTreeSet};

/// The factor by which the victims' funds grow. Heuristic.
pub(crate) const RICHER: u64 = 8;
/// The maximum number of the attacker's arguments to vary. Heuristic.
const MAX_ARGUMENTS: usize = 6;

/// A scenario whose payout is a gain.
pub(crate) struct Attack {
    pub(crate) scenario: Scenario,
    pub(crate) payout: Payout,
    pub(crate) gain: Gain,
    /// The position of the attacker's first call.
    pub(crate) first: usize,
}

impl Attack {
    /// Normalises a scenario: the victims act first where possible, and the deployer configures nothing.
    pub(crate) fn new(lab: &mut Lab<'_>, mut scenario: Scenario, violation: &Violation) -> Option<Self> {
        let (table, payout) = (&lab.harness.calls, Payout::of(lab, &scenario, violation)?);
        let attacker = payout.attacker;
        if payout.gain(lab, &scenario, &[]).is_none() {
            // The attacker only got its deposit back. Add a victim that deposits too, and claim once or twice.
            let (victim, last) = (bystanders(&scenario.calls).next()?, scenario.last());
            let own = scenario.calls[..last].iter().filter(|call| call.sender == attacker);
            let mirrored = Insert(last, own.map(|call| sent_by(table, call, victim)).collect());
            let claims = [0, 1].map(|times| lab.vary(&scenario, &[Repeat(last..last + 1, times), mirrored.clone()]));
            scenario = claims.into_iter().find(|claim| payout.gain(lab, claim, &[]).is_some())?;
        }
        // Drop reverted claims: with more funds they could succeed, and the payout would seem to grow with the funds.
        let run = payout.gain(lab, &scenario, &[])?.run;
        let reverted = scenario.select(|at, call| {
            call.sender == attacker && call.env == EnvStep::default() && !run.records[at].succeeded()
        });
        scenario = lab.vary(&scenario, &[Drop(reverted)]);
        let Gain { run, has_stake, .. } = payout.gain(lab, &scenario, &[])?;
        if has_stake || payout.asset == Asset::Ether {
            let settings = scenario.select(|at, call| {
                let is_approval =
                    logs_approval(&run.records[at]) || names::APPROVALS.is_in(&table.function(call.call).name);
                is_deployer(call.sender) && !is_approval && !lab.moves_assets(&run.records[at])
            });
            scenario = lab.vary(&scenario, &[Drop(settings)]);
        }
        // No account can make a mock change its answer in the middle of an attack.
        let calls = scenario.select(|_, call| table.function(call.call).kind != FunctionKind::Answer);
        let answers_first = lab.vary(&scenario, &[Postpone(calls)]);
        let own =
            answers_first.select(|_, it| it.sender == attacker && table.function(it.call).kind != FunctionKind::Answer);
        let victims_first = lab.vary(&answers_first, &[Postpone(own)]);
        // If deposits are numbered, the attacker's id grows by the number of calls that now come before it.
        let overtaking = scenario
            .calls
            .iter()
            .skip_while(|call| call.sender != attacker)
            .filter(|call| call.sender != attacker)
            .count();
        let mut renumbered = victims_first.clone();
        map_amounts(table, renumbered.calls.last_mut()?, |id| {
            if id < U256::from(scenario.calls.len()) { id + U256::from(overtaking) } else { id }
        });
        [victims_first, renumbered, answers_first].into_iter().find_map(|scenario| {
            let gain = payout.gain(lab, &scenario, &[])?;
            let first = scenario.calls.iter().position(|call| call.sender == attacker)?;
            let is_attack = !is_named(table, &scenario, attacker) && lab.shows(&scenario, &[], violation);
            is_attack.then_some(Self { scenario, payout, gain, first })
        })
    }

    /// Interventions that give the payer more funds, each with whether taking those funds is theft. An attacker with a
    /// stake may own a share of donations, but not of credited deposits.
    pub(crate) fn enrichments(
        &self,
        lab: &mut Lab<'_>,
        credited: &[(usize, U256)],
    ) -> Vec<(Option<Intervention>, bool)> {
        let (Payout { asset, payer, attacker }, has_stake) = (self.payout, self.gain.has_stake);
        let paid = lab.runner.ledger(self.gain.run.last()).taken(asset, &[attacker]).max(self.gain.amount);
        let fund = Override::Fund(asset, payer, paid.saturating_mul(U256::from(RICHER * RICHER)));
        let mut all = vec![(None, false), (Some(Intervention::Override(self.first, fund)), !has_stake)];
        let deposits = if has_stake { credited.to_vec() } else { self.payout.deposits(lab, &self.gain.run) };
        if !deposits.is_empty() {
            let at: Vec<usize> = deposits.iter().map(|(at, _)| *at).collect();
            let copies = bystanders(&self.scenario.calls).next().map(|victim| {
                at.iter().map(|at| sent_by(&lab.harness.calls, &self.scenario.calls[*at], victim)).collect()
            });
            let victims = if has_stake { Select::At(at) } else { Select::NotSentBy(attacker) };
            let amounts = [Amounts::All].into_iter().chain((asset == Asset::Ether).then_some(Amounts::Value));
            let scaled = amounts.map(|amounts| Scale(victims.clone(), amounts, RICHER));
            let copied = copies.filter(|_| asset == Asset::Ether || has_stake).map(|copy| Insert(self.first, copy));
            all.extend(scaled.chain(copied).map(|it| (Some(it), true)));
        }
        all
    }

    /// The deposits that storage still credits to their senders when the attack begins.
    /// The others are donations.
    pub(crate) fn credited_deposits(&self, lab: &mut Lab<'_>) -> Vec<(usize, U256)> {
        let (run, mut deposits) = (&self.gain.run, self.payout.deposits(lab, &self.gain.run));
        deposits.retain(|(at, _)| {
            let record = &run.records[*at];
            let Some(alone) = lab.runner.run(&record.scenario()) else { return false };
            let sender = record.transaction.sender;
            record.before.changes(&record.after).into_iter().any(|(contract, slot, old, new)| {
                Some(contract) != self.payout.asset.token()
                    && run.records[self.first.max(at + 1)].before.slot(contract, slot) != old
                    && (account_storage::is_keyed_by(sender, slot, &alone.preimages) || packed::holds(new, sender))
            })
        });
        deposits
    }

    /// Larger and smaller amounts in the attacker's calls, each with its direction.
    pub(crate) fn other_amounts(&self, lab: &Lab<'_>, scenario: &Scenario) -> Vec<(Intervention, Ordering)> {
        let (table, own) = (&lab.harness.calls, Select::SentBy(self.payout.attacker));
        let (mut variations, mut amounts) = (Vec::new(), BTreeSet::new());
        for (at, call) in scenario.calls.iter().enumerate().rev().filter(|(_, it)| it.sender == self.payout.attacker) {
            let function = table.function(call.call);
            for (field, word) in numbers(table, call).into_iter().take(MAX_ARGUMENTS) {
                amounts.insert(word);
                for other in [word.saturating_add(word), word >> 1] {
                    let mut changed = call.clone();
                    changed.set_word(function, &field, other);
                    variations.push((Replace(at, vec![changed]), other.cmp(&word)));
                }
            }
        }
        let together = [Amounts::Value, Amounts::All]
            .into_iter()
            .chain(amounts.into_iter().take(MAX_ARGUMENTS).map(Amounts::Equal));
        variations.extend(together.map(|amounts| (Scale(own.clone(), amounts, 2), Ordering::Greater)));
        variations
    }
}

/// Whether a call emits a token standard's approval event.
fn logs_approval(record: &Record) -> bool {
    let events =
        ["Approval(address,address,uint256)", "ApprovalForAll(address,address,bool)"].map(alloy_primitives::keccak256);
    record.outcome.logs.iter().any(|log| log.topics().first().is_some_and(|topic| events.contains(topic)))
}
