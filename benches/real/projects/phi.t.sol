// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {ECDSA} from "solady/utils/ECDSA.sol";
import {LibZip} from "solady/utils/LibZip.sol";
import {PhiNFT1155} from "../src/art/PhiNFT1155.sol";
import {ICreatorRoyaltiesControl} from "../src/interfaces/ICreatorRoyaltiesControl.sol";
import {IPhiFactory} from "../src/interfaces/IPhiFactory.sol";
import {Settings} from "./helpers/Settings.sol";

contract Proofs is Settings {
    uint256 constant NEVER = type(uint64).max;
    bool sellOnRefund;

    function test_H01() public {
        createArt();
        assertTrue(claimSignedFor(block.chainid));
        require(!claimSignedFor(block.chainid + 1), "rule: signed for this chain");
    }

    function test_H03() public {
        createCred();
        skip(11 minutes);
        cred.sellShareCred(1, 1, 0);

        bool listed = cred.getCuratorAddressLength(1) > 0;
        require(!listed || cred.isShareHolder(1, address(this)), "rule: listed curators hold shares");
    }

    function test_H05() public {
        (bool listed,) = address(cred).call(abi.encodeWithSignature("_addCredIdPerAddress(uint256,address)", 1, user1));
        require(!listed || cred.isShareHolder(1, user1), "rule: listed creds are held");
    }

    function test_H06() public {
        createCred();
        skip(11 minutes);
        uint256 supply = cred.getCurrentSupply(1);
        sellOnRefund = true;
        cred.buyShareCred{value: 1 ether}(1, 2, 0);

        require(cred.getCurrentSupply(1) >= supply + 2, "rule: a purchase adds its shares");
    }

    function test_H07() public {
        createArt();
        assertTrue(claimSignedFor(block.chainid));
        ICreatorRoyaltiesControl.RoyaltyConfiguration memory royalties;
        try phiFactory.updateArtSettings(1, "art", receiver, 10, 0, 0, NEVER, true, royalties) {} catch {}

        require(!phiFactory.artData(1).soulBounded, "rule: minted tokens keep their terms");
    }

    function test_M01() public {
        PhiNFT1155 art = createArt();
        assertTrue(claimSignedFor(block.chainid));
        vm.prank(owner);
        phiFactory.pauseArtContract(address(art));

        vm.prank(participant);
        try art.safeTransferFrom(participant, user1, 1, 1, "") {
            require(!art.paused(), "rule: no transfer while paused");
        } catch {}
    }

    function test_M02() public {
        uint256 lower = phiFactory.mintProtocolFee() / 4;
        vm.prank(owner);
        try phiFactory.setProtocolFee(lower) {}
        catch {
            revert("rule: the owner can lower the fee");
        }
    }

    function test_M03() public {
        createArt();
        bytes memory signature = signed(permission(block.chainid));
        bytes memory claim = LibZip.cdCompress(abi.encode(1, participant, referrer, verifier, NEVER, 1, 0, "", signature));
        uint256 fee = phiFactory.getArtMintFee(1, 1);
        phiFactory.claim{value: fee}(claim);

        uint256 held = address(phiFactory).balance;
        try phiFactory.claim{value: 2 * fee}(claim) {} catch {}
        require(address(phiFactory).balance <= held, "rule: the factory keeps nothing");
    }

    receive() external payable {
        if (!sellOnRefund) return;
        sellOnRefund = false;
        try cred.sellShareCred(1, 2, 0) {} catch {}
    }

    function createCred() private {
        bytes memory data = abi.encode(NEVER, this, block.chainid, bondingCurve, "cred", "BASIC", "SIGNATURE", 0);
        cred.createCred{value: 1 ether}(address(this), data, signed(data), 0, 0);
    }

    function createArt() private returns (PhiNFT1155) {
        createCred();
        bytes memory data = abi.encode(NEVER, "art", abi.encode(1, this, "SIGNATURE", block.chainid, 0));
        IPhiFactory.CreateConfig memory config = IPhiFactory.CreateConfig(address(this), receiver, NEVER, 0, 10, 0, false);
        return PhiNFT1155(payable(phiFactory.createArt{value: NFT_ART_CREATE_FEE}(data, signed(data), config)));
    }

    function claimSignedFor(uint256 chain) private returns (bool accepted) {
        bytes memory data = permission(chain);
        bytes memory signature = signed(data);
        uint256 fee = phiFactory.getArtMintFee(1, 1);
        vm.prank(participant, participant);
        try phiFactory.signatureClaim{value: fee}(signature, data, IPhiFactory.MintArgs(1, 1, "")) {
            accepted = true;
        } catch Panic(uint256) {
            revert("rule: signed for this chain (asserted)");
        } catch {}
    }

    function permission(uint256 chain) private view returns (bytes memory) {
        return abi.encode(NEVER, participant, referrer, verifier, 1, chain, 0);
    }

    function signed(bytes memory data) private view returns (bytes memory) {
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(claimSignerPrivateKey, ECDSA.toEthSignedMessageHash(keccak256(data)));
        return abi.encodePacked(r, s, v);
    }
}
