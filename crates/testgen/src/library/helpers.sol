    // Deploys creation code, and reverts if the constructor does.
    function _deploy(bytes memory code, uint256 value) internal returns (address created) {
        assembly {
            created := create(value, add(code, 0x20), mload(code))
        }
        require(created != address(0), "a deployment reverted");
    }

    // Runs creation code at a given address.
    function _deployAt(bytes memory code, uint256 value, address account) internal returns (address) {
        vm.etch(account, code);
        (bool success, bytes memory runtimeCode) = account.call{value: value}("");
        require(success, "a deployment reverted");
        vm.etch(account, runtimeCode);
        return account;
    }

    // Deploys creation code. Returns the revert data if the constructor reverts.
    function _create(bytes memory code, uint256 value) internal returns (bool success, bytes memory output) {
        uint256 size;
        assembly {
            success := iszero(iszero(create(value, add(code, 0x20), mload(code))))
            size := returndatasize()
        }
        output = new bytes(size);
        assembly {
            returndatacopy(add(output, 0x20), 0, size)
        }
    }

    // The address that a getter returns.
    function _addressFrom(address contract_, string memory getter_) internal view returns (address) {
        (bool success, bytes memory result) = contract_.staticcall(abi.encodeWithSignature(getter_));
        require(success, getter_);
        return abi.decode(result, (address));
    }

    // The leading fields of an entry of `vm.getRecordedLogs()`.
    struct RecordedLog {
        bytes32[] topics;
        bytes data;
    }

    function _recordedLogs() internal returns (RecordedLog[] memory) {
        (, bytes memory recorded) = address(vm).call(abi.encodeWithSignature("getRecordedLogs()"));
        return abi.decode(recorded, (RecordedLog[]));
    }

    function _logsHash() internal returns (bytes32 digest) {
        RecordedLog[] memory logs = _recordedLogs();
        for (uint256 i = 0; i < logs.length; i++) {
            digest = keccak256(abi.encodePacked(digest, logs[i].topics, logs[i].data));
        }
    }

    // Whether `AssertionFailed` was logged.
    function _hasLoggedFailure() internal returns (bool) {
        RecordedLog[] memory logs = _recordedLogs();
        for (uint256 i = 0; i < logs.length; i++) {
            if (logs[i].topics.length == 1 && _isFailure(logs[i].topics[0])) return true;
        }
        return false;
    }

    function _isFailure(bytes32 topic) internal pure returns (bool) {
        return topic == keccak256("AssertionFailed(string)") || topic == keccak256("AssertionFailed()")
            || topic == keccak256("AssertionFailed(uint256)") || topic == keccak256("AssertionFailed(bytes)")
            || topic == keccak256("AssertionFailed(bool)");
    }

    // Whether a recorded log contains this word.
    function _hasLogged(bytes32 word) internal returns (bool) {
        RecordedLog[] memory logs = _recordedLogs();
        for (uint256 i = 0; i < logs.length; i++) {
            for (uint256 j = 0; j < logs[i].topics.length; j++) {
                if (logs[i].topics[j] == word) return true;
            }
            bytes memory data = logs[i].data;
            for (uint256 offset = 32; offset <= data.length; offset += 32) {
                bytes32 logged;
                assembly {
                    logged := mload(add(data, offset))
                }
                if (logged == word) return true;
            }
        }
        return false;
    }

    // Whether the topics and data of a recorded event start with these words.
    function _hasEmitted(bytes memory start) internal returns (bool found) {
        RecordedLog[] memory events = _recordedLogs();
        for (uint256 i = 0; i < events.length && !found; i++) {
            bytes memory words = abi.encodePacked(events[i].topics, events[i].data);
            found = words.length >= start.length;
            for (uint256 j = 0; found && j < start.length; j++) {
                found = words[j] == start[j];
            }
        }
    }

    // The leading fields of an entry of `vm.stopAndReturnStateDiff()`.
    struct RecordedAccess {
        uint256 forkId;
        uint256 chainId;
        uint8 kind;
        address account;
        address accessor;
        bool initialized;
        uint256 oldBalance;
        uint256 newBalance;
        bytes deployedCode;
        uint256 value;
        bytes data;
        bool reverted;
    }

    function _recordedAccesses() internal returns (RecordedAccess[] memory) {
        (, bytes memory recorded) = address(vm).call(abi.encodeWithSignature("stopAndReturnStateDiff()"));
        return abi.decode(recorded, (RecordedAccess[]));
    }

    // Repeats the recorded calls that reverted. Returns whether one reverts with this reason.
    function _revertsInside(bytes memory reason) internal returns (bool) {
        RecordedAccess[] memory calls = _recordedAccesses();
        for (uint256 i = 0; i < calls.length; i++) {
            // 0 is CALL, 3 is STATICCALL.
            if (calls[i].reverted && (calls[i].kind == 0 || calls[i].kind == 3)) {
                vm.prank(calls[i].accessor);
                (bool success, bytes memory result) = calls[i].account.call{value: calls[i].value}(calls[i].data);
                if (!success && keccak256(result) == keccak256(reason)) return true;
            }
        }
        return false;
    }

    // Whether a recorded call of this function has this argument word.
    function _hasPassed(bytes4 selector, uint256 position, uint256 word) internal returns (bool found) {
        RecordedAccess[] memory calls = _recordedAccesses();
        for (uint256 i = 0; i < calls.length; i++) {
            bool isCalled = bytes4(_wordAt(calls[i].data, 0)) == selector;
            found = found || (isCalled && _wordAt(calls[i].data, 4 + 32 * position) == bytes32(word));
        }
    }

    // 32 bytes from an offset on, padded with zeros.
    function _wordAt(bytes memory data, uint256 offset) internal pure returns (bytes32 word) {
        for (uint256 i = 0; i < 32 && offset + i < data.length; i++) {
            word |= bytes32(data[offset + i]) >> (8 * i);
        }
    }

    // Goes back to a snapshot, and puts a RevertWatcher in front of each contract whose function was called since.
    function _watchReverts(uint256 snapshot, bytes4 selector) internal {
        RecordedAccess[] memory calls = _recordedAccesses();
        vm.revertToState(snapshot);
        for (uint256 i = 0; i < calls.length; i++) {
            address account = calls[i].account;
            address copy = address(bytes20(keccak256(abi.encode(account))));
            bool isCalled = bytes4(_wordAt(calls[i].data, 0)) == selector;
            if (!isCalled || account.code.length == 0 || copy.code.length > 0) continue;
            vm.etch(copy, account.code);
            vm.etch(account, abi.encodePacked(type(RevertWatcher).runtimeCode, abi.encode(copy)));
        }
        vm.startStateDiffRecording();
    }

    // Whether a function of a contract tries to send ether. Each gets the sender and the balance as arguments.
    function _paysOut(address account, address sender) internal returns (bool found) {
        bytes memory code = account.code;
        vm.startStateDiffRecording();
        for (uint256 offset = 0; offset < code.length; offset++) {
            // Selectors follow a PUSH4.
            if (code[offset] != 0x63) continue;
            bytes4 selector = bytes4(_wordAt(code, offset + 1));
            vm.prank(sender);
            (found,) = account.call(abi.encodeWithSelector(selector, sender, account.balance));
            vm.prank(sender);
            (found,) = account.call(abi.encodeWithSelector(selector, account.balance, sender));
        }
        RecordedAccess[] memory calls = _recordedAccesses();
        found = false;
        for (uint256 i = 0; i < calls.length; i++) {
            found = found || (calls[i].accessor == account && calls[i].value > 0);
        }
    }

    // A recorded storage access.
    struct RecordedSlot {
        address account;
        bytes32 slot;
        bool isWrite;
        bytes32 previousValue;
        bytes32 newValue;
        bool reverted;
    }

    struct RecordedSlots {
        uint256 forkId;
        uint256 chainId;
        uint8 kind;
        address account;
        address accessor;
        bool initialized;
        uint256 oldBalance;
        uint256 newBalance;
        bytes deployedCode;
        uint256 value;
        bytes data;
        bool reverted;
        RecordedSlot[] slots;
    }

    // Whether delegated code wrote a slot that the contract's own code uses.
    function _shares(address account, bytes32 slot) internal returns (bool) {
        (, bytes memory recorded) = address(vm).call(abi.encodeWithSignature("stopAndReturnStateDiff()"));
        RecordedSlots[] memory calls = abi.decode(recorded, (RecordedSlots[]));
        bool isUsed;
        bool isWritten;
        for (uint256 i = 0; i < calls.length; i++) {
            // 0 is CALL, 1 is DELEGATECALL, 2 is CALLCODE, 3 is STATICCALL, 4 is CREATE.
            bool isOther = calls[i].kind == 1 || calls[i].kind == 2;
            bool isOwn = calls[i].kind == 0 || calls[i].kind == 3 || calls[i].kind == 4;
            for (uint256 j = 0; j < calls[i].slots.length; j++) {
                RecordedSlot memory access = calls[i].slots[j];
                if (access.account != account || access.slot != slot) continue;
                isUsed = isUsed || isOwn;
                isWritten = isWritten || (isOther && access.isWrite && !access.reverted);
            }
        }
        return isUsed && isWritten;
    }

    // Counts the instructions that may send ether. The last two bytes of the code are the length of its metadata.
    function _sendingInstructions(address account) internal view returns (uint256 count) {
        bytes memory code = account.code;
        uint256 end = code.length;
        if (end >= 2) {
            uint256 metadata = uint256(uint8(code[end - 2])) * 256 + uint8(code[end - 1]) + 2;
            if (metadata <= end) end -= metadata;
        }
        for (uint256 offset = 0; offset < end; offset++) {
            uint8 instruction = uint8(code[offset]);
            // PUSH1 to PUSH32 are followed by what they push.
            if (instruction >= 0x60 && instruction <= 0x7f) offset += instruction - 0x5f;
            // CREATE, CALL, CALLCODE, DELEGATECALL, CREATE2 and SELFDESTRUCT.
            bool isCall = instruction == 0xf1 || instruction == 0xf2 || instruction == 0xf4;
            if (isCall || instruction == 0xf0 || instruction == 0xf5 || instruction == 0xff) count++;
        }
    }

    // The hash of what a view returns or reverts with.
    function _outputHash(address callee, bytes memory data) internal view returns (bytes32) {
        (, bytes memory output) = callee.staticcall(data);
        return keccak256(output);
    }

    // Whether a call of a contract's code, in empty storage, reads or writes a slot.
    function _accesses(string memory artifact, bytes memory data, bytes32 slot) internal returns (bool found) {
        address account = address(bytes20(keccak256(bytes(artifact))));
        vm.etch(account, vm.getDeployedCode(artifact));
        vm.record();
        (found,) = account.call(data);
        return _hasAccessed(account, slot);
    }

    // What a view returns while a slot holds a word.
    function _readWith(address account, bytes32 slot, bytes32 word, bytes memory data)
        internal
        returns (bytes memory output)
    {
        bytes32 stored = vm.load(account, slot);
        vm.store(account, slot, word);
        (, output) = account.staticcall(data);
        vm.store(account, slot, stored);
    }

    // Whether a call reads or writes a slot, even if it then reverts.
    function _usesSlot(address sender, address account, bytes memory data, bytes32 slot) internal returns (bool found) {
        vm.record();
        vm.prank(sender);
        (found,) = account.call(data);
        return _hasAccessed(account, slot);
    }

    // Whether a slot was read or written since `vm.record()`.
    function _hasAccessed(address account, bytes32 slot) internal returns (bool found) {
        (bytes32[] memory slots,) = vm.accesses(account);
        for (uint256 i = 0; i < slots.length; i++) {
            found = found || slots[i] == slot;
        }
    }

    // Writes a transient slot of another contract, and returns what it held.
    function _swapTransient(address account, bytes32 slot, uint256 word) internal returns (uint256 old) {
        bytes memory code = account.code;
        vm.etch(account, type(TransientSlots).runtimeCode);
        old = TransientSlots(account).swap(slot, word);
        vm.etch(account, code);
    }
