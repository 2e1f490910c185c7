//! Finds the code that an annotation is about: a contract, a function, a state variable or a statement.

use super::{
    runtime::Runtime,
    scope::{Result, invalid},
};
use crate::{
    spec::{
        annotation::{Annotation, Member},
        types::Type,
    },
    syntax::{
        Comments, ContractKind, Span,
        tree::{Syntax, Tree},
    },
};
use semver::Version;
use serde_json::Value;

/// A source with solc's syntax tree of it.
pub(crate) struct SourceFile<'a> {
    pub(crate) name: &'a str,
    pub(crate) text: &'a str,
    pub(crate) tree: &'a Value,
    pub(crate) annotations: &'a [Annotation],
}

/// A contract, interface or library that code may be added to.
pub(super) struct Host<'a> {
    /// The index of its file.
    pub(super) file: usize,
    pub(super) text: &'a str,
    pub(super) node: Tree<'a>,
    pub(super) span: Span,
    pub(super) kind: ContractKind,
    /// The AST ids of the contract and its bases, from most base-like to most derived.
    pub(super) lineage: Vec<i64>,
    pub(super) runtime: Runtime,
}

pub(super) enum Target<'a> {
    Contract,
    Function(Tree<'a>),
    Variable(Tree<'a>),
    Statement(Visit<'a>),
}

/// A node in a contract, with its ancestors and scope.
#[derive(Debug, Clone)]
pub(super) struct Visit<'a> {
    /// The path from the contract member down to the node.
    pub(super) path: Vec<Tree<'a>>,
    /// The parameters and local variables in scope.
    pub(super) locals: Vec<Tree<'a>>,
}

impl<'a> Visit<'a> {
    pub(super) fn node(&self) -> Tree<'a> {
        self.above(0)
    }

    pub(super) fn above(&self, levels: usize) -> Tree<'a> {
        self.path.iter().rev().nth(levels).copied().unwrap_or(Tree::EMPTY)
    }

    pub(super) fn parent(mut self) -> Self {
        self.path.pop();
        self
    }

    /// Whether the node is the initializer or the step of a `for` loop.
    pub(super) fn is_in_loop_head(&self) -> bool {
        self.above(1).loop_head().iter().any(|part| part.exists() && part.id() == self.node().id())
    }
}

impl<'a> Host<'a> {
    pub(super) fn all(files: &'a [SourceFile<'a>], solc: &Version) -> Vec<Self> {
        let definitions = files
            .iter()
            .enumerate()
            .flat_map(|(at, it)| Tree::new(it.tree).definitions().map(move |node| (at, it, node)));
        let hosts = definitions.filter_map(|(file, source, node)| {
            let Syntax::Contract(contract) = node.syntax() else { return None };
            let (lineage, runtime) =
                (contract.linearized().rev().collect(), Runtime::new(source.name, node.name(), solc));
            Some(Self { file, text: source.text, node, span: node.span()?, kind: contract.kind(), lineage, runtime })
        });
        hosts.collect()
    }

    /// Whether this contract is `other` or inherits from it.
    pub(super) fn is(&self, other: &Self) -> bool {
        other.node.id().is_some_and(|id| self.lineage.contains(&id))
    }

    pub(super) fn contains(&self, annotation: &Annotation) -> bool {
        (self.span.start..self.span.end).contains(&annotation.anchor)
    }

    pub(super) fn target(&self, annotation: &Annotation) -> Result<Target<'a>> {
        let starts_there = |node: Tree<'_>| node.span().is_some_and(|span| span.start == annotation.anchor);
        let member = match &annotation.member {
            None if starts_there(self.node) => return Ok(Target::Contract),
            None => self.node.definitions().find(|it| it.span().is_some_and(|span| span.end > annotation.anchor)),
            Some(_) if !starts_there(self.node) => return invalid("`#macro` must stand before a contract"),
            Some(member) => Some(self.member(member)?),
        };
        let member = member.unwrap_or(Tree::EMPTY);
        match member.syntax() {
            Syntax::Function(_) if starts_there(member) || annotation.member.is_some() => {
                return Ok(Target::Function(member));
            }
            Syntax::Variable(_) if starts_there(member) || annotation.member.is_some() => {
                return Ok(Target::Variable(member));
            }
            _ => {}
        }
        match visits(member, &|node| node.is_statement() && starts_there(node)).into_iter().next() {
            // An annotation on the initializer of a `for` applies to the whole loop.
            Some(visit) if visit.above(1).loop_head()[0].id() == visit.node().id() => {
                Ok(Target::Statement(visit.parent()))
            }
            Some(visit) => Ok(Target::Statement(visit)),
            None => invalid("an annotation must stand before a contract, a function, a state variable or a statement"),
        }
    }

    fn member(&self, Member { name, parameters }: &Member) -> Result<Tree<'a>> {
        let fits = |node: &Tree<'_>| match (node.syntax(), parameters) {
            (Syntax::Function(function), Some(names)) => {
                function.label() == name && function.parameters().count() == names.len()
            }
            (Syntax::Variable(_), None) => node.name() == name,
            _ => false,
        };
        let signature = parameters.as_ref().map(|names| format!("({})", names.join(", "))).unwrap_or_default();
        let missing = || invalid(format!("the macro is for a contract that itself defines `{name}{signature}`"));
        self.node.definitions().find(fits).map_or_else(missing, Ok)
    }

    /// The type of a variable as it is written, with its data location. Calldata becomes memory.
    pub(super) fn declared(&self, variable: Tree<'_>) -> String {
        let ty = Type::read(&variable.located_ty());
        let written = variable.type_name().span().map(|span| span.text(self.text));
        // The range of `address payable` leaves out its second word in some releases.
        let written = written.map(|it| if variable.ty() == "address payable" { variable.ty() } else { it });
        written.map_or_else(|| ty.name(), str::to_owned) + ty.location(&self.runtime.solc)
    }

    /// The range of a statement with its semicolon.
    pub(super) fn whole(&self, statement: Tree<'_>) -> Span {
        let span = statement.span().unwrap_or_default();
        let rest = &self.text[span.end as usize..];
        let next = if rest.starts_with(';') { Some(0) } else { Comments::of(rest).next_code(rest, 0) };
        next.filter(|at| rest[*at as usize..].starts_with(';'))
            .map_or(span, |at| Span::new(span.start, span.end + at + 1))
    }
}

/// The wanted nodes in a member of a contract, outer before inner.
pub(super) fn visits<'a>(member: Tree<'a>, wanted: &dyn Fn(Tree<'a>) -> bool) -> Vec<Visit<'a>> {
    fn walk<'a>(node: Tree<'a>, visit: &mut Visit<'a>, wanted: &dyn Fn(Tree<'a>) -> bool, found: &mut Vec<Visit<'a>>) {
        visit.path.push(node);
        found.extend(wanted(node).then(|| visit.clone()));
        let (outer, mut children) = (visit.locals.len(), Vec::from_iter(node.children()));
        children.sort_by_key(|child| child.span());
        for child in children {
            walk(child, visit, wanted, found);
            visit.locals.extend(child.declares());
        }
        visit.locals.truncate(outer);
        visit.path.pop();
    }
    let mut found = Vec::new();
    walk(member, &mut Visit { path: Vec::new(), locals: Vec::new() }, wanted, &mut found);
    found
}
