//! Finds a file of an npm package as Node does: in the nearest `node_modules` above the importer's real location, and through
//! the package's `exports`.

use super::{
    document,
    model::Project,
    paths::{is_in_node_modules, resolve},
    regular_file::read_bytes,
};
use foundry_compilers::artifacts::remappings::Remapping;
use serde_json::Value;
use std::path::{Path, PathBuf};

impl Project {
    /// The file that an import such as `@scope/package/File.sol` names.
    pub(crate) fn resolve_in_packages(&self, importer: &Path, import: &str) -> Option<PathBuf> {
        let (end, _) =
            import.match_indices('/').nth(usize::from(import.starts_with('@'))).filter(|(end, _)| *end > 0)?;
        let (name, subpath) = (&import[..end], &import[end + 1..]);
        let package = self.package(importer, name)?;
        let exported = manifest(&package).and_then(|it| exported(it.get("exports")?, &format!("./{subpath}")));
        exported.as_deref().into_iter().chain([subpath]).map(|path| resolve(&package, path)).find(|file| file.is_file())
    }

    /// The file of an import that the `remappings.txt` of the importer's own package rewrites, as in Hardhat 3.
    pub(crate) fn resolve_by_package_remappings(&self, importer: &Path, import: &str) -> Option<PathBuf> {
        let mut folders = importer.ancestors().skip(1).take_while(|folder| is_in_node_modules(folder));
        let package = folders.find(|folder| folder.join("package.json").is_file())?;
        let text = document::read(&package.join("remappings.txt")).ok()?;
        let remappings = text.lines().filter_map(|line| line.trim().parse::<Remapping>().ok());
        let applies = |it: &Remapping| {
            import.starts_with(&it.name) && it.context.iter().all(|context| importer.starts_with(package.join(context)))
        };
        let Remapping { name, path, .. } =
            remappings.filter(applies).max_by_key(|remapping| (remapping.context.is_some(), remapping.name.len()))?;
        let target = path + &import[name.len()..];
        match target.strip_prefix("node_modules/") {
            Some(in_package) => self.resolve_in_packages(importer, in_package),
            None => Some(resolve(package, target)).filter(|file| file.is_file()),
        }
    }

    /// The folder of a package. Every importer gets the same path, or solc would see the package's declarations twice.
    fn package(&self, importer: &Path, name: &str) -> Option<PathBuf> {
        let folder = importer.ancestors().skip(1).find_map(|folder| folder.canonicalize().ok())?;
        let real = folder.ancestors().find_map(|folder| folder.join("node_modules").join(name).canonicalize().ok())?;
        let mut direct = self.libraries.iter().map(|library| library.join(name));
        let direct = direct.find(|package| package.canonicalize().is_ok_and(|it| it == real));
        let respelled = |above: &Path| Some(above.join(real.strip_prefix(above.canonicalize().ok()?).ok()?));
        direct.or_else(|| self.root.ancestors().find_map(respelled))
    }
}

/// The major version of a package: the installed one, or else the one that the root's `package.json` asks for.
pub(super) fn major_version(root: &Path, name: &str) -> Option<u64> {
    let installed = root.ancestors().find_map(|folder| manifest(&folder.join("node_modules").join(name)));
    let version = installed.and_then(|installed| installed.get("version").cloned()).or_else(|| {
        let own = manifest(root)?;
        ["devDependencies", "dependencies"].iter().find_map(|table| own.get(table)?.get(name).cloned())
    })?;
    version.as_str()?.trim_start_matches(['^', '~', '=']).split('.').next()?.parse().ok()
}

fn manifest(package: &Path) -> Option<Value> {
    serde_json::from_slice(&read_bytes(&package.join("package.json")).ok()?).ok()
}

/// Resolves a subpath through `exports`: an exact entry, or else the pattern with the longest prefix.
fn exported(exports: &Value, subpath: &str) -> Option<String> {
    if let Some(entry) = exports.get(subpath) {
        return target(entry).map(str::to_owned);
    }
    let matching = exports.as_object()?.iter().filter_map(|(pattern, entry)| {
        let (prefix, suffix) = pattern.split_once('*')?;
        Some(((prefix.len(), suffix.len()), subpath.strip_prefix(prefix)?.strip_suffix(suffix)?, entry))
    });
    let (_, matched, entry) = matching.max_by_key(|(length, ..)| *length)?;
    Some(target(entry)?.replace('*', matched))
}

fn target(entry: &Value) -> Option<&str> {
    match entry {
        Value::Array(fallbacks) => fallbacks.iter().find_map(target),
        Value::Object(conditions) => target(conditions.get("default")?),
        _ => entry.as_str().filter(|path| path.starts_with("./")),
    }
}
