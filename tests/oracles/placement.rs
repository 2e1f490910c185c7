//! A failure has the same location and operands however the code is compiled.

use crate::support::{
    self,
    campaign::{self, fuzz_build},
    counterexamples, given,
    sandbox::Sandbox,
};
use bellwether_evm::code::Programs;
use bellwether_finding::{self as finding, Finding, Saved};
use bellwether_oracle::oracle::{self, OracleSet, Place, PlaceKind, Violation};
use bellwether_source::{
    compile::Build,
    project::{Config, Level, Project},
};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction},
    world::World,
};
use expect_test::{Expect, expect};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, fmt::Write, sync::Arc};

const PLAIN: &str = "optimizer = false";
const OPTIMIZED: &str = "optimizer = true";
const IR: &str = "via_ir = true";
const OPTIMIZED_IR: &str = "optimizer = true\nvia_ir = true";

fn build(settings: &str, source: &str) -> Arc<Build> {
    let build =
        Sandbox::new(&format!("//- foundry.toml\n[profile.default]\n{settings}\n//- src/A.sol\n{source}")).build();
    assert!(!build.has_errors(), "{:#?}", build.diagnostics);
    build
}

/// Runs the calls of each `//~ CALLS` or `//~ CALLS => OPERANDS` note on contract `A`, and lists what differs from the notes. The
/// finding of a `property_` function is at its name, so only its operands are compared.
fn differences(settings: &str, source: &str) -> String {
    let (build, mut differences) = (build(settings, source), String::new());
    let has_properties = source.contains("property_");
    let broken = if has_properties { fuzz_build(&build, &Config::default(), 1, 100).findings } else { Vec::new() };
    for (line, text) in (1..).zip(source.lines()) {
        for note in text.split("//~ ").skip(1).map(str::trim) {
            let (calls, operands) = note.split_once(" => ").map_or((note, None), |(calls, it)| (calls, Some(it)));
            let findings = match has_properties {
                true => broken.iter().filter(|it| it.message.ends_with(calls)).cloned().collect(),
                false => given::findings(&build, "A", calls),
            };
            let [finding] = &findings[..] else { panic!("{settings}: {calls} has {} findings", findings.len()) };
            if finding.lines.line != line && !has_properties {
                writeln!(differences, "{calls}: line {}, not {line}", finding.lines.line).unwrap();
            }
            match (shown_operands(finding), operands) {
                (_, None) | (None, Some("nothing")) => {}
                (Some(shown), Some(operands)) if shown == operands => {}
                (None, Some(_)) => writeln!(differences, "{calls}: no operands").unwrap(),
                (Some(shown), Some(operands)) => {
                    let has = |value| operands.split([' ', ',']).any(|it| it == value);
                    let is_true = shown.split_once(" with ").is_some_and(|(one, other)| has(one) && has(other));
                    let what = if is_true { "unordered" } else { &shown };
                    writeln!(differences, "{calls}: {what}").unwrap();
                }
            }
        }
    }
    differences
}

/// `a is 1, b is 2`, or `1 with 2` if their order is not known.
fn shown_operands(finding: &Finding) -> Option<String> {
    let named = Vec::from_iter(finding.comparison.values.iter().map(|it| format!("{} is {}", it.expression, it.value)));
    let unordered = finding
        .because
        .split_once("assertion compares ")
        .map(|(_, values)| values.trim_end_matches(", and fails.").to_owned());
    unordered.or((!named.is_empty()).then(|| named.join(", ")))
}

/// `expected` lists the differences without the optimizer, with it, with via-IR, and with both.
fn check(via_ir: bool, source: &str, expected: [Expect; 4]) {
    for (settings, expected) in [PLAIN, OPTIMIZED, IR, OPTIMIZED_IR].into_iter().zip(expected) {
        if settings.contains("via_ir") == via_ir {
            expected.assert_eq(&differences(settings, source));
        }
    }
}

const TANK: &str = "contract A {
    uint256 water; uint256 waterRoom = 100; uint256 oil; uint256 oilRoom = 200;
    event Gauge(string what, uint256 level);
    function pourOil(uint256 litres) external { oil = litres; }
    function pourWater(uint256 litres) external { water = litres; }
    function show(string memory what, uint256 level) internal { emit Gauge(what, level); }
    function checkOil() external {
        (uint256 most, uint256 held) = (oilRoom, oil);
        show('oil', held);
        assert(most >= held); //~ pourOil(201); checkOil() => most is 200, held is 201
    }
    function checkWater() external {
        (uint256 room, uint256 level) = (waterRoom, water);
        show('water', level);
        assert(room >= level); //~ pourWater(101); checkWater() => room is 100, level is 101
    }
}";

fn an_assertion_in_a_merged_tail_keeps_its_location_and_operands(via_ir: bool) {
    check(via_ir, TANK, [expect![""], expect![""], expect![""], expect![""]]);
}

#[test]
fn assertions_that_share_a_tail_are_two_findings_with_their_own_ids() {
    let ids = |settings| {
        let findings = fuzz_build(&build(settings, TANK), &Config::default(), 1, 2_000).findings;
        Vec::from_iter(findings.iter().map(|finding| (finding.lines.line, finding.id.clone())))
    };
    let plain = ids(PLAIN);
    assert_eq!(Vec::from_iter(plain.iter().map(|it| it.0)), [10, 15]);
    assert_eq!(ids(OPTIMIZED), plain);
}

fn merged_functions_modifiers_and_branches_keep_their_locations(via_ir: bool) {
    check(
        via_ir,
        "contract A {
            uint256 public x; uint256 public y; uint256[] list;
            function one(uint256 a) external pure { assert(a != 5); } //~ one(5) => a is 5, 5 is 5
            function two(uint256 b) external pure { assert(b != 5); } //~ two(5) => b is 5, 5 is 5
            function less(uint256 a, uint256 b) internal pure { assert(a < b); } //~ viaLess(9) => a is 9, b is 7
            function under(uint256 c, uint256 d) internal pure { assert(c < d); } //~ viaUnder(9) => c is 9, d is 8
            function viaLess(uint256 a) external view { less(a, 7); less(x, a); }
            function viaUnder(uint256 a) external view { under(a, 8); under(y, a); }
            function arms(uint256 a, uint256 b) external view {
                if (a > 10) { require(x == 0);
                    assert(a < b); //~ arms(11, 2) => a is 11, b is 2
                } else { require(y == 0);
                    assert(a < b); //~ arms(3, 2) => a is 3, b is 2
                }
            }
            function joined(uint256 a, uint256 b) external view {
                if (a > 10) { require(x == 0); } else { require(y == 0); }
                assert(a != 3); //~ joined(3, 2)
                assert(b != 4); //~ joined(11, 4)
            }
            modifier above(uint256 limit) { require(limit > x); _; }
            function first(uint256 a) external view above(1) { assert(a > 2); } //~ first(1)
            function second(uint256 a) external view above(2) { assert(a > 2); } //~ second(1)
            modifier small(uint256 a) { assert(a < 40); _; } //~ guarded(40)
            modifier little(uint256 a) { assert(a < 40); _; } //~ fenced(40)
            function guarded(uint256 a) external small(a) { x = 0; }
            function fenced(uint256 a) external little(a) { x = 0; }
            function spin(uint256 n) internal { for (uint256 i; i < n; i++) y = i % 1; }
            function long(uint256 a) external { spin(90); assert(a > 77); } //~ long(1)
            function longer(uint256 a) external { spin(91); assert(a > 77); } //~ longer(1)
            function pointee(uint256 a) internal pure { assert(a != 12); } //~ pointed(12)
            function(uint256) internal pure pointer = pointee;
            function pointed(uint256 a) external view { pointer(a); assert(a != 13); } //~ pointed(13)
            function get(uint256 i) external view returns (uint256) { require(x == 0); return list[i]; } //~ get(1)
            function nth(uint256 i) external view returns (uint256) { require(y == 0); return list[i]; } //~ nth(1)
        }",
        [expect![""], expect![""], expect![""], expect![""]],
    );
}

fn an_overflow_in_a_merged_tail_keeps_its_location(via_ir: bool) {
    check(
        via_ir,
        "contract A {
            uint256 public x; uint256 public y; uint256 public total;
            function take(uint256 a) external { require(x == 0); unchecked { total -= a; } } //~ alice: take(1)
            function draw(uint256 a) external { require(y == 0); unchecked { total -= a; } } //~ alice: draw(1)
        }",
        [expect![""], expect![""], expect![""], expect![""]],
    );
}

fn a_failure_in_a_dependency_is_shown_at_the_call_that_ran(via_ir: bool) {
    check(
        via_ir,
        "import '../lib/kit/Kit.sol';
        contract A {
            uint256 public x; uint256 public y;
            function one(uint256 a) external { require(x == 0); Kit.check(a); x = a; } //~ one(5)
            function two(uint256 a) external { require(y == 0); Kit.check(a); x = a; } //~ two(5)
        }
        //- lib/kit/Kit.sol
        library Kit { function check(uint256 a) internal pure { assert(a != 5); } }",
        [expect![""], expect![""], expect![""], expect![""]],
    );
}

fn operands_are_those_of_the_assertion_with_the_sign_of_their_type(via_ir: bool) {
    check(
        via_ir,
        "contract A {
            struct Order { int128 amount; }
            uint256 constant CLOSED = 1; mapping(uint256 => uint256) stage; Order order; uint256 public x;
            function open(uint256 id) external { stage[id] = 77; }
            function isOpen(uint256 id) public view returns (bool) { return stage[id] == 77; }
            function close(uint256 id) external {
                if (!isOpen(id)) revert('not open');
                stage[id] = CLOSED;
                assert(stage[id] != CLOSED); //~ open(3); close(3) => stage[id] is 1, CLOSED is 1
            }
            function twice(uint256 a, uint256 b) external {
                assert(a == b);
                x = 1;
                assert(x != CLOSED); //~ twice(4, 4) => x is 1, CLOSED is 1
            }
            function lean(int256 angle) external pure { assert(angle == 0); } //~ lean(-1) => angle is -1, 0 is 0
            function place(int128 a, int128 b) external {
                order.amount = a;
                assert(order.amount != b); //~ place(-125, -125) => order.amount is -125, b is -125
            }
            function low(int8 a, int8 b) external pure { assert(a >= b); } //~ low(-3, 2) => a is -3, b is 2
            function same(uint256 a, uint256 b) external pure { assert(a == b); } //~ same(1, 2) => a is 1, b is 2
            function flip(uint256 a, uint256 b) external pure { assert(b == a); } //~ flip(1, 2) => b is 2, a is 1
            function some(uint256 a) external pure { assert(a > 0); } //~ some(0) => a is 0, 0 is 0
            function gap(uint256 a, uint256 b) external pure {
                unchecked { assert(a - b == 0); } //~ gap(7, 4) => a - b is 3, 0 is 0
            }
            function both(uint256 a) external pure { assert(a > 1 && a < 5); } //~ both(7) => nothing
        }",
        [
            expect![[r#"
                gap(7, 4): no operands
            "#]],
            expect![[r#"
                open(3); close(3): no operands
                twice(4, 4): no operands
                same(1, 2): unordered
                flip(1, 2): unordered
                gap(7, 4): no operands
            "#]],
            expect![[r#"
                same(1, 2): unordered
                flip(1, 2): unordered
            "#]],
            expect![[r#"
                open(3); close(3): no operands
                twice(4, 4): line 11, not 14
                twice(4, 4): no operands
                same(1, 2): unordered
                flip(1, 2): unordered
                gap(7, 4): no operands
            "#]],
        ],
    );
}

fn the_operands_of_a_property_are_those_of_the_assertion_that_failed(via_ir: bool) {
    check(
        via_ir,
        "contract A {
            event log_named_uint(string key, uint256 val);
            uint256 public three = 3; uint256 public seven = 7;
            function assertOld(uint256 got, uint256 want) internal returns (bool) {
                if (got == want) return true;
                emit log_named_uint('  Expected', want);
                emit log_named_uint('    Actual', got);
                return false;
            }
            function assertOther(uint256 expected, uint256 actual) internal returns (bool) {
                if (expected == actual) return true;
                emit log_named_uint('  Expected', expected);
                emit log_named_uint('    Actual', actual);
                return false;
            }
            function assertEq(uint256 a, uint256 b) internal pure { if (a != b) revert('assertion failed: 3 != 7'); }
            function assertEq(uint256 a, uint256 b, string memory) internal pure { assertEq(a, b); }
            function assertTotal(uint256 id, uint256 want) internal view { assertEq(three * id, want); }
            function helper() internal view { assertEq(three, seven); }
            function set(uint256 a) external { three = a; }
            //~ property_old() => three is 3, seven is 7
            function property_old() external returns (bool) { return assertOld(three, seven); }
            //~ property_other() => seven is 7, three is 3
            function property_other() external returns (bool) { return assertOther(seven, three); }
            //~ property_logs_later() => three is 3, 8 is 8
            function property_logs_later() external returns (bool ok) {
                ok = assertOld(three, 8); assertOther(1, 1); assertOld(seven, 7); emit log_named_uint('note', 1);
            }
            //~ property_wrapped() => three is 3, 7 is 7
            function property_wrapped() external view { assertEq(three, 7, 'why'); }
            //~ property_nested() => three * id is 3, want is 7
            function property_nested() external view { assertTotal(1, 7); }
            //~ property_helper() => three is 3, seven is 7
            function property_helper() external view { assertEq(seven, 7); helper(); }
            //~ property_message() => nothing
            function property_message() external view { assertEq(seven, 7); revert('1 != 2'); }
            //~ property_passed() => nothing
            function property_passed() external view returns (bool) { require(three <= seven); return false; }
            //~ property_tail() => three is 3, (7) is 7
            function property_tail() external view { require(seven > 1); assertEq(three, (7)); }
            //~ property_twin() => (three) is 3, 7 is 7
            function property_twin() external view { require(seven > 2); assertEq((three), 7); }
            //~ property_long() => three is 3, seven is 7
            function property_long() external view {
                assertEq(seven, 7); for (uint256 i; i < 5000; i++) {} assertEq(three, seven);
            }
        }",
        [
            expect![""],
            expect![""],
            expect![[r#"
            property_long(): no operands
        "#]],
            expect![[r#"
                property_wrapped(): no operands
                property_long(): no operands
            "#]],
        ],
    );
}

/// Statements from so small a pool that many functions end alike. Each is on its own line.
fn statements(random: &mut ChaCha8Rng, helpers: usize, nested: bool) -> String {
    let statement = |random: &mut ChaCha8Rng| match random.random_range(0..if nested { 9 } else { 12 }) {
        0 | 1 => "assert(a != 3);".to_owned(),
        2 | 3 => "assert(a < b);".to_owned(),
        4 => format!("require(x < {});", random.random_range(1..4)),
        5 => format!("note({});", random.random_range(1..4)),
        6 => "y = a / b;".to_owned(),
        7 | 8 if helpers > 0 => format!("h{}(a, b);", random.random_range(0..helpers)),
        7 | 8 => "y = list[b];".to_owned(),
        9 => format!(
            "if (b > 4) {{\n{}}} else {{\n{}}}",
            statements(random, helpers, true),
            statements(random, helpers, true)
        ),
        10 => format!("if (a > 3) {{\n{}return; }}", statements(random, helpers, true)),
        _ => format!("for (uint256 i; i < 2; i++) {{\n{}}}", statements(random, helpers, true)),
    };
    (0..random.random_range(1..4)).map(|_| statement(random) + "\n").collect()
}

const FUNCTIONS: usize = 24;

fn random_contract(seed: u64) -> String {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut source = "contract A { uint256 public x; uint256 public y; uint256[6] list; event Note(uint256 n);
        function note(uint256 n) internal { if (n > x) emit Note(n); }\n"
        .to_owned();
    for helper in 0..6 {
        writeln!(
            source,
            "function h{helper}(uint256 a, uint256 b) internal {{\n{}}}",
            statements(&mut random, 0, false)
        )
        .unwrap();
    }
    for function in 0..FUNCTIONS {
        writeln!(
            source,
            "function f{function}(uint256 a, uint256 b) external {{\n{}}}",
            statements(&mut random, 6, false)
        )
        .unwrap();
    }
    source + "}"
}

/// The location of the failure in each function, for several arguments.
fn places(build: &Arc<Build>) -> Vec<Option<Place>> {
    let id = build.find_contract("", "A").unwrap();
    let harness = Arc::new(Harness::new(build.clone(), Arc::new(Programs::of(build)), id).unwrap());
    let (mut executor, mut oracles) =
        (harness.executor(), OracleSet::of(&harness, oracle::enabled(&Config::default())));
    let arguments = ["3, 5", "3, 4", "2, 0", "2, 1", "7, 5", "4, 4", "1, 9", "5, 9"];
    let calls = (0..FUNCTIONS).flat_map(|function| arguments.map(|arguments| format!("f{function}({arguments})")));
    let place = |call: String| {
        let transaction = Transaction::from_text(&call, &harness.calls, World::owner(), &|_| None).unwrap();
        let sequence = Sequence { setup: harness.setup.clone(), transactions: vec![transaction] };
        let violations = finding::last_violations(&harness, &mut executor, &mut oracles, &sequence);
        violations.iter().find(|it| matches!(it.oracle, "assertion" | "compiler-check")).map(|it| it.place)
    };
    calls.map(place).collect()
}

/// Counts the failures in random contracts that keep their unoptimized location, widen to a function, or move
/// elsewhere.
fn agreement(settings: &str) -> String {
    let (mut exact, mut vague, mut wrong) = (0, 0, 0);
    for seed in 1..=4 {
        let source = random_contract(seed);
        let plain = build(PLAIN, &source);
        let line = |place: Option<Place>| place.map(|it| plain.source(it.source).lines.line(it.span.start));
        for (expected, found) in places(&plain).into_iter().zip(places(&build(settings, &source))) {
            if line(found) == line(expected) {
                exact += usize::from(found.is_some());
            } else if found.is_some_and(|it| it.kind == PlaceKind::Function) {
                vague += 1;
            } else {
                wrong += 1;
            }
        }
    }
    format!("{exact} exact, {vague} at a function, {wrong} elsewhere")
}

#[test]
fn the_optimizer_moves_no_failure_in_random_contracts() {
    expect!["342 exact, 0 at a function, 0 elsewhere"].assert_eq(&agreement(OPTIMIZED));
}

#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn failures_in_random_contracts_are_as_exact_as_via_ir_allows() {
    expect!["342 exact, 0 at a function, 0 elsewhere"].assert_eq(&agreement(IR));
    expect!["301 exact, 41 at a function, 0 elsewhere"].assert_eq(&agreement(OPTIMIZED_IR));
}

/// Replays the findings of all fixtures on other builds, and lists those whose failure is at another line there.
fn moved_in_fixtures(optimizer: bool, via_ir: bool) -> String {
    let (mut moved, mut replayed) = (BTreeSet::new(), 0);
    for root in support::projects() {
        let (name, mut project) = (root.file_name().unwrap().to_str().unwrap(), Project::load(&root).unwrap());
        project.config.fails_on_patterns = true;
        (project.compiler.optimizer, project.compiler.via_ir) = (Some(false), false);
        let findings = counterexamples::replay(name, &campaign::build(&project), &project.config, 150).findings;
        (project.compiler.optimizer, project.compiler.via_ir) = (Some(optimizer), via_ir);
        let build = campaign::build(&project);
        let programs = Arc::new(Programs::of(&build));
        for finding in findings.iter().filter(|it| it.level <= Level::Warning && it.harness.suite().is_none()) {
            let saved = Saved::read(&finding.to_json(".")).unwrap();
            let harness =
                Harness::with_config(build.clone(), programs.clone(), saved.contract(&build).unwrap(), &project.config);
            let harness = Arc::new(harness.unwrap());
            let Ok(sequence) = saved.sequence(&harness.calls) else { continue };
            let mut oracles = OracleSet::of(&harness, oracle::enabled(&project.config));
            let violations = finding::last_violations(&harness, &mut harness.executor(), &mut oracles, &sequence);
            let line = |build: &Build, place: Place| {
                let source = build.source(place.source);
                format!("{}:{}", source.name, source.lines.line(place.span.start))
            };
            let Violation { oracle, place, .. } = finding.violation;
            let lines =
                Vec::from_iter(violations.iter().filter(|it| it.oracle == oracle).map(|it| line(&build, it.place)));
            let expected = line(&finding.harness.build, place);
            replayed += usize::from(!lines.is_empty());
            if !lines.is_empty() && !lines.contains(&expected) {
                moved.insert(format!("{name}: {oracle} at {expected} is at {}\n", lines[0]));
            }
        }
    }
    assert!(replayed > 100, "only {replayed} findings were replayed");
    moved.into_iter().collect()
}

#[test]
#[ignore = "compiles every fixture again, with the optimizer"]
fn the_optimizer_keeps_the_locations_in_all_fixtures() {
    // The optimizer removes `balance - amount >= 0`, so only the subtraction on the next line runs.
    expect![[r#"
        overflow: overflow at Locker.sol:27 is at Locker.sol:28
    "#]]
    .assert_eq(&moved_in_fixtures(true, false));
}

crate::test_both_pipelines!(
    an_assertion_in_a_merged_tail_keeps_its_location_and_operands,
    merged_functions_modifiers_and_branches_keep_their_locations,
    an_overflow_in_a_merged_tail_keeps_its_location,
    a_failure_in_a_dependency_is_shown_at_the_call_that_ran,
    operands_are_those_of_the_assertion_with_the_sign_of_their_type,
    the_operands_of_a_property_are_those_of_the_assertion_that_failed,
);
