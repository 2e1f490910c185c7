//! A [`Session`] answers a client's requests about one traced run: it keeps the current step and the breakpoints.

use super::{breakpoints::Breakpoints, launch::Launched, navigation::Move, variables::References, wire::Connection};
use anyhow::Result;
use bellwether_finding::TracedRun;
use bellwether_source::compile::{SourceId, SourceRange};
use bellwether_trace::{Callee, Failure, Frame, Inspector, Paused, Position, StepKind};
use dapts::{
    Breakpoint, ContinueResponse, EvaluateArguments, EvaluateResponse, OutputEvent, OutputEventCategory, Request,
    ScopesArguments, ScopesResponse, SetBreakpointsArguments, SetBreakpointsResponse, Source, SourceArguments,
    SourceResponse, StackFrame, StackFramePresentationHint, StackTraceResponse, StoppedEvent, StoppedEventReason,
    Thread, ThreadsResponse, VariablesArguments, VariablesResponse, event,
};
use serde::{Serialize, de::DeserializeOwned};
use std::{fs, path::Path};

const THREAD: u64 = 1;
const NO_SOURCE: &str = "this run executes no statement of the project's sources";

/// The numbers that the client gives the first line and the first column.
#[derive(Debug, Clone, Copy)]
pub(super) struct Origin {
    pub(super) line: u32,
    pub(super) column: u32,
}

pub(super) struct Session<'a> {
    launched: &'a Launched,
    run: &'a TracedRun<'a>,
    failure: Option<Failure>,
    /// The step at which the failure is shown.
    fails_at: Option<Position>,
    origin: Origin,
    /// `None` if no step has a statement.
    position: Option<Position>,
    /// The machine at `position`.
    paused: Option<Paused>,
    references: References,
    breakpoints: Breakpoints,
}

type Answer<T> = Result<T, String>;

impl<'a> Session<'a> {
    pub(super) fn new(launched: &'a Launched, run: &'a TracedRun<'a>, origin: Origin) -> Self {
        let trace = &run.trace;
        let failure = match &launched.finding {
            Some(finding) => finding.failure_in(run),
            None => trace.revert_in(trace.transactions.len().saturating_sub(1)),
        };
        let statements = || trace.positions().filter(|position| trace.step(*position).kind == StepKind::Statement);
        let entry = statements()
            .find(|position| !trace.transactions[position.transaction].is_setup)
            .or_else(|| statements().next());
        let fails_at = failure.as_ref().map(|failure| trace.in_own_test(failure.position));
        let position = fails_at.filter(|_| !launched.stops_on_entry).or(entry);
        Self {
            launched,
            run,
            failure,
            fails_at,
            origin,
            position,
            paused: None,
            references: References::default(),
            breakpoints: Breakpoints::default(),
        }
    }

    /// Answers requests until the client disconnects.
    pub(super) fn serve(mut self, connection: &mut Connection) -> Result<()> {
        connection.notify::<event::Initialized>(None)?;
        while let Some(request) = connection.receive()? {
            match (request.command.as_str(), Move::of_command(&request.command)) {
                (_, Some(step)) => {
                    connection.respond(&request, Ok(ContinueResponse { all_threads_continued: Some(true) }))?;
                    let reason = self.go(step, &mut || connection.is_interrupted());
                    self.stop(reason, connection)?;
                }
                ("configurationDone", _) => {
                    connection.respond(&request, Ok(()))?;
                    let output = OutputEvent {
                        output: self.introduction(),
                        category: Some(OutputEventCategory::Console),
                        ..OutputEvent::default()
                    };
                    connection.notify::<event::Output>(output)?;
                    self.stop((!self.launched.is_without_debugging).then_some(StoppedEventReason::Entry), connection)?;
                }
                ("disconnect", _) => return connection.respond(&request, Ok(())),
                ("setExceptionBreakpoints" | "pause", _) => connection.respond(&request, Ok(()))?,
                ("setBreakpoints", _) => answer(connection, &request, |arguments| Ok(self.set_breakpoints(arguments)))?,
                ("threads", _) => connection.respond(&request, Ok(self.threads()))?,
                ("stackTrace", _) => answer(connection, &request, |arguments| self.stack_trace(&arguments))?,
                ("scopes", _) => answer(connection, &request, |ScopesArguments { frame_id }| {
                    Ok(ScopesResponse { scopes: self.references.scopes(frame_index(frame_id)) })
                })?,
                ("variables", _) => answer(connection, &request, |arguments| self.variables(&arguments))?,
                ("evaluate", _) => answer(connection, &request, |arguments| self.evaluate(&arguments))?,
                ("source", _) => answer(connection, &request, |arguments| self.text_of_source(&arguments))?,
                (other, _) => connection.respond::<()>(&request, Err(format!("`{other}` is not supported")))?,
            }
        }
        Ok(())
    }

    /// The calls, the cause of the failure, and the notes.
    fn introduction(&self) -> String {
        let calls = self.run.trace.transactions.iter().enumerate().filter(|(_, traced)| !traced.is_setup);
        let mut lines = Vec::from_iter(calls.map(|(index, _)| format!("{}. {}", index + 1, self.run.headline(index))));
        lines.extend(self.failure.iter().flat_map(|failure| self.run.cause(failure)).map(|line| line.to_string()));
        if self.run.trace.transactions.iter().any(|traced| traced.omitted > 0) {
            lines.push("This run is too long to keep whole, so it starts later than it did.".to_owned());
        }
        lines.extend(self.launched.notes.iter().cloned());
        lines.extend(self.position.is_none().then(|| NO_SOURCE.to_owned()));
        lines.join("\n") + "\n"
    }

    /// Moves to the next stop, and stays if it is interrupted. `None` if the run has been continued to its end.
    fn go(&mut self, step: Move, is_interrupted: &mut dyn FnMut() -> bool) -> Option<StoppedEventReason> {
        let (trace, from) = (&self.run.trace, self.position?);
        for position in step.candidates(trace, from) {
            self.position = Some(position);
            let is_failure = self.fails_at == Some(position);
            if step.ends_at(trace.step(from), trace.step(position)) || is_failure && !step.is_backwards() {
                return Some(StoppedEventReason::Step);
            }
            match self.breakpoints.stops_at(self.run, position, is_interrupted) {
                Some(true) => return Some(StoppedEventReason::Breakpoint),
                Some(false) => {}
                None => {
                    self.position = Some(from);
                    return Some(StoppedEventReason::Pause);
                }
            }
        }
        (step != Move::Continue).then_some(StoppedEventReason::Step)
    }

    fn stop(&mut self, reason: Option<StoppedEventReason>, connection: &mut Connection) -> Result<()> {
        let Some((position, reason)) = self.position.zip(reason) else {
            return connection.notify::<event::Terminated>(dapts::TerminatedEvent::default());
        };
        self.paused = self.run.replay.pause(&self.run.trace, position);
        self.references = References::default();
        let mut stopped = StoppedEvent {
            reason,
            thread_id: Some(THREAD),
            all_threads_stopped: Some(true),
            ..StoppedEvent::default()
        };
        if let Some(failure) = self.failure.as_ref().filter(|_| self.fails_at == Some(position)) {
            let cause = self.run.cause(failure).into_iter().map(|line| line.to_string().replace('`', ""));
            let title = self.launched.finding.as_ref().map(|finding| finding.what.clone());
            stopped.reason = StoppedEventReason::Exception;
            stopped.description = Some("The run fails here".to_owned());
            stopped.text = Some(Vec::from_iter(title.into_iter().chain(cause)).join("\n"));
        }
        connection.notify::<event::Stopped>(stopped)
    }

    /// A breakpoint inside a statement of several lines moves to its first line.
    fn set_breakpoints(&mut self, arguments: SetBreakpointsArguments) -> SetBreakpointsResponse {
        let trace = &self.run.trace;
        let source = self.source_id(&arguments.source);
        self.breakpoints.clear(source);
        let is_edited =
            source.is_some_and(|id| arguments.source.source_reference.unwrap_or(0) == 0 && self.is_edited(id));
        let mut breakpoints = Vec::new();
        for wanted in arguments.breakpoints.unwrap_or_default() {
            let line = wanted.line.saturating_add(1 - self.origin.line);
            let has_line = |&(file, span): &SourceRange| {
                Some(file) == source
                    && (trace.line((file, span))..=trace.build.source(file).lines.line(span.end)).contains(&line)
            };
            let steps =
                trace.positions().map(|position| trace.step(position)).filter(|step| step.kind != StepKind::Exit);
            let statement = steps.filter_map(|step| step.range).find(has_line);
            let Some(range) = statement.filter(|_| !is_edited) else {
                let message = if is_edited {
                    "The file was edited after this run."
                } else {
                    "This run executes no statement on this line."
                };
                breakpoints.push(Breakpoint { message: Some(message.to_owned()), ..Breakpoint::default() });
                continue;
            };
            self.breakpoints.add((range.0, trace.line(range)), wanted.condition);
            breakpoints.push(Breakpoint {
                verified: true,
                line: Some(trace.line(range) + self.origin.line - 1),
                ..Breakpoint::default()
            });
        }
        SetBreakpointsResponse { breakpoints }
    }

    fn threads(&self) -> ThreadsResponse {
        let name = self.launched.finding.as_ref().map_or("test", |finding| &finding.what);
        ThreadsResponse { threads: vec![Thread { id: THREAD, name: name.to_owned() }] }
    }

    /// The frames, and below them a label with the transaction.
    fn stack_trace(&self, arguments: &dapts::StackTraceArguments) -> Answer<StackTraceResponse> {
        let (paused, position) = self.paused.as_ref().zip(self.position).ok_or(NO_SOURCE)?;
        let mut frames =
            Vec::from_iter(paused.frames().into_iter().map(|(frame, statement)| self.stack_frame(frame, statement)));
        let label = format!("{}. {}", position.transaction + 1, self.run.headline(position.transaction));
        frames.push(StackFrame { presentation_hint: Some(StackFramePresentationHint::Label), ..bare_frame(label) });
        for (id, frame) in (1..).zip(&mut frames) {
            frame.id = id;
        }
        let total_frames = Some(frames.len() as u64);
        let levels = arguments.levels.filter(|levels| *levels > 0).map_or(usize::MAX, |levels| levels as usize);
        let stack_frames = frames.into_iter().skip(arguments.start_frame.unwrap_or(0) as usize).take(levels).collect();
        Ok(StackTraceResponse { stack_frames, total_frames })
    }

    fn stack_frame(&self, frame: &Frame, statement: Option<SourceRange>) -> StackFrame {
        let Callee::Code { definition, .. } = &frame.callee else { return bare_frame(self.run.call(frame)) };
        let (id, span) = statement.unwrap_or(definition.range);
        let source = self.run.trace.build.source(id);
        let (line, column) = source.lines.position(&source.text, span.start);
        let separator = if definition.contract.is_empty() { "" } else { "." };
        let name = format!("{}{separator}{}", definition.contract, self.run.call(frame));
        StackFrame {
            source: Some(self.source(id)),
            line: line + self.origin.line - 1,
            column: column + self.origin.column - 1,
            ..bare_frame(name)
        }
    }

    /// The client gets the traced text of a file that has been edited since.
    fn source(&self, id: SourceId) -> Source {
        let source = self.run.trace.build.source(id);
        if self.is_edited(id) {
            let name = Some(format!("{} (before the edit)", source.name));
            return Source { name, source_reference: Some(id.0 + 1), ..Source::default() };
        }
        let name = source.path.file_name().map(|name| name.to_string_lossy().into_owned());
        Source { name, path: Some(source.path.to_string_lossy().into_owned()), ..Source::default() }
    }

    fn is_edited(&self, id: SourceId) -> bool {
        let source = self.run.trace.build.source(id);
        let same_size =
            fs::metadata(&source.path).is_ok_and(|file| file.is_file() && file.len() == source.text.len() as u64);
        !same_size || fs::read(&source.path).is_ok_and(|now| now != source.text.as_bytes())
    }

    fn source_id(&self, source: &Source) -> Option<SourceId> {
        let sources = &self.run.trace.build.sources;
        if let Some(index) = source.source_reference.and_then(|reference| reference.checked_sub(1)) {
            return ((index as usize) < sources.len()).then_some(SourceId(index));
        }
        let path = Path::new(source.path.as_ref()?);
        let is_same_file = |real: std::path::PathBuf| {
            sources.iter().position(|it| it.path.canonicalize().is_ok_and(|own| own == real))
        };
        let by_identity = || path.canonicalize().ok().and_then(is_same_file).map(|index| SourceId(index as u32));
        self.run.trace.build.source_at(path).or_else(by_identity)
    }

    fn text_of_source(&self, arguments: &SourceArguments) -> Answer<SourceResponse> {
        let source = Source { source_reference: Some(arguments.source_reference), ..Source::default() };
        let id = self.source_id(&source).ok_or("this code has no source")?;
        Ok(SourceResponse { content: self.run.trace.build.source(id).text.to_string(), mime_type: None })
    }

    fn variables(&mut self, arguments: &VariablesArguments) -> Answer<VariablesResponse> {
        let (frame, parts) = self.references.get(arguments.variables_reference).ok_or("the run has moved on since")?;
        let mut references = std::mem::take(&mut self.references);
        let variables = self.inspect(self.paused.as_ref(), frame, |inspector| {
            let variables = parts.variables(inspector).into_iter();
            variables.map(|variable| references.describe(self.run, inspector, frame, variable)).collect()
        });
        self.references = references;
        // The label of the transaction has no variables.
        Ok(VariablesResponse { variables: variables.unwrap_or_default() })
    }

    fn evaluate(&mut self, arguments: &EvaluateArguments) -> Answer<EvaluateResponse> {
        let frame = arguments.frame_id.map_or(0, frame_index);
        let mut references = std::mem::take(&mut self.references);
        let result = self.inspect(self.paused.as_ref(), frame, |inspector| {
            let variable = inspector.evaluate(&arguments.expression).map_err(|error| error.to_string())?;
            Ok::<_, String>(references.describe(self.run, inspector, frame, variable))
        });
        self.references = references;
        let variable = result??;
        Ok(EvaluateResponse {
            result: variable.value,
            variables_reference: variable.variables_reference,
            ..EvaluateResponse::default()
        })
    }

    fn inspect<T>(&self, paused: Option<&Paused>, frame: usize, read: impl FnOnce(&Inspector<'_>) -> T) -> Answer<T> {
        let names = |address| self.run.name(address);
        let inspector =
            paused.and_then(|paused| Inspector::new(self.run.replay.harness, &self.run.trace, paused, frame, &names));
        Ok(read(&inspector.ok_or("there is no such frame")?))
    }
}

fn answer<A: DeserializeOwned, T: Serialize>(
    connection: &mut Connection,
    request: &Request,
    handle: impl FnOnce(A) -> Answer<T>,
) -> Result<()> {
    let arguments = A::deserialize(&request.arguments)
        .map_err(|error| format!("the arguments of `{}` are invalid: {error}", request.command));
    connection.respond(request, arguments.and_then(handle))
}

/// Frames count from 1.
fn frame_index(id: u64) -> usize {
    id.saturating_sub(1) as usize
}

fn bare_frame(name: String) -> StackFrame {
    StackFrame {
        id: 0,
        name,
        line: 0,
        column: 0,
        source: None,
        can_restart: None,
        end_column: None,
        end_line: None,
        instruction_pointer_reference: None,
        module_id: None,
        presentation_hint: None,
    }
}
