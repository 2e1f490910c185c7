//! A [`Schema`] is a text of each file that holds all its mutants, so that they are compiled together (Untch, Offutt and Harrold,
//! "Mutation analysis using mutant schemata", 1993). Each site asks the executor's [`Switch`] which of its variants to run. Lines keep
//! their numbers.

use super::mutant::{Mutant, MutantKind, Site, one_line};
use bellwether_evm::evm::Switch;
use bellwether_source::compile::{Build, Diagnostic, Severity, Source, Span, hash};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

/// The texts of files, which replace those on disk.
pub(super) type Texts = BTreeMap<PathBuf, Arc<str>>;

/// Where a mutant is in the text of a schema.
struct Placed {
    /// Its site, and its variant there.
    selection: (u32, u32),
    site: Span,
    /// Its own copy of the site.
    copy: Span,
}

/// Why a mutant cannot stay in a schema.
pub(super) enum Rejection {
    /// Its own code has this error.
    Invalid(String),
    /// It may compile alone.
    Alone,
}

/// Mutants by their index in a list, and the texts that hold them.
pub(super) struct Schema<'a> {
    mutants: &'a [&'a Mutant],
    placed: BTreeMap<usize, Placed>,
    pub(super) texts: Texts,
    sites: u32,
}

impl<'a> Schema<'a> {
    /// The schema of the `wanted` mutants that have a site.
    pub(super) fn new(mutants: &'a [&'a Mutant], wanted: impl Iterator<Item = usize>) -> Self {
        let mut files = BTreeMap::<&str, (&Source, BTreeMap<Site, Vec<usize>>)>::new();
        for index in wanted {
            let Mutant { source, site, .. } = mutants[index];
            let (_, sites) = files.entry(&source.name).or_insert_with(|| (source, BTreeMap::new()));
            site.iter().for_each(|site| sites.entry(*site).or_default().push(index));
        }
        let mut schema = Self { mutants, placed: BTreeMap::new(), texts: Texts::new(), sites: 0 };
        files.into_values().for_each(|(source, sites)| schema.add_file(source, &sites));
        schema
    }

    /// The setting of the switch that runs a mutant; `None` if it is not in the schema.
    pub(super) fn selection(&self, index: usize) -> Option<(u32, u32)> {
        self.placed.get(&index).map(|it| it.selection)
    }

    fn add_file(&mut self, source: &Source, sites: &BTreeMap<Site, Vec<usize>>) {
        // Importers see the library, so each file has its own name for it.
        let library = format!("BellwetherSwitch{}", &hash([source.name.as_str()])[..8]);
        let (mut text, mut copied) = (String::new(), 0);
        // The writes that run after a later statement, by the end of that.
        let mut moved = BTreeMap::<u32, String>::new();
        let mut copy_until = |text: &mut String, moved: &mut BTreeMap<u32, String>, next: Span| {
            while let Some(entry) = moved.first_entry().filter(|it| *it.key() <= next.start) {
                *text += Span::new(std::mem::replace(&mut copied, *entry.key()), *entry.key()).text(&source.text);
                *text += &entry.remove();
            }
            *text += Span::new(std::mem::replace(&mut copied, next.end), next.start).text(&source.text);
        };
        for (site, indices) in sites {
            copy_until(&mut text, &mut moved, site.span);
            let (number, start, original) = (self.sites, text.len() as u32, site.span.text(&source.text));
            let is = |variant: usize| format!("{library}.variant({number}) == {variant}");
            self.sites += 1;
            text += &match site.is_statement {
                true => format!("{{ if ({}) {{ {original} }}", is(0)),
                false => format!("({} ? ({original})", is(0)),
            };
            let mut copies = Vec::new();
            for (variant, index) in (1..).zip(indices) {
                let mutant = self.mutants[*index];
                let code = if mutant.kind == MutantKind::WriteAfterCall {
                    *moved.entry(mutant.span.end).or_default() +=
                        &format!(" if ({}) {{ {} }}", is(variant), one_line(original));
                    String::new()
                } else {
                    let [before, after] = [(site.span.start, mutant.span.start), (mutant.span.end, site.span.end)]
                        .map(|(start, end)| Span::new(start, end).text(&source.text));
                    one_line(&[before, &mutant.replacement, after].concat())
                };
                // The last branch has no condition, so that the compiler sees that one of them runs.
                text += &match (site.is_statement, variant == indices.len()) {
                    (true, false) => format!(" else if ({}) {{ ", is(variant)),
                    (true, true) => " else { ".to_owned(),
                    (false, false) => format!(" : {} ? (", is(variant)),
                    (false, true) => " : (".to_owned(),
                };
                copies.push(Span::new(text.len() as u32, (text.len() + code.len()) as u32));
                text += &code;
                text += if site.is_statement { " }" } else { ")" };
            }
            text += if site.is_statement { " }" } else { ")" };
            let site = Span::new(start, text.len() as u32);
            for ((variant, index), copy) in (1..).zip(indices).zip(copies) {
                self.placed.insert(*index, Placed { selection: (number, variant), site, copy });
            }
        }
        let end = source.text.len() as u32;
        copy_until(&mut text, &mut moved, Span::new(end, end));
        text += &format!(
            "\nlibrary {library} {{ function variant(uint256 site) internal pure returns (uint256 selected) \
             {{ assembly {{ selected := calldataload(add({:#x}, site)) }} }} }}\n",
            Switch::OFFSET
        );
        self.texts.insert(source.path.clone(), text.into());
    }

    /// The mutants that the errors in a build of this schema point at. An error that points at none rejects its whole file, or
    /// else all files.
    pub(super) fn rejected(&self, build: &Build) -> BTreeMap<usize, Rejection> {
        let (mut rejected, mut unexplained) = (BTreeMap::new(), Vec::new());
        for error in errors(build) {
            let in_file = self.placed.iter().filter(|(index, _)| self.mutants[**index].source.path == error.file);
            let span = error.span.unwrap_or_default();
            let near = Vec::from_iter(in_file.filter(|(_, it)| it.site.start < span.end && span.start < it.site.end));
            // A copy has the stack of the mutant alone, but may not touch an immutable in a branch.
            let depends_on_schema = error.message.contains("mmutable");
            match near.iter().find(|(_, it)| it.copy.contains(span) && !depends_on_schema) {
                Some((index, _)) => drop(rejected.insert(**index, Rejection::Invalid(first_line(error)))),
                None if near.is_empty() => unexplained.push(&error.file),
                None => {
                    for (index, _) in near {
                        rejected.entry(*index).or_insert(Rejection::Alone);
                    }
                }
            }
        }
        if rejected.is_empty() {
            let is_blamed = |index: &usize| unexplained.contains(&&self.mutants[*index].source.path);
            let blames_all = !self.placed.keys().any(is_blamed);
            rejected.extend(
                self.placed.keys().filter(|key| blames_all || is_blamed(key)).map(|key| (*key, Rejection::Alone)),
            );
        }
        rejected
    }
}

pub(super) fn errors(build: &Build) -> impl Iterator<Item = &Diagnostic> {
    build.diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Error)
}

pub(super) fn first_line(error: &Diagnostic) -> String {
    error.message.lines().next().unwrap_or_default().to_owned()
}
