//! Records a fuzzer's [`Experience`] in its session, for the fuzzers that follow it after an edit or an undo.

use super::context::Context;
use crate::session::kept_states::Experience;
use alloy_primitives::Address;
use std::sync::Arc;

impl Context {
    pub(super) fn record_experience(&self) {
        if !self.session.keeps_states {
            return;
        }
        let Some(root) = self.roots.first().cloned() else { return };
        let experience = Experience {
            root,
            examples: self.examples.states().cloned().collect(),
            senders: self.generator.senders.clone(),
            accounts: self.generator.accounts.clone(),
        };
        self.session.shared.kept_states().experience = Some(Arc::new(experience));
    }

    /// Takes over the experience of an earlier fuzzer of the same code.
    pub(super) fn resume_experience(&mut self) {
        let Some(experience) = self.session.shared.kept_states().experience.clone() else { return };
        self.know_accounts_of(&experience);
        for state in &experience.examples {
            self.examples.add(state, &self.generator.calls, &mut self.rng);
        }
    }

    pub(super) fn know_accounts_of(&mut self, experience: &Experience) {
        add_missing(&mut self.generator.senders, &experience.senders);
        add_missing(&mut self.generator.accounts, &experience.accounts);
    }
}

fn add_missing(known: &mut Vec<Address>, more: &[Address]) {
    for address in more {
        if !known.contains(address) {
            known.push(*address);
        }
    }
}
