// SPDX-License-Identifier: MIT
pragma solidity ^0.8.7;

import {ERC20, ERC20Permit, ERC20Votes} from "@openzeppelin/contracts/token/ERC20/extensions/ERC20Votes.sol";
import {ERC20MultiDelegate} from "../contracts/ERC20MultiDelegate.sol";

/// Returns false if the sender has too little, as ERC-20 allows.
contract QuietVotes is ERC20Votes {
    constructor() ERC20("Votes", "V") ERC20Permit("Votes") {}

    function transferFrom(address from, address to, uint256 amount) public override returns (bool) {
        return balanceOf(from) >= amount && super.transferFrom(from, to, amount);
    }
}

contract Proofs {
    function test_M01() public {
        QuietVotes token = new QuietVotes();
        ERC20MultiDelegate multi = new ERC20MultiDelegate(token, "");
        uint256[] memory targets = new uint256[](1);
        uint256[] memory amounts = new uint256[](1);
        targets[0] = 0xB0B;
        amounts[0] = 1 ether;
        try multi.delegateMulti(new uint256[](0), targets, amounts) {} catch {}
        require(multi.balanceOf(address(this), 0xB0B) == token.getVotes(address(0xB0B)), "rule: a delegation is paid");
    }

    function onERC1155BatchReceived(address, address, uint256[] calldata, uint256[] calldata, bytes calldata)
        external
        pure
        returns (bytes4)
    {
        return this.onERC1155BatchReceived.selector;
    }
}
