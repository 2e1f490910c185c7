//! Calls a writer from inside another call, at the point where that call pays or calls a user.

use super::{model::Chain, writers::Demand};
use crate::fuzzer::feedbacks::examples::Example;
use alloy_primitives::Address;
use bellwether_evm::evm::FailureKind;
use bellwether_world::{
    input::{Callback, CallbackAction, EnvStep, Transaction},
    world::users,
};
use rand::RngExt;

impl Chain<'_, '_> {
    /// The user that the last run has called with enough gas to call back.
    pub(crate) fn called_user(&self) -> Option<Address> {
        self.executor.observation().failures.iter().find_map(|failure| match failure.kind {
            FailureKind::CallOut { to, may_act: true, .. } => users().find(|user| *user == to),
            _ => None,
        })
    }

    /// Has the reader judged with a contract at the user's address, which calls the writer. The chain stays where it is.
    pub(crate) fn reenter(&mut self, user: Address, writer: &Example, demand: Demand<'_>) {
        let (aimed, _) = self.aimed(writer, demand);
        let mut inner = Transaction { env: EnvStep::default(), gas_limit: None, callback: None, ..aimed };
        inner.put_in_place(inner.sender, user, &self.cx.generator.calls);
        if self.cx.rng.random() {
            self.vary_amount(&mut inner, None);
        }
        let callback = Callback::new(user, CallbackAction::Call(Box::new(inner)));
        self.try_reentrant(Transaction { callback: Some(Box::new(callback)), ..demand.reader.clone() });
    }
}
