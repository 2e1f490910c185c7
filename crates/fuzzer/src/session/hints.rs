//! Samples a session's calls for its bookkeeping, and writes the hint about an invariant that all functions but one
//! preserve.

use super::{bookkeeping::Example, model::Session, remarks::Remark};
use bellwether_evm::evm::Snapshot;
use bellwether_finding::{HINT, ignored_at, tell};
use bellwether_oracle::experiment::{Balances, Movement, StateNames, TokenName};
use bellwether_search::corpus::State;
use bellwether_source::spec::{Expression, parse_expression};
use bellwether_world::{
    harness::{Action, ExecutedStep, Harness},
    input::{CallId, InstanceId, Sequence, Transaction},
};
use std::collections::BTreeMap;

/// The most calls that shrinking tries to drop from an example. Heuristic.
const MAX_DROPS: usize = 12;

impl Session {
    /// Samples a call that changed storage, unless its function has enough samples.
    pub(crate) fn sample_accounting(&self, state: &State, transaction: &Transaction, is_new_path: bool) -> Option<()> {
        let harness = &*self.harness;
        let is_plain = transaction.call.target == InstanceId::MAIN && transaction.is_plain();
        if !is_plain || self.is_support() {
            return None;
        }
        let accounting = self.shared.bookkeeping().sample(harness, (transaction.call, is_new_path))?;

        let (mut executor, mut balances) = (harness.executor(), Balances::default());
        executor.set_detailed(true);
        let mut read = |step: &ExecutedStep<'_>| {
            let ledger = balances.ledger(harness, step.before, step.after, &step.outcome.logs);
            accounting.movement(harness, [step.before, step.after], &step.executor.observation().preimages, &ledger)
        };
        let (action, before) = (Action::Call(transaction), &state.snapshot);
        let outcome = &executor.execute(before, &harness.call(action, before.moment()));
        let step = ExecutedStep { action, outcome, before, after: executor.after(), executor: &executor, left: 0 };
        let (movement, is_complete) = read(&step);
        if !is_complete || movement.is_empty() {
            return None;
        }

        let (key, rule, sequence) = {
            let mut all = self.shared.bookkeeping();
            let preimages = &step.executor.observation().preimages;
            all.totals
                .extend(movement.rules().filter(|rule| accounting.adds_up(rule, [before, step.after], preimages)));
            let example =
                || Example { sequence: state.sequence_with(transaction), values: None, balances: BTreeMap::new() };
            all.examples.entry((transaction.call, movement.shape())).or_insert_with(example);
            let (key, rule, _) = all.suspects().into_iter().find(|suspect| all.examples[suspect.0].values.is_none())?;
            (key.clone(), rule, all.examples[key].sequence.clone())
        };
        let mut replay = |sequence: Sequence| {
            let mut values = <[Movement; 2]>::default();
            harness.run(&mut executor, &sequence, |step| {
                values[0] = values[1].clone();
                values[1].merge(&read(step).0);
            });
            Example { sequence, values: Some(values), balances: BTreeMap::new() }
        };
        let mut best = replay(sequence);
        for at in (0..best.sequence.transactions.len() - 1).rev().take(MAX_DROPS) {
            let mut shorter = best.sequence.clone();
            shorter.transactions.remove(at);
            best = Some(replay(shorter)).filter(|it| it.breaks(&rule)).unwrap_or(best);
        }
        let mut last = before.clone();
        harness.run(&mut executor, &best.sequence, |step| last = step.after.clone());
        best.balances = token_balances(harness, &last);
        self.shared.bookkeeping().examples.insert(key, best);
        Some(())
    }

    /// A hint for each function that alone makes a rule false, unless the rule is already an annotation.
    pub fn hints(&self) -> Vec<Remark> {
        let (harness, all) = (&*self.harness, self.shared.bookkeeping());
        let name = |call: &CallId| format!("`{}`", harness.calls.function(*call).name);
        let hints = all.suspects().into_iter().filter_map(|(key, rule, keepers)| {
            let Example { sequence, balances, .. } = all.examples.get(key).filter(|example| example.breaks(&rule))?;
            let rule = rule.condition(balances)?;
            let (source, span) = harness.definition(key.0)?;
            let source =
                Some(harness.build.source(source)).filter(|it| !it.foreign && ignored_at(it, span, HINT).is_none())?;
            let message = format!(
                "`{rule}` is kept by {}, and only {} breaks it: {}. If it must hold, write \
                 `/// #invariant {rule};` above the contract `{}`; \
                 if not, write `// bellwether-ignore {HINT}: why` above the function",
                Vec::from_iter(keepers.iter().map(name)).join(", "),
                name(&key.0),
                tell(harness, sequence).calls(", "),
                harness.compiled().name,
            );
            let (path, file, line) = (source.path.clone(), source.name.clone(), source.lines.line(span.start));
            let is_stated = parse_expression(&rule).is_ok_and(|rule| states(harness, &rule));
            (!is_stated).then_some(Remark { path, file, line, message })
        });
        hints.collect()
    }
}

/// Whether the contract or one of its bases has this invariant.
fn states(harness: &Harness, rule: &Expression) -> bool {
    StateNames::of(&harness.build, harness.contract)
        .bases
        .iter()
        .any(|base| harness.programs.annotations().states(*base, rule))
}

/// The expression for the contract's balance of each token that it can name, by the token's name in the world.
fn token_balances(harness: &Harness, state: &Snapshot) -> BTreeMap<String, String> {
    let (names, mut executor) = (StateNames::of(&harness.build, harness.contract), harness.executor());
    let tokens = TokenName::all(&harness.build, harness.contract, &names).into_iter().rev();
    tokens
        .filter_map(|token| Some((harness.name_of(token.address(harness, &mut executor, state)?)?, token.balance)))
        .collect()
}
