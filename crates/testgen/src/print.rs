//! The [`Printer`] writes the statements of a test as `forge fmt` would, with the assertions that the project's framework has.

pub(super) mod wrap;

use super::{
    framework::Framework,
    model::{Claim, Statement},
};
use bellwether_world::input::print::solidity_string;
use wrap::INDENT;

/// The members of forge-std's `stdError`, by panic code.
const PANICS: [(u64, &str); 9] = [
    (0x01, "assertionError"),
    (0x11, "arithmeticError"),
    (0x12, "divisionError"),
    (0x21, "enumConversionError"),
    (0x22, "encodeStorageError"),
    (0x31, "popError"),
    (0x32, "indexOOBError"),
    (0x41, "memOverflowError"),
    (0x51, "zeroVarError"),
];

/// Prints the functions of one test.
pub(super) struct Printer<'a> {
    pub(super) framework: &'a Framework,
    /// The message of failing assertions.
    pub(super) message: &'a str,
    /// Whether the compiler knows `unicode` literals. Before 0.7, a plain literal takes any text.
    pub(super) has_unicode_literals: bool,
    /// Rewrites code before it is laid out.
    pub(super) rewrite: &'a dyn Fn(&str) -> String,
}

impl Printer<'_> {
    /// A function of a contract, given its head without the brace.
    pub(super) fn function(&self, head: &str, body: &[Statement]) -> String {
        let lines = self.block(4, format!("{head} {{"), body);
        String::from_iter(
            lines.iter().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("{INDENT}{line}\n") }),
        )
    }

    fn block(&self, column: usize, head: String, body: &[Statement]) -> Vec<String> {
        [vec![head], self.indented(column, body), vec!["}".to_owned()]].concat()
    }

    /// Statements one level deeper than `column`, without blank lines at the ends or in a row.
    fn indented(&self, column: usize, statements: &[Statement]) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for line in statements.iter().flat_map(|statement| self.lines(column + 4, statement)) {
            if line.ends_with("disable-line") {
                // The formatter removes a blank line before it.
                lines.pop_if(|last| last.is_empty());
            }
            if !line.is_empty() {
                lines.push(format!("{INDENT}{line}"));
            } else if lines.last().is_some_and(|last| !last.is_empty()) {
                lines.push(line);
            }
        }
        lines.pop_if(|last| last.is_empty());
        lines
    }

    fn lines(&self, column: usize, statement: &Statement) -> Vec<String> {
        match statement {
            Statement::Blank => vec![String::new()],
            Statement::Comment(text) => vec![format!("//{}", wrap::comment_line(text))],
            Statement::Simple(code) => wrap::statement(column, &(self.rewrite)(code)),
            Statement::Tuple(declaration) => wrap::statement(column, &(self.rewrite)(&declaration.code())),
            Statement::Assert(claim) => wrap::statement(column, &(self.rewrite)(&self.assertion(claim, self.message))),
            Statement::AssertWith(claim, message) => {
                wrap::statement(column, &(self.rewrite)(&self.assertion(claim, message)))
            }
            Statement::Block(head, body) => {
                self.block(column, format!("{} {{", (self.rewrite)(head)).trim_start().to_owned(), body)
            }
            Statement::Quoted(text) => text.lines().map(str::to_owned).collect(),
        }
    }

    fn assertion(&self, claim: &Claim, message: &str) -> String {
        let (framework, message) = (self.framework, solidity_string(message));
        let message = if self.has_unicode_literals { &message } else { message.trim_start_matches("unicode") };
        let condition = match claim {
            Claim::True(condition) => condition.clone(),
            Claim::False(condition) if framework.has("assertFalse") => {
                return format!("assertFalse({condition}, {message})");
            }
            Claim::False(condition) => format!("!{condition}"),
            Claim::Compare(left, operator, right) => {
                let name = match *operator {
                    "==" => "assertEq",
                    "!=" => "assertNotEq",
                    "<" => "assertLt",
                    "<=" => "assertLe",
                    ">" => "assertGt",
                    _ => "assertGe",
                };
                if framework.has(name) {
                    return format!("{name}({left}, {right}, {message})");
                }
                format!("{left} {operator} {right}")
            }
            Claim::SameBytes(left, right) if framework.has_native_assertions() => {
                return format!("assertEq({left}, {right}, {message})");
            }
            Claim::SameBytes(left, right) => format!("keccak256({left}) == keccak256({right})"),
            Claim::SameText(left, right) if framework.has("assertEq") => {
                return format!("assertEq({left}, {right}, {message})");
            }
            Claim::SameText(left, right) => format!("keccak256(bytes({left})) == keccak256(bytes({right}))"),
        };
        format!("{}({condition}, {message})", if framework.has("assertTrue") { "assertTrue" } else { "require" })
    }
}

/// The member of forge-std's `stdError` for a panic code.
pub(super) fn std_error(code: u64) -> Option<String> {
    PANICS.iter().find(|(known, _)| *known == code).map(|(_, name)| format!("stdError.{name}"))
}
