//! The names that are [`Visible`] to an annotation. They are read from tokens, so the text may be unsaved and need not compile.
//! They serve completion and "did you mean"; solc decides what is valid.

use super::lexer::is_word;
use bellwether_syntax::tokens::{Token, tokens};
use std::{cell::OnceCell, collections::BTreeSet, ops::Range};

const CONTRACTS: [&str; 3] = ["contract", "interface", "library"];
const GLOBALS: [(&str, &[&str]); 4] = [
    ("msg", &["sender", "value", "sig", "data"]),
    ("block", &["timestamp", "number", "chainid", "basefee", "coinbase"]),
    ("tx", &["origin", "gasprice"]),
    ("this", &[]),
];
/// The most bases, and the most members in a chain, that are followed.
const MAX_DEPTH: usize = 64;
/// The most bytes of a declaration that are shown.
const MAX_DETAIL: usize = 200;

/// What a name stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameKind {
    /// A word of the annotation language.
    Keyword,
    /// A variable, a constant or a member.
    Variable,
    /// A `view` or `pure` function.
    Function,
    /// A contract, a struct or an enum.
    Type,
}

/// A name that an annotation can use.
#[derive(Debug, Clone)]
pub struct VisibleName<'a> {
    /// The identifier.
    pub name: &'a str,
    /// What it stands for.
    pub kind: NameKind,
    /// Its declaration or description.
    pub detail: String,
}

impl<'a> VisibleName<'a> {
    fn plain(name: &'a str) -> Self {
        Self { name, kind: NameKind::Variable, detail: String::new() }
    }
}

/// The annotated text, followed by the texts that it imports. Each is tokenized when first needed.
pub(crate) struct Visible<'a>(Vec<(&'a str, OnceCell<Vec<Token<'a>>>)>);

/// A declaration. It has at least one token.
#[derive(Clone, Copy)]
struct Item<'t, 'a> {
    text: &'a str,
    tokens: &'t [Token<'a>],
}

impl<'a> Visible<'a> {
    pub(crate) fn new(text: &'a str, imported: impl IntoIterator<Item = &'a str>) -> Self {
        Self(std::iter::once(text).chain(imported).map(|it| (it, OnceCell::new())).collect())
    }

    /// The names for an annotation on the code at `anchor`, the innermost first.
    pub(super) fn names(&self, anchor: usize) -> Vec<VisibleName<'a>> {
        let mut names = Vec::new();
        if let Some(outer) = self.items(0).find(|item| item.end() > anchor) {
            let inner = outer.members().find(|member| (member.tokens[0].start..member.end()).contains(&anchor));
            let function = if outer.is_contract() { inner } else { Some(outer) };
            names.extend(function.into_iter().flat_map(|it| it.locals(anchor)));
            for (at, base) in self.lineage(outer).into_iter().enumerate() {
                let members =
                    base.members().filter(|member| at == 0 || !(member.has("function") && member.has("private")));
                for member in members {
                    names.extend(member.name());
                    let is_namespace = member.has("struct") && member.comment().contains("@custom:storage-location");
                    names.extend(member.members().take_while(|_| is_namespace).filter_map(Item::name));
                }
                names.extend(bound_names(base.comment(), &["define", "const"]));
            }
        }
        names.extend(self.items(0).filter_map(Item::name));
        let imports = self.items(0).filter(|item| item.has("import")).flat_map(|item| item.tokens.windows(2));
        let imported = imports.filter(|pair| matches!(pair[1].text, "," | "}") && pair[0].text.starts_with(is_word));
        names.extend(imported.map(|pair| VisibleName { kind: NameKind::Type, ..VisibleName::plain(pair[0].text) }));
        names.extend(GLOBALS.map(|(name, _)| VisibleName::plain(name)));
        distinct(names)
    }

    /// The names that the annotation in this range binds.
    pub(super) fn bound_names(&self, range: Range<usize>) -> Vec<VisibleName<'a>> {
        bound_names(self.0[0].0.get(range).unwrap_or_default(), &["let", "forall", "exists", "sum"])
    }

    /// The members of the expression with which `text` ends. A mapping has those of its values, as in `sum(positions.debt)`.
    pub(super) fn members(&self, anchor: usize, text: &str) -> Vec<VisibleName<'a>> {
        let plain = |names: &[&'static str]| Vec::from_iter(names.iter().map(|name| VisibleName::plain(name)));
        let outer = self.items(0).find(|item| item.end() > anchor);
        let of_type = |item: Item<'_, 'a>, is_instance: bool| match item.is_contract() {
            true => {
                let all = self.lineage(item).into_iter().flat_map(Item::members);
                all.filter(|it| !is_instance || it.has("public") || it.has("external")).filter_map(Item::name).collect()
            }
            false if item.has("enum") => {
                item.body().iter().filter(|it| it.text != ",").map(|it| VisibleName::plain(it.text)).collect()
            }
            false => Vec::from_iter(item.members().filter_map(Item::name)),
        };
        let step = |scope: Vec<VisibleName<'a>>, (word, is_applied): (&str, bool)| {
            let declared = scope.iter().find(|it| it.name == word && it.kind != NameKind::Type);
            let (ty, is_array) = declared.map_or((word, false), |it| value_type(&it.detail));
            match (word, GLOBALS.iter().find(|it| it.0 == word)) {
                ("this", _) => outer.map(|it| of_type(it, true)).unwrap_or_default(),
                (_, Some((_, members))) => plain(members),
                ("type", _) => plain(&["max", "min"]),
                _ if ty == "address" => plain(&["balance", "code", "codehash"]),
                _ => {
                    let own = self.definition(ty, outer).map(|it| of_type(it, declared.is_some() || is_applied));
                    own.into_iter()
                        .flatten()
                        .chain((is_array || ty == "bytes").then(|| VisibleName::plain("length")))
                        .collect()
                }
            }
        };
        let chain = chain(text);
        if chain.is_empty() { Vec::new() } else { distinct(chain.into_iter().rfold(self.names(anchor), step)) }
    }

    /// The end of the contract or the free function at `anchor`.
    pub(crate) fn contract_end(&self, anchor: usize) -> usize {
        self.items(0).map(Item::end).find(|end| *end > anchor).unwrap_or(anchor)
    }

    fn items(&self, file: usize) -> impl Iterator<Item = Item<'_, 'a>> {
        let (text, all) = &self.0[file];
        items(text, all.get_or_init(|| tokens(text)))
    }

    /// The contract, struct or enum of this name. One in `near` comes first.
    fn definition<'t>(&'t self, name: &str, near: Option<Item<'t, 'a>>) -> Option<Item<'t, 'a>> {
        let files = (0..self.0.len()).filter(|at| !name.is_empty() && self.0[*at].0.contains(name));
        let outer = near.into_iter().chain(files.flat_map(|at| self.items(at)));
        outer.flat_map(|it| std::iter::once(it).chain(it.members())).find(|it| it.type_name() == Some(name))
    }

    /// A contract and its bases.
    fn lineage<'t>(&'t self, contract: Item<'t, 'a>) -> Vec<Item<'t, 'a>> {
        let (mut all, mut seen, mut at) =
            (Vec::from_iter(contract.is_contract().then_some(contract)), BTreeSet::new(), 0);
        while let Some(item) = all.get(at).copied().filter(|_| at < MAX_DEPTH) {
            let bases = item
                .head()
                .windows(2)
                .filter(|window| matches!(window[0].text, "is" | ",") && seen.insert(window[1].text));
            all.extend(bases.filter_map(|base| self.definition(base[1].text, None)).filter(|it| it.is_contract()));
            at += 1;
        }
        all
    }
}

fn items<'t, 'a>(text: &'a str, tokens: &'t [Token<'a>]) -> impl Iterator<Item = Item<'t, 'a>> {
    let depth = tokens.first().map_or(0, |it| it.depth);
    let goes_on = move |last: &Token<'_>, next: &Token<'_>| {
        last.depth > depth || !matches!(last.text, ";" | "}") || matches!(next.text, "(" | ")" | "from")
    };
    tokens.chunk_by(goes_on).map(move |tokens| Item { text, tokens })
}

impl<'t, 'a> Item<'t, 'a> {
    fn end(self) -> usize {
        self.tokens[self.tokens.len() - 1].end()
    }

    /// The tokens before its body or its value.
    fn head(self) -> &'t [Token<'a>] {
        let is_end = |it: &Token<'_>| matches!(it.text, "{" | ";" | "=") && !self.text[it.start..].starts_with("=>");
        &self.tokens[..self.tokens.iter().position(is_end).unwrap_or(self.tokens.len())]
    }

    fn body(self) -> &'t [Token<'a>] {
        self.tokens.get(self.head().len() + 1..self.tokens.len() - 1).unwrap_or_default()
    }

    fn has(self, word: &str) -> bool {
        self.head().iter().any(|it| it.text == word)
    }

    fn is_contract(self) -> bool {
        CONTRACTS.iter().any(|it| self.has(it))
    }

    fn members(self) -> impl Iterator<Item = Self> {
        items(self.text, self.body())
    }

    /// The comment lines directly above it.
    fn comment(self) -> &'a str {
        let before = self.text[..self.tokens[0].start].trim_end();
        let lines = before.split_inclusive('\n').rev().take_while(|it| it.trim_start().starts_with(['/', '*']));
        &before[before.len() - lines.map(str::len).sum::<usize>()..]
    }

    fn type_name(self) -> Option<&'a str> {
        let is_keyword = |word| CONTRACTS.contains(&word) || matches!(word, "struct" | "enum" | "type");
        self.tokens.windows(2).take(2).find(|pair| is_keyword(pair[0].text)).map(|pair| pair[1].text)
    }

    fn name(self) -> Option<VisibleName<'a>> {
        let head = self.head();
        let (name, kind) = match (self.type_name(), head.first()?.text) {
            (Some(name), _) => (name, NameKind::Type),
            (_, "function") if self.has("view") || self.has("pure") => (head.get(1)?.text, NameKind::Function),
            (_, "event" | "error" | "using" | "import" | "pragma") => return None,
            _ if self.is_callable() || head.len() < 2 => return None,
            _ => (head.last()?.text, NameKind::Variable),
        };
        let text = &self.text[head[0].start..head.last()?.end()];
        let detail = Vec::from_iter(text[..text.floor_char_boundary(MAX_DETAIL)].split_whitespace()).join(" ");
        let is_name = name.starts_with(is_word) && !matches!(name, "memory" | "calldata" | "storage" | "payable");
        is_name.then_some(VisibleName { name, kind, detail })
    }

    fn is_callable(self) -> bool {
        matches!(self.tokens[0].text, "function" | "modifier" | "constructor" | "receive" | "fallback")
    }

    /// A function's parameters and results, and the variables that are in scope at `anchor`.
    fn locals(self, anchor: usize) -> Vec<VisibleName<'a>> {
        let end = self.tokens.partition_point(|token| token.start < anchor).max(self.head().len());
        let tokens = if self.is_callable() { &self.tokens[..end] } else { &[] };
        let (mut depth, mut names) = (usize::MAX, Vec::new());
        for part in tokens.split_inclusive(|it| matches!(it.text, "(" | ")" | "," | ";" | "=" | "{" | "}")).rev() {
            depth = depth.min(part[part.len() - 1].depth);
            if let [.., ty, _, last] = part
                && matches!(last.text, ")" | "," | ";" | "=")
                && (ty.text.starts_with(|it: char| it.is_alphabetic()) || ty.text == "]")
                && !matches!(part[0].text, "return" | "delete" | "else" | "external" | "public" | "internal")
                && last.depth <= depth
            {
                names.extend(Item { tokens: &part[..part.len() - 1], ..self }.name());
            }
        }
        names.reverse();
        if let Some(first) = tokens.first().filter(|token| token.start < anchor) {
            let lets = self.text[first.start..anchor].lines().filter(|line| line.contains("#let"));
            names.extend(lets.flat_map(|it| bound_names(it, &["let"])));
        }
        names
    }
}

/// The names that these keywords introduce in the text of annotations.
fn bound_names<'a>(text: &'a str, keywords: &[&str]) -> Vec<VisibleName<'a>> {
    let words = Vec::from_iter(super::lexer::tokens(text, 0).map(|token| token.text));
    let names = (0..words.len()).filter(|at| keywords.contains(&words[*at])).filter_map(|at| match words[at..] {
        ["define", name, "(", ..] | ["const", _, name, ":=", ..] | ["let", name, ..] | [_, "(", _, name, "in", ..] => {
            Some(name)
        }
        _ => None,
    });
    names.map(VisibleName::plain).collect()
}

/// The names in the chain `a[i].b(c).d` with which a text ends, the last first, each with whether brackets follow it.
fn chain(text: &str) -> Vec<(&str, bool)> {
    let (mut names, mut depth, mut is_applied, mut wants_name) = (Vec::new(), 0, false, true);
    for token in Vec::from_iter(super::lexer::tokens(text, 0)).into_iter().rev() {
        match token.text {
            ")" | "]" if wants_name => (depth, is_applied) = (depth + 1, true),
            "(" | "[" if depth > 0 => depth -= 1,
            _ if depth > 0 => {}
            "." if !wants_name && names.len() < MAX_DEPTH => wants_name = true,
            name if wants_name && token.is_word() => {
                names.push((name, is_applied));
                (is_applied, wants_name) = (false, false);
            }
            _ => break,
        }
    }
    names
}

/// The name of the type that a declaration stores or returns, below mappings and arrays, and whether it is in an array.
fn value_type(declaration: &str) -> (&str, bool) {
    let value = declaration.rsplit_once("=>").or(declaration.rsplit_once(" returns")).map_or(declaration, |it| it.1);
    let path = value.trim_start_matches([' ', '(']).split(|it| !is_word(it) && it != '.').next().unwrap_or_default();
    (path.rsplit('.').next().unwrap_or(path), value.contains('['))
}

fn distinct(mut names: Vec<VisibleName<'_>>) -> Vec<VisibleName<'_>> {
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(name.name));
    names
}
