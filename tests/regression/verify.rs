//! A generated test is compiled and run before it is written.

use crate::workplace::{FOUNDRY, SOLC, Workplace, address, deployed, require_instead, step, write};
use bellwether_testgen::{Subject, TestFiles, Verified, VerifyError, regression_path, regression_test};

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
    assert!(test.change.apply("").contains("orders[0].tags[1] = 2;"), "{:?}", test.change);
    let path = book.project.root.join("src/Book.sol");
    let verify = |source: &str| {
        write(&path, source);
        test.verify(&finding, &book.project, None, &mut book.compiler())
    };
    assert_eq!(verify(&SOURCE.replace("count == 0", "count < 2")), Err(VerifyError::Green));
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
    let finding = dam.first_found("Dam", |finding| finding.message.contains("raise()")).unwrap();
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
    let finding = driver.first_found("Driver", |finding| finding.message.contains("lift()")).unwrap();
    driver.check(&[finding], &[SOLC], &[], |root| {
        write(&root.join("src/Driver.sol"), &source.replace("= true", "= false"))
    });
}

#[test]
fn each_plainer_draft_shows_the_bug_too() {
    let book = Workplace::of_files([FOUNDRY, ("src/Book.sol", SOURCE)]);
    let place = step("alice", "place((address,uint8[])[])", [&format!("[({}, [1, 2])]", address("bob"))]);
    let finding = book.finding("Book", deployed([]), [place, step("alice", "close()", [])]);
    let files =
        TestFiles::read(&regression_path(&finding, &book.project), &book.project, |_| Ok::<_, ()>(None)).unwrap();
    let drafts = files.drafts(&Subject::plain(&finding), &book.project).unwrap();
    let has = |code: &str| Vec::from_iter(drafts.iter().map(|it| it.changes[0].after.contains(code)));
    assert_eq!(has("vm.warp("), [false, true, true]);
    assert_eq!(
        has("BookAbi(book).place(_OrderArgArrayOf1(OrderArg(bob, _uint8ArrayOf2(1, 2))));"),
        [false, false, true]
    );
    for draft in drafts {
        let verified = files.verified(vec![draft], &Subject::plain(&finding), &book.project, &mut book.compiler());
        assert_eq!(verified.unwrap().1, Verified::Red);
    }
}

#[test]
fn a_library_is_tested_through_its_wrapper() {
    let source = "pragma solidity ^0.8.20;
        library Fees {
            function cut(uint256 amount) internal pure returns (uint256) { assert(amount != 77); return amount / 100; }
            function other(uint256 amount) internal pure returns (uint256) { return amount; }
        }";
    let fees = Workplace::of_files([FOUNDRY, ("src/Fees.sol", source)]);
    let finding = fees.first_found("FeesWrapper", |it| it.violation.oracle == "assertion").unwrap();
    let path = regression_path(&finding, &fees.project);
    fees.check(&[finding], &[SOLC], &[], |root| require_instead(&root.join("src/Fees.sol")));
    assert!(!std::fs::read_to_string(path).unwrap().contains("other"));
}

#[test]
fn a_test_keeps_only_the_circumstances_that_its_bug_needs() {
    let kept = |condition: &str| {
        let source = format!(
            "pragma solidity ^0.8.20; contract A {{ address payable owner = payable(msg.sender); uint256 start = block.timestamp;
                function run() external {{ assert(!({condition})); }} }}"
        );
        let place = Workplace::of_files([FOUNDRY, ("src/A.sol", &source)]);
        let finding = place.finding("A", deployed([]), [step("alice", "run()", []).after(100_000)]);
        place.add(&finding);
        let text = std::fs::read_to_string(regression_path(&finding, &place.project)).unwrap();
        let lines =
            ["Prank(owner);\n        a = new", "vm.warp(1_700", "vm.roll(", "vm.chainId(", "vm.deal(", "+ 2 days"];
        Vec::from_iter(lines.into_iter().filter(|it| text.contains(it)))
    };
    assert_eq!(kept("block.timestamp > start + 1 days"), ["+ 2 days"]);
    assert_eq!(kept("block.chainid == 1 && block.timestamp - start < 100_001"), ["vm.chainId("]);
    assert_eq!(kept("owner.send(0) && start > 1e9"), ["Prank(owner);\n        a = new", "vm.warp(1_700", "+ 2 days"]);
    assert_eq!(kept("block.number > 18_500_001 && msg.sender.balance > 5"), ["vm.roll(", "vm.deal(", "+ 2 days"]);
}

#[test]
fn a_call_that_reverts_keeps_the_chain_id_only_if_it_can_reach_a_read_of_it() {
    let sets_chain_id = |after_the_bug: &str| {
        let source = format!(
            "pragma solidity ^0.8.20;
            contract Coin {{ uint256 paid;
                function pay() external {{ paid++; }}
                function domain() external view returns (uint256) {{ return block.chainid; }} }}
            contract A {{ Coin coin = new Coin(); uint256 held;
                function chain() internal view returns (uint256 id) {{ assembly {{ id := chainid() }} }}
                /// #succeeds_if n <= held;
                function spend(uint8 n) external {{ require(n < held); {after_the_bug} }} }}"
        );
        let place = Workplace::of_files([FOUNDRY, ("src/A.sol", &source)]);
        let finding = place.first_found("A", |finding| finding.violation.oracle == "annotation").unwrap();
        place.add(&finding);
        std::fs::read_to_string(regression_path(&finding, &place.project)).unwrap().contains("vm.chainId(1)")
    };
    assert!(!sets_chain_id("coin.pay();"));
    assert!(sets_chain_id("require(coin.domain() == 1);"));
    assert!(sets_chain_id("require(chain() == 1);"));
}
