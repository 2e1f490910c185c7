//! The type of a [`Proof`].

use super::{
    annotation::BrokenAnnotation,
    assumption::{Assumption, Reason, Scope},
    counterfactual::Counterfactual,
    culprit::Culprit,
    flipped_steps::FlippedSteps,
    grounds::{Grounds, LayoutFacts},
    old_slot::OldSlot,
    proxy_fault::{BaseRevision, ProxyFault},
    shared_slot::SharedSlot,
};
use crate::experiment::{Law, Scenario};
use bellwether_evm::code::Clash;
use bellwether_fork::fork::RemoteBlock;
use bellwether_source::{compile::SourceRange, project::Level};
use bellwether_world::input::{CallId, Transaction};
use std::{collections::BTreeSet, sync::Arc};

/// Why a call sequence shows a bug.
#[derive(Debug, Clone, Default)]
pub struct Proof {
    /// The kind of bug, with its values.
    pub grounds: Grounds,
    /// What it does not show. Each assumption caps the level.
    pub assumptions: Vec<Assumption>,
    /// Whether it shows a pattern without harm, although its oracle can show harm. That is information by default.
    pub is_only_pattern: bool,
    /// The transactions, if the oracle chose them. `None` keeps the candidate's sequence.
    pub attack: Option<Vec<Transaction>>,
    /// The experiment that proved the finding.
    pub counterfactual: Option<Counterfactual>,
    /// The condition that the last call breaks, if a judge has stated one.
    pub law: Option<Law>,
    pub blame: Option<Blame>,
    pub culprit: Option<Culprit>,
    /// Whether the same calls are safe without reentrancy.
    pub needs_callback: bool,
    /// Whether its payments are round and of an ordinary size, so that shrinking should keep them.
    pub has_ordinary_amounts: bool,
    /// The attack's first call, if it works only once.
    pub initializer: Option<CallId>,
    /// A sentence on a setting that the finding depends on.
    pub hint: Option<String>,
    /// The fork that the last call ended on.
    pub fork: Option<Arc<RemoteBlock>>,
    /// For a finding that takes the base revision for the deployed one.
    pub base: Option<BaseRevision>,
    /// The provisional files whose final code may not fail. The finding is pending while there are any.
    pub awaited_files: BTreeSet<String>,
    /// Other code that contributes to the bug, each with its role.
    pub related: Vec<(SourceRange, &'static str)>,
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

impl Proof {
    /// A proof that needs no experiment and no assumption.
    pub fn of(grounds: Grounds) -> Self {
        Self { grounds, ..Self::default() }
    }

    /// The proof of an attack whose last call breaks a law.
    pub(crate) fn new(scenario: Scenario, law: Law, title: &'static str, loss: String, remedy: &'static str) -> Self {
        Self {
            blame: Some(Blame { title, loss, from: scenario.last(), fault: scenario.last() }),
            attack: Some(scenario.calls),
            law: Some(law),
            ..Self::of(Grounds::Always(remedy))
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

    /// Replaces the candidate's transactions.
    pub(crate) fn shown_by(self, attack: Vec<Transaction>) -> Self {
        Self { attack: Some(attack), ..self }
    }

    /// Marks it as a pattern, unless its calls show harm.
    pub(crate) fn with_harm(self, shows_harm: bool) -> Self {
        Self { is_only_pattern: !shows_harm, ..self }
    }

    pub fn assume(&mut self, assumption: Assumption) {
        if !self.assumptions.contains(&assumption) {
            self.assumptions.push(assumption);
        }
    }

    /// Adds an assumption, or an optional one.
    #[must_use]
    pub fn assuming(mut self, assumption: impl Into<Option<Assumption>>) -> Self {
        if let Some(assumption) = assumption.into() {
            self.assume(assumption);
        }
        self
    }

    /// The highest level that the assumptions allow.
    pub fn level(&self) -> Level {
        self.assumptions.iter().map(Assumption::cap).fold(Level::Error, Level::max)
    }

    /// Whether the project contradicts an assumption, so that there is no finding.
    pub fn is_contradicted(&self) -> bool {
        self.level() == Level::Off
    }

    /// Whether another sequence may prove a higher level.
    pub fn has_caveats(&self) -> bool {
        self.is_only_pattern || self.assumptions.iter().any(Assumption::is_caveat)
    }

    /// Whether one of its assumptions has this reason.
    pub fn assumes(&self, reason: Reason) -> bool {
        self.assumptions.iter().any(|assumption| assumption.reason == reason)
    }

    /// What it needs of its world.
    pub fn world_assumptions(&self) -> impl DoubleEndedIterator<Item = &Assumption> {
        self.assumptions.iter().filter(|assumption| assumption.reason.scope() == Scope::World)
    }

    /// Whether it needs another world than the planned one.
    pub fn varies_world(&self) -> bool {
        self.world_assumptions().next().is_some()
    }

    /// Why the test may pass under forge all the same.
    pub fn undecided(&self) -> Option<&Assumption> {
        self.assumptions.iter().find(|assumption| assumption.reason == Reason::ForgeVersion)
    }

    pub fn annotation(&self) -> Option<&BrokenAnnotation> {
        if let Grounds::Annotation(annotation) = &self.grounds { Some(annotation) } else { None }
    }

    pub fn proxy_fault(&self) -> Option<&ProxyFault> {
        if let Grounds::ProxyFault { fault, .. } = &self.grounds { Some(fault) } else { None }
    }

    pub fn shared_slot(&self) -> Option<&SharedSlot> {
        if let Grounds::SharedSlot(shared) = &self.grounds { Some(shared) } else { None }
    }

    pub fn flipped(&self) -> Option<&FlippedSteps> {
        if let Grounds::Flipped(steps) = &self.grounds { Some(steps) } else { None }
    }

    pub fn layout(&self) -> Option<&LayoutFacts> {
        if let Grounds::Layout(facts) = &self.grounds { Some(facts) } else { None }
    }

    pub fn old_slot(&self) -> Option<&OldSlot> {
        self.layout()?.old_slot.as_ref()
    }

    /// The variables that an upgrade has moved.
    pub fn moved(&self) -> &[Clash] {
        self.layout().map_or(&[], |facts| &facts.moved)
    }
}
