//! The [`Suspect`] of a failing check is the call to read first. Shrinking leaves only calls that the failure needs, but most of
//! them just lead to the check.

use super::{
    code_run::{lines_run, read_step},
    model::{Finding, Suspect},
};
use bellwether_evm::{code::Line, evm::Status};
use bellwether_fork::panics::Activity;
use bellwether_oracle::oracle::{OracleSet, find, traits};
use bellwether_source::{
    compile::{Build, NodeKind, SourceRange},
    spec::Kind,
};
use bellwether_world::input::Sequence;

/// The most calls that are left out, one at a time. Heuristic.
const MAX_TRIED: usize = 16;

impl Finding {
    /// `None` for an attack, which is reported at its function, and if the last call needs all the others to reach the check. The
    /// first use replays the sequence.
    pub fn suspect(&self) -> Option<&Suspect> {
        let find = || Activity::Tracing.run(&self.harness.compiled().name, || self.find_suspect()).ok().flatten();
        self.suspect.get_or_init(find).as_ref()
    }

    /// Whether the suspect has been asked for.
    pub fn knows_suspect(&self) -> bool {
        self.suspect.get().is_some()
    }

    fn find_suspect(&self) -> Option<Suspect> {
        let last = self.sequence.transactions.len().checked_sub(1)?;
        let fails = traits(self.violation.oracle).user_check.is_some() || self.story.steps.last()?.failed;
        if !fails || self.proof.blame.is_some() || self.stored.is_some() {
            return None;
        }
        let annotations = self.harness.programs.annotations();
        let annotation = self.proof.annotation().and_then(|broken| annotations.all.get(&broken.id));
        let turning_point = match &self.turning_point {
            Some(point) => point.step.checked_sub(self.sequence.setup.steps().len()),
            None => annotation.filter(|it| matches!(it.written.kind, Kind::Invariant(_))).map(|_| last),
        };
        let mut oracles = OracleSet::of(&self.harness, find(self.violation.oracle).into_iter());
        let call = turning_point
            .or_else(|| (0..last).rev().take(MAX_TRIED).find(|call| self.passes_without(*call, &mut oracles)))?;

        let lines = read_step(&self.harness, &self.sequence, last - call, |run| lines_run(&self.harness, run));
        let callees = production_callees(&self.harness.build, &lines);
        Some(Suspect { call, is_turning_point: turning_point.is_some(), lines, callees })
    }

    /// Whether the last call succeeds without the violation, if an earlier one is left out. Its wait stays.
    fn passes_without(&self, call: usize, oracles: &mut OracleSet) -> bool {
        let mut transactions = self.sequence.transactions.clone();
        let wait = transactions.remove(call).env;
        let next = &mut transactions[call].env;
        next.seconds = next.seconds.saturating_add(wait.seconds);
        next.blocks = next.blocks.saturating_add(wait.blocks);

        let (mut executor, mut passes) = (self.harness.executor(), false);
        executor.set_instruments(oracles.instruments());
        self.harness.run(&mut executor, &Sequence { setup: self.sequence.setup.clone(), transactions }, |step| {
            passes = step.left == 0
                && step.outcome.status == Status::Success
                && !oracles.judge(step.executor, step.outcome).contains(&self.violation);
        });
        passes
    }
}

/// The state-changing external functions of the project that a call of test code enters, in that order.
fn production_callees(build: &Build, lines: &[Line]) -> Vec<SourceRange> {
    let mut functions = Vec::new();
    for &(id, line) in lines {
        let source = build.source(id);
        let function = source.code_on(line).and_then(|code| source.semantics.function_at(code));
        let function = function.filter(|it| it.kind == NodeKind::Function && it.selector.is_some());
        if let Some(range) = function.map(|it| (id, it.span)).filter(|range| !functions.contains(range)) {
            functions.push(range);
        }
    }
    if !functions.first().is_some_and(|(source, _)| build.source(*source).is_test) {
        return Vec::new();
    }
    let changes_state =
        |range: SourceRange| matches!(build.semantics().at(range).mutability(), "nonpayable" | "payable");
    functions.retain(|range| !build.source(range.0).is_test && !build.source(range.0).foreign && changes_state(*range));
    functions
}
