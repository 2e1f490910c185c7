pragma solidity ^0.8.16;

import {Vm} from "forge-std/Vm.sol";
import {GaugeController} from "../src/GaugeController.sol";
import {VotingEscrow} from "../src/VotingEscrow.sol";

contract Proofs {
    Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address constant ALICE = address(0xA11CE);
    address constant BOB = address(0xB0B);
    address constant GAUGE = address(0x6A);
    uint256 constant START = 2800 weeks;

    VotingEscrow escrow;
    GaugeController gauges;

    function setUp() public {
        vm.warp(START);
        escrow = new VotingEscrow("Votes", "V");
        gauges = new GaugeController(address(escrow), address(this));
        gauges.add_gauge(GAUGE);
        lock(ALICE);
    }

    function test_H02() public {
        lock(BOB);
        require(vote(ALICE, 10_000) && delegate(ALICE, BOB) && vote(BOB, 10_000));
        require((slope(ALICE) + slope(BOB)) * escrow.LOCKTIME() <= address(escrow).balance, "votes exceed the locks");
    }

    function test_H03() public {
        require(vote(ALICE, 10_000) && slope(ALICE) > 0);
        require(gauges.get_gauge_weight(GAUGE) > 0, "the vote has no weight");
    }

    function test_H04() public {
        lock(BOB);
        require(delegate(ALICE, BOB));
        vm.warp(escrow.lockEnd(ALICE));
        require(delegate(ALICE, ALICE), "an expired lock cannot be taken back");
    }

    function test_H05() public {
        gauges.change_gauge_weight(GAUGE, 1);
        require(vote(ALICE, 10_000));
        gauges.change_gauge_weight(GAUGE, 0);
        vm.warp(START + 1 weeks);
        gauges.change_gauge_weight(GAUGE, 1);

        vm.warp(escrow.lockEnd(ALICE));
        (bool ok,) = address(gauges).call(abi.encodeCall(gauges.checkpoint_gauge, (GAUGE)));
        require(ok, "the checkpoint reverts");
    }

    function test_H06() public {
        vm.warp(START + 1 weeks);
        lock(BOB);
        require(delegate(ALICE, BOB));
        require(delegate(ALICE, ALICE), "a running lock cannot be taken back");
    }

    function test_H08() public {
        require(vote(ALICE, 10_000));
        gauges.remove_gauge(GAUGE);
        require(vote(ALICE, 0), "the vote cannot be freed");
    }

    function lock(address account) private {
        vm.deal(account, 1 ether);
        vm.prank(account);
        escrow.createLock{value: 1 ether}(1 ether);
    }

    function vote(address account, uint256 share) private returns (bool ok) {
        vm.prank(account);
        (ok,) = address(gauges).call(abi.encodeCall(gauges.vote_for_gauge_weights, (GAUGE, share)));
    }

    function delegate(address from, address to) private returns (bool ok) {
        vm.prank(from);
        (ok,) = address(escrow).call(abi.encodeCall(escrow.delegate, (to)));
    }

    function slope(address account) private view returns (uint256 voted) {
        (voted,,) = gauges.vote_user_slopes(account, GAUGE);
    }
}
