//! Synthetic parameter types: any contract, one contract or instance, and a stub. Their names are empty or contain a
//! space, so they cannot clash with Solidity types.

/// An address that must be a contract, of unknown type.
pub(super) const ANY_CONTRACT: &str = "";
/// The type of the address that a proxy delegates to.
pub(super) const IMPLEMENTATION: &str = "the implementation";
/// The prefix of a type that only the named contract matches.
const CONTRACT: &str = "contract ";
/// The prefix of a type that only a stub for the named type matches.
const STAND_IN: &str = "stand-in for ";
/// The prefix of a type that only the named instance of `[world]` matches.
const INSTANCE: &str = "instance ";

/// The type of an address that has to be the added instance of this name.
pub(super) fn added_instance(name: &str) -> String {
    format!("{INSTANCE}{name}")
}

/// The type of an address that has to be the contract of this name.
pub(super) fn exactly(contract: &str) -> String {
    format!("{CONTRACT}{contract}")
}

/// The only contract that an address of this type may be, if there is just one.
pub(super) fn only_contract(name: &str) -> Option<&str> {
    name.strip_prefix(CONTRACT)
}

/// The type of an address that has to be a stub for this type.
pub(super) fn stand_in_for(name: &str) -> String {
    format!("{STAND_IN}{name}")
}

/// The type name without the stub prefix.
pub(super) fn declared(name: &str) -> &str {
    name.strip_prefix(STAND_IN).unwrap_or(name)
}
