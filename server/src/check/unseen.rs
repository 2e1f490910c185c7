//! Lists the edits that a check has not seen at work.

use super::{edits::Edits, subject::Subject};
use crate::output;
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{BlockState, Callers};
use bellwether_report::{FileCoverage, check::CheckOutput};
use bellwether_source::{
    compile::Build,
    project::{FileIdentity, FileRole},
};
use std::{path::Path, sync::Arc};

pub(super) fn report(subject: &Subject, build: &Arc<Build>, campaign: Option<&Campaign>, result: &mut CheckOutput) {
    let Subject { name, project, .. } = subject;
    let Some(edits) = &subject.edits else { return };
    let mut add = |file: &Path, reason: &str| result.add_unchecked_edit(name, &project.relative(file), reason);

    let base = &edits.base;
    for folder in &base.differences.unknown {
        if edits.sources.iter().any(|file| FileIdentity::of(file).under(folder).is_some()) {
            let remedy =
                if folder.join(".git").exists() { "run `git fetch` there" } else { "compare the versions yourself" };
            let reason = "which is not at hand, so its storage layouts and behaviour are not compared";
            add(folder, &format!("{} has another version, {reason}; {remedy}", base.name));
        }
    }
    if let Some(before) = base.project().filter(|before| before.warnings.len() < project.warnings.len()) {
        for warning in
            project.warnings.iter().filter(|new| before.warnings.iter().all(|old| old.message != new.message))
        {
            if let Some(file) = warning.file.as_deref().filter(|file| base.differs(file)) {
                add(file, &warning.message);
            }
        }
    }
    for file in edits.sources.iter().filter(|file| !edits.changed_lines(file, build).is_empty()) {
        let place = project.relative(file);
        match (project.role(file), build.source_at(file)) {
            (FileRole::Script, None) => {
                result.add_unchecked_edit(name, &place, "nothing runs this script; call it from a test");
            }
            (FileRole::Contract, Some(_)) if edits.is_new(file) => {
                result.add_new_file(name, &place);
            }
            (_, None) if project.excluded(file) => {
                output::note(&format!("note: {place} is in `exclude`, so it is only compiled"));
            }
            _ => {}
        }
    }
    if let Some(campaign) = campaign {
        report_unreached(subject, edits, build, campaign, result);
    }
}

/// The changed lines of production code that neither a test, the fuzzer nor the diff has run.
fn report_unreached(
    subject: &Subject,
    edits: &Edits,
    build: &Arc<Build>,
    campaign: &Campaign,
    result: &mut CheckOutput,
) {
    let Subject { name, project, .. } = subject;
    let compared = campaign.diff_report().edits;
    let products = project.config.products();
    for coverage in FileCoverage::of_project(name, project, build, &[], Some(campaign), Callers::All) {
        let file = project.root.join(&coverage.file);
        if !edits.sources.contains(&file) || products.support(&coverage.file, "").is_some() {
            continue;
        }
        let is_compared =
            |line: u32| compared.iter().any(|edit| edit.edit.source.path == file && edit.has_reached(line));
        for hunk in edits.changed_lines(&file, build) {
            let open = coverage.lines.iter().filter(|(_, state)| **state == BlockState::Open).map(|(line, _)| *line);
            let open = Vec::from_iter(open.filter(|line| hunk.contains(&(*line as usize)) && !is_compared(*line)));
            let lines = match open[..] {
                [] => continue,
                [line] => format!("line {line} was"),
                _ => format!("lines {} were", Vec::from_iter(open.iter().map(u32::to_string)).join(", ")),
            };
            let reason = format!("edited {lines} not reached; add a test that gets there, or allow more `--seconds`");
            result.add_unchecked_edit(name, &format!("{}:{}", coverage.file, open[0]), &reason);
        }
    }
}
