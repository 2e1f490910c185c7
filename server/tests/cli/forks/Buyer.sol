// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import "./Interfaces.sol";

contract Buyer {
    IToken immutable weth = MARKET.weth();
    IToken immutable token = MARKET.token();
    IPair immutable pair = MARKET.pair();

    function buy() external payable {
        require(msg.value >= 1 gwei && msg.value <= 50 ether);
        (uint256 reserveIn, uint256 reserveOut) = pair.getReserves();
        bool isFirst = address(weth) < address(token);
        if (!isFirst) (reserveIn, reserveOut) = (reserveOut, reserveIn);
        uint256 out = msg.value * 997 * reserveOut / (reserveIn * 1000 + msg.value * 997);
        uint256 held = token.balanceOf(msg.sender);
        weth.deposit{value: msg.value}();
        weth.transfer(address(pair), msg.value);
        pair.swap(isFirst ? 0 : out, isFirst ? out : 0, msg.sender, "");
        assert(token.balanceOf(msg.sender) - held >= msg.value * 9 / 10);
    }
}
