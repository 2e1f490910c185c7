//! A generated test is committed, so it holds no secret. It reads a key, mnemonic or token from the variable that the
//! project's test read. A test that needs only a part of one is not written.

use super::{error::RegressionError, model::Item};
use bellwether_source::secrets::{self, Derivation, Origin};
use bellwether_syntax::tokens::{Token, tokens};
use bellwether_world::input::print::solidity_string;

/// The code with a cheatcode in place of each literal that is a whole secret.
pub(super) fn read_from_environment(code: &str) -> String {
    let mut result = code.to_owned();
    if !secrets::is_in(code) {
        return result;
    }
    let tokens = tokens(code);
    for (at, token) in tokens.iter().enumerate().rev() {
        if let Some((start, expression)) = replacement(&tokens[..at], token) {
            result.replace_range(start..token.end(), &expression);
        }
    }
    result
}

/// Rejects the members of a test contract if one still has a secret.
pub(super) fn check<'a>(mut items: impl Iterator<Item = &'a Item>) -> Result<(), RegressionError> {
    if items.any(|item| secrets::is_in(&item.text)) {
        return Err(RegressionError::NotVisible { why: "it would contain a part of a secret from the environment" });
    }
    Ok(())
}

/// Where a literal starts, and the expression that reads it.
fn replacement(before: &[Token<'_>], literal: &Token<'_>) -> Option<(usize, String)> {
    let text = literal.text.trim_matches('"');
    let origin = secrets::origin_of(text).filter(|origin| origin.is_whole_value)?;
    let variable = solidity_string(&origin.variable);
    // A string in decimal could come from a variable in hex.
    let is_text = !text.bytes().all(|byte| byte.is_ascii_hexdigit()) && origin.derivation.is_none();
    match before {
        _ if !literal.is_string() => Some((literal.start, key(&origin))),
        [.., cast, _, prefix] if cast.text == "bytes32" && prefix.text == "hex" => Some((prefix.start, key(&origin))),
        [.., prefix] if prefix.text == "hex" => Some((prefix.start, format!("abi.encode({})", key(&origin)))),
        [.., prefix] if prefix.text == "unicode" => Some((prefix.start, format!("vm.envString({variable})"))),
        _ => is_text.then(|| (literal.start, format!("vm.envString({variable})"))),
    }
}

/// An expression of type `uint256`.
fn key(origin: &Origin) -> String {
    let variable = solidity_string(&origin.variable);
    match &origin.derivation {
        None => format!("vm.envUint({variable})"),
        Some(Derivation { language, path, index }) => {
            format!("vm.deriveKey(vm.envString({variable}), \"{path}/\", {index}, \"{language}\")")
        }
    }
}
