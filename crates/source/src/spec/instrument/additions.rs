//! The [`Additions`] to one contract, and the edits that insert them.

use super::{
    edits::{Code, Edits, Location},
    functions::{self, Around},
    runtime::{AFTER, BEFORE},
    scope::Variable,
    targets::Host,
};
use crate::spec::hook::{Calculation, Hook, Operation};
use bellwether_syntax::{
    Span,
    tree::{Syntax, Tree},
};
use std::collections::{BTreeMap, BTreeSet};

/// The code that a pass adds to a contract.
#[derive(Default)]
pub(super) struct Additions<'a> {
    pub(super) members: Vec<Code>,
    /// The code around each incoming external call.
    pub(super) calls: Around,
    /// The code around its functions, by their offsets.
    pub(super) functions: BTreeMap<u32, (Tree<'a>, Around)>,
    /// Its `#let` variables, each with the range in which it is visible.
    pub(super) lets: Vec<(Span, Variable<'a>)>,
    /// The indices of the deletions that it reports to the EVM.
    pub(super) deletions: BTreeSet<usize>,
}

/// Wraps a contract's functions, and appends its new members.
pub(super) fn finish(
    host: &Host<'_>,
    Additions { members, calls, functions, deletions, .. }: Additions<'_>,
    edits: &mut Edits,
) {
    if members.is_empty() && deletions.is_empty() {
        return;
    }
    let runtime = |text: String| Code::new(text, Location::Runtime);
    let mut shared = host.runtime.functions();
    for calculation in Calculation::ALL {
        let name = host.runtime.calculator(calculation);
        shared.extend(
            members.iter().any(|member| member.text.contains(&name)).then(|| host.runtime.calculation(calculation)),
        );
    }
    let mut members = [vec![runtime(shared)], members].concat();
    for statement in deletions.into_iter().map(|at| host.deletions[at].above(1)) {
        let own = |text: String| vec![Code::new(text, Location::Source(statement.span().unwrap_or_default()))];
        let [start, end] =
            [Operation::Deleting, Operation::Deleted].map(|it| host.runtime.hook(Hook::shared(it, 0), ["0", "0"]));
        edits.wrap(host.whole(statement), own(format!("{{ {start}; ")), own(format!(" {end}; }}")));
    }
    for (node, around) in functions.into_values() {
        if let Syntax::Function(function) = node.syntax() {
            members.extend(functions::wrap(host, (node, function), around, edits));
        }
    }
    for (name, sites) in
        [(BEFORE, calls.before), (AFTER, calls.after)].into_iter().filter(|(_, sites)| !sites.is_empty())
    {
        let head = runtime(format!("function {}{name}() external view {{", host.runtime.prefix));
        members.extend([vec![head], sites, vec![runtime("}\n".to_owned())]].concat());
    }
    edits.replace(host.end(), members);
}
