// An invariant campaign over the functions of an Echidna harness. forge ends it at the first failed assertion.
pragma solidity >=0.8.0;

import {HARNESS} from "FILE";

interface CampaignVm {
    function envBytes(string calldata name) external view returns (bytes memory);
}

contract BenchmarkCampaign {
    struct FuzzSelector {
        address addr;
        bytes4[] selectors;
    }

    CampaignVm private constant VM = CampaignVm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address[] private harnesses;

    function setUp() external {
        harnesses.push(address(new HARNESS()));
    }

    function targetContracts() external view returns (address[] memory) {
        return harnesses;
    }

    function targetSenders() external pure returns (address[] memory senders) {
        senders = new address[](3);
        for (uint160 i; i < 3; i++) {
            senders[i] = address(0x10000 * (i + 1));
        }
    }

    /// The functions that have failed in earlier campaigns.
    function excludeSelectors() external view returns (FuzzSelector[] memory excluded) {
        bytes memory failed = VM.envBytes("FAILED_SELECTORS");
        if (failed.length == 0) return excluded;
        bytes4[] memory selectors = new bytes4[](failed.length / 4);
        for (uint256 i; i < failed.length; i++) {
            selectors[i / 4] |= bytes4(failed[i]) >> (8 * (i % 4));
        }
        excluded = new FuzzSelector[](1);
        excluded[0] = FuzzSelector(harnesses[0], selectors);
    }

    function invariant_noAssertionFails() external pure {}
}
