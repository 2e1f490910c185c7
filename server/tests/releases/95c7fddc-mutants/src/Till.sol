// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Till {
    address public owner = msg.sender;
    mapping(address => uint256) public balances;
    uint256 public limit;

    event Deposited(address account, uint256 amount);

    modifier onlyOwner() {
        require(msg.sender == owner, "owner");
        _;
    }

    function setLimit(uint256 next) external onlyOwner {
        limit = next;
    }

    function deposit(uint256 amount) external {
        require(amount <= limit, "limit");
        balances[msg.sender] += amount;
        // bellwether-ignore mutant: a line is suppressed
        emit Deposited(msg.sender, amount);
    }

    function reset() external {
        delete balances[msg.sender];
    }

    function larger(uint256 a, uint256 b) external pure returns (uint256) {
        return a > b ? a : b;
    }

    // bellwether-ignore mutant: a function is suppressed
    function fee(uint256 amount) external pure returns (uint256) {
        return amount / 100;
    }
}
