// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// Fails only after a call with both a low gas limit and a callback.
contract Courier {
    uint256 dropped;
    uint256 entries;

    function deliver() external {
        bool isShort = gasleft() < 200_000;
        uint256 entry = ++entries;
        (bool isTaken,) = msg.sender.call("");
        require(isTaken);
        if (isShort && entries > entry) dropped++;
    }

    function check() external view {
        assert(dropped == 0);
    }
}
