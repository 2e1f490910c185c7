// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

abstract contract Initializable {
    bool private initialized;

    modifier initializer() {
        require(!initialized);
        initialized = true;
        _;
    }

    function _disableInitializers() internal {
        initialized = true;
    }
}

contract Pump is Initializable {
    address public owner;
    uint256 public pumped;

    constructor() {
        _disableInitializers();
    }

    function initialize() external initializer {
        owner = msg.sender;
    }

    function pump() external {
        pumped += 5;
    }
}

/// Fails only after an upgrade, which does not set `step`.
/// @custom:oz-upgrades-from Pump
contract PumpV2 is Initializable {
    address public owner;
    uint256 public pumped;
    uint256 step;

    constructor() {
        _disableInitializers();
    }

    function initialize() external initializer {
        owner = msg.sender;
        step = 5;
    }

    function pump() external {
        pumped += step;
        assert(pumped > 0);
    }
}
