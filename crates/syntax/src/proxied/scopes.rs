//! A [`Scope`] is a file or a contract with its functions. [`Scopes`] resolves names through imports and inheritance.

use super::brackets::{Tokens, group, items, skip, text, until};
use crate::tokens::Token;
use std::{collections::BTreeMap, path::Path};

/// OpenZeppelin's contracts that take an implementation first. A build lacks them if only scripts import them.
const KNOWN_PROXIES: [&str; 5] =
    ["ERC1967Proxy", "TransparentUpgradeableProxy", "AdminUpgradeabilityProxy", "UpgradeableBeacon", "BeaconProxy"];

/// Parts of a parameter's name that mark it as the implementation.
const IMPLEMENTATION_WORDS: [&str; 3] = ["impl", "logic", "beacon"];
/// Parts of a parameter's name that mark it as some other address.
const OTHER_ADDRESS_WORDS: [&str; 5] = ["admin", "owner", "gov", "registry", "manager"];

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
        let mut list = files_and_contracts(paths, tokens);
        for (&name, parameters) in proxies {
            list.push(Scope::dependency_proxy(name, implementation_parameter(parameters)));
        }
        for name in KNOWN_PROXIES {
            list.push(Scope::dependency_proxy(name, Some(0)));
        }

        let first_contract = paths.len();
        let mut contracts: BTreeMap<&'a str, Vec<ScopeId>> = BTreeMap::new();
        for (id, scope) in list.iter().enumerate().skip(first_contract) {
            contracts.entry(scope.name).or_default().push(id);
        }

        let mut scopes = Self { list, contracts, structs: struct_bodies(tokens) };
        for id in 0..scopes.list.len() {
            let lineage = reachable(id, |derived| scopes.direct_bases(derived));
            scopes.list[id].lineage = lineage;
            if id >= first_contract && scopes.list[id].file.is_some() {
                let is_compiled_proxy = proxies.contains_key(scopes.list[id].name);
                scopes.classify(id, is_compiled_proxy);
            }
        }
        scopes
    }

    /// The contract that an identifier names in a scope: the one in the nearest visible file, or else a dependency's proxy.
    pub(super) fn contract(&self, from: ScopeId, name: &str) -> Option<ScopeId> {
        let file = &self.list[self.list[from].file?];
        let declared_name = file.aliases.get(name).copied().unwrap_or(name);
        let candidates = self.contracts.get(declared_name)?;
        for &visible in &file.visible {
            if let Some(contract) = self.declared_in(Some(visible), candidates) {
                return Some(contract);
            }
        }
        self.declared_in(None, candidates)
    }

    /// The names of a struct's members.
    pub(super) fn members(&self, name: &str) -> Option<impl Iterator<Item = &'a str>> {
        Some(self.structs.get(name)?.windows(2).filter(|window| window[1].text == ";").map(|window| window[0].text))
    }

    /// The only contract that fits `Box`, `Box.sol`, `src/A.sol:Box` or `out/A.sol/Box.json`.
    pub(super) fn artifact(&self, artifact: &str) -> Option<ScopeId> {
        let (path, name) = split_artifact(artifact)?;
        let candidates = self.contracts.get(name)?;
        let mut at_path = Vec::new();
        for &id in candidates {
            if let Some(file) = self.list[id].file
                && Path::new(self.list[file].name).ends_with(path)
            {
                at_path.push(id);
            }
        }
        match at_path[..] {
            [] => self.declared_in(None, candidates),
            [only] => Some(only),
            _ => None,
        }
    }

    /// The first of the candidates that a file declares. The file `None` stands for the dependencies.
    fn declared_in(&self, file: Option<ScopeId>, candidates: &[ScopeId]) -> Option<ScopeId> {
        candidates.iter().copied().find(|id| self.list[*id].file == file)
    }

    /// The known bases that a contract lists. Solidity lists the most derived one last, so the order is reversed.
    fn direct_bases(&self, id: ScopeId) -> Vec<ScopeId> {
        self.list[id].bases.iter().rev().filter_map(|base| self.contract(id, base)).collect()
    }

    /// Decides whether a contract is a proxy, and which constructor parameter is the implementation of a proxy or a beacon.
    fn classify(&mut self, id: ScopeId, is_compiled_proxy: bool) {
        let is_proxy = is_compiled_proxy
            || self.inherits_proxy(id)
            || (self.has_fallback_code(id) && self.mentions(id, "delegatecall"));
        // A beacon does not delegate, but it has an `implementation`.
        let has_implementation = is_proxy || self.mentions(id, "implementation");
        let contract = &mut self.list[id];
        contract.is_proxy = is_proxy;
        let constructor = contract.functions.iter().find(|function| function.name == "constructor");
        contract.implementation = match constructor {
            Some(constructor) if has_implementation => implementation_parameter(&constructor.parameters),
            _ => None,
        };
    }

    /// Whether a contract inherits from a dependency's proxy, or from a contract named `Proxy`.
    fn inherits_proxy(&self, id: ScopeId) -> bool {
        self.list[id].lineage.iter().any(|&ancestor| {
            let scope = &self.list[ancestor];
            scope.file.is_none() || scope.bases.contains(&"Proxy")
        })
    }

    /// Whether a contract has a `fallback` that does anything. An empty one only accepts ether.
    fn has_fallback_code(&self, id: ScopeId) -> bool {
        self.list[id].lineage.iter().any(|&ancestor| {
            let rest = self.list[ancestor].tokens.iter().map(|token| token.text).skip_while(|text| *text != "fallback");
            rest.skip_while(|text| *text != "{").nth(1).is_some_and(|first| first != "}")
        })
    }

    /// Whether a word occurs in a contract or in one of its bases.
    fn mentions(&self, id: ScopeId, word: &str) -> bool {
        self.list[id].lineage.iter().any(|&ancestor| self.list[ancestor].tokens.iter().any(|token| token.text == word))
    }
}

impl<'a> Scope<'a> {
    /// A proxy whose source is not among the files.
    fn dependency_proxy(name: &'a str, implementation: Option<usize>) -> Self {
        Self { name, is_proxy: true, implementation, ..Self::default() }
    }

    /// Splits the tokens into functions, statements and contracts. The contracts are added to `contracts`.
    fn read_members(&mut self, contracts: &mut Vec<Self>) {
        let mut rest = self.tokens;
        let mut at = 0;
        while at < rest.len() {
            let here = &rest[at..];
            let after_member = if self.starts_contract(&here[0]) {
                self.read_contract(here, contracts)
            } else if let Some((function, after)) = self.parse_function(here) {
                self.functions.push(function);
                after
            } else {
                at += 1;
                continue;
            };
            self.statements.push(&rest[..at]);
            rest = after_member;
            at = 0;
        }
        self.statements.push(rest);
    }

    fn starts_contract(&self, token: &Token<'_>) -> bool {
        matches!(token.text, "contract" | "library") && token.depth == 0 && !self.is_javascript
    }

    /// Adds the contract that these tokens start with to `contracts`, and returns the tokens after its body.
    fn read_contract(&self, tokens: Tokens<'a>, contracts: &mut Vec<Self>) -> Tokens<'a> {
        let (header, rest) = until(tokens, &["{"]);
        let (body, after) = group(rest);
        if text(rest, 0) == "{" {
            // The bases follow the three tokens `contract Name is`.
            let bases = items(skip(header, 3)).into_iter().map(|base| text(base, 0)).collect();
            let mut contract = Self { file: self.file, name: text(header, 1), bases, tokens: body, ..Self::default() };
            contract.read_members(&mut Vec::new());
            contracts.push(contract);
        }
        after
    }

    /// The named function that these tokens start with, and the tokens after its body. `None` if it has no body.
    fn parse_function(&self, tokens: Tokens<'a>) -> Option<(Function<'a>, Tokens<'a>)> {
        let (name, rest) = match text(tokens, 0) {
            "constructor" => ("constructor", skip(tokens, 1)),
            "function" | "modifier" => (text(tokens, 1), skip(tokens, 2)),
            // JavaScript's `const name = async (…) => {…}`.
            "const" if text(tokens, 2) == "=" && text(tokens, 3) == "async" => (text(tokens, 1), skip(tokens, 4)),
            _ => return None,
        };
        if text(rest, 0) != "(" {
            return None;
        }
        let (parameter_list, rest) = group(rest);
        let (attributes, rest) = until(rest, &["{", ";"]);
        if text(rest, 0) != "{" {
            return None;
        }
        let (body, after) = group(rest);

        let mut parameters = Vec::new();
        for parameter in items(parameter_list) {
            parameters.push((text(parameter, 0), self.declared_name(parameter)));
        }
        let (_, returns_clause) = until(attributes, &["returns"]);
        let (result_list, _) = group(skip(returns_clause, 1));
        let results = items(result_list).into_iter().map(|result| self.declared_name(result)).collect();
        let is_internal = attributes.iter().any(|token| matches!(token.text, "internal" | "private"));
        Some((Function { name, parameters, results, is_internal, body }, after))
    }

    /// The name in a parameter's declaration: first in TypeScript's `name: Type`, last in Solidity's `Type name`.
    fn declared_name(&self, declaration: Tokens<'a>) -> &'a str {
        let at = if self.is_javascript { 0 } else { declaration.len().saturating_sub(1) };
        text(declaration, at)
    }
}

/// A scope for each file, followed by one for each contract of these files.
fn files_and_contracts<'a>(paths: &[&'a str], tokens: &'a [Vec<Token<'a>>]) -> Vec<Scope<'a>> {
    let mut imports = Vec::new();
    for (path, file_tokens) in paths.iter().zip(tokens) {
        imports.push(imported_files(path, file_tokens, paths));
    }
    let mut scopes = Vec::new();
    let mut contracts = Vec::new();
    for (id, (&path, file_tokens)) in paths.iter().zip(tokens).enumerate() {
        let mut file = Scope {
            file: Some(id),
            name: path,
            is_javascript: !path.ends_with(".sol"),
            visible: reachable(id, |importer| imports[importer].clone()),
            aliases: import_aliases(file_tokens),
            tokens: file_tokens,
            ..Scope::default()
        };
        file.read_members(&mut contracts);
        scopes.push(file);
    }
    scopes.append(&mut contracts);
    scopes
}

/// Maps `Alias` to `Name` for each `Name as Alias`.
fn import_aliases<'a>(tokens: Tokens<'a>) -> BTreeMap<&'a str, &'a str> {
    let mut aliases = BTreeMap::new();
    for window in tokens.windows(3) {
        if window[1].text == "as" {
            aliases.insert(window[2].text, window[0].text);
        }
    }
    aliases
}

/// The body of each struct, by name. Of several structs with one name, the last is kept.
fn struct_bodies<'a>(files: &'a [Vec<Token<'a>>]) -> BTreeMap<&'a str, Tokens<'a>> {
    let mut bodies = BTreeMap::new();
    for tokens in files {
        for (at, token) in tokens.iter().enumerate() {
            if token.text == "struct" {
                let (body, _) = group(skip(tokens, at + 2));
                bodies.insert(text(tokens, at + 1), body);
            }
        }
    }
    bodies
}

/// Splits an artifact's name into the end of its source's path, which may be empty, and its contract's name.
fn split_artifact(artifact: &str) -> Option<(&str, &str)> {
    if let Some(stem) = artifact.strip_suffix(".json") {
        let mut components = stem.rsplit('/');
        let contract = components.next()?;
        let source = components.next()?;
        return Some((source, contract));
    }
    if let Some(stem) = artifact.strip_suffix(".sol") {
        let contract = stem.rsplit('/').next()?;
        return Some((artifact, contract));
    }
    Some(artifact.split_once(':').unwrap_or(("", artifact)))
}

/// Which constructor parameter is the implementation: the first address, unless the names say otherwise.
fn implementation_parameter(parameters: &[(&str, &str)]) -> Option<usize> {
    let named = parameters.iter().position(|(ty, name)| is_address(ty) && contains_any(name, &IMPLEMENTATION_WORDS));
    if named.is_some() {
        return named;
    }
    parameters.iter().position(|(ty, name)| is_address(ty) && !contains_any(name, &OTHER_ADDRESS_WORDS))
}

/// A capitalized type is taken for a contract or an interface.
fn is_address(ty: &str) -> bool {
    ty == "address" || ty.starts_with(char::is_uppercase)
}

/// Whether a name contains one of these lowercase words, in any case.
fn contains_any(name: &str, words: &[&str]) -> bool {
    let name = name.to_lowercase();
    words.iter().any(|word| name.contains(word))
}

/// The files among `paths` that a file imports, in Solidity or JavaScript.
fn imported_files(importer: &str, tokens: Tokens<'_>, paths: &[&str]) -> Vec<ScopeId> {
    let mut files = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let operand = match token.text {
            "import" | "from" => tokens.get(at + 1),
            "require" => tokens.get(at + 2),
            _ => None,
        };
        if let Some(literal) = operand
            && literal.is_string()
        {
            files.extend(resolve_import(importer, literal.text.trim_matches(['"', '\'']), paths));
        }
    }
    files
}

/// The file among the sorted `paths` that an import names.
fn resolve_import(importer: &str, import: &str, paths: &[&str]) -> Option<ScopeId> {
    let normalized = normalize_import(importer, import);
    // JavaScript imports may omit the extension.
    for extension in ["", ".ts", ".js"] {
        let path = format!("{normalized}{extension}");
        if let Ok(file) = paths.binary_search(&path.as_str()) {
            return Some(file);
        }
    }
    if import.starts_with('.') {
        return None;
    }
    // The remappings are not known here, so take the shortest path that ends with what follows the import's prefix.
    let suffix = &import[import.find('/')?..];
    (0..paths.len()).filter(|file| paths[*file].ends_with(suffix)).min_by_key(|file| paths[*file].len())
}

/// The path of an import from the project's root, without `.` and `..`.
fn normalize_import(importer: &str, import: &str) -> String {
    let mut components: Vec<&str> = Vec::new();
    if import.starts_with('.') {
        // A relative import starts in the importer's folder.
        components.extend(importer.split('/'));
        components.pop();
    }
    for component in import.split('/') {
        match component {
            "." => {}
            ".." => {
                components.pop();
            }
            _ => components.push(component),
        }
    }
    components.join("/")
}

/// `start` and the scopes that are reachable from it, breadth first.
fn reachable(start: ScopeId, successors: impl Fn(ScopeId) -> Vec<ScopeId>) -> Vec<ScopeId> {
    let mut found = vec![start];
    let mut visited = 0;
    while let Some(&id) = found.get(visited) {
        for successor in successors(id) {
            if !found.contains(&successor) {
                found.push(successor);
            }
        }
        visited += 1;
    }
    found
}
