//! Attaches a project's [`ToolSettings`] to its builds. [`Build`] is a released struct with only public fields and cannot take
//! another, so the settings are kept beside it, for as long as its first source lives.

use super::build::{Build, Source};
use crate::project::ToolSettings;
use std::sync::{Arc, PoisonError, RwLock, Weak};

static ATTACHED: RwLock<Vec<(Weak<Source>, Arc<ToolSettings>)>> = RwLock::new(Vec::new());

impl Build {
    /// The settings of the project's other tools; the defaults for a build that no compiler made.
    pub(crate) fn tools(&self) -> Arc<ToolSettings> {
        let first = self.sources.first().map(Arc::as_ptr);
        let attached = ATTACHED.read().unwrap_or_else(PoisonError::into_inner);
        attached.iter().find(|(source, _)| Some(source.as_ptr()) == first).map(|(_, it)| it.clone()).unwrap_or_default()
    }

    pub(super) fn with_tools(self, tools: ToolSettings) -> Self {
        let mut attached = ATTACHED.write().unwrap_or_else(PoisonError::into_inner);
        attached.retain(|(source, _)| source.strong_count() > 0);
        attached.extend(self.sources.first().map(|first| (Arc::downgrade(first), Arc::new(tools))));
        self
    }
}
