//! Registries map names such as `"PriceFeed"` to addresses. The setup registers the instances under the names that the
//! sources look up, then calls the functions that cache those lookups.

use super::{
    action::Action,
    draft::{Draft, Prepared},
    registration::shape,
    wiring::stores,
};
use crate::input::{CallId, FunctionKind, InstanceId, Transaction, Type, Value};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::evm::{Snapshot, Status};
use std::collections::BTreeSet;

impl Draft<'_> {
    /// Finds the calls that fill the registries of a world, in which all instances are deployed.
    pub(super) fn register(&mut self, mut state: Snapshot) -> Prepared {
        let table = self.generator.calls.clone();
        let kept = self.dependencies.kept.iter();
        let kept: Vec<(String, Address)> =
            kept.filter_map(|(name, id)| Some((name.clone(), table.instance((*id)?).address))).collect();
        let mut calls = Vec::new();
        if kept.is_empty() {
            return Prepared { calls, state };
        }
        let addresses: Vec<U256> = kept.iter().map(|(_, address)| address.into_word().into()).collect();
        let asked = self.possible_registries();
        let calls_of_registries = table.state_changing().iter().filter(|call| asked.contains(&call.target));
        let registrations = calls_of_registries.flat_map(|call| self.registrations(*call, &kept));
        for call in registrations.collect::<Vec<_>>() {
            state = self.run_registration(call, state, &addresses, &mut calls);
        }
        if calls.is_empty() {
            return Prepared { calls, state };
        }
        let copies = |call: &&CallId| {
            let function = table.function(**call);
            function.kind == FunctionKind::Function && function.inputs.is_empty()
        };
        for call in table.state_changing().iter().filter(copies) {
            let call = self.plain_call(*call);
            state = self.run_registration(call, state, &addresses, &mut calls);
        }
        Prepared { calls, state }
    }

    /// The possible registries: the instances that do lookups, and their dependencies.
    fn possible_registries(&self) -> BTreeSet<InstanceId> {
        let (types, calls) = (self.programs.contract_types(self.build), &self.generator.calls);
        let mut asked = BTreeSet::new();
        for (id, blueprint) in (0..).map(InstanceId).zip(&self.dependencies.blueprints) {
            let Some(contract) = blueprint.contract() else { continue };
            if types.keys(self.build, contract).is_empty() {
                continue;
            }
            asked.insert(id);
            let interface = &calls.instance(id).interface;
            let inputs =
                interface.functions.iter().chain([&interface.constructor]).flat_map(|function| &function.inputs);
            let known = inputs.flat_map(|input| input.ty.contract_types());
            let addresses = known.filter_map(|name| calls.fitting().get(name)).flatten();
            asked.extend(addresses.filter_map(|address| calls.at(*address)));
        }
        asked
    }

    /// The calls of a function that may register these addresses: one for each, or one batch.
    fn registrations(&mut self, call: CallId, kept: &[(String, Address)]) -> Vec<Transaction> {
        let table = self.generator.calls.clone();
        let Some((ty, is_list)) = shape(table.function(call)) else { return Vec::new() };
        let names = kept.iter().map(|(name, _)| match ty {
            Type::String => Value::String(name.clone()),
            _ => Value::FixedBytes(B256::right_padding_from(name.as_bytes()), 32),
        });
        let pairs = names.zip(kept.iter().map(|(_, address)| Value::Address(*address)));
        let lists: Vec<Vec<Value>> = if is_list {
            let (names, addresses) = pairs.unzip();
            vec![vec![Value::Array(names), Value::Array(addresses)]]
        } else {
            pairs.map(|(name, address)| vec![name, address]).collect()
        };
        lists.into_iter().map(|arguments| Transaction { arguments, ..self.plain_call(call) }).collect()
    }

    /// Runs a call. If it stores one of these addresses in empty storage, appends it to `calls` and returns the new
    /// state; otherwise returns the old one.
    fn run_registration(
        &mut self,
        call: Transaction,
        state: Snapshot,
        addresses: &[U256],
        calls: &mut Vec<Transaction>,
    ) -> Snapshot {
        let (outcome, after) = self.act(Action::Call(&call), &state);
        if outcome.status != Status::Success || !stores(&state, &after, addresses) {
            return state;
        }
        calls.push(call);
        after
    }
}
