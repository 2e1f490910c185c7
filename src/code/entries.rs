//! The [`Entries`] of a contract: the generated functions that check its invariants and its other annotations on whole calls.

use super::layout::{Layout, Lineage};
use crate::{
    compile::{Build, ContractId, Span},
    spec::{Expression, Kind},
};
use alloy_json_abi::StateMutability::{Pure, View};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(crate) struct Entries {
    /// The selectors to call before each call, and after it.
    pub(crate) before: Vec<[u8; 4]>,
    pub(crate) after: Vec<[u8; 4]>,
    /// The selectors of the functions that cannot change state. Their calls are not checked.
    pub(crate) views: BTreeSet<[u8; 4]>,
    /// An upgradeable contract is not checked after its constructor, which does not initialize it.
    pub(crate) is_upgradeable: bool,
    /// Whether they check only invariants over its own storage. A call that changes none of that needs no check.
    pub(crate) read_only_storage: bool,
}

impl Entries {
    pub(super) fn of(build: &Build, contract: ContractId, [before, after]: [Vec<[u8; 4]>; 2]) -> Self {
        let views = build.contract(contract).abi.functions().filter(|it| matches!(it.state_mutability, View | Pure));
        let views = views.map(|it| it.selector().0).collect();
        let compiled = build.contract(contract);
        let sources = Lineage::of(build, compiled.source, &compiled.name).sources;
        let annotations = build.annotations();
        let mut annotations = annotations.all.values().filter(|it| sources.contains(&it.source));
        let read_only_storage = annotations.all(|it| match (&it.written.kind, it.written.anchor) {
            (Kind::Invariant(condition), _) => !condition.any(&reads_more_than_storage),
            (Kind::IfSucceeds(_) | Kind::Require(_) | Kind::Try(_), at) => {
                it.written.member.is_some() || build.source(it.source).ast.function_at(Span::new(at, at + 1)).is_some()
            }
            _ => true,
        });
        Self { before, after, views, is_upgradeable: Layout::is_upgradeable(build, contract), read_only_storage }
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
