// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {Factory} from "../src/Factory.sol";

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

// Bellwether's regression tests for Factory. Each fails until its bug is fixed.
// If the fix makes a preparing call revert, change the test to expect that revert.
contract FactoryBellwetherTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

    address constant owner = 0x000000000000000000000000000000000000F00D;
    address constant alice = 0x00000000000000000000000000000000000A11cE;
    address constant bob = 0x0000000000000000000000000000000000000B0b;
    address constant carol = 0x00000000000000000000000000000000000ca401;

    address token;
    address token2;
    address target;
    address pair;

    function setUp() public {
        vm.chainId(1);
        vm.warp(1_700_000_000);
        vm.roll(18_500_000);
        vm.deal(owner, 1_000_000 ether);
        vm.deal(alice, 1_000_000 ether);
        vm.deal(bob, 1_000_000 ether);
        vm.deal(carol, 1_000_000 ether);
    }

    // Finding b10bc62cc1d4fb08: assertion can fail, src/Pair.sol:108.
    //   1. owner: new Factory() → ok (and 2 more setup steps)
    //   2. alice: createPair(token, token2) → ok
    //        pair: token0: address(0) → token2
    //        pair: token1: address(0) → token
    //   3. owner: token.mint(pair, 2) → ok
    //        token: balanceOf[pair]: 0 → 2
    //   4. owner: token2.mint(pair, 2) → ok
    //        token2: balanceOf[pair]: 0 → 2
    //   5. alice: pair.mint(alice) → ok
    //        pair: reserve0: 0 → 2
    //        pair: reserve1: 0 → 2
    //   6. owner: token.mint(pair, 1) → ok
    //        token: balanceOf[pair]: 2 → 3
    //   7. bob: pair.swap(1, 0, bob, 0x) → panic 0x01: assertion failed
    //        before the revert, pair: _locked: false → true
    //        before the revert, token2: balanceOf[bob]: 0 → 1
    //        before the revert, token2: balanceOf[pair]: 2 → 1
    function test_regression_assertion_swap() public {
        bytes memory code;

        vm.setNonceUnsafe(owner, 1);
        code = abi.encodePacked(vm.getCode("src/Token.sol:Token"), abi.encode("\"T\"", "\"T\""));
        vm.prank(owner);
        token = _deploy(code, 0);

        vm.setNonceUnsafe(owner, 2);
        code = abi.encodePacked(vm.getCode("src/Token.sol:Token"), abi.encode("\"T\"", "\"T\""));
        vm.prank(owner);
        token2 = _deploy(code, 0);

        vm.setNonceUnsafe(owner, 0);
        vm.prank(owner);
        target = address(new Factory());

        vm.prank(alice);
        pair = FactoryAbi(target).createPair(token, token2);

        vm.prank(owner);
        TokenAbi(token).mint(pair, 2);

        vm.prank(owner);
        TokenAbi(token2).mint(pair, 2);

        vm.prank(alice);
        PairAbi(pair).mint(alice);

        vm.prank(owner);
        TokenAbi(token).mint(pair, 1);

        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
        vm.prank(bob);
        try PairAbi(pair).swap(1, 0, bob, hex"") {}
        catch (bytes memory reason) {
            require(keccak256(reason) != keccak256(panic), "assertion can fail: src/Pair.sol:108");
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

interface FactoryAbi {
    function createPair(address, address) external returns (address);
}

interface PairAbi {
    function mint(address) external;
    function swap(uint256, uint256, address, bytes memory) external;
}

interface TokenAbi {
    function mint(address, uint256) external;
}
