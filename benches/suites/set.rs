//! A [`Set`] is the list of known bugs in one public repository. It says where each bug is, and holds none of the code.

use serde::Deserialize;

/// The folder and the list of each set, in the order of the report.
const LISTS: [(&str, &str); 4] = [
    ("fuzz-vs-fv", include_str!("sets/fuzz-vs-fv.json")),
    ("halmos", include_str!("sets/halmos.json")),
    ("ityfuzz", include_str!("sets/ityfuzz.json")),
    ("fuzzing-comparison", include_str!("sets/fuzzing-comparison.json")),
];

#[derive(Deserialize)]
pub(super) struct Set {
    pub(super) repository: String,
    pub(super) targets: Vec<Target>,
}

/// One bug, and how each tool looks for it.
#[derive(Deserialize)]
pub(super) struct Target {
    pub(super) name: String,
    /// The project, below the set's folder.
    pub(super) folder: String,
    /// What Bellwether fuzzes. All contracts if it is empty.
    #[serde(default)]
    pub(super) contracts: Vec<String>,
    pub(super) signal: Signal,
    pub(super) forge: ForgePlan,
}

/// What in Bellwether's report shows the bug.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Signal {
    /// A Foundry or Halmos test fails whose name matches this regular expression.
    Test(String),
    /// The same for a property of an Echidna or Medusa harness.
    Property(String),
    /// This oracle gives an error or a warning.
    Oracle(String),
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ForgePlan {
    /// The reason why no search by forge could show the bug.
    CannotRun(String),
    #[serde(untagged)]
    Run(ForgeRun),
}

#[derive(Deserialize)]
pub(super) struct ForgeRun {
    /// The source file that defines the contracts of `test`.
    pub(super) file: String,
    #[serde(flatten)]
    pub(super) test: ForgeTest,
}

/// All kinds but the first need an [adapter](crate::adapter).
#[derive(Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(super) enum ForgeTest {
    /// A test of the set, unchanged.
    Own { contract: String, test: String },
    /// Several invariants of the set, of which any may break.
    Invariants { contract: String, invariants: Vec<String> },
    /// A Halmos test that needs no symbolic cheatcodes.
    Symbolic { contract: String, test: String, parameters: Vec<String> },
    /// A property of an Echidna harness. The last sender deploys it.
    Property { contract: String, property: String, senders: Vec<String> },
    /// Contracts without a test, which call `bug()` or `typed_bug(…)` of the file `library`, or destroy themselves.
    Bare {
        deployments: Vec<Deployment>,
        library: String,
        /// Whether the bug needs a call back into a contract.
        #[serde(default)]
        reentrant: bool,
    },
}

#[derive(Deserialize)]
pub(super) struct Deployment {
    pub(super) contract: String,
    /// Its source file, if that is another than the run's.
    pub(super) file: Option<String>,
    #[serde(default)]
    pub(super) arguments: String,
    /// The checksummed address at which other contracts expect it.
    pub(super) address: Option<String>,
}

/// The sets with the targets that `only` names, or with all if it is empty.
pub(super) fn chosen(only: &[String]) -> Result<Vec<(&'static str, Set)>, String> {
    let mut sets = Vec::new();
    for (name, list) in LISTS {
        let set: Set = serde_json::from_str(list).map_err(|error| format!("sets/{name}.json: {error}"))?;
        sets.push((name, set));
    }
    for word in only {
        if !sets.iter().any(|(name, set)| set.targets.iter().any(|target| selects(word, name, target))) {
            return Err(format!("{word} is no set or target; benches/suites/sets has their names"));
        }
    }
    for (name, set) in &mut sets {
        set.targets.retain(|target| only.is_empty() || only.iter().any(|word| selects(word, name, target)));
    }
    sets.retain(|(_, set)| !set.targets.is_empty());
    Ok(sets)
}

fn selects(word: &str, set: &str, target: &Target) -> bool {
    word == set || word.split_once(':') == Some((set, &target.name))
}
