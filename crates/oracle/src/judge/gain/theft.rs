//! A gain in one payout. Gifts, prizes and trades are gains too, so a theft must either be unbounded (an intervention
//! increases it) or leave a depositor short.

use super::control::is_riskless;
use crate::{
    attack::{
        Lab, account_storage,
        deposits::pulled_from,
        effects::{callee, is_paid_for},
        gain::{Gain, Payout},
        payouts::{Attack, RICHER},
        senders::Role,
    },
    experiment::{
        Amounts, Asset, Divergence, Experiment,
        Intervention::{self, Drop, Repeat, Scale},
        Observable, Override, Record, Relation, Scenario, Select, map_accounts,
    },
    judge::{
        attacker::{self, StrangerPower},
        caveats,
        funds::theft::leaves_depositor_short,
        judgement::{Judgement, first_violation, judged},
    },
    proof::{Counterfactual, Reason, Share, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::selectors::{APPROVE, TRANSFER};
use bellwether_world::{
    input::{FunctionKind, Origin, SetupStep, Transaction},
    world::{ACTORS, is_actor},
};

/// A one-off payout of less than this fraction of the funds is a caller's reward. Heuristic.
const REWARD_DIVISOR: u64 = 3;

/// Ether or tokens that an unprivileged account takes.
#[derive(Debug, Clone)]
pub struct Theft {
    /// The token contract; `None` for ether.
    pub token: Option<Address>,
    /// The profit, in wei or in the token's smallest unit.
    pub taken: U256,
    /// The evidence that the payout is unintended.
    pub share: Share,
    /// Whether only the first account to try succeeds.
    pub only_first: bool,
    /// The transactions of the attack.
    pub attack: Vec<Transaction>,
}

/// The theft at a violation, if every user can commit it without another account's consent.
pub fn theft(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Theft> {
    judged(lab, |lab| {
        let payout = Payout::of(lab, &lab.last_call()?, violation)?;
        let whole = lab.scenario()?;
        let has_profit = payout.gain(lab, &whole, &[]).is_some();
        let minimal = whole.minimized(|shorter| {
            lab.shows(shorter, &[], violation) && (!has_profit || payout.gain(lab, shorter, &[]).is_some())
        });
        let mut tried = Vec::new();
        Some(first_violation([Role::Swapped, Role::LastCall, Role::Callers, Role::Everyone], |role| {
            let unprivileged_attack = attacker::in_roles(lab, &minimal.calls, &[role], violation);
            if unprivileged_attack.power != StrangerPower::Choose || tried.contains(&unprivileged_attack.attack) {
                return Judgement::NotApplicable;
            }
            tried.push(unprivileged_attack.attack.clone());
            let attack = lab.scenario_of(unprivileged_attack.attack).and_then(|it| Attack::new(lab, it, violation));
            attack.map_or(Judgement::NotApplicable, |it| Judgement::of(it.judge(lab, violation)))
        }))
    })
}

impl Attack {
    fn judge(self, lab: &mut Lab<'_>, violation: &Violation) -> Option<Theft> {
        let Payout { asset, attacker, .. } = self.payout;
        let experiment = Experiment {
            scenario: &self.scenario,
            interventions: &[Drop(Select::SentBy(attacker))],
            observables: &[Observable::Holdings(vec![attacker]), Observable::Storage],
            relation: Relation::NoGreater,
        };
        let mut compared = experiment.against(&mut lab.runner, self.gain.run.clone())?;
        // A payment that fails without the attacker's calls accepts the attacker's offer.
        let others = compared.actual.records.iter().filter(|record| record.transaction.sender != attacker);
        if others.zip(&compared.counterfactual.records).any(|(with, without)| with.succeeded() && !without.succeeded())
        {
            return None;
        }
        if self.is_authorized(lab) || self.takes_gift(lab) {
            return None;
        }
        let share = self.share(lab)?;
        if self.takes_overpayment(lab) {
            lab.assume(
                Reason::IntendedEffect
                    .as_in("it takes only ether that another call sent and did not use, as a router's refund does"),
            );
        }
        let richer = lab.vary(&self.scenario, &[Scale(Select::NotSentBy(attacker), Amounts::All, RICHER)]);
        let initializer = caveats::initializer(lab, &self.scenario, violation).filter(|_| {
            !self.gain.has_stake
                && (!lab.shows(&richer, &[], violation) || caveats::initializer(lab, &richer, violation).is_some())
        });
        lab.draft.initializer = initializer.as_ref().map(|initializer| initializer.call);
        compared.divergences.retain(|divergence| match divergence {
            Divergence::Balance { asset: gained, .. } => *gained == asset,
            Divergence::Slot { account, .. } => Some(*account) == asset.token(),
            _ => false,
        });
        lab.record(Counterfactual::new("without the attacker's calls", compared));
        let only_first = initializer.is_some();
        Some(Theft { token: asset.token(), taken: self.gain.amount, share, only_first, attack: self.scenario.calls })
    }

    /// Whether the payer first asks the wallet that it debits. A made-up wallet agrees to anything, and a real one decides.
    fn is_authorized(&self, lab: &Lab<'_>) -> bool {
        let (Payout { payer, attacker, .. }, run) = (self.payout, &self.gain.run);
        let is_made_up = |account: Address| {
            account != attacker
                && (lab.harness.calls.is_stand_in(account) || is_actor(account) && run.end().has_code(account))
        };
        let is_debited = |account: Address| {
            let changes = account_storage::changes(account, &run.last().before, run);
            changes.iter().any(|(contract, old, new)| *contract == payer && new < old)
        };
        let payment = run
            .calls
            .iter()
            .position(|node| node.depth > 0 && (node.target == attacker || node.selector() == Some(TRANSFER)));
        run.calls[..payment.unwrap_or(0)].iter().any(|node| {
            let is_question = node.success && node.caller == payer && node.selector().is_some();
            is_question && is_made_up(node.target) && is_debited(node.target)
        })
    }

    /// Whether the attacker takes only what others have told the payer to pay to itself. If they name themselves, nothing is gained.
    fn takes_gift(&self, lab: &mut Lab<'_>) -> bool {
        let (table, Payout { payer, attacker, .. }) = (&lab.harness.calls, self.payout);
        let mut kept = self.scenario.clone();
        for call in kept.calls.iter_mut().filter(|call| call.sender != attacker && callee(table, call) == payer) {
            let sender = call.sender;
            map_accounts(table, call, &|account| if account == payer { sender } else { account });
        }
        if kept.calls == self.scenario.calls {
            return false;
        }
        let Some(run) = lab.runner.run(&kept) else { return false };
        let mut others =
            run.records.iter().zip(&self.gain.run.records).filter(|(it, _)| it.transaction.sender != attacker);
        others.all(|(now, before)| now.succeeded() == before.succeeded()) && self.payout.gain(lab, &kept, &[]).is_none()
    }

    /// Whether one call without arguments takes ether that came with calls that take arguments, store nothing and log nothing.
    fn takes_overpayment(&self, lab: &mut Lab<'_>) -> bool {
        let (Payout { asset, payer, .. }, run) = (self.payout, &self.gain.run);
        let deposits = self.payout.deposits(lab, run);
        let is_unused = |it: &Record| {
            let function = lab.harness.calls.function(it.transaction.call);
            function.kind == FunctionKind::Function
                && !function.inputs.is_empty()
                && it.outcome.logs.is_empty()
                && it.before.changes(&it.after).is_empty()
        };
        asset == Asset::Ether
            && self.scenario.start.balance(payer).is_zero()
            && run.last().transaction.arguments.is_empty()
            && self.first == self.scenario.last()
            && !deposits.is_empty()
            && deposits.iter().all(|(at, _)| is_unused(&run.records[*at]))
    }

    /// The first experiment that shows that the profit is not an intended payout.
    fn share(&self, lab: &mut Lab<'_>) -> Option<Share> {
        let (&Gain { amount: gain, has_stake, .. }, end) = (&self.gain, self.scenario.calls.len());
        let credited = self.credited_deposits(lab);
        let has_victim = !credited.is_empty() || is_actor(self.payout.payer);
        let is_unearned = !self.is_accounted_for(lab)
            && (!has_stake || is_riskless(lab, &self.scenario, self.first, |lab, it| self.payout.gain(lab, it, &[])));
        let is_for_sale = self.payout.asset != Asset::Ether
            && lab.harness.calls.function(self.scenario.calls[end - 1].call).is_payable();
        if let Asset::Erc721(_) = self.payout.asset {
            return (is_unearned && has_victim && !has_stake && !is_for_sale).then_some(Share::OfAnother);
        }
        for (enrichment, is_victims) in self.enrichments(lab, &credited) {
            let richer = lab.vary(&self.scenario, enrichment.as_slice());
            let Some(base) = self.payout.gain(lab, &richer, &[]) else { continue };
            let (shift, end) = (richer.calls.len() - end, richer.calls.len());
            let mut free_calls = (self.first + shift..end)
                .rev()
                .filter(|at| !is_paid_for(&base.run.records[*at]) && richer.calls[*at].sender == self.payout.attacker);
            if base.amount > gain {
                if is_unearned && is_victims && self.drains(lab, &richer, &base, enrichment.as_ref()) {
                    return Some(Share::All);
                }
            } else if is_unearned
                && !is_for_sale
                && (enrichment.is_some() || !has_stake)
                && self.is_chosen(lab, &richer, &base)
            {
                return Some(if has_stake { Share::BeyondStake } else { Share::Chosen });
            }
            if (has_stake || has_victim) && free_calls.any(|at| self.pays_again(lab, &richer, &base, at..at + 1)) {
                return Some(Share::EachTime);
            }
            if has_stake && is_unearned && self.pays_again(lab, &richer, &base, self.first + shift..end) {
                return Some(Share::EachRound);
            }
        }
        let has_depositor = !credited.is_empty() || !lab.setup_principals(self.payout.asset).is_empty();
        (is_unearned && !is_for_sale && (self.debits_another() || has_depositor && self.blocks_exit(lab)))
            .then_some(Share::OfAnother)
    }

    /// Whether the payout has a counterpart outside the ledger: the attacker spends an internal balance or incurs a debt
    /// in tokens, or skims tokens that were transferred straight to the payer.
    fn is_accounted_for(&self, lab: &mut Lab<'_>) -> bool {
        let (run, Payout { asset, payer, attacker }) = (&self.gain.run, self.payout);
        let spends =
            account_storage::changes(attacker, &self.scenario.start, run).iter().any(|(_, old, new)| new < old);
        let mut booked = account_storage::changes(attacker, &run.last().before, run).into_iter();
        let borrows =
            asset.token().is_some_and(|token| booked.any(|(contract, old, new)| contract != token && new > old));
        let skims = run.end().has_code(payer)
            && run.records.iter().any(|record| {
                let callee = callee(&lab.harness.calls, &record.transaction);
                lab.runner
                    .ledger(record)
                    .entries()
                    .any(|(asset, to, it)| to == payer && asset.token() == Some(callee) && it.is_positive())
            });
        spends || borrows || skims || self.is_donated_in_setup(lab) || self.pays_in_stand_in(lab)
    }

    /// Whether the fuzzer has changed a step of an inferred setup so that it gives tokens straight to the payer.
    fn is_donated_in_setup(&self, lab: &Lab<'_>) -> bool {
        let harness = &lab.harness;
        if harness.has_fixed_setup() {
            return false;
        }
        let changed = lab.sequence.setup.steps().iter().filter(|step| !harness.setup.steps().contains(step));
        changed.filter_map(SetupStep::transaction).any(|call| {
            self.payout.asset.token() == Some(callee(&harness.calls, call))
                && harness.calls.function(call.call).selector != Some(APPROVE)
                && call.names(self.payout.payer, &harness.calls)
        })
    }

    /// Whether the attacker pays in a token that the contract chose and that is a stand-in, which has no balances.
    fn pays_in_stand_in(&self, lab: &mut Lab<'_>) -> bool {
        let table = &lab.harness.calls;
        let attacker = self.payout.attacker;
        let own = Vec::from_iter(self.gain.run.records.iter().filter(|record| record.transaction.sender == attacker));
        let stand_ins = table.deployed().filter(|(_, instance)| instance.origin == Origin::StandIn);
        let mut tokens = Vec::from_iter(stand_ins.map(|(_, instance)| instance.address));
        tokens.retain(|token| own.iter().all(|record| !record.transaction.names(*token, table)));
        if tokens.is_empty() {
            return false;
        }
        let calls = own.iter().filter_map(|record| lab.success(&record.scenario(), &[])).flat_map(|run| run.calls);
        let mut transfers = calls.filter(|call| tokens.contains(&call.target));
        transfers.any(|call| pulled_from(attacker, &call).is_some_and(|(_, amount)| !amount.is_zero()))
    }

    /// Whether the attacker takes a large part of the added funds, or more of them by calling again.
    fn drains(&self, lab: &mut Lab<'_>, richer: &Scenario, base: &Gain, enrichment: Option<&Intervention>) -> bool {
        let mut total =
            |run| self.payout.deposits(lab, run).iter().fold(U256::ZERO, |sum, it| sum.saturating_add(it.1));
        let added = match enrichment {
            Some(Intervention::Override(_, Override::Fund(.., extra))) => *extra,
            _ => total(&base.run).saturating_sub(total(&self.gain.run)),
        };
        base.amount - self.gain.amount >= added / U256::from(REWARD_DIVISOR)
            || self
                .payout
                .gain(lab, richer, &[Repeat(richer.last()..richer.calls.len(), 1)])
                .is_some_and(|it| it.amount > base.amount)
    }

    /// Whether the profit follows the attacker's stake or one of its arguments.
    fn is_chosen(&self, lab: &mut Lab<'_>, scenario: &Scenario, base: &Gain) -> bool {
        let variations = self.other_amounts(lab, scenario);
        // With a stake, requesting less than the amount owed also changes the profit.
        variations.into_iter().filter(|(_, way)| way.is_gt() || way.is_lt() && !base.has_stake).any(
            |(variation, way)| {
                self.payout.gain(lab, scenario, &[variation]).is_some_and(|it| it.amount.cmp(&base.amount) == way)
            },
        )
    }

    /// Whether each repetition of some calls pays as much again, and no storage but the token's records it.
    fn pays_again(&self, lab: &mut Lab<'_>, scenario: &Scenario, base: &Gain, calls: std::ops::Range<usize>) -> bool {
        let mut repeated = |times| self.payout.gain(lab, scenario, &[Repeat(calls.clone(), times)]);
        let Some(once) = repeated(1).filter(|once| once.amount > base.amount) else { return false };
        let Some(twice) = repeated(2) else { return false };
        twice.amount.checked_sub(once.amount) == Some(once.amount - base.amount)
            && once.run.end().changes(twice.run.end()).iter().all(|change| Some(change.0) == self.payout.asset.token())
    }

    /// Whether the payout is most of what the last call debits from an account that sent nothing.
    fn debits_another(&self) -> bool {
        let Gain { run, amount: gain, has_stake, .. } = &self.gain;
        let idle = ACTORS.iter().filter(|actor| self.scenario.calls.iter().all(|call| call.sender != actor.address));
        let mut changes = idle.flat_map(|actor| account_storage::changes(actor.address, &run.last().before, run));
        !has_stake
            && changes.any(|(_, old, new)| (*gain..=gain.saturating_add(*gain)).contains(&old.saturating_sub(new)))
    }

    /// Whether a user can withdraw its whole deposit without the attack, and gets less after it.
    fn blocks_exit(&self, lab: &mut Lab<'_>) -> bool {
        leaves_depositor_short(lab, &self.gain.run, self.first, self.payout.asset)
    }
}
