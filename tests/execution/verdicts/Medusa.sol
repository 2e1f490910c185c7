// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Cap {
    struct Limit { uint256 most; bytes2 tag; }

    uint256 most;
    uint256 public level;

    constructor(Limit memory _limit) { require(_limit.tag == 0x0102); most = _limit.most; }
    function set(uint256 to) external { require(to <= most); level = to; } //= passed
}

contract Driver {
    Cap cap;

    constructor(Cap cap_) payable { require(msg.value == 1 ether); cap = cap_; }
    function divide(uint8 by) external pure returns (uint8) { return 7 / by; } //= failed
    function subtract(uint8 x) external pure returns (uint8) { return 7 - x; } //= passed
    function property_bounded() external view returns (bool) { return cap.level() <= 100; } //= passed
    function property_empty() external view returns (bool) { return cap.level() == 0; } //= failed
}
