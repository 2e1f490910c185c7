//! An [`OldVersionFile`] holds the version that an upgrade's test starts from, if that is not among the project's sources. It is a copy
//! of the old source with renamed contracts, or else the old bytecode.

use super::{artifacts::compiles_with, print::wrap::comment_line};
use alloy_primitives::{hex, keccak256};
use bellwether_finding::is_installed;
use bellwether_source::{
    compile::{Build, Source, SourceId},
    project::{Project, read_text, release_of},
};
use bellwether_syntax::{
    ContractKind, outline,
    tokens::{renamed, tokens},
};
use bellwether_world::{harness::Harness, world::proxied::OldVersion};
use semver::Version;
use std::{
    collections::BTreeSet,
    ops::Range,
    path::{Path, PathBuf},
};

/// How a test gets the old version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OldForm {
    Source,
    Bytecode,
    /// As bytecode in the test itself, which then needs no other file.
    Inline,
}

#[derive(Debug, Clone)]
pub(super) struct OldVersionFile {
    pub(super) path: PathBuf,
    /// `None` if the file has this version already. It is never written again, since the user may have edited it.
    pub(super) text: Option<String>,
    /// The contract, or the library whose `creationCode()` gives its bytecode.
    pub(super) name: String,
    pub(super) is_source: bool,
    /// The names in the copied files. Those types differ from the current ones.
    pub(super) copied_names: BTreeSet<String>,
}

/// What decides the file.
pub(super) struct Request<'a> {
    pub(super) harness: &'a Harness,
    pub(super) project: &'a Project,
    pub(super) test: &'a Path,
    pub(super) solc: &'a Version,
    /// The texts of the files at [`path_of`], from number 1 on.
    pub(super) existing: &'a [String],
    /// The string literal by which a file beside the test imports a source.
    pub(super) import_path: &'a dyn Fn(&Path, bool) -> String,
}

/// The file of a test file's old version with this number, from 1.
pub(super) fn path_of(test: &Path, number: usize) -> PathBuf {
    let name = test.file_name().unwrap_or_default().to_string_lossy();
    let stem = name.trim_end_matches(".sol").trim_end_matches(".t");
    test.with_file_name(format!("{stem}.{}.sol", suffix(number).to_lowercase()))
}

fn suffix(number: usize) -> String {
    if number == 1 { "Old".to_owned() } else { format!("Old{number}") }
}

impl OldVersionFile {
    /// `None` if the world has no old version, or a test can import that from the project.
    pub(super) fn of(request: &Request<'_>, form: OldForm) -> Option<Self> {
        let Request { harness, project, test, solc, existing, .. } = *request;
        let old = harness.upgraded_from().filter(|_| form != OldForm::Inline)?;
        let instance = harness.calls.proxy_rules()?.upgrade.as_ref()?.old;
        if harness.contract_of(instance).is_some() {
            return None;
        }
        let contract = old.build.contract(old.contract);
        let fits_compiler = compiles_with(&old.build, contract.source, &release_of(solc));
        let is_source = form == OldForm::Source && fits_compiler;
        let copied = if is_source { copied_sources(old, harness, project) } else { Vec::new() };
        let code = hex::encode(harness.world.creation(instance));
        let content = String::from_iter(copied.iter().map(|id| &*old.build.source(*id).text));
        let hash = keccak256(format!("{}{}", contract.name, if is_source { &content } else { &code }));
        let mark = format!("Version id {}.", hex::encode(&hash[..4]));

        let known = existing.iter().position(|text| text.contains(&mark));
        let number = known.unwrap_or(existing.len()) + 1;
        let name = format!("{}{}", contract.name, suffix(number));
        let origin = format!("{} as in {}", contract.name, old.name);
        let text = if is_source {
            let title = format!("{origin}, which the upgrade tests start from. {mark}");
            flattened(request, &old.build, &copied, &title, &suffix(number))
        } else {
            let why = if fits_compiler { "does not compile beside the test" } else { "needs another compiler" };
            as_bytecode(&name, &code, &format!("{origin}. Its source {why}, so this is its bytecode. {mark}"))
        };
        let copied_names = copied.iter().flat_map(|id| declared_names(old.build.source(*id))).collect();
        Some(Self { path: path_of(test, number), text: known.is_none().then_some(text), name, is_source, copied_names })
    }
}

/// The files to copy, each after its imports: those that have changed, the project's own code, which a later edit must not change
/// in the old version, and all that import one of them.
fn copied_sources(old: &OldVersion, harness: &Harness, project: &Project) -> Vec<SourceId> {
    let (build, main) = (&old.build, old.build.contract(old.contract).source);
    let mut ordered = Vec::new();
    add_after_imports(build, main, &mut BTreeSet::new(), &mut ordered);
    let is_changed = |source: &Source| match harness.build.sources.iter().find(|now| now.name == source.name) {
        Some(now) => !now.text.lines().eq(source.text.lines()),
        None => !read_text(&project.root.join(&source.name)).is_ok_and(|now| now.lines().eq(source.text.lines())),
    };
    let has_own_code = |source: &Source| {
        !is_installed(source) && outline(&source.text).iter().any(|contract| contract.kind != ContractKind::Interface)
    };
    let mut roots = BTreeSet::from([main]);
    roots.extend(ordered.iter().filter(|id| is_changed(build.source(**id)) || has_own_code(build.source(**id))));
    ordered.retain(|id| !build.imported_by(*id).is_disjoint(&roots));
    ordered
}

fn add_after_imports(build: &Build, source: SourceId, seen: &mut BTreeSet<SourceId>, ordered: &mut Vec<SourceId>) {
    if seen.insert(source) {
        for import in &build.source(source).imports {
            add_after_imports(build, *import, seen, ordered);
        }
        ordered.push(source);
    }
}

fn declared_names(source: &Source) -> Vec<String> {
    let declared = &source.semantics.declarations;
    let contracts = declared.contracts.iter().map(|contract| &contract.name);
    let types = declared.structs.iter().map(|it| &it.name).chain(declared.enums.iter().map(|it| &it.0));
    contracts.chain(types).chain(declared.value_types.iter().map(|it| &it.0)).cloned().collect()
}

/// The copied files as one. Their contracts get a suffix, so that no name of an artifact becomes ambiguous.
fn flattened(request: &Request<'_>, build: &Build, copied: &[SourceId], title: &str, suffix: &str) -> String {
    let (mut pragmas, mut imports, mut bodies) = (Vec::new(), Vec::new(), Vec::new());
    for id in copied {
        let text = &*build.source(*id).text;
        let mut imported = build.semantics().tree(*id).imports();
        let mut body = text.to_owned();
        let directives = directives(text);
        for (range, literal) in &directives {
            let Some(literal) = literal else {
                add_once(&mut pragmas, text[range.clone()].to_owned());
                continue;
            };
            let name = imported.next().unwrap_or_default();
            let source = (0..).map(SourceId).zip(&build.sources).find(|(_, source)| source.name == name);
            if let Some((_, source)) = source.filter(|(id, _)| !copied.contains(id)) {
                let path = (request.import_path)(&request.project.root.join(&source.name), is_installed(source));
                let (before, after) = (&text[range.start..literal.start], &text[literal.end..range.end]);
                add_once(&mut imports, format!("{before}{path}{after}"));
            }
        }
        for (range, _) in directives.into_iter().rev() {
            body.replace_range(range, "");
        }
        let lines = Vec::from_iter(body.lines().filter(|line| !line.contains("SPDX-License-Identifier")));
        bodies.push(lines.join("\n").trim_matches('\n').to_owned());
    }
    let mut code = bodies.join("\n\n");
    for contract in copied.iter().flat_map(|id| &build.source(*id).semantics.declarations.contracts) {
        let new_name = format!("{}{suffix}", contract.name);
        code = with_inheritdoc_renamed(&renamed(&code, &contract.name, &new_name), &contract.name, &new_name);
    }
    let main = copied.last().map_or("", |id| &build.source(*id).text);
    let license = main.lines().find_map(|line| line.split_once("SPDX-License-Identifier:"));
    let license = license.map_or("UNLICENSED", |(_, license)| license.trim_end_matches("*/").trim());
    let head = format!("// SPDX-License-Identifier: {license}\n{}", pragmas.join("\n"));
    let parts = [head, format!("//{}", comment_line(title)), imports.join("\n"), code];
    Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join("\n\n") + "\n"
}

/// solc resolves the contract that `@inheritdoc` names, although that stands in a comment.
fn with_inheritdoc_renamed(code: &str, from: &str, to: &str) -> String {
    const TAG: &str = "@inheritdoc";
    let mut parts = Vec::from_iter(code.split(TAG).map(str::to_owned));
    for after_tag in parts.iter_mut().skip(1) {
        let mut words = after_tag.split(|letter: char| letter.is_whitespace() || letter == '*');
        if words.find(|word| !word.is_empty()) == Some(from) {
            *after_tag = after_tag.replacen(from, to, 1);
        }
    }
    parts.join(TAG)
}

fn add_once(lines: &mut Vec<String>, line: String) {
    if !lines.contains(&line) {
        lines.push(line);
    }
}

/// The range of each pragma and import of a text, with that of an import's path.
fn directives(text: &str) -> Vec<(Range<usize>, Option<Range<usize>>)> {
    let tokens = tokens(text);
    let mut found = Vec::new();
    for (at, first) in
        tokens.iter().enumerate().filter(|(_, it)| it.depth == 0 && matches!(it.text, "pragma" | "import"))
    {
        let Some(length) = tokens[at..].iter().position(|token| token.text == ";") else { continue };
        let literal = tokens[at..at + length].iter().find(|token| token.is_string() && first.text == "import");
        found.push((first.start..tokens[at + length].end(), literal.map(|literal| literal.start..literal.end())));
    }
    found
}

fn as_bytecode(name: &str, code: &str, title: &str) -> String {
    format!(
        "// SPDX-License-Identifier: UNLICENSED\npragma solidity >=0.6.0;\n\n//{}\n// forgefmt: disable-next-item\nlibrary {name} {{\n    \
         function creationCode() internal pure returns (bytes memory) {{\n        return hex\"{code}\";\n    }}\n}}\n",
        comment_line(title)
    )
}
