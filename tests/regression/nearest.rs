//! Tests that are edits of the project's nearest test, and their finishing after the fix.

use crate::{
    support::forge::forge_test,
    workplace::{FOUNDRY, SOLC, Workplace, write},
};
use bellwether_finding::Finding;
use bellwether_testgen::{RegressionError, Subject, TestFiles, Verified, host_path};
use expect_test::expect;
use std::fs;

const SOURCE: &str = "pragma solidity ^0.8.20;
/// #invariant \"solvent\" address(this).balance >= owed;
contract Rent {
    struct Lease { address tenant; uint256 deposit; uint256 charged; bool ended; }
    error Ended();
    address immutable landlord = msg.sender;
    uint256 public owed;
    mapping(bytes32 => Lease) leases;
    function sign(string calldata flat) external payable returns (bytes32 id) {
        id = keccak256(abi.encode(flat, msg.sender, address(this)));
        require(leases[id].tenant == address(0));
        leases[id] = Lease(msg.sender, msg.value, 0, false);
        owed += msg.value;
    }
    function charge(bytes32 id, uint256 amount) external {
        require(msg.sender == landlord && leases[id].charged + amount <= leases[id].deposit);
        /*guard*/ assert(!leases[id].ended);
        leases[id].charged += amount;
        owed -= amount;
        payable(landlord).transfer(amount);
    }
    function end(bytes32 id) external {
        Lease storage lease = leases[id];
        require(msg.sender == lease.tenant && !lease.ended);
        lease.ended = true;
        owed -= lease.deposit - lease.charged;
        payable(msg.sender).transfer(lease.deposit /*fix*/);
    }
}
";

const TESTS: &str = "pragma solidity ^0.8.20;
import {Rent} from \"../src/Rent.sol\";

interface Vm {
  function prank(address) external;
  function deal(address, uint256) external;
}

contract RentTest {
  Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
  uint256 constant DEPOSIT = 3 ether;
  address tenant = address(0x7e);
  Rent rent;

  function setUp() public {
    rent = new Rent();
    signAs(address(0x7f));
  }

  function signAs(address who) internal returns (bytes32) {
    vm.deal(who, DEPOSIT);
    vm.prank(who);
    return rent.sign{value: DEPOSIT}(\"attic\");
  }

  function test_charge_paysLandlord() public {
    bytes32 id = signAs(tenant);
    uint256 before = address(this).balance;

    rent.charge(id, DEPOSIT / 3);

    require(address(this).balance == before + 1 ether);
  }

  function test_end_refunds() public {
    bytes32 id = signAs(tenant);

    vm.prank(tenant);
    rent.end(id);

    require(tenant.balance == DEPOSIT);
  }

  receive() external payable {}
}
";

fn place(tests: &str) -> Workplace {
    Workplace::of_files([FOUNDRY, ("src/Rent.sol", SOURCE), ("test/Rent.t.sol", tests)])
}

fn found(place: &Workplace, oracle: &str) -> Finding {
    place.first_found("Rent", |finding| finding.violation.oracle == oracle).unwrap()
}

/// Adds the test of a finding to the project's own file. Returns its name.
fn add(place: &Workplace, finding: &Finding) -> Result<String, RegressionError> {
    let (project, subject) = (&place.project, Subject::nearest(finding, &place.project));
    let path = host_path(&subject.finding, project).unwrap();
    let files = TestFiles::read(&path, project, |path| Ok::<_, ()>(fs::read_to_string(path).ok())).unwrap();
    let first = files.drafts(&subject, project)?.remove(0);
    let (test, verified) = files.verified(vec![first], &subject, project, &mut place.compiler()).unwrap();
    assert_eq!((verified, subject.note(test.is_edit)), (Verified::Red, None));
    write(&path, &test.changes[0].after);
    Ok(test.name)
}

#[test]
fn a_test_keeps_the_statements_of_its_neighbours_and_is_finished_after_the_fix() {
    let place = place(TESTS);
    let names = ["annotation", "assertion"].map(|oracle| add(&place, &found(&place, oracle)).unwrap());
    let (root, file) = (&place.project.root, place.project.root.join("test/Rent.t.sol"));
    let failing = || forge_test(root, &[SOLC], &[]).failed.len();
    assert_eq!(failing(), 2);

    let fixed =
        SOURCE.replace("/*fix*/", "- lease.charged").replace("/*guard*/", "if (leases[id].ended) revert Ended();");
    write(&root.join("src/Rent.sol"), &fixed);
    assert_eq!(failing(), 1);
    place.finish("Rent", &file, &names[1]);
    assert_eq!(failing(), 0);
    let text = fs::read_to_string(&file).unwrap();
    expect![[r#"
          function test_charge_paysLandlord() public {
            bytes32 id = signAs(tenant);
            uint256 before = address(this).balance;

            rent.charge(id, DEPOSIT / 3);

            require(address(this).balance == before + 1 ether);
          }

          /// Like test_charge_paysLandlord, after a call of `end`.
          function test_charge_revertsAfterEnd() public {
            bytes32 id = signAs(tenant);

            vm.prank(tenant);
            rent.end(id);

            vm.expectRevert(Rent.Ended.selector);
            rent.charge(id, DEPOSIT / 3);
          }

          function test_end_refunds() public {
            bytes32 id = signAs(tenant);

            vm.prank(tenant);
            rent.end(id);

            require(tenant.balance == DEPOSIT);
          }

          /// Like test_end_refunds, after a call of `charge`.
          function test_end_afterCharge_solvent() public {
            bytes32 id = signAs(tenant);

            rent.charge(id, DEPOSIT / 3);

            vm.prank(tenant);
            rent.end(id);

            require(address(rent).balance >= rent.owed(), "solvent");
          }

          receive() external payable {}
        }
    "#]]
    .assert_eq(&text[text.find("  function test_charge_paysLandlord").unwrap()..]);

    // Neither test passes with a function that always reverts.
    write(&root.join("src/Rent.sol"), &fixed.replace("lease.ended = true;", "revert();"));
    assert_eq!(failing(), 3);
}

#[test]
fn a_test_that_fails_in_the_same_way_gets_no_second_one() {
    let place = place(&TESTS.replace("require(tenant.balance == DEPOSIT);", "rent.charge(id, 1);"));
    let refusal = add(&place, &found(&place, "assertion")).unwrap_err();
    assert_eq!(refusal, RegressionError::AlreadyFails { test: "test_end_refunds".to_owned() });
}

#[test]
fn without_a_unit_test_the_fuzzers_calls_keep_the_ids_that_they_return() {
    let place = Workplace::of_files([FOUNDRY, ("src/Rent.sol", SOURCE)]);
    let finding = found(&place, "assertion");
    place.add(&finding);
    let text = fs::read_to_string(place.project.root.join("test/Rent.bellwether.t.sol")).unwrap();
    assert!(text.contains("bytes32 id = rent.sign") && text.contains("rent.end(id);"), "{text}");
}

#[test]
fn an_error_that_breaks_other_tests_is_not_pinned() {
    let place = place(TESTS);
    let name = add(&place, &found(&place, "assertion")).unwrap();
    write(&place.project.root.join("src/Rent.sol"), &SOURCE.replace("/*guard*/", "if (amount > 0) revert Ended();"));
    let refusal = place.try_to_finish("Rent", &place.project.root.join("test/Rent.t.sol"), &name).unwrap_err();
    assert!(refusal.starts_with("test_charge_paysLandlord now fails with Rent.Ended.selector too"), "{refusal}");
}

const SPLIT: &str = "pragma solidity ^0.8.20;
contract Split {
    struct Totals { uint128 fees; uint128 paid; }
    Totals public totals;
    address public member;
    function join() external { member = msg.sender; }
    function pay(uint64 amount) external {
        require(msg.sender == member && amount >= 1 ether);
        uint128 fee = amount / 100;
        uint128 rest = uint128(amount) * 99 / 100;
        /// #assert fee + rest == amount;
        totals = Totals(totals.fees + fee, totals.paid + rest);
    }
}
";

const SPLIT_TESTS: &str = "pragma solidity ^0.8.20;
import {Split} from \"../src/Split.sol\";
interface Vm { function prank(address) external; }
address constant alice = address(0xa11ce);

contract SplitTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Split split;

    function setUp() public {
        split = new Split();
    }

    function joinAs(address who) internal {
        vm.prank(who);
        split.join();
    }

    function test_pay_takesFee() public {
        joinAs(alice);

        vm.prank(alice);
        split.pay(3 ether);
    }
}
";

#[test]
fn a_test_of_a_bug_inside_of_a_call_gets_the_values_of_the_fix() {
    let place = Workplace::of_files([FOUNDRY, ("src/Split.sol", SPLIT), ("test/Split.t.sol", SPLIT_TESTS)]);
    let finding = place.first_found("Split", |finding| finding.violation.oracle == "annotation").unwrap();
    let name = add(&place, &finding).unwrap();
    let root = &place.project.root;
    let failing = || forge_test(root, &[SOLC], &[]).failed.len();
    assert_eq!(failing(), 1);

    write(&root.join("src/Split.sol"), &SPLIT.replace("uint128(amount) * 99 / 100", "amount - fee"));
    place.finish("Split", &root.join("test/Split.t.sol"), &name);
    assert_eq!(failing(), 0);
    let text = fs::read_to_string(root.join("test/Split.t.sol")).unwrap();
    let test = &text[text.find(&format!("function {name}")).unwrap()..];
    assert!(test.contains("joinAs(alice);") && !test.contains("address alice"), "{test}");
    assert!(test.contains("require(paid == ") && !test.contains("isUnfixed") && !test.contains("fees"), "{test}");

    write(&root.join("src/Split.sol"), SPLIT);
    assert_eq!(failing(), 1);
}
