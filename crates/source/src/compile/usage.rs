//! [`Usage`] finds the declarations of other files that some code depends on: those that it names, and in turn those
//! that they name. Names are not resolved, so every declaration of a name counts.

use super::{closures::FileId, graph::Graph, interface::digest, names::Names};
use alloy_primitives::map::HashMap;
use fixedbitset::FixedBitSet;
use std::{collections::BTreeSet, num::Wrapping, sync::Arc};

/// The index of a declared name.
type Symbol = usize;

/// An index of the declarations of a graph.
#[derive(Debug)]
pub(super) struct Usage {
    files: Vec<FileUsage>,
    /// The declarations of each symbol.
    declarations: Vec<Vec<Declared>>,
}

#[derive(Debug, Default)]
struct FileUsage {
    /// A hash of its text and of the files that its imports lead to.
    whole: Wrapping<u128>,
    /// The same with only its unnamed declarations in place of its text.
    unnamed: Wrapping<u128>,
    /// The symbols that matter to code that inlines the file.
    mentioned: FixedBitSet,
    /// The symbols that matter to every importer.
    exposed: FixedBitSet,
    declared: FixedBitSet,
}

#[derive(Debug)]
struct Declared {
    file: FileId,
    is_top_level: bool,
    digest: u128,
    mentions: Vec<Symbol>,
}

impl Usage {
    pub(super) fn of(graph: &Graph, names: &[Arc<Names>]) -> Self {
        let mut symbols: HashMap<&str, Symbol> = HashMap::default();
        for name in names.iter().flat_map(|name| &name.interface.declarations).filter_map(|it| it.name.as_deref()) {
            let next = symbols.len();
            symbols.entry(name).or_insert(next);
        }
        let symbol = |name: &String| symbols.get(name.as_str()).copied();
        let mut usage = Self { files: Vec::new(), declarations: (0..symbols.len()).map(|_| Vec::new()).collect() };
        for (id, ((name, file), names)) in graph.files.iter().zip(names).enumerate() {
            let imports = Wrapping(digest(&Vec::from_iter(file.imports.iter().chain([name]).map(String::as_str))));
            let mut own = FileUsage {
                whole: imports + Wrapping(digest(&[&file.digest])),
                unnamed: imports,
                mentioned: names.mentions.iter().chain(&names.imported).filter_map(symbol).collect(),
                exposed: names.aliases.iter().flat_map(|(alias, name)| [alias, name]).filter_map(symbol).collect(),
                ..FileUsage::default()
            };
            for declaration in &names.interface.declarations {
                let (digest, is_top_level) = (declaration.digest, declaration.is_top_level);
                let mentions = Vec::from_iter(declaration.mentions.iter().filter_map(symbol));
                let Some(declared) = declaration.name.as_ref().and_then(symbol) else {
                    own.unnamed += digest;
                    own.exposed.extend(mentions);
                    continue;
                };
                own.declared.extend([declared]);
                usage.declarations[declared].push(Declared { file: id, is_top_level, digest, mentions });
            }
            usage.files.push(own);
        }
        usage
    }

    /// A hash of all that the output for `file` depends on: the text of the `inlined` files, every declaration of the
    /// `inherited` ones, and the used declarations of its other imports.
    pub(super) fn fingerprint(
        &self,
        graph: &Graph,
        file: FileId,
        inlined: &BTreeSet<FileId>,
        inherited: &BTreeSet<FileId>,
    ) -> u128 {
        let (mut sum, mut used) = (Wrapping(0), FixedBitSet::with_capacity(self.declarations.len()));
        let (mut others, mut declared) = (graph.closures.of_id(file).clone(), used.clone());
        for id in inlined {
            others.set(*id, false);
            sum += self.files[*id].whole;
            used.union_with(&self.files[*id].mentioned);
        }
        for other in others.ones().map(|id| &self.files[id]) {
            sum += other.unnamed;
            used.union_with(&other.exposed);
            declared.union_with(&other.declared);
        }
        inherited.iter().for_each(|id| used.union_with(&self.files[*id].declared));
        let imported = |symbol: Symbol| self.declarations[symbol].iter().filter(|it| others.contains(it.file));
        // Two imports of one name can be an error, even if nothing uses it.
        used.extend(declared.ones().filter(|symbol| imported(*symbol).filter(|it| it.is_top_level).count() > 1));
        let mut open = Vec::from_iter(used.intersection(&declared));
        while let Some(symbol) = open.pop() {
            for declaration in imported(symbol) {
                sum += declaration.digest;
                open.extend(declaration.mentions.iter().filter(|mention| !used.put(**mention)));
            }
        }
        sum.0
    }
}
