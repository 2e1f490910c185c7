//! A finding is lowered, or an oracle left out, only for a reason that holds and is reported.

use serde_json::Value;

/// The JSON report on a Foundry project with one file. A panic that is not lowered is a warning.
fn fuzz(path: &str, source: &str, executions: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(path);
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, format!("pragma solidity ^0.8.24;\n{source}")).unwrap();
    std::fs::write(folder.path().join("foundry.toml"), "[profile.default]\nevm_version = 'cancun'\n").unwrap();
    let output = crate::support::executable()
        .args(["fuzz", "--workers", "1", "--seed", "1", "--format", "json", "--executions", executions])
        .arg("--oracle=compiler-check=warning")
        .current_dir(folder.path())
        .output()
        .unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

/// The levels of an oracle's findings, in the order of their lines.
fn levels<'a>(report: &'a Value, oracle: &str) -> Vec<&'a str> {
    let mut findings =
        Vec::from_iter(report["findings"].as_array().unwrap().iter().filter(|it| it["oracle"] == oracle));
    findings.sort_by_key(|it| it["line"].as_u64());
    findings.iter().map(|it| it["severity"].as_str().unwrap()).collect()
}

#[test]
fn a_test_may_leave_open_what_the_factory_initializes() {
    let wallet = "pragma solidity ^0.8.24;
        contract Wallet { address public owner; function initialize() external { require(owner == address(0)); owner = msg.sender; }
            uint limit; function setLimit(uint to) external { require(msg.sender == owner); limit = to; } }";
    let test = "pragma solidity ^0.8.24; import '../src/Wallet.sol';
        contract WalletTest { Wallet wallet; function setUp() public { wallet = new Wallet(); } function test_it() public { wallet.initialize(); } }";
    for (factory, code) in [("", 1), ("contract Maker { function make() external { new Wallet().initialize(); } }", 0)]
    {
        let files =
            [("foundry.toml", ""), ("src/Wallet.sol", &[wallet, factory].concat()), ("test/Wallet.t.sol", test)];
        let project = crate::client::project::Project::files(&files);
        let mut command = crate::support::executable();
        let output = command
            .args(["fuzz", "--workers=1", "--seed=1", "--executions=3000"])
            .current_dir(project.root())
            .output()
            .unwrap();
        let is_reported = String::from_utf8_lossy(&output.stdout).contains("[access-control]");
        assert_eq!((output.status.code(), is_reported), (Some(code), code == 1), "{output:?}");
    }
}

#[test]
fn an_initializer_that_the_factory_calls_shuts_nothing_down() {
    let pool = "pragma solidity ^0.8.24;
        contract Pool { uint256 least; bool isReady; mapping(address => uint256) held;
            function initialize(uint256 minimum) external { require(!isReady); isReady = true; least = minimum; }
            function deposit() external payable { require(least == 0); held[msg.sender] += msg.value; }
            function withdraw() external { uint256 due = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(due); } }";
    let test = "pragma solidity ^0.8.24; import '../src/Pool.sol';
        contract PoolTest { Pool original; function setUp() public { original = new Pool(); } function test_it() public {} }";
    for (factory, count) in [("", 1), ("contract Maker { function make() external { new Pool().initialize(0); } }", 0)]
    {
        let files = [("foundry.toml", ""), ("src/Pool.sol", &[pool, factory].concat()), ("test/Pool.t.sol", test)];
        let project = crate::client::project::Project::files(&files);
        let mut command = crate::support::executable();
        command.args(["fuzz", "--workers=1", "--seed=1", "--executions=12000", "--contract=Pool", "--format=json"]);
        let report = serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap();
        assert_eq!(levels(&report, "blocked-exit").len(), count, "{report:#}");
    }
}

#[test]
fn isolation_is_blamed_only_if_the_moved_handler_passes() {
    let source = "
        contract Gate { function pass() external returns (bool was) { assembly { was := tload(0) tstore(0, 1) } } }
        contract Handler { bool public isUsed; function use() external { isUsed = true; } }
        contract GateTest { Gate gate; Handler handler; address[] targets;
            function setUp() public { gate = new Gate(); gate.pass(); handler = new Handler(); targets.push(address(handler)); }
            function targetContracts() public view returns (address[] memory) { return targets; }
            function invariant_unused() public view { require(!handler.isUsed()); }
            function invariant_apart() public { gate.pass(); require(!handler.isUsed() || !gate.pass()); } }";
    assert_eq!(levels(&fuzz("test/Gate.t.sol", source, "500"), "property"), ["error", "information"]);
}

#[test]
fn a_panic_is_a_warning_only_if_no_call_can_avoid_it() {
    let cases = [
        ("function add(uint64 n) external { tend(); trees += n; }", "warning"),
        ("function add(uint64 n) external { if (n == 0) revert(); tend(); trees += n; }", "warning"),
        ("function run() external { tend(); }", "warning"),
        ("function add(uint64 n) external { trees += n; tend(); }", "information"),
        ("function add(bytes32 n) external { if (keccak256(abi.encode(n)) != 0) tend(); trees++; }", "information"),
        (
            "function run() external { tend(); } function set() external { require(msg.sender == address(77)); trees = 1; }",
            "information",
        ),
        ("constructor() { trees = block.chainid / 1e9; } function run() external { tend(); }", "information"),
    ];
    let source = String::from_iter(cases.iter().enumerate().map(|(at, (code, _))| {
        format!(
            "contract C{at} {{ uint trees; uint rate; function tend() private {{ rate += 1e1{at} / trees; }} {code} }}\n"
        ).replace("trees", &format!("trees{at}"))
    }));
    assert_eq!(levels(&fuzz("src/C.sol", &source, "2000"), "compiler-check"), cases.map(|it| it.1));
}

#[test]
fn every_kind_of_unavoidable_panic_is_a_warning() {
    let source = "
        contract A { function f(uint x) external pure returns (uint) { require(x > 0, 'zero'); return x / (x - x); } }
        contract B { function f(uint x) external pure returns (uint) { return x - x - 1; } }
        contract C { uint[] a; function add() external { a.push(1); } function f() external { a[a.length] = 1; } }
        contract D { mapping(address => uint) m; function f(uint x) external { m[msg.sender] += x / m[msg.sender]; } }
        contract E { struct S { uint rate; uint total; }
            function f() external { S storage s;
                assembly { s.slot := 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500 }
                s.rate = s.total - 1; s.total++; } }
        contract F { address owner = msg.sender; uint32 shares; bool open;
            function set(bool to) external { open = to; } function f(uint32 x) external { shares += x / shares; } }";
    assert_eq!(levels(&fuzz("src/A.sol", source, "1000"), "compiler-check"), ["warning"; 6]);
}

#[test]
fn a_panic_in_a_state_that_can_change_is_no_warning() {
    let source = "
        interface Feed { function price() external view returns (uint); }
        contract Pool { uint[] a; uint total; mapping(address => uint) m; Feed feed; uint immutable cap = block.chainid / 1e9;
            constructor(Feed f) { feed = f; }
            function fill(bytes32 key) external { require(sha256(abi.encode(key)) == 0); a.push(1); total++; m[msg.sender]++; }
            function first() external view returns (uint) { return a[0]; }
            function take() external { m[msg.sender] -= 1; }
            function price() external view returns (uint) { return 1e18 / total; }
            function inverse() external view returns (uint) { return 1e18 / feed.price(); }
            function room() external view returns (uint) { return cap - 1; }
            function age() external view returns (uint) { return block.timestamp - 1e30; }
            error Quote(uint price); function quote() external view { revert Quote(1e9 / total); } }
        contract Base { bool on = true; uint64 rate; function f() external view returns (uint) { return 1 / rate; } }
        contract Heir is Base { function set(uint64 to) external { rate = to; } }";
    assert_eq!(levels(&fuzz("src/Pool.sol", source, "1500"), "compiler-check"), ["information"; 4]);
}

#[test]
fn copies_of_different_levels_are_reported_apart() {
    let source = "
        contract A { uint n; function f() external view returns (uint) { return 1 / n; } }
        contract B { uint gap; uint n; function f() external view returns (uint) { return 1 / n; } function add() external { n++; } }";
    assert_eq!(levels(&fuzz("src/A.sol", source, "3000"), "compiler-check"), ["warning", "information"]);
}

#[test]
fn a_name_turns_no_oracle_off_in_silence() {
    let source = "
        contract Desk { uint public n; function set(uint to) external { n = to; } }
        contract FeedMock { uint public price; function set(uint to) external { price = to; } }
        contract TicketStub { address public admin = msg.sender; uint public price;
            function handOver(address next) external { admin = next; }
            function setPrice(uint next) external { require(msg.sender == admin); price = next; } }";
    let report = fuzz("src/Tickets.sol", source, "6000");
    assert!(levels(&report, "access-control").contains(&"warning"), "{report}");
    assert!(report.to_string().contains("`FeedMock` suggests a test, a mock or an example"), "{report}");
}

#[test]
fn an_attack_that_cannot_be_funded_is_reported() {
    let source = "
        contract Coin { mapping(address => uint) shares;
            event Transfer(address indexed from, address indexed to, uint amount);
            constructor() { shares[msg.sender] = 1e24; }
            function balanceOf(address who) external view returns (uint) { return 2 * shares[who]; }
            function transfer(address to, uint amount) external returns (bool) {
                shares[msg.sender] -= amount / 2; shares[to] += amount / 2; emit Transfer(msg.sender, to, amount); return true; } }
        contract Tap { Coin coin = new Coin(); function claim() external { coin.transfer(msg.sender, 1e18); } }";
    let report = fuzz("src/Tap.sol", source, "3000").to_string();
    assert!(report.contains("the attacks of `ether-theft` on `claim` need to raise a token balance"), "{report}");
}

#[test]
fn a_function_that_always_fails_an_assertion_is_not_said_to_need_a_setup() {
    let source = "contract A { uint total;
        function add(uint8 n) external { total += n; assert(total > 1e9); total++; assert(total > 1); } }";
    let report = fuzz("src/A.sol", source, "3000").to_string();
    assert!(report.contains("fix the failing assertion first"), "{report}");
    assert!(!report.contains("setUp()") && !report.contains("run longer"), "{report}");
}
