//! Attaches a project's [`ToolSettings`] and [`Annotations`] to its builds. [`Build`] is a released struct with only public fields and
//! cannot take more, so they are kept beside it, for as long as its first source lives.

use super::{
    annotations::Annotations,
    build::{Build, Contract, Source, SourceRange},
};
use crate::project::{Project, ToolSettings};
use std::{
    collections::BTreeSet,
    sync::{Arc, PoisonError, RwLock, Weak},
};

type Attached = (Arc<ToolSettings>, Arc<Annotations>);

static ATTACHED: RwLock<Vec<(Weak<Source>, Attached)>> = RwLock::new(Vec::new());

impl Build {
    /// The defaults for a build that no compiler made.
    fn attached(&self) -> Attached {
        let first = self.sources.first().map(Arc::as_ptr);
        let attached = ATTACHED.read().unwrap_or_else(PoisonError::into_inner);
        attached.iter().find(|(source, _)| Some(source.as_ptr()) == first).map(|(_, it)| it.clone()).unwrap_or_default()
    }

    /// The settings of the project's other tools.
    pub(crate) fn tools(&self) -> Arc<ToolSettings> {
        self.attached().0
    }

    pub(crate) fn annotations(&self) -> Arc<Annotations> {
        self.attached().1
    }

    /// The annotations that are not checked because of an error, each with the message.
    #[doc(hidden)]
    pub fn annotation_errors(&self) -> BTreeSet<(SourceRange, String)> {
        let annotations = self.annotations();
        let errors = annotations.all.values().filter_map(|it| Some((it.range(), it.operands.as_ref().err()?)));
        errors.map(|(range, why)| (range, format!("invalid annotation: {why}"))).collect()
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

    pub(super) fn with(self, tools: ToolSettings, annotations: Annotations) -> Self {
        let mut attached = ATTACHED.write().unwrap_or_else(PoisonError::into_inner);
        attached.retain(|(source, _)| source.strong_count() > 0);
        attached.extend(self.sources.first().map(|first| (Arc::downgrade(first), (tools.into(), annotations.into()))));
        self
    }
}
