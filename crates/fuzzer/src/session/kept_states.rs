//! [`KeptStates`] connect the sessions before and after an edit. A session records its [`Experience`], and the next one gets
//! that in a [`Handover`]. A state that only had its code swapped is unconfirmed until its call has run on the new build.

use alloy_primitives::Address;
use bellwether_evm::{code::CodeChange, evm::BlockSet};
use bellwether_search::corpus::{Shared, State};
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, CallId, Setup},
};
use std::{collections::BTreeMap, sync::Arc};

#[derive(Debug, Default)]
pub(crate) struct KeptStates {
    /// That of the fuzzer which ran last.
    pub(crate) experience: Option<Arc<Experience>>,
    /// The code that each function ran on the way to any state.
    pub(crate) function_code: BTreeMap<CallId, BlockSet>,
    /// It stays here until all of it is taken over.
    pub(crate) handover: Option<Arc<Handover>>,
    /// The change since the handover's build. The fuzzer that takes it does the migration.
    pub(crate) change: Option<Arc<CodeChange>>,
    /// The branches of its contract that the world covered before the edit.
    pub(crate) branches: Option<u32>,
    /// Whether a call has evaluated a new check in a state that can occur on a chain.
    pub(crate) has_evaluated_new_check: bool,
    /// Its work since the edit.
    pub(crate) work: u64,
    pub(crate) unconfirmed: Vec<Arc<State>>,
    /// Whether a call led to another state than the swapped one. The session's evidence is void then.
    pub(crate) has_wrong_state: bool,
}

/// What a fuzzer has learned that the corpus does not hold.
#[derive(Debug)]
pub(crate) struct Experience {
    /// The state after the first setup.
    pub(crate) root: Arc<State>,
    /// The states after the examples of each function.
    pub(crate) examples: Vec<Arc<State>>,
    pub(crate) senders: Vec<Address>,
    pub(crate) accounts: Vec<Address>,
}

/// The work of the session before an edit. All of it is on the old build.
#[derive(Debug)]
pub(crate) struct Handover {
    pub(crate) harness: Arc<Harness>,
    pub(crate) generation: u64,
    pub(crate) experience: Arc<Experience>,
    pub(crate) function_code: BTreeMap<CallId, BlockSet>,
    pub(crate) corpus: Vec<Shared>,
}

impl Handover {
    /// The setup of an old root, for the new build.
    pub(crate) fn setup_of(&self, root: &State, new: &Harness) -> Setup {
        let adaptation = Adaptation::between(&self.harness.calls, &new.calls);
        new.conform(adaptation.sequence(&root.sequence())).setup
    }
}
