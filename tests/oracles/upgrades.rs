//! Unsafe storage layout changes are reported per variable, proved by execution, and cleared by a fix. Their regression
//! tests fail until then.

#![cfg(unix)]

use crate::support::{
    fixture,
    forge::{forge_fmt, forge_test},
    running::Running,
    sandbox::Sandbox,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::Event;
use bellwether_source::project::Project;
use bellwether_testgen::{TestChange, regression_path, regression_test};
use expect_test::{Expect, expect};
use std::{collections::BTreeMap, sync::Arc};

const SOLC: &str = "0.8.37";
/// The sentences after each explanation in a project without a deployment.
const SAY_NONE: &str = " If nothing is deployed yet, set `upgrade.from = \"none\"` in bellwether.toml. \
    If another revision is deployed, name it there.";

/// A contract that is marked as upgradeable.
pub(super) fn vault(members: &str) -> String {
    format!(
        "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n\n/// @custom:oz-upgrades\ncontract Vault {{\n{members}\n}}\n"
    )
}

/// Findings as level, line, message and reason.
pub(super) fn told(findings: &[Arc<Finding>]) -> String {
    let layouts = findings.iter().filter(|finding| finding.violation.oracle == "layout-change");
    let tell = |finding: &Arc<Finding>| {
        let because = finding.because.trim_end_matches(SAY_NONE);
        format!("{} {}: {}\n  {because}\n", finding.level.name(), finding.lines.line, finding.message)
    };
    layouts.map(tell).collect()
}

/// An upgrade from one source to another, in a campaign that fuzzes nothing.
pub(super) struct Upgraded {
    sandbox: Sandbox,
    running: Running,
    generation: u64,
}

impl Upgraded {
    pub(super) fn start(before: &str) -> Self {
        let mut sandbox = Sandbox::new("");
        sandbox.write("foundry.toml", "[profile.default]\nsrc = \"src\"\n");
        sandbox.write("src/Vault.sol", before);
        let running = Running::start(1);
        running.campaign.set_paused(true);
        running.rebase(&mut sandbox, 1);
        Self { sandbox, running, generation: 1 }
    }

    pub(super) fn to(&mut self, after: &str) -> Vec<Arc<Finding>> {
        self.sandbox.write("src/Vault.sol", after);
        self.generation += 1;
        self.running.rebase(&mut self.sandbox, self.generation);
        self.running.campaign.findings()
    }
}

/// Compares the findings of an upgrade from the members `before` to the members `after`.
fn check(before: &str, after: &str, expected: Expect) {
    expected.assert_eq(&told(&Upgraded::start(&vault(before)).to(&vault(after))));
}

#[test]
fn an_inserted_variable_reads_old_data() {
    check(
        "    address public owner = msg.sender;\n    bool public paused;",
        "    uint256 public fee;\n    address public owner = msg.sender;\n    bool public paused;",
        expect![[r#"
            error 6: the upgrade changes the storage layout: `fee` now reads what `owner` wrote: fee()
              Run on what the first build of this session stored, `fee()` returns 61453 while `owner` holds owner, and returns 0 while it holds 0: the two runs differ in nothing else. Also: `fee` now reads what `paused` wrote. Add new variables after all others, or take their slots from the end of a gap.
        "#]],
    );
}

#[test]
fn saying_that_nothing_is_deployed_is_the_remedy_until_a_deployment_is_recorded() {
    let mut upgraded = Upgraded::start(&vault("address public owner;"));
    assert!(upgraded.to(&vault("uint256 public fee; address public owner;"))[0].because.ends_with(SAY_NONE));
    upgraded.sandbox.write("broadcast/Deploy.s.sol/1/run-latest.json", "{}");
    assert!(!upgraded.to(&vault("uint256 public cap; address public owner;"))[0].because.ends_with(SAY_NONE));
}

#[test]
fn a_flag_reads_an_address() {
    check(
        "    address public owner;\n    uint256 public total;",
        "    bool public paused;\n    uint256 public total;\n    address public owner;",
        expect![[r#"
            error 6: the upgrade changes the storage layout: `paused` now reads what `owner` wrote: paused()
              Run on what the first build of this session stored, `paused()` returns 1 while `owner` holds alice, and returns 0 while it holds 0: the two runs differ in nothing else. Add new variables after all others, or take their slots from the end of a gap.
        "#]],
    );
}

#[test]
fn a_view_function_proves_a_change_without_getters() {
    check(
        "    address owner;\n    uint256 total;\n    function sum() external view returns (uint256) { return total; }",
        "    uint256 total;\n    address owner;\n    function sum() external view returns (uint256) { return total; }",
        expect![[r#"
            error 6: the upgrade changes the storage layout: `total` now reads what `owner` wrote: sum()
              Run on what the first build of this session stored, `sum()` returns 659918 while `owner` holds alice, and returns 0 while it holds 0: the two runs differ in nothing else. Keep the existing variables in their order and with their types.
            warning 7: the upgrade changes the storage layout: `owner` now reads what `total` wrote
              The layout of the first build of this session differs; no function was found that returns the stored word, so nothing was run to prove it. Add new variables after all others, or take their slots from the end of a gap.
        "#]],
    );
}

#[test]
fn an_unproved_change_is_a_warning() {
    check(
        "    address owner;\n    uint256 total;",
        "    uint256 total;\n    address owner;",
        expect![[r#"
            warning 6: the upgrade changes the storage layout: `total` now reads what `owner` wrote
              The layout of the first build of this session differs; no function was found that returns the stored word, so nothing was run to prove it. Keep the existing variables in their order and with their types.
            warning 7: the upgrade changes the storage layout: `owner` now reads what `total` wrote
              The layout of the first build of this session differs; no function was found that returns the stored word, so nothing was run to prove it. Add new variables after all others, or take their slots from the end of a gap.
        "#]],
    );
}

#[test]
fn a_rename_is_a_warning_that_suggests_the_annotation() {
    check(
        "    address public owner;",
        "    address public admin; function leave() external { admin = address(0); }",
        expect![[r#"
            warning 6: the upgrade changes the storage layout: `admin` now reads what `owner` wrote: admin()
              Run on what the first build of this session stored, `admin()` returns 659918 while `owner` holds alice, and returns 0 while it holds 0: the two runs differ in nothing else. If the new name is intended, add this above it: `/// @custom:oz-renamed-from owner`.
        "#]],
    );
}

#[test]
fn a_narrower_integer_loses_data() {
    check(
        "    uint256 public total;",
        "    uint128 public total;",
        expect![[r#"
            error 6: the upgrade changes the storage layout: `total` does not return what it stored before the upgrade: total()
              Run on what the first build of this session stored, `total()` returns 0xffffffffffffffffffffffffffffffff where it returned 0xffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff before the upgrade. Keep the variable's type. Members can be appended to enums, and to structs with free slots after them.
        "#]],
    );
}

#[test]
fn a_wider_integer_is_safe_if_its_value_is_preserved() {
    let upgrade = |old: &str, new: &str| {
        let [old, new] = [old, new].map(|ty| format!("    {ty} public total;"));
        told(&Upgraded::start(&vault(&old)).to(&vault(&new)))
    };
    assert_eq!(upgrade("uint128", "uint256"), "");
    assert!(upgrade("int128", "int256").starts_with("warning"));
    assert!(upgrade("uint256", "int256").starts_with("warning"));
}

#[test]
fn a_deletion_that_moves_nothing_is_information() {
    check(
        "    uint256 public total;\n    uint256 public fee;",
        "    uint256 public total;",
        expect![[r#"
            information 5: `fee` is gone, and what it stored stays
              Nothing has moved. A later version must not put a new variable in its place.
        "#]],
    );
}

#[test]
fn a_renamed_or_deleted_member_is_information_unless_another_moves() {
    let level = |members: &str| {
        let [old, new] = ["uint64 sold; uint64 presale; uint64 price;", members]
            .map(|it| vault(&format!("struct Edition {{ {it} }} mapping(uint => Edition) public editions;")));
        Upgraded::start(&old).to(&new)[0].level.name()
    };
    assert_eq!(level("uint64 sold; uint64 permissioned; uint64 price;"), "information");
    assert_eq!(level("uint64 sold; uint64 presale;"), "information");
    assert_ne!(level("uint64 sold; uint64 price;"), "information");
    assert_ne!(level("uint64 sold; int64 permissioned; uint64 price;"), "information");
}

#[test]
fn reordered_members_in_a_mapping_are_reported() {
    check(
        "    struct Position { address owner; uint256 amount; }\n    mapping(address => Position) public positions;",
        "    struct Position { uint256 amount; address owner; }\n    mapping(address => Position) public positions;",
        expect![[r#"
            error 7: the upgrade changes the storage layout: `positions[…].amount` now reads what `positions[…].owner` wrote: positions(alice)
              Run on what the first build of this session stored, `positions(alice)` returns 659918 while `positions[…].owner` holds alice, and returns 0 while it holds 0: the two runs differ in nothing else. Also: `positions[…].owner` now reads what `positions[…].amount` wrote. Keep the variable's type. Members can be appended to enums, and to structs with free slots after them.
        "#]],
    );
}

#[test]
fn reordered_members_in_an_array_are_reported() {
    check(
        "    struct Item { uint256 price; address seller; }\n    Item[] public items;",
        "    struct Item { address seller; uint256 price; }\n    Item[] public items;",
        expect![[r#"
            error 7: the upgrade changes the storage layout: `items[0].seller` now reads what `items[0].price` wrote: items(0)
              Run on what the first build of this session stored, `items(0)` returns 1 while `items[0].price` holds 1, and returns 0 while it holds 0: the two runs differ in nothing else. Also: `items[0].price` now reads what `items[0].seller` wrote. Keep the variable's type. Members can be appended to enums, and to structs with free slots after them.
        "#]],
    );
}

#[test]
fn an_insertion_into_a_namespace_is_reported() {
    let main = |members: &str| {
        format!(
            "    /// @custom:storage-location erc7201:vault.main\n    struct Main {{ {members} }}\n    function main() private pure returns (Main storage $) {{\n        bytes32 slot = keccak256(abi.encode(uint256(keccak256(\"vault.main\")) - 1)) & ~bytes32(uint256(0xff));\n        assembly {{ $.slot := slot }}\n    }}\n    function total() external view returns (uint256) {{ return main().total; }}"
        )
    };
    check(
        &main("uint256 total;"),
        &main("address owner; uint256 total;"),
        expect![[r#"
            error 7: the upgrade changes the storage layout: `total` does not return what it stored before the upgrade: total()
              Run on what the first build of this session stored, `total()` returns 0 where it returned 1 before the upgrade. Also: `owner` now reads what `total` wrote. Add new variables after all others, or take their slots from the end of a gap.
        "#]],
    );
}

#[test]
fn safe_changes_are_not_reported() {
    for (before, after) in [
        ("address public owner;", "address public owner; uint256 public fee;"),
        ("address public owner; uint256[50] __gap;", "address public owner; uint256 public fee; uint256[49] __gap;"),
        ("address public owner;", "/// @custom:oz-renamed-from owner\naddress public admin;"),
        ("address public owner;", "/// @custom:oz-renamed-from boss\naddress public owner;"),
        ("uint8 public paused;", "/// @custom:oz-retyped-from uint8\nbool public paused;"),
        ("address public owner;", "uint256 public constant FEE = 1; address public owner;"),
    ] {
        check(before, after, expect![""]);
    }
}

#[test]
fn a_contract_that_is_not_upgradeable_may_change() {
    let plain = |members: &str| format!("pragma solidity ^0.8.20;\ncontract Vault {{ {members} }}\n");
    let found =
        Upgraded::start(&plain("address public owner;")).to(&plain("uint256 public fee; address public owner;"));
    assert_eq!(told(&found), "");
}

#[test]
fn a_repaired_layout_clears_the_finding() {
    let (before, after) =
        (vault("    address public owner;"), vault("    uint256 public fee;\n    address public owner;"));
    let mut upgraded = Upgraded::start(&before);
    let found = upgraded.to(&after);
    let id = found[0].id.clone();
    let moved = upgraded.to(&format!("// A line more.\n{after}"));
    assert_eq!(
        moved.iter().map(|finding| finding.id.clone()).collect::<Vec<_>>(),
        std::slice::from_ref(&id),
        "the same finding"
    );
    let repaired = upgraded.to(&vault("    address public owner;\n    uint256 public fee;"));
    assert_eq!(told(&repaired), "");
    let fixed = upgraded.running.events.try_iter().filter_map(|event| match event {
        Event::Fixed { id, generation } => Some((generation, id)),
        _ => None,
    });
    assert_eq!(fixed.collect::<Vec<_>>(), [(4, id)]);
}

#[test]
fn the_last_commit_is_the_baseline() {
    let mut upgraded = Upgraded::start(&vault("    address public owner;"));
    let committed = upgraded.sandbox.build();
    upgraded.running.campaign.set_committed(Some(committed));
    // An uncommitted contract is taken not to be deployed.
    let other = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n/// @custom:oz-upgrades\ncontract Other { uint256 public a; }\n";
    upgraded.sandbox.write("src/Other.sol", other);
    assert_eq!(told(&upgraded.to(&vault("    address public owner;"))), "");
    upgraded.sandbox.write("src/Other.sol", &other.replace("uint256 public a", "address public b; uint256 public a"));
    let found = upgraded.to(&vault("    uint256 public fee;\n    address public owner;"));
    expect![[r#"
        error 6: the upgrade changes the storage layout: `fee` now reads what `owner` wrote: fee()
          Run on what the last commit stored, `fee()` returns 659918 while `owner` holds alice, and returns 0 while it holds 0: the two runs differ in nothing else. Add new variables after all others, or take their slots from the end of a gap.
    "#]].assert_eq(&told(&found));
}

/// Writes the regression test of the only finding, and runs it before and after the fix.
fn check_test(before: &str, after: &str, repaired: &str) {
    check_test_with_half_fixes(before, after, &[], repaired);
}

/// The test must still fail after each half fix.
fn check_test_with_half_fixes(before: &str, after: &str, half_fixes: &[&str], repaired: &str) {
    let mut upgraded = Upgraded::start(&vault(before));
    let found = upgraded.to(&vault(after));
    let [finding] = &found[..] else { panic!("{}", told(&found)) };
    let project = upgraded.sandbox.project();
    let test = regression_test(finding, &project, None).unwrap();
    let TestChange::Create(text) = &test.change else { panic!("{:?}", test.change) };
    std::fs::create_dir_all(test.path.parent().unwrap()).unwrap();
    std::fs::write(&test.path, text).unwrap();
    assert_eq!(regression_path(finding, &project), test.path);
    assert_eq!(forge_fmt(&test.path), "");
    let name = format!("VaultRegressionTest::{}", test.name);
    let red = forge_test(&upgraded.sandbox.root(), &[SOLC], &[]);
    assert_eq!(red.failed.iter().map(|(test, _)| test).collect::<Vec<_>>(), [&name], "{}\n{text}", red.output);
    let messages = [&*finding.what, "is not where the previous version stores it"];
    assert!(messages.iter().any(|message| red.failed[0].1.contains(message)), "{:?}", red.failed);
    for half_fix in half_fixes {
        upgraded.sandbox.write("src/Vault.sol", &vault(half_fix));
        let still_red = forge_test(&upgraded.sandbox.root(), &[SOLC], &[]);
        assert_eq!(still_red.failed.len(), 1, "{half_fix}\n{}\n{text}", still_red.output);
    }
    upgraded.sandbox.write("src/Vault.sol", &vault(repaired));
    let green = forge_test(&upgraded.sandbox.root(), &[SOLC], &[]);
    assert_eq!((green.passed, green.failed), (vec![name], vec![]), "{}\n{text}", green.output);
}

#[test]
fn a_regression_test_restores_the_old_storage() {
    check_test(
        "    address public owner;\n    bool public paused;",
        "    uint256 public fee;\n    address public owner;\n    bool public paused;",
        "    address public owner;\n    bool public paused;\n    uint256 public fee;",
    );
}

#[test]
fn a_regression_test_fails_while_any_variable_is_moved() {
    let stored = [
        "address public owner;",
        "mapping(address => uint256) public paid;",
        "uint256 private opened; function isOpen() external view returns (bool) { require(block.timestamp > 1 days); return opened > 0; }",
        "uint256 private count; function up() external { count += 1; }",
    ];
    let [first, second, third, fourth, last] = [0, 1, 2, 3, 4]
        .map(|position| [&stored[..position], &["uint256 public fee;"], &stored[position..]].concat().join("\n"));
    check_test_with_half_fixes(&stored.join("\n"), &first, &[&second, &third, &fourth], &last);
}

#[test]
fn a_regression_test_covers_members_that_swap_within_a_slot() {
    let members = |members: &str| {
        format!(
            "struct Tally {{ {members} }} mapping(bytes32 => Tally) private tallies;
            function votes(bytes32 id) external view returns (uint256, uint256) {{ return (tallies[id].no, tallies[id].yes); }}"
        )
    };
    let [old, swapped] = ["uint32 no; uint32 yes;", "uint32 yes; uint32 no;"].map(members);
    check_test(&old, &swapped, &old);
}

#[test]
fn each_of_two_swapped_variables_has_a_regression_test() {
    let roles = "struct Role { mapping(address => bool) members; bytes32 admin; } mapping(bytes32 => Role) private roles;
        function hasRole(bytes32 role, address account) external view returns (bool) { return roles[role].members[account]; }";
    let lock = "uint256 private status; function enter() external { require(status != 2); status = 1; }";
    let old = vault(&format!("{lock}\n{roles}"));
    let mut upgraded = Upgraded::start(&old);
    let found = upgraded.to(&vault(&format!("{roles}\n{lock}")));
    assert_eq!(found.len(), 2, "{}", told(&found));
    let project = upgraded.sandbox.project();
    let tests = Vec::from_iter(found.iter().map(|finding| regression_test(finding, &project, None).unwrap()));
    let text = tests[0].change.apply("");
    assert!(text.contains("vault.hasRole("), "{text}");

    std::fs::create_dir_all(tests[0].path.parent().unwrap()).unwrap();
    std::fs::write(&tests[0].path, &text).unwrap();
    assert_eq!(forge_test(&upgraded.sandbox.root(), &[SOLC], &[]).failed.len(), 1, "{text}");
    upgraded.sandbox.write("src/Vault.sol", &old);
    let green = forge_test(&upgraded.sandbox.root(), &[SOLC], &[]);
    assert_eq!((green.passed.len(), green.failed.len()), (1, 0), "{}\n{text}", green.output);
}

#[test]
fn a_rename_is_information_if_the_variable_keeps_its_meaning() {
    let level = |before: &str, after: &str| Upgraded::start(&vault(before)).to(&vault(after))[0].level.name();
    let getter = "uint256 private heat; function read() external view returns (uint256) { return heat; }";
    assert_eq!(level(getter, &getter.replace("heat", "degrees")), "information");
    assert_eq!(level(getter, "uint256 private unused; function initialize() external { unused = 1; }"), "information");
    assert_eq!(level(getter, "uint256 private deadline; function extend() external { deadline += 1; }"), "warning");

    let scheduled = |result: &str| {
        format!(
            "uint256 public lastRate; uint256 nextRate; uint256 startsAt;
            function schedule(uint256 to, uint256 at) external {{ lastRate = nextRate; nextRate = to; startsAt = at; }}
            function rate() external view returns (uint256) {{ return block.timestamp >= startsAt ? nextRate : {result}; }}"
        )
    };
    assert_eq!(level("uint256 public rate;", &scheduled("lastRate")), "information");
    assert_eq!(level("uint256 public rate;", &scheduled("0")), "warning");
}

#[test]
fn a_regression_test_expects_the_old_return_value() {
    check_test("    uint256 public total;", "    uint128 public total;", "    uint256 public total;");
}

#[test]
fn a_regression_test_covers_an_array_element() {
    check_test(
        "    uint256[] public fees;",
        "    uint128[] public fees;",
        "    uint256[] public fees;\n    uint256 public more;",
    );
}

#[test]
fn a_regression_test_finds_a_variable_without_a_getter() {
    for members in [
        "address private keeper = msg.sender; function ping() external {}",
        "uint64 private count; function up() external { count += 1; }",
        "mapping(address => uint256) private paid; function pay(uint256 amount) external { paid[msg.sender] = amount; }",
        "bytes32 private root; event Seen(bytes32); function show() external { emit Seen(root); }",
    ] {
        check_test(members, &format!("uint256 private fee; {members}"), &format!("{members} uint256 private fee;"));
    }
}

#[test]
fn a_change_without_a_proof_lists_no_calls_and_is_tested_where_the_setup_stores_it() {
    let members = "address private keeper; bool private isOpen;
        function initialize(address first) external { require(keeper == address(0)); keeper = first; }";
    let mut upgraded = Upgraded::start(&vault(members));
    let found = upgraded.to(&vault(&format!("uint256 private fee; {members}")));
    assert_eq!(found[0].summary().to_text(), "");
    let test = regression_test(&found[0], &upgraded.sandbox.project(), None).unwrap();
    assert_eq!(test.name, "test_upgrade_keepsStorageLayout");
}

#[test]
fn a_regression_test_finds_a_replaced_or_narrowed_variable_without_a_getter() {
    let pay = "function pay() external { fee += 1; }";
    check_test(
        "address private keeper;",
        &format!("uint256 private fee; {pay}"),
        &format!("address private keeper; uint256 private fee; {pay}"),
    );
    let [wide, narrow] =
        [256, 128].map(|bits| format!("uint{bits} private cap; function set(uint64 to) external {{ cap = to; }}"));
    check_test(&wide, &narrow, &wide);
}

/// The `//~ UPGRADE` notes of the fixture, whose folder `deployed` has the older sources.
#[test]
fn notes_of_upgrades() {
    let project = Project::load(&fixture("upgrades")).unwrap();
    let mut compiler = crate::support::compilers::compiler(&project.root, true);
    let (mut texts, mut expected) = (BTreeMap::new(), Vec::new());
    for file in project.files() {
        let deployed = project.root.join("deployed").join(file.file_name().unwrap());
        texts.insert(file.clone(), std::fs::read_to_string(deployed).unwrap().into());
        let text = std::fs::read_to_string(&file).unwrap();
        let noted = (1..).zip(text.lines()).filter(|(_, line)| line.ends_with("//~ UPGRADE layout-change"));
        expected.extend(noted.map(|(line, _)| format!("error {}:{line}", project.relative(&file))));
    }
    let deployed = Arc::new(compiler.build_texts(&project, &texts));
    let running = Running::start(1);
    running.campaign.set_paused(true);
    running.campaign.set_committed(Some(deployed));
    running.campaign.rebase(&Arc::new(compiler.build(&project)), &project.config, 1);
    let found = running.campaign.findings();
    let found = found.iter().map(|finding| format!("{} {}:{}", finding.level.name(), finding.file, finding.lines.line));
    assert_eq!(found.collect::<Vec<_>>(), expected);
}
