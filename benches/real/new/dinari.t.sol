// SPDX-License-Identifier: MIT
pragma solidity 0.8.19;

import {Test} from "forge-std/Test.sol";
import {MockERC20} from "solady/test/utils/mocks/MockERC20.sol";
import {ERC1967Proxy} from "openzeppelin-contracts/contracts/proxy/ERC1967/ERC1967Proxy.sol";
import {BridgedERC20} from "../src/BridgedERC20.sol";
import {TransferRestrictor} from "../src/TransferRestrictor.sol";
import {BuyOrderIssuer} from "../src/issuer/BuyOrderIssuer.sol";
import {DirectBuyIssuer} from "../src/issuer/DirectBuyIssuer.sol";
import {IOrderFees} from "../src/issuer/IOrderFees.sol";
import {OrderProcessor} from "../src/issuer/OrderProcessor.sol";

contract Proofs is Test {
    address constant OTHER = address(0xB0B);

    TransferRestrictor restrictor;
    BridgedERC20 share;
    MockERC20 money;

    function setUp() public {
        restrictor = new TransferRestrictor(address(this));
        share = new BridgedERC20(address(this), "Share", "S", "", restrictor);
        money = new MockERC20("Money", "M", 6);
        money.mint(address(this), 100e6);
    }

    function test_H01() public {
        share.grantRole(share.MINTER_ROLE(), address(this));
        restrictor.restrict(OTHER);
        try share.mint(OTHER, 1 ether) {} catch {}
        require(share.balanceOf(OTHER) == 0, "rule: a blacklisted account gets no shares");
    }

    function test_M02() public {
        (address issuer, bytes32 id) = requestAndCancel(new DirectBuyIssuer(), address(this));
        require(DirectBuyIssuer(issuer).getOrderEscrow(id) == 0, "rule: only an open order has escrow");
    }

    function test_M03() public {
        requestAndCancel(new BuyOrderIssuer(), OTHER);
        require(money.balanceOf(address(this)) == 100e6, "rule: the payer gets the refund");
    }

    function requestAndCancel(OrderProcessor logic, address recipient) internal returns (address, bytes32) {
        bytes memory start = abi.encodeCall(logic.initialize, (address(this), address(0xFEE), IOrderFees(address(0))));
        OrderProcessor issuer = OrderProcessor(address(new ERC1967Proxy(address(logic), start)));
        issuer.grantRole(issuer.PAYMENTTOKEN_ROLE(), address(money));
        issuer.grantRole(issuer.ASSETTOKEN_ROLE(), address(share));
        issuer.grantRole(issuer.OPERATOR_ROLE(), address(this));
        money.approve(address(issuer), 100e6);
        OrderProcessor.OrderRequest memory order =
            OrderProcessor.OrderRequest(recipient, address(share), address(money), 100e6, 0);
        issuer.requestOrder(order, 0);
        issuer.cancelOrder(order, 0, "");
        return (address(issuer), issuer.getOrderIdFromOrderRequest(order, 0));
    }
}
