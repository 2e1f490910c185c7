//! The test helpers fail on a run that proves nothing, so that "no finding" cannot pass by accident.

use crate::support::{
    campaign::{Events, fuzz_build, fuzz_contracts},
    given, recordings,
    running::{Running, until_quiet},
    sandbox::Sandbox,
};
use bellwether_campaign::Campaign;
use bellwether_fuzzer::Event;
use bellwether_source::project::Config;
use std::sync::Arc;

const CLEAN: &str = "contract A { uint256 n; function f() external payable { n++; } }";
const UNDEPLOYABLE: &str = "contract A { constructor() { revert(); } function f() external {} }";

/// A project in which `A` compiles and another file does not.
fn with_compiler_error() -> Sandbox {
    let sandbox = Sandbox::single(CLEAN);
    sandbox.write("B.sol", "pragma solidity ^0.8.20; contract B { nonsense }");
    sandbox
}

#[test]
#[should_panic(expected = "not everything was fuzzed")]
fn fuzzing_fails_on_a_compiler_error() {
    fuzz_build(&with_compiler_error().build(), &Config::default(), 1, 10);
}

#[test]
#[should_panic(expected = "the sources do not compile")]
fn a_running_campaign_fails_on_a_compiler_error() {
    Running::until_idle(1, &mut with_compiler_error());
}

#[test]
#[should_panic(expected = "not everything was fuzzed")]
fn an_oracle_test_fails_on_an_undeployable_contract() {
    recordings::findings(&with_compiler_error().build(), &Config::default(), &[]);
}

#[test]
#[should_panic(expected = "no transaction ran")]
fn fuzzing_fails_if_no_contract_is_selected() {
    fuzz_contracts(&Sandbox::single(CLEAN).build(), &Config::default(), 1, 10, &["Missing"]);
}

#[test]
#[should_panic(expected = "no transaction ran")]
fn fuzzing_fails_without_a_budget() {
    fuzz_build(&Sandbox::single(CLEAN).build(), &Config::default(), 1, 0);
}

#[test]
#[should_panic(expected = "the fuzzer panicked")]
fn a_worker_panic_fails_the_test() {
    let (send, events) = Events::channel();
    // The listener runs on the worker's thread.
    let listener = move |event: Event| {
        assert!(!matches!(event, Event::Found { .. }), "on purpose");
        let _ = send.send(event);
    };
    let running = Running { campaign: Campaign::start(until_quiet(1), Arc::new(listener)).unwrap(), events };
    running.rebase(&mut Sandbox::single("contract A { function f(uint8 x) external pure { assert(x != 3); } }"), 1);
    running.wait_until_idle(1);
}

#[test]
#[should_panic(expected = "the fuzzer panicked")]
fn an_unread_panic_event_fails_the_test() {
    let (send, events) = Events::channel();
    send.send(Event::Panicked { generation: 1, contract: "A".to_owned(), report: "on purpose".to_owned() }).unwrap();
    drop(events);
}

#[test]
#[should_panic(expected = "the sources do not compile")]
fn given_calls_fail_on_a_compiler_error() {
    given::findings(&with_compiler_error().build(), "A", "f()");
}

#[test]
#[should_panic(expected = "the last call did not run")]
fn given_calls_fail_on_an_undeployable_contract() {
    given::findings(&Sandbox::single(UNDEPLOYABLE).build(), "A", "f()");
}

/// No search finds these keys. The recording has one in this contract's corpus, and one in an attack on another contract.
#[test]
fn a_contract_without_findings_gets_its_stored_corpus_and_the_attack_on_its_twin() {
    let source = "contract Lock { function open(uint256 key) external pure {
        assert(sha256(abi.encode(key)) != 0xfcff39bf31f3800eb33397cea71160676565f4fbe3a7714675291159732ffbcc);
        assert(sha256(abi.encode(key)) != 0x032e54012c7126a6d5c9c47e59b5d508923b6a3b50d64b25c193897aee2edc5b); } }";
    let found = recordings::findings(&Sandbox::single(source).build(), &Config::default(), &[]);
    let messages = Vec::from_iter(found.iter().map(|finding| &finding.message));
    assert_eq!(messages, ["assertion can fail: open(48151623)", "assertion can fail: open(31415926)"]);
}
