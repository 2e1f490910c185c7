// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.17;

import {SubscriptionTokenV1RewardsTest} from "./subscriptions/SubscriptionTokenV1Rewards.t.sol";

contract Plants is SubscriptionTokenV1RewardsTest {
    uint256 constant MONTH = 2 * 30 days; // Its price in wei.

    function buy(address who) internal { vm.prank(who); stp.mint{value: MONTH}(MONTH); }
    function claim() internal { vm.prank(alice); stp.withdrawRewards(); }
    function grant() internal { vm.prank(creator); stp.grantTime(list(alice), 100 days); }
    function refund() internal { vm.prank(creator); stp.refund(0, list(alice)); }
    function slash() internal { vm.prank(bob); stp.slashRewards(alice); }
    function offer(uint16 bps) internal { vm.prank(creator); stp.createReferralCode(1, bps); }
    function refer() internal { vm.prank(bob); stp.mintWithReferral{value: MONTH}(MONTH, 1, alice); }

    function testPlant1() public { buy(alice); grant(); skip(50 days); vm.expectRevert("plant 1"); claim(); }
    function testPlant2() public { buy(alice); buy(bob); refund(); vm.expectRevert("plant 2"); slash(); }
    function testPlant3() public { buy(alice); buy(bob); claim(); vm.expectRevert("plant 3"); refund(); }
    function testPlant4() public {
        buy(alice); claim(); skip(50 days);
        vm.prank(alice); vm.expectRevert("plant 4"); stp.transferFrom(alice, bob, 1);
    }
    function testPlant5() public { buy(alice); grant(); skip(50 days); vm.expectRevert("plant 5"); buy(alice); }
    function testPlant6() public { offer(9900); vm.expectRevert("plant 6"); refer(); }
    function testPlant7() public { buy(alice); claim(); skip(50 days); buy(bob); slash(); vm.expectRevert("plant 7"); grant(); }
    function testPlant8() public { offer(500); buy(alice); skip(50 days); vm.expectRevert("plant 8"); refer(); }
    function testPlant9() public {
        buy(alice); withdraw(); buy(bob); vm.startPrank(creator); stp.setTransferRecipient(charlie); stp.pause();
        vm.expectRevert("plant 9"); stp.transferAllBalances();
    }
    function testPlant10() public { buy(alice); buy(bob); skip(50 days); buy(alice); vm.expectRevert("plant 10"); refund(); }
}
