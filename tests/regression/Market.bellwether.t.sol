// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Market, Coin} from "../Market.sol";
import {BellwetherTest} from "./Support.bellwether.sol";

contract MarketBellwetherTest is BellwetherTest {
    // Finding 44360054c76c09b3: assertion can fail, Market.sol:42.
    function test_regression_assertion_audit() public {
        vm.setNonceUnsafe(owner, 1);
        vm.prank(owner);
        Coin coin = new Coin(Market(0xFb1b848e938aE6474F890bfb28f6a793a515BAcb));

        vm.setNonceUnsafe(owner, 0);
        vm.prank(owner);
        Market market = new Market(coin);

        vm.prank(alice);
        market.buy{value: 1 wei}();

        vm.prank(alice);
        coin.burn(1);

        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
        vm.prank(bob);
        try market.audit() {}
        catch (bytes memory reason) {
            require(keccak256(reason) != keccak256(panic), "assertion can fail: Market.sol:42");
        }
    }
}
