//! An [`Existing`] is a read-only view of a test file, which the user may have edited: its contracts, their members, and the places
//! where more can be inserted.

use bellwether_syntax::{
    ContractOutline, Span, outline,
    tokens::{Token, tokens},
};

/// A test file that exists.
#[derive(Debug)]
pub(super) struct Existing<'a> {
    text: &'a str,
    tokens: Vec<Token<'a>>,
    contracts: Vec<ContractOutline>,
}

impl<'a> Existing<'a> {
    /// Parses a file.
    ///
    /// # Errors
    ///
    /// The problem, as a verb phrase about the file.
    pub(super) fn read(text: &'a str) -> Result<Self, &'static str> {
        let tokens = tokens(text);
        let count = |brace: &str| tokens.iter().filter(|token| token.text == brace).count();
        match tokens.last() {
            _ if count("{") > count("}") => Err("has a brace that is never closed"),
            _ if count("{") < count("}") => Err("has a closing brace too many"),
            Some(last) if !matches!(last.text, "}" | ";") => Err("ends in the middle of a declaration"),
            _ if self::tokens(&format!("{text}\n;")).len() == tokens.len() => Err("has a comment that is never closed"),
            _ => Ok(Self { text, contracts: outline(text), tokens }),
        }
    }

    pub(super) fn contract(&self, name: &str) -> Option<&ContractOutline> {
        self.contracts.iter().find(|contract| contract.name == name)
    }

    /// Whether this word or string occurs anywhere in the file.
    pub(super) fn mentions(&self, word: &str) -> bool {
        self.tokens.iter().any(|token| token.text == word)
    }

    /// Whether the file uses a name by itself, and not only as `Name as Alias` or `Module.Name`.
    pub(super) fn has_in_scope(&self, name: &str) -> bool {
        let text = |at: Option<usize>| at.and_then(|at| self.tokens.get(at)).map(|it| it.text);
        (0..self.tokens.len()).any(|at| {
            self.tokens[at].text == name && text(at.checked_sub(1)) != Some(".") && text(Some(at + 1)) != Some("as")
        })
    }

    /// Whether the file has this code, in any layout: in a contract, or else anywhere.
    pub(super) fn has(&self, contract: Option<&ContractOutline>, code: &str) -> bool {
        let (own, wanted) = (contract.map_or(&self.tokens[..], |it| self.within(it.span)), tokens(code));
        own.windows(wanted.len().max(1)).any(|window| is_same(window, &wanted))
    }

    /// The name of a test of this contract with the same body as `function`.
    pub(super) fn twin<'c>(&self, contract: &'c ContractOutline, function: &str) -> Option<&'c str> {
        let wanted = tokens(function);
        let is_twin = |span| is_same(body_of(self.within(span)), body_of(&wanted));
        let mut tests = contract.members.iter().filter(|member| member.name.starts_with("test"));
        Some(&tests.find(|test| test.function.is_some_and(is_twin))?.name)
    }

    /// The name of the test whose comment names a finding. Up to 5e34eea8, that comment had another form.
    pub(super) fn earlier_test(&self, finding: &str) -> Option<&'a str> {
        self.test_after(&format!("Bellwether finding {finding}:"))
            .or_else(|| self.test_after(&format!("// Finding {finding}:")))
    }

    /// The name of the function that follows a comment.
    fn test_after(&self, comment: &str) -> Option<&'a str> {
        let start = self.text.find(comment)?;
        let after = &self.tokens[self.tokens.partition_point(|token| token.start < start)..];
        if let [keyword, name, ..] = after { (keyword.text == "function").then_some(name.text) } else { None }
    }

    /// The offset of the line after the last import or pragma that precedes the first contract.
    pub(super) fn after_imports(&self) -> usize {
        let first = self.contracts.first().map_or(usize::MAX, |it| it.span.start as usize);
        let is_head = |it: &Token<'_>| it.depth == 0 && it.start < first && matches!(it.text, "import" | "pragma");
        let end =
            self.tokens.iter().rposition(is_head).and_then(|at| self.tokens[at..].iter().find(|it| it.text == ";"));
        end.map_or(0, |it| self.after_line_of(it))
    }

    /// The offset after a token, and after the rest of its line if that is blank or a line comment.
    fn after_line_of(&self, token: &Token<'_>) -> usize {
        let rest = self.text[token.end()..].split_inclusive('\n').next().unwrap_or_default();
        let is_free = rest.ends_with('\n') && (rest.trim().is_empty() || rest.trim_start().starts_with("//"));
        token.end() + if is_free { rest.len() } else { 0 }
    }

    /// The offset of the line after a function, if that ends its line.
    pub(super) fn after_function(&self, contract: &ContractOutline, name: &str) -> Option<usize> {
        let span = contract.members.iter().find(|member| member.name == name)?.function?;
        let offset = self.after_line_of(self.within(span).last()?);
        self.text[..offset].ends_with('\n').then_some(offset)
    }

    /// One level of a contract's indentation, if its first function starts a line.
    pub(super) fn indent_of(&self, contract: &ContractOutline) -> Option<&str> {
        let start = contract.members.iter().find_map(|member| member.function)?.start as usize;
        self.text[..start].rsplit('\n').next().filter(|line| !line.is_empty() && line.trim().is_empty())
    }

    /// The offset at which a contract takes more state variables: after its last one before any function.
    pub(super) fn after_variables(&self, contract: &ContractOutline) -> usize {
        let head = self.within(contract.span).iter().take_while(|it| it.text != "function" && it.depth < 2);
        head.filter(|it| it.text == ";" || it.text == "{" && it.depth == 0)
            .last()
            .map_or(0, |it| self.after_line_of(it))
    }

    /// The offset at which a contract or an interface takes more members, and the line break that they need there.
    pub(super) fn end_of(&self, contract: &ContractOutline) -> (usize, &'static str) {
        let brace = self.within(contract.span).last().map_or(self.text.len(), |it| it.start);
        let line = self.text[..brace].rfind(['\n', '\r']).map_or(0, |at| at + 1);
        if self.text[line..brace].trim().is_empty() { (line, "") } else { (brace, "\n") }
    }

    fn within(&self, span: Span) -> &[Token<'a>] {
        let index = |offset: u32| self.tokens.partition_point(|token| token.start < offset as usize);
        &self.tokens[index(span.start)..index(span.end)]
    }
}

/// The tokens from the first brace on.
fn body_of<'t, 'a>(function: &'t [Token<'a>]) -> &'t [Token<'a>] {
    &function[function.iter().position(|token| token.text == "{").unwrap_or(function.len())..]
}

fn is_same(one: &[Token<'_>], other: &[Token<'_>]) -> bool {
    one.iter().map(|it| it.text).eq(other.iter().map(|it| it.text))
}
