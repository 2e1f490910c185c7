//! The type of a [`Witness`].

use super::{
    annotation::BrokenAnnotation,
    assumption::Assumption,
    counterfactual::Counterfactual,
    culprit::Culprit,
    evidence::{Evidence, Expected, Replay},
    flipped_steps::FlippedSteps,
    layout_table::LayoutTable,
    old_slot::OldSlot,
    proxy_fault::{BaseRevision, ProxyFault},
    shared_slot::SharedSlot,
    values::Grounds,
};
use crate::experiment::{Law, Scenario};
use bellwether_evm::code::Clash;
use bellwether_source::{compile::SourceRange, project::Level};
use bellwether_world::input::{CallId, Transaction};

/// Why a call sequence shows a bug.
#[derive(Debug, Clone)]
pub struct Witness {
    /// The transactions, if a judge chose them. `None` keeps the candidate's sequence.
    pub sequence: Option<Vec<Transaction>>,
    /// The experiment that proved the finding.
    pub counterfactual: Option<Counterfactual>,
    /// The condition that the last call breaks, if a test can observe it.
    pub law: Option<Law>,
    pub annotation: Option<BrokenAnnotation>,
    /// The proof of a collision that a comparison of layouts has found.
    pub shared_slot: Option<SharedSlot>,
    /// For a layout change that no getter shows.
    pub old_slot: Option<OldSlot>,
    /// For a layout change, the old and the new place of the variables that moved, and both layouts.
    pub moved: Vec<Clash>,
    pub layouts: Option<LayoutTable>,
    pub flipped: Option<FlippedSteps>,
    pub proxy_fault: Option<ProxyFault>,
    /// For a finding that takes the base revision for the deployed one.
    pub base: Option<BaseRevision>,
    /// The sentences that describe the proxy's fault.
    pub proof: Option<String>,
    /// For a random number that no payout depends on.
    pub random_word: Option<RandomWord>,
    pub values: Grounds,
    pub blame: Option<Blame>,
    pub culprit: Option<Culprit>,
    /// Whether the same calls are safe without reentrancy.
    pub needs_callback: bool,
    /// The highest level, before the caveats.
    pub level: Level,
    /// The levels at which the finding is capped, each with the reason.
    pub caveats: Vec<(Level, String)>,
    /// What the finding needs of its world.
    pub assumptions: Vec<Assumption>,
    /// The attack's first call, if it works only once.
    pub initializer: Option<CallId>,
    /// A sentence on a setting that the finding depends on.
    pub hint: Option<String>,
    /// The fork that the last call ended on.
    pub fork: Option<std::sync::Arc<bellwether_fork::fork::RemoteBlock>>,
    /// Why the test may pass under forge all the same, with the remedy.
    pub undecided: Option<&'static str>,
    /// The provisional files whose final code may not fail. The finding is pending while there are any.
    pub awaited_files: std::collections::BTreeSet<String>,
    /// Other code that contributes to the bug, each with its role.
    pub related: Vec<(SourceRange, &'static str)>,
    /// The assertion or call at which a test fails.
    pub failing_check: Option<SourceRange>,
}

/// A word that the last call stores or returns, and that differs in another block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RandomWord {
    /// The slot; `None` for the return value.
    pub slot: Option<bellwether_evm::evm::SlotAccess>,
    pub other_block: bellwether_evm::evm::Moment,
}

/// A description of an attack, and the call that is at fault.
#[derive(Debug, Clone)]
pub struct Blame {
    pub title: &'static str,
    /// A sentence on the victim and its loss.
    pub loss: String,
    /// The position of the first call that a fix may reject.
    pub from: usize,
    /// The position of the call at whose function the finding is shown.
    pub fault: usize,
}

impl Default for Witness {
    fn default() -> Self {
        Self {
            sequence: None,
            counterfactual: None,
            law: None,
            annotation: None,
            shared_slot: None,
            old_slot: None,
            moved: Vec::new(),
            layouts: None,
            proxy_fault: None,
            base: None,
            flipped: None,
            proof: None,
            random_word: None,
            values: Grounds::Always(""),
            blame: None,
            culprit: None,
            needs_callback: false,
            level: Level::Error,
            caveats: Vec::new(),
            assumptions: Vec::new(),
            initializer: None,
            hint: None,
            fork: None,
            undecided: None,
            awaited_files: Default::default(),
            related: Vec::new(),
            failing_check: None,
        }
    }
}

impl Witness {
    /// A warning about an attack whose last call breaks a law.
    pub(crate) fn new(scenario: Scenario, law: Law, title: &'static str, loss: String, remedy: &'static str) -> Self {
        Self {
            blame: Some(Blame { title, loss, from: scenario.last(), fault: scenario.last() }),
            sequence: Some(scenario.calls),
            law: Some(law),
            values: Grounds::Always(remedy),
            level: Level::Warning,
            ..Self::default()
        }
    }

    /// Blames the call at index `fault`, and makes it the start of the attack.
    pub(crate) fn blaming(self, fault: usize) -> Self {
        Self { blame: self.blame.map(|it| Blame { from: fault, fault, ..it }), ..self }
    }

    /// Sets the index at which the attack starts.
    pub(crate) fn starting(self, from: usize) -> Self {
        Self { blame: self.blame.map(|it| Blame { from, ..it }), ..self }
    }

    /// Lowers the finding to information, for this reason.
    pub(crate) fn lowered(mut self, reason: &str) -> Self {
        self.caveats.push((Level::Information, reason.to_owned()));
        self
    }

    /// Records an assumption, with a caveat if it caps the level.
    pub fn assume(&mut self, assumption: Assumption) {
        if self.assumptions.contains(&assumption) {
            return;
        }
        if assumption.cap() > Level::Error {
            self.caveats.push((assumption.cap(), assumption.to_string()));
        }
        self.assumptions.push(assumption);
    }

    /// The highest level that the caveats allow.
    pub fn most(&self) -> Level {
        self.caveats.iter().map(|it| it.0).fold(self.level, Level::max)
    }

    /// The regression assertion; `None` leaves the choice to the oracle. A law or an annotation is checked like a
    /// property.
    pub fn evidence(&self, replay: &Replay<'_>) -> Option<Evidence> {
        let is_stated = self.law.is_some() || self.annotation.is_some();
        (self.annotation.as_ref().and_then(|annotation| annotation.stored(replay)))
            .or(is_stated.then_some(Evidence::Broken(Expected::True)))
            .or_else(|| self.counterfactual.as_ref()?.evidence(replay))
    }
}
