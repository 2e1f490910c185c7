// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// Fails only after a call with a low gas limit.
contract Relay {
    uint256 dropped;

    function relay() external {
        if (gasleft() < 200_000) dropped++;
    }

    function check() external view {
        assert(dropped == 0);
    }
}
