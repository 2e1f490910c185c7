    /// Has the effect of a `selfdestruct` in favour of the account.
    function _forceWei(address account) internal {
        (bool dealt,) = address(vm).call(abi.encodeWithSignature("deal(address,uint256)", account, account.balance + 1));
        require(dealt, "vm.deal failed");
    }
