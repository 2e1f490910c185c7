//! SARIF locations. Lines and columns are 1-based, and columns count Unicode scalars.

use super::super::path::{is_absolute_uri, uri};
use bellwether_finding::Finding;
use bellwether_source::compile::{SourceRange, Span};
use serde_json::{Value, json};

/// The `uriBaseId` of relative URIs.
pub(super) const BASE: &str = "%SRCROOT%";

/// A file.
pub(super) fn artifact(project: &str, file: &str) -> Value {
    let uri = uri(project, file);
    if is_absolute_uri(&uri) { json!({ "uri": uri }) } else { json!({ "uri": uri, "uriBaseId": BASE }) }
}

/// The location of a 1-based line, or of the whole file if `line` is 0.
pub(crate) fn of_line(project: &str, file: &str, line: u32) -> Value {
    let mut physical = json!({ "artifactLocation": artifact(project, file) });
    if line > 0 {
        physical["region"] = json!({ "startLine": line });
    }
    json!({ "physicalLocation": physical })
}

/// The location of a finding, with its enclosing function or contract.
pub(super) fn of_finding(project: &str, finding: &Finding) -> Value {
    let lines = finding.lines;
    let build = &finding.harness.build;
    let text = finding.place().span.text(&build.source(finding.place().source).text);
    let mut region = json!({
        "startLine": lines.line,
        "startColumn": lines.column,
        "endLine": lines.end_line,
        "endColumn": lines.end_column,
    });
    if !text.is_empty() {
        region["snippet"] = json!({ "text": text });
    }
    let mut location = json!({
        "physicalLocation": { "artifactLocation": artifact(project, &finding.file), "region": region },
    });
    let names = finding.place().names(build);
    let logical = match (names.contract, names.function) {
        ("", "") => None,
        (contract, "") => Some(json!({ "name": contract, "fullyQualifiedName": contract, "kind": "type" })),
        ("", function) => Some(json!({ "name": function, "fullyQualifiedName": function, "kind": "function" })),
        (contract, function) => Some(json!({
            "name": function, "fullyQualifiedName": format!("{contract}.{function}"), "kind": "function",
        })),
    };
    if let Some(logical) = logical {
        location["logicalLocations"] = json!([logical]);
    }
    location
}

/// The first line of a range of a finding's sources, such as the head of a function, with a message.
pub(super) fn of_range(project: &str, finding: &Finding, (source, span): SourceRange, message: &str) -> Value {
    let source = finding.harness.build.source(source);
    let first = span.text(&source.text).split(['\n', '\r']).next().unwrap_or("").trim_end();
    let end = Span::new(span.start, span.start + first.len() as u32).end;
    let (line, column) = source.lines.position(&source.text, span.start);
    let (end_line, end_column) = source.lines.position(&source.text, end);
    json!({
        "physicalLocation": {
            "artifactLocation": artifact(project, &source.name),
            "region": { "startLine": line, "startColumn": column, "endLine": end_line, "endColumn": end_column },
        },
        "message": { "text": message },
    })
}
