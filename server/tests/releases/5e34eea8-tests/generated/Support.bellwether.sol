// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.0;

// The cheatcodes that generated tests use. Older versions of forge-std lack some of them.
interface BellwetherVm {
    function chainId(uint256 id) external;
    function coinbase(address account) external;
    function deal(address account, uint256 balance) external;
    function etch(address account, bytes calldata code) external;
    function fee(uint256 amount) external;
    function getCode(string calldata artifact) external view returns (bytes memory code);
    function prank(address sender) external;
    function prank(address sender, address origin) external;
    function prevrandao(uint256 word) external;
    function roll(uint256 number) external;
    function setNonceUnsafe(address account, uint64 nonce) external;
    function stopBroadcast() external;
    function stopPrank() external;
    function store(address account, bytes32 slot, bytes32 value) external;
    function warp(uint256 timestamp) external;
    function clearMockedCalls() external;
    function mockCall(address callee, bytes calldata data, bytes calldata result) external;
    function mockCall(address callee, uint256 value, bytes calldata data, bytes calldata result) external;
    function mockCallRevert(address callee, bytes calldata data, bytes calldata result) external;
}

// Helpers of the tests that Bellwether generates.
abstract contract BellwetherHelpers {
    BellwetherVm internal constant bw = BellwetherVm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    // Deploys creation code, and reverts if the constructor does.
    function _deploy(bytes memory code, uint256 value) internal returns (address created) {
        assembly {
            created := create(value, add(code, 0x20), mload(code))
        }
        require(created != address(0), "a deployment reverted");
    }

    // Deploys creation code. Returns the revert data if the constructor reverts.
    function _create(bytes memory code, uint256 value) internal returns (address created, bytes memory result) {
        assembly {
            created := create(value, add(code, 0x20), mload(code))
            if iszero(created) {
                result := mload(0x40)
                mstore(result, returndatasize())
                returndatacopy(add(result, 0x20), 0, returndatasize())
                mstore(0x40, add(add(result, 0x20), and(add(returndatasize(), 0x1f), not(0x1f))))
            }
        }
    }

    // The address that a getter returns.
    function _addressFrom(address contract_, string memory getter_) internal view returns (address) {
        (bool success, bytes memory result) = contract_.staticcall(abi.encodeWithSignature(getter_));
        require(success, getter_);
        return abi.decode(result, (address));
    }

    // Writes a signature over the placeholder at these offsets. A compact signature has no `vAt`.
    function _signAt(bytes memory data, uint256 key, bytes32 digest, uint256 rAt, uint256 sAt, uint256 vAt)
        internal
        view
        returns (bytes memory)
    {
        (, bytes memory vrs) = address(bw).staticcall(abi.encodeWithSignature("sign(uint256,bytes32)", key, digest));
        for (uint256 i = 0; i < 32; i++) {
            data[rAt + i] = vrs[32 + i];
            data[sAt + i] = vrs[64 + i];
        }
        if (vAt != 0) data[vAt] = vrs[31];
        else if (vrs[31] == 0x1c) data[sAt] |= 0x80;
        return data;
    }

    // Turns an account into a contract that always reverts.
    function _refuses(address account) internal {
        _become(account, hex"60006000fd", "");
    }

    // Makes an account a contract that uses up the gas of every call.
    function _burnsGas(address account) internal {
        _become(account, hex"fe", "");
    }

    // Turns an account into a return bomb.
    function _bombs(address account) internal {
        _become(account, hex"60405b8060089004018080026208000090048160089004015a11600257600802600990046000f3", "");
    }

    // Makes an account a contract that accepts every call, and answers with the selector that it is called with.
    function _answers(address account) internal {
        _become(account, type(Attacker).runtimeCode, new bytes(192));
    }

    // Turns an account into a contract that makes this callback once.
    function _callsBack(address account, address callee, uint256 value, bytes memory data) internal {
        bytes memory padding = new bytes(32 + ((32 - (data.length % 32)) % 32));
        bytes memory script = abi.encodePacked(
            uint256(1), uint256(uint160(callee)), value, data.length, uint256(0), uint256(0), data, padding
        );
        _become(account, type(Attacker).runtimeCode, script);
    }

    // Appends a call to an account's callback.
    function _thenCalls(address account, address callee, uint256 value, bytes memory data) internal {
        uint256 end = 6 + (_scriptWord(account, 3) + 31) / 32;
        while (_scriptWord(account, end) != 0) end += 3 + (_scriptWord(account, end + 2) + 31) / 32;
        bytes memory words = abi.encodePacked(uint256(uint160(callee)), value, data.length, data, new bytes(63));
        for (uint256 i = 0; i < words.length / 32; i++) {
            bytes32 word;
            assembly {
                word := mload(add(words, mul(add(i, 1), 32)))
            }
            (bool success,) =
                address(bw).call(abi.encodeWithSignature("store(address,bytes32,bytes32)", account, end + i, word));
            require(success, "the call cannot be stored");
        }
    }

    function _scriptWord(address account, uint256 key) internal view returns (uint256) {
        (, bytes memory word) = address(bw).staticcall(abi.encodeWithSignature("load(address,bytes32)", account, key));
        return abi.decode(word, (uint256));
    }

    // Sets the word that the attacker's contract returns.
    function _answersWith(address account, bytes32 word) internal {
        bytes32[2] memory words = [bytes32(uint256(1)), word];
        for (uint256 i = 0; i < 2; i++) {
            (bool success,) = address(bw)
                .call(abi.encodeWithSignature("store(address,bytes32,bytes32)", account, bytes32(i + 4), words[i]));
            require(success, "the answer cannot be stored");
        }
    }

    // Gives an account this code, and words in its first slots.
    function _become(address account, bytes memory code, bytes memory words) internal {
        (bool success,) = address(bw).call(abi.encodeWithSignature("etch(address,bytes)", account, code));
        require(success, "code cannot be given");
        for (uint256 i = 0; i * 32 < words.length; i++) {
            bytes32 word;
            assembly {
                word := mload(add(words, mul(add(i, 1), 32)))
            }
            (success,) =
                address(bw).call(abi.encodeWithSignature("store(address,bytes32,bytes32)", account, bytes32(i), word));
            require(success, "words cannot be stored");
        }
    }

    // Takes a snapshot of the state.
    function _snapshot() internal returns (uint256 id) {
        (, bytes memory result) = address(bw).call(abi.encodeWithSignature("snapshotState()"));
        id = abi.decode(result, (uint256));
    }

    function _backTo(uint256 id) internal {
        (bool success,) = address(bw).call(abi.encodeWithSignature("revertToState(uint256)", id));
        require(success, "there is no such state");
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

    function _recordAccesses() internal {
        (bool success,) = address(bw).call(abi.encodeWithSignature("startStateDiffRecording()"));
        require(success, "calls cannot be recorded");
    }

    function _recordedAccesses() internal returns (RecordedAccess[] memory) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("stopAndReturnStateDiff()"));
        return abi.decode(recorded, (RecordedAccess[]));
    }

    // Repeats the recorded calls that reverted. Returns whether one reverts with this reason.
    function _revertsInside(bytes memory reason) internal returns (bool) {
        RecordedAccess[] memory calls = _recordedAccesses();
        for (uint256 i = 0; i < calls.length; i++) {
            // 0 is CALL, 3 is STATICCALL.
            if (calls[i].reverted && (calls[i].kind == 0 || calls[i].kind == 3)) {
                bw.prank(calls[i].accessor);
                (bool success, bytes memory result) = calls[i].account.call{value: calls[i].value}(calls[i].data);
                if (!success && keccak256(result) == keccak256(reason)) return true;
            }
        }
        return false;
    }

    // An entry of `vm.getRecordedLogs()`.
    struct RecordedLog {
        bytes32[] topics;
        bytes data;
        address emitter;
    }

    function _recordLogs() internal {
        (bool success,) = address(bw).call(abi.encodeWithSignature("recordLogs()"));
        require(success, "logs cannot be recorded");
    }

    // Whether `AssertionFailed` was logged since.
    function _hasLoggedFailure() internal returns (bool) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedLog[] memory logs = abi.decode(recorded, (RecordedLog[]));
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
    function _says(bytes32 word) internal returns (bool) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedLog[] memory logs = abi.decode(recorded, (RecordedLog[]));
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

    // Reads a storage slot.
    function _load(address account, bytes32 slot) internal returns (bytes32 word) {
        (, bytes memory loaded) = address(bw).call(abi.encodeWithSignature("load(address,bytes32)", account, slot));
        word = abi.decode(loaded, (bytes32));
    }

    // How many instructions of deployed code may send ether. The last two bytes say how long the metadata in front of them is.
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

    // What is recorded of a slot, and of the call that it happens in.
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

    // Whether the recorded calls ran other code that wrote a slot which the contract's own code uses, too.
    function _shares(address account, bytes32 slot) internal returns (bool) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("stopAndReturnStateDiff()"));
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

    // Whether the recorded calls ran this code on the storage of another contract, and that lasts.
    function _delegatesTo(address code) internal returns (bool) {
        RecordedAccess[] memory accesses = _recordedAccesses();
        for (uint256 i = 0; i < accesses.length; i++) {
            // 1 is DELEGATECALL, 2 is CALLCODE.
            bool isDelegate = accesses[i].kind == 1 || accesses[i].kind == 2;
            if (isDelegate && accesses[i].account == code && !accesses[i].reverted) return true;
        }
        return false;
    }

    // Whether the recorded calls destroyed a contract, and that lasts.
    function _destroys() internal returns (bool) {
        RecordedAccess[] memory accesses = _recordedAccesses();
        for (uint256 i = 0; i < accesses.length; i++) {
            // 5 is SELFDESTRUCT.
            if (accesses[i].kind == 5 && !accesses[i].reverted) return true;
        }
        return false;
    }

    // What the view function returned during the last call.
    bytes internal _told;

    // Calls a view function from the attacker's callback.
    function askMeanwhile(address whom, bytes memory question) external {
        (bool success, bytes memory answer) = whom.staticcall(question);
        if (success) _told = answer;
    }

    function _ask(address account, bytes memory data) internal view returns (uint256) {
        (bool answers, bytes memory word) = account.staticcall(data);
        require(answers, "a getter reverted");
        return abi.decode(word, (uint256));
    }

    /// Has the effect of a `selfdestruct` in favour of the account.
    function _forceWei(address account) internal {
        (bool dealt,) = address(bw).call(abi.encodeWithSignature("deal(address,uint256)", account, account.balance + 1));
        require(dealt, "vm.deal failed");
    }

    function _wordAt(address account, uint256 key) internal view returns (uint256) {
        (, bytes memory word) = address(bw).staticcall(abi.encodeWithSignature("load(address,bytes32)", account, key));
        return abi.decode(word, (uint256));
    }

    // The leading fields of an entry of `vm.getRecordedLogs()`.
    struct RecordedEvent {
        bytes32[] topics;
        bytes data;
    }

    function _recordEvents() internal {
        (bool success,) = address(bw).call(abi.encodeWithSignature("recordLogs()"));
        require(success, "events cannot be recorded");
    }

    function _eventsHash() internal returns (bytes32 digest) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedEvent[] memory events = abi.decode(recorded, (RecordedEvent[]));
        for (uint256 i = 0; i < events.length; i++) {
            digest = keccak256(abi.encodePacked(digest, events[i].topics, events[i].data));
        }
    }

    // Whether the topics and data of a recorded event start with these words.
    function _hasEmitted(bytes memory start) internal returns (bool found) {
        (, bytes memory recorded) = address(bw).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedEvent[] memory events = abi.decode(recorded, (RecordedEvent[]));
        for (uint256 i = 0; i < events.length && !found; i++) {
            bytes memory words = abi.encodePacked(events[i].topics, events[i].data);
            found = words.length >= start.length;
            for (uint256 j = 0; found && j < start.length; j++) {
                found = words[j] == start[j];
            }
        }
    }
}

// The accounts and the block that the fuzzer starts with.
abstract contract BellwetherTest is BellwetherHelpers {
    BellwetherVm internal constant vm = bw;

    address constant owner = 0x000000000000000000000000000000000000F00D;
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    address constant bob = 0x0000000000000000000000000000000000000B0b;
    address constant carol = 0x00000000000000000000000000000000000ca401;

    function setUp() public virtual {
        vm.chainId(1);
        vm.warp(1_700_000_000);
        vm.roll(18_500_000);
        vm.deal(owner, 1_000_000 ether);
        vm.deal(alice, 1_000_000 ether);
        vm.deal(bob, 1_000_000 ether);
        vm.deal(carol, 1_000_000 ether);
    }
}

// forgefmt: disable-start
// The attacker's contract. The first time it is called, it makes the calls in its storage. Slots 1 to 3 hold the first call's
// target, value and calldata size, and its calldata starts at slot 6. Each further call follows as target, value, size and
// calldata; a zero target ends the list. Slot 0 is 1 before the calls, 2 during them, and 3 once all have succeeded. If slot 4
// is not 0, the contract returns the word in slot 5.
contract Attacker {
    fallback() external payable {
        assembly {
            // Token hooks expect their own selector.
            let answer := mul(div(calldataload(0), exp(2, 224)), exp(2, 224))
            // `transfer` forwards too little gas for a call.
            if gt(gas(), 10000) {
                if sload(4) { answer := sload(5) }
                if eq(sload(0), 1) {
                    sstore(0, 2)
                    let head := 1
                    for { let slot := 6 } 1 { slot := add(slot, 3) } {
                        let size := sload(add(head, 2))
                        for { let at := 0 } lt(at, size) { at := add(at, 32) } {
                            mstore(add(0x80, at), sload(slot))
                            slot := add(slot, 1)
                        }
                        if iszero(call(gas(), sload(head), sload(add(head, 1)), 0x80, size, 0, 0)) { break }
                        head := slot
                        if iszero(sload(head)) {
                            sstore(0, 3)
                            break
                        }
                    }
                }
            }
            mstore(0, answer)
            return(0, 32)
        }
    }
}
