//! Groups the files that are missing from a build by cause, one [`LeftOut`] each: a missing package, an unavailable
//! compiler, or an error in an imported file.

use super::{
    build::{Diagnostic, LeftOut, Severity},
    closures::FileId,
    graph::{BACKSLASH_REMEDY, Graph, MissingImport},
    imports::apply_remappings,
    message::Message,
    optional,
    solc::NO_ANSWER,
    wrappers::{is_wrapper, not_fuzzed},
};
use crate::project::{FileRole, Project, read_unicode};
use bellwether_syntax::Span;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
};

/// Gathers reasons while a project is compiled.
pub(super) struct Reasons<'a> {
    project: &'a Project,
    graph: &'a Graph,
    /// The files without a compiler, by the reason why there is none.
    compilers: BTreeMap<String, BTreeSet<FileId>>,
    errors: BTreeMap<FileId, Arc<[Message]>>,
    /// Messages about compilers that gave no answer.
    silent: BTreeSet<String>,
    /// Notes on wrappers and optional files that do not compile.
    notes: Vec<String>,
}

impl<'a> Reasons<'a> {
    pub(super) fn new(project: &'a Project, graph: &'a Graph) -> Self {
        Self {
            project,
            graph,
            compilers: BTreeMap::new(),
            errors: BTreeMap::new(),
            silent: BTreeSet::new(),
            notes: Vec::new(),
        }
    }

    /// Adds a file that has no compiler.
    pub(super) fn no_compiler(&mut self, id: FileId, why: String) {
        let name = self.graph.closures.name(id);
        if self.graph.optional.contains(name) {
            self.notes.push(optional::unused(name, &why));
        } else if !is_wrapper(name) {
            self.compilers.entry(why).or_default().insert(id);
        }
    }

    /// Adds a compiler that gave no answer.
    pub(super) fn no_answer(&mut self, why: String) {
        self.silent.insert(why);
    }

    /// Adds a file that does not compile.
    pub(super) fn does_not_compile(&mut self, id: FileId, errors: Arc<[Message]>) {
        let name = self.graph.closures.name(id);
        let error = errors.first().and_then(|first| first.diagnostic.message.lines().next());
        if self.graph.optional.contains(name) {
            self.notes.extend(error.map(|it| optional::unused(name, &format!("it does not compile ({it})"))));
        } else if is_wrapper(name) {
            self.notes
                .extend(error.map(|it| not_fuzzed(name, &format!("its generated wrapper does not compile ({it})"))));
        } else {
            self.errors.insert(id, errors);
        }
    }

    /// Notes on code without a wrapper, unless its own file has errors.
    pub(super) fn wrapper_notes(&self) -> impl Iterator<Item = String> {
        let has_errors = |note: &str| self.errors.keys().any(|id| note.starts_with(self.graph.closures.name(*id)));
        self.graph.notes.iter().chain(&self.notes).filter(move |note| !has_errors(note)).cloned()
    }

    /// The reasons as diagnostics.
    pub(super) fn diagnostics(&self) -> Vec<Diagnostic> {
        let of_graph = self.graph.broken.values().flatten().cloned();
        let compilers = self.compilers.iter().flat_map(|(why, files)| {
            files.iter().map(|id| Diagnostic {
                file: self.graph.file(*id).path.clone(),
                span: None,
                severity: Severity::Error,
                code: None,
                message: why.clone(),
            })
        });
        let errors = self.errors.values().flat_map(|errors| errors.iter().map(|error| error.diagnostic.clone()));
        let silent = self.silent.iter().map(|why| Diagnostic {
            file: self.project.root.clone(),
            span: None,
            severity: Severity::Error,
            code: Some(NO_ANSWER.to_owned()),
            message: why.clone(),
        });
        of_graph.chain(compilers).chain(errors).chain(silent).collect()
    }

    /// One line for each reason, sorted by file.
    pub(super) fn lines(&self) -> Vec<LeftOut> {
        let mut lines = self.missing_packages();
        lines.extend(self.broken_files());
        for (why, files) in &self.compilers {
            let Some(first) = files.first() else { continue };
            let message = format!(
                "{}{why}",
                if files.len() > 1 { waiting(files.len()) + " for a compiler: " } else { String::new() }
            );
            lines.push(LeftOut { file: self.graph.file(*first).path.clone(), span: None, message });
        }
        lines.extend(self.compile_errors());
        let root = &self.project.root;
        lines.extend(self.silent.iter().map(|why| LeftOut { file: root.clone(), span: None, message: why.clone() }));
        lines.sort_by(|a, b| (&a.file, a.span, &a.message).cmp(&(&b.file, b.span, &b.message)));
        lines
    }

    /// The project's own files.
    fn own(&self) -> impl Iterator<Item = &'a str> {
        self.graph.files.iter().filter(|(_, file)| !file.foreign).map(|(name, _)| name.as_str())
    }

    /// The number of project files that import any of `importers`.
    fn count_waiting(&self, importers: &BTreeSet<&str>) -> usize {
        let closures = &self.graph.closures;
        let ids: Vec<FileId> = importers.iter().filter_map(|name| closures.id(name)).collect();
        let depends_on_any =
            |name: &&str| closures.id(name).is_some_and(|own| ids.iter().any(|id| self.graph.depends_on(own, *id)));
        self.own().filter(depends_on_any).count()
    }

    fn missing_packages(&self) -> Vec<LeftOut> {
        let mut packages: BTreeMap<String, Vec<&MissingImport>> = BTreeMap::new();
        for import in self.graph.missing.iter().filter(|import| !import.target.starts_with('.')) {
            packages.entry(package_of(&import.target)).or_default().push(import);
        }
        let line = |(package, imports): (String, Vec<&MissingImport>)| {
            let importers: BTreeSet<&str> = imports.iter().map(|import| import.importer.as_str()).collect();
            let files = waiting(self.count_waiting(&importers));
            let place = apply_remappings(&self.graph.remappings, &imports[0].importer, &imports[0].target);
            let message = match submodule(&self.project.root, &package, &place) {
                Some(folder) => {
                    format!("`{folder}` is empty: {files} for it; run `git submodule update --init --recursive`")
                }
                None if imports[0].is_remapped_with_backslashes(self.project) => {
                    format!("`{package}` is missing: {files} for it; {BACKSLASH_REMEDY}")
                }
                None if self.project.role(&self.project.root.join(&place)) != FileRole::Dependency
                    && self.project.root.join(&package).is_dir() =>
                {
                    format!("`{}` is missing: {files} for it; correct the path, or add the file", imports[0].target)
                }
                None => {
                    let remapped_to = (place != imports[0].target).then_some(place.as_str());
                    format!(
                        "`{package}` is missing: {files} for it; {}",
                        install(&self.project.root, &package, remapped_to)
                    )
                }
            };
            let first = imports[0];
            LeftOut { file: self.graph.files[&first.importer].path.clone(), span: Some(first.span), message }
        };
        packages.into_iter().map(line).collect()
    }

    /// Files that cannot be read, and imports of files that are not there.
    fn broken_files(&self) -> Vec<LeftOut> {
        let packages: BTreeSet<(&str, Span)> = self
            .graph
            .missing
            .iter()
            .filter(|import| !import.target.starts_with('.'))
            .map(|import| (import.importer.as_str(), import.span))
            .collect();
        let mut lines = Vec::new();
        for (name, errors) in &self.graph.broken {
            let others = self.count_waiting(&BTreeSet::from([name.as_str()])).saturating_sub(1);
            for error in errors {
                if error.span.is_some_and(|span| packages.contains(&(name.as_str(), span))) {
                    continue;
                }
                let message = with_importers(&error.message, others);
                lines.push(LeftOut { file: error.file.clone(), span: error.span, message });
            }
        }
        lines
    }

    fn compile_errors(&self) -> Vec<LeftOut> {
        type ErrorSite<'a> = (&'a Path, Option<Span>, &'a str);
        let mut errors: BTreeMap<ErrorSite<'_>, BTreeSet<FileId>> = BTreeMap::new();
        for (id, messages) in &self.errors {
            for Message { diagnostic, .. } in messages.iter() {
                let place = (diagnostic.file.as_path(), diagnostic.span, diagnostic.message.as_str());
                errors.entry(place).or_default().insert(*id);
            }
        }
        let mut reported: BTreeSet<&Path> = BTreeSet::new();
        let mut lines = Vec::new();
        for ((file, span, message), files) in &errors {
            let others = files.iter().filter(|id| self.graph.file(**id).path != *file).count();
            // Mention the importers only at a file's first error.
            let others = if reported.insert(file) { others } else { 0 };
            lines.push(LeftOut { file: file.to_path_buf(), span: *span, message: with_importers(message, others) });
        }
        lines
    }
}

fn waiting(files: usize) -> String {
    if files == 1 { "1 file waits".to_owned() } else { format!("{files} files wait") }
}

fn with_importers(message: &str, others: usize) -> String {
    match others {
        0 => message.to_owned(),
        1 => format!("{message} (1 file that imports this one is left out, too)"),
        _ => format!("{message} ({others} files that import this one are left out, too)"),
    }
}

/// The package that an import names: `@scope/name`, or all before the first slash.
fn package_of(target: &str) -> String {
    let mut segments = target.split('/');
    match (segments.next(), segments.next()) {
        (Some(scope), Some(name)) if scope.starts_with('@') => format!("{scope}/{name}"),
        (Some(first), _) => first.to_owned(),
        (None, _) => target.to_owned(),
    }
}

/// The folder of a git submodule that was not fetched and would hold the package, or the file that the import is remapped to.
fn submodule(root: &Path, package: &str, place: &str) -> Option<String> {
    let modules = read_unicode(&root.join(".gitmodules")).ok()?;
    let folders = modules.lines().filter_map(|line| line.trim().strip_prefix("path")?.trim().strip_prefix('='));
    let is_empty = |folder: &Path| folder.read_dir().map_or(true, |mut entries| entries.next().is_none());
    folders
        .map(str::trim)
        .filter(|folder| Path::new(place).starts_with(folder) || Path::new(folder).ends_with(package))
        .find(|folder| is_empty(&root.join(folder)))
        .map(str::to_owned)
}

/// Libraries that Foundry installs from their repositories. The npm packages with these names are unofficial.
const FOUNDRY_LIBRARIES: [(&str, &str); 2] = [("forge-std", "foundry-rs/forge-std"), ("ds-test", "dapphub/ds-test")];

/// The advice for a package that is not installed. A remapping may lead its import to another file.
fn install(root: &Path, package: &str, remapped_to: Option<&str>) -> String {
    let manifest = read_unicode(&root.join("package.json")).unwrap_or_default();
    let listed = manifest.contains(&format!("\"{package}\""));
    let (add, all) = if root.join("yarn.lock").is_file() {
        ("yarn add --dev", "yarn install")
    } else if root.join("pnpm-lock.yaml").is_file() {
        ("pnpm add --save-dev", "pnpm install")
    } else {
        ("npm install --save-dev", "npm install")
    };
    let of_foundry = FOUNDRY_LIBRARIES.iter().find(|(name, _)| *name == package);
    let remap = match remapped_to {
        Some(file) => format!("correct its remapping, which leads to `{file}`"),
        None => "add a remapping for it".to_owned(),
    };
    if listed {
        format!("run `{all}`")
    } else if let Some((_, repository)) = of_foundry {
        format!("run `forge install {repository}`, or {remap}")
    } else if !manifest.is_empty() || package.starts_with('@') {
        format!("run `{add} {package}`, or {remap}")
    } else {
        format!("install it, or {remap}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_package_name_includes_its_scope() {
        assert_eq!(package_of("@openzeppelin/contracts/token/ERC20.sol"), "@openzeppelin/contracts");
        assert_eq!(package_of("forge-std/Test.sol"), "forge-std");
        assert_eq!(package_of("Token.sol"), "Token.sol");
    }

    #[test]
    fn foundry_libraries_are_installed_with_forge() {
        let folder = tempfile::tempdir().unwrap();
        let advice = |package| install(folder.path(), package, None);
        std::fs::write(folder.path().join("package.json"), "{ \"devDependencies\": { \"ds-test\": \"*\" } }").unwrap();
        assert_eq!(advice("forge-std"), "run `forge install foundry-rs/forge-std`, or add a remapping for it");
        assert_eq!(advice("solady"), "run `npm install --save-dev solady`, or add a remapping for it");
        let remapped = install(folder.path(), "solady", Some("lib/solady/A.sol"));
        assert!(remapped.ends_with("or correct its remapping, which leads to `lib/solady/A.sol`"), "{remapped}");
        assert_eq!(advice("ds-test"), "run `npm install`");
    }

    #[test]
    fn an_empty_submodule_is_found_by_name_or_remapping() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        std::fs::write(
            root.join(".gitmodules"),
            "[submodule \"a\"]\n\tpath = lib/forge-std\n[submodule \"b\"]\n\tpath = lib/oz\n[submodule \"c\"]\n\tpath = lib/full\n",
        )
        .unwrap();
        std::fs::create_dir_all(root.join("lib/oz")).unwrap();
        std::fs::create_dir_all(root.join("lib/full/src")).unwrap();
        let found = |package, place| submodule(root, package, place);
        assert_eq!(found("forge-std", "forge-std/Test.sol").as_deref(), Some("lib/forge-std"));
        assert_eq!(found("@openzeppelin/contracts", "lib/oz/contracts/A.sol").as_deref(), Some("lib/oz"));
        assert_eq!(found("full", "lib/full/src/A.sol"), None, "it is there, and lacks this file");
        assert_eq!(found("other", "other/A.sol"), None);
    }
}
