// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    function assume(bool) external;
    function skip(bool) external;
    function createFork(string calldata) external;
}

Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

contract Tests {
    enum Side { Buy, Sell }
    struct Pair { uint256 low; uint256 high; }

    uint256[] public fixtureRow = [1, 2, 3];
    uint256 prepared;

    function fixturePair() external pure returns (Pair[2] memory) { return [Pair(1, 2), Pair(5, 9)]; }
    function tableFails(uint256 row) external pure { require(row < 3); } //= failed
    function tableHolds(Pair memory pair) external pure { require(pair.low < pair.high); } //= passed
    function tableEmpty(uint256 other) external {} //= not-run

    function beforeTestSetup(bytes4 test) external view returns (bytes[] memory calls) {
        calls = new bytes[](test == this.test_plain.selector ? 0 : 1);
        if (calls.length > 0) calls[0] = abi.encodeCall(this.prepare, 3);
    }
    function prepare(uint256 to) external { prepared = to; }
    function test_prepared(uint8) external view { require(prepared == 3); } //= passed
    function test_plain() external view { check_zero(prepared); } //= passed
    function check_zero(uint256 x) public pure { require(x == 0); }

    function test_enums(Side[] memory) external {} //= passed
    function test_outOfGas() external pure { assembly { mstore(0xffffffffff, 1) } } //= failed
    function test_skips() external { vm.skip(true); } //= skipped
    function test_forks() external { vm.createFork(""); } //= not-run
    function test_rejects(uint8) external { vm.assume(false); } //= not-run
    function test_picky(address[20] memory who) external { //= failed
        for (uint256 i; i < 20; i++) vm.assume(uint160(who[i]) > 2 ** 100 && who[i].code.length == 0);
        revert();
    }
}

contract Skipped {
    function setUp() external { vm.skip(true); }
    function test_afterSkip() external {} //= skipped
}

contract Broken {
    function setUp() external pure { revert(); }
    function test_afterRevert() external {} //= failed
}

contract WithoutItsFork {
    function setUp() external pure { Broken(address(0xC0FFEE)).setUp(); }
    function test_afterMissingContract() external {} //= not-run
}
