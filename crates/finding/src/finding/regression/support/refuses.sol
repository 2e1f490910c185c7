    // Turns an account into a contract that always reverts.
    function _refuses(address account) internal {
        _become(account, hex"60006000fd", "");
    }
