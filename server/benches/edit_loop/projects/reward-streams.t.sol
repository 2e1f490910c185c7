// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.24;

import {Test} from "forge-std/Test.sol";
import {EthereumVaultConnector} from "evc/EthereumVaultConnector.sol";
import {StakingRewardStreams} from "../src/StakingRewardStreams.sol";
import {MockERC20} from "./utils/MockERC20.sol";

contract Plants is Test {
    StakingRewardStreams streams;
    address rewarded;
    address reward;
    address bob = address(0xb0b);
    uint128[] amounts = [1e18, 1e18];

    function setUp() public {
        vm.warp(100 days);
        streams = new StakingRewardStreams(address(new EthereumVaultConnector()), 10 days);
        rewarded = newToken(); reward = newToken();
    }
    function newToken() internal returns (address) {
        MockERC20 token = new MockERC20("Token", "TKN");
        token.mint(address(this), 100e18); token.approve(address(streams), 100e18);
        token.mint(bob, 100e18); vm.prank(bob); token.approve(address(streams), 100e18);
        return address(token);
    }

    function register() internal { streams.registerReward(rewarded, reward, 0, amounts); }
    function stake() internal { streams.stake(rewarded, 1e18); }
    function unstake(uint256 amount, bool forfeit) internal { streams.unstake(rewarded, amount, bob, forfeit); }
    function enable() internal { streams.enableReward(rewarded, reward); }
    function disable(bool forfeit) internal { streams.disableReward(rewarded, reward, forfeit); }
    function update() internal { streams.updateReward(rewarded, reward, address(0)); }
    function sweep() internal { streams.updateReward(rewarded, reward, bob); }
    function claim(bool ignoreRecent) internal { streams.claimReward(rewarded, reward, bob, ignoreRecent); }
    function earn() internal { register(); stake(); enable(); skip(15 days); }

    function testPlant1() public { register(); skip(15 days); sweep(); vm.expectRevert("plant 1"); register(); }
    function testPlant2() public { register(); skip(15 days); stake(); enable(); vm.expectRevert("plant 2"); sweep(); }
    function testPlant3() public { earn(); unstake(1e18, false); vm.expectRevert("plant 3"); claim(false); }
    function testPlant4() public { earn(); disable(false); vm.expectRevert("plant 4"); enable(); }
    function testPlant5() public { stake(); vm.expectRevert("plant 5"); streams.enableReward(rewarded, rewarded); }
    function testPlant6() public { earn(); claim(false); skip(1 days); update(); vm.expectRevert("plant 6"); disable(true); }
    function testPlant7() public { stake(); enable(); vm.startPrank(bob); stake(); enable(); vm.expectRevert("plant 7"); disable(false); }
    function testPlant8() public { register(); amounts[0] = 0; vm.expectRevert("plant 8"); register(); }
    function testPlant9() public { earn(); claim(false); skip(30 days); vm.expectRevert("plant 9"); claim(false); }
    function testPlant10() public { earn(); unstake(1e18, false); skip(1 days); vm.expectRevert("plant 10"); update(); }
}
