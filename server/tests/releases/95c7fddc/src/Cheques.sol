// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// Its finding needs a signature.
contract Cheques {
    address issuer = msg.sender;

    receive() external payable {}

    function cash(uint256 amount, uint8 v, bytes32 r, bytes32 s) external {
        bytes32 digest = keccak256(abi.encode(block.chainid, this, msg.sender, amount));
        require(ecrecover(digest, v, r, s) == issuer);
        payable(msg.sender).transfer(amount);
    }
}
