// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Sale, Vm} from "./Sale.t.sol";
import {Permit} from "../src/Sale.sol";

// It repeats the setup of SaleTest, whose tests would run here too if it were a base.
contract SaleInSaleTestRegressionTest {
    Cheatcodes private constant cheatcodes = Cheatcodes(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Sale sale;

    function setUp() public {
        sale = new Sale();
    }

    /// Bellwether finding 5343c291feac013f: assertion can fail, src/Sale.sol:26.
    function test_buy_doesNotPanic() public {
        address owner = 0x000000000000000000000000000000000000F00D;
        Permit permit = new Permit(bytes32(hex"d0c04f4b1951e4aeaaec8223ed2039e542f3aae805a6fa7f6d794e5afff5d272"));
        vm.warp(block.timestamp + 17 minutes);
        cheatcodes.startPrank(owner);
        sale.open(permit);

        try sale.buy(200) {}
        catch Panic(uint256 code) {
            require(code != 0x01, "assertion can fail");
        } catch {
            // Reverting is a valid fix.
        }
    }
}

interface Cheatcodes {
    function startPrank(address sender) external;
    function startPrank(address sender, address origin) external;
}
