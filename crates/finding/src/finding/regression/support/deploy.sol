    // Deploys creation code, and reverts if the constructor does.
    function _deploy(bytes memory code, uint256 value) internal returns (address created) {
        assembly {
            created := create(value, add(code, 0x20), mload(code))
        }
        require(created != address(0), "a deployment reverted");
    }
