//! The bytecode diff between two builds. Each case is a source before and after an edit. `//~` marks the lines that
//! must have changed blocks, `//~?` those that may.

use crate::support::{
    edit::{Built, Edit, PIPELINES, PRAGMA, Pipeline, pipelines},
    sandbox::Sandbox,
};
use bellwether_evm::code::ContractLineage;
use std::collections::BTreeSet;

#[track_caller]
fn check_in(pipelines: &[Pipeline], old: &str, new: &str) {
    for pipeline in pipelines {
        let edit = Edit::of(*pipeline, old, new);
        assert_eq!(edit.mistakes(*pipeline), Vec::<String>::new(), "{pipeline:?}\n{new}");
    }
}

#[track_caller]
fn check(via_ir: bool, old: &str, new: &str) {
    check_in(pipelines(via_ir), old, new);
}

/// Asserts that no block changes, generated code included.
#[track_caller]
fn check_same_in(pipelines: &[Pipeline], old: &str, new: &str) {
    for pipeline in pipelines {
        let edit = Edit::of(*pipeline, old, new);
        let changed: Vec<_> = edit.change.changed().map(|(id, block)| (edit.new.name(id), block)).collect();
        assert_eq!(changed, [], "{pipeline:?}\n{new}");
    }
}

fn without_optimized_ir(via_ir: bool) -> &'static [Pipeline] {
    if via_ir { &PIPELINES[2..3] } else { &PIPELINES[..2] }
}

const VAULT: &str = "
contract Vault {
    event Paid(address indexed to, uint256 amount);
    mapping(address => uint256) public balances;
    uint256 public total;
    uint256 immutable start = block.timestamp;
    address owner;

    modifier onlyOwner() {
        require(msg.sender == owner, \"owner\");
        _;
    }

    constructor(address first) {
        owner = first;
        total = 1;
    }

    function deposit() external payable {
        require(msg.value > 10, \"small\");
        balances[msg.sender] += msg.value;
        total += fee(msg.value);
    }

    function fee(uint256 amount) internal view returns (uint256) {
        uint256 part = amount / 1000;
        if (block.timestamp < start + 5) {
            part = part * 2;
        }
        return part;
    }

    function pay(address to, uint256 amount) external onlyOwner {
        for (uint256 i = 0; i < 3; i++) {
            total = total - amount;
        }
        balances[to] = amount;
        emit Paid(to, amount);
    }

    function sweep(uint256[] calldata amounts) external onlyOwner returns (uint256 sum) {
        for (uint256 i = 0; i < amounts.length; i++) {
            sum += amounts[i];
        }
        total = sum;
    }
}
";

/// The vault with one piece of text replaced.
#[track_caller]
fn vault(from: &str, to: &str) -> String {
    assert_eq!(VAULT.matches(from).count(), 1, "{from}");
    VAULT.replace(from, to)
}

#[test]
fn a_call_of_an_attached_function_is_unchanged_when_that_moves() {
    let source = |line: &str| {
        format!(
            "library Math {{ function half(uint256 x) internal pure returns (uint256) {{ return x / 2; }} }}
            contract A {{
                using Math for uint256;
                uint256 total;
                uint256 public other;
                function halve(uint256 x) external {{ total = x.half(); }}
                function add(uint256 x) external {{ //~?
                    {line}
                }} //~?
                function spare(uint256 x) external {{ other = x; }}
            }}"
        )
    };
    check(false, &source("total = x ^ 5;"), &source("total = x ^ 5 ^ other ^ 0x1234567890; //~"));
}

fn lines_and_comments_at_the_top_change_nothing(via_ir: bool) {
    check_same_in(
        pipelines(via_ir),
        VAULT,
        &format!("\n// More.\n\n{}", vault("total = 1;", "/* one */ total = 1; // 1")),
    );
}

fn an_edited_constant_changes_its_line(via_ir: bool) {
    check(via_ir, VAULT, &vault("amount / 1000;", "amount / 1001; //~"));
    check(via_ir, VAULT, &vault("start + 5) {", "start + 6) { //~"));
    check(via_ir, VAULT, &vault("total = 1;", "total = 7; //~"));
}

fn an_edited_operator_changes_its_line(via_ir: bool) {
    check(via_ir, VAULT, &vault("part * 2;", "part + 2; //~"));
    check(via_ir, VAULT, &vault("total - amount;", "total * amount; //~"));
    check(via_ir, VAULT, &vault("msg.value > 10,", "msg.value < 10, //~\n"));
}

fn an_inserted_statement_changes_its_line(via_ir: bool) {
    check(via_ir, VAULT, &vault("balances[to] = amount;", "balances[to] = amount;\n        owner = to; //~"));
    check(via_ir, VAULT, &vault("part = part * 2;", "part = part * 2;\n            part = part / 7; //~"));
}

fn a_deleted_statement_changes_only_adjacent_lines(via_ir: bool) {
    check(
        via_ir,
        VAULT,
        &vault("balances[to] = amount;\n        emit Paid(to, amount);", "emit Paid(to, amount); //~?")
            .replace("i < 3; i++) {", "i < 3; i++) { //~?"),
    );
}

fn an_edited_modifier_changes_each_use(via_ir: bool) {
    let new = vault("msg.sender == owner,", "msg.sender != owner, //~\n");
    check(via_ir, VAULT, &new);
    if !via_ir {
        let edit = Edit::of(PIPELINES[0], VAULT, &new);
        assert!(edit.change.changed().count() >= 2, "both functions that use it");
    }
}

fn reordering_functions_changes_nothing(via_ir: bool) {
    let deposit = VAULT.find("    function deposit").unwrap();
    let fee = VAULT.find("    function fee").unwrap();
    let pay = VAULT.find("    function pay").unwrap();
    let (head, tail) = (&VAULT[..deposit], &VAULT[pay..]);
    let new = format!("{head}{}{}{tail}", &VAULT[fee..pay], &VAULT[deposit..fee]);
    if !via_ir {
        check_same_in(&PIPELINES[..2], VAULT, &new);
    }
    check(via_ir, VAULT, &new);
}

fn renaming_a_local_changes_nothing(via_ir: bool) {
    let new = VAULT.replace("part", "share").replace("uint256 amount) external", "uint256 much) external");
    let new = new.replace("total - amount", "total - much").replace("balances[to] = amount", "balances[to] = much");
    let new = new.replace("emit Paid(to, amount)", "emit Paid(to, much)");
    check_same_in(pipelines(via_ir), VAULT, &new);
}

fn an_added_function_changes_no_other(via_ir: bool) {
    let new = vault(
        "    function pay(",
        "    function extra(uint256 x) external { //~?\n        total = x * 77; //~\n    }\n\n    function pay(",
    );
    for pipeline in pipelines(via_ir) {
        let edit = Edit::of(*pipeline, VAULT, &new);
        assert_eq!(edit.mistakes(*pipeline), Vec::<String>::new(), "{pipeline:?}");
        let (changed, all) = edit.share(edit.new.find("Vault"));
        assert!(changed * 6 <= all, "{pipeline:?}: {changed} of {all}");
    }
}

fn calling_another_function_is_a_change(via_ir: bool) {
    let old = "contract A {
    uint256 public total;
    function f(uint256 x) external { total = one(x); }
    function g(uint256 x) external { total = two(x); }
    function one(uint256 x) internal view returns (uint256) { return x + total * 3 + gasleft(); }
    function two(uint256 x) internal view returns (uint256) { return x + total * 5 + gasleft(); }
}";
    check_in(without_optimized_ir(via_ir), old, &old.replace("total = one(x); }", "total = two(x); } //~"));
}

fn reading_another_immutable_is_a_change(via_ir: bool) {
    let old = "contract A {
    uint256 immutable a;
    uint256 immutable b;
    constructor(uint256 x, uint256 y) { a = x; b = y; }
    function first() external view returns (uint256) {
        return a * 3;
    }
    function second() external view returns (uint256) {
        return b * 5;
    }
}";
    check_in(without_optimized_ir(via_ir), old, &old.replace("a * 3;", "b * 3; //~"));
    // Another reference to an immutable does not change the constructor.
    if !via_ir {
        check_in(&PIPELINES[..2], old, &old.replace("a * 3;", "a * 3 + a; //~"));
    }
}

const FACTORY: &str = "contract Child {
    uint256 public x;
    function set(uint256 to) external {
        x = to + 1000;
    }
}
contract Factory {
    Child[] public children;
    constructor() { children.push(new Child()); }
    function make() external { children.push(new Child()); }
}
";

fn editing_a_child_does_not_change_its_factory(via_ir: bool) {
    for pipeline in pipelines(via_ir) {
        let edit = Edit::of(*pipeline, FACTORY, &FACTORY.replace("to + 1000;", "to + 3000 * gasleft(); //~"));
        assert_eq!(edit.mistakes(*pipeline), Vec::<String>::new(), "{pipeline:?}");
        assert!(edit.change.is_unchanged(edit.new.find("Factory")), "{pipeline:?}");
        assert!(!edit.change.is_unchanged(edit.new.find("Child")), "{pipeline:?}");
    }
}

#[test]
fn contracts_are_matched_by_name_then_by_code() {
    let renamed = FACTORY.replace("Factory", "Works");
    let edit = Edit::of(PIPELINES[0], FACTORY, &renamed);
    let works = edit.new.find("Works");
    assert!(
        matches!(edit.change.origin(works), ContractLineage::Old { contract, .. } if contract == edit.old.find("Factory"))
    );
    assert!(edit.change.is_unchanged(works));
    assert_eq!(edit.change.gone(), []);

    let other = "contract Child {} contract Other { mapping(bytes32 => address) public names; function f(bytes32 n) \
                 external { require(names[n] == address(0)); names[n] = msg.sender; } }";
    let edit = Edit::of(PIPELINES[0], FACTORY, other);
    assert_eq!(edit.change.origin(edit.new.find("Other")), ContractLineage::New);
    assert_eq!(edit.change.gone(), [edit.old.find("Factory")]);
    let (changed, all) = edit.share(edit.new.find("Other"));
    assert_eq!(changed, all);
}

#[test]
fn a_moved_contract_is_unchanged() {
    let child = format!("{PRAGMA}\n{}", &FACTORY[..FACTORY.find("contract Factory").unwrap()]);
    let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n{}", PIPELINES[0].settings()));
    sandbox.write("src/A.sol", &child);
    let old = Built::new(sandbox.build());
    std::fs::remove_file(sandbox.root().join("src/A.sol")).unwrap();
    sandbox.write("src/deep/B.sol", &format!("\n{child}"));
    let edit = Edit::between(old, Built::new(sandbox.build()));
    assert!(edit.change.is_unchanged(edit.new.find("Child")));
}

fn an_edited_library_changes_every_user(via_ir: bool) {
    let base = "pragma solidity ^0.8.20;
library Half {
    function take(uint256 x) internal pure returns (uint256) {
        return x / 2;
    }
}
contract Base {
    uint256 public kept;
    function keep(uint256 x) public {
        kept = Half.take(x);
    }
}
";
    let user = |name: &str| {
        format!(
            "{PRAGMA} import \"./Base.sol\"; contract {name} is Base {{ function only{name}() external {{ kept = 1; }} }}"
        )
    };
    for pipeline in pipelines(via_ir) {
        let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n{}", pipeline.settings()));
        sandbox.write("src/Base.sol", base);
        sandbox.write("src/One.sol", &user("One"));
        sandbox.write("src/Two.sol", &user("Two"));
        let old = Built::new(sandbox.build());
        sandbox.write("src/Base.sol", &base.replace("x / 2;", "x / 4; //~"));
        let edit = Edit::between(old, Built::new(sandbox.build()));
        // Where the optimizer inlines the function, the source map shows only its callers.
        if *pipeline != PIPELINES[3] {
            assert_eq!(edit.mistakes(*pipeline), Vec::<String>::new(), "{pipeline:?}");
        }
        for name in ["Base", "One", "Two"] {
            let (changed, all) = edit.share(edit.new.find(name));
            assert!(changed > 0 && changed * 5 <= all, "{pipeline:?} {name}: {changed} of {all}");
        }
    }
}

fn edits_are_located_by_text_when_settings_change(via_ir: bool) {
    let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n{}", PIPELINES[0].settings()));
    sandbox.write("src/A.sol", &format!("{PRAGMA}{VAULT}"));
    let old = Built::new(sandbox.build());
    let contract = old.find("Vault");
    for pipeline in pipelines(via_ir).iter().filter(|it| **it != PIPELINES[0]) {
        sandbox.write("foundry.toml", &pipeline.settings());
        sandbox.write("src/A.sol", &format!("{PRAGMA} // a comment\n{VAULT}"));
        let edit = Edit::between(old.clone(), Built::new(sandbox.build()));
        assert_eq!(edit.change.origin(contract), ContractLineage::Recompiled { contract });
        assert!(edit.change.is_unchanged(contract), "{pipeline:?}");

        sandbox.write("src/A.sol", &format!("{PRAGMA}{}", vault("part * 2;", "part * 3;")));
        let edit = Edit::between(old.clone(), Built::new(sandbox.build()));
        let functions: BTreeSet<_> = edit
            .change
            .changed()
            .flat_map(|(id, block)| edit.new.lines(edit.new.programs.get(id), block))
            .map(|(file, line)| edit.new.function_of(&file, line))
            .collect();
        let fee = VAULT[..VAULT.find("function fee").unwrap()].lines().count() as u32;
        assert!(functions.contains(&fee), "{pipeline:?}: {functions:?}, not {fee}");
        assert!(pipeline.via_ir || functions.len() == 1, "{pipeline:?}: {functions:?}");
    }
}

#[test]
#[ignore = "a sweep over releases of solc"]
fn edits_are_located_with_solc_0_4_and_0_7() {
    check_releases(["0.4.26", "0.7.6"]);
}

#[test]
#[ignore = "a sweep over releases of solc"]
fn edits_are_located_with_solc_0_5_and_0_6() {
    check_releases(["0.5.17", "0.6.12"]);
}

fn check_releases(releases: [&str; 2]) {
    for solc in releases {
        let old = format!(
            "pragma solidity {solc};
contract Piggy {{
    uint256 public saved;
    address owner;
    event Saved(uint256 coins);
    constructor() public {{
        owner = msg.sender;
    }}
    modifier onlyOwner() {{
        require(msg.sender == owner);
        _;
    }}
    function save(uint256 coins) external onlyOwner {{
        require(coins <= 1000, \"many\");
        saved += coins;
        emit Saved(coins);
    }}
    function missing() external view returns (uint256) {{
        return 5000 - saved;
    }}
}}
"
        );
        let legacy = &PIPELINES[..2];
        check_same_in(legacy, &old, &format!("// moved\n{old}"));
        check_in(legacy, &old, &old.replace("1000,", "1001, //~\n"));
        check_in(legacy, &old, &old.replace("saved += coins;", "saved += coins * 3; //~"));
        check_in(legacy, &old, &old.replace("5000 - saved;", "5000 + saved; //~"));
        check_in(legacy, &old, &old.replace("owner = msg.sender;", "owner = tx.origin; //~"));
    }
}

crate::test_both_pipelines!(
    lines_and_comments_at_the_top_change_nothing,
    an_edited_constant_changes_its_line,
    an_edited_operator_changes_its_line,
    an_inserted_statement_changes_its_line,
    a_deleted_statement_changes_only_adjacent_lines,
    an_edited_modifier_changes_each_use,
    reordering_functions_changes_nothing,
    renaming_a_local_changes_nothing,
    an_added_function_changes_no_other,
    calling_another_function_is_a_change,
    reading_another_immutable_is_a_change,
    editing_a_child_does_not_change_its_factory,
    an_edited_library_changes_every_user,
    edits_are_located_by_text_when_settings_change,
);
