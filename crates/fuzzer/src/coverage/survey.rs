//! A [`Survey`] is a snapshot of a campaign's coverage, by contract, function and block. It is conservative: a function
//! counts as always reverting only after many calls, and a block as unreachable only with a proof. Blocking branches
//! are looked up on demand (`unreached.rs`) while the sessions exist: a survey holds them weakly.

use super::{
    assertions,
    never_succeeded::{FurthestCall, NeverSucceeded, Unsucceeded},
    outlines,
    variables::{CheckedVariables, IdleWrites, Unchanged},
};
use crate::{
    session::{
        Session,
        call_records::{CallRecord, MANY_CALLS},
        findings::ends_in_own_contract,
        panics::skip_for_panic,
        sessions::skipped_oracles,
        successes::{Ran, Successes},
        tallies::Tallies,
        worlds::Worlds,
    },
    target::{At, asserting},
};
use bellwether_evm::code::{BlockId, ProgramId, ProgramOutline, Programs, Stage};
use bellwether_evm::evm::BlockSet;
use bellwether_fork::panics::Activity;
use bellwether_oracle::{
    oracle::{Place, UserCheck, Violation, enabled, traits},
    proof::Skip,
};
use bellwether_search::corpus::{ReachedBy, Share};
use bellwether_source::{
    compile::{Build, ContractId, Source, SourceId, SourceRange},
    project::Products,
    spec::AnnotationId,
};
use bellwether_world::harness::Harness;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::{Arc, Weak},
};

/// The state of a block of code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum BlockState {
    /// The block was executed.
    Reached,
    /// Neither reached nor proved to be unreachable.
    Open,
    /// No call can reach the block, in any state.
    Unreachable,
}

/// The coverage summary of a campaign.
#[derive(Debug, Clone, Default)]
pub struct Survey {
    /// Each contract that has a session on the newest build.
    pub contracts: Vec<ContractSurvey>,
    /// Each program that these sessions may run.
    pub programs: BTreeMap<ProgramId, ProgramSurvey>,
}

/// The coverage summary of a contract.
#[derive(Debug, Clone)]
pub struct ContractSurvey {
    /// The contract's harness, as in [`Progress`](crate::Progress).
    pub harness: Arc<Harness>,
    /// Transactions executed.
    pub executions: u64,
    /// Transactions that succeeded.
    pub succeeded: u64,
    /// The reason why fuzzing was abandoned, if it was.
    pub given_up: Option<String>,
    /// Edges of the branches in its source that any session took, tests included.
    pub branches: Share,
    /// Whether the contract has assertions and all are proved to hold for any call.
    pub assertions_hold: bool,
    /// The functions and modifiers in its code, in the order of their sources.
    pub functions: Vec<FunctionSurvey>,
    /// The state-changing functions whose every call reverted.
    pub never_succeeded: Vec<NeverSucceeded>,
    /// The call that got furthest in each of them.
    pub furthest_calls: Vec<FurthestCall>,
    /// The names of its state-changing functions that have not succeeded yet, after few calls.
    pub(crate) untried: Vec<String>,
    /// Whether its runtime code ran at all.
    pub(crate) is_entered: bool,
    /// The definitions of the functions that ran in a successful call of the fuzzer.
    pub(crate) passed: BTreeSet<SourceRange>,
    /// The definitions of the functions that ran in a test's `setUp()`.
    pub(crate) set_up: BTreeSet<SourceRange>,
    /// The functions that an oracle could not finish checking, each with the reason.
    pub unjudged: BTreeMap<SourceRange, Skip>,
    /// Why some oracles did not run on the contract, if so.
    pub(crate) skipped_oracles: Option<Skip>,
    /// Set if the work on one of its worlds has panicked.
    pub(crate) internal_error: Option<Skip>,
    /// The `assert`s in its runtime code, apart from those of dependencies.
    pub(crate) own_assertions: Vec<SourceRange>,
    /// The `assert`s that were evaluated in a successful call of the fuzzer, and have no finding. Each has the number of
    /// transactions that evaluated it, or zero if that is not known.
    pub(crate) held_assertions: BTreeMap<SourceRange, u64>,
    /// The `assert`s that no call has evaluated, unless that is proved impossible.
    pub(crate) unreached_assertions: Vec<SourceRange>,
    pub(crate) idle_writes: IdleWrites,
    /// Whether some evidence may come from a state that the new code does not reach.
    pub(crate) has_unconfirmed_states: bool,
    /// The edited lines that have not had their share of the search.
    pub(crate) searched_lines: BTreeSet<(SourceId, u32)>,
    /// The functions on which a token standard held. Empty if the contract violates one.
    pub(crate) held_standard: BTreeSet<SourceRange>,
    /// The state that each annotation names and no call has changed.
    pub(crate) unchanged: BTreeMap<AnnotationId, Unchanged>,
    /// The functions that needed missing fork state, each with the reason.
    pub(crate) fork_gaps: BTreeMap<SourceRange, String>,
    /// The oracle and location of each error or warning that a call of the contract causes in one of its worlds.
    pub(crate) failures: Vec<(&'static str, Place)>,
    /// Which contracts of the build are production code.
    pub(crate) products: Products,
    /// The checks of annotations in all sessions.
    pub(crate) tallies: Arc<Tallies>,
    /// The session with the highest coverage, for further queries while it exists.
    pub(crate) session: Weak<Session>,
    /// Its sessions in all worlds.
    pub(crate) sessions: Vec<Weak<Session>>,
}

/// The coverage summary of a function in one contract.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FunctionSurvey {
    /// Its definition.
    pub definition: SourceRange,
    /// The best state of its blocks.
    pub state: BlockState,
    /// The function's branch coverage, in edges.
    pub branches: Share,
    /// The revert details, if the function was called many times and always reverted.
    pub always_reverted: Option<AlwaysReverted>,
}

/// How all calls of a function reverted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AlwaysReverted {
    /// The first call's outcome: `revert "early"`.
    pub first: String,
    /// The last source branch that the first call executed, if any.
    pub at: Option<SourceRange>,
    /// Whether `at` was the last branch of every call.
    pub all_there: bool,
}

/// The coverage of a program, over all sessions.
#[derive(Debug, Clone)]
pub struct ProgramSurvey {
    /// The build that it belongs to.
    pub build: Arc<Build>,
    /// Its lines and functions.
    pub outline: Arc<ProgramOutline>,
    /// The state of each of its blocks.
    pub blocks: Vec<BlockState>,
}

/// The line coverage of a file.
#[derive(Debug, Clone)]
pub struct FileSurvey<'a> {
    /// The file, as it was compiled.
    pub source: &'a Source,
    /// The best state of the blocks of each line with code, by line, from 1.
    pub lines: BTreeMap<u32, BlockState>,
}

/// The files with code of these programs that `is_wanted` accepts, sorted by path.
pub fn file_surveys(
    programs: &BTreeMap<ProgramId, ProgramSurvey>,
    is_wanted: impl Fn(&Path) -> bool,
) -> Vec<FileSurvey<'_>> {
    let mut files: BTreeMap<&Path, FileSurvey<'_>> = BTreeMap::new();
    let mut wanted: BTreeMap<&Path, bool> = BTreeMap::new();
    for ProgramSurvey { build, outline, blocks } in programs.values() {
        for ((source, line), state) in outline.line_states(|block| blocks.get(block.0 as usize).copied()) {
            let source: &Source = build.source(source);
            if !*wanted.entry(&source.path).or_insert_with(|| is_wanted(&source.path)) {
                continue;
            }
            let file = || FileSurvey { source, lines: BTreeMap::new() };
            let known = files.entry(&source.path).or_insert_with(file).lines.entry(line).or_insert(state);
            *known = (*known).min(state);
        }
    }
    files.into_values().collect()
}

/// For each program, the contract and the coverage of every session that runs it.
type Runners<'a> = BTreeMap<ProgramId, Vec<(ContractId, ReachedBy<'a>)>>;

impl Survey {
    /// The files with code that `is_wanted` accepts, sorted by path.
    pub fn files(&self, is_wanted: impl Fn(&Path) -> bool) -> Vec<FileSurvey<'_>> {
        file_surveys(&self.programs, is_wanted)
    }

    /// The programs of this survey, with only the blocks that some runs on their builds have entered. It has no contracts.
    pub fn of_runs(&self, runs: &[(&Arc<Build>, &BlockSet)]) -> Self {
        let mut programs = self.programs.clone();
        for (id, program) in &mut programs {
            let on_build = runs.iter().filter(|(build, _)| Arc::ptr_eq(build, &program.build));
            let entered = Vec::from_iter(on_build.map(|(_, blocks)| blocks.of(*id)));
            for (state, block) in program.blocks.iter_mut().zip((0..).map(BlockId)) {
                *state = if entered.iter().any(|has| has(block)) { BlockState::Reached } else { BlockState::Open };
            }
        }
        Self { programs, ..Self::default() }
    }

    /// The survey of these contracts. During a rebase, only sessions on the newest build count.
    pub fn of(contracts: &[Worlds<'_>]) -> Self {
        let all = || contracts.iter().flat_map(Worlds::sessions);
        let Some(newest) = all().max_by_key(|session| (session.generation, !session.is_outdated)) else {
            return Self::default();
        };
        let programs = newest.harness.programs.clone();
        let is_newest = |session: &Session| Arc::ptr_eq(&session.harness.programs, &programs);
        let mut survey = Self::default();
        let (mut runners, mut successes, mut tallies) = (Runners::new(), Successes::default(), Tallies::default());
        for session in all().filter(|session| is_newest(session)) {
            successes.merge(&session.shared.successes());
            tallies.merge(&session.shared.tallies());
            for id in session.harness.code() {
                survey.add(session, *id);
                runners.entry(*id).or_default().push((session.harness.contract, session.coverage.alone()));
            }
        }
        let tallies = Arc::new(tallies);
        let findings = all().filter(|session| is_newest(session)).flat_map(|session| session.findings());
        let violations = Vec::from_iter(findings.map(|finding| finding.violation));
        for worlds in contracts.iter().filter(|worlds| is_newest(worlds.first())) {
            let of_contract = || worlds.survey(&survey.programs, &runners, (&successes, &tallies), &violations);
            let of_contract = worlds.first().contain(Activity::Reporting, of_contract);
            survey.contracts.extend(of_contract);
        }
        survey
    }

    fn add(&mut self, session: &Session, id: ProgramId) {
        let harness = &session.harness;
        let program = self.programs.entry(id).or_insert_with(|| ProgramSurvey {
            build: harness.build.clone(),
            outline: outlines::outline(harness, id),
            blocks: vec![BlockState::Open; harness.programs.get(id).blocks.len()],
        });
        let (blocks, reached) = (program.blocks.iter_mut().zip((0..).map(BlockId)), session.coverage.alone());
        for (state, block) in blocks.filter(|(state, _)| **state != BlockState::Reached) {
            // A proof of unreachability holds in all sessions.
            match state_by(session, &reached, (id, block)) {
                BlockState::Open => {}
                known => *state = known,
            }
        }
    }
}

/// The coverage state of a block.
pub(super) fn state_of(session: &Session, at: At) -> BlockState {
    state_by(session, &session.coverage.alone(), at)
}

fn state_by(session: &Session, reached: &ReachedBy<'_>, (program, block): At) -> BlockState {
    if reached.has_block(session.harness.contract, program, block) {
        BlockState::Reached
    } else if session.shared.unreachable().is_some_and(|blocks| blocks.contains(&(program, block))) {
        BlockState::Unreachable
    } else {
        BlockState::Open
    }
}

/// Tries to prove the open targets and the contract's uncovered blocks unreachable.
pub(crate) fn prove_unreachable(session: &Session, stop: &dyn Fn() -> bool) {
    let programs: &Programs = &session.harness.programs;
    let blocks = own_programs(&session.harness).into_iter();
    let blocks = blocks.flat_map(|id| programs.get(id).code_blocks().map(move |block| (id, block)));
    let open: Vec<At> = blocks.filter(|at| state_of(session, *at) == BlockState::Open).collect();
    if let Some(unreachable) = session.steering.prove(&open, stop) {
        session.shared.set_unreachable(unreachable);
    }
}

/// The functions that were called many times and always reverted, each with its first revert.
fn reverting(session: &Session) -> BTreeMap<SourceRange, AlwaysReverted> {
    let records = session.call_records();
    let reverted = |record: &CallRecord| always_reverted(session, record);
    let all =
        records.0.iter().filter_map(|(call, record)| Some((session.harness.definition(*call)?, reverted(record))));
    let all: Vec<(SourceRange, Option<AlwaysReverted>)> = all.collect();
    // Two contracts of the world may have the same function.
    let others: BTreeSet<SourceRange> =
        all.iter().filter(|(_, reverted)| reverted.is_none()).map(|(definition, _)| *definition).collect();
    let reverting = all.into_iter().filter(|(definition, _)| !others.contains(definition));
    reverting.filter_map(|(definition, reverted)| Some((definition, reverted?))).collect()
}

pub fn fork_gaps(session: &Session) -> Vec<(SourceRange, String)> {
    let records = session.call_records();
    let gaps = records.0.iter().filter_map(|(call, record)| Some((*call, record.fork_gap()?)));
    gaps.filter_map(|(call, why)| Some((session.harness.definition(call)?, why))).collect()
}

fn unjudged(session: &Session) -> Vec<(SourceRange, Skip)> {
    let config = session.config();
    let records = session.call_records();
    let skips = records.0.iter().filter_map(|(call, record)| {
        let unjudged = record.unjudged.iter().find(|(oracle, _)| config.looks_for(oracle)).map(|(_, skip)| skip);
        let unfollowed = if record.is_followed { None } else { record.unfollowed.as_ref() };
        let skip = unjudged.or(record.unfinished.as_ref()).or(unfollowed)?;
        Some((session.harness.definition(*call)?, skip.clone()))
    });
    skips.collect()
}

fn held_standard(session: &Session) -> Vec<SourceRange> {
    let records = session.call_records();
    let held = records.0.iter().filter(|(call, record)| {
        record.held_standard && session.harness.contract_of(call.target) == Some(session.harness.contract)
    });
    held.filter_map(|(call, _)| session.harness.definition(*call)).collect()
}

fn always_reverted(session: &Session, record: &CallRecord) -> Option<AlwaysReverted> {
    let first = session.describe_outcome(record.always_reverted(MANY_CALLS)?);
    let at = record.reverted_at.and_then(|(program, pc)| session.harness.programs.get(program).range(pc));
    Some(AlwaysReverted { first, at, all_there: !record.reverted_elsewhere })
}

/// The creation and runtime programs of a contract.
pub(super) fn own_programs(harness: &Harness) -> [ProgramId; 2] {
    [Stage::Creation, Stage::Runtime].map(|stage| harness.programs.id(harness.contract, stage))
}

impl Worlds<'_> {
    /// The coverage state of a block.
    fn state_of(&self, reached: &ReachedBy<'_>, (program, block): At) -> BlockState {
        if reached.has_block(self.first().harness.contract, program, block) {
            BlockState::Reached
        } else if self.is_unreachable((program, block)) {
            BlockState::Unreachable
        } else {
            BlockState::Open
        }
    }

    /// Whether the contract has assertions, and all are proved to hold.
    fn assertions_hold(&self) -> bool {
        if self.first().shared.unreachable().is_none() {
            return false;
        }
        let harness = &self.first().harness;
        let failing = |id: ProgramId| {
            let program = harness.programs.get(id);
            // The runtime code inside creation code is data.
            let code = program.code_blocks().len();
            let failing = asserting(program).into_iter().filter(move |block| (block.0 as usize) < code);
            failing.map(move |block| (id, block))
        };
        let mut failing = own_programs(harness).into_iter().flat_map(failing).peekable();
        let reached = self.reached();
        failing.peek().is_some() && failing.all(|at| self.state_of(&reached, at) == BlockState::Unreachable)
    }

    fn held_standard(&self) -> BTreeSet<SourceRange> {
        let is_checked = enabled(&self.first().config()).any(|oracle| oracle.traits().checks_conformance);
        let mut findings = self.sessions().iter().flat_map(|session| session.findings());
        if !is_checked || findings.any(|finding| traits(finding.violation.oracle).checks_conformance) {
            return BTreeSet::new();
        }
        self.sessions().iter().flat_map(|session| held_standard(session)).collect()
    }

    fn failures(&self) -> Vec<(&'static str, Place)> {
        let findings =
            self.sessions().iter().filter(|session| !session.is_outdated).flat_map(|session| session.findings());
        let own = findings.filter(|finding| finding.is_serious() && ends_in_own_contract(finding));
        let mut failures = Vec::new();
        for finding in own {
            failures.extend(finding.duplicate_places().into_iter().map(|place| (finding.violation.oracle, place)));
        }
        failures
    }

    /// Coverage counts from every session, as it does for lines, so that lenses, gutter and hovers agree.
    fn survey(
        &self,
        programs: &BTreeMap<ProgramId, ProgramSurvey>,
        runners: &Runners<'_>,
        (successes, tallies): (&Successes, &Arc<Tallies>),
        violations: &[Violation],
    ) -> ContractSurvey {
        let harness = &self.first().harness;
        let ran = self.sessions().iter().filter(|session| session.executions() > 0);
        let reverting: Vec<_> = ran.map(|session| reverting(session)).collect();
        // A function that succeeds in one world does not always revert.
        let always_reverted = |definition: &SourceRange| {
            let all: Option<Vec<&AlwaysReverted>> = reverting.iter().map(|of_world| of_world.get(definition)).collect();
            all?.into_iter().next().cloned()
        };
        let edges = |id: ProgramId, branches: &[u32]| {
            let has_edge =
                |pc, taken| runners[&id].iter().any(|(contract, reached)| reached.has_edge(*contract, id, pc, taken));
            let (covered, known) = harness.programs.get(id).covered_outcomes(&harness.build, branches, has_edge);
            Share { covered, known }
        };
        let checks_assertions =
            enabled(&self.first().config()).any(|oracle| oracle.traits().user_check == Some(UserCheck::Assertion));
        let mut held_assertions = BTreeMap::new();
        let (mut functions, mut passed, mut set_up) = (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
        let [_, runtime] = own_programs(harness);
        // For a function in both programs, the runtime code wins.
        for id in own_programs(harness) {
            let ProgramSurvey { outline, blocks, .. } = &programs[&id];
            let state = |block: &BlockId| blocks[block.0 as usize];
            for function in &outline.functions {
                let selector = outlines::selector(harness, id, function.definition);
                let is_in = |ran: &Ran| {
                    selector.is_some_and(|selector| ran.selectors.contains(&(id, selector)))
                        || function.ran(harness.programs.get(id), ran.blocks.of(id))
                };
                let is_passed = is_in(&successes.own);
                if is_passed && checks_assertions {
                    for assertion in assertions::held(harness, (id, function), &successes.own.blocks, violations) {
                        let count =
                            if id == runtime { assertions::evaluations(self, (id, function), assertion) } else { 0 };
                        held_assertions.insert(assertion, count);
                    }
                }
                passed.extend(is_passed.then_some(function.definition));
                set_up.extend(is_in(&successes.in_set_up).then_some(function.definition));
                let survey = FunctionSurvey {
                    definition: function.definition,
                    state: function.blocks.iter().map(state).min().unwrap_or(BlockState::Open),
                    branches: edges(id, &function.branches),
                    always_reverted: always_reverted(&function.definition).filter(|_| !is_passed),
                };
                functions.insert(function.definition, survey);
            }
        }
        let is_entered = programs[&runtime].blocks.contains(&BlockState::Reached);
        let Unsucceeded { never: never_succeeded, furthest_calls, mut untried } = self.unsucceeded(successes);
        if !is_entered && self.executions() >= MANY_CALLS {
            // Its address has other code, so more calls would not help.
            untried.clear();
        }
        let variables = CheckedVariables::of(harness);
        let state_of = |block: BlockId| programs[&runtime].blocks[block.0 as usize];
        let is_unreached = |assertion: &SourceRange| {
            let blocks = assertions::blocks(harness.programs.get(runtime), &programs[&runtime].outline, *assertion);
            checks_assertions && blocks.into_iter().map(state_of).min() == Some(BlockState::Open)
        };

        ContractSurvey {
            own_assertions: variables.assertions().collect(),
            unreached_assertions: variables.assertions().filter(is_unreached).collect(),
            idle_writes: variables.idle_writes(harness, tallies, &successes.in_set_up, |block| {
                state_of(block) == BlockState::Unreachable
            }),
            harness: harness.clone(),
            executions: self.executions(),
            succeeded: self.succeeded(),
            given_up: self.given_up(),
            branches: edges(runtime, harness.programs.get(runtime).source_jumps(&harness.build)),
            never_succeeded,
            furthest_calls,
            untried,
            is_entered,
            passed,
            set_up,
            fork_gaps: self.sessions().iter().flat_map(|session| fork_gaps(session)).collect(),
            unjudged: self.sessions().iter().flat_map(|session| unjudged(session)).collect(),
            skipped_oracles: self.sessions().iter().find_map(|session| skipped_oracles(session)),
            internal_error: self.sessions().iter().find_map(|session| session.first_panic()).map(skip_for_panic),
            held_assertions,
            has_unconfirmed_states: self
                .sessions()
                .iter()
                .any(|session| !session.shared.kept_states().unconfirmed.is_empty()),
            searched_lines: assertions::searched_lines(self),
            held_standard: self.held_standard(),
            unchanged: variables.unchanged(harness, &tallies.variables, &successes.in_set_up),
            failures: self.failures(),
            products: harness.build.products(&self.first().config()),
            tallies: tallies.clone(),
            assertions_hold: self.assertions_hold(),
            functions: functions.into_values().collect(),
            session: Arc::downgrade(self.farthest()),
            sessions: self.sessions().iter().map(|session| Arc::downgrade(session)).collect(),
        }
    }
}
