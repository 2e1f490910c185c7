//! Repairs a setup in which an instance lacks a permission. The deployer grants it by a guessed enabler, or the instance
//! takes the deployer's place in an argument. An edit counts only if it does not help when it names an unrelated account.

use super::{
    blocked::Blocked,
    enablers::{self, Enabler},
    operation::repair,
    path::Path,
    repairer::{Point, Repairer},
    runner::Runner,
};
use crate::{
    input::{Field, FunctionId, InstanceId, Transaction, Type},
    world::{actors::STRANGERS_CONTRACT, environment::World},
};
use alloy_primitives::{Address, U256};
use std::{collections::BTreeSet, rc::Rc};

/// A call that a missing permission may block.
pub(crate) struct Denial {
    pub(crate) call: Transaction,
    /// The instance that may lack the permission, and those that may grant it.
    pub(crate) grantee: Address,
    pub(crate) authorities: BTreeSet<InstanceId>,
}

/// A change of a setup. It replaces the step with this index, and adds a step at the end.
#[derive(Clone)]
struct Edit {
    replaced: Option<(usize, Transaction)>,
    grant: Option<Transaction>,
}

impl Repairer<'_> {
    /// Edits the sequence, which is a setup, so that the denied call gets further. Returns whether it has.
    pub(crate) fn permit(&mut self, denial: &Denial) -> bool {
        let Some(blocked) = self.blocked(&denial.call) else { return false };
        let mut edits = self.grants(denial, &blocked);
        edits.extend(self.replaced_deployers(denial));
        for edit in edits {
            let Some(edited) = self.lifting(denial, &blocked, edit.clone()) else { continue };
            let mut control = edit;
            for call in control.replaced.iter_mut().map(|(_, call)| call).chain(&mut control.grant) {
                call.put_in_place(denial.grantee, STRANGERS_CONTRACT, &self.generator.calls);
            }
            if self.lifting(denial, &blocked, control).is_none() && !self.is_spent() {
                self.go_to(edited);
                return true;
            }
        }
        false
    }

    /// Where a call stops after the sequence, as it is and with the ether that it sends.
    fn blocked(&mut self, call: &Transaction) -> Option<Box<Blocked>> {
        let state = &self.point.state;
        let funded = Point::start(state.with_balance(call.sender, state.balance(call.sender).max(call.value)));
        let end = std::mem::replace(&mut self.point, funded);
        let mut pinned = call.argument_fields(&self.generator.calls);
        pinned.extend([Field::Sender, Field::Value, Field::Seconds, Field::Blocks]);
        let blocked = repair(self, call.clone(), &Path::default(), &pinned).err();
        self.go_to(end);
        blocked
    }

    /// The enablers that name the grantee. A role comes before the ownership, which the deployer would lose.
    fn grants(&mut self, denial: &Denial, blocked: &Blocked) -> Vec<Edit> {
        let calls = &self.generator.calls;
        let end = self.position();
        let mut ranked = Vec::new();
        for Enabler { mut call, pinned, .. } in enablers::naming(self.parts(), blocked, denial.grantee) {
            // A grant transfers no assets.
            let function = calls.function(call.call);
            call.replace_words(calls, |field, _| {
                let is_amount =
                    *field == Field::Value || matches!(field.leaf(function), Some(Type::Uint(65..) | Type::Int(_)));
                (is_amount && !pinned.contains(field)).then_some(U256::ZERO)
            });
            if denial.authorities.contains(&call.call.target)
                && call.sender == World::owner()
                && self.append_unchanged(&call)
            {
                let rekeyed = self.rekeyed(denial, blocked);
                let is_final = !self.append_unchanged(&call);
                for replaced in [None].into_iter().chain(rekeyed.into_iter().map(Some)) {
                    ranked.push((is_final, Edit { replaced, grant: Some(call.clone()) }));
                }
                self.go_to(end.clone());
            }
        }
        ranked.sort_by_key(|(is_final, _)| *is_final);
        ranked.into_iter().map(|(_, edit)| edit).collect()
    }

    /// If the setup gave the grantee the key that it looks up, the steps that give it a key of the grant instead. The
    /// grant is the last step, and no part of the setup.
    fn rekeyed(&self, denial: &Denial, blocked: &Blocked) -> Vec<(usize, Transaction)> {
        let calls = &self.generator.calls;
        let written = self.point.last_step().into_iter().flat_map(|step| &step.writes).flat_map(|place| &place.keys);
        let is_looked_up = |step: &Transaction, ty: &Type, word| {
            calls.instance(step.call.target).address == denial.grantee
                && *ty == Type::FixedBytes(32)
                && blocked.places.iter().any(|place| place.keys.contains(&word))
        };
        let grant = self.steps().len() - 1;
        written.flat_map(|key| self.with_argument(*key, is_looked_up)).filter(|(index, _)| *index < grant).collect()
    }

    /// The grantee's address is known before it is deployed.
    fn replaced_deployers(&self, denial: &Denial) -> Vec<Edit> {
        let calls = &self.generator.calls;
        let replaced = self.with_argument(denial.grantee.into_word().into(), |step, ty, word| {
            let is_funding = matches!(&calls.function(step.call).inputs[..], [_, amount] if amount.ty == Type::Uint(256))
                && step.call.function != FunctionId::CONSTRUCTOR
                && calls.instance(step.call.target).interface.is_token();
            denial.authorities.contains(&step.call.target)
                && ty.is_address()
                && Address::from_word(word.into()) == World::owner()
                && !is_funding
        });
        replaced.into_iter().map(|step| Edit { replaced: Some(step), grant: None }).collect()
    }

    /// For each wanted argument of the sequence, its step with `new` there, and the index of that step.
    fn with_argument(
        &self,
        new: U256,
        is_wanted: impl Fn(&Transaction, &Type, U256) -> bool,
    ) -> Vec<(usize, Transaction)> {
        let calls = &self.generator.calls;
        let mut changed = Vec::new();
        for (index, step) in self.calls().into_iter().enumerate() {
            for (field, word) in step.words(calls) {
                if field.leaf(calls.function(step.call)).is_some_and(|ty| is_wanted(&step, ty, word)) {
                    let mut other = step.clone();
                    self.generator.set_word(&mut other, &field, new);
                    changed.push((index, other));
                }
            }
        }
        changed
    }

    /// The end of the edited sequence, if the denied call gets further there. The sequence stays as it was.
    fn lifting(&mut self, denial: &Denial, blocked: &Blocked, edit: Edit) -> Option<Rc<Point>> {
        let end = self.position();
        let mut later = Vec::new();
        if let Some((index, replacement)) = edit.replaced {
            later = self.calls().split_off(index);
            later[0] = replacement;
            self.go_to(self.steps().swap_remove(index).0);
        }
        later.extend(edit.grant);
        let is_lifted = self.append_setup(denial, &later)
            && self
                .blocked(&denial.call)
                .is_none_or(|again| again.guard != blocked.guard && again.is_further_than(blocked));
        let edited = std::mem::replace(&mut self.point, end);
        is_lifted.then_some(edited)
    }

    /// Appends steps. Only calls of an authority may fail, since the deployer may have lost a permission there.
    pub(crate) fn append_setup(&mut self, denial: &Denial, steps: &[Transaction]) -> bool {
        steps.iter().all(|step| {
            let may_fail =
                step.call.function != FunctionId::CONSTRUCTOR && denial.authorities.contains(&step.call.target);
            self.append_unchanged(step) || may_fail && !self.is_spent()
        })
    }
}
