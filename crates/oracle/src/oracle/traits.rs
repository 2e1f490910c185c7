//! [`Traits`] say what kind of findings an oracle has. The rest of the engine decides by them, and never by an oracle's id.

/// A check that the user wrote.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UserCheck {
    Assertion,
    /// A test, an invariant or another tool's property.
    Test,
    Annotation,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Traits {
    /// The user's checks that it judges.
    pub user_check: Option<UserCheck>,
    /// It builds attacks around ordinary calls, so a fuzzer shows it only a sample of its transactions.
    pub is_sampled: bool,
    /// It judges the leads of the search that follows the funds.
    pub follows_funds: bool,
    /// Its sample includes calls that panic.
    pub samples_panics: bool,
    /// It reports actions that their sender may not take. A signature counts as authorisation.
    pub is_unauthorised: bool,
    /// The last call of a finding is the attacker's, although that call may be authorised.
    pub ends_in_attack: bool,
    /// A finding does not depend on who may call the function, so it also counts in a generated wrapper.
    pub holds_for_any_caller: bool,
    /// A finding is a revert, so it cannot cause an attack whose calls all succeed.
    pub only_reverts: bool,
    /// It checks a standard. A finding is independent of other bugs in the same function.
    pub checks_conformance: bool,
    /// It compares declarations, and needs no calls.
    pub is_static: bool,
    /// It runs only in the worlds that are made for a proxy.
    pub needs_proxy: bool,
    /// The attacker gains a role.
    pub takes_control: bool,
    /// The attacker gains ether or tokens that a contract pays.
    pub takes_funds: bool,
    /// The attacker chooses the code that runs, as a proxy's initializer is meant to.
    pub chooses_code: bool,
    /// A callee only has to fail, as any contract may, so a finding needs no malicious one.
    pub needs_only_failing_callee: bool,
    /// A call always reverts, which may be due to how the callee was deployed.
    pub depends_on_callee: bool,
    /// The contract never pays, so no call shows a finding.
    pub never_pays: bool,
    /// The usual fix, if all findings have one cause.
    pub fix: Option<&'static str>,
    /// The end of a regression test's name, if "no" and the oracle's id would not do.
    pub expectation: Option<&'static str>,
}

impl Traits {
    /// Whether its findings need an attacker.
    pub fn is_attack(&self) -> bool {
        self.is_unauthorised || self.is_sampled
    }

    /// Whether its findings are overflows or the compiler's checks, and no check that the user wrote.
    pub fn is_arithmetic(&self) -> bool {
        self.holds_for_any_caller && self.user_check.is_none()
    }

    /// Whether a finding also fails the test under forge.
    pub fn fails_tests(&self) -> bool {
        matches!(self.user_check, Some(UserCheck::Assertion | UserCheck::Test))
    }
}
