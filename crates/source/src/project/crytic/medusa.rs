//! Medusa's JSON configuration. Keys and defaults are those of its `fuzzing/config` and `chain/config` packages.

use super::model::{CALL_GAS, CryticConfig, Tool, Values};
use crate::project::{
    chain::ChainConfig,
    document::{DocumentNode as Node, Value},
    fork_settings::ForkConfig,
    keys::{KeyTable, Keys, Kind},
    property_config::{FunctionFilter, PropertyConfig},
};
use alloy_primitives::{Address, U256};

const PANICS: [(&str, u64); 10] = [
    ("failOnCompilerInsertedPanic", 0x00),
    ("failOnAssertion", 0x01),
    ("failOnArithmeticUnderflow", 0x11),
    ("failOnDivideByZero", 0x12),
    ("failOnEnumTypeConversionOutOfBounds", 0x21),
    ("failOnIncorrectStorageAccess", 0x22),
    ("failOnPopEmptyArray", 0x31),
    ("failOnOutOfBoundsArrayAccess", 0x32),
    ("failOnAllocateTooMuchMemory", 0x41),
    ("failOnCallUninitializedVariable", 0x51),
];

pub(super) const KEYS: KeyTable = KeyTable {
    tool: "Medusa",
    rows: &[
        Keys::honoured(
            "fuzzing.targetContracts fuzzing.deploymentOrder fuzzing.testing.targetFunctionSignatures \
             fuzzing.testing.excludeFunctionSignatures fuzzing.testing.propertyTesting.testPrefixes \
             fuzzing.testing.optimizationTesting.testPrefixes",
            Kind::ListOf(&Kind::Text),
        ),
        Keys::honoured("fuzzing.targetContractsBalances", Kind::ListOf(&Kind::Uint)),
        Keys::honoured(
            "fuzzing.predeployedContracts",
            Kind::Checked("an object of addresses", |it| predeploys(it).is_some()),
        ),
        Keys::honoured("fuzzing.constructorArgs", Kind::Checked("an object", is_object)),
        Keys::honoured("fuzzing.deployerAddress", Kind::Address),
        Keys::honoured("fuzzing.senderAddresses", Kind::ListOf(&Kind::Address)),
        Keys::honoured(
            "fuzzing.callSequenceLength fuzzing.blockNumberDelayMax fuzzing.blockTimestampDelayMax \
             fuzzing.blockGasLimit fuzzing.transactionGasLimit",
            Kind::U64,
        ),
        Keys::honoured(
            "fuzzing.testing.testAllContracts fuzzing.testing.testViewMethods \
             fuzzing.testing.assertionTesting.enabled fuzzing.testing.assertionTesting.testViewMethods \
             fuzzing.testing.propertyTesting.enabled fuzzing.testing.optimizationTesting.enabled",
            Kind::Boolean,
        ),
        Keys::honoured(
            "fuzzing.testing.assertionTesting.panicCodeConfig fuzzing.testing.assertionTesting.assertionModes",
            Kind::Checked("an object of Medusa's `failOn…` flags", are_panics),
        ),
        Keys::honoured("fuzzing.chainConfig.forkConfig.forkModeEnabled", Kind::Boolean),
        Keys::honoured("fuzzing.chainConfig.forkConfig.rpcUrl", Kind::Text),
        Keys::honoured("fuzzing.chainConfig.forkConfig.rpcBlock", Kind::U64),
        Keys::irrelevant(
            "compilation slither logging fuzzing.workers fuzzing.workerResetLimit fuzzing.timeout fuzzing.testLimit \
             fuzzing.shrinkLimit fuzzing.pruneFrequency fuzzing.corpusDirectory fuzzing.coverageEnabled \
             fuzzing.coverageFormats fuzzing.coverageExclusions fuzzing.revertReporterEnabled \
             fuzzing.testing.stopOnFailedTest fuzzing.testing.stopOnFailedContractMatching \
             fuzzing.testing.stopOnNoTests fuzzing.testing.verbosity fuzzing.testing.traceAll \
             fuzzing.chainConfig.forkConfig.poolSize",
        ),
        Keys::unsupported(
            "fuzzing.chainConfig.genesisStateFile \
             fuzzing.chainConfig.genesisContractMappings",
            "false",
            "the chain starts empty",
        ),
        Keys::unsupported("fuzzing.chainConfig.contractAddressOverrides", "", "only predeploys have fixed addresses"),
        Keys::unsupported("fuzzing.chainConfig.cheatCodes.enableFFI", "false", "`ffi` reverts"),
        Keys::unsupported("fuzzing.chainConfig.cheatCodes.cheatCodesEnabled", "true", "cheatcodes stay on"),
        Keys::unsupported(
            "fuzzing.chainConfig.codeSizeCheckDisabled fuzzing.chainConfig.skipAccountChecks",
            "true",
            "the check stays off",
        ),
    ],
};

pub(super) fn read(values: Values<'_>) -> CryticConfig {
    let (fuzzing, testing) = (values.at("fuzzing"), values.at("fuzzing.testing"));
    let assertions = testing.at("assertionTesting");
    // `assertionModes`, `deploymentOrder` and `assertionTesting.testViewMethods` are the names in earlier releases.
    let panics = Values(assertions.at("panicCodeConfig").0.or(assertions.at("assertionModes").0));
    let fails = |(key, code): &(&str, u64)| assertions.flag("enabled", true) && panics.flag(key, *code == 0x01);
    let targets = ["targetContracts", "deploymentOrder"].map(|key| fuzzing.texts(key));
    let targets = targets.into_iter().find(|names| !names.is_empty()).unwrap_or_default();
    let balances = fuzzing.list("targetContractsBalances", Node::uint);
    let arguments = fuzzing.at("constructorArgs").0.map(Node::entries).unwrap_or_default();
    let number = |key| fuzzing.get(key, Node::u64);
    let fork = fuzzing.at("chainConfig.forkConfig");
    let fork = Values(fork.0.filter(|_| fork.flag("forkModeEnabled", false)));
    CryticConfig {
        tool: Tool::Medusa,
        calls: PropertyConfig {
            deployer: fuzzing.get("deployerAddress", Node::address),
            senders: fuzzing.list("senderAddresses", Node::address),
            prefixes: testing.texts("propertyTesting.testPrefixes"),
            functions: match testing.texts("targetFunctionSignatures") {
                none if none.is_empty() => FunctionFilter::AllBut(testing.texts("excludeFunctionSignatures")),
                only => FunctionFilter::Only(only),
            },
            max_delay: (number("blockTimestampDelayMax"), number("blockNumberDelayMax")),
            max_calls: fuzzing.length("callSequenceLength"),
            all_contracts: testing.flag("testAllContracts", false),
            ..PropertyConfig::default()
        },
        chain: ChainConfig {
            chain_id: 1,
            block_gas_limit: number("blockGasLimit").unwrap_or(0x0fff_ffff_ffff_ffff),
            call_gas: number("transactionGasLimit").unwrap_or(CALL_GAS),
            gas_price: 1,
            ..ChainConfig::default()
        },
        fork: ForkConfig::read(fork.at("rpcUrl").0, fork.at("rpcBlock").0),
        tests_properties: testing.flag("propertyTesting.enabled", true),
        optimizes: testing.flag("optimizationTesting.enabled", true),
        optimization_prefixes: testing.texts("optimizationTesting.testPrefixes"),
        failing_panics: PANICS.into_iter().filter(fails).map(|(_, code)| code).collect(),
        calls_views: testing.flag("testViewMethods", assertions.flag("testViewMethods", true)),
        max_value: Some(U256::from(u64::MAX)),
        sender_balance: Some(U256::from(u128::MAX)),
        balance: balances.first().copied().filter(|_| targets.is_empty()).unwrap_or_default(),
        targets: targets.into_iter().zip(balances.into_iter().chain(std::iter::repeat(U256::ZERO))).collect(),
        predeploys: fuzzing.get("predeployedContracts", predeploys).unwrap_or_default(),
        arguments: arguments.iter().map(|(contract, node)| (contract.clone(), to_json(node))).collect(),
        ..CryticConfig::default()
    }
}

/// JSON has no comments, so users write keys such as `_COMMENT`.
pub(super) fn remove_comments(node: &mut Node) {
    if let Value::Table(entries) = &mut node.value {
        entries.retain(|(key, _)| !key.starts_with(['_', '/', '$']));
        entries.iter_mut().for_each(|(_, node)| remove_comments(node));
    }
}

fn is_object(node: &Node) -> bool {
    matches!(node.value, Value::Table(_))
}

fn are_panics(node: &Node) -> bool {
    let is_flag = |(key, flag): &(String, Node)| flag.boolean().is_some() && PANICS.iter().any(|(name, _)| name == key);
    is_object(node) && node.entries().iter().all(is_flag)
}

fn predeploys(node: &Node) -> Option<Vec<(String, Address)>> {
    let entries = is_object(node).then(|| node.entries())?;
    entries.iter().map(|(name, address)| Some((name.clone(), address.address()?))).collect()
}

fn to_json(node: &Node) -> serde_json::Value {
    match &node.value {
        Value::Table(entries) => entries.iter().map(|(key, node)| (key.clone(), to_json(node))).collect(),
        Value::List(items) => items.iter().map(to_json).collect(),
        Value::Text(text) => text.as_str().into(),
        _ => node.describe().into(),
    }
}
