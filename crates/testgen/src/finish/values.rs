//! A test of a bug inside of a call compares the [effects](crate::effects) of that call with those that the bug has. After the
//! fix, it can assert the values that have changed instead.

use super::test_text::{TestText, start};
use crate::{effects::UNFIXED, spelling::integer, verify::VerifiedEnd};
use alloy_primitives::{I256, U256};
use bellwether_syntax::{Syntax, Tree};

/// The most values that are asserted. Heuristic.
const MAX_ASSERTED: usize = 3;
/// The bytes of an `Error(string)` before its text.
const ERROR_HEAD: usize = 68;

/// The text in which a test asserts the values that the fix has changed, and those values. `run` runs a variant of the test.
pub(super) fn pinned(
    test: &TestText<'_>,
    run: impl FnOnce(&str) -> Result<VerifiedEnd, String>,
) -> Option<(String, Vec<String>)> {
    let first = test.body.iter().position(|it| it.declares().any(|variable| variable.name().starts_with(UNFIXED)))?;
    let (assertion, comparing) = test.body[first..].split_last()?;
    let comparisons = comparing.iter().map(|statement| equation(*statement)).collect::<Option<Vec<_>>>()?;
    let comment = test.text[..start(test.body[first])].rfind("//")?;

    // The variant reverts with each value, and with whether it is still that of the bug.
    let mut probe = "bytes memory seen_;".to_owned();
    for (comparison, value) in &comparisons {
        probe +=
            &format!("seen_ = abi.encodePacked(seen_, abi.encode({}, {}));", test.code(*value), test.code(*comparison));
    }
    let probe = test.edited(test.ending(comment, probe + "revert(string(seen_));"));
    let VerifiedEnd::Failed(failure) = run(&probe).ok()? else { return None };
    let (words, _) = failure.outcome.output.get(ERROR_HEAD..)?.as_chunks::<32>();

    let mut changed = Vec::new();
    for ((_, value), [word, is_same]) in comparisons.iter().zip(words.as_chunks::<2>().0) {
        if *is_same == [0; 32] {
            changed.extend(literal(value.ty(), U256::from_be_bytes(*word)).map(|right| (test.code(*value), right)));
        }
    }
    let is_raw = |value: &str| value.contains(".load(");
    if changed.iter().any(|(value, _)| !is_raw(value)) {
        changed.retain(|(value, _)| !is_raw(value));
    }
    changed.truncate(MAX_ASSERTED);
    if changed.is_empty() {
        return None;
    }
    let has_framework = test.code(*assertion).starts_with("assertFalse");
    let assertions = changed.iter().map(|(value, right)| match has_framework {
        true => format!("assertEq({value}, {right});"),
        false => format!("require({value} == {right});"),
    });
    let text = test.edited(test.ending(comment, Vec::from_iter(assertions).join(&test.newline(*assertion))));
    Some((text, changed.iter().map(|(value, right)| format!("{value} == {right}")).collect()))
}

/// The comparison in a statement, and its left side.
fn equation(statement: Tree<'_>) -> Option<(Tree<'_>, Tree<'_>)> {
    statement.descendants().find_map(|node| match node.syntax() {
        Syntax::Binary { operator: "==", left, .. } => Some((node, left)),
        _ => None,
    })
}

/// `None` for an address or a hash, whose literal would say nothing, and would change with the setup.
fn literal(ty: &str, word: U256) -> Option<String> {
    match ty {
        "bool" => Some((!word.is_zero()).to_string()),
        _ if ty.starts_with("uint") => Some(integer(&word.to_string())),
        _ if ty.starts_with("int") => Some(I256::from_raw(word).to_string()),
        _ => None,
    }
}
