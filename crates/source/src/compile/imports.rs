//! Resolves imports to files, and generates remappings so that solc resolves them the same way.

use crate::project::{FileIdentity, Layout, Project};
use foundry_compilers::{ProjectPathsConfig, artifacts::remappings::Remapping};
use path_clean::clean;
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    path::{Path, PathBuf},
};

/// Adds remappings for imports that were found without one. Each of `imports` is an importer, a path as written, and the
/// source that it leads to.
pub(super) fn add_remappings(remappings: &mut Vec<Remapping>, imports: &[(&str, &str, &str)]) {
    let sources: BTreeSet<&str> = imports.iter().map(|(.., found)| *found).collect();
    let (relative, mut imports): (Vec<_>, Vec<_>) =
        imports.iter().copied().partition(|(_, import, _)| import.starts_with('.'));
    for (importer, import, found) in relative {
        let name = source_name(Path::new(""), &clean(Path::new(importer).with_file_name(import)));
        if differs_in_case(&name, found) && apply_remappings(remappings, importer, &name) != found {
            remappings.push(Remapping { context: None, name, path: found.to_owned() });
        }
    }
    imports.sort_by_key(|import| (import.2.matches('/').count(), *import));
    // One remapping for a whole package stays the same as imports come and go, which keeps the cache valid.
    for &(importer, import, found) in &imports {
        let package = import.match_indices('/').nth(usize::from(import.starts_with('@')));
        let (name, rest) = import.split_at(package.map_or(import.len(), |(slash, _)| slash + 1));
        // solc also applies remappings to resolved relative imports.
        let captures_sources = sources.range(name..).next().is_some_and(|source| source.starts_with(name));
        if let Some(path) = found.strip_suffix(rest)
            && !captures_sources
            && apply_remappings(remappings, importer, import) == import
        {
            remappings.push(Remapping { context: None, name: name.to_owned(), path: path.to_owned() });
        }
    }
    for (importer, import, found) in imports {
        if apply_remappings(remappings, importer, import) != found {
            // A context cannot hold the colon of a Windows drive.
            let context = (!importer.contains(':')).then(|| importer.to_owned());
            remappings.push(Remapping { context, name: import.to_owned(), path: found.to_owned() });
        }
    }
}

/// Resolves an import that is not relative as solc does: the longest context wins, then the longest prefix.
pub(super) fn apply_remappings(remappings: &[Remapping], importer: &str, import: &str) -> String {
    remappings
        .iter()
        .filter(|remapping| import.starts_with(&remapping.name))
        .filter(|remapping| remapping.context.as_deref().is_none_or(|context| importer.starts_with(context)))
        .max_by_key(|remapping| (remapping.context.as_ref().map_or(0, String::len), remapping.name.len()))
        .map_or_else(|| import.to_owned(), |remapping| format!("{}{}", remapping.path, &import[remapping.name.len()..]))
}

/// The file of an import. `remappings` are the project's, relative to its root, and `is_overlaid` says whether a file exists in memory.
pub(super) fn resolve(
    rules: &ForgeRules,
    remappings: &[Remapping],
    project: &Project,
    importer: &Path,
    import: &Path,
    is_overlaid: &dyn Fn(&Path) -> bool,
) -> Option<PathBuf> {
    let folder = importer.parent()?;
    let relative = import.starts_with(".") || import.starts_with("..");
    let beside = || folder.join(import);
    let in_root = || project.root.join(import);
    let by_rules = || rules.resolve(folder, import).map(|found| project.root.join(found));
    // A pipe or device resolves too, so that reading it gives a precise error.
    let is_there =
        |path: &PathBuf| path.metadata().is_ok_and(|metadata| !metadata.is_dir()) || is_overlaid(&clean(path));
    let in_library = || project.libraries.iter().map(|library| library.join(import)).find(is_there);
    let found = if relative {
        // solc drops each `..` that would lead out of the root.
        let below_root = || {
            let name = clean(Path::new("/").join(folder.strip_prefix(&project.root).ok()?).join(import));
            Some(project.root.join(name.strip_prefix("/").ok()?))
        };
        Some(beside()).filter(is_there).or_else(|| by_rules().filter(is_there)).or_else(below_root)
    } else {
        let written = import.to_string_lossy();
        let remapped = apply_remappings(remappings, &source_name(&project.root, importer), &written);
        let in_package = remapped.strip_prefix("node_modules/").or((remapped == written).then_some(&remapped));
        let by_node = || {
            project
                .resolve_by_package_remappings(importer, &written)
                .or_else(|| project.resolve_in_packages(importer, in_package?))
        };
        // forge and Hardhat 2 look in the root's packages, whichever file imports.
        let nearest = (project.layout == Layout::Hardhat && !project.is_hardhat_2).then(by_node).flatten();
        nearest
            .or_else(|| by_rules().filter(is_there))
            .or_else(|| Some(project.root.join(&remapped)).filter(|path| is_overlaid(&clean(path))))
            .or_else(|| Some(in_root()).filter(is_there))
            .or_else(in_library)
            .or_else(by_node)
    }?;
    is_there(&found).then(|| std::path::absolute(clean(&found)).unwrap_or(found))
}

/// A file of the project in the case that it has on disk. On macOS and Windows an import finds it in any case, and it would
/// be compiled once for each.
pub(super) fn in_stored_case(project: &Project, found: PathBuf) -> PathBuf {
    if project.libraries.iter().any(|library| found.starts_with(library)) {
        return found;
    }
    let stored = FileIdentity::of(&found).under(&project.root);
    let name = |path: &Path| source_name(&project.root, path);
    stored.filter(|stored| differs_in_case(&name(stored), &name(&found))).unwrap_or(found)
}

fn differs_in_case(one: &str, other: &str) -> bool {
    one != other && one.to_lowercase() == other.to_lowercase()
}

/// forge's resolution of imports. The files of a folder share its results, for one build.
pub(super) struct ForgeRules {
    paths: ProjectPathsConfig,
    resolved: RefCell<HashMap<[PathBuf; 2], Option<PathBuf>>>,
}

impl ForgeRules {
    pub(super) fn of(project: &Project) -> Self {
        Self { paths: paths_config(project), resolved: RefCell::default() }
    }

    fn resolve(&self, folder: &Path, import: &Path) -> Option<PathBuf> {
        let resolve = || self.paths.resolve_import(folder, import).ok();
        self.resolved.borrow_mut().entry([folder.to_owned(), import.to_owned()]).or_insert_with(resolve).clone()
    }
}

fn paths_config(project: &Project) -> ProjectPathsConfig {
    let sources = project.sources.first().cloned().unwrap_or_else(|| project.root.clone());
    let sources = if sources.is_file() { project.root.clone() } else { sources };
    let mut paths: ProjectPathsConfig = ProjectPathsConfig::builder()
        .remappings(project.remappings.iter().cloned())
        .include_paths(project.include_paths.iter())
        .build_with_root(&project.root);
    // The builder resolves links, but these folders are compared with importers, which keep the root's spelling.
    paths.root.clone_from(&project.root);
    paths.libraries.clone_from(&project.libraries);
    (paths.sources, paths.tests, paths.scripts) = (sources, project.tests.clone(), project.root.join("script"));
    paths
}

/// A source's name in the compiler's input: the same on every machine for files below the root.
pub(super) fn source_name(root: &Path, path: &Path) -> String {
    path.strip_prefix(root).unwrap_or(path).to_string_lossy().replace('\\', "/")
}

pub(super) fn relative_remappings(project: &Project) -> Vec<Remapping> {
    let relative = |text: &str| {
        let relative = source_name(&project.root, Path::new(text));
        if text.ends_with('/') && !relative.is_empty() && !relative.ends_with('/') { relative + "/" } else { relative }
    };
    project
        .remappings
        .iter()
        .map(|remapping| Remapping {
            context: remapping.context.as_deref().filter(|context| !context.is_empty()).map(relative),
            name: remapping.name.clone(),
            path: relative(&remapping.path),
        })
        .collect()
}
