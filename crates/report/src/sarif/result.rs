//! Converts a finding to a SARIF result.

use super::{
    super::{Report, ReportedFinding},
    location::{of_finding, of_line, of_range},
    rule::level_of,
};
use bellwether_finding::{Finding, IgnoredBy, StoryStep, escape_markdown};
use bellwether_oracle::oracle::OracleMeta;
use bellwether_source::{compile::SourceRange, project::CONFIG_FILE};
use serde_json::{Value, json};

/// The fingerprint key for a finding's id. Increase the version if the way ids are computed changes.
const FINGERPRINT: &str = "bellwetherFinding/v1";

/// The findings of a report as results. Ignored ones carry a suppression.
pub(super) fn results(report: &Report) -> Vec<Value> {
    report.findings.iter().chain(&report.ignored).map(|reported| result(report, reported)).collect()
}

fn result(report: &Report, reported: &ReportedFinding) -> Value {
    let ReportedFinding { project, finding, known, .. } = reported;
    let oracle = finding.violation.oracle;
    let mut result = json!({
        "ruleId": oracle,
        "ruleIndex": OracleMeta::ids().position(|id| id == oracle),
        "level": level_of(finding.level),
        "message": { "text": message(finding), "markdown": markdown(finding) },
        "locations": [of_finding(project, finding)],
        "partialFingerprints": { FINGERPRINT: finding.id },
        "codeFlows": [code_flow(project, finding)],
        "properties": {
            "contract": finding.contract,
            "executions": finding.discovery.executions,
        },
    });
    let related = related(reported);
    if !related.is_empty() {
        result["relatedLocations"] = json!(related);
    }
    if report.only_new {
        result["baselineState"] = json!(if known.is_some() { "unchanged" } else { "new" });
    }
    if let Some(suppression) = suppression(project, finding) {
        result["suppressions"] = json!([suppression]);
    }
    result
}

/// The plain message: the failure and its calls, the compared values and the explanation.
fn message(finding: &Finding) -> String {
    let compared =
        finding.comparison.told().map(|operands| format!("{}. ", operands.replace('`', ""))).unwrap_or_default();
    format!("{}. {compared}{}", finding.message, finding.because)
}

/// The Markdown message, which also lists each call's state changes.
fn markdown(finding: &Finding) -> String {
    let compared =
        finding.comparison.told().map(|operands| format!("{}.\n\n", escape_markdown(&operands))).unwrap_or_default();
    format!(
        "{}\n\n{compared}{}\n{}",
        escape_markdown(&finding.what),
        finding.story.to_markdown(),
        escape_markdown(&finding.because)
    )
}

/// The code flow: each call, located at the called function, and then the failing location.
fn code_flow(project: &str, finding: &Finding) -> Value {
    let contract = finding.harness.compiled();
    let outer = (contract.source, contract.span);
    let steps = finding.story.steps.iter().enumerate();
    let mut locations: Vec<Value> =
        steps.map(|(index, step)| flow_location(project, finding, index, step, outer)).collect();
    let mut place = of_finding(project, finding);
    place["message"] = json!({ "text": finding.what });
    locations.push(json!({ "location": place, "executionOrder": locations.len() + 1, "importance": "essential" }));
    json!({
        "message": { "text": "The call sequence, from a fresh deployment." },
        "threadFlows": [{ "locations": locations }],
    })
}

fn flow_location(project: &str, finding: &Finding, index: usize, step: &StoryStep, outer: SourceRange) -> Value {
    let wait = if step.wait.is_empty() { String::new() } else { format!("after {}, ", step.wait) };
    let step_text = format!("{}. {wait}{}: {} \u{2192} {}", index + 1, step.sender, step.call, step.ending);
    let mut location = json!({
        "location": of_range(project, finding, finding.harness.build.shown_range(step.definition.unwrap_or(outer)), &step_text),
        "executionOrder": index + 1,
        "importance": if step.is_setup { "unimportant" } else { "important" },
    });
    if !step.changes.is_empty() && !step.failed {
        let state = step.changes.iter().map(|change| (change.name.clone(), json!({ "text": change.after })));
        location["state"] = Value::Object(state.collect());
    }
    location
}

/// Related locations: the write that broke a property, other causes, and copies in other contracts.
fn related(reported: &ReportedFinding) -> Vec<Value> {
    let ReportedFinding { project, finding, copies, .. } = reported;
    let turning_point = finding.turning_point.as_ref().and_then(|point| {
        let call = &finding.story.steps.get(point.step)?.call;
        Some(of_range(
            project,
            finding,
            point.write?,
            &format!("after {call} wrote this, the property no longer holds"),
        ))
    });
    let copies = copies.iter().map(|copy| {
        let mut place = of_finding(project, copy);
        place["message"] = json!({ "text": format!("the same in {}", copy.contract) });
        place
    });
    let causes = finding.related().iter().map(|(range, role)| of_range(project, finding, *range, role));
    let mut related: Vec<Value> = turning_point.into_iter().chain(causes).chain(copies).collect();
    for (id, location) in (1..).zip(&mut related) {
        location["id"] = json!(id);
    }
    related
}

/// The suppression of an ignored finding, with its location and justification.
fn suppression(project: &str, finding: &Finding) -> Option<Value> {
    let ignored = finding.ignored.as_ref()?;
    let (kind, place) = match &ignored.by {
        IgnoredBy::Comment { file, line } => ("inSource", Some(of_line(project, file, *line))),
        IgnoredBy::Rule { line, .. } => {
            ("external", line.map(|line| of_line(project, CONFIG_FILE, u32::try_from(line).unwrap_or(0))))
        }
    };
    let mut suppression = json!({ "kind": kind, "status": "accepted", "justification": ignored.reason });
    if let Some(place) = place {
        suppression["location"] = place;
    }
    Some(suppression)
}
