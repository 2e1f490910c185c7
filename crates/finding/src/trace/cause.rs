//! The cause of a failure in a few [`CauseLine`]s: where it fails and with which values, and where those values were written.

use super::{
    backtrace::{inlined_call_after, is_installed, sites},
    run::TracedRun,
};
use crate::{model::Finding, story::sender, trace_values::CauseLine};
use bellwether_evm::evm::CallKind;
use bellwether_fork::panics::Activity;
use bellwether_oracle::oracle::traits;
use bellwether_source::compile::{Source, SourceRange};
use bellwether_trace::{Callee, Failure, Frame, Input, Replay, Write};
use bellwether_world::{harness::Harness, input::Sequence};
use std::{collections::BTreeSet, sync::Arc};

/// The most writes that a cause names. Heuristic: with them, the calls are still on the first screen.
const MAX_WRITES: usize = 3;

/// Why the last call of a sequence reverts.
#[derive(Debug, Clone, Default)]
pub struct RevertCause {
    /// Empty if it fails outside of the source.
    pub lines: Vec<CauseLine>,
    /// Whether it reverts in the middle of a statement, and not at a `require` or a `revert`.
    pub is_past_guards: bool,
    /// Whether it calls an address that the contract itself has cleared, so that no other setup can help.
    pub is_own_fault: bool,
}

impl RevertCause {
    /// Replays a sequence.
    pub fn of(harness: &Harness, sequence: &Sequence) -> Self {
        // A function that never succeeds is listed as not checked, with or without its cause.
        Activity::Tracing.run(&harness.compiled().name, || Self::trace(harness, sequence)).unwrap_or_default()
    }

    fn trace(harness: &Harness, sequence: &Sequence) -> Self {
        let run = TracedRun::of(Replay::new(harness, sequence), 0);
        let failure = run.headlines.len().checked_sub(1).and_then(|last| run.trace.revert_in(last));
        let Some(failure) = failure else { return Self::default() };
        let statement = run.trace.step(failure.position).range;
        let is_explicit = statement.is_none_or(|range| run.code(range).starts_with("revert"));
        let is_cleared = |write: &Write| {
            let given_zero = run.headlines[write.transaction].call.contains("address(0)");
            !run.trace.transactions[write.transaction].is_setup && !given_zero
        };
        let last_change = failure.inputs.first().and_then(|input| {
            let writes = &run.trace.writes[..=input.write];
            let place = |write: &Write| (write.address, write.slot);
            writes.iter().rfind(|write| place(write) == place(&writes[input.write]) && write.old != Some(write.new))
        });
        Self {
            lines: run.cause(&failure),
            is_past_guards: failure.decision.is_none() && !is_explicit,
            is_own_fault: failure.missing_code.is_some_and(|account| account.is_zero())
                && last_change.is_some_and(is_cleared),
        }
    }
}

impl Finding {
    /// What the finding's own line and comparison do not say of its cause. The first use replays the sequence.
    pub fn cause(&self) -> &[CauseLine] {
        self.cause.get_or_init(|| match Activity::Tracing.run(&self.harness.compiled().name, || self.trace_cause()) {
            Ok(lines) => lines.unwrap_or_default(),
            Err(error) => {
                let place = self.place();
                let source = self.harness.build.sources[place.source.0 as usize].clone();
                let before = "the cause of the failure at ".to_owned();
                vec![CauseLine { before, source, span: place.span, after: format!(" is unknown: {error}") }]
            }
        })
    }

    /// The step at which it fails, in a trace of its sequence on any build of the same sources.
    pub fn failure_in(&self, run: &TracedRun<'_>) -> Option<Failure> {
        let (source, span) = self.failing_check.unwrap_or((self.violation.place.source, self.violation.place.span));
        let source = run.trace.build.source_at(&self.harness.build.source(source).path);
        let revert = run.trace.revert_in(run.headlines.len().checked_sub(1)?);
        let annotation = self.proof.annotation().map(|broken| broken.id);
        revert.or_else(|| run.trace.failed_check((source?, span), annotation))
    }

    fn trace_cause(&self) -> Option<Vec<CauseLine>> {
        let may_fail = self.story.steps.last().is_some_and(|last| last.failed)
            || traits(self.violation.oracle).user_check.is_some();
        if !may_fail || self.stored.is_some() || self.proof.flipped().is_some() {
            return None;
        }
        let run = TracedRun::of(Replay::new(&self.harness, &self.sequence), 0);
        let mut failure = self.failure_in(&run)?;
        if let Some(suspect) = self.suspect() {
            let transaction = self.sequence.setup.steps().len() + suspect.call;
            failure.inputs.sort_by_key(|input| run.trace.writes[input.write].transaction != transaction);
        }
        // The turning point has been proved by a replay without that write, so it comes first.
        if let Some(proved) = self.turning_point.as_ref().and_then(|point| point.write) {
            failure
                .inputs
                .sort_by_key(|input| !run.trace.writes[input.write].range.is_some_and(|at| contains(at, proved)));
        }
        // A test goes on after an assertion that only sets a flag, so its trace has no revert.
        let flagged = if failure.is_revert { None } else { self.failing_check };
        let mut lines = Vec::from_iter(flagged.map(|check| run.fails_at(check)));
        lines.extend(run.cause(&failure));

        let adds_nothing = flagged.is_some() || is_plain_revert(&failure);
        if adds_nothing && lines.first().is_some_and(|line| self.is_on_own_line(line)) {
            lines.remove(0);
        }
        Some(lines)
    }

    fn is_on_own_line(&self, line: &CauseLine) -> bool {
        line.source.path == self.path && line.source.lines.line(line.span.start) == self.lines.line
    }
}

impl TracedRun<'_> {
    /// Where a run fails, and then the writes that led to it.
    pub fn cause(&self, failure: &Failure) -> Vec<CauseLine> {
        let mut lines = self.failure_lines(failure);
        let is_of_setup = |input: &Input| self.trace.transactions[self.trace.writes[input.write].transaction].is_setup;
        let has_later = !failure.inputs.iter().all(is_of_setup);
        let inputs = failure.inputs.iter().filter(|input| !(has_later && is_of_setup(input)));
        let mut seen = BTreeSet::new();
        let inputs = inputs.filter(|input| {
            let write = &self.trace.writes[input.write];
            seen.insert((write.address, write.slot, input.mask(), write.range))
        });
        lines.extend(inputs.filter_map(|input| self.write_line(*input)).take(MAX_WRITES));
        lines
    }

    /// The statement that reverts. If a dependency has it, also the project's statement that has led there.
    pub(super) fn failure_lines(&self, failure: &Failure) -> Vec<CauseLine> {
        let step = self.trace.step(failure.position);
        let definition = step.frame.definition().map(|definition| definition.range);
        let Some(range) = failure.decision.as_ref().map(|it| it.condition).or(step.range).or(definition) else {
            return Vec::new();
        };
        if !failure.is_revert {
            return Vec::new();
        }
        let own_site = sites(&step.frame, Some(range)).find(|(site, _)| !is_installed(self.source(*site)));
        let own_site = own_site.map(|(site, _)| site).filter(|site| *site != range);
        if let Some(statement) = self.statement_of_test(failure, range, own_site) {
            return vec![self.fails_at(statement)];
        }
        let why = match (&failure.decision, failure.missing_code) {
            (Some(decision), _) => format!(": {}", self.decision(decision)),
            (_, Some(account)) => {
                format!(": it calls {}, which has no code", sender(&|address| self.name(address), account))
            }
            _ => step.range.map(|statement| format!(": `{}`", self.code(statement))).unwrap_or_default(),
        };
        let own_site = own_site.map(|site| inlined_call_after(&self.trace.build, &step.frame, site).unwrap_or(site));
        let called_from = own_site.map(|site| self.line("called from ", site, format!(": `{}`", self.code(site))));
        [self.line("reverts at ", range, why)].into_iter().chain(called_from).collect()
    }

    /// The statement of a test that stands for a revert at `range`, if the values there would explain nothing.
    fn statement_of_test(
        &self,
        failure: &Failure,
        range: SourceRange,
        own_site: Option<SourceRange>,
    ) -> Option<SourceRange> {
        let is_in_test = self.source(range).is_test;
        match own_site {
            // An assertion of a test library says all in its message.
            Some(site) => {
                (is_in_test || !self.is_in_production_call(&self.trace.step(failure.position).frame)).then_some(site)
            }
            // The statement may be a call that was expected to revert, and did not.
            None => (is_in_test && failure.decision.is_none() && failure.missing_code.is_none()).then_some(range),
        }
    }

    fn fails_at(&self, check: SourceRange) -> CauseLine {
        self.line("fails at ", check, format!(": `{}`", self.code(check)))
    }

    /// Whether the call of an account around a frame is one of a contract that is not a test.
    fn is_in_production_call(&self, frame: &Frame) -> bool {
        let entry = frame.ancestors().take_while(|frame| frame.definition().is_some()).last();
        entry.and_then(Frame::definition).is_none_or(|definition| !self.source(definition.range).is_test)
    }

    /// The line of production code that has made a write, or that has called the dependency or the mock which made it.
    fn write_line(&self, input: Input) -> Option<CauseLine> {
        let write = &self.trace.writes[input.write];
        let all = || sites(&write.frame, write.range);
        let of_production = all().find(|(site, _)| !self.source(*site).foreign);
        let (site, frame) = of_production
            .or_else(|| all().find(|(site, _)| !is_installed(self.source(*site))))
            .or_else(|| all().next())?;
        let mut changes = Vec::new();
        for change in self.used_changes(input).iter().take(2) {
            let is_unchanged = write.old.is_some_and(|old| ((old ^ write.new) & input.mask()).is_zero());
            let verb = if is_unchanged { "was set to" } else { "became" };
            changes.push(format!("`{}` {verb} {}", change.name, change.after));
        }
        if changes.is_empty() {
            return None;
        }
        let (message, _) = frame.message()?;
        let outer =
            if is_transaction(message) { self.headlines[write.transaction].call.clone() } else { self.call(message) };
        let context = match &frame.callee {
            Callee::Code { is_entry_point: false, .. } => format!(", in `{}`, called by `{outer}`", self.call(frame)),
            _ => format!(", in `{outer}`"),
        };
        Some(self.line(&format!("{} at ", changes.join(" and ")), site, context))
    }

    fn source(&self, (source, _): SourceRange) -> &Arc<Source> {
        self.trace.build.source(source)
    }

    fn line(&self, before: &str, range: SourceRange, after: String) -> CauseLine {
        CauseLine { before: before.to_owned(), source: self.source(range).clone(), span: range.1, after }
    }
}

/// Whether a call is the transaction itself, or a proxy has only forwarded that.
fn is_transaction(message: &Frame) -> bool {
    let Some((caller, outer)) = message.parent.as_deref().and_then(Frame::message) else { return true };
    let Callee::Account(call) = &message.callee else { return false };
    call.kind == CallKind::Delegate && call.input == outer.input && is_transaction(caller)
}

/// Whether the finding's own comparison says all about a revert: it has one clause, and calls no account without code.
fn is_plain_revert(failure: &Failure) -> bool {
    let is_one_clause =
        failure.decision.as_ref().is_none_or(|it| it.clauses.iter().all(|clause| clause.range == it.condition));
    failure.is_revert && failure.missing_code.is_none() && is_one_clause
}

fn contains(outer: SourceRange, inner: SourceRange) -> bool {
    outer.0 == inner.0 && outer.1.contains(inner.1)
}
