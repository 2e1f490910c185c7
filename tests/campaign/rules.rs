//! The rules that are learned on one build, and checked on an edit of it.

use crate::support::{forge::forge_test, running::Running, sandbox::Sandbox};
use bellwether_campaign::Campaign;
use bellwether_diff::{Change, ChangeKind, Version};
use bellwether_fuzzer::{Event, Options};
use bellwether_rules::{RuleSet, learn};
use bellwether_source::{
    compile::{Build, ContractId},
    project::Level,
};
use std::sync::{Arc, LazyLock};

const STAKING: &str = "pragma solidity ^0.8.20;
contract Staking {
    address admin = msg.sender;
    bool paused;
    uint rate;
    uint deadline = block.timestamp + 90 days;
    uint totalStaked;
    uint deposited;
    mapping(address => uint) staked;
    mapping(address => uint) since;
    function setRate(uint to) external { require(msg.sender == admin); rate = to; }
    function setPaused(bool to) external { require(msg.sender == admin); paused = to; }
    function stake() external payable {
        require(msg.value > 0 && block.timestamp < deadline);
        staked[msg.sender] += msg.value; totalStaked += msg.value;
        deposited += msg.value; since[msg.sender] = block.timestamp;
    }
    function reduce(uint amount) external {
        require(!paused && amount < staked[msg.sender]);
        staked[msg.sender] -= amount; totalStaked -= amount;
        payable(msg.sender).transfer(amount);
    }
    function exit() external {
        require(!paused);
        uint amount = staked[msg.sender];
        totalStaked -= amount; delete staked[msg.sender]; delete since[msg.sender];
        payable(msg.sender).transfer(amount);
    }
    // New functions.
}";
const NEW: &str = "// New functions.";

static BASE: LazyLock<Base> = LazyLock::new(|| Base::of(STAKING));

#[derive(Clone)]
struct Base {
    source: String,
    contract: ContractId,
    rules: RuleSet,
    texts: Vec<String>,
    /// The seed with which edits are checked.
    seed: u64,
}

impl Base {
    fn of(source: &str) -> Self {
        let running = Running::until_plateau(4_000, 1, &mut Sandbox::single(source));
        let survey = running.campaign.survey().contracts.remove(0);
        let (build, contract) = (&survey.harness.build, survey.harness.contract);
        let rules = learn(&survey.explored(), 1, &|| true).unwrap();
        Self { source: source.to_owned(), contract, texts: rules.texts(build, contract), rules, seed: 1 }
    }

    /// A base whose `exit` breaks the rule about the sum, with the rules of [`BASE`].
    fn with_unnoticed_bug() -> Self {
        let source = STAKING.replace("totalStaked -= amount; delete", "delete");
        Self { source, contract: BASE.contract, rules: BASE.rules.clone(), texts: Vec::new(), seed: 1 }
    }

    fn edited(&self, edits: &[(&str, &str)]) -> (Sandbox, [Arc<Build>; 2]) {
        let mut sandbox = Sandbox::new("//- foundry.toml\n");
        let edited = edits.iter().fold(self.source.clone(), |text, (old, new)| {
            assert!(text.contains(old), "{old}");
            text.replace(old, new)
        });
        let builds = [&self.source, &edited].map(|text| {
            sandbox.write("src/A.sol", text);
            sandbox.build()
        });
        assert!(!builds[1].has_errors(), "{:?}", builds[1].diagnostics);
        (sandbox, builds)
    }

    fn checked(&self, edits: &[(&str, &str)]) -> (Sandbox, Campaign) {
        let (sandbox, [before, after]) = self.edited(edits);
        let options = Options { workers: 1, seed: self.seed, executions: Some(12_000), ..Options::default() };
        let Running { campaign, events } = Running::start_with(options);
        campaign.set_paused(true);
        campaign.rebase(&after, &sandbox.project().config, 1);
        campaign.compare(before.clone(), &after, || ());
        campaign.check_rules(&before, "HEAD", self.contract, &self.rules);
        campaign.set_paused(false);
        while !matches!(events.recv(), Event::Quiet { .. }) {}
        (sandbox, campaign)
    }

    fn breaches(&self, edits: &[(&str, &str)]) -> (Sandbox, Vec<Arc<Change>>) {
        let (sandbox, campaign) = self.checked(edits);
        let changes = campaign.diff_report().changes.into_iter();
        (sandbox, changes.filter(|change| change.kind == ChangeKind::BrokenRule).collect())
    }

    fn messages(&self, edits: &[(&str, &str)]) -> Vec<String> {
        self.breaches(edits).1.iter().map(|change| change.message.clone()).collect()
    }
}

#[test]
fn each_form_is_learned_and_a_refuted_rule_is_not() {
    for rule in [
        "`sum(staked) == totalStaked`",
        "`address(this).balance >= totalStaked`",
        "the rule that only `admin` can change `rate`",
        "the rule that no call can pay out ether while `paused` is true",
        "the rule that `staked[…]` and `since[…]` are zero together",
        "the rule that `deposited` never falls",
        "the rule that no call can pay out ether unless `totalStaked` moves by the same amount",
        "`stake` keeps the rule that it cannot raise `totalStaked` without updating `deposited`",
    ] {
        assert!(BASE.texts.iter().any(|text| text == rule), "{rule}: {:#?}", BASE.texts);
    }
    assert!(!BASE.texts.iter().any(|text| text.contains("== deposited")), "{:#?}", BASE.texts);
}

#[test]
fn an_edit_names_the_rule_that_it_breaks() {
    for (old, new, expected) in [
        ("totalStaked -= amount; delete", "delete", "`exit` breaks `sum(staked) == totalStaked`, which held at HEAD"),
        ("delete since[msg.sender];", "", "`exit` breaks the rule that `staked[…]` and `since[…]` are zero together"),
        ("require(!paused);", "", "while `paused` is true"),
        ("deposited += msg.value;", "", "`deposited`"),
        (" && block.timestamp < deadline", "", "`deadline`"),
    ] {
        let messages = BASE.messages(&[(old, new)]);
        assert!(matches!(&messages[..], [only] if only.contains(expected)), "{expected}: {messages:?}");
    }
}

#[test]
fn of_two_values_that_move_together_only_the_wrong_one_is_reported() {
    let (_sandbox, changes) = BASE.breaches(&[("deposited += msg.value", "deposited += 2 * msg.value")]);
    assert_eq!(Vec::from_iter(changes.iter().map(|change| &change.name)), ["stake/same-amount-deposited"]);
    let messages = BASE.messages(&[("deposited += msg.value", "deposited = msg.value")]);
    assert!(messages.iter().any(|message| message.contains("`deposited` never falls")), "{messages:?}");
    assert!(!messages.iter().any(|message| message.contains("raise `deposited`")), "{messages:?}");
}

#[test]
fn a_function_keeps_its_updates_and_may_gain_effects() {
    let base = Base::of(
        "pragma solidity ^0.8.20; contract Ticker { uint price; uint rounds; uint tips;
            function tick(uint64 to) external { require(to > price); price = to; rounds++; }
            function tip(uint64 amount) external { tips += amount; } }",
    );
    assert_eq!(base.messages(&[("rounds++;", "")]), ["`tick` no longer updates `rounds`, as it did at HEAD"]);
    let free_tick = ("require(to > price);", "if (to <= price) { rounds++; return; }");
    assert_eq!(base.messages(&[free_tick]), [""; 0]);
}

#[test]
fn a_new_function_is_bound_by_the_rules() {
    for (function, expected) in [
        ("function top() external payable { staked[msg.sender] += msg.value; }", "`top` breaks `sum(staked) =="),
        ("function bump() external { rate++; }", "`bump` breaks the rule that only `admin` can"),
    ] {
        let messages = BASE.messages(&[(NEW, function)]);
        assert!(messages[0].starts_with(expected), "{expected}: {messages:?}");
    }
}

#[test]
fn each_broken_rule_of_a_function_is_one_change() {
    let edits =
        [("totalStaked -= amount; delete", "delete"), ("delete since[msg.sender];", ""), ("require(!paused);", "")];
    let names = Vec::from_iter(BASE.breaches(&edits).1.into_iter().map(|change| change.name.clone()));
    assert_eq!(names, ["exit/sum-staked-totalStaked", "exit/lock-paused", "exit/zero-together-since-staked"]);
}

#[test]
fn a_lock_that_a_new_function_names_is_only_a_hint() {
    let leave = "function leave() external { CHECK uint amount = staked[msg.sender];
        totalStaked -= amount; delete staked[msg.sender]; delete since[msg.sender]; payable(msg.sender).transfer(amount); }";
    for (check, level) in [("require(paused);", Level::Hint), ("", Level::Warning)] {
        let (_sandbox, changes) = BASE.breaches(&[(NEW, &leave.replace("CHECK", check))]);
        assert_eq!(Vec::from_iter(changes.iter().map(|it| (&*it.name, it.level))), [("leave/lock-paused", level)]);
    }
}

#[test]
fn only_the_edit_that_breaks_a_rule_is_marked() {
    let base = Base::of(
        &STAKING
            .replace("totalStaked -= amount; delete", "debit(amount); delete")
            .replace(NEW, "function debit(uint amount) internal {\ntotalStaked -= amount;\n}"),
    );
    let edits = [
        ("\ntotalStaked -= amount;", "\ntotalStaked -= amount / 2;"),
        ("require(!paused);", "require(!paused, 'paused');"),
    ];
    let (_sandbox, campaign) = base.checked(&edits);
    let marked = campaign.diff_report().edits.into_iter().filter(|edit| edit.changes.iter().any(|it| it.fails_check()));
    assert_eq!(Vec::from_iter(marked.map(|edit| edit.edit.name())), ["Staking.debit"]);
}

/// No function raises `index`, so no rewards ever flow.
static LOCKUPS: LazyLock<Base> = LazyLock::new(|| {
    Base::of(
        "pragma solidity ^0.8.20;
contract Lockups {
    uint index;
    mapping(address => uint) points;
    mapping(address => uint[2]) lockups;
    mapping(address => uint) seen;
    mapping(address => uint) earned;
    mapping(address => uint) debt;
    function settle(address user) internal { earned[user] += points[user] * (index - seen[user]); seen[user] = index; }
    function rebook(address user) internal { debt[user] = points[user] * index; }
    function lock(bool isLong) external payable {
        settle(msg.sender);
        lockups[msg.sender][isLong ? 1 : 0] += msg.value; points[msg.sender] += msg.value;
        rebook(msg.sender);
    }
    function unlock(bool isLong) external {
        uint amount = lockups[msg.sender][isLong ? 1 : 0];
        settle(msg.sender);
        delete lockups[msg.sender][isLong ? 1 : 0]; points[msg.sender] -= amount;
        rebook(msg.sender);
        payable(msg.sender).transfer(amount);
    }
    // New functions.
}",
    )
});
const HANDOVER: &str = "mapping(address => address) offers;
    function offer(address to) external { offers[msg.sender] = to; }
    function accept(address from) external {
        require(offers[from] == msg.sender && from != msg.sender);
        uint amount = lockups[from][0];
        settle(from); settle(msg.sender);
        delete offers[from]; delete lockups[from][0]; lockups[msg.sender][0] += amount;
        points[from] -= amount; points[msg.sender] += amount;
        rebook(from); rebook(msg.sender);
    }";

#[test]
#[ignore = "a long search"]
fn a_new_function_keeps_each_account_whole_and_its_updates_in_order() {
    for (old, new, expected) in [
        ("points[msg.sender] += amount", "points[from] += amount", "move by the same amount for each account"),
        ("settle(from); settle(msg.sender);", "settle(from);", "is updated before each change of `points[…]`"),
        ("rebook(from);", "", "`debt[…]` is updated after each change of `points[…]`"),
        ("offers[from] == msg.sender", "offers[from] != address(0)", "a stranger cannot"),
    ] {
        crate::support::search::assert_rate(3, 4, |seed| {
            let messages = Base { seed, ..LOCKUPS.clone() }.messages(&[(NEW, &HANDOVER.replace(old, new))]);
            // `settle` updates two variables, and each has a rule of its own.
            assert!(messages.iter().all(|it| it.contains(expected)), "{expected}: {messages:?}");
            messages.into_iter().next()
        });
    }
}

#[test]
#[ignore = "a long search"]
fn a_right_handover_and_an_open_gift_break_no_rule() {
    assert_eq!(LOCKUPS.messages(&[(NEW, HANDOVER)]), [""; 0]);
    let gift = HANDOVER
        .replace(
            "offer(address to) external { offers[msg.sender] = to;",
            "offer() external { offers[msg.sender] = address(1);",
        )
        .replace("offers[from] == msg.sender", "offers[from] != address(0)");
    assert_eq!(LOCKUPS.messages(&[(NEW, &gift)]), [""; 0]);
}

#[test]
fn the_order_of_unrelated_writes_is_no_rule() {
    let orders = Vec::from_iter(LOCKUPS.texts.iter().filter(|text| text.contains("each change of")));
    assert!(!orders.is_empty() && orders.iter().all(|text| !text.contains("`lockups")), "{orders:#?}");
}

#[test]
fn a_value_that_the_source_lowers_may_fall_even_if_no_call_has_lowered_it() {
    let base = Base::of(
        "pragma solidity ^0.8.20;
        library Book { struct Page { uint stored; } function put(Page storage page, uint to) internal { page.stored = to; } }
        contract A {
            using Book for Book.Page;
            uint local; uint returned; uint pointed; Book.Page page; uint rising;
            function minus(uint a, uint b) internal pure returns (uint) { return a - b; }
            function raise(uint64 by) external { local += by; returned += by; pointed += by; page.stored += by; }
            function step(uint64 from, uint64 to) external { uint next = rising + (to - from); rising = next; }
            function lower(bytes32 secret) external {
                require(keccak256(abi.encode(secret)) == 0);
                uint less = local - 1; local = uint128(less);
                returned = minus(returned, 1);
                function(uint, uint) pure returns (uint) operation = minus; pointed = operation(pointed, 1);
                page.put(page.stored - 1);
            }
        }",
    );
    let rules = Vec::from_iter(base.texts.iter().filter(|text| text.contains("never falls")));
    assert_eq!(rules, ["the rule that `rising` never falls"]);
}

#[test]
fn a_flag_that_only_shares_a_slot_with_the_checked_one_is_no_lock() {
    let base = Base::of(
        "pragma solidity ^0.8.20;
        contract Tap {
            bool isOpen; bool isLabelled; uint poured;
            function set(bool to) external { isOpen = to; isLabelled = to; }
            modifier whenOpen() { require(isOpen); _; }
            function pour(uint64 amount) external whenOpen { poured += amount; }
        }",
    );
    let locks = Vec::from_iter(base.texts.iter().filter(|text| text.contains(" while ")));
    assert!(!locks.is_empty() && locks.iter().all(|text| text.contains("`isOpen`")), "{locks:#?}");
}

#[test]
fn an_amount_that_is_checked_beside_a_time_is_no_deadline() {
    let base = Base::of(
        "pragma solidity ^0.8.20;
        contract Tap {
            uint lastPour; uint limit = 2**200; uint poured;
            function lower(uint8 to) external { limit = uint(to) + 1; }
            function pour(uint16 amount) external {
                if (block.timestamp > lastPour) lastPour = block.timestamp;
                require(uint(amount) + 1000 < limit);
                poured += amount;
            }
        }",
    );
    let deadlines = Vec::from_iter(base.texts.iter().filter(|text| text.contains("from `limit` on")));
    assert!(!base.texts.is_empty() && deadlines.is_empty(), "{:#?}", base.texts);
}

#[test]
fn a_broken_rule_is_not_blamed_on_an_unrelated_declaration() {
    let top = "struct Note { uint id; } function top() external payable { staked[msg.sender] += msg.value; }";
    let (_sandbox, campaign) = BASE.checked(&[(NEW, top)]);
    let blamed = campaign.diff_report().edits.into_iter().filter(|edit| !edit.changes.is_empty());
    assert_eq!(Vec::from_iter(blamed.map(|edit| edit.edit.name())), ["Staking.top"]);
}

#[test]
fn an_edit_that_keeps_the_rules_breaks_none() {
    let rescue = "function rescue(address user) external {
        require(msg.sender == admin); uint amount = staked[user];
        totalStaked -= amount; delete staked[user]; delete since[user]; payable(user).transfer(amount); }";
    assert_eq!(BASE.messages(&[(NEW, rescue), ("msg.value > 0", "msg.value > 9")]), [""; 0]);
}

#[test]
fn rules_follow_a_renamed_or_moved_variable_and_leave_a_retyped_one() {
    let dropped_debit = ("totalStaked -= amount; delete", "delete");
    let renamed = BASE.messages(&[dropped_debit, ("totalStaked", "total")]);
    assert!(renamed[0].contains("`sum(staked) == total`"), "{renamed:?}");
    let moved = BASE.messages(&[dropped_debit, ("uint rate;", "uint spare; uint rate;")]);
    assert!(moved[0].contains("`sum(staked) == totalStaked`"), "{moved:?}");

    let (_sandbox, [_, retyped]) = BASE.edited(&[("uint rate;", "int rate;"), ("setRate(uint", "setRate(int")]);
    let kept = BASE.rules.texts(&retyped, BASE.contract);
    assert!(!kept.is_empty() && !kept.iter().any(|text| text.contains("`rate`")), "{kept:#?}");
}

#[test]
fn a_rule_that_the_same_calls_break_on_the_base_is_not_reported() {
    let buggy = Base::with_unnoticed_bug();
    assert_eq!(
        buggy.messages(&[("uint amount = staked[msg.sender];", "uint amount = staked[msg.sender] + 0;")]),
        [""; 0]
    );
}

#[test]
fn a_rule_that_the_base_refutes_does_not_hide_another() {
    let buggy = Base::with_unnoticed_bug();
    // The calls of `exit` refute the rule about the sum, before or after `reduce` is reported for it.
    let messages = buggy.messages(&[
        ("uint amount = staked[msg.sender];", "uint amount = staked[msg.sender] + 0;"),
        ("staked[msg.sender] -= amount;", "staked[msg.sender] -= amount / 2;"),
        ("!paused && amount", "amount"),
    ]);
    assert!(messages.iter().any(|message| message.contains("while `paused` is true")), "{messages:?}");
    assert!(!messages.iter().any(|message| message.contains("== totalStaked")), "{messages:?}");
}

#[test]
#[ignore = "a load test"]
fn hundreds_of_variables_with_equal_values_are_bounded() {
    let variables = String::from_iter((0..300).map(|at| format!("uint v{at}; ")));
    let writes = String::from_iter((0..300).map(|at| format!("v{at} += amount; ")));
    let base = Base::of(&format!(
        "pragma solidity ^0.8.20; contract Wide {{ {variables} mapping(address => uint) held;
            function add(uint64 amount) external {{ held[msg.sender] += amount; {writes} }} }}"
    ));
    assert!(base.texts.iter().any(|text| text == "`sum(held) == v299`"), "{} rules", base.texts.len());
}

#[test]
fn under_forge_the_test_for_a_rule_fails_on_the_edit_alone() {
    let edits = [("totalStaked -= amount; delete", "delete"), (NEW, "function bump() external { rate++; }")];
    let (sandbox, changes) = BASE.breaches(&edits);
    let mut text = String::new();
    for change in &changes {
        text = change.pin(Version::Before, &sandbox.project(), Some(&text)).unwrap().change.apply(&text);
    }
    sandbox.write("test/Staking.bellwether.t.sol", &text);
    let solc = &changes[0].harness.compiled().solc.to_string()[..6];
    let broken = forge_test(&sandbox.root(), &[solc], &[]);
    assert_eq!((broken.passed.len(), broken.failed.len()), (0, 2), "{}\n{text}", broken.output);

    let fixed = STAKING.replace(NEW, "function bump() external { require(msg.sender == admin); rate++; }");
    sandbox.write("src/A.sol", &fixed);
    let fixed = forge_test(&sandbox.root(), &[solc], &[]);
    assert_eq!((fixed.passed.len(), fixed.failed.len()), (2, 0), "{}\n{text}", fixed.output);
}

#[test]
fn no_rules_are_learned_for_a_subclass_that_a_test_deploys() {
    for folder in ["test", "src/test"] {
        let mut sandbox = Sandbox::new(&format!(
            "//- foundry.toml
            //- {folder}/Exposed.sol
            import 'src/A.sol';
            contract Exposed is Staking {{}}
            //- {folder}/A.t.sol
            import './Exposed.sol';
            contract StakingTest {{
                Exposed staking;
                function setUp() public {{ staking = new Exposed(); }}
                function test_nothing() public {{}}
            }}"
        ));
        let [before, after] = [STAKING, &STAKING.replace("rate = to;", "rate = to / 2;")].map(|source| {
            sandbox.write("src/A.sol", source);
            sandbox.build()
        });
        let Running { campaign, .. } = Running::start(1);
        campaign.set_paused(true);
        campaign.rebase(&after, &sandbox.project().config, 1);
        campaign.compare(before.clone(), &after, || ());
        let names = Vec::from_iter(campaign.edited_contracts().into_iter().map(|id| &before.contract(id).name));
        assert_eq!(names, ["Staking"], "{folder}");
    }
}

#[test]
fn a_failure_that_is_found_after_an_edit_may_be_on_the_baseline_too() {
    let mut sandbox = Sandbox::new("//- foundry.toml\n");
    let [before, after] = ["2", "1"].map(|step| {
        let source = format!(
            "pragma solidity ^0.8.20; contract A {{ uint count;
                function add() external {{ count += {step}; }}
                function wasBroken() external view {{ assert(count == 0); }}
                function isBrokenNow() external view {{ assert(count % 2 == 0); }} }}"
        );
        sandbox.write("src/A.sol", &source);
        sandbox.build()
    });
    let options = Options { workers: 1, seed: 1, executions: Some(2_000), ..Options::default() };
    let Running { campaign, events } = Running::start_with(options);
    campaign.set_paused(true);
    campaign.rebase(&after, &sandbox.project().config, 1);
    campaign.compare(before, &after, || ());
    campaign.set_paused(false);
    while !matches!(events.recv(), Event::Quiet { .. }) {}
    let mut verdicts =
        Vec::from_iter(campaign.findings().iter().map(|it| (it.lines.line, campaign.reverts_on_baseline(it))));
    verdicts.sort();
    assert_eq!(verdicts, [(3, Some(true)), (4, Some(false))]);
}

#[test]
fn ether_that_comes_in_without_a_debt_does_not_lose_the_solvency_rule() {
    let base = Base::of(&STAKING.replace("reduce(uint amount) external", "reduce(uint amount) external payable"));
    assert!(base.texts.iter().any(|text| text == "`address(this).balance >= totalStaked`"), "{:#?}", base.texts);
}

#[test]
fn an_update_by_zero_is_still_an_update() {
    let base = Base::of(
        "pragma solidity ^0.8.20; contract Meter { uint orders; uint fees;
            function order(uint64 size) external { orders++; fees += uint(size) + 1; } }",
    );
    assert_eq!(base.messages(&[("uint(size) + 1", "size")]), [""; 0]);
    assert_eq!(
        base.messages(&[("fees += uint(size) + 1;", "")]),
        ["`order` no longer updates `fees`, as it did at HEAD"]
    );
}

#[test]
fn a_fix_that_restores_solvency_may_break_a_sum() {
    let base = Base::of(
        "pragma solidity ^0.8.20; contract Escrow { uint received; mapping(address => uint) refunds;
            function pay() external payable { received += msg.value; refunds[msg.sender] += msg.value; }
            function refund() external { uint amount = refunds[msg.sender]; payable(msg.sender).transfer(amount); } }",
    );
    assert!(base.texts.iter().any(|text| text == "`sum(refunds) == received`"), "{:#?}", base.texts);
    assert_eq!(base.messages(&[("payable(msg.sender)", "delete refunds[msg.sender]; payable(msg.sender)")]), [""; 0]);
}

#[test]
fn an_unedited_function_has_lost_no_update() {
    let base = Base::of(
        "pragma solidity ^0.8.20; contract Desk { uint orders; uint last;
            function order(uint64 size) external { orders++; if (last < type(uint128).max) last += uint(size) + 1; }
            /* New functions. */ }",
    );
    let edit = ("/* New functions. */", "function freeze() external { last = type(uint128).max; }");
    assert_eq!(base.messages(&[edit]), [""; 0]);
    assert_eq!(
        base.messages(&[("last += uint(size) + 1;", "{}")]),
        ["`order` no longer updates `last`, as it did at HEAD"]
    );
}
