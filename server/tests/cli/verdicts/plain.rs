//! Plain mistakes are reported with every seed, and their look-alikes with none.

use crate::base::Repository;
use serde_json::Value;

/// The oracles of the errors and warnings in a short run.
fn alarms(repository: &Repository, seed: u32) -> Vec<String> {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--executions=4000", "--format=json", &format!("--seed={seed}")]);
    let output = command.current_dir(repository.0.root()).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    crate::support::assert_fuzzed(&report);
    let findings = report["findings"].as_array().unwrap().iter();
    let serious = findings.filter(|finding| finding["severity"] == "error" || finding["severity"] == "warning");
    serious.map(|finding| finding["oracle"].as_str().unwrap().to_owned()).collect()
}

/// Each `«mistake¦fix»` of the source is reported by an oracle in the first form, and not at all in the second.
#[track_caller]
fn check(source: &str, oracle: &str) {
    for (side, is_reported) in [(0, true), (1, false)] {
        let text: String = source.split(['«', '»']).map(|part| part.split('¦').nth(side).unwrap_or(part)).collect();
        let repository = Repository::of(&[("src/A.sol", &text)]);
        let found = Vec::from_iter((1..=3).map(|seed| alarms(&repository, seed)));
        let hits = found.iter().filter(|alarms| alarms.iter().any(|it| it == oracle)).count();
        let is_right = if is_reported { hits >= 2 } else { found.iter().all(Vec::is_empty) };
        assert!(is_right, "{found:?} in {text}");
    }
}

const TOKEN: &str = "interface IERC20 { function balanceOf(address) external view returns (uint);
    function transfer(address, uint) external returns (bool); function transferFrom(address, address, uint) external returns (bool); }";

#[test]
fn a_role_that_anyone_can_grant_to_itself() {
    check(
        "contract A { mapping(bytes32 => mapping(address => bool)) has; mapping(address => bool) public frozen;
            constructor() { has['admin'][msg.sender] = true; has['guard'][msg.sender] = true; }
            function freeze(address who, bool on) external { require(has['guard'][msg.sender]); frozen[who] = on; }
            function set(bytes32 role, address who, bool on) external {
                require(has['admin'][msg.sender] || who == msg.sender«¦ && !on»); has[role][who] = on; } }",
        "access-control",
    );
}

#[test]
fn a_payout_that_clears_the_entry_of_its_recipient() {
    check(
        "contract A { mapping(address => uint) public due;
            function credit(address payee) external payable { due[payee] += msg.value; }
            function release(address to) external { uint amount = due[msg.sender]; due[«to¦msg.sender»] = 0;
                (bool ok,) = to.call{value: amount}(''); require(ok); } }",
        "profit",
    );
}

#[test]
#[ignore = "a long search"]
fn an_invariant_that_only_an_invented_token_breaks() {
    let lockers = "/// #invariant forall (uint id in boxes) boxes[id].coin.balanceOf(address(this)) >= boxes[id].amount;
        contract A { struct Box { IERC20 coin; address tenant; uint amount; } uint count; mapping(uint => Box) boxes;
            function put(IERC20 coin, uint amount) external {
                require(coin.transferFrom(msg.sender, address(this), amount)); boxes[count++] = Box(coin, msg.sender, amount); }
            function take(uint id) external { Box memory box = boxes[id]; require(box.tenant == msg.sender);
                «¦delete boxes[id];» require(box.coin.transfer(msg.sender, box.amount)); } }";
    check(&format!("{TOKEN}\n{lockers}"), "annotation");
}

#[test]
fn a_fix_that_returns_the_callers_own_funds_is_no_gain() {
    let jar = "contract Jar { mapping(address => uint) held;
        function put() external payable { held[msg.sender] += msg.value; }
        function take(uint amount) external { require(amount < held[msg.sender]); held[msg.sender] -= amount;
            payable(msg.sender).transfer(amount); } }";
    let repository = Repository::of(&[("src/Jar.sol", jar)]);
    repository.edit("src/Jar.sol", "amount <", "amount <=");
    let changes = repository.run_for("diff", 5_000)["changes"].to_string();
    assert!(changes.contains("now-succeeds") && !changes.contains("asset-gain"), "{changes}");
}
