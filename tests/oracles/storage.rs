//! Layout comparisons within one tree (versions, manifests, proxies), uninitialised pointers and merged writes.

use crate::support::{campaign::fuzz_build, sandbox::Sandbox};
use bellwether_evm::code::Programs;
use bellwether_finding::Discovery;
use bellwether_source::project::Config;
use bellwether_upgrade::LayoutChecks;
use bellwether_world::harness::Harness;
use serde_json::{Value, json};
use std::sync::Arc;

const NONE: [&str; 0] = [];
const BASES: &str = "pragma solidity ^0.8.20;
    abstract contract Initializable {}
    abstract contract Uups { function proxiableUUID() external {} }
    abstract contract Forwarder {
        function forward() private { (bool ok,) = address(77).delegatecall(msg.data); require(ok); }
        fallback() external { forward(); } }\n";

/// The findings of the layout comparisons, without fuzzing.
fn compare(source: &str, files: &[(&str, &str)]) -> Vec<String> {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", &format!("{BASES}{source}"));
    for (path, text) in files {
        sandbox.write(path, text);
    }
    let (build, config) = (sandbox.build(), Config::default());
    assert!(!build.has_errors(), "{:?}", build.diagnostics);
    let (checks, programs) = (LayoutChecks::of(&build, &config), Arc::new(Programs::of(&build)));
    let contracts = build.contract_ids().filter(|id| build.contract(*id).is_deployable());
    let harnesses = contracts.map(|id| Arc::new(Harness::new(build.clone(), programs.clone(), id).unwrap()));
    let findings = harnesses.flat_map(|harness| checks.findings(&harness, &config, Discovery::default()));
    findings.map(|finding| format!("{}: {}", finding.level.name(), finding.what)).collect()
}

#[test]
fn versions_are_paired_by_annotation_script_and_name() {
    let script =
        "const p = await deployProxy('Gate'); await upgrades.upgradeProxy(p, await getContractFactory('Next'))";
    for (base, head, script, level) in [
        ("Initializable", "/// @custom:oz-upgrades-from src/A.sol:Gate\ncontract Next", "", Some("error")),
        ("Initializable", "contract Next", script, Some("error")),
        ("Uups", "contract GateV2", "", Some("error")),
        ("Initializable", "contract GateV2", "", Some("warning")),
        ("Uups", "contract Next", "", None),
    ] {
        let with = |variables: &str| {
            let old = format!("contract Gate is {base} {{ uint public cap; uint public toll; }}");
            compare(&format!("{old}\n{head} is {base} {{ {variables} }}"), &[("scripts/up.ts", script)])
        };
        let expected = level
            .map(|level| format!("{level}: the upgrade changes the storage layout: `toll` now reads what `cap` wrote"));
        assert_eq!(with("uint public toll;"), Vec::from_iter(expected), "{head}");
        assert_eq!(with("uint public cap; uint public toll; uint public extra;"), NONE, "{head}");
    }
}

#[test]
fn a_string_at_a_passed_slot_is_compared() {
    let version = |name: &str, members: &str, value: &str| {
        format!(
            "contract {name} is Uups {{ struct Data {{ {members} }} bytes32 constant SLOT = keccak256('gate');
                function at(bytes32 slot) private pure returns (Data storage data) {{ assembly {{ data.slot := slot }} }}
                function set() external {{ at(SLOT).label = {value}; }} }}"
        )
    };
    let old = "uint256 label; uint256 toll;";
    let upgrade = |members, value| {
        let (gate, next) = (version("Gate", old, "7"), version("Next", members, value));
        compare(&format!("{gate}\n/// @custom:oz-upgrades-from Gate\n{next}"), &[])
    };
    assert_eq!(upgrade(old, "8"), NONE);
    let found = upgrade("string label;", "'a'");
    assert!(found.iter().any(|finding| finding.contains("`label` is read as `string`")), "{found:?}");
}

/// A manifest with deployments whose variables are given as `Contract.name`.
fn manifest(deployments: &[&[&str]]) -> String {
    let item = |name: &&str| {
        let (contract, label) = name.split_once('.').unwrap();
        json!({ "contract": contract, "label": label, "type": "t_uint256" })
    };
    let types = json!({ "t_uint256": { "label": "uint256" } });
    let layout =
        |names: &&[&str]| json!({ "layout": { "storage": Value::from_iter(names.iter().map(item)), "types": types } });
    json!({ "impls": Value::from_iter(["b", "a"].into_iter().zip(deployments.iter().map(layout))) }).to_string()
}

#[test]
fn the_last_deployment_in_a_manifest_is_compared() {
    let old = &["Gate.cap", "Gate.toll"][..];
    for (network, text, level) in [
        ("mainnet", manifest(&[old]), Some("error")),
        ("mainnet", format!("\u{feff}{}", manifest(&[old, &["Other.x"]])), Some("error")),
        ("sepolia", manifest(&[old]), Some("warning")),
        ("unknown-31337", manifest(&[old]), None),
        ("mainnet", manifest(&[old, &["Gate.toll"]]), None),
        ("mainnet", manifest(&[&["Gate.toll", "Child.x"]]), None),
    ] {
        let found = compare(
            "contract Gate is Uups { uint public toll; }",
            &[(&format!(".openzeppelin/{network}.json"), &text)],
        );
        let expected = level
            .map(|level| format!("{level}: the upgrade changes the storage layout: `toll` now reads what `cap` wrote"));
        assert_eq!(found, Vec::from_iter(expected), "{network} {text}");
    }
}

#[test]
fn a_damaged_manifest_is_reported() {
    for text in ["<<<<<<< HEAD", r#"{"impls":{"a":1}}"#, &manifest(&[&["A.a"]]).replacen("t_uint256", "t_gone", 1)] {
        let sandbox = Sandbox::new("");
        sandbox.write("src/A.sol", BASES);
        sandbox.write(".openzeppelin/mainnet.json", text);
        let warning = sandbox.project().warnings[0].to_string();
        assert!(warning.contains("mainnet.json: cannot read") && warning.contains("restore it"), "{warning}");
    }
}

#[test]
fn a_proxy_is_compared_with_each_implementation() {
    let with = |variables: &str| {
        let source = format!(
            "contract Front is Forwarder {{ {variables} }}
             contract One {{ bool done; function init() external view {{ require(!done); }} }}
             contract Two {{ uint unused; uint cap; function init(uint to) external {{ cap = to; }} }}
             contract Unrelated {{ uint[2] gap; uint public third; }}"
        );
        let mut found = compare(&source, &[]);
        found.sort();
        found
    };
    assert_eq!(
        with("address admin; address next; address last;"),
        [
            "error: `admin` of Front shares storage with `done` of One",
            "error: `next` of Front shares storage with `cap` of Two"
        ]
    );
    assert_eq!(with("address immutable admin = msg.sender;"), NONE);
}

#[test]
fn aliases_and_other_uses_of_delegatecall_are_not_errors() {
    let vault = "contract Vault { address public admin; }";
    assert_eq!(compare(&format!("{vault} contract VaultProxy is Forwarder {{ address _admin; }}"), &[]), NONE);
    assert_eq!(
        compare(&format!("{vault} contract VaultProxy is Forwarder {{ address boss; }}"), &[]),
        ["warning: `boss` of VaultProxy shares storage with `admin` of Vault"]
    );
    let multicall = "contract VaultV2 { uint total; fallback() external { /* no delegatecall */ }
        function multicall(bytes memory data) external { (bool ok,) = address(this).delegatecall(data); require(ok); } }";
    assert_eq!(compare(&format!("{vault} {multicall}"), &[]), NONE);
}

/// The lines that an oracle reports after a short run.
fn lines(oracle: &str, optimizer: bool, source: &str) -> Vec<u32> {
    let mut sandbox = Sandbox::new("");
    sandbox.write("foundry.toml", &format!("[profile.default]\noptimizer = {optimizer}\n"));
    sandbox.write("src/A.sol", source);
    let build = sandbox.build();
    assert!(!build.has_errors(), "{:?}", build.diagnostics);
    let findings = fuzz_build(&build, &Config::default(), 1, 1_000).findings;
    findings.iter().filter(|it| it.violation.oracle == oracle).map(|it| it.lines.line).collect()
}

#[test]
fn only_unassigned_storage_pointers_are_reported() {
    let source = "pragma solidity ^0.4.24; contract A { struct S { uint a; } S first;
        function structure(uint x) public { S s; s.a = x; }
        function array() public { uint[] list; list.push(1); }
        function assigned(uint x) public { S storage s; s = first; s.a = x + 1; }
        function inMemory(uint x) public { S memory s; s.a = x; first = s; } }";
    for optimizer in [false, true] {
        assert_eq!(lines("uninitialized-storage", optimizer, source), [2, 3], "optimizer: {optimizer}");
    }
}

#[test]
fn merged_writes_to_packed_members_do_not_collide() {
    let with = |members: &str| {
        let source = format!(
            "pragma solidity ^0.8.20; contract A {{ struct S {{ uint16 fee; address to; }} struct T {{ {members} }}
            function s() private pure returns (S storage d) {{ assembly {{ d.slot := 900 }} }}
            function t() private pure returns (T storage d) {{ assembly {{ d.slot := 900 }} }}
            function fee() external view returns (uint) {{ return t().fee; }}
            function open(address to) external {{ S storage d = s(); d.to = to; d.fee = 250; }} }}"
        );
        lines("slot-collision", true, &source)
    };
    assert!(with("uint16 fee; address to;").is_empty());
    assert_eq!(with("address to; uint16 fee;").first(), Some(&5));
}

#[test]
fn a_factory_pairs_a_proxy_with_its_implementation() {
    let proxy = "import './Registry.sol'; contract Front is Forwarder { address upgrader = msg.sender; }";
    let files = [(
        "src/Registry.sol",
        "contract Registry { uint public pending = 1; function init() external { require(pending != 0); pending = 0; } }",
    )];
    let factory = "contract Factory { function make() external { new Registry(); new Front(); } }";
    assert_eq!(compare(proxy, &files), NONE);
    let expected = "error: `upgrader` of Front shares storage with `pending` of Registry";
    assert_eq!(compare(&format!("{proxy}{factory}"), &files), [expected]);
}

#[test]
fn facets_are_compared_in_all_storage_that_they_use() {
    let with = |one: &str, two: &str| {
        let source = format!(
            "struct App {{ uint fee; uint orders; }}
             function app() pure returns (App storage placed) {{ assembly {{ placed.slot := 0 }} }}
             contract One {{ {one} }} contract Two {{ {two} }}
             contract Diamond {{ bytes32 constant ROUTES = keccak256('routes'); struct Routes {{ mapping(bytes4 => address) to; }}
                 function routes() private pure returns (Routes storage placed) {{ bytes32 at = ROUTES; assembly {{ placed.slot := at }} }}
                 constructor() {{ routes().to[0x00000001] = address(new One()); routes().to[0x00000002] = address(new Two()); }}
                 fallback() external {{ (bool ok,) = routes().to[msg.sig].delegatecall(msg.data); require(ok); }} }}"
        );
        compare(&source, &[])
    };
    let placing = "function setFee(uint to) external { app().fee = to; }";
    let found = with(placing, "bool locked; function lock() external { locked = true; }");
    assert!(found.contains(&"error: `locked` of Two shares storage with `fee` of One".to_owned()), "{found:?}");
    assert_eq!(with(placing, "App s; function order() external { s.orders += s.fee + 1; }"), NONE);

    let constant = "uint constant MARK = 0; function mark() external { assembly { sstore(MARK, 1) } }";
    let found = with(constant, "bool locked; function lock() external { locked = true; }");
    assert!(found.iter().any(|it| it.ends_with("`locked` of Two shares storage with `MARK` of One")), "{found:?}");

    let locking = "bool transient locked; function lock() external { locked = true; }";
    let found = with(locking, "address transient payer; function pay() external { payer = msg.sender; }");
    assert!(
        found.contains(&"warning: `payer` of Two shares transient storage with `locked` of One".to_owned()),
        "{found:?}"
    );
    assert_eq!(with(locking, locking), NONE);
}
