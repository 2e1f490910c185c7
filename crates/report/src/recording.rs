//! Suggests a recording where the inferred worlds of a Hardhat project leave code shut.

use super::{ContractResult, Report};
use bellwether_source::project::Project;
use bellwether_world::recording;

impl Report {
    /// Adds the suggestion for a project whose campaign was added, unless it has a recording.
    pub fn suggest_recording(&mut self, name: &str, project: &Project) {
        let is_shut =
            |it: &ContractResult| it.project == name && (it.cannot_be_fuzzed || !self.never_succeeded(it).is_empty());
        if self.contracts.iter().any(is_shut)
            && Project::HARDHAT_CONFIGS.iter().any(|config| project.root.join(config).is_file())
            && recording::files(&project.root).is_empty()
        {
            self.notes
                .push(format!("{name}: to fuzz what its tests deploy, run `bellwether record -- npx hardhat test`"));
        }
    }
}
