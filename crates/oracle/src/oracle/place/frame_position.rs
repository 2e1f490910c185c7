//! A [`FramePosition`] says which function an EVM frame is in after a path of blocks, and whether the source map is right
//! for those blocks.
//!
//! The optimizer keeps one copy of duplicated code, mapped to one of the originals. A path from another original breaks
//! one of these rules: a jump and its destination belong to one expression or statement, a call lands in the function
//! that it names, and a return lands at the call.

use super::syntax::{Syntax, function_around};
use bellwether_evm::code::{BlockId, Exit, Program};
use bellwether_source::compile::{Build, Jump, NodeKind, SourceRange};
use std::collections::BTreeSet;

/// The position of a frame in the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FramePosition {
    /// The running function, as far as the path shows.
    pub(super) function: RunningFunction,
    /// The jump into merged code, if there was one.
    pub(super) merge: Option<MergeJump>,
}

/// Which function runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RunningFunction {
    /// The external function that the frame entered.
    Outermost,
    /// The internal function with this definition.
    Called(SourceRange),
    /// Not known.
    Unknown,
}

/// A jump into merged code, which maps to another original.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MergeJump {
    /// The last range that is mapped correctly.
    pub(super) from: SourceRange,
    /// The range of the jump's destination.
    pub(super) to: SourceRange,
}

/// One internal call.
#[derive(Debug, Clone, Copy)]
struct InternalCall {
    /// The call site, where the return must land.
    call: Option<SourceRange>,
    position: FramePosition,
}

/// Follows a frame through its blocks.
pub(super) struct Walker<'a> {
    pub(super) build: &'a Build,
    pub(super) program: &'a Program,
    pub(super) syntax: &'a Syntax,
    /// The external functions that the frame may have entered.
    pub(super) selected: &'a [SourceRange],
}

impl Walker<'_> {
    /// The frame's position after these blocks.
    pub(super) fn walk(&self, history: &[BlockId]) -> FramePosition {
        let last = self.levels(history).pop().map(|level| level.position);
        last.unwrap_or(FramePosition { function: RunningFunction::Unknown, merge: None })
    }

    /// The active internal calls after these blocks, the innermost first.
    pub(super) fn calls(&self, history: &[BlockId]) -> Vec<SourceRange> {
        self.levels(history).into_iter().rev().filter_map(|level| level.call).collect()
    }

    fn levels(&self, history: &[BlockId]) -> Vec<InternalCall> {
        // A truncated path shows only the calls made since its start.
        let whole = history.first() == Some(&BlockId(0));
        let function = if whole { RunningFunction::Outermost } else { RunningFunction::Unknown };
        let mut levels = vec![InternalCall { call: None, position: FramePosition { function, merge: None } }];
        for pair in history.windows(2) {
            self.step(&mut levels, pair[0], pair[1]);
        }
        levels
    }

    fn step(&self, levels: &mut Vec<InternalCall>, from: BlockId, to: BlockId) {
        let (exit, entry) = (self.program.block(from), self.program.block(to));
        let jumps = match exit.exit {
            Exit::Jump => true,
            Exit::Branch => self.program.block_behind(from) != Some(to),
            _ => false,
        };
        if !jumps {
            return;
        }
        let kind = self.program.element(exit.last).map_or(Jump::Regular, |element| element.jump);
        let (left, reached) = (self.place(exit.last), self.place(entry.start));
        // The 0.4 releases do not mark the jump from the code that decodes the arguments.
        let calls = levels.len() == 1
            && exit.exit == Exit::Jump
            && [left, reached].into_iter().all(|at| at.is_some_and(|at| self.is_definition(at)));
        match if calls && kind == Jump::Regular { Jump::In } else { kind } {
            Jump::In => {
                let level = self.enter(levels.last(), left, reached);
                levels.push(level);
            }
            Jump::Out => {
                let call = levels.pop().and_then(|level| level.call);
                if levels.is_empty() {
                    let position = FramePosition { function: RunningFunction::Unknown, merge: None };
                    levels.push(InternalCall { call: None, position });
                }
                if let (Some(level), Some(call), Some(reached)) = (levels.last_mut(), call, reached)
                    && call != reached
                {
                    level.position.merge.get_or_insert(MergeJump { from: call, to: reached });
                }
            }
            Jump::Regular => {
                if let (Some(level), Some(left), Some(reached)) = (levels.last_mut(), left, reached) {
                    self.arrive(&mut level.position, left, reached);
                }
            }
        }
    }

    fn enter(
        &self,
        top: Option<&InternalCall>,
        left: Option<SourceRange>,
        reached: Option<SourceRange>,
    ) -> InternalCall {
        let caller =
            top.map_or(FramePosition { function: RunningFunction::Unknown, merge: None }, |level| level.position);
        let level = |position| InternalCall { call: left, position };
        let (Some(left), Some(reached)) = (left, reached) else { return level(caller) };
        if self.is_definition(left) {
            // The jump from the argument decoder to the function body.
            let fits = self.selected.is_empty() || self.syntax.is_among(self.build, reached, self.selected);
            let merge = (!fits).then(|| MergeJump { from: self.selected[0], to: reached });
            return level(FramePosition { function: RunningFunction::Outermost, merge });
        }
        let Some(named) = self.syntax.named(self.build, left) else {
            // A function pointer may lead to any function. Any other target is compiler-generated code, and counts as
            // the caller's.
            let is_definition = self.is_definition(reached);
            let function = if is_definition { RunningFunction::Called(reached) } else { caller.function };
            let merge = caller.merge.filter(|_| !is_definition);
            return level(FramePosition { function, merge });
        };
        let named = if caller.merge.is_some() { self.only_named_by(caller.function, named) } else { Some(named) };
        let Some(named) = named else { return level(FramePosition { function: RunningFunction::Unknown, ..caller }) };
        let fits = self.syntax.stands_for(self.build, reached, named);
        let merge = (!fits).then_some(MergeJump { from: named, to: reached });
        level(FramePosition { function: RunningFunction::Called(if fits { reached } else { named }), merge })
    }

    /// The real callee, where merged code maps to another function's call of `instead`. Known only if the caller calls
    /// nothing else.
    fn only_named_by(&self, caller: RunningFunction, instead: SourceRange) -> Option<SourceRange> {
        let callers = match &caller {
            RunningFunction::Called(range) => std::slice::from_ref(range),
            RunningFunction::Outermost => self.selected,
            RunningFunction::Unknown => return None,
        };
        let mut named = BTreeSet::new();
        for (source, span) in self.syntax.with_modifiers(self.build, callers) {
            let nodes = self.build.source(source).ast.nodes.iter();
            let calls = nodes.filter(|node| node.kind == NodeKind::Call && span.contains(node.span));
            named.extend(calls.filter_map(|call| self.syntax.named(self.build, (source, call.span))));
        }
        // Several calls of one function count as one. That function runs, unless its code is merged too.
        let only = named.pop_first().filter(|_| named.is_empty());
        only.filter(|only| *only == instead || self.syntax.is_alike(self.build, *only, instead))
    }

    fn arrive(&self, position: &mut FramePosition, left: SourceRange, reached: SourceRange) {
        let encloses = |inner: SourceRange| reached.0 == inner.0 && reached.1.contains(inner.1);
        match position.merge {
            None => {
                if !encloses(left) && !self.enters_or_leaves_modifier(left, reached) {
                    position.merge = Some(MergeJump { from: left, to: reached });
                }
            }
            // Merged code ends at a range that encloses the last correctly mapped range.
            Some(MergeJump { from, .. }) => {
                if encloses(from) {
                    position.merge = None;
                }
            }
        }
    }

    /// Modifiers are inlined into the functions that invoke them.
    fn enters_or_leaves_modifier(&self, left: SourceRange, reached: SourceRange) -> bool {
        let is_modifier = |range: SourceRange| {
            self.build.source(range.0).ast.function_at(range.1).is_some_and(|node| node.kind == NodeKind::Modifier)
        };
        function_around(self.build, left) != function_around(self.build, reached)
            && (is_modifier(left) || is_modifier(reached))
    }

    fn is_definition(&self, range: SourceRange) -> bool {
        self.syntax.exact_of(self.build, range, NodeKind::Function).is_some()
    }

    /// The source range of an instruction, unless it is compiler-generated.
    fn place(&self, pc: u32) -> Option<SourceRange> {
        place(self.program, pc)
    }
}

/// The source range of an instruction, unless it is compiler-generated.
pub(super) fn place(program: &Program, pc: u32) -> Option<SourceRange> {
    program.range(pc).filter(|_| program.is_in_source(pc))
}

/// The functions of a program into which the optimizer has merged others.
pub(super) fn shared(build: &Build, program: &Program, syntax: &Syntax) -> BTreeSet<SourceRange> {
    let mut shared = BTreeSet::new();
    for id in program.code_blocks() {
        let block = program.block(id);
        let is_call = program.element(block.last).is_some_and(|element| element.jump == Jump::In);
        let Some(target) = program.jumps_to(block).filter(|_| is_call) else { continue };
        let (Some(left), Some(reached)) = (place(program, block.last), place(program, program.block(target).start))
        else {
            continue;
        };
        if let Some(named) = syntax.named(build, left)
            && !syntax.stands_for(build, reached, named)
        {
            shared.insert(reached);
        }
    }
    shared
}
