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
                address(vm).call(abi.encodeWithSignature("store(address,bytes32,bytes32)", account, end + i, word));
            require(success, "the call cannot be stored");
        }
    }

    function _scriptWord(address account, uint256 key) internal view returns (uint256) {
        (, bytes memory word) = address(vm).staticcall(abi.encodeWithSignature("load(address,bytes32)", account, key));
        return abi.decode(word, (uint256));
    }
