// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface IERC20 {
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
}

/// No test uses this contract, so its token is a generated mock.
contract Stakes {
    IERC20 public immutable token;
    mapping(address => uint256) public staked;

    constructor(IERC20 token_) {
        token = token_;
    }

    function stake(uint64 amount) external {
        require(amount > 0);
        staked[msg.sender] += amount;
        require(token.transferFrom(msg.sender, address(this), amount));
    }
}
