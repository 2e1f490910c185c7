//! An [`Instrumenter`] rewrites sources in memory so that their bytecode evaluates annotations. Each annotation becomes functions of
//! its contract, and each place where it applies forks to them (see `hook.rs`).
//!
//! The compiler supplies the types. Where one is needed, the expression is written out as a *probe*, and its type is read from the
//! next syntax tree. Sources are rewritten until no probe is left.
//!
//! The bytecode of a file depends only on that file and its imports, so it is the same in every compilation. An annotation adds
//! nothing to an imported file but getters, which no other code calls.

mod additions;
mod clauses;
mod edits;
mod functions;
mod history;
mod imports;
mod initialization;
mod numbers;
mod parameters;
mod pass;
mod ranges;
mod runtime;
mod scope;
mod state;
mod targets;
mod values;
mod writer;
mod writes;

pub(crate) use edits::{Location, Rewritten};
pub(crate) use runtime::{AFTER, BEFORE};
pub(crate) use targets::SourceFile;
pub use writer::{Operand, Role};

use super::{annotation::AnnotationId, types::Type};
use bellwether_syntax::{SyntaxTree, Tree};
use pass::{Knowledge, Pass};
use semver::Version;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use targets::Host;

pub(crate) struct Instrumenter<'a> {
    files: &'a [SourceFile<'a>],
    hosts: Vec<Host<'a>>,
    known: Knowledge,
}

impl<'a> Instrumenter<'a> {
    /// `files` are the annotated sources, their imports and their importers.
    pub(crate) fn new(files: &'a [SourceFile<'a>], solc: &Version) -> Self {
        Self { files, hosts: Host::all(files, solc), known: Knowledge::default() }
    }

    /// The files that change, by name.
    pub(crate) fn rewrite(&mut self) -> BTreeMap<&'a str, Rewritten> {
        loop {
            let rejected = self.known.errors.len();
            let rewritten = Pass::new(self.files, &self.hosts, &mut self.known).run();
            if self.known.errors.len() == rejected {
                return rewritten.into_iter().map(|(file, it)| (self.files[file].name, it)).collect();
            }
        }
    }

    /// Reads the types of a file's probes from its syntax tree.
    pub(crate) fn learn(&mut self, rewritten: &Rewritten, tree: &Value) {
        let tree = SyntaxTree::of_json(tree);
        let typed = Tree::new(&tree).descendants().filter(|node| !node.ty().is_empty());
        let types: HashMap<_, _> = typed.map(|node| (node.span(), node.ty())).collect();
        let Some((first, _)) = rewritten.probes.first() else { return };
        let foreign = imports::ForeignTypes::of(self.files, self.hosts[first.host].file);
        for (probe, span) in &rewritten.probes {
            self.known
                .types
                .insert(*probe, Type::read(&foreign.aliased(types.get(&Some(*span)).unwrap_or(&"no value"))));
        }
    }

    /// Leaves an annotation out from now on. Returns whether it was still in use.
    pub(crate) fn reject(&mut self, id: AnnotationId, why: String) -> bool {
        let is_new = !self.known.errors.contains_key(&id);
        self.known.errors.entry(id).or_insert(why);
        is_new
    }

    /// The annotations that a file declares or applies, each with its operands or its error.
    pub(crate) fn results(&self, file: &str) -> Vec<(AnnotationId, Result<Vec<Operand>, String>)> {
        let Knowledge { errors, operands, uses, .. } = &self.known;
        let result = |id: &AnnotationId| {
            errors.get(id).cloned().map_or_else(|| Ok(operands.get(id).cloned().unwrap_or_default()), Err)
        };
        uses.iter().filter(|(at, _)| self.files[*at].name == file).map(|(_, id)| (*id, result(id))).collect()
    }
}
