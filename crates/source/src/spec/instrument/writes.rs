//! Finds the expressions that write a state variable.

use super::{
    scope::{Result, invalid},
    targets::{Host, Visit, visits},
};
use crate::spec::{annotation::AssignedStep, types::Type};
use bellwether_syntax::{
    LineIndex,
    tree::{CallKind, Syntax, Tree},
};

/// An assignment, `++`, `--`, `delete`, `push` or `pop`.
#[derive(Debug)]
pub(super) struct Write<'a> {
    pub(super) visit: Visit<'a>,
    /// The index and member accesses from the variable to the written location.
    accesses: Vec<Tree<'a>>,
}

impl<'a> Write<'a> {
    /// The index expressions and their types, if the write assigns to exactly this path.
    pub(super) fn indices(&self, path: &[AssignedStep]) -> Option<Vec<(Tree<'a>, Type)>> {
        if self.visit.node().as_call().is_some() || path.len() != self.accesses.len() {
            return None;
        }
        let mut indices = Vec::new();
        for (step, access) in path.iter().zip(&self.accesses) {
            match (step, access.syntax()) {
                (AssignedStep::Member(wanted), Syntax::Member { name, .. }) if wanted == name => {}
                (AssignedStep::Index(_), Syntax::Index { base, index }) => indices.push(match Type::read(base.ty()) {
                    Type::Mapping(parts) => (index, parts[0].clone()),
                    _ => (index, Type::read("uint256")),
                }),
                _ => return None,
            }
        }
        Some(indices)
    }
}

/// The writes to a variable in a contract. Fails if the variable could be written through a storage pointer.
pub(super) fn writes<'a>(host: &Host<'a>, variable: Tree<'_>) -> Result<Vec<Write<'a>>> {
    let is_use = |node: Tree<'_>| {
        node.referenced() == variable.id() && matches!(node.syntax(), Syntax::Identifier(_) | Syntax::Member { .. })
    };
    let mut found = Vec::new();
    for mut visit in host.node.children().flat_map(|member| visits(member, &is_use)) {
        let mut accesses = Vec::new();
        while is_data_access(&visit) {
            visit = visit.parent();
            accesses.push(visit.node());
        }
        let is_in_storage = ["storage", "mapping("].iter().any(|it| visit.node().ty().contains(it));
        while matches!(visit.above(1).syntax(), Syntax::Tuple(_) | Syntax::Conditional { .. }) {
            visit = visit.parent();
        }
        let used = visit.node().span().unwrap_or_default();
        let is_written = |it: Tree<'_>| {
            it.written().iter().any(|part| part.span().is_some_and(|span| span.contains(used) || used.contains(span)))
        };
        let is_callee = visit.above(2).as_call().is_some_and(|call| call.callee == visit.above(1));
        let user = if is_callee { visit.parent().parent() } else { visit.parent() };
        if is_written(user.node()) {
            let assignment = assignment_to_pushed(&user);
            // No path of `#if_assigned` leads through `push()`.
            accesses.extend(assignment.as_ref().map(|_| user.node()));
            let user = assignment.unwrap_or(user);
            // An initial value is not an update.
            found.extend(user.path.iter().any(|it| it.is_statement()).then_some(Write { visit: user, accesses }));
        } else if is_in_storage && may_alias(&user) {
            let line = LineIndex::new(host.text).line(used.start);
            return invalid(format!(
                "`{}` may be written through the storage pointer in line {line} of {}; use `#invariant` or `#if_succeeds`",
                variable.name(),
                host.node.name()
            ));
        }
    }
    Ok(found)
}

/// The whole of `list.push() = x` or `list.push().member = x`, from its call.
fn assignment_to_pushed<'a>(call: &Visit<'a>) -> Option<Visit<'a>> {
    let (span, mut visit) = (call.node().as_call()?.node.span()?, call.clone());
    while is_data_access(&visit) || matches!(visit.above(1).syntax(), Syntax::Tuple(_)) {
        visit = visit.parent();
    }
    let is_written = visit.above(1).written().iter().any(|it| it.span().is_some_and(|it| it.contains(span)));
    is_written.then(|| visit.parent())
}

/// Whether the node's parent takes an element or a member of it.
fn is_data_access(visit: &Visit<'_>) -> bool {
    let parent = visit.above(1);
    matches!(parent.syntax(), Syntax::Index { base, .. } | Syntax::Member { base, .. } if base == visit.node())
        && !parent.ty().starts_with("function ")
}

/// Whether a node that uses a value in storage may keep a pointer to it and write through that.
fn may_alias(user: &Visit<'_>) -> bool {
    let is_pointer = |ty: &str| ty.contains("storage pointer") || ty.contains("mapping(");
    let member = user.path.first().copied().unwrap_or(Tree::EMPTY);
    match user.node().syntax() {
        Syntax::Return(_) => {
            matches!(member.syntax(), Syntax::Function(it) if it.returns().iter().any(|it| is_pointer(&it.located_ty())))
        }
        _ if matches!(member.mutability(), "view" | "pure") => false,
        Syntax::Let { variables, .. } => variables.iter().any(|variable| is_pointer(&variable.located_ty())),
        Syntax::Assignment { left, .. } => is_pointer(left.ty()),
        Syntax::Call(call) if call.kind == CallKind::Function => {
            let (parameters, returns) = call.callee.ty().split_once(" returns ").unwrap_or((call.callee.ty(), ""));
            let is_view = parameters.contains(") view") || parameters.contains(") pure");
            !matches!(call.callee.last_name(), "push" | "pop") && is_pointer(if is_view { returns } else { parameters })
        }
        _ => user.path.len() <= 2 && !user.node().is_statement() && user.node().ty().is_empty(),
    }
}
