// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import "./Code.sol";
import "./Interfaces.sol";

interface IFactory {
    function createPair(IToken, IToken) external returns (IPair);
    function createPool(IToken, IToken, uint24) external returns (IPool);
}

/// Deploys WETH, a token, their Uniswap v2 and v3 pools and a Safe when it is sent 300 ether.
contract Market is IMarket {
    IToken public weth;
    IToken public token;
    IPair public pair;
    IPool public pool;
    ISafe public safe;

    receive() external payable {
        weth = IToken(deploy(WETH9, 0));
        token = IToken(deploy(ERC20, 1e30));
        weth.deposit{value: msg.value}();

        pair = IFactory(deploy(UniswapV2Factory, 0)).createPair(weth, token);
        pay(address(pair));
        pair.mint(OWNER);

        pool = IFactory(deploy(UniswapV3Factory, 0)).createPool(weth, token, 3000);
        pool.initialize(1 << 96);
        pool.mint(OWNER, -887220, 887220, 100 ether, "");

        safe = ISafe(deploy(SafeProxy, uint160(deploy(Safe, 0))));
        address[] memory owners = new address[](1);
        owners[0] = OWNER;
        safe.setup(owners, 1, address(0), "", address(0), address(0), 0, address(0));
        pay(address(safe));
    }

    function uniswapV3MintCallback(uint256, uint256, bytes calldata) external {
        pay(msg.sender);
    }

    function pay(address to) private {
        weth.transfer(to, 100 ether);
        token.transfer(to, 100 ether);
    }

    function deploy(bytes memory code, uint256 argument) private returns (address made) {
        code = abi.encodePacked(code, argument);
        assembly { made := create(0, add(code, 32), mload(code)) }
    }
}
