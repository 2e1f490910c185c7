pragma solidity ^0.8.19;

import {Vm} from "forge-std/Vm.sol";
import {RoyaltyRegistry} from "royalty-registry-solidity/RoyaltyRegistry.sol";
import {ERC721TokenReceiver} from "solmate/tokens/ERC721.sol";
import {Factory} from "../src/Factory.sol";
import {PrivatePool} from "../src/PrivatePool.sol";
import {Milady} from "./shared/Milady.sol";

contract Proofs is ERC721TokenReceiver {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    Milady nft;
    PrivatePool pool;

    function setUp() public {
        nft = new Milady();
        pool = new PrivatePool(address(new Factory()), address(new RoyaltyRegistry(address(0))), address(0));
        nft.mint(address(pool), 0);
    }

    /// A refund raises the royalty from nothing to half of the price.
    receive() external payable {
        nft.setRoyaltyInfo(0.5e18, address(this));
    }

    function test_H01() public {
        pool.initialize(address(0), address(nft), 1 ether, 2e18, 0, 0, 0, false, true);
        (uint256 price,,) = pool.buyQuote(1e18);

        uint256 spent = tryBuy(price + 1);

        uint256 charged = spent == 0 ? 0 : spent - price;
        (address artist,) = nft.royaltyInfo(0, price);
        require(artist.balance <= charged, "more royalty paid than charged");
    }

    function test_H03() public {
        pool.initialize(address(0), address(nft), 1000 ether, 1e18 + 1, 0, 0, 0, false, false);
        (uint256 price,,) = pool.buyQuote(1e18);
        uint256 before = product();

        tryBuy(price);

        require(product() >= before, "the product of the reserves fell");
    }

    /// Returns what the purchase cost, or zero if the pool rejected it.
    function tryBuy(uint256 payment) private returns (uint256) {
        PrivatePool.MerkleMultiProof memory noProof;
        vm.deal(address(this), payment);
        try pool.buy{value: payment}(new uint256[](1), new uint256[](0), noProof) {} catch {}
        return payment - address(this).balance;
    }

    function product() private view returns (uint256) {
        return uint256(pool.virtualBaseTokenReserves()) * pool.virtualNftReserves();
    }
}
