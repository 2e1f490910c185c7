//! [`Writers`] finds the external functions of a contract that may write a variable. It errs towards "may": a storage pointer
//! may point to any variable that the same entry point takes whole.

use super::path::{INDEX, Path};
use alloy_primitives::U512;
use bellwether_evm::code::{Layout, StorageField, StorageType};
use bellwether_source::compile::{Access, Build, Contract, ContractView, SlotExpression, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    rc::Rc,
};

/// The selector of an external function; `None` for `receive` and `fallback`.
pub(super) type Entry = Option<[u8; 4]>;

pub(super) struct Writers<'a> {
    build: &'a Build,
    view: ContractView<'a>,
    /// Each entry point, with the functions that it may run.
    entries: Vec<(Entry, Vec<Tree<'a>>)>,
    /// The accesses of each function that was asked for.
    accesses: RefCell<HashMap<Tree<'a>, Rc<[Access<'a>]>>>,
}

/// The use of a part of a variable.
struct Use {
    path: Path,
    write: Option<SourceRange>,
}

impl<'a> Writers<'a> {
    pub(super) fn of(build: &'a Build, contract: &'a Contract) -> Self {
        let view = build.semantics().view(contract);
        let selectors = contract.abi.functions().map(|function| function.selector().0);
        let mut callees = HashMap::new();
        let mut entries = Vec::from_iter(
            view.entry_points(selectors)
                .map(|(entry, function)| (entry, view.reachable_with([function], &mut callees))),
        );
        entries.sort_by_key(|(entry, _)| *entry);
        Self { build, view, entries, accesses: RefCell::default() }
    }

    /// Whether a qualifier in an annotation stands for the contract itself.
    pub(super) fn is_self(&self, name: &str) -> bool {
        matches!(name, "this" | "super") || self.view.bases.iter().any(|base| base.name() == name)
    }

    /// The entry points that may write a part of a variable, each with the writes.
    pub(super) fn of_path(
        &self,
        layout: &Layout,
        variable: &StorageField,
        path: &Path,
    ) -> Vec<(Entry, Vec<SourceRange>)> {
        let all =
            self.entries.iter().map(|(entry, functions)| (*entry, self.writes(layout, functions, variable, path)));
        all.filter(|(_, writes)| !writes.is_empty()).collect()
    }

    /// The writes of these variables in source order, each with an entry point that may run it.
    pub(super) fn of_paths(&self, layout: &Layout, paths: &[(&StorageField, Path)]) -> Vec<(Entry, SourceRange)> {
        let mut all = Vec::new();
        for (variable, path) in paths {
            for (entry, writes) in self.of_path(layout, variable, path) {
                all.extend(writes.into_iter().map(|write| (entry, write)));
            }
        }
        all.sort_by_key(|(entry, write)| (*write, *entry));
        all.dedup();
        all
    }

    /// The entry points that may run the code at a range.
    pub(super) fn callers(&self, range: SourceRange) -> Vec<Entry> {
        let function = self.view.semantics.around(range).enclosing_function();
        self.entries.iter().filter(|(_, functions)| functions.contains(&function)).map(|(entry, _)| *entry).collect()
    }

    /// The variables that a call of the contract's own function may read.
    pub(super) fn read_by<'l>(&self, layout: &'l Layout, function: &str) -> Vec<(&'l StorageField, Path)> {
        self.read_in(layout, self.named(function))
    }

    /// The contract's own functions with a name.
    pub(super) fn named(&self, function: &str) -> Vec<Tree<'a>> {
        self.view.members().filter(|member| member.name() == function).collect()
    }

    /// The names of the members that some code uses, also through the functions that it calls.
    pub(super) fn members_in(&self, code: Vec<Tree<'a>>) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for node in self.view.reachable(code).into_iter().flat_map(Tree::descendants) {
            if let Syntax::Member { name, .. } = node.syntax() {
                names.insert(name.to_owned());
            }
        }
        names
    }

    /// The variables that some code may read, also through the functions that it calls.
    pub(super) fn read_in<'l>(&self, layout: &'l Layout, code: Vec<Tree<'a>>) -> Vec<(&'l StorageField, Path)> {
        let functions = self.view.reachable(code);
        let paths =
            |variable| self.uses(layout, &functions, variable).into_iter().map(move |used| (variable, used.path));
        layout.variables().flat_map(paths).collect()
    }

    fn writes(
        &self,
        layout: &Layout,
        functions: &[Tree<'a>],
        variable: &StorageField,
        path: &Path,
    ) -> Vec<SourceRange> {
        let mut uses = self.uses(layout, functions, variable);
        uses.retain(|used| used.path.overlaps(path));
        let may_have_pointer = uses.iter().any(|used| !used.path.is_value());
        let mut writes = Vec::from_iter(uses.iter().filter_map(|used| used.write));
        for function in functions {
            if self.stores_by_number(*function, variable) {
                writes.extend(function.range());
            }
            for access in self.accesses(*function).iter() {
                if may_have_pointer && access.variable.is_none() && may_hit(layout, &step_names(&access.steps), path) {
                    writes.extend(access.write.map(|span| (function.source(), span)));
                }
            }
        }
        writes
    }

    /// Whether a function has an `sstore` with the number of a variable's slot.
    fn stores_by_number(&self, function: Tree<'_>, variable: &StorageField) -> bool {
        let Some((source, span)) = function.range() else { return false };
        let accesses = self.build.source(source).semantics.placements.accesses.iter();
        accesses
            .filter(|access| access.stores && !access.is_transient && span.contains(access.span))
            .any(|access| matches!(access.slot, SlotExpression::Word(slot) if U512::from(slot) == variable.begin >> 5))
    }

    /// The parts of a variable that some functions use.
    fn uses(&self, layout: &Layout, functions: &[Tree<'a>], variable: &StorageField) -> Vec<Use> {
        let mut uses = Vec::new();
        for function in functions {
            for access in self.accesses(*function).iter() {
                let Some(steps) = self.steps_into(access, variable) else { continue };
                let write = access.write.map(|span| (function.source(), span));
                uses.push(Use { path: Path::of(layout, variable, &step_names(steps)), write });
            }
        }
        uses
    }

    /// The steps of an access after `variable`, if it starts there. A member of a namespace is the first step from a pointer.
    fn steps_into<'s>(&self, access: &'s Access<'a>, variable: &StorageField) -> Option<&'s [Tree<'a>]> {
        let is_it = |definition: &Tree<'_>| definition.range() == variable.declaration;
        if let Some(start) = access.variable {
            return is_it(&start).then_some(&access.steps);
        }
        let (member, steps) = access.steps.split_first().filter(|(member, _)| member.last_name() == variable.name)?;
        self.view.semantics.definitions(*member).iter().any(is_it).then_some(steps)
    }

    fn accesses(&self, function: Tree<'a>) -> Rc<[Access<'a>]> {
        self.accesses
            .borrow_mut()
            .entry(function)
            .or_insert_with(|| self.view.semantics.accesses(function).into())
            .clone()
    }
}

fn step_names<'a>(steps: &[Tree<'a>]) -> Vec<&'a str> {
    let name = |step: &Tree<'a>| if let Syntax::Member { name, .. } = step.syntax() { name } else { INDEX };
    steps.iter().map(name).collect()
}

/// Whether a write through a pointer may change `path`: the last struct member that it names is on the path or below it.
fn may_hit(layout: &Layout, steps: &[&str], path: &Path) -> bool {
    let is_member = |step: &&&str| layout.structs.values().flatten().any(|it| it.name == **step);
    steps
        .iter()
        .rfind(is_member)
        .is_none_or(|member| has_members(&path.ty) || path.text.split(['.', '[']).skip(1).any(|it| it == *member))
}

fn has_members(ty: &StorageType) -> bool {
    match ty {
        StorageType::Array(item, _) | StorageType::Mapping(_, item) => has_members(item),
        other => matches!(other, StorageType::Struct(_)),
    }
}
