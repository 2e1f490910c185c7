// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.23;

import {UniStaker, UniStakerRewardsTest} from "test/UniStaker.t.sol";

contract Plants is UniStakerRewardsTest {
    UniStaker.DepositIdentifier constant FIRST = UniStaker.DepositIdentifier.wrap(0);

    function stake(address owner, address delegatee, address beneficiary) internal {
        govToken.mint(owner, 2e18);
        vm.prank(owner); govToken.approve(address(uniStaker), 2e18);
        vm.prank(owner); uniStaker.stake(1e18, delegatee, beneficiary);
    }
    function stake() internal { stake(address(this), address(this), address(this)); }
    function earn(uint256 time) internal { _mintTransferAndNotifyReward(1e18); skip(time); }
    function notify(bytes memory reason) internal {
        rewardToken.mint(address(uniStaker), 1e18);
        vm.prank(rewardNotifier); vm.expectRevert(reason); uniStaker.notifyRewardAmount(1e18);
    }

    function testPlant1() public {
        stake(); earn(1 days); uniStaker.withdraw(FIRST, 1e18);
        vm.expectRevert("plant 1"); uniStaker.stakeMore(FIRST, 1e18);
    }
    function testPlant2() public {
        stake(); earn(31 days); uniStaker.withdraw(FIRST, 1);
        vm.expectRevert("plant 2"); uniStaker.alterDelegatee(FIRST, admin);
    }
    function testPlant3() public {
        stake(); earn(31 days); uniStaker.withdraw(FIRST, 1e18); notify("plant 3");
    }
    function testPlant4() public {
        stake(); stake(admin, admin, admin); earn(1 days);
        vm.expectRevert("plant 4"); uniStaker.alterBeneficiary(FIRST, admin);
    }
    function testPlant5() public {
        stake(); earn(1 days); uniStaker.alterBeneficiary(FIRST, admin);
        vm.expectRevert("plant 5"); uniStaker.claimReward();
    }
    function testPlant6() public {
        stake(); stake(); earn(0);
        vm.expectRevert("plant 6"); uniStaker.withdraw(FIRST, 1e18);
    }
    function testPlant7() public {
        stake(); earn(30 days - 1 hours); notify("plant 7");
    }
    function testPlant8() public {
        stake(); stake(); stake(admin, admin, admin);
        vm.expectRevert("plant 8"); uniStaker.alterDelegatee(FIRST, admin);
    }
    function testPlant9() public {
        stake(); earn(31 days); earn(1 days);
        vm.expectRevert("plant 9"); uniStaker.claimReward();
    }
    function testPlant10() public {
        stake(); stake(admin, admin, address(this));
        vm.expectRevert("plant 10"); uniStaker.stakeMore(FIRST, 1e18);
    }
}
