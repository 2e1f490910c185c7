//! Finds a file of an npm package as Node does: in the nearest `node_modules` above the importer's real location, and through
//! the package's `exports`.

use super::{
    document::{self, read_unicode},
    model::Project,
    paths::{is_in_node_modules, resolve},
    warning::ProjectWarning,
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

/// A warning if the root has a `package.json` that cannot be used.
pub(super) fn check_manifest(root: &Path) -> Option<ProjectWarning> {
    let file = root.join("package.json");
    if !file.is_file() {
        return None;
    }
    let (line, problem) = match read_unicode(&file) {
        Ok(text) => {
            let error = serde_json::from_str::<Value>(&text).err()?;
            (Some(error.line()), format!("is not valid JSON: {error}"))
        }
        Err(error) => (None, format!("cannot be read: {error}")),
    };
    let message = format!("{problem}; the versions that it names are ignored until that is fixed");
    Some(ProjectWarning { file: Some(file), line, message })
}

fn manifest(package: &Path) -> Option<Value> {
    serde_json::from_str(&read_unicode(&package.join("package.json")).ok()?).ok()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::project::tree::Tree;

    #[test]
    fn a_manifest_may_have_a_byte_order_mark() {
        let versions = r#"{"devDependencies": {"hardhat": "^3.0.1", "solc": "0.8.19"}}"#;
        let tree = Tree::new(&format!("//- package.json\n\u{feff}{versions}"));
        let project = tree.load("");
        assert_eq!(major_version(tree.root(), "hardhat"), Some(3));
        assert_eq!(project.compiler_hints(), [semver::Version::new(0, 8, 19)]);
        assert_eq!(project.warnings, []);
    }

    #[test]
    fn a_manifest_in_latin_1_is_reported() {
        let tree = Tree::new("//- A.sol");
        std::fs::write(tree.path("package.json"), b"{\"author\": \"Ren\xe9\"}").unwrap();
        let warning = "package.json: cannot be read: it is not UTF-8 text (save it as UTF-8); the versions that it names \
                       are ignored until that is fixed";
        assert_eq!(tree.show_warnings(&tree.load("")), [warning]);
    }

    #[test]
    fn an_invalid_manifest_in_the_root_is_reported() {
        let tree = Tree::new("//- package.json\n{\n\"a\": 1,\n}");
        let warning = "package.json:3: is not valid JSON: trailing comma at line 3 column 1; the versions that it names are \
                       ignored until that is fixed";
        assert_eq!(tree.show_warnings(&tree.load("")), [warning]);
    }
}
