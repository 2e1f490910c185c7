// Model-written tests for `--speed`. Copy to the `test` folder of GenerationSoftware/pt-v5-twab-controller 6e551a7.
pragma solidity 0.8.19;

import {Test} from "forge-std/Test.sol";
import {TwabController} from "../src/TwabController.sol";

abstract contract TwabSpeed is Test {
    TwabController controller;

    function setUp() public {
        vm.warp(10 days);
        controller = new TwabController(1 days, 10 days);
    }

    function trade(uint160 rounds, uint96 amount, uint256 pause) internal {
        for (uint160 round = 0; round < rounds; round++) {
            address sender = address(0x1000 + round % 7);
            address receiver = address(0x2000 + round % 5);
            controller.mint(sender, 2 * amount);
            controller.transfer(sender, receiver, amount);
            skip(pause);
            controller.burn(receiver, amount);
            assertEq(controller.totalSupply(address(this)), (round + 1) * amount);
        }
    }
}

contract LongUnitTests is TwabSpeed {
    function test_inOneBlock() public { trade(1000, 1e18, 0); }
    function test_everyMinute() public { trade(1000, 1e18, 1 minutes); }
    function test_everyHour() public { trade(1000, 1e18, 1 hours); }
    function test_everyDay() public { trade(1000, 1e18, 1 days); }
    function test_everyWeek() public { trade(1000, 1e18, 1 weeks); }
    function test_oneWei() public { trade(1000, 1, 1 hours); }
}

contract FuzzTests is TwabSpeed {
    function testFuzz_oneRound(uint64 amount, uint16 pause) public { trade(1, amount, pause); }
    function testFuzz_fiveRounds(uint64 amount, uint16 pause) public { trade(5, amount, pause); }
}
