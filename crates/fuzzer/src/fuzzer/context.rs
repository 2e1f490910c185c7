//! The [`Context`] is the state shared by a fuzzer's stages: the RNG, the local corpus, and facts learned about the
//! contract. Its methods run transactions (`execute.rs`), deploy worlds, and pick inputs.

use super::{
    cost::Cost, credit::Credit, dictionary::dictionary, enablers::Enablers, evaluations::Evaluations,
    examples::Examples, experiments::Experiments, frontier::Frontier, invariants::Invariants, keys::KnownKeys,
    leads::Leads, light_runs::LightRuns, sampling::Sampling, setups::Setups, successes::Successes,
    target_calls::TargetCalls,
};
use crate::session::{Session, call_records::CallRecords};
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_evm::evm::{Executor, signatures::SIGNERS, spread};
use bellwether_oracle::oracle::OracleSet;
use bellwether_search::{
    corpus::{LocalCorpus, Shared, State},
    search::{PackedSlots, Search},
    tuning::{
        Tuning,
        overrides::{self, search_rng},
    },
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Generator, Setup, Transaction},
    world::{INITIAL_BALANCE, World, repair::Guards},
};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

/// The setup or call that a fuzzer is running. The whole sequence is built from it only on request.
#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation for each call")]
pub(super) enum InFlight {
    Nothing,
    Setup(Setup),
    Call(Arc<State>, Transaction),
}

/// The state that the stages of one fuzzer share.
pub(super) struct Context {
    pub(super) session: Arc<Session>,
    pub(super) index: usize,
    pub(super) tuning: Arc<Tuning>,
    pub(super) oracles: OracleSet,
    pub(super) rng: ChaCha8Rng,
    pub(super) generator: Generator,
    /// States right after a setup, each with other arguments.
    pub(super) roots: Vec<Arc<State>>,
    pub(super) corpus: LocalCorpus,
    pub(super) successes: Successes,
    pub(super) examples: Examples,
    pub(super) frontier: Frontier,
    pub(super) evaluations: Evaluations,
    pub(super) guards: Guards,
    pub(super) enablers: Enablers,
    pub(super) search: Search,
    pub(super) target_calls: TargetCalls,
    /// The version of the targets for which the distances of missed branches were measured.
    pub(super) steered_for: Option<u64>,
    /// Transactions since new code was last reached.
    pub(super) stale: u64,
    /// The transactions that have reached new code.
    pub(super) discoveries: u64,
    /// Transactions since the fuzzer was created; the clock for waiting objectives.
    pub(super) clock: u64,
    /// The words that the dispatcher compares calldata with.
    pub(super) selectors: HashSet<U256>,
    /// The maximum number of calls that lead to a kept state.
    pub(super) max_depth: usize,
    pub(super) setups: Setups,
    pub(super) keys: KnownKeys,
    pub(super) cost: Cost,
    pub(super) credit: Credit,
    pub(super) sampling: Sampling,
    pub(super) experiments: Experiments,
    /// Whether a fuzz test has not had its first inputs. Until then, slow unit tests wait and other fuzz tests have a gas cap.
    pub(super) has_untried_tests: bool,
    /// Whether other work waits for the search of a new check in this slice.
    pub(super) puts_check_first: bool,
    /// The stages and techniques that a benchmark switched off.
    pub(super) without: Vec<String>,
    pub(super) invariants: Invariants,
    /// The call outcomes since the last slice.
    pub(super) records: CallRecords,
    pub(super) leads: Leads,
    pub(super) light_runs: LightRuns,
    /// The setup or call that is being run, reported if it panics.
    pub(super) in_flight: InFlight,
}

impl Context {
    /// Creates the context of fuzzer `index` of a session.
    pub(super) fn new(session: Arc<Session>, index: usize) -> Self {
        let harness = &session.harness;
        let mut generator = Generator::new(harness.calls.clone(), harness.senders(), accounts(harness));
        if harness.kind() == HarnessKind::Contract {
            generator.max_value = INITIAL_BALANCE;
        }
        if harness.calls.signs {
            generator.accounts.push(SIGNERS[0].address);
            generator.senders.extend((!harness.has_fixed_setup()).then_some(SIGNERS[0].address));
        }
        if session.techniques.dictionary {
            generator.dictionary = dictionary(&session);
        }
        let is_test = harness.kind() != HarnessKind::Contract && harness.has_fixed_setup();
        let has_fuzz_tests = harness.calls.rules().properties.iter().any(|property| property.kind.is_drawn());
        let tuning = if is_test { Arc::new(session.tuning.of_tests()) } else { session.tuning.clone() };
        let max_depth = harness.calls.rules().max_calls.map_or(tuning.max_depth, |calls| calls.min(tuning.max_depth));
        let mut experiments = Experiments::default();
        experiments.join(&session);
        Self {
            experiments,
            has_untried_tests: has_fuzz_tests,
            cost: Cost::of(harness.kind()),
            credit: Credit::default(),
            sampling: Sampling::default(),
            puts_check_first: false,
            without: overrides::without(),
            tuning,
            oracles: session.oracles(),
            // Fuzzers of one session, and sessions of one campaign, draw different numbers.
            rng: search_rng(session.seed ^ seed_salt(index, harness)),
            generator,
            roots: Vec::new(),
            corpus: LocalCorpus::new(session.tuning.clone()),
            successes: Successes::default(),
            examples: Examples::default(),
            frontier: Frontier::new(&session),
            evaluations: Evaluations::default(),
            guards: Guards::default(),
            enablers: Enablers::default(),
            search: Search::new(
                session.techniques.search(),
                packed(harness),
                session.tuning.clone(),
                session.meter.clone(),
            ),
            target_calls: TargetCalls::of(&session.targets),
            steered_for: None,
            stale: 0,
            discoveries: 0,
            clock: 0,
            selectors: selectors(harness),
            max_depth,
            setups: Setups::default(),
            keys: KnownKeys::default(),
            invariants: Invariants::default(),
            records: CallRecords::default(),
            leads: Leads::default(),
            light_runs: LightRuns::default(),
            in_flight: InFlight::Nothing,
            session,
            index,
        }
    }

    /// Continues in the session of the next build, which runs the same code.
    pub(super) fn migrate_to(&mut self, session: Arc<Session>) {
        self.oracles = session.oracles().in_place_of(&mut self.oracles);
        self.generator.calls = session.harness.calls.clone();
        self.search.set_packed(packed(&session.harness));
        self.experiments.join(&session);
        self.session = session;
    }

    /// Resets the executor and temporary flags after an interrupted step.
    pub(super) fn recover(&mut self, executor: &mut Executor) {
        *executor = self.session.harness.executor();
        executor.set_instruments(self.oracles.instruments());
        (self.cost.is_uncapped, self.sampling.takes_all, self.oracles.may_search) = (false, false, true);
        self.sampling.takes_conformance = false;
        self.light_runs.are_allowed = false;
    }

    /// Adds the entries and states that other fuzzers of the session shared since `cursor`, and advances that.
    pub(super) fn poll_shared(&mut self, cursor: &mut u64) {
        let (poll, next) = self.session.shared.poll(self.index, *cursor);
        *cursor = next;
        for shared in poll {
            match shared {
                Shared::Entry(entry) if !self.can_vary(&entry.transaction) => {}
                Shared::Entry(entry) => {
                    self.queue_objectives(&entry);
                    self.corpus.keep(entry);
                }
                Shared::State(state) => {
                    let rng = &mut self.rng;
                    self.examples.add(&state, &self.generator.calls, rng);
                    self.corpus.keep_state(state, |count| rng.random_range(0..count));
                }
            }
        }
    }

    pub(super) fn uses(&self, stage: &str) -> bool {
        self.without.iter().all(|name| name != stage)
    }

    /// Drops entries and states that the session has evicted.
    pub(super) fn follow_evictions(&mut self) {
        if self.corpus.evictions != self.session.shared.evictions() {
            self.corpus.evictions = self.session.shared.evictions();
            let kept = self.session.shared.kept();
            self.corpus.retain(&kept);
            self.examples.retain(&kept);
            self.frontier.retain(&kept);
            self.evaluations.retain(&kept);
            self.search.retain(&kept, &self.session.meter);
            self.leads.clear();
        }
    }
}

/// The EOAs that address arguments are drawn from.
fn accounts(harness: &Harness) -> Vec<Address> {
    match harness.crytic().filter(|_| harness.has_fixed_setup()) {
        Some(config) => [config.senders(), &[config.deployer()], &harness.world.people].concat(),
        None if harness.recorded().is_some() => harness.senders(),
        None => World::senders(),
    }
}

/// The selectors of all functions, as words.
fn selectors(harness: &Harness) -> HashSet<U256> {
    let functions = harness.calls.instances().iter().flat_map(|instance| &instance.interface.functions);
    let selectors = functions.filter_map(|function| function.selector);
    selectors.map(|selector| U256::from(u32::from_be_bytes(selector))).collect()
}

/// The slots that hold several variables, with the offset and size in bits of each.
fn packed(harness: &Harness) -> PackedSlots {
    let mut packed: PackedSlots = PackedSlots::default();
    for instance in harness.calls.instances() {
        let Some(layout) = &instance.layout else { continue };
        for variable in &layout.storage {
            let size = layout.types.get(&variable.storage_type).and_then(|ty| ty.number_of_bytes.parse::<usize>().ok());
            if let (Ok(slot), Some(bytes)) = (variable.slot.parse::<U256>(), size)
                && bytes < 32
            {
                packed.entry((instance.address, slot)).or_default().push((8 * variable.offset as usize, 8 * bytes));
            }
        }
    }
    packed
}

/// A salt for the seed, distinct for each fuzzer of each contract.
fn seed_salt(index: usize, harness: &Harness) -> u64 {
    let world = u64::from(harness.suite().is_some()) << 63;
    spread((index as u64 ^ (u64::from(harness.contract.0) << 32) ^ world).wrapping_add(0x9e37_79b9_7f4a_7c15))
}
