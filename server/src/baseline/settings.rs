//! Reconstructs a project's remappings and compiler settings from its earlier configuration files.

use crate::repository::{self, Repository};
use anyhow::Result;
use bellwether_source::project::{FileIdentity, Project, SolcChoice, read_any_encoding};
use bellwether_world::recording;
use std::{collections::BTreeMap, fs, path::Path};

/// The files that decide how sources are compiled.
pub(super) fn files() -> impl Iterator<Item = &'static str> {
    ["foundry.toml", "remappings.txt", "package.json"].into_iter().chain(Project::HARDHAT_CONFIGS)
}

/// The contents of the configuration files, by file name.
pub(super) type Configuration = BTreeMap<String, String>;

/// The project with the `earlier` configuration applied. A solc path in that configuration is never used.
pub(super) fn with_configuration(project: &Project, earlier: &Configuration) -> Project {
    let (mut project, current) = (project.clone(), current(&project.root));
    let is_same = |name: &str| {
        earlier.get(name).map(|it| it.replace('\r', "")) == current.get(name).map(|it| it.replace('\r', ""))
    };
    if earlier.is_empty() || files().all(is_same) {
        return project;
    }
    // Load both configurations without the project's sources, so that any difference comes from the settings.
    let (Some(then), Some(now)) = (load(earlier, &project.root), load(&current, &project.root)) else { return project };
    project.remappings.retain(|remapping| {
        !now.remappings.contains(remapping)
            && then.remappings.iter().all(|old| (&old.context, &old.name) != (&remapping.context, &remapping.name))
    });
    project.remappings.splice(..0, then.remappings);
    if then.compiler != now.compiler {
        let chosen = project.compiler.solc.take().filter(|_| project.config.solc.is_some());
        project.compiler = then.compiler;
        project.compiler.solc = chosen.or(project.compiler.solc.filter(|it| !matches!(it, SolcChoice::Path(_))));
    }
    project
}

/// Whether a file that decides how the project is compiled or judged differs from a commit: its configuration, or a recording.
pub(crate) fn has_other_settings(project: &Project, repository: Repository<'_>, commit: &str) -> Result<bool> {
    // Its dependencies are compared by their sources, if git has them.
    let names = || files().filter(|name| *name != "package.json").chain(["bellwether.toml"]);
    let is_setting = |file: &str| names().any(|name| name == file) || recording::is_recording(Path::new(file));
    let committed = repository.tree(commit, is_setting)?.files;
    let known = repository.ask(&["ls-files", "--cached", "--others", "--exclude-standard", "-z"])?;
    let differs = |file: &String| {
        let lines = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace('\r', "");
        committed.get(file).map(|bytes| lines(bytes))
            != fs::read(project.root.join(file)).ok().map(|bytes| lines(&bytes))
    };
    Ok(committed
        .keys()
        .cloned()
        .chain(repository::names(&known).filter(|file| is_setting(file)))
        .any(|file| differs(&file)))
}

fn current(root: &Path) -> Configuration {
    files().filter_map(|name| Some((name.to_owned(), read_any_encoding(&root.join(name)).ok()?))).collect()
}

/// The project that a configuration describes, with its remappings as seen from `root`.
fn load(configuration: &Configuration, root: &Path) -> Option<Project> {
    let temporary = tempfile::tempdir().ok()?;
    let scratch = FileIdentity::of(temporary.path());
    // As deep as the root, so that no `..` leaves the scratch folder.
    let folder = FileIdentity::of(root).path().iter().fold(scratch.path().to_owned(), |folder, _| folder.join("_"));
    fs::create_dir_all(&folder).ok()?;
    configuration.iter().try_for_each(|(name, text)| fs::write(folder.join(name), text)).ok()?;
    let mut project = Project::load(&folder).ok()?;
    project.remappings = project.remappings_at(root, scratch.path());
    Some(project)
}

/// A note if the npm dependencies have changed, since the baseline is compiled with the installed ones.
pub(super) fn other_packages(root: &Path, earlier: &Configuration) -> Option<String> {
    let dependencies = |configuration: &Configuration| {
        let package: serde_json::Value = serde_json::from_str(configuration.get("package.json")?).ok()?;
        let lists = ["dependencies", "devDependencies"].into_iter().filter_map(|key| package[key].as_object().cloned());
        Some(BTreeMap::from_iter(lists.flatten()))
    };
    let (then, now) = (dependencies(earlier)?, dependencies(&current(root))?);
    let changed = then.iter().filter(|(name, version)| now.get(*name) != Some(version));
    let changed =
        Vec::from_iter(changed.map(|(name, version)| format!("{name} {}", version.as_str().unwrap_or_default())));
    (!changed.is_empty()).then(|| format!("the installed npm packages stand in for {}", changed.join(", ")))
}
