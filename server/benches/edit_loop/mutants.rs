//! Mechanical edits of production code: [`Mutant`]s that should change behaviour, and refactorings that must not.

use crate::sites::Site;
use bellwether::compile::{Build, NodeKind, Source, Span};
use rand::{SeedableRng, seq::SliceRandom};
use std::collections::BTreeMap;

const OPERATORS: [(&str, &str); 14] = [
    (" <= ", " < "),
    (" >= ", " > "),
    (" < ", " <= "),
    (" > ", " >= "),
    (" == ", " != "),
    (" != ", " == "),
    (" + ", " - "),
    (" - ", " + "),
    (" * ", " / "),
    (" / ", " * "),
    (" += ", " -= "),
    (" -= ", " += "),
    (" && ", " || "),
    (" || ", " && "),
];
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
    pub(crate) fn new(kind: &'static str, source: &Source, span: Span, replacement: String) -> Self {
        Self { kind, file: source.name.clone(), line: source.lines.line(span.start), span, replacement }
    }

    pub(crate) fn preserves(&self) -> bool {
        PRESERVING.contains(&self.kind)
    }

    pub(crate) fn apply(&self, text: &str) -> String {
        [&text[..self.span.start as usize], &self.replacement, &text[self.span.end as usize..]].concat()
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
pub(crate) fn mutants(build: &Build, sites: &[Site], seed: u64) -> Vec<Mutant> {
    let source = |site: &Site| build.sources.iter().find(|source| source.name == site.file);
    shuffled(sites.iter().filter_map(|site| of_site(source(site)?, site)).flatten().collect(), seed)
}

pub(crate) fn shuffled(mut all: Vec<Mutant>, seed: u64) -> Vec<Mutant> {
    all.sort();
    all.dedup();
    all.shuffle(&mut rand_chacha::ChaCha8Rng::seed_from_u64(seed));
    let mut turns = BTreeMap::<&str, usize>::new();
    all.sort_by_cached_key(|mutant| *turns.entry(mutant.kind).and_modify(|turn| *turn += 1).or_default());
    all
}

fn of_site(source: &Source, site: &Site) -> Option<Vec<Mutant>> {
    let line = source.code_on(site.line as u32 + 1)?;
    let code = line.text(&source.text).split("//").next()?.trim_end();
    let line = Span::new(line.start, line.start + code.len() as u32);
    let (function, contract) = (source.ast.function_at(line)?.span, source.ast.contract_at(line)?);
    let mut edits = Vec::new();
    let mut add = |kind, span, replacement| edits.push(Mutant::new(kind, source, span, replacement));
    let nodes =
        |kind, within: Span| source.ast.nodes.iter().filter(move |it| it.kind == kind && within.contains(it.span));
    // Revert strings are left alone.
    let head = code.split(['"', '\'']).next()?;

    nodes(NodeKind::Invocation, function).for_each(|modifier| add("drop a modifier", modifier.span, String::new()));
    if code.starts_with("require(") || code.starts_with("revert") {
        add("drop a require", line, String::new());
    } else if nodes(NodeKind::Write, line).any(|write| write.span.start == line.start) {
        add("drop an assignment", line, String::new());
    }
    for (old, new) in OPERATORS.into_iter().filter(|(old, _)| head.contains(old)) {
        add("change an operator", line, code.replacen(old, new, 1));
    }
    if let Some(number) = words(head).find_map(|word| word.parse::<u64>().ok()) {
        add("change a constant", line, renamed(code, &number.to_string(), &(number + 1).to_string()));
    }
    for list in head.split('(').skip(1).filter_map(|rest| rest.split(')').next()) {
        for pair in Vec::from_iter(list.split(", ")).windows(2).filter(|pair| pair[0] != pair[1]) {
            add("swap arguments", line, code.replacen(&pair.join(", "), &format!("{}, {}", pair[1], pair[0]), 1));
        }
    }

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
    let declared =
        source.ast.declarations.contracts.iter().filter(|it| it.name == contract.name).flat_map(|it| &it.variables);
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

pub(crate) fn words(code: &str) -> impl Iterator<Item = &str> {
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
