//! [`BuildDetails`] is the private part of a [`Build`]. Callers pass builds to campaigns and may write them as struct
//! literals, so a wrapper type or a new field would break the public API. The details are therefore attached to the
//! first source's line index, the only opaque value that a build does not share.

mod derived;
mod on_demand;

use super::{
    annotations::Annotations,
    build::{Build, Contract, ContractId, SourceId, SourceRange},
    standard_json::CodeGeneration,
};
use crate::project::{Project, ToolSettings};
use bellwether_syntax::file_semantics::FileSemantics;
use derived::Derived;
pub(super) use on_demand::OnDemand;
use parking_lot::Mutex;
use std::{
    any::Any,
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

/// Bounds the memory for artifact names that a fuzz test builds from its input.
const MAX_USED_ARTIFACTS: usize = 1024;

/// Something that is known about the setup of a test contract.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SetupFact {
    /// It fails in a cheatcode, as for a missing endpoint. That does not depend on the build.
    CheatcodeError,
    /// It may work under forge, but needs a cheatcode or the state of a fork that is not available here.
    Unsupported,
    /// It has worked before, so that a revert in it is a fault of the code. Record this before the world is planned.
    HasWorked,
}

/// Build data that is not part of the public struct. New fields go here.
struct BuildDetails {
    tools: Arc<ToolSettings>,
    annotations: Arc<Annotations>,
    /// One for each source.
    semantics: Vec<Arc<FileSemantics>>,
    on_demand: OnDemand,
    slow_compilers: Vec<String>,
    fallback: CodeGeneration,
    /// The artifacts that cheatcodes asked for, by the contract that was being run.
    used_artifacts: Mutex<BTreeMap<ContractId, BTreeSet<String>>>,
    setups: Mutex<BTreeSet<(ContractId, SetupFact)>>,
    provisional: OnceLock<BTreeSet<SourceId>>,
    derived: Derived,
}

impl Build {
    /// `None` if the build has no sources or was not produced by a compiler.
    fn details(&self) -> Option<&BuildDetails> {
        self.sources.first()?.lines.attachment()
    }

    /// Caches a fact about the build. `key` names it, with any other inputs.
    #[doc(hidden)]
    pub fn derived<V: Any + Send + Clone>(&self, key: impl Any + Send + Eq, compute: impl FnOnce() -> V) -> V {
        match self.details() {
            Some(details) => details.derived.get(key, compute),
            None => compute(),
        }
    }

    /// The settings of the project's other tools.
    #[doc(hidden)]
    pub fn tools(&self) -> Arc<ToolSettings> {
        self.details().map(|detail| detail.tools.clone()).unwrap_or_default()
    }

    /// The annotations of all sources.
    #[doc(hidden)]
    pub fn annotations(&self) -> Arc<Annotations> {
        self.details().map(|detail| detail.annotations.clone()).unwrap_or_default()
    }

    /// A message for each compiler that ran from npm because its download failed.
    #[doc(hidden)]
    pub fn slow_compilers(&self) -> &[String] {
        self.details().map_or(&[], |details| &details.slow_compilers)
    }

    /// The last mode that any file needed after "stack too deep"; `Configured` if none did.
    pub(super) fn fallback(&self) -> CodeGeneration {
        self.details().map_or(CodeGeneration::Configured, |details| details.fallback)
    }

    /// Whether any file was "stack too deep" with the project's settings, and compiled with the optimizer or via-IR instead.
    #[doc(hidden)]
    pub fn was_stack_too_deep(&self) -> bool {
        self.fallback() > CodeGeneration::Configured
    }

    pub(super) fn file_semantics(&self, source: SourceId) -> Option<&FileSemantics> {
        self.details()?.semantics.get(source.0 as usize).map(Arc::as_ref)
    }

    /// The annotations that are not checked because of an error, each with the message.
    #[doc(hidden)]
    pub fn annotation_errors(&self) -> BTreeSet<(SourceRange, String)> {
        let annotations = self.annotations();
        let errors = annotations.all.values().filter_map(|it| Some((it.range(), it.operands.as_ref().err()?)));
        errors.map(|(range, why)| (range, format!("invalid annotation: {why}"))).collect()
    }

    /// Whether the project's settings for a contract's file ask for via-IR.
    #[doc(hidden)]
    pub fn wants_via_ir(&self, contract: &Contract, project: &Project) -> bool {
        let closure = self.imported_by(contract.source).into_iter().map(|id| self.source(id).name.as_str());
        let (profile, _) =
            project.profile_of(&self.source(contract.source).name, &Vec::from_iter(closure)).unwrap_or_default();
        project.code_options(profile, &contract.solc).via_ir == Some(true)
    }

    /// The sources whose code may behave differently from the project's own build: those compiled without the configured
    /// via-IR, and linked tests that measure gas.
    #[doc(hidden)]
    pub fn provisional(&self) -> &BTreeSet<SourceId> {
        static NONE: BTreeSet<SourceId> = BTreeSet::new();
        self.details().and_then(|it| it.provisional.get()).unwrap_or(&NONE)
    }

    pub(super) fn set_provisional(&self, sources: BTreeSet<SourceId>) {
        if let Some(details) = self.details() {
            details.provisional.get_or_init(|| sources);
        }
    }

    #[doc(hidden)]
    pub fn record_setup_fact(&self, contract: ContractId, fact: SetupFact) {
        if let Some(details) = self.details() {
            details.setups.lock().insert((contract, fact));
        }
    }

    #[doc(hidden)]
    pub fn has_setup_fact(&self, contract: ContractId, fact: SetupFact) -> bool {
        self.details().is_some_and(|details| details.setups.lock().contains(&(contract, fact)))
    }

    /// The provisional files whose final code may deploy a test contract whose setup fails. The reason is not read.
    #[doc(hidden)]
    pub fn awaited_by_setup(&self, contract: ContractId, _why: &str) -> BTreeSet<String> {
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
    #[doc(hidden)]
    pub fn compile_on_demand(
        &self,
        is_wanted: &dyn Fn(&str, &str) -> bool,
    ) -> Result<Vec<(&str, &Arc<Contract>)>, String> {
        self.details().map_or(Ok(Vec::new()), |it| it.on_demand.contracts(self, is_wanted))
    }

    /// Records that a cheatcode asked for an artifact in the world of `user`.
    #[doc(hidden)]
    pub fn record_artifact_use(&self, user: ContractId, artifact: &str) {
        let Some(details) = self.details() else { return };
        let mut all = details.used_artifacts.lock();
        let used = all.entry(user).or_default();
        if used.len() < MAX_USED_ARTIFACTS {
            used.insert(artifact.to_owned());
        }
    }

    /// The artifacts that cheatcodes have asked for in the world of `user`.
    #[doc(hidden)]
    pub fn artifacts_used_by(&self, user: ContractId) -> BTreeSet<String> {
        let all = self.details().map(|detail| detail.used_artifacts.lock());
        all.and_then(|all| all.get(&user).cloned()).unwrap_or_default()
    }

    pub(super) fn with(
        self,
        tools: ToolSettings,
        annotations: Annotations,
        semantics: Vec<Arc<FileSemantics>>,
        on_demand: OnDemand,
        slow_compilers: Vec<String>,
        fallback: CodeGeneration,
    ) -> Self {
        if let Some(first) = self.sources.first() {
            first.lines.attach(BuildDetails {
                tools: tools.into(),
                annotations: annotations.into(),
                semantics,
                on_demand,
                slow_compilers,
                fallback,
                used_artifacts: Mutex::default(),
                setups: Mutex::default(),
                provisional: OnceLock::new(),
                derived: Derived::default(),
            });
        }
        self
    }
}
