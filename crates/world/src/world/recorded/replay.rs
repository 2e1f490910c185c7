//! Replays a recording on the current build. Deployments keep their recorded addresses. A contract that `CREATE2` puts
//! elsewhere, because its code has changed, is followed to its new address.

use super::{
    addresses,
    code::{self, Chain, Code},
    effect::{Effect, Effects, Frame, Sent},
    history::{Account, CodeUse, Flip, History, Problem, ProblemKind, ReplayedStep, StepId, StepKind, StepResult},
};
use crate::{
    input::{Value, encode::encode, resigned::with_placeholders},
    recording::{self, Action, Recording},
    world::{environment::WorldError, foundry::run_setup::failing_place},
};
use alloy_primitives::{Address, Bytes, U256, keccak256, map::AddressMap};
use bellwether_evm::{
    code::{PANIC_SELECTOR, Programs, Stage},
    evm::signatures::{PLACEHOLDER_S, development_signer, placeholder_r},
    evm::{
        CHEATCODE_ADDRESS, Call, CallTarget, Executor, Instruments, Moment, Outcome, Snapshot, Status, TEST_ADDRESS,
        spread,
    },
};
use bellwether_fork::budget::{self, within};
use bellwether_source::{
    compile::{Build, ContractId},
    names::is_called_initializer,
};
use revm::bytecode::opcode;
use std::{collections::BTreeSet, path::Path, sync::Arc};

/// The most steps, and the most basic blocks, of a replay. Heuristic: it is repeated after each save.
const MAX_STEPS: usize = 20_000;
const MAX_BLOCKS: u64 = 1 << 26;
/// The most steps whose effects are kept for the next build. Heuristic: each holds a state.
const MAX_EFFECTS: usize = 4_096;

/// The end of one branch of the recording.
#[derive(Clone)]
struct Head {
    state: Snapshot,
    /// Whether the earlier replay had the same state here.
    is_known: bool,
    last: Option<usize>,
    accounts: AddressMap<usize>,
    /// Recorded addresses that differ in the replay.
    moved: AddressMap<Address>,
    /// Whether an earlier step was lost unexpectedly, so that later ones run on another state than they were recorded on.
    has_diverged: bool,
    /// Whether that step has flipped.
    has_flipped: bool,
}

struct Replay<'a> {
    earlier: &'a Effects,
    effects: Effects,
    /// The number of steps that ran, and were not known from the earlier replay.
    ran: usize,
    initializers: BTreeSet<&'a str>,
    history: History,
    executor: Executor,
    /// Whether a flip ends the replay.
    is_decisive: &'a dyn Fn(&Flip) -> bool,
}

/// A replay on a build that holds many mutants.
pub struct MutantReplay<'a> {
    /// The setting of the switch.
    pub selected: Option<(u32, u32)>,
    /// Whether a flip ends the replay.
    pub is_decisive: &'a dyn Fn(&Flip) -> bool,
}

impl History {
    /// Replays the recording in `file`.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed.
    pub fn new(
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        file: &str,
        recording: &Arc<Recording>,
    ) -> Result<Self, WorldError> {
        Ok(Self::after(&Effects::default(), build, programs, file, recording)?.0)
    }

    /// Like `new`, with a mutant selected. Also returns the sites of the switch that ran.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed.
    pub fn with_mutant(
        mutant: &MutantReplay<'_>,
        builds: (&Arc<Build>, &Arc<Programs>),
        file: &str,
        recording: &Arc<Recording>,
    ) -> Result<(Self, BTreeSet<u32>), WorldError> {
        let (history, _, mut executor) = Self::replay(&Effects::default(), Some(mutant), builds, file, recording)?;
        Ok((history, std::mem::take(&mut executor.switch().reached)))
    }

    /// Reads and replays the recording `file` of the project at `root`.
    ///
    /// # Errors
    ///
    /// Why it cannot be used.
    pub fn of_file(root: &Path, file: &str, (build, programs): (&Arc<Build>, &Arc<Programs>)) -> Result<Self, String> {
        let path = root.join(recording::FOLDER).join(Path::new(file).file_name().unwrap_or_default());
        let recording = Arc::new(Recording::read(&path).map_err(|error| error.to_string())?);
        Self::new(build, programs, file, &recording).map_err(|error| error.to_string())
    }

    /// Like `new`, with the effects of an `earlier` replay of the recording.
    pub(super) fn after(
        earlier: &Effects,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        file: &str,
        recording: &Arc<Recording>,
    ) -> Result<(Self, Effects), WorldError> {
        let (history, effects, _) = Self::replay(earlier, None, (build, programs), file, recording)?;
        Ok((history, effects))
    }

    fn replay(
        earlier: &Effects,
        mutant: Option<&MutantReplay<'_>>,
        (build, programs): (&Arc<Build>, &Arc<Programs>),
        file: &str,
        recording: &Arc<Recording>,
    ) -> Result<(Self, Effects, Executor), WorldError> {
        let chain = Chain::new(build, programs, recording)?;
        let mut executor = chain.world.executor(programs);
        if let Some(mutant) = mutant {
            executor.switch().selected = mutant.selected;
        }
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        let history = Self {
            file: file.to_owned(),
            problems: Vec::new(),
            mismatches: BTreeSet::new(),
            flips: Vec::new(),
            returned: BTreeSet::new(),
            recording: recording.clone(),
            build: build.clone(),
            programs: programs.clone(),
            blocks: Default::default(),
            chain,
            accounts: Vec::new(),
            steps: Vec::new(),
        };
        let effects = Effects { genesis: Some(history.chain.world.genesis.clone()), steps: Vec::new() };
        let steps = recording.segments.iter().flat_map(|segment| &segment.steps);
        let mut initializers = BTreeSet::from_iter(steps.filter_map(|step| function_name(&step.action)));
        initializers.retain(|initializer| is_called_initializer(initializer));
        let never = |_: &Flip| false;
        let is_decisive = mutant.map_or(&never as &dyn Fn(&Flip) -> bool, |mutant| mutant.is_decisive);
        let mut replay = Replay { earlier, initializers, effects, ran: 0, history, executor, is_decisive };
        let _ = within(MAX_BLOCKS, || replay.segments(recording));
        budget::check();
        let steps = recording.segments.iter().flat_map(|segment| &segment.steps);
        let (mut history, all) = (replay.history, steps.filter(|step| !step.reverts).count());
        let done = history.steps.len();
        if done < all {
            let why = format!("only the first {done} fit into the limits of a replay");
            history.problems.push(Problem { contract: None, why, steps: all - done, kind: ProblemKind::Other });
        }
        tracing::debug!(steps = done, ran = replay.ran, "recording replayed");
        Ok((history, replay.effects, replay.executor))
    }
}

impl Replay<'_> {
    fn segments(&mut self, recording: &Recording) {
        let state = self.history.chain.world.genesis.clone();
        let is_known = self.earlier.genesis == self.effects.genesis;
        let (accounts, moved) = Default::default();
        let genesis = Head { state, is_known, last: None, accounts, moved, has_diverged: false, has_flipped: false };
        let mut last_child = vec![None; recording.segments.len()];
        for (at, segment) in recording.segments.iter().enumerate() {
            segment.parent.into_iter().for_each(|parent| last_child[parent] = Some(at));
        }
        let mut heads: Vec<Option<Head>> = Vec::new();
        for (at, segment) in recording.segments.iter().enumerate() {
            let of = |it: usize| if last_child[it] == Some(at) { heads[it].take() } else { heads[it].clone() };
            let mut head = segment.parent.and_then(of).unwrap_or_else(|| genesis.clone());
            for (index, recorded) in segment.steps.iter().enumerate() {
                if self.history.steps.len() == MAX_STEPS || self.history.flips.last().is_some_and(self.is_decisive) {
                    return;
                }
                if recorded.reverts {
                    self.expect_revert(&head, (at, index), recorded);
                    continue;
                }
                let mut step = self.read(&mut head, at, recorded);
                self.perform(&mut head, &mut step, ((at, index), recorded));
                head.last = Some(self.history.steps.len());
                self.history.steps.push(step);
            }
            heads.push(last_child[at].map(|_| head));
        }
    }

    /// A step with the addresses of the replay, before it has run.
    fn read(&mut self, head: &mut Head, segment: usize, recorded: &recording::RecordedStep) -> ReplayedStep {
        let (build, recording) = (self.history.build.clone(), self.history.recording.clone());
        let mut named = Vec::new();
        let mut cheat = |signature: &str, address: Address, rest: &[Value]| {
            let mut data = keccak256(signature)[..4].to_vec();
            encode(&[&[Value::Address(address)], rest].concat(), &mut data);
            named.push(address);
            (StepKind::Cheat, TEST_ADDRESS, CHEATCODE_ADDRESS, U256::ZERO, data)
        };
        let (kind, sender, target, value, data) = match &recorded.action {
            Action::Deploy(deploy) => {
                let (account, stored) = (self.add(head, deploy.address), &recording.contracts[&deploy.contract]);
                let arguments = match Code::of(&build, stored, &deploy.arguments) {
                    Ok((code, arguments)) => {
                        // Compiled code is linked to the libraries of the first block.
                        named.extend(deploy.libraries.values().filter(|_| code.contract().is_none()));
                        let account = &mut self.history.accounts[account];
                        (account.contract, account.code) = (code.contract(), Some(code));
                        arguments
                    }
                    Err(why) => {
                        self.history.accounts[account].missing =
                            Some(self.problem(code::find(&build, stored), why, ProblemKind::Other));
                        deploy.arguments.to_vec()
                    }
                };
                let sender = deploy.create2.filter(|_| deploy.value.is_zero()).map_or(deploy.from, |it| it.factory);
                (StepKind::Deploy { account, reads_clock: false }, sender, deploy.address, deploy.value, arguments)
            }
            Action::Call(call) => {
                named.push(call.from);
                let kind = if call.from.is_zero() || head.state.has_code(head.follow(call.from)) {
                    StepKind::Cheat
                } else if function_name(&recorded.action).is_some_and(|it| self.initializers.contains(it)) {
                    StepKind::Initializer
                } else {
                    StepKind::Call
                };
                (kind, call.from, call.to, call.value, call.data.to_vec())
            }
            Action::SetBalance { address, balance } => {
                cheat("deal(address,uint256)", *address, &[Value::Uint(*balance, 256)])
            }
            Action::SetStorage { address, slot, value } => {
                cheat("store(address,bytes32,bytes32)", *address, &[*slot, *value].map(|it| Value::Uint(it, 256)))
            }
            Action::SetCode { address, contract, code } => {
                if !head.accounts.contains_key(&head.follow(*address)) {
                    self.add(head, *address);
                }
                let compiled = contract.as_ref().and_then(|key| code::find(&build, &recording.contracts[key]));
                let code = compiled.map_or(code, |id| &build.contract(id).runtime.code);
                cheat("etch(address,bytes)", *address, &[Value::Bytes(code.to_vec())])
            }
        };
        let data = addresses::replaced(&data, &head.moved);
        let named = named.into_iter().chain([target]).filter_map(|it| head.accounts.get(&head.follow(it)).copied());
        ReplayedStep {
            previous: head.last,
            segment,
            sender: head.follow(sender),
            target: head.follow(target),
            value,
            accounts: named.chain(addresses::find(&data, &head.accounts).map(|(_, account)| account)).collect(),
            data: data.into(),
            time: recorded.time,
            block: recorded.block,
            kind,
            ending: StepResult::Skipped,
            panics: false,
            created: Vec::new(),
            runs: BTreeSet::new(),
        }
    }

    /// Runs a step, unless it involves a missing contract. What a failed step should have created is missing from then on.
    fn perform(
        &mut self,
        head: &mut Head,
        step: &mut ReplayedStep,
        (id, recorded): (StepId, &recording::RecordedStep),
    ) {
        let mut problem = self.missing(step);
        if let Some(effect) = self.effect(head, step, problem.is_some()) {
            let outcome = &effect.outcome;
            if outcome.status != Status::Success {
                head.has_flipped |= self.add_mismatch(head, step, (id, recorded), &effect.data);
            }
            (head.state, step.data, step.panics) = (effect.after.clone(), effect.data.clone(), effect.panics);
            step.ending = match outcome.status {
                Status::Success => StepResult::Success,
                _ if step.panics || outcome.output.starts_with(&PANIC_SELECTOR.to_be_bytes()) => StepResult::Panic,
                _ => StepResult::Revert,
            };
            self.add_created(head, step, recorded, &effect);
            self.observe(head, step, &effect);
            problem = (step.ending != StepResult::Success).then(|| self.failure(head, step, recorded, outcome));
        }
        let Some(problem) = problem else { return };
        self.history.problems[problem].steps += 1;
        head.has_diverged |= self.history.problems[problem].kind != ProblemKind::Inherent;
        let mut lost = Vec::from_iter(recorded.created.iter().map(|address| self.add(head, *address)));
        if let StepKind::Deploy { account, .. } = step.kind {
            lost.push(account);
        }
        lost.into_iter().for_each(|it| self.history.accounts[it].missing = Some(problem));
    }

    /// The problem of a missing contract that a step involves.
    fn missing(&self, step: &ReplayedStep) -> Option<usize> {
        step.accounts.iter().find_map(|account| self.history.accounts[*account].missing)
    }

    /// Runs a step that reverted when it was recorded. It leaves no trace, even if it succeeds now.
    fn expect_revert(&mut self, head: &Head, id: StepId, recorded: &recording::RecordedStep) {
        let (mut head, accounts) = (head.clone(), self.history.accounts.len());
        let step = self.read(&mut head, id.0, recorded);
        // Its signatures stay as they are, since it may revert for a wrong one.
        if self.missing(&step).is_none() && self.run(&head, &step, &step.data).status == Status::Success {
            self.add_mismatch(&head, &step, (id, recorded), &step.data);
        }
        self.history.accounts.truncate(accounts);
    }

    /// Records a step that ends in another way than it did, before it changes `head`. Returns whether that is a flip.
    fn add_mismatch(
        &mut self,
        head: &Head,
        step: &ReplayedStep,
        (id, recorded): (StepId, &recording::RecordedStep),
        data: &Bytes,
    ) -> bool {
        self.history.mismatches.insert(id);
        // An unverified step may hold the hash of an address that has moved.
        let is_reliable = if self.history.recording.is_verified { !recorded.differs } else { head.moved.is_empty() };
        if head.has_diverged || !is_reliable {
            return false;
        }
        self.executor.set_detailed(true);
        let outcome = self.run(head, step, data);
        self.executor.set_detailed(false);

        let History { build, programs, steps, .. } = &self.history;
        let contract = head.accounts.get(&step.target).and_then(|account| self.history.role(*account));
        let ran = self.executor.observation().blocks.iter().map(|block| programs.get(block.program).contract);
        let earlier = std::iter::successors(step.previous, |at| steps[*at].previous).flat_map(|at| &steps[at].runs);
        let mut seen = BTreeSet::new();
        let involved = contract.into_iter().chain(ran).chain(earlier.map(|run| run.contract));
        let has_failed = outcome.status != Status::Success;
        let flip = Flip {
            step: id,
            contract,
            involved: involved.filter(|contract| seen.insert(*contract)).collect(),
            failure: has_failed.then(|| outcome.told(|selector| build.error_name(selector).map(str::to_owned))),
            place: has_failed.then(|| failing_place(&self.executor, build, programs)).flatten(),
        };
        self.history.flips.push(flip);
        true
    }

    /// The effect of a step that is not skipped. It comes from the earlier replay until the two diverge.
    fn effect(&mut self, head: &mut Head, step: &mut ReplayedStep, is_skipped: bool) -> Option<Arc<Effect>> {
        let sent = Sent { creation: self.creation(step).cloned(), data: step.data.clone() };
        let known = self.earlier.steps.get(self.history.steps.len()).filter(|known| {
            let is_it = |it: &Arc<Effect>| !is_skipped && it.is_of(&sent, &self.history.programs);
            head.is_known && known.as_ref().map_or(is_skipped, is_it)
        });
        head.is_known = known.is_some();
        let effect = known.cloned().unwrap_or_else(|| {
            let outcome = (!is_skipped).then(|| self.run_signed(head, step))?;
            self.ran += 1;
            Some(Arc::new(Effect::of(&mut self.executor, &self.history.programs, sent, step.data.clone(), outcome)))
        });
        if self.effects.steps.len() < MAX_EFFECTS {
            self.effects.steps.push(effect.clone());
        }
        effect
    }

    /// The creation code of a deployment.
    fn creation(&self, step: &ReplayedStep) -> Option<&Bytes> {
        let StepKind::Deploy { account, .. } = step.kind else { return None };
        Some(self.history.chain.creation(self.history.accounts[account].code.as_ref()?))
    }

    /// Runs a step with placeholders for its signatures, unless it works only with the recorded ones.
    fn run_signed(&mut self, head: &Head, step: &mut ReplayedStep) -> Outcome {
        let signers = &self.history.recording.signers;
        let placeholder =
            |r, serial| Some([placeholder_r(development_signer(*signers.get(&r)?)?, serial), PLACEHOLDER_S]);
        if !signers.is_empty()
            && let Some(signed) = with_placeholders(&step.data, placeholder).map(Bytes::from)
        {
            let outcome = self.run(head, step, &signed);
            if outcome.status == Status::Success && !self.executor.signatures().is_empty() {
                step.data = signed;
                return outcome;
            } else if self.run(head, step, &step.data).status != Status::Success {
                step.data = signed;
            }
        }
        self.run(head, step, &step.data)
    }

    fn run(&mut self, head: &Head, step: &ReplayedStep, data: &Bytes) -> Outcome {
        let target = match self.creation(step) {
            Some(creation) => CallTarget::Create(step.target, [&creation[..], data].concat().into()),
            None => CallTarget::Account(step.target, data.clone()),
        };
        let moment = Moment { timestamp: step.time, number: step.block, ..head.state.moment() };
        self.executor.execute(
            &head.state,
            &Call {
                sender: step.sender,
                target,
                value: step.value,
                moment,
                gas_limit: None,
                is_batched: false,
                scripted: None,
            },
        )
    }

    /// Adds the contracts that a step's code created, and pairs them with the recorded ones.
    fn add_created(
        &mut self,
        head: &mut Head,
        step: &mut ReplayedStep,
        recorded: &recording::RecordedStep,
        effect: &Effect,
    ) {
        let mut created = effect.created.clone();
        for address in &created {
            let (account, programs) = (self.add(head, *address), &self.history.programs);
            let code = head.state.code(*address);
            let contract = programs.recognise(&code, Stage::Runtime).first().map(|id| programs.get(*id).contract);
            self.history.accounts[account].contract = contract;
            step.created.push(account);
        }
        let gone = Vec::from_iter(recorded.created.iter().copied().filter(|it| !created.contains(it)));
        created.retain(|it| !recorded.created.contains(it));
        // A recording lists them in the order in which events name them.
        let mut logged = Vec::new();
        for log in effect.outcome.logs.iter().filter(|_| created.len() > 1) {
            logged.extend([&log.address[..], &log.topics().concat(), &log.data.data].concat());
        }
        created.sort_by_cached_key(|it| memchr::memmem::find(&logged, it.as_slice()).unwrap_or(usize::MAX));
        head.moved.extend(gone.into_iter().zip(created));
    }

    /// Records which code ran on which accounts, and which of them are proxies.
    fn observe(&mut self, head: &Head, step: &mut ReplayedStep, effect: &Effect) {
        let History { accounts, programs, blocks, returned, .. } = &mut self.history;
        blocks.add(&effect.blocks);
        returned.extend(&effect.returned);
        let mut runs = BTreeSet::new();
        for &Frame { target, code, forwards } in &effect.frames {
            let Some(&account) = head.accounts.get(&target) else { continue };
            step.accounts.insert(account);
            let Some(&code) = head.accounts.get(&code) else { continue };
            step.accounts.insert(code);
            if code != account && forwards && !accounts[account].implementations.contains(&code) {
                accounts[account].implementations.push(code);
            }
            runs.extend(accounts[code].contract.filter(|_| code == account || forwards).map(|it| (it, account)));
        }
        step.runs.extend(runs.into_iter().map(|(contract, account)| {
            let program = programs.first_like(programs.id(contract, Stage::Runtime));
            let own = effect.blocks.iter().filter(|block| programs.first_like(block.program) == program);
            CodeUse { contract, account, path: own.fold(0, |path, it| path ^ spread(!u64::from(it.block.0))) }
        }));
        if let StepKind::Deploy { reads_clock, .. } = &mut step.kind {
            let reads = |id| [opcode::TIMESTAMP, opcode::NUMBER].iter().any(|it| programs.get(id).has_opcode(*it));
            *reads_clock = effect.programs.is_empty() || effect.programs.keys().copied().any(reads);
        }
    }

    /// The problem of a step that succeeded when it was recorded.
    fn failure(
        &mut self,
        head: &Head,
        step: &ReplayedStep,
        recorded: &recording::RecordedStep,
        outcome: &Outcome,
    ) -> usize {
        let contract = head.accounts.get(&step.target).and_then(|account| self.history.role(*account));
        let name = contract.map_or_else(|| step.target.to_string(), |id| self.history.build.contract(id).name.clone());
        let what = match function_name(&recorded.action) {
            Some(function) => format!("`{name}.{}`", function.escape_debug()),
            None if step.is_deployment() => format!("`new {name}`"),
            None => format!("a call of `{name}`"),
        };
        let kind = match () {
            () if head.has_flipped => ProblemKind::Flipped,
            () if recorded.differs => ProblemKind::Inherent,
            () => ProblemKind::Other,
        };
        self.problem(contract, format!("{what} now ends with {}", outcome.told(|_| None)), kind)
    }

    fn problem(&mut self, contract: Option<ContractId>, why: String, kind: ProblemKind) -> usize {
        let problems = &mut self.history.problems;
        problems.iter().position(|problem| (&problem.why, problem.kind) == (&why, kind)).unwrap_or_else(|| {
            problems.push(Problem { contract, why, steps: 0, kind });
            problems.len() - 1
        })
    }

    /// Adds an account that the current step creates.
    fn add(&mut self, head: &mut Head, address: Address) -> usize {
        let History { accounts, steps, .. } = &mut self.history;
        head.accounts.insert(address, accounts.len());
        accounts.push(Account { address, born: steps.len(), ..Account::default() });
        accounts.len() - 1
    }
}

impl Head {
    fn follow(&self, recorded: Address) -> Address {
        self.moved.get(&recorded).copied().unwrap_or(recorded)
    }
}

fn function_name(action: &Action) -> Option<&str> {
    let Action::Call(call) = action else { return None };
    call.function.as_ref()?.split('(').next()
}
