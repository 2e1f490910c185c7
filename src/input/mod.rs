//! Generation, mutation and encoding of calls and sequences.

#![allow(deprecated, reason = "released aliases")]

pub mod adapt;
pub mod generate;
mod made_calls;
pub mod print;
pub mod sequence;
pub mod setup;
mod transaction;

pub use self::{
    adapt::Adaptation,
    generate::Generator,
    made_calls::MadeCalls,
    mutate::mutate,
    sequence::Sequence,
    setup::{Setup, SetupStep},
    transaction::{Deed, Reaction, Transaction},
    words::words,
};
pub use crate::compat::input::*;
pub use bellwether_world::input::{
    BlockReads, BlockWords, CallId, CallRules, CallTable, Delays, Deployment, Dictionary, EnvStep, Field, Fitting,
    Function, FunctionId, FunctionKind, InputError, Instance, InstanceId, Interface, Mutability, Origin, Parameter,
    Position, Property, PropertyKind, Shape, Type, Value, ValuePart, ValueSource, addresses_mut, replace_text,
    set_word, text_of,
};

/// Abbreviation of long values.
pub mod brief {
    pub use bellwether_world::input::brief::short;
}

/// The instances of a world and their functions.
pub mod calls {
    pub use bellwether_world::input::calls::{
        CallId, CallRules, CallTable, Delays, Instance, InstanceId, Origin, Property,
    };
}

/// Constants that generated values draw from.
pub mod dictionary {
    pub use bellwether_world::input::dictionary::{CAPACITY, Dictionary};
}

/// ABI encoding.
pub mod encode {
    pub use bellwether_world::input::encode::{decode, encode};
}

/// Changes of the block environment.
pub mod env {
    pub use bellwether_world::input::env::{BlockReads, BlockWords, EnvStep};
}

/// A contract's functions.
pub mod interface {
    pub use crate::compat::input::Kind;
    pub use bellwether_world::input::interface::{Function, FunctionId, FunctionKind, Interface, Mutability};
}

/// Mutation of one value.
pub mod mutate {
    pub use bellwether_world::input::mutate::mutate;
}

/// Values as text.
pub mod text {
    pub use bellwether_world::input::text::{parse, to_text};
}

/// ABI types.
pub mod types {
    pub use bellwether_world::input::types::{Parameter, Type};
}

/// Generation of values.
pub mod value {
    pub use crate::compat::input::Source;
    pub use bellwether_world::input::value::{Fitting, MAX_BYTES, MAX_ELEMENTS, Value, ValueSource, arguments};
}

/// Values as 256-bit words.
pub mod words {
    pub use crate::compat::input::Part;
    pub use bellwether_world::input::words::{Position, Shape, ValuePart, contains, set_word, shape, word, words};
}
