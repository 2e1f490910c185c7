// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    struct AccessListItem { address target; bytes32[] storageKeys; }
    struct Gas { uint64 gasLimit; uint64 gasTotalUsed; uint64 gasMemoryUsed; int64 gasRefunded; uint64 gasRemaining; }
    struct Wallet { address addr; uint256 publicKeyX; uint256 publicKeyY; uint256 privateKey; }
    function accessList(AccessListItem[] calldata) external;
    function getNonce(address) external returns (uint64);
    function getNonce(Wallet calldata) external returns (uint64);
    function lastCallGas() external returns (Gas memory);
    function prank(address) external;
    function prank(address, address) external;
    function prank(address, bool) external;
    function prank(address, address, bool) external;
}

Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

contract Latch {
    uint256 public count;

    function enter() external returns (uint256 was) {
        count++;
        assembly { was := tload(0) tstore(0, 1) }
    }

    function idle() external {}
}

contract IsolatedTest {
    Latch latch = new Latch();

    function setUp() public {
        latch.enter();
        latch.idle();
    }

    function test_writes_of_set_up_stay() public view {
        require(latch.count() == 1);
    }

    function test_transient_storage_is_cleared() public {
        assembly { tstore(0, 7) }
        require(latch.enter() + latch.enter() == 0);
        assembly { if iszero(tload(0)) { revert(0, 0) } }
    }

    function test_each_call_uses_a_nonce() public {
        vm.prank(address(77));
        latch.idle();
        require(vm.getNonce(address(77)) == 1);
    }

    function test_each_call_pays_for_a_transaction() public {
        latch.enter();
        uint256 first = vm.lastCallGas().gasTotalUsed;
        vm.accessList(new Vm.AccessListItem[](1));
        latch.enter();
        require(first > 26_000 && vm.lastCallGas().gasTotalUsed == first + 2_400);
    }
}
