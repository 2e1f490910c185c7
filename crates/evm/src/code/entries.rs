//! The [`Entries`] of a contract: the generated functions that check its invariants and its other annotations on whole calls.

use super::layout::{Field, Layout, Lineage};
use alloy_json_abi::StateMutability::{Pure, View};
use alloy_primitives::{U256, U512};
use bellwether_source::{
    compile::{Build, ContractId, Span},
    spec::{Expression, Kind},
};
use std::{collections::BTreeSet, ops::RangeInclusive};

#[derive(Debug)]
pub(crate) struct Entries {
    /// The selectors to call before each call, and after it.
    pub(crate) before: Vec<[u8; 4]>,
    pub(crate) after: Vec<[u8; 4]>,
    /// The selectors of the functions that cannot change state. Their calls are not checked.
    pub(crate) views: BTreeSet<[u8; 4]>,
    /// An upgradeable contract is not checked after its constructor, which does not initialize it.
    pub(crate) is_upgradeable: bool,
    /// The slots of the variables that the invariants mention, if the entries check only invariants over the contract's
    /// own storage. A call that changes none of these variables needs no check.
    pub(crate) variables: Option<Vec<RangeInclusive<U256>>>,
}

impl Entries {
    pub(super) fn of(build: &Build, contract: ContractId, [before, after]: [Vec<[u8; 4]>; 2]) -> Self {
        let views = build
            .contract(contract)
            .abi
            .functions()
            .filter(|function| matches!(function.state_mutability, View | Pure));
        let views = views.map(|view| view.selector().0).collect();
        let compiled = build.contract(contract);
        let sources = Lineage::of(build, compiled.source, &compiled.name).sources;
        let annotations = build.annotations();
        let own = annotations.all.values().filter(|it| sources.contains(&it.source));
        let read_only_storage = own.clone().all(|it| match (&it.written.kind, it.written.anchor) {
            (Kind::Invariant(condition), _) => !condition.any(&reads_more_than_storage),
            (Kind::Ghost { .. }, _) => false,
            (Kind::IfSucceeds(_) | Kind::Outcome(..) | Kind::Require(_) | Kind::Try(_), at) => {
                it.written.member.is_some()
                    || build.source(it.source).semantics.function_at(Span::new(at, at + 1)).is_some()
            }
            _ => true,
        });
        let is_named = |field: &&Field| {
            own.clone().any(|it| matches!(&it.written.kind, Kind::Invariant(condition) if condition.any(&|it| it.qualified().is_some_and(|(_, name)| name == field.name))))
        };
        let slots = |field: &Field| {
            (field.begin >> 5_usize).saturating_to()..=(field.end.saturating_sub(U512::ONE) >> 5_usize).saturating_to()
        };
        // An initializer must be checked even if it sets none of the variables.
        let is_upgradeable = Layout::is_upgradeable(build, contract);
        let variables = (read_only_storage && !is_upgradeable).then(|| match Layout::of(build, contract) {
            Some(layout) => layout.fields.iter().filter(is_named).map(slots).collect(),
            None => vec![U256::ZERO..=U256::MAX],
        });
        Self { before, after, views, is_upgradeable, variables }
    }
}

fn reads_more_than_storage(expression: &Expression) -> bool {
    match expression {
        Expression::Name(name) => matches!(name.as_str(), "block" | "msg" | "tx" | "now"),
        Expression::Member(_, name) => matches!(name.as_str(), "balance" | "code" | "codehash"),
        Expression::Call(callee, _) => expression.summed().is_none() && !callee.is_conversion(),
        _ => false,
    }
}
