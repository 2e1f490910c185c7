// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Till} from "../src/Till.sol";

contract TillTest {
    Till till;

    function setUp() public {
        till = new Till();
        till.setLimit(10);
    }

    function test_deposit() public {
        till.deposit(3);
        require(till.balances(address(this)) == 3);
    }

    function test_larger() public view {
        require(till.larger(1, 2) == 2 && till.larger(2, 1) == 2);
    }
}
