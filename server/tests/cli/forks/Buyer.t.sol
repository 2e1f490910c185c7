// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Buyer} from "../src/Buyer.sol";
import {vm} from "./Vm.sol";

contract BuyerTest {
    string url = vm.envString("NODE_URL");
    Buyer buyer;

    function setUp() public {
        vm.createSelectFork(url, 3);
        buyer = new Buyer();
    }

    function test_buy() public {
        buyer.buy{value: 1 ether}();
    }
}
