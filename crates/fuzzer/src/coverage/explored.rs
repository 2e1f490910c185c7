//! Copies the corpus of a contract's sessions, for analyses that run beside the campaign.

use super::survey::{ContractSurvey, FunctionSurvey, Survey};
use bellwether_finding::Finding;
use bellwether_rules::Explored;
use bellwether_search::corpus::Shared;
use bellwether_source::compile::{Source, Span};
use bellwether_world::{harness::HarnessKind, input::Sequence};
use std::sync::{Arc, Weak};

/// The most corpus entries that are copied from one session. Heuristic.
const MAX_SEQUENCES: usize = 4_000;

impl ContractSurvey {
    /// The corpus of each world of the contract whose session still exists.
    pub fn explored(&self) -> Vec<Explored> {
        let worlds = self.sessions.iter().filter_map(Weak::upgrade).map(|session| {
            let planned = Sequence { setup: session.harness.setup.clone(), transactions: Vec::new() };
            let findings =
                session.findings().into_iter().filter(|finding| Arc::ptr_eq(&finding.harness, &session.harness));
            let corpus = session.shared.shared().into_iter().take(MAX_SEQUENCES).map(|shared| match shared {
                Shared::Entry(entry) => entry.state.sequence_with(&entry.transaction),
                Shared::State(state) => state.sequence(),
            });
            let sequences =
                [planned].into_iter().chain(findings.map(|finding| finding.sequence.clone())).chain(corpus).collect();
            Explored { harness: session.harness.clone(), sequences }
        });
        worlds.collect()
    }

    /// The errors and warnings in those worlds.
    pub fn serious_findings(&self) -> Vec<Arc<Finding>> {
        let findings = self.sessions.iter().filter_map(Weak::upgrade).flat_map(|session| session.findings());
        findings.filter(|finding| finding.is_serious()).collect()
    }
}

impl Survey {
    /// The production contract that has run a function best, with the function's definition in its build. `span` is in the text
    /// `source`.
    pub fn home_of(&self, source: &Source, span: Span) -> Option<(&ContractSurvey, &FunctionSurvey)> {
        let contracts =
            self.contracts.iter().filter(|it| it.harness.kind() == HarnessKind::Contract && it.executions > 0);
        let homes = contracts.filter_map(|contract| {
            let build = &contract.harness.build;
            let id = build.source_at(&source.path).filter(|id| build.source(*id).text == source.text)?;
            Some((contract, contract.functions.iter().find(|function| function.definition == (id, span))?))
        });
        homes.max_by_key(|(contract, function)| {
            let compiled = contract.harness.compiled();
            let is_own = compiled.source == function.definition.0 && compiled.span.contains(span);
            (contract.has_passed(function), is_own, function.branches.covered)
        })
    }
}
