// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.8.24;

import {TransparentUpgradeableProxy} from "@openzeppelin/contracts/proxy/transparent/TransparentUpgradeableProxy.sol";
import {TokenGeyser, IERC20} from "../contracts/TokenGeyser.sol";
import {TokenPool} from "../contracts/TokenPool.sol";

interface Vm {
    function prank(address) external;
    function warp(uint256) external;
    function expectRevert(bytes calldata) external;
    function deployCode(string calldata) external returns (address);
}

interface Ampl is IERC20 {
    function initialize(address) external;
    function setMonetaryPolicy(address) external;
    function rebase(uint256, int256) external;
}

contract Plants {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant USER = address(0x1001);
    Ampl ampl;
    TokenGeyser geyser;

    // The state that the unstaking tests start from. The token needs another compiler, so it is Hardhat's build.
    function setUp() public {
        ampl = Ampl(vm.deployCode("artifacts/ampleforth-contracts/contracts/UFragments.sol/UFragments.json"));
        ampl.initialize(address(this));
        ampl.setMonetaryPolicy(address(this));
        geyser = TokenGeyser(address(new TransparentUpgradeableProxy(address(new TokenGeyser()), address(this), "")));
        geyser.init(address(new TokenPool()), ampl, ampl, 10, 50, 1 days, 1e6);
        ampl.transfer(USER, 50_000e9);
        ampl.approve(address(geyser), 50_000e9);
        vm.prank(USER); ampl.approve(address(geyser), 50_000e9);
    }

    function skip(uint256 time) internal { vm.warp(block.timestamp + time); }
    function lock(uint256 duration) internal { geyser.lockTokens(100e9, duration); }
    function stake() internal { vm.prank(USER); geyser.stake(10e9); }
    function unstake(uint256 amount) internal { vm.prank(USER); geyser.unstake(amount); }

    function testPlant1() public { lock(9 days); stake(); stake(); skip(1 hours); vm.expectRevert("plant 1"); unstake(15e9); }
    function testPlant2() public { lock(1 hours); stake(); skip(2 hours); vm.expectRevert("plant 2"); unstake(10e9); }
    function testPlant3() public { lock(1 days); stake(); geyser.stake(10e9); skip(2 days); vm.expectRevert("plant 3"); stake(); }
    function testPlant4() public { lock(1 days); stake(); skip(2 days); unstake(10e9); vm.expectRevert("plant 4"); lock(1 days); }
    function testPlant5() public {
        lock(9 days); lock(2 days); skip(1 days); geyser.unlockTokens(); skip(2 days);
        vm.expectRevert("plant 5"); geyser.unlockTokens();
    }
    function testPlant6() public {
        lock(9 days); stake(); geyser.stake(10e9); skip(2 days); ampl.rebase(1, -1e15);
        vm.expectRevert("plant 6"); unstake(5e9);
    }
    function testPlant7() public { lock(9 days); stake(); geyser.pause(); skip(1 days); vm.expectRevert("plant 7"); lock(1 days); }
    function testPlant8() public { stake(); skip(2 days); stake(); stake(); vm.expectRevert("plant 8"); unstake(10e9); }
    function testPlant9() public { lock(9 days); stake(); skip(1 hours); unstake(10e9); vm.expectRevert("plant 9"); stake(); }
    function testPlant10() public {
        lock(1 days); lock(9 days); stake(); geyser.stake(10e9); skip(2 days);
        vm.expectRevert("plant 10"); unstake(10e9);
    }
}
