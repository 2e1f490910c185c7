// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Permit} from "../src/Sale.sol";
import {SaleTest} from "./Sale.t.sol";
import {BellwetherHelpers} from "./Support.bellwether.sol";

contract SaleInSaleTestBellwetherTest is SaleTest, BellwetherHelpers {
    address permitInstance;

    // Finding 5343c291feac013f: assertion can fail, src/Sale.sol:26.
    function test_regression_assertion_buy() public {
        bytes memory code;
        address ownerAccount = 0x000000000000000000000000000000000000F00D;

        bw.deal(ownerAccount, 1_000_000 ether);

        // The preparation is that of SaleTest.test_buy().

        bw.setNonceUnsafe(address(this), 2);
        code = abi.encodePacked(
            bw.getCode("src/Sale.sol:Permit"),
            abi.encode(bytes32(hex"d0c04f4b1951e4aeaaec8223ed2039e542f3aae805a6fa7f6d794e5afff5d272"))
        );
        permitInstance = _deploy(code, 0);

        // 1000 seconds later
        bw.warp(1_001);
        bw.roll(2);
        bw.prank(ownerAccount);
        sale.open(Permit(permitInstance));

        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
        bw.prank(ownerAccount);
        try sale.buy(200) {}
        catch (bytes memory reason) {
            require(keccak256(reason) != keccak256(panic), "assertion can fail: src/Sale.sol:26");
        }
    }
}
