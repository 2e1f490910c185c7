//! Finds the definitions that the names in code refer to.

use super::{
    model::Semantics,
    names::{self, Symbol},
};
use crate::compile::build::SourceId;
use bellwether_syntax::{ContractKind, NodeKind, Span, StructDeclaration, Syntax, Tree, file_semantics::Binding};

/// The use of a name, in Solidity or in assembly.
#[derive(Debug, Clone, Copy)]
pub struct Reference<'a> {
    pub span: Span,
    pub definition: Tree<'a>,
}

/// What a part of a dotted name stands for.
enum Target<'a> {
    File(SourceId),
    Definition(Tree<'a>),
}

impl<'a> Semantics<'a> {
    /// What a name or member refers to, without regard to overrides. Empty for a built-in. There are several definitions only
    /// if libraries in other files attach equal functions to a type.
    pub fn definitions(&self, name: Tree<'a>) -> Vec<Tree<'a>> {
        // Built-ins have no id, or a negative one.
        let Some(id) = name.referenced().filter(|id| *id >= 0) else { return Vec::new() };
        if let Some(definition) = name.declaration(id) {
            return vec![definition];
        }
        let mut found = match name.syntax() {
            Syntax::Member { name: member, .. } if name.is_attached_function() => self.attachable(name, member),
            Syntax::Member { base, name: member } => self.members_of_value(base, member),
            _ => self.lookup(name, name.name()),
        };
        found.retain(|definition| definition.source() != name.source());
        if found.iter().any(|definition| name.has_parameters_of(*definition)) {
            found.retain(|definition| name.has_parameters_of(*definition));
        }
        if !name.is_attached_function() {
            found.truncate(1);
        }
        found
    }

    /// All uses of declared names in some code.
    pub fn references(&self, code: Tree<'a>) -> Vec<Reference<'a>> {
        let mut found = Vec::new();
        for node in code.descendants() {
            if let Syntax::Assembly(block) = node.syntax() {
                for reference in block.references() {
                    let definition = self.in_assembly(node, reference.name, reference.id);
                    found.extend(definition.map(|definition| Reference { span: reference.span, definition }));
                }
            } else if let Some(span) = node.span() {
                found.extend(self.definitions(node).into_iter().map(|definition| Reference { span, definition }));
            }
        }
        found
    }

    /// Whether some code uses a state variable or struct member. No import can rename one, so only its namesakes are resolved.
    pub fn uses_variable(&self, code: Tree<'a>, variable: Tree<'a>) -> bool {
        code.descendants().any(|node| match node.syntax() {
            Syntax::Assembly(_) => self.references(node).iter().any(|reference| reference.definition == variable),
            _ => node.last_name() == variable.name() && self.definitions(node).contains(&variable),
        })
    }

    /// The definitions that `Name` or `Module.Library.name` stands for at a node, local variables apart. Overloads and
    /// overridden functions are included, the most derived first.
    pub fn lookup(&self, context: Tree<'a>, path: &str) -> Vec<Tree<'a>> {
        let mut segments = path.split('.');
        let first = segments.next().unwrap_or_default();
        let mut members = self.members(context.enclosing_contract(), first);
        members.retain(|member| !member.is_private() || member.parent() == context.enclosing_contract());
        let mut targets = Vec::from_iter(members.into_iter().map(Target::Definition));
        if targets.is_empty() && context.exists() {
            targets = self.in_file(context.source(), first);
        }
        for segment in segments {
            targets = match targets.first() {
                Some(Target::File(file)) => self.in_file(*file, segment),
                Some(Target::Definition(owner)) => {
                    self.members(*owner, segment).into_iter().map(Target::Definition).collect()
                }
                None => break,
            };
        }
        let definition = |target| if let Target::Definition(definition) = target { Some(definition) } else { None };
        targets.into_iter().filter_map(definition).collect()
    }

    /// Whether a source declares or imports something under this name.
    pub fn is_visible(&self, source: SourceId, name: &str) -> bool {
        !names::symbols(self.build, source, name).is_empty()
    }

    /// The names that imports give to definitions, each after the original. This needs no tree.
    pub fn import_aliases(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let files = self.build.sources.iter().map(|source| &source.semantics);
        files.flat_map(|file| &file.imports).filter_map(|import| match &import.binding {
            Binding::Symbol { original, local } if original != local => Some((original.as_str(), local.as_str())),
            _ => None,
        })
    }

    pub(super) fn in_assembly(&self, block: Tree<'a>, name: &str, id: i64) -> Option<Tree<'a>> {
        block.declaration(id).or_else(|| self.lookup(block, name).first().copied())
    }

    fn in_file(&self, source: SourceId, name: &str) -> Vec<Target<'a>> {
        let mut targets = Vec::new();
        for symbol in names::symbols(self.build, source, name) {
            match symbol {
                Symbol::File(file) => targets.push(Target::File(file)),
                Symbol::Definition(file, name) => {
                    let definitions = self.tree(file).definitions().filter(|definition| definition.name() == name);
                    targets.extend(definitions.map(Target::Definition));
                }
            }
        }
        targets
    }

    /// The members of this name in a struct, an enum, or a contract and its bases.
    fn members(&self, owner: Tree<'a>, name: &str) -> Vec<Tree<'a>> {
        let is_named = |member: &Tree<'_>| member.name() == name;
        match owner.syntax() {
            Syntax::Contract(_) => {
                self.with_bases(owner).into_iter().flat_map(Tree::definitions).filter(is_named).collect()
            }
            Syntax::Struct { members } | Syntax::Enum { members } => members.iter().filter(is_named).collect(),
            _ => Vec::new(),
        }
    }

    /// The candidates for `base.member`.
    fn members_of_value(&self, base: Tree<'a>, member: &str) -> Vec<Tree<'a>> {
        if base.name() == "super" {
            return self.members(base.enclosing_contract(), member);
        }
        let mut words = base.ty().split(' ');
        match (words.next(), words.next()) {
            (Some("contract"), Some(name)) => match names::nearest(self.build, base.source(), name) {
                Some(contract) => self.members(self.contract_tree(contract), member),
                None => Vec::new(),
            },
            (Some("struct"), Some(name)) => self
                .structs_named(base.source(), name)
                .flat_map(|definition| self.members(definition, member))
                .collect(),
            _ => self.lookup(base, &format!("{}.{member}", base.dotted_name())),
        }
    }

    /// The structs with a canonical name in a source and its imports, nearest first.
    fn structs_named(&self, source: SourceId, name: &str) -> impl Iterator<Item = Tree<'a>> {
        self.struct_declarations(source, name).map(|(file, declaration)| self.at((file, declaration.span)))
    }

    /// The structs with a qualified name that a source can see, the nearest first.
    pub fn struct_declarations(
        &self,
        source: SourceId,
        name: &str,
    ) -> impl Iterator<Item = (SourceId, &'a StructDeclaration)> {
        self.build.nearest_imports(source).into_iter().filter_map(move |file| {
            let structs = &self.build.source(file).semantics.declarations.structs;
            Some((file, structs.iter().find(|declared| declared.name == name)?))
        })
    }

    /// The library functions and free functions that `using` may attach under a name.
    fn attachable(&self, context: Tree<'a>, name: &str) -> Vec<Tree<'a>> {
        let mut found = Vec::new();
        for file in self.build.nearest_imports(context.source()) {
            let nodes = self.build.source(file).semantics.nodes.iter();
            let functions = nodes.filter(|node| node.kind == NodeKind::Function && node.name == name);
            found.extend(functions.map(|function| self.at((file, function.span))));
        }
        if found.is_empty() {
            // An import has renamed a free function.
            found = self.lookup(context, name);
        }
        found.retain(|function| match function.parent().syntax() {
            Syntax::Contract(owner) => owner.kind() == ContractKind::Library,
            _ => true,
        });
        found
    }
}
