// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {TillTest} from "./Till.t.sol";

// It inherits TillTest for its setUp(), so those tests run here too.
contract TillInTillTestRegressionTest is TillTest {
    Cheatcodes private constant cheatcodes = Cheatcodes(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    /// Pins this behaviour: `setLimit` reverts with "owner" (src/Till.sol:12). Confirm that it is intended.
    function test_setLimit_revertsWithOwner() public {
        address alice = 0x00000000000000000000000000000000000A11cE;
        cheatcodes.prank(alice);
        cheatcodes.expectRevert("owner");
        till.setLimit(100);
    }

    /// Pins this behaviour: `deposit` reverts with "limit" (src/Till.sol:21). Confirm that it is intended.
    function test_deposit_revertsWithLimit() public {
        address alice = 0x00000000000000000000000000000000000A11cE;
        cheatcodes.prank(alice);
        cheatcodes.expectRevert("limit");
        till.deposit(11);
    }

    /// Pins this behaviour: `deposit` succeeds (src/Till.sol:21). Confirm that it is intended.
    function test_deposit_succeeds() public {
        address alice = 0x00000000000000000000000000000000000A11cE;
        cheatcodes.prank(alice);
        till.deposit(10);
    }

    /// Pins this behaviour: `balances` returns 0 (src/Till.sol:28). Confirm that it is intended.
    function test_balances_returns() public {
        address alice = 0x00000000000000000000000000000000000A11cE;
        cheatcodes.prank(alice);
        till.deposit(1);
        cheatcodes.prank(alice);
        till.reset();

        uint256 result = till.balances(alice);

        require(result == 0, "the pinned behaviour changed");
    }
}

interface Cheatcodes {
    function expectRevert(bytes calldata data) external;
    function expectRevert(bytes4 selector) external;
    function prank(address sender) external;
    function prank(address sender, address origin) external;
}
