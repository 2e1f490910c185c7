// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Factory} from "../src/Factory.sol";
import {Pair} from "../src/Pair.sol";
import {Token} from "../src/Token.sol";

contract FactoryRegressionTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant owner = 0x000000000000000000000000000000000000F00D;
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    address constant bob = 0x0000000000000000000000000000000000000B0b;
    Token tokenA;
    Token tokenB;
    Factory factory;

    function setUp() public {
        vm.setNonceUnsafe(owner, 1);
        vm.startPrank(owner);
        tokenA = new Token({name_: "\"T\"", symbol_: "\"T\""});
        vm.setNonceUnsafe(owner, 2);
        tokenB = new Token({name_: "\"T\"", symbol_: "\"T\""});
        vm.setNonceUnsafe(owner, 0);
        factory = new Factory();
        vm.stopPrank();
    }

    /// Bellwether finding b10bc62cc1d4fb08: assertion can fail, src/Pair.sol:108.
    function test_swap_doesNotPanic() public {
        vm.prank(alice);
        Pair pair = Pair(factory.createPair(address(tokenA), address(tokenB)));
        vm.prank(owner);
        tokenA.mint(address(pair), 2);
        vm.prank(owner);
        tokenB.mint(address(pair), 2);
        vm.prank(alice);
        pair.mint(alice);
        vm.prank(owner);
        tokenA.mint(address(pair), 1);

        vm.prank(bob);
        pair.swap(1, 0, bob, "");
    }
}

interface Vm {
    function prank(address sender) external;
    function prank(address sender, address origin) external;
    function setNonceUnsafe(address account, uint64 nonce) external;
    function startPrank(address sender) external;
    function startPrank(address sender, address origin) external;
    function stopPrank() external;
}
