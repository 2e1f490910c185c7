//! A project whose tests print with `console.log`.

use super::project::Project;

const KILN: &str = "pragma solidity ^0.8.24;
contract Kiln {
    error TooHot(uint256 limit);
    uint256 public heat;
    function fire(uint256 degrees) external { if (degrees > 900) revert TooHot(900); heat = degrees; }
}";

const TESTS: &str = "pragma solidity ^0.8.24;
import '../src/Kiln.sol';
contract KilnTest {
    Kiln kiln;
    function setUp() public { kiln = new Kiln(); }
    function say(string memory text) internal view {
        (bool ok,) = 0x000000000000000000636F6e736F6c652e6c6f67.staticcall(abi.encodeWithSignature('log(string)', text));
        require(ok);
    }
    function test_warm() public { kiln.fire(300); say('it is warm'); }
    function test_hot() public { say('too much'); kiln.fire(1000); }
    function test_equal() public { kiln.fire(5); uint heat = kiln.heat(); assert(heat == 7); }
}";

pub(crate) fn project() -> Project {
    Project::files(&[("foundry.toml", ""), ("src/Kiln.sol", KILN), ("test/Kiln.t.sol", TESTS)])
}
