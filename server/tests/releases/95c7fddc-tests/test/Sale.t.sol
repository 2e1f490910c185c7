// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Permit, Sale} from "../src/Sale.sol";

interface Vm {
    function deal(address, uint256) external;
    function prank(address) external;
    function warp(uint256) external;
}

contract SaleTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Sale sale;

    function setUp() public {
        sale = new Sale();
    }

    function test_buy() public {
        Permit permit = new Permit(sha256("sesame"));
        vm.deal(address(0xA11CE), 1 ether);
        vm.warp(2000);
        vm.prank(address(0xA11CE));
        sale.open(permit);
        sale.buy(1);
    }
}
