// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

uint256 constant CAPACITY = 1000;

abstract contract Owned {
    address internal immutable keeper = msg.sender;
}

/// Each rewrite applies to this contract. Two fills break its assertion.
contract Tank is Owned {
    uint256 private level;
    uint256 private fills;

    function fill(uint16 amount) external {
        require(amount > 0 && amount <= CAPACITY);
        level += amount;
        fills++;
        assert(level <= CAPACITY);
    }

    function average() external view returns (uint256) {
        return fills == 0 ? 0 : level / fills;
    }

    function drain() external {
        require(msg.sender == keeper);
        level = level - level / 2;
    }
}
