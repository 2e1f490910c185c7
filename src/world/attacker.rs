//! The attacker contract: code that is placed at an actor's address and runs a scripted callback.

use crate::{
    convert::ToEngine,
    evm::Scripted,
    input::{CallTable, Reaction, Transaction},
};
use bellwether_evm::compat::script_with_gas_limit;
use bellwether_world::world::attacker as engine;

pub use engine::{SOURCE, SUCCESS_SLOT, answering, code, has_succeeded, lets_calls_fail, only_answers, tells_success};

/// The code and storage that make an account run a callback.
pub fn script(reaction: &Reaction, transaction: &Transaction, calls: &CallTable) -> Scripted {
    let call = transaction.to_engine();
    let Some(gas) = call.gas_limit else { return engine::script(&reaction.to_engine(), &call, calls) };
    script_with_gas_limit(call.callback.as_deref().map(|callback| engine::script(callback, &call, calls)), gas)
}
