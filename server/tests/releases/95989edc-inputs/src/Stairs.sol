// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// Fails only after more calls than a sequence of an earlier release had.
contract Stairs {
    uint256 height;

    function climb() external {
        height++;
    }

    function check() external view {
        assert(height < 60);
    }
}
