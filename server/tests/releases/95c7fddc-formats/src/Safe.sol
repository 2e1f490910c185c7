// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

contract Safe {
    uint256 private code;
    bool public isOpen;

    constructor(uint256 code_) {
        code = code_;
    }

    function open(uint256 guess) external {
        if (guess == code && guess > type(uint128).max) isOpen = true;
    }

    function look() external view {
        assert(!isOpen);
    }
}
