//! [`Edits`] are the functions whose source differs between two builds. Comments, spacing and order do not count.

use bellwether_evm::code::Program;
use bellwether_source::compile::{Build, Contract, Node, NodeKind, Source, SourceId, SourceRange, Span, wrapped_file};
use bellwether_syntax::tokens::{find_word, without_comments};
use imara_diff::{Algorithm, Diff, InternedInput};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
    path::PathBuf,
    sync::Arc,
};

/// The index of an edit.
pub(super) type EditId = usize;

/// An edited function or modifier, or the other declarations of a contract or file.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Edit {
    /// The edited file in the current build.
    pub source: Arc<Source>,
    /// The enclosing contract; empty at file level.
    pub contract: String,
    /// The name of the function; empty for other declarations.
    pub function: String,
    /// The code on the definition's first line.
    pub head: Span,
    /// The code on the first changed line, or on the line that follows a deletion.
    pub changed: Span,
    pub(super) place: SourceRange,
    /// The changed lines, 1-based.
    pub(super) lines: Vec<u32>,
    /// The lines of the baseline that were changed or removed.
    pub(super) removed: Vec<u32>,
    /// The definition in the baseline.
    pub(super) before: Option<SourceRange>,
}

impl Edit {
    /// `Contract.function`.
    pub fn name(&self) -> String {
        match (self.contract.as_str(), self.function.as_str()) {
            ("", "") => self.source.name.clone(),
            ("", name) | (name, "") => name.to_owned(),
            (contract, function) => format!("{contract}.{function}"),
        }
    }

    /// The definition of the edited function; `None` for other declarations.
    pub fn definition(&self) -> Option<SourceRange> {
        (!self.function.is_empty()).then_some(self.place)
    }

    /// The first changed line, 1-based.
    pub fn line(&self) -> u32 {
        self.source.lines.line(self.changed.start)
    }

    /// The lines of the edited function, or of the contract or file whose declarations are edited.
    pub fn extent(&self) -> RangeInclusive<u32> {
        self.source.lines.line(self.place.1.start)..=self.source.lines.line(self.place.1.end)
    }

    /// Whether another version of its file has the same code for it.
    pub fn is_same_in(&self, text: &str) -> bool {
        let code = without_comments(text);
        let parts = match self.function.is_empty() {
            true => declaration_parts(&self.source, &self.contract, self.place.1),
            false => vec![self.place.1.text(&self.source.text)],
        };
        parts.into_iter().all(|part| code.contains(&without_comments(part)))
    }

    /// Whether a line that it adds or removes has one of these identifiers.
    pub(super) fn changes_line_with(&self, identifiers: &[&str], before: &Build) -> bool {
        let has_identifier = |source: &Source, lines: &[u32]| {
            let mut code = lines.iter().filter_map(|line| source.code_on(*line)).map(|span| span.text(&source.text));
            code.any(|code| identifiers.iter().any(|identifier| find_word(code, identifier).is_some()))
        };
        has_identifier(&self.source, &self.lines)
            || self.before.is_some_and(|(source, _)| has_identifier(before.source(source), &self.removed))
    }

    /// Stands for the unknown edits of a file that does not compile in the baseline.
    pub(super) fn of_file(id: SourceId, source: &Arc<Source>) -> Self {
        let span = scopes(source).next().map(|(_, span)| span).unwrap_or_default();
        let head = source.code_on(source.lines.line(span.start)).unwrap_or(span);
        let (contract, function, lines, removed) = Default::default();
        Self {
            source: source.clone(),
            contract,
            function,
            head,
            changed: head,
            place: (id, span),
            lines,
            removed,
            before: None,
        }
    }

    /// Whether the edit can affect calls that run none of its code, as an edited constant or constructor can.
    pub(super) fn is_global(&self) -> bool {
        matches!(self.function.as_str(), "" | "constructor")
    }
}

/// The edits between two builds.
#[derive(Debug)]
pub(super) struct Edits {
    pub(super) list: Vec<Edit>,
    /// The baseline's file for each current one.
    pub(super) files: BTreeMap<SourceId, SourceId>,
}

impl Edits {
    pub(super) fn between(before: &Build, after: &Build) -> Self {
        let (mut list, mut files) = (Vec::new(), BTreeMap::new());
        for (id, source) in (0..).map(SourceId).zip(&after.sources) {
            let Some(old_id) = before.source_at(&source.path).or_else(|| renamed(before, after, source)) else {
                continue;
            };
            let old = before.source(old_id);
            if before.failed.contains(&old.name) {
                continue;
            }
            if old.text == source.text || !source.is_test {
                files.insert(id, old_id);
            }
            if old.text != source.text && wrapped_file(&source.name) == source.name {
                let edits = in_file((old_id, old), (id, source)).into_iter();
                list.extend(edits.filter(|edit| !source.foreign || !source.is_test && is_used(after, edit)));
            }
        }
        Self { list, files }
    }
}

/// Whether an edit in a dependency is compiled into the project's own contracts.
fn is_used(build: &Build, Edit { place: (source, span), .. }: &Edit) -> bool {
    let own = build
        .contracts
        .iter()
        .filter(|contract| !build.source(contract.source).foreign && !build.source(contract.source).is_test);
    let mut elements = own.flat_map(|contract| contract.runtime.map.elements().chain(contract.creation.map.elements()));
    elements.any(|element| element.source == Some(*source) && span.contains(element.span))
}

/// The files whose contracts may contain edited code. A baseline needs them, besides the `edited` files, for a
/// comparison with `build`.
pub fn files_with_edited_code(build: &Build, edited: &BTreeSet<SourceId>) -> BTreeSet<SourceId> {
    let dependents: Vec<Vec<bool>> = edited.iter().map(|id| build.dependents_of(*id)).collect();
    let is_affected = |contract: &&Arc<Contract>| {
        let imports = dependents.iter().any(|of| of[contract.source.0 as usize]);
        imports && (!build.source(contract.source).foreign || has_code_of(contract, edited))
    };
    build.contracts.iter().filter(is_affected).map(|contract| contract.source).collect()
}

/// The fuzzing targets for a comparison: the contracts that import an edit, as `FILE:NAME`, and the changed lines.
pub fn focus_on_edits(before: &Build, after: &Build) -> (Vec<String>, Vec<(PathBuf, usize)>) {
    let edits = Edits::between(before, after).list;
    let dependents: Vec<Vec<bool>> = edits.iter().map(|edit| after.dependents_of(edit.place.0)).collect();
    let contracts =
        after.contracts.iter().filter(|contract| dependents.iter().any(|of| of[contract.source.0 as usize]));
    let lines = edits.iter().flat_map(|edit| edit.lines.iter().map(|line| (edit.source.path.clone(), *line as usize)));
    (
        contracts
            .map(|contract| format!("{}:{}", wrapped_file(&after.source(contract.source).name), contract.name))
            .collect(),
        lines.collect(),
    )
}

pub(super) fn has_code_of(contract: &Contract, files: &BTreeSet<SourceId>) -> bool {
    let mut elements = contract.runtime.map.elements().chain(contract.creation.map.elements());
    elements.any(|element| element.source.is_some_and(|source| files.contains(&source)))
}

/// Whether an instruction comes from a definition.
pub(super) fn is_in(program: &Program, pc: u32, (source, span): SourceRange) -> bool {
    program.range(pc).is_some_and(|(of, inner)| of == source && span.contains(inner))
}

/// The removed file that declared one of this file's contracts.
fn renamed(before: &Build, after: &Build, source: &Source) -> Option<SourceId> {
    let is_it = |old: &Arc<Source>| {
        let mut contracts = old.semantics.declarations.contracts.iter();
        contracts.any(|old| source.semantics.contract(&old.name).is_some_and(|new| new.kind == old.kind))
            && after.source_at(&old.path).is_none()
    };
    before.sources.iter().position(is_it).map(|at| SourceId(at as u32))
}

fn functions(source: &Source) -> impl Iterator<Item = (&str, &Node)> {
    let nodes = source.semantics.callables();
    nodes.map(|node| (source.semantics.contract_name_at(node.span), node))
}

fn in_file((old_id, old): (SourceId, &Source), (id, source): (SourceId, &Arc<Source>)) -> Vec<Edit> {
    let code = |source: &Source, span: Span| without_comments(span.text(&source.text));
    let edit = |contract: &str, function: &str, span: Span, before: Option<Span>| {
        let first = source.lines.line(span.start);
        let lines = changed_lines(before.map_or("", |span| span.text(&old.text)), span.text(&source.text), first);
        let head = source.code_on(first).unwrap_or(span);
        Edit {
            source: source.clone(),
            contract: contract.to_owned(),
            function: function.to_owned(),
            head,
            changed: lines.iter().find_map(|line| source.code_on(*line)).unwrap_or(head),
            place: (id, span),
            lines: if function.is_empty() { Vec::new() } else { lines },
            removed: before.map_or_else(Vec::new, |it| {
                removed_lines(it.text(&old.text), span.text(&source.text), old.lines.line(it.start))
            }),
            before: before.map(|span| (old_id, span)),
        }
    };
    let now = |contract| current_name(contract, old, source);
    let mut left: Vec<_> = functions(old).map(|(contract, node)| (now(contract), node, code(old, node.span))).collect();
    let mut changed: Vec<_> = functions(source).collect();
    changed.retain(|(contract, node)| {
        let code = code(source, node.span);
        left.iter().position(|(of, _, old)| of == contract && *old == code).map(|at| left.remove(at)).is_none()
    });
    let mut edits = Vec::new();
    for (contract, node) in changed {
        let at = left.iter().position(|(of, old, _)| *of == contract && old.name == node.name);
        let name = if node.name.is_empty() || node.name == contract { "constructor" } else { &node.name };
        edits.push(edit(contract, name, node.span, at.map(|at| left.remove(at).1.span)));
    }
    for (name, span) in scopes(source) {
        let before = scopes(old).find(|(old, _)| *old == name).map(|(_, span)| span);
        let lost_function = left.iter().any(|(of, ..)| *of == name);
        if before
            .is_some_and(|before| lost_function || declarations(old, name, before) != declarations(source, name, span))
        {
            edits.push(edit(name, "", span, before));
        }
    }
    edits
}

/// The current name of a contract in the old file. If exactly one contract was removed and one added, that counts as a
/// rename.
fn current_name<'a>(name: &'a str, old: &'a Source, new: &'a Source) -> &'a str {
    let [old, new] = [old, new].map(|source| BTreeSet::from_iter(scopes(source).map(|(name, _)| name)));
    match (&Vec::from_iter(&old - &new)[..], &Vec::from_iter(&new - &old)[..]) {
        ([gone], [added]) if *gone == name => added,
        _ => name,
    }
}

/// The contracts of a file, followed by the file scope with an empty name.
fn scopes(source: &Source) -> impl Iterator<Item = (&str, Span)> {
    let contracts = source.semantics.nodes_of(NodeKind::Contract);
    contracts.map(|node| (node.name.as_str(), node.span)).chain([("", Span::new(0, source.text.len() as u32))])
}

/// The code of a scope without its functions and contracts.
fn declarations(source: &Source, name: &str, scope: Span) -> String {
    without_comments(&declaration_parts(source, name, scope).concat())
}

/// The texts between the functions and contracts of a scope.
fn declaration_parts<'a>(source: &'a Source, name: &str, scope: Span) -> Vec<&'a str> {
    let contracts = scopes(source).filter(|(inner, _)| name.is_empty() && !inner.is_empty()).map(|(_, span)| span);
    let inner = functions(source).filter(|(of, _)| *of == name).map(|(_, node)| node.span).chain(contracts);
    let mut parts = Vec::new();
    let mut at = scope.start;
    for span in inner.collect::<BTreeSet<Span>>().into_iter().chain([Span::new(scope.end, scope.end)]) {
        parts.push(source.text.get(at as usize..span.start as usize).unwrap_or_default());
        at = span.end;
    }
    parts
}

/// The lines of `after` that are new or follow a deletion. Its first line has the number `first`.
fn changed_lines(before: &str, after: &str, first: u32) -> Vec<u32> {
    let [before, after] = [before, after].map(code_lines);
    let is_code: Vec<bool> = after.lines().map(|line| !line.is_empty()).collect();
    let diff = Diff::compute(Algorithm::Histogram, &InternedInput::new(&*before, &*after));
    let lines = diff.hunks().flat_map(|hunk| hunk.after.start..hunk.after.end.max(hunk.after.start + 1));
    let lines = lines.filter_map(|line| (line as usize..is_code.len()).find(|at| is_code[*at]));
    lines.map(|line| first + line as u32).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The lines of `before` that `after` lacks. Its first line has the number `first`.
fn removed_lines(before: &str, after: &str, first: u32) -> Vec<u32> {
    let [before, after] = [before, after].map(code_lines);
    let diff = Diff::compute(Algorithm::Histogram, &InternedInput::new(&*before, &*after));
    diff.hunks().flat_map(|hunk| hunk.before).map(|line| first + line).collect()
}

fn code_lines(text: &str) -> String {
    bellwether_syntax::LineIndex::split(text).map(without_comments).collect::<Vec<_>>().join("\n")
}
