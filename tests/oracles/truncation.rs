//! Downcasts that lose bits, and near misses that are bounded or harmless.

use crate::{
    overflow::{check, check_for},
    support::{sandbox::Sandbox, told},
};
use expect_test::expect;

#[test]
fn a_truncated_price_allows_free_purchases() {
    check(
        "contract A { mapping(address => uint256) public gems;
            function craft(uint256 amount) external payable {
                uint96 cost = uint96(amount * 1e15);
                require(amount > 0 && msg.value >= cost);
                gems[msg.sender] += amount; }
            function leave(uint256 amount) external { gems[msg.sender] -= amount; payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[overflow] 4: conversion can lose digits: craft(2^81)
              ≈2.417e39 does not fit in uint96, and is truncated to 0. With the result capped at 2^96 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
            warning[ether-theft] 7: anyone can take ether: craft{value: 1 wei}(2^81), craft(2^81), leave(1)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
        "#]],
    );
}

#[test]
fn a_stored_truncation_is_reported() {
    check(
        "contract A { uint64 public until;
            function wait(uint256 time) external {
                until = uint64(block.timestamp + time); } }",
        expect![[r#"
            warning[overflow] 4: conversion can lose digits: wait(18446744072009551616)
              18446744073709551616 does not fit in uint64, and is truncated to 0. `until` becomes 0; with the result capped at 18446744073709551615, it becomes 18446744073709551615. Every user can do it.
        "#]],
    );
}

#[test]
fn a_truncated_struct_member_is_reported() {
    for solc in ["^0.5.0", "^0.8.0"] {
        check_for(
            solc,
            "contract A { struct Lot { address seller; uint64 price; bool gone; uint64 until; uint32 kind; }
                Lot[] lots;
                function offer(uint256 price, uint64 until, uint256 kind) external {
                    require(until > 7 && kind < 9);
                    lots.push(Lot(msg.sender,
                        uint64(price), false, until, uint32(kind))); } }",
            expect![[r#"
                warning[overflow] 7: conversion can lose digits: offer(18446744073709551616, 8, 0)
                  18446744073709551616 does not fit in uint64, and is truncated to 0. `lots[0].price` becomes 0; with the result capped at 18446744073709551615, it becomes 18446744073709551615. Every user can do it.
            "#]],
        );
    }
}

#[test]
fn only_the_unchecked_of_two_truncations_is_reported() {
    check(
        "contract A { struct Range { uint128 from; uint128 to; }
            mapping(uint256 => Range) ranges;
            function set(uint256 from, uint256 to) external {
                require(from <= type(uint128).max);
                ranges[1] = Range({
                    from: uint128(from),
                    to: uint128(to) }); } }",
        expect![[r#"
            warning[overflow] 8: conversion can lose digits: set(0, 2^128)
              2^128 does not fit in uint128, and is truncated to 0. `ranges[1].to` becomes 0; with the result capped at 2^128 − 1, it becomes 2^128 − 1. Every user can do it.
        "#]],
    );
}

#[test]
fn a_truncated_operand_is_reported() {
    check(
        "contract A { mapping(address => uint96) public balances; mapping(address => uint256) public minted;
            function pay() external payable { balances[msg.sender] += uint96(msg.value); }
            function leave(address to, uint256 amount) external {
                balances[msg.sender] -= uint96(amount);
                minted[to] += amount; } }",
        expect![[r#"
            warning[frozen-ether] 2: ether is frozen: pay{value: 1 wei}()
              Anyone can deposit ether, but no reachable code can send it: there is no call or creation with value, no `delegatecall` and no `selfdestruct`.
            warning[overflow] 5: conversion can lose digits: leave(owner, 2^96)
              2^96 does not fit in uint96, and is truncated to 0. With the result capped at 2^96 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn a_truncation_in_memory_or_a_local_is_reported() {
    check(
        "contract A { mapping(address => uint256) public points; mapping(address => uint256) public frames;
            struct Order { address keeper; uint64 frames; uint32 cost; }
            function order(uint64 count) external {
                Order memory placed;
                placed.frames = count;
                placed.cost = uint32(count);
                require(points[msg.sender] >= placed.cost);
                frames[msg.sender] += placed.frames; }
            function take(uint64 count) external {
                uint32 cost = uint32(count);
                points[msg.sender] -= cost;
                frames[msg.sender] += count; } }",
        expect![[r#"
            warning[overflow] 7: conversion can lose digits: order(12884901888)
              12884901888 does not fit in uint32, and is truncated to 0. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
            warning[overflow] 11: conversion can lose digits: take(12884901888)
              12884901888 does not fit in uint32, and is truncated to 0. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

/// A tariff that takes a 32-bit weight, and its caller.
const TARIFF: &str =
    "contract Tariff { function quote(uint32 kilos) external pure returns (uint256) { return 5 + uint256(kilos); } }
    contract A { Tariff tariff = new Tariff(); mapping(uint256 => uint256) public booked; uint256 public count;
        function book(uint256 kilos) external payable {
            require(kilos > 0);
            require(msg.value == tariff.quote(uint32(kilos)));
            booked[++count] = kilos; } }";

#[test]
fn a_truncated_external_argument_is_reported() {
    check_for(
        "0.7.6",
        TARIFF,
        expect![[r#"
            warning[frozen-ether] 3: ether is frozen: book{value: 6 wei}(1)
              Anyone can deposit ether, but no reachable code can send it: there is no call or creation with value, no `delegatecall` and no `selfdestruct`.
            warning[overflow] 6: conversion can lose digits: book{value: 7 wei}(4294967298)
              4294967298 does not fit in uint32, and is truncated to 2. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
    check_for(
        "0.8.37",
        TARIFF,
        expect![[r#"
            warning[frozen-ether] 3: ether is frozen: book{value: 6 wei}(1)
              Anyone can deposit ether, but no reachable code can send it: there is no call or creation with value, no `delegatecall` and no `selfdestruct`.
            warning[overflow] 6: conversion can lose digits: book{value: 7 wei}(4294967298)
              4294967298 does not fit in uint32, and is truncated to 2. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

/// A contract that passes a 32-bit count to its own price function.
fn airtime(guard: &str) -> String {
    format!(
        "contract A {{ mapping(address => uint256) public secondsOf;
        function quote(uint32 count) public pure returns (uint256) {{ uint256 full = uint256(count) * 2; return count >= 600 ? full - full / 10 : full; }}
        function buy(uint256 count) external payable {{
            {guard}
            require(msg.value == quote(uint32(count)));
            secondsOf[msg.sender] = count; }}
        function collect() external {{ payable(address(1)).transfer(address(this).balance); }} }}"
    )
}

#[test]
fn a_truncated_internal_argument_is_reported() {
    check_for(
        "0.6.12",
        &airtime(""),
        expect![[r#"
            warning[overflow] 6: conversion can lose digits: buy(2e31)
              2e31 does not fit in uint32, and is truncated to 0. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
    check_for(
        "0.8.37",
        &airtime(""),
        expect![[r#"
            warning[overflow] 6: conversion can lose digits: buy(2e31)
              2e31 does not fit in uint32, and is truncated to 0. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn a_bounded_downcast_is_no_finding() {
    check_for("0.6.12", &airtime("require(count < 2**32);"), expect![[""]]);
    check_for("0.8.37", &airtime("require(count < 2**32);"), expect![[""]]);
}

#[test]
fn a_truncation_in_a_shared_helper_is_reported() {
    check(
        "contract A { mapping(address => uint96) public free; mapping(address => uint96) public bound; uint256 public highest;
            function topUp() external payable { free[msg.sender] += uint96(msg.value); }
            function bid(uint256 credits) external {
                require(credits > highest);
                bind(msg.sender, credits);
                highest = credits; }
            function bind(address who, uint256 credits) internal {
                uint96 part = uint96(credits);
                free[who] -= part;
                bound[who] += part; }
            function leave(uint96 credits) external { free[msg.sender] -= credits; payable(msg.sender).transfer(credits); } }",
        expect![[r#"
            warning[overflow] 9: conversion can lose digits: bid(2^96)
              2^96 does not fit in uint96, and is truncated to 0. With the result capped at 2^96 − 1, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn a_truncation_that_passes_a_check_is_reported() {
    check(
        "contract A { uint256 public sold;
            function buy(uint256 count) external {
                require(uint32(count) <= 100);
                sold += count; } }",
        expect![[r#"
            warning[overflow] 4: conversion can lose digits: buy(2e31)
              2e31 does not fit in uint32, and is truncated to 0. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn a_harmless_truncation_is_no_finding() {
    check(
        "contract A { uint256 public count; event Bought(uint32 count);
            function buy(uint256 amount) external {
                emit Bought(uint32(amount));
                count += half(uint32(amount)); }
            function half(uint32 amount) private pure returns (uint32) { return 100 - amount / 2; } }",
        expect![[""]],
    );
}

#[test]
fn a_truncated_quantity_in_a_price_is_reported() {
    check(
        "contract A { mapping(address => uint256) public seats;
            function buy(uint256 count) external payable {
                uint16 units = uint16(count);
                require(msg.value == units * 0.01 ether);
                seats[msg.sender] += count; }
            function collect() external { payable(address(1)).transfer(address(this).balance); } }",
        expect![[r#"
            warning[overflow] 4: conversion can lose digits: buy(2e15)
              2e15 does not fit in uint16, and is truncated to 0. With the result capped at 65535, the call reverts: only the wrong result lets it through. Every user can do it.
        "#]],
    );
}

#[test]
fn the_mask_of_a_packed_slot_is_no_truncation() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n[profile.default]\noptimizer = true\noptimizer_runs = 8000\n//- src/A.sol\npragma solidity ^0.8.0;
        contract A { uint64 public first; uint64 public last; uint128 public locked; uint256 public total; event Harvest(address by);
            function cast(uint256 x) internal pure returns (uint128) { require(x < 1 << 128); return uint128(x); }
            function harvest(uint256 amount) external {
                if (first == 0) first = uint64(block.timestamp);
                locked = cast(amount);
                total = amount;
                last = uint64(block.timestamp);
                emit Harvest(msg.sender); } }",
    );
    assert_eq!(told::findings(&mut sandbox), "");
}
