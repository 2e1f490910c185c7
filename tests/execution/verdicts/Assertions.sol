// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Driver {
    event AssertionFailed(string why);

    function t(bool holds) internal pure { if (!holds) assert(false); }
    function testHalf(uint256 x) external pure { require(x > 0); t(x / 2 < x); } //= passed
    function first(uint8 x) external pure { t(x < 9); } //= failed
    function second(uint8 x) external pure { //= failed
        t(true);
        t(x < 7);
    }
    function logs() external { emit AssertionFailed("lost"); revert(); } //= failed
    function reverts() external pure { revert(); } //= not-run
    function echidna_off() external pure returns (bool) { return false; } //= skipped
}
