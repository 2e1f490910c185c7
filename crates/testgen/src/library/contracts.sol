// Accepts every call. In the first one with enough gas, it makes the calls that the test has queued.
contract Attacker {
    struct Callback {
        address target;
        uint256 value;
        bytes data;
        bool isRead;
    }

    Callback[] private callbacks;
    uint256 private pending;
    bytes private answer;
    bytes public seen;
    bool public hasSucceeded;

    function callBack(address target, uint256 value, bytes memory data) public {
        callbacks.push(Callback(target, value, data, false));
        pending++;
        hasSucceeded = false;
    }

    function readInCallback(address target, bytes memory data) external {
        callBack(target, 0, data);
        callbacks[callbacks.length - 1].isRead = true;
    }

    function answerWith(bytes32 word) external {
        answer = abi.encode(word);
    }

    receive() external payable {
        react();
    }

    fallback() external payable {
        react();
    }

    function react() private {
        // Token hooks expect their own selector. `transfer` forwards too little gas for anything else.
        bytes memory result = gasleft() > 10_000 && answer.length > 0 ? answer : abi.encode(msg.sig);
        if (gasleft() > 10_000 && pending > 0) {
            uint256 first = callbacks.length - pending;
            pending = 0;
            for (uint256 i = first; i < callbacks.length; i++) {
                Callback memory next = callbacks[i];
                (bool success, bytes memory output) = next.target.call{value: next.value}(next.data);
                if (!success) break;
                if (next.isRead) seen = output;
                if (i + 1 == callbacks.length) hasSucceeded = true;
            }
        }
        assembly {
            return(add(result, 32), 32)
        }
    }
}

// Reverts on every call.
contract Rejecter {
    fallback() external payable {
        revert();
    }
}

// Consumes the gas of every call.
contract GasBurner {
    fallback() external payable {
        assembly {
            invalid()
        }
    }
}

// Returns as many bytes as the gas of the call pays for.
contract ReturnBomb {
    fallback() external payable {
        uint256 size = 64;
        do {
            size += size / 8;
        } while (gasleft() > size * size / 524_288 + size / 8);
        size = size * 8 / 9;
        assembly {
            return(0, size)
        }
    }
}

// Returns zeros, unless the call is mocked.
contract Stub {
    fallback() external payable {
        assembly {
            return(0x80, 256)
        }
    }
}

// Forwards every call to the implementation in the slot of ERC-1967.
contract MinimalProxy {
    bytes32 private constant SLOT = 0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc;

    constructor(address implementation) {
        assembly {
            sstore(SLOT, implementation)
        }
    }

    fallback() external payable {
        assembly {
            calldatacopy(0, 0, calldatasize())
            let success := delegatecall(gas(), sload(SLOT), 0, calldatasize(), 0, 0)
            returndatacopy(0, 0, returndatasize())
            if success { return(0, returndatasize()) }
            revert(0, returndatasize())
        }
    }
}

// Gives access to the transient storage of the account that has this code.
contract TransientSlots {
    function swap(bytes32 slot, uint256 word) external returns (uint256 old) {
        assembly {
            old := tload(slot)
            tstore(slot, word)
        }
    }
}

// Runs the code whose address follows its own. If that fails, it makes a call with the revert data as calldata.
contract RevertWatcher {
    fallback() external payable {
        assembly {
            codecopy(0, sub(codesize(), 32), 32)
            calldatacopy(32, 0, calldatasize())
            let given := gas()
            let success := delegatecall(sub(given, 8000), mload(0), 32, calldatasize(), 0, 0)
            let size := returndatasize()
            returndatacopy(0, 0, size)
            if success { return(0, size) }
            // Before solc 0.8, a failing check burns all gas. That is shown as Panic(1).
            let isBurnt := and(iszero(size), lt(gas(), add(div(given, 32), 8000)))
            if isBurnt {
                mstore(0, shl(224, 0x4e487b71))
                mstore(4, 1)
            }
            pop(staticcall(gas(), 0, 0, add(size, mul(isBurnt, 36)), 0, 0))
            revert(0, size)
        }
    }
}
