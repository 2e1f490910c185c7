//! The verdicts on a contract's functions, in the JSON report.

use bellwether_finding::Finding;
use bellwether_fuzzer::{
    ContractSurvey,
    verdict::{Tests, Verdict, summary},
};
use bellwether_source::compile::SourceRange;
use serde_json::{Value, json};
use std::sync::Arc;

#[derive(Debug, Clone)]
pub(super) struct ReportedFunction {
    name: String,
    file: String,
    line: u32,
    verdict: Verdict,
}

impl ReportedFunction {
    /// The functions and modifiers of a contract that stand in the project's production files.
    pub(super) fn all(survey: &ContractSurvey, tests: &Tests, findings: &[Arc<Finding>]) -> Vec<Self> {
        let build = &survey.harness.build;
        let found = |function @ (source, span): SourceRange| {
            let is_here = |it: &Finding| {
                it.path == build.source(source).path && span.contains(it.span)
                    || it.annotated_function() == Some(function)
            };
            findings.iter().filter(|finding| finding.is_serious() && is_here(finding)).count()
        };
        // A wrapper's own functions are generated.
        let written =
            survey.functions.iter().filter(|function| build.shown_range(function.definition) == function.definition);
        let reported = written.filter_map(|function| {
            let (source, span) = (build.source(function.definition.0), function.definition.1);
            let node = (!source.foreign && !source.is_test).then(|| source.semantics.function_at(span))??;
            let verdict = survey.function_verdict(function, found(function.definition), tests);
            Some(Self {
                name: node.name.clone(),
                file: source.name.clone(),
                line: source.lines.line(span.start),
                verdict,
            })
        });
        reported.collect()
    }

    pub(super) fn to_json(&self) -> Value {
        let Self { name, file, line, verdict } = self;
        json!({ "name": name, "file": file, "line": line, "state": state(verdict), "summary": summary(verdict) })
    }
}

/// A verdict's name in JSON.
pub(super) fn state(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Held(_) => "held",
        Verdict::Violated(_) => "violated",
        Verdict::NotApplicable => "no-findings",
        Verdict::Skipped(_) => "inconclusive",
    }
}
