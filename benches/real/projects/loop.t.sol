// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Test} from "forge-std/Test.sol";
import {PrelaunchPoints} from "../src/PrelaunchPoints.sol";
import {LRToken} from "../src/mock/MockLRT.sol";
import {MockLpETH} from "../src/mock/MockLpETH.sol";

contract Proofs is Test {
    function test_H01() public {
        LRToken token = new LRToken();
        // An exchange without code accepts any swap and pays nothing.
        PrelaunchPoints points = new PrelaunchPoints(makeAddr("exchange"), makeAddr("weth"), new address[](0));
        points.allowToken(address(token));
        token.mint(address(this), 1);
        token.approve(address(points), 1);
        points.lock(address(token), 1, 0);
        points.setLoopAddresses(address(new MockLpETH()), makeAddr("vault"));
        skip(8 days);
        points.convertAllETH();
        skip(1);

        payable(points).transfer(1 ether);
        uint256 held = address(points).balance;
        bytes memory swap = abi.encodeWithSelector(points.TRANSFORM_SELECTOR(), token, points.ETH(), 1);
        points.claim(address(token), 100, PrelaunchPoints.Exchange.TransformERC20, swap);

        require(address(points).balance >= held, "rule: a token claim spends no ether");
    }
}
