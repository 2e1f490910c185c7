// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Rate { uint256 public rate = 5; }

contract Driver {
    bool blown;
    uint256 paid;
    uint256 calls;

    constructor() payable {
        require(msg.value == 1000 && address(this) == address(0x777));
        require(Rate(address(0x4242)).rate() == 5 && address(0x4343).code.length == 1);
    }
    fallback() external payable { paid = msg.value; }
    function blow() external { blown = true; }
    function testCount(bool counts) external { require(counts); calls++; }
    function invariant_filtered() external view returns (bool) { return !blown; } //= passed
    function invariant_maxValue() external view returns (bool) { return paid <= 20 ether; } //= passed
    function invariant_lessValue() external view returns (bool) { return paid < 19 ether; } //= failed
    function invariant_threeCalls() external view returns (bool) { return calls <= 3; } //= passed
    function invariant_twoCalls() external view returns (bool) { return calls <= 2; } //= failed
}
