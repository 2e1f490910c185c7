//! The parts `sabotage`, `indifference` and `rewrites`: the checks of `tests/metamorphic/` on a real project.

use crate::{
    Arguments, Subject,
    commands::forge_tests,
    copy::{ProjectCopy, results_in},
    forge_results::{Forge, first_error},
    metamorphic::{
        indifference,
        plan::{Plan, Tally},
        rewrites, sabotage,
    },
    process::processor_time,
    results::{Column, Measured},
    watch::watch,
};
use std::{path::Path, sync::LazyLock, time::Duration};

const CASES: Column = Column::new("cases", 0).at_least(1.0);
const VIOLATIONS: Column = Column::new("violations", 0).at_most(0.0);
const SKIPPED: Column = Column::new("not counted", 0);
const CPU: Column = Column::new("CPU (s)", 0);

pub(crate) static SABOTAGE: LazyLock<Vec<Column>> = LazyLock::new(|| columns(&sabotage::KINDS));
pub(crate) static INDIFFERENCE: LazyLock<Vec<Column>> = LazyLock::new(|| columns(&indifference::KINDS));
pub(crate) static REWRITES: LazyLock<Vec<Column>> = LazyLock::new(|| columns(&rewrites::KINDS));

pub(crate) fn measure_sabotage(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    let forge = Forge::new(subject, arguments);
    let failures = |root: &Path| {
        let mut command = forge_tests(&ProjectCopy { root: root.to_owned() }, arguments.seed)?;
        forge.select(&mut command, &forge.test_files().offline);
        let run = watch(&mut command, arguments.timeout(), Duration::MAX);
        let tests = results_in(&run.output).map_err(|output| first_error(&output))?;
        Ok(tests.into_iter().filter(|(_, it)| it["status"] == "Failure").map(|(test, _)| test).collect())
    };
    measure(measured, |tally| sabotage::check(&plan(subject, arguments, arguments.sabotages), &failures, tally));
}

pub(crate) fn measure_indifference(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    measure(measured, |tally| indifference::check(&plan(subject, arguments, arguments.changes), tally));
}

pub(crate) fn measure_rewrites(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    measure(measured, |tally| rewrites::check(&plan(subject, arguments, arguments.rewrites), tally));
}

fn columns(kinds: &[&'static str]) -> Vec<Column> {
    let kinds = kinds.iter().map(|kind| Column::new(kind, 0));
    [CASES, VIOLATIONS].into_iter().chain(kinds).chain([SKIPPED, CPU]).collect()
}

fn plan<'a>(subject: &'a Subject, arguments: &'a Arguments, count: usize) -> Plan<'a> {
    Plan {
        project: &subject.copy.root,
        binary: &arguments.binary,
        seed: arguments.seed,
        count,
        patience: Duration::from_secs(arguments.seconds),
        timeout: arguments.timeout(),
    }
}

fn measure(measured: &mut Measured, check: impl FnOnce(&mut Tally)) {
    let (mut tally, before) = (Tally::default(), processor_time(std::process::id()));
    check(&mut tally);
    measured.set(&CPU, processor_time(std::process::id()).saturating_sub(before).as_secs_f64());
    measured.count(&CASES, tally.total());
    measured.count(&VIOLATIONS, tally.violations.len());
    measured.count(&SKIPPED, tally.skipped.len());
    tally.counts.iter().for_each(|(kind, count)| measured.count(&Column::new(kind, 0), *count));
    tally.violations.iter().for_each(|text| measured.note("violation", text));
    tally.skipped.iter().for_each(|text| measured.note("not counted", text));
}
