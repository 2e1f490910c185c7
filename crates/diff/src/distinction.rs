//! A [`Distinction`] is one sequence that tells two builds apart, if possible by something that a caller can see. The search of the
//! behaviour diff finds it. Where only storage differs, a further call is looked for that shows the difference.

use super::{
    builds::{BuildPair, SelectedMutant},
    change::ChangeKind,
    lockstep::{Lockstep, PairedCall, Prefixes},
    ordinary::{is_ordinary, plainer},
    preparation::prepared,
    report::Diff,
    search::DiffSearch,
    setups,
};
use alloy_primitives::{Address, B256, U256};
use bellwether_finding::summarise;
use bellwether_search::tuning::overrides::search_rng;
use bellwether_source::compile::Build;
use bellwether_testgen::Assertion;
use bellwether_world::{
    harness::Harness,
    input::{CallId, EnvStep, FunctionKind, Generator, InstanceId, Sequence, Transaction, Value},
};
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeSet, HashSet},
    sync::Arc,
};

// These limits are heuristics.
/// The calls of each view that are tried after a difference in storage.
const VIEW_CALLS: usize = 64;
/// The calls of the corpus that are tried after them.
const CORPUS_CALLS: usize = 128;
/// The transactions that shrinking a sequence may take, beyond the budget.
const SHRINKING: u64 = 30_000;
/// A distinction that is not a plain one ends the search after this part of the budget.
const PATIENCE: u64 = 3;

/// Where the search in one world starts.
pub struct Starts<'a> {
    pub harness: &'a Arc<Harness>,
    pub generator: &'a Generator,
    /// The sequences to compare first.
    pub seeds: Vec<Sequence>,
    pub corpus: &'a [Sequence],
}

/// Calls whose last one differs between two builds, each run from a fresh deployment.
#[derive(Debug)]
pub struct Distinction {
    pub harness: Arc<Harness>,
    pub sequence: Sequence,
    /// The function of the last call.
    pub function: String,
    pub kind: ChangeKind,
    /// What the last call does on the other build and on the current one.
    pub behaviour: [String; 2],
    /// What a caller sees only on the current build; empty if that is nothing.
    pub assertions: Vec<Assertion>,
}

impl Distinction {
    /// The calls as they run on the current build, as numbered lines.
    pub fn story(&self) -> String {
        summarise(&self.harness, &self.sequence).to_text()
    }

    /// Whether a longer search would seldom find a better one.
    pub fn is_plain(&self) -> bool {
        self.rank() <= 1
    }

    /// The same calls against another build; `None` if they show no such difference there.
    pub fn against(&self, other: Arc<Build>) -> Option<Self> {
        let Harness { build, programs, .. } = &*self.harness;
        let builds = BuildPair::new((other, None), build.clone(), programs.clone());
        let (mut again, _) = Self::of_sequence(&mut Lockstep::new(&builds, &self.harness), &self.sequence)?;
        if self.assertions.is_empty() {
            again.assertions.clear();
        }
        (again.kind == self.kind).then_some(again)
    }

    /// The distinction of a sequence's last call, and whether each of its steps succeeds on the current build.
    fn of_sequence(lockstep: &mut Lockstep<'_>, sequence: &Sequence) -> Option<(Self, Vec<bool>)> {
        lockstep.name_slots(true);
        let steps = lockstep.run(sequence, &mut Prefixes::default());
        let last = match sequence.transactions.is_empty() {
            true => steps.iter().rfind(|step| !step.kinds.is_empty())?,
            false => steps.get(sequence.len() - 1)?,
        };
        let successes = steps.iter().map(|step| step.sides[1].succeeded()).collect();
        Some((Self::of(lockstep, sequence, last)?, successes))
    }

    /// The same distinction with round amounts and ordinary accounts, where those show it too.
    fn with_plain_values(self, builds: &BuildPair) -> Self {
        let harness = self.harness.clone();
        let lockstep = &mut Lockstep::new(builds, &harness);
        let shown = Self::of_sequence(lockstep, &self.sequence).filter(|_| !self.assertions.is_empty());
        let Some((_, successes)) = shown else { return self };
        let (sequence, mut best) = (self.sequence.clone(), self);
        plainer(&harness, sequence, |candidate| {
            let Some((found, ends)) = Self::of_sequence(lockstep, candidate) else { return false };
            let shows_the_same = found.kind == best.kind && ends == successes && !found.assertions.is_empty();
            if shows_the_same {
                best = found;
            }
            shows_the_same
        });
        best
    }

    /// Lower is better, and 0 is a plain difference in ordinary calls.
    fn rank(&self) -> u8 {
        match self.kind {
            _ if self.assertions.is_empty() => 4,
            ChangeKind::RevertReason => 3,
            _ if !is_ordinary(&self.sequence.transactions) => 2,
            ChangeKind::Events => 1,
            _ => 0,
        }
    }

    fn of(lockstep: &Lockstep<'_>, sequence: &Sequence, last: &PairedCall) -> Option<Self> {
        let (harness, comparison) = (lockstep.harness, lockstep.comparison(&last.call, last.sides.each_ref()));
        if sequence.transactions.iter().any(|transaction| harness.forges_struct(transaction.call)) {
            return None;
        }
        let function = sequence.last_call().map(|it| harness.calls.function(it.call));
        let [others, logs] = last.sides.each_ref().map(|it| &it.outcome.logs);
        let own_log = logs.iter().position(|log| others.iter().all(|other| other.data != log.data));
        let visible = |kind: ChangeKind| {
            let [_, current] = comparison.assertions(&[kind]);
            let assertions = match kind {
                // The setup of a test is no call that another test can repeat.
                _ if sequence.transactions.is_empty() && (harness.has_fixed_setup() || harness.suite().is_some()) => {
                    return None;
                }
                ChangeKind::NowSucceeds
                | ChangeKind::NowReverts
                | ChangeKind::ReturnData
                | ChangeKind::RevertReason => current,
                ChangeKind::Events if own_log.is_some() => {
                    vec![Assertion::Ends(true, None), Assertion::Event(logs.clone(), own_log?)]
                }
                ChangeKind::Assets | ChangeKind::Events if current.len() > 1 => current,
                _ => return None,
            };
            Some((kind, assertions))
        };
        let (kind, assertions) =
            last.kinds.iter().find_map(|kind| visible(*kind)).unwrap_or((*last.kinds.first()?, Vec::new()));
        let verb = match kind {
            ChangeKind::Storage => "leaves ",
            ChangeKind::Assets => "moves ",
            _ => "",
        };
        Some(Self {
            harness: harness.clone(),
            sequence: sequence.clone(),
            function: function.map_or("constructor", |it| &it.name).to_owned(),
            behaviour: comparison
                .describe(kind)
                .map(|lines| format!("{verb}{}", lines.first().map_or("nothing", |it| it))),
            kind,
            assertions,
        })
    }
}

/// Searches up to `max_worlds` worlds of the current build for a difference from `other`, in about `transactions` transactions.
///
/// # Errors
///
/// Why there is nothing to search.
pub fn distinguish<'a>(
    other: (Arc<Build>, Option<SelectedMutant>),
    worlds: impl Iterator<Item = Starts<'a>>,
    max_worlds: usize,
    (transactions, seed): (u64, u64),
    stop: &dyn Fn() -> bool,
) -> Result<Option<Distinction>, &'static str> {
    const NO_WORLD: &str = "no contract with this code could be deployed; run `bellwether fuzz` for the reason";
    let mut worlds = worlds.peekable();
    let first = worlds.peek().ok_or(NO_WORLD)?.harness;
    let diff = Arc::new(Diff::new(other, first.build.clone(), first.programs.clone(), Box::new(|| ())));
    let worlds = Vec::from_iter(worlds.filter(|world| diff.applies_to(world.harness)));
    let planned = worlds.iter().map(|world| world.harness).filter(|it| !it.has_fixed_setup() && it.suite().is_none());
    let planned = Vec::from_iter(planned.take(max_worlds));
    let mut searches = Vec::from_iter(worlds.into_iter().take(max_worlds).map(|mut world| {
        let mut seeds = std::mem::take(&mut world.seeds);
        seeds.extend(prepared((world.harness, world.generator), &seeds, &mut search_rng(seed)));
        let mut search = DiffSearch::new(diff.clone(), world.harness.clone(), world.generator.clone(), seed, seeds);
        search.start_from(world.corpus);
        (search, world)
    }));
    if searches.is_empty() {
        return Err(NO_WORLD);
    }
    let (mut best, mut spent, mut tried) = (None::<Distinction>, 0, Vec::new());
    let limit = |best: &Option<Distinction>| match best.as_ref().map(Distinction::rank) {
        Some(0) => 0,
        Some(1) => transactions / (PATIENCE * PATIENCE),
        Some(_) => transactions / PATIENCE,
        None => transactions,
    };
    while !searches.is_empty() && spent < limit(&best) && !stop() {
        searches.retain_mut(|(search, world)| {
            let before = spent;
            if spent >= limit(&best) {
                return true;
            }
            spent += search.run(stop).0;
            let mut shrinking = 0;
            while search.is_shrinking() && shrinking < SHRINKING && !stop() {
                shrinking += search.run(stop).0.max(1);
            }
            for change in diff.report().changes.into_iter().filter(|change| Arc::ptr_eq(&change.harness, world.harness))
            {
                if best.as_ref().is_none_or(|best| best.rank() > 0) && !tried.iter().any(|it| Arc::ptr_eq(it, &change))
                {
                    let found = examine(&mut Lockstep::new(&diff.builds, world.harness), world, &change.sequence, seed);
                    best = best.take().into_iter().chain(found).min_by_key(Distinction::rank);
                    tried.push(change);
                }
            }
            spent > before || search.has_backlog()
        });
    }
    for harness in planned {
        if best.as_ref().is_none_or(|best| best.assertions.is_empty()) && !stop() {
            let lockstep = &mut Lockstep::new(&diff.builds, harness);
            let found = setups::differing(lockstep, stop).and_then(|(it, last)| Distinction::of(lockstep, &it, &last));
            best = found.or(best);
        }
    }
    Ok(best.map(|best| best.with_plain_values(&diff.builds)))
}

/// The best distinction that a sequence gives: by its last call, or by one more.
fn examine(lockstep: &mut Lockstep<'_>, world: &Starts<'_>, sequence: &Sequence, seed: u64) -> Option<Distinction> {
    lockstep.name_slots(true);
    let prefixes = &mut Prefixes::default();
    let steps = lockstep.run(sequence, prefixes);
    let last = steps.iter().rfind(|step| !step.kinds.is_empty() || !sequence.transactions.is_empty())?;
    let is_complete = steps.len() == sequence.len();
    let ends_in_test =
        sequence.transactions.last().is_some_and(|transaction| world.harness.is_test_call(transaction.call));
    let mut best =
        Distinction::of(lockstep, sequence, last).filter(|_| is_complete || sequence.transactions.is_empty());
    if ends_in_test || !is_complete || !steps.last().is_some_and(|step| Arc::ptr_eq(step, last)) {
        best.iter_mut().for_each(|it| it.assertions.clear());
    }
    let is_stored = sequence.transactions.is_empty()
        || last.kinds.iter().any(|kind| matches!(kind, ChangeKind::Storage | ChangeKind::Assets));
    if !is_complete
        || !is_stored
        || best.as_ref().is_some_and(|best| !best.assertions.is_empty() && best.kind != ChangeKind::Events)
    {
        return best;
    }
    let mut longer = sequence.clone();
    for call in follow_ups(world, sequence, &steps, &mut search_rng(seed)) {
        longer.transactions.truncate(sequence.transactions.len());
        longer.transactions.push(call);
        let Some(last) = lockstep.run(&longer, prefixes).get(longer.len() - 1).cloned() else { continue };
        let found = Distinction::of(lockstep, &longer, &last).filter(|it| !it.assertions.is_empty());
        let is_plain = found.as_ref().is_some_and(|found| found.kind < ChangeKind::Events);
        best = found.into_iter().chain(best).min_by_key(Distinction::rank);
        if is_plain {
            break;
        }
    }
    best
}

/// The calls that may show what a sequence has stored: views with the values that occur in it, its own calls again, and calls of the
/// corpus.
fn follow_ups(
    world: &Starts<'_>,
    sequence: &Sequence,
    steps: &[Arc<PairedCall>],
    rng: &mut ChaCha8Rng,
) -> Vec<Transaction> {
    let calls = &world.harness.calls;
    let (mut words, mut accounts) = (vec![U256::ZERO, U256::ONE], vec![calls.main().address]);
    let mut values = Vec::from_iter(sequence.transactions.iter().flat_map(|transaction| transaction.arguments.clone()));
    accounts.extend(
        sequence
            .transactions
            .iter()
            .map(|transaction| transaction.sender)
            .chain(values.iter().filter_map(Value::as_address)),
    );
    words.extend(values.iter().filter_map(Value::as_word).map(|it| U256::from_be_bytes(it.0)));
    // The keys of the mappings that the last call used.
    for preimage in
        steps.last().iter().flat_map(|step| &step.sides).flat_map(|it| &it.preimages).filter(|it| it.bytes.len() == 64)
    {
        let key = B256::from_slice(&preimage.bytes[..32]);
        words.push(key.into());
        accounts.extend(key[..12].iter().all(|it| *it == 0).then(|| Address::from_word(key)));
    }
    // The contracts that the last call changed come first. Those that a call created are known only by their address.
    let sides = steps.last().into_iter().flat_map(|step| &step.sides);
    let touched = BTreeSet::from_iter(sides.flat_map(|side| side.before.touched(&side.after)));
    let mut targets = Vec::from_iter(touched.iter().filter_map(|address| match calls.at(*address) {
        Some(id) if !calls.is_created(id) => Some((id, None)),
        _ => Some((
            world.harness.kind_at(&steps.last()?.sides[1].after, *address).filter(|it| calls.is_created(*it))?,
            Some(*address),
        )),
    }));
    targets.extend((!targets.contains(&(InstanceId::MAIN, None))).then_some((InstanceId::MAIN, None)));
    values.extend(accounts.into_iter().chain(touched).collect::<BTreeSet<_>>().into_iter().map(Value::Address));
    let sender = sequence.transactions.last().map_or(world.harness.senders()[0], |it| it.sender);
    let views = targets.into_iter().flat_map(|(target, at)| {
        let functions = calls.instance(target).interface.functions.iter();
        let views =
            functions.filter(|function| function.kind == FunctionKind::Function && !function.can_change_state());
        views.map(move |it| (CallId { target, function: it.id }, at))
    });
    let (views, mut found, mut seen) = (Vec::from_iter(views), Vec::new(), HashSet::new());
    for &(view, at) in views.iter().cycle().take(views.len() * VIEW_CALLS) {
        let drawn = world.generator.transaction(rng, view);
        let mut call = Transaction {
            sender,
            value: U256::ZERO,
            env: EnvStep::default(),
            at,
            gas_limit: None,
            callback: None,
            ..drawn
        };
        for argument in &mut call.arguments {
            let word = words.choose(rng).copied().unwrap_or_default();
            let alike = Vec::from_iter(values.iter().filter(|value| value.as_type() == argument.as_type()));
            *argument = match &*argument {
                Value::Uint(_, bits) if word.bit_len() <= *bits => Value::Uint(word, *bits),
                Value::FixedBytes(_, 32) => Value::FixedBytes(word.into(), 32),
                other => alike.choose(rng).copied().unwrap_or(other).clone(),
            };
        }
        found.extend(seen.insert((view, at, call.calldata(calls))).then_some(call));
    }
    let later = |call: &Transaction| Transaction {
        env: EnvStep { seconds: 86_400, blocks: 1, ..EnvStep::default() },
        ..call.clone()
    };
    found.extend(Vec::from_iter(found.iter().take(CORPUS_CALLS).map(later)));
    found.extend(sequence.transactions.iter().rev().cloned());
    for _ in 0..CORPUS_CALLS {
        let call = world.corpus.choose(rng).and_then(|it| it.transactions.last());
        found
            .extend(call.map(|it| Transaction { sender: if rng.random() { sender } else { it.sender }, ..it.clone() }));
    }
    found.retain(|it| !world.harness.is_test_call(it.call));
    found
}
