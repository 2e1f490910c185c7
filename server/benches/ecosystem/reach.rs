//! How much of what a project's tests reach the fuzzer's own calls reach too, and how much they reach with the tests deleted.

use crate::{
    Arguments, Subject, commands,
    compare::{items, text},
    forge_coverage::tested_lines,
    forge_results::Forge,
    lcov::{self, Lines},
    results::{Column, Measured},
    watch::watch,
};
use bellwether_source::project::FileRole;
use serde_json::Value;
use std::{fs, time::Duration};

const TESTED: Column = Column::new("lines that tests reach", 0);
const REACHED: Column = Column::new("fuzzer too (%)", 1).at_least(80.0);
const ALONE: Column = Column::new("without tests (%)", 1);
const BEYOND: Column = Column::new("lines only the fuzzer reaches", 0);
const FUNCTIONS: Column = Column::new("functions that succeed only in tests", 0);
const REVERTS: Column = Column::new("calls that revert (%)", 0);

pub(crate) const COLUMNS: &[Column] = &[TESTED, REACHED, ALONE, BEYOND, FUNCTIONS, REVERTS];

pub(crate) fn measure(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    let Some((reach, lcov)) = fuzz(subject, arguments, "reach") else {
        return measured.fail("no report", "`fuzz --split-coverage` wrote none");
    };
    let reached = lcov::reached(&lcov, "fuzzer");
    let tested = match tested_lines(&Forge::new(subject, arguments)) {
        // forge compiles without the optimizer, and counts lines that have no code in the project's own build.
        Ok(lines) => &lines & &lcov::lines(&lcov, "fuzzer", |_| true),
        Err(why) => {
            measured.note("tests' coverage measured by Bellwether", &why);
            lcov::reached(&lcov, "tests")
        }
    };
    let percent = |part: f64, whole: f64| 100.0 * part / whole.max(1.0);
    let [reverts, calls] = ["reverts", "calls"].map(|key| reach[key].as_f64().unwrap_or_default());
    measured.count(&TESTED, tested.len());
    measured.count(&BEYOND, reached.difference(&tested).count());
    measured.set(&REVERTS, percent(reverts, calls));
    if tested.is_empty() {
        return measured.note("not measured", "no Solidity test reaches a line of the project");
    }
    let share = |reached: &Lines| percent(tested.intersection(reached).count() as f64, tested.len() as f64);
    measured.set(&REACHED, share(&reached));
    measured.count(&FUNCTIONS, items(&reach["succeed_only_in_tests"]).count());
    for function in items(&reach["succeed_only_in_tests"]) {
        measured.note("succeeds only in tests", text(&function["name"]));
    }
    if !arguments.keep_tests {
        match without_tests(subject, || fuzz(subject, arguments, "reach-without-tests")) {
            Some((_, lcov)) => measured.set(&ALONE, share(&lcov::reached(&lcov, "fuzzer"))),
            None => measured.fail("no report", "`fuzz` wrote none with the tests deleted"),
        }
    }
}

/// The `reach` of the JSON report, and the lcov file.
fn fuzz(subject: &Subject, arguments: &Arguments, name: &str) -> Option<(Value, String)> {
    let (mut fuzz, lcov) =
        (commands::bellwether(&arguments.binary, &subject.copy, "fuzz"), subject.output.join(format!("{name}.info")));
    fuzz.args(["--workers=1", "--format=json", "--split-coverage", "--lcov"]).arg(&lcov);
    fuzz.args([format!("--seed={}", arguments.seed), format!("--seconds={}", arguments.seconds)]);
    let run = watch(&mut fuzz, arguments.timeout(), Duration::MAX);
    fs::write(subject.output.join(format!("{name}.json")), &run.output.stdout).unwrap();
    let mut report: Value = serde_json::from_slice(&run.output.stdout).ok().filter(|_| !run.timed_out)?;
    Some((report["reach"].take(), fs::read_to_string(lcov).ok()?))
}

/// Runs `work` while the copy has no tests, mocks or other files of its test folders.
fn without_tests<T>(subject: &Subject, work: impl FnOnce() -> T) -> T {
    let project = subject.copy.project();
    let tests = project.files_and_tests().into_iter().filter(|file| project.role(file) == FileRole::Test);
    let texts = Vec::from_iter(tests.map(|file| (subject.copy.read(&file), file)));
    texts.iter().for_each(|(_, file)| fs::remove_file(file).unwrap());
    let result = work();
    texts.iter().for_each(|(text, file)| subject.copy.write(file, text));
    result
}
