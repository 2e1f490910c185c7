// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Permit, SaleTest} from "./Sale.t.sol";

// It inherits SaleTest for its setUp(), so those tests run here too.
contract SaleInSaleTestRegressionTest is SaleTest {
    /// Regression test: assertion can fail.
    function test_buy_doesNotPanic() public {
        Permit permit = new Permit(sha256("sesame"));
        vm.warp(2000);
        vm.prank(address(0xA11CE));
        sale.open(permit);

        sale.buy(200);
    }
}
