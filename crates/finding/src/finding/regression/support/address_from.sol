    // The address that a getter returns.
    function _addressFrom(address contract_, string memory getter_) internal view returns (address) {
        (bool success, bytes memory result) = contract_.staticcall(abi.encodeWithSignature(getter_));
        require(success, getter_);
        return abi.decode(result, (address));
    }
