// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Counter} from "../src/Counter.sol";

contract CounterTest {
    Counter counter;

    function setUp() public {
        counter = new Counter();
    }

    function test_startsAtZero() public view {
        require(counter.count() == 0);
    }

    function testFuzz_adds(uint8 step) public {
        require(counter.add(step) == step);
    }

    function invariant_capped() public view {
        require(counter.count() <= 1000);
    }
}
