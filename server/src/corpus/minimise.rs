//! `bellwether corpus minimise`: replays a corpus, shortest sequence first, and removes those that add no coverage.

use super::{left_out, projects::CorpusProject, store::open_store};
use crate::{
    exchange::{Address, copy, remove},
    output,
};
use anyhow::{Context, Result, bail};
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{Event, Options};
use bellwether_report::counted;
use bellwether_search::corpus::store::{FORM, Kind};
use bellwether_source::compile::Build;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// A folder as for `bellwether fuzz --corpus`, or a location as for `--join`
    #[arg(value_name = "URL")]
    corpus: Address,
    /// The project, or a folder of projects [default: the current folder]
    #[arg(value_name = "PATH", default_value = ".", hide_default_value = true)]
    project: PathBuf,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    trust: bool,
}

/// Runs the command.
pub(super) fn run(Arguments { corpus, project, trust }: &Arguments) -> Result<()> {
    if let Address::Folder(folder) = corpus {
        if !folder.is_dir() {
            bail!("{corpus}: no such folder; give one that `bellwether fuzz --corpus` or `--join` wrote");
        }
        return minimise_all(folder, project, *trust, &folder.display().to_string()).map(drop);
    }
    let fetched = tempfile::tempdir().context("a temporary folder for a copy cannot be made")?;
    left_out::warn(corpus, &copy(corpus, &Address::Folder(fetched.path().to_owned()))?);
    let gone = minimise_all(fetched.path(), project, *trust, &corpus.to_string())?;
    remove(corpus, &gone)
}

/// Minimises the corpus of each project under `project`. `called` is the corpus's name in messages. Returns the removed
/// files, relative to their project's corpus folder.
fn minimise_all(corpus: &Path, project: &PathBuf, trusted: bool, called: &str) -> Result<Vec<PathBuf>> {
    let (mut gone, mut nothing) = (Vec::new(), true);
    for project in CorpusProject::all(project, trusted)? {
        let folder = project.kept_in(corpus);
        let before = entries(&folder);
        if before.is_empty() {
            continue;
        }
        nothing = false;
        let removed = minimise(&folder, &before, &project, trusted)?;
        let kept = before.len() - removed.len();
        let below = folder.strip_prefix(corpus).unwrap_or(&folder);
        let called =
            if below.as_os_str().is_empty() { called.to_owned() } else { format!("{called}/{}", below.display()) };
        output::line(&format!("{called}: {kept} of {} kept", counted(before.len() as u64, "sequence")));
        gone.extend(removed);
    }
    if nothing {
        output::line(&format!("{called}: holds no sequence of {}: nothing to remove", project.display()));
    }
    Ok(gone)
}

/// Removes a project's redundant sequences and returns their files. The folder may be shared, so the replay runs on a
/// copy and writes nothing into it.
fn minimise(folder: &Path, before: &[PathBuf], project: &CorpusProject, trusted: bool) -> Result<Vec<PathBuf>> {
    let build = project.compile(trusted);
    let copy = tempfile::tempdir().context("a temporary folder for a copy cannot be made")?;
    for entry in before {
        let (from, to) = (folder.join(entry), copy.path().join(entry));
        let copied = std::fs::create_dir_all(to.parent().unwrap_or(&to)).and_then(|()| std::fs::copy(&from, to));
        copied.with_context(|| format!("{}: cannot be copied", from.display()))?;
    }
    replay(copy.path(), project, &build)?;
    let gone: Vec<PathBuf> = before.iter().filter(|entry| !copy.path().join(entry).exists()).cloned().collect();
    for entry in &gone {
        let file = folder.join(entry);
        std::fs::remove_file(&file).with_context(|| format!("{}: cannot be removed", file.display()))?;
    }
    Ok(gone)
}

/// Replays a project's corpus folder, which prunes the entries that add no coverage.
fn replay(corpus: &Path, project: &CorpusProject, build: &Arc<Build>) -> Result<()> {
    let store = open_store(corpus, &project.name)?;
    let options =
        Options { archive: Some(Arc::new(store)), until_quiet: true, replays_only: true, ..Options::default() };
    let (campaign, events) = Campaign::start_with_events(options)?;
    campaign.rebase(build, &project.project.config, 1);
    while !matches!(events.recv(), Ok(Event::Quiet { .. }) | Err(_)) {}
    for panicked in campaign.panicked() {
        left_out::warn_of_panic(panicked.name(), &panicked.error);
    }
    campaign.stop();
    Ok(())
}

/// The entry files of a project's corpus, relative to its folder.
fn entries(corpus: &Path) -> Vec<PathBuf> {
    let inside = |folder: PathBuf| std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let contracts = inside(corpus.join(FORM));
    let files = contracts.flat_map(|contract| inside(contract.join(Kind::Entry.folder())));
    let files = files.filter(|file| file.extension().is_some_and(|extension| extension == "json"));
    files.filter_map(|file| file.strip_prefix(corpus).ok().map(Path::to_owned)).collect()
}
