//! [`Artifacts`] are the compiled contracts that a test can ask for by name, with `getCode` and `deployCode`.

use alloy_primitives::{Address, Bytes};
use bellwether_source::compile::{Build, Bytecode, Contract, ContractId};
use std::{collections::BTreeMap, path::Path, sync::Arc};

/// Compiled contracts by name.
pub trait Artifacts: Send + Sync {
    /// The creation code of a contract named as `File.sol:Name`, `Name`, `File.sol`, or by its artifact path.
    ///
    /// # Errors
    ///
    /// If no single contract matches, or it links to a library that is not deployed.
    fn creation(&self, name: &str) -> Result<Bytes, String>;

    /// The deployed code of that contract, with zeros for immutables.
    ///
    /// # Errors
    ///
    /// As for [`creation`](Self::creation).
    fn runtime(&self, name: &str) -> Result<Bytes, String>;

    /// The build, for cheatcodes that need struct definitions, storage layouts or file names.
    fn build(&self) -> Option<&Build> {
        None
    }
}

/// The contracts of a build, linked to libraries that are deployed.
#[derive(Debug, Clone)]
pub struct BuildArtifacts {
    /// The build.
    pub build: Arc<Build>,
    /// The addresses of libraries, by file and name.
    pub libraries: BTreeMap<(String, String), Address>,
}

/// A parsed artifact identifier.
#[derive(Debug, PartialEq, Eq)]
struct ArtifactId<'a> {
    /// A suffix of the source path.
    file: Option<&'a str>,
    name: Option<&'a str>,
    /// A prefix of the compiler version, or the name of a compiler profile.
    version: Option<&'a str>,
}

impl<'a> ArtifactId<'a> {
    /// Reads `src/File.sol:Name:0.8.23`, of which each part may be missing, or `out/File.sol/Name.0.8.23.json`.
    fn read(text: &'a str) -> Self {
        if let Some(path) = text.strip_suffix(".json") {
            let mut parts = path.rsplit('/');
            let (name, file) = (parts.next().unwrap_or_default(), parts.next());
            let (name, version) = name.split_once('.').map_or((name, None), |(name, version)| (name, Some(version)));
            return Self { file, name: Some(name), version };
        }
        let mut wanted = Self { file: None, name: None, version: None };
        for part in text.split(':') {
            if [".sol", ".vy", ".yul"].iter().any(|end| part.ends_with(end)) || part.contains('/') {
                wanted.file = Some(part);
            } else if wanted.name.is_some() || part.starts_with(|first: char| first.is_ascii_digit()) {
                wanted.version = Some(part);
            } else {
                wanted.name = Some(part);
            }
        }
        wanted
    }

    fn names(&self, file: &str, contract: &str) -> bool {
        let is_end = |end: &str| file.strip_suffix(end).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'));
        self.name.map_or(self.file.is_some(), |name| name == contract)
            && self.file.is_none_or(|file| is_end(file.trim_start_matches("./")))
    }

    fn has_version_of(&self, contract: &Contract) -> bool {
        self.version.is_none_or(|version| contract.solc.to_string().starts_with(version))
    }
}

/// Why a name gives no artifact.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::evm) enum ArtifactError {
    /// The name is unknown or ambiguous, under forge too.
    Invalid(String),
    /// forge may have the artifact.
    Unavailable(String),
}

impl From<ArtifactError> for String {
    fn from(error: ArtifactError) -> Self {
        let (ArtifactError::Invalid(message) | ArtifactError::Unavailable(message)) = error;
        message
    }
}

/// Finds a contract named as `File.sol:Name`, `Name`, `File.sol`, or by its artifact path. A contract that has no code
/// in the build is compiled now, and its source ids are not the build's.
pub(in crate::evm) fn find_artifact<'a>(build: &'a Build, name: &str) -> Result<&'a Arc<Contract>, ArtifactError> {
    let wanted = ArtifactId::read(name);
    let unavailable = |why: &str| ArtifactError::Unavailable(format!("the artifact `{name}` is unavailable: {why}"));
    if wanted.file.is_some_and(|file| file.ends_with(".vy") || file.ends_with(".yul")) {
        return Err(unavailable("only Solidity is compiled; name its JSON file in forge's output folder"));
    }
    let all = build.contracts.iter().map(|contract| (build.source(contract.source).name.as_str(), contract));
    let mut found =
        Vec::from_iter(all.filter(|(file, it)| wanted.names(file, &it.name) && !it.creation.code.is_empty()));
    if found.is_empty() {
        found =
            build.compile_on_demand(&|file, contract| wanted.names(file, contract)).map_err(|why| unavailable(&why))?;
    }
    // forge compiles a file once for each compiler and profile of its importers.
    let exists = !found.is_empty();
    found.retain(|(_, it)| wanted.has_version_of(it));
    let is_profile = wanted.version.is_some_and(|version| version.contains(char::is_alphabetic));
    if exists
        && found.is_empty()
        && (is_profile || build.contracts.iter().any(|contract| wanted.has_version_of(contract)))
    {
        return Err(unavailable("each file is compiled with one compiler and profile; name neither"));
    }
    let is_main =
        |(file, it): &(&str, &Arc<Contract>)| Path::new(file).file_stem().is_some_and(|stem| stem == it.name.as_str());
    if wanted.name.is_none() && found.iter().any(is_main) {
        found.retain(is_main);
    }
    match found[..] {
        [] => Err(ArtifactError::Invalid("no matching artifact found".to_owned())),
        [(_, first), ..] if found[1..].iter().all(|(_, other)| other.creation.code == first.creation.code) => Ok(first),
        _ => {
            let files = Vec::from_iter(found.iter().map(|(file, _)| *file)).join(", ");
            Err(ArtifactError::Invalid(format!("multiple matching artifacts found for \"{name}\": in {files}")))
        }
    }
}

impl BuildArtifacts {
    /// Whether each artifact that `earlier_user` asked an `earlier` build for is unchanged. They then count as used by `user`.
    pub fn agree_with(&self, user: ContractId, earlier: &Build, earlier_user: ContractId) -> bool {
        earlier.artifacts_used_by(earlier_user).iter().all(|name| {
            self.build.record_artifact_use(user, name);
            let code = |build: &Build| find_artifact(build, name).map(|it| it.creation.code.clone());
            code(&self.build) == code(earlier)
        })
    }

    fn linked(&self, contract: &Contract, code: &Bytecode) -> Result<Bytes, String> {
        let missing = code.links.iter().find(|link| {
            let key = (link.file.clone(), link.library.clone());
            !self.libraries.contains_key(&key)
        });
        match missing {
            Some(link) => Err(format!(
                "{} is linked to the library {} of {}, which is not deployed",
                contract.name, link.library, link.file
            )),
            None => Ok(code.linked(&self.libraries)),
        }
    }
}

impl Artifacts for BuildArtifacts {
    fn build(&self) -> Option<&Build> {
        Some(&self.build)
    }

    fn creation(&self, name: &str) -> Result<Bytes, String> {
        let contract = find_artifact(&self.build, name)?;
        self.linked(contract, &contract.creation)
    }

    fn runtime(&self, name: &str) -> Result<Bytes, String> {
        let contract = find_artifact(&self.build, name)?;
        self.linked(contract, &contract.runtime)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_identifier_formats_are_parsed() {
        let wanted = |file, name, version| ArtifactId { file, name, version };
        for (text, expected) in [
            ("A.sol:B", wanted(Some("A.sol"), Some("B"), None)),
            ("B", wanted(None, Some("B"), None)),
            ("A.sol", wanted(Some("A.sol"), None, None)),
            ("src/A.sol:B:0.8.23", wanted(Some("src/A.sol"), Some("B"), Some("0.8.23"))),
            ("A.sol:0.8.23", wanted(Some("A.sol"), None, Some("0.8.23"))),
            ("B:0.8.23", wanted(None, Some("B"), Some("0.8.23"))),
            ("out/A.sol/B.json", wanted(Some("A.sol"), Some("B"), None)),
            ("out/A.sol/B.0.8.23.json", wanted(Some("A.sol"), Some("B"), Some("0.8.23"))),
            ("", wanted(None, Some(""), None)),
        ] {
            assert_eq!(ArtifactId::read(text), expected, "{text}");
        }
    }
}
