//! Theft is a net gain of an unprivileged account at the expense of others. Gifts, prizes and trades are gains too, so
//! the profit must also be open-ended, which an intervention shows by increasing it, or come out of a user's deposit.

use super::{
    attacker::{self, StrangerPower},
    caveats,
    payout::{Payout, Profit},
};
use crate::{
    attack::{
        Lab, books,
        callbacks::OpenCall,
        calls::{is_named, sent_by},
        operators::in_later_blocks,
        senders::{Role, bystanders},
    },
    experiment::{
        Amounts, Asset, Divergence, Experiment,
        Intervention::{self, Delay, Drop, Insert, Postpone, Repeat, Replace, Scale},
        Observable, Override, Record, Relation, Scenario, Select, map_amounts,
    },
    input::{EnvStep, FunctionKind, Transaction, Type},
    names,
    project::Level,
    witness::{Counterfactual, Share, Violation},
    world::{ACTORS, is_actor, is_deployer},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// The factor by which the victims' funds grow. Heuristic.
const RICHER: u64 = 8;
/// A one-off payout of less than this fraction of the funds is a caller's reward. Heuristic.
const REWARD_DIVISOR: u64 = 3;
/// Arguments of the attacker that are varied. Heuristic.
const MAX_ARGUMENTS: usize = 6;

/// Ether or tokens that an unprivileged account takes.
#[derive(Debug, Clone)]
pub struct Theft {
    /// The token contract; `None` for ether.
    pub token: Option<Address>,
    /// The profit, in wei or in the token's smallest unit.
    pub taken: U256,
    /// Why it is no intended payout.
    pub share: Share,
    /// Whether only the first account to try succeeds.
    pub only_first: bool,
    /// The transactions of the attack.
    pub attack: Vec<Transaction>,
}

/// The theft at a violation, if every user can commit it without another account's consent.
pub(crate) fn theft(lab: &mut Lab<'_>, violation: &Violation) -> Option<Theft> {
    let payout = Payout::of(lab, &lab.last_call()?, violation)?;
    let whole = lab.scenario()?;
    let has_profit = payout.profit(lab, &whole, &[]).is_some();
    let minimal = whole.minimized(|shorter| {
        lab.shows(shorter, &[], violation) && (!has_profit || payout.profit(lab, shorter, &[]).is_some())
    });
    let mut tried = Vec::new();
    [Role::Swapped, Role::LastCall, Role::Callers, Role::Everyone].into_iter().find_map(|role| {
        let strangers = attacker::in_roles(lab, &minimal.calls, &[role], violation);
        if strangers.power != StrangerPower::Choose || tried.contains(&strangers.attack) {
            return None;
        }
        tried.push(strangers.attack.clone());
        Attack::new(lab, lab.scenario_of(strangers.attack)?, violation)?.judge(lab, violation)
    })
}

/// A profitable scenario.
struct Attack {
    scenario: Scenario,
    payout: Payout,
    profit: Profit,
    /// The position of the attacker's first call.
    first: usize,
}

impl Attack {
    /// Normalises a scenario: the victims act first where possible, and the deployer configures nothing.
    fn new(lab: &mut Lab<'_>, mut scenario: Scenario, violation: &Violation) -> Option<Self> {
        let (table, payout) = (&lab.harness.calls, Payout::of(lab, &scenario, violation)?);
        let attacker = payout.attacker;
        if payout.profit(lab, &scenario, &[]).is_none() {
            // The attacker only got its deposit back. Add a victim that deposits too, and claim once or twice.
            let (victim, last) = (bystanders(&scenario.calls).next()?, scenario.last());
            let own = scenario.calls[..last].iter().filter(|call| call.sender == attacker);
            let mirrored = Insert(last, own.map(|call| sent_by(table, call, victim)).collect());
            let claims = [0, 1].map(|times| lab.vary(&scenario, &[Repeat(last..last + 1, times), mirrored.clone()]));
            scenario = claims.into_iter().find(|claim| payout.profit(lab, claim, &[]).is_some())?;
        }
        // A claim that reverted for lack of funds would succeed with more, as if the payout grew with them.
        let run = payout.profit(lab, &scenario, &[])?.run;
        let reverted = positions(&scenario, |at, call| {
            call.sender == attacker && call.env == EnvStep::default() && !run.records[at].succeeded()
        });
        scenario = lab.vary(&scenario, &[Drop(reverted)]);
        let Profit { run, has_stake, .. } = payout.profit(lab, &scenario, &[])?;
        if has_stake || payout.asset == Asset::Ether {
            let settings = positions(&scenario, |at, call| {
                let is_approval = names::APPROVALS.is_in(&table.function(call.call).name);
                is_deployer(call.sender)
                    && !is_approval
                    && lab.runner.ledger(&run.records[at]).entries().next().is_none()
            });
            scenario = lab.vary(&scenario, &[Drop(settings)]);
        }
        // No account can make a mock change its answer in the middle of an attack.
        let calls = positions(&scenario, |_, call| table.function(call.call).kind != FunctionKind::Answer);
        let answers_first = lab.vary(&scenario, &[Postpone(calls)]);
        let own = positions(&answers_first, |_, it| {
            it.sender == attacker && table.function(it.call).kind != FunctionKind::Answer
        });
        let victims_first = lab.vary(&answers_first, &[Postpone(own)]);
        // If deposits are numbered, the attacker's id grows by the number of calls that now come before it.
        let overtaking =
            scenario.calls.iter().skip_while(|it| it.sender != attacker).filter(|it| it.sender != attacker).count();
        let mut renumbered = victims_first.clone();
        map_amounts(table, renumbered.calls.last_mut()?, |id| {
            if id < U256::from(scenario.calls.len()) { id + U256::from(overtaking) } else { id }
        });
        [victims_first, renumbered, answers_first].into_iter().find_map(|scenario| {
            let profit = payout.profit(lab, &scenario, &[])?;
            let first = scenario.calls.iter().position(|call| call.sender == attacker)?;
            let is_attack = !is_named(table, &scenario, attacker) && lab.shows(&scenario, &[], violation);
            is_attack.then_some(Self { scenario, payout, profit, first })
        })
    }

    fn judge(self, lab: &mut Lab<'_>, violation: &Violation) -> Option<Theft> {
        let Payout { asset, attacker, .. } = self.payout;
        let experiment = Experiment {
            scenario: &self.scenario,
            interventions: &[Drop(Select::SentBy(attacker))],
            observables: &[Observable::Holdings(vec![attacker]), Observable::Storage],
            relation: Relation::NoGreater,
        };
        let mut compared = experiment.against(&mut lab.runner, self.profit.run.clone())?;
        // A payment that fails without the attacker's calls accepts the attacker's offer.
        let others = compared.actual.records.iter().filter(|it| it.transaction.sender != attacker);
        if others.zip(&compared.counterfactual.records).any(|(with, without)| with.succeeded() && !without.succeeded())
        {
            return None;
        }
        let share = self.share(lab)?;
        let at_once = Delay(positions(&self.scenario, |_, _| true), EnvStep::default());
        let is_repeatable = matches!(share, Share::EachTime | Share::EachRound);
        if !is_repeatable && self.payout.profit(lab, &self.scenario, &[at_once]).is_none() {
            lab.lower(Level::Warning, "it works only after a wait, so it may be the end of an auction or a forfeit");
        }
        if caveats::is_behind_proxy(lab, self.payout.payer) {
            lab.lower(Level::Information, "it takes only funds that were sent to the implementation, not to its proxy");
        }
        if self.takes_overpayment(lab) {
            lab.lower(
                Level::Information,
                "it takes only ether that another call sent and did not use, as a router's refund does",
            );
        }
        let richer = lab.vary(&self.scenario, &[Scale(Select::NotSentBy(attacker), Amounts::All, RICHER)]);
        let initializer = caveats::initializer(lab, &self.scenario, violation).filter(|_| {
            !self.profit.has_stake
                && (!lab.shows(&richer, &[], violation) || caveats::initializer(lab, &richer, violation).is_some())
        });
        initializer.iter().for_each(|call| caveats::open_until_initialized(lab, call, false));
        compared.divergences.retain(|divergence| match divergence {
            Divergence::Balance { asset: gained, .. } => *gained == asset,
            Divergence::Slot { account, .. } => Some(*account) == asset.token(),
            _ => false,
        });
        lab.prove(Counterfactual::new("without the attacker's calls", compared));
        let only_first = initializer.is_some();
        Some(Theft { token: asset.token(), taken: self.profit.gain, share, only_first, attack: self.scenario.calls })
    }

    /// Whether one call without arguments takes ether that came with calls that take arguments, store nothing and log nothing.
    fn takes_overpayment(&self, lab: &mut Lab<'_>) -> bool {
        let (Payout { asset, payer, .. }, run) = (self.payout, &self.profit.run);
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

    /// The first experiment that shows the profit to be no intended payout.
    fn share(&self, lab: &mut Lab<'_>) -> Option<Share> {
        let (&Profit { gain, has_stake, .. }, end) = (&self.profit, self.scenario.calls.len());
        let credited = self.credited_deposits(lab);
        let has_victim = !credited.is_empty() || is_actor(self.payout.payer);
        let is_unearned = !self.is_accounted_for(lab) && (!has_stake || self.is_riskless(lab));
        let is_for_sale = self.payout.asset != Asset::Ether
            && lab.harness.calls.function(self.scenario.calls[end - 1].call).is_payable();
        if let Asset::Erc721(_) = self.payout.asset {
            return (is_unearned && has_victim && !has_stake && !is_for_sale).then_some(Share::OfAnother);
        }
        for (enrichment, is_victims) in self.enrichments(lab, &credited) {
            let richer = lab.vary(&self.scenario, enrichment.as_slice());
            let Some(base) = self.payout.profit(lab, &richer, &[]) else { continue };
            let (shift, end) = (richer.calls.len() - end, richer.calls.len());
            let mut free_calls = (self.first + shift..end).rev().filter(|at| {
                !self.payout.is_paid_for(&base.run.records[*at]) && richer.calls[*at].sender == self.payout.attacker
            });
            if base.gain > gain {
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
        (is_unearned && !is_for_sale && (self.debits_another() || self.blocks_exit(lab, &credited)))
            .then_some(Share::OfAnother)
    }

    /// Ways to give the payer more funds, each with whether a share of those is theft. An attacker with a stake may own
    /// a share of donations, but not of credited deposits.
    fn enrichments(&self, lab: &mut Lab<'_>, credited: &[(usize, U256)]) -> Vec<(Option<Intervention>, bool)> {
        let (Payout { asset, payer, attacker }, has_stake) = (self.payout, self.profit.has_stake);
        let paid = lab.runner.ledger(self.profit.run.last()).taken(asset, &[attacker]).max(self.profit.gain);
        let fund = Override::Fund(asset, payer, paid.saturating_mul(U256::from(RICHER * RICHER)));
        let mut all = vec![(None, false), (Some(Intervention::Override(self.first, fund)), !has_stake)];
        let deposits = if has_stake { credited.to_vec() } else { self.payout.deposits(lab, &self.profit.run) };
        if !deposits.is_empty() {
            let at: Vec<usize> = deposits.iter().map(|(at, _)| *at).collect();
            let copies = bystanders(&self.scenario.calls).next().map(|victim| {
                at.iter().map(|at| sent_by(&lab.harness.calls, &self.scenario.calls[*at], victim)).collect()
            });
            let victims = if has_stake { Select::At(at) } else { Select::NotSentBy(attacker) };
            let amounts = [Amounts::All].into_iter().chain((asset == Asset::Ether).then_some(Amounts::Value));
            let scaled = amounts.map(|amounts| Scale(victims.clone(), amounts, RICHER));
            let copied = copies.filter(|_| asset == Asset::Ether || has_stake).map(|it| Insert(self.first, it));
            all.extend(scaled.chain(copied).map(|it| (Some(it), true)));
        }
        all
    }

    /// The deposits that storage still credits to their senders when the attack begins.
    /// The others are donations.
    fn credited_deposits(&self, lab: &mut Lab<'_>) -> Vec<(usize, U256)> {
        let (run, mut deposits) = (&self.profit.run, self.payout.deposits(lab, &self.profit.run));
        deposits.retain(|(at, _)| {
            let record = &run.records[*at];
            let Some(alone) = lab.runner.run(&record.scenario()) else { return false };
            let sender = record.transaction.sender;
            record.before.changes(&record.after).into_iter().any(|(contract, slot, old, new)| {
                Some(contract) != self.payout.asset.token()
                    && run.records[self.first.max(at + 1)].before.slot(contract, slot) != old
                    && (books::is_keyed_by(sender, slot, &alone.preimages)
                        || books::has_part(&new.to_be_bytes::<32>(), &sender[..]))
            })
        });
        deposits
    }

    /// Whether the payout has a counterpart outside the ledger: the attacker spends an internal balance or incurs a debt
    /// in tokens, or skims tokens that were transferred straight to the payer.
    fn is_accounted_for(&self, lab: &mut Lab<'_>) -> bool {
        let (run, Payout { asset, payer, attacker }) = (&self.profit.run, self.payout);
        let spends = books::changes(attacker, &self.scenario.start, run).iter().any(|(_, old, new)| new < old);
        let mut booked = books::changes(attacker, &run.last().before, run).into_iter();
        let borrows =
            asset.token().is_some_and(|token| booked.any(|(contract, old, new)| contract != token && new > old));
        let skims = run.end().has_code(payer)
            && run.records.iter().any(|record| {
                let callee =
                    record.transaction.at.unwrap_or(lab.harness.calls.instance(record.transaction.call.target).address);
                lab.runner
                    .ledger(record)
                    .entries()
                    .any(|(asset, to, it)| to == payer && asset.token() == Some(callee) && it.is_positive())
            });
        spends || borrows || skims
    }

    /// Whether the attacker profits alone, without waiting, in each of the next blocks. This excludes bets and interest.
    fn is_riskless(&self, lab: &mut Lab<'_>) -> bool {
        self.scenario.calls[self.first..].iter().all(|call| call.sender == self.payout.attacker)
            && in_later_blocks(lab, &self.scenario, self.first)
                .iter()
                .all(|it| self.payout.profit(lab, it, &[]).is_some())
    }

    /// Whether the attacker takes a large part of the added funds, or more of them by calling again.
    fn drains(&self, lab: &mut Lab<'_>, richer: &Scenario, base: &Profit, enrichment: Option<&Intervention>) -> bool {
        let mut total =
            |run| self.payout.deposits(lab, run).iter().fold(U256::ZERO, |sum, it| sum.saturating_add(it.1));
        let added = match enrichment {
            Some(Intervention::Override(_, Override::Fund(.., extra))) => *extra,
            _ => total(&base.run).saturating_sub(total(&self.profit.run)),
        };
        base.gain - self.profit.gain >= added / U256::from(REWARD_DIVISOR)
            || self
                .payout
                .profit(lab, richer, &[Repeat(richer.last()..richer.calls.len(), 1)])
                .is_some_and(|it| it.gain > base.gain)
    }

    /// Whether the profit follows the attacker's stake or one of its arguments.
    fn is_chosen(&self, lab: &mut Lab<'_>, scenario: &Scenario, base: &Profit) -> bool {
        let (table, own) = (&lab.harness.calls, Select::SentBy(self.payout.attacker));
        let (mut variations, mut numbers) = (Vec::new(), BTreeSet::new());
        for (at, call) in scenario.calls.iter().enumerate().rev().filter(|(_, it)| it.sender == self.payout.attacker) {
            let function = table.function(call.call);
            let words = call.words(table).into_iter();
            for (field, word) in
                words.filter(|it| matches!(it.0.leaf(function), Some(Type::Uint(_)))).take(MAX_ARGUMENTS)
            {
                numbers.insert(word);
                for other in [word.saturating_add(word), word >> 1] {
                    let mut changed = call.clone();
                    changed.set_word(function, &field, other);
                    variations.push((Replace(at, vec![changed]), other.cmp(&word)));
                }
            }
        }
        let together = [Amounts::Value, Amounts::All]
            .into_iter()
            .chain(numbers.into_iter().take(MAX_ARGUMENTS).map(Amounts::Equal));
        variations.extend(together.map(|amounts| (Scale(own.clone(), amounts, 2), std::cmp::Ordering::Greater)));
        // With a stake, asking for less than one's due also changes the profit.
        variations.into_iter().filter(|(_, way)| way.is_gt() || way.is_lt() && !base.has_stake).any(
            |(variation, way)| {
                self.payout.profit(lab, scenario, &[variation]).is_some_and(|it| it.gain.cmp(&base.gain) == way)
            },
        )
    }

    /// Whether each repetition of some calls pays as much again, and no storage but the token's records it.
    fn pays_again(&self, lab: &mut Lab<'_>, scenario: &Scenario, base: &Profit, calls: std::ops::Range<usize>) -> bool {
        let mut repeated = |times| self.payout.profit(lab, scenario, &[Repeat(calls.clone(), times)]);
        let Some(once) = repeated(1).filter(|once| once.gain > base.gain) else { return false };
        let Some(twice) = repeated(2) else { return false };
        twice.gain.checked_sub(once.gain) == Some(once.gain - base.gain)
            && once.run.end().changes(twice.run.end()).iter().all(|change| Some(change.0) == self.payout.asset.token())
    }

    /// Whether the payout is most of what the last call debits from an account that sent nothing.
    fn debits_another(&self) -> bool {
        let Profit { run, gain, has_stake } = &self.profit;
        let idle = ACTORS.iter().filter(|actor| self.scenario.calls.iter().all(|call| call.sender != actor.address));
        let mut changes = idle.flat_map(|actor| books::changes(actor.address, &run.last().before, run));
        !has_stake
            && changes.any(|(_, old, new)| (*gain..=gain.saturating_add(*gain)).contains(&old.saturating_sub(new)))
    }

    /// Whether a user can withdraw its whole deposit without the attack, and gets less after it.
    fn blocks_exit(&self, lab: &mut Lab<'_>, credited: &[(usize, U256)]) -> bool {
        let calls = &self.scenario.calls;
        let Some(&(at, paid_in)) = credited.iter().find(|(at, _)| !is_deployer(calls[*at].sender)) else {
            return false;
        };
        let (victim, outer) = (calls[at].sender, &calls[at]);
        let open = OpenCall {
            harness: lab.harness,
            outer,
            before: None,
            person: victim,
            accomplice: victim,
            paid_in,
            held: &[],
            made: lab.made,
        };
        let is_blocked = open.calls_back().into_iter().any(|exit| {
            let attacked = lab.vary(&self.scenario, &[Insert(calls.len(), vec![exit])]);
            let undisturbed = lab.vary(&attacked, &[Drop(Select::SentBy(self.payout.attacker))]);
            let mut withdrawn = |scenario| {
                let run = lab.runner.run(scenario).filter(|run| books::is_debited(victim, run));
                run.map_or(U256::ZERO, |run| lab.runner.ledger(run.last()).taken(self.payout.asset, &[victim]))
            };
            withdrawn(&undisturbed) == paid_in && withdrawn(&attacked) < paid_in
        });
        if is_blocked {
            lab.lower(Level::Warning, "a depositor can no longer withdraw in full, but the amount is bounded");
        }
        is_blocked
    }
}

fn positions(scenario: &Scenario, mut selects: impl FnMut(usize, &Transaction) -> bool) -> Select {
    Select::At((0..scenario.calls.len()).filter(|at| selects(*at, &scenario.calls[*at])).collect())
}
