//! Incremental builds: what a save waits for, and that linked tests behave like recompiled ones.

use crate::support::{campaign::fuzz_build, running::Running, sandbox::Sandbox};
use bellwether_finding::Finding;
use bellwether_source::compile::{Build, Compiler, CompilerEvent, IncrementalCompiler};
use std::{
    sync::{Arc, mpsc},
    time::Duration,
};

const PROJECT: &str = "
//- foundry.toml
[profile.default]
//- src/Math.sol
library Math { function one() internal pure returns (uint) { return 1; } }
//- src/Fees.sol
library Fees { function fee() public pure returns (uint) { return 2; } }
//- src/Vault.sol
import './Fees.sol';
contract Vault {
    uint immutable cap;
    constructor(uint cap_) { cap = cap_; }
    function get() external view returns (uint) { return cap + Fees.fee(); }
}
//- script/Deploy.s.sol
import '../src/Vault.sol';
contract Deploy { function run() external returns (Vault) { return new Vault{salt: 0}(5); } }
//- test/Handler.sol
import {Vault as V} from '../src/Vault.sol';
contract Handler { bool public IS_TEST; V public vault = new V(5); }
//- test/Deploys.t.sol
import '../script/Deploy.s.sol';
import './Handler.sol';
contract DeploysTest {
    Vault vault;
    function setUp() public { vault = new Vault(5); }
    function test_direct() public view { require(vault.get() == 7); }
    function test_script() public { require(new Deploy().run().get() == 7); }
    function test_handler() public { require(new Handler().vault().get() == 7); }
}
";

struct Editor {
    sandbox: Sandbox,
    compiler: IncrementalCompiler,
    events: mpsc::Receiver<CompilerEvent>,
}

impl Editor {
    fn open(tree: &str) -> Self {
        let (sandbox, (send, events)) = (Sandbox::new(tree), mpsc::channel());
        let compiler = Compiler::sharing(
            &crate::support::compilers::toolchain(),
            &sandbox.cache(),
            &sandbox.root(),
            &sandbox.root(),
            true,
        );
        let compiler = IncrementalCompiler::new(compiler, move |event| drop(send.send(event))).unwrap();
        Self { sandbox, compiler, events }
    }

    fn build(&mut self) -> Arc<Build> {
        Arc::new(self.compiler.build(&self.sandbox.project(), &|| false))
    }

    fn wait(&self) {
        while self.events.recv_timeout(Duration::from_secs(240)).unwrap() != CompilerEvent::Ready {}
    }

    fn complete(&mut self) -> Arc<Build> {
        loop {
            let build = self.build();
            if self.compiler.in_background().is_none() {
                return build;
            }
            self.wait();
        }
    }

    fn save(&mut self, file: &str, old: &str, new: &str) -> Arc<Build> {
        let text = std::fs::read_to_string(self.sandbox.root().join(file)).unwrap();
        assert!(text.contains(old), "{old}");
        self.sandbox.write(file, &text.replacen(old, new, 1));
        self.build()
    }

    fn findings(&self, build: &Arc<Build>) -> Vec<Arc<Finding>> {
        fuzz_build(build, &self.sandbox.project().config, 1, 2_000).findings
    }

    fn failing_lines(&self, build: &Arc<Build>) -> Vec<u32> {
        self.findings(build).iter().map(|finding| finding.lines.line).collect()
    }
}

fn later(build: &Build) -> Vec<&str> {
    build.later.iter().map(String::as_str).collect()
}

#[test]
fn tests_run_the_edited_body_without_being_recompiled() {
    let mut editor = Editor::open(PROJECT);
    assert_eq!(later(&editor.build()), ["test/Deploys.t.sol", "test/Handler.sol"]);
    assert_eq!(editor.compiler.in_background(), Some("test/Deploys.t.sol and 1 other file"));
    // A save does not invalidate the background compile.
    editor.save("src/Vault.sol", "cap + ", "cap * 1 + ");
    editor.wait();
    let same = editor.build();
    assert_eq!((later(&same), editor.failing_lines(&same)), (vec![], vec![]));

    let linked = editor.save("src/Vault.sol", "cap * 1", "cap * 1000");
    assert_eq!((later(&linked), editor.failing_lines(&linked)), (vec![], vec![6, 7, 8]));
    let recompiled = editor.sandbox.build();
    assert_eq!(editor.failing_lines(&recompiled), [6, 7, 8]);
}

#[test]
fn a_drafted_test_joins_a_build_after_its_save() {
    let mut editor = Editor::open(PROJECT);
    editor.complete();
    let (file, project) = ("test/Deploys.t.sol", editor.sandbox.project());
    let path = project.root.join(file);
    let typed = std::fs::read_to_string(&path).unwrap().replacen("== 7", "== 8", 1);
    editor.compiler.draft(&project, &[(path, Arc::from(typed))].into());
    editor.save(file, "== 7", "== 8");
    let drafted = editor.complete();
    assert_eq!((later(&drafted), editor.failing_lines(&drafted)), (vec![], vec![6]));
    assert_eq!(later(&editor.save(file, "== 8", "== 9")), [file]);
}

#[test]
fn a_comment_changes_no_byte_of_contracts_or_linked_tests() {
    let mut editor = Editor::open(PROJECT);
    let before = editor.complete();
    let after = editor.save("src/Vault.sol", "contract Vault", "/// Holds funds.\ncontract Vault");
    let code = |build: &Build| Vec::from_iter(build.contracts.iter().map(|it| it.creation.code.clone()));
    assert_eq!((later(&after), code(&after)), (vec![], code(&before)));
}

#[test]
fn linking_leaves_pasted_bytecode_alone() {
    let mut editor = Editor::open(
        "//- foundry.toml\n[profile.default]\n//- src/A.sol
        contract A { function get() external pure returns (uint) { return 1; } }",
    );
    let pasted = editor.complete().contracts[0].creation.code.clone();
    let test = format!(
        "import '../src/A.sol';
        contract ATest {{
            function test_current() public {{ require(new A().get() == 1); }}
            function test_pasted() public {{
                bytes memory code = hex'{}';
                A old;
                assembly {{ old := create(0, add(code, 32), mload(code)) }}
                require(old.get() == 1);
            }}
        }}",
        alloy_primitives::hex::encode(pasted)
    );
    editor.sandbox.write("test/A.t.sol", &test);
    editor.complete();
    editor.save("src/A.sol", "return 1", "return 2");
    let build = editor.complete();
    assert_eq!(editor.failing_lines(&build), [3]);
}

#[test]
fn only_tests_that_inline_the_edit_are_recompiled() {
    let mut editor = Editor::open(&format!(
        "{PROJECT}//- test/Inherits.t.sol
        import {{Vault as Base}} from '../src/Vault.sol';
        contract InheritsTest is Base(1) {{ function test_it() public {{}} }}
        //- test/Hashes.t.sol
        import '../src/Vault.sol';
        contract HashesTest {{ function test_it() public pure {{ keccak256(type(Vault).creationCode); }} }}
        //- test/Math.t.sol
        import '../src/Math.sol';
        contract MathTest {{ function test_it() public pure {{ require(Math.one() == 1); }} }}"
    ));
    editor.complete();
    assert_eq!(
        later(&editor.save("src/Vault.sol", "cap + ", "cap * 1 + ")),
        ["test/Hashes.t.sol", "test/Inherits.t.sol"]
    );
    editor.complete();
    // Each save cancels the compile of the one before.
    for (old, new) in [("n 1", "n 2"), ("n 2", "n 3"), ("n 3", "n 4")] {
        assert_eq!(later(&editor.save("src/Math.sol", old, new)), ["test/Math.t.sol"]);
    }
    let build = editor.complete();
    assert_eq!(editor.failing_lines(&build), [2]);
}

#[test]
fn contracts_with_the_same_code_are_not_confused() {
    let twin = |name| {
        format!("//- src/{name}.sol\ncontract {name} {{ function f() external pure returns (uint) {{ return 1; }} }}\n")
    };
    let test = "//- foundry.toml\n//- test/T.t.sol
        import '../src/A.sol'; import '../src/B.sol'; contract T {
        function test_a() public { require(new A().f() == 1); }
        function test_b() public { require(new B().f() == 1); } }";
    for (file, line) in [("src/A.sol", 2), ("src/B.sol", 3)] {
        let mut editor = Editor::open(&(twin("A") + &twin("B") + test));
        editor.complete();
        editor.save(file, "return 1", "return 2");
        let build = editor.complete();
        assert_eq!(editor.failing_lines(&build), [line]);
    }
}

#[test]
fn findings_of_tests_that_no_longer_compile_are_kept_as_outdated() {
    let mut editor = Editor::open(&PROJECT.replace("cap + ", "cap + 1 + "));
    let (running, config) = (Running::start(1), editor.sandbox.project().config);
    running.campaign.rebase(&editor.complete(), &config, 1);
    running.wait_until_idle(1);
    let outdated = |build: Arc<Build>, generation| {
        running.campaign.rebase(&build, &config, generation);
        running.campaign.findings().iter().map(|finding| finding.is_outdated(&build)).collect::<Vec<_>>()
    };
    assert_eq!(outdated(editor.save("src/Vault.sol", "uint cap_", "uint cap_, bool"), 2), [true; 3]);
    let broken = editor.complete();
    assert!(broken.left_out.iter().any(|it| it.message.contains("Wrong argument count")), "{:?}", broken.left_out);
    assert_eq!(outdated(broken, 3), [true; 3]);
    assert_eq!(outdated(editor.save("src/Vault.sol", "uint cap_, bool", "uint cap_"), 4), [false; 3]);
}

#[test]
fn a_via_ir_build_confirms_the_findings_of_the_fast_build() {
    // Without via-IR, `y` is initialised before the constructor of the base runs.
    let mut editor = Editor::open(
        "//- foundry.toml\n[profile.default]\nvia_ir = true\n//- src/B.sol
        abstract contract A { uint x; constructor() { x = 42; } }
        contract B is A { uint y = x; function check() external view { assert(y == 42); } }
        //- test/B.t.sol
        contract BTest { function test_it() public pure { revert(); } }",
    );
    let awaited = |editor: &Editor, build| -> Vec<Vec<String>> {
        editor.findings(&build).iter().map(|it| Vec::from_iter(it.awaits_via_ir(&editor.sandbox.project()))).collect()
    };
    let fast = editor.build();
    assert_eq!(awaited(&editor, fast), [["src/B.sol"]]);
    let own = editor.complete();
    assert_eq!(awaited(&editor, own), [["test/B.t.sol"]]);
    editor.compiler.confirm(["test/B.t.sol".to_owned()].into());
    let confirmed = editor.complete();
    assert_eq!(awaited(&editor, confirmed), [[""; 0]]);
}

#[test]
fn only_a_failure_that_may_depend_on_the_fast_build_is_pending() {
    let mut editor = Editor::open(
        "//- foundry.toml\n[profile.default]\nvia_ir = true\n//- src/A.sol
        contract A {
            function plain(uint8 n) external pure { assert(n != 7); }
            function raw(uint8 n) external pure { assembly { n := add(n, 1) } assert(n != 7); }
        }",
    );
    let pending =
        |editor: &Editor, build| Vec::from_iter(editor.findings(&build).iter().map(|it| it.pending().is_some()));
    let fast = editor.build();
    assert_eq!(pending(&editor, fast), [false, true]);
    let own = editor.complete();
    assert_eq!(pending(&editor, own), [false, false]);
}

#[test]
fn a_pass_on_the_fast_build_does_not_clear_a_via_ir_finding() {
    let mut editor = Editor::open(
        "//- foundry.toml\n[profile.default]\nvia_ir = true\n//- src/B.sol
        abstract contract A { uint x; constructor() { x = 42; } }
        contract B is A { uint y = x; function check() external view { assert(y == 0); } }",
    );
    let (running, config) = (Running::start(1), editor.sandbox.project().config);
    let found_and_kept = |build: Arc<Build>, generation| {
        running.campaign.rebase(&build, &config, generation);
        running.wait_until_idle(generation);
        (running.campaign.findings().len(), running.campaign.unreplayed().len())
    };
    assert_eq!(found_and_kept(editor.complete(), 1), (1, 0));
    assert_eq!(found_and_kept(editor.save("src/B.sol", "42", "43"), 2), (0, 1));
    assert_eq!(found_and_kept(editor.complete(), 3), (1, 0));
}

#[test]
fn a_linked_test_that_measures_gas_is_recompiled_to_confirm_its_failure() {
    let mut editor = Editor::open(
        "//- foundry.toml\n//- src/A.sol\ncontract A { function f() external pure returns (uint) { return 111; } }
        //- test/A.t.sol
        import '../src/A.sol'; contract ATest { function test_gas() public { new A(); require(gasleft() == 0); } }",
    );
    editor.complete();
    let linked = editor.save("src/A.sol", "111", "222");
    let finding = editor.findings(&linked)[0].clone();
    assert!(finding.pending().is_some() && !finding.is_serious());
    editor.compiler.confirm(finding.awaits_via_ir(&editor.sandbox.project()));
    let own = editor.complete();
    assert!(editor.findings(&own)[0].is_serious());
}

#[test]
fn a_test_that_only_inherits_an_unused_gas_meter_stays_linked() {
    let mut editor = Editor::open(
        "//- foundry.toml\n//- src/A.sol\ncontract A { function f() external pure returns (uint) { return 111; } }
        //- test/A.t.sol
        import '../src/A.sol'; contract Base { modifier metered() { uint before = gasleft(); _; } }
        contract ATest is Base { function test_code() public { require(address(new A()).code.length == 1); } }",
    );
    editor.complete();
    let linked = editor.save("src/A.sol", "111", "222");
    assert!(linked.later.is_empty() && editor.findings(&linked)[0].is_serious());
}

#[test]
fn a_file_that_needs_via_ir_gets_it_at_once() {
    let mut editor = Editor::open(
        "//- foundry.toml\n[profile.default]\nvia_ir = true\n//- src/A.sol
        contract A { struct S { uint a; } S[] all; function set(S[] memory given) external { all = given; } }",
    );
    let build = editor.build();
    assert!(!build.has_errors() && build.contracts[0].is_through_ir());
    assert_eq!(editor.compiler.in_background(), None);
}

#[test]
fn a_small_file_with_large_dependencies_does_not_delay_the_open_file() {
    let dependency = format!("//- lib/Big.sol\n// {}\ncontract Big {{}}\n", "long ".repeat(70_000));
    let small = "//- src/Small.sol\nimport '../lib/Big.sol';\ncontract Small is Big {}\n";
    let mut editor = Editor::open(&format!("{PROJECT}{dependency}{small}"));
    editor.compiler.focus(Some(editor.sandbox.project().root.join("src/Vault.sol")));
    let later = editor.build().later.clone();
    assert!(later.contains("src/Small.sol") && !later.contains("src/Vault.sol"), "{later:?}");
    assert!(editor.complete().failed.is_empty());
}

#[test]
fn a_large_project_compiles_the_open_file_and_its_imports_first() {
    let padding = format!("// {}\n", "long ".repeat(30_000));
    let mut editor = Editor::open(&format!("{PROJECT}//- src/Large.sol\n{padding}contract Large {{}}\n"));
    editor.compiler.focus(Some(editor.sandbox.project().root.join("src/Vault.sol")));
    let first = editor.build();
    let has = |build: &Build, name: &str| build.contracts.iter().any(|contract| contract.name == name);
    assert!(has(&first, "Vault") && has(&first, "Fees") && !has(&first, "Large") && !first.has_errors());
    assert!(first.later.contains("src/Large.sol") && first.later == first.failed, "{:?}", first.failed);

    let complete = editor.complete();
    assert!(
        ["Large", "MathWrapper", "DeploysTest"].iter().all(|name| has(&complete, name)) && complete.failed.is_empty()
    );
    editor.sandbox.write("src/Large.sol", &format!("{padding}contract Renamed {{}}"));
    assert!(has(&editor.build(), "Renamed"), "a save waits for a file that was compiled before");
}
