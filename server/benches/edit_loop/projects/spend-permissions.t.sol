// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity ^0.8.28;

import {MagicSpend} from "magicspend/MagicSpend.sol";
import {ERC20Mock} from "openzeppelin-contracts/contracts/mocks/token/ERC20Mock.sol";
import {SpendPermissionManager} from "../src/SpendPermissionManager.sol";
import {SpendPermissionManagerBase} from "./base/SpendPermissionManagerBase.sol";

contract Plants is SpendPermissionManagerBase {
    SpendPermissionManager manager;
    SpendPermissionManager.SpendPermission permission;
    SpendPermissionManager.SpendPermission other;
    SpendPermissionManager.PeriodSpend last;
    ERC20Mock token = new ERC20Mock();

    function setUp() public {
        _initializeSpendPermissionManager();
        manager = mockSpendPermissionManager;
        vm.prank(owner); account.addOwnerAddress(address(manager));
        vm.deal(address(account), 10 ether); vm.deal(address(magicSpend), 10 ether); token.mint(address(account), 10 ether);
        permission = _createSpendPermission(); other = permission; other.salt = 1;
    }

    function approve() internal { vm.prank(address(account)); manager.approve(permission); }
    function revoke() internal { vm.prank(address(account)); manager.revoke(permission); }
    function replace() internal { vm.prank(address(account)); manager.approveWithRevoke(other, permission, last); }
    function spend(uint160 value) internal { vm.prank(spender); manager.spend(permission, value); }
    function signedRequest() internal view returns (MagicSpend.WithdrawRequest memory request) {
        request = _createWithdrawRequest(permission, 0);
        request.amount = 1;
        request.signature = _signWithdrawRequest(address(account), request);
    }

    function testPlant1() public {
        approve(); spend(1); revoke(); bytes memory signature = _signSpendPermission(permission, ownerPk, 0);
        vm.expectRevert("plant 1"); manager.approveWithSignature(permission, signature);
    }
    function testPlant2() public {
        approve(); spend(1); last = manager.getLastUpdatedPeriod(permission); skip(8 days);
        vm.expectRevert("plant 2"); replace();
    }
    function testPlant3() public { vm.prank(address(account)); manager.approve(other); vm.expectRevert("plant 3"); replace(); }
    function testPlant4() public {
        approve(); spend(1 ether); vm.prank(spender);
        vm.expectRevert("plant 4"); manager.revokeAsSpender(permission);
    }
    function testPlant5() public { permission.token = address(token); approve(); spend(1); vm.expectRevert("plant 5"); spend(1); }
    function testPlant6() public {
        approve(); spend(1); MagicSpend.WithdrawRequest memory request = signedRequest(); vm.prank(spender);
        vm.expectRevert("plant 6"); manager.spendWithWithdraw(permission, 1, request);
    }
    function testPlant7() public {
        permission.end = permission.start + 10 days; approve(); spend(1); skip(8 days);
        vm.expectRevert("plant 7"); spend(1);
    }
    function testPlant8() public { approve(); spend(1); vm.expectRevert("plant 8"); approve(); }
    function testPlant9() public { approve(); skip(8 days); spend(1); vm.expectRevert("plant 9"); revoke(); }
    function testPlant10() public { approve(); skip(8 days); spend(0.5 ether); vm.expectRevert("plant 10"); spend(0.5 ether); }
}
