// SPDX-License-Identifier: MIT
pragma solidity ^0.8.15;

import {Test} from "forge-std/Test.sol";
import {MultiRewardStaking, IERC20, IMultiRewardEscrow} from "../src/utils/MultiRewardStaking.sol";
import {MockERC20} from "./utils/mocks/MockERC20.sol";

interface Receiver {
    function received() external;
}

/// Calls the receiver of a transfer, as ERC-777 tokens do.
contract HookToken is MockERC20("Hook", "H", 18) {
    function transfer(address to, uint256 amount) public override returns (bool) {
        super.transfer(to, amount);
        Receiver(to).received();
        return true;
    }
}

contract Proofs is Test, Receiver {
    address constant BOB = address(0xB0B);
    MultiRewardStaking staking;
    IERC20 reward;
    bool reentered;

    function setUp() public {
        MockERC20 token = new MockERC20("Stake", "S", 18);
        staking = new MultiRewardStaking();
        staking.initialize(IERC20(address(token)), IMultiRewardEscrow(address(0)), address(this));
        token.mint(address(this), 1 ether);
        token.approve(address(staking), 1 ether);
        staking.deposit(1 ether);
    }

    /// Schedules 100e6 units over 100 seconds.
    function addReward(MockERC20 token) internal {
        reward = IERC20(address(token));
        token.mint(address(this), 100e6);
        token.approve(address(staking), 100e6);
        staking.addRewardToken(reward, 1e6, 100e6, false, 0, 0, 0);
    }

    function received() external {
        if (reentered) return;
        reentered = true;
        try staking.claimRewards(address(this), staking.getAllRewardsTokens()) {} catch {}
    }

    function test_H01() public {
        addReward(new MockERC20("Reward", "R", 6));
        skip(10);
        staking.deposit(0);
        (uint256 one,,, uint256 index,) = staking.rewardInfos(reward);
        require((index - one) * staking.totalSupply() <= 10e6 * one, "rule: only what accrued is shared out");
    }

    function test_H03() public {
        addReward(new MockERC20("Reward", "R", 18));
        skip(50);
        staking.changeRewardSpeed(reward, 2e6);
        (, uint256 speed, uint256 end,,) = staking.rewardInfos(reward);
        require(speed * (end - block.timestamp) <= 50e6, "rule: a new speed creates no rewards");
    }

    function test_H04() public {
        addReward(new HookToken());
        skip(10);
        staking.claimRewards(address(this), staking.getAllRewardsTokens());
        require(reward.balanceOf(address(staking)) + 10e6 >= 100e6, "rule: a claim pays only what is owed");
    }

    function test_H06() public {
        addReward(new MockERC20("Reward", "R", 18));
        staking.approve(BOB, 1 ether);
        skip(10);
        vm.prank(BOB);
        staking.withdraw(1 ether, BOB, address(this));
        (,,, uint256 index,) = staking.rewardInfos(reward);
        require(staking.userIndex(address(this), reward) == index, "rule: rewards are settled before a burn");
    }
}
