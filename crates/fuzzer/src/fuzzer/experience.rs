//! Records a fuzzer's [`Experience`] in its session, for the fuzzers that follow it after an edit or an undo.

use crate::{fuzzer::context::Context, session::kept_states::Experience};
use alloy_primitives::Address;
use bellwether_world::input::Generator;
use std::sync::Arc;

pub(super) fn record_experience(cx: &Context) {
    if !cx.session.settings.keeps_states {
        return;
    }
    let Some(root) = cx.store.roots.first().cloned() else { return };
    let experience = Experience {
        root,
        examples: cx.feedbacks.examples.states().cloned().collect(),
        senders: cx.generator.senders.clone(),
        accounts: cx.generator.accounts.clone(),
    };
    cx.session.shared.kept_states().experience = Some(Arc::new(experience));
}

/// Takes over the experience of an earlier fuzzer of the same code.
pub(super) fn resume_experience(cx: &mut Context) {
    let Some(experience) = cx.session.shared.kept_states().experience.clone() else { return };
    know_accounts_of(&mut cx.generator, &experience);
    for state in &experience.examples {
        cx.feedbacks.examples.add(state, &cx.generator.calls, &mut cx.rng);
    }
}

pub(super) fn know_accounts_of(generator: &mut Generator, experience: &Experience) {
    add_missing(&mut generator.senders, &experience.senders);
    add_missing(&mut generator.accounts, &experience.accounts);
}

fn add_missing(known: &mut Vec<Address>, more: &[Address]) {
    for address in more {
        if !known.contains(address) {
            known.push(*address);
        }
    }
}
