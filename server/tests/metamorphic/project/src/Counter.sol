// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Counter {
    uint256 public count;

    /// #if_succeeds {:msg "adds"} count == old(count) + step;
    function add(uint8 step) external returns (uint256) {
        require(count + step <= 1000);
        return count += step;
    }
}
