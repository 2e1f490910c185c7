//! Where the world of a harness comes from.

use super::{Harness, HarnessKind, source::WorldSource};
use crate::{
    recording::{self, Recording},
    world::foundry::{is_dedicated_world, is_script},
};

impl Harness {
    /// The source of the planned setup.
    pub fn source(&self) -> WorldSource {
        if self.kind == HarnessKind::Properties
            || self.suite.is_some_and(|suite| is_dedicated_world(&self.build, suite))
        {
            WorldSource::Stated
        } else if self.has_fixed_setup() {
            WorldSource::Observed
        } else if self.configured_calls > 0 || !self.calls.fixed_arguments.is_empty() {
            WorldSource::Stated
        } else {
            WorldSource::Inferred
        }
    }

    /// Whether a deploy script builds the world, so that each of its calls is a transaction on a real chain.
    pub fn is_scripted(&self) -> bool {
        self.suite.is_some_and(|suite| is_script(&self.build, suite))
            || self.recorded().is_some_and(|it| has_no_tests(&it.history.recording))
    }

    /// The worlds of the project's deploy scripts, and of its recorded deployments of this contract, each with its name.
    pub fn deployments(&self) -> impl Iterator<Item = (String, Self)> {
        let Self { build, programs, contract, .. } = self;
        let scripts = build.contract_ids().filter(|id| is_script(build, *id)).filter_map(|id| {
            Some((build.contract(id).name.clone(), Self::new(build.clone(), programs.clone(), id).ok()?))
        });
        scripts.chain(recording::files(&build.root).into_iter().filter_map(move |path| {
            let file = Recording::read(&path).ok().filter(has_no_tests).and(path.file_name()?.to_str())?;
            Some((file.to_owned(), Self::recorded_at(&build.root, file, (build, programs), *contract).ok()?))
        }))
    }
}

fn has_no_tests(recording: &Recording) -> bool {
    recording.complete && matches!(&recording.segments[..], [only] if only.fixture && only.name.is_empty())
}
