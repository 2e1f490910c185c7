// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Meter} from "../src/Meter.sol";
import {BellwetherTest} from "./Support.bellwether.sol";

contract MeterBellwetherTest is BellwetherTest {
    // Finding 409e56fd49458587: invariant can be broken, src/Meter.sol:4.
    function test_regression_annotation_add() public {
        bool success;
        bytes memory result;

        vm.prank(owner);
        Meter meter = new Meter();

        vm.prank(owner);
        meter.add(150);

        vm.prank(owner);
        (success, result) = address(meter).call(abi.encodeWithSelector(meter.add.selector, 151));
        if (!success) return;
        uint256 totalAfter = _wordAt(address(meter), 0);
        // total <= 300
        require(totalAfter <= 300, "invariant can be broken: src/Meter.sol:4");
    }
}
