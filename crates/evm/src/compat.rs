//! Released members of the types that `bellwether` shares with this crate, which only this crate can define. The engine
//! uses none of them.

use crate::evm::{self, CallTarget, Executor, Moment, Outcome, Scripted, Snapshot};
use alloy_primitives::{Address, Bytes, U256};

/// One transaction, ready to be run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// The sender.
    pub sender: Address,
    /// The recipient.
    pub target: CallTarget,
    /// `msg.value`, in wei.
    pub value: U256,
    /// The block in which it runs.
    pub moment: Moment,
    /// An EOA that has code during this transaction.
    pub scripted: Option<Box<Scripted>>,
}

/// The released call has no field for a gas limit, so its script ends with this slot. A call without a callback gets an
/// empty script at the zero address.
const GAS_LIMIT_SLOT: U256 = U256::MAX;

/// Adds a gas limit to the script of a released call.
pub fn script_with_gas_limit(scripted: Option<Scripted>, gas: u64) -> Scripted {
    let mut scripted = scripted.unwrap_or_else(empty_script);
    scripted.storage.push((GAS_LIMIT_SLOT, U256::from(gas)));
    if !scripted.account.is_zero() {
        // A user's script may set this slot, but has no reason to set it twice.
        scripted.storage.push((GAS_LIMIT_SLOT, U256::from(gas)));
    }
    scripted
}

/// Converts the engine's call to the released one.
pub fn released_call(call: evm::Call) -> Call {
    let evm::Call { sender, target, value, moment, gas_limit, mut scripted } = call;
    if let Some(gas) = gas_limit {
        scripted = Some(Box::new(script_with_gas_limit(scripted.map(|script| *script), gas)));
    }
    Call { sender, target, value, moment, scripted }
}

/// Converts the released call to the engine's.
pub fn engine_call(call: Call) -> evm::Call {
    let Call { sender, target, value, moment, mut scripted } = call;
    let mut gas_limit = None;
    if let Some(script) = &mut scripted {
        match script.storage[..] {
            [(GAS_LIMIT_SLOT, gas)] if script.account.is_zero() => {
                gas_limit = Some(gas.saturating_to());
                scripted = None;
            }
            [.., (GAS_LIMIT_SLOT, _), (GAS_LIMIT_SLOT, gas)] => {
                gas_limit = Some(gas.saturating_to());
                script.storage.truncate(script.storage.len() - 2);
            }
            _ => {}
        }
    }
    evm::Call { sender, target, value, moment, gas_limit, scripted }
}

fn empty_script() -> Scripted {
    Scripted { account: Address::ZERO, code: Bytes::new().into(), storage: Vec::new() }
}

impl Executor {
    /// Runs `call` on `state` without modifying it. A scripted account keeps its code in the resulting state.
    pub fn run(&mut self, state: &Snapshot, call: &Call) -> Outcome {
        self.execute(state, &engine_call(call.clone()))
    }

    /// The last call.
    pub fn call(&self) -> Option<&Call> {
        let call = self.last_call()?;
        Some(self.released_call.get_or_init(|| released_call(call.clone())))
    }

    /// The calls kept since [`Executor::start_tape`].
    pub fn take_tape(&mut self) -> Vec<(Snapshot, Call)> {
        self.finish_tape().into_iter().map(|(state, call)| (state, released_call(call))).collect()
    }
}

impl crate::code::Program {
    #[deprecated(note = "use `is_in_source`")]
    pub fn is_written(&self, pc: u32) -> bool {
        self.is_in_source(pc)
    }
}
