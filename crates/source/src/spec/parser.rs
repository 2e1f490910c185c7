//! Parses one annotation, from its `#` to its `;`.

use super::{
    annotation::{AssignedStep, Kind, RevertKeyword},
    expression::{Expression, OPERATORS, Quantifier},
    lexer::{Token, tokens},
};

/// The maximum number of tokens in an annotation.
const MAX_TOKENS: usize = 1_000;
/// The deepest nesting of expressions.
const MAX_DEPTH: usize = 40;
const UNITS: [&str; 8] = ["wei", "gwei", "ether", "seconds", "minutes", "hours", "days", "weeks"];
/// The quotes that word processors and chat programs put in place of `"` and `'`.
const CURLY_QUOTES: [&str; 4] = ["“", "”", "„", "‘"];
const RESERVED: [&str; 6] = ["old", "let", "in", "forall", "true", "false"];

/// A syntax error, with the end of the text that was read.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SyntaxError {
    pub(super) message: String,
    pub(super) end: usize,
}

type Result<T> = std::result::Result<T, SyntaxError>;

/// An annotation with its message and end offset.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Parsed {
    pub(super) kind: Kind,
    pub(super) message: Option<String>,
    pub(super) end: usize,
}

/// Parses the annotation whose `#` is at `start`.
pub(super) fn parse(text: &str, start: usize) -> Result<Parsed> {
    let mut is_over = false;
    let own = tokens(text, start + 1)
        .take_while(|token| token.text != "#" && !std::mem::replace(&mut is_over, token.text == ";"));
    let mut parser = Parser { tokens: own.take(MAX_TOKENS + 1).collect(), at: 0, depth: 0, end: start + 1 };
    if parser.tokens.len() > MAX_TOKENS {
        parser.next();
        return Err(parser.error(format!("it has more than {MAX_TOKENS} tokens; split it")));
    }
    parser.annotation()
}

/// The condition of an annotation.
pub(super) fn parse_condition(annotation: &str) -> std::result::Result<Expression, String> {
    let parsed = parse(annotation, 0).map_err(|error| format!("{annotation}: {}", error.message))?;
    parsed.kind.condition().cloned().ok_or_else(|| format!("{annotation}: it states no condition"))
}

pub fn parse_expression(text: &str) -> std::result::Result<Expression, String> {
    parse_condition(&format!("#assert {text};"))
}

struct Parser<'a> {
    tokens: Vec<Token<'a>>,
    at: usize,
    depth: usize,
    /// The end of the last token that was taken.
    end: usize,
}

impl<'a> Parser<'a> {
    fn annotation(&mut self) -> Result<Parsed> {
        let keyword = self.next().map_or("", |it| it.text);
        let path = if keyword == "if_assigned" { self.path()? } else { Vec::new() };
        let message = self.message()?;
        let kind = match keyword {
            "invariant" => Kind::Invariant(self.expression()?),
            "if_succeeds" => Kind::IfSucceeds(self.expression()?),
            "if_updated" => Kind::IfUpdated(self.expression()?),
            "if_assigned" => Kind::IfAssigned(path, self.expression()?),
            "assert" => Kind::Assert(self.expression()?),
            "succeeds_if" => Kind::Outcome(RevertKeyword::SucceedsIf, self.expression()?),
            "reverts_if" => Kind::Outcome(RevertKeyword::RevertsIf, self.expression()?),
            "reverts_iff" => Kind::Outcome(RevertKeyword::RevertsIff, self.expression()?),
            "require" => Kind::Require(self.expression()?),
            "try" => Kind::Try(self.separated(Self::expression)?),
            "let" => Kind::Let(self.name()?, self.expect(":=")?.expression()?),
            "const" => {
                let (ty, name) = self.declaration(&[":="])?;
                Kind::Const { name, ty, value: self.expect(":=")?.expression()? }
            }
            "define" => {
                let (name, parameters) = (self.name()?, self.expect("(")?.list(|it| it.declaration(&[",", ")"]))?);
                let returns = joined(&self.until(&["="]));
                if returns.is_empty() {
                    return Err(self.expected("a return type"));
                }
                Kind::Define { name, parameters, returns, body: self.expect("=")?.expression()? }
            }
            "ghost" => self.ghost()?,
            "update" => Kind::Update(self.unary()?, self.expect(":=")?.expression()?),
            "macro" => Kind::Macro(self.name()?, self.expect("(")?.list(Self::name)?),
            _ => return Err(self.error(format!("`#{keyword}` is not an annotation"))),
        };
        self.expect(";")?;
        Ok(Parsed { kind, message, end: self.end })
    }

    /// `uint256 name` or `mapping(address => uint256) name`.
    fn ghost(&mut self) -> Result<Kind> {
        if !self.eat("mapping") {
            let (ty, name) = self.declaration(&[])?;
            return Ok(Kind::Ghost { name, key: None, ty });
        }
        let declared = joined(&self.expect("(")?.until(&[")"]));
        let name = self.expect(")")?.name()?;
        let types = declared.replace(' ', "");
        match types.split_once("=>").filter(|(_, value)| !value.starts_with("mapping(")) {
            Some((key, value)) => Ok(Kind::Ghost { name, key: Some(key.to_owned()), ty: value.to_owned() }),
            None => Err(self.error("a ghost mapping has one key, as in `mapping(address => uint256)`".to_owned())),
        }
    }

    fn path(&mut self) -> Result<Vec<AssignedStep>> {
        let mut path = Vec::new();
        loop {
            if self.eat(".") {
                path.push(AssignedStep::Member(self.name()?));
            } else if self.eat("[") {
                path.push(AssignedStep::Index(self.name()?));
                self.expect("]")?;
            } else {
                return Ok(path);
            }
        }
    }

    /// `"text"` or `{:msg "text"}`. Other keys are skipped.
    fn message(&mut self) -> Result<Option<String>> {
        let unescaped = |token: Token<'_>| token.string().map(|text| text.replace("\\\"", "\""));
        if let Some(message) = self.peek().and_then(unescaped) {
            self.next();
            return Ok(Some(message));
        }
        if !self.eat("{") || self.eat("}") {
            return Ok(None);
        }
        let entries = self.separated(|it| Ok((it.expect(":")?.name()?, it.next())))?;
        self.expect("}")?;
        let message = entries.into_iter().find(|(key, _)| key == "msg").and_then(|(_, value)| unescaped(value?));
        Ok(message.filter(|text| !text.is_empty()))
    }

    fn expression(&mut self) -> Result<Expression> {
        self.nested(|parser| {
            let condition = parser.binary(0)?;
            if !parser.eat("?") {
                return Ok(condition);
            }
            Ok(Expression::Conditional([condition, parser.expression()?, parser.expect(":")?.expression()?].into()))
        })
    }

    fn nested(&mut self, parse: impl FnOnce(&mut Self) -> Result<Expression>) -> Result<Expression> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(self.error(format!("it is nested more than {MAX_DEPTH} levels deep; split it")));
        }
        parse(self).inspect(|_| self.depth -= 1)
    }

    /// Parses binary operators of precedence `least` or higher.
    fn binary(&mut self, least: usize) -> Result<Expression> {
        let mut left = self.unary()?;
        loop {
            let text = self.peek().map_or("", |it| it.text);
            let mut levels = OPERATORS.iter().enumerate().skip(least);
            let Some((level, operator)) = levels.find_map(|(at, all)| Some((at, *all.iter().find(|it| **it == text)?)))
            else {
                return Ok(left);
            };
            self.next();
            let right = self.nested(|it| it.binary(level + usize::from(operator != "==>")))?;
            left = Expression::Binary(operator, [left, right].into());
        }
    }

    fn unary(&mut self) -> Result<Expression> {
        if let Some(operator) = ["!", "-", "~"].into_iter().find(|it| self.eat(it)) {
            return Ok(Expression::Unary(operator, self.nested(Self::unary)?.into()));
        }
        let mut base = self.primary()?;
        loop {
            base = if self.eat(".") {
                Expression::Member(base.into(), self.name()?)
            } else if self.eat("(") {
                self.call(base)?
            } else if self.eat("[") {
                self.index_or_slice(base)?
            } else {
                return Ok(base);
            };
        }
    }

    /// The rest of a call, after `(`.
    fn call(&mut self, callee: Expression) -> Result<Expression> {
        let mut arguments = self.list(Self::expression)?;
        // The parentheses in `abi.decode(data, (uint256))` are a tuple of one type, and solc requires them.
        if callee.qualified() == Some((Some("abi"), "decode"))
            && let [_, types] = &mut arguments[..]
            && !matches!(types, Expression::Tuple(_))
        {
            *types = Expression::Tuple(vec![types.clone()]);
        }
        Ok(Expression::Call(callee.into(), arguments))
    }

    /// The rest of `base[index]` or `base[start:end]`, after `[`.
    fn index_or_slice(&mut self, base: Expression) -> Result<Expression> {
        let mut start = None;
        if !self.eat(":") {
            let index = self.expression()?;
            if !self.eat(":") {
                self.expect("]")?;
                return Ok(Expression::Index([base, index].into()));
            }
            start = Some(Box::new(index));
        }
        let mut end = None;
        if !self.eat("]") {
            end = Some(Box::new(self.expression()?));
            self.expect("]")?;
        }
        Ok(Expression::Slice { base: base.into(), start, end })
    }

    fn primary(&mut self) -> Result<Expression> {
        let is_start = |it: &Token<'_>| {
            it.is_word() && it.text != "in" || it.is_number() || it.string().is_some() || it.text == "("
        };
        let token = self.peek().filter(is_start).ok_or_else(|| self.expected("an expression"))?;
        self.next();
        let string = self.peek().filter(|it| it.string().is_some());
        Ok(match (token.text, string) {
            ("(", _) => {
                let mut parts = self.separated(Self::expression)?;
                self.expect(")")?;
                if parts.len() == 1 { parts.remove(0) } else { Expression::Tuple(parts) }
            }
            ("old", _) => {
                let inner = self.expect("(")?.expression()?;
                self.expect(")")?;
                Expression::Old(inner.into())
            }
            ("let", _) => Expression::Let {
                names: self.separated(Self::name)?,
                value: self.expect(":=")?.expression()?.into(),
                body: self.expect("in")?.expression()?.into(),
            },
            ("forall", _) => self.quantified(Quantifier::All)?,
            ("exists", _) if self.is_at_binding() => self.quantified(Quantifier::Any)?,
            ("sum", _) if self.is_at_binding() => self.quantified(Quantifier::Sum)?,
            ("hex" | "unicode", Some(string)) => {
                self.next();
                Expression::Literal(format!("{}{}", token.text, string.text))
            }
            ("true" | "false", _) => Expression::Literal(token.text.to_owned()),
            (name, _) if token.is_word() => Expression::Name(name.to_owned()),
            (text, _) => match UNITS.into_iter().find(|unit| token.is_number() && self.eat(unit)) {
                Some(unit) => Expression::Literal(format!("{text} {unit}")),
                None => Expression::Literal(text.to_owned()),
            },
        })
    }

    /// Whether `(type name in` follows. Otherwise `exists` and `sum` are ordinary names.
    fn is_at_binding(&self) -> bool {
        let mut words = self.tokens.iter().skip(self.at + 1).take_while(|token| token.is_word() || token.text == ".");
        self.peek().is_some_and(|it| it.text == "(") && words.any(|word| word.text == "in")
    }

    fn quantified(&mut self, quantifier: Quantifier) -> Result<Expression> {
        let (ty, name) = self.expect("(")?.declaration(&["in"])?;
        let mut range = vec![self.expect("in")?.expression()?];
        if self.eat("...") {
            range.push(self.expression()?);
        }
        let is_sum = quantifier == Quantifier::Sum;
        let body = self.expect(if is_sum { "," } else { ")" })?.expression()?.into();
        if is_sum {
            self.expect(")")?;
        }
        Ok(Expression::Forall { quantifier, ty, name, range, body })
    }

    /// A type and a name, up to one of these tokens.
    fn declaration(&mut self, ends: &[&str]) -> Result<(String, String)> {
        match self.until(ends).split_last() {
            Some((name, ty)) if name.is_word() && !ty.is_empty() => Ok((joined(ty), name.text.to_owned())),
            _ => Err(self.error("expected a type and a name".to_owned())),
        }
    }

    /// Consumes tokens up to the first of `ends` outside parentheses.
    fn until(&mut self, ends: &[&str]) -> Vec<Token<'a>> {
        let (first, mut depth) = (self.at, 0);
        let goes_on = |text: &str, depth: i32| !matches!(text, ";" | "{" | "}") && (depth > 0 || !ends.contains(&text));
        while let Some(token) = self.peek().filter(|it| goes_on(it.text, depth)) {
            depth += i32::from(token.text == "(") - i32::from(token.text == ")");
            self.next();
        }
        self.tokens[first..self.at].to_vec()
    }

    fn name(&mut self) -> Result<String> {
        let name = self.peek().filter(|it| it.is_word() && !RESERVED.contains(&it.text));
        let name = name.ok_or_else(|| self.expected("a name"))?;
        self.next();
        Ok(name.text.to_owned())
    }

    /// Any number of items, and the closing parenthesis.
    fn list<T>(&mut self, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let items = if self.peek().is_some_and(|it| it.text == ")") { Vec::new() } else { self.separated(item)? };
        self.expect(")")?;
        Ok(items)
    }

    /// One item or more, with commas between them.
    fn separated<T>(&mut self, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.eat(",") {
            items.push(item(self)?);
        }
        Ok(items)
    }

    fn peek(&self) -> Option<Token<'a>> {
        self.tokens.get(self.at).copied()
    }

    fn next(&mut self) -> Option<Token<'a>> {
        self.peek().inspect(|token| (self.at, self.end) = (self.at + 1, token.end()))
    }

    fn eat(&mut self, text: &str) -> bool {
        self.peek().is_some_and(|it| it.text == text) && self.next().is_some()
    }

    fn expect(&mut self, text: &str) -> Result<&mut Self> {
        if self.eat(text) { Ok(self) } else { Err(self.expected(&format!("`{text}`"))) }
    }

    fn expected(&self, what: &str) -> SyntaxError {
        // `{:msg` takes any token as its value, so there the mistake shows one token later.
        let mut nearby = self.tokens.iter().skip(self.at.saturating_sub(1)).take(2);
        if let Some(quote) = nearby.find(|token| CURLY_QUOTES.contains(&token.text)) {
            return self.error(format!("`{}` is a curly quote; write `\"` on both sides of the text", quote.text));
        }
        let found = self.peek().map_or_else(|| "at its end".to_owned(), |token| format!("before `{}`", token.text));
        self.error(format!("expected {what} {found}"))
    }

    fn error(&self, message: String) -> SyntaxError {
        SyntaxError { message, end: self.end }
    }
}

/// The text of a type.
fn joined(tokens: &[Token<'_>]) -> String {
    let spaced = |(at, token): (usize, &Token<'_>)| {
        let has_space = at > 0 && tokens[at - 1].end() < token.start;
        format!("{}{}", if has_space { " " } else { "" }, token.text)
    };
    tokens.iter().enumerate().map(spaced).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn condition(text: &str) -> Result<Expression> {
        Ok(parse(&format!("#assert {text};"), 0)?.kind.condition().unwrap().clone())
    }

    #[test]
    fn operators_bind_as_in_solidity_and_quantifiers_reach_to_the_end() {
        for (text, printed) in [
            ("((a + (b * c)) == (d & 1))", "a + b * c == d & 1"),
            ("a ==> (b ==> (c || d))", "a ==> b ==> c || d"),
            ("(a ==> b) ==> c", "(a ==> b) ==> c"),
            ("a - (b - c) > 1.5e3 ether", "a - (b - c) > 1.5e3 ether"),
            ("a && forall (uint i in 1...n) x[i] && b", "a && (forall (uint i in 1...n) x[i] && b)"),
            ("{} exists(id) || exists(A.B k in m) k > 0", "exists(id) || (exists (A.B k in m) k > 0)"),
            ("(sum (uint i in a, a[i] * 2)) == sum(b)", "sum(uint i in a, a[i] * 2) == sum(b)"),
            ("a[4 :] == a[: n + 1][:][b ? 1 : 2 : 3]", "a[4:] == a[:n + 1][:][b ? 1 : 2:3]"),
            ("abi.decode(a, (uint)) > (b)", "abi.decode(a, (uint)) > b"),
            ("let a,_ := old(f()) in a>$result", "let a, _ := old(f()) in a > $result"),
        ] {
            assert_eq!(condition(text).unwrap().to_string(), printed);
        }
    }

    #[test]
    fn errors_say_what_is_missing() {
        let deep = format!("{}a{}", "(".repeat(100), ")".repeat(100));
        for (text, message) in [
            ("a +", "expected an expression before `;`"),
            ("a b", "expected `;` before `b`"),
            ("{:msg “is set”} a", "`“` is a curly quote; write `\"` on both sides of the text"),
            ("“is set” a", "`“` is a curly quote; write `\"` on both sides of the text"),
            ("forall (i in a) true", "expected a type and a name"),
            (&deep, "it is nested more than 40 levels deep; split it"),
        ] {
            assert_eq!(condition(text).unwrap_err().message, message);
        }
    }

    fn any_expression() -> impl Strategy<Value = Expression> {
        "[a-c]".prop_map(Expression::Name).prop_recursive(4, 24, 3, |part| {
            let operator = prop::sample::select(OPERATORS.concat());
            prop_oneof![
                (operator, [part.clone(), part.clone()]).prop_map(|(it, sides)| Expression::Binary(it, sides.into())),
                part.clone().prop_map(|it| Expression::Unary("-", it.into())),
                [part.clone(), part.clone()].prop_map(|it| Expression::Index(it.into())),
                (part.clone(), prop::option::of(part.clone()), prop::option::of(part.clone())).prop_map(
                    |(base, start, end)| Expression::Slice {
                        base: base.into(),
                        start: start.map(Box::new),
                        end: end.map(Box::new)
                    }
                ),
                [part.clone(), part.clone(), part.clone()].prop_map(|it| Expression::Conditional(it.into())),
                (
                    prop::sample::select(&[Quantifier::All, Quantifier::Any, Quantifier::Sum][..]),
                    part.clone(),
                    part.clone()
                )
                    .prop_map(|(quantifier, range, body)| Expression::Forall {
                        quantifier,
                        ty: "uint".to_owned(),
                        name: "a".to_owned(),
                        range: vec![range],
                        body: body.into()
                    }),
                [part.clone(), part].prop_map(|[value, body]| Expression::Let {
                    names: vec!["a".to_owned()],
                    value: value.into(),
                    body: body.into()
                }),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn printing_and_parsing_gives_the_same_expression(expression in any_expression()) {
            prop_assert_eq!(condition(&expression.to_string()), Ok(expression));
        }

        #[test]
        fn parsing_always_ends_at_a_character_boundary(text in "#(define |const |assert |forall |let |in |[a1(){}:=,;.\"é ]){0,24}") {
            let end = parse(&text, 0).map_or_else(|error| error.end, |parsed| parsed.end);
            prop_assert!(end > 0 && text.is_char_boundary(end));
        }
    }
}
