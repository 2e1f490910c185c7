//! A generated test is committed, so it holds no secret. It reads a key, mnemonic or token from the variable or the file that the
//! project's test read. A test that needs only a part of one is not written.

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

/// Where a literal starts, and the expression that reads it.
fn replacement(before: &[Token<'_>], literal: &Token<'_>) -> Option<(usize, String)> {
    let text = literal.text.trim_matches('"');
    let origin = secrets::origin_of(text).filter(|origin| origin.is_whole_value)?;
    // A string in decimal could come from a variable in hex.
    let is_text = !text.bytes().all(|byte| byte.is_ascii_hexdigit()) && origin.derivation.is_none();
    match before {
        _ if !literal.is_string() => Some((literal.start, key(&origin))),
        [.., cast, _, prefix] if cast.text == "bytes32" && prefix.text == "hex" => Some((prefix.start, key(&origin))),
        [.., prefix] if prefix.text == "hex" => Some((prefix.start, format!("abi.encode({})", key(&origin)))),
        [.., prefix] if prefix.text == "unicode" => Some((prefix.start, whole_text(&origin))),
        // Only a literal converts to `bytes` by itself.
        [.., cheatcode, _] if cheatcode.text == "expectRevert" && is_text => {
            Some((literal.start, format!("bytes({})", whole_text(&origin))))
        }
        _ => is_text.then(|| (literal.start, whole_text(&origin))),
    }
}

/// An expression of type `string`.
fn whole_text(origin: &Origin) -> String {
    match &origin.file {
        Some(path) => format!("vm.readFile({})", solidity_string(path)),
        None => format!("vm.envString({})", solidity_string(&origin.name)),
    }
}

/// An expression of type `uint256`.
fn key(origin: &Origin) -> String {
    match &origin.derivation {
        None if origin.file.is_some() => format!("vm.parseUint({})", whole_text(origin)),
        None => format!("vm.envUint({})", solidity_string(&origin.name)),
        Some(Derivation { language, path, index }) => {
            format!("vm.deriveKey({}, \"{path}/\", {index}, \"{language}\")", whole_text(origin))
        }
    }
}
