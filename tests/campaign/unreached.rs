//! The explanations of why a line was not reached.

use crate::support::{
    campaign::{assert_compiles, start},
    given,
    sandbox::Sandbox,
};
use alloy_primitives::B256;
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{Event, Options};
use bellwether_source::project::Config;
use expect_test::{Expect, expect};

/// Enough transactions for unreachability proofs: twice the tuning's `late_proofs`.
const TRANSACTIONS: u64 = 40_000;

/// Options for a search of this number of transactions.
fn search(executions: u64) -> Options {
    Options { workers: 1, seed: 1, executions: Some(executions), ..Options::default() }
}

/// Runs a campaign on the files of a sandbox until it idles.
fn campaign(sandbox: &mut Sandbox, options: Options) -> Campaign {
    let (campaign, events) = start(options);
    let build = sandbox.build();
    assert_compiles(&build);
    campaign.rebase(&build, &Config::default(), 1);
    while !matches!(events.recv(), Event::Quiet { .. }) {}
    campaign
}

/// Compares each unreached line of `A.sol` and its explanation, after only these call sequences of `A`.
fn check(mut sandbox: Sandbox, sequences: &[&str], expected: &Expect) {
    let options = given::replay_options(&mut sandbox, &Vec::from_iter(sequences.iter().map(|calls| ("A", *calls))));
    check_with(sandbox, options, expected);
}

fn check_with(mut sandbox: Sandbox, options: Options, expected: &Expect) {
    let campaign = campaign(&mut sandbox, options);
    let path = sandbox.root().join("A.sol");
    let text = std::fs::read_to_string(&path).unwrap();
    let survey = campaign.survey();
    let mut told = String::new();
    for (number, line) in (1..).zip(text.lines()) {
        if let Some(why) = survey.why_not_reached(&path, number) {
            told += &format!("{number}: {}\n    {why}\n", line.trim());
        }
    }
    campaign.stop();
    expected.assert_eq(&told);
}

#[test]
fn a_blocking_condition_is_shown_with_the_closest_call() {
    let sandbox = Sandbox::single(
        r#"contract A {
            uint256 total;
            uint256 immutable cap;
            constructor() { cap = 100; }
            function deposit(uint256 amount) external {
                require(amount <= cap && total + amount < 150, "full");
                total += amount;
                if (total > 200) {
                    total = 0;
                }
                if (total < 1000) return;
                total = 7;
            }
            function key(bytes32 preimage, uint64 n) external {
                if (keccak256(abi.encode(preimage)) == bytes32(uint256(n))) {
                    total = 1;
                } else {
                    total = 2;
                }
                for (uint256 i = 0; i < total && total > 5; i++) {
                    total = 3;
                }
            }
        }"#,
    );
    check(
        sandbox,
        &["deposit(80); deposit(69)", &format!("key({}, 7)", B256::ZERO)],
        &expect![[r#"
            11: total = 0;
                Not reached yet, in 3 transactions. `total > 200` in line 10 was never true. The closest call is `deposit(69)`, where `total` was 149.
            14: total = 7;
                Not reached yet, in 3 transactions. `total < 1000` in line 13 was never false. The closest call is `deposit(69)`, where `total` was 149.
            18: total = 1;
                Not reached yet, in 3 transactions. `keccak256(abi.encode(preimage)) == bytes32(uint256(n))` in line 17 was never true. The closest call is `key(0x0000…0000, 7)`, where `keccak256(abi.encode(preimage))` was 0x290d…e563 and `bytes32(uint256(n))` was 7.
            23: total = 3;
                Not reached yet, in 3 transactions. `i < total && total > 5` in line 22 was never true.
        "#]],
    );
}

#[test]
fn reverting_calls_explain_unreached_code() {
    let sandbox = Sandbox::new(
        r#"//- Base.sol
pragma solidity ^0.8.20;
abstract contract Base {
    error Early(uint256 at);
    modifier late() {
        if (block.timestamp < 2 ** 200) revert Early(block.timestamp);
        _;
    }
    function scale(uint256 x) internal pure virtual returns (uint256) {
        return x * 2;
    }
}
//- A.sol
pragma solidity ^0.8.20;
import "./Base.sol";
interface Feed { function price() external view returns (uint256); }
contract A is Base {
    uint256 stored;
    function settle(uint256 amount) external late {
        stored = scale(amount);
    }
    function read(uint256 amount) external {
        stored = Feed(address(this)).price();
        stored += amount;
    }
    function ask() external {
        try Feed(address(this)).price() returns (uint256 price) {
            stored = price;
        } catch {
            stored = 1;
        }
    }
    function price() external pure returns (uint256) {
        revert("none");
    }
}
"#,
    );
    // A function counts as always reverting after 100 calls. The call with ether reverts in another place.
    let calls = ["settle(7); ".repeat(100), "read(1); ".repeat(100), "read{value: 1}(1); ask()".to_owned()].concat();
    check(
        sandbox,
        &[&calls],
        &expect![[r#"
            7: stored = scale(amount);
                Not reached yet, in 202 transactions. `block.timestamp < 2 ** 200` in line 5 of Base.sol was never false. The closest call is `settle(7)`, where `block.timestamp` was 1700000000 and `2 ** 200` was 0x1000…0000. Every call of `settle` reverted after line 5 of Base.sol, the first one with revert Early.
            11: stored += amount;
                Not reached yet, in 202 transactions. `Feed(address(this)).price()` in line 10 failed each time. Every call of `read` reverted, the first one at line 10 with revert "none".
            15: stored = price;
                Not reached yet, in 202 transactions. `Feed(address(this)).price()` in line 14 never succeeded.
        "#]],
    );
}

#[test]
fn provably_unreachable_code_is_labelled() {
    let sandbox = Sandbox::single(
        "contract A {
            uint256 stored;
            function leave(uint256 steps) external {
                uint256 mode = 1;
                if (mode == 2) {
                    stored = steps;
                }
                stored = 1;
            }
        }",
    );
    check_with(
        sandbox,
        search(TRANSACTIONS),
        &expect![[r#"
        8: stored = steps;
            Cannot be reached: proved within this world. `mode == 2` in line 7 is never true.
    "#]],
    );
}

#[test]
fn nothing_is_explained_before_the_first_transaction() {
    let mut sandbox = Sandbox::single("contract A { function f(uint256 x) external { if (x == 7)\n revert(); } }");
    let campaign = campaign(&mut sandbox, search(0));
    assert_eq!(campaign.survey().why_not_reached(&sandbox.root().join("A.sol"), 4), None);
    campaign.stop();
}

#[test]
fn an_overflow_check_that_via_ir_inlines_is_no_branch() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n[profile.default]\nvia_ir = true\noptimizer = true\n//- src/A.sol
        pragma solidity ^0.8.0;
        contract A { string constant LOW = 'low'; uint256 total;
            function add(uint128 n) external { require(n > 9, LOW); total += n; } }",
    );
    let branches = campaign(&mut sandbox, search(2_000)).progress()[0].branches;
    assert_eq!((branches.covered, branches.known), (2, 2));
}
