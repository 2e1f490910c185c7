// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {TillTest} from "./Till.t.sol";

// It inherits TillTest for its setUp(), so those tests run here too.
contract TillInTillTestRegressionTest is TillTest {
    Cheatcodes private constant cheatcodes = Cheatcodes(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    /// Pins this behaviour: `setLimit` reverts with "owner" (src/Till.sol:12). Confirm that it is intended.
    function test_setLimit_reverts_1d7d7b() public {
        address owner = 0x000000000000000000000000000000000000F00D;
        cheatcodes.prank(owner);
        cheatcodes.expectRevert();
        till.setLimit(0);
    }

    /// Pins this behaviour: `deposit` reverts with "limit" (src/Till.sol:21). Confirm that it is intended.
    function test_deposit_reverts_b91162() public {
        address owner = 0x000000000000000000000000000000000000F00D;
        cheatcodes.prank(owner);
        cheatcodes.expectRevert();
        till.deposit(11);
    }

    /// Pins this behaviour: `deposit` succeeds (src/Till.sol:21). Confirm that it is intended.
    function test_deposit_succeeds_b4e890() public {
        address owner = 0x000000000000000000000000000000000000F00D;
        till.setLimit(0);

        cheatcodes.prank(owner);
        till.deposit(0);
    }

    /// Pins this behaviour: `balances` returns 0 (src/Till.sol:28). Confirm that it is intended.
    function test_balances_returns_48ec6c() public {
        address owner = 0x000000000000000000000000000000000000F00D;
        cheatcodes.prank(owner);
        till.deposit(1);
        cheatcodes.prank(owner);
        till.reset();

        uint256 result = till.balances(owner);
        require(result == 0, "the pinned behaviour changed");
    }
}

interface Cheatcodes {
    function expectRevert() external;
    function prank(address sender) external;
    function prank(address sender, address origin) external;
}
