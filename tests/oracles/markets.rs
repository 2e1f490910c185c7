//! Attacks on a contract that reads a market's price.

use crate::exploits::reported;

#[test]
fn a_loan_of_nothing_at_an_absurd_price_is_attacked_with_real_amounts() {
    let lender = |price: &str| {
        let source = format!("pragma solidity ^0.8.0;
            interface IERC20 {{ function transfer(address, uint) external; function transferFrom(address, address, uint) external;
                function balanceOf(address) external view returns (uint); }}
            contract Pair {{ IERC20 public coin; uint public x; uint public y; constructor(IERC20 it) {{ coin = it; }}
                function open() external payable {{ require(x == 0); x = y = msg.value; coin.transferFrom(msg.sender, address(this), x); }}
                function buy() external payable {{ y += msg.value; uint out = x * msg.value / y; x -= out; coin.transfer(msg.sender, out); }}
                function sell(uint n) external {{ require(x > 0); x += n; uint out = y * n / x; y -= out;
                    coin.transferFrom(msg.sender, address(this), n); payable(msg.sender).transfer(out); }} }}
            contract A {{ Pair pair; mapping(address => uint) pledged; constructor(Pair it) {{ pair = it; }}
                function fund() external payable {{}}
                function borrow(uint n) external {{ pledged[msg.sender] += n; pair.coin().transferFrom(msg.sender, address(this), n);
                    payable(msg.sender).transfer(n * {price} / 2); }} }}");
        reported(&source, "pair.open{value: 7}(); pair.sell(90000000); alice: borrow(100000)")
    };
    assert_eq!(lender("pair.y() / pair.x()"), "warning[profit] function borrow: a spot price can be manipulated");
    assert_eq!(lender("pair.x() / pair.x() / 1e6"), "");
}
