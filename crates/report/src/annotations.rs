//! The verdicts on a contract's annotations, in the text and JSON reports.

use bellwether_fuzzer::{
    ContractSurvey,
    verdict::{AnnotationVerdict, Verdict},
};
use serde_json::{Value, json};

#[derive(Debug, Clone)]
pub(super) struct ReportedAnnotation {
    pub(super) file: String,
    pub(super) line: u32,
    pub(super) judged: AnnotationVerdict,
}

impl ReportedAnnotation {
    pub(super) fn all(survey: &ContractSurvey) -> Vec<Self> {
        let reported = |judged: AnnotationVerdict| {
            let source = survey.harness.build.source(judged.range.0);
            Self { file: source.name.clone(), line: source.lines.line(judged.range.1.start), judged }
        };
        survey.annotations().into_iter().map(reported).collect()
    }

    pub(super) fn to_json(&self) -> Value {
        let AnnotationVerdict { verdict, checks, changed, .. } = &self.judged;
        let (status, reason) = match verdict {
            Verdict::Held(_) => ("holds", None),
            Verdict::Violated(_) => ("broken", None),
            other => ("inconclusive", other.skip().map(|skip| format!("{}: {skip}", skip.label))),
        };
        let mut json =
            json!({ "file": self.file, "line": self.line, "status": status, "checks": checks, "changed": changed });
        if let Some(reason) = reason {
            json["reason"] = json!(reason);
        }
        json
    }

    /// A line with the counts, and a line for each inconclusive annotation.
    pub(super) fn to_text(all: &[Self]) -> String {
        if all.is_empty() {
            return String::new();
        }
        let holding = all.iter().filter(|it| it.judged.verdict.is_held()).count();
        let doubts = all.iter().filter_map(|Self { file, line, judged }| match &judged.verdict {
            Verdict::Skipped(doubt) => Some(format!("    {file}:{line}: {}: {doubt}\n", doubt.label)),
            _ => None,
        });
        format!("  annotations: {holding} of {} held\n{}", all.len(), String::from_iter(doubts))
    }
}
