//! [`Inlining`] tracks which function bodies end up in each file's bytecode: its bases, the libraries that it calls,
//! and the contracts that it creates. Other imports matter only through the declarations that it uses (`usage.rs`).
//! Tests are linked to the contracts that they create instead of inlining them (`link.rs`).

use super::{closures::FileId, graph::Graph, interface::digest, names::Names, usage::Usage};
use crate::project::FileRole;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

/// A contract, by its file and its name.
pub(super) type Named = (FileId, String);

/// The inputs of one file's bytecode.
#[derive(Debug, Default)]
pub(super) struct Inputs {
    /// The files whose whole text matters, itself included.
    pub(super) inlined: BTreeSet<FileId>,
    /// The contracts that it creates and is linked to.
    pub(super) linked: BTreeSet<Named>,
    /// Whether it reads the bytecode of one of the project's contracts.
    pub(super) reads_bytecode: bool,
}

/// The direct dependencies of one file.
#[derive(Debug)]
struct Uses {
    inlines: BTreeSet<FileId>,
    creates: BTreeSet<Named>,
    copies: BTreeSet<FileId>,
    /// The files of its bases, interfaces included.
    inherits: BTreeSet<FileId>,
    /// The files whose `interfaceId` it reads, and whether a constant passes one on to importers.
    identifies: BTreeSet<FileId>,
    exports_id: bool,
}

impl Uses {
    fn embedded(&self) -> impl Iterator<Item = FileId> {
        self.creates.iter().map(|(file, _)| file).chain(&self.copies).copied()
    }
}

/// The inputs of each file of a graph.
#[derive(Debug)]
pub(super) struct Inlining {
    names: Vec<Arc<Names>>,
    uses: Vec<Uses>,
    usage: Usage,
    /// The files whose contracts production code creates.
    created: BTreeSet<FileId>,
    /// A hash of the long literals in production code. One may be the code hash of a created contract (`metadata.rs`),
    /// which covers all of its imports, so that contract is recompiled when a literal is updated.
    literals: u128,
    linked: BTreeMap<FileId, Arc<Inputs>>,
}

impl Inlining {
    /// `names` has one entry per file of the graph, in order. No file is linked yet.
    pub(super) fn of(graph: &Graph, names: Vec<Arc<Names>>) -> Self {
        let (contracts, inlinable) = (index(&names, |it| &it.contracts), index(&names, |it| &it.inlinable));
        let interfaces = index(&names, |it| &it.interfaces);
        let global: Vec<FileId> = (0..names.len()).filter(|id| names[*id].has_global_using).collect();
        let uses = names.iter().enumerate().map(|(id, own)| {
            let find = |index: &Index<'_>, used: &BTreeSet<String>| -> BTreeSet<Named> {
                let found = used.iter().filter_map(|name| index.get(name.as_str())).flatten();
                found.filter(|(file, _)| graph.depends_on(id, *file)).cloned().collect()
            };
            let files = |found: BTreeSet<Named>| found.into_iter().map(|(file, _)| file);
            let inlines = files(find(&contracts, &own.bases)).chain(files(find(&inlinable, &own.mentions)));
            let types = |used| files(find(&contracts, used)).chain(files(find(&interfaces, used))).collect();
            Uses {
                inherits: types(&own.bases),
                identifies: types(&own.identifies),
                exports_id: !own.identifies.is_empty()
                    && own.interface.declarations.iter().any(|declaration| {
                        declaration.mentions.contains("interfaceId") && declaration.mentions.contains("type")
                    }),
                inlines: inlines.chain(global.iter().copied().filter(|file| graph.depends_on(id, *file))).collect(),
                creates: find(&contracts, &own.creates),
                copies: files(find(&contracts, &own.copies)).collect(),
            }
        });
        let uses = Vec::from_iter(uses);
        let production = || graph.files.values().zip(&uses).filter(|(file, _)| file.role == FileRole::Contract);
        let created = production().flat_map(|(_, uses)| uses.embedded()).collect();
        let literals = production().flat_map(|(file, _)| &file.header.long_hex);
        let literals = literals.map(|literal| digest(&[literal])).fold(0, u128::wrapping_add);
        Self { uses, created, literals, usage: Usage::of(graph, &names), names, linked: BTreeMap::new() }
    }

    /// Links a test to the contracts that it creates, in the files that `can_link` accepts.
    pub(super) fn link(&mut self, graph: &Graph, test: FileId, can_link: impl Fn(FileId) -> bool) {
        let can_link = |file| file != test && can_link(file);
        // Bytecode that a test reads or hashes must not be stubbed, nor may the contracts embedded in it.
        let copies = self.reach([test], can_link).into_iter().flat_map(|file| self.uses[file].copies.clone());
        let copied = self.reach(copies, |_| false);
        let can_link = |file| can_link(file) && !copied.contains(&file);
        let inlined = self.reach([test], can_link);
        let created = inlined.iter().flat_map(|file| &self.uses[*file].creates);
        let linked = created.filter(|(file, _)| can_link(*file)).cloned().collect();
        let reads_bytecode = copied.iter().any(|file| *file != test && !graph.file(*file).foreign);
        self.linked.insert(test, Arc::new(Inputs { inlined, linked, reads_bytecode }));
    }

    pub(super) fn inputs(&self, file: FileId) -> Arc<Inputs> {
        let unlinked = || Arc::new(Inputs { inlined: self.reach([file], |_| false), ..Inputs::default() });
        self.linked.get(&file).cloned().unwrap_or_else(unlinked)
    }

    /// The files whose contracts are embedded in this file's bytecode.
    pub(super) fn embedded(&self, file: FileId) -> Vec<FileId> {
        let uses = self.reach([file], |_| false).into_iter().map(|file| &self.uses[file]);
        uses.flat_map(Uses::embedded).collect()
    }

    /// Whether a file has tests, or builds on a test framework.
    pub(super) fn has_tests(&self, file: FileId) -> bool {
        self.reach([file], |_| true).iter().any(|file| self.names[*file].has_tests)
    }

    /// Whether the project's own code that a file may inline mentions `gasleft`.
    pub(super) fn mentions_gas(&self, graph: &Graph, file: FileId) -> bool {
        self.inputs(file)
            .inlined
            .iter()
            .any(|id| self.names[*id].mentions.contains("gasleft") && !graph.file(*id).foreign)
    }

    /// A hash of the source code that the output for a file with these `inputs` depends on.
    pub(super) fn fingerprint(&self, graph: &Graph, file: FileId, inputs: &Inputs) -> u128 {
        let (mut inherited, mut open) = (BTreeSet::new(), Vec::from_iter(inputs.inlined.iter().copied()));
        while let Some(id) = open.pop() {
            open.extend(self.uses[id].inherits.iter().filter(|base| inherited.insert(**base)));
        }
        let exporters = graph.closures.of_id(file).ones().filter(|id| self.uses[*id].exports_id);
        inherited.extend(exporters.chain(inputs.inlined.iter().copied()).flat_map(|id| &self.uses[id].identifies));
        let literals = if self.created.is_disjoint(&inputs.inlined) { 0 } else { self.literals };
        self.usage.fingerprint(graph, file, &inputs.inlined, &inherited).wrapping_add(literals)
    }

    fn reach(&self, from: impl IntoIterator<Item = FileId>, is_linked: impl Fn(FileId) -> bool) -> BTreeSet<FileId> {
        let (mut reached, mut open) = (BTreeSet::new(), Vec::from_iter(from));
        while let Some(file) = open.pop() {
            if reached.insert(file) {
                let Uses { inlines, creates, copies, .. } = &self.uses[file];
                open.extend(inlines.iter().chain(copies));
                open.extend(creates.iter().map(|(file, _)| *file).filter(|file| !is_linked(*file)));
            }
        }
        reached
    }
}

/// Definitions by each name that may refer to them.
type Index<'a> = HashMap<&'a str, BTreeSet<Named>>;

fn index(names: &[Arc<Names>], defined: fn(&Names) -> &BTreeSet<String>) -> Index<'_> {
    let mut index = Index::new();
    for (file, names) in names.iter().enumerate() {
        for name in defined(names) {
            index.entry(name).or_default().insert((file, name.clone()));
        }
    }
    // An alias can be imported under another alias.
    let mut grows = true;
    while std::mem::take(&mut grows) {
        for (alias, original) in names.iter().flat_map(|names| &names.aliases) {
            for definition in index.get(original.as_str()).cloned().unwrap_or_default() {
                grows |= index.entry(alias).or_default().insert(definition);
            }
        }
    }
    index
}
