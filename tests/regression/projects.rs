//! The path and text of a regression test in each kind of project.

use crate::{
    contracts::POT,
    support::fixture,
    workplace::{FORGE_STD, FOUNDRY, SOLC, Workplace, address, copy, deployed, step, take_twin, write},
};
use bellwether_testgen::{TestChange, regression_path, regression_test, regression_test_at};
use expect_test::expect;

#[test]
fn ether_in_a_foundry_project() {
    let vault = Workplace::of_fixture("vault");
    let steps = [
        step("alice", "deposit()", []).value("1"),
        step("alice", "requestWithdrawal(uint256)", ["1"]),
        step("bob", "skim()", []),
    ];
    let finding = vault.finding("Vault", deployed([&address("carol")]), steps);
    vault.check(&[finding], &[SOLC], &[], |root| take_twin(&root.join("src"), "Vault"));
    let text = std::fs::read_to_string(vault.project.root.join("test/Vault.bellwether.t.sol")).unwrap();
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {Vault} from "../src/Vault.sol";

        contract VaultRegressionTest {
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            address constant alice = 0x00000000000000000000000000000000000A11cE;
            address constant bob = 0x0000000000000000000000000000000000000B0b;
            address constant carol = 0x00000000000000000000000000000000000ca401;
            Vault vault;

            function setUp() public {
                vault = new Vault(carol);
            }

            /// Bellwether finding 9277804e2726d70f: assertion can fail, src/Vault.sol:78.
            function test_skim_doesNotPanic() public {
                vm.deal(alice, 1 wei);
                vm.prank(alice);
                vault.deposit{value: 1 wei}();
                vm.prank(alice);
                vault.requestWithdrawal(1);

                vm.prank(bob);
                vault.skim();
            }
        }

        interface Vm {
            function deal(address account, uint256 balance) external;
            function prank(address sender) external;
            function prank(address sender, address origin) external;
        }
    "#]]
    .assert_eq(&text);
}

#[test]
fn time_constructor_arguments_and_forge_std() {
    let auction = Workplace::with(|root| {
        copy(&fixture("auction"), root);
        FORGE_STD.iter().for_each(|(name, text)| write(&root.join(name), text));
    });
    let steps = [
        step("alice", "bid()", []).value("1"),
        step("alice", "reclaim()", []).after(3_600 + 86_400),
        step("bob", "settle()", []),
    ];
    let finding = auction.finding("Auction", deployed([&address("bob"), "3600"]), steps);
    auction.check(&[finding], &[SOLC], &[], |root| take_twin(&root.join("src"), "Auction"));
    let text = std::fs::read_to_string(auction.project.root.join("test/Auction.bellwether.t.sol")).unwrap();
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {Test} from "forge-std/Test.sol";
        import {Auction} from "../src/Auction.sol";

        contract AuctionRegressionTest is Test {
            Cheatcodes constant cheatcodes = Cheatcodes(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            address alice = makeAddr("alice");
            address bob = makeAddr("bob");
            Auction auction;

            function setUp() public {
                auction = new Auction({beneficiary_: payable(bob), duration_: 3600});
            }

            /// Bellwether finding 5af45d8303ad0078: assertion can fail, src/Auction.sol:87.
            function test_settle_doesNotPanic() public {
                cheatcodes.deal(alice, 1 wei);
                vm.prank(alice);
                auction.bid{value: 1 wei}();
                skip(2 days);
                vm.prank(alice);
                auction.reclaim();

                vm.prank(bob);
                auction.settle();
            }
        }

        interface Cheatcodes {
            function deal(address account, uint256 balance) external;
        }
    "#]]
    .assert_eq(&text);
}

#[test]
fn a_view_function_in_a_hardhat_project() {
    let vesting = Workplace::of_fixture("vesting");
    let steps = [
        step("owner", "fund()", []).value("2"),
        step("owner", "revoke()", []).after(43_200),
        step("alice", "releasable()", []),
    ];
    let finding = vesting.finding("Vesting", deployed([&address("bob"), "86400"]), steps);
    vesting.check(&[finding], &[SOLC], &[], |root| take_twin(&root.join("contracts"), "Vesting"));
}

#[test]
fn a_plain_project() {
    let token = Workplace::of_fixture("token");
    let owner = address("owner");
    let steps = [
        step("owner", "approve(address,uint256)", [&owner, "1"]),
        step("owner", "transferFrom(address,address,uint256)", [&owner, &owner, "1"]),
        step("owner", "burn(uint256)", ["0"]),
    ];
    let finding = token.finding("Token", deployed([]), steps);
    token.check(&[finding], &[SOLC], &[], |root| take_twin(root, "Token"));
}

#[test]
fn a_project_with_remappings() {
    let channel = Workplace::of_fixture("channel");
    let steps = [
        step("alice", "open(address,uint256)", [&address("bob"), "1"]).value("1"),
        step("alice", "pledge(uint256,uint256)", ["0", "1"]),
        step("bob", "claim(uint256)", ["0"]),
        step("bob", "close(uint256)", ["0"]),
    ];
    let finding = channel.finding("Channel", deployed([]), steps);
    channel.check(&[finding], &[SOLC], &[], |root| take_twin(&root.join("src"), "Channel"));
}

#[test]
fn contracts_of_one_name_have_files_of_their_own() {
    let pots = Workplace::of_files([FOUNDRY, ("src/a/Pot.sol", POT), ("src/b/Pot.sol", POT)]);
    let findings = ["src/a/Pot.sol", "src/b/Pot.sol"]
        .map(|file| pots.finding_of(&pots.harness(file, "Pot"), deployed([]), [step("alice", "open()", [])]));
    let paths = findings.each_ref().map(|finding| pots.project.relative(&regression_path(finding, &pots.project)));
    assert_eq!(paths, ["test/src/a/Pot/Pot.bellwether.t.sol", "test/src/b/Pot/Pot.bellwether.t.sol"]);
    for finding in &findings {
        let test = regression_test(finding, &pots.project, None).unwrap();
        let TestChange::Create(text) = test.change else { panic!("{:?}", test.change) };
        assert!(text.contains(&format!("from \"../../../../{}\"", finding.file)), "{text}");
    }
    let elsewhere = pots.project.root.join("Mine.t.sol");
    let test = regression_test_at(&elsewhere, &findings[0], &pots.project, None).unwrap();
    assert_eq!(test.path, elsewhere);
    std::assert_matches!(test.change, TestChange::Create(text) if text.contains("from \"./src/a/Pot.sol\""));
}
