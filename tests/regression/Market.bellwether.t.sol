// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Coin, Market} from "../Market.sol";

contract MarketRegressionTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    Coin coin;
    address predictedMarket;
    Market market;

    function setUp() public {
        predictedMarket = vm.computeCreateAddress(address(this), vm.getNonce(address(this)) + 1);
        coin = new Coin(Market(predictedMarket));
        market = new Market(coin);
        require(address(market) == predictedMarket, "update the nonce of the prediction");
    }

    /// Bellwether finding 44360054c76c09b3: assertion can fail, Market.sol:42.
    function test_audit_doesNotPanic() public {
        vm.deal(alice, 1 wei);
        vm.prank(alice);
        market.buy{value: 1 wei}();
        vm.prank(alice);
        coin.burn(1);

        market.audit();
    }
}

interface Vm {
    function computeCreateAddress(address deployer, uint256 nonce) external pure returns (address);
    function deal(address account, uint256 balance) external;
    function getNonce(address account) external view returns (uint64);
    function prank(address sender) external;
    function prank(address sender, address origin) external;
}
