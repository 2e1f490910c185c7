// SPDX-License-Identifier: MIT
pragma solidity >=0.8.13 <0.9.0;

import {Vm} from "./Vm.sol";

library stdError {
    bytes public constant assertionError = abi.encodeWithSignature("Panic(uint256)", 0x01);
}

abstract contract Test {
    Vm internal constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    function makeAddr(string memory name) internal pure returns (address) {
        return address(bytes20(keccak256(bytes(name))));
    }

    function bound(uint256 value, uint256 min, uint256 max) internal pure returns (uint256) {
        return value >= min && value <= max ? value : min + value % (max - min);
    }

    function skip(uint256 time) internal {
        vm.warp(block.timestamp + time);
    }

    function assertNotEq(bytes memory left, bytes memory right, string memory message) internal pure {
        vm.assertNotEq(left, right, message);
    }
}
