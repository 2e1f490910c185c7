//! A [`Scope`] is a file or a contract with its functions. [`Scopes`] resolves names through imports and inheritance.

use super::brackets::{Tokens, group, items, skip, text, until};
use crate::tokens::Token;
use std::collections::BTreeMap;

/// OpenZeppelin's contracts that take an implementation first. A build lacks them if only scripts import them.
const KNOWN_PROXIES: [&str; 5] =
    ["ERC1967Proxy", "TransparentUpgradeableProxy", "AdminUpgradeabilityProxy", "UpgradeableBeacon", "BeaconProxy"];

/// An index of [`Scopes::list`].
pub(super) type ScopeId = usize;

#[derive(Default)]
pub(super) struct Scope<'a> {
    /// `None` for a proxy from a dependency.
    pub(super) file: Option<ScopeId>,
    /// A contract's name, or a file's path.
    pub(super) name: &'a str,
    pub(super) is_javascript: bool,
    pub(super) functions: Vec<Function<'a>>,
    /// The code outside functions.
    pub(super) statements: Vec<Tokens<'a>>,
    /// The scope and its bases, the most derived first.
    pub(super) lineage: Vec<ScopeId>,
    /// For a file, itself and its transitive imports, the nearest first.
    pub(super) visible: Vec<ScopeId>,
    pub(super) is_proxy: bool,
    /// The constructor parameter that is the implementation, if this is a proxy or a beacon.
    pub(super) implementation: Option<usize>,
    bases: Vec<&'a str>,
    aliases: BTreeMap<&'a str, &'a str>,
    tokens: Tokens<'a>,
}

pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    /// The type and name of each parameter.
    pub(super) parameters: Vec<(&'a str, &'a str)>,
    /// The names of the return variables.
    pub(super) results: Vec<&'a str>,
    pub(super) is_internal: bool,
    pub(super) body: Tokens<'a>,
}

pub(super) struct Scopes<'a> {
    /// The files, then the contracts.
    pub(super) list: Vec<Scope<'a>>,
    contracts: BTreeMap<&'a str, Vec<ScopeId>>,
    /// The body of each struct.
    structs: BTreeMap<&'a str, Tokens<'a>>,
}

impl<'a> Scopes<'a> {
    /// `paths` are sorted, and `tokens` are those of their files.
    pub(super) fn of(
        paths: &[&'a str],
        tokens: &'a [Vec<Token<'a>>],
        proxies: &BTreeMap<&'a str, Vec<(&str, &str)>>,
    ) -> Self {
        let imports = Vec::from_iter(paths.iter().zip(tokens).map(|(path, tokens)| imports(path, tokens, paths)));
        let (mut list, mut contracts) = (Vec::new(), Vec::new());
        for (id, (&name, tokens)) in paths.iter().zip(tokens).enumerate() {
            let aliases = tokens
                .windows(3)
                .filter(|window| window[1].text == "as")
                .map(|window| (window[2].text, window[0].text))
                .collect();
            let (visible, is_javascript) = (closure(id, |file| imports[file].clone()), !name.ends_with(".sol"));
            let file = Scope { file: Some(id), name, is_javascript, visible, aliases, tokens, ..Scope::default() };
            list.push(file.with_members(&mut contracts));
        }
        list.append(&mut contracts);
        let compiled = proxies.iter().map(|(name, parameters)| (*name, implementation(parameters)));
        for (name, implementation) in compiled.chain(KNOWN_PROXIES.map(|name| (name, Some(0)))) {
            list.push(Scope { name, is_proxy: true, implementation, ..Scope::default() });
        }
        let starts = tokens.iter().flat_map(|file| (0..file.len()).map(|at| &file[at..]));
        let structs = starts
            .filter(|start| start[0].text == "struct")
            .map(|start| (text(start, 1), group(skip(start, 2)).0))
            .collect();
        let mut this = Self { list, contracts: BTreeMap::new(), structs };
        for (id, scope) in this.list.iter().enumerate().skip(paths.len()) {
            this.contracts.entry(scope.name).or_default().push(id);
        }
        for id in 0..this.list.len() {
            let bases =
                |id: ScopeId| this.list[id].bases.iter().rev().filter_map(|base| this.contract(id, base)).collect();
            this.list[id].lineage = closure(id, bases);
            if id >= paths.len() && this.list[id].file.is_some() {
                this.classify(id, proxies.contains_key(this.list[id].name));
            }
        }
        this
    }

    /// The contract that an identifier names in a scope.
    pub(super) fn contract(&self, from: ScopeId, name: &str) -> Option<ScopeId> {
        let file = &self.list[self.list[from].file?];
        let named = self.contracts.get(file.aliases.get(name).copied().unwrap_or(name))?;
        let mut files = file.visible.iter().copied().map(Some).chain([None]);
        files.find_map(|file| named.iter().copied().find(|id| self.list[*id].file == file))
    }

    /// The names of a struct's members.
    pub(super) fn members(&self, name: &str) -> Option<impl Iterator<Item = &'a str>> {
        Some(self.structs.get(name)?.windows(2).filter(|window| window[1].text == ";").map(|window| window[0].text))
    }

    /// The only contract that fits `Box`, `Box.sol`, `src/A.sol:Box` or `out/A.sol/Box.json`.
    pub(super) fn artifact(&self, artifact: &str) -> Option<ScopeId> {
        let (path, name) = match (artifact.strip_suffix(".json"), artifact.strip_suffix(".sol")) {
            (Some(path), _) => (path.rsplit('/').nth(1)?, path.rsplit('/').next()?),
            (_, Some(path)) => (artifact, path.rsplit('/').next()?),
            _ => artifact.split_once(':').unwrap_or(("", artifact)),
        };
        let named = self.contracts.get(name)?.iter().copied();
        let is_at_path = |file: ScopeId| std::path::Path::new(self.list[file].name).ends_with(path);
        match Vec::from_iter(named.clone().filter(|id| self.list[*id].file.is_some_and(is_at_path)))[..] {
            [] => named.into_iter().find(|id| self.list[*id].file.is_none()),
            [only] => Some(only),
            _ => None,
        }
    }

    /// Decides whether a contract is a proxy or a beacon.
    fn classify(&mut self, id: ScopeId, is_compiled_proxy: bool) {
        let lineage = || self.list[id].lineage.iter().map(|id| &self.list[*id]);
        let has = |word| lineage().any(|scope| scope.tokens.iter().any(|token| token.text == word));
        let is_proxy = is_compiled_proxy
            || lineage().any(|scope| scope.file.is_none() || scope.bases.contains(&"Proxy"))
            || has("fallback") && has("delegatecall");
        let constructor = self.list[id].functions.iter().find(|function| function.name == "constructor");
        let parameter = constructor.filter(|_| is_proxy || has("implementation"));
        self.list[id].implementation = parameter.and_then(|parameter| implementation(&parameter.parameters));
        self.list[id].is_proxy = is_proxy;
    }
}

impl<'a> Scope<'a> {
    /// Splits the tokens into functions, contracts and statements.
    fn with_members(mut self, contracts: &mut Vec<Self>) -> Self {
        let (mut rest, mut at) = (self.tokens, 0);
        while at < rest.len() {
            let here = &rest[at..];
            let after = if matches!(here[0].text, "contract" | "library") && here[0].depth == 0 && !self.is_javascript {
                let (head, body) = until(here, &["{"]);
                let bases = items(skip(head, 3)).into_iter().map(|base| text(base, 0)).collect();
                let (tokens, after) = group(body);
                if text(body, 0) == "{" {
                    let contract = Self { file: self.file, name: text(head, 1), bases, tokens, ..Self::default() };
                    contracts.push(contract.with_members(&mut Vec::new()));
                }
                after
            } else if let Some((function, after)) = self.function(here) {
                self.functions.push(function);
                after
            } else {
                at += 1;
                continue;
            };
            self.statements.push(&rest[..at]);
            (rest, at) = (after, 0);
        }
        self.statements.push(rest);
        self
    }

    /// The named function that these tokens start with, and the tokens after its body.
    fn function(&self, tokens: Tokens<'a>) -> Option<(Function<'a>, Tokens<'a>)> {
        let (name, open) = match [0, 2, 3].map(|at| text(tokens, at)) {
            [name @ "constructor", ..] => (name, 1),
            ["function" | "modifier", "(", _] => (text(tokens, 1), 2),
            ["const", "=", "async"] => (text(tokens, 1), 4),
            _ => return None,
        };
        let (parameters, rest) = (text(tokens, open) == "(").then(|| group(skip(tokens, open)))?;
        let (head, rest) = until(rest, &["{", ";"]);
        let (body, rest) = (text(rest, 0) == "{").then(|| group(rest))?;
        let declared = |it: Tokens<'a>| text(it, if self.is_javascript { 0 } else { it.len().saturating_sub(1) });
        let parameters = items(parameters).into_iter().map(|item| (text(item, 0), declared(item))).collect();
        let results = items(group(skip(until(head, &["returns"]).1, 1)).0).into_iter().map(declared).collect();
        let is_internal = head.iter().any(|token| matches!(token.text, "internal" | "private"));
        Some((Function { name, parameters, results, is_internal, body }, rest))
    }
}

/// Which constructor parameter is the implementation: the first address, unless the names say otherwise.
fn implementation(parameters: &[(&str, &str)]) -> Option<usize> {
    let is_address = |at: &usize| parameters[*at].0 == "address" || parameters[*at].0.starts_with(char::is_uppercase);
    let is = |at: usize, words: &[&str]| words.iter().any(|word| parameters[at].1.to_lowercase().contains(word));
    let mut addresses = (0..parameters.len()).filter(is_address);
    let named = addresses.clone().find(|at| is(*at, &["impl", "logic", "beacon"]));
    named.or_else(|| addresses.find(|at| !is(*at, &["admin", "owner", "gov", "registry", "manager"])))
}

/// The files that a file imports. A remapped path is matched by what follows its prefix.
fn imports(from: &str, tokens: Tokens<'_>, paths: &[&str]) -> Vec<ScopeId> {
    let resolve = |token: &Token<'_>| {
        let path = token.text.trim_matches(['"', '\'']);
        let mut parts = if path.starts_with('.') { Vec::from_iter(from.split('/')) } else { Vec::new() };
        parts.pop();
        for part in path.split('/') {
            match part {
                "." => {}
                ".." => parts.truncate(parts.len().saturating_sub(1)),
                _ => parts.push(part),
            }
        }
        let find = |end| paths.binary_search(&(parts.join("/") + end).as_str()).ok();
        ["", ".ts", ".js"].into_iter().find_map(find).or_else(|| {
            let end = &path[path.find('/').filter(|_| !path.starts_with('.'))?..];
            (0..paths.len()).filter(|at| paths[*at].ends_with(end)).min_by_key(|at| paths[*at].len())
        })
    };
    let paths = (0..tokens.len()).filter_map(|at| match tokens[at].text {
        "import" | "from" => tokens.get(at + 1),
        "require" => tokens.get(at + 2),
        _ => None,
    });
    paths.filter(|token| token.is_string()).filter_map(resolve).collect()
}

/// The scopes that `next` reaches from one, breadth first.
fn closure(start: ScopeId, next: impl Fn(ScopeId) -> Vec<ScopeId>) -> Vec<ScopeId> {
    let (mut found, mut at) = (vec![start], 0);
    while let Some(&id) = found.get(at) {
        for other in next(id) {
            if !found.contains(&other) {
                found.push(other);
            }
        }
        at += 1;
    }
    found
}
