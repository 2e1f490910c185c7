// SPDX-License-Identifier: MIT
pragma solidity >=0.8.13 <0.9.0;

// It lacks `deal`, as an old release lacks newer cheatcodes.
interface Vm {
    function assertNotEq(bytes calldata, bytes calldata, string calldata) external pure;
    function prank(address) external;
    function startPrank(address) external;
    function stopPrank() external;
    function warp(uint256) external;
}
