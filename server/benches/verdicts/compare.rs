//! Pairs the verdicts of the two tools.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Results by `FILE:CONTRACT::SIGNATURE`.
pub(crate) type Tests = BTreeMap<String, Value>;

/// How the two verdicts of a test relate. Those after `Refused` are disagreements.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    Passed,
    Failed,
    Skipped,
    OnlyOurs,
    Confirmed,
    Refused,
    NotRun,
    Unconfirmed,
    Missed,
}

impl Agreement {
    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Passed => "both pass",
            Self::Failed => "both fail",
            Self::Skipped => "both skip",
            Self::OnlyOurs => "not run by forge",
            Self::Confirmed => "fails here, and its regression test fails under forge",
            Self::Refused => "unsupported cheatcode",
            Self::NotRun => "not run here",
            Self::Unconfirmed => "fails only here",
            Self::Missed => "passes only here",
        }
    }
}

/// Each test that either tool knows, with the reason that one of them gives. `is_red` checks a finding under forge.
pub(crate) fn compare(
    report: &Value,
    theirs: &Tests,
    is_red: impl Fn(&Value) -> bool,
) -> Vec<(String, Agreement, String)> {
    let ours = verdicts(report);
    let mut checked = BTreeMap::new();
    let mut is_confirmed = |test: &Value| {
        let finding = items(&report["findings"]).find(|finding| finding["id"] == test["finding"]);
        *checked.entry(test["finding"].to_string()).or_insert_with(|| finding.is_some_and(&is_red))
    };
    // If `setUp()` fails or skips, forge reports it in place of the contract's tests.
    let set_up = |name: &str| format!("{}::setUp()", name.split("::").next().unwrap_or_default());
    let covered: BTreeSet<String> = ours.keys().map(|name| set_up(name)).collect();
    let names: BTreeSet<&String> = ours.keys().chain(theirs.keys()).filter(|name| !covered.contains(*name)).collect();
    let rows = names.into_iter().map(|name| {
        let our = ours.get(name).unwrap_or(&Value::Null);
        let their = theirs.get(name).or_else(|| theirs.get(&set_up(name))).unwrap_or(&Value::Null);
        let agreement = match (text(&our["status"]), text(&their["status"])) {
            ("passed", "Success") => Agreement::Passed,
            ("failed", "Failure") => Agreement::Failed,
            ("skipped", "Skipped") => Agreement::Skipped,
            ("failed", _) if is_confirmed(our) => Agreement::Confirmed,
            ("failed", _) => Agreement::Unconfirmed,
            (_, "") => Agreement::OnlyOurs,
            ("passed", _) => Agreement::Missed,
            _ if text(&our["reason"]).contains("not supported") => Agreement::Refused,
            _ => Agreement::NotRun,
        };
        (name.clone(), agreement, text(our.get("reason").unwrap_or(&their["reason"])).to_owned())
    });
    rows.collect()
}

fn verdicts(report: &Value) -> Tests {
    let tests = items(&report["contracts"]).flat_map(|contract| {
        let suite = format!("{}:{}", text(&contract["file"]), text(&contract["name"]));
        items(&contract["tests"]).map(move |test| (format!("{suite}::{}", text(&test["signature"])), test.clone()))
    });
    tests.collect()
}

pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
