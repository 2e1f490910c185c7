// SPDX-License-Identifier: MIT
pragma solidity ^0.8.15;

import {Test} from "forge-std/Test.sol";
import {Carousel} from "../src/v2/Carousel/Carousel.sol";
import {MintableToken} from "./V2/MintableToken.sol";

/// This contract acts as the factory, the controller and the relayer.
contract Proofs is Test {
    address constant ALICE = address(0xA11CE);
    address constant BOB = address(0xB0B);
    MintableToken token;
    Carousel vault;

    function setUp() public {
        token = new MintableToken("Asset", "A");
        Carousel.ConstructorArgs memory args;
        args.assetAddress = address(token);
        args.token = address(token);
        args.controller = address(this);
        args.treasury = address(this);
        args.emissionsToken = address(new MintableToken("Emission", "E"));
        args.relayerFee = 1 gwei;
        vault = new Carousel(args);
        token.mint(address(this));
        token.approve(address(vault), type(uint256).max);
        vault.setEpoch(100, 200, 1);
    }

    function depositAndEnlist(address user) internal {
        vault.deposit(1, 1 ether, user);
        vm.prank(user);
        vault.enlistInRollover(1, 1 ether, user);
    }

    function winAndRollOver() internal {
        vm.warp(201);
        vault.resolveEpoch(1);
        token.transfer(address(vault), 1 ether);
        vault.setClaimTVL(1, 2 ether);
        vault.setEpoch(300, 400, 2);
        vault.mintRollovers(2, 1);
    }

    function test_H1() public {
        depositAndEnlist(ALICE);
        depositAndEnlist(BOB);
        depositAndEnlist(ALICE);
        (, address first,) = vault.rolloverQueue(0);
        require(vault.ownerToRollOverQueueIndex(first) == 1, "rule: the index matches the queue");
    }

    function test_H2() public {
        depositAndEnlist(ALICE);
        winAndRollOver();
        vm.prank(ALICE);
        vault.delistInRollover(ALICE);
        require(vault.rolloverAccounting(2) <= vault.getRolloverQueueLenght(), "rule: the cursor is in the queue");
    }

    function test_H4() public {
        depositAndEnlist(ALICE);
        winAndRollOver();
        uint256 entitled = vault.previewWithdraw(1, 1 ether);
        require(vault.balanceOf(ALICE, 2) + vault.relayerFee() == entitled, "rule: nothing is lost");
    }

    function test_H5() public {
        vault.deposit(0, 1 ether, ALICE);
        vault.deposit(0, 1 ether, address(token));
        try vault.mintDepositInQueue(1, 2) {}
        catch {
            revert("rule: a funded queue can be minted");
        }
    }
}
