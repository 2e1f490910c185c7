//! Cheatcodes that change the block and transaction environment.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported, unsupported},
    error::{CheatError, ensure},
    returns,
};
use crate::evm::{
    cheatcode_state::{CheatState, MAX_NAMED},
    hooks::Machine,
    moment::Moment,
};
use alloy_primitives::{B256, U256};
use revm::{
    context::BlockEnv,
    context_interface::transaction::TransactionType,
    primitives::{
        eip4844::{BLOB_BASE_FEE_UPDATE_FRACTION_CANCUN, BLOB_BASE_FEE_UPDATE_FRACTION_PRAGUE},
        hardfork::SpecId,
    },
};
use std::sync::Arc;

/// Caps the blob base fee at e to this power: about 10^17 wei per unit of blob gas.
const MAX_FEE_POWER: u64 = 40;
/// The most blob hashes per transaction.
const MAX_BLOBS: usize = 64;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Block and transaction",
    about: "Changes stay in later transactions.",
    cheatcodes: &[
        supported("warp(uint256)", "", warp, "Sets `block.timestamp`."),
        supported("roll(uint256)", "", roll, "Sets `block.number`."),
        supported("fee(uint256)", "", fee, "Sets `block.basefee`."),
        supported("prevrandao(bytes32)", "", prevrandao, "Sets `block.prevrandao`."),
        supported("prevrandao(uint256)", "", prevrandao, ""),
        supported("difficulty(uint256)", "", difficulty, "Sets `block.difficulty`, before Paris."),
        supported("coinbase(address)", "", coinbase, "Sets `block.coinbase`."),
        supported("chainId(uint256)", "", chain_id, "Sets `block.chainid`."),
        supported("txGasPrice(uint256)", "", gas_price, "Sets `tx.gasprice`."),
        supported(
            "blobBaseFee(uint256)",
            "",
            blob_base_fee,
            "Sets the excess blob gas that `block.blobbasefee` is computed from, from Cancun on.",
        ),
        supported("blobhashes(bytes32[])", "", blob_hashes, "Sets what `blobhash` returns, from Cancun on."),
        supported("setBlockhash(uint256,bytes32)", "", block_hash, "Sets what `blockhash` returns for a block."),
        supported(
            "getBlockTimestamp()",
            "uint256",
            get_timestamp,
            "`block.timestamp`, whatever the optimizer assumes about it.",
        ),
        supported(
            "getBlockNumber()",
            "uint256",
            get_number,
            "`block.number`, whatever the optimizer assumes about it.",
        ),
        supported("getChainId()", "uint256", get_chain_id, "`block.chainid`, whatever the optimizer assumes about it."),
        supported("getBlobBaseFee()", "uint256", get_blob_base_fee, "The excess blob gas."),
        supported("getBlobhashes()", "bytes32[]", get_blob_hashes, "What `blobhash` returns."),
        unsupported("getRawBlockHeader(uint256)", "bytes", "headers are not RLP-encoded; read the block with `rpc`"),
        supported(
            "getEvmVersion()",
            "string",
            |call, _| Ok(returns::text(&call.machine.cfg.spec.to_string().to_lowercase())),
            "The name of the hard fork.",
        ),
        unsupported("setEvmVersion(string)", "", EVM_VERSION),
    ],
};

const EVM_VERSION: &str = "the hard fork cannot change during a test; set `evm_version` instead";

/// The block environment fields that snapshots store.
pub(in crate::evm) fn moment(machine: &Machine) -> Moment {
    let block = &machine.block;
    Moment {
        timestamp: block.timestamp.saturating_to(),
        number: block.number.saturating_to(),
        prevrandao: block.prevrandao.unwrap_or_default().into(),
        base_fee: block.basefee,
        coinbase: block.beneficiary,
    }
}

pub(in crate::evm) fn set_block(block: &mut BlockEnv, moment: Moment) {
    (block.timestamp, block.number) = (U256::from(moment.timestamp), U256::from(moment.number));
    // Before Paris the same instruction reads the difficulty.
    (block.difficulty, block.prevrandao) = (moment.prevrandao, Some(moment.prevrandao.into()));
    (block.basefee, block.beneficiary) = (moment.base_fee, moment.coinbase);
}

/// Sets the block environment. Does nothing if it is unchanged, which preserves values that a snapshot cannot
/// represent.
pub(super) fn set_moment(machine: &mut Machine, to: Moment) {
    if moment(machine) != to {
        set_block(&mut machine.block, to);
    }
}

/// Sets the fields outside [`Moment`], from cheatcode overrides, else the selected fork, else the chain settings.
pub(super) fn set_chain_env(machine: &mut Machine, cheats: &CheatState) {
    let state = &machine.journaled_state.database;
    let (chain, header) = (state.chain_or_forge(), state.forked_block().map(|block| &block.header));
    machine.block.gas_limit = header.map_or(chain.block_gas_limit, |header| header.gas_limit.saturating_to());
    machine.cfg.chain_id = cheats.chain_id.unwrap_or(if header.is_some() { state.chain_id() } else { chain.chain_id });
    let excess = cheats.excess_blob_gas.or_else(|| Some(header?.excess_blob_gas?.to()));
    set_excess_blob_gas(machine, excess.unwrap_or(0));
}

fn ensure_from(machine: &Machine, spec: SpecId, message: &'static str) -> Result<(), CheatError> {
    ensure(machine.cfg.spec.is_enabled_in(spec), message)
}

fn warp(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.machine.block.timestamp = arguments.word(0)?;
    Ok(returns::nothing())
}

fn roll(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.machine.block.number = arguments.word(0)?;
    Ok(returns::nothing())
}

/// Reads the first argument as a `u64`, or fails with `message`.
fn small(arguments: Arguments<'_>, message: &'static str) -> Result<u64, CheatError> {
    u64::try_from(arguments.word(0)?).map_err(|_| CheatError::new(message))
}

fn fee(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.machine.block.basefee = small(arguments, "base fee must be less than 2^64")?;
    Ok(returns::nothing())
}

fn prevrandao(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    const BEFORE: &str = "`prevrandao` is not supported before the Paris hard fork, use `difficulty` instead";
    ensure_from(call.machine, SpecId::MERGE, BEFORE)?;
    call.machine.block.prevrandao = Some(arguments.b256(0)?);
    Ok(returns::nothing())
}

fn difficulty(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let is_before = !call.machine.cfg.spec.is_enabled_in(SpecId::MERGE);
    let is_lenient = call.machine.journaled_state.database.chain_or_forge().lenient_cheatcodes;
    ensure(
        is_before || is_lenient,
        "`difficulty` is not supported after the Paris hard fork, use `prevrandao` instead",
    )?;
    call.machine.block.difficulty = arguments.word(0)?;
    Ok(returns::nothing())
}

fn coinbase(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.machine.block.beneficiary = arguments.address(0)?;
    Ok(returns::nothing())
}

fn chain_id(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let id = small(arguments, "chain ID must be less than 2^64")?;
    call.machine.cfg.chain_id = id;
    call.cheats.state_mut().chain_id = Some(id);
    Ok(returns::nothing())
}

fn gas_price(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let price = small(arguments, "gas price must be less than 2^64")?;
    call.cheats.state_mut().gas_price = Some(price);
    Ok(returns::nothing())
}

fn blob_base_fee(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    ensure_from(call.machine, SpecId::CANCUN, "`blobBaseFee` is not supported before the Cancun hard fork")?;
    let excess = small(arguments, "blob base fee must be less than 2^64")?;
    set_excess_blob_gas(call.machine, excess);
    call.cheats.state_mut().excess_blob_gas = Some(excess);
    Ok(returns::nothing())
}

/// Sets the excess blob gas, from which BLOBBASEFEE is derived.
fn set_excess_blob_gas(machine: &mut Machine, excess: u64) {
    let is_prague = machine.cfg.spec.is_enabled_in(SpecId::PRAGUE);
    let fraction = if is_prague { BLOB_BASE_FEE_UPDATE_FRACTION_PRAGUE } else { BLOB_BASE_FEE_UPDATE_FRACTION_CANCUN };
    // The fee is `e^(excess / fraction)`, and its computation is unbounded.
    let excess = excess.min(fraction * MAX_FEE_POWER);
    machine.block.set_blob_excess_gas_and_price(excess, fraction);
}

fn blob_hashes(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    ensure_from(call.machine, SpecId::CANCUN, "`blobhashes` is not supported before the Cancun hard fork")?;
    let hashes = arguments.words(0)?;
    ensure(hashes.len() <= MAX_BLOBS, "there are more than 64 hashes")?;
    let hashes: Vec<_> = hashes.into_iter().map(Into::into).collect();
    set_blob_hashes(call.machine, &hashes);
    call.cheats.state_mut().blob_hashes = hashes;
    Ok(returns::nothing())
}

/// Sets the results of BLOBHASH, which requires a blob transaction.
pub(super) fn set_blob_hashes(machine: &mut Machine, hashes: &[B256]) {
    machine.tx.blob_hashes = hashes.to_vec();
    machine.tx.tx_type = TransactionType::Eip4844.into();
}

fn block_hash(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (number, hash) = (arguments.word(0)?, arguments.b256(1)?);
    let number = u64::try_from(number).map_err(|_| CheatError::new("blockNumber must be less than 2^64"))?;
    let is_past = U256::from(number) <= call.machine.block.number;
    ensure(is_past, "block number must be less than or equal to the current block number")?;
    let hashes = &mut call.cheats.state_mut().block_hashes;
    ensure(hashes.len() < MAX_NAMED || hashes.contains_key(&number), "too many block hashes are set")?;
    Arc::make_mut(hashes).insert(number, hash);
    Ok(returns::nothing())
}

fn get_timestamp(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(call.machine.block.timestamp))
}

fn get_number(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(call.machine.block.number))
}

fn get_chain_id(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(U256::from(call.machine.cfg.chain_id)))
}

fn get_blob_base_fee(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let price = &call.machine.block.blob_excess_gas_and_price;
    Ok(returns::word(U256::from(price.as_ref().map_or(0, |price| price.excess_blob_gas))))
}

fn get_blob_hashes(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::list(call.machine.tx.blob_hashes.iter().map(|hash| (*hash).into())))
}
