//! Echidna's YAML configuration. Keys and defaults are those of its `lib/Echidna/Config.hs`.

use super::model::{CALL_GAS, CryticConfig, Tool, Values};
use crate::project::{
    chain::ChainConfig,
    document::DocumentNode as Node,
    fork_settings::ForkConfig,
    keys::{KeyTable, Keys, Kind},
    property_config::{FunctionFilter, PropertyConfig, TestMode},
};
use alloy_primitives::{Address, Bytes, U256, address};

/// The default `contractAddr`.
pub const HARNESS_ADDRESS: Address = address!("0x00a329c0648769a73afac7f9381e08fb43dbea72");
const MODES: &[&str] = &["property", "assertion", "optimization", "overflow", "exploration", "foundry", "dapptest"];

pub(super) const KEYS: KeyTable = KeyTable {
    tool: "Echidna",
    rows: &[
        Keys::honoured("testMode", Kind::OneOf(MODES)),
        Keys::honoured("prefix", Kind::Text),
        Keys::honoured("contractAddr deployer psender", Kind::Address),
        Keys::honoured("sender", Kind::ListOf(&Kind::Address)),
        Keys::honoured("balanceAddr balanceContract maxValue", Kind::Uint),
        Keys::honoured("seqLen maxTimeDelay maxBlockDelay propMaxGas testMaxGas maxGasprice", Kind::U64),
        Keys::honoured("allContracts multi-abi filterBlacklist excludeViewPure", Kind::Boolean),
        Keys::honoured("filterFunctions", Kind::ListOf(&Kind::Text)),
        Keys::honoured(
            "deployContracts",
            Kind::ListOf(&Kind::Checked("`[address, name]`", |it| predeploy(it).is_some())),
        ),
        Keys::honoured(
            "deployBytecodes",
            Kind::ListOf(&Kind::Checked("`[address, hex code]`", |it| bytecode(it).is_some())),
        ),
        Keys::honoured("rpcUrl", Kind::Text),
        Keys::honoured("rpcBlock", Kind::U64),
        Keys::irrelevant(
            "testLimit shrinkLimit timeout workers seed stopOnFail corpusDir coverage coverageDir coverageFormats coverageExcludes \
             dictFreq mutConsts estimateGas format quiet server allEvents projectName disableSlither cryticArgs solcLibs codeSize \
             etherscanApiKey disableOnchainSources symExec symExecConcolic symExecSMTSolver symExecTargets symExecTimeout \
             symExecNSolvers symExecMaxIters symExecAskSMTIters symExecMaxExplore",
        ),
        Keys::unsupported("initialize", "", "its transactions are not run"),
        Keys::unsupported("allowFFI", "false", "`ffi` reverts"),
        Keys::unsupported("solcArgs", "", "the project's compiler settings apply"),
        Keys::unsupported("testDestruction", "false", "`selfdestruct` does not fail a test"),
    ],
};

pub(super) fn read(values: Values<'_>) -> CryticConfig {
    let (mode, failing_panics): (_, &[u64]) = match values.get("testMode", Node::text) {
        Some("assertion") => (TestMode::Assertions, &[0x01]),
        Some("overflow") => (TestMode::Assertions, &[0x11]),
        Some("exploration" | "foundry" | "dapptest") => (TestMode::Assertions, &[]),
        Some("optimization") => (TestMode::Optimization, &[]),
        _ => (TestMode::Properties, &[]),
    };
    let prefix = values.get("prefix", Node::text).map(str::to_owned);
    let filter = if values.flag("filterBlacklist", true) { FunctionFilter::AllBut } else { FunctionFilter::Only };
    let gas = |key| values.get(key, Node::u64);
    CryticConfig {
        tool: Tool::Echidna,
        calls: PropertyConfig {
            mode,
            deployer: values.get("deployer", Node::address),
            senders: values.list("sender", Node::address),
            property_sender: values.get("psender", Node::address),
            prefixes: prefix.iter().cloned().collect(),
            functions: filter(values.texts("filterFunctions")),
            max_delay: (values.get("maxTimeDelay", Node::u64), values.get("maxBlockDelay", Node::u64)),
            max_value: values.get("maxValue", Node::u64),
            max_calls: values.length("seqLen"),
            all_contracts: values.flag("allContracts", values.flag("multi-abi", false)),
        },
        chain: ChainConfig {
            timestamp: 1_524_785_992,
            number: 4_370_000,
            chain_id: 1,
            block_gas_limit: 0xffff_ffff,
            call_gas: gas("testMaxGas").unwrap_or(CALL_GAS).max(gas("propMaxGas").unwrap_or(0)),
            gas_price: gas("maxGasprice").unwrap_or(0),
            ..ChainConfig::default()
        },
        fork: ForkConfig::read(values.at("rpcUrl").0, values.at("rpcBlock").0),
        tests_properties: mode == TestMode::Properties,
        optimizes: mode != TestMode::Assertions,
        optimization_prefixes: vec![prefix.unwrap_or_else(|| "echidna_".to_owned())],
        failing_panics: failing_panics.iter().copied().collect(),
        calls_views: !values.flag("excludeViewPure", false),
        max_value: values.get("maxValue", Node::uint).or(Some(U256::from(10_u128.pow(20)))),
        sender_balance: values.get("balanceAddr", Node::uint),
        address: values.get("contractAddr", Node::address).or(Some(HARNESS_ADDRESS)),
        balance: values.get("balanceContract", Node::uint).unwrap_or_default(),
        predeploys: values.list("deployContracts", predeploy),
        bytecodes: values.list("deployBytecodes", bytecode),
        ..CryticConfig::default()
    }
}

fn predeploy(pair: &Node) -> Option<(String, Address)> {
    let [address, name] = pair.items() else { return None };
    Some((name.text()?.to_owned(), address.address()?))
}

fn bytecode(pair: &Node) -> Option<(Bytes, Address)> {
    let (code, address) = predeploy(pair)?;
    Some((code.parse().ok()?, address))
}
