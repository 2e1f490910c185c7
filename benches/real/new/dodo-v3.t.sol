// SPDX-License-Identifier: MIT
pragma solidity 0.8.16;

import {D3Proxy, TestContext} from "./TestContext.t.sol";

contract Proofs is TestContext {
    function setUp() public {
        contextBasic();
        setVaultAsset();
        token3.mint(address(d3MM), 100 ether);
        d3MM.updateReserve(address(token3));
        poolBorrow(address(d3MM), address(token2), 10 ether);
    }

    function test_H01() public {
        vm.warp(block.timestamp + 365 days);
        d3Vault.accrueInterest(address(token2));
        uint256 rate = d3Vault.getExchangeRate(address(token2));
        uint256 reserves = d3Vault.getReservesInVault(address(token2));
        vm.prank(vaultOwner);
        d3Vault.withdrawReserves(address(token2), reserves);
        require(d3Vault.getExchangeRate(address(token2)) == rate, "rule: reserves do not move the exchange rate");
    }

    function test_H02() public {
        token2.burn(address(d3MM), 6 ether);
        d3MM.updateReserve(address(token2));
        token2.mint(address(this), 1 ether);
        token2.approve(address(d3Vault), 1 ether);
        vm.prank(address(d3MM));
        token3.approve(address(d3Vault), type(uint256).max);
        d3Vault.liquidate(address(d3MM), address(token3), 12 ether, address(token2), 1 ether);
        require(d3Vault.getTotalBorrows(address(token2)) == 9 ether, "rule: repaid debt leaves the total");
    }

    function test_H03() public {
        uint256 held = token2.balanceOf(user1);
        bytes memory data = abi.encode(D3Proxy.SwapCallbackData("", user1));
        vm.prank(user2);
        try d3Proxy.sellTokens(address(d3MM), user2, address(token2), address(token3), 1 ether, 0, data, block.timestamp) {}
            catch {}
        require(token2.balanceOf(user1) == held, "rule: the seller pays");
    }
}
