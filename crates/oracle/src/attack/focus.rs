//! Points a lab at the instance that its last call goes to. If the sequence creates that instance, the judges see the creation as a
//! part of the setup, made by the deployer: an attacker's own instance has no victims.

use super::{
    calls::{leaves, own, template},
    effects::{callee, is_plain},
    lab::{Creation, Lab},
    subject::{Subject, instance_at},
};
use crate::{
    experiment::{Scenario, map_accounts},
    proof::{Checked, Proof},
};
use bellwether_evm::evm::TEST_ADDRESS;
use bellwether_source::names::is_called_initializer;
use bellwether_world::{
    input::{CallId, FunctionKind, InstanceId, Origin, Transaction, Value},
    world::{STRANGER, World},
};
use std::{collections::BTreeSet, rc::Rc};

impl<'a> Lab<'a> {
    /// Makes the last call's instance the subject. `None` if it cannot be judged, and the lab is then unchanged.
    pub(crate) fn focus(&mut self) -> Option<()> {
        self.focus_on_deployed().or_else(|| self.focus_on_created())
    }

    /// Focuses on an instance of the fuzzed contract that exists after the setup.
    fn focus_on_deployed(&mut self) -> Option<()> {
        if self.last.as_ref()?.transaction.call.target == InstanceId::MAIN {
            return Some(());
        }
        let (subject, scenario) = (self.called_subject()?, self.scenario()?);
        let is_sibling = self.harness.contract_of(subject.id) == Some(self.harness.contract);
        (is_sibling && scenario.start.has_code(subject.address)).then(|| self.adopt(subject, scenario))?
    }

    /// Leaves the answers of stand-ins out of the experiments, since no account can send them. Returns the last call on the state that
    /// the remaining calls lead to.
    pub(crate) fn without_answers(&mut self) -> Option<Scenario> {
        let mut scenario = self.scenario()?;
        scenario.calls.retain(|call| self.harness.calls.function(call.call).kind != FunctionKind::Answer);
        if scenario.calls == self.sequence.transactions {
            return self.last_call();
        }
        let last = self.runner.run(&scenario)?.last().scenario();
        self.focused_calls = Some(scenario.calls);
        Some(last)
    }

    /// The judgement with a proof that starts from the real setup, and has the assumptions that the experiments have recorded.
    pub(crate) fn unfocus(&mut self, judgement: Checked<(), Proof>) -> Checked<(), Proof> {
        let Checked::Violated(mut proof) = judgement else { return judgement };
        if self.rejects_for_wait(&proof) {
            return Checked::NotApplicable;
        }
        if let Some(calls) = proof.attack.as_mut().filter(|_| self.subject.id != InstanceId::MAIN) {
            if !self.is_configured_for(calls) {
                return Checked::NotApplicable;
            }
            if let Some(Creation { calls: earlier, start, .. }) = self.creation.take() {
                if let Some(blame) = &mut proof.blame {
                    (blame.from, blame.fault) = (blame.from + earlier.len(), blame.fault + earlier.len());
                }
                calls.splice(..0, earlier);
                (self.start, self.focused_calls) = (Some(start), None);
            }
        }
        let Proof { assumptions, initializer, .. } = std::mem::take(&mut self.draft);
        proof.initializer = proof.initializer.or(initializer);
        Checked::Violated(assumptions.into_iter().fold(proof, Proof::assuming))
    }

    fn called_subject(&self) -> Option<Subject<'a>> {
        let last = self.last.as_ref()?;
        Subject::at(self.harness, &last.before, callee(&self.harness.calls, last.transaction))
    }

    fn focus_on_created(&mut self) -> Option<()> {
        let (harness, found) = (self.harness, self.called_subject()?);
        let table = &harness.calls;
        let mut scenario = self.scenario().filter(|it| !it.start.has_code(found.address))?;
        let at = self.runner.run(&scenario)?.records.iter().position(|record| record.after.has_code(found.address))?;
        let creation = &scenario.calls[at];
        let is_own =
            creation.call.target == InstanceId::MAIN || harness.contract_of(found.id) == Some(harness.contract);
        if !is_own || !is_plain(table, creation) {
            return None;
        }

        let (start, calls) = (scenario.start.clone(), self.take_creation(&mut scenario, at)?);
        let state = self.success(&Scenario::new(start.clone(), calls.clone()), &[])?.end().clone();
        // The address may depend on the sender, or on earlier creations.
        let new = state.created().filter(|it| !start.has_code(*it)).filter_map(|it| Subject::at(harness, &state, it));
        let subject = new.filter(|it| it.id == found.id).min_by_key(|it| it.address != found.address)?;
        let moved = |it| if it == found.address { subject.address } else { it };
        scenario.calls.retain(|call| call.call.target != found.id || call.at == Some(found.address));
        for call in &mut scenario.calls {
            call.at = call.at.map(moved);
            map_accounts(table, call, &moved);
        }
        scenario.start = Rc::new(state);
        self.adopt(subject, scenario)?;
        let is_drawn = calls.iter().any(|call| self.has_drawn_parameters(call));
        self.creation = Some(Creation { is_drawn, calls, start });
        Some(())
    }

    /// Removes the creation at an index and the earlier calls that it needs, and returns them as the deployer's.
    fn take_creation(&mut self, scenario: &mut Scenario, at: usize) -> Option<Vec<Transaction>> {
        let table = &self.harness.calls;
        let deployer = if self.harness.has_fixed_setup() { TEST_ADDRESS } else { World::owner() };
        let plain = scenario.calls[..=at].iter().filter(|it| is_plain(table, it));
        let all = Vec::from_iter(plain.map(|it| own(table, it, deployer)));
        let mut succeeds = |it: &Scenario| self.success(it, &[]).is_some();
        let tries = [vec![all.last()?.clone()], all].map(|calls| Scenario::new(scenario.start.clone(), calls));
        let needed = tries.into_iter().find(&mut succeeds)?.minimized(succeeds).calls;
        let mut end = at + 1;
        for call in needed.iter().rev() {
            end = scenario.calls[..end].iter().rposition(|it| own(table, it, deployer) == *call)?;
            scenario.calls.remove(end);
        }
        Some(needed)
    }

    fn adopt(&mut self, subject: Subject<'a>, mut scenario: Scenario) -> Option<()> {
        if !self.is_initialized(subject, &scenario) {
            return None;
        }
        // Created instances of one contract share an id, and a trade between two of them is no round trip.
        scenario.calls.retain(|call| call.call.target != subject.id || call.at == subject.route(call.call));
        (self.subject, self.start, self.focused_calls) = (subject, Some(scenario.start), Some(scenario.calls));
        Some(())
    }

    /// Whether an instance has no initializer or has used it. Tests also create bare implementations, which store only their lock, and
    /// instances that their next step initializes.
    fn is_initialized(&mut self, subject: Subject<'a>, scenario: &Scenario) -> bool {
        let (table, start) = (&self.harness.calls, &scenario.start);
        let initializers = table.state_changing().iter().filter(|it| self.initializes(subject, **it));
        Vec::from_iter(initializers).into_iter().all(|id| {
            let call = Transaction { at: subject.route(*id), ..template(self, *id, STRANGER) };
            start.words(subject.address).count() > 1
                && self.success(&Scenario::new(start.clone(), vec![call]), &[]).is_none()
        })
    }

    fn initializes(&self, subject: Subject<'a>, call: CallId) -> bool {
        call.target == subject.id && is_called_initializer(&self.harness.calls.function(call).name)
    }

    /// Whether an attack neither initializes the subject, nor needs an account without code in the place of a dependency.
    fn is_configured_for(&mut self, attack: &[Transaction]) -> bool {
        (0..attack.len()).all(|at| {
            let Some(run) = self.scenario_of(attack[..=at].to_vec()).and_then(|it| self.runner.run(&it)) else {
                return false;
            };
            // Precompiles have one-byte addresses.
            let mut callees = run.calls.iter().filter(|call| !call.input.is_empty() && call.target[..19] != [0; 19]);
            !self.initializes(self.subject, attack[at].call) && callees.all(|callee| run.end().has_code(callee.target))
        })
    }

    /// Whether a creation passes more than names, salts, its sender and distinct tokens.
    fn has_drawn_parameters(&self, creation: &Transaction) -> bool {
        let mut tokens = BTreeSet::new();
        let is_token = |address| {
            let id = self.start.as_ref().and_then(|start| instance_at(self.harness, start, address));
            id.map(|id| self.harness.calls.instance(id))
                .is_some_and(|it| it.origin != Origin::StandIn && it.interface.is_token())
        };
        !leaves(&mut creation.clone()).into_iter().all(|value| match *value {
            Value::String(_) | Value::FixedBytes(..) => true,
            Value::Address(it) => it == creation.sender || is_token(it) && tokens.insert(it),
            _ => false,
        })
    }
}
