//! Overflows, and near misses that are intended or unreachable.

use crate::{
    given,
    support::{campaign, sandbox::Sandbox, told},
};
use alloy_primitives::U256;
use bellwether_source::project::Config;
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
pub(super) fn check(contract: &str, expected: Expect) {
    check_for("^0.8.0", contract, expected);
}

pub(super) fn check_for(solc: &str, contract: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", &format!("pragma solidity {solc};\n{contract}"));
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn a_wrapped_product_passes_a_payment_check() {
    check_for(
        "^0.5.0",
        "contract A { mapping(address => uint256) public sold;
            function buy(uint256 count) external payable {
                require(msg.value == count * 1 ether);
                sold[msg.sender] += count; } }",
        expect![[r#"
            warning[frozen-ether] 2: ether is frozen: buy{value: 1 ether}(1)
              Anyone can deposit ether, but no reachable code can send it: there is no call or creation with value, no `delegatecall` and no `selfdestruct`.
            warning[overflow] 4: product can wrap around: buy(2^238)
              2^238 * 1e18 is ≈4.417e89, which wraps to 0 in uint256. With the result capped at 2^256 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
            warning[overflow] 5: sum can wrap around: buy(2^255), buy(2^255)
              2^255 + 2^255 is 2^256, which wraps to 0 in uint256. `sold[alice]` becomes 0; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Every user can do it.
        "#]],
    );
}

#[test]
fn a_stored_underflow_is_reported() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function take(uint256 amount) external {
                unchecked { balances[msg.sender] -= amount; } } }",
        expect![[r#"
            warning[overflow] 4: difference can wrap around: take(1)
              0 - 1 is -1, which wraps to 2^256 − 1 in uint256. `balances[alice]` becomes 2^256 − 1; with the result capped at 0, it becomes 0. Every user can do it.
        "#]],
    );
}

#[test]
fn a_uint8_overflow_is_reported() {
    check(
        "contract A { uint8 public count; uint64 public other;
            function add(uint8 more) external {
                unchecked { count += more; } } }",
        expect![[r#"
            warning[overflow] 4: sum can wrap around: add(1), add(255)
              1 + 255 is 256, which wraps to 0 in uint8. `count` becomes 0; with the result capped at 255, it becomes 255. Every user can do it.
        "#]],
    );
}

#[test]
fn an_unsigned_difference_compared_with_zero_is_reported() {
    for (condition, solc) in
        [("points[msg.sender] - value >= 0", "^0.5.0"), ("0 <= (points[msg.sender] - value)", "^0.6.0")]
    {
        check_for(
            solc,
            &format!(
                "contract A {{ mapping(address => uint256) public points; mapping(address => bool) public done;
                function spend(uint256 value) external {{
                    require({condition});
                    done[msg.sender] = true; }} }}"
            ),
            expect![[r#"
                warning[overflow] 4: difference can wrap around: spend(1)
                  0 - 1 is -1, which wraps to 2^256 − 1 in uint256. It is compared with 0, and no uint256 is below that: the condition holds, whatever is subtracted. Every user can do it.
            "#]],
        );
    }
}

#[test]
fn a_signed_difference_may_be_negative() {
    check_for(
        "^0.5.0",
        "contract A { mapping(address => int256) public points; mapping(address => bool) public done;
            function spend(int256 value) external {
                require(value > 0 && value < 1000 && points[msg.sender] - value >= 0);
                done[msg.sender] = true; } }",
        expect![[""]],
    );
}

#[test]
fn a_stored_overflow_in_assembly_is_reported() {
    check(
        "contract A { uint256 public total;
            function add(uint256 amount) external { assembly {
                let sum := add(sload(total.slot), amount)
                sstore(total.slot, sum) } } }",
        expect![[r#"
            warning[overflow] 4: sum can wrap around: add(1), add(2^256 − 1)
              1 + (2^256 − 1) is 2^256, which wraps to 0 in uint256. `total` becomes 0; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Every user can do it.
        "#]],
    );
}

#[test]
fn a_wrapped_payment_is_reported() {
    let source = "contract A { receive() external payable {}
        function pay(uint256 count) external payable {
            require(msg.value > 100);
            unchecked { payable(msg.sender).transfer(count * 2); } } }";
    let build = Sandbox::single(source).build();
    let wraps = format!("alice: pay{{value: 101}}({})", U256::ONE << 255);
    assert_eq!(given::verdict(&build, "A", &wraps), "warning[overflow]");
    assert_eq!(given::verdict(&build, "A", "alice: pay{value: 101}(50)"), "");
}

#[test]
fn a_logged_overflow_is_a_warning() {
    check(
        "contract A { event Told(uint256 number);
            function tell(uint256 number) external {
                unchecked { emit Told(number + 1); } } }",
        expect![[r#"
            warning[overflow] 4: sum can wrap around: tell(2^256 − 1)
              (2^256 − 1) + 1 is 2^256, which wraps to 0 in uint256. With the result capped at 2^256 − 1, the call logs something else. Every user can do it.
        "#]],
    );
}

#[test]
fn an_unused_overflow_is_no_finding() {
    check(
        "contract A { uint256 public total;
            function add(uint256 amount) external returns (uint256 sum) {
                unchecked { sum = total + amount; }
                total = 1; } }",
        expect![[""]],
    );
}

#[test]
fn a_checked_result_is_no_finding() {
    check_for(
        "^0.6.0",
        "contract A { uint256 public total; uint256 public misses; uint8 public small;
            function add(uint256 amount) external {
                uint256 sum = total + amount;
                if (sum < amount) { misses = 1; } else { total = sum; } }
            function twice(uint256 amount) external {
                uint256 product = amount * 2;
                require(product / 2 == amount);
                total = product; }
            function narrow(uint256 amount) external {
                require(uint8(amount) == amount);
                small = uint8(amount); } }",
        expect![[""]],
    );
}

#[test]
fn checked_operands_are_no_finding() {
    check_for(
        "^0.7.0",
        "contract A { mapping(address => uint256) public balances;
            constructor() { balances[msg.sender] = 1000; }
            function move(address to, uint256 amount) external {
                require(balances[msg.sender] >= amount);
                balances[msg.sender] -= amount;
                balances[to] += amount; }
            function fill() external { if (balances[msg.sender] == 0) balances[msg.sender] = 10; } }",
        expect![[""]],
    );
}

#[test]
fn an_owner_only_overflow_is_information() {
    given::check(
        "add(1e77); add(1e77)",
        "contract A { address owner = msg.sender; uint256 public total;
            function add(uint256 amount) external {
                require(msg.sender == owner);
                unchecked { total += amount; } } }",
        expect![[r#"
            information[overflow] 5: arithmetic can overflow in a privileged call: add(1e77), add(1e77)
              1e77 + 1e77 is 2e77, which wraps to ≈8.420e76 in uint256. `total` becomes ≈8.420e76; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Reported as information: only a privileged account can trigger it.
        "#]],
    );
}

#[test]
fn an_overflow_that_needs_a_huge_grant_is_information() {
    check(
        "contract A { address owner = msg.sender; uint256 public grant; mapping(address => uint256) public balances;
            function set(uint256 amount) external { require(msg.sender == owner); grant = amount; }
            function claim() external { balances[msg.sender] = grant; }
            function give(address to, uint256 amount) external {
                require(balances[msg.sender] >= amount);
                balances[msg.sender] -= amount;
                unchecked { balances[to] += amount; } } }",
        expect![[r#"
            information[overflow] 8: sum can wrap around: set(2^255), claim(), claim(), give(owner, 2^255)
              2^255 + 2^255 is 2^256, which wraps to 0 in uint256. `balances[owner]` becomes 0; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Reported as information: it needs an amount above 2^112 from a privileged account.
        "#]],
    );
}

#[test]
fn unchecked_loop_counters_are_no_finding() {
    check(
        "contract A { uint256 public sum;
            function add(uint256[] calldata numbers) external { unchecked {
                for (uint256 i = 0; i < numbers.length; ++i) sum ^= numbers[i];
                for (uint256 i = numbers.length; i-- > 0;) sum ^= numbers[i] >> 1;
                for (uint256 i = numbers.length - 1; i < numbers.length; --i) sum ^= numbers[i] >> 2; } } }",
        expect![[""]],
    );
}

#[test]
fn hashing_and_bit_tricks_are_no_finding() {
    check(
        "contract A { uint256 public seed; uint256 public low; uint128 public right; uint128 public left; uint64 public sum = 7;
            function roll(uint256 salt) external { unchecked { seed = seed * 6364136223846793005 + salt; } }
            function mix(uint256 salt) external { unchecked { seed = uint256(keccak256(abi.encode(salt))) + seed; } }
            function feed(uint64 word) external { unchecked { sum = (sum ^ word) * 1099511628211; } }
            function lowest(uint256 word) external { unchecked { low = word & (~word + 1); } }
            function negate(int256 word) external { unchecked { low = uint256(-word); } }
            function split(uint256 word) external { right = uint128(word); left = uint128(word >> 128); }
            function mark(uint256 index) external { low |= 1 << uint8(index); seed = uint160(index % 1000); } }",
        expect![""],
    );
}

#[test]
fn a_512_bit_product_is_no_finding() {
    check(
        "contract A { uint256 public low; uint256 public high;
            function product(uint256 a, uint256 b) external { unchecked {
                uint256 mm = mulmod(a, b, type(uint256).max);
                low = a * b;
                high = mm - low - (mm < low ? 1 : 0); } } }",
        expect![[""]],
    );
}

#[test]
fn a_price_accumulator_is_no_finding() {
    check_for(
        "^0.5.16",
        "contract A { uint256 public accumulator; uint112 public reserve = 1; uint32 public last;
            function sync(uint112 amount) external {
                require(amount > 0);
                uint32 time = uint32(block.timestamp % 2**32);
                uint32 elapsed = time - last;
                accumulator += uint256(reserve) * elapsed;
                reserve = amount;
                last = time; } }",
        expect![[""]],
    );
}

/// Each kind of operation.
const OPERATIONS: &str = "pragma solidity ^0.8.20;
    contract A { uint256 public total; mapping(address => uint256) public balances; uint128 public left; uint64 public until;
        function add(uint256 amount) external {
            unchecked { total += amount; } }
        function take(uint256 amount) external { unchecked {
            balances[msg.sender] = balances[msg.sender] - amount; } }
        function many(uint256 count, uint256 each) external { unchecked {
            uint256 all = count * each;
            require(all < 1000 && count > 0 && each > 0);
            total = all; } }
        function store(uint256 amount) external { assembly {
            sstore(total.slot, add(sload(total.slot), amount)) } }
        function wait(uint256 time) external {
            until = uint64(block.timestamp + time); } }";

/// The findings in [`OPERATIONS`] with these compiler settings.
fn found_when_compiled(optimizer: bool, via_ir: bool) -> String {
    let mut sandbox = Sandbox::new("");
    sandbox.write("foundry.toml", &format!("[profile.default]\noptimizer = {optimizer}\nvia_ir = {via_ir}\n"));
    sandbox.write("src/A.sol", OPERATIONS);
    let found = told::findings(&mut sandbox);
    let heads = found.lines().filter(|line| !line.starts_with(' ')).filter_map(|line| line.rsplit_once(": "));
    let places: Vec<&str> = heads.filter_map(|(head, _)| head.split_once(' ')).map(|(_, place)| place).collect();
    places.join("; ")
}

#[test]
fn operations_are_identified_with_and_without_the_optimizer() {
    for optimizer in [false, true] {
        expect!["4: sum can wrap around; 6: difference can wrap around; 8: product can wrap around; 12: sum can wrap around; 14: conversion can lose digits"]
            .assert_eq(&found_when_compiled(optimizer, false));
    }
}

/// With via-IR, a conversion is indistinguishable from any other mask.
#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn operations_are_identified_via_ir() {
    for optimizer in [false, true] {
        expect![
            "4: sum can wrap around; 6: difference can wrap around; 8: product can wrap around; 12: sum can wrap around"
        ]
        .assert_eq(&found_when_compiled(optimizer, true));
    }
}

#[test]
fn a_comparison_that_the_optimizer_turns_into_a_subtraction_is_no_overflow() {
    let mut sandbox = Sandbox::new("");
    sandbox.write("foundry.toml", "[profile.default]\noptimizer = true\nvia_ir = true\n");
    sandbox.write(
        "src/A.sol",
        "pragma solidity ^0.8.20;
        contract A { uint256 public total; uint256 public round;
            function next(uint256 goal) external { if (round == goal) total += 1; else total += 5; }
            function take(uint256 amount) external { require(amount <= total); unchecked { total -= amount; } } }",
    );
    assert_eq!(told::findings(&mut sandbox), "");
}

#[test]
fn intentionally_wrapping_counters_are_information() {
    check(
        "contract A { struct Tick { uint256 outside; uint32 last; } mapping(uint256 => Tick) public ticks; uint256 public total;
            function cross(uint256 tick, uint256 global) external { unchecked {
                ticks[tick].outside = global - ticks[tick].outside; } }
            function elapsed(uint256 tick, uint32 timestamp) external { unchecked {
                total = timestamp - ticks[tick].last;
                ticks[tick].last = timestamp; } }
            function add(uint256 amount) external { unchecked {
                total += amount; // overflow is desired
            } } }",
        expect![[r#"
            warning[overflow] 6: difference can wrap around: elapsed(0, 1), elapsed(0, 0)
              0 - 1 is -1, which wraps to 4294967295 in uint32. `total` becomes 4294967295; with the result capped at 0, it becomes 0. Every user can do it.
            warning[overflow] 9: sum can wrap around: elapsed(0, 1), add(2^256 − 1)
              1 + (2^256 − 1) is 2^256, which wraps to 0 in uint256. `total` becomes 0; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Every user can do it.
        "#]],
    );
}

#[test]
fn an_overflow_in_a_fallback_is_reported() {
    check(
        "contract B { uint256 public total;
            fallback() external {
                unchecked { total -= 1; } } }
        contract A { B b = new B();
            function poke() external { (bool ok,) = address(b).call(\"\"); require(ok); } }",
        expect![[r#"
            warning[overflow] 4: difference can wrap around: fallback(0x)
              0 - 1 is -1, which wraps to 2^256 − 1 in uint256. `total` becomes 2^256 − 1; with the result capped at 0, it becomes 0. Every user can do it.
        "#]],
    );
}

#[test]
fn an_overflow_that_bypasses_safe_math_is_reported() {
    check_for(
        "^0.4.24",
        "library SafeMath { function sub(uint256 a, uint256 b) internal pure returns (uint256) { assert(b <= a); return a - b; } }
        contract A { using SafeMath for uint256; mapping(address => uint256) public balances;
            function hand(address one, address other, uint256 each) public {
                uint256 amount = 2 * each;
                balances[msg.sender] = balances[msg.sender].sub(amount);
                balances[one] = each;
                balances[other] = each; } }",
        expect![[r#"
            warning[overflow] 5: product can wrap around: hand(address(0), owner, 2^255)
              2 * 2^255 is 2^256, which wraps to 0 in uint256. With the result capped at 2^256 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
            information[assertion] 6: a library's guard can refuse this: hand(owner, owner, 1)
              The check only rejects invalid arguments: `hand(owner, owner, 0)` passes.
        "#]],
    );
}

#[test]
fn a_wrapped_price_in_assembly_is_reported() {
    check(
        "contract A { mapping(address => uint256) public berths;
            function quote(uint256 units) public pure returns (uint256 cost) {
                uint256 price = 1 ether;
                assembly { cost := mul(units, price) } }
            function reserve(uint256 units) external payable {
                require(units > 0 && msg.value == quote(units));
                berths[msg.sender] += units; }
            function collect() external { payable(address(1)).transfer(address(this).balance); } }",
        expect![[r#"
            warning[overflow] 5: product can wrap around: reserve(2^238)
              2^238 * 1e18 is ≈4.417e89, which wraps to 0 in uint256. With the result capped at 2^256 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn a_wrapped_amount_in_assembly_is_reported() {
    check(
        "contract A { mapping(address => uint256) public balances;
            constructor() { balances[msg.sender] = 1 ether; }
            function give(address to, uint256 amount) external {
                uint256 fee = 1000; uint256 net;
                require(balances[msg.sender] >= amount);
                assembly { net := sub(amount, fee) }
                balances[msg.sender] -= amount;
                balances[to] += net; } }",
        expect![[r#"
            warning[overflow] 7: difference can wrap around: give(alice, 0)
              0 - 1000 is -1000, which wraps to 2^256 − 1000 in uint256. `balances[alice]` becomes 2^256 − 1000; with the result capped at 0, it becomes 0. Every user can do it.
        "#]],
    );
}

#[test]
fn a_wrapped_duration_in_assembly_is_reported() {
    check(
        "contract A { mapping(address => uint256) public left; mapping(address => uint256) until;
            function open() external { until[msg.sender] = block.timestamp + 5; }
            function back() external {
                uint256 end = until[msg.sender]; uint256 time;
                require(end != 0);
                assembly { time := sub(end, timestamp()) }
                left[msg.sender] = time; } }",
        expect![[r#"
            warning[overflow] 7: difference can wrap around: open(), back()
              1700000005 - 1700000006 is -1, which wraps to 2^256 − 1 in uint256. `left[alice]` becomes 2^256 − 1; with the result capped at 0, it becomes 0. Every user can do it.
        "#]],
    );
}

#[test]
fn pointer_arithmetic_is_no_finding() {
    check(
        "contract A { bytes32 public last;
            function keep(bytes memory text, uint256 at) external {
                require(at < text.length);
                uint256 from; uint256 end; uint256 before; uint256 less = type(uint256).max;
                assembly {
                    from := add(text, 32)
                    end := add(from, at)
                    before := sub(end, 1)
                    before := add(before, less)
                    sstore(last.slot, mload(before)) } } }",
        expect![[""]],
    );
}

#[test]
fn a_function_named_for_wrapping_is_information() {
    given::check(
        "alice: add(1e77); alice: add(1e77)",
        "contract A { uint256 public total;
            function wrapAdd(uint256 a, uint256 b) internal pure returns (uint256) { unchecked { return a + b; } }
            function add(uint256 amount) external { total = wrapAdd(total, amount); } }",
        expect![[r#"
            warning[overflow] 3: sum can wrap around: add(1e77), add(1e77)
              1e77 + 1e77 is 2e77, which wraps to ≈8.420e76 in uint256. `total` becomes ≈8.420e76; with the result capped at 2^256 − 1, it becomes 2^256 − 1. Every user can do it.
        "#]],
    );
}

#[test]
fn arithmetic_on_a_hash_may_wrap() {
    check(
        "contract A { uint256 public minted; mapping(uint256 => uint64) public seed;
            function mint() external { seed[++minted] = mix(uint64(uint256(keccak256(abi.encode(msg.sender, minted))))); }
            function mix(uint64 x) internal pure returns (uint64 z) {
                unchecked { z = x + 0x9e3779b97f4a7c15; z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9; } } }",
        expect![[""]],
    );
}

/// A token of which the deployer holds everything, with a batch payment under this condition.
fn batch_token(condition: &str) -> String {
    format!(
        "contract A {{ address owner = msg.sender; mapping(address => uint256) public balanceOf;
            constructor() {{ balanceOf[owner] = 1e24; }}
            function transfer(address to, uint256 n) external {{ balanceOf[msg.sender] -= n; balanceOf[to] += n; }}
            function pay(address a, address b, uint256 n) external {{
                uint256 total; unchecked {{ total = n * 2; }}
                require({condition});
                balanceOf[msg.sender] -= total; balanceOf[a] += n; balanceOf[b] += n; }} }}"
    )
}

#[test]
fn a_token_balance_is_no_privilege() {
    let [open, guarded] = ["true", "msg.sender == owner"].map(|it| Sandbox::single(&batch_token(it)).build());
    // The first needs two distinct recipients, and the second also a balance.
    for excess in [0_u64, 1] {
        let pay = format!("pay(owner, alice, {})", (U256::ONE << 255_usize) + U256::from(excess));
        assert!(!given::verdict(&open, "A", &pay).contains("information[overflow]"));
        assert!(given::verdict(&open, "A", &format!("transfer(bob, 2); bob: {pay}")).contains("warning[overflow]"));
        assert!(given::verdict(&guarded, "A", &pay).contains("information[overflow]"));
    }
}

#[test]
fn an_overflow_of_the_only_holder_is_shown_with_a_user() {
    let build = Sandbox::single(&batch_token("n == 2 ** 255 + 1e20")).build();
    for seed in campaign::SEEDS {
        let found = told::text(&campaign::fuzz_build(&build, &Config::default(), seed, 3_000).findings);
        assert!(found.contains("warning[overflow]"), "seed {seed}: {found}");
    }
}
