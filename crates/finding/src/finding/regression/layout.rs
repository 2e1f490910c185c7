//! The lines of a test, laid out like those of `forge fmt`: a statement too long for one line is broken in the same places.

use crate::{
    evm::Moment,
    input::print::{self, solidity_string},
    syntax::tokens::tokens,
};
use alloy_primitives::hex;
use std::fmt::Write;

/// The widest line, in bytes: the default of `forge fmt`.
pub(super) const WIDTH: usize = 120;

/// An expression of type `bytes`.
#[derive(Debug)]
pub(super) enum Data {
    /// A function of `abi`, with its arguments.
    Encoded(&'static str, Vec<String>),
    /// A literal.
    Raw(Vec<u8>),
    /// A variable.
    Variable(&'static str),
}

/// The statements of a function body, one per line.
#[derive(Debug, Default)]
pub(super) struct Lines {
    pub(super) text: String,
    /// Indentation beyond that of the function's body.
    pub(super) indent: &'static str,
}

impl Lines {
    /// Adds a blank line, unless the text is empty or already ends with a blank line.
    pub(super) fn blank(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
    }

    pub(super) fn line(&mut self, line: &str) {
        let _ = writeln!(self.text, "        {}{line}", self.indent);
    }

    pub(super) fn moment(&mut self, moment: Moment) {
        self.line(&format!("vm.warp({});", grouped(&moment.timestamp.to_string())));
        self.line(&format!("vm.roll({});", grouped(&moment.number.to_string())));
    }

    /// Sets the fields of the block that differ from the block before, or from the default block if there was none.
    pub(super) fn block(&mut self, block: Moment, before: Option<Moment>) {
        let before = before.unwrap_or(Moment::new(block.timestamp, block.number));
        if block.prevrandao != before.prevrandao {
            self.line(&format!("vm.prevrandao(uint256({}));", block.prevrandao));
        }
        if block.base_fee != before.base_fee {
            self.line(&format!("vm.fee({});", grouped(&block.base_fee.to_string())));
        }
        if block.coinbase != before.coinbase {
            self.line(&format!("vm.coinbase({});", block.coinbase));
        }
    }

    pub(super) fn require(&mut self, condition: &str, message: &str) {
        self.call("require", &[condition.to_owned(), solidity_string(message)], ";");
    }

    /// Assigns creation code and the constructor arguments after it.
    pub(super) fn code(&mut self, name: &str, creation: &str, arguments: &Data) {
        match arguments {
            Data::Encoded(_, none) if none.is_empty() => self.code_alone(name, creation),
            Data::Raw(none) if none.is_empty() => self.code_alone(name, creation),
            _ => {
                let arguments = [creation.to_owned(), arguments.expression()];
                let expression = format!("abi.encodePacked({});", arguments.join(", "));
                let head = format!("{name} =");
                if width(8, &head) + 1 + expression.len() > WIDTH && width(12, &expression) <= WIDTH {
                    self.line(&head);
                    self.line(&format!("    {expression}"));
                } else {
                    self.call(&format!("{head} abi.encodePacked"), &arguments, ";");
                }
            }
        }
    }

    fn code_alone(&mut self, name: &str, creation: &str) {
        let line = format!("{name} = {creation};");
        if width(8, &line) > WIDTH {
            self.line(&format!("{name} ="));
            self.line(&format!("    {creation};"));
        } else {
            self.line(&line);
        }
    }

    /// `variable = callee(arguments);`. `forge fmt` lets a declaration's semicolon exceed the line width.
    pub(super) fn declare(&mut self, variable: &str, callee: &str, arguments: &[String]) {
        let (column, value) = (8 + self.indent.len(), format!("{callee}({})", arguments.join(", ")));
        if width(column, &format!("{variable} = {value}")) <= WIDTH {
            self.line(&format!("{variable} = {value};"));
        } else if width(column + 4, &value) < WIDTH {
            self.line(&format!("{variable} ="));
            self.line(&format!("    {value};"));
        } else {
            self.call(&format!("{variable} = {callee}"), arguments, ";");
        }
    }

    /// `head(arguments)tail`, on as many lines as needed.
    pub(super) fn call(&mut self, head: &str, arguments: &[String], tail: &str) {
        for line in wrapped(8 + self.indent.len(), head, arguments, tail) {
            self.line(&line);
        }
    }

    /// `receiver.function(arguments)tail`, broken before the dot if it is too long and has no call options.
    pub(super) fn member_call(&mut self, receiver: &str, function: &str, arguments: &[String], tail: &str) {
        let head = format!("{receiver}.{function}");
        if let Some(tail) = tail.strip_suffix(" catch {}").filter(|_| wrapped(8, &head, arguments, tail).len() > 1) {
            self.member_call(receiver, function, arguments, tail);
            return self.line("    catch {}");
        }
        if function.contains('{') || wrapped(8, &head, arguments, tail).len() == 1 {
            return self.call(&head, arguments, tail);
        }
        self.line(receiver);
        for line in wrapped(12, &format!(".{function}"), arguments, tail) {
            self.line(&format!("    {line}"));
        }
    }

    /// `variable = address(callee(arguments));`.
    pub(super) fn converted(&mut self, variable: &str, callee: &str, arguments: &[String]) {
        let (head, call) = (format!("{variable} = address"), format!("{callee}({})", arguments.join(", ")));
        if width(12, &call) <= WIDTH {
            return self.call(&head, &[call], ";");
        }
        self.line(&format!("{head}("));
        wrapped(12, callee, arguments, "").iter().for_each(|line| self.line(&format!("    {line}")));
        self.line(");");
    }

    pub(super) fn low_level_call(&mut self, results: &str, callee: &str, data: &Data) {
        let expression = data.expression();
        let one_line = format!("{callee}({expression});");
        if width(8, results) + 1 + width(0, &one_line) > WIDTH && !callee.contains('{') && width(12, &one_line) <= WIDTH
        {
            self.line(results);
            self.line(&format!("    {one_line}"));
            return;
        }
        let head = format!("{results} {callee}");
        let is_long = width(8, &head) + expression.len() + 3 > WIDTH;
        // A chain of two calls is broken before the dot.
        let chain = callee.rsplit_once(").").filter(|_| is_long && !callee.contains('{'));
        if let Some((receiver, method)) = chain {
            self.line(&format!("{results} {receiver})"));
            let whole = format!(".{method}({expression});");
            let lines = match data {
                Data::Encoded(function, arguments) if width(12, &whole) > WIDTH => {
                    let inner = wrapped(16, function, arguments, "").into_iter().map(|line| format!("    {line}"));
                    [format!(".{method}(")].into_iter().chain(inner).chain([");".to_owned()]).collect()
                }
                _ => wrapped(12, &format!(".{method}"), &[expression], ";"),
            };
            return lines.iter().for_each(|line| self.line(&format!("    {line}")));
        }
        match data {
            Data::Encoded(function, arguments) if is_long => {
                self.line(&format!("{head}("));
                for line in wrapped(12, function, arguments, "") {
                    self.line(&format!("    {line}"));
                }
                self.line(");");
            }
            _ => self.call(&head, &[expression], ";"),
        }
    }
}

impl Data {
    /// The Solidity expression.
    pub(super) fn expression(&self) -> String {
        match self {
            Self::Encoded(function, arguments) => format!("{function}({})", arguments.join(", ")),
            Self::Raw(bytes) => format!("hex\"{}\"", hex::encode(bytes)),
            Self::Variable(name) => (*name).to_owned(),
        }
    }
}

/// A call at this column: on one line, with its arguments on a line of their own, or with one line for each argument.
pub(super) fn wrapped(column: usize, head: &str, arguments: &[String], tail: &str) -> Vec<String> {
    let joined = arguments.join(", ");
    let one_line = format!("{head}({joined}){tail}");
    if width(column, &one_line) <= WIDTH || arguments.is_empty() {
        return vec![one_line];
    }
    let mut lines = vec![format!("{head}(")];
    if width(column + 4, &joined) <= WIDTH {
        lines.push(format!("    {joined}"));
    } else {
        let last = arguments.len() - 1;
        let comma = |index| if index == last { "" } else { "," };
        for (index, argument) in arguments.iter().enumerate() {
            let parts = match split_call(argument) {
                Some((head, inner)) => wrapped(column + 4, head, &inner, comma(index)),
                None => vec![format!("{argument}{}", comma(index))],
            };
            lines.extend(parts.iter().map(|line| format!("    {line}")));
        }
    }
    lines.push(format!("){tail}"));
    lines
}

/// The callee and the arguments of an expression that is one call with several arguments, or with a call as its argument.
fn split_call(expression: &str) -> Option<(&str, Vec<String>)> {
    let (mut depth, mut cuts) = (0, Vec::new());
    for token in tokens(expression) {
        depth += i32::from(token.text == "(");
        if depth == 1 && matches!(token.text, "(" | "," | ")") {
            cuts.push(token.start);
        }
        depth -= i32::from(token.text == ")");
        if depth == 0 && !cuts.is_empty() {
            break;
        }
    }
    let arguments = cuts.windows(2).map(|pair| expression[pair[0] + 1..pair[1]].trim().to_owned());
    let is_call = cuts.last()? + 1 == expression.len() && (cuts.len() > 2 || expression.ends_with("))"));
    is_call.then(|| (&expression[..cuts[0]], arguments.collect()))
}

/// The width in bytes, which `forge fmt` counts.
fn width(column: usize, text: &str) -> usize {
    column + text.len()
}

/// Inserts Solidity's `_` digit separators into a number.
pub(super) fn grouped(text: &str) -> String {
    print::grouped(text, '_')
}

/// A path as a string literal: solc takes no `unicode` string there.
pub(super) fn path_string(path: &str) -> String {
    let mut literal = String::from('"');
    for c in path.chars() {
        let _ = match u32::from(c) {
            0x22 | 0x5c => write!(literal, "\\{c}"),
            0x20..=0x7e => write!(literal, "{c}"),
            code @ ..=0xffff => write!(literal, "\\u{code:04x}"),
            _ => c.encode_utf8(&mut [0; 4]).bytes().try_for_each(|byte| write!(literal, "\\x{byte:02x}")),
        };
    }
    literal + "\""
}

/// A comment line that begins with a space. It contains no character that ends the line or changes the direction of text,
/// which solc rejects, and long arguments are shortened.
pub(super) fn comment_line(line: &str) -> String {
    const LONGEST: usize = 300;
    let line = line.trim_end();
    let mut text = String::new();
    for c in line.chars().take(LONGEST) {
        if c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}') {
            text.extend(c.escape_unicode());
        } else {
            text.push(c);
        }
    }
    let rest = if line.chars().nth(LONGEST).is_some() { " …" } else { "" };
    if text.is_empty() { text } else { format!(" {text}{rest}") }
}
