//! A generated test is compiled and run before it is written.

use crate::workplace::{FOUNDRY, SOLC, Workplace, address, deployed, require_instead, step, write};
use bellwether::finding::{Verified, VerifyError, regression_test};

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Book {
    struct Order { address maker; uint8[] tags; }
    uint256 count;
    function place(Order[] memory orders) external { count += orders.length; }
    function close() external view { assert(count == 0); }
    function cancel(Order memory order) external pure { assert(order.tags.length > 0); }
}
";

#[test]
fn only_a_test_that_fails_for_the_finding_is_accepted() {
    let book = Workplace::of_files([FOUNDRY, ("src/Book.sol", SOURCE)]);
    let bob = address("bob");
    let place = step("alice", "place((address,uint8[])[])", [&format!("[({bob}, [1, 2])]")]);
    let finding = book.finding("Book", deployed([]), [place, step("alice", "close()", [])]);
    let test = regression_test(&finding, &book.project, None).unwrap();
    assert!(
        test.change
            .apply("")
            .contains("BookAbi(target).place(_OrderArgArrayOf1(OrderArg(bob, _uint8ArrayOf2(1, 2))));")
    );
    let path = book.project.root.join("src/Book.sol");
    let verify = |source: &str| {
        write(&path, source);
        test.verify(&finding, &book.project, None, &mut book.compiler())
    };
    assert_eq!(verify(&SOURCE.replace("assert(", "require(")), Err(VerifyError::Green));
    let closed = verify(&SOURCE.replace("count +=", "require(count > 0, \"closed\"); count +="));
    assert_eq!(closed, Err(VerifyError::OtherFailure("revert \"closed\"".to_owned())));
    assert!(matches!(verify(&SOURCE.replace("Book", "Other")), Err(VerifyError::Compile(_))));
    assert_eq!(verify(SOURCE), Ok(Verified::Red));
    assert!(!test.path.exists());

    // A second test shares the file's struct and needs another function.
    let cancel = step("bob", "cancel((address,uint8[]))", [&format!("({bob}, [])")]);
    let second = book.finding("Book", deployed([]), [cancel]);
    book.check(&[finding, second], &[SOLC], &[], |_| require_instead(&path));
}

#[test]
fn a_mock_in_the_test_folder_is_compiled_when_forge_runs_one_file() {
    let source = "pragma solidity ^0.8.20;
        interface IGauge { function level() external view returns (uint256); function raise() external; }
        contract Dam {
            IGauge gauge;
            constructor(IGauge gauge_) { gauge = gauge_; }
            function check() external view { assert(gauge.level() != 7); }
        }";
    let mock =
        "pragma solidity ^0.8.0; contract Gauge { uint256 public level = 6; function raise() external { level++; } }";
    let dam = Workplace::of_files([FOUNDRY, ("src/Dam.sol", source), ("test/mocks/Gauge.sol", mock)]);
    let finding = dam.first_found("Dam", 1, |finding| finding.message.contains("raise()")).unwrap();
    dam.check(&[finding], &[SOLC], &["--match-path", "test/Dam.bellwether.t.sol"], |root| {
        require_instead(&root.join("src/Dam.sol"))
    });
}

#[test]
fn an_echidna_harness_keeps_its_address_and_balance() {
    let source = "pragma solidity ^0.8.20;
        contract Latch { bool public isOpen; function lift() external { isOpen = true; } }
        contract Driver {
            Latch latch = new Latch();
            constructor() payable { require(msg.value == 5); }
            function echidna_shut() external view returns (bool) { return !latch.isOpen(); }
        }";
    let driver = Workplace::of_files([
        FOUNDRY,
        ("src/Driver.sol", source),
        ("echidna.yaml", "allContracts: true\nbalanceContract: 5"),
    ]);
    let finding = driver.first_found("Driver", 1, |finding| finding.message.contains("lift()")).unwrap();
    driver.check(&[finding], &[SOLC], &[], |root| {
        write(&root.join("src/Driver.sol"), &source.replace("= true", "= false"))
    });
}
