//! Attaches a project's [`ToolSettings`] to its builds. [`Build`] is a released struct with only public fields and cannot take
//! another, so the settings are kept beside it, for as long as its first source lives.

use super::build::{Build, Contract, Source};
use crate::project::{Project, ToolSettings};
use std::{
    collections::BTreeSet,
    sync::{Arc, PoisonError, RwLock, Weak},
};

static ATTACHED: RwLock<Vec<(Weak<Source>, Arc<ToolSettings>)>> = RwLock::new(Vec::new());

impl Build {
    /// The settings of the project's other tools; the defaults for a build that no compiler made.
    pub(crate) fn tools(&self) -> Arc<ToolSettings> {
        let first = self.sources.first().map(Arc::as_ptr);
        let attached = ATTACHED.read().unwrap_or_else(PoisonError::into_inner);
        attached.iter().find(|(source, _)| Some(source.as_ptr()) == first).map(|(_, it)| it.clone()).unwrap_or_default()
    }

    /// Whether the project's settings for a contract's file ask for via-IR.
    pub(crate) fn wants_via_ir(&self, contract: &Contract, project: &Project) -> bool {
        let (mut closure, mut open) = (BTreeSet::new(), vec![contract.source]);
        while let Some(source) = open.pop().map(|id| self.source(id)) {
            if closure.insert(source.name.as_str()) {
                open.extend(&source.imports);
            }
        }
        let (profile, _) =
            project.profile_of(&self.source(contract.source).name, &Vec::from_iter(closure)).unwrap_or_default();
        project.code_options(profile, &contract.solc).via_ir == Some(true)
    }

    pub(super) fn with_tools(self, tools: ToolSettings) -> Self {
        let mut attached = ATTACHED.write().unwrap_or_else(PoisonError::into_inner);
        attached.retain(|(source, _)| source.strong_count() > 0);
        attached.extend(self.sources.first().map(|first| (Arc::downgrade(first), Arc::new(tools))));
        self
    }
}
