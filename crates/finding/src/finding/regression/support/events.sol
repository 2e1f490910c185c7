    // The leading fields of an entry of `vm.getRecordedLogs()`.
    struct RecordedEvent {
        bytes32[] topics;
        bytes data;
    }

    function _recordEvents() internal {
        (bool success,) = address(vm).call(abi.encodeWithSignature("recordLogs()"));
        require(success, "events cannot be recorded");
    }

    function _eventsHash() internal returns (bytes32 digest) {
        (, bytes memory recorded) = address(vm).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedEvent[] memory events = abi.decode(recorded, (RecordedEvent[]));
        for (uint256 i = 0; i < events.length; i++) {
            digest = keccak256(abi.encodePacked(digest, events[i].topics, events[i].data));
        }
    }
