//! A finding is shown from the most real world, and is not reported if the project contradicts what it assumes.

use crate::{client::project::Project, support::search::search_until};
use serde_json::Value;

const VM: &str = "interface Vm { function startBroadcast() external; function prank(address) external;
        function deal(address, uint) external; function store(address, bytes32, bytes32) external; }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";

/// An upgradeable contract whose constructor disables its initializer.
const LOCKED: &str = "/// #invariant owner != address(0);
    contract C { bool ready; address public owner; uint n;
        modifier initializer() { require(!ready); ready = true; _; }
        constructor() { _disableInitializers(); }
        function _disableInitializers() internal { ready = true; }
        function initialize() external initializer { owner = msg.sender; }
        function hand(address to) external { require(msg.sender == owner && to != address(0)); owner = to; }
        function add() external { n++; assert(owner != address(0)); } }";

const NONE: [&str; 0] = [];

/// A project with `source`, and with `other` in a file that imports it.
fn project(source: &str, other: Option<(&str, &str)>) -> Project {
    let source = format!("pragma solidity ^0.8.24;\n{source}");
    let other =
        other.map(|(path, text)| (path, format!("pragma solidity ^0.8.24; import '../src/C.sol'; {VM} {text}")));
    let mut files = vec![("foundry.toml", ""), ("src/C.sol", source.as_str())];
    files.extend(other.iter().map(|(path, text)| (*path, text.as_str())));
    Project::files(&files)
}

/// A project whose test contract runs `set_up`, and has a test that runs `test`.
fn tested(source: &str, set_up: &str, test: &str) -> Project {
    let suite = format!(
        "contract CTest {{ C c; function setUp() public {{ {set_up} }} function test_it() public {{ {test} }} }}"
    );
    project(source, Some(("test/C.t.sol", &suite)))
}

fn run(project: &Project, arguments: &[&str]) -> std::process::Output {
    run_for(3_000, project, arguments)
}

fn run_for(executions: u64, project: &Project, arguments: &[&str]) -> std::process::Output {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", &format!("--executions={executions}")]).args(arguments);
    command.current_dir(project.root()).output().unwrap()
}

fn findings(project: &Project) -> Vec<Value> {
    findings_within(3_000, project)
}

fn findings_within(executions: u64, project: &Project) -> Vec<Value> {
    let output = run_for(executions, project, &["--format=json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert!(matches!(output.status.code(), Some(0 | 1)) && report["executions"].as_u64() > Some(0), "{output:?}");
    report["findings"].as_array().unwrap().clone()
}

/// The level, oracle and source of each finding.
fn verdicts(project: &Project) -> Vec<String> {
    findings(project).iter().map(verdict).collect()
}

fn verdict(finding: &Value) -> String {
    ["severity", "oracle", "source"].map(|key| finding[key].as_str().unwrap()).join(" ")
}

#[test]
fn invented_arguments_do_not_hide_a_bug_in_a_function() {
    let source = "/// #invariant used <= cap;
        contract C { uint cap; uint used; constructor(uint64 a, uint64 b) { (cap, used) = (a, b); }
            function take() external { require(used <= cap); used = cap + 1; } }";
    for (project, world) in [(tested(source, "c = new C(9, 0);", ""), "observed"), (project(source, None), "inferred")]
    {
        let [found] = &findings(&project)[..] else { panic!("one finding") };
        assert!(found["message"].as_str().unwrap().ends_with("take()") && found["source"] == world, "{found:#}");
    }
}

#[test]
fn a_known_finding_moves_to_a_new_test_world_without_a_search() {
    let source = "contract C { address boss = msg.sender; uint n;
        function set(uint x) external { require(msg.sender == boss); n = x; }
        function check() external view { assert(n != 77); } }";
    let (before, after) = (project(source, None), tested(source, "c = new C();", ""));
    let [corpus, baseline] = ["corpus", "baseline.json"].map(|it| before.root().join(it).display().to_string());
    assert_eq!(run(&before, &["--corpus", &corpus, "--format=json", "--out", &baseline]).status.code(), Some(1));
    std::fs::rename(after.root().join("test"), before.root().join("test")).unwrap();
    let output = crate::support::executable()
        .args(["fuzz", "--workers=1", "--executions=1", "--format=json", "--corpus", &corpus, "--baseline", &baseline])
        .current_dir(before.root())
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((output.status.code(), report["findings"][0]["suite"].as_str()), (Some(0), Some("CTest")), "{report:#}");
}

#[test]
fn a_locked_implementation_is_judged_only_behind_an_initialized_proxy() {
    let text = String::from_utf8(run(&project(LOCKED, None), &[]).stdout).unwrap();
    assert!(text.contains("\n0 findings") && text.contains("annotations: 1 of 1 held"), "{text}");
    assert_eq!(verdicts(&tested(LOCKED, "c = new C();", "")), NONE);
    let buggy = LOCKED.replace("assert(owner != address(0))", "assert(owner != address(0) && n < 3)");
    let [found] = &findings(&project(&buggy, None))[..] else { panic!("one finding") };
    assert_eq!(found["message"], "assertion can fail: add(), add(), add()");
}

#[test]
fn a_finding_that_moves_to_a_test_world_has_ordinary_amounts() {
    let source = "contract C { uint held;
        function put() external payable { held += msg.value; }
        function take() external { uint all = held; held = 0; payable(msg.sender).transfer(all); assert(all == 0); } }";
    let test = "contract CTest { C c; function setUp() public { c = new C(); } function test_it() public {} }";
    let found = findings(&project(source, Some(("test/C.t.sol", test))));
    let messages = Vec::from_iter(found.iter().map(|it| it["message"].as_str().unwrap()));
    assert_eq!(messages, ["assertion can fail: CTest.setUp(), put{value: 1 ether}(), take()"]);
}

#[test]
fn code_that_the_optimizer_shares_with_a_mock_does_not_lower_a_finding() {
    let source = "pragma solidity ^0.8.24;
        contract C { uint public n;
            constructor(bytes32 code) { require(sha256(abi.encode(code)) == sha256(abi.encode(keccak256('open')))); }
            function add(uint m) external returns (uint) { n += m; assert(n != 77); return n; } }";
    let test = "pragma solidity ^0.8.24; import '../src/C.sol';
        contract Open is C { constructor(bytes32 code) C(code) {}
            function peek(uint m) external view returns (uint) { return n + m; }
            function a(uint m) external view returns (uint) { return n + m + 1; }
            function set(uint m) external { n = m % 5; } }
        contract CTest { Open c; function setUp() public { c = new Open(keccak256('open')); } function test_it() public {} }";
    let settings = "[profile.default]\noptimizer = true";
    let found = findings(&Project::files(&[("foundry.toml", settings), ("src/C.sol", source), ("test/C.t.sol", test)]));
    let messages = Vec::from_iter(found.iter().map(|it| it["message"].as_str().unwrap()));
    assert_eq!(messages, ["assertion can fail: CTest.setUp(), add(77)"]);
    assert_eq!(found[0]["severity"], "error");
}

#[test]
fn a_mock_function_that_runs_through_a_stored_pointer_lowers_a_finding() {
    let source = "pragma solidity ^0.8.24;
        abstract contract C { uint n; function(uint) internal returns (uint) rate;
            function add(uint m) external { n = rate(m); assert(n != 77); } }";
    let test = "pragma solidity ^0.8.24; import '../src/C.sol';
        contract Open is C { constructor() { rate = plusOne; }
            function plusOne(uint m) internal pure returns (uint) { return m + 1; } }
        contract CTest { Open c; function setUp() public { c = new Open(); } function test_it() public {} }";
    for setting in ["optimizer = false", "optimizer = true"] {
        let settings = format!("[profile.default]\n{setting}");
        let files = [("foundry.toml", &*settings), ("src/C.sol", source), ("test/C.t.sol", test)];
        let found = findings(&Project::files(&files));
        let failure = found.iter().find(|it| it["oracle"] == "assertion").unwrap();
        assert_eq!(failure["severity"], "information", "{setting}");
    }
}

#[test]
fn a_test_world_is_fuzzed_through_its_proxy_and_not_a_spare_implementation() {
    let source = "contract C { uint code; uint n;
            function open(uint key) external { require(uint64(bytes8(sha256(abi.encode(key)))) == 0x5fa7187e9f37414b); code = key; }
            function add(uint m) external { require(code != 0); n = m; assert(m != 77); } }
        contract Front { address immutable logic; constructor(address to) { logic = to; }
            fallback() external { (bool ok, bytes memory out) = logic.delegatecall(msg.data);
                if (!ok) assembly { revert(add(out, 32), mload(out)) } } }";
    let test = "contract CTest { C next; C proxy; function test_it() public {}
        function setUp() public { next = new C(); proxy = C(address(new Front(address(new C())))); proxy.open(0x5ec2e75ec2e7); } }";
    let found = findings(&project(source, Some(("test/C.t.sol", test))));
    let messages = Vec::from_iter(found.iter().map(|it| it["message"].as_str().unwrap()));
    assert_eq!(messages, ["assertion can fail: CTest.setUp(), add(77)"]);
}

#[test]
fn a_script_decides_whether_an_initializer_can_be_front_run() {
    let takeovers = |deployment: &str, is_tested: bool| {
        let script = format!(
            "contract Proxy {{ address immutable code;
                constructor(C it, bytes memory data) {{ code = address(it); if (data.length > 0) pass(address(it), data); }}
                fallback(bytes calldata data) external returns (bytes memory) {{ return pass(code, data); }}
                function pass(address to, bytes memory data) private returns (bytes memory) {{
                    (bool ok, bytes memory result) = to.delegatecall(data); require(ok); return result; }} }}
            contract Deploy {{ function run() external {{ vm.startBroadcast(); {deployment}; }} }}"
        );
        let project = project(LOCKED, Some(("script/Deploy.s.sol", &script)));
        if is_tested {
            let other = tested(LOCKED, "c = new C();", "");
            std::fs::rename(other.root().join("test"), project.root().join("test")).unwrap();
        }
        let mut all = verdicts(&project);
        all.retain(|it| it.contains("access-control"));
        all
    };
    assert_eq!(takeovers("new Proxy(new C(), abi.encodeCall(C.initialize, ()))", false), NONE);
    assert_eq!(takeovers("new Proxy(new C(), '')", false), ["warning access-control observed"]);
    assert_eq!(takeovers("new Proxy(new C(), '')", true).len(), 1);
    assert_eq!(
        takeovers("C(address(new Proxy(new C(), ''))).initialize()", true),
        ["information access-control varied"]
    );
}

#[test]
fn an_implementation_that_an_attacker_can_destroy_is_reported() {
    let source = "contract C { bool ready; address boss; bytes32 public constant proxiableUUID = 0;
        function initialize() external { require(!ready); (ready, boss) = (true, msg.sender); }
        function close() external { require(msg.sender == boss); selfdestruct(payable(boss)); } }";
    let open = verdicts(&project(source, None));
    assert!(open.iter().any(|it| !it.starts_with("information")), "{open:?}");
    assert_eq!(verdicts(&project(&source.replace("bool ready;", "bool ready = true;"), None)), NONE);
}

#[test]
fn a_test_contract_does_not_keep_the_role_of_the_factory() {
    let source = "contract C { address immutable maker = msg.sender; uint cap; uint used;
        function limit(uint8 n) external { require(msg.sender == maker); cap = n; assert(used <= cap); }
        function take() external { require(used < cap); used++; } }";
    let factory = "contract F { function make(uint8 n) external { new C().limit(n); } }";
    let with = |more: &str| verdicts(&tested(&[source, more].concat(), "c = new C(); c.limit(5);", ""));
    assert_eq!(with(""), ["error assertion observed"]);
    assert_eq!(with(factory), NONE);
}

#[test]
fn an_account_is_a_trusted_contract_only_if_an_attacker_can_make_it_one() {
    let with = |guard: &str| {
        let source = format!(
            "contract D {{ function ping(C c) external {{ c.report(1); }} }}
            contract C {{ address boss = msg.sender; D d; uint n; constructor(D it) {{ d = it; }}
                function point(D it) external {{ {guard} d = it; }}
                function report(uint x) external {{ require(msg.sender == address(d)); n = x; assert(n == 1); }} }}"
        );
        verdicts(&project(&source, None)).iter().any(|it| it.contains("assertion"))
    };
    assert_eq!([with(""), with("require(msg.sender == boss);")], [true, false]);
}

#[test]
fn a_call_that_always_reverts_is_a_note_until_a_real_world_shows_it() {
    let source = "contract D { function read(uint x) external pure returns (uint) { require(x > 0); return x; } }
        contract C { D d; uint n; constructor(D it) { d = it; } function f() external { n = d.read(0); } }";
    let output = run(&project(source, None), &[]);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(text.contains("always reverts in the inferred world of `C`") && !text.contains("[requirement]"), "{text}");
    assert_eq!(verdicts(&tested(source, "c = new C(new D());", "")), ["information requirement observed"]);
}

#[test]
fn a_judge_accepts_the_state_of_a_test_unless_no_transaction_can_make_it() {
    let source = "contract C { bool open; address public owner = msg.sender;
        function unlock() external { require(msg.sender == address(this) || address(0xd00d).balance > 1e40); open = true; }
        function take() external { require(open); owner = msg.sender; }
        function close() external { require(msg.sender == owner); isClosed = true; } bool isClosed; }";
    let after = |step: &str| tested(source, "c = new C();", &format!("{step}; vm.deal(address(7), 1); c.take();"));
    let reachable = after("vm.deal(address(0xd00d), 1e41); c.unlock()");
    let found = search_until(|count| findings_within(count, &reachable), |found| !found.is_empty());
    assert_eq!(Vec::from_iter(found.iter().map(verdict)), ["warning access-control observed"]);
    assert_eq!(verdicts(&after("vm.prank(address(c)); c.unlock()")), NONE);
    assert_eq!(verdicts(&after("vm.store(address(c), 0, bytes32(uint(0x101)))")), NONE);
}

#[test]
fn a_harness_is_not_blamed_for_guessed_contracts() {
    let source = "contract Engine { address public fuel; constructor(address it) { fuel = it; } }
        contract EngineFuzz { Engine engine = Engine(0x48BaCB9266a570d521063EF5dD96e61686DbE788);
            function check() external { assert(engine.fuel() == address(77)); } }";
    let found = findings(&project(source, None));
    assert!(
        matches!(&found[..], [it] if it["severity"] == "information" && it["assumptions"].to_string().contains("guessed")),
        "{found:?}"
    );
}

#[test]
fn a_proxy_may_mirror_a_private_variable_without_its_underscore() {
    let source = "contract C { bool _paused; function pause() external { _paused = true; } }
        contract CProxy { bool NAME; address immutable code = address(new C());
            fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }";
    let collides = |name| verdicts(&project(&source.replace("NAME", name), None)).concat().contains("layout-collision");
    assert_eq!(["paused", "locked"].map(collides), [false, true]);
}

#[test]
fn the_fuzzer_does_not_come_between_a_tests_deployment_and_its_initializer() {
    let source = "contract C { uint public supply; function mint() external { supply++; } }
        contract Manager { bool ready; C c; constructor(C it) { c = it; }
            function initialize() external { require(!ready); ready = true; assert(c.supply() == 0); } }";
    let found = findings(&tested(source, "c = new C();", "Manager m = new Manager(c); m.initialize();"));
    assert!(found.iter().all(|it| it["source"] != "observed"), "{found:?}");
}
