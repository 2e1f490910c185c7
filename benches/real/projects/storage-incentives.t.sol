pragma solidity ^0.8.19;

import {StakeRegistry} from "../src/Staking.sol";
import {TestToken} from "../src/TestToken.sol";

contract Proofs {
    function test_1728975() public {
        TestToken token = new TestToken("Token", "T", 100);
        StakeRegistry registry = new StakeRegistry(address(token), 0);
        bytes32 overlay = keccak256(abi.encodePacked(address(this), uint64(0), bytes32(0)));
        token.approve(address(registry), 100);
        registry.depositStake(address(this), 0, 100);

        registry.pause();
        registry.withdrawFromStake(overlay, 40);

        require(token.balanceOf(address(registry)) >= registry.stakeOfOverlay(overlay), "stakes exceed the tokens held");
    }
}
