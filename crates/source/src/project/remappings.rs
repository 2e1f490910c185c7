//! [`Remappings`] gathers the rules by which import paths are rewritten: from a project's own `remappings.txt`, its
//! `foundry.toml`, the configuration of its libraries, and the names of their folders, in forge's order of precedence. No
//! import is resolved here.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use foundry_compilers::artifacts::remappings::Remapping;
use semver::Version;

use super::{
    document,
    foundry_toml::{self, FoundryToml},
    paths::{relative_text, resolve, slashed},
    warning::ProjectWarning,
};

/// The maximum depth of transitive dependencies. A heuristic.
const MAX_DEPENDENCY_DEPTH: usize = 8;

/// The first release of forge in which a dependency imports its own copy of a package.
const SCOPES_COPIES: Version = Version::new(1, 8, 0);
/// The first in which a remapping that a dependency declares applies to it alone, if it disagrees with another.
const SCOPES_DECLARATIONS: Version = Version::new(1, 10, 0);

/// A remapping from the configuration of a dependency.
#[derive(Clone)]
struct Configured {
    /// The context of the dependency that declares it. `None` for the package's own name, and outside the root.
    owner: Option<String>,
    remapping: Remapping,
}

/// Remappings of one root, in the order of precedence.
pub(super) struct Remappings {
    root: PathBuf,
    found: Vec<Remapping>,
}

impl Remappings {
    pub(super) fn new(root: &Path) -> Self {
        Self { root: root.to_path_buf(), found: Vec::new() }
    }

    /// Adds `[context:]prefix=target` with the lowest precedence so far.
    ///
    /// # Errors
    /// A message with the problem and its fix.
    pub(super) fn add(&mut self, text: &str) -> Result<(), String> {
        match text.trim().parse::<Remapping>() {
            Ok(remapping) if remapping.name.ends_with(".sol") && !remapping.path.trim().ends_with(".sol") => {
                return Err(format!("a file cannot be remapped to a folder: {:?} (it is ignored)", text.trim()));
            }
            Ok(remapping) => self.found.push(self.anchor(remapping)),
            Err(_) => {
                return Err(format!("not a remapping: {:?}; write `prefix/=folder/` (it is ignored)", text.trim()));
            }
        }
        Ok(())
    }

    /// Adds the lines of the root's `remappings.txt`, if there is one.
    pub(super) fn read_text_file(&mut self, warnings: &mut Vec<ProjectWarning>) {
        let file = self.root.join("remappings.txt");
        if !file.is_file() {
            return;
        }
        let mut warn = |line, message| {
            warnings.push(ProjectWarning { file: Some(file.clone()), line, message });
        };
        match document::read(&file) {
            Ok(text) => {
                let lines = text.lines().flat_map(|line| line.split('\r'));
                for (index, line) in lines.enumerate().filter(|(_, line)| !line.trim().is_empty()) {
                    if let Err(message) = self.add(line) {
                        warn(Some(index + 1), message);
                    }
                }
            }
            Err(error) => warn(None, format!("cannot be read: {error}; it is ignored until that is fixed")),
        }
    }

    /// Adds the remappings that libraries configure and that their folders suggest, unless an existing one covers them. `own`
    /// are the project's own folders, whose names no library can take. `forge` is the release whose rules apply, if it is known.
    pub(super) fn detect(&mut self, libraries: &[PathBuf], own: &[PathBuf], forge: Option<&Version>) {
        let own: Vec<String> = own
            .iter()
            .filter_map(|folder| Some(format!("{}/", slashed(folder.strip_prefix(&self.root).ok()?))))
            .collect();
        let mut seen = BTreeSet::new();
        let mut configured = Vec::new();
        let mut suggested = Vec::new();
        for library in libraries {
            configured.extend(self.nested(library, MAX_DEPENDENCY_DEPTH, &mut seen));
            suggested.extend(self.suggested_by(library));
        }
        let mut of_copies = Vec::new();
        if forge.is_some_and(|forge| *forge >= SCOPES_COPIES) {
            for library in libraries {
                self.find_copies(library, MAX_DEPENDENCY_DEPTH, &mut of_copies);
            }
        }

        let mut scoped = Vec::new();
        if forge.is_some_and(|forge| *forge >= SCOPES_DECLARATIONS) {
            // A dependency may name a checkout of its own that is missing, and rely on the project's.
            configured.retain(|Configured { remapping, .. }| {
                Path::new(&remapping.path).exists() || suggested.iter().all(|it| !remapping.name.starts_with(&it.name))
            });
            let all = configured.clone();
            let is_contested = |Configured { owner, remapping }: &mut Configured| {
                let of_others = all.iter().filter(|other| other.owner != *owner).map(|other| &other.remapping);
                let mut others = of_others.chain(&suggested).chain(&of_copies);
                owner.is_some()
                    && remapping.context.is_none()
                    && (own.iter().any(|name| overlap(name, &remapping.name))
                        || self.root.join(&remapping.name).exists()
                        || others.any(|other| disagree(remapping, other)))
            };
            let contested = configured.extract_if(.., is_contested);
            scoped.extend(contested.map(|it| Remapping { context: it.owner, ..it.remapping }));
        }
        let is_ambiguous = |copy: &&Remapping| {
            suggested.iter().chain(&of_copies).any(|other| other.name == copy.name && other.path != copy.path)
        };
        scoped.extend(of_copies.iter().filter(is_ambiguous).cloned());
        self.add_scoped(scoped);
        self.add_nearest(configured.into_iter().map(|it| it.remapping).chain(suggested), &own);
    }

    /// Adds remappings that apply within one dependency. The project's own still win there.
    fn add_scoped(&mut self, scoped: Vec<Remapping>) {
        let of_project = self.found.clone();
        for remapping in scoped {
            let context = remapping.context.as_deref().unwrap_or_default();
            let applies = |own: &&Remapping| own.context.as_ref().is_none_or(|own| context.starts_with(own));
            let applicable = Vec::from_iter(of_project.iter().filter(applies));
            if applicable.iter().any(|own| remapping.name.starts_with(&own.name)) {
                continue;
            }
            // solc prefers a longer context to a longer prefix.
            for narrower in applicable.into_iter().filter(|own| own.name.starts_with(&remapping.name)) {
                self.found.push(Remapping { context: remapping.context.clone(), ..narrower.clone() });
            }
            self.found.push(remapping);
        }
    }

    /// If two candidates have the same name, the one nearer to the root wins, as in forge.
    fn add_nearest(&mut self, candidates: impl Iterator<Item = Remapping>, own_names: &[String]) {
        let depth = |remapping: &Remapping| Path::new(&remapping.path).components().count();
        let mut nearest: BTreeMap<(Option<String>, String), Remapping> = BTreeMap::new();
        for candidate in candidates {
            let key = (candidate.context.clone(), candidate.name.clone());
            if nearest.get(&key).is_none_or(|present| depth(present) > depth(&candidate)) {
                nearest.insert(key, candidate);
            }
        }
        for candidate in nearest.into_values() {
            let is_taken =
                candidate.context.is_none() && own_names.iter().any(|name| candidate.name.eq_ignore_ascii_case(name));
            if !is_taken && !self.is_covered(&candidate) {
                self.found.push(candidate);
            }
        }
    }

    /// The remappings that the names of the packages in a folder suggest.
    fn suggested_by(&self, library: &Path) -> Vec<Remapping> {
        if !library.is_dir() {
            return Vec::new();
        }
        let detected = Remapping::find_many(library).into_iter();
        let of_packages = detected.filter(|it| !["lib/", "src/", "contracts/"].contains(&it.name.as_str()));
        of_packages.map(|it| self.anchor(it)).collect()
    }

    /// Adds a remapping for each package that a package in this folder has a copy of, with its owner as the context.
    fn find_copies(&self, library: &Path, depth: usize, found: &mut Vec<Remapping>) {
        for package in packages(library) {
            for inner in ["lib", "node_modules"].map(|name| package.join(name)) {
                for remapping in self.suggested_by(&inner) {
                    let is_direct = Path::new(&remapping.path).starts_with(inner.join(&remapping.name));
                    if is_direct && let Some(context) = self.context_of(&package) {
                        found.push(Remapping { context: Some(context), ..remapping });
                    }
                }
                if depth > 0 && !package.is_symlink() {
                    self.find_copies(&inner, depth - 1, found);
                }
            }
        }
    }

    /// The context of a package's files; `None` if it is outside the root.
    fn context_of(&self, package: &Path) -> Option<String> {
        Some(with_slash(&slashed(package.strip_prefix(&self.root).ok()?)))
    }

    /// The remappings, each context and prefix once. Longer contexts and prefixes come first, so that the first match in this
    /// order is the one that solc would choose.
    pub(super) fn finish(self) -> Vec<Remapping> {
        let mut seen = BTreeSet::new();
        let mut kept = self.found;
        kept.retain(|remapping| seen.insert((remapping.context.clone(), remapping.name.clone())));
        let length = |context: &Option<String>| context.as_ref().map_or(0, String::len);
        kept.sort_by_key(|remapping| std::cmp::Reverse((length(&remapping.context), remapping.name.len())));
        kept
    }

    /// A remapping of the root `from`, moved to this root. Paths outside of `scratch` stay.
    pub(super) fn moved(&self, remapping: &Remapping, from: &Path, scratch: &Path) -> Remapping {
        let (from, scratch) = (from.to_string_lossy(), scratch.to_string_lossy());
        let written = |path: &String| relative_text(path, &from, &scratch).unwrap_or_else(|| path.clone());
        let Remapping { context, name, path } = remapping;
        self.anchor(Remapping { context: context.as_ref().map(written), name: name.clone(), path: written(path) })
    }

    /// Whether an existing remapping has the candidate's name or a prefix of it.
    fn is_covered(&self, candidate: &Remapping) -> bool {
        self.found.iter().any(|present| {
            present.context == candidate.context
                && if candidate.name.ends_with(".sol") {
                    present.name == candidate.name
                } else {
                    candidate.name.starts_with(&with_slash(&present.name))
                }
        })
    }

    /// The remappings that the libraries in a folder configure, and those of their own libraries.
    fn nested(&self, library: &Path, depth: usize, seen: &mut BTreeSet<PathBuf>) -> Vec<Configured> {
        let mut found = Vec::new();
        for package in packages(library).iter().filter(|package| package.join(foundry_toml::FILE).is_file()) {
            let is_new = fs::canonicalize(package).is_ok_and(|real| seen.insert(real));
            // Skip a dependency's invalid configuration silently: it is not the user's.
            let (true, Ok(mut toml)) = (is_new, FoundryToml::read(package, &BTreeMap::new(), None)) else {
                continue;
            };
            let mut own = Self::new(package);
            own.read_text_file(&mut Vec::new());
            let _ = toml.remappings(|text| own.add(text));
            let owner = self.context_of(package);
            found.extend(own.finish().into_iter().filter_map(|mut remapping| {
                if let Some(inner) = remapping.context {
                    remapping.context = Some(format!("{}{inner}", owner.as_ref()?));
                }
                Some(Configured { owner: owner.clone(), remapping })
            }));
            if let (Ok(source), Some(name)) = (toml.source(), package.file_name()) {
                let name = format!("{}/", name.to_string_lossy());
                let remapping = Remapping { context: None, name, path: with_slash(&slashed(&source)) };
                found.push(Configured { owner: None, remapping });
            }
            if depth > 0 {
                for inner in toml.libraries().unwrap_or_default() {
                    found.extend(self.nested(&inner, depth - 1, seen));
                }
            }
        }
        found
    }

    /// Normalizes a remapping: an absolute target, a root-relative context, and trailing slashes on folders.
    fn anchor(&self, remapping: Remapping) -> Remapping {
        let target = resolve(&self.root, remapping.path.trim());
        let folder = |path: &str| {
            if path.ends_with(".sol") { path.to_owned() } else { with_slash(path) }
        };
        let context = remapping.context.map(|context| {
            let inside = resolve(&self.root, context.trim());
            let ends_in_slash = context.ends_with('/');
            let relative = inside.strip_prefix(&self.root).map_or_else(|_| slashed(&inside), slashed);
            if ends_in_slash { with_slash(&relative) } else { relative }
        });
        Remapping {
            context: context.filter(|context| !context.is_empty() && context != "/"),
            name: folder(remapping.name.trim()),
            path: folder(&slashed(&target)),
        }
    }
}

/// The entries of a folder of libraries, in order.
fn packages(library: &Path) -> Vec<PathBuf> {
    let mut packages = Vec::from_iter(fs::read_dir(library).into_iter().flatten().flatten().map(|entry| entry.path()));
    packages.sort();
    packages
}

/// Whether some import starts with both prefixes.
fn overlap(one: &str, other: &str) -> bool {
    one.starts_with(other) || other.starts_with(one)
}

/// Whether two remappings send some import to different files.
fn disagree(one: &Remapping, other: &Remapping) -> bool {
    let (broad, narrow) = if one.name.len() <= other.name.len() { (one, other) } else { (other, one) };
    narrow
        .name
        .strip_prefix(&broad.name)
        .is_some_and(|rest| Path::new(&broad.path).join(rest) != Path::new(&narrow.path))
}

fn with_slash(text: &str) -> String {
    if text.ends_with('/') { text.to_owned() } else { format!("{text}/") }
}

#[cfg(test)]
mod tests;
