//! The imports of a source. Generated code must name the type of each value that it handles, also where the source does not
//! import that type.

use super::targets::SourceFile;
use crate::spec::lexer::is_word;
use alloy_primitives::{hex, keccak256};
use bellwether_syntax::tree::{Syntax, Tree};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The start of the name under which a type is imported.
pub(super) const ALIAS: &str = "spec$type";

/// A file and its transitive imports, nearest first.
pub(super) fn closure(files: &[SourceFile<'_>], file: usize) -> Vec<usize> {
    let mut unseen: HashMap<_, _> = files.iter().map(|file| file.name).zip(0..).filter(|(_, at)| *at != file).collect();
    let (mut found, mut next) = (vec![file], 0);
    while let Some(at) = found.get(next).copied() {
        found.extend(files[at].tree.imports().filter_map(|name| unseen.remove(name)));
        next += 1;
    }
    found
}

/// The contracts and file-level types that are declared in a file's imports and not in its scope, each with its source.
pub(super) struct ForeignTypes<'a>(BTreeMap<&'a str, &'a str>);

impl<'a> ForeignTypes<'a> {
    pub(super) fn of(files: &[SourceFile<'a>], file: usize) -> Self {
        let visible = BTreeSet::from_iter(files[file].tree.symbols());
        let is_foreign = |it: &Tree<'_>| {
            !visible.contains(it.name())
                && matches!(
                    it.syntax(),
                    Syntax::Contract(_) | Syntax::Struct { .. } | Syntax::Enum { .. } | Syntax::ValueType { .. }
                )
        };
        let mut types = BTreeMap::new();
        for source in closure(files, file).into_iter().rev().map(|at| &files[at]) {
            types.extend(
                source.tree.definitions().filter(is_foreign).map(|definition| (definition.name(), source.name)),
            );
        }
        Self(types)
    }

    /// solc's name of a type, with aliases for the foreign types in it.
    pub(super) fn aliased(&self, ty: &str) -> String {
        let mut text = String::new();
        for piece in ty.split_inclusive(|it| !is_word(it)) {
            let source = self.0.get(piece.trim_end_matches(|it| !is_word(it))).filter(|_| !text.ends_with('.'));
            text += &source.map_or_else(|| piece.to_owned(), |source| alias(source, piece));
        }
        text
    }

    /// The import directives for the aliases in some code.
    pub(super) fn directives(&self, code: &str) -> String {
        let all = self.0.iter().map(|(name, source)| (name, source, alias(source, name)));
        let used = all.filter(|(.., alias)| code.contains(alias));
        used.map(|(name, source, alias)| {
            format!("\nimport {{{name} as {alias}}} from \"{}\";", source.as_bytes().escape_ascii())
        })
        .collect()
    }
}

fn alias(source: &str, name: &str) -> String {
    format!("{ALIAS}{}${name}", hex::encode(&keccak256(source)[..4]))
}
