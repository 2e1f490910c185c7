// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Factory} from "../src/Factory.sol";
import {Pair} from "../src/Pair.sol";
import {Token} from "../src/Token.sol";
import {BellwetherTest} from "./Support.bellwether.sol";

contract FactoryBellwetherTest is BellwetherTest {
    address pair;

    // Finding b10bc62cc1d4fb08: assertion can fail, src/Pair.sol:108.
    function test_regression_assertion_swap() public {
        vm.prank(owner);
        Token token = new Token("\"T\"", "\"T\"");

        vm.prank(owner);
        Token token2 = new Token("\"T\"", "\"T\"");

        vm.prank(owner);
        Factory factory = new Factory();

        vm.prank(alice);
        pair = address(factory.createPair(address(token), address(token2)));

        vm.prank(owner);
        token.mint(pair, 2);

        vm.prank(owner);
        token2.mint(pair, 2);

        vm.prank(alice);
        Pair(pair).mint(alice);

        vm.prank(owner);
        token.mint(pair, 1);

        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
        vm.prank(bob);
        try Pair(pair).swap(1, 0, bob, hex"") {}
        catch (bytes memory reason) {
            require(keccak256(reason) != keccak256(panic), "assertion can fail: src/Pair.sol:108");
        }
    }
}
