//! Unsaved text is compiled ahead of the save or, with `run = "onType"`, fuzzed.

use super::FuzzedProject;
use crate::lsp::{client::settings::ClientSettings, documents::Documents};
use bellwether_source::{compile::is_complete, project::Run};
use std::path::Path;

impl FuzzedProject {
    /// Updates the project's unsaved texts after a pause in typing. If a text does not parse, its previous version is
    /// kept.
    pub(in crate::lsp) fn typed(&mut self, documents: &Documents, settings: &ClientSettings, paused: bool) {
        let Some(compiled) = self.results.compiled.clone() else { return };
        let before = self.unsaved.clone();
        for (path, document) in documents.unsaved() {
            let built = compiled.build.source_at(path).map(|id| &*compiled.build.source(id).text);
            let is_own = built.is_some() || compiled.build.failed.contains(&compiled.project.relative(path));
            let text = document.text();
            let is_new = self.unsaved.get(path).map(|known| &**known).or(built) != Some(&text);
            if is_own && is_new && is_complete(&text, built) {
                self.unsaved.insert(path.clone(), text.into());
            }
        }
        if self.unsaved == before {
            return;
        }
        if compiled.project.config.run == Some(Run::OnType) {
            self.request("typing paused", settings, paused);
        } else if !paused && compiled.project.config.run.is_none_or(|run| run == Run::OnSave) {
            self.builder.draft(self.unsaved.clone());
        }
    }

    /// Forgets the unsaved text of a file that was saved or closed. Returns whether builds used it.
    pub(in crate::lsp) fn forget_unsaved(&mut self, path: &Path) -> bool {
        self.unsaved.remove(path).is_some() && self.runs_on_type()
    }

    pub(in crate::lsp) fn runs_on_type(&self) -> bool {
        self.results.compiled.as_ref().is_some_and(|compiled| compiled.project.config.run == Some(Run::OnType))
    }
}
