//! Explains why a line is uncovered: a proof of unreachability, its blocking branch, a function that always reverts,
//! and the number of transactions run.

use super::{
    obstacles::{ClosestCall, Never, Obstacle},
    survey::{AlwaysReverted, BlockState, ContractSurvey, FunctionSurvey, ProgramSurvey, Survey, own_programs},
};
use crate::coverage::obstacles::obstacle;
use bellwether_evm::code::{BlockId, ProgramId};
use bellwether_finding::Compared;
use bellwether_source::compile::{Build, Decider, SourceId, SourceRange, Span};
use bellwether_world::input::{
    brief::short,
    print::{grouped, on_one_line},
};
use std::{collections::BTreeMap, path::Path};

/// The longest quoted source text, in characters. Heuristic.
const MAX_TEXT: usize = 80;

impl Survey {
    /// Explains in Markdown why a line (from 1) was not reached. `None` if it has no code, was reached, or nothing has
    /// run yet.
    pub fn why_not_reached(&self, path: &Path, line: u32) -> Option<String> {
        let on_line = |(id, program): (&ProgramId, _)| Some((*id, on_line(program, path, line)?));
        let on_line: OnLine = self.programs.iter().filter_map(on_line).collect();
        let state = on_line.values().map(|(state, _)| *state).min()?;
        let runs = |contract: &&ContractSurvey| contract.harness.code().iter().any(|id| on_line.contains_key(id));
        let here: Vec<&ContractSurvey> = self.contracts.iter().filter(runs).collect();
        let transactions = here.iter().map(|contract| contract.executions).sum::<u64>();
        if state == BlockState::Reached || transactions == 0 {
            return None;
        }
        let obstacle = here.iter().find_map(|contract| {
            let obstacle = contract.obstacle(&on_line, state)?;
            Some(describe_obstacle(&contract.harness.build, path, line, &obstacle))
        });
        if state == BlockState::Unreachable {
            let proved = "Cannot be reached: proved within this world.";
            return Some(obstacle.map_or_else(|| proved.to_owned(), |why| format!("{proved} {why}")));
        }
        let plural = if transactions == 1 { "" } else { "s" };
        let count = grouped(&transactions.to_string(), ',');
        let reverting = here.iter().find_map(|contract| contract.describe_reverts(path, line));
        let sentences = [Some(format!("Not reached yet, in {count} transaction{plural}.")), obstacle, reverting];
        Some(sentences.into_iter().flatten().collect::<Vec<_>>().join(" "))
    }
}

/// The best state of a line's blocks in each program, and the blocks in that state.
type OnLine = BTreeMap<ProgramId, (BlockState, Vec<BlockId>)>;

/// The best state of a line's blocks in a program, and the blocks in that state.
fn on_line(program: &ProgramSurvey, path: &Path, line: u32) -> Option<(BlockState, Vec<BlockId>)> {
    let source = program.build.source_at(path)?;
    let blocks = program.outline.lines.get(&(source, line))?;
    let state_of = |block: &BlockId| program.blocks.get(block.0 as usize).copied();
    let state = blocks.iter().filter_map(state_of).min()?;
    Some((state, blocks.iter().filter(|block| state_of(block) == Some(state)).copied().collect()))
}

impl ContractSurvey {
    /// The branch that blocks a line of the contract's own code.
    fn obstacle(&self, on_line: &OnLine, state: BlockState) -> Option<Obstacle> {
        let session = self.session.upgrade()?;
        // For a line in both programs, the runtime code wins.
        let mut own = own_programs(&session.harness).into_iter().rev();
        own.find_map(|id| obstacle(&session, id, &on_line.get(&id)?.1, state))
    }

    /// Describes the reverts of the function around a line, if all its calls reverted.
    fn describe_reverts(&self, path: &Path, line: u32) -> Option<String> {
        let build = &self.harness.build;
        let of = build.source_at(path)?;
        let is_in = |function: &&FunctionSurvey| {
            let ((source, span), lines) = (function.definition, &build.source(of).lines);
            source == of && (lines.line(span.start)..=lines.line(span.end)).contains(&line)
        };
        let function = self.functions.iter().find(is_in)?;
        let AlwaysReverted { first, at, all_there } = function.always_reverted.as_ref()?;
        let name = &build.source(of).semantics.function_at(function.definition.1)?.name;
        let place = at.map(|at| format!(" {} {}", side_of(build, at), place(build, path, line, at)));
        let place = place.unwrap_or_default();
        Some(match all_there {
            true => format!("Every call of `{name}` reverted{place}, the first one with {first}."),
            false => format!("Every call of `{name}` reverted, the first one{place} with {first}."),
        })
    }
}

/// Whether a call reverts "at" or "after" its last branch. Only a check reverts by itself.
fn side_of(build: &Build, (source, span): SourceRange) -> &'static str {
    match build.source(source).semantics.decision_at(span).map(|decision| decision.decider) {
        Some(Decider::Condition | Decider::FirstOfTwo | Decider::Call) => "after",
        Some(Decider::Check) | None => "at",
    }
}

/// Describes a blocking branch, for display at `line`.
fn describe_obstacle(build: &Build, path: &Path, line: u32, obstacle: &Obstacle) -> String {
    let Obstacle { branch, never, proved, closest } = obstacle;
    let (source, whole) = *branch;
    let text = |span: Span| quoted(build, source, span);
    let place = |span: Span| match place(build, path, line, (source, span)) {
        here if here.starts_with("this") => String::new(),
        there => format!(" in {there}"),
    };
    let was = if *proved { "is" } else { "was" };
    let sentence = match *never {
        Never::Was(condition, value) => format!("{}{} {was} never {value}.", text(condition), place(condition)),
        Never::Ended(call, true) => format!("{}{} never succeeded.", text(call), place(call)),
        Never::Ended(call, false) => format!("{}{} never failed.", text(call), place(call)),
        Never::Succeeded => format!("{}{} failed each time.", text(whole), place(whole)),
        Never::Taken => format!("{}{} always took the other branch.", text(whole), place(whole)),
    };
    match closest.as_ref().and_then(describe_closest) {
        Some(closest) => format!("{sentence} {closest}"),
        None => sentence,
    }
}

/// Describes the closest known call and its operands.
fn describe_closest(ClosestCall { call, compared }: &ClosestCall) -> Option<String> {
    let compared = match compared.as_ref()? {
        Compared::Sides(sides, _) => {
            let operands = sides.iter().filter(|side| side.expression != side.value);
            let operands: Vec<String> =
                operands.map(|side| format!("`{}` was {}", side.expression, short(&side.value))).collect();
            format!("where {}", operands.join(" and "))
        }
        Compared::Words(words) => {
            let [one, other] = words.each_ref().map(|word| short(word));
            format!("which compared {one} with {other}")
        }
    };
    Some(format!("The closest call is `{call}`, {compared}."))
}

/// A location relative to `line`: `this line`, `line 7`, `line 7 of Base.sol`.
fn place(build: &Build, path: &Path, line: u32, (source, span): SourceRange) -> String {
    let source = build.source(source);
    let there = source.lines.line(span.start);
    match (source.path == path, there == line) {
        (true, true) => "this line".to_owned(),
        (true, false) => format!("line {there}"),
        (false, _) => {
            let file = source.path.file_name().unwrap_or_default().to_string_lossy();
            format!("line {there} of {file}")
        }
    }
}

/// Source text on one line, in backticks.
fn quoted(build: &Build, source: SourceId, span: Span) -> String {
    let text = on_one_line(span.text(&build.source(source).text));
    match text.char_indices().nth(MAX_TEXT) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}
