//! The state of the annotations in one transaction.

use super::{cheatcode_state::ExpectedCall, mapping_keys::Keys, observation::SlotWrite, shadow_frame::Frame};
use crate::code::ProgramId;
use alloy_primitives::{Address, B256, Bytes, Signed, U256, map::HashMap};
use bellwether_source::{
    compile::Annotations,
    spec::{AnnotationId, Expression, hook::Hook},
};
use revm::{
    bytecode::Bytecode,
    context_interface::journaled_state::JournalCheckpoint,
    interpreter::{CallInput, Gas, InterpreterAction},
};
use std::collections::BTreeMap;

/// The panic code of an arithmetic overflow.
pub(super) const OVERFLOW: u8 = 0x11;

/// A whole number. It holds the product of three words.
pub(super) type Whole = Signed<1024, 16>;

/// One evaluation of an annotation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    pub id: AnnotationId,
    pub account: Address,
    pub program: Option<ProgramId>,
    /// The depth of the call in which it was evaluated.
    pub(crate) depth: usize,
    pub result: CheckResult,
    /// Whether it judges a revert, and so counts although its call failed.
    pub is_of_revert: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckResult {
    /// The annotation held. `is_changed` is whether the transaction had changed state that the annotation reads.
    Held {
        is_changed: bool,
    },
    /// The check proves nothing: every clause had a false antecedent or an empty range, or the annotation called a
    /// mock or an attacker's contract.
    Vacuous,
    /// A clause was violated. Holds the numbered operand values, and the last write to storage that the annotation
    /// reads.
    Broken {
        clause: u16,
        operands: Vec<(u16, U256)>,
        write: Option<SlotWrite>,
        /// The positions of its reads in those of the observation.
        reads: std::ops::Range<usize>,
        /// Whether a number in it needed more than 256 bits.
        is_wide: bool,
    },
    /// An invariant that cheatcodes had broken before the call.
    AlreadyBroken,
    Error(EvaluationError),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EvaluationError {
    /// The evaluation reverted. Holds the panic code, if any.
    Reverts(Option<u8>),
    OutOfGas,
    ChangesState,
}

impl EvaluationError {
    /// A description of the error, and a suggested fix.
    pub fn describe(self) -> (String, &'static str) {
        match self {
            Self::Reverts(Some(OVERFLOW)) => (
                "it overflows in an index, an argument, a bit operation or a called function, or exceeds 1,024 bits"
                    .to_owned(),
                "check whether these values are a bug; arithmetic in a comparison does not overflow",
            ),
            Self::Reverts(code) => {
                let cause = code.and_then(|code| super::panic::words(code.into())).map(|it| format!(" ({it})"));
                (format!("it reverts{}", cause.unwrap_or_default()), "guard the part that reverts with `==>`")
            }
            Self::OutOfGas => ("it runs out of gas".to_owned(), "give its loops a smaller range"),
            Self::ChangesState => ("it changes state".to_owned(), "call only `view` and `pure` functions"),
        }
    }
}

/// The results of the running evaluation so far.
#[derive(Debug, Default)]
pub(super) struct Evaluation {
    pub(super) has_held: bool,
    pub(super) has_called_stand_in: bool,
    pub(super) broken: Option<u16>,
    pub(super) operands: Vec<(u16, U256)>,
    pub(super) value: Option<Bytes>,
    /// The error of a saved value that the evaluation tried to load.
    pub(super) error: Option<EvaluationError>,
    /// The bytes for the next `Copy`.
    pub(super) bytes: Bytes,
    /// The keys of the mappings that the annotation iterates over, by slot and flags.
    pub(super) keys: HashMap<(U256, u16), Vec<Bytes>>,
    /// Whether the contract is not initialized yet.
    pub(super) is_skipped: bool,
    pub(super) must_revert: Option<bool>,
    /// Whether a number needed more than 256 bits.
    pub(super) is_wide: bool,
    /// The length of the table of large numbers when it started.
    pub(super) first_number: usize,
    pub(super) past: Option<Past>,
    /// Whether it has read a payment or a ghost value.
    pub(super) has_read_history: bool,
    /// The slot and the new word of a ghost value.
    pub(super) update: Option<(U256, U256)>,
    pub(super) pretence: Option<Pretence>,
}

/// A call that an evaluation makes for an account, and then undoes.
#[derive(Debug)]
pub(super) struct Pretence {
    pub(super) account: Address,
    /// The lengths of the journal and of the logs before it.
    pub(super) start: (usize, usize),
    /// The numbers of observed writes and failures before it.
    pub(super) observed: (usize, usize),
    pub(super) checkpoint: JournalCheckpoint,
    pub(super) has_called: bool,
}

/// The values that have changed since a mark: those at the mark, or the present ones while the state is rewound.
#[derive(Debug, Default)]
pub(super) struct Past {
    pub(super) is_rewound: bool,
    pub(super) storage: BTreeMap<(Address, U256), U256>,
    pub(super) transient: BTreeMap<(Address, U256), U256>,
    pub(super) balances: BTreeMap<Address, U256>,
    pub(super) code: BTreeMap<Address, (B256, Option<Bytecode>)>,
}

/// A point in a transaction, by the lengths of its journal and of its observed writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Mark {
    pub(super) journal: usize,
    pub(super) writes: usize,
}

/// How a running function must end.
#[derive(Debug)]
pub(super) struct Expectation {
    pub(super) hook: Hook,
    /// `None` if it may end either way.
    pub(super) must_revert: Option<bool>,
    pub(super) operands: Vec<(u16, U256)>,
    pub(super) is_wide: bool,
    /// Whether a revert would not be the contract's fault.
    pub(super) is_excused: bool,
}

/// The value of an `old()` expression or a `#let`.
#[derive(Debug)]
pub(super) struct Saved {
    pub(super) hook: Hook,
    pub(super) value: Result<Bytes, EvaluationError>,
    /// When it was saved.
    pub(super) mark: Mark,
}

/// A checkpoint of a frame and the state, for undoing an annotation's execution.
#[derive(Debug)]
pub(super) struct Fork {
    /// The hook being evaluated; `None` for an entry function, whose annotations open nested forks.
    pub(super) hook: Option<Hook>,
    pub(super) depth: usize,
    /// The number of storage reads before the fork opened.
    pub(super) reads: usize,
    pub(super) pc: usize,
    pub(super) stack: Vec<U256>,
    pub(super) memory: Vec<u8>,
    pub(super) gas: Gas,
    pub(super) return_data: Bytes,
    pub(super) is_static: bool,
    pub(super) checkpoint: JournalCheckpoint,
    pub(super) shadow: Option<Frame>,
    /// The test's expected calls and storage recording flag, suspended during the evaluation.
    pub(super) cheats: Option<(Vec<ExpectedCall>, bool)>,
}

/// A call in progress.
#[derive(Debug, Default)]
pub(super) struct Call {
    pub(super) depth: usize,
    pub(super) account: Address,
    /// The code whose annotations apply to the whole call, if any do.
    pub(super) program: Option<ProgramId>,
    /// The number of checks recorded before the call started.
    pub(super) first_check: usize,
    pub(super) saved: Vec<Saved>,
    pub(super) caller: Address,
    /// The expectations of the functions that are running in it, outermost first.
    pub(super) expected: Vec<Expectation>,
    /// The entries that are still to be run, by selector.
    pub(super) entries: Vec<[u8; 4]>,
    /// The original calldata and value, saved while an entry runs.
    pub(super) input: Option<(CallInput, U256)>,
    /// The call's result, held back while the post-call entries run.
    pub(super) ending: Option<InterpreterAction>,
    /// The post-call state, saved while invariants are re-evaluated on the pre-call state.
    pub(super) after: Option<Box<revm::context::JournalInner<revm::JournalEntry>>>,
    /// Whether a `#require` is false.
    pub(super) is_discarded: bool,
}

#[derive(Debug, Default)]
pub(super) struct Checker {
    /// The gas limit of a transaction that has all the gas that the chain allows.
    pub(super) gas_cap: u64,
    /// Whether a function that must succeed has run out of gas.
    pub(super) has_lacked_gas: bool,
    /// The caller of the last function that must succeed.
    pub(super) must_succeed_for: Option<Address>,
    /// The checks so far, except those in reverted calls.
    pub(super) checks: Vec<Check>,
    pub(super) keys: Option<Keys>,
    /// Whether keys that are set to zero must be remembered.
    pub(super) has_quantifier: bool,
    /// Whether the totals of payments must be kept.
    pub(super) reads_payments: bool,
    /// The whole numbers that do not fit a word.
    pub(super) numbers: Vec<Whole>,
    /// Mocks whose return values the fuzzer generates.
    pub(super) stand_ins: Vec<Address>,
    /// The fuzzer's own accounts. As contracts, they too return anything.
    pub(super) attackers: Vec<Address>,
    pub(super) calls: Vec<Call>,
    /// The stack of open forks: an entry, an evaluation, or an evaluation inside an entry.
    pub(super) forks: Vec<Fork>,
    /// The fork that the running code has asked for.
    pub(super) request: Option<Hook>,
    pub(super) evaluation: Evaluation,
    /// The backoff of each annotation that ran out of gas: the evaluations left to skip, and the length of the next
    /// pause.
    pub(super) pauses: HashMap<AnnotationId, (u32, u32)>,
}

impl Checker {
    /// `None` for a build without annotations.
    pub(super) fn of(annotations: &Annotations, gas_cap: u64) -> Option<Box<Self>> {
        let mut conditions = annotations.all.values().filter_map(|it| it.written.kind.condition());
        let has_index = conditions.any(|condition| condition.any(&|part| matches!(part, Expression::Index(_))));
        let keys = (has_index || annotations.literals.is_some()).then(Keys::default);
        let mut expressions = annotations.all.values().flat_map(|it| it.written.kind.expressions());
        let reads_payments = expressions.clone().any(|expression| expression.any(&Expression::reads_payments));
        let has_quantifier =
            expressions.any(|expression| expression.any(&|part| matches!(part, Expression::Forall { .. })));
        (!annotations.all.is_empty())
            .then(|| Box::new(Self { keys, has_quantifier, reads_payments, gas_cap, ..Self::default() }))
    }

    /// Resets the per-transaction state.
    pub(super) fn begin(&mut self) {
        self.checks.clear();
        self.calls.clear();
        self.forks.clear();
        self.numbers.clear();
        self.request = None;
        self.has_lacked_gas = false;
        self.must_succeed_for = None;
        self.keys.iter_mut().for_each(Keys::begin);
    }

    pub(super) fn is_evaluating(&self) -> bool {
        self.forks.last().is_some_and(|fork| fork.hook.is_some())
    }
}
