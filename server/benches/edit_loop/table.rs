//! Prints a line for each plant, and the totals.

use crate::{
    editor::{LIMIT, Shown},
    plants::{Kind, Plant},
    process::Memory,
};
use std::{io::Write, time::Duration};

/// What forge says of a generated test.
#[derive(PartialEq, Eq)]
pub(crate) enum Verdict {
    RedThenGreen,
    StaysRed,
    GreenWithBug,
    DoesNotCompile(String),
    Refused(String),
}

pub(crate) struct Row<'a> {
    pub(crate) plant: &'a Plant,
    pub(crate) solc_alone: Duration,
    pub(crate) shown: Shown,
    pub(crate) verdict: Option<Verdict>,
}

pub(crate) fn print(rows: &[Row<'_>], has_tests: bool, memory: &Memory) {
    let mut lines: Vec<String> = rows.iter().map(line).collect();
    let of_kind = |kind| rows.iter().filter(move |row| row.plant.kind == kind);
    for (kind, limit) in [(Kind::Line, if has_tests { LIMIT / 3 } else { LIMIT }), (Kind::Value, LIMIT)] {
        let hits = of_kind(kind).filter(|row| row.shown.squiggle.is_some_and(|time| time <= row.shown.build + limit));
        lines.push(format!("{kind:?}: {} of {} within {limit:?} of the build", hits.count(), of_kind(kind).count()));
    }
    let found = || of_kind(Kind::Line).filter_map(|row| Some((row, row.shown.squiggle?.as_secs_f64())));
    let figures: [(&str, Vec<f64>); 5] = [
        ("save to squiggle, s", found().map(|(_, time)| time).collect()),
        ("solc alone, s", found().map(|(row, _)| row.solc_alone.as_secs_f64()).collect()),
        (
            "(squiggle - 0.3 s) / solc alone",
            found().map(|(row, time)| (time - 0.3) / row.solc_alone.as_secs_f64()).collect(),
        ),
        ("solc's share", found().map(|(row, time)| row.shown.solc.as_secs_f64() / time).collect()),
        (
            "fix to clear, s",
            found().map(|(row, _)| row.shown.cleared.map_or(f64::INFINITY, |it| it.as_secs_f64())).collect(),
        ),
    ];
    for (name, mut values) in figures.into_iter().filter(|(_, values)| !values.is_empty()) {
        values.sort_by(f64::total_cmp);
        let percentile = |percent: usize| values[(values.len() * percent).div_ceil(100) - 1];
        lines.push(format!("{name}: p50 {:.2}, p95 {:.2}", percentile(50), percentile(95)));
    }
    let verdicts = || rows.iter().filter_map(|row| row.verdict.as_ref());
    let good = verdicts().filter(|verdict| **verdict == Verdict::RedThenGreen).count();
    lines.push(format!("tests red, then green: {good} of {}", verdicts().count()));
    let tests = rows.iter().filter_map(|row| row.shown.test.as_ref()?.as_ref().ok());
    let mut sizes = Vec::from_iter(tests.map(|test| (test.calls, test.files[0].1.lines().count())));
    sizes.sort_unstable();
    for same in sizes.chunk_by(|one, next| one.0 == next.0) {
        let (calls, median) = same[same.len() / 2];
        lines.push(format!("test files for {calls} calls: {}, median {median} lines", same.len()));
    }
    lines.push(format!(
        "server's peak memory: {:.0} MiB; compilers at the end: {:.0} MiB",
        memory.most, memory.compilers
    ));
    writeln!(std::io::stdout().lock(), "{}", lines.join("\n")).unwrap();
}

pub(crate) fn print_idle((time, memory): (Option<Duration>, Memory)) {
    let result = time.map_or("still fuzzing".to_owned(), |time| format!("idle {time:.0?} after the build"));
    writeln!(std::io::stdout().lock(), "{result}; server's peak memory: {:.0} MiB", memory.most).unwrap();
}

fn line(Row { plant, solc_alone, shown, verdict }: &Row<'_>) -> String {
    let verdict = match verdict {
        None => String::new(),
        Some(Verdict::RedThenGreen) => "red, then green".to_owned(),
        Some(Verdict::StaysRed) => "red after the fix".to_owned(),
        Some(Verdict::GreenWithBug) => "green with the bug".to_owned(),
        Some(Verdict::DoesNotCompile(output)) => format!("does not compile: {output}"),
        Some(Verdict::Refused(why)) => format!("no test: {why}"),
    };
    let result = match shown.squiggle {
        Some(time) => format!("{time:.2?} (build {:.2?}, solc alone {solc_alone:.2?}) {verdict}", shown.build),
        None => format!("missed `{}`; witness: {}", plant.condition, plant.witness),
    };
    format!("{:?} {}:{} {result}", plant.kind, plant.site.file, plant.site.line + 1)
}
