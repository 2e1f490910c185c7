//! The [`Header`] of a source holds the facts needed before compiling it, such as imports and pragmas. It is read from
//! tokens without recursion, so it works for every Solidity version, for broken code and for any nesting.

use super::pragma::Pragma;
use bellwether_syntax::Span;
use solar_parse::Cursor;
use std::collections::{BTreeMap, BTreeSet};

/// The deepest nesting of brackets.
const MAX_NESTING: usize = 256;
/// The maximum number of operators in one expression. Longer chains take solc minutes.
const MAX_OPERATORS: usize = 500;

#[derive(Debug, Clone, Default)]
pub(super) struct Header {
    /// Import statements, each with its path as written.
    pub(super) imports: Vec<(Span, String)>,
    /// The imported names that it gives an alias, by alias.
    aliases: BTreeMap<String, String>,
    pub(super) pragmas: Vec<Pragma>,
    /// The contracts that it defines and that are not abstract.
    pub(super) contracts: Vec<String>,
    /// Names of contracts that it may deploy: by `new`, `type(C).creationCode` or an artifact's name in a string.
    pub(super) deploys: BTreeSet<String>,
    /// The names in `deploys` that come from strings.
    pub(super) artifacts: BTreeSet<String>,
    /// The libraries that it defines.
    pub(super) libraries: Vec<String>,
    /// Comments with inline configuration, each with whether it is inside a contract.
    pub(super) inline_configs: Vec<(String, bool)>,
    /// Binary literals of at least 32 bytes, as lowercase hex. Adjacent parts are one literal.
    pub(super) long_hex: Vec<String>,
}

impl Header {
    /// # Errors
    /// The place where the source exceeds a limit, and a message.
    pub(super) fn read(text: &str) -> Result<Self, (Span, String)> {
        let (mut header, mut nesting) = (Self::default(), Nesting::default());
        // The last three tokens, and the unfinished `import` or `pragma solidity` with its start offset.
        let (mut last, mut directive, mut path) = ([""; 3], None, None);
        let mut literal = String::new();
        for (at, raw) in Cursor::new(text).with_position() {
            let end = at + raw.len as usize;
            let Some(token) = text.get(at..end) else { continue };
            if raw.kind.is_trivial() {
                if token.contains("-config:") {
                    header.inline_configs.push((token.to_owned(), !nesting.outer.is_empty()));
                }
                continue;
            }
            nesting.add(token).map_err(|message| (Span::new(at as u32, end as u32), message))?;
            let string = token.strip_prefix(['"', '\'']).and_then(|rest| rest.strip_suffix(['"', '\'']));
            match hex_digits(token, string) {
                Some(digits) => literal.push_str(&digits),
                None if literal.len() >= 64 => header.long_hex.push(std::mem::take(&mut literal)),
                None => literal.clear(),
            }
            match (directive, last, token) {
                (_, _, "import") => (directive, path) = (Some((token, at)), None),
                (_, [.., "pragma"], "solidity") => directive = Some((token, end)),
                (Some((keyword, start)), _, ";") => {
                    match keyword {
                        "import" => {
                            header.imports.extend(path.take().map(|it| (Span::new(start as u32, end as u32), it)));
                        }
                        _ => header.pragmas.extend(Pragma::parse(&text[start..at])),
                    }
                    directive = None;
                }
                (Some(_), ["{" | ",", name, "as"], alias) => {
                    header.aliases.insert(alias.to_owned(), name.to_owned());
                }
                (Some(_), ..) => path = path.or(string.map(str::to_owned)),
                (_, [_, before, "contract"], name) if before != "abstract" => header.contracts.push(name.to_owned()),
                (_, [.., "library"], name) => header.libraries.push(name.to_owned()),
                (_, [.., "new"] | ["new", _, "."], name) | (_, [name, ")", "."], "creationCode" | "runtimeCode") => {
                    header.deploys.insert(name.to_owned());
                }
                (_, [_, callee, _], _) => {
                    let is_artifact = |text: &&str| text.contains(".sol") || callee.contains("Code");
                    header.artifacts.extend(string.filter(is_artifact).and_then(artifact_name));
                }
            }
            last = [last[1], last[2], token];
        }
        header.deploys = header.deploys.iter().map(|name| header.imported_name(name).to_owned()).collect();
        header.deploys.extend(header.artifacts.iter().cloned());
        Ok(header)
    }

    /// The name that a word of this source has in the file that it is imported from.
    pub(super) fn imported_name<'a>(&'a self, word: &'a str) -> &'a str {
        self.aliases.get(word).map_or(word, String::as_str)
    }
}

/// The digits of a hex number, of a hex string, or of a `string` with `\x` escapes.
fn hex_digits(token: &str, string: Option<&str>) -> Option<String> {
    if let Some(string) = string.filter(|string| string.contains("\\x")) {
        return super::unescape::bytes(string).map(alloy_primitives::hex::encode);
    }
    let digits = token.strip_prefix("0x").or(token.strip_prefix("hex").filter(|it| it.starts_with(['"', '\''])))?;
    Some(digits.replace(['"', '\'', '_'], "").to_ascii_lowercase())
}

/// Extracts the contract name `C` from `C`, `C.sol`, `File.sol:C`, `C:0.8.30` or `out/File.sol/C.json`.
fn artifact_name(artifact: &str) -> Option<String> {
    let part = artifact.rsplit([':', '/']).find(|part| !part.starts_with(|c: char| c.is_ascii_digit()))?;
    part.split('.').next().map(str::to_owned)
}

/// Counts open brackets, and the operators of the expression that is being read.
#[derive(Default)]
struct Nesting {
    operators: usize,
    /// The lexer gives each character of `||` as a token of its own.
    in_operator: bool,
    /// The operator count at each open bracket.
    outer: Vec<usize>,
}

impl Nesting {
    fn add(&mut self, token: &str) -> Result<(), String> {
        let is_operator = token.starts_with(|c| "+-*/%&|^~!<>?".contains(c));
        let continues = std::mem::replace(&mut self.in_operator, is_operator);
        match token {
            "{" => self.outer.push(std::mem::take(&mut self.operators)),
            "(" | "[" => self.outer.push(self.operators),
            ")" | "]" => self.operators = self.outer.pop().unwrap_or(0),
            "}" => self.operators = self.outer.pop().map_or(0, |_| 0),
            "," | ";" | ":=" => self.operators = 0,
            _ => self.operators += usize::from(is_operator && !continues),
        }
        if self.outer.len() > MAX_NESTING {
            Err(format!("is nested more than {MAX_NESTING} brackets deep; simplify it, or add the file to `exclude`"))
        } else if self.operators > MAX_OPERATORS {
            Err(format!(
                "has an expression with more than {MAX_OPERATORS} operators; split it, or add the file to `exclude`"
            ))
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directives_are_read_outside_of_comments_and_strings() {
        let header = Header::read(
            r#"pragma solidity >= 0.8.0; pragma abicoder v2; // import "no.sol";
            import {A as B, E} from 'a.sol'; import "b.sol" as M;
            abstract contract Base {}
            contract T { function f() { g("import 'no.sol';"); new B(); type(C).creationCode; deployCode("F.sol:D"); "#,
        )
        .unwrap();
        assert_eq!(Vec::from_iter(header.imports.iter().map(|(_, path)| path)), ["a.sol", "b.sol"]);
        assert_eq!(header.pragmas, [Pragma::parse(">=0.8.0").unwrap()]);
        assert_eq!(header.contracts, ["T"]);
        assert_eq!(["A", "B", "C", "D"].map(|name| header.deploys.contains(name)), [true, false, true, true]);
    }

    #[test]
    fn a_binary_literal_is_read_however_it_is_written() {
        let (half, escaped) = ("aB".repeat(16), r"\xab".repeat(16));
        for literal in [
            format!("0x{half}_{half}"),
            format!("hex'{half}{half}'"),
            format!("hex'{half}' // more\n hex\"{half}\""),
            format!("'{escaped}' '{escaped}'"),
        ] {
            let header = Header::read(&format!("f(hex'{half}', {literal}, 0x01);")).unwrap();
            assert_eq!(header.long_hex, ["ab".repeat(32)], "{literal}");
        }
    }

    #[test]
    fn depth_is_limited_and_length_is_not() {
        for (piece, is_read) in [
            ("(", false),
            ("a + ", false),
            ("a || ", false),
            ("a + 1;", true),
            ("-1, ", true),
            ("function f() -> x {}", true),
        ] {
            assert_eq!(Header::read(&piece.repeat(5000)).is_ok(), is_read, "{piece}");
        }
    }
}
