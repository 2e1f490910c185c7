//! A project whose root holds a `foundry.toml`: its folders, its compiler and its remappings, as forge would have them.

mod compilation;
mod deny;
mod testing;
mod version;

use std::path::{Path, PathBuf};

use super::{
    config::Config,
    document::DocumentNode,
    environment::Environment,
    error::ProjectError,
    foundry_toml::FoundryToml,
    model::{Layout, Project},
    remappings::Remappings,
    test_filter::Pattern,
    warning::ProjectWarning,
};

/// The project whose root holds a `foundry.toml`.
///
/// # Errors
/// When the file is not readable, not TOML, or gives a key that matters here a value of the wrong kind.
pub(super) fn load(root: &Path, environment: &Environment) -> Result<Project, ProjectError> {
    let variables = environment.literal();
    let mut toml = FoundryToml::read(root, &variables, environment.home())?;
    let compiler = toml.compiler()?;
    let test = toml.folder("test", "test")?;
    let config = Config { seed: toml.seed(), ..Config::default() };
    let mut project = Project {
        layout: Layout::Foundry,
        sources: vec![toml.source()?],
        tests: test.clone(),
        test_folders: vec![test],
        scripts: Some(toml.folder("script", "script")?),
        libraries: toml.libraries()?,
        include_paths: toml.folders("include_paths")?.unwrap_or_default(),
        compiler,
        profiles: compilation::profiles(&mut toml),
        skip: toml.items("skip").iter().filter_map(|glob| Pattern::glob(glob.text()?)).collect(),
        offline: toml.get("offline").and_then(DocumentNode::boolean).unwrap_or(false),
        denied_warnings: deny::read(&toml, root),
        config,
        ..Project::empty(root)
    };
    for (key, default) in [("out", "out"), ("cache_path", "cache")] {
        project.outputs.push(toml.folder(key, default)?);
    }

    let forge = version::detect(root, &toml, &mut project.warnings);
    let mut remappings = Remappings::new(root);
    if let Some((name, lines)) =
        ["DAPP_REMAPPINGS", "FOUNDRY_REMAPPINGS"].into_iter().find_map(|it| variables.get_key_value(it))
    {
        for reason in lines.lines().filter(|line| !line.trim().is_empty()).filter_map(|line| remappings.add(line).err())
        {
            project.warnings.push(ProjectWarning { file: None, line: None, message: format!("{name}: {reason}") });
        }
    }
    remappings.read_text_file(&mut project.warnings);
    toml.remappings(|text| remappings.add(text))?;
    if toml.boolean("auto_detect_remappings")?.unwrap_or(true) {
        let own = project.sources.iter().chain(&project.test_folders).chain(&project.scripts);
        let own: Vec<PathBuf> = own.cloned().collect();
        remappings.detect(&project.libraries, &own, forge.version());
    }
    project.remappings = remappings.finish();
    testing::configure(&mut project, &toml, forge);
    toml.add_warnings_to(&mut project);
    Ok(project)
}

#[cfg(test)]
mod tests;
