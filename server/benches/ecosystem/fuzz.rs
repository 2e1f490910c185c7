//! Runs `bellwether fuzz` on a project, with the compile cache of earlier runs.

use crate::{
    Arguments, Subject, commands,
    compare::{items, text},
    progress::{Timeline, is_progress},
    results::{Column, Measured},
    watch::{Watched, watch},
};
use serde_json::Value;
use std::{fs, time::Duration};

const RUN: Column = Column::new("contracts run", 0);
const NOT_RUN: Column = Column::new("not run", 0);
const TRANSACTIONS: Column = Column::new("transactions", 0);
const FIRST: Column = Column::new("first transaction (s)", 1);
const BUILT: Column = Column::new("complete build (s)", 1);
const OVERRUN: Column = Column::new("overrun (s)", 1).at_most(2.0);
const STALL: Column = Column::new("stall (s)", 1).at_most(2.0);
const CORES: Column = Column::new("cores", 2);
const MEMORY: Column = Column::new("MiB", 0);
const ALL_MEMORY: Column = Column::new("MiB with solc", 0);
const ERRORS: Column = Column::new("error findings", 0);
const WARNINGS: Column = Column::new("warning findings", 0);
const PROBLEMS: Column = Column::new("problems", 0);

pub(crate) const COLUMNS: &[Column] =
    &[RUN, NOT_RUN, TRANSACTIONS, FIRST, BUILT, OVERRUN, STALL, CORES, MEMORY, ALL_MEMORY, ERRORS, WARNINGS, PROBLEMS];

pub(crate) fn measure(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    let mut fuzz = commands::bellwether(&arguments.binary, &subject.copy, "fuzz");
    fuzz.args(["--workers=1", "--format=json", "--progress=plain"]);
    fuzz.args([format!("--seed={}", arguments.seed), format!("--seconds={}", arguments.seconds)]);
    let run = watch(&mut fuzz, arguments.timeout(), Duration::MAX);
    let log = run.lines.iter().map(|(at, line)| format!("{:7.2} {line}\n", at.as_secs_f64()));
    fs::write(subject.output.join("fuzz.log"), String::from_iter(log)).unwrap();
    fs::write(subject.output.join("report.json"), &run.output.stdout).unwrap();

    record_costs(&run, Duration::from_secs(arguments.seconds), measured);
    let report = subject.report();
    let last_line = run.lines.last().map_or("", |(_, line)| line);
    if run.timed_out {
        let written = if report.is_some() { "wrote its report" } else { "wrote no report" };
        measured.fail("timeout", &format!("stopped after {} s, and {written}", arguments.timeout));
    } else if !matches!(run.output.status.code(), Some(0..=2)) {
        measured.fail("crash", &format!("{}: {last_line}", run.output.status));
    } else if report.is_none() {
        measured.fail("no report", last_line);
    } else if measured.get(&STALL).is_none() {
        measured.fail("no progress", "no progress line gave the times of the run");
    }
    // A line such as `error[assertion] …` announces a finding, which the report has in its final form.
    let is_finding = |line: &str| line.split(' ').next().is_some_and(|word| word.ends_with(']'));
    for (_, line) in run.lines.iter().filter(|(_, line)| !line.is_empty() && !is_progress(line) && !is_finding(line)) {
        measured.note("stderr", line);
    }
    if let Some(report) = report {
        record_report(&report, measured);
    }
}

fn record_costs(run: &Watched, budget: Duration, measured: &mut Measured) {
    let Timeline { first_transaction, built, stall } = Timeline::of(&run.lines, budget, run.wall);
    let overrun = built.map(|built| run.wall.saturating_sub(built + budget));
    for (column, time) in [(FIRST, first_transaction), (BUILT, built), (OVERRUN, overrun), (STALL, stall)] {
        if let Some(time) = time {
            measured.set(&column, time.as_secs_f64());
        }
    }
    measured.set(&CORES, run.cpu.div_duration_f64(run.wall));
    measured.set(&MEMORY, run.peak.alone);
    measured.set(&ALL_MEMORY, run.peak.with_compilers);
}

fn record_report(report: &Value, measured: &mut Measured) {
    let (run, not_run): (Vec<_>, Vec<_>) = items(&report["contracts"]).partition(|it| it["state"] == "fuzzed");
    measured.count(&RUN, run.len());
    measured.count(&NOT_RUN, not_run.len());
    measured.set(&TRANSACTIONS, report["executions"].as_f64().unwrap_or_default());
    if run.is_empty() {
        measured.fail("nothing ran", "no contract was fuzzed");
    }
    let place = |it: &Value| format!("{}:{}: {}", text(&it["file"]), it["line"], text(&it["message"]));
    for (column, level) in [(ERRORS, "error"), (WARNINGS, "warning")] {
        let findings = Vec::from_iter(items(&report["findings"]).filter(|it| it["severity"] == level));
        measured.count(&column, findings.len());
        for finding in findings {
            measured.note(&format!("{level}[{}]", text(&finding["oracle"])), &place(finding));
        }
    }
    measured.count(&PROBLEMS, items(&report["errors"]).count());
    for problem in items(&report["errors"]) {
        match text(&problem["message"]) {
            message if message.starts_with("internal error") => measured.fail("crash", message),
            _ => measured.note("problem", &place(problem)),
        }
    }
    // Most reasons are among the problems already.
    let is_listed = |reason: &str| items(&report["errors"]).any(|it| text(&it["message"]).contains(reason));
    for contract in not_run.into_iter().filter(|it| !is_listed(text(&it["reason"]))) {
        measured.note("not run", &format!("{}: {}", text(&contract["name"]), text(&contract["reason"])));
    }
}
