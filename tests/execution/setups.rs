//! Fuzzing in the state that a test's `setUp()` leaves: targets, senders, findings and their regression tests.

use crate::support::{
    campaign::{Ended, fuzz_build, fuzz_contracts},
    forge::{forge_fmt, forge_test},
    given, recordings,
    running::Running,
    sandbox::Sandbox,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::Event;
use bellwether_testgen::{TestChange, regression_path, regression_test};
use bellwether_world::{
    harness::Harness,
    input::{CallId, Setup},
};
use expect_test::{Expect, expect};
use std::{collections::BTreeSet, fmt::Write, fs, sync::Arc};

/// Transactions for each contract.
const EXECUTIONS: u64 = 5_000;
/// The compiler, also for the real forge.
const SOLC: &str = "0.8.37";

const FOUNDRY: &str = "[profile.default]\nsrc = \"src\"\ntest = \"test\"\nlibs = []\n";

/// A vault that its owner must configure, and a token that only its minter can mint.
const VAULT: &str = r#"// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Token {
    mapping(address => uint256) public balanceOf;
    address public minter = msg.sender;

    function mint(address to, uint256 amount) external {
        require(msg.sender == minter, "minter");
        balanceOf[to] += amount;
    }

    function transferFrom(address from, address to, uint256 amount) external {
        require(msg.sender == from || msg.sender == minter, "sender");
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
    }
}

contract Vault {
    /// The hash of 777.
    bytes32 constant FEE = 0x9c8f5614bb174c2ae47564e24b9d7eabd43fca7dc7703456c9f9316a14953b77;
    Token public token;
    address public owner = msg.sender;
    uint256 public fee;
    uint256 public total;
    mapping(address => uint256) public shares;

    constructor(Token token_) {
        token = token_;
    }

    function configure(uint256 fee_) external {
        require(msg.sender == owner && fee == 0, "owner");
        fee = fee_;
    }

    function deposit(uint256 amount) external {
        require(fee > 0 && token.balanceOf(msg.sender) >= amount, "closed");
        shares[msg.sender] += amount - fee;
        total += amount;
        assert(keccak256(abi.encode(fee)) != FEE || total < 1_500);
    }

    function collect() external payable {}

    function empty(address payable to) external {
        require(shares[msg.sender] == 0 && total > 1_000);
        to.transfer(address(this).balance);
    }
}
"#;

const TEST: &str = r#"// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Token, Vault} from "../src/Vault.sol";

interface Vm {
    function prank(address sender) external;
    function store(address account, bytes32 slot, bytes32 word) external;
}

contract Cheater {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Vault vault;

    constructor(Vault vault_) {
        vault = vault_;
    }

    function cheat(uint256 total) external {
        vm.store(address(vault), bytes32(uint256(3)), bytes32(total));
    }
}

contract VaultTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address alice = address(uint160(0xA11CE0000));
    Token token;
    Vault vault;
    Cheater cheater;

    function setUp() public {
        token = new Token();
        vault = new Vault(token);
        cheater = new Cheater(vault);
        vault.configure(777);
        token.mint(alice, 10_000);
        vm.prank(alice);
        vault.deposit(1_200);
    }

    function test_shares() public view {
        require(vault.shares(alice) == 423);
    }
}
"#;

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::new("");
    for (path, text) in [("foundry.toml", FOUNDRY), ("src/Vault.sol", VAULT), ("test/Vault.t.sol", TEST)] {
        sandbox.write(path, text);
    }
    sandbox
}

fn fuzz(sandbox: &mut Sandbox) -> Ended {
    fuzz_build(&sandbox.build(), &sandbox.project().config, 1, EXECUTIONS)
}

fn recorded(sandbox: &mut Sandbox) -> Vec<Arc<Finding>> {
    recordings::findings(&sandbox.build(), &sandbox.project().config, &[])
}

/// A contract in the world that `VaultTest` sets up.
fn made(sandbox: &mut Sandbox, file: &str, contract: &str) -> Harness {
    let build = sandbox.build();
    let programs = Arc::new(bellwether_evm::code::Programs::of(&build));
    let of = |file: &str, contract: &str| build.find_contract(file, contract).unwrap();
    let suite = Harness::new(build.clone(), programs, of("test/Vault.t.sol", "VaultTest")).unwrap();
    Harness::made_in(&suite, of(file, contract)).unwrap()
}

#[test]
fn an_empty_setup_deploys_nothing() {
    let (harness, empty) = (made(&mut sandbox(), "src/Vault.sol", "Vault"), Setup::new(Vec::new()).unwrap());
    assert!(harness.set_up(&mut harness.executor(), &empty, |_| ()).1.is_none());
}

/// Compares the contract, test contract, line, message and explanation of each finding.
fn check(findings: &[Arc<Finding>], expected: Expect) {
    let mut told = String::new();
    for finding in findings {
        let suite = finding.harness.suite().map(|suite| format!(" in {}", suite.name)).unwrap_or_default();
        let (contract, oracle, line) = (&finding.contract, finding.violation.oracle, finding.lines.line);
        writeln!(told, "{contract}{suite}, line {line}: {oracle}: {}\n  {}", finding.message, finding.because).unwrap();
    }
    expected.assert_eq(&told);
}

#[test]
fn contracts_are_fuzzed_in_the_state_of_set_up() {
    let found = recorded(&mut sandbox());
    let mut sandbox = sandbox();
    let (build, config) = (sandbox.build(), sandbox.project().config);
    let mut searches = [1, 4, 16].into_iter().map(|factor| fuzz_build(&build, &config, 1, factor * EXECUTIONS));
    let ended = searches.find(|ended| ended.findings.len() >= found.len()).expect("a search finds both");
    assert!(ended.findings.iter().map(|finding| &finding.id).eq(found.iter().map(|finding| &finding.id)));
    check(
        &found,
        expect![[r#"
            Vault in VaultTest, line 42: assertion: assertion can fail: VaultTest.setUp(), token.mint(owner, 777), deposit(777)
              These calls make the assertion fail.
            Vault in VaultTest, line 49: ether-theft: anyone can take ether: VaultTest.setUp(), collect{value: 1 wei}(), empty(alice)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more.
        "#]],
    );
    let told = ended.progress.iter().map(|it| format!("{}: {:?}\n", it.harness.compiled().name, it.suite));
    expect![[r#"
        Token: Some("VaultTest")
        Vault: Some("VaultTest")
        VaultTest: None
    "#]]
    .assert_eq(&told.collect::<String>());
}

#[test]
fn a_helper_cannot_use_cheatcodes_outside_tests() {
    let safe = "pragma solidity ^0.8.20;
        contract Safe {
            uint256 public opened;
            uint256 public visits;
            function visit(address target) external {
                (bool success,) = target.call(\"\");
                visits += success ? 1 : 2;
                assert(opened == 0);
            }
        }";
    let test = "pragma solidity ^0.8.20;
        import {Safe} from \"../src/Safe.sol\";
        interface Vm { function store(address account, bytes32 slot, bytes32 word) external; }
        contract Opener {
            Safe safe;
            constructor(Safe safe_) { safe = safe_; }
            fallback() external {
                Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).store(address(safe), bytes32(0), bytes32(uint256(1)));
            }
        }
        contract SafeTest {
            Safe safe;
            Opener opener;
            function setUp() public {
                safe = new Safe();
                opener = new Opener(safe);
            }
            function test_nothing() public view { require(safe.opened() == 0); }
        }";
    let mut sandbox = Sandbox::new("");
    for (path, text) in [("foundry.toml", FOUNDRY), ("src/Safe.sol", safe), ("test/Safe.t.sol", test)] {
        sandbox.write(path, text);
    }
    let ended = fuzz(&mut sandbox);
    check(&ended.findings, expect![""]);
    let worlds = ended.progress.iter().filter(|it| it.harness.compiled().name == "Safe").map(|it| it.suite.as_deref());
    assert_eq!(worlds.collect::<Vec<_>>(), [Some("SafeTest")]);
}

#[test]
fn the_world_is_named_after_its_test_contract() {
    let harness = made(&mut sandbox(), "src/Vault.sol", "Vault");
    let members = harness.members();
    let others = members.iter().skip(1).map(|member| format!("  {member}\n"));
    let told = format!("{}\n{}", harness.told_world(), others.collect::<String>());
    expect![[r#"
        Vault, in the world that setUp() of VaultTest makes
          VaultTest = VaultTest()
          token = Token, as setUp() creates it
          cheater = Cheater, as setUp() creates it
    "#]]
    .assert_eq(&told);
}

#[test]
fn the_tests_accounts_call_every_contract_without_cheatcodes() {
    let harness = made(&mut sandbox(), "src/Vault.sol", "Vault");
    let called = |call: &CallId| {
        let instance = harness.calls.instance(call.target);
        format!("{}.{}", instance.name, harness.calls.function(*call).name)
    };
    let calls: BTreeSet<String> = harness.calls.state_changing().iter().map(called).collect();
    let senders: Vec<String> = harness.senders().iter().map(|sender| sender.to_string()).collect();
    let told = format!("{}\n{}\n", calls.into_iter().collect::<Vec<_>>().join("\n"), senders.join("\n"));
    expect![[r#"
        token.mint
        token.transferFrom
        vault.collect
        vault.configure
        vault.deposit
        vault.empty
        0x000000000000000000000000000000000000F00D
        0x00000000000000000000000000000000000A11cE
        0x0000000000000000000000000000000000000B0b
        0x00000000000000000000000000000000000ca401
        0x7FA9385bE102ac3EAc297483Dd6233D62b3e1496
        0x0000000000000000000000000000000A11cE0000
    "#]]
    .assert_eq(&told);
}

#[test]
fn a_contract_that_only_set_up_can_deploy_is_fuzzed() {
    let mut sandbox = sandbox();
    let only_by_tests = "require(msg.sender == 0x7FA9385bE102ac3EAc297483Dd6233D62b3e1496);";
    sandbox.write("src/Vault.sol", &VAULT.replace("token = token_;", &format!("{only_by_tests} token = token_;")));
    let ended = fuzz(&mut sandbox);
    let vault = ended.progress.iter().find(|it| it.harness.compiled().name == "Vault").unwrap();
    assert_eq!((vault.suite.as_deref(), vault.given_up.as_deref()), (Some("VaultTest"), None));
    assert!(vault.executions > 0);
}

#[test]
fn the_regression_test_repeats_the_setup_of_the_test_contract() {
    let mut sandbox = sandbox();
    let found = recorded(&mut sandbox);
    let finding = found.iter().find(|finding| finding.harness.suite().is_some()).unwrap();
    let path = regression_path(finding, &sandbox.project());
    assert_eq!(path.strip_prefix(sandbox.root()).unwrap().to_str(), Some("test/VaultInVaultTest.bellwether.t.sol"));
    let TestChange::Create(text) = regression_test(finding, &sandbox.project(), None).unwrap().change else {
        unreachable!("there is no such file")
    };
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {VaultTest} from "./Vault.t.sol";

        // It inherits VaultTest for its setUp(), so those tests run here too.
        contract VaultInVaultTestRegressionTest is VaultTest {
            Cheatcodes private constant cheatcodes = Cheatcodes(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

            /// Bellwether finding ba09e3d3a5caef8a: assertion can fail, src/Vault.sol:42.
            function test_deposit_doesNotPanic() public {
                address owner = 0x000000000000000000000000000000000000F00D;
                cheatcodes.deal(owner, 1_000_000 ether);
                token.mint(owner, 777);

                cheatcodes.prank(owner);
                vault.deposit(777);
            }
        }

        interface Cheatcodes {
            function deal(address account, uint256 balance) external;
            function prank(address sender) external;
            function prank(address sender, address origin) external;
        }
    "#]]
    .assert_eq(&text);
}

#[test]
fn regression_tests_fail_under_forge_until_the_fix() {
    let mut sandbox = sandbox();
    let found = recorded(&mut sandbox);
    let project = sandbox.project();
    let mut names = Vec::new();
    for finding in found.iter().filter(|finding| finding.harness.suite().is_some()) {
        let path = regression_path(finding, &project);
        let existing = fs::read_to_string(&path).ok();
        let test = regression_test(finding, &project, existing.as_deref()).unwrap();
        let text = test.change.apply(existing.as_deref().unwrap_or_default());
        fs::write(&path, &text).unwrap();
        assert_eq!(forge_fmt(&path), "", "{text}");
        let again = regression_test(finding, &project, Some(&text)).unwrap();
        assert_eq!(again.change, TestChange::Present);
        names.push(format!("VaultInVaultTestRegressionTest::{}", test.name));
    }
    names.sort();
    let run = || forge_test(&sandbox.root(), &[SOLC], &["--match-test", "_doesNotPanic|_no(Ether|Token)Theft"]);
    let red = run();
    assert_eq!(red.failed.into_iter().map(|(name, _)| name).collect::<Vec<_>>(), names, "{}", red.output);
    let mended = VAULT
        .replace("        assert(keccak256(abi.encode(fee)) != FEE || total < 1_500);\n", "")
        .replace("to.transfer(", "payable(address(0xdead)).transfer(");
    sandbox.write("src/Vault.sol", &mended);
    let green = run();
    assert_eq!(green.failed, [], "{}", green.output);
    assert_eq!(green.passed, names, "{}", green.output);
}

/// An idle campaign that has run only the theft in the world of `VaultTest`.
fn with_theft(sandbox: &mut Sandbox) -> Running {
    let theft = ("Vault in VaultTest", "collect{value: 1}(); alice: empty(alice)");
    let running = Running::start_with(given::replay_options(sandbox, &[theft]));
    running.rebase(sandbox, 1);
    running.wait_until_idle(1);
    running
}

#[test]
fn a_finding_follows_edits_of_its_contract_and_test() {
    let mut sandbox = sandbox();
    let running = with_theft(&mut sandbox);
    let is_theft_there =
        |finding: &&Arc<Finding>| finding.harness.suite().is_some() && finding.violation.oracle == "ether-theft";
    let lines = || {
        let findings = running.campaign.findings();
        findings.iter().filter(is_theft_there).map(|finding| finding.lines.line).collect::<Vec<_>>()
    };
    assert_eq!(lines(), [49]);
    let of_theft = running.campaign.findings().iter().find(is_theft_there).unwrap().id.clone();
    running.take_events();

    // A comment moves it.
    sandbox.write("src/Vault.sol", &VAULT.replace("contract Vault {", "// Opened by its owner.\ncontract Vault {"));
    running.rebase(&mut sandbox, 2);
    assert_eq!(lines(), [50]);

    // The finding stays while the test file does not compile.
    sandbox.write("test/Vault.t.sol", &TEST.replace("vault.configure(777);", "vault.configure(777"));
    running.campaign.rebase(&sandbox.build(), &sandbox.project().config, 3);
    assert_eq!(lines(), [50]);

    // Another `setUp()` can make it disappear.
    sandbox.write("test/Vault.t.sol", &TEST.replace("vault.deposit(1_200);", "vault.deposit(900);"));
    running.rebase(&mut sandbox, 4);
    assert_eq!(lines(), [0; 0]);
    assert!(running.take_events().iter().any(|event| matches!(event, Event::Fixed { id, .. } if *id == of_theft)));

    // Undoing that edit brings it back.
    sandbox.write("test/Vault.t.sol", TEST);
    running.rebase(&mut sandbox, 5);
    assert_eq!(lines(), [50]);

    // Without the test contract there is no such world.
    fs::remove_file(sandbox.root().join("test/Vault.t.sol")).unwrap();
    running.rebase(&mut sandbox, 6);
    assert_eq!(lines(), [0; 0]);
    assert_eq!(running.progress("Vault").suite, None);
}

#[test]
fn a_world_stays_until_its_test_is_recompiled() {
    let mut sandbox = sandbox();
    let running = with_theft(&mut sandbox);
    let is_there = |finding: &&Arc<Finding>| finding.harness.suite().is_some();
    let thefts = || {
        let findings = running.campaign.findings();
        let thefts = findings.iter().filter(is_there).filter(|finding| finding.violation.oracle == "ether-theft");
        thefts.map(|finding| finding.lines.line).collect::<Vec<_>>()
    };
    let is_fixed = || running.take_events().iter().any(|event| matches!(event, Event::Fixed { .. }));
    assert_eq!(thefts(), [49]);
    running.take_events();

    // The contract has changed, but its test is not recompiled yet.
    let changed = VAULT.replace("contract Vault {", "// Opened by its owner.\ncontract Vault { uint256 public added;");
    sandbox.write("src/Vault.sol", &changed);
    let before_tests = sandbox.build_before_tests();
    assert!(before_tests.later.contains("test/Vault.t.sol"));
    running.campaign.rebase(&before_tests, &sandbox.project().config, 2);
    assert_eq!(thefts(), [49], "as it was told of the last good code");
    assert!(!is_fixed(), "nobody looked yet");

    running.rebase(&mut sandbox, 3);
    assert_eq!(thefts(), [50], "replayed in the world of the new test");
}

#[test]
fn a_selected_contract_uses_the_world_of_an_unselected_test() {
    let mut sandbox = sandbox();
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 100, &["Vault"]);
    let told = ended.progress.iter().map(|it| (it.harness.compiled().name.as_str(), it.suite.as_deref()));
    assert_eq!(told.collect::<Vec<_>>(), [("Vault", Some("VaultTest"))]);
}
