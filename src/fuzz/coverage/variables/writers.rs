//! [`Writers`] finds the external functions of a contract that may write a variable. It errs towards "may": a call leads
//! to every overload and override, and a storage pointer may point to any variable that the same entry point takes whole.

use super::{body::Body, path::Path};
use crate::{
    code::{Layout, Lineage, StorageField, StorageType},
    compile::{Build, ContractKind, Node, NodeKind, Source, SourceId, SourceRange},
};
use alloy_primitives::U512;
use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
};

/// The selector of an external function; `None` for `receive` and `fallback`.
pub(super) type Entry = Option<[u8; 4]>;

pub(super) struct Writers<'a> {
    functions: Vec<Function<'a>>,
    /// Each entry point, with the indices of the functions that it may run.
    entries: Vec<(Entry, BTreeSet<usize>)>,
    by_name: BTreeMap<&'a str, Vec<usize>>,
    bases: BTreeSet<String>,
}

struct Function<'a> {
    id: SourceId,
    source: &'a Source,
    node: &'a Node,
    /// Its contract's position in the lineage; `None` for a library or free function.
    base: Option<usize>,
    body: OnceCell<Body<'a>>,
}

impl<'a> Function<'a> {
    fn body(&self) -> &Body<'a> {
        self.body.get_or_init(|| Body::of(self.source, self.node))
    }
}

impl<'a> Writers<'a> {
    pub(super) fn of(build: &'a Build, lineage: &Lineage<'_>) -> Self {
        let functions = functions(build, lineage);
        let (mut by_name, mut entries) = (BTreeMap::<&str, Vec<usize>>::new(), BTreeMap::new());
        for (at, &Function { node, base, .. }) in functions.iter().enumerate() {
            by_name.entry(&node.name).or_default().push(at);
            if base.is_some() && (node.selector.is_some() || matches!(node.name.as_str(), "receive" | "fallback")) {
                // An override comes later.
                entries.insert((node.selector, &node.name), at);
            }
        }
        let bases = lineage.contracts.iter().map(|(_, it)| it.name.clone()).collect();
        let entries = Vec::from_iter(entries.into_iter().map(|((selector, _), at)| (selector, at)));
        let mut this = Self { functions, entries: Vec::new(), by_name, bases };
        this.entries = entries.into_iter().map(|(selector, at)| (selector, this.reached(vec![at]))).collect();
        this
    }

    /// Whether a qualifier stands for the contract itself.
    pub(super) fn is_self(&self, name: &str) -> bool {
        matches!(name, "this" | "super") || self.bases.contains(name)
    }

    /// The entry points that may write a part of a variable, each with the writes.
    pub(super) fn of_path(
        &self,
        layout: &Layout,
        variable: &StorageField,
        path: &Path,
    ) -> Vec<(Entry, Vec<SourceRange>)> {
        let writes = |reached: &BTreeSet<usize>| {
            let mut uses = self.uses(layout, reached, variable);
            uses.retain(|(used, _)| used.overlaps(path));
            let has_pointer = uses.iter().any(|(used, _)| !used.is_value());
            let mut writes = Vec::from_iter(uses.iter().filter_map(|(_, write)| *write));
            for function in reached.iter().map(|at| &self.functions[*at]) {
                let Body { stored_slots, pointer_writes, .. } = function.body();
                let is_stored = stored_slots.iter().any(|it| U512::from(*it) == variable.begin >> 5);
                writes.extend(is_stored.then_some((function.id, function.node.span)));
                let indirect = pointer_writes.iter().filter(|(steps, _)| has_pointer && may_hit(layout, steps, path));
                writes.extend(indirect.map(|(_, span)| (function.id, *span)));
            }
            writes
        };
        let all = self.entries.iter().map(|(entry, reached)| (*entry, writes(reached)));
        all.filter(|(_, writes)| !writes.is_empty()).collect()
    }

    /// The entry points that may run the code at a range.
    pub(super) fn callers(&self, (source, span): SourceRange) -> Vec<Entry> {
        let function = self.functions.iter().position(|it| it.id == source && it.node.span.contains(span));
        let callers = self.entries.iter().filter(|(_, reached)| function.is_some_and(|it| reached.contains(&it)));
        callers.map(|(entry, _)| *entry).collect()
    }

    /// The variables that a call of the contract's own function may read.
    pub(super) fn read_by<'l>(&self, layout: &'l Layout, function: &str) -> Vec<(&'l StorageField, Path)> {
        let reached = self.reached(self.named(function).filter(|at| self.functions[*at].base.is_some()).collect());
        let uses = |variable| self.uses(layout, &reached, variable).into_iter().map(move |(path, _)| (variable, path));
        layout.variables().flat_map(uses).collect()
    }

    /// The parts of a variable that some functions use, each with the write, if it is one.
    fn uses(
        &self,
        layout: &Layout,
        functions: &BTreeSet<usize>,
        variable: &StorageField,
    ) -> Vec<(Path, Option<SourceRange>)> {
        let is_namespaced = !layout.fields.contains(variable);
        let functions = functions.iter().map(|at| &self.functions[*at]).filter(|it| is_namespaced || it.base.is_some());
        let uses = functions.flat_map(|function| {
            let uses = if is_namespaced { &function.body().pointer_uses } else { &function.body().uses };
            uses.iter().map(|it| (function.id, it))
        });
        let own = uses.filter_map(|(source, it)| {
            let (name, steps) = if self.is_self(it.name) { it.steps.split_first()? } else { (&it.name, &it.steps[..]) };
            (*name == variable.name).then(|| (Path::of(layout, variable, steps), it.write.map(|span| (source, span))))
        });
        own.collect()
    }

    fn named(&self, name: &str) -> impl Iterator<Item = usize> {
        self.by_name.get(name).into_iter().flatten().copied()
    }

    /// These functions, and those that they may run.
    fn reached(&self, mut open: Vec<usize>) -> BTreeSet<usize> {
        let (mut seen, is_member) = (BTreeSet::new(), |at: usize| self.functions[at].base.is_some());
        while let Some(at) = open.pop() {
            if !seen.insert(at) {
                continue;
            }
            let body = self.functions[at].body();
            open.extend(
                body.uses.iter().flat_map(|it| self.named(it.name)).filter(|to| is_member(at) || !is_member(*to)),
            );
            for (receiver, name) in &body.members {
                open.extend(self.named(name).filter(|to| is_member(*to) == self.is_self(receiver)));
            }
        }
        seen
    }
}

/// The functions and modifiers that a contract's code can contain, those of its bases before its own.
fn functions<'a>(build: &'a Build, lineage: &Lineage<'_>) -> Vec<Function<'a>> {
    let mut found = Vec::new();
    for id in &lineage.sources {
        let source: &Source = build.source(*id);
        let contracts = Vec::from_iter(source.ast.nodes.iter().filter(|it| it.kind == NodeKind::Contract));
        let is_library = |name: &String| {
            source.ast.contract_kinds.iter().any(|(it, kind)| it == name && *kind == ContractKind::Library)
        };
        for node in source.ast.nodes.iter().filter(|it| matches!(it.kind, NodeKind::Function | NodeKind::Modifier)) {
            let owner = contracts.iter().find(|it| it.span.contains(node.span)).map(|it| &it.name);
            let base = lineage.contracts.iter().position(|(of, it)| of == id && Some(&it.name) == owner);
            // Before 0.5, a constructor may have the name of its contract.
            let has_runtime_code = node.span.text(&source.text).ends_with('}') && Some(&node.name) != owner;
            if has_runtime_code && (base.is_some() || owner.is_none_or(is_library)) {
                found.push(Function { id: *id, source, node, base, body: OnceCell::new() });
            }
        }
    }
    found.sort_by_key(|it| it.base);
    found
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
