//! What a [`Build`] knows besides its sources and contracts: the settings and modes that it was compiled with, and the facts that
//! sessions record about it.

use super::{
    annotations::Annotations,
    build::{Build, Contract, ContractId, SetupFact, SourceId, SourceRange},
    code_generation::CodeGeneration,
};
use crate::project::{Project, ToolSettings};
use std::{any::Any, collections::BTreeSet, sync::Arc};

/// Bounds the memory for artifact names that a fuzz test builds from its input.
const MAX_USED_ARTIFACTS: usize = 1024;

impl Build {
    /// Caches a fact about the build. `key` names it, with any other inputs.
    pub fn derived<V: Any + Send + Clone>(&self, key: impl Any + Send + Eq, compute: impl FnOnce() -> V) -> V {
        self.derived.get(key, compute)
    }

    /// The settings of the project's other tools.
    pub fn tools(&self) -> Arc<ToolSettings> {
        self.tools.clone()
    }

    /// The annotations of all sources.
    pub fn annotations(&self) -> Arc<Annotations> {
        self.annotations.clone()
    }

    /// A message for each compiler that ran from npm because its download failed.
    pub fn slow_compilers(&self) -> &[String] {
        &self.slow_compilers
    }

    /// Whether any file was "stack too deep" with the project's settings, and compiled with the optimizer or via-IR instead.
    pub fn was_stack_too_deep(&self) -> bool {
        self.fallback > CodeGeneration::Configured
    }

    /// The annotations that are not checked because of an error, each with the message.
    pub fn annotation_errors(&self) -> BTreeSet<(SourceRange, String)> {
        let annotations = self.annotations();
        let errors = annotations.all.values().filter_map(|it| Some((it.range(), it.operands.as_ref().err()?)));
        errors.map(|(range, why)| (range, format!("invalid annotation: {why}"))).collect()
    }

    /// Whether the project's settings for a contract's file ask for via-IR.
    pub fn wants_via_ir(&self, contract: &Contract, project: &Project) -> bool {
        let closure = self.imported_by(contract.source).into_iter().map(|id| self.source(id).name.as_str());
        let (profile, _) =
            project.profile_of(&self.source(contract.source).name, &Vec::from_iter(closure)).unwrap_or_default();
        project.code_options(profile, &contract.solc).via_ir == Some(true)
    }

    /// The sources whose code may behave differently from the project's own build: those compiled without the configured
    /// via-IR, and linked tests that measure gas.
    pub fn provisional(&self) -> &BTreeSet<SourceId> {
        static NONE: BTreeSet<SourceId> = BTreeSet::new();
        self.provisional.get().unwrap_or(&NONE)
    }

    pub(super) fn set_provisional(&self, sources: BTreeSet<SourceId>) {
        self.provisional.get_or_init(|| sources);
    }

    pub fn record_setup_fact(&self, contract: ContractId, fact: SetupFact) {
        self.setup_facts.lock().insert((contract, fact));
    }

    pub fn has_setup_fact(&self, contract: ContractId, fact: SetupFact) -> bool {
        self.setup_facts.lock().contains(&(contract, fact))
    }

    /// The provisional files whose final code may deploy a test contract whose setup fails.
    pub fn awaited_by_setup(&self, contract: ContractId) -> BTreeSet<String> {
        let source = self.contract(contract).source;
        if !self.source(source).is_test || self.has_setup_fact(contract, SetupFact::CheatcodeError) {
            return BTreeSet::new();
        }
        self.imported_by(source).intersection(self.provisional()).map(|id| self.source(*id).name.clone()).collect()
    }

    /// Compiles the contracts whose file name and name `is_wanted` accepts, among all that forge compiles, and returns
    /// them with their file names. Their source ids are not this build's.
    ///
    /// # Errors
    ///
    /// Why such a contract has no code.
    pub fn compile_on_demand(
        &self,
        is_wanted: &dyn Fn(&str, &str) -> bool,
    ) -> Result<Vec<(&str, &Arc<Contract>)>, String> {
        self.on_demand.as_ref().map_or(Ok(Vec::new()), |on_demand| on_demand.contracts(self, is_wanted))
    }

    /// Records that a cheatcode asked for an artifact in the world of `user`.
    pub fn record_artifact_use(&self, user: ContractId, artifact: &str) {
        let mut all = self.used_artifacts.lock();
        let used = all.entry(user).or_default();
        if used.len() < MAX_USED_ARTIFACTS {
            used.insert(artifact.to_owned());
        }
    }

    /// The artifacts that cheatcodes have asked for in the world of `user`.
    pub fn artifacts_used_by(&self, user: ContractId) -> BTreeSet<String> {
        self.used_artifacts.lock().get(&user).cloned().unwrap_or_default()
    }
}
