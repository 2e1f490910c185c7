//! [`Bookkeeping`] samples what each function adds to a contract's sums and assets, to find a rule that every function but one keeps.

use super::{model::Session, remarks::Remark};
use crate::{
    corpus::State,
    experiment::{Balances, Books, Movement, Rule},
    finding::tell,
    harness::{Action, Harness, HarnessKind, Step},
    input::{CallId, InstanceId, Sequence, Transaction},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The calls of one function that are read, and as many again that take a new path. Heuristic.
const MAX_SAMPLES: u32 = 32;
/// The most calls that an example is tried without. Heuristic.
const MAX_DROPS: usize = 12;

#[derive(Debug, Default)]
pub(crate) struct Bookkeeping {
    /// Once they were looked for.
    books: Option<Option<Arc<Books>>>,
    /// By function, and by whether the path was new.
    samples: BTreeMap<(CallId, bool), u32>,
    /// By function and shape.
    examples: BTreeMap<(CallId, Movement), Example>,
}

#[derive(Debug)]
struct Example {
    sequence: Sequence,
    /// The values before and after its last call. They take a replay, so only a suspect gets them.
    values: Option<[Movement; 2]>,
}

impl Example {
    fn breaks(&self, rule: &Rule) -> bool {
        self.values.as_ref().is_some_and(|[before, after]| rule.holds(before) && !rule.holds(after))
    }
}

impl Bookkeeping {
    /// The books, if this call is to be read.
    fn sample(&mut self, harness: &Harness, key: (CallId, bool)) -> Option<Arc<Books>> {
        let find = || {
            (harness.kind() == HarnessKind::Contract && !harness.build.is_wrapper(harness.contract)).then_some(())?;
            Books::of(&harness.build, harness.contract, harness.calls.main().address).map(Arc::new)
        };
        let books = self.books.get_or_insert_with(find).clone();
        let count = self.samples.entry(key).or_default();
        *count = count.saturating_add(1);
        books.filter(|_| *count <= MAX_SAMPLES)
    }

    /// The functions that change both sides of each rule alike.
    fn keepers(&self) -> BTreeMap<Rule, BTreeSet<CallId>> {
        let mut keepers = BTreeMap::<_, BTreeSet<_>>::new();
        for (call, shape) in self.examples.keys() {
            shape.rules().for_each(|rule| keepers.entry(rule).or_default().extend([*call]));
        }
        keepers
    }

    /// Each example that does not keep a rule which all other functions keep, with the rule and those that were seen to.
    fn suspects(&self) -> Vec<(&(CallId, Movement), Rule, BTreeSet<CallId>)> {
        let of_rule = |(rule, mut keepers): (Rule, BTreeSet<CallId>)| {
            let mut against = Vec::from_iter(self.examples.keys().filter(|(_, shape)| !rule.holds(shape)));
            keepers.retain(|call| against.iter().all(|key| key.0 != *call));
            if keepers.is_empty() || against.windows(2).any(|pair| pair[0].0 != pair[1].0) {
                against.clear();
            }
            against.into_iter().map(move |key| (key, rule.clone(), keepers.clone()))
        };
        self.keepers().into_iter().flat_map(of_rule).collect()
    }
}

impl Session {
    /// Reads a call that has changed storage, unless its function was read often enough.
    pub(crate) fn keep_books(&self, state: &State, transaction: &Transaction, is_new_path: bool) -> Option<()> {
        let harness = &*self.harness;
        let is_plain = transaction.call.target == InstanceId::MAIN && transaction.reaction.is_none();
        (is_plain && !self.is_support()).then_some(())?;
        let books = self.shared.bookkeeping().sample(harness, (transaction.call, is_new_path))?;

        let (mut executor, mut balances) = (harness.executor(), Balances::default());
        executor.set_detailed(true);
        let mut read = |step: &Step<'_>| {
            let ledger = balances.ledger(harness, step.before, step.after, &step.outcome.logs);
            books.movement(harness, [step.before, step.after], &step.executor.observation().preimages, &ledger)
        };
        let (action, before) = (Action::Call(transaction), &state.snapshot);
        let outcome = &executor.run(before, &harness.call(action, before.moment()));
        let step = Step { action, outcome, before, after: executor.after(), executor: &executor, left: 0 };
        let (movement, is_complete) = read(&step);
        (is_complete && !movement.is_empty()).then_some(())?;

        let (key, rule, sequence) = {
            let mut all = self.shared.bookkeeping();
            let example = || Example { sequence: state.sequence_with(transaction), values: None };
            all.examples.entry((transaction.call, movement.shape())).or_insert_with(example);
            let (key, rule, _) = all.suspects().into_iter().find(|it| all.examples[it.0].values.is_none())?;
            (key.clone(), rule, all.examples[key].sequence.clone())
        };
        let mut replay = |sequence: Sequence| {
            let mut values = <[Movement; 2]>::default();
            harness.run(&mut executor, &sequence, |step| {
                values[0] = values[1].clone();
                values[1].merge(&read(step).0);
            });
            Example { sequence, values: Some(values) }
        };
        let mut best = replay(sequence);
        for at in (0..best.sequence.transactions.len() - 1).rev().take(MAX_DROPS) {
            let mut shorter = best.sequence.clone();
            shorter.transactions.remove(at);
            best = Some(replay(shorter)).filter(|it| it.breaks(&rule)).unwrap_or(best);
        }
        self.shared.bookkeeping().examples.insert(key, best);
        Some(())
    }

    /// A hint for each function that alone makes a rule false, unless the rule is already an annotation.
    pub(crate) fn hints(&self) -> Vec<Remark> {
        let (harness, all) = (&*self.harness, self.shared.bookkeeping());
        let without_spaces = |text: &str| String::from_iter(text.split_whitespace());
        let name = |call: &CallId| format!("`{}`", harness.calls.function(*call).name);
        let hints = all.suspects().into_iter().filter_map(|(key, rule, keepers)| {
            let sequence = &all.examples.get(key).filter(|it| it.breaks(&rule))?.sequence;
            let (source, span) = harness.definition(key.0)?;
            let source = Some(harness.build.source(source)).filter(|it| !it.foreign)?;
            let message = format!(
                "`{rule}` is kept by {}, and only {} breaks it: {}. If it must hold, state it as an `#invariant`",
                Vec::from_iter(keepers.iter().map(name)).join(", "),
                name(&key.0),
                tell(harness, sequence).calls(", "),
            );
            let (path, file, line) = (source.path.clone(), source.name.clone(), source.lines.line(span.start));
            let is_stated = without_spaces(&source.text).contains(&without_spaces(&format!("{rule};")));
            (!is_stated).then_some(Remark { path, file, line, message })
        });
        hints.collect()
    }
}
