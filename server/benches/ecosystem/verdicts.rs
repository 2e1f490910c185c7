//! Compares the test verdicts of the last `bellwether fuzz` with forge's, in the files that forge ran.

use crate::{
    Arguments, Subject, commands,
    compare::{Agreement, Tests, compare, text},
    forge_results::Forge,
    results::{Column, Measured},
};
use serde_json::Value;
use std::collections::BTreeMap;

const FILES: Column = Column::new("test files compared", 0);
const LEFT_OUT: Column = Column::new("not compared", 0);
const AGREE: Column = Column::new("tests agree", 0);
const CONFIRMED: Column = Column::new("confirmed failures", 0);
const REFUSED: Column = Column::new("refused", 0);
const NOT_RUN: Column = Column::new("not run here", 0).at_most(0.0);
const UNCONFIRMED: Column = Column::new("fail only here", 0).at_most(0.0);
const MISSED: Column = Column::new("pass only here", 0).at_most(0.0);

pub(crate) const COLUMNS: &[Column] = &[FILES, LEFT_OUT, AGREE, CONFIRMED, REFUSED, NOT_RUN, UNCONFIRMED, MISSED];

pub(crate) fn measure(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    if !subject.copy.root.join("foundry.toml").is_file() {
        return measured.note("not compared", "there is no foundry.toml");
    }
    let forge = Forge::new(subject, arguments);
    let results = forge.results();
    let mut left_out: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (file, result) in &results {
        if let Err(why) = result {
            left_out.entry(why).or_default().push(file);
        }
    }
    measured.count(&FILES, results.values().flatten().count());
    measured.count(&LEFT_OUT, left_out.values().flatten().count());
    left_out.iter().for_each(|(why, files)| measured.note("not compared", &format!("{why}: {}", files.join(", "))));

    let Some(mut report) = subject.report() else {
        return measured.fail("no report", "the part `fuzz` has not written one");
    };
    let is_compared = |contract: &Value| results.get(text(&contract["file"])).is_some_and(Result::is_ok);
    report["contracts"].as_array_mut().unwrap().retain(is_compared);
    let theirs: Tests = results.values().flatten().flat_map(Tests::clone).collect();
    let is_red = |finding: &Value| {
        let file = text(&finding["contract_file"]).to_owned();
        results.get(&file).is_some_and(Result::is_ok)
            && commands::is_red(&arguments.binary, &subject.copy, finding, |run| forge.run_beside(run, &file))
    };
    let tests = compare(&report, &theirs, is_red);
    for (column, agreements) in [
        (AGREE, &[Agreement::Passed, Agreement::Failed, Agreement::Skipped][..]),
        (CONFIRMED, &[Agreement::Confirmed]),
        (REFUSED, &[Agreement::Refused]),
        (NOT_RUN, &[Agreement::NotRun]),
        (UNCONFIRMED, &[Agreement::Unconfirmed]),
        (MISSED, &[Agreement::Missed]),
    ] {
        measured.count(&column, tests.iter().filter(|(_, agreement, _)| agreements.contains(agreement)).count());
    }
    for (test, agreement, reason) in tests.iter().filter(|(_, agreement, _)| *agreement >= Agreement::Confirmed) {
        measured.note(agreement.title(), &format!("{test}: {reason}"));
    }
}
