// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// #invariant total <= 300;
contract Meter {
    uint256 total;

    function add(uint8 amount) external {
        total += amount;
    }

    /// #if_succeeds total == old(total) - amount;
    function take(uint8 amount) external {
        require(amount <= total);
        total -= amount / 2;
    }
}
