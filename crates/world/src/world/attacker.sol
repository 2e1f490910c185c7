// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity >=0.6.0;

// The attacker's contract. The first time it is called, it makes the calls in its storage. Slots 1 to 3 hold the first call's
// target, value and calldata size, and its calldata starts at slot 6. Each further call follows as target, value, size and
// calldata; a zero target ends the list. Slot 0 is 1 before the calls, 2 during them, and 3 once all have succeeded. If slot 4
// is not 0, the contract returns the word in slot 5.
contract Attacker {
    fallback() external payable {
        assembly {
            // Token hooks expect their own selector.
            let answer := mul(div(calldataload(0), exp(2, 224)), exp(2, 224))
            // `transfer` forwards too little gas for a call.
            if gt(gas(), 10000) {
                if sload(4) { answer := sload(5) }
                if eq(sload(0), 1) {
                    sstore(0, 2)
                    let head := 1
                    for { let slot := 6 } 1 { slot := add(slot, 3) } {
                        let size := sload(add(head, 2))
                        for { let at := 0 } lt(at, size) { at := add(at, 32) } {
                            mstore(add(0x80, at), sload(slot))
                            slot := add(slot, 1)
                        }
                        if iszero(call(gas(), sload(head), sload(add(head, 1)), 0x80, size, 0, 0)) { break }
                        head := slot
                        if iszero(sload(head)) {
                            sstore(0, 3)
                            break
                        }
                    }
                }
            }
            mstore(0, answer)
            return(0, 32)
        }
    }
}
