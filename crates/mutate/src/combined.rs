//! The [`Combined`] build holds all mutants that compile together, with the tests linked to it. Tests and the search both run on it.

use super::{
    context::{Context, Stage},
    mutant::Mutant,
    outcome::Outcome,
    schema::{Rejection, Schema, Texts, errors, first_line},
};
use bellwether_source::compile::Build;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

/// The build of a schema. Mutants are known by their index in the list that it was made from.
pub(super) struct Combined {
    pub(super) build: Arc<Build>,
    /// The setting of the switch for each mutant in the build.
    pub(super) selections: BTreeMap<usize, (u32, u32)>,
    /// The mutants that cannot compile at all.
    pub(super) invalid: BTreeMap<usize, Outcome>,
}

/// The request for a combined build.
pub(super) struct Combination<'a> {
    pub(super) cx: &'a Context<'a>,
    pub(super) original: &'a Arc<Build>,
    /// The files of `original` that are not on disk.
    pub(super) unwritten: &'a Texts,
    pub(super) mutants: &'a [&'a Mutant],
}

impl Combination<'_> {
    /// Compiles `files` with the schema, without the mutants that solc rejects there. `None` if the run was stopped.
    pub(super) fn compile(&self, files: &BTreeSet<PathBuf>) -> Option<Combined> {
        (self.cx.request.progress)(Stage::Compile, 0, 0);
        let mut wanted =
            BTreeSet::from_iter((0..self.mutants.len()).filter(|index| self.mutants[*index].site.is_some()));
        let (mut invalid, mut has_all_files) = (BTreeMap::new(), true);
        // Tests that inline mutated code are compiled with the schema, and one "stack too deep" is reported at a time. So after an
        // error, they wait until the schema compiles.
        while !wanted.is_empty() {
            let (schema, build) = self.attempt(&wanted, files.iter().filter(|_| has_all_files).cloned())?;
            if build.failed.is_empty() && has_all_files {
                let selections = wanted.iter().filter_map(|index| Some((*index, schema.selection(*index)?))).collect();
                return Some(Combined { build, selections, invalid });
            }
            if build.failed.is_empty() {
                has_all_files = true;
                continue;
            }
            let mut rejected = schema.rejected(&build);
            tracing::debug!(rejected = rejected.len(), errors = ?Vec::from_iter(errors(&build).map(first_line)), "a schema fails");
            if rejected.is_empty() {
                let files = Vec::from_iter(files.iter().filter(|file| self.has_failed(&build, file)).cloned());
                let culprits = self.culprits(&self.by_function(&wanted), &files)?;
                rejected.extend(culprits.into_iter().map(|index| (index, Rejection::Alone)));
            }
            for (index, rejection) in rejected {
                wanted.remove(&index);
                if let Rejection::Invalid(error) = rejection {
                    invalid.insert(index, Outcome::Invalid(error));
                }
            }
            has_all_files = false;
        }
        Some(Combined { build: self.original.clone(), selections: BTreeMap::new(), invalid })
    }

    fn attempt(
        &self,
        wanted: &BTreeSet<usize>,
        files: impl Iterator<Item = PathBuf>,
    ) -> Option<(Schema<'_>, Arc<Build>)> {
        let schema = Schema::new(self.original, self.mutants, wanted.iter().copied());
        let texts = self.unwritten.clone().into_iter().chain(schema.texts.clone()).collect();
        let build = self.cx.compile(files, &texts)?;
        Some((schema, build))
    }

    fn has_failed(&self, build: &Build, file: &std::path::Path) -> bool {
        build.failed.contains(&self.cx.request.project.relative(file))
    }

    fn by_function(&self, wanted: &BTreeSet<usize>) -> Vec<Vec<usize>> {
        let mut functions = BTreeMap::<_, Vec<usize>>::new();
        for index in wanted {
            let Mutant { source, function, .. } = self.mutants[*index];
            functions.entry((&source.name, *function)).or_default().push(*index);
        }
        functions.into_values().collect()
    }

    /// Bisects functions whose mutants together cause an error without a location. Returns the mutants of those that are to blame.
    fn culprits(&self, functions: &[Vec<usize>], files: &[PathBuf]) -> Option<Vec<usize>> {
        let mut culprits = Vec::new();
        let halves = functions.chunks(functions.len().div_ceil(2).max(1)).filter(|_| functions.len() > 1);
        for half in halves {
            // One file that fails is enough to tell.
            let (_, build) = self.attempt(&half.concat().into_iter().collect(), files.iter().take(1).cloned())?;
            if !build.failed.is_empty() {
                culprits.extend(self.culprits(half, files)?);
            }
        }
        Some(if culprits.is_empty() { functions.concat() } else { culprits })
    }
}
