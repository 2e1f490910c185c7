    // Turns an account into a contract that makes this callback once.
    function _callsBack(address account, address callee, uint256 value, bytes memory data) internal {
        bytes memory padding = new bytes(32 + ((32 - (data.length % 32)) % 32));
        bytes memory script = abi.encodePacked(
            uint256(1), uint256(uint160(callee)), value, data.length, uint256(0), uint256(0), data, padding
        );
        _become(
            account,
            hex"60806040527c01000000000000000000000000000000000000000000000000000000008060003504026127105a111560a75760045415603d57506005545b60016000540360a7576002600055600160065b600282015460005b81811015607357825460808201526001909201916020016058565b50600080826080600187015487545af1608b575060a4565b508091508054609d57600360005560a4565b6003016050565b50505b8060005260206000f3fe",
            script
        );
    }
