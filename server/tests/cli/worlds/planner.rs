//! Contracts that belong together are deployed as one system. An `assert` marked `// fails` is reachable only there.

use crate::client::project::Project;
use serde_json::Value;
use std::collections::BTreeSet;

fn fuzz(project: &Project, options: &str) -> Value {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--format=json", "--contract=C"]).args(options.split(' '));
    let output = command.current_dir(project.root()).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

fn failing_lines(report: &Value) -> BTreeSet<u64> {
    report["findings"].as_array().unwrap().iter().map(|it| it["line"].as_u64().unwrap()).collect()
}

fn project(source: &str) -> Project {
    Project::files(&[("foundry.toml", "[profile.default]\n"), ("src/C.sol", source)])
}

/// Checks that exactly the marked lines of `C`'s world have findings.
fn check(source: &str) {
    let report = fuzz(&project(source), "--executions=4000");
    let marked = (1..).zip(source.lines()).filter(|(_, line)| line.ends_with("// fails")).map(|(number, _)| number);
    assert_eq!(failing_lines(&report), marked.collect(), "{report:#}");
}

#[test]
fn a_dependency_is_deployed_with_the_address_of_its_caller() {
    check(
        "contract D { address public admin; address immutable user; uint n;
            constructor(address a, address b) { admin = a; user = b; }
            function up() external { require(msg.sender == user); n++; } }
        contract C { D d; constructor(D x) { d = x; }
            function f() external { d.up(); assert(d.admin() != msg.sender); } } // fails",
    );
}

#[test]
fn a_constructor_gets_the_permission_that_it_needs() {
    let main = "contract C { D d; constructor(D x) { d = x; x.enlist(); }
        function f() external view { assert(d.count() != 1); } } // fails";
    for gate in [
        "address boss = msg.sender; mapping(bytes32 => mapping(address => bool)) may;
            function allow(bytes32 role, address who) external { require(msg.sender == boss); may[role][who] = true; }
            function enlist() external { require(may[keccak256('member')][msg.sender]); count++; }",
        "address immutable user; constructor(address a) { user = a; }
            function enlist() external { require(msg.sender == user); count++; }",
    ] {
        let source = format!("contract D {{ uint public count; {gate} }}\n{main}");
        check(&source);
        let report = fuzz(&project(&source), "--executions=500");
        assert!(!report["findings"].to_string().contains("stand-in"), "{report:#}");
    }
}

#[test]
fn the_setters_of_a_dependency_get_contracts_that_accept_it() {
    check(
        "contract A { address user; uint n; constructor(address x) { user = x; }
            function next() external returns (uint) { require(msg.sender == user); return ++n; } }
        contract B { address boss = msg.sender; uint n;
            function hand(address to) external { require(msg.sender == boss); boss = to; }
            function up() external { require(msg.sender == boss); n++; } }
        contract D { address boss = msg.sender; A a; B b; mapping(uint => address) public holder;
            function setA(address x) external { require(msg.sender == boss); a = A(x); }
            function setB(address x) external { require(msg.sender == boss); b = B(x); }
            function issue() external { holder[a.next()] = msg.sender; b.up(); } }
        contract C { D d; constructor(D x) { d = x; }
            function f(uint id) external { require(d.holder(id) == msg.sender); assert(false); } } // fails",
    );
}

#[test]
fn a_keyed_setter_gets_a_contract_with_a_library() {
    check(
        "library L { function twice(uint n) external pure returns (uint) { return 2 * n; } }
        contract A { uint n; function next() external returns (uint) { return L.twice(++n); } }
        contract D { address boss = msg.sender; A a; A b; uint public sum;
            function file(bytes32 what, address x) external { require(msg.sender == boss);
                if (what == 'first') a = A(x); else if (what == 'second') b = A(x); else revert(); }
            function add() external { sum = a.next() + b.next(); } }
        contract C { D d; constructor(D x) { d = x; }
            function f() external { d.add(); assert(d.sum() != 6); } } // fails",
    );
}

#[test]
fn a_dependency_gets_its_role_in_a_shared_access_list() {
    check(
        "contract L { address boss = msg.sender; mapping(bytes32 => mapping(address => bool)) public has;
            function give(bytes32 role, address to) external { require(msg.sender == boss); has[role][to] = true; } }
        contract B { L l; uint n; constructor(L x) { l = x; }
            function up() external { require(l.has(keccak256(abi.encode(this)), msg.sender)); n++; } }
        contract D { B b; constructor(B x) { b = x; } function go() external { b.up(); } }
        contract C { D d; constructor(D x) { d = x; }
            function f() external { d.go(); assert(false); } } // fails",
    );
}

#[test]
fn a_node_of_a_registry_is_handed_to_the_contract() {
    check(
        "contract D { mapping(bytes32 => address) public holder; constructor() { holder[0] = msg.sender; }
            function set(bytes32 parent, bytes32 label, address to) external {
                require(holder[parent] == msg.sender); holder[keccak256(abi.encode(parent, label))] = to; } }
        contract C { D d; bytes32 node; constructor(D x, bytes32 y) { d = x; node = y; }
            function f() external { require(d.holder(node) == address(this)); assert(false); } } // fails",
    );
}

const RANGES: &str = "constructor(uint a, uint b, uint c, uint d, int24 e, uint p, uint q, uint r) {
    require(a > d); require(b >= 7201 && b <= 7300, 'b'); require(c * 3 > 4e18); require(c < 2e18);
    require(d >= 7e30); require(e < -500 && e > -510); require(p + q + r == 10_000); }";

#[test]
fn several_range_checks_are_met() {
    check(&format!("contract C {{ {RANGES} function f() external {{ assert(false); }} }} // fails"));
}

#[test]
fn a_dependency_with_range_checks_is_not_replaced_by_a_stub() {
    check(&format!(
        "contract D {{ uint public n = 77; {RANGES} }}
        contract C {{ D d; constructor(D x) {{ d = x; }}
            function f() external {{ assert(d.n() == 77); }}
            function g() external {{ assert(d.n() != 77); }} }} // fails"
    ));
}

const CREATED: &str = "contract C { address maker = msg.sender; uint limit; uint n;
    function set(uint8 x) external { require(msg.sender == maker); limit = x; assert(n <= limit); }
    function up() external { require(n < limit); n++; assert(n < 2); } } // fails\n";

#[test]
fn a_contract_that_stores_its_creator_is_created_as_the_project_does() {
    for head in ["function make() external", "constructor()"] {
        check(&format!("{CREATED} contract F {{ {head} {{ new C().set(9); }} }}"));
    }
}

#[test]
fn one_file_is_compiled_with_its_factory() {
    let source = "interface I { function n() external view returns (uint); }
        contract C { uint n = I(msg.sender).n(); function f() external { assert(n != 5); } }";
    let factory = "import './C.sol'; contract F { uint public n = 5; function make() external { new C(); } }";
    let project = Project::files(&[("foundry.toml", ""), ("src/C.sol", source), ("src/F.sol", factory)]);
    assert_eq!(failing_lines(&fuzz(&project, "src/C.sol --executions=500")), [2].into());
}

#[test]
fn a_stored_direct_deployment_replays_after_a_factory_is_added() {
    let project = project(
        "contract C { address public maker = msg.sender; uint n;
            function up(address x) external { n += x == address(this) ? 1 : 256; assert(n != 3); } }",
    );
    let report = fuzz(&project, "--executions=6000 --findings=found");
    assert_eq!(failing_lines(&report), [2].into());
    let factory = "import './C.sol'; contract F { function make() external { new C(); } }";
    std::fs::write(project.root().join("src/F.sol"), factory).unwrap();
    let saved = std::fs::read_dir(project.root().join("found")).unwrap().next().unwrap().unwrap().path();
    let mut command = crate::support::executable();
    let replayed = command.arg("replay").arg(saved).current_dir(project.root()).output().unwrap();
    assert_eq!(replayed.status.code(), Some(0), "{replayed:?}");
}
