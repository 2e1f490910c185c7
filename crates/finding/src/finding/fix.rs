//! The contract at fault for a finding, and its fix.

use super::model::Finding;
use crate::{oracle::is_attack, witness::Culprit};

/// The fix for each oracle whose findings have one cause.
const FIXES: &[(&str, &str)] = &[
    ("arbitrary-jump", "Do not let the caller choose the value of a function pointer."),
    ("arbitrary-write", "Check the index or slot before the write."),
    ("block-number", "Do not decide a payout by block values. Use a commit-reveal scheme or a source of randomness."),
    ("checked-arithmetic", "Check the operands first, or use a wider type."),
    ("compiler-check", "Check the divisor, index or length before it is used."),
    ("delegatecall", "Delegate only to fixed or approved addresses."),
    ("exception-disorder", "Revert when the inner call fails."),
    ("frozen-ether", "Add a way to withdraw ether, or remove `payable`."),
    ("layout-change", "Keep the order and types of existing variables, and add new ones at the end."),
    ("layout-collision", "Keep the proxy's variables in ERC-1967 slots or in a namespace of their own."),
    ("overflow", "Use checked arithmetic, or check the range before the operation or conversion."),
    ("reentrancy", "Update state before the external call, or add a reentrancy guard."),
    ("self-destruct", "Restrict the function, or remove `selfdestruct`."),
    ("slot-collision", "Give each variable a slot of its own, as ERC-7201 does."),
    ("timestamp", "Do not decide a payout by small differences in `block.timestamp`."),
    ("unchecked-call", "Check the result of the call, and revert if it failed."),
    ("uninitialized-storage", "Declare the variable in `memory`, or point it at a storage variable."),
];

impl Finding {
    /// The fix; `None` if the cause is not known, or if the explanation has a judge's own advice.
    #[doc(hidden)]
    pub fn fix(&self) -> Option<&'static str> {
        if let Some(Culprit::EmptyHook { .. }) = self.witness.culprit {
            return Some("Check the caller in this function, with a modifier such as `onlyOwner`.");
        }
        // A dependency guards such an operation, so the project's mistake is elsewhere.
        if is_attack(self.violation.oracle) && self.dependency_line().is_some() {
            return None;
        }
        let (_, fix) = FIXES.iter().find(|(oracle, _)| *oracle == self.violation.oracle)?;
        (self.witness.blame.is_none() && !self.because.contains(fix)).then_some(fix)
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

    #[test]
    fn every_fix_belongs_to_an_oracle() {
        assert_eq!(FIXES.iter().find(|(oracle, _)| OracleMeta::of(oracle).is_none()), None);
    }
}
