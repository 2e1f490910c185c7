//! Maps the sides of a JUMPI to the results of its source condition. The compiler may negate a condition, so the
//! mapping is inferred from the successor blocks.

use super::program::Program;
use bellwether_source::compile::{Build, Decider, Decision, FileSemantics, NodeKind, SourceId, SourceRange};
use std::collections::{BTreeMap, BTreeSet};

/// Codes of `Panic(uint256)`.
const OVERFLOW: u8 = 0x11;
const ALLOCATION: u8 = 0x41;
/// The statements of inline assembly that branch. The AST has no decisions for them.
const YUL_BRANCHES: [&str; 4] = ["if", "switch", "case", "for"];

impl Program {
    /// The pc and source location of each user-written JUMPI, in code order.
    pub fn written_branches(&self) -> impl Iterator<Item = (u32, SourceRange)> {
        self.written_jumps().filter_map(|pc| Some((pc, self.range(pc)?)))
    }

    /// The JUMPIs that count for branch coverage, in order: `if`, loops, `? :`, `&&`, `||`, `try`, `require` and
    /// `assert`. Compiler-generated checks on calls, indices and parameters are excluded, although they have source
    /// ranges too.
    pub fn source_jumps(&self, build: &Build) -> &[u32] {
        self.source_jumps.get_or_init(|| {
            let sources: BTreeSet<SourceId> = self.written_branches().map(|(_, (source, _))| source).collect();
            let mut decisions = BTreeSet::new();
            for (id, source) in sources.into_iter().map(|id| (id, build.source(id))) {
                for Decision { span, condition, .. } in &source.semantics.decisions {
                    decisions.insert((id, *span));
                    // Via-IR may map the jump to its condition. Skip calls and index accesses, whose generated checks
                    // share that range.
                    decisions.extend((!condition.text(&source.text).ends_with([')', ']'])).then_some((id, *condition)));
                }
            }
            let is_through_ir = build.contract(self.contract).is_through_ir();
            let is_written = |(_, (id, span)): &(u32, SourceRange)| {
                let source = build.source(*id);
                let keyword = span.text(&source.text).split([' ', '\t', '\r', '\n', '{']).next().unwrap_or_default();
                // Via-IR may also map the jump to an operand, such as the message constant of a `require`.
                let is_operand = is_through_ir && source.semantics.smallest(*span, |node| node.span == *span).is_none();
                let is_annotation = keyword.starts_with('#');
                decisions.contains(&(*id, *span))
                    || is_operand && !is_annotation
                    || YUL_BRANCHES.contains(&keyword)
                    || source.semantics.nodes.is_empty()
            };
            self.written_branches().filter(is_written).map(|(pc, _)| pc).collect()
        })
    }

    /// The number of covered outcomes and of all outcomes of the source branches at `jumps`. The compiler copies the
    /// branches of modifiers and inlined functions; an outcome counts once, and is covered if any copy took it.
    pub fn covered_outcomes(&self, build: &Build, jumps: &[u32], has_edge: impl Fn(u32, bool) -> bool) -> (u32, u32) {
        let branches = self.branch_copies.get_or_init(|| self.find_copies(build));
        let (mut covered, mut known) = (0, 0);
        for copies in jumps.iter().filter_map(|pc| branches.get(pc)) {
            for outcome in [false, true] {
                known += 1;
                covered += u32::from(copies.iter().any(|(pc, if_true)| has_edge(*pc, outcome == *if_true)));
            }
        }
        (covered, known)
    }

    fn find_copies(&self, build: &Build) -> BTreeMap<u32, Vec<(u32, bool)>> {
        let mut by_range: BTreeMap<SourceRange, Vec<u32>> = BTreeMap::new();
        for (pc, range) in self.source_jumps(build).iter().filter_map(|pc| Some((*pc, self.range(*pc)?))) {
            by_range.entry(range).or_default().push(pc);
        }
        let mut branches = BTreeMap::new();
        for (range, jumps) in by_range {
            let file = &build.source(range.0).semantics;
            // Different branches share the range of a `try` and, with via-IR, that of a constant.
            let are_copies = jumps.len() > 1
                && file.function_at(range.1).is_some_and(|it| it.kind != NodeKind::Getter)
                && file.decision_at(range.1).is_none_or(|it| it.decider != Decider::Call);
            if are_copies {
                let sides: Option<Vec<_>> =
                    jumps.iter().map(|pc| Some((*pc, self.side_if_true(file, *pc, range)?))).collect();
                // Unless each side is certain, the copies are taken to be compiled alike.
                branches.insert(jumps[0], sides.unwrap_or_else(|| jumps.iter().map(|pc| (*pc, false)).collect()));
            } else {
                branches.extend(jumps.into_iter().map(|pc| (pc, vec![(pc, false)])));
            }
        }
        branches
    }

    /// The byte offsets of the JUMPIs with a source range, in order.
    pub fn written_jumps(&self) -> impl Iterator<Item = u32> {
        let find = || self.conditions.branches.keys().copied().filter(|pc| self.is_written_jump(*pc)).collect();
        self.written_jumps.get_or_init(find).iter().copied()
    }

    /// Whether a JUMPI has a source range of its own. Via-IR inlines the compiler's overflow and allocation checks, and gives them
    /// the range of any code nearby, even of a string constant.
    fn is_written_jump(&self, pc: u32) -> bool {
        let is_check = |to| [OVERFLOW, ALLOCATION].iter().any(|code| self.panics_with(self.block(to), *code));
        self.is_in_source(pc) && !self.block_of(pc).and_then(|id| self.jumps_to(self.block(id))).is_some_and(is_check)
    }

    /// The value of the source condition for which the JUMPI at `pc` goes the `taken` way. `None` if uncertain.
    pub fn result_of_side(&self, decision: &Decision, source: SourceId, pc: u32, taken: bool) -> Option<bool> {
        let id = self.block_of(pc)?;
        let behind = if taken { self.jumps_to(self.block(id)) } else { self.block_behind(id) };
        let behind = self.block(behind?);
        decision.leads_to(&self.ranges_in(behind, source), self.fails(behind))
    }

    /// Whether the JUMPI at `pc` is taken when the source condition holds. Defaults to `false`, as in unoptimized code.
    pub fn is_taken_if_true(&self, file: &FileSemantics, pc: u32, range: SourceRange) -> bool {
        self.side_if_true(file, pc, range).unwrap_or(false)
    }

    fn side_if_true(&self, file: &FileSemantics, pc: u32, (source, span): SourceRange) -> Option<bool> {
        let of_side = |taken| self.result_of_side(file.decision_at(span)?, source, pc, taken);
        of_side(true).or_else(|| of_side(false).map(|result| !result))
    }
}
