//! The parameters and local variables that a site passes to an annotation.

use super::{
    imports::closure,
    scope::{InOld, Variable},
    targets::Host,
    writer::Writer,
};
use crate::spec::{annotation::Kind, expression::Expression, types::Type};
use bellwether_syntax::{
    ContractKind,
    tree::{Syntax, Tree},
};

impl<'a> Writer<'a> {
    /// The variables for these declarations of `owner`, under these names. Calldata is copied to memory unless a callee or a slice
    /// needs it: it takes more stack, and an override may declare the parameter `memory`.
    pub(super) fn supplied(
        &mut self,
        kind: &Kind,
        owner: &Host<'_>,
        variables: impl Iterator<Item = (&'a str, Tree<'a>)>,
    ) -> Vec<Variable<'a>> {
        let supplied = variables.enumerate().map(|(position, (name, node))| {
            let needs_calldata = |part: &Expression| self.needs_calldata(part, name);
            let mut declared = owner.declared(node);
            if is_calldata(node) && kind.expressions().iter().any(|expression| expression.any(&needs_calldata)) {
                declared = declared.replace(" memory", " calldata");
            }
            let variable = self.variable(name, declared, Some(Type::read(&node.located_ty())), InOld::Same);
            Variable { position: Some(position), ..variable }
        });
        supplied.collect()
    }

    /// Whether this expression, apart from its parts, may need the variable `name` in calldata.
    fn needs_calldata(&self, expression: &Expression, name: &str) -> bool {
        match expression {
            Expression::Call(callee, _) => expression.mentions(name) && self.takes_calldata(callee),
            // Internal functions take calldata since solc 0.6.9.
            Expression::Slice { base, .. } => base.mentions(name) && self.runtime.is_at_least(6, 9),
            _ => false,
        }
    }

    /// Whether an internal call of this callee may need an argument in calldata.
    fn takes_calldata(&self, callee: &Expression) -> bool {
        let (Expression::Name(name) | Expression::Member(_, name)) = callee else { return false };
        let own = &self.hosts[self.host];
        let files = closure(self.files, own.file);
        let hosts = self.hosts.iter().filter(|it| match it.kind {
            ContractKind::Library => files.contains(&it.file),
            _ => own.is(it) && !callee.mentions("this"),
        });
        let mut named = hosts.flat_map(|host| host.node.definitions()).filter(|it| it.name() == name);
        self.runtime.is_at_least(6, 9)
            && named.any(|it| matches!(it.syntax(), Syntax::Function(it) if it.parameters().iter().any(is_calldata)))
    }
}

fn is_calldata(variable: Tree<'_>) -> bool {
    variable.located_ty().ends_with(" calldata")
}
