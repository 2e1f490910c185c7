    // Whether the topics and data of a recorded event start with these words.
    function _hasEmitted(bytes memory start) internal returns (bool found) {
        (, bytes memory recorded) = address(vm).call(abi.encodeWithSignature("getRecordedLogs()"));
        RecordedEvent[] memory events = abi.decode(recorded, (RecordedEvent[]));
        for (uint256 i = 0; i < events.length && !found; i++) {
            bytes memory words = abi.encodePacked(events[i].topics, events[i].data);
            found = words.length >= start.length;
            for (uint256 j = 0; found && j < start.length; j++) {
                found = words[j] == start[j];
            }
        }
    }
