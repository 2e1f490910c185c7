//! A [`Runner`] runs the tests of one contract on one build, and says how each run ends. It chooses no input. The steps and
//! the verdict are the fuzzer's: `World::act` and the `property` oracle.

use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::{CheckResult, Executor, FailureKind, Outcome, Snapshot, Status},
};
use bellwether_fork::budget;
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_source::{
    compile::{Build, SourceRange},
    spec::AnnotationId,
};
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{CallId, Transaction},
};
use revm::bytecode::opcode;
use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

/// How a run ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum TestEnd {
    Passed,
    /// `vm.assume` or `vm.skip` rejected it.
    Rejected,
    /// This call fails; `None` for the setup.
    Failed(Option<CallId>),
    /// It passes otherwise, but makes this annotation false.
    Broke(AnnotationId),
    /// It cannot be run here, for this reason.
    Unsupported(String),
    /// It takes more work than was allowed.
    Loops,
}

/// How test code observes gas.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GasUse {
    #[default]
    None,
    /// Through `gasleft()`, which can be made a constant.
    Gasleft,
    /// Through the result of a cheatcode.
    Cheatcode,
}

/// What runs have executed.
#[derive(Debug, Default)]
pub(super) struct Trace {
    pub(super) gas: GasUse,
    /// The indices of the watched ranges that ran.
    pub(super) ranges: BTreeSet<usize>,
    pub(super) broken: BTreeSet<AnnotationId>,
}

/// Records a [`Trace`].
struct Tracer {
    watched: Arc<[SourceRange]>,
    blocks: HashMap<(ProgramId, BlockId), (GasUse, Vec<usize>)>,
    trace: Trace,
}

pub(super) struct Runner {
    pub(super) harness: Arc<Harness>,
    executor: Executor,
    oracles: OracleSet,
    selected: Option<(u32, u32)>,
    /// The annotations that are false without any mutant.
    excused: Arc<BTreeSet<AnnotationId>>,
    tracer: Option<Tracer>,
    /// The tests that have failed an assertion which forge ignores.
    pub(super) ignored: BTreeSet<CallId>,
}

impl Runner {
    pub(super) fn new(harness: Arc<Harness>, excused: Arc<BTreeSet<AnnotationId>>) -> Self {
        let oracles = OracleSet::of(&harness, oracle::find("property").into_iter());
        Self {
            executor: harness.executor(),
            harness,
            oracles,
            selected: None,
            excused,
            tracer: None,
            ignored: BTreeSet::new(),
        }
    }

    /// A runner without a mutant. It records a [`Trace`], in which it lists broken annotations in place of failing.
    pub(super) fn tracing(harness: Arc<Harness>, watched: Arc<[SourceRange]>) -> Self {
        let tracer = Tracer { watched, blocks: HashMap::new(), trace: Trace::default() };
        Self { tracer: Some(tracer), ..Self::new(harness, Arc::default()) }
    }

    /// Selects a mutant of a schema for the next runs.
    pub(super) fn select(&mut self, selected: Option<(u32, u32)>) {
        self.selected = selected;
    }

    /// The sites of a schema that the last run reached.
    pub(super) fn reached(&mut self) -> BTreeSet<u32> {
        std::mem::take(&mut self.executor.switch().reached)
    }

    /// What has run since the last call.
    pub(super) fn take_trace(&mut self) -> Trace {
        self.tracer.as_mut().map(|tracer| std::mem::take(&mut tracer.trace)).unwrap_or_default()
    }

    /// Deploys the contract and calls its `setUp()`, within a number of basic blocks.
    pub(super) fn set_up(&mut self, blocks: u64) -> Result<Snapshot, TestEnd> {
        let harness = self.harness.clone();
        self.bounded(blocks, false, |this| {
            harness.setup.steps().iter().try_fold(harness.world.genesis.clone(), |state, step| {
                let action = Action::of(step);
                let (outcome, after) = this.act(action, &state)?;
                let is_required = harness.has_fixed_setup() || action.transaction().is_none();
                match outcome.status {
                    _ if outcome.is_given_up() => Err(TestEnd::Rejected),
                    Status::Revert | Status::Halt(_) | Status::Refused if is_required => Err(TestEnd::Failed(None)),
                    _ => this.check_annotations().map(|()| after),
                }
            })
        })
    }

    /// Runs calls in turn, within a number of basic blocks. With `steady_gas`, `gasleft()` is a constant.
    pub(super) fn run(&mut self, start: &Snapshot, calls: &[Transaction], blocks: u64, steady_gas: bool) -> TestEnd {
        let harness = self.harness.clone();
        let ended = self.bounded(blocks, steady_gas, |this| {
            let mut state = start.clone();
            for call in calls {
                let (outcome, after) = this.act(Action::Call(call), &state)?;
                if this.fails(&outcome, call.call) {
                    return Err(TestEnd::Failed(Some(call.call)));
                }
                let is_invariant = harness.calls.property(call.call).map(|kind| kind.holds_in_all_states());
                if is_invariant == Some(false) && outcome.is_given_up() {
                    return Err(TestEnd::Rejected);
                }
                this.check_annotations()?;
                if is_invariant != Some(true) {
                    state = after;
                }
            }
            Ok(())
        });
        ended.err().unwrap_or(TestEnd::Passed)
    }

    fn bounded<T>(
        &mut self,
        blocks: u64,
        steady_gas: bool,
        work: impl FnOnce(&mut Self) -> Result<T, TestEnd>,
    ) -> Result<T, TestEnd> {
        self.executor.set_instruments(self.oracles.instruments());
        self.executor.set_steady_gas(steady_gas);
        let switch = self.executor.switch();
        (switch.selected, switch.reached) = (self.selected, BTreeSet::new());
        budget::within(blocks, || work(self)).unwrap_or_else(|_| {
            let reached = std::mem::take(&mut self.executor.switch().reached);
            self.executor = self.harness.executor();
            self.executor.switch().reached = reached;
            budget::check();
            Err(TestEnd::Loops)
        })
    }

    fn act(&mut self, action: Action<'_>, state: &Snapshot) -> Result<(Outcome, Snapshot), TestEnd> {
        let (outcome, after) = self.harness.world.act(&mut self.executor, &self.harness.calls, action, state);
        if let Some(tracer) = &mut self.tracer {
            tracer.record(&self.harness, &self.executor);
        }
        if outcome.is_void() {
            return Err(TestEnd::Unsupported(String::from_utf8_lossy(&outcome.output).into_owned()));
        }
        for failure in &self.executor.observation().failures {
            if let FailureKind::Cheatcode { name, .. } = failure.kind {
                return Err(TestEnd::Unsupported(format!("it calls `vm.{name}`, which is not available here")));
            }
        }
        Ok((outcome, after))
    }

    fn fails(&mut self, outcome: &Outcome, call: CallId) -> bool {
        if self.harness.kind() == HarnessKind::Contract && self.harness.calls.property(call).is_none() {
            return false;
        }
        let violations = self.oracles.judge(&self.executor, outcome);
        if violations.iter().any(|violation| violation.is_ignored_by_forge()) {
            self.ignored.insert(call);
        }
        violations.iter().any(|violation| !violation.is_ignored_by_forge())
    }

    fn check_annotations(&mut self) -> Result<(), TestEnd> {
        let broken = self.executor.checks().iter().filter(|check| matches!(check.result, CheckResult::Broken { .. }));
        let mut broken = broken.map(|it| it.id).filter(|id| !self.excused.contains(id));
        if let Some(tracer) = &mut self.tracer {
            tracer.trace.broken.extend(&mut broken);
        }
        broken.next().map_or(Ok(()), |id| Err(TestEnd::Broke(id)))
    }
}

impl Tracer {
    fn record(&mut self, harness: &Harness, executor: &Executor) {
        for visit in &executor.observation().blocks {
            let (gas, ranges) = self.blocks.entry((visit.program, visit.block)).or_insert_with(|| {
                let program = harness.programs.get(visit.program);
                let (mut gas, mut ranges) = (GasUse::None, Vec::new());
                for instruction in program.instructions_of(program.block(visit.block)) {
                    let Some((source, span)) = program.range(instruction.pc) else { continue };
                    gas = gas.max(gas_use(instruction.opcode, &harness.build, (source, span)));
                    let watched = self.watched.iter().enumerate();
                    ranges.extend(watched.filter(|(_, it)| it.0 == source && it.1.contains(span)).map(|(at, _)| at));
                }
                ranges.dedup();
                (gas, ranges)
            });
            self.trace.gas = self.trace.gas.max(*gas);
            self.trace.ranges.extend(&*ranges);
        }
    }
}

/// How an instruction of a test or its libraries observes gas.
fn gas_use(opcode: u8, build: &Build, range: SourceRange) -> GasUse {
    const MEASUREMENTS: [&str; 4] = ["lastCallGas", "lastFrameGas", "snapshotGasLast", "stopSnapshotGas"];
    if !matches!(opcode, opcode::GAS | opcode::CALL | opcode::STATICCALL) {
        return GasUse::None;
    }
    let semantics = build.semantics();
    let Some(call) = semantics.at(range).as_call() else { return GasUse::None };
    if opcode == opcode::GAS {
        let is_in_test = build.source(range.0).foreign;
        return if is_in_test && semantics.reads_gas(range) { GasUse::Gasleft } else { GasUse::None };
    }
    let measures = MEASUREMENTS.iter().any(|name| call.callee.last_name().starts_with(name));
    // A measurement that is a statement of its own only goes to forge's snapshot file.
    if measures && !call.node.parent().is_expression_statement() { GasUse::Cheatcode } else { GasUse::None }
}
