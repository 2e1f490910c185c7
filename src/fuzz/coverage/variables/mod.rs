//! The state variables that a contract's annotations name, and which of them could change and never did. An annotation
//! that saw only one value of such a variable is inconclusive.

mod body;
mod named;
mod path;
mod writers;

use crate::{
    code::{Layout, Lineage, Stage},
    compile::SourceRange,
    fuzz::session::{successes::Ran, tallies::variable_changes::VariableChanges},
    harness::Harness,
    spec::AnnotationId,
};
use named::Named;
use path::{INDEX, Path};
use std::{cell::LazyCell, collections::BTreeMap};
use writers::{Entry, Writers};

/// The variables of each annotation of a contract. They depend only on the build.
#[derive(Debug, Default)]
pub(crate) struct AnnotatedVariables {
    of_annotations: BTreeMap<AnnotationId, Variables>,
    /// The declarations of the transient variables.
    transient: Vec<Option<SourceRange>>,
}

#[derive(Debug)]
struct Variables {
    /// Each variable, with the entry points that may write it.
    paths: Vec<(Path, Vec<Entry>)>,
    reads_more: bool,
}

/// The state of an annotation that no call has changed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Unchanged {
    /// The variables that could change and never did.
    pub(crate) variables: Vec<String>,
    /// Whether nothing that it reads has changed.
    pub(crate) is_all: bool,
}

impl AnnotatedVariables {
    pub(super) fn of(harness: &Harness) -> Self {
        let (build, annotations) = (&*harness.build, harness.programs.annotations());
        if annotations.all.is_empty() {
            return Self::default();
        }
        let Some(layout) = harness.programs.layout(build, harness.contract) else { return Self::default() };
        let transient = Layout::of_transient(build, harness.contract).unwrap_or_default().fields;
        let layout = Layout { fields: [&layout.fields[..], &transient].concat(), ..Layout::clone(&layout) };
        let lineage = Lineage::of(build, harness.compiled().source, &harness.compiled().name);
        let writers = LazyCell::new(|| Writers::of(build, &lineage));
        let own = annotations.all.iter().filter(|(_, it)| lineage.contracts.iter().any(|(of, _)| *of == it.source));
        let variables = own.filter_map(|(id, annotation)| {
            let Named { paths, reads_more, .. } = Named::of(build, annotations, &layout, &writers, annotation)?;
            let paths = Vec::from_iter(
                paths.iter().map(|(variable, path)| (path.clone(), writers.of_path(&layout, variable, path))),
            );
            (!paths.is_empty()).then_some((*id, Variables { paths, reads_more }))
        });
        Self { of_annotations: variables.collect(), transient: transient.iter().map(|it| it.declaration).collect() }
    }

    /// What has not changed for each annotation. `in_set_up` are the calls of tests' `setUp()` functions.
    pub(super) fn unchanged(
        &self,
        harness: &Harness,
        changes: &VariableChanges,
        in_set_up: &Ran,
    ) -> BTreeMap<AnnotationId, Unchanged> {
        let program = harness.programs.id(harness.contract, Stage::Runtime);
        let parts = LazyCell::new(|| changes.parts(harness));
        // Whatever its name, an initializer succeeds in a setup and never after it.
        let is_initializer = |entry: &Entry| {
            entry.map(|selector| (program, selector)).is_some_and(|it| {
                (changes.in_setup.contains(&it) || in_set_up.selectors.contains(&it))
                    && !changes.after_setup.contains(&it)
            })
        };
        // The optimizer precomputes the slots of constant keys, so such a change is known only by its function.
        let has_untraced_change =
            |entry: &Entry| changes.untraced.get(&program).is_some_and(|all| entry.is_none_or(|it| all.contains(&it)));
        let has_changed = |path: &Path, writers: &[Entry]| {
            if self.transient.contains(&path.declaration) {
                // Transient writes are not recorded.
                return writers.iter().any(|it| it.is_none_or(|it| changes.after_setup.contains(&(program, it))));
            }
            parts.iter().any(|it| it.declaration == path.declaration && path.contains(&it.name))
                || (path.text.contains(INDEX) || !path.is_value()) && writers.iter().any(has_untraced_change)
        };
        let unchanged = |Variables { paths, reads_more }: &Variables| {
            let same = Vec::from_iter(paths.iter().filter(|(path, writers)| !has_changed(path, writers)));
            let writable = same.iter().filter(|(_, writers)| !writers.iter().all(is_initializer));
            Unchanged {
                variables: writable.map(|(path, _)| path.text.clone()).collect(),
                is_all: !reads_more && same.len() == paths.len(),
            }
        };
        self.of_annotations.iter().map(|(id, variables)| (*id, unchanged(variables))).collect()
    }
}
