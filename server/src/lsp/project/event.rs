//! A [`ProjectEvent`] comes from a project's builder thread or fuzzing threads.

use super::{build::Built, measured::Measured, mutation::Mutated};
use crate::baseline::Texts;
use bellwether_diff::StaleAcceptance;
use bellwether_finding::Finding;
use bellwether_fuzzer as fuzz;
use bellwether_source::compile::CompilerEvent;
use bellwether_world::harness::Harness;
use std::{path::PathBuf, sync::Arc};

/// A project's id, assigned in order of opening and never reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProjectId(pub(crate) usize);

/// An event from a project's threads.
#[derive(Debug)]
pub(crate) enum ProjectEvent {
    /// A build has finished. If it differs from the previous build, the findings are replayed next.
    Built(Box<Built>),
    /// The previous build's findings were replayed. `findings` holds the findings that still fail plus any new ones,
    /// and `harnesses` the contracts now being fuzzed.
    Replayed { generation: u64, findings: Vec<Arc<Finding>>, harnesses: Vec<Arc<Harness>>, measured: Box<Measured> },
    /// The compiler started a build or finished a background compilation.
    Compiler(CompilerEvent),
    /// The build with id `build` is compared with the named `baseline`; `None` means no comparison.
    Comparing { build: String, baseline: Option<String> },
    /// The user has accepted the hints of these sources; `None` once that has ended.
    Accepted(Option<Arc<Texts>>),
    /// The comments that accept nothing have changed.
    StaleAcceptances(Vec<StaleAcceptance>),
    /// The files that the baseline lacks.
    NewFiles(Vec<PathBuf>),
    /// The comparison found or shrank a change.
    BehaviourChanged,
    /// The calls of new findings were run on the baseline.
    ReplayedOnBaseline { generation: u64, replays: Vec<BaselineReplay> },
    /// A request for mutation testing has ended.
    Mutated(Box<Mutated>),
    /// Files have changed on disk that the client does not watch.
    FilesChanged,
    /// The builder is idle again.
    BuilderIdle,
    /// An event from the campaign.
    Fuzzed(fuzz::Event),
}

/// The result for a finding whose world the comparison covers.
#[derive(Debug)]
pub(crate) struct BaselineReplay {
    pub(super) finding: String,
    pub(super) fails_on_baseline: bool,
}

/// Receives a project's events. It is called on the project's threads and does not block.
#[derive(Clone)]
pub(crate) struct EventSink(Arc<dyn Fn(ProjectEvent) + Send + Sync>);

impl std::fmt::Debug for EventSink {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("EventSink")
    }
}

impl EventSink {
    /// A sink that hands each event to `listener`.
    pub(crate) fn new(listener: impl Fn(ProjectEvent) + Send + Sync + 'static) -> Self {
        Self(Arc::new(listener))
    }

    /// Sends an event.
    pub(crate) fn emit(&self, event: ProjectEvent) {
        (self.0)(event);
    }
}
