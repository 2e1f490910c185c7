//! Finds and reads the configuration files of Echidna and Medusa.

use super::{
    echidna, medusa,
    model::{CryticConfig, Tool, Values},
};
use crate::project::{
    chain::ChainConfig,
    document::{self, DocumentNode, Value},
    keys::KeyProblem,
    property_config::PropertyConfigs,
    warning::ProjectWarning,
};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

/// A larger file is not read in order to find out whether it is a configuration.
const MAX_UNNAMED_BYTES: u64 = 32 << 10;

/// The tool that a file configures, if its name mentions one: `echidna.yaml`, `VaultEchidna.yml`, `echidna/config.yaml`, `medusa.json`.
pub(super) fn tool_of(file: &Path) -> Option<Tool> {
    let mentions =
        |path: &Path, tool| path.file_name().is_some_and(|name| name.to_string_lossy().to_lowercase().contains(tool));
    let is_echidna = || file.ancestors().take(2).any(|path| mentions(path, "echidna"));
    // Compilers write the artifact of a harness to `VaultMedusa.sol/VaultMedusa.json`.
    let is_artifact = || file.parent().and_then(Path::extension).is_some_and(|extension| extension == "sol");
    match file.extension()?.to_str()? {
        "yaml" | "yml" if is_echidna() => Some(Tool::Echidna),
        "json" if mentions(file, "medusa") && !is_artifact() => Some(Tool::Medusa),
        _ => None,
    }
}

/// The tool that a file configures, by its name or else by its keys.
pub(in crate::project) fn tool_by_name_or_keys(file: &Path, name: &Path) -> Option<Tool> {
    tool_of(name).or_else(|| {
        let is_yaml = match file.extension()?.to_str()? {
            "yaml" | "yml" => true,
            "json" => false,
            _ => return None,
        };
        fs::metadata(file).ok().filter(|metadata| metadata.len() <= MAX_UNNAMED_BYTES)?;
        let text = document::read(file).ok()?;
        if !is_yaml {
            let is_medusa = DocumentNode::from_json_text(&text).ok()?.at("fuzzing.targetContracts").is_some();
            return is_medusa.then_some(Tool::Medusa);
        }
        let node = DocumentNode::from_yaml(&text).ok()?;
        let known =
            Vec::from_iter(node.entries().iter().filter(|(key, _)| echidna::KEYS.names().any(|name| name == key)));
        // Keys such as `timeout` and `format` occur in any tool's file.
        let is_telling = known.iter().any(|(key, _)| key.contains(char::is_uppercase));
        (is_telling && 2 * known.len() > node.entries().len()).then_some(Tool::Echidna)
    })
}

/// The configuration files in the root, and in the folders between it and the `sources`. Shorter paths come first.
pub(in crate::project) fn find(root: &Path, sources: &[PathBuf]) -> Vec<(PathBuf, Tool)> {
    let folders =
        sources.iter().flat_map(|source| source.ancestors().skip(1).take_while(|ancestor| ancestor.starts_with(root)));
    let folders: BTreeSet<&Path> = folders.chain([root]).collect();
    let files = folders.into_iter().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path());
    let mut found: Vec<_> = files
        .filter_map(|file| tool_by_name_or_keys(&file, file.strip_prefix(root).ok()?).map(|tool| (file, tool)))
        .collect();
    found.sort_by_cached_key(|(file, _)| (file.as_os_str().len(), file.clone()));
    found
}

/// Reads a file, whose path from the root is `name`.
pub(in crate::project) fn read(
    file: &Path,
    name: String,
    tool: Tool,
) -> Result<(CryticConfig, Vec<KeyProblem>), ProjectWarning> {
    let unreadable = |line, why: String| ProjectWarning {
        file: Some(file.to_owned()),
        line,
        message: format!("cannot be read: {why}"),
    };
    let text = document::read(file).map_err(|error| unreadable(None, error.to_string()))?;
    let (config, problems) = parse(&text, tool).map_err(|(line, why)| unreadable(Some(line), why))?;
    let scope = name.rfind('/').map_or("", |end| &name[..=end]).to_owned();
    Ok((CryticConfig { file: name, scope, ..config }, problems))
}

pub(super) fn parse(text: &str, tool: Tool) -> Result<(CryticConfig, Vec<KeyProblem>), (usize, String)> {
    let (mut config, problems) = match tool {
        Tool::Echidna => {
            let node = as_table(DocumentNode::from_yaml(text)?)?;
            (echidna::read(Values(Some(&node))), echidna::KEYS.check(&node))
        }
        Tool::Medusa => {
            let mut node = as_table(DocumentNode::from_json_text(text)?)?;
            let config = medusa::read(Values(Some(&node)));
            medusa::remove_comments(&mut node);
            (config, medusa::KEYS.check(&node))
        }
    };
    // Only gas bounds the time and memory of a transaction.
    config.chain.call_gas = config.chain.call_gas.min(ChainConfig::FORGE.call_gas);
    Ok((config, problems))
}

/// Any other document has no settings, so it must not pass for the defaults.
fn as_table(node: DocumentNode) -> Result<DocumentNode, (usize, String)> {
    match node.value {
        Value::Table(_) | Value::Nothing => Ok(node),
        _ => Err((node.line.unwrap_or(1), format!("the configuration must be a table, not {}", node.describe()))),
    }
}

/// The configurations that apply to the whole project.
pub(in crate::project) fn at_root(configs: &[Arc<CryticConfig>]) -> PropertyConfigs {
    let of = |tool| {
        configs.iter().find(|config| config.tool == tool && config.scope.is_empty()).map(|config| config.calls.clone())
    };
    PropertyConfigs { echidna: of(Tool::Echidna), medusa: of(Tool::Medusa) }
}

impl CryticConfig {
    /// A tool's default configuration.
    pub fn defaults(tool: Tool) -> Self {
        match tool {
            Tool::Echidna => echidna::read(Values(None)),
            Tool::Medusa => medusa::read(Values(None)),
        }
    }
}
