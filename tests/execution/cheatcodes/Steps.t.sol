// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    struct ChainInfo { uint256 forkId; uint256 chainId; }
    struct AccessListItem { address target; bytes32[] storageKeys; }
    struct Gas { uint64 gasLimit; uint64 gasTotalUsed; uint64 gasMemoryUsed; int64 gasRefunded; uint64 gasRemaining; }
    struct StorageAccess { address account; bytes32 slot; bool isWrite; bytes32 previousValue; bytes32 newValue; bool reverted; }
    struct AccountAccess { ChainInfo chainInfo; uint8 kind; address account; address accessor; bool initialized; uint256 oldBalance; uint256 newBalance; bytes deployedCode; uint256 value; bytes data; bool reverted; StorageAccess[] storageAccesses; uint64 depth; uint64 oldNonce; uint64 newNonce; }
    function accessList(AccessListItem[] calldata) external;
    function assertApproxEqRel(uint256, uint256, uint256) external;
    function assertApproxEqRel(uint256, uint256, uint256, string calldata) external;
    function assertApproxEqRel(int256, int256, uint256) external;
    function assertApproxEqRel(int256, int256, uint256, string calldata) external;
    function contains(string calldata, string calldata) external returns (bool);
    function deal(address, uint256) external;
    function expectRevert() external;
    function expectRevert(bytes4) external;
    function expectRevert(bytes4, address, uint64) external;
    function expectRevert(bytes calldata, address, uint64) external;
    function expectRevert(bytes calldata) external;
    function expectRevert(address) external;
    function expectRevert(bytes4, address) external;
    function expectRevert(bytes calldata, address) external;
    function expectRevert(uint64) external;
    function expectRevert(bytes4, uint64) external;
    function expectRevert(bytes calldata, uint64) external;
    function expectRevert(address, uint64) external;
    function expectSafeMemory(uint64, uint64) external;
    function expectSafeMemoryCall(uint64, uint64) external;
    function getMappingKeyAndParentOf(address, bytes32) external returns (bool, bytes32, bytes32);
    function getMappingLength(address, bytes32) external returns (uint256);
    function getMappingSlotAt(address, bytes32, uint256) external returns (bytes32);
    function getRecordedLogsJson() external returns (string memory);
    function getStateDiff() external returns (string memory);
    function getStateDiffJson() external returns (string memory);
    function getStorageAccesses() external returns (StorageAccess[] memory);
    function getStorageSlots(address, string calldata) external returns (uint256[] memory);
    function lastCallGas() external returns (Gas memory);
    function mockCall(address, bytes calldata, bytes calldata) external;
    function mockCall(address, uint256, bytes calldata, bytes calldata) external;
    function mockCall(address, bytes4, bytes calldata) external;
    function mockCall(address, uint256, bytes4, bytes calldata) external;
    function noAccessList() external;
    function parseJsonAddress(string calldata, string calldata) external returns (address);
    function pauseGasMetering() external;
    function prank(address) external;
    function prank(address, address) external;
    function prank(address, bool) external;
    function prank(address, address, bool) external;
    function recordLogs() external;
    function resetGasMetering() external;
    function resumeGasMetering() external;
    function setArbitraryStorage(address) external;
    function setArbitraryStorage(address, bool) external;
    function setSeed(uint256) external;
    function snapshotGasLastCall(string calldata) external returns (uint256);
    function snapshotGasLastCall(string calldata, string calldata) external returns (uint256);
    function startMappingRecording() external;
    function startSnapshotGas(string calldata) external;
    function startSnapshotGas(string calldata, string calldata) external;
    function startStateDiffRecording() external;
    function stopAndReturnStateDiff() external returns (AccountAccess[] memory);
    function stopExpectSafeMemory() external;
    function stopMappingRecording() external;
    function stopSnapshotGas() external returns (uint256);
    function stopSnapshotGas(string calldata) external returns (uint256);
    function stopSnapshotGas(string calldata, string calldata) external returns (uint256);
    function toString(address) external returns (string memory);
    function toString(bytes calldata) external returns (string memory);
    function toString(bytes32) external returns (string memory);
    function toString(bool) external returns (string memory);
    function toString(uint256) external returns (string memory);
    function toString(int256) external returns (string memory);
}

Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

function same(string memory actual, string memory expected) pure {
    require(keccak256(bytes(actual)) == keccak256(bytes(expected)), actual);
}

contract Store {
    uint256 public total;
    mapping(uint256 => uint256) public values;
    uint256[2] pair;

    event Put();

    function put(uint256 key, uint256 value) external payable {
        (values[key], total) = (value, value);
        emit Put();
        require(value != 13, "unlucky");
    }

    function scribble(uint256 offset) external pure { assembly { mstore(offset, 1) } }
}

/// Exact gas and random values are those of forge 1.7.1.
contract StepsTest {
    Store store = new Store();

    function test_paused_gas() public {
        vm.pauseGasMetering();
        uint256 before = gasleft();
        store.put(1, 2);
        require(gasleft() == before, "paused");
        vm.resumeGasMetering();
        store.put(2, 3);
        require(gasleft() < before - 20_000, "resumed");
        vm.resetGasMetering();
        require(gasleft() > before, "reset");
    }

    function test_measured_gas() public {
        vm.noAccessList();
        vm.startSnapshotGas("section");
        store.put(1, 2);
        uint256 section = vm.stopSnapshotGas();
        require(vm.lastCallGas().gasTotalUsed == vm.snapshotGasLastCall("call"), "last call");
        same(string.concat(vm.toString(section), " ", vm.toString(vm.snapshotGasLastCall("call"))), "51069 45664");
        vm.accessList(new Vm.AccessListItem[](1));
        store.put(1, 2);
        require(vm.lastCallGas().gasTotalUsed < 2_400, "only isolated calls pay for an access list");
    }

    function test_state_diff() public {
        vm.startStateDiffRecording();
        store.put{value: 3}(1, 2);
        try store.put(5, 13) {} catch {}
        require(vm.contains(vm.getStateDiff(), unicode"(values[1], uint256): 0 → 2"), "text");
        require(vm.contains(vm.getStateDiffJson(), '"label":"total"'), "JSON");
        require(!vm.contains(vm.getStateDiff(), "values[5]"), "reverted");
        require(vm.getStorageAccesses().length == 4, "writes");
        Vm.AccountAccess[] memory accesses = vm.stopAndReturnStateDiff();
        require(accesses[1].account == address(store) && accesses[1].newBalance == 3 && !accesses[1].reverted, "call");
        require(accesses[3].reverted && accesses[3].storageAccesses[0].reverted, "failed call");
        require(vm.getStorageSlots(address(store), "pair")[1] == 3, "slots");
    }

    function test_mappings_and_logs() public {
        vm.startMappingRecording();
        vm.recordLogs();
        store.put(8, 2);
        store.put(8, 3);
        bytes32 slot = bytes32(uint256(1));
        require(vm.getMappingLength(address(store), slot) == 1, "length");
        bytes32 entry = vm.getMappingSlotAt(address(store), slot, 0);
        (bool found, bytes32 key, bytes32 parent) = vm.getMappingKeyAndParentOf(address(store), entry);
        require(found && uint256(key) == 8 && parent == slot, "key");
        vm.stopMappingRecording();
        require(vm.getMappingLength(address(store), slot) == 0, "stopped");
        require(vm.parseJsonAddress(vm.getRecordedLogsJson(), "[1].emitter") == address(store), "logs");
    }

    function test_arbitrary_storage() public {
        vm.setSeed(1);
        vm.setArbitraryStorage(address(store));
        same(vm.toString(store.total() % 1e9), "833887813");
        store.put(1, 0);
        require(store.total() == 0 && store.values(2) == store.values(2), "stable");
    }

    function test_safe_memory() public {
        vm.expectSafeMemory(0x80, 0x100);
        vm.stopExpectSafeMemory();
        assembly { mstore(0x1000, 1) }
        vm.expectSafeMemoryCall(0x80, 0x100);
        store.scribble(0xe0);
        vm.expectRevert(bytes("memory write at offset 0xE1 of size 0x20 not allowed; safe range: [0x00, 0x60) U [0x80, 0x100)"));
        store.scribble(0xe1);
    }

    function test_encoded_revert_string() public {
        vm.expectRevert(abi.encodeWithSignature("Error(string)", "unlucky"));
        store.put(1, 13);
    }

    function test_the_pranked_sender_pays_a_mock() public {
        vm.mockCall(address(store), bytes(""), "");
        vm.deal(address(77), 5);
        vm.prank(address(77));
        store.put{value: 2}(1, 13);
        require(address(77).balance == 3, "paid");
    }

    function test_relative_difference_of_large_numbers() public {
        vm.assertApproxEqRel(type(uint256).max / 2, type(uint256).max, 0.5e18);
    }

    function test_named_gas_sections() public {
        vm.startSnapshotGas("named");
        store.put(1, 2);
        uint256 used = vm.stopSnapshotGas("named");
        require(used > vm.lastCallGas().gasTotalUsed, "by name");
        vm.startSnapshotGas("group", "grouped");
        store.put(2, 3);
        used = vm.stopSnapshotGas("group", "grouped");
        uint256 ofCall = vm.snapshotGasLastCall("group", "call");
        require(ofCall == vm.lastCallGas().gasTotalUsed && used > ofCall, "by group and name");
    }

    function test_arbitrary_storage_overwrites() public {
        store.put(1, 2);
        vm.setArbitraryStorage(address(store), true);
        uint256 drawn = store.total();
        require(drawn != 2 && drawn == store.total(), "drawn once");
    }
}
