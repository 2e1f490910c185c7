//! Which calls, branches and changes of state count as evidence.

use crate::client::project::Project;
use serde_json::{Value, json};

const PIPELINES: [&str; 3] = ["optimizer = false", "optimizer = true", "optimizer = true\nvia_ir = true"];

/// The report on the contract `A`.
fn fuzz(settings: &str, source: &str, test: &str) -> Value {
    let (config, source) = (format!("[profile.default]\n{settings}"), format!("pragma solidity ^0.8.20;\n{source}"));
    let project = Project::files(&[("foundry.toml", &config), ("src/A.sol", &source)]);
    if !test.is_empty() {
        project.write("test/A.t.sol", &format!("pragma solidity ^0.8.20; import '../src/A.sol'; {test}"));
    }
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--format=json", "--executions=12000"]);
    let report: Value = serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap();
    named(&report["contracts"], "A").clone()
}

fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    list.as_array().unwrap().iter().find(|it| it["name"] == name).unwrap_or_else(|| panic!("no {name} in {list}"))
}

/// Each annotation in `source` is followed by `=> ` and `holds`, or its reason without the blocking call and the remedy.
#[track_caller]
fn check_annotations(settings: &str, source: &str) {
    let report = fuzz(settings, source, "");
    let found = report["annotations"].as_array().unwrap().iter().map(|it| match it["reason"].as_str() {
        Some(reason) => reason.split_once("; ").or(reason.rsplit_once(": ")).unwrap().0,
        None => it["status"].as_str().unwrap(),
    });
    let expected = source.lines().filter_map(|line| Some(line.split_once("; => ")?.1));
    assert_eq!(Vec::from_iter(found), Vec::from_iter(expected), "{settings}");
}

#[test]
fn a_call_that_succeeds_in_other_code_does_not_count() {
    let source = "interface Proxiable { function proxiableUUID() external view returns (bytes32); }
    contract A {
        bytes32 constant CODE = bytes32(uint(keccak256('eip1967.proxy.implementation')) - 1);
        bool ready; address owner; uint hooks; uint coats;
        modifier initializer() { require(!ready); ready = true; _; }
        constructor() { _disableInitializers(); }
        function _disableInitializers() internal { ready = true; }
        function initialize(address first) external initializer { owner = first; }
        function proxiableUUID() external pure returns (bytes32) { return CODE; }
        function upgradeToAndCall(address next, bytes calldata) external {
            require(msg.sender == owner && Proxiable(next).proxiableUUID() == CODE);
            bytes32 slot = CODE; assembly { sstore(slot, next) } }
        function hang() external { require(coats < hooks, 'full'); coats++; }
    }";
    assert_eq!(fuzz("", source, "")["never_succeeded"], json!([{ "function": "hang", "revert": "revert \"full\"" }]));
}

#[test]
fn a_frame_that_is_rolled_back_does_not_count() {
    let source = "contract A {
        uint quota; uint drawn;
        function draw() external { require(quota > drawn); drawn++; }
        /// #if_succeeds true;
        function inner() external { require(msg.sender == address(this)); drawn++; }
        function outer() external { this.inner(); require(quota > 0); }
        function picky(bool ok) external { require(msg.sender == address(this) && ok); drawn += 2; }
        function attempt() external {
            try this.draw() {} catch {} try this.outer() {} catch {} try this.picky(false) {} catch {} this.picky(true); }
    }";
    for settings in PIPELINES {
        let report = fuzz(settings, source, "");
        for name in ["draw", "inner", "outer"] {
            assert_eq!(named(&report["functions"], name)["summary"], "not reached", "{name}, {settings}");
        }
        assert_eq!(named(&report["functions"], "picky")["summary"], "no findings");
        assert_eq!(report["annotations"][0]["checks"], 0);
    }
}

#[test]
fn a_revert_that_a_test_expects_or_a_handler_catches_does_not_count() {
    let source = "contract A { uint quota; uint drawn;
        function draw() external { require(quota > drawn); drawn++; }
        function set(uint8 n) external { require(n > 0); drawn = n; } }";
    let suite = |members: &str| {
        format!("interface Vm {{ function expectRevert() external; }}
        contract Handler {{ A a; constructor(A it) {{ a = it; }} function poke() external {{ try a.draw() {{}} catch {{}} }} }}
        contract ATest {{ A a; function setUp() public {{ a = new A(); new Handler(a); }} {members} }}")
    };
    let caught = fuzz("", source, &suite("function invariant_any() public {}"));
    assert_eq!(named(&caught["functions"], "draw")["summary"], "not reached");
    let tests = "function test_one() public { a.set(1); }
        function test_zero() public { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).expectRevert(); a.set(0); }";
    assert_eq!(named(&fuzz("", source, &suite(tests))["functions"], "set")["summary"], "1 test");
}

#[test]
fn the_copies_of_a_modifier_share_their_branches() {
    let source = "contract A { uint named; uint ticks; address nobody;
        modifier counted(address who) { if (who != address(0)) named += 1; _; }
        modifier open() { if (nobody != address(0)) named = 0; _; }
        function mine() external counted(msg.sender) open { ticks += 1; }
        function nobodys() external counted(nobody) open { ticks += 2; } }";
    for settings in PIPELINES {
        assert_eq!(fuzz(settings, source, "")["branches"], json!({ "covered": 3, "known": 4 }), "{settings}");
    }
}

#[test]
#[ignore = "a long search"]
fn each_variable_and_packed_member_must_change() {
    let source = "
        /// #invariant gauge.filled == poured; => not reached: no call has changed `gauge.filled`, `poured`
        /// #invariant gauge.spare == 0; => not reached: no call has changed the state that it reads
        /// #invariant gauge.spare <= gauge.ceiling; => holds
        /// #invariant poured <= gauge.ceiling; => partly checked: no call has changed `poured`
        /// #invariant sum(tanks.filled) <= sum(tanks.ceiling); => partly checked: no call has changed `tanks[…].filled`
        /// #invariant sum(tanks.spare) <= sum(tanks.ceiling); => holds
        /// #invariant flat[7] < 256 && (list.length == 0 || list[0] < 256); => holds
        /// #define isDry() bool = poured == 0;
        contract A {
            struct Gauge { uint64 filled; uint64 ceiling; uint64 spare; }
            Gauge gauge; uint poured; bool isOpen; mapping(address => Gauge) tanks; mapping(uint => uint) flat; uint[] list;
            /// #if_succeeds isDry(); => partly checked: no call has changed `poured`
            function raise(uint8 to) external { gauge.ceiling = to; tanks[msg.sender].ceiling = to; try this.pour() {} catch {} }
            /// #if_succeeds flat[7] == poured; => holds
            function note(uint8 poured) external { flat[7] = poured; list.push(poured); }
            function pour() external { (gauge.filled, poured) = (1, 1); fill(tanks[msg.sender]); require(isOpen); }
            function fill(Gauge storage tank) private { ++tank.filled; }
        }";
    PIPELINES.iter().for_each(|settings| check_annotations(settings, source));
}

#[test]
fn what_only_the_setup_writes_need_not_change() {
    check_annotations(
        "",
        "
        /// #invariant level <= MOST + born + built + cap; => holds
        /// #invariant level < 256 && !isLocked; => holds
        /// #invariant season <= level + 1; => partly checked: no call has changed `season`
        contract A {
            uint constant MOST = 255; uint immutable born = 1;
            uint built; uint cap; uint season; uint level; uint sold; bool isLocked;
            constructor() { build(); }
            function build() private { built = 1; }
            function initialize() external { require(cap == 0); setCap(); season = 1; }
            function setCap() private { cap = 9; }
            function set(uint8 to) external { isLocked = true; level = to; isLocked = false; }
            function sell() external { if (++sold > 1e9) season++; }
        }",
    );
}

#[test]
fn variables_count_however_they_are_read_and_written() {
    check_annotations(
        "",
        "
        contract Base { uint raw; uint named; }
        /// #invariant raw <= level; => partly checked: no call has changed `raw`
        /// #invariant Base.named <= level; => partly checked: no call has changed `named`
        /// #invariant depth <= level; => partly checked: no call has changed `depth`
        /// #invariant debt() <= level; => partly checked: no call has changed `owed`
        /// #invariant books().owed <= level; => partly checked: no call has changed `owed`
        /// #invariant books().paid == level && !busy; => holds
        contract A is Base {
            /// @custom:storage-location erc7201:example.main
            struct Books { uint owed; uint paid; }
            uint level; uint transient depth; bool transient busy;
            function books() private pure returns (Books storage $) {
                assembly { $.slot := 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500 } }
            function debt() public view returns (uint) { Books storage $ = books(); return $.owed; }
            function set(uint8 to) external { busy = true; level = to; books().paid = to; busy = false; }
            function shut() external { require(level > 255); Base.named = 1; depth = 1; books().owed = 1; assembly { sstore(0, 1) } }
        }",
    );
}
