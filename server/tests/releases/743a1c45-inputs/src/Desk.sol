// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface IBorrower {
    function onLoan() external returns (uint256 fee, uint256 term);
}

/// Fails only if a callback returns several words.
contract Desk {
    uint256 public longest;

    function borrow() external {
        (uint256 fee, uint256 term) = IBorrower(msg.sender).onLoan();
        require(fee > 5);
        longest = term;
        assert(longest <= 1000);
    }
}
