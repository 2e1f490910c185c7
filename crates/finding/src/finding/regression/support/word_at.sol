    function _wordAt(address account, uint256 key) internal view returns (uint256) {
        (, bytes memory word) = address(vm).staticcall(abi.encodeWithSignature("load(address,bytes32)", account, key));
        return abi.decode(word, (uint256));
    }
