//! A [`Change`] is a difference in behaviour, with a sequence that shows it.

use super::{
    edits::{Edit, EditId},
    rules::RuleId,
};
use bellwether_finding::Story;
use bellwether_source::{
    compile::Compiler,
    project::{Level, Project},
};
use bellwether_testgen::{
    Assertion, RegressionError, RegressionTest, Verified, VerifyError, pinning_test, test_path, verify_pin,
};
use bellwether_world::{harness::Harness, input::Sequence};
use std::{path::PathBuf, sync::Arc};

/// One of the two builds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Version {
    /// The baseline.
    Before,
    /// The current build.
    After,
}

/// The kind of difference, most serious first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ChangeKind {
    /// The call breaks a rule that was learned on the baseline.
    BrokenRule = -1,
    /// A call that only a privileged account could make succeeds for anyone.
    AccessOpened,
    /// An unprivileged account ends with more assets.
    AssetGain,
    /// The call succeeds where it reverted.
    NowSucceeds,
    /// The call reverts where it succeeded.
    NowReverts,
    /// Ether or tokens move differently.
    Assets,
    /// The return data differs.
    ReturnData,
    /// A state variable gets another value.
    Storage,
    /// The events differ.
    Events,
    /// The call reverts with other data.
    RevertReason,
}

impl ChangeKind {
    /// The kind's name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::BrokenRule => "broken-rule",
            Self::AccessOpened => "access-opened",
            Self::AssetGain => "asset-gain",
            Self::NowSucceeds => "now-succeeds",
            Self::NowReverts => "now-reverts",
            Self::Assets => "assets",
            Self::ReturnData => "return-data",
            Self::Storage => "storage",
            Self::Events => "events",
            Self::RevertReason => "revert-reason",
        }
    }
}

/// A difference between the baseline and the current build.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Change {
    /// Identifies the change within a report.
    pub id: String,
    /// The kind of difference.
    pub kind: ChangeKind,
    /// A warning or a hint.
    pub level: Level,
    /// The reason given by the comment that accepts the change and lowers it to a hint, if any.
    pub ignored: Option<String>,
    /// The name by which a comment accepts it: `take/sum-held-total`.
    pub name: String,
    /// For a call that now reverts, the name by which a comment accepts that all calls of the function do. `None` if one does.
    pub name_if_always_reverts: Option<String>,
    /// The first edited function that the call runs.
    pub edit: Edit,
    /// The contract that is called.
    pub contract: String,
    /// The function that is called.
    pub function: String,
    /// The difference in one line, with code in backticks.
    pub message: String,
    /// The baseline's behaviour, one observable per line.
    pub before: Vec<String>,
    /// The current build's behaviour, one observable per line.
    pub after: Vec<String>,
    /// The calls, as they run on the current build.
    pub story: Story,
    /// The same calls as data.
    pub sequence: Sequence,
    /// The world in which the calls run.
    pub harness: Arc<Harness>,
    pub(super) edits: Vec<EditId>,
    /// Whether the change was seen in a test or in `setUp()`. An example with a direct call supersedes it.
    pub(super) is_indirect: bool,
    pub(super) assertions: [Vec<Assertion>; 2],
    pub(super) rule: Option<BrokenRule>,
}

/// The learned rule that a change breaks.
#[derive(Debug, Clone)]
pub(super) struct BrokenRule {
    pub(super) id: RuleId,
    pub(super) form: &'static str,
    pub(super) is_about_access: bool,
    pub(super) text: String,
    pub(super) annotation: Option<String>,
}

impl Change {
    /// Whether it breaks a rule or opens access, and no comment accepts that. An asset gain may be what the edit is for.
    pub fn fails_check(&self) -> bool {
        self.kind <= ChangeKind::AccessOpened && self.level.is_serious()
    }

    /// The form of the rule that it breaks, if it breaks one.
    pub fn rule_form(&self) -> Option<&'static str> {
        self.rule.as_ref().map(|rule| rule.form)
    }

    /// The words before its message in a summary. A broken rule needs none.
    pub fn prefix(&self) -> &'static str {
        if self.rule.is_some() { "" } else { "behaviour changed: " }
    }

    /// The broken rule as an annotation on the contract of the [`harness`](Self::harness), if one can state it.
    pub fn annotation(&self) -> Option<&str> {
        self.rule.as_ref()?.annotation.as_deref()
    }

    /// Whether the example calls the function itself, and no test.
    pub fn is_direct(&self) -> bool {
        !self.is_indirect
    }

    /// The behaviour of both builds and the call sequence, as indented lines.
    pub fn details(&self) -> String {
        let [before, after] = [&self.before, &self.after].map(|lines| lines.join("\n          "));
        let ignored = self.ignored.as_ref().map(|reason| format!("  ignored: {reason}\n")).unwrap_or_default();
        format!("  before: {before}\n  after:  {after}\n{}{ignored}", self.story.to_text())
    }

    /// The details as a Markdown code block.
    pub fn details_as_markdown(&self) -> String {
        format!("```text\n{}```\n", self.details().replace('`', "'"))
    }

    /// The path of the test file for this change.
    pub fn test_path(&self, project: &Project) -> PathBuf {
        test_path(&self.harness, project)
    }

    /// A Foundry test that passes on this version and fails on the other. `existing` is the text of the test file, if
    /// it exists.
    ///
    /// # Errors
    ///
    /// If no test can distinguish the two versions, or the test cannot be added to the file.
    pub fn pin(
        &self,
        version: Version,
        project: &Project,
        existing: Option<&str>,
    ) -> Result<RegressionTest, RegressionError> {
        if let Some(why) = self.why_no_test() {
            return Err(RegressionError::NotVisible { why });
        }
        let assertions = &self.assertions[version as usize];
        let naming = self.test_name_and_expectation(version);
        pinning_test((&self.harness, &self.sequence), naming, assertions, project, existing)
    }

    /// The reason why no test can tell the two versions apart, if there is one.
    pub fn why_no_test(&self) -> Option<&'static str> {
        if self.is_indirect {
            Some("an existing test shows this change; add the assertion there")
        } else if self.sequence.transactions.is_empty() {
            Some("the change is in the deployment")
        } else if self.assertions[0] != self.assertions[1] {
            None
        } else if self.rule.is_some() {
            Some("a test cannot read the values of this rule")
        } else {
            Some("the last call differs only in variables that have moved")
        }
    }

    fn test_name_and_expectation(&self, version: Version) -> (String, String) {
        let function = &self.function;
        let (name, expected) = match (version, &self.rule) {
            (Version::Before, Some(rule)) => ("keepsRule", format!("keeps {}", rule.text)),
            (Version::Before, None) => ("old_behaviour", self.before.join("; ")),
            (Version::After, _) => ("new_behaviour", self.after.join("; ")),
        };
        (format!("test_{function}_{name}"), format!("{function} {expected}"))
    }

    /// Compiles a test from [`Change::pin`] and runs it on the current code, in Bellwether's EVM. Writes nothing into
    /// the project.
    ///
    /// # Errors
    ///
    /// If the test does not compile, if it pins the new behaviour and fails, or if it pins the old behaviour and does
    /// not fail at its own check.
    pub fn verify(
        &self,
        version: Version,
        test: &RegressionTest,
        project: &Project,
        existing: Option<&str>,
        compiler: &mut Compiler,
    ) -> Result<Verified, VerifyError> {
        let (calls, text) = ((&*self.harness, &self.sequence), test.change.apply(existing.unwrap_or_default()));
        verify_pin(calls, project, compiler, (&test.path, &text), &test.name, version == Version::After)
    }
}
