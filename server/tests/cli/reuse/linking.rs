//! An edit recompiles only the files that use what it changed.

use super::workspace::{Editor, Workspace};
use std::sync::Arc;

const GATE: &str = "src/Gate.sol";
const FILES: [(&str, &str); 3] = [
    ("foundry.toml", ""),
    (
        GATE,
        "interface IBase { function ping() external; }
        interface IHook is IBase {}
        error Closed();
        contract Gate {
            uint constant SIZE = 2;
            struct Inner { uint[SIZE] values; }
            struct Outer { Inner inner; }
            address private keeper = msg.sender;
            uint public total;
            modifier onlyKeeper() { require(msg.sender == keeper); _; }
            function add(uint32 n) external onlyKeeper { total += n; }
            function get() external pure returns (Outer memory all) {}
        }",
    ),
    (
        "test/Adds.t.sol",
        "import '../src/Gate.sol';
        contract Adds { function test_it() public { Gate g = new Gate(); g.add(3); require(g.total() == 3); } }",
    ),
];

#[test]
fn a_test_is_recompiled_exactly_when_a_declaration_that_it_uses_changes() {
    let workspace = Workspace::new(&FILES);
    for (name, imported, rest) in [
        ("Gets", "Gate, Closed", "{ function test_it() public { new Gate().get(); } }"),
        ("Hook", "IHook as H", "is H { function ping() external {} function test_it() public {} }"),
        ("Id", "IBase", "{ function test_it() public pure { require(type(IBase).interfaceId != 0); } }"),
    ] {
        let text = format!("import {{{imported}}} from '../src/Gate.sol'; contract {name} {rest}");
        workspace.write(&format!("test/{name}.t.sol"), &text);
    }
    let mut editor = Editor::open(&workspace);
    assert!(editor.complete(&workspace).failed.is_empty());
    let added = "uint private count = 1; event Added(); function extra() external {} modifier";
    for (old, new, tests) in [
        ("external onlyKeeper", "external", &[][..]),
        // Whoever inherits from a file, or reads an interface id, depends on all of its declarations.
        ("modifier", added, &["Hook", "Id"]),
        ("uint32", "uint64", &["Adds", "Hook", "Id"]),
        ("SIZE = 2", "SIZE = 3", &["Gets", "Hook", "Id"]),
        ("Closed", "Shut", &["Gets", "Hook", "Id"]),
        ("modifier", "constructor(uint) {} modifier", &["Adds", "Gets", "Hook", "Id"]),
    ] {
        workspace.write(GATE, &FILES[1].1.replacen(old, new, 1));
        let build = editor.build(&workspace);
        assert!(!build.has_errors(), "{new}");
        assert_eq!(build.later, tests.iter().map(|name| format!("test/{name}.t.sol")).collect(), "{new}");
    }
}

#[test]
fn a_draft_in_progress_survives_other_builds_and_serves_the_save() {
    let workspace = Workspace::new(&FILES);
    let mut editor = Editor::open(&workspace);
    editor.complete(&workspace);
    workspace.compiled();
    let typed = FILES[1].1.replace("+=", "=");
    for _ in 0..2 {
        editor.0.draft(&workspace.project(), &[(workspace.path(GATE), Arc::from(&*typed))].into());
        editor.build(&workspace);
    }
    workspace.write(GATE, &typed);
    assert!(editor.build(&workspace).failed.is_empty());
    assert_eq!(workspace.compiled(), [GATE]);
}

#[test]
fn diff_compiles_neither_the_tests_nor_the_baseline_again() {
    let workspace = Workspace::new(&FILES);
    workspace.write("bellwether.toml", &format!("cache = '{}'", workspace.0.path("cache").display()));
    Editor::open(&workspace).complete(&workspace);
    workspace.compiled();
    for (old, new) in [("total +=", "total ="), ("total =", "total ^=")] {
        workspace.edit(GATE, old, new);
        let mut command = crate::support::executable();
        command.args(["diff", "--trust", "--executions=2000", "--workers=1", "--seed=1", "--solc"]);
        let output = command.arg(workspace.0.path("solc")).current_dir(workspace.path("")).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("`add` now leaves `total"), "{output:?}");
        assert_eq!(workspace.compiled(), [GATE]);
    }
}

#[test]
fn an_updated_code_hash_recompiles_the_contract_that_it_may_stand_for() {
    let workspace = Workspace::new(&[
        ("foundry.toml", ""),
        ("src/IFactory.sol", "interface IFactory {}"),
        ("src/Pair.sol", "import './IFactory.sol'; contract Pair {}"),
        ("src/Factory.sol", "import './Pair.sol'; contract Factory { Pair pair = new Pair{salt: 0}(); }"),
        ("src/Hash.sol", &format!("bytes32 constant PAIR = 0x{:064};", 1)),
    ]);
    let mut editor = Editor::open(&workspace);
    editor.build(&workspace);
    workspace.compiled();
    workspace.edit("src/IFactory.sol", "{}", "{ function fee() external; }");
    workspace.edit("src/Hash.sol", "01;", "02;");
    editor.build(&workspace);
    assert_eq!(workspace.compiled(), ["src/Factory.sol", "src/Hash.sol", "src/IFactory.sol", "src/Pair.sol"]);
}

#[test]
fn a_build_does_not_take_over_the_last_files_of_the_background() {
    let large = format!("// {}\ncontract Large {{}}", "long ".repeat(30_000));
    let workspace = Workspace::new(&[FILES[0], ("src/Large.sol", &large), ("src/Small.sol", "contract Small {}")]);
    let mut editor = Editor::open(&workspace);
    assert_eq!(editor.build(&workspace).later.len(), 2);
    std::fs::remove_file(workspace.path("src/Large.sol")).unwrap();
    workspace.edit("src/Small.sol", "{}", "{ uint n; }");
    assert_eq!(Vec::from_iter(editor.build(&workspace).later), ["src/Small.sol"]);
    assert!(editor.complete(&workspace).failed.is_empty());
}
