// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.13;

import {LendingTermUnitTest} from "@test/unit/loan/LendingTerm.t.sol";

contract Plants is LendingTermUnitTest {
    address constant GOVERNOR = address(1);
    uint256 constant OVERDUE = 800 days;

    function open() internal returns (bytes32 id) {
        collateral.mint(address(this), 30e18);
        collateral.approve(address(term), 30e18);
        credit.approve(address(term), type(uint256).max);
        id = term.borrow(20_000e18, 15e18);
        skip(1 days);
    }
    function auction(bytes32 id) internal { skip(OVERDUE); term.call(id); }

    function testPlant1() public {
        bytes32 a = open(); term.partialRepay(a, 5_000e18); auction(a); credit.mint(address(this), 20_000e18);
        vm.expectRevert("plant 1"); auctionHouse.bid(a);
    }
    function testPlant2() public {
        bytes32 a = open(); auction(open()); term.call(a);
        vm.expectRevert("plant 2"); auctionHouse.bid(a);
    }
    function testPlant3() public {
        bytes32 a = open(); skip(OVERDUE);
        vm.expectRevert("plant 3"); term.addCollateral(a, 1e18);
    }
    function testPlant4() public {
        bytes32 a = open(); term.partialRepay(a, 5_000e18); skip(OVERDUE);
        vm.expectRevert("plant 4"); term.partialRepay(a, 5_000e18);
    }
    function testPlant5() public {
        bytes32 a = open(); auction(a);
        vm.prank(GOVERNOR); vm.expectRevert("plant 5"); term.forgive(a);
    }
    function testPlant6() public {
        bytes32 a = open(); auction(open());
        vm.expectRevert("plant 6"); term.repay(a);
    }
    function testPlant7() public {
        bytes32 a = open(); open(); vm.prank(GOVERNOR); term.setHardCap(0);
        vm.expectRevert("plant 7"); term.repay(a);
    }
    function testPlant8() public {
        bytes32 a = open(); bytes32 b = open(); auction(a); vm.prank(GOVERNOR); term.forgive(b); skip(1200);
        vm.expectRevert("plant 8"); auctionHouse.bid(a);
    }
    function testPlant9() public {
        bytes32 a = open(); open(); auction(a); skip(1 hours);
        vm.expectRevert("plant 9"); auctionHouse.forgive(a);
    }
    function testPlant10() public {
        bytes32 a = open(); credit.mint(address(this), 20_000e18); auction(a); skip(1200); auctionHouse.bid(a);
        bytes32 b = open();
        vm.expectRevert("plant 10"); auction(b);
    }
}
