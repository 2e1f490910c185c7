//! The words of the annotation language, with their descriptions.

/// The words that follow `#`.
pub(super) const KEYWORDS: &[(&str, &str)] = &[
    ("invariant", "Holds after every call of the contract"),
    ("if_succeeds", "Holds after the function or statement succeeds"),
    ("if_updated", "Holds after every write to the variable"),
    ("if_assigned", "Holds after an assignment to this part of the variable"),
    ("succeeds_if", "The function must not revert if this holds on entry"),
    ("reverts_if", "The function must revert if this holds on entry"),
    ("reverts_iff", "The function reverts exactly if this holds on entry"),
    ("assert", "Holds before the statement"),
    ("let", "Names a value for later annotations in the block"),
    ("define", "Defines a function for annotations"),
    ("const", "Defines a constant for annotations"),
    ("macro", "Applies a set of annotations"),
    ("require", "Makes the fuzzer discard calls for which it is false"),
    ("try", "Makes the fuzzer try to make it true"),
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
    ("eq_encoded", "Whether two values have the same ABI encoding"),
];

pub(super) fn is_keyword(word: &str) -> bool {
    KEYWORDS.iter().any(|(it, _)| *it == word)
}
