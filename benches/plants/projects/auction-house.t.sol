// Model-written proofs. Copy to test/Plants.t.sol, with the Nth plant inserted as `require(CONDITION, "plant N");`.
pragma solidity 0.6.8;
pragma experimental ABIEncoderV2;

import {AuctionHouse, IMarket, IMedia, IERC721, Decimal} from "../contracts/AuctionHouse.sol";
import {TestERC721} from "../contracts/test/TestERC721.sol";
import {WETH} from "../contracts/test/WETH.sol";
import {Market} from "@zoralabs/core/dist/contracts/Market.sol";
import {Media} from "@zoralabs/core/dist/contracts/Media.sol";

interface Vm {
    function prank(address) external;
    function warp(uint256) external;
    function deal(address, uint256) external;
    function expectRevert(bytes calldata) external;
}

contract Plants {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant CREATOR = address(0x1001);
    address constant OWNER = address(0x1002);
    address payable constant CURATOR = address(0x1003);
    address constant A = address(0x1004);
    address constant B = address(0x1005);
    AuctionHouse house;
    Media media;
    TestERC721 other;

    // The state that the integration tests start from.
    function setUp() public {
        Market market = new Market();
        media = new Media(address(market));
        market.configure(address(media));
        other = new TestERC721();
        house = new AuctionHouse(address(media), address(new WETH()));
        vm.prank(CREATOR);
        media.mint(
            IMedia.MediaData("token", "metadata", "hash", "hash"),
            IMarket.BidShares({prevOwner: Decimal.D256(0), creator: Decimal.D256(15e18), owner: Decimal.D256(85e18)})
        );
        other.mint(CREATOR, 0);
        vm.prank(CREATOR); media.transferFrom(CREATOR, OWNER, 0);
        vm.prank(CREATOR); other.transferFrom(CREATOR, OWNER, 0);
        vm.deal(A, 10 ether); vm.deal(B, 10 ether); vm.deal(CURATOR, 10 ether);
    }

    function list(IERC721 nft, uint256 reserve, uint8 fee) internal {
        vm.prank(OWNER); nft.approve(address(house), 0);
        vm.prank(OWNER);
        uint256 id = house.createAuction(0, address(nft), 1 days, reserve, fee > 0 ? CURATOR : address(0), fee, address(0));
        if (fee > 0) { vm.prank(CURATOR); house.setAuctionApproval(id, true); }
    }
    function list(IERC721 nft) internal { list(nft, 0.1 ether, 0); }
    function bid(address who, uint256 id, uint256 amount) internal { vm.prank(who); house.createBid{value: amount}(id, amount); }
    function end(uint256 id) internal { vm.warp(now + 2 days); house.endAuction(id); }
    function cancel(uint256 id) internal { vm.prank(OWNER); house.cancelAuction(id); }

    function testPlant1() public {
        list(media, 0.1 ether, 60); bid(A, 0, 1 ether); bid(B, 0, 2 ether);
        vm.expectRevert("plant 1"); end(0);
    }
    function testPlant2() public {
        list(media); bid(A, 0, 1 ether); vm.warp(now + 1 days - 60);
        vm.expectRevert("plant 2"); bid(A, 0, 2 ether);
    }
    function testPlant3() public {
        list(media); list(other); bid(A, 1, 1 ether);
        vm.expectRevert("plant 3"); cancel(0);
    }
    function testPlant4() public {
        list(media); list(other); bid(A, 0, 1 ether); bid(B, 1, 1 ether);
        vm.expectRevert("plant 4"); end(1);
    }
    function testPlant5() public {
        list(other, 0, 0); bid(A, 0, 10);
        vm.expectRevert("plant 5"); bid(B, 0, 10);
    }
    function testPlant6() public {
        list(media, 0.1 ether, 20);
        vm.prank(CURATOR); vm.expectRevert("plant 6"); house.setAuctionReservePrice(0, 1);
    }
    function testPlant7() public {
        list(media, 0.1 ether, 20); bid(CURATOR, 0, 1 ether);
        vm.expectRevert("plant 7"); end(0);
    }
    function testPlant8() public {
        list(media); list(other); bid(A, 0, 1 ether); bid(A, 1, 1 ether);
        vm.expectRevert("plant 8"); bid(B, 0, 2 ether);
    }
    function testPlant9() public {
        list(media); cancel(0); list(media); bid(A, 1, 1 ether);
        vm.expectRevert("plant 9"); end(1);
    }
    function testPlant10() public {
        list(media); bid(A, 0, 0.1 ether);
        vm.expectRevert("plant 10"); end(0);
    }
}
