// SPDX-License-Identifier: MIT
pragma solidity ^0.8.15;

import {Test} from "forge-std/Test.sol";
import {TruflationToken} from "../src/token/TruflationToken.sol";
import {TrufVesting} from "../src/token/TrufVesting.sol";
import {VotingEscrowTruf} from "../src/token/VotingEscrowTruf.sol";
import {VirtualStakingRewards} from "../src/staking/VirtualStakingRewards.sol";

contract Proofs is Test {
    address constant ALICE = address(0xA11CE);
    address constant BOB = address(0xB0B);
    uint64 constant START = 1 days;
    uint256 constant APPEND = type(uint256).max;
    TruflationToken token;
    TrufVesting vesting;
    VirtualStakingRewards rewards;

    /// Alice gets 100 tokens: 40 at the start, and the rest over 100 days after a cliff of 30.
    function setUp() public {
        token = new TruflationToken();
        vesting = new TrufVesting(token, START);
        rewards = new VirtualStakingRewards(address(this), address(token));
        address escrow = address(new VotingEscrowTruf(address(token), address(vesting), 1 hours, address(rewards)));
        rewards.setOperator(escrow);
        vesting.setVeTruf(escrow);
        token.approve(address(vesting), 1000 ether);
        vesting.setVestingCategory(APPEND, "team", 1000 ether, false);
        vesting.setVestingInfo(0, APPEND, TrufVesting.VestingInfo(4000, 0, 30 days, 100 days, 1 days));
        vesting.setUserVesting(0, 0, ALICE, START, 100 ether);
        vm.warp(START);
    }

    function test_H1() public {
        for (uint256 i; i < 3; i++) {
            vm.prank(ALICE);
            try vesting.claim(ALICE, 0, 0, 40 ether) {} catch {}
        }
        (uint256 amount, uint256 claimed,,) = vesting.userVestings(0, 0, ALICE);
        require(claimed <= amount, "rule: claims stay within the grant");
    }

    function test_H2() public {
        vm.prank(ALICE);
        vesting.stake(0, 0, 100 ether, 365 days);
        vm.warp(START + 50 days);
        vesting.cancelVesting(0, 0, ALICE, true);
        require(token.balanceOf(ALICE) >= 40 ether, "rule: the initial release is paid");
    }

    function test_M1() public {
        vm.warp(START + 110 days);
        assertLt(vesting.claimable(0, 0, ALICE), 100 ether);
        try vesting.cancelVesting(0, 0, ALICE, false) {}
        catch {
            revert("rule: a running grant can be cancelled");
        }
    }

    function test_M2() public {
        vm.prank(ALICE);
        vesting.stake(0, 0, 100 ether, 365 days);
        token.transfer(address(rewards), 7 ether);
        rewards.notifyRewardAmount(7 ether);
        vm.warp(START + 1 days);
        vesting.migrateUser(0, 0, ALICE, BOB);
        require(rewards.earned(ALICE) == 0, "rule: nothing stays with the old key");
    }
}
