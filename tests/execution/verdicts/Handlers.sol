// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm { function assertTrue(bool) external pure; }

contract Handler {
    uint256 public steps;

    function step() external { steps++; Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).assertTrue(false); } //= failed
    function panic(uint8 n) external { steps += 0; assert(n != 9); } //= failed
    function rest() external {}
}

contract Suite {
    Handler handler;

    function setUp() external { handler = new Handler(); }
    function invariant_holds() external view { require(handler.steps() < 1000); } //= passed
    function invariant_breaksLater() external view { //= failed
        Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).assertTrue(handler.steps() < 3);
    }
}
