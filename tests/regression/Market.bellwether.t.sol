// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Market} from "../Market.sol";

interface Vm {
    function chainId(uint256 id) external;
    function coinbase(address account) external;
    function deal(address account, uint256 balance) external;
    function etch(address account, bytes calldata code) external;
    function fee(uint256 amount) external;
    function getCode(string calldata artifact) external view returns (bytes memory code);
    function prank(address sender) external;
    function prank(address sender, address origin) external;
    function prevrandao(uint256 word) external;
    function roll(uint256 number) external;
    function setNonceUnsafe(address account, uint64 nonce) external;
    function stopBroadcast() external;
    function stopPrank() external;
    function store(address account, bytes32 slot, bytes32 value) external;
    function warp(uint256 timestamp) external;
}

// Bellwether's regression tests for Market. Each fails until its bug is fixed.
// If the fix makes a preparing call revert, change the test to expect that revert.
contract MarketBellwetherTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    address constant owner = 0x000000000000000000000000000000000000F00D;
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    address constant bob = 0x0000000000000000000000000000000000000B0b;
    address constant carol = 0x00000000000000000000000000000000000ca401;

    address coin;
    address target;

    function setUp() public {
        vm.chainId(1);
        vm.warp(1_700_000_000);
        vm.roll(18_500_000);
        vm.deal(owner, 1_000_000 ether);
        vm.deal(alice, 1_000_000 ether);
        vm.deal(bob, 1_000_000 ether);
        vm.deal(carol, 1_000_000 ether);
    }

    // Finding 44360054c76c09b3: assertion can fail, Market.sol:42.
    //   1. owner: new Market(coin) → ok (and 1 more setup step)
    //   2. alice: buy{value: 1 wei}() → ok
    //        coin: supply: 0 → 1
    //        sold: 0 → 1
    //        balance: 0 → 1 wei
    //   3. alice: coin.burn(1) → ok
    //        coin: supply: 1 → 0
    //   4. bob: audit() → panic 0x01: assertion failed
    function test_regression_assertion_audit() public {
        bytes memory code;

        vm.setNonceUnsafe(owner, 1);
        code = abi.encodePacked(vm.getCode("Market.sol:Coin"), abi.encode(0xFb1b848e938aE6474F890bfb28f6a793a515BAcb));
        vm.prank(owner);
        coin = _deploy(code, 0);

        vm.setNonceUnsafe(owner, 0);
        code = abi.encodePacked(type(Market).creationCode, abi.encode(coin));
        vm.prank(owner);
        target = _deploy(code, 0);

        vm.prank(alice);
        MarketAbi(target).buy{value: 1 wei}();

        vm.prank(alice);
        CoinAbi(coin).burn(1);

        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
        vm.prank(bob);
        try MarketAbi(target).audit() {}
        catch (bytes memory reason) {
            require(keccak256(reason) != keccak256(panic), "assertion can fail: Market.sol:42");
        }
    }

    // Deploys creation code, and reverts if the constructor does.
    function _deploy(bytes memory code, uint256 value) internal returns (address created) {
        assembly {
            created := create(value, add(code, 0x20), mload(code))
        }
        require(created != address(0), "a deployment reverted");
    }
}

interface CoinAbi {
    function burn(uint256) external;
}

interface MarketAbi {
    function audit() external;
    function buy() external payable;
}
