//! For each search technique, a bug that is found with it and missed without it. One seed may be lucky, so the majority
//! of several decides.

use crate::support::{
    campaign::{SEEDS, start},
    sandbox::Sandbox,
};
use bellwether_fuzzer::{Event, Options, Techniques};
use bellwether_source::{compile::Build, project::Config};
use std::sync::Arc;

/// Transactions per campaign. Heuristic: a few times what the technique needs.
const EXECUTIONS: u64 = 20_000;

/// Whether this seed finds anything with the named techniques off.
fn finds(build: &Arc<Build>, without: &[&str], seed: u64) -> bool {
    let mut techniques = Techniques::default();
    without.iter().for_each(|name| assert!(techniques.switch_off(name), "{name}"));
    let options = Options { workers: 1, seed, executions: Some(EXECUTIONS), techniques, ..Options::default() };
    let (campaign, events) = start(options);
    campaign.rebase(build, &Config::default(), 1);
    let found = events.iter().find_map(|event| match event {
        Event::Found { .. } => Some(true),
        Event::Quiet { .. } => Some(false),
        _ => None,
    });
    campaign.stop();
    found.unwrap()
}

/// The majority's result. Stops as soon as the remaining seeds cannot change it.
fn most_seeds_find(build: &Arc<Build>, without: &[&str]) -> bool {
    let (mut votes, half) = ([0, 0], SEEDS.count() / 2);
    let decided = SEEDS.map(|seed| finds(build, without, seed)).find(|found| {
        votes[usize::from(*found)] += 1;
        votes[usize::from(*found)] > half
    });
    decided.expect("the number of seeds is odd")
}

fn check(without: &[&str], source: &str) {
    let build = Sandbox::single(source).build();
    assert!(most_seeds_find(&build, &[]), "not found with everything");
    assert!(!most_seeds_find(&build, without), "found without {without:?}");
}

#[test]
fn prediction_solves_a_linear_equation() {
    check(
        &["prediction", "just-missed"],
        "contract A { function f(uint256 a, uint256 b) external pure {
            unchecked { if (3 * a + b == 77_777_777_123 && a > b + 4_444_444) { assert(false); } }
        } }",
    );
}

#[test]
fn prediction_solves_a_cubic() {
    // Approaching the value step by step gets there too, hundreds of times later.
    check(
        &["prediction", "just-missed"],
        "contract A { function f(uint128 x) external pure { unchecked {
            assert(uint256(x) * x * x + x != 1_881_676_371_789_154_984_353_858);
        } } }",
    );
}

#[test]
fn prediction_flips_the_bits_that_differ() {
    check(
        &["prediction"],
        "contract A { function f(int128 key, bytes4 tag) external pure {
            if ((uint256(uint128(key)) << 32) ^ 0x5eed_0000_5eed_0000_5eed == 0xbeef_0003_beef_0000_5eed) {
                assert(tag ^ 0x5eed5eed != 0xbeef0004);
            } } }",
    );
    // Other techniques solve this one too, on some seeds.
    let plain = "contract A { function f(uint256 key) external pure { assert(key ^ 0x5eed_5eed_5eed_5eed != 0xbeef_0004_beef_0004); } }";
    assert!(most_seeds_find(&Sandbox::single(plain).build(), &[]));
}

#[test]
fn prediction_solves_systems_that_wrap() {
    check(
        &["prediction"],
        "contract A { function f(uint64 a, uint64 b, uint64 c) external pure { unchecked {
            if (13 * a + 11 * b == 5) { if (a + 7 * b + c == 9_223_372_036_854_775_808) { if (c + 3 * a > 1 << 62) { assert(false); } } }
        } } }",
    );
}

#[test]
fn prediction_preserves_an_earlier_equality() {
    check(
        &["prediction"],
        "contract A { function f(uint64 a, uint64 b) external pure { unchecked {
            if (3 * a + 3 * b + 197 == 273_000_000_000_587) { assert(3 * a + 13 * b + 694 != 273_000_000_001_154); }
        } } }",
    );
}

#[test]
fn demand_driven_search_finds_the_needed_state() {
    check(
        &["demand-driven"],
        "contract A { uint256 noted; uint256 current;
            function note(uint256 number) external { noted = number; }
            function takeOver() external { current = noted; }
            function look() external view { unchecked { assert(7 * current + 3 != 691_358_024_710); } }
        }",
    );
}

#[test]
fn demand_driven_search_changes_setup_arguments() {
    for source in [
        // The argument goes to a slot, to an immutable, and to an initializer.
        "contract A { uint256 public cap; constructor(uint128 n) { cap = n; }
           function f() external view { assert(3 * cap + 11 != 1_000_000_000_000_123_457); } }",
        "contract A { uint128 immutable CAP; bool started; constructor(uint128 n) { CAP = n; }
           function start() external { started = true; }
           function f(uint8 x) external view { if (started && x == 7) assert(3 * uint256(CAP) + 11 != 1_000_000_000_000_123_457); } }",
        "contract A { uint256 a; bool done; function initialize(uint128 n) external { require(!done); done = true; a = n; }
           function f() external view { assert(5 * a != 1_000_000_000_000_123_455); } }",
    ] {
        check(&["demand-driven"], source);
    }
}

#[test]
fn demand_driven_search_handles_packed_slots() {
    check(
        &["demand-driven"],
        "contract A { uint64 a; uint64 b; uint128 c;
            function put(uint64 x, uint64 y) external { a = x; b = y; c = 5; }
            function look() external view { unchecked { assert(7 * uint256(b) + 3 != 691_358_024_710); } }
        }",
    );
}

#[test]
fn input_to_state_copies_a_hash_preimage() {
    check(
        &["input-to-state"],
        "contract A { bytes32 hash;
            function lock(bytes calldata secret) external { require(secret.length > 20); hash = keccak256(secret); }
            function guess(string calldata secret) external view { require(bytes(secret).length > 20); assert(keccak256(bytes(secret)) != hash); }
        }",
    );
}
