//! The check against the rules that the base has kept.

use super::{accept::accept, assert_says, check, report};
use crate::{base::Repository, report_schema::violations};

const BANK: &str = "contract Bank {
    mapping(address => uint) held;
    uint total;
    function put() external payable { held[msg.sender] += msg.value; total += msg.value; }
    function take(uint amount) external {
        held[msg.sender] -= amount;
        total -= amount;
        payable(msg.sender).transfer(amount);
    }
}";
const DEBIT: &str = "total -= amount;";

#[test]
fn a_broken_rule_fails_it_until_one_command_accepts_the_change() {
    let repository = Repository::of(&[("src/Bank.sol", BANK)]);
    repository.edit("src/Bank.sol", DEBIT, "total -= amount / 2;");
    let message = "warning[broken-rule]: `take` breaks `sum(held) == total`, which held at HEAD";
    assert_says(check(&repository, ""), 1, &[message, "bellwether accept src/Bank.sol:take/sum-held-total "]);
    assert_eq!(violations(&report(&repository, "")), "");

    assert_says(accept(&repository, "src/Bank.sol:8", "half stays booked"), 0, &["Accepted take/sum-held-total"]);
    // As in CI: the comment is all that a new clone has.
    repository.commit("");
    assert_says(check(&repository, "--base HEAD~1"), 0, &["check passed", "accepted: src/Bank.sol:9: `take` breaks"]);
}

#[test]
fn a_rule_that_the_base_breaks_is_not_held_against_an_edit() {
    let repository = Repository::of(&[("src/Bank.sol", &BANK.replace(DEBIT, ""))]);
    repository.edit("src/Bank.sol", "held[msg.sender] -= amount;", "held[msg.sender] -= amount; require(amount != 3);");
    assert_says(check(&repository, ""), 0, &["check passed", "changed: "]);
}

#[test]
fn a_flag_that_shares_a_slot_with_the_pause_is_no_lock() {
    const SALE: &str = "contract Sale {
    bool paused;
    bool isLate;
    uint sold;
    uint early;
    function pause(bool on) external { paused = on; }
    function setLate(bool on) external { isLate = on; }
    function buy(uint8 count) external {
        require(!paused);
        sold += count;
        if (!isLate) early += count;
    }
    uint bonus;
    function reward(uint8 count) external {
        require(!paused && count > 0);
        if (!isLate) bonus += count;
    }
}";
    let repository = Repository::of(&[("src/Sale.sol", SALE)]);
    repository.edit("src/Sale.sol", "if (!isLate) ", "");
    assert_says(check(&repository, ""), 0, &["check passed"]);
    repository.edit("src/Sale.sol", "require(!paused);", "");
    assert_says(check(&repository, ""), 1, &["while `paused` is true"]);
}

#[test]
fn a_base_that_does_not_deploy_has_no_rules_and_says_so() {
    let refusal = "constructor() { revert(); }";
    let repository =
        Repository::of(&[("src/Bank.sol", &BANK.replace("uint total;", &format!("uint total; {refusal}")))]);
    repository.edit("src/Bank.sol", refusal, "");
    assert_says(check(&repository, ""), 0, &["no rules of Bank were learned: it cannot be fuzzed at HEAD"]);
}

const CELLAR: &str = "contract Cellar {
    uint leaving;
    mapping(address => uint) exits;
    mapping(address => uint) readyAt;
    function request(uint64 amount) external {
        require(amount > 0);
        exits[msg.sender] += amount; leaving += amount; readyAt[msg.sender] = block.timestamp + 3 days;
    }
    function cancel() external {
        uint amount = exits[msg.sender];
        require(amount > 0);
        delete exits[msg.sender];
    }
    function collect() external {
        require(exits[msg.sender] > 0 && block.timestamp >= readyAt[msg.sender]);
        leaving -= exits[msg.sender]; exits[msg.sender] = 0;
    }
}";

#[test]
fn an_edit_that_restores_a_sum_breaks_no_rule_that_the_bug_kept() {
    for (update, code, said) in [("leaving -= amount;", 0, "check passed"), ("leaving -= amount / 2;", 1, "`leaving`")]
    {
        let repository = Repository::of(&[("src/Cellar.sol", CELLAR)]);
        repository.edit("src/Cellar.sol", "delete exits[msg.sender];", &format!("delete exits[msg.sender]; {update}"));
        assert_says(check(&repository, ""), code, &[said]);
    }
}

#[test]
fn an_edit_that_clears_a_finding_breaks_no_rule_that_the_bug_kept() {
    const KILN: &str = "contract Kiln {
    bool isLocked;
    uint8 heat;
    function warm(uint8 to) external { require(!isLocked); heat = to; }
    function lock() external { isLocked = true; }
    function unlock() external { require(isLocked); isLocked = false; CHECK }
}";
    for (assertion, code, said) in [("assert(heat == 0);", 0, "check passed"), ("", 1, "while `isLocked` is true")] {
        let repository = Repository::of(&[("src/Kiln.sol", &KILN.replace("CHECK", assertion))]);
        repository.edit("src/Kiln.sol", "isLocked = false;", "isLocked = false; heat = 0;");
        assert_says(check(&repository, ""), code, &[said]);
    }
}

#[test]
#[ignore = "a long search"]
fn the_rules_of_every_edited_contract_are_learned() {
    let repository = Repository::of(&[]);
    let files = Vec::from_iter((0..7).map(|number| format!("src/Bank{number}.sol")));
    for (number, file) in files.iter().enumerate() {
        repository.write(file, &BANK.replace("Bank", &format!("Bank{number}")));
    }
    repository.commit("");
    // The last one is beyond the first batch.
    files[..6].iter().for_each(|file| repository.edit(file, DEBIT, "total = total - amount;"));
    repository.edit(&files[6], DEBIT, "");
    assert_says(check(&repository, ""), 1, &["breaks `sum(held) == total`", "src/Bank6.sol"]);
}
