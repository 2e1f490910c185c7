// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Ledger {
    struct Entry {
        address owner;
        int16 amount;
    }

    uint256 stage;
    uint256 shares = 1;
    uint256 opened;

    constructor(uint8 start) {
        opened = block.timestamp + start;
    }

    function open(bytes4 key) external payable {
        require(key == 0xdecafbad && msg.value > 0);
        stage = 1;
    }

    function post(Entry calldata entry, string calldata memo, bool[] calldata flags) external {
        if (stage == 1 && entry.amount < 0 && bytes(memo).length > 0 && flags.length > 0) stage = 2;
    }

    function check() external view {
        assert(stage != 2);
    }

    function close() external {
        if (block.timestamp > opened + 1 hours) shares = 0;
    }

    function price() external view returns (uint256) {
        return 100 / shares;
    }

    function put(uint256 slot) external {
        require(slot > 2);
        assembly {
            sstore(slot, 1)
        }
    }
}
