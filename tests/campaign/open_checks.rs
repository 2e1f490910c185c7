//! The search is built around the contract's open checks.

use crate::{
    deep::{broken, calls},
    support::{report::report, sandbox::Sandbox},
};

/// The transactions of the contract `Checked`, for each ten of the otherwise equal contract `Plain`.
fn tenths_of_checked(condition: &str) -> u64 {
    let contract = |name: &str, check: &str| {
        format!(
            "contract {name} {{ uint256 public total;
                function add(uint64 amount) external {{ total += amount; {check} }} }}"
        )
    };
    let source = contract("Plain", "") + &contract("Checked", &format!("assert({condition});"));
    let report = report(&mut Sandbox::single(&source), Vec::new(), 60_000);
    let executions = |name: &str| {
        let contracts = report["contracts"].as_array().unwrap();
        contracts.iter().find(|contract| contract["name"] == name).unwrap()["executions"].as_u64().unwrap()
    };
    10 * executions("Checked") / executions("Plain")
}

#[test]
fn a_contract_comes_first_until_its_check_fails() {
    let open = tenths_of_checked("total >= amount");
    let failed = tenths_of_checked("total < 1000");
    assert!(open >= 25 && failed <= 15, "{open} and {failed}");
}

#[test]
fn an_annotation_breaks_after_a_long_run_of_valid_calls() {
    // The hash hides the distance, and each step needs another argument than the last, so no loop repeats one.
    let finding = broken(
        "/// #invariant !isHigh[seal];
        contract A { bytes32 seal; uint256 steps; uint256 last; mapping(bytes32 => bool) isHigh;
            constructor() { isHigh[keccak256(abi.encode(40))] = true; }
            function climb(uint256 word) external { require(word != last); last = word; seal = keccak256(abi.encode(++steps)); } }",
    );
    assert_eq!(calls(&finding).len(), 40);
}

#[test]
fn a_function_that_succeeds_with_zeros_gets_a_real_run() {
    // A zero takes the same path as any amount that is covered.
    let finding = broken(
        "contract A { mapping(address => uint256) shares; mapping(address => uint256) votes; uint256 public exits;
            function join(uint256 amount) external { require(amount < 1e24); shares[msg.sender] += amount; }
            function lock(uint256 amount) external { shares[msg.sender] -= amount; votes[msg.sender] += amount; }
            /// #if_succeeds burnt * unlocked == 0;
            function exit(uint256 burnt, uint256 unlocked) external { exits++; shares[msg.sender] -= burnt; votes[msg.sender] -= unlocked; } }",
    );
    assert_eq!(calls(&finding).len(), 3, "{:?}", calls(&finding));
}

#[test]
fn each_part_of_an_antecedent_is_made_true() {
    let finding = broken(
        "contract A { uint256 rate; mapping(address => uint256) stakes; uint256 start; uint256 paid;
            function setRate(uint256 value) external { rate = value / 3; }
            function stake(uint128 amount) external { stakes[msg.sender] += amount; start = block.timestamp; }
            /// #if_succeeds rate == 4242 && stakes[msg.sender] == 77 * rate && block.timestamp > start + 400 days ==> paid == 0;
            function claim() external { paid++; } }",
    );
    assert_eq!(calls(&finding).len(), 3, "{:?}", calls(&finding));
}
