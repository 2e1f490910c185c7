//! `--target`: resolves target lines and selects the contracts that contain their code.

use super::{arguments::Arguments, changed::changed, prepared::Prepared, wanted::Wanted};
use anyhow::{Result, bail};
use bellwether_evm::code::Programs;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::{Lines, Options, Targets};
use bellwether_source::{
    compile::{Build, Source, SourceId},
    project::{Config, FileIdentity},
};
use bellwether_world::harness::Harness;
use std::{collections::BTreeSet, ops::RangeInclusive, path::Path, sync::Arc};

/// Sets each project's target lines, and deselects the contracts that contain none.
pub(super) fn choose(arguments: &Arguments, mut projects: Vec<Prepared>) -> Result<Vec<Prepared>> {
    let wanted = arguments.wanted()?;
    if wanted.is_empty() {
        return Ok(projects);
    }
    let harnesses: Vec<Vec<Harness>> = projects
        .iter()
        .map(|project| Ok(harnesses(&project.options(arguments, 0, None)?, &project.build, &project.project.config)))
        .collect::<Result<_>>()?;
    let mut affected = vec![BTreeSet::new(); projects.len()];
    for target in wanted {
        match target {
            Wanted::Changed => {
                for ((project, harnesses), affected) in projects.iter_mut().zip(&harnesses).zip(&mut affected) {
                    affected.extend(edits(project, harnesses, arguments.trust)?);
                }
            }
            Wanted::Lines { file, lines } => line(&file, &lines, &mut projects, &harnesses)?,
        }
    }
    for ((project, harnesses), affected) in projects.iter_mut().zip(&harnesses).zip(&affected) {
        let options = Options { targets: project.targets.clone(), ..Options::default() };
        let has_any = |harness: &&Harness| !project.targets.is_empty() && !options.targets_of(harness).is_empty();
        let is_affected = |harness: &&Harness| affected.contains(&harness.build.contract(harness.contract).source);
        let chosen: Vec<String> = harnesses.iter().filter(|it| is_affected(it) || has_any(it)).map(name).collect();
        project.contracts = chosen.len() as u64;
        project.chosen = Some(chosen);
    }
    Ok(projects)
}

/// Adds the lines that differ from HEAD as targets. An edit that left no code, such as a check that is commented out or
/// a changed constant, targets the code around it instead. Returns the files of such edits, and their importers.
fn edits(project: &mut Prepared, harnesses: &[Harness], trusted: bool) -> Result<BTreeSet<SourceId>> {
    let build = &project.build;
    let hunks: Vec<_> = changed(&project.project.root, trusted)?
        .into_iter()
        .filter_map(|(file, lines)| Some((build.source_at(&source_at(build, &file)?.path)?, lines)))
        .collect();
    let files: BTreeSet<SourceId> = hunks.iter().map(|(file, _)| *file).collect();
    let files: Vec<_> = files.into_iter().map(|file| (file, 1..=usize::MAX)).collect();
    let mut code = BTreeSet::new();
    for harness in harnesses {
        code.extend(Targets::of_places(harness, &files).list().iter().map(|it| (it.source, it.line as usize)));
    }
    let mut without_code = BTreeSet::new();
    for (file, mut lines) in hunks {
        let (start, end) = ((file, *lines.start()), (file, *lines.end()));
        if code.range(start..=end).next().is_none() {
            let before = code.range((file, 0)..start).next_back().unwrap_or(&start);
            let after = code.range(end..=(file, usize::MAX)).next().unwrap_or(&end);
            lines = before.1..=after.1;
            without_code.insert(file);
        }
        project.targets.push(Lines { file: build.source(file).path.clone(), lines });
    }
    let dependents = without_code.into_iter().flat_map(|file| (0..).map(SourceId).zip(build.dependents_of(file)));
    Ok(dependents.filter_map(|(id, depends)| depends.then_some(id)).collect())
}

/// The harnesses that would be fuzzed. Link errors and panics are reported later, by the campaign.
fn harnesses(options: &Options, build: &Arc<Build>, config: &Config) -> Vec<Harness> {
    let programs = Arc::new(Programs::of(build));
    let ids = options.contracts_of(build).into_iter();
    let plan = |id| Harness::with_config(build.clone(), programs.clone(), id, config).ok();
    ids.filter_map(|id| Activity::Planning.run(&build.contract(id).name, || plan(id)).ok()?).collect()
}

fn name(harness: &Harness) -> String {
    let (file, name) = harness.build.qualified_name(harness.contract);
    format!("{file}:{name}")
}

/// Adds target lines to each project that contains `file`.
fn line(file: &str, lines: &RangeInclusive<usize>, projects: &mut [Prepared], all: &[Vec<Harness>]) -> Result<()> {
    let shown = if lines.start() == lines.end() {
        format!("--target {file}:{}", lines.start())
    } else {
        format!("--target {file}:{}-{}", lines.start(), lines.end())
    };
    let (mut found, mut has_code) = (None, false);
    let mut nearest: Vec<u32> = Vec::new();
    for (project, harnesses) in projects.iter_mut().zip(all) {
        let relative = project.project.root.join(file);
        let source = [Path::new(file), &relative].into_iter().find_map(|path| source_at(&project.build, path));
        let Some(source) = source else {
            if project
                .build
                .failed
                .iter()
                .any(|failed| FileIdentity::of(Path::new(file)).is(&project.project.root.join(failed)))
            {
                bail!("{shown}: the file, or one that it imports, does not compile; fix that first");
            }
            continue;
        };
        let wanted = Lines { file: source.path.clone(), lines: lines.clone() };
        let options = Options { targets: vec![wanted.clone()], ..Options::default() };
        has_code |= harnesses.iter().any(|harness| !options.targets_of(harness).is_empty());
        let other = harnesses.iter().flat_map(|harness| {
            let id = harness.build.source_at(&source.path);
            let targets = id.map(|id| Targets::of_lines(harness, id, 1..=usize::MAX)).unwrap_or_default();
            targets.list().iter().map(|target| target.line).collect::<Vec<_>>()
        });
        nearest.extend(other);
        found = Some(source.name.clone());
        project.targets.push(wanted);
    }
    let Some(name) = found else {
        bail!(
            "{shown}: no project that is fuzzed has this file; give its path from the current folder or from the project's root"
        );
    };
    if has_code {
        return Ok(());
    }
    let distance = |line: &u32| (*line as usize).abs_diff(*lines.start()).min((*line as usize).abs_diff(*lines.end()));
    match nearest.into_iter().min_by_key(distance) {
        Some(near) => bail!("{shown}: no code is compiled from there; the nearest line of {name} with code is {near}"),
        None => {
            bail!("{shown}: no contract that is fuzzed has code from {name}; name another file, or check --contract")
        }
    }
}

fn source_at<'a>(build: &'a Build, path: &Path) -> Option<&'a Arc<Source>> {
    let identity = FileIdentity::of(path);
    build.sources.iter().find(|source| identity.is(&source.path))
}
