// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {SecondSwap_Marketplace as Market} from "../contracts/SecondSwap_Marketplace.sol";
import {SecondSwap_MarketplaceSetting as Settings} from "../contracts/SecondSwap_MarketplaceSetting.sol";
import {SecondSwap_StepVesting as Plan} from "../contracts/SecondSwap_StepVesting.sol";
import {SecondSwap_VestingManager as Manager} from "../contracts/SecondSwap_VestingManager.sol";
import {TestToken} from "../contracts/TestToken.sol";

interface Vm {
    function warp(uint256 time) external;
}

contract Proofs {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address constant OTHER = address(0xb0b);
    address me = address(this);
    TestToken token;
    Manager manager;
    Plan plan;

    function setUp() public {
        token = new TestToken("Coin", "COIN", 200 ether);
        manager = new Manager();
        plan = new Plan(me, address(manager), token, 0, 10 days, 10, me);
        token.approve(address(plan), 200 ether);
        plan.createVesting(me, 100 ether);
        plan.createVesting(OTHER, 100 ether);
    }

    function test_H02() public {
        vm.warp(5 days);
        plan.claim();
        (uint256 grantorSteps,,,) = plan._vestings(me);
        plan.transferVesting(me, OTHER, 10 ether);

        (uint256 steps,,,) = plan._vestings(OTHER);
        require(steps >= grantorSteps, "rule: claimed steps stay claimed");
    }

    function test_H03() public {
        vm.warp(5 days);
        plan.claim();
        plan.transferVesting(me, OTHER, 45 ether);
        vm.warp(9 days);
        plan.claim();

        (, uint256 claimed,, uint256 total) = plan._vestings(me);
        require(claimed <= total, "rule: claims within the allocation");
    }

    function test_M01() public {
        Market market = new Market();
        market.initialize(address(token), address(new Settings(me, me, me, address(manager), address(token))));
        manager.initialize(me);
        manager.setMarketplace(address(market));
        manager.setSellable(address(plan), true);

        this.list(market, 1 ether, 1 ether);
        try this.list(market, 1 ether, 2 ether) {
            revert("rule: minimum within the amount");
        } catch Panic(uint256) {
            revert("rule: minimum within the amount (asserted)");
        } catch {}
    }

    function list(Market market, uint256 amount, uint256 minimum) external {
        market.listVesting(
            address(plan), amount, 1, 0, Market.ListingType.PARTIAL, Market.DiscountType.NO, 0, address(token), minimum, false
        );
    }
}
