//! Repeats known calls in a world whose built-in token returns nothing or has six decimals.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::Chain,
    context::Context,
    pick,
    pick::any_example,
    setup_variants::{has_choice, inferred_steps},
};
use bellwether_evm::evm::{Executor, selectors::DECIMALS};
use bellwether_world::{
    harness::token_quirks::Quirk,
    input::{Setup, SetupStep, Transaction},
    world::repair::Path,
};
use rand::seq::IndexedRandom;

/// The transactions before the first step, in which functions get their first successes. Heuristic.
const START: u64 = 500;
/// The functions that are tried after a repeated history. Heuristic.
const PROBES: usize = 6;

pub(super) struct UnusualTokens {
    /// The calls that switch a quirk on.
    switches: Vec<(Quirk, Transaction)>,
}

impl UnusualTokens {
    pub(super) fn of(cx: &Context) -> Self {
        let harness = &cx.session.harness;
        // Decimals make no difference to code that does not read them.
        let reads_decimals = harness.code().iter().any(|id| harness.programs.get(*id).pushes_selector(DECIMALS));
        let quirks = [Quirk::NoResult].into_iter().chain(reads_decimals.then_some(Quirk::SixDecimals));
        let switches = quirks.flat_map(|quirk| quirk.calls(harness).into_iter().map(move |call| (quirk, call)));
        Self { switches: switches.filter(|_| has_choice(&cx.session.harness)).collect() }
    }

    fn try_quirk(&self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<()> {
        let (quirk, switch) = self.switches.choose(&mut cx.rng)?;
        let state = any_example(cx)?.after;
        let mut steps = state.setup.steps().to_vec();
        // Constructors read the decimals, and the setup's own calls may expect a result.
        let position = match quirk {
            Quirk::SixDecimals => 1 + steps.iter().position(|step| step.call_id().target == switch.call.target)?,
            Quirk::NoResult => inferred_steps(&cx.session.harness, &state.setup),
        };
        if position == 0 || steps.iter().any(|step| step.transaction() == Some(switch)) {
            return None;
        }
        steps.insert(position, SetupStep::Call(switch.clone()));
        let calls = cx.generator.calls.clone();
        let mut chain = Chain::new(cx, executor, budget, state);
        chain.move_to_setup(Setup::new(steps)?)?;
        for function in calls.of_main(calls.calls()).sample(&mut chain.cx.rng, PROBES) {
            let cx = &mut *chain.cx;
            let Some(example) = cx.feedbacks.successes.example_of(*function, &mut cx.rng) else { continue };
            let start = chain.state.clone();
            let sender = start.from.as_ref().map_or(example.transaction.sender, |(_, last)| last.sender);
            let mut call = pick::again(example.transaction.clone(), &mut cx.rng);
            call.put_in_place(call.sender, sender, &calls);
            let _ = chain.call(call, &Path::default(), &[]);
            chain.state = start;
        }
        Some(())
    }
}

impl Stage for UnusualTokens {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::For(GoalKind::Coverage).when(!self.switches.is_empty() && cx.progress.clock >= START)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.try_quirk(cx, executor, budget);
    }
}
