// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {MergeTgt, IMerge} from "../contracts/MergeTgt.sol";
import {Tgt} from "../contracts/mocks/Tgt.sol";

contract Proofs {
    function test_H01() public {
        Tgt tgt = new Tgt("TGT", "TGT", address(this), 1e9 ether);
        Tgt titn = new Tgt("TITN", "TITN", address(this), 1e9 ether);
        MergeTgt merge = new MergeTgt(address(tgt), address(titn), address(this));
        merge.setLaunchTime();
        merge.setLockedStatus(IMerge.LockedStatus.OneWay);

        tgt.transferAndCall(address(merge), merge.TGT_TO_EXCHANGE(), "");
        try tgt.transferAndCall(address(merge), 1 ether, "") {} catch {}

        require(merge.totalTitnClaimable() <= merge.TITN_ARB(), "rule: promises within the reserve");
    }
}
