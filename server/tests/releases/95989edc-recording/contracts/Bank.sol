// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

library Codes {
    function isValid(uint256 code) external pure returns (bool) {
        return sha256(abi.encode(code)) == 0x79b21cf063351a4e2df08b7f24585ffe410ffcd8bd9c3d299360364d60e9bb2c;
    }
}

contract Box {
    bool public isFull;

    function fill() external {
        isFull = true;
    }
}

/// Only the tests know the code that deploys it.
contract Bank {
    uint256 public visits;
    Box public box;
    uint256 immutable opensAt = block.timestamp + 30 days;

    constructor(uint256 code) {
        require(Codes.isValid(code));
    }

    function rent() external {
        box = new Box();
    }

    function visit() external {
        require(block.timestamp >= opensAt);
        assert(++visits != 3);
    }
}
