//! The [`Runtime`] of an instrumented contract: the private functions through which it calls hooks.

use crate::{
    project::release_of,
    spec::hook::{ADDRESS, Calculation, FORKED, Hook, Operation, SMALL_BITS},
};
use alloy_primitives::{U256, hex, keccak256};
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
    /// Whether its functions stand outside of any contract.
    pub(super) is_free: bool,
}

impl Runtime {
    pub(super) fn new(file: &str, contract: &str, solc: &Version) -> Self {
        let prefix = format!("spec${}", hex::encode(&keccak256(format!("{file}:{contract}"))[..4]));
        Self { prefix, solc: release_of(solc), is_free: contract.is_empty() }
    }

    /// A free function has no visibility.
    pub(super) fn visibility(&self, keyword: &'static str) -> &'static str {
        if self.is_free { "" } else { keyword }
    }

    /// The slot of a storage pointer, in assembly.
    pub(super) fn slot(&self, pointer: &str) -> String {
        format!("{pointer}{}slot", if self.is_at_least(7, 0) { "." } else { "_" })
    }

    /// The name of the function for a calculation.
    pub(super) fn calculator(&self, calculation: Calculation) -> String {
        format!("{}${calculation:?}$", self.prefix)
    }

    /// The source of that function. It handles small numbers itself, so that the search can invert them.
    pub(super) fn calculation(&self, calculation: Calculation) -> String {
        let (limit, root) = (U256::ONE << SMALL_BITS, U256::ONE << (SMALL_BITS / 2 - 1));
        let large = |words: &[&str]| {
            let moved = words.iter().map(|word| format!("add({word}, {limit})"));
            format!("slt({}, 0)", moved.reduce(|all, it| format!("or({all}, {it})")).unwrap_or_default())
        };
        let any = large(&["a$", "b$", "r$"]);
        let (result, needs_hook) = match calculation {
            Calculation::FromUnsigned => ("a$", format!("div(a$, {limit})")),
            Calculation::FromSigned | Calculation::Wrap => ("a$", large(&["a$"])),
            Calculation::Compare => ("add(sub(a$, b$), 1)", any),
            Calculation::Add => ("add(a$, b$)", any),
            Calculation::Subtract => ("sub(a$, b$)", any),
            Calculation::Multiply => {
                ("mul(a$, b$)", format!("div(or(add(a$, {root}), add(b$, {root})), {})", root + root))
            }
            Calculation::Divide => ("sdiv(a$, b$)", format!("or(iszero(b$), {any})")),
            Calculation::Remainder => ("smod(a$, b$)", format!("or(iszero(b$), {any})")),
            Calculation::Power | Calculation::ShiftRight => ("0", "1".to_owned()),
        };
        let (parameters, second) = match calculation {
            Calculation::FromUnsigned => ("uint256 a$", "0"),
            Calculation::FromSigned | Calculation::Wrap => ("int256 a$", "0"),
            _ => ("int256 a$, int256 b$", "b$"),
        };
        let (name, private, safe) = (self.calculator(calculation), self.visibility("private"), self.memory_safe());
        let hook = Hook::shared(Operation::Calculate, calculation as u16).literal();
        let address = U256::from_be_slice(ADDRESS.as_slice());
        format!(
            "function {name}({parameters}) {private} view returns (int256 r$) {{
    assembly {safe}{{ r$ := {result} if {needs_hook} {{ r$ := staticcall({hook}, {address}, 0, a$, 0, {second}) }} }}
}}
"
        )
    }

    pub(super) fn memory_safe(&self) -> &'static str {
        if self.is_at_least(8, 13) { "(\"memory-safe\") " } else { "" }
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
        let (prefix, safe, private) = (&self.prefix, self.memory_safe(), self.visibility("private"));
        let address = U256::from_be_slice(ADDRESS.as_slice());
        let pure = self.pure_alias(&format!("{prefix}$fork"), &format!("{prefix}$fork$pure"), &["uint256"]);
        format!(
            "\n{DOCUMENTATION}
function {prefix}$hook(uint256 hook$, uint256 a$, uint256 b$) {private} view returns (uint256 r$) {{
    assembly {safe}{{ r$ := staticcall(hook$, {address}, 0, a$, 0, b$) }}
}}
function {prefix}$bytes(uint256 hook$, bytes memory b$) {private} view returns (bytes memory) {{
    assembly {safe}{{ pop(staticcall(hook$, {address}, add(b$, 32), mload(b$), add(b$, 32), mload(b$))) }}
    return b$;
}}
function {prefix}$fork(uint256 hook$) {private} view returns (bool r$) {{
    assembly {safe}{{ r$ := eq(staticcall(hook$, {address}, 0, 0, 0, 0), {FORKED}) }}
}}
{pure}"
        )
    }

    /// A pure function that calls a view function which returns `bool`.
    pub(super) fn pure_alias(&self, function: &str, alias: &str, types: &[&str]) -> String {
        let names = Vec::from_iter((0..types.len()).map(|at| format!("a${at}")));
        let parameters = Vec::from_iter(types.iter().zip(&names).map(|(ty, name)| format!("{ty} {name}"))).join(", ");
        let (types, names, private) = (types.join(", "), names.join(", "), self.visibility("private"));
        format!(
            "function {alias}({parameters}) {private} pure returns (bool) {{
    function({types}) internal view returns (bool) from$ = {function};
    function({types}) internal pure returns (bool) to$;
    assembly {{ to$ := from$ }}
    return to$({names});
}}
"
        )
    }
}
