//! [`Callers`] separates the coverage of the fuzzer's own calls from that of the project's tests.

use super::model::Session;
use bellwether_evm::{code::ProgramId, evm::Executor};
use bellwether_search::corpus::Coverage;
use bellwether_world::harness::HarnessKind;

/// Selects the calls that count towards coverage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Callers {
    All,
    /// The fuzzer's own calls, excluding `setUp()` and calls copied unchanged from a test.
    Fuzzer,
    /// Test contracts and harnesses, with any arguments.
    Tests,
}

impl Session {
    /// The coverage of these callers, if any of them runs in this session.
    pub fn coverage_of(&self, callers: Callers) -> Option<&Coverage> {
        match (callers, self.harness.kind() == HarnessKind::Contract) {
            (Callers::All, _) | (Callers::Tests, false) => Some(&self.coverage),
            (Callers::Fuzzer, true) => Some(self.own_coverage.as_ref().unwrap_or(&self.coverage)),
            (Callers::Fuzzer, false) | (Callers::Tests, true) => None,
        }
    }

    /// Credits the executor's last call to a test's `setUp()`.
    pub(crate) fn credit_test_setup(&self, executor: &Executor) {
        self.shared.successes().in_set_up.add(executor);
        if self.harness.kind() == HarnessKind::Test {
            self.credit(executor);
        }
    }

    /// Whether a function with this selector has returned, in a setup or after it.
    pub fn has_returned(&self, selector: [u8; 4], is_its_code: impl Fn(ProgramId) -> bool) -> bool {
        let mut returned = self.shared.succeeded_functions.lock().clone();
        let successes = self.shared.successes();
        returned.extend(successes.own.selectors.iter().chain(&successes.in_set_up.selectors));
        returned.into_iter().any(|(program, its)| its == selector && is_its_code(program))
    }

    /// Credits the executor's last call to the callers of this session.
    pub(crate) fn credit(&self, executor: &Executor) {
        if let Some(coverage) = &self.own_coverage {
            coverage.add(executor.observation());
        }
        self.shared.succeeded_functions.lock().extend(executor.returned());
    }
}
