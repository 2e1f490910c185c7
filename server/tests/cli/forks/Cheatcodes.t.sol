// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import "../src/Interfaces.sol";
import {Vm, vm} from "./Vm.sol";

contract Cell {
    uint256 public value;
    function set(uint256 to) external { value = to; }
    function select(uint256 fork) external { vm.selectFork(fork); value++; }
    function selectAndRevert(uint256 fork) external { vm.selectFork(fork); revert(); }
}

library Linked {
    function seven() external pure returns (uint256) { return 7; }
}

/// Block 2 has the market. In block 3 the owner wraps 1 ether, then 2 ether. A test fails if its name says so.
contract ForkTest {
    uint256 two;
    uint256 three;
    IToken weth;
    Cell cell;
    bytes32 second = vm.envBytes32("SECOND");

    function setUp() public {
        two = vm.createSelectFork("mainnet", 2);
        three = vm.createFork(vm.rpcUrl("mainnet"));
        weth = MARKET.weth();
        cell = new Cell();
    }

    function at(uint256 number, uint256 wrapped) private {
        require(vm.getBlockNumber() == number && weth.balanceOf(OWNER) == wrapped);
    }

    function test_block() public {
        at(2, 0);
        require(block.chainid == 1 && block.gaslimit == 1e8 && block.timestamp > 1e9 && block.basefee > 0 && Linked.seven() == 7);
        vm.selectFork(three);
        require(blockhash(2) == vm.envBytes32("HASH_2"));
    }
    function test_select() public { vm.selectFork(three); at(3, 3 ether); require(vm.activeFork() == 1 && two == 0); }
    function test_fails_on_the_other_fork() public { vm.selectFork(three); at(3, 0); }
    function test_fails_for_an_unknown_fork() public { vm.selectFork(9); }
    function test_fails_during_a_broadcast() public { vm.startBroadcast(); vm.selectFork(three); }
    function test_forks_keep_their_changes() public {
        weth.deposit{value: 5}();
        vm.roll(77);
        vm.selectFork(three);
        require(weth.balanceOf(address(this)) == 0 && address(cell).code.length == 0);
        vm.selectFork(two);
        require(weth.balanceOf(address(this)) == 5 && cell.value() == 0 && vm.getBlockNumber() == 77);
    }
    function test_zero_hides_the_chain() public {
        vm.selectFork(three);
        vm.prank(OWNER);
        weth.transfer(address(this), 3 ether);
        vm.selectFork(two);
        vm.selectFork(three);
        at(3, 0);
    }
    function test_etch_keeps_storage() public { vm.etch(address(MARKET), address(cell).code); require(Cell(address(MARKET)).value() == uint160(address(weth))); }
    function test_roll() public { weth.deposit{value: 5}(); vm.rollFork(3); at(3, 3 ether); require(weth.balanceOf(address(this)) == 0); }
    function test_roll_keeps_new_contracts() public { Cell made = new Cell(); made.set(4); vm.rollFork(3); require(made.value() == 4); }
    function test_fails_since_roll_drops_older_contracts() public { vm.rollFork(3); cell.value(); }
    function test_roll_another() public { vm.rollFork(three, 2); vm.selectFork(three); at(2, 0); }
    function test_roll_to_transaction() public { vm.rollFork(second); at(3, 1 ether); }
    function test_roll_another_to_transaction() public { vm.rollFork(three, second); vm.selectFork(three); at(3, 1 ether); }
    function test_create_latest() public { vm.createSelectFork("mainnet"); at(3, 3 ether); }
    function test_create_at_block() public { vm.selectFork(vm.createFork("mainnet", 3)); at(3, 3 ether); }
    function test_create_at_transaction() public { vm.selectFork(vm.createFork("mainnet", second)); at(3, 1 ether); }
    function test_create_select_at_transaction() public { vm.createSelectFork("mainnet", second); at(3, 1 ether); }
    function test_transact() public { vm.recordLogs(); vm.transact(second); at(2, 2 ether); require(vm.getRecordedLogs().length == 1); }
    function test_transact_on_another() public { vm.transact(three, second); vm.selectFork(three); at(3, 5 ether); }
    function test_persistent() public {
        require(vm.isPersistent(address(this)) && vm.isPersistent(msg.sender) && !vm.isPersistent(address(cell)));
        vm.makePersistent(address(cell));
        cell.set(1);
        vm.selectFork(three);
        cell.set(cell.value() + 1);
        vm.selectFork(two);
        require(cell.value() == 2);
    }
    function test_persistent_lists() public {
        address[] memory list = new address[](1);
        list[0] = address(106);
        vm.makePersistent(address(101), address(102));
        vm.makePersistent(address(103), address(104), address(105));
        vm.makePersistent(list);
        for (uint160 i = 101; i <= 106; i++) require(vm.isPersistent(address(i)));
        vm.revokePersistent(list);
        require(!vm.isPersistent(list[0]));
    }
    function test_persistent_reads() public { at(2, 0); vm.makePersistent(address(weth)); vm.selectFork(three); at(3, 0); }
    function test_fails_when_revoked() public { vm.makePersistent(address(cell)); vm.revokePersistent(address(cell)); vm.selectFork(three); cell.value(); }
    function test_caller_becomes_persistent() public { cell.select(three); require(cell.value() == 1); at(3, 3 ether); }
    function test_revert_keeps_the_selection() public { try cell.selectAndRevert(three) {} catch {} at(3, 3 ether); }
    function test_snapshot() public {
        uint256 id = vm.snapshotState();
        vm.prank(OWNER);
        weth.deposit{value: 5}();
        vm.selectFork(three);
        vm.revertToState(id);
        at(2, 0);
        require(vm.activeFork() == two && weth.balanceOf(address(MARKET.pair())) == 100 ether);
    }
    function test_urls() public {
        vm.assertEq(vm.rpcUrl("mainnet"), vm.envString("NODE_URL"));
        vm.assertEq(vm.rpcUrls()[0][1], vm.rpcUrlStructs()[0].url);
        vm.assertEq(vm.getChain(1).rpcUrl, vm.rpcUrl("mainnet"));
        require(vm.getChain("base").chainId == 8453);
    }
    function test_unknown_alias() public {
        try vm.rpcUrl("none") { revert(); } catch (bytes memory data) {
            vm.assertEq(data, abi.encodeWithSignature("CheatcodeError(string)", "invalid rpc url: none"));
        }
    }
    function test_rpc() public { vm.assertEq(vm.rpc("eth_chainId", "[]"), hex"01"); vm.assertEq(vm.rpc("mainnet", "eth_blockNumber", "[]"), hex"03"); }
    function test_rpc_json_fails_only_under_forge() public {
        vm.assertEq(vm.rpcJson("eth_chainId", "[]"), '"0x1"');
        vm.assertEq(vm.rpcJson("mainnet", "eth_blockNumber", "[]"), '"0x3"');
    }
    function test_logs() public {
        Vm.EthGetLogs[] memory logs = vm.eth_getLogs(3, 3, address(weth), new bytes32[](0));
        require(logs.length == 2 && logs[1].transactionHash == second && abi.decode(logs[1].data, (uint256)) == 2 ether);
    }
    function test_v3_swap(uint32 amount) public {
        bool isFirst = address(weth) < address(MARKET.token());
        MARKET.pool().swap(address(this), isFirst, int256(uint256(amount)) + 1e9, isFirst ? 1 << 90 : 1 << 100, "");
        require(MARKET.token().balanceOf(address(this)) > 9e8);
    }
    function uniswapV3SwapCallback(int256, int256, bytes calldata) external { weth.deposit{value: 1 ether}(); weth.transfer(msg.sender, 1 ether); }
    function test_safe() public {
        (ISafe safe, bytes memory data) = (MARKET.safe(), abi.encodeCall(IToken.transfer, (OWNER, 9)));
        vm.prank(OWNER);
        safe.execTransaction(address(weth), 0, data, 0, 0, 0, 0, address(0), address(0), abi.encodePacked(abi.encode(OWNER, 0), uint8(1)));
        at(2, 9);
    }
}

contract LateForkTest {
    Cell cell;
    function setUp() public { cell = new Cell(); }
    function test_fails_without_a_fork() public { vm.activeFork(); }
    function test_fails_since_the_setup_is_left_behind() public { vm.createSelectFork("mainnet", 2); cell.value(); }
    function test_new_contracts_are_on_each_fork() public {
        Cell made = new Cell();
        made.set(1);
        vm.createSelectFork("mainnet", 2);
        made.set(made.value() + 1);
        vm.createSelectFork("mainnet", 3);
        require(made.value() == 1);
    }
}

contract ConstructorForkTest {
    uint256 fork = vm.createSelectFork("mainnet", 3);
    IToken weth = MARKET.weth();
    function test_stays() public view { require(weth.balanceOf(OWNER) == 3 ether); }
}
