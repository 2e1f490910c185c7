//! Finds the Solidity expression of a frame's latest call. This works with all instruments off.

use crate::{
    code::{Programs, Stage},
    compile::{Build, Source, Span},
};
use revm::interpreter::{interpreter::ExtBytecode, interpreter_types::Jumps};

/// The source range of the call that a frame is making, or has just returned from.
pub(super) fn of<'a>(frame: &ExtBytecode, build: &'a Build, programs: &Programs) -> Option<(&'a Source, Span)> {
    // The instruction pointer has already moved on by one.
    let (code, pc) = (frame.original_byte_slice(), frame.pc().checked_sub(1)?);
    let mut stages = [Stage::Runtime, Stage::Creation].into_iter();
    let program = stages.find_map(|stage| programs.recognise(code, stage).first().copied())?;
    let element = programs.get(program).element(pc as u32)?;
    Some((&**build.sources.get(element.source?.0 as usize)?, element.span))
}

/// Whether the caller continues if this call reverts: it is in a `try`, or is a low-level call.
pub(super) fn catches_reverts((source, span): (&Source, Span)) -> bool {
    let (before, call) = (source.text.get(..span.start as usize).unwrap_or_default(), span.text(&source.text));
    before.trim_end().ends_with("try")
        || call.starts_with("try ")
        || [".call(", ".call{", ".delegatecall("].iter().any(|it| call.contains(it))
}
