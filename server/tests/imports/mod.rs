//! [`Imports`] is a crate's module dependency graph, read from the source text: `use` declarations and all other paths,
//! including paths in macros and tests. A path resolves to its innermost module that has its own file. External crates
//! are ignored.
//!
//! Cycles are detected per level of the module tree. A level's nodes are a module's own file and each child module's
//! whole subtree. This finds cycles between files, and also cycles between folders whose individual files form no
//! cycle.

mod tokens;

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt::{Display, Formatter},
    path::{Path, PathBuf},
};
use tokens::{Token, tokens};

/// A module's path from the crate root.
type Module = Vec<String>;

/// A reference from one module to another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Import {
    pub(crate) from: Module,
    pub(crate) to: Module,
    file: PathBuf,
    line: usize,
}

impl Display for Import {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{} names {}", self.file.display(), self.line, self.to.join("::"))
    }
}

/// All imports within a crate.
#[derive(Debug, Default)]
pub(crate) struct Imports {
    all: Vec<Import>,
}

impl Imports {
    /// Reads the crates whose roots are in these folders, as if they were one.
    pub(crate) fn of_crates(roots: &[PathBuf]) -> Self {
        let (mut files, mut folders) = (Vec::new(), Vec::from_iter(roots.iter().map(|root| (root, root.clone()))));
        while let Some((root, inside)) = folders.pop() {
            for entry in std::fs::read_dir(inside).unwrap() {
                let path = entry.unwrap().path();
                if path.is_dir() {
                    folders.push((root, path));
                } else if path.extension().is_some_and(|extension| extension == "rs") {
                    let text = std::fs::read_to_string(&path).unwrap();
                    files.push((path.strip_prefix(root).unwrap().to_owned(), text));
                }
            }
        }
        files.sort();
        Self::of_files(&files)
    }

    /// Reads files whose paths are relative to the crate's source folder.
    pub(crate) fn of_files(files: &[(PathBuf, String)]) -> Self {
        let modules: BTreeSet<Module> = files.iter().map(|(path, _)| module_of(path)).collect();
        let read = |(path, text): &(PathBuf, String)| Reader::new(&modules, path).read(&tokens(text));
        Self { all: files.iter().flat_map(read).collect() }
    }

    /// All imports, file by file.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Import> {
        self.all.iter()
    }

    /// The shortest cycle at each level, formatted with one line per import.
    pub(crate) fn cycles(&self) -> Vec<String> {
        let mut levels: BTreeMap<&[String], Level<'_>> = BTreeMap::new();
        for import in &self.all {
            let shared = import.from.iter().zip(&import.to).take_while(|(one, other)| one == other).count();
            let (from, to) = (import.from.get(shared), import.to.get(shared));
            levels.entry(&import.from[..shared]).or_default().entry(from).or_default().entry(to).or_insert(import);
        }
        levels.values().filter_map(shortest_cycle).map(|cycle| describe(&cycle)).collect()
    }
}

/// A cycle, with a line for each of its imports.
fn describe(cycle: &[&Import]) -> String {
    cycle.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// The import graph of one level. A node is a child module's name, or `None` for the level's own file.
type Level<'a> = BTreeMap<Option<&'a String>, BTreeMap<Option<&'a String>, &'a Import>>;

fn shortest_cycle<'a>(level: &Level<'a>) -> Option<Vec<&'a Import>> {
    level.keys().filter_map(|start| cycle_through(level, *start)).min_by_key(Vec::len)
}

/// The shortest cycle through `start`.
fn cycle_through<'a>(level: &Level<'a>, start: Option<&'a String>) -> Option<Vec<&'a Import>> {
    let mut ways = VecDeque::from([(start, Vec::new())]);
    let mut seen = BTreeSet::new();
    while let Some((at, way)) = ways.pop_front() {
        for (to, import) in level.get(&at).into_iter().flatten() {
            let further: Vec<&Import> = way.iter().copied().chain([*import]).collect();
            if *to == start {
                return Some(further);
            }
            if seen.insert(*to) {
                ways.push_back((*to, further));
            }
        }
    }
    None
}

/// The module that a file defines.
fn module_of(path: &Path) -> Module {
    let mut module: Module = path.with_extension("").iter().map(|name| name.to_string_lossy().into_owned()).collect();
    let is_root = module.len() == 1 && matches!(module[0].as_str(), "lib" | "main");
    if is_root || module.last().is_some_and(|name| name == "mod") {
        module.pop();
    }
    module
}

/// Reads one file.
struct Reader<'a> {
    modules: &'a BTreeSet<Module>,
    file: &'a Path,
    /// The module of the file.
    own: Module,
    /// The enclosing inline modules at the current token, each with its brace depth.
    inline: Vec<(String, usize)>,
}

impl<'a> Reader<'a> {
    fn new(modules: &'a BTreeSet<Module>, file: &'a Path) -> Self {
        Self { modules, file, own: module_of(file), inline: Vec::new() }
    }

    fn read(mut self, tokens: &[Token<'_>]) -> Vec<Import> {
        let (mut imports, mut depth, mut at) = (Vec::new(), 0, 0);
        while at < tokens.len() {
            match tokens[at].text {
                "{" => depth += 1,
                "}" => {
                    depth = usize::saturating_sub(depth, 1);
                    self.inline.retain(|(_, opened)| *opened < depth + 1);
                }
                "mod" if text(tokens, at + 2) == "{" => self.inline.push((tokens[at + 1].text.to_owned(), depth + 1)),
                _ if self.begins_path(tokens, at) => {
                    let line = tokens[at].line;
                    let mut paths = Vec::new();
                    at = read_tree(tokens, at, &[], &mut paths);
                    let targets: BTreeSet<Module> = paths.iter().filter_map(|path| self.resolve(path)).collect();
                    let import = |to| Import { from: self.own.clone(), to, file: self.file.to_owned(), line };
                    imports.extend(targets.into_iter().map(import));
                    continue;
                }
                _ => {}
            }
            at += 1;
        }
        imports
    }

    /// The module that contains the current token.
    fn here(&self) -> Module {
        self.own.iter().cloned().chain(self.inline.iter().map(|(name, _)| name.clone())).collect()
    }

    /// Whether a path into this crate begins here.
    fn begins_path(&self, tokens: &[Token<'_>], at: usize) -> bool {
        let before = |back: usize| at.checked_sub(back).map_or("", |at| tokens[at].text);
        let is_visibility = before(1) == "in" && before(2) == "(" && before(3) == "pub";
        if text(tokens, at + 1) != "::" || before(1) == "::" || is_visibility {
            return false;
        }
        let name = tokens[at].text;
        let is_child = || {
            let mut child = self.here();
            child.push(name.to_owned());
            self.modules.contains(&child)
        };
        matches!(name, "crate" | "self" | "super") || is_child()
    }

    /// Resolves a path to a module with its own file; `None` for the current file.
    fn resolve(&self, path: &[&str]) -> Option<Module> {
        let mut module = if path.first() == Some(&"crate") { Vec::new() } else { self.here() };
        for name in path {
            match *name {
                "crate" | "self" => {}
                "super" => drop(module.pop()),
                name => module.push(name.to_owned()),
            }
        }
        while !self.modules.contains(&module) {
            module.pop()?;
        }
        (module != self.own).then_some(module)
    }
}

fn text<'a>(tokens: &[Token<'a>], at: usize) -> &'a str {
    tokens.get(at).map_or("", |token| token.text)
}

/// Expands a use tree such as `a::{b, c::*}` into `paths`, each prefixed with `before`. Returns the index of the next
/// token.
fn read_tree<'a>(tokens: &[Token<'a>], mut at: usize, before: &[&'a str], paths: &mut Vec<Vec<&'a str>>) -> usize {
    let mut path = before.to_vec();
    loop {
        path.push(text(tokens, at));
        at += 1;
        if text(tokens, at) != "::" {
            paths.push(path);
            return at;
        }
        at += 1;
        if text(tokens, at) == "{" {
            at += 1;
            while !matches!(text(tokens, at), "}" | "") {
                at = read_tree(tokens, at, &path, paths);
                // Skip any `as` alias and the comma.
                while !matches!(text(tokens, at), "," | "}" | "") {
                    at += 1;
                }
                at += usize::from(text(tokens, at) == ",");
            }
            return at + 1;
        }
    }
}
