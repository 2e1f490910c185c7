//! The base revision is reconstructed as it was: for findings, storage layouts and behaviour.

use crate::client::project::Project;
use crate::support::assert_fuzzed;
use serde_json::Value;
use std::{collections::BTreeSet, fs, process::Command};

/// A project in a repository, whose first commit has these files.
pub(crate) struct Repository(pub(crate) Project);

impl Repository {
    pub(crate) fn of(files: &[(&str, &str)]) -> Self {
        let this = Self(Project::files(&[("foundry.toml", "")]));
        files.iter().for_each(|(name, text)| this.write(name, text));
        this.git("init --quiet --initial-branch main");
        this.commit("");
        this
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        self.0
            .write(name, &format!("{}{text}", if name.ends_with(".sol") { "pragma solidity ^0.8.20;\n" } else { "" }));
    }

    pub(crate) fn edit(&self, name: &str, old: &str, new: &str) {
        let text = fs::read_to_string(self.0.path(name)).unwrap();
        assert!(text.contains(old), "{old}");
        self.0.write(name, &text.replace(old, new));
    }

    pub(crate) fn git(&self, arguments: &str) {
        let identity = "-c user.name=somebody -c user.email=somebody@example.org -c commit.gpgsign=false";
        let mut git = Command::new("git");
        let done =
            git.args(identity.split(' ')).args(arguments.split(' ')).current_dir(self.0.root()).output().unwrap();
        assert!(done.status.success(), "{arguments}: {done:?}");
    }

    pub(crate) fn commit(&self, folder: &str) {
        self.git(&format!("-C ./{folder} add --all"));
        self.git(&format!("-C ./{folder} commit --quiet --message change"));
    }

    fn run(&self, arguments: &str) -> Value {
        self.run_for(arguments, 3_000)
    }

    pub(crate) fn run_for(&self, arguments: &str, executions: u32) -> Value {
        let mut command = crate::support::executable();
        command.args(arguments.split(' ')).args([
            "--workers=1",
            "--seed=1",
            &format!("--executions={executions}"),
            "--format=json",
        ]);
        // As in the hook of another work tree.
        let output = command.env("GIT_DIR", "elsewhere").current_dir(self.0.root()).output().unwrap();
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
    }

    /// The oracle of each error and warning, and its `known` reason or `new`.
    pub(crate) fn findings(&self, options: &str) -> Vec<String> {
        let report = self.run(format!("fuzz {options}").trim());
        assert_fuzzed(&report);
        let serious = report["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "information");
        serious
            .map(|it| format!("{} {}", it["oracle"].as_str().unwrap(), it["known"].as_str().unwrap_or("new")))
            .collect()
    }

    pub(crate) fn summaries(&self, options: &str) -> Vec<String> {
        let report = self.run(format!("diff {options}").trim());
        report["edits"].as_array().unwrap().iter().map(|edit| edit["summary"].as_str().unwrap().to_owned()).collect()
    }
}

const RATE: &str = "library Rate { function of_(uint8 a) internal pure returns (uint) { return a; } }";
const APP: &str = "import 'rate/Rate.sol';
    contract App { uint public last; function set(uint8 a) external { last = Rate.of_(a); assert(last <= 255); } }";
const DOUBLED: [&str; 2] = ["return a;", "return uint(a) * 2;"];

#[test]
fn a_failure_that_a_callee_causes_is_new() {
    let callee = RATE.replace("library", "contract").replace("internal", "external");
    let app = "import './Rate.sol'; contract App { Rate rate; constructor(Rate given) { rate = given; }
        function set(uint8 a) external view { assert(rate.of_(a) <= 255); } }";
    let repository = Repository::of(&[("src/Rate.sol", &callee), ("src/App.sol", app)]);
    repository.edit("src/Rate.sol", DOUBLED[0], DOUBLED[1]);
    assert_eq!(repository.findings("--new-since=HEAD"), ["assertion new"]);
}

#[test]
fn the_base_has_its_own_submodules_and_remappings() {
    let repository = Repository::of(&[("remappings.txt", "rate/=lib/rate/"), ("src/App.sol", APP)]);
    repository.write("lib/rate/Rate.sol", RATE);
    repository.git("-C lib/rate init --quiet");
    repository.commit("lib/rate");
    repository.commit("");
    let is_new = || {
        assert_eq!(repository.findings("--new-since=HEAD"), ["assertion new"]);
        assert!(repository.summaries("")[0].starts_with("behaviour changed"));
    };
    repository.write("lib/other/Rate.sol", &RATE.replace(DOUBLED[0], DOUBLED[1]));
    repository.write("remappings.txt", "rate/=lib/other/");
    is_new();
    repository.write("remappings.txt", "rate/=lib/rate/");
    repository.edit("lib/rate/Rate.sol", DOUBLED[0], DOUBLED[1]);
    is_new();
    repository.commit("lib/rate");
    is_new();
}

#[test]
fn a_move_and_the_commits_of_another_branch_make_nothing_new() {
    let source = "contract Fee { function add(uint8 a) external pure returns (uint) { assert(a != 200); return 3; } }";
    let repository = Repository::of(&[("src/Fee.sol", source)]);
    repository.git("branch topic");
    repository.edit("src/Fee.sol", "assert", "require");
    repository.commit("");
    repository.git("checkout --quiet topic");
    assert_eq!(repository.summaries("--base=main"), [""; 0]);
    repository.git("mv src/Fee.sol src/Toll.sol");
    assert_eq!(repository.findings("--new-since=main"), ["assertion unchanged"]);
}

const KILN: &str = "
    library Store {
        struct Data { address keeper; uint heat; }
        function data() internal pure returns (Data storage $) { bytes32 at = keccak256('kiln'); assembly { $.slot := at } }
    }
    contract Kiln {
        struct Shelf { uint64 width; uint64 depth; }
        bool ready;
        uint[9] private reserved;
        Shelf[] public shelves;
        Shelf public top;
        modifier initializer() { require(!ready); ready = true; _; }
        function initialize() external initializer { Store.data().keeper = msg.sender; top = Shelf(1, 2); }
        function keeper() external view returns (address) { return Store.data().keeper; }
    }";

#[test]
fn a_layout_is_reported_exactly_if_stored_bytes_move() {
    for (edits, is_reported) in [
        (&[["{ address keeper;", "{ uint glaze; address keeper;"]][..], true),
        (&[["'kiln'", "'oven'"]], true),
        (&[["bool ready;", "uint fee; bool ready;"], ["contract Kiln", "contract Oven"]], true),
        (
            &[
                ["uint64 width; uint64 depth;", "uint64 depth; uint64 width;"],
                ["Shelf public top", "/// @custom:oz-retyped-from Kiln.Shelf\nShelf public top"],
                ["Shelf[] public", "/// @custom:oz-retyped-from Kiln.Shelf[]\nShelf[] public"],
            ],
            true,
        ),
        (&[["uint heat;", "uint heat; uint glaze;"]], false),
        (&[["uint[9] private", "uint fee; uint[8] private"]], false),
        (&[["uint64 depth;", "uint64 depth; uint64 height;"], ["(1, 2)", "(1, 2, 3)"]], false),
        (&[["uint heat;", "\n/// @custom:oz-renamed-from heat\nuint degrees;"]], false),
    ] {
        let repository = Repository::of(&[("src/Kiln.sol", KILN)]);
        edits.iter().for_each(|[old, new]| repository.edit("src/Kiln.sol", old, new));
        repository.git("mv src/Kiln.sol src/Moved.sol");
        assert_eq!(repository.findings("").contains(&"layout-change new".to_owned()), is_reported, "{edits:?}");
    }
}

#[test]
fn facets_are_compared_with_their_base_and_with_each_other() {
    let diamond = "
        contract Hub {
            address immutable stock = address(new Stock());
            address immutable rent = address(new Rent());
            fallback() external {
                (bool ok,) = (msg.sig == Stock.add.selector ? stock : rent).delegatecall(msg.data);
                require(ok);
            }
        }
        contract Stock { uint public pots; uint public lids; function add(uint8 n) external { pots += n; lids += n; } }
        contract Rent { function set(uint8 n) external {} }";
    let repository = Repository::of(&[("src/Hub.sol", diamond)]);
    let layouts = || Vec::from_iter(repository.findings("").into_iter().filter(|it| it.starts_with("layout")));
    assert_eq!(layouts(), [""; 0]);
    repository.edit("src/Hub.sol", "uint public pots; uint public lids;", "uint public lids; uint public pots;");
    assert!(layouts().contains(&"layout-change new".to_owned()));
    repository.edit(
        "src/Hub.sol",
        "function set(uint8 n) external {}",
        "uint price; function set(uint8 n) external { price = n; }",
    );
    repository.commit("");
    assert_eq!(layouts(), ["layout-collision new"; 2]);
}

#[test]
fn a_facet_is_compared_without_its_diamond() {
    let facet = "contract Heat {
        struct Data { address keeper; uint heat; }
        function data() internal pure returns (Data storage $) { bytes32 at = keccak256('kiln'); assembly { $.slot := at } }
        function keeper() external view returns (address) { return data().keeper; }
        function keep() external { data().keeper = msg.sender; } }";
    let repository = Repository::of(&[("src/Heat.sol", facet)]);
    repository.edit("src/Heat.sol", "{ address keeper;", "{ uint glaze; address keeper;");
    assert!(repository.findings("src/Heat.sol").contains(&"layout-change new".to_owned()));
}

#[test]
fn an_initializer_beside_a_proxy_is_enough_for_a_warning() {
    let proxy = "contract Front { address immutable to; constructor(address given) { to = given; }
        fallback() external { (bool ok,) = to.delegatecall(msg.data); require(ok); } }";
    let contracts = "contract Plain { uint public a; uint public b; }
        contract Kiln { uint public a; uint public b;
            bytes32 constant GUARD = keccak256('guard');
            function initialize() external { require(a == 0); a = 1; b = 2; }
            function guard(uint to) external { bytes32 at = GUARD; assembly { sstore(at, to) } } }";
    let layouts = |proxy: &str, [old, new]: [&str; 2]| {
        let repository = Repository::of(&[("src/Front.sol", proxy), ("src/Kiln.sol", contracts)]);
        repository.edit("src/Kiln.sol", old, new);
        let report = repository.run("fuzz");
        assert_fuzzed(&report);
        let layouts = report["findings"].as_array().unwrap().iter().filter(|it| it["oracle"] == "layout-change");
        BTreeSet::from_iter(layouts.map(|it| format!("{} {}", it["contract"], it["severity"]).replace('"', "")))
    };
    let swapped = ["uint public a; uint public b;", "uint public b; uint public a;"];
    assert_eq!(layouts(proxy, swapped), ["Kiln warning".to_owned()].into());
    assert_eq!(layouts(proxy, ["'guard'", "'keeper'"]), ["Kiln warning".to_owned()].into());
    assert_eq!(layouts("", swapped), [].into());
}

#[test]
fn a_diff_reports_conditions_that_never_flipped() {
    let source = "contract Relay { uint public credit;
        function pay(uint8 n) external { require(gasleft() > 5000); credit += n; }
        function open(uint code) external {
            require(sha256(abi.encode(code)) != bytes32(uint(7)));
            credit = code;
        } }";
    let repository = Repository::of(&[("src/Relay.sol", source)]);
    repository.edit("src/Relay.sol", "+= n", "+= uint(n) * 2");
    repository.edit("src/Relay.sol", "require(sha256(abi.encode(code)) != bytes32(uint(7)));", "");
    let summaries = repository.summaries("");
    assert!(summaries[0].starts_with("behaviour changed: `pay` now leaves"), "{summaries:?}");
    assert!(summaries[1].ends_with("the condition on line 5 of the base always had the same outcome"), "{summaries:?}");
}

#[test]
fn a_library_is_compared_through_its_wrapper() {
    let repository = Repository::of(&[("src/Rate.sol", RATE)]);
    repository.edit("src/Rate.sol", DOUBLED[0], DOUBLED[1]);
    assert!(repository.summaries("")[0].starts_with("behaviour changed"));
}

#[test]
fn an_edited_library_is_compared_beyond_what_its_callers_pass() {
    let repository = Repository::of(&[
        ("src/Rate.sol", RATE),
        ("src/App.sol", &APP.replace("rate/", "./").replace("(a)", "(a / 2)")),
    ]);
    repository.edit("src/Rate.sol", "return a; }", "return a > 200 ? 200 : a; } function added() internal {}");
    for path in ["", "src/Rate.sol"] {
        let summaries = repository.summaries(path);
        assert!(summaries[0].starts_with("behaviour changed: `exposed_of_` now returns `200`"), "{summaries:?}");
    }
}
