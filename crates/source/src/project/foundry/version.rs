//! Learns a project's forge version from its files. No program is run and the installed forge is not consulted, so every machine
//! gets the same verdicts.

use crate::project::{
    chain::Forge,
    document::{self, DocumentNode},
    foundry_keys::IRRELEVANT_SINCE_1_8,
    foundry_toml::{FILE, FoundryToml},
    root::work_tree,
    warning::ProjectWarning,
};
use semver::Version;
use std::{fs, io::ErrorKind, path::Path};

/// The first release that isolates by default.
const ISOLATING: Version = Version::new(1, 8, 0);
/// The first release whose invariant runs send ether by default.
pub(super) const PAYING: Version = Version::new(1, 8, 0);
/// The maximum number of workflow files to read.
const MAX_WORKFLOWS: usize = 100;

/// Reads the version from the text of a file.
type Reader = fn(&str) -> Option<Version>;

/// The files that pin a version, in their order of precedence.
const PINS: [(&str, Reader); 6] = [
    (".foundry-version", release),
    (".foundryrc", release),
    ("mise.toml", mise),
    (".mise.toml", mise),
    (".tool-versions", tool_versions),
    ("package.json", package),
];

pub(super) fn isolates(version: &Version) -> bool {
    *version >= ISOLATING
}

/// Detects the forge version: the nearest pin between the project root and the repository root, else the pin in the
/// GitHub workflows, else 1.8 if `foundry.toml` uses a key added in 1.8, else the oldest that its forge-std works with.
pub(super) fn detect(root: &Path, toml: &FoundryToml, warnings: &mut Vec<ProjectWarning>) -> Forge {
    let top = work_tree(root).unwrap_or(root);
    let pinned = |folder: &Path| {
        PINS.iter().find_map(|(file, read)| Some((read(&text_of(&folder.join(file), warnings)?)?, (*file).to_owned())))
    };
    let has_new_key = || IRRELEVANT_SINCE_1_8.split_whitespace().any(|key| toml.get(key).is_some());
    let found = (root.ancestors().take_while(|folder| folder.starts_with(top)).find_map(pinned))
        .or_else(|| workflows(top, warnings))
        .or_else(|| has_new_key().then(|| (ISOLATING, FILE.to_owned())))
        .or_else(|| needed_by_forge_std(root));
    found.map_or(Forge::Unknown, |(version, file)| Forge::Known { version, file })
}

/// The text of a file that may pin a version. One in another encoding gets a warning, since the version changes verdicts.
fn text_of(file: &Path, warnings: &mut Vec<ProjectWarning>) -> Option<String> {
    match document::read(file) {
        Err(error) if error.kind() == ErrorKind::InvalidData => {
            let message = format!("cannot be read: {error}; a version of forge that it pins is ignored");
            warnings.push(ProjectWarning { file: Some(file.to_owned()), line: None, message });
            None
        }
        text => text.ok(),
    }
}

/// forge-std 1.17 needs forge 1.8.3.
fn needed_by_forge_std(root: &Path) -> Option<(Version, String)> {
    let is_new = |file: &&str| {
        let manifest = document::read(&root.join(file)).ok().and_then(|text| serde_json::from_str(&text).ok());
        let version = manifest.and_then(|manifest: serde_json::Value| release(manifest["version"].as_str()?));
        version.is_some_and(|version| version >= Version::new(1, 17, 0))
    };
    let file = ["lib/forge-std/package.json", "node_modules/forge-std/package.json"].into_iter().find(is_new)?;
    Some((Version::new(1, 8, 3), file.to_owned()))
}

/// `1.8.0`, `v1.8`, `=1.8.0` or `v1.8.0-rc1`. Channels and ranges, such as `stable` and `^1.7.0`, pin nothing.
fn release(text: &str) -> Option<Version> {
    let numbers = text.trim().trim_start_matches(['v', '=', '~']).split('-').next()?;
    Version::parse(numbers).or_else(|_| Version::parse(&format!("{numbers}.0"))).ok()
}

/// Whether a version manager's name for a tool, such as `github:foundry-rs/foundry`, means Foundry.
fn is_foundry(tool: &str) -> bool {
    matches!(tool.rsplit([':', '/']).next(), Some("foundry" | "forge"))
}

fn mise(text: &str) -> Option<Version> {
    let document = DocumentNode::from_toml(text).ok()?;
    let (_, tool) = document.get("tools")?.entries().iter().find(|(name, _)| is_foundry(name))?;
    let first = tool.items().first().unwrap_or(tool);
    release(first.get("version").unwrap_or(first).text()?)
}

fn tool_versions(text: &str) -> Option<Version> {
    text.split(['\n', '\r']).find_map(|line| {
        let mut words = line.split_whitespace();
        words.next().filter(|tool| is_foundry(tool)).and_then(|_| release(words.next()?))
    })
}

fn package(text: &str) -> Option<Version> {
    let json: serde_json::Value = serde_json::from_str(text).ok()?;
    ["devDependencies", "dependencies"].iter().find_map(|table| release(json[table]["@foundry-rs/forge"].as_str()?))
}

/// The newest release that the workflows install, if all of them pin one and they agree on isolation.
fn workflows(top: &Path, warnings: &mut Vec<ProjectWarning>) -> Option<(Version, String)> {
    let list = |folder| fs::read_dir(top.join(folder)).into_iter().flatten().flatten().map(|entry| entry.path());
    let actions =
        list(".github/actions").flat_map(|action| ["action.yml", "action.yaml"].map(|name| action.join(name)));
    let mut files: Vec<_> = list(".github/workflows").chain(actions).collect();
    files.retain(|file| file.extension().is_some_and(|it| it == "yml" || it == "yaml"));
    files.sort();
    let mut pins = Vec::new();
    for file in files.iter().take(MAX_WORKFLOWS) {
        let text = text_of(file, warnings).filter(|text| text.contains("foundry-toolchain"));
        let Some(workflow) = text.and_then(|text| DocumentNode::from_yaml(&text).ok()) else { continue };
        let jobs = workflow.get("jobs").into_iter().flat_map(DocumentNode::entries).map(|(_, job)| job);
        let steps = jobs.chain(workflow.get("runs")).filter_map(|job| job.get("steps")).flat_map(DocumentNode::items);
        for step in steps {
            if step.get("uses").and_then(DocumentNode::text).is_some_and(|it| it.contains("/foundry-toolchain")) {
                let name = file.file_name()?.to_string_lossy().into_owned();
                pins.push((release(step.at("with.version")?.text()?)?, name));
            }
        }
    }
    let (oldest, newest) = (pins.iter().min()?, pins.iter().max()?);
    (isolates(&oldest.0) == isolates(&newest.0)).then(|| newest.clone())
}

#[cfg(test)]
mod tests {
    use crate::project::tree::Tree;

    fn workflow(name: &str, version: &str) -> String {
        format!(
            "//- .github/workflows/{name}\njobs:\n  test:\n    steps:\n      - uses: foundry-rs/foundry-toolchain@v1\n        \
             with:\n          version: {version}\n"
        )
    }

    #[test]
    fn a_pin_in_latin_1_is_reported() {
        let tree = Tree::new("//- foundry.toml\n//- src/A.sol");
        std::fs::write(tree.path(".tool-versions"), b"# caf\xe9\nfoundry 1.8.0").unwrap();
        let warning = ".tool-versions: cannot be read: it is not UTF-8 text (save it as UTF-8); a version of forge that \
                       it pins is ignored";
        assert_eq!(tree.show_warnings(&tree.load("")), [warning]);
    }

    #[test]
    fn isolation_follows_the_version_that_the_files_pin() {
        let (new, old) = (workflow("a.yml", "v1.8.1"), workflow("b.yml", "v1.7.1"));
        for (toml, files, version, isolates) in [
            ("", "", None, false),
            ("", "//- .foundry-version\n\u{feff}v1.8.0\r\n", Some("1.8.0"), true),
            ("", "//- .foundryrc\nnightly-abc\n", None, false),
            ("", "//- .tool-versions\n# foundry 1.7.0\nnodejs 20.1.0\nfoundry 1.10.2 # pinned\n", Some("1.10.2"), true),
            ("", "//- mise.toml\n[tools]\n'github:foundry-rs/foundry' = { version = '1.8' }\n", Some("1.8.0"), true),
            ("", "//- mise.toml\n[tools\n", None, false),
            ("", "//- package.json\n{\"devDependencies\":{\"@foundry-rs/forge\":\"1.7.1\"}}", Some("1.7.1"), false),
            ("", "//- package.json\n{\"devDependencies\":{\"@foundry-rs/forge\":\"^1.7.1\"}}", None, false),
            ("", &new, Some("1.8.1"), true),
            ("", &format!("{new}{old}"), None, false),
            ("", &format!("{old}{}", workflow("c.yml", "stable")), None, false),
            ("", &format!("{new}//- .foundryrc\nv1.5.0\n"), Some("1.5.0"), false),
            ("[invariant]\nmin_depth = 5", "", Some("1.8.0"), true),
            ("[profile.default.coverage]\nreport = ['lcov']", "", Some("1.8.0"), true),
            ("", "//- lib/forge-std/package.json\n{\"version\":\"1.16.2\"}", None, false),
            ("", "//- lib/forge-std/package.json\n{\"version\":\"1.17.0\"}", Some("1.8.3"), true),
            ("isolate = false", &new, Some("1.8.1"), false),
        ] {
            let tree = Tree::new(&format!("//- src/A.sol\n//- foundry.toml\n[profile.default]\n{toml}\n{files}"));
            let project = tree.load("");
            let chain = &project.tools.chain;
            let found = chain.forge_version.as_ref().map(ToString::to_string);
            assert_eq!((found.as_deref(), chain.isolate), (version, isolates), "{toml}{files}");
            assert_eq!(chain.is_isolation_guessed(), version.is_none(), "{toml}{files}");
            assert_eq!(tree.show_warnings(&project), [""; 0]);
        }
    }

    #[test]
    fn a_pin_at_the_top_of_the_repository_applies_to_its_packages() {
        let tree = Tree::new("//- r/.git/\n//- r/.foundryrc\n1.8.0\n//- r/packages/a/foundry.toml\n//- b/foundry.toml");
        assert!(tree.load("r/packages/a").tools.chain.isolate);
        assert!(!tree.load("b").tools.chain.isolate);
    }
}
