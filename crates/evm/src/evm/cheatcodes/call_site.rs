//! Finds the Solidity expression of a frame's latest call. This works with all instruments off.

use crate::code::{Programs, Stage};
use bellwether_source::compile::{Build, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use revm::interpreter::{interpreter::ExtBytecode, interpreter_types::Jumps};

/// The source range of the call that a frame is making, or has just returned from.
pub(super) fn of(frame: &ExtBytecode, programs: &Programs) -> Option<SourceRange> {
    // The instruction pointer has already moved on by one.
    let (code, pc) = (frame.original_byte_slice(), frame.pc().checked_sub(1)?);
    let mut stages = [Stage::Runtime, Stage::Creation].into_iter();
    let program = stages.find_map(|stage| programs.recognise(code, stage).first().copied())?;
    let element = programs.get(program).element(pc as u32)?;
    Some((element.source?, element.span))
}

/// Whether the caller continues if this call reverts: it is in a `try`, or is a low-level call.
pub(super) fn catches_reverts(build: &Build, site: SourceRange) -> bool {
    let node = build.semantics().around(site);
    let is_try = |node: Tree<'_>| matches!(node.syntax(), Syntax::Try { .. });
    is_try(node) || is_try(node.parent()) || node.as_call().is_some_and(|call| call.is_low_level())
}
