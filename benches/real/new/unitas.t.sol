// SPDX-License-Identifier: MIT
pragma solidity ^0.8.19;

import {Test} from "forge-std/Test.sol";
import {ERC20Token} from "../src/ERC20Token.sol";
import {InsurancePool} from "../src/InsurancePool.sol";
import {TokenManager} from "../src/TokenManager.sol";
import {Unitas} from "../src/Unitas.sol";
import {UnitasProxy} from "../src/UnitasProxy.sol";
import {XOracle} from "../src/XOracle.sol";
import {ISwapFunctions} from "../src/interfaces/ISwapFunctions.sol";
import {ITokenManager} from "../src/interfaces/ITokenManager.sol";
import {IUnitas} from "../src/interfaces/IUnitas.sol";
import {MockERC20Token} from "./mocks/MockERC20Token.sol";

contract Proofs is Test {
    ERC20Token usd1;
    MockERC20Token usdt;
    XOracle oracle;
    Unitas unitas;

    function setUp() public {
        address self = address(this);
        usd1 = new ERC20Token("Unitas 1", "USD1", self, self, self);
        usdt = new MockERC20Token("Tether", "USDT", 6);
        oracle = new XOracle();
        ITokenManager.TokenConfig[] memory tokens = new ITokenManager.TokenConfig[](1);
        tokens[0] = ITokenManager.TokenConfig(address(usdt), ITokenManager.TokenType.Asset, 0.9e18, 1.1e18);
        ITokenManager.PairConfig[] memory pairs = new ITokenManager.PairConfig[](1);
        pairs[0].baseToken = address(usd1);
        pairs[0].quoteToken = address(usdt);
        IUnitas.InitializeConfig memory config = IUnitas.InitializeConfig({
            governor: self,
            guardian: self,
            timelock: self,
            oracle: address(oracle),
            surplusPool: address(0xFEE),
            insurancePool: address(new InsurancePool(self, self, self)),
            tokenManager: new TokenManager(self, self, address(usd1), tokens, pairs)
        });
        unitas = Unitas(address(new UnitasProxy(address(new Unitas()), address(0xAD), config)));
        usd1.setMinter(address(unitas), self);
        usdt.mint(self, 100e6);
        usdt.approve(address(unitas), 100e6);
    }

    function test_M02() public {
        oracle.putPrice(address(usdt), uint64(block.timestamp), 0.99e18);
        unitas.swap(address(usdt), address(usd1), ISwapFunctions.AmountType.In, 100e6);
        require(usd1.totalSupply() <= 100e18, "rule: one USDT mints at most one USD1");
    }

    function test_M04() public {
        oracle.putPrice(address(usdt), uint64(block.timestamp), 1e18);
        unitas.swap(address(usdt), address(usd1), ISwapFunctions.AmountType.In, 100e6);
        unitas.sendPortfolio(address(usdt), address(this), 40e6);
        (, uint256 reserves,,,) = unitas.getReserveStatus();
        require(reserves <= usdt.balanceOf(address(unitas)) * 1e12, "rule: the reserves are at hand");
    }

    function test_M06() public {
        oracle.putPrice(address(usdt), uint64(block.timestamp), 1e18);
        vm.warp(block.timestamp + 30 days);
        try unitas.swap(address(usdt), address(usd1), ISwapFunctions.AmountType.In, 100e6) {} catch {}
        require(usd1.totalSupply() == 0, "rule: a swap needs a recent price");
    }
}
