// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.19;

import {TwabControllerTest} from "./TwabController.t.sol";

contract Plants is TwabControllerTest {
    function mint(address to) internal { vm.prank(mockVault); twabController.mint(to, 1e18); }
    function burn(address from) internal { vm.prank(mockVault); twabController.burn(from, 1e18); }
    function move(address from, address to) internal { vm.prank(mockVault); twabController.transfer(from, to, 1e18); }
    function sponsor(address who) internal { vm.prank(mockVault); twabController.sponsor(who); }
    function pick(address who, address to) internal { vm.prank(who); twabController.delegate(mockVault, to); }

    function testPlant1() public { mint(alice); pick(alice, dave); pick(bob, dave); vm.expectRevert("plant 1"); move(alice, bob); }
    function testPlant2() public { pick(alice, bob); pick(bob, alice); vm.expectRevert("plant 2"); mint(alice); }
    function testPlant3() public { mint(alice); mint(bob); pick(alice, dave); pick(bob, dave); vm.expectRevert("plant 3"); sponsor(alice); }
    function testPlant4() public { mint(alice); skip(2 days); sponsor(alice); vm.expectRevert("plant 4"); pick(alice, alice); }
    function testPlant5() public { mint(alice); skip(2 days); move(alice, bob); vm.expectRevert("plant 5"); move(bob, alice); }
    function testPlant6() public { mint(alice); mint(bob); sponsor(alice); pick(bob, alice); vm.expectRevert("plant 6"); burn(alice); }
    function testPlant7() public {
        pick(alice, bob); mint(alice); skip(2 days); mint(bob); skip(2 days); mint(alice);
        vm.expectRevert("plant 7"); pick(alice, alice);
    }
    function testPlant8() public { mint(alice); sponsor(alice); pick(bob, dave); vm.expectRevert("plant 8"); move(alice, bob); }
    function testPlant9() public { mint(alice); mint(alice); mint(bob); sponsor(alice); vm.expectRevert("plant 9"); pick(bob, alice); }
    function testPlant10() public { mint(alice); mint(bob); sponsor(alice); skip(2 days); vm.expectRevert("plant 10"); burn(bob); }
}
