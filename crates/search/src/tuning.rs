//! [`Tuning`] holds the search parameters. Unless another source is given, the defaults are heuristics, tuned on seeds
//! 1 to 24 of the `ablation` benchmark; reported results use seeds 101 to 124. `cargo bench --bench ablation -- sweep
//! NAME VALUES` measures other values. Memory limits are defined beside the code that they bound.

pub mod overrides;

/// Declares the parameters, their defaults, and access by name.
macro_rules! tuning {
    ($( $(#[$doc:meta])* $name:ident: $type:ty = $value:expr; )*) => {
        /// The search parameters.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub struct Tuning {
            $( $(#[$doc])* pub $name: $type, )*
        }

        impl Default for Tuning {
            fn default() -> Self {
                Self { $( $name: $value, )* }
            }
        }

        impl Tuning {
            /// The names of all parameters.
            pub const NAMES: &[&str] = &[$( stringify!($name), )*];

            /// Sets a parameter by name. Returns `false` if the name is unknown or the value is out of range.
            pub fn set(&mut self, name: &str, value: u64) -> bool {
                match name {
                    $( stringify!($name) => <$type>::try_from(value).map(|value| self.$name = value).is_ok(), )*
                    _ => false,
                }
            }
        }
    };
}

tuning! {
    // The stages of the loop.

    /// The percentage of random walks that are a single call from a saved state.
    single_call_percent: u32 = 40;
    /// Mutations of the last transaction of an entry when it is picked.
    mutations_per_entry: u32 = 16;
    /// The maximum number of state-changing calls in a walk.
    max_walk: u32 = 6;
    /// The sequence length at which a state is no longer extended.
    max_depth: usize = 64;
    /// The number of preceding calls whose arguments are reused.
    related_calls: usize = 4;
    /// The number of most recent states that are preferred as starting points.
    latest_states: usize = 24;
    /// The mean number of steps between attempts at another deployment.
    redeploy_interval: u32 = 512;
    /// The maximum number of deployments, with different arguments, that are fuzzed side by side.
    roots: usize = 8;
    /// The maximum number of uncovered context-sensitive edges that one run adds as objectives.
    max_contexts_per_run: usize = 32;
    /// Stored values below this are too common to add to the dictionary.
    least_learned_word: u64 = 256;

    /// A contract waits one more scheduling round for every this many transactions without new coverage.
    idle_after: u64 = 256;
    /// The maximum number of scheduling rounds that a contract waits.
    most_rounds: u64 = 64;
    /// Multiplies the wait of a contract that is assigned to another machine. A heuristic.
    elsewhere_rounds: u64 = 8;

    // Attempts of the search.

    /// Transactions without new coverage before the search starts.
    stale_after: u64 = 12;
    /// Rounds of one attempt, each from an input that came closer.
    attempt_rounds: usize = 3;
    /// The maximum budget of an attempt, in transactions, including its nested searches and computation.
    attempt_budget: u64 = 640;
    /// The budget of a first attempt, in transactions. It doubles with each retry.
    first_attempt_budget: u64 = 160;
    /// The number of initial attempts per objective that fit polynomials. The fit is the same from every input.
    fitting_attempts: u32 = 4;
    /// The number of initial attempts per objective that use input prediction. Later ones use it half the time.
    predicting_attempts: u32 = 4;
    /// How often per attempt an argument is replaced by another argument of the same type.
    repeated_words: usize = 6;
    /// The maximum nesting of searches for a required storage value.
    storage_depth: u32 = 3;
    /// The number of saved states that an attempt tries as other starting points.
    elsewhere_states: usize = 4;
    /// The maximum number of storage slots examined per run.
    looked_slots: usize = 16;
    /// The longest branch prefix that the search accepts, since it must preserve every branch in it.
    max_prefix: usize = 1_024;
    /// The number of preceding edges that distinguish a run's visits to one branch.
    edge_context: usize = 3;
    /// The maximum number of a transaction's input words probed per round.
    probed_words: usize = 24;
    /// The number of initial attempts that probe with a step of 1. Later ones take larger steps.
    unit_probes: u32 = 2;
    /// The maximum number of input words of earlier transactions probed per round.
    probed_earlier_words: usize = 12;
    /// The maximum number of setup arguments probed per attempt.
    probed_setup_words: usize = 16;
    /// The number of retries per objective that probe setup arguments, which reruns the setup.
    setup_attempts: u32 = 2;
    /// The number of other deployments compared before setup arguments are probed.
    compared_roots: usize = 4;
    /// The number of preceding transactions whose inputs are probed.
    probed_earlier_calls: usize = 4;
    /// The number of solutions of one model that are executed.
    solutions: usize = 3;
    /// Steps of the secant method on one word.
    secant_steps: usize = 6;
    /// The number of input words for which a curve is fitted to solve an equality.
    fitted_words: usize = 3;
    /// The number of writers that are tried for a required storage value.
    writers_per_slot: usize = 4;
    /// The maximum repeats of a writer that keeps moving a slot towards its target value.
    writer_repeats: usize = 16;

    // The queue of objectives.

    /// Closest entries kept for one objective (sFuzz §3.2 keeps one).
    closest_entries: usize = 2;
    /// The most recent entries kept per objective, for alternative paths.
    latest_entries: usize = 2;
    /// An objective's back-off after its first failed attempt, in transactions. Each failure adds a quarter.
    objective_wait: u64 = 64;
    /// The maximum back-off, in transactions.
    max_objective_wait: u64 = 1 << 30;
    /// A failed attempt raises the rank by one per this many transactions.
    costly_attempt: u64 = 128;
    /// The rank penalty of a compiler-generated branch, in failed attempts.
    generated_code_rank: u32 = 3;
    /// The rank penalty of a context-sensitive edge, so that uncovered edges come first.
    context_rank: u32 = 2;
    /// The rank penalty of an objective that is assigned to another machine, in failed attempts.
    elsewhere_rank: u32 = 2;
    /// Objectives within this many CFG blocks of a target count as near it.
    near_target: u32 = 8;

    // The corpus of a fuzzer.

    /// The number of shortest paths kept per edge set, so that loops cannot fill the corpus.
    paths_per_edges: usize = 4;
    /// The corpus size beyond which only entries with new coverage are kept.
    max_entries: usize = 4_096;
    /// The maximum number of saved states.
    max_states: usize = 512;
    /// How often a new minimum or maximum of a slot saves a state. Without a limit, a counter would do so forever.
    max_extremes: u8 = 8;

    // Targets.

    /// Transactions before a first build tries to prove its targets unreachable. Most are reached by then.
    late_proofs: u64 = 20_000;

    // Test contracts, and long sequences.

    /// `mutations_per_entry` in a test contract.
    test_mutations_per_entry: u32 = 4;
    /// `single_call_percent` in a test contract.
    test_single_call_percent: u32 = 25;
    /// `max_walk` in a test contract.
    test_max_walk: u32 = 32;
    /// The sequence length from which a state is kept only for a new path, or for coming nearer to a target.
    random_depth: usize = 24;
    /// `random_depth` in a test contract. Tuned on the time to break ten invariants, with seeds 1 to 16.
    test_random_depth: usize = 48;
    /// `max_depth` in a test contract. Tuned like the following.
    test_max_depth: usize = 100;

    // The fast loop. Tuned on the failing checks in two harnesses of scfuzzbench, with seeds 1 to 72.

    /// The most calls of a walk.
    max_fast_walk: u32 = 100;
    /// The most checkpoints.
    max_checkpoints: usize = 512;
    /// The percentage of walks that start from the miss of a check.
    miss_percent: u32 = 8;
    /// The percentage of the other walks that start from a checkpoint.
    checkpoint_percent: u32 = 50;
    /// The percentage of walks that leave out functions.
    swarm_percent: u32 = 25;
    /// A function gets at most this many times the work of the median one.
    slow_function_factor: u64 = 6;
    /// The percentage of rare effects that a variant of their call follows.
    follow_percent: u32 = 60;
    /// The percentage of drawn calls that pass a word which the setup or the walk has shown.
    seen_value_percent: u32 = 6;
    /// The percentage of drawn calls that measure the distances of open checks.
    measured_percent: u32 = 3;
    /// Of the walks that start with a known call, the percentage that first learn the words of its inner calls. A heuristic.
    inner_calls_percent: u32 = 25;
    /// In a production contract, the percentage of drawn calls that repeat or vary one with an effect. A heuristic.
    example_percent: u32 = 75;
}

impl Tuning {
    /// The tuning for test contracts, whose handlers are written for long sequences with arbitrary arguments: longer
    /// walks and sequences, and fewer mutations per call.
    #[must_use]
    pub fn of_tests(&self) -> Self {
        Self {
            mutations_per_entry: self.test_mutations_per_entry,
            single_call_percent: self.test_single_call_percent,
            max_walk: self.test_max_walk,
            max_depth: self.test_max_depth,
            random_depth: self.test_random_depth,
            ..self.clone()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_parameter_can_be_set_by_name() {
        for name in Tuning::NAMES {
            let mut tuning = Tuning::default();
            assert!(tuning.set(name, 5) && tuning != Tuning::default(), "{name}");
        }
        let mut tuning = Tuning::default();
        assert!(!tuning.set("magic", 1) && !tuning.set("max_extremes", 256));
        assert_eq!(tuning, Tuning::default());
    }
}
