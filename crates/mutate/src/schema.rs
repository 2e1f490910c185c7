//! A [`Schema`] is a text of each file that holds all its mutants, so that they are compiled together (Untch, Offutt and Harrold,
//! "Mutation analysis using mutant schemata", 1993). Each site asks the executor's `Switch` which of its variants to run. Lines keep
//! their numbers, and importers see no new declaration that they depend on, so tests are linked and not compiled again.

use super::{
    mutant::{Mutant, Site},
    variants::{Insertion, Question, insertions},
};
use bellwether_source::compile::{Build, Diagnostic, Severity, Source, Span};
use std::{cmp::Reverse, collections::BTreeMap, path::PathBuf, sync::Arc};

/// The texts of files, which replace those on disk.
pub(super) type Texts = BTreeMap<PathBuf, Arc<str>>;

/// Where a mutant is in the text of a schema.
struct Placed {
    /// Its site, and its variant there.
    selection: (u32, u32),
    site: Span,
    /// Its own copy of the site, if it has one.
    copy: Option<Span>,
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
    /// The schema of the `wanted` mutants that have a site. `build` is that of the original code.
    pub(super) fn new(build: &Build, mutants: &'a [&'a Mutant], wanted: impl Iterator<Item = usize>) -> Self {
        let mut files = BTreeMap::<&str, (&Source, BTreeMap<&Site, Vec<usize>>)>::new();
        for index in wanted {
            let Mutant { source, site: Some(site), .. } = mutants[index] else { continue };
            let (_, sites) = files.entry(&source.name).or_insert_with(|| (source, BTreeMap::new()));
            sites.entry(site).or_default().push(index);
        }
        let mut schema = Self { mutants, placed: BTreeMap::new(), texts: Texts::new(), sites: 0 };
        for (source, sites) in files.into_values() {
            schema.add_file(source, &Question::of(build, source), sites);
        }
        schema
    }

    /// The setting of the switch that runs a mutant; `None` if it is not in the schema.
    pub(super) fn selection(&self, index: usize) -> Option<(u32, u32)> {
        self.placed.get(&index).map(|placed| placed.selection)
    }

    fn add_file(&mut self, source: &Source, question: &Question, sites: BTreeMap<&Site, Vec<usize>>) {
        let mut sites = Vec::from_iter(sites);
        // A site that contains others comes before them.
        sites.sort_by_key(|(site, _)| (site.span.start, Reverse(site.span.end), &site.form));
        let mut all: Vec<(usize, Insertion)> = Vec::new();
        for (position, (site, indices)) in sites.iter().enumerate() {
            let number = self.sites + position as u32;
            let mutants = Vec::from_iter(indices.iter().map(|index| self.mutants[*index]));
            let (variants, own) = insertions(&source.text, (site, number), question, &mutants);
            for (index, variant) in indices.iter().zip(variants) {
                self.placed.insert(*index, Placed { selection: (number, variant), site: Span::default(), copy: None });
            }
            all.extend(own.into_iter().map(|insertion| (position, insertion)));
        }
        self.sites += sites.len() as u32;
        all.sort_by_key(|(position, insertion)| insertion.order(*position));

        let (mut text, mut copied) = (String::new(), 0);
        for (position, insertion) in all {
            text += Span::new(copied, insertion.replaced.start).text(&source.text);
            copied = insertion.replaced.end;
            let start = text.len() as u32;
            text += &insertion.text;
            for (at, index) in sites[position].1.iter().enumerate() {
                let Some(placed) = self.placed.get_mut(index) else { continue };
                let site_start = if placed.site == Span::default() { start } else { placed.site.start };
                placed.site = Span::new(site_start, text.len() as u32);
                if let Some(copy) = insertion.copies.get(at) {
                    placed.copy = Some(Span::new(start + copy.start, start + copy.end));
                }
            }
        }
        text += &source.text[copied as usize..];
        text += &question.definition();
        self.texts.insert(source.path.clone(), text.into());
    }

    /// The mutants that the errors in a build of this schema point at.
    pub(super) fn rejected(&self, build: &Build) -> BTreeMap<usize, Rejection> {
        let mut rejected = BTreeMap::new();
        for error in errors(build) {
            let Some(span) = error.span else { continue };
            let in_file = self.placed.iter().filter(|(index, _)| self.mutants[**index].source.path == error.file);
            let near = in_file.filter(|(_, placed)| placed.site.start < span.end && span.start < placed.site.end);
            let near = Vec::from_iter(near);
            let in_copy = near.iter().find(|(_, placed)| placed.copy.is_some_and(|copy| copy.contains(span)));
            if let Some((index, _)) = in_copy.filter(|(index, _)| !self.may_cause(**index, error)) {
                rejected.insert(**index, Rejection::Invalid(first_line(error)));
                continue;
            }
            // "Stack too deep" is reported for a whole assembly block, most of whose sites cannot be the cause.
            let suspects = Vec::from_iter(near.iter().filter(|(index, _)| self.may_cause(**index, error)).copied());
            for (index, _) in if suspects.is_empty() { near } else { suspects } {
                rejected.entry(*index).or_insert(Rejection::Alone);
            }
        }
        rejected
    }

    /// Whether the schema itself may cause an error in a mutant's copy: that is in a branch, where no immutable may be assigned, and
    /// some sites in assembly take a stack slot.
    fn may_cause(&self, index: usize, error: &Diagnostic) -> bool {
        let takes_slot = self.mutants[index].site.as_ref().is_some_and(Site::takes_stack_slot);
        error.message.contains("mmutable") || takes_slot && error.message.contains("too deep")
    }
}

pub(super) fn errors(build: &Build) -> impl Iterator<Item = &Diagnostic> {
    build.diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Error)
}

pub(super) fn first_line(error: &Diagnostic) -> String {
    error.message.lines().next().unwrap_or_default().to_owned()
}
