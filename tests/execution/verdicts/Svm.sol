// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Svm {
    function createUint(uint256, string memory) external pure returns (uint256);
    function createUint256(string memory) external pure returns (uint256);
    function createUint256(string memory, uint256, uint256) external pure returns (uint256);
    function createInt(uint256, string memory) external pure returns (int256);
    function createBytes(uint256, string memory) external pure returns (bytes memory);
    function createCalldata(string memory) external pure returns (bytes memory);
    function createCalldata(address) external pure returns (bytes memory);
    function enableSymbolicStorage(address) external;
}

Svm constant svm = Svm(address(uint160(uint256(keccak256("svm cheat code")))));

interface ILamp { function dim(uint8[] calldata) external; }

contract Lamp {
    address immutable maker = msg.sender;
    bool public isLit;
    function dim(uint8[] calldata) external { isLit = false; }
    function light(string calldata, uint256 code) external { if (msg.sender == maker && code - 7 == 333327) isLit = true; }
}

contract Values {
    Lamp lamp = new Lamp();

    function staysDark(bytes memory data) internal { (bool ok,) = address(lamp).call(data); require(ok); assert(!lamp.isLit()); }
    function check_solved() external pure { assert(svm.createUint(64, "n") * 7 != 864197523); } //= failed
    function check_bits() external pure { int256 n = svm.createInt(3, "n"); assert(n >= -4 && n < 4 && svm.createUint(3, "m") < 8); } //= passed
    function check_range() external pure { assert(svm.createUint256("n", 10, 19) / 10 == 1); } //= passed
    function check_length() external pure { assert(svm.createBytes(1025, "data").length == 1025); } //= passed
    function check_anyCall() external { staysDark(svm.createCalldata(address(lamp))); } //= failed
    function check_selector(bytes4 selector) external pure { require(selector == bytes4(svm.createCalldata("ILamp"))); assert(selector == 0); } //= failed
    function check_beyondInterface() external pure { assert(bytes4(svm.createCalldata("ILamp")) != Lamp.light.selector); } //= failed
    function check_noView() external pure { assert(bytes4(svm.createCalldata("Lamp")) != bytes4(keccak256("isLit()"))); } //= passed
    function check_unknownName() external pure { svm.createCalldata("Lantern"); } //= not-run
    function check_tooWide() external pure { svm.createUint(257, "n"); } //= not-run
    function test_forge() external pure { svm.createUint256("n"); } //= not-run
}

contract ValuesInSetUp {
    uint256 supply;

    function setUp() external { supply = svm.createUint(64, "supply"); require(supply > 5); }
    function check_solvedInSetUp() external view { assert(supply * 3 != 2962962963); } //= failed
    function check_rejectedInSetUp() external view { assert(supply > 5); } //= passed
    function test_afterSetUp() external {} //= not-run
}

contract StorageInSetUp {
    function setUp() external { svm.enableSymbolicStorage(address(this)); }
    function check_storage() external {} //= not-run
}
