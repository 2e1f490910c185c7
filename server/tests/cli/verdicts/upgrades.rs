//! OpenZeppelin's `Upgrades` library runs without FFI, and layouts are compared or reported as not compared.

use crate::client::project::Project;
use serde_json::Value;
use std::process::Command;

fn write(project: &Project, files: &[(&str, &str)]) {
    for (name, text) in files {
        let pragma = if name.ends_with(".sol") { "pragma solidity ^0.8.20;\n" } else { "" };
        project.write(name, &format!("{pragma}{text}"));
    }
}

/// The report on a project whose last commit has the files `before`, which `after` overwrites.
fn fuzz(before: &[(&str, &str)], after: &[(&str, &str)]) -> Value {
    let project = Project::files(&[("foundry.toml", "")]);
    write(&project, before);
    for arguments in ["init", "add .", "-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit -m a"]
    {
        let done = Command::new("git").args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
        assert!(done.status.success(), "{done:?}");
    }
    write(&project, after);
    let arguments = ["fuzz", "--workers=1", "--seed=1", "--executions=500", "--format=json"];
    let output = crate::support::executable().args(arguments).current_dir(project.root()).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

/// The `field` of each item whose `key` has this value, sorted.
fn select<'a>(items: &'a Value, (key, value): (&str, &str), field: &str) -> Vec<&'a str> {
    let items = items.as_array().unwrap().iter().filter(|it| it[key] == value);
    let mut found = Vec::from_iter(items.map(|it| it[field].as_str().unwrap()));
    found.sort_unstable();
    found
}

fn changed(report: &Value) -> Vec<&str> {
    select(&report["findings"], ("oracle", "layout-change"), "contract")
}

fn skipped<'a>(report: &'a Value, kind: &str) -> Vec<&'a str> {
    select(&report["not_checked"], ("kind", kind), "reason")
}

fn contract(name: &str) -> String {
    format!(
        "contract {name} {{ /*uint public fee{name};*/ uint public a; uint public b; function set(uint n) external {{ a = n; b = 1; }} }}\n"
    )
}

fn marked(name: &str) -> String {
    format!("/// @custom:oz-upgrades\n{}", contract(name))
}

/// Inserts the variable. Its name differs by contract, since the report merges equal findings.
fn shifted(text: &str) -> String {
    text.replace("/*", "").replace("*/", "")
}

#[test]
fn exactly_the_contracts_behind_a_proxy_are_compared() {
    let contracts = ["Direct", "Helped", "Named", "Scripted", "Plain"].map(contract).concat();
    let helper = "contract Front { address immutable to; constructor(address admin, address code) { to = code; }
            fallback() external { (bool ok,) = to.delegatecall(msg.data); require(ok); } }
        function wrap(address admin, address code) returns (Front) { return new Front(admin, code); }";
    let script = "import '../src/All.sol'; import './Front.sol';
        contract Deploy { function run() external {
            address plain = address(new Plain());
            new Front(plain, address(new Direct()));
            wrap(plain, address(new Helped()));
            Upgrades.deployBeacon('All.sol:Named', plain);
        } }";
    let hardhat = "const F = await ethers.getContractFactory('Scripted')\nawait upgrades.deployProxy(F, ['Plain'])";
    let before = [
        ("src/All.sol", &*contracts),
        ("script/Front.sol", helper),
        ("script/D.s.sol", script),
        ("scripts/d.js", hardhat),
    ];
    let report = fuzz(&before, &[("src/All.sol", &shifted(&contracts))]);
    assert_eq!(changed(&report), ["Direct", "Helped", "Named", "Scripted"]);
}

#[test]
fn a_contract_is_compared_whichever_file_it_was_in() {
    let all = ["Split", "Joined", "Old"].map(marked).concat() + "contract Rest {}";
    let [split, joined, renamed] = ["Split", "Joined", "Renamed"].map(|name| shifted(&marked(name)));
    let after = [
        ("src/All.sol", "contract Rest {}"),
        ("src/Split.sol", &split),
        ("src/Other.sol", &joined),
        ("src/Renamed.sol", &renamed),
    ];
    let report = fuzz(&[("src/All.sol", &all), ("src/Other.sol", "")], &after);
    assert_eq!(changed(&report), ["Joined", "Renamed", "Split"]);
    assert_eq!(skipped(&report, "layout"), [""; 0]);
}

#[test]
fn a_comparison_that_cannot_be_made_is_reported() {
    let (vault, twins) = (marked("Vault"), marked("A") + &marked("B"));
    let annotated = format!("/// @custom:oz-upgrades-from Lost\n{vault}");
    for (before, after, settings, reason) in [
        (&vault.replace("uint n", "Unknown n"), &vault, "", "src/Old.sol does not compile in the last commit"),
        (&twins, &vault, "", "`Vault` may have been src/Old.sol:A or src/Old.sol:B"),
        (&vault, &annotated, "", "names no single contract"),
        (&vault, &vault, "[diff]\nbase = 'lost'", "cannot read revision `lost`"),
    ] {
        let report = fuzz(
            &[("src/Old.sol", before)],
            &[("src/Old.sol", ""), ("src/Vault.sol", after), ("bellwether.toml", settings)],
        );
        assert!(matches!(skipped(&report, "layout")[..], [only] if only.contains(reason)), "{reason}: {report:#}");
    }
}

/// Makes the same cheatcode calls as the library.
const LIBRARY: &str = r#"
    interface Vm {
        struct FfiResult { int32 exitCode; bytes stdout; bytes stderr; }
        function tryFfi(string[] calldata) external returns (FfiResult memory);
        function envOr(string calldata, string calldata) external returns (string memory);
        function projectRoot() external returns (string memory);
        function readFile(string calldata) external returns (string memory);
        function parseJsonString(string calldata, string calldata) external returns (string memory);
        function expectRevert() external;
        function expectRevert(bytes calldata) external;
    }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    function runAsBashCommand(string memory line) returns (bytes memory) {
        string[] memory words = new string[](3);
        (words[0], words[1], words[2]) = (vm.envOr("OPENZEPPELIN_BASH_PATH", "bash"), "-c", line);
        return vm.tryFfi(words).stdout;
    }
    function validate(string memory name) {
        string memory json = vm.readFile(string.concat(vm.projectRoot(), "/out/All.sol/", name, ".json"));
        string memory id = string.concat(vm.parseJsonString(json, ".ast.absolutePath"), ":", name);
        require(bytes7(runAsBashCommand(string.concat("npx @openzeppelin/upgrades-core@1 validate out --contract ", id))) == "SUCCESS");
    }"#;

#[test]
fn the_upgrades_library_runs_and_its_validation_is_reported_as_skipped() {
    let suite = "import '../lib/Upgrades.sol';
        contract UpgradeTest {
            function setUp() external { validate('One'); }
            function upgrade(bool allowed) external { validate('Two'); require(allowed, 'owner'); }
            function test_passes() external { this.upgrade(true); }
            function test_reverts() external { vm.expectRevert(); this.upgrade(false); }
            function test_fails() external { this.upgrade(true); revert('wrong'); }
            function test_unguarded() external { vm.expectRevert('owner'); this.upgrade(true); }
            function test_expects() external { vm.expectRevert(); this.upgrade(true); }
            function test_catches() external { try this.upgrade(true) { assert(false); } catch {} }
            function testFail_unsafe() external { this.upgrade(true); }
            function test_program() external { runAsBashCommand('true'); }
            function test_reads() external { vm.readFile('out/All.sol/One.json'); }
        }";
    let contracts = ["One", "Two", "Three"].map(contract).concat();
    let report = fuzz(&[("src/All.sol", &contracts), ("lib/Upgrades.sol", LIBRARY), ("test/U.t.sol", suite)], &[]);
    assert_eq!(select(&report["not_checked"], ("kind", "upgrade"), "subject"), ["src/All.sol:2", "src/All.sol:3"]);
    let tests =
        &report["contracts"].as_array().unwrap().iter().find(|it| it["name"] == "UpgradeTest").unwrap()["tests"];
    assert_eq!(select(tests, ("status", "passed"), "name"), ["test_passes", "test_reverts"]);
    assert_eq!(select(tests, ("status", "failed"), "name"), ["test_fails", "test_unguarded"]);
    let reasons = skipped(&report, "test");
    assert_eq!((reasons.len(), reasons.concat().matches("upgrade validation to fail").count()), (5, 3), "{reasons:?}");
}

#[test]
fn a_helper_of_a_dependency_can_deploy_the_proxy() {
    let helper = "library Kit { function front(address code) internal { new ERC1967Proxy(code, ''); } }";
    let script = "import 'kit/Kit.sol'; import '../src/All.sol';
        contract Deploy { function run() external { new One(); Kit.front(address(new Two())); } }";
    let all = ["One", "Two"].map(contract).concat();
    let before = [("src/All.sol", all.as_str()), ("lib/kit/src/Kit.sol", helper), ("script/Deploy.s.sol", script)];
    assert_eq!(changed(&fuzz(&before, &[("src/All.sol", &shifted(&all))])), ["Two"]);
}

#[test]
fn a_contract_that_becomes_upgradeable_has_no_earlier_layout() {
    let old = "contract Fund { address public owner; constructor(address first) { owner = first; } }";
    let new = "/// @custom:oz-upgrades\ncontract Fund { bool ready; address public owner;
        function initialize(address first) external { require(!ready); ready = true; owner = first; } }";
    let findings = |old: &str, settings| {
        changed(&fuzz(&[("src/Fund.sol", old), ("bellwether.toml", settings)], &[("src/Fund.sol", new)])).len()
    };
    assert_eq!(findings(old, ""), 0);
    assert_eq!(findings(old, "upgrade.from = 'HEAD'"), 1);
    // These two could run behind a proxy.
    assert_eq!(findings(&old.replace("constructor(address first)", "function claim(address first) public"), ""), 1);
    assert_eq!(findings(&old.replace("constructor", "function initialize() public {} constructor"), ""), 1);
}
