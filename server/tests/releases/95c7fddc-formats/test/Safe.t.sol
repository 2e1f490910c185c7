// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

interface Vm {
    function envUint(string calldata) external returns (uint256);
}

import {Safe} from "../src/Safe.sol";

contract SafeTest {
    Safe safe;

    function setUp() public {
        safe = new Safe(Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).envUint("SAFE_CODE"));
    }

    function invariant_closed() public view {
        require(!safe.isOpen(), "open");
    }
}
