use super::*;
use crate::{
    judge::Judgement,
    oracle::{block_number::BlockNumber, interface::Needs, meta::OracleMeta, timestamp::Timestamp},
    proof::{Cause, Checked::Violated, Grounds, Place, PlaceKind, Violation},
};
use alloy_json_abi::JsonAbi;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, Moment, Snapshot};
use bellwether_source::{
    compile::{SourceId, Span},
    project::Level,
};
use bellwether_world::input::{BlockReads, CallTable, Interface};

const PLACE: Place = Place { source: SourceId(0), span: Span { start: 0, end: 0 }, kind: PlaceKind::Span };
const CONTRACT: Address = Address::repeat_byte(7);
const SENDER: Address = Address::repeat_byte(8);
const NOW: Moment = Moment::new(1, 1);

/// A test oracle, defined by its needs and a predicate.
#[derive(Debug)]
struct Judge(fn() -> Needs, fn(&Execution<'_>) -> bool);

impl Oracle for Judge {
    fn meta(&self) -> &'static OracleMeta {
        const META: OracleMeta = OracleMeta {
            id: "test",
            setting: "oracles.test",
            title: "A test",
            swc: "100",
            level: Level::Hint,
            description: "Judges as a test wants (SWC-100).",
            page: "",
        };
        &META
    }

    fn needs(&self) -> Needs {
        self.0()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if (self.1)(execution) {
            violations.add(PLACE, Cause::Other("something is wrong"));
        }
    }

    fn prove(&self, _: &Violation, _: &mut Lab<'_>) -> Option<Judgement> {
        Some(Violated(Proof::of(Grounds::Always("A test says so."))))
    }
}

/// Whether an oracle reports a call with this value in wei, to code that stores 1 in slot 0 and emits a log.
fn finds(oracle: &'static Judge, value: u64) -> bool {
    let build = Arc::new(Build::default());
    let programs = Arc::new(Programs::of(&build));
    let mut executor = Executor::new(programs.clone(), Default::default());
    let mut set = OracleSet::new(build, programs, std::iter::once(oracle as &dyn Oracle));
    executor.set_instruments(set.instruments());
    // PUSH1 1, PUSH1 0, SSTORE, PUSH1 0, PUSH1 0, LOG0, STOP
    let code = Bytes::from_static(&[0x60, 1, 0x60, 0, 0x55, 0x60, 0, 0x60, 0, 0xa0, 0]);
    let state = Snapshot::empty(NOW).with_code(CONTRACT, code).with_balance(SENDER, U256::from(10));
    let target = CallTarget::Account(CONTRACT, Bytes::new());
    let outcome = executor.execute(
        &state,
        &Call {
            sender: SENDER,
            target,
            value: U256::from(value),
            moment: NOW,
            gas_limit: None,
            is_batched: false,
            scripted: None,
        },
    );
    let violations = set.judge(&executor, &outcome);
    executor.commit();
    assert_eq!(set.judge(&executor, &outcome), violations, "committing takes nothing away");
    assert!(violations.iter().all(|violation| violation.cause.describe() == "something is wrong"));
    !violations.is_empty()
}

fn every_transaction() -> Needs {
    Needs { every_transaction: true, ..Needs::default() }
}

#[test]
fn an_oracle_sees_the_states_before_and_after() {
    static KEEPS_ETHER: Judge = Judge(every_transaction, |execution| {
        assert_eq!(execution.call.sender, SENDER);
        let [before, after] = [execution.before(), execution.after()].map(|state| state.balance(CONTRACT));
        after == before + execution.call.value && after > before
    });
    assert!(finds(&KEEPS_ETHER, 3) && !finds(&KEEPS_ETHER, 0));
}

#[test]
fn the_call_tree_has_only_the_requested_details() {
    fn logs() -> Needs {
        Needs { instruments: Instruments { logs: true, ..Instruments::default() }, ..every_transaction() }
    }
    static SEES_LOGS: Judge = Judge(logs, |execution| {
        let own = &execution.calls().nodes()[0];
        (own.storage.len(), own.logs.len(), execution.outcome.logs.len()) == (0, 1, 1)
    });
    static SEES_NOTHING: Judge = Judge(every_transaction, |execution| execution.calls().nodes().is_empty());
    assert!(finds(&SEES_LOGS, 0) && finds(&SEES_NOTHING, 0));
}

#[test]
fn a_failure_oracle_is_skipped_if_nothing_failed() {
    static ALWAYS: Judge = Judge(Needs::default, |_| true);
    assert!(!finds(&ALWAYS, 0));
}

#[test]
fn an_oracle_that_read_a_placeholder_for_fork_state_reports_nothing() {
    static MISSES_IF_PAID: Judge = Judge(every_transaction, |execution| {
        if !execution.call.value.is_zero() {
            reads::record_miss(reads::Missing::Deferred);
        }
        true
    });
    assert!(!finds(&MISSES_IF_PAID, 1) && finds(&MISSES_IF_PAID, 0));
}

/// Which of the two block oracles apply to a world that reads these block fields.
fn asked(block_reads: BlockReads) -> Vec<&'static str> {
    let calls = CallTable::of("C", Interface::new(&JsonAbi::default(), &|_| None)).with_block_reads(block_reads);
    let oracles: [&dyn Oracle; 2] = [&Timestamp, &BlockNumber];
    oracles.into_iter().filter(|oracle| oracle.applies_to(&calls)).map(|oracle| oracle.meta().id).collect()
}

#[test]
fn block_oracles_apply_only_if_their_fields_are_read() {
    let nothing = BlockReads::default();
    assert!(asked(nothing).is_empty());
    assert!(asked(BlockReads { base_fee: true, coinbase: true, ..nothing }).is_empty());
    assert_eq!(asked(BlockReads { timestamp: true, ..nothing }), ["timestamp"]);
    assert_eq!(asked(BlockReads { number: true, ..nothing }), ["block-number"]);
    assert_eq!(asked(BlockReads { prevrandao: true, ..nothing }), ["block-number"]);
}

#[test]
fn only_enabled_oracles_add_instrumentation() {
    let build = Arc::new(Build::default());
    let programs = Arc::new(Programs::of(&build));
    let instruments = |level| {
        let oracles = [("arbitrary-write".to_owned(), level)].into();
        let config = Config { oracles, ..Config::default() };
        OracleSet::new(build.clone(), programs.clone(), crate::oracle::registry::enabled(&config)).instruments().clone()
    };
    let (on, off) = (instruments(Level::Hint), instruments(Level::Off));
    assert_eq!((on.watches.len(), off.watches.len()), (1, 0));
    assert!([on, off].iter().all(|asked| !asked.calls && !asked.storage && !asked.logs && asked.arithmetic.is_none()));
}
