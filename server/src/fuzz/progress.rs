//! Progress output on standard error: a live line on a terminal, or plain lines. The counts match the final report's.

use super::arguments::{Arguments, ProgressStyle};
use crate::output;
use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fuzzer::TargetState;
use bellwether_report::{Report, counted, rate};
use bellwether_source::compile::{CompileStage, Listener, Span};
use parking_lot::Mutex;
use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

/// Shows progress on standard error.
pub(super) struct Progress {
    style: ProgressStyle,
    /// The prefix of progress lines, such as `vault: `. Empty if there is only one project.
    label: String,
    shown: Option<Instant>,
    /// The location and oracle of each printed finding, to deduplicate findings across contracts.
    printed: BTreeSet<(PathBuf, Span, &'static str)>,
}

impl Progress {
    /// Progress for one project; `alone` if it is the only one.
    pub(super) fn new(arguments: &Arguments, project: &str, alone: bool) -> Self {
        let label = if alone { String::new() } else { format!("{project}: ") };
        Self { style: arguments.progress(), label, shown: None, printed: BTreeSet::new() }
    }

    /// A listener that shows the compiler's stages.
    pub(super) fn compiling(&self) -> Listener {
        let (style, label) = (self.style, self.label.clone());
        let last = Mutex::new(String::new());
        Arc::new(move |stage: CompileStage| {
            let (line, mut last) = (format!("{label}{stage}"), last.lock());
            // Each file that waits for a compiler reports the same stage.
            if *last != line {
                show(style, &line);
                *last = line;
            }
        })
    }

    /// Prints an error or a warning the first time it is seen. Shrunk versions appear only in the report.
    pub(super) fn found(&mut self, project: &str, finding: &Finding) {
        if self.style == ProgressStyle::None
            || !finding.is_serious()
            || !self.printed.insert((finding.path.clone(), finding.span, finding.violation.oracle))
        {
            return;
        }
        let (level, oracle) = (finding.level.name(), finding.violation.oracle);
        let place = format!("{project}/{}:{}", finding.file, finding.lines.line);
        output::note(&format!("{level}[{oracle}] {place}: {}", finding.message));
    }

    /// Shows a campaign's progress if an update is due. `before` has the results of earlier projects.
    pub(super) fn tick(&mut self, campaign: &Campaign, before: &Report, started: Instant, compiling: Option<&str>) {
        let due = match self.style {
            ProgressStyle::None => return,
            ProgressStyle::Auto => Duration::from_millis(200),
            ProgressStyle::Plain => Duration::from_secs(1),
        };
        if self.shown.is_none_or(|shown| shown.elapsed() >= due) {
            self.shown = Some(Instant::now());
            let progress_line = progress_line(campaign, before, started.elapsed());
            let compiling = compiling.map(|files| format!(" · compiling {files}")).unwrap_or_default();
            show(self.style, &format!("{}{progress_line}{compiling}", self.label));
        }
    }

    /// Clears the live line.
    pub(super) fn end(&self) {
        output::rewrite("");
    }
}

fn show(style: ProgressStyle, line: &str) {
    match style {
        ProgressStyle::Auto => output::rewrite(line),
        ProgressStyle::Plain => output::note(line),
        ProgressStyle::None => {}
    }
}

/// The progress line, most important part first because a narrow terminal truncates it.
fn progress_line(campaign: &Campaign, before: &Report, elapsed: Duration) -> String {
    let contracts = campaign.progress();
    let all = contracts.len() as u64;
    let fuzzed = contracts.iter().filter(|contract| contract.given_up.is_none()).count() as u64;
    let executions: u64 = contracts.iter().map(|contract| contract.executions).sum();
    let (covered, known) = contracts.iter().fold((0, 0), |(covered, known), contract| {
        (covered + contract.branches.covered, known + contract.branches.known)
    });
    let found = campaign.findings().iter().filter(|finding| finding.is_serious()).count()
        + before.findings.iter().filter(|it| it.finding.is_serious()).count();
    let which =
        if fuzzed == all { counted(all, "contract") } else { format!("{fuzzed} of {}", counted(all, "contract")) };
    let mut parts = vec![
        format!("fuzzing {which}"),
        format!("{} s", elapsed.as_secs()),
        counted(found as u64, "finding"),
        format!("{covered}/{known} branches"),
    ];
    if before.targeted {
        let targets = campaign.reaching().into_iter().flat_map(|reaching| reaching.targets);
        let left = targets.filter(|(_, state)| *state == TargetState::Open).count();
        parts.push(format!("{} left", counted(left as u64, "target")));
    }
    let per_second = (executions as f64 / elapsed.as_secs_f64().max(0.001)) as u64;
    parts.push(format!("{} ({})", counted(executions, "transaction"), rate(per_second)));
    parts.join(" · ")
}
