//! Mechanical edits of production code: the [`Mutant`]s of `bellwether mutate`, and refactorings, which must not change behaviour.

use crate::sites::{Site, sites};
use bellwether_mutate::{MutantKind, mutants_of, production_sources};
use bellwether_source::{
    compile::{Build, NodeKind, Source, Span},
    project::Project,
};
use rand::{SeedableRng, seq::SliceRandom};
use std::collections::BTreeMap;

const PRESERVING: [&str; 4] = ["rename", "extract a function", "cache a read", "reorder"];

/// One edit of one file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Mutant {
    pub(crate) kind: &'static str,
    pub(crate) file: String,
    /// From 1.
    pub(crate) line: u32,
    span: Span,
    replacement: String,
}

impl Mutant {
    fn new(kind: &'static str, source: &Source, span: Span, replacement: String) -> Self {
        Self { kind, file: source.name.clone(), line: source.lines.line(span.start), span, replacement }
    }

    pub(crate) fn preserves(&self) -> bool {
        PRESERVING.contains(&self.kind)
    }

    pub(crate) fn apply(&self, text: &str) -> String {
        [&text[..self.span.start as usize], &self.replacement, &text[self.span.end as usize..]].concat()
    }

    /// Like `apply`, but no later line moves up.
    pub(crate) fn apply_keeping_lines(&self, text: &str) -> String {
        let lost = self.span.text(text).matches('\n').count().saturating_sub(self.replacement.matches('\n').count());
        Self { replacement: self.replacement.clone() + &"\n".repeat(lost), ..self.clone() }.apply(text)
    }

    /// The line that stands for it. For a deleted statement, that is the next line with code.
    pub(crate) fn shown_line(&self, text: &str) -> usize {
        let edited = self.apply_keeping_lines(text);
        let mut from_own_line = edited.lines().zip(1..).skip(self.line as usize - 1);
        from_own_line.find(|(line, _)| !line.trim().is_empty()).map_or(self.line as usize, |(_, number)| number)
    }

    /// Identifies it within a project.
    pub(crate) fn label(&self, text: &str) -> String {
        let edit = if self.preserves() {
            String::new()
        } else {
            format!(": `{}` → `{}`", self.span.text(text), self.replacement)
        };
        format!("{}:{} {}{edit}", self.file, self.line, self.kind)
    }
}

/// All edits in a seeded order, in which the kinds take turns. Some do not compile.
pub(crate) fn mutants(project: &Project, build: &Build, seed: u64) -> Vec<Mutant> {
    let source = |site: &Site| build.sources.iter().find(|source| source.name == site.file);
    let refactorings = sites(project, build).into_iter().filter_map(|site| refactorings(source(&site)?, &site));
    shuffled(of_kinds(project, build, |_| true).into_iter().chain(refactorings.flatten()).collect(), seed)
}

/// The likely security slips, in the same kind of order.
pub(crate) fn slips(project: &Project, build: &Build, seed: u64) -> Vec<Mutant> {
    shuffled(of_kinds(project, build, MutantKind::is_security_slip), seed)
}

fn of_kinds(project: &Project, build: &Build, is_wanted: fn(MutantKind) -> bool) -> Vec<Mutant> {
    let all = production_sources(project, build).into_iter().filter_map(|source| mutants_of(project, source));
    let wanted = all.flatten().filter(|it| is_wanted(it.kind));
    wanted.map(|it| Mutant::new(it.kind.name(), &it.source, it.span, it.padded_replacement())).collect()
}

fn shuffled(mut all: Vec<Mutant>, seed: u64) -> Vec<Mutant> {
    all.sort();
    all.dedup();
    all.shuffle(&mut rand_chacha::ChaCha8Rng::seed_from_u64(seed));
    let mut turns = BTreeMap::<&str, usize>::new();
    all.sort_by_cached_key(|mutant| *turns.entry(mutant.kind).and_modify(|turn| *turn += 1).or_default());
    all
}

fn refactorings(source: &Source, site: &Site) -> Option<Vec<Mutant>> {
    let line = source.code_on(site.line as u32 + 1)?;
    let code = line.text(&source.text).split("//").next()?.trim_end();
    let line = Span::new(line.start, line.start + code.len() as u32);
    let (function, contract) = (source.semantics.function_at(line)?.span, source.semantics.contract_at(line)?);
    let mut edits = Vec::new();
    let mut add = |kind, span, replacement| edits.push(Mutant::new(kind, source, span, replacement));
    let nodes = |kind, within: Span| {
        source.semantics.nodes.iter().filter(move |it| it.kind == kind && within.contains(it.span))
    };
    // Revert strings are left alone.
    let head = code.split(['"', '\'']).next()?;

    let (body, text) = (function.text(&source.text), |start, end| Span::new(start, end).text(&source.text));
    if let Some(parameter) = &site.parameter {
        // From the end of the previous function, so that `@param` is renamed too.
        let start = text(0, function.start).rfind(['}', ';']).unwrap_or(0) as u32;
        add(
            "rename",
            Span::new(start, function.end),
            renamed(text(start, function.end), parameter, "renamedParameter"),
        );
    }
    if let Some((condition, message)) = code.strip_prefix("require(").and_then(|rest| rest.rsplit_once(", ")) {
        let extracted = format!("function extractedCheck(bool holds) private pure {{ require(holds, {message} }}");
        let rest = text(line.end, function.end);
        add(
            "extract a function",
            Span::new(line.start, function.end),
            format!("extractedCheck({condition});{rest}\n{extracted}"),
        );
    }
    let declared = source
        .semantics
        .declarations
        .contracts
        .iter()
        .filter(|it| it.name == contract.name)
        .flat_map(|it| &it.variables);
    for variable in declared.filter(|it| words(head).any(|word| word == it.name) && !code.starts_with("for")) {
        let is_reference = variable.ty.starts_with("mapping");
        if is_reference || nodes(NodeKind::Write, line).next().is_none() {
            let ty = format!("{}{}", variable.ty, if is_reference { " storage" } else { "" });
            let cached = renamed(head, &variable.name, "cachedRead");
            add("cache a read", line, format!("{ty} cachedRead = {}; {cached}{}", variable.name, &code[head.len()..]));
        }
    }
    if let Some(next) = nodes(NodeKind::Function, contract.span).map(|it| it.span).filter(|it| *it > function).min() {
        let start = text(0, function.start).rfind(['}', ';']).map_or(0, |at| at as u32 + 1);
        add(
            "reorder",
            Span::new(start, next.end),
            [text(function.end, next.end), text(start, function.start), body].concat(),
        );
    }
    Some(edits)
}

fn is_boundary(letter: char) -> bool {
    !letter.is_alphanumeric() && letter != '_'
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(is_boundary)
}

/// The code with a whole word replaced, except in string literals.
fn renamed(code: &str, old: &str, new: &str) -> String {
    let mut is_quoted = false;
    let parts = code.split_inclusive(is_boundary).map(|part| {
        let is_it = !is_quoted && part.trim_end_matches(is_boundary) == old;
        is_quoted = !part.ends_with('\n') && is_quoted != part.ends_with(['"', '\'']);
        if is_it { part.replacen(old, new, 1) } else { part.to_owned() }
    });
    parts.collect()
}
