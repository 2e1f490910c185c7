//! How a campaign divides its work: after an edit, among its workers, and between the search and experiments.

use crate::support::{
    campaign::start,
    poll::poll_until,
    report::{report, tests},
    running::{Running, until_quiet},
    sandbox::Sandbox,
};
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{ContractSurvey, Event, Options, shrunk};
use bellwether_source::project::Config;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, mpsc},
};

const HEAD: &str = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n";

const JAR: &str = "contract Jar {
    uint256 public level;
    function fill(uint8 by) external { level += by; }
    function check() external view { assert(level * level != 2); }
}";

const OTHERS: &str = "contract Left { uint256 n; function f(uint256 x) external { if (x > n) n = x; } }
contract Right { uint256 n; function f(uint256 x) external { if (x < n) n = x; else n += 1; } }";

/// A project in which `Jar` was fuzzed for one transaction, and its assertion then edited. Fuzzing is paused.
fn after_an_edit(options: Options) -> (Running, Sandbox) {
    let mut sandbox = Sandbox::new(&format!("//- Jar.sol\n{HEAD}{JAR}\n//- Others.sol\n{HEAD}{OTHERS}"));
    let running = Running::start_with(options);
    running.campaign.set_paused(true);
    running.rebase(&mut sandbox, 1);
    sandbox.write("Jar.sol", &format!("{HEAD}{}", JAR.replace("!= 2", "!= 3")));
    running.rebase(&mut sandbox, 2);
    (running, sandbox)
}

fn jar(campaign: &Campaign) -> ContractSurvey {
    campaign.survey().contracts.into_iter().find(|contract| contract.harness.compiled().name == "Jar").unwrap()
}

/// For each function of `Jar`, whether it is being searched.
fn searching(campaign: &Campaign) -> Vec<bool> {
    let jar = jar(campaign);
    jar.functions.iter().map(|function| jar.is_searching(function.definition)).collect()
}

#[test]
fn the_edited_contract_gets_most_of_the_work_and_has_no_verdict_yet() {
    let (running, _sandbox) = after_an_edit(Options { workers: 1, executions: Some(16_000), ..Options::default() });
    running.campaign.set_paused(false);
    running.wait_until_idle(2);
    let shares = BTreeMap::from_iter(running.campaign.usage().shares());
    assert!(shares["edit"] >= 75 && shares["other"] >= 1, "{shares:?}");
    for other in ["Left", "Right"] {
        assert!(running.progress(other).executions > 0, "{other} starves");
    }
    assert_eq!(searching(&running.campaign), [false, true]);
}

#[test]
fn an_edited_assertion_is_counted_once_it_has_had_its_share() {
    let (running, _sandbox) = after_an_edit(Options { quiet_after: 3_000, ..until_quiet(1) });
    running.campaign.set_paused(false);
    running.wait_until_idle(2);
    assert_eq!((searching(&running.campaign), running.campaign.is_searching_edit()), (vec![false, false], false));
    let jar = jar(&running.campaign);
    let [assertion] = &jar.assertions()[..] else { panic!("one assertion") };
    assert!((50..jar.executions).contains(&assertion.checks), "{assertion:?} of {}", jar.executions);
}

#[test]
fn an_edited_condition_makes_its_line_and_its_failure_the_only_targets() {
    let (running, _sandbox) = after_an_edit(until_quiet(1));
    let reports = running.campaign.reaching_edits();
    let targets = reports.iter().flat_map(|report| &report.targets).map(|(target, _)| (target.line, target.fails));
    assert_eq!(Vec::from_iter(targets), [(6, false), (6, true)]);
}

#[test]
fn a_world_that_is_compiled_after_the_save_searches_the_edit() {
    let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n//- src/Jar.sol\n{HEAD}{JAR}"));
    let running = Running::until_plateau(1_000, 1, &mut sandbox);
    sandbox.write("src/Jar.sol", &format!("{HEAD}{}", JAR.replace("!= 2", "!= 3")));
    running.rebase(&mut sandbox, 2);
    running.wait_until_idle(2);
    assert_eq!(searching(&running.campaign), [false, false]);

    running.campaign.set_paused(true);
    let test = "import '../src/Jar.sol';
        contract JarTest { Jar jar; function setUp() public { jar = new Jar(); } function test_fill() public { jar.fill(1); } }";
    sandbox.write("test/Jar.t.sol", &format!("{HEAD}{test}"));
    running.rebase(&mut sandbox, 3);
    assert_eq!(searching(&running.campaign), [false, true]);
}

#[test]
fn a_second_worker_joins_the_only_contract_that_is_left() {
    let mut sandbox = Sandbox::new(&format!(
        "//- foundry.toml\n//- test/Done.t.sol\n{HEAD}contract DoneTest {{ function test_done() public {{}} }}\n\
         //- src/Steps.sol\n{HEAD}contract Steps {{ uint256 n; function up() external {{ assert(++n > 0); }} }}"
    ));
    // The worker that finds the failure is held in the listener, so only another one can go on.
    let ((found, is_held), (release, released)) = (mpsc::channel(), mpsc::channel::<()>());
    let released = Mutex::new(released);
    let listener = move |event| {
        if matches!(event, Event::Found { .. }) && found.send(()).is_ok() {
            let _ = released.lock().unwrap().recv();
        }
    };
    let campaign = Campaign::start(Options { workers: 2, ..Options::default() }, Arc::new(listener)).unwrap();
    campaign.rebase(&sandbox.build(), &Config::default(), 1);
    let executions = || campaign.progress().iter().map(|progress| progress.executions).sum::<u64>();
    poll_until("the end of the unit test", || executions() > 5_000);
    // No sequence of the first build is this long, so the failure comes after the slice at whose end the second worker joins.
    sandbox.write(
        "src/Steps.sol",
        &format!("{HEAD}contract Steps {{ uint256 n; function up() external {{ assert(++n < 300); }} }}"),
    );
    campaign.rebase(&sandbox.build(), &Config::default(), 2);
    is_held.recv().unwrap();
    let before = executions();
    poll_until("the second worker", || executions() > before + 1_000);
    drop(release);
    campaign.stop();
}

#[test]
fn one_bug_of_many_worlds_is_replayed_once_before_the_workers_go_on() {
    let latch = "contract Latch { function open() external pure { assert(false); } function ping() external pure {} }";
    let user = |name: &str| {
        format!(
            "contract {name} {{ Latch latch; constructor(Latch it) {{ latch = it; }} function f() external view {{ latch.ping(); }} }}"
        )
    };
    let source = |number: u8| {
        format!("{HEAD}{latch}\n{}\n{}\ncontract Other {{ uint8 public n = {number}; }}", user("Left"), user("Right"))
    };
    let mut sandbox = Sandbox::new(&format!("//- A.sol\n{}", source(1)));
    let running = Running::until_plateau(500, 1, &mut sandbox);
    let shown = running.findings();

    running.campaign.set_paused(true);
    sandbox.write("A.sol", &source(2));
    running.rebase(&mut sandbox, 2);
    let replays = || running.take_events().into_iter().filter(|event| matches!(event, Event::Found { .. })).count();
    assert_eq!((replays(), running.findings(), running.campaign.unreplayed()), (1, shown, Vec::new()));

    running.campaign.set_paused(false);
    let mut later = 0;
    poll_until("the other worlds' replays", || {
        later += replays();
        later == 2
    });
}

const BANK: &str = "contract Bank {
    mapping(address => uint256) balances;
    function deposit() external payable { balances[msg.sender] += msg.value; }
    function withdraw() external {
        uint256 amount = balances[msg.sender];
        balances[msg.sender] = 0;
        (bool sent,) = msg.sender.call{value: amount}('');
        require(sent, 'not sent');
    }
    function fee(uint256 amount) external pure returns (uint256) { return amount / 100; }
}";

/// A campaign on `Bank`, 3,000 transactions after an edit, and far from a plateau.
fn bank_after(old: &str, new: &str) -> Running {
    let mut sandbox = Sandbox::single(BANK);
    // The search of the funds adds its own trial runs.
    sandbox.write("bellwether.toml", "[oracles]\nprofit = 'off'\nblocked-exit = 'off'\n");
    let running = Running::start_with(Options { workers: 1, seed: 1, ..Options::default() });
    let search = |sandbox: &mut Sandbox, generation| {
        running.rebase(sandbox, generation);
        let before = running.progress("Bank").executions;
        poll_until("the search", || running.progress("Bank").executions > before + 3_000);
    };
    search(&mut sandbox, 1);
    assert_eq!(running.findings(), []);
    sandbox.write("A.sol", &format!("{HEAD}{}", BANK.replace(old, new)));
    search(&mut sandbox, 2);
    running
}

#[test]
fn rejected_experiments_are_repeated_only_if_their_code_has_changed() {
    let unrelated = bank_after("amount / 100", "amount / 200").progress("Bank").trial_runs;
    let related = bank_after("+= msg.value", "+= msg.value * 1").progress("Bank").trial_runs;
    assert!(related > 50 && 4 * unrelated < related, "{unrelated} and {related} runs");
    let broken = bank_after("balances[msg.sender] = 0;", "");
    poll_until("the theft", || broken.campaign.findings().iter().any(|it| it.violation.oracle == "ether-theft"));
}

#[test]
fn experiments_that_were_put_off_run_before_a_session_idles() {
    let mut sandbox = Sandbox::single(BANK);
    let running = Running::until_idle(1, &mut sandbox);
    sandbox.write("A.sol", &format!("{HEAD}{}", BANK.replace("amount / 100", "amount / 200")));
    running.rebase(&mut sandbox, 2);
    running.wait_until_idle(2);
    let runs = running.progress("Bank").trial_runs;
    assert!(runs > 20, "{runs} runs");
}

/// Each call takes a million gas, and the failure needs three.
const SLOW: &str = "contract Slow {
    uint256 public steps; bytes32 public noise;
    function step(uint16 seed) external {
        bytes32 hash;
        for (uint256 i; i < 3000; i++) hash = keccak256(abi.encode(hash, seed));
        noise = hash;
        assert(++steps < 3 || seed < 1000);
    }
}";

fn events_of_slow() -> Vec<Event> {
    let (campaign, events) = start(Options { workers: 1, ..Options::default() });
    let campaign = campaign.reporting_improvements();
    campaign.rebase(&Sandbox::single(SLOW).build(), &Config::default(), 1);
    let mut all = vec![events.recv()];
    while !matches!(all.last(), Some(Event::Shrunk { .. })) {
        all.push(events.recv());
    }
    campaign.stop();
    all
}

#[test]
#[ignore = "a long search"]
fn a_slow_shrink_reports_its_improvements_and_can_be_done_on_demand() {
    let events = events_of_slow();
    let [Event::Found { finding: first, .. }, improvements @ .., Event::Shrunk { finding: last, .. }] = &events[..]
    else {
        panic!("{events:?}")
    };
    let is_improvement = |event: &Event| matches!(event, Event::Found { finding, .. } if finding.id == first.id && finding.sequence != first.sequence);
    assert!(!improvements.is_empty() && improvements.iter().all(is_improvement), "{}", improvements.len());
    let on_demand = shrunk(first, &Config::default());
    assert!(on_demand.shrunk && !first.shrunk);
    assert_eq!(on_demand.sequence, last.sequence);
}

#[test]
fn a_unit_test_of_medium_length_does_not_wait_for_a_long_one() {
    let mut sandbox = Sandbox::new(&format!(
        "//- foundry.toml\n//- test/A.t.sol\n{HEAD}contract ATest {{
            function spin(uint rounds) private pure {{ for (uint i; i < rounds;) {{ unchecked {{ ++i; }} }} }}
            function test_long() public pure {{ spin(1_400_000); }}
            function test_medium() public pure {{ spin(360_000); }}
        }}"
    ));
    let mut passed_within = |executions: u64| {
        let report = report(&mut sandbox, Vec::new(), executions);
        let passed = tests(&report).filter(|(_, test)| test["status"] == "passed");
        Vec::from_iter(passed.map(|(_, test)| test["name"].as_str().unwrap().to_owned()))
    };
    let first = (1..10).map(&mut passed_within).find(|passed| !passed.is_empty());
    assert_eq!(first.unwrap(), ["test_medium"]);
}
