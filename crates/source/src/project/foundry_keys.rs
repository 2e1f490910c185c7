//! The keys of a profile of `foundry.toml`, as of forge 1.8.0.

use super::{
    document::DocumentNode,
    keys::{KeyTable, Keys, Kind},
    test_chain,
    test_filter::Pattern,
};
use alloy_primitives::Address;

const GLOB: Kind = Kind::Checked("a glob", |node| node.text().and_then(Pattern::glob).is_some());
pub(super) const BYTECODE_HASHES: &[&str] = &["ipfs", "bzzr1", "none"];
pub(super) const REVERT_STRINGS: &[&str] = &["default", "strip", "debug", "verboseDebug"];

pub(super) const KEYS: KeyTable = KeyTable {
    tool: "Foundry",
    rows: &[
        Keys::honoured(
            "src test script out cache_path libs include_paths remappings auto_detect_remappings extends solc solc_version
            evm_version optimizer optimizer_runs optimizer_details via_ir additional_compiler_profiles compilation_restrictions
            fuzz.seed bind_json.out rpc_endpoints deny deny_warnings ignored_error_codes ignored_error_codes_from
            ignored_warnings_from",
            Kind::Any,
        ),
        Keys::honoured(
            "offline cbor_metadata use_literal_content isolate assertions_revert legacy_assertions allow_internal_expect_revert
            invariant.fail_on_revert symbolic.enabled experimental",
            Kind::Boolean,
        ),
        Keys::honoured("bytecode_hash", Kind::OneOf(BYTECODE_HASHES)),
        Keys::honoured("revert_strings", Kind::OneOf(REVERT_STRINGS)),
        Keys::honoured("skip", Kind::ListOf(&GLOB)),
        Keys::honoured("match_path no_match_path", GLOB),
        Keys::honoured(
            "match_test no_match_test match_contract no_match_contract",
            Kind::Checked("a regular expression", |node| node.text().and_then(Pattern::regex).is_some()),
        ),
        Keys::honoured("libraries", Kind::ListOf(&Kind::Checked("`file:name:address`", |node| library(node).is_some()))),
        Keys::honoured(
            "fs_permissions",
            Kind::ListOf(&Kind::Checked("like `{ access = \"read\", path = \"data\" }`", |node| permission(node).is_some())),
        ),
        Keys::honoured("eth_rpc_url", Kind::Text),
        Keys::honoured("fork_block_number fuzz.runs invariant.runs invariant.depth invariant.payable_value_weight", Kind::U64),
        Keys::honoured("sender block_coinbase", Kind::Address),
        Keys::honoured("initial_balance block_prevrandao", Kind::Uint),
        Keys::honoured(
            "block_number block_timestamp block_base_fee_per_gas gas_price invariant.max_time_delay invariant.max_block_delay",
            Kind::U64,
        ),
        Keys::honoured("gas_limit block_gas_limit", Kind::Checked("a whole number or `\"max\"`", |node| test_chain::gas(node).is_some())),
        Keys::honoured("chain_id chain", Kind::Checked("a chain's number", |node| test_chain::chain_id(node).is_some())),
        Keys::unsupported("ffi", "false", "tests that call `vm.ffi` are not run"),
        Keys::unsupported("eth_rpc_jwt eth_rpc_headers", "", "a node gets only the `auth` of its entry in `rpc_endpoints`"),
        Keys::unsupported("hardfork network", "ethereum", "tests run by Ethereum's rules for `evm_version`"),
        Keys::unsupported("celo optimism tempo monad odyssey", "false", "tests run by Ethereum's rules for `evm_version`"),
        Keys::unsupported("block_difficulty", "0", "`block.difficulty` is `block_prevrandao`"),
        Keys::unsupported("code_size_limit", "", "code size is not limited"),
        Keys::unsupported("memory_limit", "134217728", "only `gas_limit` limits a test"),
        Keys::unsupported("enable_tx_gas_limit", "false", "only `gas_limit` limits a test"),
        Keys::unsupported("always_use_create_2_factory", "false", "CREATE2 addresses ignore it"),
        Keys::unsupported("create2_library_salt", "0", "CREATE2 addresses ignore it"),
        Keys::unsupported("create2_deployer", "0x4e59b44847b379578588920ca78fbf26c0b4956c", "CREATE2 addresses ignore it"),
        Keys::unsupported("gas_snapshot_check", "false", "gas snapshots are not compared"),
        Keys::unsupported("fuzz.fail_on_revert", "true", "a fuzz test that reverts fails"),
        Keys::unsupported("invariant.call_override", "false", "handlers' external calls are not overridden"),
        Keys::unsupported("invariant.check_interval", "1", "invariants are checked after every call"),
        Keys::unsupported("fuzz.payable_value_weight", "0", "fuzz tests get no ether"),
        Keys::unsupported("via_ssa_cfg", "false", "solc's usual code generator is used"),
        Keys::unsupported("vyper", "", "Vyper sources are not compiled"),
        Keys::irrelevant(
            "root tx_origin allow_paths auto_detect_solc cache force dynamic_test_linking sparse_mode ast build_info build_info_path
            extra_output extra_output_files extra_args names sizes model_checker
            snapshots gas_snapshot_emit gas_reports gas_reports_ignore
            gas_reports_include_tests no_match_coverage test_failures_file threads show_progress verbosity live_logs labels
            prompt_timeout disable_block_gas_limit unchecked_cheatcode_artifacts bypass_prevrandao broadcast transaction_timeout
            script_execution_protection rpc_storage_caching no_storage_caching no_rpc_rate_limit
            eth_rpc_accept_invalid_certs eth_rpc_no_proxy eth_rpc_timeout eth_rpc_curl etherscan
            etherscan_api_key fmt lint doc bind_json.include bind_json.exclude dependencies soldeer
            fuzz.timeout fuzz.max_test_rejects fuzz.dictionary_weight fuzz.include_storage fuzz.include_push_bytes
            fuzz.max_fuzz_dictionary_addresses fuzz.max_fuzz_dictionary_values fuzz.max_fuzz_dictionary_literals
            fuzz.gas_report_samples fuzz.corpus_dir fuzz.corpus_gzip fuzz.corpus_min_mutations fuzz.corpus_min_size
            fuzz.show_edge_coverage fuzz.sancov_edges fuzz.sancov_trace_cmp fuzz.failure_persist_dir fuzz.failure_persist_file
            fuzz.show_logs
            invariant.timeout invariant.shrink_run_limit invariant.max_assume_rejects
            invariant.dictionary_weight invariant.include_storage invariant.include_push_bytes
            invariant.max_fuzz_dictionary_addresses invariant.max_fuzz_dictionary_values invariant.max_fuzz_dictionary_literals
            invariant.gas_report_samples invariant.corpus_dir invariant.corpus_gzip invariant.corpus_min_mutations
            invariant.corpus_min_size invariant.show_edge_coverage invariant.sancov_edges invariant.sancov_trace_cmp
            invariant.failure_persist_dir invariant.show_metrics invariant.show_solidity",
        ),
        Keys::irrelevant(IRRELEVANT_SINCE_1_8),
    ],
};

/// Keys that forge 1.8 added, and that cannot change a verdict.
pub(super) const IRRELEVANT_SINCE_1_8: &str = "
    coverage mutation mutation_dir symbolic tracing eip1559_fee_estimate fuzz.run fuzz.worker invariant.min_depth
    invariant.depth_mode invariant.workers fuzz.corpus_random_sequence_weight fuzz.evm_edge_coverage_collision_free
    fuzz.evm_edge_coverage_include_call_depth fuzz.frontier_dir fuzz.frontier_limit fuzz.mutation_weight_abi
    fuzz.mutation_weight_cmp fuzz.mutation_weight_interleave fuzz.mutation_weight_prefix fuzz.mutation_weight_repeat
    fuzz.mutation_weight_splice fuzz.mutation_weight_suffix invariant.corpus_random_sequence_weight
    invariant.evm_edge_coverage_collision_free invariant.evm_edge_coverage_include_call_depth invariant.frontier_dir
    invariant.frontier_limit invariant.mutation_weight_abi invariant.mutation_weight_cmp invariant.mutation_weight_interleave
    invariant.mutation_weight_prefix invariant.mutation_weight_repeat invariant.mutation_weight_splice
    invariant.mutation_weight_suffix";

/// An item of `libraries`: a file, a name and an address.
pub(super) fn library(node: &DocumentNode) -> Option<(&str, &str, Address)> {
    let (rest, address) = node.text()?.trim().rsplit_once(':')?;
    let (file, name) = rest.rsplit_once(':')?;
    Some((file, name, address.parse().ok()?))
}

/// An item of `fs_permissions`: a path, and whether it may be read.
pub(super) fn permission(node: &DocumentNode) -> Option<(&str, bool)> {
    let access = node.get("access")?;
    let readable = match access.text() {
        Some("read" | "read-write" | "readwrite" | "true") => true,
        Some("write" | "none" | "false") => false,
        _ => access.boolean()?,
    };
    Some((node.get("path")?.text()?, readable))
}
