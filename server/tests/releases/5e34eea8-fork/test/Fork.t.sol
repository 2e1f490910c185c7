// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    function createSelectFork(string calldata) external returns (uint256);
}

interface Cell {
    function value() external view returns (uint256);
}

contract ForkTest {
    function test_reads_the_chain() public {
        Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).createSelectFork("mainnet");
        require(block.chainid == 1 && block.number == 2 && blockhash(1) != 0);
        require(address(0xCE11).balance == 5 && Cell(address(0xCE11)).value() == 7);
    }
}
