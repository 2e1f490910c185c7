//! The Echidna and Medusa configurations of a [`Project`].

use super::{
    crytic::{self, CryticConfig, Tool},
    keys::KeyProblem,
    model::Project,
    warning::ProjectWarning,
};
use std::{path::Path, sync::Arc};

impl Project {
    /// Whether a file has the name or the keys of a configuration of Echidna or Medusa.
    pub fn is_harness_config(file: &Path) -> bool {
        crytic::tool_by_name_or_keys(file, file).is_some()
    }

    /// Runs only the Foundry tests whose signature matches, in place of the `match_test` of `foundry.toml`.
    ///
    /// # Errors
    ///
    /// Why the text is no regular expression.
    pub fn match_test(&mut self, regex: &str) -> Result<(), String> {
        let regex = regex::Regex::new(regex).map_err(|error| error.to_string())?;
        self.tools.filter.test.only = Some(super::test_filter::Pattern::Regex(regex));
        Ok(())
    }

    /// Applies `file` to all harnesses, in place of the configurations that were found. A `.json` file is Medusa's, any other Echidna's.
    ///
    /// # Errors
    ///
    /// If the file cannot be read or parsed.
    pub fn use_harness_config(&mut self, file: &Path) -> Result<(), ProjectWarning> {
        let tool =
            if file.extension().is_some_and(|extension| extension == "json") { Tool::Medusa } else { Tool::Echidna };
        let (config, problems) = crytic::read(file, self.relative(file), tool)?;
        self.warnings.retain(|warning| !warning.file.as_deref().is_some_and(Self::is_harness_config));
        self.warn_about_keys(file, problems);
        self.tools.crytic = vec![Arc::new(CryticConfig { scope: String::new(), ..config })];
        self.properties = crytic::at_root(&self.tools.crytic);
        Ok(())
    }

    fn warn_about_keys(&mut self, file: &Path, problems: Vec<KeyProblem>) {
        for KeyProblem { kind, line, message } in problems {
            self.warn(kind, ProjectWarning { file: Some(file.to_owned()), line, message });
        }
    }

    pub(super) fn read_harness_configs(&mut self) {
        for (file, tool) in crytic::find(&self.root, &self.files_and_tests()) {
            match crytic::read(&file, self.relative(&file), tool) {
                Ok((config, problems)) => {
                    self.tools.crytic.push(Arc::new(config));
                    self.warn_about_keys(&file, problems);
                }
                Err(error) => {
                    self.warnings.push(ProjectWarning { message: error.message + "; it is ignored", ..error });
                }
            }
        }
        self.properties = crytic::at_root(&self.tools.crytic);
    }
}
