// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

contract Latch {
    bool transient open;
    uint256 public passes;

    function unlock() external {
        open = true;
    }

    function pass() external {
        passes += 1;
        assert(!open);
    }
}
