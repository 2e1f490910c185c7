//! A [`SequenceRepair`] removes or replaces one call of a sequence and repairs the later ones, without a fuzzer. The same
//! request always has the same result, which the shrinker relies on.

use super::{
    guard::Guards,
    operation::repair,
    path::Path,
    renaming::Renaming,
    runner::{Runner, RunnerParts},
    step::KnownCall,
};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_fork::budget::{Interrupted, catch};
use bellwether_world::{
    harness::{Action, Harness},
    input::{Generator, Sequence, Setup, Transaction},
};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

/// Keeps the state after the last setup, which may take longer than all calls.
#[derive(Debug, Clone, Default)]
pub struct SequenceRepair(Option<(Setup, Snapshot)>);

impl SequenceRepair {
    /// The sequence with `replacement`, or nothing, for the call at `index`. A later call that cannot be repaired is
    /// left out; `None` if that is the last one.
    ///
    /// # Errors
    ///
    /// If the thread's budget ends.
    pub fn replace(
        &mut self,
        harness: &Harness,
        sequence: &Sequence,
        index: usize,
        replacement: Option<Transaction>,
    ) -> Result<Option<Sequence>, Interrupted> {
        catch(|| {
            let mut executor = harness.executor();
            let known = self.0.take().filter(|(setup, _)| *setup == sequence.setup).map(|(_, state)| state);
            let state = known.or_else(|| harness.set_up(&mut executor, &sequence.setup, |_| {}).1)?;
            self.0 = Some((sequence.setup.clone(), state.clone()));
            let senders = Vec::from_iter(sequence.transactions.iter().map(|call| call.sender));
            let generator = Generator::new(harness.calls.clone(), senders.clone(), senders);
            let (rng, guards) = (ChaCha8Rng::seed_from_u64(0), Guards::default());
            let mut replay = Replay { harness, executor, generator, rng, guards, state, last_step: None };
            let transactions = replay.replace(&sequence.transactions, index, replacement)?;
            Some(Sequence { setup: sequence.setup.clone(), transactions })
        })
    }
}

struct Replay<'a> {
    harness: &'a Harness,
    executor: Executor,
    generator: Generator,
    rng: ChaCha8Rng,
    guards: Guards,
    state: Snapshot,
    last_step: Option<Arc<KnownCall>>,
}

impl Replay<'_> {
    fn replace(
        &mut self,
        calls: &[Transaction],
        index: usize,
        mut replacement: Option<Transaction>,
    ) -> Option<Vec<Transaction>> {
        for call in &calls[..index] {
            self.make(call)?;
        }
        let start = (self.state.clone(), self.last_step.clone());
        let originals: Vec<_> = calls[index..].iter().map(|call| self.make(call)).collect::<Option<_>>()?;
        (self.state, self.last_step) = start;
        let (mut repaired, mut renaming) = (calls[..index].to_vec(), Renaming::default());
        for (at, (original, path)) in originals.iter().enumerate().skip(usize::from(replacement.is_none())) {
            let renamed = || renaming.call_of(original, self.state.moment().timestamp, &self.generator, &self.guards);
            let call = replacement.take().unwrap_or_else(renamed);
            match repair(self, call, path, &[]) {
                Ok((step, state)) => {
                    renaming.learn(original, &step, &self.generator, &self.guards);
                    repaired.push(step.call.clone());
                    (self.state, self.last_step) = (state, Some(step));
                }
                Err(_) if at + 1 == originals.len() => return None,
                Err(_) => {}
            }
        }
        Some(repaired)
    }

    /// Makes a call as it is. The path of one that reverts ends at its last branch in the source.
    fn make(&mut self, call: &Transaction) -> Option<(Arc<KnownCall>, Path)> {
        let (succeeded, (step, state)) = self.run(call)?;
        let branches = &self.executor.observation().branches;
        let end = branches.iter().rposition(|branch| branch.in_source).filter(|_| !succeeded);
        let path = end.map_or_else(|| step.path.clone(), |end| Path::up_to(branches, end));
        (self.state, self.last_step) = (state, Some(step.clone()));
        Some((step, path))
    }
}

impl Runner for Replay<'_> {
    type Run = (Arc<KnownCall>, Snapshot);

    fn run(&mut self, call: &Transaction) -> Option<(bool, Self::Run)> {
        let Self { harness, executor, state, .. } = self;
        executor.keep_preimages(true);
        let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(call), state);
        let step = KnownCall::new(call.clone(), self.last_step.clone(), executor, &outcome, [state, &after]);
        (outcome.status != Status::Refused).then(|| (outcome.status == Status::Success, (Arc::new(step), after)))
    }

    fn pay_for_trace(&mut self) -> bool {
        true
    }

    fn parts(&mut self) -> RunnerParts<'_> {
        let Self { harness, executor, generator, rng, guards, state, last_step } = self;
        RunnerParts { harness, executor, generator, rng, guards, state, last_step: last_step.as_ref() }
    }
}
