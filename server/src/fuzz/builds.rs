//! The [`Builds`] of a run that fuzzes the sources while solc still works on the tests, or on the via-IR build.

use anyhow::{Context, Result};
use bellwether_finding::Finding;
use bellwether_source::{
    compile::{Build, Compiler, CompilerEvent, IncrementalCompiler},
    project::Project,
};
use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{Arc, mpsc},
    time::Duration,
};

/// Successive builds of one project, each more complete than the last.
pub(super) struct Builds {
    compiler: IncrementalCompiler,
    ready: mpsc::Receiver<()>,
    /// The files whose findings need confirmation on a via-IR build.
    to_confirm: BTreeSet<String>,
    /// Whether `to_confirm` has grown since the last build.
    has_more_to_confirm: bool,
}

impl Builds {
    /// Runs the first build, which includes `file` if given.
    pub(super) fn start(compiler: Compiler, project: &Project, file: Option<PathBuf>) -> Result<(Self, Arc<Build>)> {
        let (send, ready) = mpsc::channel();
        let listener = move |event| {
            if event == CompilerEvent::Ready {
                // The receiver is gone once the run is over.
                let _ = send.send(());
            }
        };
        let mut compiler =
            IncrementalCompiler::new(compiler, listener).context("cannot start the compiler's thread")?;
        compiler.focus(file);
        let build = Arc::new(compiler.build(project, &|| false));
        Ok((Self { compiler, ready, to_confirm: BTreeSet::new(), has_more_to_confirm: false }, build))
    }

    /// Whether another build will follow.
    pub(super) fn is_pending(&self) -> bool {
        self.has_more_to_confirm || self.compiling().is_some()
    }

    /// A description of the background compilation, if any.
    pub(super) fn compiling(&self) -> Option<&str> {
        self.compiler.in_background()
    }

    /// Requests a via-IR build to confirm a finding. Returns true if no confirmation is needed.
    pub(super) fn confirm(&mut self, finding: &Finding, project: &Project) -> bool {
        self.finalize(&finding.awaits_via_ir(project))
    }

    /// Requests the final build of these provisional files. Returns true if there are none.
    pub(super) fn finalize(&mut self, files: &BTreeSet<String>) -> bool {
        self.has_more_to_confirm |= !files.is_subset(&self.to_confirm);
        self.to_confirm.extend(files.iter().cloned());
        files.is_empty()
    }

    /// The next build, if there is one within `wait`.
    pub(super) fn next(&mut self, project: &Project, wait: Duration) -> Option<Arc<Build>> {
        if !std::mem::take(&mut self.has_more_to_confirm) {
            self.ready.recv_timeout(wait).ok()?;
        }
        self.compiler.confirm(self.to_confirm.clone());
        Some(Arc::new(self.compiler.build(project, &|| false)))
    }
}
