//! Whether an expression has a signed type, from the declarations of its names. `==` compiles to the same instruction for both kinds
//! of integer, so the bytecode does not tell.

use super::tokens::{Token, tokens};

/// The keywords between a variable's type and its name.
const MODIFIERS: [&str; 10] = [
    "public",
    "private",
    "internal",
    "constant",
    "immutable",
    "transient",
    "override",
    "memory",
    "calldata",
    "storage",
];

/// The texts in which the names of an expression are declared.
#[derive(Debug)]
pub struct Scope<'a> {
    #[doc(hidden)]
    pub function: &'a str,
    #[doc(hidden)]
    pub file: &'a str,
    /// The file and all that it imports.
    #[doc(hidden)]
    pub imported: Vec<&'a str>,
}

impl Scope<'_> {
    /// `None` if no name in the expression has a known type, or if its declarations disagree.
    #[doc(hidden)]
    pub fn is_signed(&self, expression: &str) -> Option<bool> {
        let words = tokens(expression);
        let text = |at: usize| words.get(at).map_or("", |word| word.text);
        let mut at = 0;
        // Arithmetic operands share their signedness, except for the right operand of a shift or power.
        while at < words.len() && !matches!((text(at), text(at + 1)), ("<" | ">", _) | ("*", "*")) {
            if text(at) == "-" && (at == 0 || text(at - 1) == "(") {
                return Some(true);
            }
            if text(at) == "type" {
                return elementary(text(at + 2));
            }
            if !words[at].is_word() || text(at).starts_with(|first: char| first.is_ascii_digit()) {
                at += 1;
                continue;
            }
            let (first, mut name) = (at, at);
            at += 1;
            loop {
                match text(at) {
                    "." => (name, at) = (at + 1, at + 2),
                    "(" | "[" | "{" => at = after_group(&words, at),
                    _ => break,
                }
            }
            if let Some(signed) = self.of_name(text(name), name != first) {
                return Some(signed);
            }
        }
        None
    }

    fn of_name(&self, name: &str, is_member: bool) -> Option<bool> {
        let global = |texts: &[&str]| -> Vec<bool> {
            texts.iter().filter(|text| text.contains(name)).flat_map(|text| declarations(text, name, false)).collect()
        };
        let mut found = Vec::from_iter(elementary(name));
        if !is_member && found.is_empty() {
            found = declarations(self.function, name, true);
        }
        if !is_member && found.is_empty() {
            found = global(&[self.file]);
        }
        if found.is_empty() {
            found = global(&self.imported);
        }
        found.first().copied().filter(|first| found.iter().all(|other| other == first))
    }
}

/// Whether an elementary type is signed.
fn elementary(word: &str) -> Option<bool> {
    match word.trim_end_matches(|last: char| last.is_ascii_digit()) {
        "int" => Some(true),
        "uint" | "bytes" | "address" => Some(false),
        _ => None,
    }
}

/// The position after the bracket that closes the one at `open`.
fn after_group(words: &[Token<'_>], open: usize) -> usize {
    let mut depth = 0;
    let is_last = |word: &Token<'_>| {
        depth += i32::from(matches!(word.text, "(" | "[" | "{")) - i32::from(matches!(word.text, ")" | "]" | "}"));
        depth == 0
    };
    words[open..].iter().position(is_last).map_or(words.len(), |length| open + length + 1)
}

/// The signedness of each variable, struct member and function result called `name`. Parameters and local variables count only
/// `with_locals`.
fn declarations(text: &str, name: &str, with_locals: bool) -> Vec<bool> {
    let words = tokens(text);
    let (mut found, mut parentheses, mut in_struct) = (Vec::new(), 0, false);
    for (at, word) in words.iter().enumerate() {
        match word.text {
            "(" => parentheses += 1,
            ")" => parentheses -= 1,
            "struct" => in_struct = true,
            "}" => in_struct = false,
            _ => {}
        }
        if word.text != name || at == 0 {
            continue;
        }
        let is_declared = words.get(at + 1).is_some_and(|next| matches!(next.text, ";" | "=" | "," | ")"));
        if words[at - 1].text == "function" {
            let head = words[at..].iter().map(|word| word.text).take_while(|word| !matches!(*word, "{" | ";"));
            found.extend(head.skip_while(|word| *word != "returns").nth(2).and_then(elementary));
        } else if is_declared && (with_locals || parentheses == 0 && (word.depth <= 1 || in_struct)) {
            found.extend(value_type(&words[..at]));
        }
    }
    found
}

/// The signedness of the type that `words` end with, or of the values of such an array or mapping.
fn value_type(words: &[Token<'_>]) -> Option<bool> {
    let mut words = words.iter().rev().map(|word| word.text).skip_while(|word| MODIFIERS.contains(word));
    let mut may_be_named = false;
    loop {
        match words.next()? {
            "]" => drop(words.find(|word| *word == "[")),
            ")" => may_be_named = true,
            // `mapping(address owner => int256 balance)`
            word if elementary(word).is_none() && std::mem::take(&mut may_be_named) => {}
            word => return elementary(word),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sign_is_that_of_the_nearest_declaration() {
        let function =
            "function f(int256 angle, uint8[] calldata list, P memory p) { uint shadowed = 1; if (ok) debt = 0; }";
        let file = format!(
            "contract A {{ int128 public constant LOW = -1; int shadowed; int256 debt; uint twice;
                mapping(address who => mapping(uint => int64[2] pair)) internal deltas;
                function g(uint amount) view returns (int24 tick) {{ uint other; }} {function} }}"
        );
        let other = "struct P { int256 amount; uint angle; int twice; } contract B { int other; }";
        let scope = Scope { function, file: &file, imported: vec![&file, other] };
        for (expression, expected) in [
            ("angle", Some(true)),
            ("p.angle", Some(false)),
            ("p.amount", Some(true)),
            ("list[uint(angle)]", Some(false)),
            ("shadowed", Some(false)),
            ("debt", Some(true)),
            ("other", Some(true)),
            ("A.LOW", Some(true)),
            ("deltas[a][1][0]", Some(true)),
            ("this.g(list.length)", Some(true)),
            ("2 * (unknown - angle)", Some(true)),
            ("-unknown", Some(true)),
            ("uint256(angle)", Some(false)),
            ("type(int8).min", Some(true)),
            ("twice", Some(false)),
            ("p.twice", None),
            ("unknown >> shadowed", None),
            ("a.", None),
            ("5", None),
        ] {
            assert_eq!(scope.is_signed(expression), expected, "{expression}");
        }
    }
}
