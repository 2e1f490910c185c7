//! The operators on a signed call: replay it unchanged, in another encoding, or after a revocation.

use super::{
    calls::{leaves, sized, then, variants},
    effects::callee,
    funding::funding,
    lab::Lab,
    ordinary::UNIT,
};
use crate::experiment::{Asset, Intervention::Replace, Run, Scenario, Transfer};
use alloy_primitives::{U256, uint};
use bellwether_evm::evm::signatures::{ECRECOVER, PLACEHOLDER_V, is_placeholder_s, mirror, placeholder_signer};
use bellwether_world::input::{CallTable, EnvStep, Transaction, Value};

/// The x coordinates of secp256k1's generator and of its double.
const FORGED_R: [U256; 2] = uint!([
    0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798_U256,
    0xc6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5_U256,
]);

/// The scenario with a realistic amount in the last call, and the contract funded to pay that amount several times.
pub(crate) fn with_funds(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Scenario> {
    let (table, run) = (&lab.harness.calls, lab.runner.run(scenario)?);
    let (call, contract) = (&run.last().transaction, callee(table, &run.last().transaction));
    let asset =
        Transfer::all(&run.last().outcome.logs).find(|it| it.from == contract).map_or(Asset::Ether, |it| it.asset);
    let funds = funding(lab, run.last(), (asset, UNIT << 2), contract, call.sender)?;
    Some(lab.vary(scenario, &[Replace(scenario.last(), vec![funds, sized(lab, call, UNIT)])]))
}

/// The scenario followed by each replay of its last call. A grant takes effect again only after it was revoked.
pub(crate) fn replays(table: &CallTable, scenario: &Scenario, is_grant: bool) -> Vec<Scenario> {
    let again = Transaction { env: EnvStep::default(), ..scenario.calls[scenario.last()].clone() };
    let mut encodings = vec![again.clone(), reencoded(&again, &toggle_compact), reencoded(&again, &|it| mirror(it))];
    encodings.dedup();
    let revocations = variants(table, &again).filter(|_| is_grant).map(|variant| vec![variant, again.clone()]);
    encodings.into_iter().map(|encoding| vec![encoding]).chain(revocations).map(|it| then(scenario, &it)).collect()
}

/// The call with an `s` of zero, for which `ecrecover` fails.
pub(crate) fn invalid(table: &CallTable, call: &Transaction) -> Transaction {
    let mut invalid = call.clone();
    invalid.replace_arguments(table, |word| is_placeholder_s(&word.to_be_bytes::<32>()).then_some(U256::ZERO));
    invalid
}

/// The call with all its byte strings empty.
pub(crate) fn without_signature(call: &Transaction) -> Transaction {
    let mut unsigned = call.clone();
    for value in leaves(&mut unsigned) {
        if let Value::Bytes(bytes) = value {
            bytes.clear();
        }
    }
    unsigned
}

/// The last call of a run with two other values for each `r`. They recover accounts that the world does not know.
pub(crate) fn forgeries(table: &CallTable, run: &Run) -> [Transaction; 2] {
    let is_r = |word: [u8; 32]| {
        let mut recoveries = run.calls.iter().filter(|call| call.code == ECRECOVER && !call.output.is_empty());
        placeholder_signer(&word).is_some() || recoveries.any(|it| it.input.get(64..96) == Some(&word))
    };
    FORGED_R.map(|r| {
        let mut forged = run.last().transaction.clone();
        forged.replace_arguments(table, |word| is_r(word.to_be_bytes()).then_some(r));
        forged
    })
}

/// Converts between 65 bytes and the 64 of ERC-2098.
fn toggle_compact(signature: &mut Vec<u8>) {
    match signature.len() {
        64 => signature.push(PLACEHOLDER_V),
        65 => signature.truncate(64),
        _ => {}
    }
}

fn reencoded(call: &Transaction, edit: &dyn Fn(&mut Vec<u8>)) -> Transaction {
    let mut other = call.clone();
    for value in leaves(&mut other) {
        match value {
            Value::Bytes(bytes) if placeholder_signer(bytes).is_some() => edit(bytes),
            Value::FixedBytes(r, _) if placeholder_signer(&r[..]).is_some() => {
                let mut bytes = r.to_vec();
                edit(&mut bytes);
                r.copy_from_slice(&bytes);
            }
            _ => {}
        }
    }
    other
}
