//! A [`RunSetup`] is what each subcommand that searches starts from: the project with the command line's settings, a
//! compiler toolchain, and the flag that Ctrl+C sets.

use crate::{search_arguments::SearchArguments, trust};
use anyhow::{Context, Result};
use bellwether_source::writes;
use bellwether_source::{
    compile::{Compiler, Timeouts, Toolchain},
    project::Project,
};
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

pub(crate) struct RunSetup {
    pub(crate) project: Project,
    pub(crate) interrupted: Arc<AtomicBool>,
    toolchain: Toolchain,
    trusted: bool,
}

impl RunSetup {
    /// Opens the project at `path`, lets `adapt` change it, and prints the warnings about its settings.
    pub(crate) fn open(path: &Path, search: &SearchArguments, adapt: impl FnOnce(Project) -> Project) -> Result<Self> {
        let toolchain = Toolchain::waiting(Timeouts::default());
        let interrupted = on_interrupt(&toolchain)?;
        let project = adapt(search.open(path)?);
        writes::remove_half_written(&project.tests);
        Ok(Self::of(project, search, &toolchain, &interrupted))
    }

    /// The setup for one of the projects of a run. Prints the warnings about its settings.
    pub(crate) fn of(
        project: Project,
        search: &SearchArguments,
        toolchain: &Toolchain,
        interrupted: &Arc<AtomicBool>,
    ) -> Self {
        trust::print_warnings(&project);
        Self { project, interrupted: interrupted.clone(), toolchain: toolchain.clone(), trusted: search.trust }
    }

    pub(crate) fn compiler(&self) -> Compiler {
        Compiler::of_project(&self.toolchain, &self.project, self.trusted)
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.load(Ordering::SeqCst)
    }
}

/// Returns a flag that is set on Ctrl-C or SIGTERM. The signal handler also stops the compilers.
pub(crate) fn on_interrupt(toolchain: &Toolchain) -> Result<Arc<AtomicBool>> {
    let interrupted = Arc::new(AtomicBool::new(false));
    let flag = interrupted.clone();
    let compilers = toolchain.clone();
    let interrupt = move || {
        flag.store(true, Ordering::SeqCst);
        // The compiler processes do not receive the signal.
        compilers.stop();
    };
    ctrlc::set_handler(interrupt).context("cannot listen for Ctrl-C")?;
    Ok(interrupted)
}
