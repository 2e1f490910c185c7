//! [`Derivations`] lists the variables that a contract's source computes from others. Without that, the order of two writes is
//! only a habit.

use crate::{
    forms::{Order, Ordered},
    terms::Terms,
};
use bellwether_source::compile::{Access, ContractView};
use bellwether_syntax::{Syntax, Tree};
use std::collections::{BTreeSet, HashMap};

/// Each entry has the identifiers of the derived variable and of its source.
#[derive(Debug, Default)]
pub(crate) struct Derivations<'a>(BTreeSet<(&'a str, Order, &'a str)>);

/// The identifiers of the variables and struct members that some code accesses itself.
#[derive(Debug, Default)]
struct Accessed<'a> {
    read: BTreeSet<&'a str>,
    written: BTreeSet<&'a str>,
}

impl<'a> Derivations<'a> {
    /// `functions` are all that the contract can run.
    pub(crate) fn in_functions(view: &ContractView<'a>, functions: &[Tree<'a>]) -> Self {
        let semantics = &view.semantics;
        let mut callees = HashMap::new();
        let accessed: HashMap<Tree<'a>, Accessed<'a>> =
            functions.iter().map(|function| (*function, Accessed::by(&semantics.accesses(*function)))).collect();

        let mut derivations = Self::default();
        for function in functions.iter().filter(|function| !accessed[*function].written.is_empty()) {
            // A function that settles an account reads the balance, and leaves its change to the caller.
            let reached = view.reachable_with([*function], &mut callees);
            let is_written = |name: &str| reached.iter().any(|callee| accessed[callee].written.contains(name));
            let read = reached.iter().flat_map(|callee| &accessed[callee].read).copied();
            let only_read = read.filter(|name| !is_written(name)).collect();
            derivations.add(&accessed[function].written, Order::Before, &only_read);

            for assignment in function.descendants() {
                if let Syntax::Assignment { operator: "=", right, .. } = assignment.syntax() {
                    let written = Accessed::by(&semantics.accesses(assignment)).written;
                    derivations.add(&written, Order::After, &Accessed::by(&semantics.accesses(right)).read);
                }
            }
        }
        derivations
    }

    fn add(&mut self, derived: &BTreeSet<&'a str>, order: Order, sources: &BTreeSet<&'a str>) {
        for name in derived {
            self.0.extend(sources.iter().map(|source| (*name, order, *source)));
        }
    }

    pub(crate) fn supports(&self, rule: &Ordered, terms: &Terms) -> bool {
        let [derived, source] = [rule.derived, rule.source].map(|term| terms.get(term));
        // The identifier of a length is that of its array.
        let has_length = [derived, source].iter().any(|term| term.key.name.ends_with(".length"));
        !has_length && self.0.contains(&(derived.identifier(), rule.order, source.identifier()))
    }
}

impl<'a> Accessed<'a> {
    fn by(accesses: &[Access<'a>]) -> Self {
        let mut accessed = Self::default();
        for access in accesses {
            let member = access.steps.iter().rfind(|step| matches!(step.syntax(), Syntax::Member { .. }));
            let name = member.map(|member| member.last_name()).or(access.variable.map(Tree::name));
            let names = if access.write.is_some() { &mut accessed.written } else { &mut accessed.read };
            names.extend(name);
        }
        accessed
    }
}
