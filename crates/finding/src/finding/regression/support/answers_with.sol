    // Sets the word that the attacker's contract returns.
    function _answersWith(address account, bytes32 word) internal {
        bytes32[2] memory words = [bytes32(uint256(1)), word];
        for (uint256 i = 0; i < 2; i++) {
            (bool success,) = address(vm)
                .call(abi.encodeWithSignature("store(address,bytes32,bytes32)", account, bytes32(i + 4), words[i]));
            require(success, "the answer cannot be stored");
        }
    }
