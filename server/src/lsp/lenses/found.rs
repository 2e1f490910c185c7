//! Counts the findings of some code.

use bellwether_finding::{Finding, patterns};
use bellwether_fuzzer::{ContractSurvey, verdict::Tests};
use bellwether_oracle::oracle::traits;
use bellwether_source::compile::Span;
use std::{path::Path, sync::Arc};

/// The findings of a contract, a function or a check.
pub(in crate::lsp) struct Found<'a> {
    /// The number of findings at warning level or above; `minor` counts the rest.
    pub(in crate::lsp) serious: usize,
    pub(in crate::lsp) minor: usize,
    /// The id of the first serious finding, or else of the first minor finding.
    pub(super) first: Option<&'a str>,
}

impl<'a> Found<'a> {
    pub(super) fn of(findings: impl Iterator<Item = &'a Arc<Finding>>) -> Self {
        // Copies in one file share a diagnostic.
        let count =
            |all: &[&Arc<Finding>]| patterns(all.iter().copied()).iter().map(|it| it.in_each_file().len()).sum();
        let (serious, minor): (Vec<_>, Vec<_>) = findings.partition(|finding| finding.is_serious());
        Self {
            serious: count(&serious),
            minor: count(&minor),
            first: serious.first().or(minor.first()).map(|it| it.id.as_str()),
        }
    }

    /// Those in a contract's text, and those that its calls or its tests fail with.
    pub(in crate::lsp) fn of_contract(contract: &ContractSurvey, tests: &Tests, findings: &[&'a Arc<Finding>]) -> Self {
        let harness = &contract.harness;
        let name = harness.build.qualified_name(harness.contract);
        let own_tests =
            Vec::from_iter(tests.list.iter().filter(|test| test.build.qualified_name(test.contract) == name));
        Self::of(findings.iter().copied().filter(|finding| {
            finding.harness.build.qualified_name(finding.failing_contract()) == name
                || finding.path == harness.build.source(harness.compiled().source).path
                    && harness.compiled().span.contains(finding.span)
                || contract.fails_with(finding)
                || own_tests.iter().any(|test| test.finding() == Some(&finding.id))
        }))
    }

    /// The failures of the assertion or annotation at a span.
    pub(in crate::lsp) fn of_check(path: &Path, span: Span, findings: &[&'a Arc<Finding>]) -> Self {
        Self::of(findings.iter().copied().filter(|finding| {
            finding.path == path
                && (span.contains(finding.span) || finding.span.contains(span))
                && traits(finding.violation.oracle).user_check.is_some()
        }))
    }
}
