//! Writes the statements that check a condition. Each clause is a branch of its own, so that the search can aim at it, and reports
//! whether it held. If no clause runs, the check was vacuous.

use super::{
    scope::{Result, Scope, all, invalid},
    writer::{Operand, Role, Writer},
};
use crate::spec::{
    annotation::RevertKeyword,
    expression::{Expression, Quantifier},
    hook::Operation,
    types::Class,
};

/// The maximum number of operands recorded per clause.
const MAX_OPERANDS: usize = 20;

/// An expression with its scope.
type Scoped<'a> = (&'a Expression, Scope<'a>);
/// An operand to record.
type Shown<'a, 's> = (&'a Expression, Role, &'s Scope<'a>);

impl<'a> Writer<'a> {
    /// The clauses are numbered as in [`Expression::clauses`]. `guards` are the antecedents and the values of `let` around the condition.
    pub(super) fn check(
        &mut self,
        condition: &'a Expression,
        scope: &Scope<'a>,
        guards: &[Scoped<'a>],
    ) -> Result<String> {
        match condition {
            Expression::Binary("&&", sides) => {
                Ok(all(sides.iter().map(|side| self.check(side, scope, guards)).collect())?.join(" "))
            }
            Expression::Binary("==>", sides) => {
                let guards = [guards, &[(&sides[0], scope.clone())]].concat();
                let parts = all(vec![self.code(&sides[0], scope), self.check(&sides[1], scope, &guards)])?;
                Ok(format!("if ({}) {{ {} }}", parts[0], parts[1]))
            }
            Expression::Let { body, .. } | Expression::Forall { quantifier: Quantifier::All, body, .. } => {
                let block = self.block(condition, scope)?;
                let value =
                    if let Expression::Let { value, .. } = condition { Some((&**value, scope.clone())) } else { None };
                let guards = &[guards, value.as_slice()].concat();
                let body = self.check(body, &block.scope, guards);
                block.around(body)
            }
            _ => {
                let (held, broken) =
                    (self.signal(Operation::Held, 0, "0"), self.signal(Operation::Broken, self.clauses, "0"));
                self.clauses += 1;
                let parts = all(vec![self.code(condition, scope), self.operands(condition, scope, guards)])?;
                let end = self.signal(Operation::End, 0, "0");
                Ok(format!("if ({}) {{ {held} }} else {{ {broken} {} {end} }}", parts[0], parts[1]))
            }
        }
    }

    /// Statements that tell the EVM how a function must end. They run on every entry, so they record no operand with a call.
    pub(super) fn expect(
        &mut self,
        ending: RevertKeyword,
        condition: &'a Expression,
        scope: &Scope<'a>,
    ) -> Result<String> {
        if condition.any(&|it| matches!(it, Expression::Old(_))) {
            return invalid("the condition is evaluated before the call; remove `old()`");
        }
        let (then, otherwise) = match ending {
            RevertKeyword::SucceedsIf => (Operation::MustSucceed, Operation::End),
            RevertKeyword::RevertsIf => (Operation::MustRevert, Operation::End),
            RevertKeyword::RevertsIff => (Operation::MustRevert, Operation::MustSucceed),
        };
        let mut wanted: Vec<Shown<'a, '_>> = Vec::new();
        atoms(condition, Role::Context, &mut |atom, _| {
            if wanted.iter().all(|(known, ..)| *known != atom) {
                wanted.push((atom, Role::Part, scope));
            }
        });
        let parts = all(vec![self.code(condition, scope), self.show(wanted)])?;
        let [then, otherwise] = [then, otherwise].map(|it| self.signal(it, 0, "0"));
        Ok(format!("if ({}) {{ {then} }} else {{ {otherwise} }} {}", parts[0], parts[1]))
    }

    /// Statements that record a clause's operands.
    fn operands(&mut self, clause: &'a Expression, scope: &Scope<'a>, guards: &[Scoped<'a>]) -> Result<String> {
        let sides = clause.comparison().into_iter().flat_map(|(_, sides)| sides);
        let mut wanted = Vec::from_iter(sides.map(|side| (side, Role::Side, scope)));
        for (expression, scope, role) in [(clause, scope, Role::Part)]
            .into_iter()
            .chain(guards.iter().map(|guard| (guard.0, &guard.1, Role::Context)))
        {
            atoms(expression, role, &mut |atom, role| {
                if wanted.iter().all(|(known, ..)| *known != atom) {
                    wanted.push((atom, role, scope));
                }
            });
        }
        self.show(wanted)
    }

    /// A revert stops the recording, so operands that cannot revert come first.
    fn show(&mut self, mut wanted: Vec<Shown<'a, '_>>) -> Result<String> {
        wanted.sort_by_key(|(it, role, _)| *role != Role::Side && it.name().is_none());
        wanted.truncate(MAX_OPERANDS);
        let statements = wanted.into_iter().map(|(expression, role, scope)| {
            if self.is_arithmetic(expression, scope)
                && let Some(code) = self.whole(expression, scope)?
            {
                let number = self.operands.len() as u16;
                self.operands.extend([Class::Unsigned, Class::Signed].map(|class| Operand {
                    text: expression.to_string(),
                    class,
                    role,
                }));
                return Ok(self.signal(Operation::ShowWhole, number, &word(&code, Class::Unsigned)));
            }
            let (code, ty) = self.typed(expression, scope)?;
            let Some(class) = ty.class() else { return Ok(String::new()) };
            self.operands.push(Operand { text: expression.to_string(), class, role });
            let word = self.shallow(word(&code, class), "uint256", scope);
            Ok(self.signal(Operation::Show, self.operands.len() as u16 - 1, &word))
        });
        Ok(all(statements.collect())?.concat())
    }
}

/// Visits the variables, calls and `old()` expressions that are used as values.
fn atoms<'a>(expression: &'a Expression, role: Role, visit: &mut dyn FnMut(&'a Expression, Role)) {
    let has_call = || expression.any(&|it| matches!(it, Expression::Call(..) | Expression::Old(_)));
    let is_atom = match expression {
        Expression::Name(name) => name != "this",
        Expression::Call(callee, _) => !callee.is_conversion(),
        Expression::Member(base, _) => !matches!(&**base, Expression::Call(callee, _) if callee.name() == Some("type")),
        Expression::Index(_) | Expression::Old(_) => true,
        _ => false,
    };
    if is_atom && (role == Role::Part || !has_call()) {
        visit(expression, role);
    }
    inner_atoms(expression, role, visit);
}

fn inner_atoms<'a>(expression: &'a Expression, role: Role, visit: &mut dyn FnMut(&'a Expression, Role)) {
    match expression {
        Expression::Let { .. } | Expression::Forall { .. } => {
            for part in expression.parts() {
                atoms(part, Role::Context, &mut |atom, role| {
                    if !expression.binds().iter().any(|name| atom.mentions(name)) {
                        visit(atom, role);
                    }
                });
            }
        }
        Expression::Call(callee, _) if ["type", "abi.decode"].contains(&callee.to_string().as_str()) => {}
        // The call is only pretended.
        Expression::Call(callee, arguments) if callee.name() == Some("$withdrawable") => {
            arguments.first().into_iter().for_each(|account| atoms(account, role, visit));
        }
        _ if expression.summed().is_some() => {
            if let Some(it) = expression.summed() {
                inner_atoms(it, role, visit);
            }
        }
        Expression::Old(inner) => atoms(inner, Role::Context, visit),
        Expression::Member(..) | Expression::Index(_) | Expression::Call(..) => {
            let parts = expression.parts();
            inner_atoms(parts[0], role, visit);
            parts[1..].iter().for_each(|part| atoms(part, role, visit));
        }
        _ => expression.parts().into_iter().for_each(|part| atoms(part, role, visit)),
    }
}

/// A value as a `uint256`.
fn word(code: &str, class: Class) -> String {
    match class {
        Class::Unsigned => format!("uint256({code})"),
        Class::Signed => format!("uint256(int256({code}))"),
        Class::Address => format!("uint256(uint160(address({code})))"),
        Class::Bool => format!("(({code}) ? 1 : 0)"),
        Class::Bytes(_) => format!("uint256(bytes32({code}))"),
    }
}
