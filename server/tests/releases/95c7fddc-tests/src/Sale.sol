// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Permit {
    bytes32 public key;

    constructor(bytes32 key_) {
        key = key_;
    }
}

/// Its finding needs test steps, since only a test deploys a permit with the right key.
contract Sale {
    bool isOpen;
    uint256 sold;

    function open(Permit permit) external {
        require(sha256(abi.encode(permit.key())) == 0xd610333a4e6cebafc873b63a7e4b21cf5b9bfb1113d703056badc4bf231521f4);
        require(block.timestamp > 1000);
        isOpen = true;
    }

    function buy(uint8 count) external {
        require(isOpen);
        if (count > 0) sold += count;
        assert(sold < 200);
    }
}
