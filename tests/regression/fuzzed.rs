//! The fuzz test beside a fixed one stays red on a fix that blocks only some amounts.

use crate::{
    support::forge::forge_test,
    workplace::{FORGE_STD, FOUNDRY, SOLC, Workplace, deployed, step, write},
};
use bellwether_finding::Finding;
use bellwether_testgen::{Subject, TestFiles, regression_path};

fn place(source: &str) -> Workplace {
    Workplace::with(|root| {
        write(&root.join("src/A.sol"), &format!("pragma solidity ^0.8.20;\n{source}"));
        [FOUNDRY].iter().chain(&FORGE_STD).for_each(|(name, text)| write(&root.join(name), text));
    })
}

fn files(place: &Workplace, finding: &Finding) -> TestFiles {
    let path = regression_path(finding, &place.project);
    TestFiles::read(&path, &place.project, |path| Ok::<_, ()>(std::fs::read_to_string(path).ok()))
        .unwrap()
        .with_fuzz_test()
}

#[test]
fn a_fuzz_test_joins_the_fixed_one_and_fails_on_a_half_fix() {
    let source = "contract A { mapping(address => uint256) public paid; uint256 public total;
        function pay() external payable { paid[msg.sender] += msg.value; total += msg.value; }
        function cancel(uint128 amount) external { paid[msg.sender] -= amount; /**/ assert(total == paid[msg.sender]); } }";
    let place = place(source);
    let calls = [step("alice", "pay()", []).value("5000"), step("alice", "cancel(uint128)", ["5000"])];
    let finding = place.finding("A", deployed([]), calls);
    place.add(&finding);
    let test = files(&place, &finding).drafts(&Subject::plain(&finding), &place.project).unwrap().remove(0);
    let text = &test.changes[0].after;
    assert!(text.contains("(uint128 amount) public") && text.matches("\ncontract ").count() == 1, "{text}");
    write(&test.changes[0].path, text);
    assert_eq!(files(&place, &finding).drafts(&Subject::plain(&finding), &place.project).unwrap()[0].changes, []);

    for (fix, failing) in [("", 2), ("if (amount < 1e9) total -= amount;", 1), ("total -= amount;", 0)] {
        write(
            &place.project.root.join("src/A.sol"),
            &format!("pragma solidity ^0.8.20;\n{}", source.replace("/**/", fix)),
        );
        let outcome = forge_test(&place.project.root, &[SOLC], &[]);
        assert_eq!((outcome.failed.len(), outcome.passed.len()), (failing, 2 - failing), "{}", outcome.output);
    }
}

#[test]
fn a_bug_at_one_amount_gets_no_fuzz_test() {
    let place = place("contract A { function set(uint256 amount) external pure { assert(amount != 5000); } }");
    let finding = place.finding("A", deployed([]), [step("alice", "set(uint256)", ["5000"])]);
    assert!(files(&place, &finding).drafts(&Subject::plain(&finding), &place.project).is_err());
}
