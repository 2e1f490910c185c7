//! A finding survives unrelated changes and inconclusive replays, and ends with its fix.

use crate::client::{Client, project::Project};
use serde_json::Value;
use std::fs;

const METER: &str = "pragma solidity ^0.8.20;
interface IERC20 {
    function transferFrom(address from, address to, uint amount) external returns (bool);
    function transfer(address to, uint amount) external returns (bool);
    function balanceOf(address account) external view returns (uint);
}
contract Meter {
    IERC20 coin; uint credit; uint rate;
    constructor(IERC20 coin_) { coin = coin_; }
    function open(uint8 rate_) external { rate = rate_; }
    function feed(uint64 amount) external {
        uint before = coin.balanceOf(address(this));
        require(rate == 7 && coin.transferFrom(msg.sender, address(this), amount));
        credit += coin.balanceOf(address(this)) - before;
        assert(credit < 500);
    }
}";

/// Takes the name of the built-in token. Its dependency moves the built-in token to another address.
const MOCK: &str = "pragma solidity ^0.8.20;
contract Clock { uint public time; }
contract MockToken {
    mapping(address => uint) public balanceOf;
    constructor(Clock) {}
    function transfer(address, uint) external pure returns (bool) { return false; }
    function transferFrom(address, address, uint) external pure returns (bool) { return false; }
}";

const GATE: &str = "pragma solidity ^0.8.20;
contract Key { uint public cut; }
contract Gate {
    Key public key;
    constructor(Key key_) { require(msg.sender.code.length > 0); key = key_; }
    function pass(Key shown) external view { assert(shown != key); }
}";

const GATE_TEST: &str = "pragma solidity ^0.8.20; import '../src/Gate.sol';
contract Spare { uint public count; }
contract GateTest {
    Gate gate;
    function setUp() public { gate = new Gate(new Key()); }
    function test_key() public view { gate.key(); }
}";

const KEPT: &str = "kept, but not replayed";

/// A project whose one finding is stored in `found/` and in the corpus `kept/`.
struct Stored(Project);

impl Stored {
    fn of(files: &[(&str, &str)]) -> Self {
        let stored = Self(Project::files(&[files, &[("foundry.toml", "")]].concat()));
        let (code, text) = stored.run("fuzz --workers=1 --seed=1 --executions=4000 --corpus=kept --findings=found");
        assert_eq!((code, fs::read_dir(stored.0.path("found")).unwrap().count()), (1, 1), "{text}");
        stored
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn run(&self, arguments: &str) -> (i32, String) {
        let output =
            crate::support::executable().args(arguments.split(' ')).current_dir(self.0.root()).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    #[track_caller]
    fn assert_replay(&self, code: i32, words: &str) {
        let file = fs::read_dir(self.0.path("found")).unwrap().next().unwrap().unwrap().file_name();
        let (actual, text) = self.run(&format!("replay found/{}", file.display()));
        assert!(actual == code && text.contains(words), "{actual}: {text}");
    }

    /// Starts from the corpus, with a budget that is too small to find anything again.
    #[track_caller]
    fn assert_restart(&self, is_stored: bool, words: &str) {
        let (_, text) = self.run("fuzz --workers=1 --seed=1 --executions=1 --corpus=kept");
        let contracts = fs::read_dir(self.0.path("kept/1")).unwrap().flatten();
        let mut files = contracts.flat_map(|it| fs::read_dir(it.path().join("findings"))).flatten().flatten();
        let has_it = files.any(|it| fs::read_to_string(it.path()).unwrap().contains("assertion can fail"));
        assert!(has_it == is_stored && text.contains(words), "stored: {has_it}\n {text}");
    }
}

#[test]
fn a_finding_survives_a_new_mock_and_a_moved_folder() {
    let stored = Stored::of(&[("src/old/Meter.sol", METER)]);
    for mock in [&MOCK.replace("constructor(Clock) {}", ""), MOCK] {
        stored.write("test/MockToken.sol", mock);
        stored.assert_replay(0, "still fails");
    }
    stored.assert_restart(true, "error[assertion]");
    fs::rename(stored.0.path("src/old"), stored.0.path("src/new")).unwrap();
    stored.assert_replay(0, "still fails: src/new/Meter.sol:15");
    stored.assert_restart(true, "error[assertion]");
}

#[test]
fn only_a_fix_clears_a_finding() {
    let stored = Stored::of(&[("src/Meter.sol", METER)]);
    let edit = |from, to| stored.write("src/Meter.sol", &METER.replace(from, to));
    edit("coin_) {", "coin_, address admin) { require(admin != address(0));");
    stored.assert_replay(0, "still fails");
    edit("coin_) { coin = coin_;", "coin_, uint cap) { if (cap > 0) coin = coin_;");
    stored.assert_replay(0, "still fails");
    edit("coin = coin_;", "coin = coin_; require(block.chainid == 0, 'closed');");
    stored.assert_replay(2, "was not replayed: `new Meter` ends with revert \"closed\"");
    stored.assert_restart(true, KEPT);
    for (from, to) in [
        ("rate = rate_;", "require(rate_ < 5); rate = rate_;"),
        ("amount) external {", "amount) internal {"),
        ("assert(credit < 500);", ""),
    ] {
        edit(from, to);
        stored.assert_replay(1, "no longer fails");
    }
    stored.assert_restart(false, "Meter");
}

#[test]
fn a_constructor_that_rejects_the_arguments_is_a_fix() {
    let source = "pragma solidity ^0.8.20;
        contract Toll { uint fee; constructor(uint8 fee_) { fee = fee_; } function pay() external view { assert(fee != 77); } }";
    let stored = Stored::of(&[("src/Toll.sol", source)]);
    stored.write("src/Toll.sol", &source.replace("fee = fee_;", "require(fee_ < 50); fee = fee_;"));
    stored.assert_replay(1, "no longer fails");
}

#[test]
fn a_replay_on_another_dependency_is_inconclusive() {
    let source = "pragma solidity ^0.8.20; interface IDial { function level() external view returns (uint); }
        contract Pump { IDial dial; constructor(IDial it) { dial = it; } function run() external view { assert(dial.level() < 9); } }";
    let stored = Stored::of(&[("src/Pump.sol", source)]);
    stored.write("test/MockDial.sol", "pragma solidity ^0.8.20; contract MockDial { uint public level; }");
    stored.assert_replay(2, "its calls need a `IDial`");
    stored.assert_restart(true, KEPT);
}

#[test]
fn a_finding_outlasts_edits_of_its_set_up() {
    let stored = Stored::of(&[("src/Gate.sol", GATE), ("test/Gate.t.sol", GATE_TEST)]);
    let edit =
        |first: &str| stored.write("test/Gate.t.sol", &GATE_TEST.replace("gate = ", &format!("{first} gate = ")));
    for (first, reason) in [("require(block.chainid == 0, 'closed');", "closed"), ("missing();", "does not compile")] {
        edit(first);
        stored.assert_replay(2, reason);
        stored.assert_restart(true, KEPT);
    }
    stored.write("test/Gate.t.sol", &GATE_TEST.replace("new Key()", "new Key{salt: 0}()"));
    stored.assert_replay(0, "still fails");
    edit(&"new Spare();".repeat(5));
    stored.assert_restart(true, "error[assertion]");

    // Format 1 has no addresses.
    let file = fs::read_dir(stored.0.path("found")).unwrap().next().unwrap().unwrap().path();
    let mut finding: serde_json::Map<String, Value> = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    assert!(finding.remove("format").unwrap() == 2 && finding.remove("addresses").is_some());
    fs::write(file, Value::from(finding).to_string()).unwrap();
    stored.assert_replay(0, "still fails");
}

#[test]
fn a_finding_in_a_subclass_among_the_sources_outlasts_a_failing_set_up() {
    let subclass = "pragma solidity ^0.8.20; import '../Gate.sol';
        contract Exposed is Gate { uint public spare; constructor(Key key_) Gate(key_) {} }";
    let test = GATE_TEST.replace("../src/Gate.sol", "./Exposed.sol").replace("new Gate", "new Exposed");
    let files = [("src/Gate.sol", GATE), ("src/test/Exposed.sol", subclass), ("src/test/Gate.t.sol", &test)];
    let stored = Stored(Project::files(&[&files[..], &[("foundry.toml", "")]].concat()));
    // Only the base is selected.
    let fuzz = "fuzz --workers=1 --seed=1 --executions=4000 --corpus=kept --contract=Gate";
    let (code, text) = stored.run(fuzz);
    assert_eq!(code, 1, "{text}");
    stored.write("src/test/Gate.t.sol", &test.replace("gate = ", "require(block.chainid == 0); gate = "));
    let (_, text) = stored.run(fuzz);
    assert!(text.contains(KEPT), "{text}");
}

#[test]
fn the_editor_keeps_a_finding_while_its_contract_cannot_be_deployed() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Meter.sol", METER)]);
    let file = project.path("src/Meter.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    let is_error = |it: &Value| it["severity"] == 1;
    while !client.diagnostics(&file).iter().any(is_error) {}

    client.save(&file, &METER.replace("coin = coin_;", "coin = coin_;\nrequire(block.chainid == 0);"));
    let kept = loop {
        let error = client.diagnostics(&file).into_iter().find(is_error).expect("the finding stays");
        if error["message"].as_str().unwrap().contains(KEPT) {
            break error;
        }
    };
    assert_eq!(kept["range"]["start"]["line"], 15);

    client.save(&file, &METER.replace("rate = rate_;", "require(rate_ < 5); rate = rate_;"));
    while client.diagnostics(&file).iter().any(is_error) {}
    client.shut_down();
}
