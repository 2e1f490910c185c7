//! A [`Replay`] runs a sequence for its trace, on the world's own build or on a [`DebugBuild`].

use crate::{
    model::{Callee, Position, SourceTrace},
    paused::Paused,
    record::Recorder,
};
use alloy_primitives::Bytes;
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{Creation, Executor, Snapshot, Status},
};
use bellwether_source::{
    compile::{Build, Compiler, ContractId},
    project::Project,
};
use bellwether_world::{
    harness::{Action, ExecutedStep, Harness},
    input::Sequence,
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
    rc::Rc,
    sync::{Arc, mpsc},
};

/// The most copies of the machine that wait to be visited.
const PAUSES_AHEAD: usize = 64;

#[derive(Debug, Clone, Copy)]
pub struct Replay<'a> {
    pub harness: &'a Harness,
    pub sequence: &'a Sequence,
    /// `None` runs the harness's own build.
    pub debug_build: Option<&'a DebugBuild>,
}

/// The contracts of one run, compiled without the optimizer. Only there does each local variable stay in one stack slot.
#[derive(Debug)]
pub struct DebugBuild {
    build: Arc<Build>,
    programs: Arc<Programs>,
    /// The world with this build's libraries.
    harness: Harness,
}

impl<'a> Replay<'a> {
    /// A replay on the harness's own build.
    pub fn new(harness: &'a Harness, sequence: &'a Sequence) -> Self {
        Self { harness, sequence, debug_build: None }
    }

    /// Records the trace. The transactions before the one with index `first` get no steps and no writes. `each` sees them all.
    pub fn record(self, first: usize, mut each: impl FnMut(&ExecutedStep<'_>)) -> SourceTrace {
        let (mut executor, recorder) = self.executor();
        let setup_steps = self.sequence.setup.steps().len();
        let mut count = 0;
        recorder.borrow_mut().is_recording = first == 0;
        self.world().run(&mut executor, self.sequence, |step| {
            each(step);
            let mut recorder = recorder.borrow_mut();
            recorder.finish_transaction(step, count < setup_steps);
            count += 1;
            recorder.is_recording = count >= first;
        });
        recorder.borrow_mut().take_trace()
    }

    /// Records one step of the sequence alone, from the state before it. The steps of the setup count.
    pub fn record_one(self, index: usize, before: &Snapshot) -> Option<SourceTrace> {
        let (mut executor, recorder) = self.executor();
        let harness = self.world();
        let action = self.action(index)?;
        let (outcome, after) = harness.world.act(&mut executor, &harness.calls, action, before);
        let step = ExecutedStep { action, outcome: &outcome, before, after: &after, executor: &executor, left: 0 };
        let mut recorder = recorder.borrow_mut();
        recorder.finish_transaction(&step, index < self.sequence.setup.steps().len());
        Some(recorder.take_trace())
    }

    /// Runs a transaction of this replay's trace again, up to a step.
    pub fn pause(self, trace: &SourceTrace, position: Position) -> Option<Paused> {
        let (sender, receiver) = mpsc::channel();
        self.run_pausing(trace, position.transaction, &[position.step], move |paused| sender.send(paused).is_ok());
        receiver.try_iter().last()
    }

    /// Runs a transaction once more, and shows `visit` the machine at each of some steps, which are in order. A transaction that
    /// starts again, as one with signatures does, shows them again. Returns false if `visit` has ended the run.
    pub fn visit(
        self,
        trace: &SourceTrace,
        transaction: usize,
        steps: &[usize],
        mut visit: impl FnMut(Position, &Paused) -> ControlFlow<()>,
    ) -> bool {
        let omitted = trace.transactions.get(transaction).map_or(0, |traced| traced.omitted);
        // The executor owns its tracer, which therefore cannot borrow `visit`.
        let (sender, receiver) = mpsc::sync_channel(PAUSES_AHEAD);
        std::thread::scope(|scope| {
            scope.spawn(move || self.run_pausing(trace, transaction, steps, move |paused| sender.send(paused).is_ok()));
            receiver
                .into_iter()
                .all(|paused| visit(Position { transaction, step: paused.step - omitted }, &paused).is_continue())
        })
    }

    fn run_pausing(
        self,
        trace: &SourceTrace,
        transaction: usize,
        steps: &[usize],
        send: impl Fn(Paused) -> bool + 'static,
    ) {
        let Some((traced, action)) = trace.transactions.get(transaction).zip(self.action(transaction)) else { return };
        let frames = steps.iter().filter_map(|step| traced.steps.get(*step)).flat_map(|step| step.frame.ancestors());
        let messages = frames.filter(|frame| matches!(frame.callee, Callee::Account(_))).map(|frame| frame.first_step);
        let (mut executor, recorder) = self.executor();
        let numbers = steps.iter().map(|step| traced.omitted + step).collect();
        let receive = Box::new(move |paused| send(Paused { transaction, ..paused }));
        recorder.borrow_mut().pause_at(numbers, messages.collect(), receive);
        let harness = self.world();
        harness.world.act(&mut executor, &harness.calls, action, &traced.before);
    }

    fn action(self, index: usize) -> Option<Action<'a>> {
        let setup = self.sequence.setup.steps().iter().map(Action::of);
        setup.chain(self.sequence.transactions.iter().map(Action::Call)).nth(index)
    }

    fn world(self) -> &'a Harness {
        self.debug_build.map_or(self.harness, |debug| &debug.harness)
    }

    fn executor(self) -> (Executor, Rc<RefCell<Recorder>>) {
        let (mut executor, recorder) = match self.debug_build {
            Some(debug) => (debug.executor(), Recorder::new(debug.build.clone(), debug.programs.clone())),
            None => (self.harness.executor(), Recorder::new(self.harness.build.clone(), self.harness.programs.clone())),
        };
        let recorder = Rc::new(RefCell::new(recorder));
        executor.set_tracer(recorder.clone());
        (executor, recorder)
    }
}

/// How each step of a run has ended. The output of a deployment is its code, and is left out.
type Endings = Vec<(Status, Option<Bytes>)>;

impl DebugBuild {
    /// Compiles the contracts that a sequence runs, from the texts of the harness's build. `None` if none of them is optimised.
    ///
    /// # Errors
    ///
    /// Why the run has to be traced on its own build: a contract does not compile, or a call ends differently.
    pub fn of(
        harness: &Harness,
        sequence: &Sequence,
        project: &Project,
        compiler: &mut Compiler,
    ) -> Result<Option<Self>, String> {
        let own = &harness.build;
        let mut contracts = BTreeSet::new();
        let expected = endings(harness, harness.executor(), sequence, |step| {
            let blocks = &step.executor.observation().blocks;
            contracts.extend(blocks.iter().map(|visit| harness.programs.get(visit.program).contract));
        });
        if contracts.iter().map(|id| own.contract(*id)).all(|it| !it.is_optimized() && !it.is_through_ir()) {
            return Ok(None);
        }
        let files = BTreeSet::from_iter(contracts.iter().map(|id| own.source(own.contract(*id).source).path.clone()));
        let texts = BTreeMap::from_iter(own.sources.iter().map(|source| (source.path.clone(), source.text.clone())));
        let build =
            Arc::new(compiler.build_baseline(&project.clone().unoptimized(), files.into_iter().collect(), &texts));
        if let Some(missing) = contracts.iter().find(|id| counterpart(own, **id, &build).is_none()) {
            return Err(format!("{} does not compile without the optimizer", own.contract(*missing).name));
        }

        let mut in_debug_world = harness.clone();
        let libraries = harness.libraries();
        for ((file, name), address) in &libraries {
            if let Some(library) = build.find_contract(file, name) {
                let code = build.contract(library).runtime.linked(&libraries);
                in_debug_world.world.genesis = in_debug_world.world.genesis.with_code(*address, code);
            }
        }
        let debug = Self { programs: Arc::new(Programs::of(&build)), build, harness: in_debug_world };
        if endings(&debug.harness, debug.executor(), sequence, |_| ()) != expected {
            return Err("the calls end differently without the optimizer".to_owned());
        }
        Ok(Some(debug))
    }

    /// An executor that deploys this build's code in place of the world's.
    fn executor(&self) -> Executor {
        let Harness { build: own, programs: own_programs, .. } = &self.harness;
        let mut executor = self.harness.world.executor(&self.programs);
        if let Some(main) = counterpart(own, self.harness.contract, &self.build) {
            executor.prefer(main);
        }
        let (own, own_programs) = (own.clone(), own_programs.clone());
        let build = self.build.clone();
        let libraries = self.harness.libraries();
        executor.substitute(Box::new(move |init_code| {
            let init_code = own_programs.expand_stub(init_code).unwrap_or_else(|| init_code.clone());
            let candidates = own_programs.recognise(&init_code, Stage::Creation).into_iter();
            let replaced = candidates.map(|program| own_programs.get(program).contract).find_map(|contract| {
                let arguments = own.contract(contract).creation.arguments_in(&init_code)?;
                let creation = &build.contract(counterpart(&own, contract, &build)?).creation;
                Some(Bytes::from([&creation.linked(&libraries)[..], arguments].concat()))
            });
            Creation { code: replaced.unwrap_or_else(|| init_code.clone()), addressed_as: init_code }
        }));
        executor
    }
}

fn counterpart(own: &Build, contract: ContractId, other: &Build) -> Option<ContractId> {
    let (file, name) = own.qualified_name(contract);
    other.find_contract(file, name).filter(|id| !other.contract(*id).creation.code.is_empty())
}

fn endings(
    harness: &Harness,
    mut executor: Executor,
    sequence: &Sequence,
    mut each: impl FnMut(&ExecutedStep<'_>),
) -> Endings {
    let mut endings = Endings::new();
    harness.run(&mut executor, sequence, |step| {
        each(step);
        let output = step.outcome.created.is_none().then(|| step.outcome.output.clone());
        endings.push((step.outcome.status.clone(), output));
    });
    endings
}
