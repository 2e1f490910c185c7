//! The contract at fault for a finding, and its fix.

use super::model::Finding;
use bellwether_oracle::{
    oracle::{is_attack, traits},
    proof::Culprit,
};
use bellwether_source::compile::ContractId;
use bellwether_world::harness::HarnessKind;

impl Finding {
    /// The fix; `None` if the cause is not known, or if the explanation has a judge's own advice.
    pub fn fix(&self) -> Option<&'static str> {
        if let Some(Culprit::EmptyHook { .. }) = self.proof.culprit {
            return Some("Check the caller in this function, with a modifier such as `onlyOwner`.");
        }
        // A dependency guards such an operation, so the project's mistake is elsewhere.
        if is_attack(self.violation.oracle) && self.dependency_line().is_some() {
            return None;
        }
        let fix = traits(self.violation.oracle).fix?;
        (self.proof.blame.is_none() && !self.because.contains(fix)).then_some(fix)
    }

    /// The contract whose verdict the finding decides. That is the fuzzed one, unless the last call goes to another contract of
    /// its world, and fails outside of its code.
    pub fn failing_contract(&self) -> ContractId {
        let harness = &self.harness;
        let last_call = self.sequence.transactions.last();
        let Some(called) = last_call.and_then(|last| harness.contract_of(last.call.target)) else {
            return harness.contract;
        };
        if called == harness.contract || harness.kind() != HarnessKind::Contract {
            return harness.contract;
        }
        let own = harness.compiled();
        let place = self.violation.place;
        let is_in_own_text = place.source == own.source && own.span.contains(place.span);
        if is_in_own_text
            || place.is_in_code(&own.runtime) && !place.is_in_code(&harness.build.contract(called).runtime)
        {
            return harness.contract;
        }
        called
    }

    /// The contract that declares the faulty code. The fuzzed contract may merely inherit, call or test that code.
    pub fn contract_at_fault(&self) -> &str {
        let place = self.place();
        self.harness
            .build
            .source(place.source)
            .semantics
            .contract_at(place.span)
            .map_or(&self.contract, |contract| &contract.name)
    }
}
