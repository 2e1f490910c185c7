//! Released names that the engine no longer uses.

#![allow(deprecated, reason = "some aliases have two paths")]

pub(crate) mod input {
    #[deprecated(note = "use `input::EnvStep`")]
    pub type Delay = crate::input::EnvStep;
    #[deprecated(note = "use `input::FunctionKind`")]
    pub type Kind = crate::input::FunctionKind;
    #[deprecated(note = "use `input::ValuePart`")]
    pub type Part = crate::input::ValuePart;
    #[deprecated(note = "use `input::ValueSource`")]
    pub type Source<'a> = crate::input::ValueSource<'a>;
}

pub(crate) mod sequence {
    pub use super::input::Delay;

    #[deprecated(note = "use `input::Deployment`")]
    pub type Deployment = crate::input::Deployment;
    #[deprecated(note = "use `input::Field`")]
    pub type Field = crate::input::Field;
    #[deprecated(note = "use `input::Transaction`")]
    pub type Transaction = crate::input::Transaction;
}

#[allow(non_upper_case_globals, reason = "these were variants")]
impl crate::world::ActorRole {
    #[deprecated(note = "use `Deployer`")]
    pub const Owner: Self = Self::Deployer;
    #[deprecated(note = "use `User`")]
    pub const Sender: Self = Self::User;
}
