    function _ask(address account, bytes memory data) internal view returns (uint256) {
        (bool answers, bytes memory word) = account.staticcall(data);
        require(answers, "a getter reverted");
        return abi.decode(word, (uint256));
    }
