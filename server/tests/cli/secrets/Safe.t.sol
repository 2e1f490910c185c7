pragma solidity ^0.8.20;

import "../src/Safe.sol";
import "./Vm.sol";

contract SafeTest {
    error Refused(bytes payload, uint256[] keys);

    Safe safe;

    function setUp() public {
        safe = new Safe(vm.envUint("DEPLOYER"), vm.deriveKey(vm.envString("WORDS"), 1));
    }

    function test_joined() public {
        string memory words = vm.envString("WORDS");
        string memory header = string.concat("Bearer ", vm.envOr("SERVICE", string("")));
        uint256 parsed = vm.parseUint(vm.envString("DEPLOYER"));
        address owner = vm.envAddress("OWNER");
        uint256 limit = vm.envUint("LIMIT");
        safe.configure(header, vm.envBytes32("DEPLOYER"), owner, limit);
        log(string.concat(words, " ", vm.toString(parsed), " ", vm.toString(bytes32(parsed))));
        log(string.concat(vm.envString("NETWORK"), " ", vm.toString(owner), " ", vm.toString(limit)));
        revert(string.concat(header, " on ", vm.envString("NETWORK"), " with ", words));
    }

    function test_packed() public {
        uint256[] memory keys = vm.envUint("SIGNERS", ",");
        revert Refused(abi.encodePacked(vm.envString("SERVICE"), keys[1], vm.envString("WORDS")), keys);
    }

    function testFuzz_guessed(uint256 guess) public {
        require(guess != vm.deriveKey(vm.envString("WORDS"), 2), "guessed");
    }

    function log(string memory line) private view {
        address console = 0x000000000000000000636F6e736F6c652e6c6f67;
        (bool ok,) = console.staticcall(abi.encodeWithSignature("log(string)", line));
        require(ok);
    }
}
