// SPDX-License-Identifier: MIT
pragma solidity ^0.8.17;

import {Vm} from "forge-std/Vm.sol";
import {AddressRegistry} from "../src/AddressRegistry.sol";
import {CidNFT} from "../src/CidNFT.sol";
import {SubprotocolRegistry} from "../src/SubprotocolRegistry.sol";
import {MockToken} from "../src/test/mock/MockERC20.sol";
import {SubprotocolNFT} from "../src/test/mock/SubprotocolNFT.sol";

contract Proofs {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address constant OTHER = address(0xB0B);

    CidNFT cid;
    SubprotocolNFT trait;

    function setUp() public {
        MockToken note = new MockToken();
        SubprotocolRegistry subprotocols = new SubprotocolRegistry(address(note), address(0xFEE));
        cid = new CidNFT("Identity", "CID", "base/", address(0xFEE), address(note), address(subprotocols));
        trait = new SubprotocolNFT();
        note.mint(address(this), 100 ether);
        note.approve(address(subprotocols), 100 ether);
        subprotocols.register(true, true, true, address(trait), "trait", 0);
    }

    function test_H01() public {
        vm.startPrank(OTHER);
        cid.mint(new bytes[](0));
        cid.setApprovalForAll(address(this), true);
        vm.stopPrank();
        trait.mint(address(this), 7);
        trait.setApprovalForAll(address(cid), true);
        bytes[] memory added = new bytes[](1);
        added[0] = abi.encode(1, "trait", 0, 7, CidNFT.AssociationType.PRIMARY);
        try cid.mint(added) {} catch {}
        require(cid.getPrimaryData(1, "trait") == 0, "rule: a mint adds only to the new identity");
    }

    function test_M02() public {
        AddressRegistry registry = new AddressRegistry(address(cid));
        cid.mint(new bytes[](0));
        registry.register(1);
        cid.transferFrom(address(this), OTHER, 1);
        vm.prank(OTHER);
        registry.register(1);
        require(registry.getCID(address(this)) != registry.getCID(OTHER), "rule: an identity has one account");
    }

    function test_M04() public {
        cid.mint(new bytes[](0));
        require(keccak256(bytes(cid.tokenURI(1))) == keccak256("base/1.json"), "rule: a URI has the id in digits");
    }
}
