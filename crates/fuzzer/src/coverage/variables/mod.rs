//! The state variables that a contract's annotations name, and which of them could change and never did. An annotation
//! that saw only one value of such a variable is inconclusive.

mod asserted;
mod dependency_writes;
mod named;
mod path;
mod targets;

mod writers;
mod writes;

pub(crate) use writes::IdleWrite;

use crate::{
    session::{
        successes::Ran,
        tallies::{Tallies, variable_changes::VariableChanges},
    },
    target::At,
};
use bellwether_evm::code::{BlockId, Layout, Lineage, Stage};
use bellwether_source::{
    compile::{SourceRange, Span},
    spec::AnnotationId,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, FunctionKind},
};
use named::Named;
use path::{INDEX, Path};
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use writers::{Entry, Writers};
use writes::CompiledWrites;

/// The variables of each annotation and assertion of a contract.
#[derive(Debug, Default)]
pub(crate) struct CheckedVariables {
    of_annotations: BTreeMap<AnnotationId, Variables>,
    /// The declarations of the transient variables.
    transient: Vec<Option<SourceRange>>,
    /// The writes of all these variables.
    writes: BTreeSet<SourceRange>,
    /// Each assertion, with the writes of the variables that it reads.
    of_assertions: BTreeMap<SourceRange, Writes>,
    /// The code of the writes for both kinds of checks.
    compiled: CompiledWrites,
    /// The entry points that may evaluate a check, or write what it reads.
    entries: BTreeSet<Entry>,
}

/// The writes of what a check reads.
#[derive(Debug)]
struct Writes {
    /// Those of the contract, each with an entry point that may run it.
    own: Vec<(Entry, SourceRange)>,
    /// The names through which it may read other contracts.
    getters: BTreeSet<String>,
}

/// For each check, the first write of what it reads that has had no effect.
#[derive(Debug, Clone, Default)]
pub(crate) struct IdleWrites {
    pub(crate) of_annotations: BTreeMap<AnnotationId, IdleWrite>,
    pub(crate) of_assertions: BTreeMap<SourceRange, IdleWrite>,
}

#[derive(Debug)]
struct Variables {
    /// Each variable, with the entry points that may write it.
    paths: Vec<(Path, Vec<Entry>)>,
    writes: Writes,
    reads_more: bool,
    /// The entry points that may run the annotated function.
    callers: Vec<Entry>,
}

/// The state of an annotation that no call has changed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Unchanged {
    /// The variables that could change and never did.
    pub(crate) variables: Vec<String>,
    /// Whether nothing that it reads has changed.
    pub(crate) is_all: bool,
    /// Whether it reads only mappings and arrays, and each has changed at some key.
    pub(crate) has_changed_entries: bool,
    /// The functions that may write `variables`, or any that it reads if all have changed.
    pub(crate) writers: Vec<Needed>,
    /// The functions that may run the annotated function.
    pub(crate) callers: Vec<Needed>,
}

/// An external function that an annotation depends on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Needed {
    pub(crate) name: String,
    /// Whether a call of it has succeeded after the setup.
    pub(crate) has_succeeded: bool,
}

/// The lookahead targets of a contract's annotations, each as its blocks: the writes of their variables, and their
/// clauses, which run once their antecedents hold.
pub fn annotation_targets(harness: &Harness) -> Vec<Vec<At>> {
    if harness.programs.annotations().all.is_empty() {
        return Vec::new();
    }
    targets::of(harness, &CheckedVariables::of(harness).writes)
}

/// The functions of a contract that may evaluate one of its checks, or write what one reads.
pub(crate) fn checked_functions(harness: &Harness) -> Vec<CallId> {
    let entries = &CheckedVariables::of(harness).entries;
    let own = harness.calls.calls().iter().copied().filter(|call| harness.is_fuzzed_instance(call.target));
    own.filter(|call| entries.contains(&harness.calls.function(*call).selector)).collect()
}

/// The assertions of a contract, and its annotations that state a condition.
pub(crate) fn own_checks(harness: &Harness) -> Vec<SourceRange> {
    let checked = CheckedVariables::of(harness);
    let annotations = checked.of_annotations.keys().filter_map(|id| harness.programs.annotations().all.get(id));
    let conditions = annotations.filter(|annotation| annotation.written.kind.condition().is_some());
    conditions.map(|annotation| annotation.range()).chain(checked.assertions()).collect()
}

impl CheckedVariables {
    pub(crate) fn of(harness: &Harness) -> Arc<Self> {
        let key = ("checked variables", harness.contract, harness.kind() == HarnessKind::Test);
        harness.build.derived(key, || Arc::new(Self::find(harness)))
    }

    fn find(harness: &Harness) -> Self {
        let (build, annotations) = (&*harness.build, harness.programs.annotations());
        let assertions = asserted::assertions(harness);
        if annotations.all.is_empty() && assertions.is_empty() {
            return Self::default();
        }
        let Some(layout) = harness.programs.layout(build, harness.contract) else { return Self::default() };
        let transient = Layout::of_transient(build, harness.contract).unwrap_or_default().fields;
        let layout = Layout { fields: [&layout.fields[..], &transient].concat(), ..Layout::clone(&layout) };
        let lineage = Lineage::of(build, harness.compiled().source, &harness.compiled().name);
        let writers = LazyCell::new(|| Writers::of(build, harness.compiled()));
        let own = annotations.all.iter().filter(|(_, it)| lineage.contracts.iter().any(|(of, _)| *of == it.source));
        let mut writes = BTreeSet::new();
        let variables = own.filter_map(|(id, annotation)| {
            let Named { paths, reads_more, members, .. } =
                Named::of(build, annotations, &layout, &writers, annotation)?;
            let own_writes = Writes { own: writers.of_paths(&layout, &paths), getters: members };
            let paths = Vec::from_iter(paths.into_iter().map(|(variable, path)| {
                let (entries, ranges): (_, Vec<_>) = writers.of_path(&layout, variable, &path).into_iter().unzip();
                writes.extend(ranges.into_iter().flatten());
                (path, entries)
            }));
            let anchor = annotation.written.anchor;
            let callers = writers.callers((annotation.source, Span::new(anchor, anchor + 1)));
            Some((*id, Variables { paths, writes: own_writes, reads_more, callers }))
        });
        let of_annotations = BTreeMap::from_iter(variables);
        let mut entries =
            BTreeSet::from_iter(of_annotations.values().flat_map(|variables| &variables.callers).copied());
        let mut of_assertions = BTreeMap::new();
        for assertion in assertions {
            let operands = asserted::operands(build.semantics().at(assertion));
            let own = writers.of_paths(&layout, &writers.read_in(&layout, operands.clone()));
            entries.extend(writers.callers(assertion));
            of_assertions.insert(assertion, Writes { own, getters: writers.members_in(operands) });
        }
        let all_writes = of_annotations.values().map(|variables| &variables.writes).chain(of_assertions.values());
        entries.extend(all_writes.flat_map(|writes| &writes.own).map(|(entry, _)| *entry));
        let asserted_writes = of_assertions.values().flat_map(|writes| &writes.own).map(|(_, write)| *write);
        let compiled =
            CompiledWrites::of(harness, harness.contract, &writes.iter().copied().chain(asserted_writes).collect());
        Self {
            of_annotations,
            transient: transient.iter().map(|it| it.declaration).collect(),
            writes,
            of_assertions,
            compiled,
            entries,
        }
    }

    /// Whether an entry point may evaluate a check, or change what one reads.
    pub(crate) fn covers(&self, entry: Entry) -> bool {
        // An annotation of the contract is evaluated in all its functions.
        let may_read_anything = |variables: &Variables| variables.reads_more && variables.callers.is_empty();
        self.entries.contains(&entry) || self.of_annotations.values().any(may_read_anything)
    }

    pub(super) fn assertions(&self) -> impl Iterator<Item = SourceRange> {
        self.of_assertions.keys().copied()
    }

    /// The checks that have not seen each of their writes at work. The writes of initializers do not count.
    pub(super) fn idle_writes(
        &self,
        harness: &Harness,
        tallies: &Tallies,
        in_set_up: &Ran,
        is_unreachable: impl Fn(BlockId) -> bool,
    ) -> IdleWrites {
        let effects = &tallies.writes;
        let idle = self.compiled.idle(harness, effects, is_unreachable);
        let first_idle = |writes: &Writes| {
            let mut own =
                writes.own.iter().filter(|(entry, _)| !is_initializer(harness, &tallies.variables, in_set_up, *entry));
            own.find_map(|(_, write)| idle.get(write).copied())
                .or_else(|| dependency_writes::first_idle(harness, effects, &writes.getters))
        };
        IdleWrites {
            of_annotations: self
                .of_annotations
                .iter()
                .filter_map(|(id, variables)| Some((*id, first_idle(&variables.writes)?)))
                .collect(),
            of_assertions: self
                .of_assertions
                .iter()
                .filter_map(|(range, writes)| Some((*range, first_idle(writes)?)))
                .collect(),
        }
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
        let is_initializer = |entry: &Entry| is_initializer(harness, changes, in_set_up, *entry);
        // The optimizer precomputes the slots of constant keys, so such a change is known only by its function.
        let has_untraced_change = |entry: &Entry| {
            changes.untraced.get(&program).is_some_and(|all| entry.is_none_or(|entry| all.contains(&entry)))
        };
        let has_changed = |path: &Path, writers: &[Entry]| {
            if self.transient.contains(&path.declaration) {
                // Transient writes are not recorded, so the variable counts as changed once a writer succeeds.
                return writers.iter().any(|it| it.is_none_or(|it| changes.after_setup.contains(&(program, it))));
            }
            parts.iter().any(|part| part.declaration == path.declaration && path.contains(&part.name))
                || (path.text.contains(INDEX) || !path.is_value()) && writers.iter().any(has_untraced_change)
        };
        let needed = |entries: Vec<&Entry>| {
            let functions =
                harness.interface().functions.iter().filter(|function| function.kind == FunctionKind::Function);
            let functions = functions
                .filter(|function| entries.contains(&&function.selector) && !is_initializer(&function.selector));
            Vec::from_iter(BTreeSet::from_iter(functions.map(|function| Needed {
                name: function.name.clone(),
                has_succeeded:
                    function.selector.is_some_and(|selector| changes.after_setup.contains(&(program, selector))),
            })))
        };
        let unchanged = |Variables { paths, reads_more, callers, .. }: &Variables| {
            let mut same = Vec::from_iter(paths.iter().filter(|(path, writers)| !has_changed(path, writers)));
            let is_all = !reads_more && !paths.is_empty() && same.len() == paths.len();
            let has_changed_entries =
                same.is_empty() && !paths.is_empty() && paths.iter().all(|(it, _)| it.text.contains(INDEX));
            same.retain(|(_, writers)| !writers.iter().all(is_initializer));
            let wanted = paths.iter().filter(|path| same.is_empty() || same.contains(path));
            Unchanged {
                variables: same.iter().map(|(path, _)| path.text.clone()).collect(),
                is_all,
                has_changed_entries,
                writers: needed(wanted.flat_map(|(_, writers)| writers).collect()),
                callers: needed(callers.iter().collect()),
            }
        };
        self.of_annotations.iter().map(|(id, variables)| (*id, unchanged(variables))).collect()
    }
}

/// Whatever its name, an initializer succeeds in a setup and never after it.
fn is_initializer(harness: &Harness, changes: &VariableChanges, in_set_up: &Ran, entry: Entry) -> bool {
    let program = harness.programs.id(harness.contract, Stage::Runtime);
    entry.map(|selector| (program, selector)).is_some_and(|function| {
        (changes.in_setup.contains(&function) || in_set_up.selectors.contains(&function))
            && !changes.after_setup.contains(&function)
    })
}
