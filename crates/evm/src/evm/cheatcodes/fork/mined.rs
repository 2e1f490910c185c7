//! Runs a chain's mined transactions on a fork. They run locally, without cheatcodes, and no oracle sees them.

use crate::evm::{
    cheatcodes::{block::set_block, error::CheatError},
    forks::moment_of,
    snapshot::Snapshot,
};
use alloy_primitives::{B256, Log};
use bellwether_fork::fork::{Header, MinedTransaction, Missing, Source, reads};
use revm::{
    Context, ExecuteEvm, MainBuilder, MainContext,
    context::{CfgEnv, TxEnv},
    context_interface::transaction::{AccessListItem, Authorization, SignedAuthorization},
};
use serde_json::json;

/// The system transaction types of Optimism and Arbitrum.
const SYSTEM_TYPES: [u8; 2] = [0x7e, 0x6a];

pub(super) fn find(source: &Source, hash: B256) -> Result<MinedTransaction, Missing> {
    source.request("eth_getTransactionByHash", json!([hash]))
}

/// Runs transactions of the block with this header on the fork `id`, which need not be selected. Returns their logs.
pub(super) fn run(
    state: &mut Snapshot,
    id: usize,
    cfg: &CfgEnv,
    header: &Header,
    transactions: &[MinedTransaction],
) -> Result<Vec<Log>, CheatError> {
    let (mut forked, mut logs) = (state.clone(), Vec::new());
    forked.select_fork(id, &[]);
    let chain_id = forked.forked_block().map_or(forked.chain_id(), |block| block.chain_id);
    for transaction in
        transactions.iter().filter(|transaction| !SYSTEM_TYPES.contains(&transaction.kind.to()) && !reads::is_void())
    {
        let mut context = Context::mainnet().with_db(forked.clone()).with_cfg(cfg.clone());
        context.cfg.chain_id = forked.chain_id();
        context.block.gas_limit = header.gas_limit.saturating_to();
        set_block(&mut context.block, moment_of(header, chain_id));
        let ended = context.build_mainnet().transact(environment(transaction));
        let ended = ended.map_err(CheatError::context("the transaction cannot run on this fork"))?;
        forked = forked.with(ended.state, forked.moment());
        logs.extend(ended.result.into_logs());
    }
    if state.active_fork() == Some(id) {
        *state = forked;
    } else {
        state.forks_mut().list[id].accounts = forked.accounts().share();
    }
    Ok(logs)
}

fn environment(mined: &MinedTransaction) -> TxEnv {
    let listed = mined.access_list.iter().flatten();
    let listed = listed.map(|it| AccessListItem { address: it.address, storage_keys: it.storage_keys.clone() });
    let price = mined.gas_price.unwrap_or_default().to();
    let mut env = TxEnv {
        tx_type: mined.kind.to(),
        caller: mined.from,
        kind: mined.to.into(),
        data: mined.input.clone(),
        value: mined.value,
        gas_limit: mined.gas.to(),
        // Setting both fee caps to the effective price reproduces that price.
        gas_price: price,
        gas_priority_fee: Some(price),
        max_fee_per_blob_gas: mined.max_fee_per_blob_gas.unwrap_or_default().to(),
        blob_hashes: mined.blob_versioned_hashes.clone().unwrap_or_default(),
        access_list: Vec::from_iter(listed).into(),
        ..TxEnv::default()
    };
    let signed = mined.authorization_list.iter().flatten().map(|it| {
        let authorization = Authorization { chain_id: it.chain_id, address: it.address, nonce: it.nonce.to() };
        SignedAuthorization::new_unchecked(authorization, it.y_parity.to(), it.r, it.s)
    });
    env.set_signed_authorization(signed.collect());
    env
}
