//! The indices of a world's contracts and functions.

use super::interface::FunctionId;

/// The index of a contract in the [`CallTable`](super::CallTable) of its world. It is the same in every build in which the world has the
/// contract.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InstanceId(pub u16);

impl InstanceId {
    /// The contract under test.
    pub const MAIN: Self = Self(0);
}

/// A function of an instance. It is meaningless in another [`CallTable`](super::CallTable); see [`super::Adaptation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId {
    /// The instance that is called.
    pub target: InstanceId,
    /// The function that is called.
    pub function: FunctionId,
}

impl CallId {
    /// A function of the main instance.
    #[must_use]
    pub const fn main(function: FunctionId) -> Self {
        Self { target: InstanceId::MAIN, function }
    }

    /// A different number for each function of a call table.
    pub fn number(self) -> u64 {
        u64::from(self.target.0) << 32 | u64::from(self.function.0)
    }
}
