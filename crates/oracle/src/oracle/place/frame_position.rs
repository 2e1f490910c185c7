//! A [`FramePosition`] says which function an EVM frame is in after a path of blocks, and whether the source map is
//! right for those blocks.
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

impl FramePosition {
    const UNKNOWN: Self = Self { function: RunningFunction::Unknown, merge: None };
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

/// One entry of a frame's stack of internal calls.
#[derive(Debug, Clone, Copy)]
struct InternalCall {
    /// The call site, where the return must land.
    site: Option<SourceRange>,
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
        innermost_position(&self.call_stack(history))
    }

    /// The active internal calls after these blocks, the innermost first.
    pub(super) fn calls(&self, history: &[BlockId]) -> Vec<SourceRange> {
        self.call_stack(history).into_iter().rev().filter_map(|call| call.site).collect()
    }

    /// The stack of internal calls after these blocks, the outermost first. It is never empty.
    fn call_stack(&self, history: &[BlockId]) -> Vec<InternalCall> {
        // A truncated path shows only the calls made since its start.
        let is_complete = history.first() == Some(&BlockId(0));
        let function = if is_complete { RunningFunction::Outermost } else { RunningFunction::Unknown };
        let mut stack = vec![InternalCall { site: None, position: FramePosition { function, merge: None } }];
        for pair in history.windows(2) {
            if takes_jump(self.program, pair[0], pair[1]) {
                self.follow_jump(&mut stack, pair[0], pair[1]);
            }
        }
        stack
    }

    fn follow_jump(&self, stack: &mut Vec<InternalCall>, from: BlockId, to: BlockId) {
        let block = self.program.block(from);
        let origin = place(self.program, block.last);
        let destination = place(self.program, self.program.block(to).start);
        let mut kind = self.program.element(block.last).map_or(Jump::Regular, |element| element.jump);

        // The 0.4 releases do not mark the jump from the code that decodes the arguments.
        let is_unmarked_call = kind == Jump::Regular
            && stack.len() == 1
            && block.exit == Exit::Jump
            && origin.is_some_and(|range| self.is_definition(range))
            && destination.is_some_and(|range| self.is_definition(range));
        if is_unmarked_call {
            kind = Jump::In;
        }

        match kind {
            Jump::In => {
                let caller = innermost_position(stack);
                let position = match (origin, destination) {
                    (Some(site), Some(destination)) => self.position_after_call(caller, site, destination),
                    _ => caller,
                };
                stack.push(InternalCall { site: origin, position });
            }
            Jump::Out => follow_return(stack, destination),
            Jump::Regular => {
                if let (Some(call), Some(origin), Some(destination)) = (stack.last_mut(), origin, destination) {
                    call.position.merge = self.merge_after_jump(call.position.merge, origin, destination);
                }
            }
        }
    }

    /// The position after the call at `site` has jumped to `destination`.
    fn position_after_call(&self, caller: FramePosition, site: SourceRange, destination: SourceRange) -> FramePosition {
        if self.is_definition(site) {
            return self.position_in_external_function(destination);
        }
        let Some(mut callee) = self.syntax.named(self.build, site) else {
            // A function pointer may lead to any function.
            if self.is_definition(destination) {
                return FramePosition { function: RunningFunction::Called(destination), merge: None };
            }
            // Any other target is compiler-generated code, and counts as the caller's.
            return caller;
        };
        // In merged code, the call site may belong to another function, and name that function's callee.
        if caller.merge.is_some() {
            match self.real_callee(caller.function, callee) {
                Some(real_callee) => callee = real_callee,
                None => return FramePosition { function: RunningFunction::Unknown, merge: caller.merge },
            }
        }
        if self.syntax.stands_for(self.build, destination, callee) {
            return FramePosition { function: RunningFunction::Called(destination), merge: None };
        }
        let merge = MergeJump { from: callee, to: destination };
        FramePosition { function: RunningFunction::Called(callee), merge: Some(merge) }
    }

    /// The position after the jump from the argument decoder to the function body.
    fn position_in_external_function(&self, body: SourceRange) -> FramePosition {
        let is_selected = self.selected.is_empty() || self.syntax.is_among(self.build, body, self.selected);
        let merge = if is_selected { None } else { Some(MergeJump { from: self.selected[0], to: body }) };
        FramePosition { function: RunningFunction::Outermost, merge }
    }

    /// The real callee, where merged code maps to another function's call of `mapped_callee`. Known only if the caller
    /// calls nothing else.
    fn real_callee(&self, caller: RunningFunction, mapped_callee: SourceRange) -> Option<SourceRange> {
        let callees = match caller {
            RunningFunction::Called(function) => self.callees_of(&[function]),
            RunningFunction::Outermost => self.callees_of(self.selected),
            RunningFunction::Unknown => return None,
        };
        if callees.len() != 1 {
            return None;
        }
        // That function runs, unless its code is merged too.
        let callee = *callees.first()?;
        let has_same_code = callee == mapped_callee || self.syntax.is_alike(self.build, callee, mapped_callee);
        has_same_code.then_some(callee)
    }

    /// The functions that these functions and their modifiers call by name.
    fn callees_of(&self, functions: &[SourceRange]) -> BTreeSet<SourceRange> {
        let mut callees = BTreeSet::new();
        for (source, span) in self.syntax.with_modifiers(self.build, functions) {
            for node in &self.build.source(source).semantics.nodes {
                if node.kind == NodeKind::Call && span.contains(node.span) {
                    callees.extend(self.syntax.named(self.build, (source, node.span)));
                }
            }
        }
        callees
    }

    /// The jump into merged code that is in effect after a jump that is neither a call nor a return.
    fn merge_after_jump(
        &self,
        current: Option<MergeJump>,
        origin: SourceRange,
        destination: SourceRange,
    ) -> Option<MergeJump> {
        if let Some(merge) = current {
            // Merged code ends at a range that encloses the last correctly mapped range.
            return if encloses(destination, merge.from) { None } else { current };
        }
        if encloses(destination, origin) || self.enters_or_leaves_modifier(origin, destination) {
            return None;
        }
        Some(MergeJump { from: origin, to: destination })
    }

    /// Modifiers are inlined into the functions that invoke them.
    fn enters_or_leaves_modifier(&self, origin: SourceRange, destination: SourceRange) -> bool {
        function_around(self.build, origin) != function_around(self.build, destination)
            && (self.is_in_modifier(origin) || self.is_in_modifier(destination))
    }

    fn is_in_modifier(&self, range: SourceRange) -> bool {
        let (source, span) = range;
        self.build.source(source).semantics.function_at(span).is_some_and(|node| node.kind == NodeKind::Modifier)
    }

    fn is_definition(&self, range: SourceRange) -> bool {
        self.syntax.exact_of(self.build, range, NodeKind::Function).is_some()
    }
}

fn innermost_position(stack: &[InternalCall]) -> FramePosition {
    stack.last().map_or(FramePosition::UNKNOWN, |call| call.position)
}

/// Ends the innermost call. A return that does not land at its call site has entered merged code.
fn follow_return(stack: &mut Vec<InternalCall>, destination: Option<SourceRange>) {
    let site = stack.pop().and_then(|call| call.site);
    if stack.is_empty() {
        // The path does not show the call that this return belongs to.
        stack.push(InternalCall { site: None, position: FramePosition::UNKNOWN });
    }
    if let (Some(caller), Some(site), Some(destination)) = (stack.last_mut(), site, destination)
        && site != destination
    {
        caller.position.merge.get_or_insert(MergeJump { from: site, to: destination });
    }
}

fn encloses(outer: SourceRange, inner: SourceRange) -> bool {
    let (outer_source, outer_span) = outer;
    let (inner_source, inner_span) = inner;
    outer_source == inner_source && outer_span.contains(inner_span)
}

/// Whether control gets from one block to the next by a jump, instead of falling through.
pub(super) fn takes_jump(program: &Program, from: BlockId, to: BlockId) -> bool {
    match program.block(from).exit {
        Exit::Jump => true,
        Exit::Branch => program.block_behind(from) != Some(to),
        _ => false,
    }
}

/// The source range of an instruction, unless it is compiler-generated.
pub(super) fn place(program: &Program, pc: u32) -> Option<SourceRange> {
    if program.is_in_source(pc) { program.range(pc) } else { None }
}

/// The functions of a program into which the optimizer has merged others: a call that names another function lands in
/// them.
pub(super) fn shared(build: &Build, program: &Program, syntax: &Syntax) -> BTreeSet<SourceRange> {
    let mut shared = BTreeSet::new();
    for id in program.code_blocks() {
        let block = program.block(id);
        let is_call = program.element(block.last).is_some_and(|element| element.jump == Jump::In);
        if !is_call {
            continue;
        }
        let Some(target) = program.jumps_to(block) else { continue };
        let Some(site) = place(program, block.last) else { continue };
        let Some(destination) = place(program, program.block(target).start) else { continue };
        let Some(callee) = syntax.named(build, site) else { continue };
        if !syntax.stands_for(build, destination, callee) {
            shared.insert(destination);
        }
    }
    shared
}
