// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Feed {
    function price() external view returns (uint256);
}

contract Bank {
    mapping(address => uint256) balances;

    function deposit() external payable {
        balances[msg.sender] += msg.value;
    }

    function withdraw() external {
        (bool sent,) = msg.sender.call{value: balances[msg.sender]}("");
        require(sent);
        balances[msg.sender] = 0;
    }
}

contract Quote {
    Feed feed;

    constructor(Feed feed_) {
        feed = feed_;
    }

    function check() external view {
        assert(feed.price() != 77);
    }

    function byComment(uint8 x) external pure {
        assert(x != 3); // bellwether-ignore assertion: suppressed by a comment
    }

    function byEntry(uint8 x) external pure {
        assert(x != 4);
    }
}
