//! The released API at work. `tests/api` checks its types, and this file its conversions to and from the engine's.

use crate::support::sandbox::Sandbox;
use alloy_primitives::{Address, U256};
use bellwether::{
    code::Programs,
    corpus::{Keys, MemoryAccount, State, store::CorpusStore},
    evm::Status,
    finding::{self, Discovery, Finding, Saved, Shrinker},
    fuzz::{Campaign, Event, Fuzzer, Options, Session, Targets},
    harness::{Action, Harness},
    input::{Deed, Generator, Reaction, Sequence, Transaction, Value},
    oracle::{self, Execution, Needs, Oracle, OracleMeta, OracleSet, Trial, Violation, Violations, Weight},
    project::{Config, Level},
    report::{Known, Report, ReportedFinding},
    world::World,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::json;
use std::sync::{Arc, mpsc};

const SOURCE: &str = r#"contract A {
    uint total; uint dropped;
    constructor(uint8 start) { total = start; }
    function add(uint8 amount) external { total += amount; }
    function check() external view { assert(total < 300); }
    function read() external view returns (uint) { return total; }
    function isLowOnGas() external view returns (bool) { return gasleft() < 200_000; }
    function pay() external { (bool ok,) = msg.sender.call(""); if (!ok && gasleft() < 200_000) dropped++; }
    function checkPaid() external view { assert(dropped == 0); }
}"#;

fn harness() -> Harness {
    let build = Sandbox::single(SOURCE).build();
    Harness::new(build.clone(), Arc::new(Programs::of(&build)), build.find_contract("", "A").unwrap()).unwrap()
}

fn sequence(harness: &Harness, calls: &str) -> Sequence {
    let parse = |call| Transaction::from_text(call, &harness.calls, World::senders()[1], &|_| None).unwrap();
    Sequence { setup: harness.setup.clone(), transactions: calls.split("; ").map(parse).collect() }
}

fn finding_of(harness: &Arc<Harness>, oracle: &'static dyn Oracle, sequence: Sequence) -> Finding {
    let mut oracles = OracleSet::of(harness, [oracle].into_iter());
    let violation = finding::last_violations(harness, &mut harness.executor(), &mut oracles, &sequence)[0];
    finding::describe(harness, &mut oracles, sequence, violation, Level::Error, Discovery::default()).unwrap()
}

fn assertion() -> &'static dyn Oracle {
    oracle::find("assertion").unwrap()
}

fn overflowing(harness: &Harness) -> Sequence {
    sequence(harness, "add(200); read(); add(200); check()")
}

#[test]
fn a_gas_limit_keeps_its_released_encoding_and_reaches_the_evm() {
    let harness = harness();
    let plain = sequence(&harness, "isLowOnGas()").transactions.remove(0);
    let limited = plain.clone().with_gas_limit(90_000);
    let encoded = Reaction { account: Address::ZERO, deed: Deed::BurnGas, answer: Some(U256::from(90_000)) };
    assert_eq!(limited.reaction.as_deref(), Some(&encoded));

    let mut executor = harness.executor();
    let state = harness.set_up(&mut executor, &harness.setup, |_| {}).1.unwrap();
    for (transaction, is_low) in [(plain, 0), (limited, 1)] {
        let call = harness.call(Action::Call(&transaction), state.moment());
        assert_eq!(executor.run(&state, &call).output[31], is_low);
        assert_eq!(executor.call().unwrap().target, call.target);
    }
}

#[test]
fn every_mix_of_gas_limit_and_callback_survives_the_conversions() {
    let harness = harness();
    let generator = Generator::new(harness.calls.clone(), World::senders(), World::senders());
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..200 {
        let mut call = generator.any_transaction(&mut rng).unwrap();
        let inner = Box::new(generator.any_transaction(&mut rng).unwrap());
        let deeds = [Deed::Refuse, Deed::BurnGas, Deed::Bomb, Deed::Answer, Deed::Repeat, Deed::Call(inner)];
        let answer = rng.random_bool(0.5).then_some(U256::from(7));
        let deed = deeds.get(rng.random_range(0..8)).cloned();
        call.reaction = deed.map(|deed| Box::new(Reaction { account: call.sender, deed, answer }));
        let mut json = call.to_json(&harness.calls);
        assert_eq!(Transaction::from_json(&json, &harness.calls).unwrap(), call);

        json["gas_limit"] = json!(rng.random::<u64>());
        let limited = Transaction::from_json(&json, &harness.calls).unwrap();
        assert_eq!(limited.gas_limit(), json["gas_limit"].as_u64());
        assert_eq!(limited.to_json(&harness.calls), json);
    }
}

#[test]
fn a_call_runs_with_both_a_gas_limit_and_a_callback() {
    let harness = Arc::new(harness());
    let mut calls = sequence(&harness, "pay(); read(); checkPaid()");
    let mut pay = calls.transactions[0].to_json(&harness.calls);
    pay["gas_limit"] = json!(150_000);
    pay["reaction"] = json!({ "account": pay["sender"], "deed": "refuse" });
    calls.transactions[0] = Transaction::from_json(&pay, &harness.calls).unwrap();

    let mut executor = harness.executor();
    let mut fails = |sequence: &Sequence| {
        let mut state = harness.set_up(&mut executor, &sequence.setup, |_| {}).1.unwrap();
        sequence.transactions.iter().any(|call| {
            let outcome = executor.run(&state, &harness.call(Action::Call(call), state.moment()));
            state = executor.commit();
            outcome.status == Status::Revert
        })
    };
    assert!(fails(&calls));
    let shrunk = finding::shrink(&harness, &calls, fails);
    assert_eq!(shrunk.transactions.len(), 2);

    let json = finding_of(&harness, assertion(), shrunk.clone()).to_json(".");
    assert_eq!(json["format"], 5);
    assert_eq!(Saved::read(&json).unwrap().sequence(&harness.calls).unwrap(), shrunk);
}

#[test]
fn the_engine_sees_changes_to_a_harness() {
    let mut harness = harness();
    harness.setup.deployments_mut().next().unwrap().arguments = vec![Value::Uint(U256::from(77), 8)];
    assert!(!harness.runs_the_same(&self::harness()));
    let account = World::senders()[1];
    harness.world.genesis = harness.world.genesis.with_slot(account, U256::ONE, U256::MAX);

    let calls = sequence(&harness, "read()");
    let mut last = None;
    harness.run(&mut harness.executor(), &calls, |step| {
        assert_eq!(step.before.slot(account, U256::ONE), U256::MAX);
        last = step.action.transaction().map(|call| (call.clone(), step.outcome.output[31]));
    });
    assert_eq!(last, Some((calls.transactions[0].clone(), 77)));
}

/// Reports what the assertion oracle does, as warnings.
#[derive(Debug)]
struct Lenient;

impl Oracle for Lenient {
    fn meta(&self) -> &'static OracleMeta {
        assertion().meta()
    }

    fn needs(&self) -> Needs {
        assertion().needs()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        assert_eq!(execution.harness.unwrap().compiled().name, "A");
        assertion().after_transaction(execution, violations);
    }

    #[allow(deprecated, reason = "a released experiment")]
    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        assert!(!trial.is_in_setup() && !trial.fails_from_the_start(violation));
        Some(Weight { most: Level::Warning, ..assertion().weigh(violation, trial)? })
    }
}

#[test]
fn a_users_oracle_judges_and_can_call_a_built_in_one() {
    let harness = Arc::new(harness());
    assert_eq!(finding_of(&harness, assertion(), overflowing(&harness)).level, Level::Error);
    assert_eq!(finding_of(&harness, &Lenient, overflowing(&harness)).level, Level::Warning);
}

#[test]
fn a_session_shows_what_its_fuzzer_found() {
    let harness = Arc::new(harness());
    let session = Session::new(harness.clone(), Config::default(), 1, 1, Arc::new(|_| {}));
    let session = session.with_targets(Targets::of_first_build(&harness)).with_corpus(vec![overflowing(&harness)]);
    let session = Arc::new(session);
    let open = session.targets.open();
    Fuzzer::new(session.clone(), 0).run(&mut harness.executor(), 300, 300, &|| false);

    assert!(session.targets.open() < open && session.branches().covered > 0);
    assert_eq!(session.coverage.alone().branches(harness.contract), session.branches());
    let finding = session.findings().remove(0);
    assert!(Arc::ptr_eq(&finding.harness, &harness) && Arc::ptr_eq(&finding, &session.findings()[0]));
}

#[test]
fn a_campaign_starts_from_a_store_and_keeps_its_findings_there() {
    let harness = harness();
    let folder = tempfile::tempdir().unwrap();
    let store = Arc::new(CorpusStore::in_folder(folder.path(), ".", Box::new(|text| panic!("{text}"))).unwrap());
    store.keep(&harness.key(), &harness.calls, &overflowing(&harness));
    store.flush();

    let options = Options { workers: 1, executions: Some(300), archive: Some(store.clone()), ..Options::default() };
    let (sender, events) = mpsc::channel();
    let campaign = Campaign::start(options, Arc::new(move |event| drop(sender.send(event)))).unwrap();
    campaign.rebase(&harness.build, &Config::default(), 1);
    while !matches!(events.recv().unwrap(), Event::Quiet { .. }) {}
    let finding = campaign.findings().remove(0);
    assert!(Arc::ptr_eq(&campaign.progress()[0].harness, &finding.harness));
    assert_eq!(campaign.survey().files(|_| true).len(), 1);
    campaign.stop();

    store.flush();
    let kept = store.load(&harness.key(), &harness.calls).findings;
    assert!(kept.iter().any(|kept| kept.saved.id == finding.id && kept.sequence.as_ref() == Some(&finding.sequence)));
}

#[test]
fn a_report_has_the_changes_to_its_fields_and_findings() {
    let harness = Arc::new(harness());
    let mut finding = finding_of(&harness, assertion(), overflowing(&harness));
    finding.message = "too much".to_owned();
    let findings = [Arc::new(finding.clone()), Arc::new(finding)];
    let patterns = finding::patterns(finding::distinct(&findings));
    assert!(patterns.len() == 1 && Arc::ptr_eq(patterns[0].in_each_file()[0].finding, patterns[0].finding));

    let mut report = Report::new(1, 1);
    report.seed = 9;
    let finding = patterns[0].finding.clone();
    report.findings.push(ReportedFinding { project: ".".to_owned(), finding, copies: Vec::new(), known: None });
    assert!(report.found_something());
    report.mark_known(".", |finding| (finding.message == "too much").then_some(Known::Baseline));
    assert!(!report.found_something());
    assert_eq!(report.to_json()["seed"], 9);
    assert_eq!(report.to_json()["findings"][0]["message"], "too much");
}

#[test]
fn states_and_the_shrinker_return_sequences() {
    let harness = harness();
    let calls = overflowing(&harness);
    let meter = MemoryAccount::new();
    let mut state = Arc::new(State::root(harness.world.genesis.clone(), calls.setup.clone(), &meter));
    for call in &calls.transactions {
        state = Arc::new(State::after(&state, call.clone(), Keys::default(), state.snapshot.clone(), &meter));
    }
    assert_eq!(state.sequence(), calls);
    assert_eq!(state.ancestor(3).sequence_with(&calls.transactions[3]), calls);

    let mut shrinker = Shrinker::of(calls);
    assert!(shrinker.run(&harness, |candidate| Some(candidate.transactions.len() >= 2)));
    assert_eq!(shrinker.best().transactions.len(), 2);
}

#[test]
fn the_words_that_a_callback_returns_survive_the_released_type() {
    let harness = harness();
    let mut json = sequence(&harness, "pay()").transactions[0].to_json(&harness.calls);
    json["reaction"] = json!({ "account": json["sender"], "deed": "return", "words": ["6", "31"] });
    let call = Transaction::from_json(&json, &harness.calls).unwrap();
    assert_eq!(call.to_json(&harness.calls), json);
    json["reaction"]["words"] = json!([6]);
    assert!(Transaction::from_json(&json, &harness.calls).unwrap_err().to_string().contains("words"));
}
