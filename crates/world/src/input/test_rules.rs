//! [`TestRules`] extend a test harness's [`CallRules`](super::CallRules) with fixed inputs and skipped tests.

use super::{ids::InstanceId, interface::FunctionId, value::Value};
use alloy_primitives::{Address, U256};
use std::collections::{BTreeMap, BTreeSet};

/// Additional rules of a test harness. Function ids refer to the main instance.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TestRules {
    /// The arguments of each table test, one row per call.
    pub(crate) rows: BTreeMap<FunctionId, Vec<Vec<Value>>>,
    /// The fixture of each parameter of a fuzz test or a handler, by instance and function; empty for a parameter without one.
    pub(crate) fixtures: BTreeMap<(u16, FunctionId), Vec<Vec<Value>>>,
    /// The tests written for a symbolic executor. Only a failed assertion fails one; any other revert rejects the input.
    pub(crate) symbolic: BTreeSet<FunctionId>,
    /// Whether those may call Halmos's cheatcodes or `vm.random…`.
    pub(crate) uses_svm: bool,
    /// The instances that may call `vm.random…`.
    pub(crate) random_handlers: BTreeSet<InstanceId>,
    /// Whether `setUp()` records a failed assertion, which fails every test.
    pub fails_in_setup: bool,
    /// The calls that `beforeTestSetup` puts before each test.
    pub(crate) preludes: BTreeMap<FunctionId, Vec<(FunctionId, Vec<Value>)>>,
    /// The tests that are not called.
    pub omitted: BTreeMap<FunctionId, Omission>,
    /// If not empty, a sender is mostly drawn from the first `[0]` senders, sometimes from the first `[1]`, and so on.
    pub(crate) sender_tiers: Vec<usize>,
    /// Whether the calls of a Foundry invariant run may send ether.
    pub(crate) pays: bool,
    /// The most wei that a call sends.
    pub(crate) max_value: Option<U256>,
    /// Whether the functions are handlers, which clamp their arguments, and not production code.
    pub(crate) has_handlers: bool,
    /// The setup, where a configuration of Echidna or Medusa fixes it.
    pub(crate) setup: Option<FixedSetup>,
    /// Maps the accounts in sequences stored for an inferred world to the accounts of this world.
    pub(crate) moved: BTreeMap<Address, Address>,
}

/// A setup that does not vary.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FixedSetup {
    pub(crate) deployer: Address,
    /// The address of each instance, with the arguments and the wei for its constructor.
    pub(crate) deployments: Vec<(Address, Vec<Value>, U256)>,
    /// The function that is called afterwards.
    pub(crate) set_up: Option<FunctionId>,
}

/// Why a test is not called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Omission {
    /// The author disabled the test.
    Skipped(String),
    /// The test is malformed.
    Invalid(String),
}
