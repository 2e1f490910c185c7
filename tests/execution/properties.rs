//! Properties written for Foundry, Echidna and Medusa get those tools' verdicts, and are reported clearly.

use crate::support::{
    campaign::{assert_ran, build, fuzz_with_errors},
    counterexamples, fixture, forge,
    running::Running,
    sandbox::Sandbox,
};
use bellwether_finding::Finding;
use bellwether_source::project::Project;
use bellwether_testgen::{RegressionError, TestChange, regression_path, regression_test};
use bellwether_world::harness::HarnessKind;
use expect_test::{Expect, expect};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    sync::{Arc, LazyLock},
};

/// The compiler of the fixtures.
const SOLC: &str = "0.8.37";
/// Transactions for each contract that can be deployed.
const EXECUTIONS: u64 = 2_000;

/// The `harness` fixture and the findings in its test contracts.
static FOUND: LazyLock<(Project, Vec<Arc<Finding>>)> = LazyLock::new(|| {
    let project = Project::load(&fixture("harness")).unwrap();
    let findings = counterexamples::replay("harness", &build(&project), &project.config, 200).findings;
    let in_tests = |finding: &Arc<Finding>| finding.harness.kind() == HarnessKind::Test;
    (project, findings.into_iter().filter(in_tests).collect())
});

/// A copy of a fixture.
fn copy(name: &str) -> Sandbox {
    fn copy_into(sandbox: &Sandbox, folder: &Path, below: &Path) {
        for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
            let at = below.join(entry.file_name());
            if entry.path().is_dir() {
                copy_into(sandbox, &entry.path(), &at);
            } else {
                sandbox.write(at.to_str().unwrap(), &fs::read_to_string(entry.path()).unwrap());
            }
        }
    }
    let sandbox = Sandbox::new("");
    copy_into(&sandbox, &fixture(name), Path::new(""));
    sandbox
}

/// The broken properties, as `Contract::property`. A failure in a handler breaks all invariants.
fn broken(findings: &[Arc<Finding>]) -> BTreeSet<String> {
    let mut broken = BTreeSet::new();
    for finding in findings {
        let contract = finding.harness.compiled();
        let last = finding.sequence.transactions.last().unwrap().call;
        let name = &finding.harness.calls.function(last).name;
        let is_own = finding.harness.calls.property(last).is_some() && name != "afterInvariant";
        let all = contract.abi.functions.keys().filter(|name| name.starts_with("invariant"));
        let names: Vec<&String> = if is_own { vec![name] } else { all.collect() };
        broken.extend(names.into_iter().map(|name| format!("{}::{name}", contract.name)));
    }
    broken
}

/// The tests that fail under forge, as `Contract::test`.
fn failing_under_forge(sandbox: &Sandbox, options: &[&str]) -> BTreeSet<String> {
    let mut command = forge::forge_command(&sandbox.root(), &[SOLC]);
    let output = command.args(["test", "--json"]).args(options).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let suites = text.lines().find(|line| line.contains("\"test_results\"")).unwrap_or_else(|| panic!("{output:?}"));
    let suites: BTreeMap<String, serde_json::Value> = serde_json::from_str(suites).unwrap();
    let failed = suites.iter().flat_map(|(suite, results)| {
        let contract = suite.rsplit(':').next().unwrap();
        let results = results["test_results"].as_object().unwrap().iter();
        let failed = results.filter(|(_, result)| result["status"] == "Failure");
        failed.map(move |(test, _)| format!("{contract}::{}", test.split('(').next().unwrap()))
    });
    failed.collect()
}

#[test]
#[ignore = "has forge compile a large suite"]
fn properties_are_broken_where_forge_breaks_them() {
    let sandbox = copy("harness");
    let ours = broken(&FOUND.1);
    let mut theirs = failing_under_forge(&sandbox, &["--fuzz-seed", "1"]);
    // These fail at the assert of `AssertInHandler`, which is reported once.
    theirs.retain(|test| {
        !test.starts_with("AssertPassedOn:") && !test.starts_with("AssertInHandlerWithoutFailOnRevert:")
    });
    assert!(theirs.len() > 40, "{theirs:?}");
    assert_eq!(ours, theirs);
}

/// Compares the errors, and the level, oracle, line and message of each finding.
fn check(sandbox: &mut Sandbox, expected: Expect) {
    let ended = fuzz_with_errors(&sandbox.build(), &sandbox.project().config, 1, EXECUTIONS, &[]);
    assert_ran(&ended.findings, &ended.progress);
    let told = ended.findings.iter().map(|finding| {
        let (level, oracle, line) = (finding.level.name(), finding.violation.oracle, finding.lines.line);
        format!("{level}[{oracle}] {}:{line}: {}\n", finding.file, finding.message)
    });
    let errors = ended.errors.iter().map(|error| format!("{error}\n"));
    let mut lines: Vec<String> = errors.chain(told).collect();
    lines.sort();
    expected.assert_eq(&lines.concat());
}

#[test]
fn a_broken_test_contract_is_reported_and_others_still_run() {
    let mut sandbox = copy("harness");
    for entry in fs::read_dir(sandbox.root().join("test")).unwrap().map(Result::unwrap) {
        if entry.file_name() != "Base.sol" {
            fs::remove_file(entry.path()).unwrap();
        }
    }
    sandbox.write("foundry.toml", "[profile.default]\ngas_limit = 30000000");
    sandbox.write("bellwether.toml", "[oracles]\nprofit = 'off'\nether-theft = 'off'");
    sandbox.write("test/Broken.t.sol", include_str!("properties/Broken.t.sol"));
    sandbox.write("test/BrokenTwin.t.sol", include_str!("properties/BrokenTwin.t.sol"));
    check(
        &mut sandbox,
        expect![[r#"
            SetUpNeverEnds: setUp() fails: out of gas
            SetUpReverts: setUp() fails: revert "SetUpReverts: the cap is below the supply", at src/Token.sol:13
            error[property] test/Broken.t.sol:11: test setup fails: setUp()
            error[property] test/Broken.t.sol:30: test setup fails: setUp()
            error[property] test/Broken.t.sol:71: test fails: test_here()
            error[property] test/Broken.t.sol:91: test fails: test_twice()
            error[property] test/BrokenTwin.t.sol:8: test fails: test_there()
        "#]],
    );
}

#[test]
#[ignore = "has forge compile a large suite"]
fn a_propertys_regression_test_fails_until_the_fix() {
    let sandbox = copy("harness");
    let (project, found) = &*FOUND;
    let mut files: BTreeMap<PathBuf, String> = BTreeMap::new();
    let mut written = BTreeSet::new();
    for finding in found {
        let path = regression_path(finding, project);
        let existing = files.get(&path).cloned();
        let test = match regression_test(finding, project, existing.as_deref()) {
            Err(RegressionError::AlreadyFails { .. }) => continue,
            test => test.unwrap(),
        };
        assert_ne!(test.change, TestChange::Present, "{}", finding.message);
        let text = test.change.apply(&existing.unwrap_or_default());
        let (head, _) = text.split_once(&format!(" {}(", test.name)).unwrap();
        let contract = head.rsplit_once("\ncontract ").unwrap().1.split(' ').next().unwrap();
        assert!(contract.starts_with(&format!("{}RegressionTest", finding.harness.compiled().name)), "{text}");
        written.insert(format!("{contract}::{}", test.name));
        files.insert(path, text);
    }
    for (path, text) in &files {
        let path = sandbox.root().join(project.relative(path));
        fs::write(&path, text).unwrap();
        let sources = Vec::from_iter(found[0].harness.build.sources.iter().map(|source| &*source.text));
        assert_eq!(forge::unformatted_lines(&path, &sources), [""; 0], "{text}");
    }
    let failing = || failing_under_forge(&sandbox, &["--match-test", "^test_.*_(holds|doesNotPanic)"]);
    assert_eq!(failing(), written);

    fix(&sandbox, "src/StakingVault.sol", "uint256 received = sharesOf[to];\n", "");
    fix(&sandbox, "src/StakingVault.sol", "sharesOf[to] = received + shares;", "sharesOf[to] += shares;");
    fix(
        &sandbox,
        "src/LendingMarket.sol",
        "if (totalScaled == 0) return;\n        index = currentIndex();",
        "index = currentIndex();",
    );
    let still = failing();
    let mended: String = written.difference(&still).map(|test| format!("{test}\n")).collect();
    expect![[r#"
        MarketInvariantsRegressionTest::test_invariant_interestIsForTimeLent_holds
        VaultInvariantsRegressionTest::test_invariant_sharesAddUp_holds
        VaultStatefulFuzzRegressionTest::test_statefulFuzz_sharesStay_holds
    "#]]
    .assert_eq(&mended);
}

fn fix(sandbox: &Sandbox, file: &str, defect: &str, repair: &str) {
    let text = fs::read_to_string(sandbox.root().join(file)).unwrap();
    assert!(text.contains(defect), "{file} has {defect}");
    sandbox.write(file, &text.replace(defect, repair));
}

#[test]
fn a_propertys_regression_test_inherits_the_test_contract() {
    let (project, found) = &*FOUND;
    let finding = found.iter().find(|finding| finding.harness.compiled().name == "VaultInvariants").unwrap();
    let TestChange::Create(text) = regression_test(finding, project, None).unwrap().change else { unreachable!() };
    let text: String = text.split_inclusive('\n').filter(|line| !line.contains("Finding ")).collect();
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {VaultInvariants} from "./Handler.t.sol";

        // It inherits VaultInvariants for its setUp(), so those tests run here too.
        contract VaultInvariantsRegressionTest is VaultInvariants {
            /// Bellwether finding 18174ae978f3c2b0: invariant can be broken, test/Handler.t.sol:97.
            function test_invariant_sharesAddUp_holds() public {
                handler.deposit(100, 200);
                handler.transferShares(1e6, 1e18, 1);

                invariant_sharesAddUp();
            }
        }
    "#]]
    .assert_eq(&text);
}

#[test]
fn test_fail_functions_must_revert() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n[profile.default]\n//- test/A.t.sol\n// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\ncontract A {\n\
         \x20   function testFailAlways() external pure { revert(); }\n    function testFailNever() external pure {}\n\
         \x20   function testFailUnlessSmall(uint256 n) external pure { require(n < 7); }\n}\n\
         contract B {\n    function proveFailNever() external pure {}\n}\n",
    );
    check(
        &mut sandbox,
        expect![[r#"
            error[property] test/A.t.sol:5: test succeeds, and has to fail: testFailNever()
            error[property] test/A.t.sol:6: fuzz test can succeed, and has to fail: testFailUnlessSmall(0)
            error[property] test/A.t.sol:9: test succeeds, and has to fail: proveFailNever()
        "#]],
    );
}

/// A counter that its harness never takes beyond three.
const LIMITED: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Counter { uint256 public count; function add(uint256 by) external { count += by; } }
contract CounterHarness {
    Counter private counter = new Counter();
    function addOne() external { require(counter.count() < 3); counter.add(1); }
    function echidna_few() external view returns (bool) { return counter.count() < 4; }
    function isFew() external view { assert(counter.count() < 4); }
}
";

#[test]
fn contracts_of_a_harness_are_called_only_with_all_contracts() {
    let with =
        |files: &str| Sandbox::new(&format!("//- foundry.toml\n[profile.default]\n//- src/A.sol\n{LIMITED}{files}"));
    check(&mut with(""), expect![[""]]);
    check(
        &mut with("//- echidna.yaml\nallContracts: true\n"),
        expect![[r#"
        error[assertion] src/A.sol:8: assertion can fail: counter.add(4), isFew()
        error[property] src/A.sol:7: property can be broken: counter.add(4), echidna_few()
    "#]],
    );
}

#[test]
fn internal_expect_revert_needs_its_setting_and_ffi_is_no_finding() {
    let test = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\ninterface Vm {\n    function expectRevert(bytes calldata data) external;\n\
                \x20   function ffi(string[] calldata command) external returns (bytes memory);\n}\ncontract A {\n\
                \x20   Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);\n\
                \x20   function test_itself() external { vm.expectRevert(\"no\"); revert(\"no\"); }\n\
                \x20   function test_program() external { vm.ffi(new string[](1)); }\n}\n";
    let with =
        |toml: &str| Sandbox::new(&format!("//- foundry.toml\n[profile.default]\n{toml}\n//- test/A.t.sol\n{test}"));
    check(
        &mut with(""),
        expect![[r#"
            information[property] test/A.t.sol:9: test fails: test_itself()
        "#]],
    );
    check(&mut with("allow_internal_expect_revert = true"), expect![[""]]);
}

#[test]
fn ineffective_tests_get_remarks() {
    let mut sandbox = Sandbox::new("//- foundry.toml\n[profile.default]\n");
    sandbox.write(
        "src/Vault.sol",
        "pragma solidity ^0.8.20;
contract Vault {
    mapping(address => uint256) public balances;
    bool public open;
    function deposit() external payable { require(open, \"closed\"); balances[msg.sender] += msg.value; }
    function ping() external {}
}
",
    );
    sandbox.write(
        "test/Vault.t.sol",
        "pragma solidity ^0.8.20;
import \"../src/Vault.sol\";
contract VaultTest {
    Vault vault;
    function setUp() public { vault = new Vault(); }
    function invariant_solvent() public view returns (bool) { return address(vault).balance == 0; }
    function invariant_closed() public view { require(!vault.open()); }
    function testFuzz_sum(uint8 a) public pure returns (uint256) { return uint256(a) + 1; }
    function invariant_of(address who) public view { require(vault.balances(who) == 0); }
}
contract AloneTest {
    uint256 total;
    function setUp() public { total = 1; }
    function invariant_total() public view { require(total == 1); }
}
",
    );
    let running = Running::until_idle(1, &mut sandbox);
    let remarks = running.campaign.remarks().into_iter();
    let told: String = remarks.map(|remark| format!("{}:{} {}\n", remark.file, remark.line, remark.message)).collect();
    expect![[r#"
        test/Vault.t.sol:14 `invariant_total` was checked right after `setUp()` only: there is no contract to call
        src/Vault.sol:5 every call of `vault.deposit` reverted, the first one with revert "closed"
        test/Vault.t.sol:6 the value that `invariant_solvent` returns is not checked, only whether it reverts: assert the value
        test/Vault.t.sol:8 the value that `testFuzz_sum` returns is not checked, only whether it reverts: assert the value
        test/Vault.t.sol:9 `invariant_of` is never called: it must not take arguments
    "#]]
    .assert_eq(&told);
}
