//! A [`Price`] is a candidate that a view's result for one unit, such as a share price, never falls.

use super::quotes::is_unique;
use crate::{
    forms::{MIN_CHECKS, MIN_WITNESSES},
    reader::Reader,
    terms::{is_number, is_plain, views},
};
use alloy_primitives::{Bytes, U256};
use bellwether_evm::evm::{Call, Snapshot};
use bellwether_oracle::experiment::StateNames;
use bellwether_source::compile::{Build, ContractId};
use std::collections::BTreeSet;

/// The argument of the view.
const UNIT: (&str, u64) = ("1e18", 1_000_000_000_000_000_000);
/// The most views of a contract. Heuristic.
const MAX_PRICES: usize = 32;

#[derive(Debug)]
pub(super) struct Price {
    pub(super) condition: String,
    /// The calls that raised it.
    pub(super) checks: u64,
    calldata: Bytes,
    functions: BTreeSet<String>,
    witnesses: BTreeSet<U256>,
}

pub(super) fn prices(build: &Build, id: ContractId, names: &StateNames) -> Vec<Price> {
    let conversions = views(build, id, names).filter(|view| match (&view.inputs[..], &view.outputs[..]) {
        ([input], [output]) => {
            is_number(output) && is_plain(input) && input.ty == "uint256" && is_unique(&build.contract(id).abi, view)
        }
        _ => false,
    });
    let prices = conversions.take(MAX_PRICES).map(|view| Price {
        condition: format!("{price} >= old({price})", price = format_args!("this.{}({})", view.name, UNIT.0)),
        checks: 0,
        calldata: [&view.selector()[..], &U256::from(UNIT.1).to_be_bytes::<32>()].concat().into(),
        functions: BTreeSet::new(),
        witnesses: BTreeSet::new(),
    });
    prices.collect()
}

impl Price {
    /// Adds the evidence of a successful call of a function. Returns whether the candidate survives it.
    pub(super) fn survives(
        &mut self,
        reader: &mut Reader<'_>,
        states: [&Snapshot; 2],
        call: &Call,
        function: &str,
    ) -> bool {
        let [old, new] = states.map(|state| reader.view(state, call.moment, reader.account, self.calldata.clone()));
        // The annotation could not be evaluated where the view reverts.
        let Some((old, new)) = old.zip(new) else { return false };
        if new > old {
            self.checks += 1;
            self.functions.insert(function.to_owned());
            self.witnesses.extend((self.witnesses.len() < MIN_WITNESSES).then_some(new));
        }
        new >= old
    }

    pub(super) fn is_supported(&self) -> bool {
        self.checks >= MIN_CHECKS && self.functions.len() > 1 && self.witnesses.len() >= MIN_WITNESSES
    }
}
