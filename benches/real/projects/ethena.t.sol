// SPDX-License-Identifier: MIT
pragma solidity ^0.8.15;

import {Test} from "forge-std/Test.sol";
import {USDe} from "../contracts/USDe.sol";
import {StakedUSDeV2} from "../contracts/StakedUSDeV2.sol";

contract Proofs is Test {
    address constant ALICE = address(0xA11CE);
    bytes32 constant FULL = keccak256("FULL_RESTRICTED_STAKER_ROLE");
    bytes32 constant SOFT = keccak256("SOFT_RESTRICTED_STAKER_ROLE");
    StakedUSDeV2 vault;

    function setUp() public {
        USDe token = new USDe(address(this));
        token.setMinter(address(this));
        token.mint(address(this), 10 ether);
        vault = new StakedUSDeV2(token, address(this), address(this));
        token.approve(address(vault), 10 ether);
        vault.deposit(10 ether, ALICE);
    }

    function test_M01() public {
        vault.grantRole(FULL, ALICE);
        vm.prank(ALICE);
        vault.approve(address(this), 10 ether);
        try vault.cooldownShares(10 ether, ALICE) {
            require(!vault.hasRole(FULL, ALICE), "rule: a frozen holder cannot exit");
        } catch {}
    }

    function test_M02() public {
        vault.grantRole(SOFT, ALICE);
        vm.prank(ALICE);
        try vault.cooldownShares(10 ether, ALICE) {
            require(!vault.hasRole(SOFT, ALICE), "rule: a restricted holder cannot exit");
        } catch {}
    }

    function test_M03() public {
        vm.prank(ALICE);
        vault.cooldownShares(10 ether, ALICE);
        vault.setCooldownDuration(0);
        vm.prank(ALICE);
        try vault.unstake(ALICE) {}
        catch {
            revert("rule: nobody waits while cooldowns are off");
        }
    }
}
