pragma solidity >=0.8.20;

import {Vm} from "forge-std/Vm.sol";
import {WildcatArchController} from "src/WildcatArchController.sol";
import {WildcatMarketController} from "src/WildcatMarketController.sol";
import {WildcatMarketControllerFactory} from "src/WildcatMarketControllerFactory.sol";
import {WildcatSanctionsSentinel} from "src/WildcatSanctionsSentinel.sol";
import {AuthRole, MarketParameterConstraints} from "src/interfaces/WildcatStructsAndEnums.sol";
import {WildcatMarket} from "src/market/WildcatMarket.sol";
import {MockERC20} from "./helpers/MockERC20.sol";

/// This contract is the owner, the borrower and the sanctions list.
contract Proofs {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address constant ALICE = address(0xA11CE);
    address constant BOB = address(0xB0B);

    mapping(address => bool) public isSanctioned;
    MockERC20 token;
    WildcatSanctionsSentinel sentinel;
    WildcatMarketController controller;
    WildcatMarket market;

    function setUp() public {
        token = new MockERC20();
        WildcatArchController arch = new WildcatArchController();
        sentinel = new WildcatSanctionsSentinel(address(arch), address(this));
        MarketParameterConstraints memory limits;
        limits.maximumAnnualInterestBips = 1000;
        limits.maximumDelinquencyFeeBips = 1000;
        limits.maximumReserveRatioBips = 2000;
        WildcatMarketControllerFactory factory =
            new WildcatMarketControllerFactory(address(arch), address(sentinel), limits);
        arch.registerControllerFactory(address(factory));
        arch.registerBorrower(address(this));
        controller = WildcatMarketController(factory.deployController());
        // Batches and the grace period both last zero seconds.
        market = WildcatMarket(controller.deployMarket(address(token), "M", "M", 1000e18, 1000, 1000, 0, 2000, 0));
        lend(ALICE);
    }

    function test_H01() public {
        market.borrow(80e18);
        pass(1 days); // Interest lifts the required reserves above what is left.
        pass(1 days);
        token.mint(address(market), 100e18);
        vm.prank(address(controller));
        market.closeMarket();
        uint256 settled = market.scaleFactor();

        pass(1 days);

        require(market.scaleFactor() == settled, "the debt of a closed market grew");
    }

    function test_H02() public {
        payable(sentinel.getEscrowAddress(address(this), ALICE, address(token))).transfer(1);

        vm.prank(address(market));
        address escrow = sentinel.createEscrow(address(this), ALICE, address(token));

        require(escrow.code.length > 0, "the escrow has no code");
    }

    function test_H04() public {
        lend(BOB);
        market.borrow(160e18);
        queue(ALICE, 20e18); // Stays unclaimed, and funds the excess.
        pass(1 days);

        uint32 expiry = queue(ALICE, 20e18);
        uint256 taken = tryExecute(ALICE, expiry);
        queue(BOB, 20e18);
        taken += tryExecute(BOB, expiry);

        require(taken <= market.getWithdrawalBatch(expiry).normalizedAmountPaid, "the batch paid more than it got");
    }

    function test_H05() public {
        AuthRole before = market.getAccountRole(BOB);

        vm.prank(BOB);
        controller.updateLenderAuthorization(BOB, only(address(market)));

        require(market.getAccountRole(BOB) <= before, "revoking raised the role");
    }

    function test_H06() public {
        uint256 held = market.scaledBalanceOf(ALICE);
        isSanctioned[ALICE] = true;

        market.nukeFromOrbit(ALICE);

        address escrow = sentinel.getEscrowAddress(address(this), ALICE, address(market));
        require(market.scaledBalanceOf(escrow) >= held - market.scaledBalanceOf(ALICE), "the lender's escrow is short");
    }

    function lend(address lender) private {
        controller.authorizeLenders(only(lender));
        token.mint(lender, 100e18);
        vm.startPrank(lender);
        token.approve(address(market), 100e18);
        market.deposit(100e18);
        vm.stopPrank();
    }

    function queue(address lender, uint256 amount) private returns (uint32 expiry) {
        vm.prank(lender);
        market.queueWithdrawal(amount);
        return market.previousState().pendingWithdrawalExpiry;
    }

    function tryExecute(address lender, uint32 expiry) private returns (uint256 taken) {
        try market.executeWithdrawal(lender, expiry) returns (uint256 amount) {
            taken = amount;
        } catch {}
    }

    function pass(uint256 time) private {
        vm.warp(block.timestamp + time);
        market.updateState();
    }

    function only(address item) private pure returns (address[] memory list) {
        list = new address[](1);
        list[0] = item;
    }
}
