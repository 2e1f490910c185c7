//! A [`PropertyKind`] classifies a test or property function by the conventions of Foundry, Echidna and Medusa. This
//! module runs nothing.

use super::{
    interface::{Function, Mutability},
    types::Type,
};

/// What a property asserts, and in which states.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PropertyKind {
    /// It succeeds in every reachable state: `invariant_*` and `statefulFuzz*` of a test contract.
    Invariant,
    /// It succeeds after a whole run of an invariant: `afterInvariant()`.
    AfterInvariant,
    /// It succeeds right after `setUp()` with any arguments: `testFuzz_*` and `test*` with parameters. `check_*` and `prove_*` may
    /// also revert, unless an assertion fails.
    FuzzTest,
    /// It succeeds right after `setUp()`: `test*` without parameters, and `table*` with each row of its fixtures.
    UnitTest,
    /// It fails right after `setUp()` with any arguments: `testFail*` and `proveFail*` with parameters, as forge had them before 1.0.
    FailingFuzzTest,
    /// It fails right after `setUp()`: `testFail*` without parameters.
    FailingUnitTest,
    /// It returns true in every reachable state: `echidna_*`, and `property_*` that returns a boolean.
    IsTrue,
    /// It reverts in every reachable state: `echidna_revert_*`.
    Reverts,
    /// It succeeds in every reachable state, for any caller: `property_*` that returns nothing.
    Succeeds,
    /// It returns a number for the fuzzer to maximise: `optimize_*`.
    Maximised,
}

/// Prefixes of the names of functions that halmos and others prove, and that are fuzzed here.
const PROVED: [&str; 2] = ["check_", "prove_"];
/// Prefixes of the names of functions that have to fail.
const FAILING: [&str; 2] = ["testFail", "proveFail"];

impl PropertyKind {
    /// The kind of a function in a Foundry test contract; `None` if it is not a property.
    #[must_use]
    pub fn of_test(function: &Function) -> Option<Self> {
        let Function { name, inputs, .. } = function;
        if name == "afterInvariant" && inputs.is_empty() {
            return Some(Self::AfterInvariant);
        }
        if name.starts_with("invariant") || name.starts_with("statefulFuzz") {
            return inputs.is_empty().then_some(Self::Invariant);
        }
        if FAILING.iter().any(|prefix| name.starts_with(prefix)) {
            return Some(if inputs.is_empty() { Self::FailingUnitTest } else { Self::FailingFuzzTest });
        }
        if name.starts_with("test") || PROVED.iter().any(|prefix| name.starts_with(prefix)) {
            return Some(if inputs.is_empty() { Self::UnitTest } else { Self::FuzzTest });
        }
        if name.starts_with("table") && !inputs.is_empty() {
            return Some(Self::UnitTest);
        }
        Self::of_contract(function, &[])
    }

    /// The kind of a function in any contract; `None` if it is not a property. `prefixes` adds to the standard name
    /// prefixes.
    #[must_use]
    pub fn of_contract(function: &Function, prefixes: &[String]) -> Option<Self> {
        let Function { name, inputs, outputs, .. } = function;
        if !inputs.is_empty() {
            return None;
        }
        let returns = |ty: &Type| outputs.len() == 1 && outputs[0].ty == *ty;
        if name.starts_with("echidna_") && returns(&Type::Bool) {
            return Some(if name.starts_with("echidna_revert_") { Self::Reverts } else { Self::IsTrue });
        }
        if name.starts_with("property_") {
            return match outputs.as_slice() {
                [] => Some(Self::Succeeds),
                _ => returns(&Type::Bool).then_some(Self::IsTrue),
            };
        }
        if prefixes.iter().any(|prefix| name.starts_with(prefix)) && returns(&Type::Bool) {
            return Some(Self::IsTrue);
        }
        let is_optimised = ["optimize_", "echidna_opt_"].iter().any(|prefix| name.starts_with(prefix));
        (is_optimised && returns(&Type::Int(256))).then_some(Self::Maximised)
    }

    /// Whether a name has a property prefix of Echidna or Medusa.
    #[must_use]
    pub fn is_name_of_property(name: &str) -> bool {
        ["echidna_", "property_", "optimize_"].iter().any(|prefix| name.starts_with(prefix))
    }

    /// Whether a function of this name makes its contract a Foundry test contract.
    #[must_use]
    pub fn is_name_of_test(name: &str) -> bool {
        let prefixes = ["test", "invariant", "statefulFuzz"].iter().chain(&PROVED).chain(&FAILING);
        prefixes.into_iter().any(|prefix| name.starts_with(prefix))
    }

    /// Why a function that is named like a property is invalid; `None` if it is valid or not so named.
    #[must_use]
    pub fn mistake(function: &Function) -> Option<&'static str> {
        let Function { name, inputs, mutability, .. } = function;
        let named = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
        if named(&["echidna_", "property_"])
            && Self::of_contract(function, &[]).is_none()
            && *mutability != Mutability::Pure
        {
            return Some(match inputs.is_empty() {
                true => "it has to return one `bool`",
                false => "it must not take arguments",
            });
        }
        if named(&["optimize_"]) && Self::of_contract(function, &[]).is_none() {
            return Some("it has to return one `int256` and to take no arguments");
        }
        (named(&["invariant_"]) && !inputs.is_empty()).then_some("it must not take arguments")
    }

    /// Whether the property must hold in every reachable state, and not only right after the setup.
    #[must_use]
    pub fn holds_in_all_states(self) -> bool {
        !matches!(self, Self::FuzzTest | Self::UnitTest | Self::FailingFuzzTest | Self::FailingUnitTest)
    }

    /// Whether the property passes unless it reverts, regardless of its return value, as in forge.
    #[must_use]
    pub fn holds_without_revert(self) -> bool {
        matches!(self, Self::Invariant | Self::UnitTest | Self::FuzzTest)
    }

    /// Whether it is fuzzed like other calls. A property without arguments gives the same result until the state
    /// changes.
    #[must_use]
    pub fn is_drawn(self) -> bool {
        matches!(self, Self::FuzzTest | Self::FailingFuzzTest)
    }

    /// Whether the function is expected to fail.
    #[must_use]
    pub fn is_of_failure(self) -> bool {
        matches!(self, Self::FailingFuzzTest | Self::FailingUnitTest | Self::Reverts)
    }
}
