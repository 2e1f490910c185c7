//! Searches for the lines that show a finding in a test contract's world. It [mutates](super::mutation) the nearest tests, grafts
//! the finding's calls onto their beginnings, and then simplifies what works. The seed is fixed, so the result is too.

use super::{
    change::{Change, distinct, is_of_same_type},
    edit::Edit,
    line::{Line, can_provide, cost},
    recorded::{Quote, Suite},
    replayer::{End, MAX_GAS, Replayer},
    transplant::transplanted,
};
use alloy_primitives::Address;
use bellwether_finding::Finding;
use bellwether_oracle::experiment::map_accounts;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{EnvStep, Transaction, Value},
    world::is_actor,
};
use rand::{RngExt, SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

// These limits are heuristics.
/// The tries of one way to make candidates, and the gas that they may take.
const MAX_TRIES: usize = 400;
const GAS_OF_TRIES: u64 = MAX_GAS / 3;
/// The candidates of one way that are simplified.
const MAX_SIMPLIFIED: usize = 4;
/// The tests that are edited, if fewer run the failing function.
const MIN_MODELS: usize = 5;
/// The variants of one call that are tried.
const MAX_VARIANTS: usize = 6;

/// The best edit of a suite's tests that shows a finding, and the finding with its calls.
pub(super) fn edit(suite: &Suite, finding: &Finding) -> Option<(Finding, Edit)> {
    let mut search = Search::new(suite, finding);
    let models = search.models();
    // A test may break a rule without checking it.
    let unchanged = models.iter().filter_map(|model| search.replayer.up_to_violation(model.clone()));
    let mut found = Vec::from_iter(unchanged.take(MAX_SIMPLIFIED));
    found.retain(|lines| search.replayer.shows(lines));
    if found.is_empty() {
        found.extend(models.iter().take(MIN_MODELS).filter_map(|model| search.by_dropping(model)));
    }
    let own = Vec::from_iter(search.own.clone().into_iter().map(Line::Added));
    let own = search.fitting(own);
    found.extend(search.replayer.shows(&own).then_some(own));
    let mut best = Vec::from_iter(found.into_iter().map(|lines| search.simplified(lines)));
    // Any other finding needs a judgement of each candidate, which mutants are too many for.
    if search.replayer.is_evident {
        search.add_candidates(&mut best, &models, Search::mutant);
    }
    search.add_candidates(&mut best, &models, Search::graft);
    tracing::debug!(candidates = best.len(), gas = search.replayer.gas, "the search for an edit ends");
    best.sort_by_cached_key(|lines| cost(suite, lines));
    best.into_iter().find_map(|lines| {
        let same = search.replayer.judged(&lines)?;
        let mut edit = Edit::new(suite, &lines)?;
        if let Some(model) = &mut edit.model {
            model.compare(suite, &lines, &mut search.replayer);
        }
        Some((same, edit))
    })
}

pub(super) struct Search<'a> {
    pub(super) suite: &'a Suite,
    pub(super) world: &'a Arc<Harness>,
    finding: &'a Finding,
    /// The finding's calls in this world. Empty if it lacks the last one.
    pub(super) own: Vec<Transaction>,
    pub(super) replayer: Replayer<'a>,
    pub(super) rng: ChaCha8Rng,
}

impl<'a> Search<'a> {
    fn new(suite: &'a Suite, finding: &'a Finding) -> Self {
        let world = &suite.world;
        let own = if finding.harness.kind() == HarnessKind::Test { None } else { transplanted(finding, world) };
        let replayer = Replayer::new(suite, finding);
        Self { suite, world, finding, own: own.unwrap_or_default(), replayer, rng: ChaCha8Rng::seed_from_u64(0) }
    }

    /// Adds the simplified candidates that `make` derives from the models, unless one needs no new statement.
    fn add_candidates(
        &mut self,
        candidates: &mut Vec<Vec<Line>>,
        models: &[Vec<Line>],
        make: fn(&mut Self, &[Line]) -> Option<Vec<Line>>,
    ) {
        let max_gas = self.replayer.gas + GAS_OF_TRIES;
        let max_candidates = candidates.len() + MAX_SIMPLIFIED;
        let is_perfect = |lines: &Vec<Line>| lines.iter().all(|line| matches!(line, Line::Kept(_)));
        for _ in 0..MAX_TRIES {
            if self.replayer.gas > max_gas || candidates.len() >= max_candidates || candidates.iter().any(is_perfect) {
                break;
            }
            // Half of the tries go to the nearest tests.
            let count = if self.rng.random_bool(0.5) { models.len().min(MIN_MODELS) } else { models.len() };
            let model = models[..count].choose(&mut self.rng).map_or(&[][..], Vec::as_slice);
            candidates.extend(make(self, model).map(|lines| self.simplified(lines)));
        }
    }

    /// The lines of the tests that are nearest to the finding: those that run the failing function, and call its last
    /// function and most of its others. The nearest comes first.
    fn models(&self) -> Vec<Vec<Line>> {
        let from = &self.finding.harness;
        let running = self.finding.sequence.last_call().map(|call| &from.calls.function(call.call).name);
        let mut tests = Vec::from_iter(&self.suite.tests);
        tests.sort_by_cached_key(|test| {
            let called = BTreeSet::from_iter(test.quotes.iter().flat_map(|quote| &quote.calls).map(|call| call.call));
            let has_last =
                self.own.last().is_some_and(|last| called.contains(&last.call)) || running == Some(&test.name);
            let shared = called.iter().filter(|call| self.own.iter().any(|own| own.call == **call)).count();
            (std::cmp::Reverse((test.runs_failing, has_last, shared)), test.quotes.len())
        });
        let count = tests.iter().filter(|test| test.runs_failing).count().max(MIN_MODELS);
        tests.into_iter().take(count).map(|test| test.quotes.iter().cloned().map(Line::Kept).collect()).collect()
    }

    /// A beginning of a test that shows the finding, whole or without one statement.
    fn by_dropping(&mut self, model: &[Line]) -> Option<Vec<Line>> {
        if self.replayer.is_evident {
            let without = |dropped: usize| [&model[..dropped], model.get(dropped + 1..).unwrap_or_default()].concat();
            return (0..=model.len()).rev().find_map(|dropped| self.replayer.up_to_violation(without(dropped)));
        }
        let last = self.own.last().map(|call| call.call);
        let ends = (0..model.len())
            .filter(|at| model[*at].function(self.world).is_some_and(|it| last.is_none_or(|last| last == it)));
        let candidates = Vec::from_iter(ends.flat_map(|end| (0..=end).rev().map(move |dropped| (end, dropped))));
        candidates.into_iter().find_map(|(end, dropped)| {
            let kept = (0..=end).filter(|at| *at == end || *at != dropped);
            let lines = Vec::from_iter(kept.map(|at| model[at].clone()));
            self.replayer.shows(&lines).then_some(lines)
        })
    }

    /// A random beginning of a test, followed by variants of the finding's last calls.
    fn graft(&mut self, model: &[Line]) -> Option<Vec<Line>> {
        let (last, earlier) = self.own.split_last().map(|(last, earlier)| (last.clone(), earlier.to_vec()))?;
        let before_last = model.iter().rposition(|line| line.function(self.world) == Some(last.call));
        let length =
            before_last.filter(|_| self.rng.random_bool(0.6)).unwrap_or_else(|| self.rng.random_range(0..=model.len()));
        let drops = self.rng.random_bool(0.3);
        let kept = model[..length].iter().filter(|_| !drops || self.rng.random_bool(0.75)).cloned().collect();
        let (mut lines, mut cast) = (self.fitting(kept), BTreeMap::new());

        let called = BTreeSet::from_iter(lines.iter().flat_map(Line::calls).map(|call| call.call));
        let skips_called = self.rng.random_bool(0.6);
        for call in earlier {
            if skips_called && called.contains(&call.call) && self.rng.random_bool(0.85) {
                continue;
            }
            for _ in 0..MAX_VARIANTS {
                let longer = self.with_variant(&lines, &call, &cast);
                if self.replayer.end(&longer) == Some(End::Succeeds) {
                    learn_cast(&mut cast, &call, longer.last()?.calls().last()?);
                    lines = longer;
                    break;
                }
            }
        }
        (0..MAX_VARIANTS)
            .find_map(|_| Some(self.with_variant(&lines, &last, &cast)).filter(|longer| self.replayer.shows(longer)))
    }

    /// Some lines, and a statement or a call that may do what one of the finding's calls does.
    pub(super) fn with_variant(
        &mut self,
        lines: &[Line],
        own: &Transaction,
        cast: &BTreeMap<Address, Address>,
    ) -> Vec<Line> {
        let mut longer = lines.to_vec();
        let waits = self
            .quotes(lines, |quote| quote.calls.is_empty() && !quote.is_modifiers && quote.wait != EnvStep::default());
        let wait = waits.choose(&mut self.rng).filter(|_| own.env != EnvStep::default() && self.rng.random_bool(0.5));
        longer.extend(wait.cloned().map(Line::Kept));
        let keeps_wait = wait.is_none() && self.rng.random_bool(0.8);
        let env = if keeps_wait { own.env } else { EnvStep::default() };

        let quotes = self.quotes(&longer, |quote| quote.calls.last().is_some_and(|last| last.call == own.call));
        if let Some(quote) = quotes
            .choose(&mut self.rng)
            .filter(|_| own.is_plain() && env == EnvStep::default() && self.rng.random_bool(0.6))
        {
            longer.push(Line::Kept(quote.clone()));
            return longer;
        }
        let mut call = Transaction { env, ..own.clone() };
        map_accounts(&self.world.calls, &mut call, &|account| cast.get(&account).copied().unwrap_or(account));
        let others = self.simpler(&longer, &call);
        let eagerness = self.rng.random_range(0.0..1.0);
        for choices in others {
            if let Some(change) = choices.choose(&mut self.rng).filter(|_| self.rng.random_bool(eagerness)) {
                change.apply(&mut call);
            }
        }
        self.add_funded(&mut longer, call);
        longer
    }

    /// The statements of all tests that can follow some lines, and pass a filter.
    pub(super) fn quotes(&self, lines: &[Line], is_wanted: impl Fn(&Quote) -> bool) -> Vec<Arc<Quote>> {
        let mut quotes = Vec::<Arc<Quote>>::new();
        for quote in &self.suite.quotes {
            let is_new = || quotes.iter().all(|known| !Line::Kept(known.clone()).is(quote));
            if is_wanted(quote) && can_provide(lines, &quote.needs) && is_new() {
                quotes.push(quote.clone());
            }
        }
        quotes
    }

    /// For each part of a call, the values that the tests and the earlier lines have for it. The likeliest come first.
    pub(super) fn simpler(&self, lines: &[Line], call: &Transaction) -> Vec<Vec<Change>> {
        let recorded = self.suite.quotes.iter().flat_map(|quote| &quote.calls);
        let mut calls = Vec::from_iter(lines.iter().rev().flat_map(Line::calls).chain(recorded));
        calls.retain(|other| self.world.cheat_step(other.call).is_none());
        calls.sort_by_key(|other| other.call != call.call);
        let is_same = |other: &&&Transaction| other.call == call.call;
        let mut parts = vec![
            distinct(calls.iter().map(|other| Change::Sender(other.sender)).filter(|_| call.is_plain())),
            distinct(calls.iter().filter(is_same).map(|other| Change::Value(other.value))),
            distinct(
                calls
                    .iter()
                    .filter(|other| other.call.target == call.call.target)
                    .filter_map(|other| other.at.map(Change::At)),
            ),
        ];
        for (at, (own, input)) in call.arguments.iter().zip(&self.world.calls.function(call.call).inputs).enumerate() {
            let passed = calls.iter().filter(is_same).map(|other| &other.arguments[at]);
            let known = self
                .suite
                .known
                .iter()
                .filter(|known| known.stands_for(&known.value, &input.name) && can_provide(lines, &known.needs));
            let senders = calls.iter().map(|other| Value::Address(other.sender));
            let values = passed.chain(known.map(|known| &known.value)).cloned().chain(senders);
            parts.push(distinct(
                values.filter(|value| is_of_same_type(value, own)).map(|value| Change::Argument(at, value)),
            ));
        }
        parts
    }

    /// Adds a call, after giving its sender the ether for it. The fuzzer's accounts have some already.
    fn add_funded(&mut self, lines: &mut Vec<Line>, call: Transaction) {
        if !call.value.is_zero()
            && !is_actor(call.sender)
            && self.replayer.state_after(lines).is_some_and(|state| state.balance(call.sender) < call.value)
        {
            lines.extend(self.deal(&call));
        }
        lines.push(Line::Added(call));
    }

    fn deal(&self, call: &Transaction) -> Option<Line> {
        self.world.deal(call.sender, call.value).map(Line::Added)
    }

    /// The lines that succeed one after another, and the last one. A sender that lacks ether gets it.
    fn fitting(&mut self, lines: Vec<Line>) -> Vec<Line> {
        let (count, mut kept) = (lines.len(), Vec::new());
        for (at, line) in lines.into_iter().enumerate() {
            let payments = line.calls().iter().filter(|call| !call.value.is_zero()).filter_map(|call| self.deal(call));
            let funded = [kept.clone(), payments.collect(), vec![line.clone()]].concat();
            let mut tries = [[kept.clone(), vec![line]].concat(), funded].into_iter();
            let fits = |search: &mut Self, lines: &[Line]| match search.replayer.end(lines) {
                Some(End::Fails) | None => false,
                Some(end) => end == End::Succeeds || at + 1 == count,
            };
            kept = tries.find(|lines| fits(self, lines)).unwrap_or(kept);
        }
        kept
    }

    /// Drops lines, replaces calls by statements, and literals by the tests' values, as long as that lowers the cost.
    fn simplified(&mut self, mut lines: Vec<Line>) -> Vec<Line> {
        loop {
            let mut neighbours =
                Vec::from_iter(self.neighbours(&lines).into_iter().map(|it| (cost(self.suite, &it), it)));
            let now = cost(self.suite, &lines);
            neighbours.retain(|(cost, _)| *cost < now);
            neighbours.sort_by_key(|(cost, _)| *cost);
            match neighbours.into_iter().find(|(_, lines)| self.replayer.gas < MAX_GAS && self.replayer.shows(lines)) {
                Some((_, simpler)) => lines = simpler,
                None => return lines,
            }
        }
    }

    fn neighbours(&self, lines: &[Line]) -> Vec<Vec<Line>> {
        let replaced =
            |range: std::ops::Range<usize>, new: &[Line]| [&lines[..range.start], new, &lines[range.end..]].concat();
        let mut all = Vec::new();
        for (at, line) in lines.iter().enumerate() {
            all.extend((at + 1..lines.len().min(at + 3)).map(|end| replaced(at..end, &[])));
            // A helper may do the work of several lines.
            let function = line.calls().last().map(|call| call.call);
            for start in at.saturating_sub(3)..=at {
                let is_alike = |quote: &Quote| {
                    quote.calls.last().map(|call| call.call) == function && quote.calls.len() > at - start
                };
                all.extend(
                    self.quotes(&lines[..start], is_alike)
                        .into_iter()
                        .map(|quote| replaced(start..at + 1, &[Line::Kept(quote)])),
                );
            }
            let Line::Added(call) = line else { continue };
            if call.env != EnvStep::default() {
                let at_once = Line::Added(Transaction { env: EnvStep::default(), ..call.clone() });
                let waits = self.quotes(&lines[..at], |quote| quote.calls.is_empty() && !quote.is_modifiers);
                all.extend(waits.into_iter().map(|wait| replaced(at..at + 1, &[Line::Kept(wait), at_once.clone()])));
                all.push(replaced(at..at + 1, &[at_once]));
                let in_same_block = Transaction { env: EnvStep { blocks: 0, ..call.env }, ..call.clone() };
                all.push(replaced(at..at + 1, &[Line::Added(in_same_block)]));
            }
            for change in
                self.simpler(&lines[..at], call).into_iter().flat_map(|choices| choices.into_iter().take(MAX_VARIANTS))
            {
                let mut changed = call.clone();
                change.apply(&mut changed);
                all.push(replaced(at..at + 1, &[Line::Added(changed)]));
                all.push(lines.iter().map(|line| change.everywhere(self.world, call, line)).collect());
            }
        }
        all
    }
}

/// Notes which accounts of the tests have taken the parts of the finding's.
fn learn_cast(cast: &mut BTreeMap<Address, Address>, own: &Transaction, made: &Transaction) {
    let arguments =
        own.arguments.iter().zip(&made.arguments).filter_map(|(own, made)| own.as_address().zip(made.as_address()));
    for (own, made) in [(own.sender, made.sender)].into_iter().chain(arguments).filter(|(own, _)| is_actor(*own)) {
        cast.entry(own).or_insert(made);
    }
}
