//! Locations in code that the optimizer has merged. The optimizer keeps one copy of identical functions or tails, and
//! the source map names only one of the originals. [`MergedCode`] finds the original that ran.
//!
//! The `PUSH` of a jump destination keeps its own range when the destination is replaced, so the backtrace shows where
//! the path entered merged code. Via-IR also merges and inlines functions without a trace; there the call graph rules
//! out unreachable functions. Identical inlined functions behind one entry point are not distinguished.

use super::{
    backtrace::{BacktraceStep, backtrace},
    syntax::function_around,
};
use crate::proof::Place;
use bellwether_evm::{
    code::{BlockId, Program, ProgramId, Programs, Stage},
    evm::BlockVisit,
};
use bellwether_source::compile::{Build, ContractView, Node, NodeKind, SourceRange, Span};
use bellwether_syntax::Tree;
use revm::bytecode::opcode;
use std::{
    cell::OnceCell,
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::OnceLock,
};

/// The maximum number of cached results. Heuristic.
const MAX_KNOWN: usize = 4096;

/// An expression of a known kind, or else any range in a function.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Located {
    pub(crate) range: SourceRange,
    pub(crate) kind: Option<NodeKind>,
}

impl Located {
    /// The Solidity arithmetic expression at exactly this location, if any.
    pub(in crate::oracle) fn of_arithmetic(build: &Build, Place { source, span, .. }: Place) -> Option<Self> {
        let node = build
            .source(source)
            .semantics
            .nodes
            .iter()
            .find(|node| node.span == span && node.kind == NodeKind::Arithmetic)?;
        Some(Self { range: (source, span), kind: Some(node.kind) })
    }
}

/// The execution path of a frame, up to some basic block.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Path<'a> {
    pub(crate) build: &'a Build,
    pub(crate) programs: &'a Programs,
    /// All blocks that the transaction entered.
    pub(crate) visited: &'a [BlockVisit],
    pub(crate) program: ProgramId,
    pub(crate) selector: Option<[u8; 4]>,
    /// The latest blocks, in order.
    pub(crate) blocks: &'a [BlockId],
}

impl Path<'_> {
    fn steps(&self) -> Vec<BacktraceStep> {
        let visited = self.visited.iter().filter(|visit| visit.program == self.program);
        backtrace(self.programs.get(self.program), self.blocks, visited.map(|visit| visit.block))
    }
}

/// An internal call in progress.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ActiveCall {
    pub(crate) site: Located,
    /// The definition whose code the call runs.
    pub(crate) callee: SourceRange,
}

type Key = (ProgramId, Option<[u8; 4]>, Located, Vec<BacktraceStep>);

/// Resolves the locations of one build.
#[derive(Debug, Default)]
pub(crate) struct MergedCode {
    /// The ranges that have code in each program.
    compiled: BTreeMap<ProgramId, OnceLock<BTreeSet<SourceRange>>>,
    known: BTreeMap<Key, Located>,
}

impl MergedCode {
    /// The expression that actually ran, given that the source map shows `mapped` in the last block of `path`. Returns
    /// the whole function if several of its expressions fit.
    pub(crate) fn original(&mut self, path: &Path<'_>, mapped: Located) -> Located {
        if !path.build.contract(path.programs.get(path.program).contract).is_optimized() {
            return mapped;
        }
        let mut steps = path.steps();
        // Loop iterations repeat the same steps.
        steps.dedup();
        let key = (path.program, path.selector, mapped, steps);
        if let Some(known) = self.known.get(&key) {
            return *known;
        }
        let original = self.resolver(path).resolve(mapped, &key.3);
        if self.known.len() >= MAX_KNOWN {
            self.known.clear();
        }
        self.known.insert(key, original);
        original
    }

    /// The internal calls in progress at the end of `path`, the innermost first. Inlined calls are missing.
    pub(crate) fn active_calls(&mut self, path: &Path<'_>) -> Vec<ActiveCall> {
        let (steps, resolver) = (path.steps(), self.resolver(path));
        let call = |(index, step): (usize, &BacktraceStep)| {
            let BacktraceStep::Call { site, callee } = *step else { return None };
            let site = resolver.call_of(site, callee)?;
            let site = resolver.resolve(Located { range: site, kind: Some(NodeKind::Call) }, &steps[index + 1..]);
            Some(ActiveCall { site, callee })
        };
        steps.iter().enumerate().filter_map(call).collect()
    }

    fn resolver<'a>(&'a mut self, path: &Path<'a>) -> Resolver<'a> {
        let program: &Program = path.programs.get(path.program);
        let selector = path.selector.filter(|_| program.stage == Stage::Runtime);
        let compiled = self.compiled.entry(path.program).or_default();
        Resolver { build: path.build, program, selector, compiled, view: OnceCell::new() }
    }
}

struct Resolver<'a> {
    build: &'a Build,
    program: &'a Program,
    selector: Option<[u8; 4]>,
    /// This and the view are built lazily, since most paths never enter merged code.
    compiled: &'a OnceLock<BTreeSet<SourceRange>>,
    view: OnceCell<ContractView<'a>>,
}

impl<'a> Resolver<'a> {
    fn resolve(&self, mapped: Located, steps: &[BacktraceStep]) -> Located {
        if !self.build.contract(self.program.contract).is_optimized() {
            return mapped;
        }
        let found = self.follow(mapped, steps);
        match function_around(self.build, found.range) {
            Some(function) if found != mapped && found.kind.is_none() => Located { range: function, kind: None },
            _ => found,
        }
    }

    /// Undoes the merges in the running function, then checks that it is the function that was called.
    fn follow(&self, mut at: Located, steps: &[BacktraceStep]) -> Located {
        for (index, step) in steps.iter().enumerate() {
            match *step {
                BacktraceStep::Jump { pushed, reached, is_return } => {
                    at = self.before_jump(at, pushed, reached, is_return);
                }
                BacktraceStep::Call { site, callee } => {
                    let Some(site) = self.call_of(site, callee) else { continue };
                    let site = self.follow(Located { range: site, kind: Some(NodeKind::Call) }, &steps[index + 1..]);
                    let Some(call) = site.kind.and_then(|_| self.view().semantics.at(site.range).as_call()) else {
                        return self.within(at, &Vec::from_iter(function_around(self.build, site.range)));
                    };
                    let callees =
                        Vec::from_iter(self.view().targets(call.function()).into_iter().filter_map(Tree::range));
                    if function_around(self.build, at.range).is_some_and(|running| callees.contains(&running)) {
                        return at;
                    }
                    // A whole function can equal the tail of another one.
                    if let [only] = callees[..] {
                        at = self.before_jump(at, only, callee, false);
                    }
                    return self.within(at, &callees);
                }
            }
        }
        let is_in_other_function = self.function(at.range).is_some_and(|function| function.selector != self.selector);
        let Some(selector) = self.selector.filter(|_| is_in_other_function) else { return at };
        let mut selected = self.view().selected(selector);
        selected.retain(|definition| self.node(*definition, NodeKind::Function).is_some());
        self.within(at, &selected)
    }

    /// The call in the source that a jump into a function belongs to. `None` for an operator or a helper of the compiler.
    fn call_of(&self, site: SourceRange, callee: SourceRange) -> Option<SourceRange> {
        let exact = self.node(site, NodeKind::Call);
        if !self.build.contract(self.program.contract).is_through_ir() {
            return exact.filter(|_| !encloses(site, callee)).map(|_| site);
        }
        // Via-IR can give the jump the range of the last argument.
        let name = &self.node(callee, NodeKind::Function)?.name;
        let semantics = &self.build.source(site.0).semantics;
        let named = semantics.smallest(site.1, |node| node.kind == NodeKind::Call && node.name == *name);
        named.or(exact).map(|node| (site.0, node.span))
    }

    /// The counterpart of `at` in the original code, whose jump to `pushed` the optimizer redirected to `reached`.
    fn before_jump(&self, at: Located, pushed: SourceRange, reached: SourceRange, is_return: bool) -> Located {
        let [own, shared, running] = [pushed, reached, at.range].map(|range| function_around(self.build, range));
        // A modifier's code is part of each function that invokes it.
        let is_modifier = |range| self.function(range).is_some_and(|it| it.kind == NodeKind::Modifier);
        let crosses_modifier = own != shared && (is_modifier(pushed) || is_modifier(reached));
        // Via-IR gives most jumps the range of some nearby code. Only a return address has a reliable range.
        let via_ir = self.build.contract(self.program.contract).is_through_ir();
        let is_reliable = !via_ir || is_return && self.nodes(pushed).any(|node| node.span == pushed.1);
        // `break`, `continue` and `return` jump to a range around their own.
        if own.is_none() || shared != running || encloses(reached, pushed) || crosses_modifier || !is_reliable {
            return at;
        }
        match at.kind.and_then(|kind| self.twin(at.range, kind, pushed, reached, own == shared || via_ir)) {
            Some(range) => Located { range, ..at },
            None if own == shared || via_ir => at,
            None => Located { range: pushed, kind: None },
        }
    }

    /// The expression that relates to `pushed` as `at` relates to `reached`. If it `must_be_merged`, it has no code of its own.
    fn twin(
        &self,
        at: SourceRange,
        kind: NodeKind,
        pushed: SourceRange,
        reached: SourceRange,
        must_be_merged: bool,
    ) -> Option<SourceRange> {
        if at == reached {
            // The compiler's helpers return to the middle of an expression.
            return self.node(pushed, kind).map(|_| pushed);
        }
        let [own, shared] = [pushed, reached].map(|anchor| self.continuations(anchor, kind));
        // Each candidate, with whether both continuations have equal length. The code after a `return` may differ.
        let mut twins: Vec<(SourceRange, bool)> = Vec::new();
        for shared in &shared {
            let Some(index) = shared.iter().position(|it| *it == at) else { continue };
            twins.extend(own.iter().filter_map(|own| Some((*own.get(index)?, own.len() == shared.len()))));
        }
        // Adjacent destinations are merged too, such as the ends of nested statements.
        if twins.iter().any(|(twin, _)| *twin == at) {
            return Some(at);
        }
        let choose = |is_it: &dyn Fn(SourceRange, bool) -> bool| {
            let chosen: BTreeSet<SourceRange> =
                twins.iter().filter(|twin| is_it(twin.0, twin.1)).map(|twin| twin.0).collect();
            only(chosen.iter())
        };
        let is_merged = |twin| !self.has_code(twin);
        let merged =
            choose(&|twin, is_equal| is_equal && is_merged(twin)).or_else(|| choose(&|twin, _| is_merged(twin)));
        if merged.is_some() || must_be_merged {
            return merged;
        }
        choose(&|_, is_equal| is_equal).or_else(|| {
            // An earlier expression runs later in a loop, or as the left operand.
            let [own, shared] = [pushed, reached]
                .map(|range| self.expressions(function_around(self.build, range).unwrap_or(range), kind));
            own.get(shared.iter().position(|it| *it == at)?).copied().filter(|_| own.len() == shared.len())
        })
    }

    /// The expressions of one kind that may follow a jump destination with the range `anchor`. The destination is the
    /// start of a function, loop or `else`, or the end of a statement or expression. If that is ambiguous, returns one
    /// list per possibility.
    fn continuations(&self, anchor: SourceRange, kind: NodeKind) -> Vec<Vec<SourceRange>> {
        let function = function_around(self.build, anchor).unwrap_or(anchor);
        let mut all = self.expressions(function, kind);
        if function == anchor {
            return vec![all];
        }
        let file = self.build.source(anchor.0);
        for (then, otherwise) in
            file.semantics.decisions.iter().filter_map(|decision| decision.when_true.zip(decision.when_false))
        {
            if then.contains(anchor.1) {
                all.retain(|(_, span)| !otherwise.contains(*span));
            }
        }
        let decision = file.semantics.decisions.iter().find(|decision| decision.span == anchor.1);
        let is_loop = self.view().semantics.at(anchor).is_loop();
        let part = if is_loop { Some(anchor.1) } else { decision.and_then(|decision| decision.when_false) };
        let is_later = |span: Span| span.end >= anchor.1.end && !anchor.1.contains(span);
        let from = |part: Option<Span>| {
            let follows = |(_, span): &SourceRange| is_later(*span) || part.is_some_and(|part| part.contains(*span));
            all.iter().copied().filter(follows).collect()
        };
        std::iter::once(None).chain(part.map(Some)).map(from).collect()
    }

    /// Returns `at` if it is reachable from `roots`, or else its counterpart in the reachable code.
    fn within(&self, at: Located, roots: &[SourceRange]) -> Located {
        let is_code = self.function(at.range).is_some_and(|it| it.kind != NodeKind::Getter);
        let (Some(shared), Some(root), true) = (function_around(self.build, at.range), roots.first(), is_code) else {
            return at;
        };
        let (view, vague) = (self.view(), Located { range: *root, kind: None });
        let functions = view.reachable(roots.iter().map(|root| view.semantics.at(*root)));
        let reachable = Vec::from_iter(functions.iter().filter_map(|function| function.range()));
        if reachable.contains(&shared) || view.takes_pointer_to(view.semantics.at(shared), &functions) {
            return at;
        }
        let Some(kind) = at.kind else { return vague };
        let Some(from_end) = self.expressions(shared, kind).iter().rev().position(|expression| *expression == at.range)
        else {
            return vague;
        };
        let counterpart = |function: &SourceRange| self.expressions(*function, kind).into_iter().rev().nth(from_end);
        let shape = |function: SourceRange| {
            Vec::from_iter(self.nodes(function).filter(|node| node.span != function.1).map(|node| node.kind))
        };
        let shared_shape = shape(shared);
        let alike: Vec<SourceRange> =
            reachable.iter().filter(|it| shape(**it) == shared_shape).filter_map(counterpart).collect();
        // An original that was merged away has no instructions of its own.
        let is_merged = |range: &SourceRange| !self.has_code(*range);
        let all: Vec<SourceRange> = reachable.iter().flat_map(|it| self.expressions(*it, kind)).collect();
        let original = only(all.iter())
            .or_else(|| only(alike.iter().filter(|it| is_merged(it))))
            .or_else(|| only(all.iter().filter(|it| is_merged(it))))
            .or_else(|| counterpart(root).filter(is_merged))
            .or_else(|| only(alike.iter()));
        original.map_or(vague, |range| Located { range, ..at })
    }

    /// The expressions of one kind in a range, in the order in which they end.
    fn expressions(&self, range: SourceRange, kind: NodeKind) -> Vec<SourceRange> {
        let mut found =
            Vec::from_iter(self.nodes(range).filter(|node| node.kind == kind).map(|node| (range.0, node.span)));
        found.sort_by_key(|(_, span)| (span.end, Reverse(span.start)));
        found
    }

    fn nodes(&self, (source, span): SourceRange) -> impl Iterator<Item = &'a Node> + use<'a> {
        self.build.source(source).semantics.nodes.iter().filter(move |node| span.contains(node.span))
    }

    fn node(&self, range: SourceRange, kind: NodeKind) -> Option<&'a Node> {
        self.nodes(range).find(|node| node.span == range.1 && node.kind == kind)
    }

    fn function(&self, (source, span): SourceRange) -> Option<&'a Node> {
        self.build.source(source).semantics.function_at(span)
    }

    /// Whether an instruction maps to exactly this range. A `PUSH` or `JUMPDEST` can outlive its code, and does not count.
    fn has_code(&self, range: SourceRange) -> bool {
        let compiled = self.compiled.get_or_init(|| {
            let instructions = self.program.instructions.iter();
            let code = instructions
                .filter(|instruction| !matches!(instruction.opcode, opcode::JUMPDEST | opcode::PUSH0..=opcode::PUSH32));
            code.filter_map(|instruction| self.program.range(instruction.pc)).collect()
        });
        compiled.contains(&range)
    }

    fn view(&self) -> &ContractView<'a> {
        self.view.get_or_init(|| self.build.semantics().view(self.build.contract(self.program.contract)))
    }
}

fn encloses(outer: SourceRange, inner: SourceRange) -> bool {
    outer.0 == inner.0 && outer.1.contains(inner.1)
}

fn only<'a>(mut ranges: impl Iterator<Item = &'a SourceRange>) -> Option<SourceRange> {
    ranges.next().copied().filter(|_| ranges.next().is_none())
}
