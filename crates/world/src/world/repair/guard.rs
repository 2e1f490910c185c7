//! A [`Guard`] is a check at which calls leave their path. [`Guards`] remembers what each depends on, and which
//! [`Fix`] got calls past it, so that a known guard costs about one more run, and a hopeless one none.

use super::{
    place::Variable,
    score::Score,
    setup_writes::SetupWrites,
    step::KnownCall,
    trace::{Comparison, Goal, Trace},
};
use crate::input::{CallId, Field, Transaction};
use alloy_primitives::map::HashMap;
use bellwether_evm::evm::{Branch, Edge, spread};
use rand::Rng;
use std::collections::BTreeSet;

/// The most guards that are remembered. Heuristic.
const MAX_GUARDS: usize = 4_096;
/// The number of edges before a guard that tell it from another use of the same code. Heuristic.
const CONTEXT: usize = 6;
/// A fix is always tried while it works at least once in this many tries, and otherwise less and less often. Heuristic.
const PATIENCE: u32 = 4;

/// A way to get past a guard. At a new guard, they are tried in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fix {
    /// A string becomes the text with whose hash it was compared.
    HashedText,
    /// The input that is one operand of the comparison becomes the other operand.
    Operand,
    /// The call refers to what an earlier call created.
    EarlierResult,
    /// The call refers to what the setup created.
    SetupKey,
    /// The traced condition is solved.
    Inversion,
    /// A key gets a value that may be unused.
    NewKey,
    Sender,
    /// The secant method finds an input, through arithmetic that the trace does not model.
    Prediction,
    /// `bytes` get a format that the callee can parse.
    Format,
    /// The length of an array is solved for.
    Length,
    /// An account without code that was called becomes a contract.
    Instance,
}

impl Fix {
    const ALL: [Self; 11] = [
        Self::HashedText,
        Self::Operand,
        Self::EarlierResult,
        Self::SetupKey,
        Self::Inversion,
        Self::NewKey,
        Self::Sender,
        Self::Prediction,
        Self::Format,
        Self::Length,
        Self::Instance,
    ];

    /// Whether it changes what a trace takes for a constant, so that the trace may not show its guard.
    pub(super) fn reshapes(self) -> bool {
        matches!(self, Self::HashedText | Self::Format | Self::Length | Self::Instance)
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Guard {
    /// The side that blocks, if the check is in the build's code.
    pub(super) blocking: Option<Edge>,
    pub(super) operands: Vec<Field>,
    pub(super) keys: Vec<Field>,
    pub(super) variables: Vec<Variable>,
    scores: [Score; Fix::ALL.len()],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct GuardId(CallId, u64);

#[derive(Debug, Clone, Default)]
pub struct Guards {
    known: HashMap<GuardId, Guard>,
    /// The fields that choose storage, for each function that was traced.
    keys: HashMap<CallId, BTreeSet<Field>>,
    /// The arguments that were compared with the time, or with another date.
    dates: HashMap<CallId, BTreeSet<Field>>,
    /// How often a guessed call of a function has changed a variable.
    pub(super) guessed_writers: HashMap<(CallId, Variable), Score>,
    /// How often in a row the solver has missed a goal in a function.
    misses: HashMap<(CallId, Goal), usize>,
    /// The functions that have had an effect with ordinary arguments.
    pub(super) writers: HashMap<CallId, Writer>,
    /// The functions that are never guessed as enablers.
    pub(crate) excluded: BTreeSet<CallId>,
    pub setup: SetupWrites,
}

/// A successful call of a function, and the variables that the function is known to write.
#[derive(Debug, Clone)]
pub(super) struct Writer {
    pub(super) call: Transaction,
    pub(super) variables: BTreeSet<Variable>,
}

impl GuardId {
    /// The guard at the end of these branches.
    pub(super) fn of(function: CallId, branches: &[Branch]) -> Self {
        let last = branches.iter().rev().take(CONTEXT);
        let last_in_source = branches.iter().rev().filter(|branch| branch.in_source).take(CONTEXT);
        Self(function, last.chain(last_in_source).fold(0, |hash, branch| spread(hash ^ Edge::of(branch).number())))
    }
}

impl Guard {
    /// The fixes to try, the most successful first.
    pub(super) fn fixes(&self, rng: &mut impl Rng) -> Vec<Fix> {
        let score = |fix: &Fix| self.scores[*fix as usize];
        let mut fixes = Fix::ALL.to_vec();
        fixes.retain(|fix| score(fix).is_worth_trying(PATIENCE, rng));
        fixes.sort_by_key(|fix| score(fix).cost());
        fixes
    }
}

impl Guards {
    pub(super) fn get(&self, id: GuardId) -> Option<&Guard> {
        self.known.get(&id)
    }

    pub(super) fn insert(&mut self, id: GuardId, comparison: Comparison) -> &Guard {
        if self.known.len() >= MAX_GUARDS {
            self.known.clear();
            self.guessed_writers.clear();
        }
        let Comparison { taken, operands, keys, places, .. } = comparison;
        let variables = BTreeSet::from_iter(places.iter().map(|place| place.variable)).into_iter().collect();
        self.known.entry(id).or_insert(Guard { blocking: taken, operands, keys, variables, ..Guard::default() })
    }

    pub(super) fn count(&mut self, id: GuardId, fix: Fix, has_passed: bool) {
        let Some(guard) = self.known.get_mut(&id) else { return };
        let score = &mut guard.scores[fix as usize];
        score.count_try();
        if has_passed {
            score.count_pass();
        }
    }

    pub(super) fn misses_of(&mut self, function: CallId, goal: Goal) -> &mut usize {
        if self.misses.len() >= MAX_GUARDS {
            self.misses.clear();
        }
        self.misses.entry((function, goal)).or_default()
    }

    /// Remembers what a function writes, so that it is guessed first for those variables, and seldom for others.
    pub(crate) fn learn_writer(&mut self, step: &KnownCall) {
        let mut variables = step.writes.iter().chain(&step.idle_writes).map(|place| place.variable).peekable();
        if variables.peek().is_some() {
            let writer = self.writers.entry(step.call.call);
            let writer = writer.or_insert_with(|| Writer { call: step.call.clone(), variables: BTreeSet::new() });
            writer.variables.extend(variables);
        }
    }

    /// Adds the keys and dates that a traced call of a function used.
    pub fn learn_keys(&mut self, function: CallId, trace: &Trace) {
        self.keys.entry(function).or_default().extend(trace.keys());
        self.dates.entry(function).or_default().extend(trace.dates());
    }

    /// The arguments of a function that are known to be dates.
    pub fn dates(&self, function: CallId) -> impl Iterator<Item = &Field> {
        self.dates.get(&function).into_iter().flatten()
    }

    /// Whether a field may choose storage, as an id or an account does. Any may, until its function has been traced.
    pub fn may_be_key(&self, function: CallId, field: &Field) -> bool {
        self.keys.get(&function).is_none_or(|keys| keys.contains(field))
    }
}
