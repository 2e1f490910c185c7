// SPDX-License-Identifier: MIT
pragma solidity 0.8.17;

import {DAO} from "../src/core/dao/DAO.sol";
import {IDAO} from "../src/core/dao/IDAO.sol";
import {TokenFactory} from "../src/framework/utils/TokenFactory.sol";
import {Multisig} from "../src/plugins/governance/multisig/Multisig.sol";
import {MerkleMinter} from "../src/plugins/token/MerkleMinter.sol";
import {GovernanceERC20} from "../src/token/ERC20/governance/GovernanceERC20.sol";
import {createERC1967Proxy} from "../src/utils/Proxy.sol";

interface Vm {
    function roll(uint256 number) external;
}

contract Proofs {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    DAO dao;

    function setUp() public {
        dao = DAO(payable(createERC1967Proxy(address(new DAO()), "")));
        dao.initialize("", address(this), address(0), "");
    }

    function test_M02() public {
        TokenFactory factory = new TokenFactory();
        dao.grant(address(dao), address(factory), dao.ROOT_PERMISSION_ID());
        (, MerkleMinter minter) = factory.createToken(
            dao,
            TokenFactory.TokenConfig(address(0), "Votes", "V"),
            GovernanceERC20.MintSettings(new address[](0), new uint256[](0))
        );
        require(minter.implementation() == factory.merkleMinterBase(), "rule: the minter is an upgradeable proxy");
    }

    function test_M03() public {
        Multisig multisig = Multisig(createERC1967Proxy(address(new Multisig()), ""));
        address[] memory members = new address[](1);
        members[0] = address(this);
        multisig.initialize(dao, members, Multisig.MultisigSettings(true, 1));
        dao.grant(address(multisig), address(this), multisig.UPDATE_MULTISIG_SETTINGS_PERMISSION_ID());
        vm.roll(block.number + 10);
        members[0] = address(0xB0B);
        multisig.addAddresses(members);
        multisig.updateMultisigSettings(Multisig.MultisigSettings(true, 2));
        try multisig.createProposal("", new IDAO.Action[](0), 0, false, false, 0, type(uint64).max) returns (uint256 id) {
            (,, Multisig.ProposalParameters memory terms,,) = multisig.getProposal(id);
            require(
                terms.minApprovals <= multisig.addresslistLengthAtBlock(terms.snapshotBlock),
                "rule: the members of a proposal can pass it"
            );
        } catch {}
    }
}
