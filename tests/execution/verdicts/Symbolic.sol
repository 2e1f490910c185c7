// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    function assertEq(uint256, uint256) external pure;
    function addr(uint256) external pure returns (address);
    function expectRevert() external;
    function store(address, bytes32, bytes32) external;
}

interface Svm {
    function createUint256(string memory) external pure returns (uint256);
    function enableSymbolicStorage(address) external;
}

Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
Svm constant svm = Svm(address(uint160(uint256(keccak256("svm cheat code")))));

contract Jar {
    uint256 public beans = 100;

    function take(uint256 n) external { require(n <= beans); beans -= n; }
    function audit(uint256 n) external pure { assert(n != 77); }
    function count(uint256 n) external pure { assert(n != 88); }
}

contract Proofs {
    Jar jar;

    function setUp() external { jar = new Jar(); }
    function check_calleeRejects(uint256 n) external { jar.take(n); assert(jar.beans() + n == 100); } //= passed
    function prove_overflows(uint256 a, uint256 b) external pure { assert(a + b >= a); } //= passed
    function prove_runsOutOfGas(uint256 at) external pure { assembly { mstore(shl(64, at), 1) } } //= passed
    function check_cheatcodeRejects(uint256 key) external pure { assert(vm.addr(key) != address(0)); } //= passed
    function check_caught(uint256 n) external view { try jar.count(n) {} catch { revert(); } } //= passed
    function check_asserts(uint256 n) public pure { require(n > 1000); assert(n != 4242); } //= failed
    function check_callsAnother() external pure { check_asserts(2000); } //= passed
    function proveCallee(uint256 n) external view { jar.audit(n); } //= failed
    function check_library(uint8 n) external pure { vm.assertEq(n / 200, 0); } //= failed
    function check_flag() external { vm.store(address(vm), "failed", bytes32(uint256(1))); } //= failed
    function check_expectation(uint8 n) external { vm.expectRevert(); jar.take(n); } //= failed
    function check_vacuous(uint256) external pure { revert("never"); } //= not-run
    function check_symbolic() external pure { assert(svm.createUint256("n") == 0); } //= failed
    function check_storage() external { svm.enableSymbolicStorage(address(jar)); } //= not-run
    function checkHelper(uint256 n) external pure { assert(n == 0); }
}

contract SymbolicSetUp {
    function setUp() external pure { svm.createUint256("n"); }
    function check_afterSymbolicSetUp() external {} //= passed
}

contract ForgeTests {
    function setUp() external {}
    function test_reverts(uint256 n) external pure { require(n == 0); } //= failed
    function proveWithdrawal(uint256 n) external pure { assert(n == 0); }
}
