// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Meter} from "../src/Meter.sol";

contract MeterRegressionTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    Meter meter;

    function setUp() public {
        meter = new Meter();
    }

    /// Bellwether finding 409e56fd49458587: invariant can be broken, src/Meter.sol:4.
    /// The rule: `total <= 300`.
    function test_add_keepsTotalInBounds() public {
        vm.prank(alice);
        meter.add(150);

        vm.prank(alice);
        meter.add(200);

        require(uint256(vm.load(address(meter), bytes32(uint256(0)))) <= 300, "expected total <= 300");
    }
}

interface Vm {
    function load(address account, bytes32 slot) external view returns (bytes32);
    function prank(address sender) external;
    function prank(address sender, address origin) external;
}
