//! Files that are compiled only to make better worlds: deploy scripts, and the dependencies' contracts that production code calls. An
//! error in one of them is a note, never a diagnostic.

use super::{file::File, header::Header};
use crate::{
    names,
    project::{FileRole, Project, read_text},
};
use bellwether_syntax::tokens::tokens;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

/// The maximum number of optional files of each kind. Heuristic: each takes solc's time.
const MAX_FILES: usize = 4;

/// The project's contracts and tests with their imports, by name.
type Files = BTreeMap<String, File>;

/// The note on an optional file that is left out.
pub(super) fn unused(name: &str, why: &str) -> String {
    format!("{name}: not used for worlds: {why}")
}

/// The optional files of a project.
pub(super) fn files(project: &Project, files: &Files) -> Vec<PathBuf> {
    let kinds = [implementations(project, files), parameter_types(project, files)];
    let dependencies = BTreeSet::from_iter(kinds.into_iter().flat_map(|paths| paths.into_iter().take(MAX_FILES)));
    scripts(project, files).take(MAX_FILES).chain(dependencies).collect()
}

fn with_role(files: &Files, role: FileRole) -> impl Iterator<Item = &File> {
    let is_own = move |file: &&File| (role == FileRole::Script || !file.foreign) && file.role == role;
    files.values().filter(is_own)
}

/// The scripts with a `run()` that deploy a production contract which no test deploys, or that may leave a proxy
/// uninitialized.
fn scripts<'a>(project: &'a Project, files: &'a Files) -> impl Iterator<Item = PathBuf> {
    let scripts = project.script_files();
    let mut undeployed = BTreeSet::new();
    if !scripts.is_empty() {
        undeployed.extend(with_role(files, FileRole::Contract).flat_map(|file| &file.header.contracts));
        let tests = with_role(files, FileRole::Test).chain(with_role(files, FileRole::Script));
        undeployed = &undeployed - &tests.flat_map(|file| &file.header.deploys).collect();
    }
    scripts.into_iter().filter(move |path| {
        let text = read_text(path).unwrap_or_default();
        let has_empty_data = ["\"\"", "''", "bytes(0)"].iter().any(|it| text.contains(it));
        let is_wanted = |name: &String| undeployed.contains(name) || has_empty_data && name.contains("Proxy");
        let deploys = |header: Header| header.deploys.iter().any(is_wanted);
        text.contains("function run()") && Header::read(&text).is_ok_and(deploys)
    })
}

/// For each `IName.sol` of a dependency whose type production code uses, the file `Name.sol` beside it or in the folder above.
fn implementations(project: &Project, files: &Files) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    for file in files.values().filter(|file| !file.foreign) {
        for imported in file.imports.iter().filter_map(|name| files.get(name)).filter(|it| it.foreign) {
            let interface = imported.path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
            // The built-in mocks of token standards can mint, which a library's base contracts cannot.
            let Some(name) = interface.strip_prefix('I').filter(|name| !name.starts_with("ERC")) else { continue };
            let mut candidates =
                imported.path.ancestors().skip(1).take(2).map(|ancestor| ancestor.join(format!("{name}.sol")));
            found.extend(candidates.find(|path| {
                path.is_file()
                    && file.role == FileRole::Contract
                    && project.role(path) == FileRole::Dependency
                    && uses_type(file, interface)
                    && defines(path, name)
            }));
        }
    }
    found
}

/// The files of dependencies with a deployable contract that production code takes as a parameter, such as a timelock.
fn parameter_types(project: &Project, files: &Files) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    for file in with_role(files, FileRole::Contract) {
        // Tokens have built-in mocks.
        let is_taken =
            |name: &String| !name.starts_with("ERC") && !names::WRAPPED_ETHER.is_in(name) && takes_type(file, name);
        let imported = file.imports.iter().filter_map(|name| files.get(name));
        let taken = imported.filter(|it| it.foreign && it.header.contracts.iter().any(is_taken));
        found.extend(taken.map(|it| it.path.clone()).filter(|path| project.role(path) == FileRole::Dependency));
    }
    found
}

/// Whether a file has a named parameter of a type.
fn takes_type(file: &File, name: &str) -> bool {
    tokens(&file.text).windows(4).any(|window| {
        let [before, ty, parameter, after] = window else { return false };
        matches!(before.text, "(" | ",")
            && file.header.imported_name(ty.text) == name
            && is_identifier(parameter.text)
            && matches!(after.text, ")" | ",")
    })
}

/// Whether a file converts to a type or declares a variable of it, and does not only inherit it.
fn uses_type(file: &File, name: &str) -> bool {
    let is_use = |next: &str| next == "(" || is_identifier(next) && !["as", "from"].contains(&next);
    tokens(&file.text).windows(2).any(|pair| file.header.imported_name(pair[0].text) == name && is_use(pair[1].text))
}

fn is_identifier(word: &str) -> bool {
    word.starts_with(|first: char| first.is_alphabetic() || first == '_')
}

fn defines(path: &Path, contract: &str) -> bool {
    let header = read_text(path).ok().and_then(|text| Header::read(&text).ok());
    header.is_some_and(|header| header.contracts.iter().any(|name| name == contract))
}
