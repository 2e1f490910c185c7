//! Replaces interchangeable functions with the first one that has the same parameter types.

use super::attempt::Attempt;
use bellwether_world::input::{CallId, Function, FunctionKind, Type};

impl Attempt<'_> {
    /// Calls the first function with the same parameter types that keeps the failure, as `deposit` for `mint`. The last
    /// call, which fails, is unchanged.
    pub(super) fn canonicalize_functions(&mut self) {
        let calls = self.harness.calls.clone();
        for index in 0..self.best.transactions.len().saturating_sub(1) {
            let called = self.best.transactions[index].call;
            let function = calls.function(called);
            if function.kind != FunctionKind::Function || calls.property(called).is_some() {
                continue;
            }
            let is_earlier = |call: &CallId| call.target == called.target && call.function < called.function;
            for call in calls.state_changing().iter().copied().filter(is_earlier) {
                let other = calls.function(call);
                if other.kind == FunctionKind::Function
                    && types(other).eq(types(function))
                    && (other.is_payable() || self.best.transactions[index].value.is_zero())
                {
                    let mut candidate = self.best.clone();
                    candidate.transactions[index].call = call;
                    if self.keep(candidate) {
                        break;
                    }
                }
            }
        }
    }
}

/// The parameter types of a function.
fn types(function: &Function) -> impl Iterator<Item = &Type> {
    function.inputs.iter().map(|input| &input.ty)
}
