//! The words of the annotation language, with their descriptions.

use Target::{Contract, Function, Other};

/// The code that follows an annotation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Contract,
    Function,
    /// A state variable or a statement.
    Other,
}

/// The words that follow `#`, each with the code that it can annotate.
pub(super) const KEYWORDS: &[(&str, &[Target], &str)] = &[
    ("invariant", &[Contract], "Holds after every call of the contract"),
    ("if_succeeds", &[Contract, Function, Other], "Holds after the function or statement succeeds"),
    ("if_updated", &[Other], "Holds after every write to the variable"),
    ("if_assigned", &[Other], "Holds after an assignment to this part of the variable"),
    ("succeeds_if", &[Function], "The function must not revert if this holds on entry"),
    ("reverts_if", &[Contract, Function], "The function must revert if this holds on entry"),
    ("reverts_iff", &[Function], "The function reverts exactly if this holds on entry"),
    ("assert", &[Other], "Holds before the statement"),
    ("let", &[Other], "Names a value for later annotations in the block"),
    ("define", &[Contract], "Defines a function for annotations"),
    ("const", &[Contract], "Defines a constant for annotations"),
    ("ghost", &[Contract], "Declares a variable that only annotations have: #ghost uint256 requested"),
    (
        "update",
        &[Function],
        "Assigns to a ghost variable once the function succeeds: #update requested := requested + amount",
    ),
    ("macro", &[Contract], "Applies a set of annotations"),
    ("require", &[Contract, Function, Other], "Makes the fuzzer discard calls for which it is false"),
    ("try", &[Contract, Function, Other], "Makes the fuzzer try to make it true"),
];

/// The words that expressions have beyond Solidity's.
pub(super) const BUILT_INS: &[(&str, &str)] = &[
    ("old", "The value of an expression before the annotated code ran"),
    ("$result", "The function's return value"),
    ("forall", "Holds for each index, key or number: forall (address a in balances) …"),
    ("exists", "Holds for some index, key or number: exists (uint256 i in list) …"),
    ("let", "Names a value: let x := … in …"),
    ("sum", "The sum of an array or a mapping, or of an expression: sum(address a in balances, …)"),
    ("unchecked_sum", "A sum that wraps around"),
    ("$paid", "All the ether that an account has sent to this contract, or all of a token: $paid(account, token)"),
    (
        "$received",
        "All the ether that an account has got from this contract, or all of a token: $received(account, token)",
    ),
    (
        "$withdrawable",
        "The ether or token that an account would get from a call: $withdrawable(account, withdraw(shares), token)",
    ),
    ("eq_encoded", "Whether two values have the same ABI encoding"),
];

pub(super) fn is_keyword(word: &str) -> bool {
    KEYWORDS.iter().any(|(it, ..)| *it == word)
}

/// Common rules for a contract and for a function, each with its title and its text after `#` as an LSP snippet.
pub(super) const CONTRACT_RULES: &[(&str, &str)] = &[
    ("invariant: the parts add up", "invariant sum(${1:balances}) == ${2:total};"),
    ("invariant: the ether covers the debt", "invariant address(this).balance >= ${1:owed};"),
    ("invariant: a token covers the debt", "invariant ${1:token}.balanceOf(address(this)) >= ${2:owed};"),
    ("if_succeeds: a round trip gains nothing", "if_succeeds \\$received(msg.sender) <= \\$paid(msg.sender);"),
    ("if_succeeds: a value never falls", "if_succeeds ${1:value} >= old(${1:value});"),
];
pub(super) const FUNCTION_RULES: &[(&str, &str)] = &[
    ("if_succeeds: a value grows by an amount", "if_succeeds ${1:value} == old(${1:value}) + ${2:amount};"),
    ("if_succeeds: a value stays the same", "if_succeeds ${1:value} == old(${1:value});"),
    ("reverts_if: only one account may call", "reverts_if msg.sender != ${1:owner};"),
    ("succeeds_if: a balance can be withdrawn", "succeeds_if ${1:amount} <= ${2:balances}[msg.sender];"),
];
