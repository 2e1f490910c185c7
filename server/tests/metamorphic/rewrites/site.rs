//! A [`Site`] is the contract that a rewrite changes, and a [`Rewrite`] holds the edits.

use crate::metamorphic::edits::Sources;
use bellwether_source::compile::{Build, Semantics, Source, Span};
use bellwether_syntax::Tree;
use std::{collections::BTreeMap, path::Path};

pub(super) struct Site<'a> {
    pub(super) build: &'a Build,
    pub(super) semantics: Semantics<'a>,
    pub(super) contract: Tree<'a>,
    /// The minor and patch version of its compiler.
    pub(super) solc: (u64, u64),
    /// The project's own files.
    pub(super) sources: &'a Sources,
}

#[derive(Default)]
pub(super) struct Rewrite {
    /// What was changed, in words.
    pub(super) description: String,
    /// The identifiers that were renamed.
    pub(super) old_names: Vec<String>,
    edits: BTreeMap<String, Vec<(Span, String)>>,
}

impl<'a> Site<'a> {
    pub(super) fn source(&self) -> &'a Source {
        self.build.source(self.contract.source())
    }

    pub(super) fn file(&self) -> Tree<'a> {
        self.contract.parent()
    }

    pub(super) fn text(&self, node: Tree<'_>) -> &'a str {
        self.semantics.text(node)
    }

    /// The end of the file's last pragma or import, where an import may follow.
    pub(super) fn after_imports(&self) -> u32 {
        let is_header =
            |node: &Tree<'_>| ["pragma", "import"].iter().any(|keyword| self.text(*node).starts_with(keyword));
        self.file().definitions().take_while(is_header).filter_map(Tree::span).last().map_or(0, |span| span.end)
    }

    /// The name of a new file beside the contract's.
    pub(super) fn beside(&self, name: &str) -> String {
        Path::new(&self.source().name).with_file_name(name).display().to_string().replace('\\', "/")
    }

    pub(super) fn pragma(&self) -> String {
        format!("// SPDX-License-Identifier: MIT\npragma solidity >=0.{}.0;\n", self.solc.0)
    }
}

impl Rewrite {
    pub(super) fn new(description: String) -> Self {
        Self { description, ..Self::default() }
    }

    pub(super) fn replace(&mut self, file: &str, span: Span, text: impl Into<String>) {
        self.edits.entry(file.to_owned()).or_default().push((span, text.into()));
    }

    /// A file that does not exist starts empty.
    pub(super) fn insert(&mut self, file: &str, offset: u32, text: impl Into<String>) {
        self.replace(file, Span::new(offset, offset), text);
    }

    /// The changed files. Insertions at one offset keep their order.
    pub(super) fn apply(&self, sources: &Sources) -> Sources {
        let mut changed = Sources::new();
        for (file, edits) in &self.edits {
            let (mut text, mut edits) = (sources.get(file).cloned().unwrap_or_default(), edits.clone());
            edits.sort_by_key(|(span, _)| *span);
            for (span, replacement) in edits.iter().rev() {
                text.replace_range(span.start as usize..span.end as usize, replacement);
            }
            changed.insert(file.clone(), text);
        }
        changed
    }
}
