// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Borrower {
    function onLoan() external;
}

/// Its finding needs two calls in one callback: `vote`, then `repay`.
contract Lender {
    bool owed;
    bool votedWithLoan;

    function lend() external {
        owed = true;
        Borrower(msg.sender).onLoan();
        require(!owed);
    }

    function repay() external {
        require(owed);
        owed = false;
    }

    function vote() external {
        if (owed) votedWithLoan = true;
    }

    function check() external view {
        assert(!votedWithLoan);
    }
}
