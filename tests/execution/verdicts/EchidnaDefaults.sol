// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm { function roll(uint256) external; function startPrank(address) external; }

contract Driver {
    Vm vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    bool called;

    constructor() {
        require(msg.sender == address(0x30000) && uint32(uint160(address(this))) == 0x43dbea72);
        require(block.timestamp == 1524785992 && block.number == 4370000);
        vm.roll(5_000_000);
        vm.startPrank(address(1));
        vm.startPrank(address(2));
    }
    function call() external { vm.roll(block.number + 1); called = msg.sender == address(0x20000); }
    function echidna_neverCalled() external view returns (bool) { return !called; } //= failed
    function echidna_asked() external view returns (bool) { return msg.sender == address(0x10000); } //= passed
    function caller() external view returns (address) { return msg.sender; }
    function echidna_unpranked() external view returns (bool) { return this.caller() == address(this); } //= passed
    function echidna_rolled() external view returns (bool) { return block.number >= 5_000_000; } //= passed
    function echidna_malformed(uint256) external view returns (bool) { return called; } //= not-run
}
