//! Lookahead analysis on compiled Solidity: every jump is resolved, and no block declared unreachable is entered.

use crate::support::{campaign, projects, sandbox::Sandbox};
use alloy_primitives::U256;
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{BlockId, ProgramId, Programs, Stage},
    evm::{Executor, Snapshot},
};
use bellwether_source::{compile::Build, project::Project};
use bellwether_world::{
    harness::{Action, Harness},
    input::{Generator, Setup},
    world::World,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

/// Transactions of each contract.
const EXECUTIONS: u64 = 100;

type Place = (ProgramId, BlockId);

/// Random transactions of a contract, each from the state that the last one led to.
fn transactions(harness: &Harness, seed: u64, count: u64, mut each: impl FnMut(&Executor)) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let senders = World::senders();
    let mut generator = Generator::new(harness.calls.clone(), senders.clone(), senders);
    let constants = harness.programs.get(harness.programs.id(harness.contract, Stage::Runtime)).constants();
    for word in constants {
        generator.dictionary.insert(*word);
    }
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let address = harness.calls.main().address;
    let mut deployed: Option<Snapshot> = None;
    for _ in 0..count {
        if deployed.is_none() || rng.random_range(0..20_u32) == 0 {
            let mut deployment = generator.deployment(&mut rng);
            deployment.sender = World::owner();
            let (_, new) = harness.set_up(&mut executor, &Setup::of(deployment), |step| each(step.executor));
            deployed = new.or(deployed);
        }
        let Some(state) = &mut deployed else { continue };
        if !generator.accounts.contains(&address) {
            generator.accounts.push(address);
        }
        let Some(transaction) = generator.any_transaction(&mut rng) else { return };
        let call = harness.call(Action::Call(&transaction), state.moment());
        executor.execute(state, &call);
        *state = executor.commit();
        each(&executor);
    }
}

/// Every contract of a build that can be deployed.
fn harnesses(build: &Arc<Build>) -> Vec<Harness> {
    let programs = Arc::new(Programs::of(build));
    let deployable = build.contract_ids().filter(|id| build.contract(*id).is_deployable());
    deployable.map(|id| Harness::new(build.clone(), programs.clone(), id).unwrap()).collect()
}

fn configured(configure: impl Fn(&mut Project)) -> Vec<Arc<Build>> {
    projects()
        .iter()
        .filter_map(|root| {
            let mut project = Project::load(root).unwrap();
            configure(&mut project);
            // The many similar test contracts of `harness` take longer to compile than all other fixtures together.
            (!project.compiler.via_ir || !root.ends_with("harness")).then(|| campaign::build(&project))
        })
        .collect()
}

/// Whether storage holds an internal function pointer, whose destination cannot be resolved statically. It is an id
/// with via-IR, and a jump destination otherwise.
fn stores_functions(harness: &Harness) -> bool {
    let layout = harness.compiled().storage.as_ref();
    layout.is_some_and(|layout| {
        layout.storage.iter().any(|variable| variable.storage_type.contains("t_function_internal"))
    })
}

fn check_fixtures(configure: impl Fn(&mut Project)) {
    for build in configured(configure) {
        for harness in harnesses(&build) {
            let name = &harness.compiled().name;
            let mut lookahead = Lookahead::new(harness.programs.clone(), []);
            for stage in [Stage::Creation, Stage::Runtime] {
                let program = harness.programs.id(harness.contract, stage);
                assert!(lookahead.knows_jumps(program) || stores_functions(&harness), "{name}, {stage:?}");
            }
            transactions(&harness, 1, EXECUTIONS, |executor| {
                for (program, block) in executor.observation().entered() {
                    assert!(lookahead.is_reachable(program, block), "{name} {program:?} {block:?}");
                }
            });
        }
    }
}

#[test]
#[ignore = "a long search"]
fn nothing_declared_unreachable_is_entered() {
    check_fixtures(|_| {});
}

#[test]
#[ignore = "compiles every fixture again, with the optimizer"]
fn nothing_declared_unreachable_is_entered_with_the_optimizer() {
    check_fixtures(|project| project.compiler.optimizer = Some(true));
}

#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn nothing_declared_unreachable_is_entered_via_ir() {
    check_fixtures(|project| project.compiler.via_ir = true);
}

#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn nothing_declared_unreachable_is_entered_via_optimized_ir() {
    check_fixtures(|project| {
        project.compiler.via_ir = true;
        project.compiler.optimizer = Some(true);
    });
}

/// A contract `A` whose blocks are identified by a constant: the block of `mark = 0xbad1` is 0xbad1.
struct Marked {
    harness: Harness,
    lookahead: Lookahead,
}

impl Marked {
    fn new(source: &str) -> Self {
        Self::of(&Sandbox::single(source).build())
    }

    fn of(build: &Arc<Build>) -> Self {
        let programs = Arc::new(Programs::of(build));
        let id = build.find_contract("", "A").unwrap_or_else(|| panic!("{:#?}", build.diagnostics));
        let harness = Harness::new(build.clone(), programs.clone(), id).unwrap();
        Self { harness, lookahead: Lookahead::new(programs, []) }
    }

    fn program(&self, stage: Stage) -> ProgramId {
        self.harness.programs.id(self.harness.contract, stage)
    }

    /// Blocks that push this mark.
    fn blocks(&self, mark: u64) -> Vec<Place> {
        let mut blocks = Vec::new();
        for (id, program) in self.harness.programs.iter() {
            for (index, block) in (0..).zip(&program.blocks) {
                let pushes =
                    |word| program.instructions_of(block).iter().any(|i| i.pushed(&program.code) == Some(word));
                // Skips the data section: creation code embeds the runtime code.
                if pushes(U256::from(mark)) && block.instructions.start < program.mapped_instructions() as u32 {
                    blocks.push((id, BlockId(index)));
                }
            }
        }
        assert!(!blocks.is_empty(), "nothing pushes {mark:#x}");
        blocks
    }

    /// Whether any call can enter the blocks of a mark.
    fn is_reachable(&mut self, mark: u64) -> bool {
        self.blocks(mark).into_iter().any(|(program, block)| self.lookahead.is_reachable(program, block))
    }
}

/// Figure 2 of the paper, with each assertion written as a branch.
const BAR: &str = "contract A { uint256 mark;
    function bar(uint256 w, uint256 x, uint256 y, uint256 z, uint256 a) external returns (uint256 ret) { unchecked {
        if (x % 2 == 0) {
            ret = 256;
            if (y % 2 == 0) { ret = 257; }
            w = w % ret;
            while (w != 0) { w--; }
            if (w != 0) { mark = 0xbad14; }
            z = z % ret;
            while (ret != z) { z++; }
            if (ret != z) { mark = 0xbad19; }
            if (ret > 257) { mark = 0xbad20; }
        } else {
            ret = 3 * a * a + 7 * a + 101;
            if (ret == 5687) { mark = 0xbad22; }
        }
    } } }";

#[test]
fn the_papers_example() {
    let mut a = Marked::new(BAR);
    assert!(!a.is_reachable(0xbad14));
    assert!(!a.is_reachable(0xbad19));
    assert!(a.is_reachable(0xbad20), "256 and 257 are joined");
    assert!(a.is_reachable(0xbad22));
}

#[test]
fn the_papers_example_where_constants_are_not_enough() {
    let source = BAR
        .replace("x % 2 == 0", "x % 1000 != 42")
        .replace("if (w != 0) { mark = 0xbad14; }", "")
        .replace("if (ret != z) { mark = 0xbad19; }", "if (x == 42 - w * z) { mark = 0xbad19; }");
    let mut a = Marked::new(&source);
    assert!(a.is_reachable(0xbad19));
}

#[test]
fn the_distance_to_a_target_is_counted_in_blocks() {
    let mut a = Marked::new(
        "contract A { uint256 mark; uint256 sum;
            function f(uint256 x) external { unchecked {
                if (x == 5) {
                    mark = 0xbad1;
                } else {
                    mark = 0xbad2;
                    for (uint256 i = 0; i < x; i++) { sum += i; }
                    if (x > 7) {
                        mark = 0xbad3;
                        if (x == 9) { mark = 0xbad4; }
                    }
                }
            } } }",
    );
    let places = [0xbad1, 0xbad2, 0xbad3, 0xbad4].map(|mark| a.blocks(mark)[0]);
    a.lookahead.set_targets([places[3]]);
    let [other, far, near, there] = places.map(|(program, block)| a.lookahead.blocks_to_target(program, block));
    assert_eq!((other, near, there), (None, Some(1), Some(0)));
    assert!(far > near, "{far:?}");
}

#[test]
fn constants_propagate_through_storage() {
    let mut a = Marked::new(
        "contract A { uint256 mark; uint256 mode; bool locked; mapping(address => uint256) balances;
            modifier lock() { require(!locked); locked = true; _; locked = false; }
            function set() external { mode = 3; if (mode == 4) { mark = 0xf001; } work(); }
            function guarded() external lock { if (!locked) { mark = 0xf002; } }
            function pays() external { mode = 3; balances[msg.sender] = 1; if (mode == 4) { mark = 0xf003; } }
            function work() internal { if (mode == 5) { mark = 0xf004; } }
        }",
    );
    assert!(!a.is_reachable(0xf001));
    assert!(!a.is_reachable(0xf002));
    assert!(a.is_reachable(0xf003), "a slot that depends on the sender may be any");
    assert!(!a.is_reachable(0xf004));
}

#[test]
fn an_external_call_can_change_storage() {
    let mut a = Marked::new(
        "interface I { function ping() external; }
        contract A { uint256 mark; uint256 mode;
            function calls(I i, uint256 x) external { mode = 1; if (x == 0) { i.ping(); } if (mode == 2) { mark = 0xf003; } }
        }",
    );
    assert!(a.is_reachable(0xf003));
}

#[test]
fn a_stored_function_pointer_is_an_unknown_jump() {
    let mut a = Marked::new(
        "contract A { uint256 mark; function() internal stored;
            function choose(bool first) external { function() internal f = first ? one : two; f(); mark = 7; }
            function keep() external { stored = one; }
            function run() external { stored(); }
            function one() internal { mark = 0xf001; }
            function two() internal { mark = 0xf002; }
        }",
    );
    let runtime = a.program(Stage::Runtime);
    assert!(!a.lookahead.knows_jumps(runtime));
}

#[test]
fn creation_code_is_analysed() {
    let mut a = Marked::new(
        "contract A { uint256 immutable limit; uint256 mark;
            constructor() { limit = 5; if (block.timestamp == 1) { mark = 0xf001; } mark = 2; }
            function f() external { if (limit == 6) { mark = 0xf002; } }
        }",
    );
    assert!(a.is_reachable(0xf001));
    assert!(a.is_reachable(0xf002), "what an immutable is stands in no code");
}

#[test]
fn inherited_code_and_libraries_resolve() {
    let mut a = Marked::new(
        "library L { function twice(uint256 x) external pure returns (uint256) { return 2 * x; } }
        abstract contract Base { uint256 mark; function hook(uint256 x) internal virtual;
            function go(uint256 x) public { hook(x); if (x == 5) { mark = 0xf001; } } }
        contract A is Base {
            function hook(uint256 x) internal override { if (L.twice(x) == 12) { mark = 0xf002; } }
            function plain(uint256 x) external { if (x == 6) { mark = 0xf003; } }
        }",
    );
    for (id, program) in a.harness.programs.clone().iter() {
        assert!(a.lookahead.knows_jumps(id), "{:?} {:?}", program.contract, program.stage);
    }
}
