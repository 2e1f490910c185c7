//! The text of a trace: each call with its internal and external calls, results, events and storage accesses, and the clause that
//! decided a failure.

use super::{backtrace::is_installed, run::TracedRun};
use crate::{funding, model::Finding, story::sender};
use bellwether_evm::evm::{CONSOLE_ADDRESS, CallKind, console_text};
use bellwether_fork::panics::Activity;
use bellwether_trace::{Callee, DefinitionKind, Event, Frame, Replay, SourceStep, StepKind};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, print::counted},
};
use std::{collections::BTreeSet, fmt::Write, ptr};

/// The most calls and events shown for one transaction. The last are kept. Heuristic: a longer trace is unreadable.
const MAX_ITEMS: usize = 1000;
const LOG: &str = "console.log: ";

impl Finding {
    /// The title, the cause, the trace with its setup folded, and the explanation. Replays the sequence.
    pub fn trace(&self) -> String {
        self.trace_with_failure().0
    }

    /// The trace, and the line in it at which the last call ends, from 0.
    pub fn trace_with_failure(&self) -> (String, usize) {
        let Self { what, file, lines, violation, id, harness, sequence, because, .. } = self;
        let mut text = format!("{what}\n{file}:{}, {}, finding {id}\n", lines.line, violation.oracle);
        for line in self.cause() {
            let _ = writeln!(text, "{line}");
        }
        let _ = write!(text, "\n{}", trace_of_calls(harness, sequence));
        let failure = text.lines().count() - 1;
        text.push('\n');
        if let Some(compared) = self.comparison.told() {
            let _ = writeln!(text, "{compared}");
        }
        let _ = writeln!(text, "{because}");
        (text, failure)
    }
}

/// The trace of a sequence in a world, as lines of plain text.
pub fn trace(harness: &Harness, sequence: &Sequence) -> String {
    trace_from(harness, sequence, 0)
}

/// Like [`trace`], with only a line and the `console.log` for each setup step that precedes a call.
pub fn trace_of_calls(harness: &Harness, sequence: &Sequence) -> String {
    let first = if sequence.transactions.is_empty() { 0 } else { sequence.setup.steps().len() };
    trace_from(harness, sequence, first)
}

fn trace_from(harness: &Harness, sequence: &Sequence, first: usize) -> String {
    let text = || TracedRun::of(Replay::new(harness, sequence), first).text();
    Activity::Tracing.run(&harness.compiled().name, text).unwrap_or_else(|error| format!("no trace: {error}\n"))
}

/// Something that gets a line: the start of a step's frame, or one of its events.
type Item<'a> = (&'a SourceStep, Option<&'a Event>);

impl TracedRun<'_> {
    fn text(&self) -> String {
        let count = self.headlines.len();
        let is_funding =
            |at: &usize| self.headlines[*at].is_funding && self.trace.transactions[*at].is_setup && at + 1 < count;
        let mut text = String::new();
        for group in Vec::from_iter(0..count).chunk_by(|one, next| is_funding(one) && is_funding(next)) {
            let [first, last] = [group[0], group[group.len() - 1]];
            if first < last {
                let functions = funding::functions(group.iter().map(|at| self.headlines[*at].call.as_str()));
                let _ = writeln!(text, "{}-{}. funding: {functions}", first + 1, last + 1);
                continue;
            }
            let _ = writeln!(text, "{}. {}", first + 1, self.headline(first));
            if !is_funding(&first) {
                text.extend(self.lines_of(first).iter().map(|line| format!("   {line}\n")));
            }
        }
        text
    }

    fn lines_of(&self, transaction: usize) -> Vec<String> {
        let traced = &self.trace.transactions[transaction];
        let items = self.items(transaction);
        let skipped = items.len().saturating_sub(MAX_ITEMS);
        let mut lines = Vec::new();
        if skipped > 0 {
            let more = if traced.omitted > 0 { "more than " } else { "" };
            lines.push(format!("… {more}{}", counted(skipped as u64, "earlier line")));
        } else if traced.omitted > 0 {
            lines.push(format!("… {}", counted(traced.omitted as u64, "earlier step")));
        }
        for (step, event) in &items[skipped..] {
            let around = step.frame.ancestors().skip(usize::from(event.is_none()));
            let indent = "  ".repeat(around.filter(|frame| self.has_line(frame)).count());
            let own = match event {
                Some(event) => self.event_lines(transaction, step, event),
                None => Vec::from_iter(self.frame_line(transaction, &step.frame)),
            };
            lines.extend(own.into_iter().map(|line| format!("{indent}{line}")));
        }
        let shown =
            BTreeSet::from_iter(lines.iter().filter_map(|line| line.trim_start().strip_prefix(LOG)).map(str::to_owned));
        let others = self.headlines[transaction].console.iter().filter(|line| !shown.contains(*line));
        lines.extend(others.map(|line| format!("{LOG}{line}")));
        lines.extend(self.revert_line(transaction));
        lines
    }

    fn items(&self, transaction: usize) -> Vec<Item<'_>> {
        let mut read = BTreeSet::new();
        let mut items = Vec::new();
        for step in &self.trace.transactions[transaction].steps {
            if step.kind == StepKind::Entry && self.has_line(&step.frame) {
                items.push((step, None));
            }
            let message = step.frame.message().map(|(frame, _)| ptr::from_ref(frame));
            for event in &step.events {
                let is_shown = match event {
                    Event::Read { slot, .. } => read.insert((message, *slot)),
                    Event::Write { .. } | Event::Log(_) => true,
                    Event::Assigned { .. } | Event::Decided(_) | Event::NoCode { .. } => false,
                };
                if is_shown {
                    items.push((step, Some(event)));
                }
            }
        }
        items
    }

    /// The transaction has its headline, and what a dependency calls within itself is left out.
    fn has_line(&self, frame: &Frame) -> bool {
        let is_own =
            |frame: &Frame| frame.definition().is_some_and(|it| !is_installed(self.trace.build.source(it.range.0)));
        match &frame.callee {
            Callee::Account(_) => frame.parent.is_some(),
            Callee::Code { is_entry_point: true, .. } => false,
            Callee::Code { .. } => is_own(frame) || frame.parent.as_deref().is_some_and(is_own),
        }
    }

    fn frame_line(&self, transaction: usize, frame: &Frame) -> Option<String> {
        let call = match &frame.callee {
            Callee::Account(call) => call,
            Callee::Code { definition, .. } if definition.kind == DefinitionKind::Modifier => {
                return Some(format!("modifier {}  ({})", definition.name, self.location(definition.range)));
            }
            Callee::Code { .. } => {
                let returned = frame.ending().map(|ending| &ending.returned).filter(|returned| !returned.is_empty());
                let result = returned.map(|returned| format!(" → {}", self.values(returned))).unwrap_or_default();
                let site = frame.call_site.map(|site| format!("  ({})", self.location(site))).unwrap_or_default();
                return Some(format!("{}{result}{site}", self.call(frame)));
            }
        };
        if call.code == CONSOLE_ADDRESS {
            // The recorded lines are limited in number and length.
            let text = console_text(&call.input).filter(|text| self.headlines[transaction].console.contains(text))?;
            return Some(format!("{LOG}{text}"));
        }
        let verb = match call.kind {
            CallKind::Call => "calls",
            CallKind::Static => "asks",
            CallKind::Delegate => "delegates to",
            CallKind::CallCode => "runs the code of",
            CallKind::Create => "creates",
        };
        Some(format!("{verb} {} → {}", self.call(frame), self.result(frame, call)))
    }

    fn event_lines(&self, transaction: usize, step: &SourceStep, event: &Event) -> Vec<String> {
        let names = |address| self.name(address);
        // In a delegatecall, a variable belongs to another account than the code.
        let delegated = step.frame.message().filter(|(_, call)| call.code != call.target);
        let owner = delegated.map(|(_, call)| format!("{}: ", sender(&names, call.target))).unwrap_or_default();
        match event {
            Event::Read { address, slot, word } => {
                let held = self.held(&step.frame, *address, *slot, *word);
                Vec::from_iter(held.map(|held| format!("reads {owner}{}", held.join(&format!(", {owner}")))))
            }
            Event::Write { address, slot, old, new } => {
                let place = step.range.map(|range| format!("  ({})", self.location(range))).unwrap_or_default();
                let changes = self.changes(transaction, &step.frame, (*address, *slot), *old, *new).into_iter();
                let lines = changes.map(|change| match change.before == change.after && *old == Some(*new) {
                    true => format!("{owner}{}: stays {}{place}", change.name, change.after),
                    false => format!("{owner}{}: {} → {}{place}", change.name, change.before, change.after),
                });
                lines.collect()
            }
            Event::Log(log) => vec![format!("emits {}", self.signatures.log(log, &names))],
            Event::Assigned { .. } | Event::Decided(_) | Event::NoCode { .. } => Vec::new(),
        }
    }

    fn revert_line(&self, transaction: usize) -> Option<String> {
        let failure = self.trace.revert_in(transaction)?;
        match &failure.decision {
            Some(decision) => {
                Some(format!("decided at {}: {}", self.location(decision.condition), self.decision(decision)))
            }
            None => self.failure_lines(&failure).first().map(|line| line.to_string()),
        }
    }
}
