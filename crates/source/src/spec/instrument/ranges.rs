//! Writes the loops of quantifiers and sums. The EVM supplies the keys of a mapping.

use super::{
    imports::closure,
    scope::{InOld, Result, Scope, Variable, all, invalid},
    targets::{Visit, deleted_from},
    writer::{Writer, declare},
};
use crate::spec::{
    expression::Expression,
    hook::{Operation, keys},
    types::Type,
};
use bellwether_syntax::{ContractKind, tree::Syntax};

/// The integers in nested arrays and mappings.
pub(super) struct Elements {
    loops: Vec<String>,
    /// One element, inside of the loops.
    pub(super) code: String,
    pub(super) ty: Type,
}

impl Elements {
    pub(super) fn around(&self, statement: &str) -> String {
        format!("{} {statement} {}", self.loops.join(" "), "}".repeat(self.loops.len()))
    }
}

impl<'a> Writer<'a> {
    /// Opens the loop of a quantifier.
    pub(super) fn range(
        &mut self,
        variable: &Variable<'a>,
        range: &'a [Expression],
        body: &Expression,
        scope: &Scope<'a>,
    ) -> Result<String> {
        let [container] = range else {
            let ends = all(range.iter().map(|end| self.code(end, scope)).collect())?;
            return Ok(counting(variable, &ends[0], &ends[1]));
        };
        let sees_both_states = self.allows_old && scope.outside_old.is_none();
        let (mapping, flags) = match container {
            Expression::Old(inner) if sees_both_states => (&**inner, keys::OLD),
            // A rule on changes must also see the entry that the call has deleted.
            _ if sees_both_states && reads_old_entry(body, &[&variable.name]) => (container, keys::WRITTEN),
            _ => (container, 0),
        };
        let typed @ (_, Type::Mapping(_)) = self.typed(mapping, scope)? else {
            let typed = self.typed(container, scope)?;
            return self.each(variable, typed, 0, scope);
        };
        if flags != 0 {
            self.mark();
        }
        let zeroed = if self.watch_deletions(mapping, scope) { keys::ZEROED } else { 0 };
        self.each(variable, typed, flags | zeroed, scope)
    }

    /// Has each `delete` of the mapping's entries reported to the EVM, which cannot tell it from an assignment of zero. Returns
    /// false if one is out of reach, as in an imported file, whose bytecode must not change.
    fn watch_deletions(&mut self, mut mapping: &Expression, scope: &Scope<'_>) -> bool {
        while let Expression::Index(parts) = mapping {
            mapping = &parts[0];
        }
        let name = match mapping {
            Expression::Member(_, name) => Some(name.as_str()),
            other => other.name().filter(|it| scope.position(it).is_none()),
        };
        let (own, mut watched) = (&self.hosts[self.host], Vec::new());
        for (at, host) in self.hosts.iter().enumerate() {
            let deletions = host.deletions.iter().enumerate();
            for (index, visit) in
                deletions.filter(|(_, it)| name.zip(deleted_name(it)).is_none_or(|(one, other)| one == other))
            {
                let is_used = own.is(host)
                    || host.kind == ContractKind::Library && closure(self.files, own.file).contains(&host.file);
                let statement = visit.clone().parent();
                let is_statement = statement.node().is_expression_statement() && !statement.is_in_loop_head();
                if is_statement && (host.is(own) || is_used && host.file == own.file) {
                    watched.push((at, index));
                } else if is_used {
                    return false;
                }
            }
        }
        self.deletions.extend(watched);
        true
    }

    /// Opens a loop over the indices of an array or the keys of a mapping.
    fn each(
        &mut self,
        variable: &Variable<'a>,
        (code, ty): (String, Type),
        flags: u16,
        scope: &Scope<'a>,
    ) -> Result<String> {
        let key = match &ty {
            Type::Mapping(parts) => &parts[0],
            Type::Array(..) => return Ok(counting(variable, "0", &format!("({code}).length"))),
            Type::Reference(name, _) if name == "bytes" => {
                return Ok(counting(variable, "0", &format!("({code}).length")));
            }
            _ => {
                return invalid(format!("the range must be an array, a mapping or `start...end`, not `{}`", ty.name()));
            }
        };
        #[allow(clippy::redundant_clone, reason = "`key` borrows from `ty`")]
        let (runtime, mapping) = (self.runtime, self.variable_of("", ty.clone(), InOld::Same)?);
        let slot = runtime.slot(mapping.code());
        let slot =
            self.function(scope, "uint256 s$", &format!("{} assembly {{ s$ := {slot} }}", declare(&[mapping], &code)));
        let index = self.variable("", "uint256".to_owned(), None, InOld::Same);
        let (at, inside) = (index.code().to_owned(), scope.with([index]));
        let ask = |operation| runtime.hook(self.hook(operation, flags), [&slot, &at]);
        let body = match key {
            Type::Value(..) => format!("uint256 w$ = {}; assembly {{ k$ := w$ }}", ask(Operation::Key)),
            _ => {
                let bytes = runtime
                    .bytes_hook(self.hook(Operation::Copy, 0), &format!("new bytes({})", ask(Operation::KeyBytes)));
                format!("k$ = {}({bytes});", key.name())
            }
        };
        let key = self.function(&inside, &format!("{}{} k$", key.name(), key.location(&runtime.solc)), &body);
        let count = runtime.hook(self.hook(Operation::Keys, flags), [&slot, "0"]);
        Ok(format!("for (uint256 {at} = {count}; {at} > 0;) {{ {at}--; {} = {key};", variable.declaration()))
    }

    /// The argument of the built-in `sum` or `unchecked_sum`.
    pub(super) fn summed<'e>(&self, expression: &'e Expression, scope: &Scope<'_>) -> Option<&'e Expression> {
        let (argument, name) = (expression.summed()?, expression.parts()[0].name()?);
        (scope.position(name).is_none() && !(self.has_own_sum && name == "sum")).then_some(argument)
    }

    /// The terms of `sum(argument)`. A member access on an array or mapping applies to each element.
    pub(super) fn elements(&mut self, argument: &'a Expression, scope: &Scope<'a>) -> Result<Elements> {
        let (mut root, mut members) = (argument, Vec::new());
        while let Expression::Member(base, name) = root
            && self.candidates(root, scope).is_empty()
        {
            members.push(name);
            root = base;
        }
        let ((mut code, mut ty), mut inside, mut loops) = (self.typed(root, scope)?, scope.clone(), Vec::new());
        loop {
            let (key, element) = match &ty {
                Type::Mapping(parts) => (parts[0].clone(), parts[1].clone()),
                Type::Array(element, ..) => (Type::read("uint256"), Type::clone(element)),
                _ => {
                    let Some(member) = members.pop() else { break };
                    code = format!("{code}.{member}");
                    ty = self.probe((root, 1 + members.len()), &code, &inside)?;
                    continue;
                }
            };
            let key = self.variable_of("", key, InOld::Same)?;
            loops.push(self.each(&key, (code.clone(), ty), 0, &inside)?);
            (code, ty, inside) = (format!("{code}[{}]", key.code()), element, inside.with([key]));
        }
        if loops.is_empty() || ty.integer().is_none() {
            return invalid(format!(
                "`{argument}` is not an array or a mapping of integers; for other terms, write `sum(T key in range, term)`"
            ));
        }
        Ok(Elements { loops, code, ty })
    }
}

/// Opens a loop from `start` to before `end`.
fn counting(variable: &Variable<'_>, start: &str, end: &str) -> String {
    format!("for ({} = {start}; {1} < ({end}); {1}++) {{", variable.declaration(), variable.code())
}

/// Whether `old()` is applied to something that depends on one of these names.
fn reads_old_entry(expression: &Expression, names: &[&str]) -> bool {
    let depends = |it: &Expression| names.iter().any(|name| it.mentions(name));
    let parts = expression.parts();
    let derived = expression.binds().iter().map(String::as_str).filter(|_| depends(parts[0]));
    let inside = Vec::from_iter(names.iter().copied().chain(derived));
    matches!(expression, Expression::Old(inner) if depends(inner))
        || parts.iter().any(|part| reads_old_entry(part, &inside))
}

/// The variable or member that holds a deleted entry. `None` for a storage pointer, which may be any mapping.
fn deleted_name<'a>(visit: &Visit<'a>) -> Option<&'a str> {
    let holder = deleted_from(visit.node())?.access_path().find(|it| !matches!(it.syntax(), Syntax::Index { .. }))?;
    Some(holder.last_name())
        .filter(|name| !name.is_empty() && visit.locals.iter().all(|local| local.id() != holder.referenced()))
}
