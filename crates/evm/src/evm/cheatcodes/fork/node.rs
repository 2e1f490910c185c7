//! RPC cheatcodes. Only read-only methods are sent.

use crate::evm::cheatcodes::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure, revert},
    json::infer,
    returns,
};
use alloy_chains::Chain;
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::{B256, U64, U256};
use bellwether_fork::fork::{ForkAccess, MinedLog, Missing, Source, masked};
use serde_json::{Value, json};
use std::sync::Arc;

/// The methods that `vm.rpc` may send.
const READS: &str = "eth_blockNumber eth_call eth_chainId eth_estimateGas eth_feeHistory eth_gasPrice eth_getBalance
    eth_getBlockByHash eth_getBlockByNumber eth_getBlockReceipts eth_getCode eth_getLogs eth_getProof eth_getStorageAt
    eth_getTransactionByHash eth_getTransactionCount eth_getTransactionReceipt net_version web3_clientVersion";

#[rustfmt::skip]
pub(in crate::evm::cheatcodes) const FAMILY: CheatFamily = CheatFamily {
    title: "Nodes",
    about: "A URL that may hold a key is [masked](forks.md#keys-and-trust). Each request is sent once, and its answer is reused.",
    cheatcodes: &[
        supported("rpcUrl(string)", "string", |call, it| Ok(returns::text(&url(call, &it.text(0)?)?)), "The URL of an alias in `[rpc_endpoints]`."),
        supported("rpcUrls()", "string[2][]", urls, "All aliases with their URLs."),
        supported("rpcUrlStructs()", "Rpc[]", urls, "The same as structs."),
        supported("rpc(string,string)", "bytes", |call, it| encoded(&request(call, it, 0)?), "Sends a request that reads. Other methods are not supported."),
        supported("rpc(string,string,string)", "bytes", |call, it| encoded(&request(call, it, 1)?), ""),
        supported("rpcJson(string,string)", "string", |call, it| Ok(returns::text(&request(call, it, 0)?.to_string())), "The same, with the answer as JSON."),
        supported("rpcJson(string,string,string)", "string", |call, it| Ok(returns::text(&request(call, it, 1)?.to_string())), ""),
        supported("eth_getLogs(uint256,uint256,address,bytes32[])", "EthGetLogs[]", logs, "The logs of an account on the selected fork's chain."),
        supported("getChain(string)", "Chain", |call, it| chain(call, &it.text(0)?), "The name, the id and the configured URL of a chain."),
        supported("getChain(uint256)", "Chain", |call, it| chain(call, &it.word(0)?.to_string()), ""),
    ],
};

/// The project's access to nodes, with the variables that the test has set.
pub(super) fn access(call: &CheatCall<'_>) -> Result<Arc<ForkAccess>, Missing> {
    let mut access = call.chain().fork_access.clone().ok_or_else(ForkAccess::untrusted)?;
    for (name, value) in call.cheats.state().environment.iter() {
        Arc::make_mut(&mut access).variables.insert(name.clone(), value.as_str().into());
    }
    Ok(access)
}

/// Whether the project's tests may fork, so that a variable may hold a node's URL.
pub(in crate::evm::cheatcodes) fn uses_forks(call: &CheatCall<'_>) -> bool {
    let cheatcodes = ["createFork", "createSelectFork", "rpc", "rpcJson"];
    let scan = || call.build().is_some_and(|build| build.semantics().may_call_member(&cheatcodes));
    call.chain().fork.is_some() || *call.cheats.sources_use_forks.get_or_init(scan)
}

/// Masks the API key in a URL. A URL that appears literally in the sources is not masked, since a test may compare
/// against it.
pub(in crate::evm::cheatcodes) fn hide_key(call: &CheatCall<'_>, url: &str) -> Option<String> {
    let mut sources = call.build().into_iter().flat_map(|build| &build.sources);
    masked(url).filter(|_| !sources.any(|source| !source.is_dependency() && source.text.contains(url)))
}

fn url(call: &CheatCall<'_>, alias: &str) -> Result<String, CheatError> {
    let access = access(call)?;
    if !access.endpoints.contains_key(alias) && !alias.starts_with("http") && !alias.starts_with("ws") {
        // forge-std compares the whole error, which lacks the cheatcode's name.
        return Err(CheatError::Data(revert(&format!("invalid rpc url: {alias}"))));
    }
    let url = access.url(alias).map_err(|unset| CheatError::Unset(unset.to_string()))?.0;
    Ok(hide_key(call, &url).unwrap_or(url))
}

/// A pair and a struct of two strings have the same encoding.
fn urls(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    // Some versions of forge-std ask when any test is deployed.
    if !call.chain().has_rpc_aliases {
        return Ok(DynSolValue::Array(Vec::new()).abi_encode().into());
    }
    let pair = |alias: &String| Ok(DynSolValue::Tuple(vec![alias.clone().into(), url(call, alias)?.into()]));
    let pairs: Result<_, CheatError> = access(call)?.endpoints.keys().map(pair).collect();
    Ok(DynSolValue::Array(pairs?).abi_encode().into())
}

fn chain(call: &mut CheatCall<'_>, alias: &str) -> Answer {
    let chain = alias.parse::<Chain>().ok().map(|it| Chain::from_id(it.id())).filter(|it| it.named().is_some());
    let chain = chain.ok_or_else(|| CheatError::new(format!("invalid chain alias: {alias}")))?;
    let name = chain.to_string();
    let (alias, url) = url(call, &name).map_or((alias.to_owned(), String::new()), |url| (name.clone(), url));
    Ok(DynSolValue::Tuple(vec![name.into(), U256::from(chain.id()).into(), alias.into(), url.into()])
        .abi_encode()
        .into())
}

fn active_source(call: &CheatCall<'_>) -> Result<Arc<Source>, CheatError> {
    let forks = call.machine.journaled_state.database.forks();
    forks
        .and_then(|forks| Some(forks.list[forks.active?].source.clone()))
        .ok_or(CheatError::new("no active fork URL found"))
}

/// Sends the RPC method named by argument `at`. The preceding argument, if any, selects the endpoint.
fn request(call: &CheatCall<'_>, arguments: Arguments<'_>, at: usize) -> Result<Value, CheatError> {
    let name = arguments.text(at)?;
    let method = READS.split_whitespace().find(|method| *method == name);
    let method = method
        .ok_or_else(|| CheatError::Unsupported(format!("`{name}` may change the node, so it is not sent").into()))?;
    let params =
        serde_json::from_str(&arguments.text(at + 1)?).map_err(CheatError::context("the parameters are not JSON"))?;
    let source = if at == 0 { active_source(call)? } else { access(call)?.source(&arguments.text(0)?)? };
    Ok(source.request(method, params)?)
}

/// A hex string is returned as its bytes, and anything else ABI-encoded.
fn encoded(answer: &Value) -> Answer {
    Ok(returns::bytes(&match infer(answer, None)? {
        DynSolValue::Bytes(bytes) => bytes,
        DynSolValue::Address(address) => address.to_vec(),
        other => other.abi_encode(),
    }))
}

fn logs(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let topics = Vec::from_iter(arguments.words(3)?.into_iter().map(B256::from));
    ensure(topics.len() <= 4, "topics array must contain at most 4 elements")?;
    let (from, to) = (U64::from(arguments.u64(0)?), U64::from(arguments.u64(1)?));
    let filter = json!([{ "fromBlock": from, "toBlock": to, "address": arguments.address(2)?, "topics": topics }]);
    let word = |word: B256| DynSolValue::FixedBytes(word, 32);
    let logs = active_source(call)?.request::<Vec<MinedLog>>("eth_getLogs", filter)?.into_iter().map(|log| {
        DynSolValue::Tuple(vec![
            log.address.into(),
            DynSolValue::Array(log.topics.into_iter().map(word).collect()),
            DynSolValue::Bytes(log.data.into()),
            word(log.block_hash),
            log.block_number.into(),
            word(log.transaction_hash),
            log.transaction_index.into(),
            log.log_index.into(),
            log.removed.into(),
        ])
    });
    Ok(DynSolValue::Array(logs.collect()).abi_encode().into())
}
