//! Searches for the lines that show a finding in a test contract's world. It grafts the finding's calls onto the beginnings of
//! tests, with the tests' accounts and arguments, and then simplifies what works. The seed is fixed, so the result is too.

use super::{
    edit::{Edit, Line, can_provide, completed, cost, sequence, transactions},
    recorded::{Quote, Suite},
};
use crate::script::Script;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_finding::{Finding, shows, triage};
use bellwether_oracle::{
    experiment::map_accounts,
    oracle::{self, OracleSet, traits},
};
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{CallId, EnvStep, InstanceId, Transaction, Value},
    world::{foundry::CheatStep, is_actor},
};
use rand::{RngExt, SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

// These limits are heuristics.
/// The gas of the search in one test contract, and the least that a call and a judgement count for.
const GAS: u64 = 900_000_000;
const GAS_OF_CALL: u64 = 100_000;
const GAS_OF_JUDGEMENT: u64 = 8_000_000;
/// The grafts that are tried, and those among them that are simplified.
const MAX_GRAFTS: usize = 400;
const MAX_SIMPLIFIED: usize = 6;
/// The tests whose beginnings are used, and the variants of one call that are tried.
const MAX_MODELS: usize = 5;
const MAX_VARIANTS: usize = 6;

/// The best edit of a suite's tests that shows a finding, and the finding with its calls.
pub(super) fn edit(suite: &Suite, finding: &Finding) -> Option<(Finding, Edit)> {
    let mut search = Search::new(suite, finding)?;
    let models = search.models();
    let mut found = Vec::from_iter(models.iter().filter_map(|model| search.by_dropping(model)));
    let own = Vec::from_iter(search.own.clone().into_iter().map(Line::Added));
    let own = search.fitting(own);
    found.extend(search.shows(&own).then_some(own));
    let mut best = Vec::from_iter(found.into_iter().take(MAX_SIMPLIFIED).map(|lines| search.simplified(lines)));
    for _ in 0..MAX_GRAFTS {
        let is_perfect = |lines: &Vec<Line>| lines.iter().all(|line| matches!(line, Line::Kept(_)));
        if search.gas > GAS || best.len() >= MAX_SIMPLIFIED || best.iter().any(is_perfect) {
            break;
        }
        let model = models.choose(&mut search.rng).map_or(&[][..], Vec::as_slice);
        best.extend(search.graft(model).map(|lines| search.simplified(lines)));
    }
    best.sort_by_cached_key(|lines| cost(suite, lines));
    best.into_iter().find_map(|lines| Some((search.judged(&lines)?, Edit::new(suite, lines)?)))
}

struct Search<'a> {
    suite: &'a Suite,
    world: &'a Arc<Harness>,
    finding: &'a Finding,
    /// The finding's calls in this world.
    own: Vec<Transaction>,
    /// Whether the oracle sees the violation in a replay, and whether that is proof enough.
    is_seen: bool,
    is_evident: bool,
    executor: Executor,
    oracles: OracleSet,
    /// The calls of the latest run, each with the state after it.
    latest: Vec<(Transaction, Snapshot)>,
    rng: ChaCha8Rng,
    gas: u64,
}

/// How the last call of some lines ends, if the others succeed.
#[derive(PartialEq, Eq)]
enum End {
    Violates,
    Succeeds,
    Fails,
}

impl<'a> Search<'a> {
    fn new(suite: &'a Suite, finding: &'a Finding) -> Option<Self> {
        let (world, from) = (&suite.world, &finding.harness);
        let of = |harness| OracleSet::of(harness, oracle::find(finding.violation.oracle).into_iter());
        let (oracles, mut executor) = (of(world), world.executor());
        executor.set_instruments(oracles.instruments());
        let is_seen = shows(from, &mut from.executor(), &mut of(from), &finding.sequence, &finding.violation);
        Some(Self {
            suite,
            world,
            finding,
            own: if from.kind() == HarnessKind::Test { Vec::new() } else { transplanted(finding, world)? },
            is_seen,
            is_evident: is_seen && traits(finding.violation.oracle).user_check.is_some(),
            executor,
            oracles,
            latest: Vec::new(),
            rng: ChaCha8Rng::seed_from_u64(0),
            gas: 0,
        })
    }

    /// The lines of the tests that are nearest to the finding: those that call its last function, and most of its others.
    fn models(&self) -> Vec<Vec<Line>> {
        let from = &self.finding.harness;
        let running = self.finding.sequence.last_call().map(|call| &from.calls.function(call.call).name);
        let mut tests = Vec::from_iter(&self.suite.tests);
        tests.sort_by_cached_key(|test| {
            let called = BTreeSet::from_iter(test.quotes.iter().flat_map(|quote| &quote.calls).map(|call| call.call));
            let has_last =
                self.own.last().is_some_and(|last| called.contains(&last.call)) || running == Some(&test.name);
            let shared = called.iter().filter(|call| self.own.iter().any(|own| own.call == **call)).count();
            (std::cmp::Reverse((has_last, shared)), test.quotes.len())
        });
        tests.into_iter().take(MAX_MODELS).map(|test| test.quotes.iter().cloned().map(Line::Kept).collect()).collect()
    }

    /// A beginning of a test that shows the finding, whole or without one statement.
    fn by_dropping(&mut self, model: &[Line]) -> Option<Vec<Line>> {
        let last = self.own.last().map(|call| call.call);
        let ends = (0..model.len())
            .filter(|at| model[*at].function(self.world).is_some_and(|it| last.is_none_or(|last| last == it)));
        let candidates = Vec::from_iter(ends.flat_map(|end| (0..=end).rev().map(move |dropped| (end, dropped))));
        candidates.into_iter().find_map(|(end, dropped)| {
            let kept = (0..=end).filter(|at| *at == end || *at != dropped);
            let lines = Vec::from_iter(kept.map(|at| model[at].clone()));
            self.shows(&lines).then_some(lines)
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
                if self.end(&longer) == Some(End::Succeeds) {
                    learn_cast(&mut cast, &call, longer.last()?.calls().last()?);
                    lines = longer;
                    break;
                }
            }
        }
        (0..MAX_VARIANTS)
            .find_map(|_| Some(self.with_variant(&lines, &last, &cast)).filter(|longer| self.shows(longer)))
    }

    /// Some lines, and a statement or a call that may do what one of the finding's calls does.
    fn with_variant(&mut self, lines: &[Line], own: &Transaction, cast: &BTreeMap<Address, Address>) -> Vec<Line> {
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
    fn quotes(&self, lines: &[Line], is_wanted: impl Fn(&Quote) -> bool) -> Vec<Arc<Quote>> {
        let mut quotes = Vec::<Arc<Quote>>::new();
        for quote in self.suite.tests.iter().flat_map(|test| &test.quotes) {
            let is_new = || quotes.iter().all(|known| !Line::Kept(known.clone()).is(quote));
            if is_wanted(quote) && can_provide(lines, &quote.needs) && is_new() {
                quotes.push(quote.clone());
            }
        }
        quotes
    }

    /// For each part of a call, the values that the tests and the earlier lines have for it. The likeliest come first.
    fn simpler(&self, lines: &[Line], call: &Transaction) -> Vec<Vec<Change>> {
        let recorded = self.suite.tests.iter().flat_map(|test| &test.quotes).flat_map(|quote| &quote.calls);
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
            && self.state_after(lines).is_some_and(|state| state.balance(call.sender) < call.value)
        {
            lines.extend(self.deal(&call));
        }
        lines.push(Line::Added(call));
    }

    fn deal(&self, call: &Transaction) -> Option<Line> {
        let arguments = vec![Value::Address(call.sender), Value::Uint(call.value, 256)];
        self.world.cheat_call("deal(address,uint256)", arguments).map(Line::Added)
    }

    /// The lines that succeed one after another, and the last one. A sender that lacks ether gets it.
    fn fitting(&mut self, lines: Vec<Line>) -> Vec<Line> {
        let (count, mut kept) = (lines.len(), Vec::new());
        for (at, line) in lines.into_iter().enumerate() {
            let payments = line.calls().iter().filter(|call| !call.value.is_zero()).filter_map(|call| self.deal(call));
            let funded = [kept.clone(), payments.collect(), vec![line.clone()]].concat();
            let mut tries = [[kept.clone(), vec![line]].concat(), funded].into_iter();
            let fits = |search: &mut Self, lines: &[Line]| match search.end(lines) {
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
            match neighbours.into_iter().find(|(_, lines)| self.gas < 2 * GAS && self.shows(lines)) {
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

    fn shows(&mut self, lines: &[Line]) -> bool {
        let is_candidate = match self.end(lines) {
            Some(End::Violates) => true,
            Some(_) => !self.is_seen,
            None => false,
        };
        is_candidate && (self.is_evident || self.gas < 2 * GAS && self.judged(lines).is_some())
    }

    /// The finding with the calls of some lines, if its oracle says the same of them.
    fn judged(&mut self, lines: &[Line]) -> Option<Finding> {
        let (finding, sequence) = (self.finding, sequence(self.suite, lines)?);
        self.gas += GAS_OF_JUDGEMENT;
        let same = self.oracles.without_search(|oracles| {
            let confirmed = triage(self.world, oracles, sequence.clone(), finding.violation).ok();
            tracing::debug!(is_confirmed = confirmed.is_some(), calls = %sequence.to_json(&self.world.calls), "an edit is judged");
            let confirmed = confirmed?;
            let [ours, theirs] = [&sequence, &confirmed.sequence].map(|it| Script::of(self.world, it).steps);
            (ours == theirs).then(|| confirmed.into_finding(oracles, finding.level, finding.discovery))
        })?;
        (same.what == finding.what).then(|| Finding { id: finding.id.clone(), ..same })
    }

    fn state_after(&mut self, lines: &[Line]) -> Option<Snapshot> {
        self.replay(&transactions(lines, self.suite.start.moment().timestamp))
    }

    /// `None` if an earlier call fails, or a statement lacks one that it needs.
    fn end(&mut self, lines: &[Line]) -> Option<End> {
        completed(self.suite, lines)?;
        let mut calls = transactions(lines, self.suite.start.moment().timestamp);
        let Some(last) = calls.pop() else { return Some(End::Succeeds) };
        let state = self.replay(&calls)?;
        let (succeeded, violates, _) = self.run(&state, &last);
        Some(match (violates && !lines.last()?.calls().is_empty(), succeeded) {
            (true, _) => End::Violates,
            (false, true) => End::Succeeds,
            (false, false) => End::Fails,
        })
    }

    /// The state after calls that all succeed. A prefix of the latest ones runs once.
    fn replay(&mut self, calls: &[Transaction]) -> Option<Snapshot> {
        let common = self.latest.iter().zip(calls).take_while(|((known, _), call)| known == *call).count();
        self.latest.truncate(common);
        let mut state = self.latest.last().map_or(&self.suite.start, |(_, state)| state).clone();
        for call in &calls[common..] {
            let (succeeded, violates, after) = self.run(&state, call);
            // A test ends at its first failing check.
            state = (succeeded && !(violates && self.is_evident)).then_some(after)?;
            self.latest.push((call.clone(), state.clone()));
        }
        Some(state)
    }

    /// Whether a call succeeds, whether it has the violation, and the state after it.
    fn run(&mut self, state: &Snapshot, call: &Transaction) -> (bool, bool, Snapshot) {
        let world = self.world;
        let (outcome, after) = world.world.act(&mut self.executor, &world.calls, Action::Call(call), state);
        self.gas += outcome.gas.max(GAS_OF_CALL);
        let has_code = call.at.is_none_or(|at| state.has_code(at));
        let violates = self.oracles.judge(&self.executor, &outcome).contains(&self.finding.violation);
        (has_code && outcome.status == Status::Success, violates, after)
    }
}

/// Another value for one part of a call.
#[derive(Debug, Clone, PartialEq)]
enum Change {
    Sender(Address),
    Value(U256),
    At(Address),
    Argument(usize, Value),
}

impl Change {
    fn apply(&self, call: &mut Transaction) {
        match self {
            Self::Sender(sender) => call.sender = *sender,
            Self::Value(value) => call.value = *value,
            Self::At(at) => call.at = Some(*at),
            Self::Argument(at, value) => call.arguments[*at] = value.clone(),
        }
    }

    /// An added line with this change of `call` made wherever it has the same value.
    fn everywhere(&self, world: &Harness, call: &Transaction, line: &Line) -> Line {
        let Line::Added(other) = line else { return line.clone() };
        let mut other = other.clone();
        let (old, new) = match self {
            Self::Sender(sender) => (Value::Address(call.sender), Value::Address(*sender)),
            Self::Value(value) => (Value::Uint(call.value, 256), Value::Uint(*value, 256)),
            Self::At(_) => return line.clone(),
            Self::Argument(at, value) => (call.arguments[*at].clone(), value.clone()),
        };
        if let (Value::Address(old), Value::Address(new)) = (&old, &new) {
            map_accounts(&world.calls, &mut other, &|account| if account == *old { *new } else { account });
        } else if let Some((old, new)) = old.as_word().zip(new.as_word()).filter(|(old, _)| !old.is_zero()) {
            other.replace_words(&world.calls, |_, word| (word == U256::from_be_bytes(old.0)).then(|| new.into()));
        }
        Line::Added(other)
    }
}

fn is_of_same_type(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Array(ours), Value::Array(theirs)) => {
            ours.first().zip(theirs.first()).is_some_and(|(a, b)| is_of_same_type(a, b))
        }
        _ => one.as_type().is_some() && one.as_type() == other.as_type(),
    }
}

fn distinct(changes: impl Iterator<Item = Change>) -> Vec<Change> {
    let mut kept = Vec::new();
    for change in changes {
        if !kept.contains(&change) {
            kept.push(change);
        }
    }
    kept
}

/// Notes which accounts of the tests have taken the parts of the finding's.
fn learn_cast(cast: &mut BTreeMap<Address, Address>, own: &Transaction, made: &Transaction) {
    let arguments =
        own.arguments.iter().zip(&made.arguments).filter_map(|(own, made)| own.as_address().zip(made.as_address()));
    for (own, made) in [(own.sender, made.sender)].into_iter().chain(arguments).filter(|(own, _)| is_actor(*own)) {
        cast.entry(own).or_insert(made);
    }
}

/// The calls of a finding in another world of its contract. Those that this world lacks are left out, unless it is the last.
fn transplanted(finding: &Finding, to: &Harness) -> Option<Vec<Transaction>> {
    let from = &*finding.harness;
    let script = Script::of(from, &finding.sequence);
    let own = script
        .own()
        .iter()
        .filter_map(|step| step.transaction())
        .filter(|call| from.cheat_step(call.call).is_none() || std::ptr::eq(from, to));
    let own = own.filter(|call| from.cheat_step(call.call) != Some(CheatStep::Mark) && !from.is_test_call(call.call));
    if std::ptr::eq(from, to) {
        return Some(own.cloned().collect());
    }
    let ids = || (0..to.calls.instances().len() as u16).map(InstanceId);
    let is_token = |harness: &Harness, id| harness.calls.instance(id).interface.is_token();
    let counterpart = |id: InstanceId| {
        let same = ids().find(|other| from.contract_of(id).is_some() && to.contract_of(*other) == from.contract_of(id));
        same.or_else(|| {
            ids().skip(1).find(|other| is_token(from, id) && is_token(to, *other) && !to.calls.is_created(*other))
        })
    };
    let moved =
        |account| from.calls.at(account).and_then(counterpart).map_or(account, |id| to.calls.instance(id).address);
    let translated = |call: &Transaction| {
        let target = counterpart(call.call.target).filter(|_| call.is_plain())?;
        let function = to.calls.instance(target).interface.by_signature(&from.calls.function(call.call).signature)?.id;
        // The address of a created contract comes from the tests.
        let at = to.calls.is_created(target).then(|| call.at.unwrap_or(from.calls.instance(call.call.target).address));
        let mut call = Transaction { call: CallId { target, function }, at, ..call.clone() };
        map_accounts(&to.calls, &mut call, &moved);
        Some(call)
    };
    translated(finding.sequence.transactions.last()?)?;
    Some(own.filter_map(translated).collect())
}
