//! The way Bellwether compiles a project never becomes the project's failure.

use crate::client::{Client, project::Project};
use serde_json::{Value, json};

const VIA_IR: (&str, &str) = ("foundry.toml", "[profile.default]\nvia_ir = true\n");
const VM: &str = "interface Vm { function deployCode(string calldata) external returns (address);
    function getCode(string calldata) external returns (bytes memory);
    function getDeployedCode(string calldata) external returns (bytes memory); }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";

/// The exit code and the text report.
fn fuzz(project: &Project, arguments: &[&str]) -> (Option<i32>, String) {
    let mut command = crate::support::executable();
    let output =
        command.args(["fuzz", "--workers=1", "--seed=1"]).args(arguments).current_dir(project.root()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Waits until the tests have these results. No status before may count more failures.
fn settle(client: &mut Client, passed: u64, failed: u64) {
    let has_settled = |status: &Value| {
        assert!(status["tests"]["failed"].as_u64() <= Some(failed), "{status}");
        status["tests"]["passed"] == passed && status["tests"]["failed"] == failed
    };
    client.status_with(has_settled, "the tests' verdicts");
}

#[test]
fn a_failure_that_via_ir_does_not_have_is_never_shown() {
    // Only via-IR clears the upper bits of `narrow`, and runs the constructor of `A` before `y` is set.
    let project = Project::files(&[
        VIA_IR,
        (
            "test/A.t.sol",
            "function widen(uint8 n) pure returns (uint wide) { uint8 narrow = ~n; assembly { wide := narrow } }
        abstract contract A { uint x; constructor() { x = 42; } }
        contract OrderTest is A { uint y = x; function test_order() public view { require(y == 42); } }
        contract BitsTest {
            function test_bits() public pure { require(widen(1) == 254); }
            function test_wrong() public pure { require(widen(1) == 3); }
        }",
        ),
        (
            "test/B.t.sol",
            "contract SetUpTest {
            function setUp() public pure { uint a = 1; require(++a + a == 4); }
            function test_it() public {}
        }",
        ),
    ]);
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&project.path("test/A.t.sol"));
    settle(&mut client, 3, 1);
    client.shut_down_while_fuzzing();

    let (code, text) = fuzz(&project, &["--seconds=2"]);
    assert!(code == Some(1) && text.contains("3 passed, 1 failed") && !text.contains("fails: test_bits"), "{text}");
}

#[test]
fn an_import_cycle_compiles_however_its_files_are_requested() {
    let project = Project::files(&[
        VIA_IR,
        (
            "src/Branch.sol",
            "import {IBranch} from './z/IBranch.sol';
            contract Branch is IBranch { Branch public parent; function f(uint8 n) external pure { assert(n != 7); } }",
        ),
        (
            "src/z/IBranch.sol",
            "import {Branch} from '../Branch.sol'; interface IBranch { function parent() external returns (Branch); }",
        ),
    ]);
    (1..8).for_each(|n| project.write(&format!("src/Leaf{n}.sol"), &format!("interface Leaf{n} {{}}")));
    let check = || {
        let (code, text) = fuzz(&project, &["--executions=500"]);
        assert!(code == Some(1) && text.contains("f(7)") && !text.contains("precede"), "{text}");
    };
    check();
    // forge enters the cycle from the script, which is not in our graph.
    project.write("script/Deploy.s.sol", "import '../src/Branch.sol';");
    project.write("src/Apex.sol", "import './z/IBranch.sol';");
    check();
}

#[test]
fn an_artifact_is_compiled_when_a_cheatcode_asks_for_it() {
    let project = Project::files(&[
        ("foundry.toml", ""),
        (
            "lib/kit/src/Kit.sol",
            &format!(
                "import './Relay.sol'; import './Parts.sol'; {VM}
            function relay() returns (address) {{ return vm.deployCode('Relay.sol:Relay'); }}"
            ),
        ),
        ("lib/kit/src/Relay.sol", "contract Relay { uint public hops = 2; }"),
        ("lib/kit/src/Parts.sol", "contract Gear { uint public teeth = 9; }"),
        ("script/Tool.sol", "contract Tool {}"),
        ("script/Broken.sol", "contract Broken { uint n = ''; }"),
        (
            "test/A.t.sol",
            "import 'kit/Kit.sol'; contract ATest {
            function test_literal() public { require(Relay(relay()).hops() == 2); }
            function test_built() public {
                string[4] memory heads = ['Ge', 'Parts.s', 'lib/kit/src/Parts.s', 'out/Parts.s'];
                string[4] memory tails = ['ar', 'ol', 'ol:Gear', 'ol/Gear.json'];
                for (uint i; i < 4; i++) require(Gear(vm.deployCode(string.concat(heads[i], tails[i]))).teeth() == 9);
            }
            function test_script() public { require(vm.getDeployedCode('Tool').length > 0); }
            function test_unknown() public { vm.getCode('Nothing'); }
            function test_broken() public { vm.getCode('Broken'); }
            function test_vyper() public { vm.getCode('Pool.vy'); }
        }",
        ),
    ]);
    let (_, text) = fuzz(&project, &["--executions=100"]);
    for part in ["3 passed, 1 failed", "fails: test_unknown()", "script/Broken.sol does not compile", "only Solidity"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_test_runs_again_when_its_artifact_changes() {
    let (source, test) = (
        "contract Box { uint public size = 4; }",
        "interface Sized { function size() external returns (uint); }
        contract ATest { function test_it() public { require(Sized(vm.deployCode('Box')).size() == 4); } }",
    );
    let project =
        Project::files(&[("foundry.toml", ""), ("src/Box.sol", source), ("test/A.t.sol", &format!("{VM} {test}"))]);
    let (path, edited) = (project.path("src/Box.sol"), source.replace('4', "5"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&path);
    settle(&mut client, 1, 0);
    client.change(&path, json!([{ "text": edited }]));
    client.save(&path, &edited);
    settle(&mut client, 0, 1);
    client.shut_down_while_fuzzing();
}

#[test]
fn every_hardhat_config_is_read_and_marks_a_root_in_the_editors() {
    let editors = [
        include_str!("../../../../editors/helix/languages.toml"),
        include_str!("../../../../editors/nvim/lsp/bellwether.lua"),
    ];
    for name in bellwether_source::project::Project::HARDHAT_CONFIGS {
        assert!(editors.iter().all(|text| text.contains(name)), "{name}");
    }
    for (extension, export) in [
        ("js", "module.exports ="),
        ("cjs", "module.exports ="),
        ("mjs", "export default"),
        ("ts", "export default"),
        ("cts", "export default"),
        ("cts", "export ="),
        ("mts", "export default"),
    ] {
        let config = format!("{export} {{ paths: {{ sources: './code' }} }};");
        let project = Project::files(&[
            (&format!("hardhat.config.{extension}"), &config),
            ("code/A.sol", ""),
            ("drafts/B.sol", ""),
        ]);
        let opened = bellwether_source::project::Project::open(&project.path("code/A.sol"), None).unwrap();
        assert_eq!(
            Vec::from_iter(opened.files().iter().map(|it| opened.relative(it))),
            ["code/A.sol"],
            "{extension}: {export}"
        );
    }
}
