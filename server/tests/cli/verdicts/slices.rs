//! What the search of a check's slice finds without the stages that could get there by chance.

use crate::base::Repository;
use serde_json::Value;

fn breaks_annotation(source: &str) -> bool {
    let repository = Repository::of(&[("src/A.sol", source)]);
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--executions=4000", "--format=json"]);
    command.env("BELLWETHER_WITHOUT_STAGES", "attack,counters,fast-loop,reach,search");
    let output = command.current_dir(repository.0.root()).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    crate::support::assert_fuzzed(&report);
    report["findings"].as_array().unwrap().iter().any(|finding| finding["oracle"] == "annotation")
}

#[test]
fn a_user_calls_a_writer_from_inside_a_refund() {
    let market = "contract A { mapping(bytes32 => uint) supply; mapping(bytes32 => mapping(address => uint)) held;
        /// #if_succeeds supply[id] >= old(supply[id]) + count;
        function buy(uint count, bytes32 id) external payable { require(count > 0 && count < 100 && msg.value >= count);
            supply[id] += count; held[id][msg.sender] += count; REFUND; }
        function sell(bytes32 id, uint count) external { require(count > 0); supply[id] -= count; held[id][msg.sender] -= count; } }";
    let with_refund = |refund: &str| breaks_annotation(&market.replace("REFUND", refund));
    assert!(with_refund("(bool ok,) = msg.sender.call{value: msg.value - count}(''); require(ok)"));
    assert!(!with_refund("payable(msg.sender).transfer(msg.value - count)"));
}

#[test]
fn a_claim_is_repeated_until_the_sum_passes_its_limit() {
    assert!(breaks_annotation(
        "contract A { struct Grant { uint amount; uint claimed; uint start; } mapping(bytes32 => Grant) grants;
            function grant(bytes32 id, uint96 amount) external {
                require(grants[id].amount == 0); grants[id] = Grant(amount, 0, block.timestamp); }
            /// #if_succeeds grants[id].claimed <= grants[id].amount;
            function claim(bytes32 id) external { Grant storage it = grants[id]; require(it.amount > 0);
                if (block.timestamp < it.start + 1 hours) it.claimed += it.amount / 25; else it.claimed = it.amount; } }"
    ));
}
