// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {IdentityStaking} from "../contracts/IdentityStaking.sol";
import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

contract Coin is ERC20("Coin", "COIN") {
    constructor() {
        _mint(msg.sender, 100 ether);
    }
}

contract Proofs {
    function test_H01() public {
        address me = address(this);
        address[] memory nobody;
        address[] memory onlyMe = new address[](1);
        onlyMe[0] = me;
        Coin coin = new Coin();
        IdentityStaking staking = new IdentityStaking();
        staking.initialize(address(coin), address(0xdead), me, onlyMe, onlyMe);
        coin.approve(address(staking), 100 ether);

        staking.selfStake(100 ether, 13 weeks);
        staking.slash(onlyMe, nobody, nobody, 50);
        staking.release(me, me, 10 ether, 1);

        (, uint88 staked,,) = staking.selfStakes(me);
        require(staking.userTotalStaked(me) == staked, "rule: totals match stakes");
    }
}
