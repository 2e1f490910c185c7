//! A [`Quirk`] makes a built-in ERC-20 behave like a well-known token. A varied setup switches one on with a call.

use crate::{
    harness::Harness,
    input::{CallId, Setup, SetupStep, Transaction},
    world::{Mock, World},
};

/// An unusual behaviour of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quirk {
    /// Transfers and approvals return nothing, as in USDT.
    NoResult,
    SixDecimals,
}

impl Quirk {
    /// The function of the mock that switches it on.
    fn signature(self) -> &'static str {
        match self {
            Self::NoResult => "returnNothing()",
            Self::SixDecimals => "useSixDecimals()",
        }
    }

    /// The calls that give a token of the planned world this quirk. A token that the configuration names gets none.
    pub fn calls(self, harness: &Harness) -> Vec<Transaction> {
        let table = &harness.calls;
        let mut calls = Vec::new();
        for (target, token) in table.deployed().filter(|(id, _)| harness.blueprint(*id).mock() == Some(Mock::Erc20)) {
            let is_fixed = table.fixed_arguments.iter().any(|(_, value)| value.as_address() == Some(token.address));
            let function = token.interface.by_signature(self.signature()).filter(|_| !is_fixed);
            let call = function.map(|function| CallId { target, function: function.id });
            calls.extend(call.map(|call| Transaction::with_nothing(call, World::owner(), table)));
        }
        calls
    }

    /// The indices of the steps of a setup that switch it on.
    pub fn steps_in(self, setup: &Setup, harness: &Harness) -> Vec<usize> {
        let is_switch = |step: &SetupStep| {
            let call = step.call_id();
            harness.blueprint(call.target).mock().is_some()
                && harness.calls.function(call).signature == self.signature()
        };
        (0..setup.steps().len()).filter(|at| is_switch(&setup.steps()[*at])).collect()
    }
}
