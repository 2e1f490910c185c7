//! A finding that only a mock or a missing dependency makes possible is information.

use crate::{given, support::sandbox::Sandbox};

#[test]
fn a_huge_payment_in_a_token_without_code_is_information() {
    let build = Sandbox::single(
        "contract Stakes {
            address token = address(0x70);
            mapping(address => uint) points;
            function stake(uint amount) external {
                (bool ok,) = token.call(abi.encodeWithSelector(0x23b872dd, msg.sender, this, amount));
                require(ok);
                unchecked { points[msg.sender] += amount * 100; }
            }
            function claim(uint amount) external { unchecked { points[msg.sender] += amount * 100; } }
        }",
    )
    .build();
    let huge = format!("0x4{}", "0".repeat(63));
    assert_eq!(given::verdict(&build, "Stakes", &format!("alice: stake({huge})")), "information[overflow]");
    assert_eq!(given::verdict(&build, "Stakes", &format!("alice: claim({huge})")), "warning[overflow]");
}

const SAVER: &str = "//- foundry.toml
//- src/Saver.sol
pragma solidity ^0.8.20;
interface ICoin {
    function approve(address to, uint amount) external returns (bool);
    function transfer(address to, uint amount) external returns (bool);
    function transferFrom(address from, address to, uint amount) external returns (bool);
}
interface IPool { function supply(uint amount) external; function redeem(uint amount) external; }
contract Saver {
    ICoin immutable coin;
    IPool immutable pool;
    constructor(ICoin token, IPool at) { (coin, pool) = (token, at); }
    function save(uint amount) external {
        coin.transferFrom(msg.sender, address(this), amount);
        coin.approve(address(pool), amount);
        pool.supply(amount);
    }
    function take(uint amount) external { pool.redeem(amount); coin.transfer(msg.sender, amount); }
}
//- test/Saver.t.sol
pragma solidity ^0.8.20;
import '../src/Saver.sol';
contract MockCoin {
    mapping(address => uint) public balanceOf;
    mapping(address => mapping(address => uint)) public allowance;
    event Transfer(address indexed from, address indexed to, uint amount);
    function mint(address to, uint amount) public { balanceOf[to] += amount; emit Transfer(address(0), to, amount); }
    function approve(address to, uint amount) external returns (bool) { allowance[msg.sender][to] = amount; return true; }
    function transfer(address to, uint amount) external returns (bool) { return move(msg.sender, to, amount); }
    function transferFrom(address from, address to, uint amount) external returns (bool) {
        allowance[from][msg.sender] -= amount;
        return move(from, to, amount);
    }
    function move(address from, address to, uint amount) internal returns (bool) {
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
        emit Transfer(from, to, amount);
        return true;
    }
}
contract MockPool is MockCoin {
    MockCoin immutable coin;
    constructor(MockCoin at) { coin = at; }
    function supply(uint amount) external { coin.transferFrom(msg.sender, address(this), amount); mint(msg.sender, amount); }
    function redeem(uint amount) external { coin.transfer(msg.sender, amount); move(msg.sender, address(0), amount); }
}
contract SaverTest {
    MockCoin coin;
    MockPool pool;
    Saver saver;
    function setUp() public {
        coin = new MockCoin();
        pool = new MockPool(coin);
        saver = new Saver(ICoin(address(coin)), IPool(address(pool)));
    }
    function test_nothing() public {}
}";

#[test]
fn an_attacker_who_robs_only_a_mock_is_information() {
    let build = Sandbox::new(SAVER).build();
    let verdict = |attack: &str| {
        let calls = format!("coin.mint(owner, 9); coin.approve(this, 9); save(9); {attack}");
        given::verdict(&build, "Saver in SaverTest", &calls)
    };
    assert_eq!(verdict("alice: pool.mint(alice, 9); alice: pool.redeem(9)"), "information[ether-theft]");
    assert_eq!(verdict("alice: take(9)"), "warning[ether-theft]");
}
