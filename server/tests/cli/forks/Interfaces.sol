// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface IToken {
    function balanceOf(address) external view returns (uint256);
    function transfer(address, uint256) external returns (bool);
    function deposit() external payable;
}

interface IPair {
    function getReserves() external view returns (uint256, uint256);
    function mint(address) external;
    function swap(uint256, uint256, address, bytes calldata) external;
}

interface IPool {
    function initialize(uint160) external;
    function mint(address, int24, int24, uint128, bytes calldata) external;
    function swap(address, bool, int256, uint160, bytes calldata) external;
}

interface ISafe {
    function setup(address[] calldata, uint256, address, bytes calldata, address, address, uint256, address) external;
    function execTransaction(address, uint256, bytes calldata, uint8, uint256, uint256, uint256, address, address, bytes calldata) external;
}

interface IMarket {
    function weth() external view returns (IToken);
    function token() external view returns (IToken);
    function pair() external view returns (IPair);
    function pool() external view returns (IPool);
    function safe() external view returns (ISafe);
}

// anvil's first account, and the first contract that it deploys.
address constant OWNER = 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266;
IMarket constant MARKET = IMarket(0x5FbDB2315678afecb367f032d93F642f64180aa3);
