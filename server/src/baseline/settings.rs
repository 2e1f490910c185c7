//! Reconstructs a project's remappings and compiler settings from its earlier configuration files.

use bellwether_source::project::{FileIdentity, Project, SolcChoice, read_unicode};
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

fn current(root: &Path) -> Configuration {
    files().filter_map(|name| Some((name.to_owned(), read_unicode(&root.join(name)).ok()?))).collect()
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
