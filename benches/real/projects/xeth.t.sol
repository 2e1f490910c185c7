// SPDX-License-Identifier: MIT
pragma solidity ^0.8.15;

import {Test} from "forge-std/Test.sol";
import {xETH} from "../src/xETH.sol";
import {WrappedXETH} from "../src/wxETH.sol";
import {xETH_AMO} from "../src/AMO2.sol";

/// Books liquidity at par, and also stands in for the staker of its LP tokens.
contract ParPool {
    uint256[2] public balances = [50 ether, 50 ether];
    uint256 public get_virtual_price = 1 ether;

    function add_liquidity(uint256[2] memory added, uint256) external returns (uint256) {
        balances[0] += added[0];
        balances[1] += added[1];
        return added[0] + added[1];
    }

    function transfer(address, uint256) external {}

    function depositAndStake(uint256) external {}
}

contract Proofs is Test {
    xETH token;
    WrappedXETH wrapped;

    function setUp() public {
        token = new xETH();
        token.setAMO(address(this));
        token.mintShares(100 ether);
        wrapped = new WrappedXETH(address(token));
        token.approve(address(wrapped), type(uint256).max);
    }

    function test_M01() public {
        ParPool pool = new ParPool();
        xETH_AMO amo = new xETH_AMO(address(token), address(0x57E7), address(pool), address(pool), true);
        token.setAMO(address(amo));
        amo.setRebalanceDefender(address(this));
        amo.setRebalanceDownCap(150 ether);
        vm.roll(2000);
        try amo.rebalanceDown(xETH_AMO.RebalanceDownQuote(150 ether, 0)) {} catch {}
        uint256 share = pool.balances(0) * 1e18 / (pool.balances(0) + pool.balances(1));
        require(share <= amo.REBALANCE_UP_THRESHOLD(), "rule: a rebalance does not overshoot");
    }

    function test_M05() public {
        wrapped.addLockedFunds(10 ether);
        wrapped.setDripRate(1 ether);
        wrapped.startDrip();
        vm.roll(block.number + 5);
        wrapped.stake(1);
        require(wrapped.lockedFunds() >= 10 ether, "rule: funds are released only to stakers");
    }

    function test_M06() public {
        wrapped.stake(1);
        token.transfer(address(wrapped), 2 ether);
        try wrapped.stake(1 ether) returns (uint256 shares) {
            require(shares > 0, "rule: a stake mints shares");
        } catch {}
    }
}
