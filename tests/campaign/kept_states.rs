//! An editor's campaign keeps its states across a save, and searches a new check first.

use crate::support::{
    running::{Running, until_quiet},
    sandbox::Sandbox,
};
use alloy_primitives::{U256, keccak256};
use bellwether_finding::Finding;
use bellwether_fuzzer::{Options, verdict::summary};
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::project::Config;
use rand::{SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, mpsc},
    thread,
};

/// A campaign on one file, which waits for the end of the search after each save.
struct Editor {
    running: Running,
    sandbox: Sandbox,
    generation: u64,
}

impl Editor {
    fn open(source: &str) -> Self {
        let mut editor = Self::start(Options { quiet_after: 1_500, contracts: vec!["A".to_owned()], ..until_quiet(1) });
        editor.save(source);
        editor
    }

    fn start(options: Options) -> Self {
        let Running { campaign, events } = Running::start_with(options);
        let running = Running { campaign: campaign.keeping_states(), events };
        let editor = Self { running, sandbox: Sandbox::new("//- A.sol\n"), generation: 0 };
        editor.running.campaign.keep_plans_in(&editor.sandbox.cache());
        editor
    }

    fn save(&mut self, source: &str) {
        self.rebase(source);
        self.running.wait_until_idle(self.generation);
    }

    fn write(&mut self, source: &str) {
        self.sandbox.write("A.sol", &format!("pragma solidity ^0.8.20;\n{source}"));
        self.generation += 1;
    }

    fn rebase(&mut self, source: &str) {
        self.write(source);
        self.running.rebase(&mut self.sandbox, self.generation);
    }

    /// Saves an edit, and lets the planner's threads wait for a finding. They then go on, or are interrupted.
    fn finding_before_planning(&mut self, source: &str, is_interrupted: bool) -> Arc<Finding> {
        self.write(source);
        let generation = self.generation;
        let build = self.sandbox.build();
        let campaign = &self.running.campaign;
        let (has_found, gate) = mpsc::channel::<()>();
        let gate = Mutex::new(gate);
        thread::scope(|scope| {
            let rebase = scope.spawn(move || {
                let own = thread::current().id();
                let stop =
                    move || thread::current().id() != own && gate.lock().unwrap().recv().is_err() && is_interrupted;
                campaign.rebase_until(&build, &Config::default(), generation, Arc::new(stop))
            });
            let finding = self.running.found();
            drop(has_found);
            assert_eq!(rebase.join().unwrap(), !is_interrupted);
            finding
        })
    }

    fn needs_restart(&self) -> bool {
        self.running.campaign.replan(Arc::new(|| true))
    }

    /// The verdict on each function, in source order.
    fn verdicts(&self) -> Vec<String> {
        let campaign = &self.running.campaign;
        let contract = campaign.survey().contracts.remove(0);
        let mut verdicts = Vec::new();
        for function in &contract.functions {
            let findings = campaign.findings();
            let own = findings.iter().filter(|finding| function.definition.1.contains(finding.span));
            verdicts.push(summary(&contract.function_verdict(function, own.count(), &campaign.tests())));
        }
        verdicts
    }
}

/// `open` succeeds after eight other calls.
fn lock(annotation: &str, assertion: &str) -> String {
    let turn = |at: u32| format!("function turn{at}() external {{ require(stage == {at}); stage = {}; }}\n", at + 1);
    let turns = String::from_iter((0..8).map(turn));
    format!(
        "contract A {{ uint stage; uint opened; uint mode;
            {turns}
            function setMode(uint8 to) external {{ mode = to; }}
            {annotation}
            function open() external {{
                require(stage == 8);
                {assertion}
                opened = 1;
            }}
        }}"
    )
}

#[test]
fn a_new_assertion_is_evaluated_without_the_calls_that_lead_there() {
    let mut editor = Editor::open(&lock("", ""));
    editor.save(&lock("", "assert(opened == 7);"));
    let finding = editor.running.campaign.findings().remove(0);
    assert_eq!(finding.sequence.transactions.len(), 9);
    assert!(finding.discovery.executions < 9, "{:?}", finding.discovery);
    assert!(!editor.needs_restart());
}

#[test]
fn states_that_no_fuzzer_takes_over_hold_their_build_for_only_a_few_saves() {
    let mut editor = Editor::open(&lock("", ""));
    let first = Arc::downgrade(&editor.running.campaign.survey().contracts[0].harness);
    editor.running.campaign.set_paused(true);
    let is_held = [1, 2, 3, 4, 5, 6, 7, 8].map(|mode| {
        editor.rebase(&lock("", &format!("mode = {mode};")));
        first.strong_count() > 0
    });
    assert!(is_held[2] && !is_held[7], "{is_held:?}");
}

#[test]
fn a_new_check_is_searched_before_the_corpus_is_replayed() {
    for edited in [lock("", "assert(mode != 77);"), lock("/// #if_succeeds mode != 77;", "")] {
        let mut editor = Editor::open(&lock("", ""));
        editor.save(&edited);
        let finding = editor.running.campaign.findings().remove(0);
        assert!(finding.discovery.executions < 200, "{:?} in {edited}", finding.discovery);
    }
}

#[test]
fn attacks_follow_the_search_of_an_assertion_that_holds() {
    let safe = |body: &str| {
        format!(
            "contract A {{ address owner = msg.sender; uint count;
                function put() external payable {{ count = 1; }}
                function take() external {{ {body} payable(msg.sender).transfer(address(this).balance); }} }}"
        )
    };
    let mut editor = Editor::open(&safe("require(msg.sender == owner);"));
    assert_eq!(editor.running.findings(), []);
    editor.save(&safe("assert(count < 2);"));
    let findings = editor.running.campaign.findings();
    assert!(findings.iter().any(|finding| finding.violation.oracle == "ether-theft"), "{findings:?}");
    let shares = BTreeMap::from_iter(editor.running.campaign.usage().shares());
    assert!(shares["edit"] > 70, "{shares:?}");
}

#[test]
fn a_state_that_depends_on_the_old_code_gives_no_finding_and_no_tick() {
    let source = |number: u8| {
        format!(
            "contract A {{ bytes32 seen; uint other;
                function look() external {{ seen = address(this).codehash; }}
                function check() external view {{ assert(seen == 0 || seen == address(this).codehash); }}
                function edited() external {{ other = {number}; assert(other > 0); }} }}"
        )
    };
    let mut editor = Editor::open(&source(1));
    let before = editor.verdicts();
    assert_eq!(before, ["no findings", "1 assertion", "1 assertion"]);

    editor.save(&source(2));
    assert_eq!(editor.running.findings(), []);
    assert_ne!(editor.verdicts()[2], "1 assertion");
    assert!(editor.needs_restart());

    editor.save(&source(2));
    assert_eq!(editor.verdicts(), before);
    assert!(!editor.needs_restart());
}

/// Each of the first five switches breaks one assertion from another part of the code. The last one moves the variables.
fn switchboard(switches: [bool; 6]) -> String {
    let [constructor, immutable, library, child, body, padding] = switches.map(|is_on| 1 + u8::from(is_on));
    let values = ["start", "STEP", "Fees.fee()", "new Child().size()", &body.to_string()];
    let parts = String::from_iter(values.iter().enumerate().map(|(at, value)| {
        format!(
            "uint value{at};
            function set{at}() external {{ value{at} = {value}; }}
            function check{at}() external view {{ assert(value{at} != 2); }}\n"
        )
    }));
    format!(
        "library Fees {{ function fee() public pure returns (uint) {{ return {library}; }} }}
        contract Child {{ function size() external pure returns (uint) {{ return {child}; }} }}
        contract A {{ uint[{padding}] padding; uint start; uint immutable STEP;
            constructor() {{ start = {constructor}; STEP = {immutable}; }}
            {parts} }}"
    )
}

#[test]
fn seeded_edits_end_with_the_verdicts_of_a_new_campaign() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut switches = [false; 6];
    let mut editor = Editor::open(&switchboard(switches));
    let mut edits = Vec::from_iter((0..6).chain(0..6));
    edits.shuffle(&mut rng);
    for edit in edits {
        switches[edit] ^= true;
        editor.save(&switchboard(switches));
        assert!(!editor.needs_restart(), "{switches:?}");
        let broken = switches[..5].iter().filter(|is_on| **is_on).count();
        assert_eq!(editor.running.findings().len(), broken, "{switches:?}");
        assert_eq!(editor.verdicts(), Editor::open(&switchboard(switches)).verdicts(), "{switches:?}");
    }
}

#[test]
fn a_plan_follows_its_contract_to_a_new_create2_address() {
    let source = |number: u8| {
        format!(
            "contract Factory {{ uint public fee = 1; function create() external returns (A) {{ return new A{{salt: 0}}(); }} }}
            contract A {{ uint total = Factory(msg.sender).fee();
                function add() external {{ total += {number}; assert(total != 1 + 2 * 200); }} }}"
        )
    };
    let mut editor = Editor::open(&source(3));
    let before = editor.running.progress("A").harness.calls.main().address;
    editor.save(&source(200));
    assert_ne!(editor.running.progress("A").harness.calls.main().address, before);
    assert_eq!(editor.running.findings().len(), 1);
    assert!(!editor.running.campaign.replan(Arc::new(|| false)), "the planner finds the same world");
}

#[test]
fn an_edit_is_searched_while_worlds_are_planned_and_its_finding_outlasts_an_interruption() {
    for is_interrupted in [false, true] {
        let mut editor = Editor::open(&lock("", ""));
        let edited = lock("", "assert(opened == 7);");
        assert_eq!(editor.finding_before_planning(&edited, is_interrupted).sequence.transactions.len(), 9);
        assert_eq!(editor.running.findings().len(), 1);
        editor.save(&edited);
        assert_eq!(editor.running.findings().len(), 1);
    }
}

#[test]
fn the_tests_of_an_edit_run_while_worlds_are_planned() {
    let source = |fee: u32| format!("contract A {{ uint public paid; function pay() external {{ paid = {fee}; }} }}");
    let mut editor = Editor::start(Options { quiet_after: 1_500, ..until_quiet(1) });
    editor.sandbox.write("foundry.toml", "[profile.default]\nsrc = '.'");
    editor.sandbox.write(
        "test/A.t.sol",
        "pragma solidity ^0.8.20; import '../A.sol';
        contract IdleTest { A a = new A(); function test_nothing() public view { require(a.paid() == 0); } }
        contract PayTest { A a = new A(); function test_pay() public { a.pay(); require(a.paid() == 1); } }",
    );
    editor.save(&source(1));
    assert_eq!(editor.finding_before_planning(&source(2), false).harness.compiled().name, "PayTest");
    editor.running.wait_until_idle(editor.generation);
    assert_eq!(editor.running.findings().len(), 1);
    editor.save(&source(1));
    assert!(editor.running.findings().is_empty());
}

#[test]
fn a_stored_corpus_is_loaded_when_its_world_first_runs() {
    let folder = tempfile::tempdir().unwrap();
    let start = || {
        let store = CorpusStore::in_folder(folder.path(), ".", Box::new(|warning| panic!("{warning}"))).unwrap();
        Editor::start(Options { quiet_after: 1_500, archive: Some(Arc::new(store)), ..until_quiet(1) })
    };
    start().save(&lock("", ""));

    let mut editor = start();
    editor.running.campaign.set_paused(true);
    editor.rebase(&lock("", ""));
    assert_eq!(editor.running.progress("A").awaiting_rerun, 0);
    // An edit before the corpus is loaded must not lose it.
    editor.rebase(&lock("", "assert(opened == 7);"));
    editor.running.campaign.set_paused(false);
    editor.running.wait_until_idle(editor.generation);
    assert!(editor.running.progress("A").rerun >= 9);
    assert_eq!(editor.running.findings().len(), 1);
}

#[test]
fn an_edit_gets_the_world_of_the_tests_that_run_it() {
    let source = |assertion: &str| {
        format!(
            "contract A {{ bool isOn; uint paid;
                constructor(uint key) {{ isOn = keccak256(abi.encode(key)) == {}; }}
                function pay(uint8 amount) external {{ require(isOn); paid = amount; {assertion} }}
                function at(uint index) external pure returns (uint) {{ return [1, 2][index]; }} }}",
            keccak256(U256::from(123_456_789).to_be_bytes::<32>())
        )
    };
    let mut editor = Editor::start(Options { quiet_after: 1_500, ..until_quiet(1) });
    editor.sandbox.write("foundry.toml", "[profile.default]\nsrc = '.'");
    editor.sandbox.write(
        "test/A.t.sol",
        "pragma solidity ^0.8.20; import '../A.sol';
        contract ATest {
            A a;
            function setUp() public { a = new A(0); }
            function test_first() public view { a.at(0); }
            function test_second() public view { a.at(1); }
        }
        contract PayTest { A a; function setUp() public { a = new A(123456789); } function test_pay() public { a.pay(1); } }",
    );
    let has_world = |editor: &Editor| {
        editor
            .running
            .campaign
            .harnesses()
            .iter()
            .any(|world| world.suite().is_some_and(|suite| suite.name == "PayTest"))
    };
    editor.save(&source(""));
    assert!(!has_world(&editor));
    editor.save(&source("assert(paid != 77);"));
    assert!(has_world(&editor));
    assert!(editor.running.campaign.findings().iter().any(|finding| finding.violation.oracle == "assertion"));

    // The note on `at`, which every world finds, does not keep the world.
    editor.save(&source(""));
    for comment in ["// one", "// two"] {
        editor.save(&(source("") + comment));
        assert!(!has_world(&editor));
        assert_eq!(editor.running.findings().len(), 1);
    }
}

#[test]
fn a_test_is_pending_while_only_a_few_inputs_were_rejected() {
    let test = "pragma solidity ^0.8.20;
        interface Vm { function assume(bool) external; }
        contract ATest {
            Vm constant vm = Vm(address(uint160(uint256(keccak256('hevm cheat code')))));
            function testFuzz_never(uint256 x) public { vm.assume(keccak256(abi.encode(x)) == 0); }
        }";
    for (executions, is_pending) in [(40, true), (2_000, false)] {
        let mut editor = Editor::start(Options { executions: Some(executions), ..until_quiet(1) });
        editor.sandbox.write("foundry.toml", "");
        editor.sandbox.write("test/A.t.sol", test);
        editor.save("");
        let tests = editor.running.campaign.tests().list;
        assert_eq!(tests[0].is_pending(), is_pending, "{:?}", tests[0].verdict);
    }
}
