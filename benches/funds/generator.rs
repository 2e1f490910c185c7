//! Writes a contract of a kind. The seed chooses its asset, its lock, its fee, some unrelated functions and the order of all.

use crate::kinds::Kind;
use rand::{
    RngExt, SeedableRng,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;

const UNRELATED: [&str; 5] = [
    "mapping(address => bytes32) public profile; function setProfile(bytes32 value) external { profile[msg.sender] = value; }",
    "uint256 public pokes; function poke() external { pokes += 1; }",
    "address public guardian; function setGuardian(address who) external { require(msg.sender == admin); guardian = who; }",
    "mapping(address => address) public referrer; function refer(address who) external { referrer[msg.sender] = who; }",
    "mapping(address => bool) public muted; function mute(bool on) external { muted[msg.sender] = on; }",
];

const OF_ETHER: &str = "function _send(address to, uint256 amount) private { payable(to).transfer(amount); }";
const OF_TOKEN: &str = "IERC20 public immutable token;
    constructor(IERC20 token_) { token = token_; }
    function _send(address to, uint256 amount) private { require(token.transfer(to, amount)); }";
const INTERFACE: &str = "interface IERC20 {
    function balanceOf(address account) external view returns (uint256);
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
}";

/// The source with the bug, or its correct twin.
pub(crate) fn contract(kind: &Kind, seed: u64, has_bug: bool) -> String {
    let salt = kind.name.bytes().fold(0, |hash: u64, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    let mut rng = ChaCha8Rng::seed_from_u64(seed ^ salt);
    let is_ether = rng.random_bool(0.5);
    let lock = format!("{} days", rng.random_range(2..200));
    let net = if rng.random_bool(0.5) { "amount" } else { "(amount - amount / 200)" };
    let count = rng.random_range(0..=3);
    let mut functions = Vec::from_iter(kind.functions.iter().chain(UNRELATED.sample(&mut rng, count)).copied());
    functions.shuffle(&mut rng);

    let (parameters, pay, take, asset) = match is_ether {
        true => (["", ""], "payable", "uint256 amount = msg.value;", OF_ETHER),
        false => (
            ["uint128 amount", "uint128 amount,"],
            "",
            "require(token.transferFrom(msg.sender, address(this), amount));",
            OF_TOKEN,
        ),
    };
    let body = chosen(&functions.join("\n    "), has_bug)
        .replace("$only", parameters[0])
        .replace("$amount", parameters[1])
        .replace("$pay", pay)
        .replace("$take", take)
        .replace("$lock", &lock)
        .replace("$net", &format!("uint256({net})"));
    let state = kind.state;
    format!(
        "pragma solidity ^0.8.20;\n{INTERFACE}\ncontract Pool {{\n    address immutable admin = msg.sender;\n    {state}\n    {asset}\n    {body}\n}}\n"
    )
}

/// The text with one side of each `«bug¦fix»`.
fn chosen(template: &str, has_bug: bool) -> String {
    let parts = template.split(['«', '¦', '»']).enumerate();
    parts.filter(|(index, _)| index % 3 != if has_bug { 2 } else { 1 }).map(|(_, part)| part).collect()
}
