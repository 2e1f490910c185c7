//! A [`WorldConfig`] holds the user's deployment overrides for a contract: the contract to pass for each parameter, and
//! setup calls. Names are resolved later, when the world is built.

use std::{collections::BTreeMap, path::PathBuf};

/// The `[world.NAME]` table of `bellwether.toml`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorldConfig {
    /// `parameters`: maps a parameter name to a contract name or `stand-in`. Dotted keys store the `constructor`,
    /// `instances` and `chain_id` settings.
    pub parameters: BTreeMap<String, Written>,
    /// `calls`: the calls that are made in this order after the deployments.
    pub calls: Vec<Written>,
    /// The file that defines it; `None` for an editor's settings.
    pub file: Option<PathBuf>,
    /// The line on which it starts, counted from 1; `None` in an editor's settings.
    pub line: Option<usize>,
}

/// A configuration string with its line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    /// The text.
    pub text: String,
    /// The line, counted from 1; `None` in an editor's settings.
    pub line: Option<usize>,
}

/// The key prefix of constructor arguments in [`WorldConfig::parameters`].
pub(super) const CONSTRUCTOR: &str = "constructor.";
/// The key prefix of added instances in `parameters`.
pub(super) const INSTANCES: &str = "instances.";
/// The key of the chain id in `parameters`.
pub(super) const CHAIN_ID: &str = "block.chainid";

impl WorldConfig {
    /// The contracts for parameters.
    pub fn contracts(&self) -> impl Iterator<Item = (&String, &Written)> {
        self.parameters.iter().filter(|(name, _)| !name.contains('.'))
    }

    /// The fixed constructor arguments, by the name of their parameter.
    pub fn constructor(&self) -> impl Iterator<Item = (&str, &Written)> {
        self.under(CONSTRUCTOR)
    }

    /// The added instances by name, each written as `Contract` or `Contract(arguments)`.
    pub fn instances(&self) -> impl Iterator<Item = (&str, &Written)> {
        self.under(INSTANCES)
    }

    /// Whether an added instance has this name.
    pub fn adds(&self, name: &str) -> bool {
        self.instances().any(|(added, _)| added == name)
    }

    fn under(&self, prefix: &'static str) -> impl Iterator<Item = (&str, &Written)> {
        self.parameters.iter().filter_map(move |(key, written)| Some((key.strip_prefix(prefix)?, written)))
    }

    pub fn chain_id(&self) -> Option<u64> {
        self.parameters.get(CHAIN_ID)?.text.parse().ok()
    }

    /// The location of a value, for messages: `bellwether.toml:12`, or `bellwether.world` for an editor's settings.
    pub fn place(&self, written: &Written) -> String {
        let name = self.file.as_ref().and_then(|file| file.file_name()).map(|name| name.to_string_lossy());
        match (name, written.line) {
            (Some(name), Some(line)) => format!("{name}:{line}"),
            (Some(name), None) => name.into_owned(),
            (None, _) => "the setting `bellwether.world`".to_owned(),
        }
    }
}
