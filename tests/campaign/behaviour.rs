//! The behaviour diff between two builds.

use crate::support::{
    campaign::start,
    forge::forge_test,
    sandbox::Sandbox,
    search::{assert_rate, search_until},
    sequences,
};
use bellwether_diff::{Diff, DiffReport, DiffSearch, Version};
use bellwether_fuzzer::{Event, Options};
use bellwether_source::compile::Compiler;
use bellwether_testgen::{Verified, VerifyError};
use bellwether_world::input::Generator;
use std::sync::Arc;

const BANK: &str = "pragma solidity ^0.8.20;
contract Bank {
    uint constant LIMIT = 1_000_003;
    address owner = msg.sender;
    uint fee; uint cap;
    mapping(address => uint) deposits;
    event Capped(uint cap);
    error TooMuch();
    modifier onlyOwner() { require(msg.sender == owner, 'not owner'); _; }
    function setFee(uint to) external onlyOwner { fee = to; }
    function setCap(uint to) external {
        if (to / 3 + 7 > LIMIT) revert TooMuch();
        cap = to;
        emit Capped(to);
    }
    function quote(uint8 amount) external pure returns (uint) { return uint(amount) * 2; }
    function deposit() external payable { deposits[msg.sender] += msg.value; }
    function withdraw(uint amount) external {
        deposits[msg.sender] -= amount;
        payable(msg.sender).transfer(amount / 2);
    }
}";

fn edited(source: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(source.to_owned(), |text, (old, new)| {
        assert!(text.contains(old), "{old}");
        text.replace(old, new)
    })
}

/// Compares `src/A.sol` with an edited version, beside these other files.
fn diff_in(others: &str, source: &str, edits: &[(&str, &str)]) -> (Sandbox, DiffReport) {
    diff_for(8_000, others, source, edits)
}

fn diff_for(executions: u64, others: &str, source: &str, edits: &[(&str, &str)]) -> (Sandbox, DiffReport) {
    diff_with_seed(1, executions, others, source, edits)
}

fn diff_with_seed(
    seed: u64,
    executions: u64,
    others: &str,
    source: &str,
    edits: &[(&str, &str)],
) -> (Sandbox, DiffReport) {
    let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n{others}"));
    let [before, after] = [source, &edited(source, edits)].map(|text| {
        sandbox.write("src/A.sol", text);
        sandbox.build()
    });
    assert!(!before.has_errors() && !after.has_errors(), "{:?}", after.diagnostics);
    let options = Options { workers: 1, seed, executions: Some(executions), ..Options::default() };
    let (campaign, events) = start(options);
    campaign.set_paused(true);
    campaign.only_compare();
    campaign.rebase(&after, &sandbox.project().config, 1);
    campaign.compare(before, &after, || ());
    campaign.set_paused(false);
    while !matches!(events.recv(), Event::Quiet { .. }) {}
    (sandbox, campaign.diff_report())
}

fn diff(edits: &[(&str, &str)]) -> DiffReport {
    diff_in("", BANK, edits).1
}

fn kinds(report: &DiffReport) -> Vec<String> {
    report.changes.iter().map(|it| format!("{} {} {}", it.level.name(), it.function, it.kind.name())).collect()
}

const MUTANTS: [(&str, &str, &str); 9] = [
    ("external onlyOwner", "external", "warning setFee access-opened"),
    ("amount / 2", "amount * 2", "warning withdraw asset-gain"),
    ("amount / 2", "amount / 3", "hint withdraw assets"),
    ("> LIMIT", ">= LIMIT", "hint setCap now-reverts"),
    ("1_000_003", "1_000_004", "hint setCap now-succeeds"),
    ("* 2", "* 3", "hint quote return-data"),
    ("cap = to;", "", "hint setCap storage"),
    ("emit Capped(to);", "", "hint setCap events"),
    ("'not owner'", "'no'", "hint setFee revert-reason"),
];

#[test]
fn each_observable_is_compared() {
    for (old, new, expected) in MUTANTS {
        let search = |executions| kinds(&diff_for(executions, "", BANK, &[(old, new)]).1);
        let found = search_until(search, |kinds| kinds.first().is_some_and(|kind| kind == expected));
        assert_eq!(found.first().map(String::as_str), Some(expected), "{old} → {new}");
    }
}

#[test]
fn a_removed_condition_is_solved_on_the_baseline() {
    let guarded = edited(BANK, &[("cap = to;", "require(to * 5 + 1 != 777_776, 'odd'); cap = to;")]);
    let (_, report) = diff_in("", &guarded, &[("require(to * 5 + 1 != 777_776, 'odd');", "")]);
    assert_eq!(report.changes[0].story.calls(", "), "setCap(155555)");
    assert_eq!(report.edits[0].summary, "behaviour changed: `setCap` now succeeds where it reverted with `\"odd\"`");
}

#[test]
fn without_a_fuzzer_the_diff_gets_a_call_past_its_guards() {
    let source = "pragma solidity ^0.8.20; contract A { mapping(address => bool) isListed; uint paid;
        function list(address account) external { isListed[account] = true; }
        function pay(address account) external { paid += 1; require(isListed[account]); } }";
    let mut sandbox = Sandbox::new("//- foundry.toml\n");
    let [before, after] = [source, &edited(source, &[("+= 1", "+= 2")])].map(|text| {
        sandbox.write("src/A.sol", text);
        sandbox.build()
    });
    let harness = Arc::new(sequences::harness(&after, "A"));
    let diff = Arc::new(Diff::new((before, None), after, harness.programs.clone(), Box::new(|| ())));
    let generator = Generator::new(harness.calls.clone(), harness.senders(), harness.senders());
    let seeds = vec![sequences::parse(&harness, "pay(bob)")];
    let mut search = DiffSearch::new(diff, harness.clone(), generator, 1, seeds);
    search.run(&|| false);
    let calls = search.found[0].transactions.iter().map(|call| harness.calls.function(call.call).name.as_str());
    assert!(Vec::from_iter(calls).ends_with(&["list", "pay"]));
}

#[test]
fn a_change_in_the_planned_setup_leads_one_in_a_varied_setup() {
    let source = "pragma solidity ^0.8.20; contract Quoter { bool isOpen; constructor(bool to) { isOpen = to; }
        function quote(uint8 n) external view returns (uint) { require(isOpen); return uint(n) * 2; } }";
    let (_, report) = diff_in("", source, &[("require(isOpen", "require(isOpen || n > 9"), ("* 2", "* 3")]);
    assert_eq!(kinds(&report), ["hint quote return-data", "hint quote now-succeeds"]);
}

#[test]
fn an_event_that_differs_only_in_its_emitter_names_that() {
    let source = "pragma solidity ^0.8.20; contract Bell { event Rung(); function ring() external { emit Rung(); } }
        contract Tower { Bell low = new Bell(); Bell high = new Bell(); function ring() external { low.ring(); } }";
    let (_, report) = diff_in("", source, &[("low.ring()", "high.ring()")]);
    let (before, after) = (&report.changes[0].before[0], &report.changes[0].after[0]);
    assert!(before != after && [before, after].iter().all(|it| it.starts_with("emits Rung() in ")), "{before} {after}");
}

#[test]
fn refactorings_show_no_difference() {
    for edits in [
        &[("cap = to", "most = to"), ("uint cap;", "uint most;")][..],
        &[("uint fee; uint cap;", "uint cap; uint fee;")],
        &[("uint fee;", "uint unused; uint fee;")],
        &[("{ fee = to; }", "{ set(to); }\nfunction set(uint to) private { fee = to; }")],
        &[("deposits[msg.sender] -= amount;", "uint has = deposits[msg.sender]; deposits[msg.sender] = has - amount;")],
    ] {
        let report = diff(edits);
        assert_eq!(kinds(&report), [""; 0], "{edits:?}");
        assert!(!report.edits.is_empty() && report.edits.iter().all(|it| it.summary.starts_with("no difference in")));
    }
    assert!(diff(&[("cap = to;", "cap  =  to; // A comment.")]).edits.is_empty());
}

#[test]
fn storage_is_compared_by_name_when_it_moves() {
    let report = diff(&[("uint fee;", "uint unused; uint fee;"), ("cap = to;", "cap = to + 1;")]);
    assert_eq!(kinds(&report), ["hint setCap storage"]);
    assert_eq!(report.not_compared, ["Bank: only one version declares unused"]);
}

#[test]
fn gas_code_hashes_and_created_addresses_are_no_difference() {
    let source = "pragma solidity ^0.8.20;
        contract Child { uint n; function add() external { n += 1; } }
        contract A {
            uint constant ONE = 1; uint n;
            function make() external returns (Child) { return new Child{salt: 0}(); }
            function hash() external view returns (uint) { return uint(address(this).codehash) / 2; }
            function cost() external returns (uint) { uint start = gasleft(); n += 1; return start - gasleft(); }
        }";
    let (_, report) = diff_in("", source, &[("n += 1", "n = n + 2 - 1"), ("ONE", "UNIT")]);
    assert_eq!(kinds(&report), [""; 0]);
    assert!(report.edits.iter().all(|edit| edit.sequences > 0));
    assert!(report.edits.iter().any(|edit| !edit.is_conclusive && edit.summary.contains("gasleft()")));
}

#[test]
fn a_difference_of_one_wei_is_not_rounded_away() {
    let source = "contract A { uint n;\nfunction set() external { n = 7**40 + 1; }\nfunction get() external pure returns (uint) { return 7**40 + 1; } }";
    let (_, report) = diff_in("", source, &[("+ 1", "+ 2")]);
    assert_eq!(kinds(&report), ["hint get return-data", "hint set storage"]);
    assert!(report.changes.iter().all(|it| it.after[0].contains(&(7_u128.pow(40) + 2).to_string())));
}

#[test]
fn a_test_that_flips_names_the_production_call() {
    let source = "pragma solidity ^0.8.20;
        contract Quote { function of_(uint8 amount) external view returns (uint) {
            return msg.sender == address(0) ? uint(amount) * 2 : 0; } }";
    let test = "//- test/A.t.sol\npragma solidity ^0.8.20; import '../src/A.sol';
        interface Vm { function prank(address) external; }
        contract QuoteTest { Quote quote = new Quote(); function test_a() public {
            Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).prank(address(0)); require(quote.of_(4) == 8); } }";
    let (_, report) = diff_in(test, source, &[("* 2", "* 3")]);
    let change = &report.changes[0];
    assert!(change.message.ends_with("of_(4) returns 12`"), "{}", change.message);
    assert!(change.before.last().unwrap().ends_with("of_(4) returns 8"), "{:?}", change.before);
}

#[test]
fn the_first_change_is_the_one_with_ordinary_numbers() {
    let source = "pragma solidity ^0.8.20; contract Quote { function of_(uint a) external pure returns (uint) { return a * 2; } }";
    let (_, report) = diff_in("", source, &[("* 2", "* 3")]);
    assert_eq!(kinds(&report), ["hint of_ return-data", "hint of_ now-reverts"]);
}

#[test]
fn a_loop_that_no_longer_ends_is_a_change() {
    let source =
        "contract A { uint[9999] a; function fill() external { uint n; for (uint i; n < 2; i++) { a[i] = 1; n++; } } }";
    assert_eq!(kinds(&diff_for(1_000, "", source, &[("n++;", "")]).1), ["hint fill now-reverts"]);
}

#[test]
fn a_linked_library_is_replaced() {
    let user = "//- src/User.sol\nimport './A.sol';\ncontract User { function get() external pure returns (uint) { return A.one(); } }";
    let (_, report) =
        diff_in(user, "library A { function one() external pure returns (uint) { return 1; } }", &[("1", "2")]);
    assert_eq!(report.changes[0].message, "`get` now returns `2` where it returned `1`");
}

#[test]
fn uncompared_code_is_listed() {
    let report = diff(&[("quote(uint8", "quote(uint16")]);
    assert_eq!(kinds(&report), [""; 0]);
    assert_eq!(report.not_compared, ["Bank.quote(uint16) is not in the base", "Bank.quote(uint8) was removed"]);

    let (_, report) =
        diff_in("", "contract A { uint public n; constructor(uint8 a) { n = a; } }", &[("uint8", "uint16")]);
    assert_eq!(report.edits[0].summary, "not compared: the constructor of A has other parameters in the base");

    let report = diff(&[("cap = to;", "cap = to; if (keccak256(abi.encode(to)) == 0) {\nfee = 1; }")]);
    assert!(report.edits[0].summary.ends_with(": changed line 14 not reached"), "{}", report.edits[0].summary);
}

#[test]
fn an_ignore_lowers_a_warning() {
    let ignored = "// bellwether-ignore behaviour: open now\nfunction setFee(uint to) external";
    let report = diff(&[("function setFee(uint to) external onlyOwner", ignored)]);
    assert_eq!(kinds(&report), ["hint setFee access-opened"]);
}

#[test]
fn a_pinned_test_is_run_before_it_is_written() {
    let (sandbox, report) = diff_in("", BANK, &[("* 2", "* 3")]);
    let (project, change) = (sandbox.project(), &report.changes[0]);
    let mut compiler = Compiler::new(&sandbox.cache(), &project.root, false);
    let mut verify = |pinned, expected| {
        change.verify(expected, &change.pin(pinned, &project, None).unwrap(), &project, None, &mut compiler)
    };
    assert_eq!(verify(Version::Before, Version::Before), Ok(Verified::Red));
    assert_eq!(verify(Version::After, Version::After), Ok(Verified::Green));
    std::assert_matches!(verify(Version::After, Version::Before), Err(VerifyError::NotPinned(_)));
    std::assert_matches!(verify(Version::Before, Version::After), Err(VerifyError::NotPinned(_)));
}

#[test]
fn under_forge_a_pinned_behaviour_passes_on_its_version_only() {
    let edits = [0, 2, 5, 7].map(|at| (MUTANTS[at].0, MUTANTS[at].1));
    let edits = [&edits[..], &[("+= msg.value", "+= msg.value + 1")]].concat();
    let functions = ["setFee", "withdraw", "quote", "setCap", "deposit"];
    let has_all =
        |report: &DiffReport| functions.iter().all(|name| report.changes.iter().any(|it| it.function == *name));
    // Some seeds miss the change of `withdraw`.
    let search = |seed| Some(diff_with_seed(seed, 8_000, "", BANK, &edits)).filter(|(_, report)| has_all(report));
    let (sandbox, report) = assert_rate(5, 8, search).remove(0);
    let mut text = String::new();
    for function in functions {
        let change = report.changes.iter().find(|change| change.function == function).unwrap();
        for version in [Version::Before, Version::After] {
            text = change.pin(version, &sandbox.project(), Some(&text)).unwrap().change.apply(&text);
        }
    }
    sandbox.write("test/Bank.bellwether.t.sol", &text);
    for (source, passing) in [(BANK, "_old_"), (&edited(BANK, &edits), "_new_")] {
        sandbox.write("src/A.sol", source);
        let forge = forge_test(&sandbox.root(), &[&report.changes[0].harness.compiled().solc.to_string()[..6]], &[]);
        assert_eq!((forge.passed.len(), forge.failed.len()), (5, 5), "{}\n{text}", forge.output);
        assert!(forge.passed.iter().all(|name| name.contains(passing)), "{:?}", forge.passed);
    }
}
