// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Fees {
    uint256 public fee;

    function setFee(uint256 to) external {
        fee = to;
    }
}
