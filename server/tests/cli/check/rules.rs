//! The check against the rules that the base has kept.

use super::{assert_says, check, report};
use crate::{base::Repository, report_schema::violations, support::executable};
use std::fs;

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

fn accept(repository: &Repository, place: &str, reason: &str) -> (i32, String) {
    let output = executable().args(["accept", place, reason]).current_dir(repository.0.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_broken_rule_fails_it_until_one_command_accepts_the_change() {
    let repository = Repository::of(&[("src/Bank.sol", BANK)]);
    repository.edit("src/Bank.sol", DEBIT, "total -= amount / 2;");
    let message = "warning[broken-rule]: `take` breaks `sum(held) == total`, which held at HEAD";
    assert_says(check(&repository, ""), 1, &[message, "bellwether accept src/Bank.sol:8 "]);
    assert_eq!(violations(&report(&repository, "")), "");

    assert_says(accept(&repository, "src/Bank.sol:8", "half stays booked"), 0, &["Accepted the changes of `take`"]);
    // As in CI: the comment is all that a new clone has.
    repository.commit("");
    assert_says(check(&repository, "--base HEAD~1"), 0, &["check passed"]);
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

#[test]
fn accept_keeps_line_endings_and_refuses_bad_input() {
    let repository = Repository::of(&[("src/Bank.sol", BANK)]);
    let path = repository.0.path("src/Bank.sol");
    let source = fs::read_to_string(&path).unwrap().replace('\n', "\r\n");
    fs::write(&path, &source).unwrap();
    for (place, reason, error) in [
        ("src/Bank.sol", "why", "give a place such as"),
        ("src/Gone.sol:8", "why", "does not exist"),
        ("src/Bank.sol:1", "why", "is in no contract or function"),
        ("src/Bank.sol:8", "<reason>", "the reason is missing"),
    ] {
        assert_says(accept(&repository, place, reason), 2, &[error]);
    }
    fs::write(&path, source.replace("function take", "functio take")).unwrap();
    assert_says(accept(&repository, "src/Bank.sol:8", "why"), 2, &["in no function that could be parsed"]);
    fs::write(&path, &source).unwrap();
    assert_says(accept(&repository, "src/Bank.sol:8", "two\nlines"), 0, &["Accepted"]);
    assert_says(accept(&repository, "src/Bank.sol:9", "again"), 0, &["is already accepted"]);
    let comment = "    // bellwether-ignore behaviour: two lines\r\n    function take";
    assert_eq!(fs::read_to_string(&path).unwrap(), source.replace("    function take", comment));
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
