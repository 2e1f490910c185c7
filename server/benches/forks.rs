//! The speed of a fuzz test on a fork with a warm cache, relative to the same contracts deployed locally:
//! `cargo bench -p bellwether-server --bench forks`. The node is the anvil of the fork tests.

#[allow(dead_code, reason = "shared with the tests")]
#[path = "../tests/cli/forks/node.rs"]
mod node;
#[allow(dead_code, unreachable_pub, reason = "shared with other benchmarks")]
#[path = "../../benches/support/statistics.rs"]
mod statistics;
#[path = "../tests/support/mod.rs"]
mod support;
#[allow(dead_code, reason = "shared with the tests")]
#[path = "../tests/cli/forks/workspace.rs"]
mod workspace;

use node::{MARKET_CODE, Node};
use std::io::{self, Write};
use workspace::Workspace;

const EXECUTIONS: u64 = 30_000;

/// A project whose test buys through the market that these statements provide.
fn project(node: &Node, market: &str) -> Workspace {
    let test = format!(
        "pragma solidity ^0.8.20; import '../src/Buyer.sol'; import {{vm}} from './Vm.sol';
        contract BuyerTest {{
            Buyer buyer;
            function setUp() public {{ {market} buyer = new Buyer(); }}
            function test_buy(uint56 more) public {{ buyer.buy{{value: 1 gwei + uint256(more)}}(); }}
        }}"
    );
    Workspace::new(node, &[("src/Buyer.sol", include_str!("../tests/cli/forks/Buyer.sol")), ("test/A.t.sol", &test)])
}

/// Transactions per second.
fn speed(project: &Workspace, seed: u64) -> f64 {
    let options = format!("--contract BuyerTest --workers 1 --seed {seed} --executions {EXECUTIONS}");
    let run = project.run(&format!("fuzz --trust --format json {options}"));
    run.assert_all("passed", "");
    run.json["executions_per_second"].as_f64().unwrap()
}

fn main() -> io::Result<()> {
    let (node, mut out) = (Node::start(), io::stdout());
    let forked = project(&node, "vm.createSelectFork('mainnet', 2);");
    // The code comes from a variable, since it would make the test contract larger than the forked one.
    let local = project(
        &node,
        "bytes memory code = vm.envBytes('CODE'); address made; assembly { made := create(0, add(code, 32), mload(code)) }
        vm.etch(address(MARKET), made.code); (bool ok,) = address(MARKET).call{value: 300 ether}(''); require(ok);",
    );
    local.write(".env", &format!("CODE={}", *MARKET_CODE));
    let projects = [forked, local];
    let speeds = |seed| projects.each_ref().map(|project| speed(project, seed));
    speeds(100);
    writeln!(out, "{} requests fill the cache.\n", node.take_requests().len())?;

    writeln!(out, "| seed | forked/s | local/s | ratio | requests |\n|---:|---:|---:|---:|---:|")?;
    let mut ratios = Vec::new();
    for seed in 101..=107 {
        let [forked, local] = speeds(seed);
        ratios.push(forked / local);
        writeln!(out, "| {seed} | {forked} | {local} | {:.2} | {} |", forked / local, node.take_requests().len())?;
    }
    writeln!(out, "\nThe median is {:.2}.", statistics::median(ratios))
}
