//! A function that kept a token standard is checked again after other functions.

use crate::support::{campaign, sandbox::Sandbox, told};
use bellwether_source::project::{Config, Level};

const VAULT: &str = "contract Coin { uint public totalSupply = 1e27; mapping(address => uint) public balanceOf;
    mapping(address => mapping(address => uint)) public allowance;
    constructor() { balanceOf[msg.sender] = totalSupply; }
    function approve(address to, uint n) external returns (bool) { allowance[msg.sender][to] = n; return true; }
    function transfer(address to, uint n) external returns (bool) { balanceOf[msg.sender] -= n; balanceOf[to] += n; return true; }
    function transferFrom(address from, address to, uint n) external returns (bool) {
        allowance[from][msg.sender] -= n; balanceOf[from] -= n; balanceOf[to] += n; return true; } }
contract Vault { Coin public asset; address manager = msg.sender;
    uint public totalAssets; uint public totalSupply; mapping(address => uint) public balanceOf;
    constructor(Coin coin) { asset = coin; }
    function earn(uint n) external {
        require(msg.sender == manager && totalSupply >= 1e6 && n <= totalAssets / 10);
        totalAssets += n; asset.transferFrom(msg.sender, address(this), n); }
    function deposit(uint n, address to) external returns (uint shares) {
        shares = n * (totalSupply + 1) / (totalAssets + 1); require(shares > 0);
        totalAssets += n; totalSupply += shares; balanceOf[to] += shares; asset.transferFrom(msg.sender, address(this), n); }
    function withdraw(uint n, address to, address from) external returns (uint shares) {
        shares = n * (totalSupply + 1) / (totalAssets + 1); require(msg.sender == from);
        totalAssets -= n; totalSupply -= shares; balanceOf[from] -= shares; asset.transfer(to, n); } }";

#[test]
#[ignore = "a long search"]
fn rounding_that_needs_a_yield_is_found_with_every_seed() {
    let build = Sandbox::single(VAULT).build();
    let config = Config { oracles: [("profit".to_owned(), Level::Off)].into(), ..Config::default() };
    for seed in campaign::SEEDS {
        let found = told::text(&campaign::fuzz_contracts(&build, &config, seed, 5_000, &["Vault"]).findings);
        assert!(found.contains("vault rounds in the caller's favour"), "seed {seed}: {found}");
    }
}
