//! Targets: how they are chosen, and how a session reaches them or proves them unreachable.

use crate::support::{campaign::median, sandbox::Sandbox};
use bellwether_evm::code::{Programs, Stage};
use bellwether_fuzzer::{Fuzzer, Session, TargetState, Targets, Techniques};
use bellwether_source::{compile::SourceId, project::Config};
use bellwether_world::harness::Harness;
use std::sync::Arc;

fn harness(contract: &str) -> Arc<Harness> {
    let build = Sandbox::single(contract).build();
    let programs = Arc::new(Programs::of(&build));
    let id = build.find_contract("", "A").unwrap_or_else(|| panic!("{:#?}", build.diagnostics));
    Arc::new(Harness::new(build, programs, id).unwrap())
}

/// The lines of the targets, negated for failures.
fn lines(targets: &Targets) -> Vec<i64> {
    let line = |target: &bellwether_fuzzer::Target| i64::from(target.line) * if target.fails { -1 } else { 1 };
    targets.list().iter().map(line).collect()
}

/// The session, of seed 1, after one fuzzer ran this many transactions.
fn session(harness: &Arc<Harness>, targets: Targets, techniques: Techniques, executions: u64) -> Arc<Session> {
    session_of_seed(1, harness, targets, techniques, executions)
}

fn session_of_seed(
    seed: u64,
    harness: &Arc<Harness>,
    targets: Targets,
    techniques: Techniques,
    executions: u64,
) -> Arc<Session> {
    let session = Session::new(harness.clone(), Config::default(), seed, 1, Arc::new(|_| {}));
    let session = Arc::new(session.with_techniques(techniques).with_targets(targets));
    Fuzzer::new(session.clone(), 0).run(&mut harness.executor(), executions, executions, &|| false);
    session
}

const SAFE: &str = "contract A {
    uint256 public limit = 5;
    uint256 immutable base;
    uint256 sum;
    constructor(uint256 start) {
        base = start;
        sum = start + 1;
    }
    function add(uint256 by) external {
        if (by == 123_456_789) {
            sum += by;
        }
        uint256 never = 0;
        if (never == 1) {
            sum = 7;
        }
        assert(by != 9_876_543);
    }
    function above() external view returns (bool) {
        return sum > base;
    }
    function other() external view returns (uint256) {
        return limit;
    }
}";

#[test]
fn lines_are_reached_or_proved_to_be_unreachable() {
    let harness = harness(SAFE);
    let targets = || Targets::of_lines(&harness, SourceId(0), 13..=17);
    assert_eq!(lines(&targets()), [13, 15, 16, 17], "the closing brace is no code");
    let ended = session(&harness, targets(), Techniques::default(), 20_000);
    let states = ended.targets.states();
    let [reached, _, _, unreachable] = states[..] else { panic!("{states:?}") };
    let TargetState::Reached { executions, .. } = reached else { panic!("{reached:?}") };
    assert!((2..20_000).contains(&executions));
    assert_eq!(unreachable, TargetState::Unreachable);
    assert_eq!(ended.targets.open(), 0);
    assert!(!ended.steering.time().is_zero());
}

#[test]
fn an_assertion_on_a_line_is_reached_when_it_fails() {
    let harness = harness(SAFE);
    let targets = || Targets::of_lines(&harness, SourceId(0), 19..=19);
    assert_eq!(lines(&targets()), [19, -19]);
    let techniques = Techniques { just_missed: false, dictionary: false, ..Techniques::default() };
    let soon = session(&harness, targets(), techniques, 200).targets.states();
    std::assert_matches!(soon[..], [TargetState::Reached { .. }, TargetState::Open]);
    let ended = session(&harness, targets(), Techniques::default(), 20_000).targets.states();
    assert!(ended.iter().all(|state| matches!(state, TargetState::Reached { .. })), "{ended:?}");
}

#[test]
fn without_lookahead_nothing_is_proved() {
    let harness = harness(SAFE);
    let techniques = Techniques { lookahead: false, ..Techniques::default() };
    let ended = session(&harness, Targets::of_lines(&harness, SourceId(0), 17..=17), techniques, 5_000);
    assert_eq!(ended.targets.states(), [TargetState::Open]);
    assert!(ended.steering.time().is_zero());
}

#[test]
fn a_first_build_targets_failures_before_lines() {
    let harness = harness(SAFE);
    let targets = Targets::of_first_build(&harness);
    let lines = lines(&targets);
    let first = lines.iter().position(|line| *line > 0).unwrap();
    assert!(lines[..first].contains(&-19) && lines[first..].iter().all(|line| *line > 0), "{lines:?}");
    assert!([13, 17, 22, 25].iter().all(|line| lines.contains(line)), "{lines:?}");
}

#[test]
fn a_constructor_target_includes_readers_of_its_variables() {
    let harness = harness(SAFE);
    let of = |line: u32| {
        let all = Targets::of_lines(&harness, SourceId(0), line as usize..=line as usize);
        let blocks = all.list().iter().flat_map(|target| target.blocks.clone());
        let creation = blocks.filter(|(id, _)| harness.programs.get(*id).stage == Stage::Creation);
        lines(&Targets::of_blocks(&harness, creation))
    };
    assert!(of(9).contains(&22), "{:?}", of(9));
    assert!(!of(9).contains(&25), "{:?}", of(9));
    // The constructor also runs initializers.
    assert!(of(4).contains(&25), "{:?}", of(4));
}

#[test]
fn created_contracts_have_targets_too() {
    let harness = harness(
        "contract B { uint256 x; function set(uint256 y) external {
            if (y == 3) {
                x = y;
            }
        } }
        contract C { function never() external {} }
        contract A { B b = new B(); function pass(uint256 y) external { b.set(y); } }",
    );
    let of = |lines| Targets::of_lines(&harness, SourceId(0), lines);
    assert_eq!(lines(&of(5..=5)), [5]);
    assert!(of(8..=8).is_empty(), "nobody creates a C");
    let ended = session(&harness, of(5..=5), Techniques::default(), 20_000);
    std::assert_matches!(ended.targets.states()[..], [TargetState::Reached { .. }]);
}

/// Three nested checks of different arguments, among irrelevant branches.
const STAIRS: &str = "contract A {
    uint256 sum;
    function climb(uint256 a, uint256 b, uint256 c) external { unchecked {
        if (a % 7_919 == 5) { sum += 1; }
        if (3 * a + 17 == 51_841_007) {
            if (b % 104_729 == 77) { sum += 2; }
            if (5 * b + a == 977_280_330 + 1) { sum += 3; }
            if (a + b + 11 * c == 3_455_101_229) {
                assert(c * c + 3 * c != 97_539_130);
            }
        }
        if (c % 15_485_863 == 6) { sum += 4; }
    } }
}";

/// The median transactions until a line is reached, without lookahead and with it.
fn transactions_to(source: &str, line: usize) -> [u64; 2] {
    let harness = harness(source);
    let reached = |lookahead, seed| {
        let targets = Targets::of_lines(&harness, SourceId(0), line..=line);
        let techniques = Techniques { lookahead, ..Techniques::default() };
        match session_of_seed(seed, &harness, targets, techniques, 4_000).targets.states()[0] {
            TargetState::Reached { executions, .. } => executions,
            other => panic!("{other:?}"),
        }
    };
    [false, true].map(|lookahead| median(|seed| reached(lookahead, seed)))
}

#[test]
#[ignore = "a long search"]
fn branches_guarding_a_target_are_solved_first() {
    let [without, with] = transactions_to(STAIRS, 9);
    assert!(with < 60 && 2 * with < without, "medians: {with} with lookahead, {without} without");
}

#[test]
#[ignore = "a long search"]
fn the_earlier_calls_that_a_target_needs_are_found_first() {
    let lock = |n: u32| {
        format!(
            "function open{n}() external {{ if (3 * sum{n} == 2997) {{
                opened = {n};
            }} }} uint sum{n}; function add{n}(uint8 by) external {{ sum{n} += by; }} "
        )
    };
    let source = format!("contract A {{ uint opened; {} }}", String::from_iter((1..=8).map(lock)));
    let [without, with] = transactions_to(&source, 4);
    assert!(3 * with < 2 * without, "medians: {with} with lookahead, {without} without");
}

#[test]
fn a_check_that_another_fuzzer_has_broken_is_closed() {
    let harness = harness("contract A { function f(uint256 x) external pure { assert(x != 9_876_543); } }");
    let session = session(&harness, Targets::default(), Techniques::default(), 1_000);
    let mut second = Fuzzer::new(session, 1);
    assert!(second.has_open_check());
    second.run(&mut harness.executor(), 0, 0, &|| false);
    assert!(!second.has_open_check());
}
