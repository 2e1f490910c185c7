//! The findings in a sandbox, as text for snapshot tests.

use super::{recordings, sandbox::Sandbox};
use bellwether_finding::Finding;
use bellwether_source::project::Config;
use std::sync::Arc;

/// The settings of `check`. A pattern is a warning there, so a test can tell it from one that is lowered.
pub fn with_patterns() -> Config {
    Config { fails_on_patterns: true, ..Config::default() }
}

/// The findings of all contracts, each as level, oracle, line, message and reason.
#[track_caller]
pub fn findings(sandbox: &mut Sandbox) -> String {
    findings_under(sandbox, &with_patterns())
}

/// Like `findings`, with a custom configuration.
#[track_caller]
pub fn findings_under(sandbox: &mut Sandbox, config: &Config) -> String {
    let build = sandbox.build();
    text(&recordings::findings(&build, config, &[]))
}

/// The findings from replaying the recording `name`.
pub fn findings_of_recording(sandbox: &mut Sandbox, name: &str, config: &Config) -> String {
    text(&super::counterexamples::replay(name, &sandbox.build(), config, 1_000).findings)
}

/// Each finding as level, oracle, line, message and reason.
pub fn text(found: &[Arc<Finding>]) -> String {
    let told = found.iter().map(|finding| {
        let (level, oracle, line) = (finding.level.name(), finding.violation.oracle, finding.lines.line);
        format!("{level}[{oracle}] {line}: {}\n  {}\n", finding.message, finding.because)
    });
    told.collect()
}
