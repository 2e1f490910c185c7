//! The contract at fault for a finding, and the usual fix.

use super::model::Finding;

/// The usual fix by oracle.
const FIXES: &[(&str, &str)] = &[
    (
        "access-control",
        "Restrict the function to the accounts that may call it, or run the initializer when the contract is deployed.",
    ),
    ("annotation", "Correct the code that breaks it, or the annotation if the behaviour is intended."),
    ("arbitrary-jump", "Do not let the caller choose the value of a function pointer."),
    ("arbitrary-write", "Check the index or slot before the write."),
    ("assertion", "Correct the code that leads here. If the condition validates input, use `require`."),
    ("block-number", "Do not decide a payout by block values. Use a commit-reveal scheme or a source of randomness."),
    ("blocked-exit", "Let each account withdraw by itself, without a call or a loop that others can make fail."),
    ("checked-arithmetic", "Check the operands first, or use a wider type."),
    ("compiler-check", "Check the divisor, index or length before it is used."),
    ("delegatecall", "Delegate only to fixed or approved addresses."),
    ("ether-theft", "Pay an account only what is booked for it, and reduce that before paying."),
    ("exception-disorder", "Revert when the inner call fails."),
    ("frozen-ether", "Add a way to withdraw ether, or remove `payable`."),
    ("layout-change", "Keep the order and types of existing variables, and add new ones at the end."),
    ("layout-collision", "Keep the proxy's variables in ERC-1967 slots or in a namespace of their own."),
    ("overflow", "Use checked arithmetic, or check the range before the operation or conversion."),
    ("profit", "Round in the contract's favour, and do not price by a balance that the caller can change."),
    ("property", "Correct the code that breaks it, or the test if the behaviour is intended."),
    ("reentrancy", "Update state before the external call, or add a reentrancy guard."),
    ("requirement", "Make the caller meet the condition, or relax it."),
    ("self-destruct", "Restrict the function, or remove `selfdestruct`."),
    (
        "signature-replay",
        "Sign every value that matters together with a nonce, the chain id and the contract, and use the nonce up.",
    ),
    ("slot-collision", "Give each variable a slot of its own, as ERC-7201 does."),
    ("timestamp", "Do not decide a payout by small differences in `block.timestamp`."),
    ("token-standard", "Change the function to follow the standard's rule."),
    ("unchecked-call", "Check the result of the call, and revert if it failed."),
    ("uninitialized-storage", "Declare the variable in `memory`, or point it at a storage variable."),
];

impl Finding {
    /// The usual fix for such a bug; `None` if the explanation already contains it.
    #[doc(hidden)]
    pub fn fix(&self) -> Option<&'static str> {
        let (_, fix) = FIXES.iter().find(|(oracle, _)| *oracle == self.violation.oracle)?;
        (!self.because.contains(fix)).then_some(fix)
    }

    /// The contract that declares the faulty code. The fuzzed contract may merely inherit, call or test that code.
    #[doc(hidden)]
    pub fn contract_at_fault(&self) -> &str {
        let place = self.place();
        self.harness
            .build
            .source(place.source)
            .ast
            .contract_at(place.span)
            .map_or(&self.contract, |contract| &contract.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::OracleMeta;
    use std::collections::BTreeSet;

    #[test]
    fn every_oracle_has_a_fix() {
        assert_eq!(
            BTreeSet::from_iter(FIXES.iter().map(|(oracle, _)| *oracle)),
            BTreeSet::from_iter(OracleMeta::ids())
        );
    }
}
