// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.24;

import {Test} from "forge-std/Test.sol";
import {TwabController} from "pt-v5-twab-controller/TwabController.sol";
import {PrizePool, ConstructorParams} from "../src/PrizePool.sol";
import {ERC20Mintable} from "./mocks/ERC20Mintable.sol";

contract Plants is Test {
    PrizePool pool;
    TwabController twab;
    ERC20Mintable token;
    address vault = address(this);
    address bob = address(0xb0b);

    function setUp() public {
        vm.warp(1000 days);
        token = new ERC20Mintable("Token", "TKN");
        twab = new TwabController(1 days, 999 days);
        pool = new PrizePool(ConstructorParams(token, twab, address(this), 1e18, 1 days, 1001 days, 365, 4, 100, 5, 10, 30));
        pool.setDrawManager(address(this));
        token.mint(address(this), 100e18); token.approve(address(pool), 100e18);
    }

    function fundReserve() internal { pool.contributeReserve(1e18); }
    function allocate(uint96 amount) internal { pool.allocateRewardFromReserve(address(this), amount); }
    function enter() internal { twab.mint(address(this), 1e18); token.mint(address(pool), 100e18); pool.contributePrizeTokens(vault, 100e18); }
    function award() internal { skip(1 days); pool.awardDraw(1); }
    function win() internal { enter(); skip(1 days); award(); }
    function claim(uint32 index, uint96 reward) internal { pool.claimPrize(address(this), 1, index, bob, reward, address(this)); }

    function testPlant1() public {
        fundReserve(); allocate(1); skip(40 days); token.mint(address(pool), 1e18);
        vm.expectRevert("plant 1"); pool.contributePrizeTokens(vault, 1e18);
    }
    function testPlant2() public { token.mint(address(pool), 1); vm.expectRevert("plant 2"); pool.donatePrizeTokens(1e18); }
    function testPlant3() public { fundReserve(); allocate(0.5e18); vm.expectRevert("plant 3"); allocate(0.5e18); }
    function testPlant4() public { win(); claim(0, 0); skip(1 days); vm.expectRevert("plant 4"); award(); }
    function testPlant5() public { win(); allocate(1); vm.expectRevert("plant 5"); claim(0, 1); }
    function testPlant6() public {
        win();
        vm.expectRevert("plant 6"); pool.claimPrize(address(this), 1, 0, address(pool), 0, address(0));
    }
    function testPlant7() public { fundReserve(); allocate(2); skip(40 days); vm.expectRevert("plant 7"); pool.withdrawRewards(bob, 1); }
    function testPlant8() public { fundReserve(); allocate(1); vm.expectRevert("plant 8"); fundReserve(); }
    function testPlant9() public {
        fundReserve(); allocate(1); pool.withdrawRewards(bob, 1); skip(40 days);
        vm.expectRevert("plant 9"); pool.getShutdownInfo();
    }
    function testPlant10() public {
        enter(); skip(40 days); pool.getShutdownInfo(); pool.donatePrizeTokens(1e18);
        vm.expectRevert("plant 10"); pool.withdrawShutdownBalance(vault, bob);
    }
}
