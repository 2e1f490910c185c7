//! Learns a contract's rules: a [`Log`] records the calls of a trial in each world, the forms propose rules from them, and those
//! that were exercised and never broken are kept.

use crate::{
    call::ObservedCall,
    derivations::Derivations,
    forms::{
        Closed, Comparison, Locked, MIN_CHECKS, NeverFalls, Operator, Ordered, Paired, PerKey, Verdict, ZeroTogether,
    },
    lock::Lock,
    lowered::Lowered,
    mentions::Mentions,
    reader::Reader,
    rule::{Form, Rule},
    rule_set::RuleSet,
    terms::{Origin, Sort, TermId, Terms},
    trial::{Observer, Step, TURN_GAS, Trial},
    values::Values,
};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_search::tuning::overrides::rule_effort;
use bellwether_source::compile::Build;
use bellwether_world::{harness::Harness, input::Sequence};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

// These limits are heuristics.
/// The gas for the trials in all worlds of a contract.
const GAS: u64 = 900_000_000;
/// The most comparisons that are proposed.
const MAX_COMPARISONS: usize = 20_000;
/// The most changed terms of all calls from which they are proposed. Beyond that, the calls are sampled.
const MAX_PROPOSING: usize = 20_000;

/// A copy of a session's corpus, for analyses that run beside the campaign.
pub struct Explored {
    pub harness: Arc<Harness>,
    /// The planned setup, the findings, and then the corpus, starting with the entries that added coverage.
    pub sequences: Vec<Sequence>,
}

/// The calls of all trials of a contract.
#[derive(Default)]
pub(crate) struct Log {
    calls: Vec<ObservedCall>,
    /// The values after the planned setup of each world.
    deployments: Vec<Arc<Values>>,
    /// The locks at which each function has reverted.
    reverted: BTreeMap<String, BTreeSet<Lock>>,
    /// The locks under which each function has succeeded, with or without an effect.
    passed: BTreeMap<String, BTreeSet<Lock>>,
}

/// A rule that held, with the calls that exercised it.
pub(crate) struct Learned<'a> {
    pub(crate) rule: Rule,
    pub(crate) calls: Vec<&'a ObservedCall>,
}

/// The rules of the contract whose worlds these are. `may_go_on` is asked between turns, and may wait. `None` if it has refused.
pub fn learn(worlds: &[Explored], seed: u64, may_go_on: &dyn Fn() -> bool) -> Option<RuleSet> {
    let Some(first) = worlds.first() else { return Some(RuleSet::default()) };
    let build = &first.harness.build;
    let terms = Arc::new(Terms::of(build, first.harness.contract));
    let mut log = Log::default();
    if !try_worlds(worlds, &terms, &mut log, (seed, GAS * rule_effort()), may_go_on) {
        return None;
    }
    tracing::debug!("calls with an effect: {:?}", log.counts());
    let rules = log.rules(build, &terms).into_iter().map(|learned| learned.rule);
    Some(RuleSet::new(&terms, rules.collect(), log.near_rules(&terms)))
}

/// Runs a trial in each world, with equal parts of the gas. Returns whether all have ended.
pub(crate) fn try_worlds(
    worlds: &[Explored],
    terms: &Arc<Terms>,
    observer: &mut dyn Observer,
    (seed, gas): (u64, u64),
    may_go_on: &dyn Fn() -> bool,
) -> bool {
    for world in worlds {
        let mut trial = Trial::new(world.harness.clone(), terms.clone(), seed);
        trial.add(world.sequences.iter().cloned());
        while trial.gas() < gas / worlds.len() as u64 {
            if !may_go_on() {
                return false;
            }
            let (runs, _) = reads::with_policy(OnMiss::Drop, || trial.run(TURN_GAS, observer, &|| false));
            if runs == 0 {
                break;
            }
        }
    }
    true
}

impl Observer for Log {
    fn observe(&mut self, step: Step<'_>, reader: &mut Reader<'_>) {
        if step.execution.is_none() && step.sequence().setup == reader.harness.setup {
            self.deployments.push(step.state.values.clone());
        }
        if let Some(call) = step.observed {
            self.passed.entry(call.function.clone()).or_default().extend(call.locks.iter().copied());
            self.calls.push(call);
        }
    }

    fn observe_revert(&mut self, function: String, locks: Vec<Lock>) {
        self.reverted.entry(function).or_default().extend(locks);
    }

    fn observe_idle_success(&mut self, function: String, locks: BTreeSet<Lock>) {
        self.passed.entry(function).or_default().extend(locks);
    }
}

impl Log {
    fn counts(&self) -> BTreeMap<&str, usize> {
        let mut counts = BTreeMap::new();
        for call in &self.calls {
            *counts.entry(call.function.as_str()).or_default() += 1;
        }
        counts
    }

    /// The rules whose breach is worth a warning, in their order.
    pub(crate) fn rules(&self, build: &Build, terms: &Terms) -> Vec<Learned<'_>> {
        let mut learned = self.without_redundant_solvency(self.comparisons(terms, self.proposed_comparisons(terms)));
        let mut amounts = BTreeSet::new();
        let mut equal_sums = BTreeSet::new();
        for Learned { rule, .. } in &learned {
            if let Form::Comparison(comparison) = &rule.0 {
                amounts.extend(comparison.terms());
                equal_sums.extend(PerKey::proposed_by(terms, comparison));
            }
        }
        learned.extend(self.survivors(equal_sums, Form::PerKey, PerKey::is_convincing));
        learned.extend(self.closed(terms, &amounts));
        let view = build.semantics().view(build.contract(terms.contract));
        learned.extend(self.locked(terms, &Mentions::in_contract(&view)));

        let pairs = self.proposals(|call| ZeroTogether::proposed_by(terms, call));
        learned.extend(self.survivors(pairs, Form::ZeroTogether, ZeroTogether::is_convincing));

        let functions = view.reachable_functions();
        let lowered = Lowered::in_functions(&view, &functions);
        let mut growing = self.proposals(|call| NeverFalls::proposed_by(terms, call));
        growing.retain(|rule| !lowered.contradicts(rule, terms));
        learned.extend(self.survivors(growing, Form::NeverFalls, NeverFalls::is_convincing));

        let mut pairs = Paired::kept_by(terms, &self.calls);
        pairs.sort_by_key(|(rule, calls)| {
            (rule.scope.clone(), Reverse(calls.len()), terms.get(rule.cause.term).is_stored())
        });
        learned.extend(pairs.into_iter().map(|(rule, calls)| Learned { rule: Rule(Form::Paired(rule)), calls }));

        let derivations = Derivations::in_functions(&view, &functions);
        let mut orders = self.proposals(|call| Ordered::proposed_by(terms, call));
        orders.retain(|rule| derivations.supports(rule, terms));
        learned.extend(self.survivors(orders, Form::Ordered, |_, _| true));

        let aliases = self.aliases(terms);
        learned.retain(|learned| learned.rule.terms().iter().all(|term| !aliases.contains(term)));
        learned
    }

    /// The assets that always had the balance of an earlier one, as the getter of a token has that of its variable.
    fn aliases(&self, terms: &Terms) -> BTreeSet<TermId> {
        let assets = Vec::from_iter(terms.iter().filter(|(_, term)| term.sort() == Sort::Asset).map(|(id, _)| id));
        let is_alias = |asset: TermId| {
            let mut earlier = assets.iter().take_while(|other| **other != asset);
            earlier.any(|other| self.calls.iter().all(|call| call.after.get(*other) == call.after.get(asset)))
        };
        assets.iter().copied().filter(|asset| is_alias(*asset)).collect()
    }

    pub(crate) fn proposed_comparisons(&self, terms: &Terms) -> BTreeSet<Comparison> {
        let mut proposals = BTreeSet::new();
        let stride = self.calls.iter().map(|call| call.changed.len()).sum::<usize>() / MAX_PROPOSING + 1;
        for call in self.calls.iter().step_by(stride) {
            proposals.extend(Comparison::of_equal_pairs(terms, &call.after));
            proposals.extend(Comparison::of_totals(terms, call));
            if proposals.len() >= MAX_COMPARISONS {
                break;
            }
        }
        proposals
    }

    pub(crate) fn comparisons(&self, terms: &Terms, proposals: BTreeSet<Comparison>) -> Vec<Learned<'_>> {
        let most_tokens = self.calls.iter().map(|call| call.after.tokens).max().unwrap_or_default();
        let proposals = proposals.into_iter().map(|mut comparison| {
            if comparison.operator == Operator::AtLeast {
                comparison.tokens = most_tokens;
            }
            comparison
        });
        self.survivors(proposals, Form::Comparison, |comparison, calls| comparison.is_convincing(terms, calls))
    }

    /// Whether all values of a rule can be read right after a deployment. An address that becomes a token only through a later
    /// call has no balance before.
    fn is_readable_from_start(&self, rule: &Rule) -> bool {
        self.deployments.iter().any(|values| rule.terms().into_iter().all(|term| values.get(term).is_some()))
    }

    /// Whether an annotation could have evaluated a rule in every state that was seen: none of its views has reverted.
    pub(crate) fn is_always_readable(&self, terms: &Terms, rule: &Rule) -> bool {
        let mut called = rule.terms().into_iter().filter(|term| matches!(terms.get(*term).origin, Origin::View(_)));
        let states = || self.deployments.iter().chain(self.calls.iter().map(|call| &call.after));
        self.is_readable_from_start(rule) && called.all(|term| states().all(|values| values.get(term).is_some()))
    }

    /// Drops a solvency rule if another covers more debts with the same asset, or the same debts with an asset that the
    /// contract has from the start.
    pub(crate) fn without_redundant_solvency<'a>(&self, mut learned: Vec<Learned<'a>>) -> Vec<Learned<'a>> {
        let mut solvency = BTreeMap::new();
        for Learned { rule, .. } in &learned {
            if let Form::Comparison(form @ Comparison { operator: Operator::AtLeast, .. }) = &rule.0 {
                solvency.insert(form.clone(), self.is_readable_from_start(rule));
            }
        }
        learned.retain(|Learned { rule, .. }| {
            let Form::Comparison(own) = &rule.0 else { return true };
            let Some(is_readable) = solvency.get(own) else { return true };
            !solvency.iter().any(|(other, is_other_readable)| {
                let has_more_debts = own.right.len() < other.right.len() && other.right.contains(&own.right[0]);
                other.left == own.left && has_more_debts
                    || other.right == own.right && *is_other_readable && !is_readable
            })
        });
        learned
    }

    /// The comparisons that exactly one function breaks. That function may have a bug.
    pub(crate) fn near_rules(&self, terms: &Terms) -> Vec<Rule> {
        let proposals = self.proposed_comparisons(terms).into_iter();
        let near = proposals.filter(|comparison| {
            self.keepers_despite_one_function(comparison)
                .is_some_and(|calls| calls.len() as u64 >= MIN_CHECKS && comparison.is_convincing(terms, &calls))
        });
        near.map(|comparison| Rule(Form::Comparison(comparison))).collect()
    }

    /// The calls that have kept a comparison; `None` unless exactly one function has broken it.
    fn keepers_despite_one_function(&self, comparison: &Comparison) -> Option<Vec<&ObservedCall>> {
        let mut keepers = Vec::new();
        let mut breaker = None;
        for call in &self.calls {
            match comparison.judge(call) {
                Verdict::Unaffected => {}
                Verdict::Kept => keepers.push(call),
                Verdict::Broken if *breaker.get_or_insert(&call.function) == &call.function => {}
                Verdict::Broken => return None,
            }
        }
        breaker.map(|_| keepers)
    }

    /// Restricted variables come first, and among them those without entries.
    fn closed(&self, terms: &Terms, amounts: &BTreeSet<TermId>) -> Vec<Learned<'_>> {
        let mut proposals = Closed::proposed_by(terms, &self.calls, amounts);
        proposals.sort_by_key(|rule| {
            let term = terms.get(rule.effect.term);
            (!rule.is_restricted, !term.is_stored(), term.is_keyed(), Reverse(rule.effect.action))
        });
        let rules = proposals.into_iter().map(|rule| Rule(Form::Closed(rule)));
        // A stranger's failed attempts are the evidence, and a setting may change only a few times.
        rules.filter_map(|rule| Some(Learned { calls: self.keepers(&rule)?, rule })).collect()
    }

    fn locked(&self, terms: &Terms, mentions: &Mentions<'_>) -> Vec<Learned<'_>> {
        // A flag that only shares a slot with the deciding one does not stop the function.
        let mut blocking = self.reverted.clone();
        for (function, locks) in &mut blocking {
            locks.retain(|lock| mentions.may_read(function, terms.get(lock.term)));
            if let Some(passed) = self.passed.get(function) {
                locks.retain(|lock| !passed.contains(lock));
            }
        }
        let proposals = self.proposals(|call| Locked::proposed_by(call, &blocking));
        let mut strongest = Vec::<Learned<'_>>::new();
        for next in self.survivors(proposals, Form::Locked, |_, _| true) {
            let is_implied = strongest.iter().any(|known| match (&known.rule.0, &next.rule.0) {
                (Form::Locked(known), Form::Locked(next)) => known.overlaps(next),
                _ => false,
            });
            if !is_implied {
                strongest.push(next);
            }
        }
        // A payout says more than the bookkeeping beside it.
        strongest.sort_by_key(|learned| match &learned.rule.0 {
            Form::Locked(rule) => (terms.get(rule.effect.term).is_stored(), !rule.effect.is_outflow(terms)),
            _ => (true, true),
        });
        strongest
    }

    fn proposals<T: Ord>(&self, propose: impl Fn(&ObservedCall) -> Vec<T>) -> BTreeSet<T> {
        self.calls.iter().flat_map(propose).collect()
    }

    /// The proposals that no call has broken, and for which there is enough evidence.
    fn survivors<T: Clone>(
        &self,
        proposals: impl IntoIterator<Item = T>,
        form: fn(T) -> Form,
        is_convincing: impl Fn(&T, &[&ObservedCall]) -> bool,
    ) -> Vec<Learned<'_>> {
        let mut learned = Vec::new();
        for proposal in proposals {
            let rule = Rule(form(proposal.clone()));
            if let Some(calls) = self.keepers(&rule)
                && calls.len() as u64 >= MIN_CHECKS
                && is_convincing(&proposal, &calls)
            {
                learned.push(Learned { rule, calls });
            }
        }
        learned
    }

    /// The calls that have kept a rule; `None` if one has broken it.
    fn keepers(&self, rule: &Rule) -> Option<Vec<&ObservedCall>> {
        let mut keepers = Vec::new();
        for call in &self.calls {
            match rule.judge(call) {
                Verdict::Unaffected => {}
                Verdict::Kept => keepers.push(call),
                Verdict::Broken => return None,
            }
        }
        Some(keepers)
    }
}
