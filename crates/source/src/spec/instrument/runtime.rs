//! The [`Runtime`] of an instrumented contract: the private functions through which it calls hooks.

use crate::spec::hook::{ADDRESS, FORKED, Hook};
use alloy_primitives::{hex, keccak256};
use semver::Version;

/// Name suffixes of the external functions that the EVM runs before and after each call of a contract.
pub(crate) const BEFORE: &str = "$beforeCall";
pub(crate) const AFTER: &str = "$afterCall";
/// Overrides any NatSpec in front of generated code, since its tags would not match that code.
pub(super) const DOCUMENTATION: &str = " /** @dev Generated. */ ";

#[derive(Debug)]
pub(super) struct Runtime {
    /// The prefix of all generated names. It differs from the prefixes of the contract's bases.
    pub(super) prefix: String,
    pub(super) solc: Version,
}

impl Runtime {
    pub(super) fn new(file: &str, contract: &str, solc: &Version) -> Self {
        let prefix = format!("spec${}", hex::encode(&keccak256(format!("{file}:{contract}"))[..4]));
        Self { prefix, solc: Version::new(solc.major, solc.minor, solc.patch) }
    }

    pub(super) fn is_at_least(&self, minor: u64, patch: u64) -> bool {
        self.solc >= Version::new(0, minor, patch)
    }

    /// A call of a hook with two words.
    pub(super) fn hook(&self, hook: Hook, [first, second]: [&str; 2]) -> String {
        format!("{}$hook({}, {first}, {second})", self.prefix, hook.literal())
    }

    /// A call of a hook that reads or writes a `bytes memory`, and returns it.
    pub(super) fn bytes_hook(&self, hook: Hook, bytes: &str) -> String {
        format!("{}$bytes({}, {bytes})", self.prefix, hook.literal())
    }

    /// A condition that holds inside of a fork.
    pub(super) fn fork(&self, hook: Hook, is_pure: bool) -> String {
        format!("{}$fork{}({})", self.prefix, if is_pure { "$pure" } else { "" }, hook.literal())
    }

    /// The source of the runtime's functions. Arguments are passed as sizes, since the optimizer drops the offset of an
    /// empty range.
    pub(super) fn functions(&self) -> String {
        let (prefix, safe) = (&self.prefix, if self.is_at_least(8, 13) { "(\"memory-safe\") " } else { "" });
        let address = alloy_primitives::U256::from_be_slice(ADDRESS.as_slice());
        let pure = pure_alias(&format!("{prefix}$fork"), &format!("{prefix}$fork$pure"), &["uint256"]);
        format!(
            "{DOCUMENTATION}
function {prefix}$hook(uint256 hook$, uint256 a$, uint256 b$) private view returns (uint256 r$) {{
    assembly {safe}{{ r$ := staticcall(hook$, {address}, 0, a$, 0, b$) }}
}}
function {prefix}$bytes(uint256 hook$, bytes memory b$) private view returns (bytes memory) {{
    assembly {safe}{{ pop(staticcall(hook$, {address}, add(b$, 32), mload(b$), add(b$, 32), mload(b$))) }}
    return b$;
}}
function {prefix}$fork(uint256 hook$) private view returns (bool r$) {{
    assembly {safe}{{ r$ := eq(staticcall(hook$, {address}, 0, 0, 0, 0), {FORKED}) }}
}}
{pure}"
        )
    }
}

/// A pure function that calls a view function which returns `bool`.
pub(super) fn pure_alias(function: &str, alias: &str, types: &[&str]) -> String {
    let names = Vec::from_iter((0..types.len()).map(|at| format!("a${at}")));
    let parameters = Vec::from_iter(types.iter().zip(&names).map(|(ty, name)| format!("{ty} {name}"))).join(", ");
    let (types, names) = (types.join(", "), names.join(", "));
    format!(
        "function {alias}({parameters}) private pure returns (bool) {{
    function({types}) internal view returns (bool) from$ = {function};
    function({types}) internal pure returns (bool) to$;
    assembly {{ to$ := from$ }}
    return to$({names});
}}
"
    )
}
