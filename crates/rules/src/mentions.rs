//! [`Mentions`] lists the variables that the code of each function names. The EVM reads a whole slot, so a run alone cannot tell
//! which of the variables in that slot has stopped a call.

use crate::terms::Term;
use bellwether_source::compile::ContractView;
use bellwether_syntax::Tree;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The identifiers in each function and in all that it calls. Overloads share an entry.
#[derive(Debug, Default)]
pub(crate) struct Mentions<'a>(BTreeMap<&'a str, BTreeSet<&'a str>>);

impl<'a> Mentions<'a> {
    pub(crate) fn in_contract(view: &ContractView<'a>) -> Self {
        let mut mentions = Self::default();
        let mut callees = HashMap::new();
        for function in view.members().filter(|member| member.as_function().is_some()) {
            let reached = view.reachable_with([function], &mut callees);
            let names = reached.iter().flat_map(|code| code.descendants()).map(Tree::last_name);
            mentions.0.entry(function.name()).or_default().extend(names);
        }
        mentions
    }

    /// Whether the function with this signature may read a variable. That of another contract may read any.
    pub(crate) fn may_read(&self, signature: &str, term: &Term) -> bool {
        let name = signature.split('(').next().unwrap_or(signature);
        self.0.get(name).is_none_or(|names| names.contains(term.identifier()))
    }
}
