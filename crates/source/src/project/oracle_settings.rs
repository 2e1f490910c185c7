//! The `oracles.NAME` settings. They are declared here because reading a project validates them, and that cannot depend
//! on the oracles' code.

use super::{
    level::Level,
    settings::{Setting, Settings},
};
use std::sync::LazyLock;

/// Every setting, the oracles' levels included.
pub static SETTINGS: LazyLock<Settings> =
    LazyLock::new(|| Settings::with_levels(ORACLES.iter().map(|it| Setting::level(it.key, it.level, it.description))));

/// The setting of one oracle's level.
#[derive(Debug)]
pub struct OracleSetting {
    id: &'static str,
    /// `oracles.` and the oracle's id.
    pub key: &'static str,
    /// The number in the SWC registry.
    pub swc: &'static str,
    /// The default level.
    pub level: Level,
    /// One sentence for the settings page.
    pub description: &'static str,
}

impl OracleSetting {
    /// The setting of the oracle with this id. It is `const`, so that an oracle without one does not compile.
    pub const fn of(id: &str) -> Option<&'static Self> {
        let mut rest = ORACLES;
        while let [first, others @ ..] = rest {
            if is_equal(first.id.as_bytes(), id.as_bytes()) {
                return Some(first);
            }
            rest = others;
        }
        None
    }
}

/// `==`, which is not `const` for slices.
const fn is_equal(a: &[u8], b: &[u8]) -> bool {
    match (a, b) {
        ([x, a @ ..], [y, b @ ..]) => *x == *y && is_equal(a, b),
        _ => a.len() == b.len(),
    }
}

macro_rules! oracles {
    ($($id:literal, $swc:literal, $level:ident, $description:literal;)*) => {
        &[$(OracleSetting {
            id: $id,
            key: concat!("oracles.", $id),
            swc: $swc,
            level: Level::$level,
            description: concat!($description, " (SWC-", $swc, ")."),
        }),*]
    };
}

/// Each oracle's id, SWC number, default level and description, in the order in which the oracles run.
const ORACLES: &[OracleSetting] = oracles! {
    "assertion", "110", Error,
        "An `assert` fails, or a test library signals a failure";
    "compiler-check", "110", Warning,
        "Division by zero, an index out of bounds, a bad enum value, `pop` on an empty array, a call of a null function";
    "checked-arithmetic", "101", Off,
        "Checked arithmetic overflows and reverts (Panic 0x11); off by default, since many contracts rely on it as a guard";
    "arbitrary-write", "124", Error,
        "A caller can write to any storage slot";
    "arbitrary-jump", "127", Warning,
        "An unprivileged account can redirect a function pointer to an arbitrary jump destination";
    "delegatecall", "112", Warning,
        "Anyone can choose the code that a `delegatecall` runs on the contract's storage";
    "self-destruct", "106", Warning,
        "Anyone can make the contract destroy itself";
    "reentrancy", "107", Warning,
        "A callee can re-enter its caller before state is updated, and profit from it";
    "ether-theft", "105", Warning,
        "An unprivileged account can take ether or tokens that it did not deposit";
    "unchecked-call", "104", Information,
        "The return value of `send` or of a low-level call is ignored";
    "exception-disorder", "104", Information,
        "A called contract reverts, and the caller continues as if it had succeeded";
    "requirement", "123", Information,
        "A call from one contract of the project to another always reverts";
    "frozen-ether", "132", Information,
        "A contract accepts ether but has no way to send it";
    "timestamp", "116", Information,
        "The recipient of a payout depends on the exact `block.timestamp`";
    "block-number", "120", Information,
        "The recipient of a payout depends on predictable block values, such as `block.number` or `blockhash`";
    "layout-collision", "124", Error,
        "An implementation writes to a slot that its proxy uses for another variable";
    "layout-change", "124", Error,
        "The storage layout of an upgradeable contract changed so that existing data is read as another variable";
    "slot-collision", "124", Error,
        "A write to an explicit storage slot overwrites another variable";
    "uninitialized-storage", "109", Error,
        "A write through an uninitialised storage pointer overwrites a state variable";
    "overflow", "101", Warning,
        "Unchecked arithmetic overflows, or a conversion truncates, and the result is used";
    "property", "110", Error,
        "A property that you wrote does not hold: an invariant, a fuzz test, or a function `echidna_…`, `property_…`";
    "access-control", "100", Warning,
        "An unprivileged account can take a role, upgrade the contract or spend another account's tokens";
    "token-standard", "123", Warning,
        "A token or vault breaks a rule of ERC-20, ERC-721, ERC-1155, ERC-2612 or ERC-4626";
    "blocked-exit", "113", Warning,
        "A user's withdrawal or call can be made to revert, or to pay less";
    "profit", "114", Warning,
        "An attacker takes other users' deposits, or profits by inflating shares, moving a price or repeating a round trip";
    "signature-replay", "121", Warning,
        "A signature works twice or for other arguments, or an invalid one is accepted";
    "annotation", "110", Error,
        "An annotation in Scribble's syntax, such as `/// #invariant`, does not hold";
    "proxy-state", "124", Warning,
        "A proxy lacks a value that its implementation expects, or loses one in an upgrade";
};

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn keys_are_unique_and_none_is_a_prefix_of_another() {
        let mut keys = BTreeSet::new();
        for one in SETTINGS.iter() {
            assert!(keys.insert(one.key), "{} twice", one.key);
            assert!(one.description.ends_with('.'), "{}: a sentence", one.key);
            // Otherwise `a = 1` and `a.b = 2` could not stand in one TOML file.
            for other in SETTINGS.iter() {
                assert!(!other.key.starts_with(&format!("{}.", one.key)), "{} and {}", one.key, other.key);
            }
        }
    }
}
