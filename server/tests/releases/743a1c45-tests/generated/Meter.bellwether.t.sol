// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Meter} from "../src/Meter.sol";

contract MeterRegressionTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Meter meter;

    function setUp() public {
        meter = new Meter();
    }

    /// Bellwether finding 409e56fd49458587: invariant can be broken, src/Meter.sol:4.
    /// The rule: `total <= 300`.
    function test_add_keepsTotalInBounds() public {
        meter.add(150);

        try meter.add(151) {} catch {} // Reverting is a valid fix.
        uint256 totalAfter = uint256(vm.load(address(meter), bytes32(uint256(0))));
        require(totalAfter <= 300, "expected total <= 300");
    }
}

interface Vm {
    function load(address account, bytes32 slot) external view returns (bytes32);
}
