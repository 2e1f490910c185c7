//! Finds the code that an annotation is about: a contract, a function, a state variable or a statement.

use super::{
    runtime::Runtime,
    scope::{Result, invalid},
};
use crate::spec::{
    annotation::{Annotation, Member},
    types::Type,
};
use bellwether_syntax::{
    Comments, ContractKind, Span, namespace,
    tree::{Syntax, Tree},
};
use semver::Version;

/// A source with solc's syntax tree of it.
pub(crate) struct SourceFile<'a> {
    pub(crate) name: &'a str,
    pub(crate) text: &'a str,
    pub(crate) tree: Tree<'a>,
    pub(crate) annotations: &'a [Annotation],
}

/// A contract, interface or library that code may be added to. The free functions of a file count as a library.
pub(super) struct Host<'a> {
    /// The index of its file.
    pub(super) file: usize,
    pub(super) text: &'a str,
    pub(super) node: Tree<'a>,
    pub(super) id: i64,
    pub(super) span: Span,
    pub(super) kind: ContractKind,
    /// The AST ids of the contract and its bases, from most base-like to most derived.
    pub(super) lineage: Vec<i64>,
    pub(super) runtime: Runtime,
    pub(super) variables: Vec<StateVariable<'a>>,
    /// Each `delete` of a mapping's entry.
    pub(super) deletions: Vec<Visit<'a>>,
}

/// A state variable, or a member of a namespace.
#[derive(Clone, Copy)]
pub(super) struct StateVariable<'a> {
    pub(super) name: &'a str,
    pub(super) node: Tree<'a>,
    /// The struct of its namespace.
    pub(super) namespace: Option<Tree<'a>>,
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
        self.above(1).loop_head().iter().any(|part| part.exists() && *part == self.node())
    }
}

impl<'a> Host<'a> {
    /// The host of a file's free functions spans the file, and follows its contracts.
    pub(super) fn all(files: &'a [SourceFile<'a>], solc: &Version) -> Vec<Self> {
        let of_file = |(file, source): (usize, &'a SourceFile<'a>)| {
            let root = source.tree;
            root.definitions().chain([root]).filter_map(move |node| Self::new(file, source, node, solc))
        };
        files.iter().enumerate().flat_map(of_file).collect()
    }

    fn new(file: usize, source: &SourceFile<'a>, node: Tree<'a>, solc: &Version) -> Option<Self> {
        let (id, text) = (node.id()?, source.text);
        let code = || node.definitions().filter(|definition| definition.body().exists());
        let (span, kind, lineage) = match node.syntax() {
            Syntax::Contract(contract) => (node.span()?, contract.kind(), contract.linearized().rev().collect()),
            // The extra byte stands for a closing brace.
            _ if code().next().is_some() => (Span::new(0, text.len() as u32 + 1), ContractKind::Library, vec![id]),
            _ => return None,
        };
        let mut variables = Vec::new();
        for member in node.definitions() {
            let variable = |node: Tree<'a>, namespace| StateVariable { name: node.name(), node, namespace };
            match member.syntax() {
                Syntax::Variable(_) => variables.push(variable(member, None)),
                Syntax::Struct { members } if namespace(member).is_some() => {
                    variables.extend(members.iter().map(|it| variable(it, Some(member))));
                }
                _ => {}
            }
        }
        let deleting = code().filter(|it| it.span().is_some_and(|span| span.text(text).contains("delete")));
        let deletions = deleting.flat_map(|it| visits(it, &|node| deleted_from(node).is_some())).collect();
        let runtime = Runtime::new(source.name, node.name(), solc);
        Some(Self { file, text, node, id, span, kind, lineage, runtime, variables, deletions })
    }

    /// Where new members go.
    pub(super) fn end(&self) -> Span {
        Span::new(self.span.end - 1, self.span.end - 1)
    }

    /// Whether this contract is `other` or inherits from it.
    pub(super) fn is(&self, other: &Self) -> bool {
        self.lineage.contains(&other.id)
    }

    pub(super) fn contains(&self, annotation: &Annotation) -> bool {
        (self.span.start..self.span.end).contains(&annotation.anchor)
    }

    pub(super) fn target(&self, annotation: &Annotation) -> Result<Target<'a>> {
        let starts_there = |node: Tree<'_>| node.span().is_some_and(|span| span.start == annotation.anchor);
        let member = match &annotation.member {
            None if starts_there(self.node) && !self.runtime.is_free => return Ok(Target::Contract),
            None => self
                .node
                .definitions()
                .find(|definition| definition.span().is_some_and(|span| span.end > annotation.anchor)),
            Some(_) if !starts_there(self.node) || self.runtime.is_free => {
                return invalid("`#macro` must stand before a contract");
            }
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
            Some(visit) if visit.above(1).loop_head()[0] == visit.node() => Ok(Target::Statement(visit.parent())),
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

/// The mapping in `delete mapping[key]`.
pub(super) fn deleted_from(node: Tree<'_>) -> Option<Tree<'_>> {
    let Syntax::Unary { operator: "delete", operand } = node.syntax() else { return None };
    let Syntax::Index { base, .. } = operand.bare().syntax() else { return None };
    matches!(Type::read(base.ty()), Type::Mapping(_)).then_some(base)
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
