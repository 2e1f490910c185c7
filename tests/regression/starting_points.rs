//! Findings that start from a state inside a test, from a contract that only a test deploys, or from a deploy script.

use crate::{
    support::{campaign::fuzz_with_errors, forge::forge_test, search::search_until},
    workplace::{FOUNDRY, SOLC, Workplace, write},
};
use bellwether_finding::{Finding, Saved, tell};
use bellwether_world::input::{Setup, SetupStep};

/// No search guesses the key. `settle` fails between `open` and `close`, where no test ends.
const DESK: &str = r#"pragma solidity ^0.8.20;
interface Feed { function price() external view returns (uint256); }
interface Balances { function balanceOf(address) external view returns (uint256); }
contract Desk {
    Balances token;
    uint256 phase;
    uint256 public limit;
    constructor(string memory key, address token_) { check(key); token = Balances(token_); }
    function check(string memory key) internal pure {
        require(sha256(bytes(key)) == 0x2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae);
    }
    function open(string memory key) external {
        check(key);
        require(phase == 0 && token.balanceOf(msg.sender) > 0 && Feed(address(0xfeed0001)).price() == 7);
        phase = 1;
    }
    function close() external { require(phase == 1); phase = 2; }
    function settle() external view { assert(phase != 1); }
    function audit() external view { assert(limit == 0); }
}
"#;

fn tests(set_up: &str, test: &str) -> String {
    format!(
        r#"pragma solidity ^0.8.20;
import "../src/Desk.sol";
interface Cheats {{
    function prank(address) external;
    function store(address, bytes32, bytes32) external;
    function mockCall(address, bytes calldata, bytes calldata) external;
}}
contract MockToken {{ mapping(address => uint256) public balanceOf; }}
contract DeskTest {{
    Cheats constant vm = Cheats(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address token;
    Desk desk;
    function deploy() internal {{ token = address(new MockToken()); desk = new Desk("foo", token); }}
    function trade() internal {{
        vm.store(token, keccak256(abi.encode(address(0xbeef0001), 0)), bytes32(uint256(5)));
        vm.mockCall(address(0xfeed0001), abi.encodeWithSignature("price()"), abi.encode(7));
        vm.prank(address(0xbeef0001));
        desk.open("foo");
        desk.close();
    }}
    function setUp() public {{ {set_up} }}
    function test_trade() public {{ {test} }}
}}
"#
    )
}

fn assertions(place: &Workplace, contract: &str) -> Vec<Finding> {
    let search = |executions| {
        let ended = fuzz_with_errors(&place.build, &place.project.config, 1, executions, &[contract]);
        let failing = ended.findings.iter().filter(|finding| finding.violation.oracle == "assertion");
        Vec::from_iter(failing.map(|finding| Finding::clone(finding)))
    };
    search_until(search, |found| !found.is_empty())
}

fn red_then_green(place: &Workplace, finding: &Finding, (file, source): (&str, &str)) {
    place.add(finding);
    let run = || forge_test(&place.project.root, &[SOLC], &["--match-test", "_doesNotPanic"]);
    let red = run();
    assert!(matches!(&red.failed[..], [(_, reason)] if reason.contains("assertion")), "{}", red.output);
    write(&place.project.root.join(file), &source.replace("assert(", "assert(true || "));
    let green = run();
    assert_eq!((green.failed.len(), green.passed.len()), (0, 1), "{}", green.output);
}

#[test]
#[ignore = "a long search"]
fn a_state_in_the_middle_of_a_test_is_a_starting_point() {
    for (set_up, test) in [("deploy();", "trade();"), ("", "deploy(); trade();")] {
        let place = Workplace::of_files([FOUNDRY, ("src/Desk.sol", DESK), ("test/Desk.t.sol", &tests(set_up, test))]);
        let found = assertions(&place, "Desk");
        let [finding] = &found[..] else { panic!("{test}: {} findings", found.len()) };
        assert!(finding.message.contains("part of DeskTest.test_trade(), "), "{}", finding.message);
        assert!(finding.message.ends_with("settle()"), "{}", finding.message);
        let saved = Saved::read(&finding.to_json(".")).unwrap();
        let harness = saved.harness_in(&place.harness("", "DeskTest"), finding.harness.contract).unwrap();
        assert_eq!(tell(&harness, &saved.sequence(&harness.calls).unwrap()), finding.story);
        red_then_green(&place, finding, ("src/Desk.sol", DESK));
    }
}

#[test]
fn a_failure_in_the_test_that_makes_a_world_gets_a_red_test() {
    let source = DESK.replace("phase = 2;", "phase = 2; assert(phase == 0);");
    let place =
        Workplace::of_files([FOUNDRY, ("src/Desk.sol", &source), ("test/Desk.t.sol", &tests("deploy();", "trade();"))]);
    let mut found = assertions(&place, "DeskTest").remove(0);
    let last = std::mem::take(&mut found.sequence.transactions).into_iter().map(SetupStep::Call);
    found.sequence.setup = Setup::new(found.sequence.setup.steps().iter().cloned().chain(last).collect()).unwrap();
    red_then_green(&place, &found, ("src/Desk.sol", &source));
}

#[test]
fn a_failure_that_needs_overwritten_storage_is_not_reported() {
    let test = tests("deploy();", "vm.store(address(desk), bytes32(uint256(2)), bytes32(uint256(9))); trade();");
    let place = Workplace::of_files([FOUNDRY, ("src/Desk.sol", DESK), ("test/Desk.t.sol", &test)]);
    let found = assertions(&place, "Desk");
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| it.lines.line)),
        [18],
        "`settle` fails without it, `audit` does not"
    );
    assert_eq!(found[0].summary().to_text().matches("store(").count(), 1, "{}", found[0].summary().to_text());
}

#[test]
fn a_deploy_script_is_a_world() {
    check_script("address(0xad310001)");
}

#[test]
fn a_deploy_script_gets_a_dummy_key() {
    check_script(r#"cheats.envUint("UNSET_DEPLOYER")"#);
}

fn check_script(broadcaster: &str) {
    let source = r#"pragma solidity ^0.8.20;
contract Gate {
    address admin = msg.sender;
    bool isOpen;
    constructor(string memory key) {
        require(sha256(bytes(key)) == 0x2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae);
    }
    function open() external { require(msg.sender == admin); isOpen = true; }
    function pass() external view { assert(!isOpen); }
}
"#;
    let script = r#"pragma solidity ^0.8.20;
import "../src/Gate.sol";
interface Cheats {
    function broadcast(address) external;
    function broadcast(uint256) external;
    function envUint(string calldata) external view returns (uint256);
}
contract Deploy {
    function run() external {
        Cheats cheats = Cheats(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
        cheats.broadcast(BROADCASTER);
        new Gate("foo");
    }
}
"#;
    let place = Workplace::of_files([
        FOUNDRY,
        ("src/Gate.sol", source),
        ("script/Deploy.s.sol", &script.replace("BROADCASTER", broadcaster)),
    ]);
    let found = assertions(&place, "Gate");
    let messages = Vec::from_iter(found.iter().map(|it| it.message.as_str()));
    std::assert_matches!(messages[..], [only] if only.ends_with("Deploy.run(), open(), pass()"));
    red_then_green(&place, &found[0], ("src/Gate.sol", source));
}

#[test]
fn a_sender_that_the_test_left_without_ether_gets_it_in_the_regression_test() {
    let source = "pragma solidity ^0.8.20;
        contract Gate { bytes32 seal; address keeper;
            constructor(address keeper_) { keeper = keeper_; }
            function pay() external payable {
                require(seal == sha256('x') && msg.sender == keeper);
                assert(msg.value < 1 ether); } }";
    let test = "pragma solidity ^0.8.20;
        import '../src/Gate.sol';
        interface Cheats { function store(address, bytes32, bytes32) external; }
        contract GateTest { Gate gate; address keeper = address(bytes20(keccak256('keeper')));
            function setUp() public { gate = new Gate(keeper);
                Cheats(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).store(address(gate), 0, sha256('x')); }
            function test_nothing() public {} }";
    let place = Workplace::of_files([FOUNDRY, ("src/Gate.sol", source), ("test/Gate.t.sol", test)]);
    let found = assertions(&place, "Gate");
    red_then_green(&place, &found[0], ("src/Gate.sol", source));
}
