//! Functions with prerequisites: governance, authorities, gateways and keys.

use crate::client::project::Project;
use serde_json::{Value, json};

/// The report on a project with this source, which imports `library` from a dependency.
fn fuzz(source: &str, library: &str) -> Value {
    let project = Project::files(&[
        ("foundry.toml", "[profile.default]"),
        ("src/A.sol", &format!("pragma solidity ^0.8.20; import '../lib/kit/Kit.sol';\n{source}")),
        ("lib/kit/Kit.sol", &format!("pragma solidity ^0.8.20;\n{library}")),
    ]);
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--format=json", "--executions=6000"]);
    serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap()
}

/// Every function succeeds in a world with these contracts, and nothing is reported.
#[track_caller]
fn check(source: &str, library: &str, dependencies: &[&str]) {
    let report = fuzz(source, library);
    assert_eq!(report["contracts"][0]["state"], "fuzzed", "{report}");
    assert!(report["not_checked"].as_array().is_none_or(Vec::is_empty), "{}", report["not_checked"]);
    assert_eq!(report["findings"], json!([]));
    let world = report["contracts"][0]["world"].as_array().unwrap();
    for name in dependencies {
        assert!(world.iter().any(|it| it["contract"] == *name && it["by"] != "stand-in"), "{name} in {world:?}");
    }
}

const COUNCIL: &str = "interface Power { function getPastVotes(address, uint) external view returns (uint); }
abstract contract Council {
    struct Motion { uint opens; uint ayes; uint due; mapping(address => bool) voted; }
    mapping(uint => Motion) motions; Power power; uint fee; bool enacting;
    function table(address[] memory to, bytes[] memory data, string memory text) external returns (uint id) {
        require(to.length == 1 && data.length == 1 && power.getPastVotes(msg.sender, block.number - 1) > 0);
        id = uint(keccak256(abi.encode(to, data, keccak256(bytes(text)))));
        require(motions[id].opens == 0);
        motions[id].opens = block.number + 700;
    }
    function back(uint id, uint8 side) external {
        Motion storage m = motions[id];
        require(m.opens > 0 && block.number > m.opens && block.number <= m.opens + 90 && !m.voted[msg.sender]);
        m.voted[msg.sender] = true;
        if (side == 2) m.ayes += power.getPastVotes(msg.sender, m.opens);
    }
    function carried(address[] memory to, bytes[] memory data, bytes32 digest) internal view returns (Motion storage m) {
        m = motions[uint(keccak256(abi.encode(to, data, digest)))];
        require(m.opens > 0 && block.number > m.opens + 90 && m.ayes > 1e24);
    }
}";

#[test]
fn a_proposal_calls_a_function_that_is_reserved_for_governance() {
    let source = "contract A is Council {
        constructor(Power p) { power = p; }
        function enact(address[] memory to, bytes[] memory data, bytes32 digest) external {
            carried(to, data, digest).ayes = 0;
            (bool ok,) = to[0].call(data[0]); require(ok);
        }
        function setFee(uint next) external { require(msg.sender == address(this) && next == 77); fee = next; }
    }";
    check(source, COUNCIL, &["BuiltinVotes"]);
}

/// A council that queues and executes through `lock`.
fn timelocked(queue: &str, execute: &str) -> String {
    format!(
        "contract A is Council {{
        Lock lock;
        constructor(Power p, Lock l) {{ power = p; lock = l; }}
        function line(address[] memory to, bytes[] memory data, bytes32 digest) external {{
            Motion storage m = carried(to, data, digest); require(m.due == 0); m.due = block.timestamp + 2 days; {queue};
        }}
        function enact(address[] memory to, bytes[] memory data, bytes32 digest) external {{
            Motion storage m = carried(to, data, digest); require(m.due > 0); enacting = true; {execute}; enacting = false;
        }}
        function setFee(uint next) external {{ require(msg.sender == address(lock) && enacting); fee = next; }}
    }}"
    )
}

#[test]
fn a_proposal_passes_a_dependencys_timelock_that_needs_two_roles() {
    let lock = "contract Lock {
        address admin = msg.sender; mapping(bytes32 => mapping(address => bool)) may; mapping(bytes32 => uint) due;
        function allow(bytes32 role, address who) external { require(msg.sender == admin); may[role][who] = true; }
        function plan(address to, bytes memory data) external {
            require(may[keccak256('plan')][msg.sender]); due[keccak256(abi.encode(to, data))] = block.timestamp + 50 days;
        }
        function run(address to, bytes memory data) external {
            bytes32 id = keccak256(abi.encode(to, data));
            require(may[keccak256('run')][msg.sender] && due[id] > 0 && block.timestamp >= due[id]); delete due[id];
            (bool ok,) = to.call(data); require(ok);
        }
    }";
    check(&timelocked("lock.plan(to[0], data[0])", "lock.run(to[0], data[0])"), &[COUNCIL, lock].concat(), &["Lock"]);
}

#[test]
fn a_proposal_passes_the_built_in_timelock() {
    let lock = "interface Lock {
        function queueTransaction(address, uint, string memory, bytes memory, uint) external returns (bytes32);
        function executeTransaction(address, uint, string memory, bytes memory, uint) external payable returns (bytes memory);
    }";
    let [queue, execute] = ["queue", "execute"].map(|it| format!("lock.{it}Transaction(to[0], 0, '', data[0], m.due)"));
    check(&timelocked(&queue, &execute), &[COUNCIL, lock].concat(), &["BuiltinTimelock"]);
}

#[test]
fn an_authority_admits_no_attacker_and_can_call_its_subject() {
    let source = "contract A {
        Guard guard; uint epoch;
        constructor(Guard g) { guard = g; }
        function run(address code) external {
            require(guard.canCall(msg.sender, address(this), msg.sig));
            (bool ok,) = code.delegatecall(''); require(ok);
        }
        function tick() external { require(msg.sender == address(guard)); epoch++; }
    }";
    let guard = "interface Guard { function canCall(address, address, bytes4) external view returns (bool); }";
    check(source, guard, &["BuiltinAuthority"]);
}

#[test]
fn a_stand_in_delivers_an_encoded_message() {
    let source = "contract A {
        Post constant POST = Post(0x4200000000000000000000000000000000000007); mapping(address => uint) got;
        function greet() external { POST.ping(); }
        function deliver(bytes calldata message) external {
            require(msg.sender == address(POST));
            (bytes memory to, uint[] memory a, uint[] memory b) = abi.decode(message, (bytes, uint[], uint[]));
            require(to.length == 20 && a.length > 0 && a.length == b.length);
            got[address(bytes20(to))] = a[0];
        }
    }";
    check(source, "interface Post { function ping() external; }", &[]);
}

#[test]
fn a_constructor_gets_a_valid_public_key() {
    let source = "contract A {
        uint constant P = 2**256 - 2**224 + 2**192 + 2**96 - 1;
        uint constant B = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604b;
        uint calls;
        constructor(bytes32 a, bytes32 b) {
            (uint x, uint y) = (uint(a), uint(b));
            require(mulmod(y, y, P) == addmod(mulmod(addmod(mulmod(x, x, P), P - 3, P), x, P), B, P));
        }
        function poke() external { calls++; }
    }";
    check(source, "", &[]);
}

#[test]
fn an_index_that_a_dependency_rejects_is_reported_only_if_the_project_passes_it() {
    let list = "abstract contract List {
        uint[] items;
        function add() external { items.push(); }
        function item(uint at) public view returns (uint) { return items[at]; }
        function relay(bytes memory data) external {
            require(items.length > 0);
            (bool ok, bytes memory out) = address(this).call(data);
            if (!ok) assembly { revert(add(out, 32), mload(out)) }
        }
        function take() external view {
            if (items.length == 1) assembly { mstore(0, 0x4e487b71) mstore(32, 0x31) revert(28, 36) }
        }
    }";
    check("contract A is List {}", list, &[]);
    let report =
        fuzz("contract A is List { function own(uint at) external view returns (uint) { return item(at); } }", list);
    assert_eq!(report["findings"][0]["oracle"], "compiler-check");
}
