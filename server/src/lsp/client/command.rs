//! The commands of `workspace/executeCommand`. A [`Control`] changes the server's state; the others back code actions
//! and lenses, and send a request to the client. The VS Code extension's palette commands share these names.

/// Writes a regression test. Argument: the finding's id.
pub(crate) const WRITE_TEST: &str = "bellwether.writeRegressionTest";

/// Inserts a suppression comment. Argument: the finding's id.
pub(crate) const WRITE_IGNORE: &str = "bellwether.writeIgnoreComment";

/// Opens a regression test. Arguments: a file and a position.
pub(crate) const SHOW_TEST: &str = "bellwether.showRegressionTest";

/// Shows a finding. Argument: its id.
pub(crate) const SHOW_FINDING: &str = "bellwether.showFinding";

/// Shows its argument as a message. Used by lenses without a finding.
pub(crate) const EXPLAIN: &str = "bellwether.explain";

/// Writes a test for one side of a behaviour change. Arguments: the change's id, and `before` or `after`.
pub(crate) const PIN_BEHAVIOUR: &str = "bellwether.pinBehaviour";

/// Inserts a comment that accepts a behaviour change. Arguments: the change's id, and `all` for all changes of its edit.
pub(crate) const IGNORE_CHANGE: &str = "bellwether.ignoreChange";

/// Inserts suggested annotations. Arguments: a file and the name of a contract in it.
pub(crate) const SUGGEST: &str = "bellwether.suggestAnnotations";

/// Inserts the annotation of a fact. Argument: its id.
pub(crate) const KEEP_FACT: &str = "bellwether.keepFact";

/// Finishes the regression test of a fixed finding. Argument: the id of that finding.
pub(crate) const FINISH_TEST: &str = "bellwether.finishTest";

/// Writes a test that pins a fact. Argument: its id.
pub(crate) const PIN_FACT: &str = "bellwether.pinFact";

/// Starts mutation testing. Arguments: a file, and optionally the name of a function in it.
pub(crate) const MUTATE: &str = "bellwether.mutate";

/// Writes a test that kills a mutant. Argument: its id.
pub(crate) const WRITE_MUTANT_TEST: &str = "bellwether.writeMutantTest";

/// Runs and records a Hardhat project's tests. Argument: the path of its root.
pub(crate) const RECORD: &str = "bellwether.record";

/// Client-side: shows a finding's trace. Argument: its id.
pub(crate) const OPEN_TRACE: &str = "bellwether.openTrace";

/// Client-side: copies a finding as JSON. Argument: its id.
pub(crate) const COPY_FINDING: &str = "bellwether.copyFinding";

/// Client-side: starts the debugger. Argument: the parameters of `bellwether/debugConfiguration`.
pub(crate) const DEBUG: &str = "bellwether.debug";

/// Shows the values of a run through a line. Arguments: a file and the line, from 0.
pub(crate) const SHOW_RUN: &str = "bellwether.showRun";

/// A command that changes what the server does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Control {
    /// Pauses fuzzing until `Resume`.
    Pause,
    /// Resumes fuzzing, or starts it in manual mode.
    Resume,
    /// Clears the findings and the corpus.
    Clear,
    /// Shows or hides the target lines of the last save.
    ShowTargets,
    /// Accepts the hints of all edits.
    AcceptBehaviour,
    /// Undoes that, or else the last acceptance of one edit.
    UndoAcceptance,
    /// Asks the user to trust the workspaces that need it.
    AskForTrust,
    /// Hides the values of the run through a line.
    HideRun,
}

impl Control {
    /// All control commands, in the order advertised to the client.
    pub(crate) const ALL: [Self; 8] = [
        Self::Pause,
        Self::Resume,
        Self::Clear,
        Self::ShowTargets,
        Self::AcceptBehaviour,
        Self::UndoAcceptance,
        Self::AskForTrust,
        Self::HideRun,
    ];

    /// The command's name in the protocol.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Pause => "bellwether.pause",
            Self::Resume => "bellwether.resume",
            Self::Clear => "bellwether.clear",
            Self::ShowTargets => "bellwether.showTargets",
            Self::AcceptBehaviour => "bellwether.acceptBehaviour",
            Self::UndoAcceptance => "bellwether.undoAcceptance",
            Self::AskForTrust => "bellwether.askForTrust",
            Self::HideRun => "bellwether.hideRun",
        }
    }

    /// Parses a command name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|control| control.name() == name)
    }
}
