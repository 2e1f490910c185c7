//! Lists the findings that a replay has neither confirmed nor cleared.

use super::orphans::Orphans;
use bellwether_finding::{NOT_REPLAYED, escape_terminal};
use bellwether_fuzzer::{Session, Survey};
use bellwether_oracle::{oracle::Violation, proof::Skip};
use bellwether_search::corpus::store::NewerFinding;
use bellwether_source::{compile::Build, project::Level};
use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

/// A finding whose replay was inconclusive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unreplayed {
    /// The file, absolute.
    pub path: PathBuf,
    /// The source's name, relative to the root.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// The oracle that reported it, if that is known.
    pub oracle: Option<&'static str>,
    /// The level that it had.
    pub level: Level,
    /// The finding's message with the reason, and the remedy.
    pub skip: Skip,
}

impl Unreplayed {
    /// Marks the function that holds its line as inconclusive.
    pub(super) fn mark(&self, survey: &mut Survey) {
        let skip =
            Skip::new(NOT_REPLAYED, format!("the finding on line {} was not replayed", self.line), self.skip.remedy);
        mark_inconclusive(survey, &self.file, self.line, &skip);
    }

    pub(super) fn all(sessions: &[Arc<Session>], orphans: &Orphans) -> Vec<Self> {
        let Some((build, config)) = &orphans.context else { return Vec::new() };
        let undecided = sessions.iter().flat_map(|session| session.findings.undecided()).chain(orphans.undecided());
        let kept = undecided.filter_map(|(earlier, skip)| {
            let saved = &earlier.saved;
            let (file, oracle) = (saved.file_in(build)?.to_owned(), saved.oracle);
            let message = if saved.message.is_empty() { oracle } else { &saved.message };
            let reason = format!("{message}; kept, but not replayed: {}", skip.reason);
            let skip = Skip { reason: escape_terminal(&reason), ..skip };
            let is_pending = earlier.finding.as_ref().is_some_and(|finding| finding.pending().is_some());
            let level = saved.level_under(config).filter(|_| !is_pending)?;
            Some(Unreplayed {
                path: build.root.join(&file),
                file,
                line: earlier.line_in(build),
                oracle: Some(oracle),
                level,
                skip,
            })
        });
        let unconfirmed = sessions
            .iter()
            .flat_map(|session| session.findings.unreproduced().into_iter().map(|one| note(session, one)));
        let mut all = Vec::from_iter(kept.chain(unconfirmed));
        if !all.is_empty() {
            let confirmed = sessions.iter().flat_map(|session| session.findings());
            let mut seen =
                BTreeSet::from_iter(confirmed.map(|it| (it.file.clone(), it.lines.line, Some(it.violation.oracle))));
            all.retain(|it| seen.insert((it.file.clone(), it.line, it.oracle)));
        }
        all.extend(orphans.newer.iter().map(|finding| of_later_release(build, finding)));
        all
    }
}

/// Marks the function that holds a line as inconclusive.
pub(super) fn mark_inconclusive(survey: &mut Survey, file: &str, line: u32, skip: &Skip) {
    for contract in &mut survey.contracts {
        for (id, span) in contract.functions.iter().map(|function| function.definition) {
            let source = contract.harness.build.source(id);
            if source.name == file && (source.lines.line(span.start)..=source.lines.line(span.end)).contains(&line) {
                contract.unjudged.insert((id, span), skip.clone());
            }
        }
    }
}

/// A note on a finding that this release cannot read, at its line if the build has that source.
fn of_later_release(build: &Build, finding: &NewerFinding) -> Unreplayed {
    let stored = finding.path.display().to_string();
    let reason = format!("the finding {stored} {}; kept, but not replayed", finding.format.reason());
    let (path, file, line) = match &finding.location {
        Some((file, line)) if build.sources.iter().any(|source| source.name == *file) => {
            (build.root.join(file), file.clone(), *line)
        }
        _ => (finding.path.clone(), stored, 1),
    };
    let skip = Skip::new(NOT_REPLAYED, escape_terminal(&reason), finding.format.remedy());
    Unreplayed { path, file, line, oracle: None, level: Level::Information, skip }
}

/// A note on a check that failed during fuzzing, but not in its replay.
fn note(session: &Session, Violation { oracle, place, .. }: Violation) -> Unreplayed {
    let source = session.harness.build.source(place.source);
    let reason = "this check failed, but a replay from a fresh deployment did not confirm the failure";
    Unreplayed {
        path: source.path.clone(),
        file: source.name.clone(),
        line: source.lines.line(place.span.start),
        oracle: Some(oracle),
        level: Level::Information,
        skip: Skip::new(NOT_REPLAYED, reason, "fuzz again with another seed"),
    }
}
