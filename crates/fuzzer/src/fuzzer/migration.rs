//! A [`Migration`] moves states from the build before an edit to the new one. A call whose function ran none of the edited code
//! would have the same effect again, so the state after it only gets the new code. Any other call runs again. If it ends as
//! before, the calls after it are again skipped.

use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, deployments},
    session::{Session, kept_states::Handover},
};
use alloy_primitives::map::HashMap;
use bellwether_evm::{
    code::{CodeChange, Stage},
    evm::{CodeSwap, Executor, Snapshot, UnchangedCode},
};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{Adaptation, CallId, Transaction},
    world::repair::KnownCall,
};
use std::{collections::BTreeSet, sync::Arc};

pub(super) struct Migration {
    /// It keeps the old states and steps alive, whose pointers are the keys below.
    pub(super) handover: Arc<Handover>,
    pub(super) adaptation: Adaptation,
    unchanged: UnchangedCode,
    swap: CodeSwap,
    /// The functions of the old build that ran no edited code.
    unaffected: BTreeSet<CallId>,
    states: HashMap<usize, Migrated>,
    steps: HashMap<usize, Arc<KnownCall>>,
}

/// What has become of an old state.
#[derive(Clone)]
enum Migrated {
    /// Only its code differs.
    Same(Arc<State>),
    Changed(Arc<State>),
    /// A call on the way to it fails now.
    Lost,
}

/// A call has to run again, and the budget does not allow that.
pub(super) struct OutOfBudget;

impl Migration {
    /// `root` is the state after the first setup on the new build.
    pub(super) fn new(handover: Arc<Handover>, change: &CodeChange, session: &Session, root: &Arc<State>) -> Self {
        let old = &handover.harness;
        let new = &session.harness;
        let adaptation = Adaptation::between(&old.calls, &new.calls);
        // A constructor returns the edited code, even if its own blocks are unchanged.
        let programs = new.code().iter().copied();
        let programs = programs
            .filter(|id| new.programs.get(*id).stage == Stage::Runtime || new.programs.agree_on(&old.programs, *id));
        let unchanged = UnchangedCode::of(programs, change, old.programs.clone(), new.programs.clone());

        let mut unaffected = BTreeSet::new();
        for (function, code) in &handover.function_code {
            if let Some(successor) = adaptation.call(*function)
                && let Some(code) = unchanged.blocks(code)
            {
                session.shared.kept_states().function_code.entry(successor).or_default().merge(&code);
                unaffected.insert(*function);
            }
        }

        let swap = CodeSwap::between(old.programs.clone(), new.programs.clone());
        let old_root = handover.experience.root.clone();
        let mut migration = Self {
            handover,
            adaptation,
            unchanged,
            swap,
            unaffected,
            states: HashMap::default(),
            steps: HashMap::default(),
        };
        if migration.handover.setup_of(&old_root, &session.harness) == *root.setup {
            let migrated = migration.compare(&old_root, root.clone());
            migration.states.insert(key(&old_root), migrated);
        }
        migration
    }

    /// Whether a function of the old build may run edited code.
    pub(super) fn affects(&self, function: CallId) -> bool {
        !self.unaffected.contains(&function)
    }

    /// Whether the first setup leaves the same state as before, apart from the code.
    pub(super) fn has_same_root(&self) -> bool {
        matches!(self.states.get(&key(&self.handover.experience.root)), Some(Migrated::Same(_)))
    }

    /// The state on the new build, or `None` if its sequence fails there. An interrupted migration resumes where it was.
    pub(super) fn state(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        old: &Arc<State>,
        budget: &mut TransactionBudget<'_>,
    ) -> Result<Option<Arc<State>>, OutOfBudget> {
        let ancestors = std::iter::successors(Some(old), |state| state.from.as_ref().map(|(before, _)| before));
        let missing = Vec::from_iter(ancestors.take_while(|state| !self.states.contains_key(&key(state))));
        for state in missing.into_iter().rev() {
            let migrated = match &state.from {
                None => self.root(cx, executor, state, budget)?,
                Some((before, call)) => {
                    let before = self.states[&key(before)].clone();
                    self.after_call(cx, executor, before, call, state, budget)?
                }
            };
            self.states.insert(key(state), migrated);
        }
        Ok(match &self.states[&key(old)] {
            Migrated::Same(state) | Migrated::Changed(state) => Some(state.clone()),
            Migrated::Lost => None,
        })
    }

    fn after_call(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        before: Migrated,
        old_call: &Transaction,
        old: &State,
        budget: &mut TransactionBudget<'_>,
    ) -> Result<Migrated, OutOfBudget> {
        let Some(call) = self.adaptation.transaction(old_call) else { return Ok(Migrated::Lost) };
        match before {
            Migrated::Lost => Ok(Migrated::Lost),
            Migrated::Same(before) if !self.affects(old_call.call) && cx.session.harness.calls.allows(&call) => {
                Ok(Migrated::Same(self.swapped_after(cx, &before, call, old)))
            }
            _ if budget.is_spent() => Err(OutOfBudget),
            Migrated::Same(before) | Migrated::Changed(before) => {
                let after = cx.execute(executor, &before, call, KeepState::Yes, budget).next;
                Ok(after.map_or(Migrated::Lost, |after| self.compare(old, after)))
            }
        }
    }

    fn swapped_after(&self, cx: &Context, before: &Arc<State>, call: Transaction, old: &State) -> Arc<State> {
        let last_step = match old.own_step() {
            Some((_, step)) => Some(Arc::new(step.rebased(call.clone(), before.last_step.clone(), &self.unchanged))),
            None => before.last_step.clone(),
        };
        let state = Arc::new(State {
            snapshot: self.swap.apply(&old.snapshot),
            setup: before.setup.clone(),
            from: Some((before.clone(), call)),
            keys: old.keys.clone(),
            last_step,
            charge: cx.session.meter.charge(old.charge.bytes()),
            ..*old
        });
        cx.session.shared.kept_states().unconfirmed.push(state.clone());
        state
    }

    fn root(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        old: &State,
        budget: &mut TransactionBudget<'_>,
    ) -> Result<Migrated, OutOfBudget> {
        let first = &self.handover.experience.root;
        if let Some(migrated) = self.states.get(&key(first))
            && old.setup == first.setup
        {
            return Ok(migrated.clone());
        }
        let test_steps = old.setup.steps().strip_prefix(first.setup.steps());
        if self.has_same_root()
            && test_steps.is_some_and(|steps| steps.iter().all(|step| !self.affects(step.call_id())))
        {
            let root = self.root_like(cx, old, self.swap.apply(&old.snapshot));
            cx.session.shared.kept_states().unconfirmed.push(root.clone());
            return Ok(Migrated::Same(root));
        }

        if budget.is_spent() {
            return Err(OutOfBudget);
        }
        budget.spend();
        cx.session.count();
        let setup = self.handover.setup_of(old, &cx.session.harness);
        let (_, Some(snapshot)) = deployments::set_up(cx, executor, &setup) else { return Ok(Migrated::Lost) };
        let root = self.root_like(cx, old, snapshot);
        Ok(self.compare(old, root))
    }

    fn root_like(&mut self, cx: &Context, old: &State, snapshot: Snapshot) -> Arc<State> {
        Arc::new(State {
            snapshot,
            setup: Arc::new(self.handover.setup_of(old, &cx.session.harness)),
            from: None,
            keys: old.keys.clone(),
            last_step: self.steps_in_setup(old),
            charge: cx.session.meter.charge(old.charge.bytes()),
            ..*old
        })
    }

    /// The last of a test's calls that have moved into the setup of a root.
    fn steps_in_setup(&mut self, root: &State) -> Option<Arc<KnownCall>> {
        let history = Vec::from_iter(root.last_step.as_ref()?.history());
        let mut last = None;
        for old in history.into_iter().rev() {
            if !self.steps.contains_key(&key(old)) {
                let step = old.rebased(self.adaptation.transaction(&old.call)?, last, &self.unchanged);
                self.steps.insert(key(old), Arc::new(step));
            }
            last = self.steps.get(&key(old)).cloned();
        }
        last
    }

    fn compare(&mut self, old: &State, new: Arc<State>) -> Migrated {
        if new.depth == old.depth && self.swap.learn(&old.snapshot, &new.snapshot) {
            Migrated::Same(new)
        } else {
            Migrated::Changed(new)
        }
    }
}

fn key<T>(old: &Arc<T>) -> usize {
    Arc::as_ptr(old) as usize
}
