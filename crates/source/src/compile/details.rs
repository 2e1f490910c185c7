//! [`BuildDetails`] is the private part of a [`Build`]. Callers pass builds to campaigns and may write them as struct
//! literals, so a wrapper type or a new field would break the public API. The details are therefore attached to the
//! first source's line index, the only opaque value that a build does not share.

use super::{
    annotations::Annotations,
    build::{Build, Contract, SourceRange},
};
use crate::project::{Project, ToolSettings};
use std::{collections::BTreeSet, sync::Arc};

/// Build data that is not part of the public struct. New fields go here.
struct BuildDetails {
    tools: Arc<ToolSettings>,
    annotations: Arc<Annotations>,
}

impl Build {
    /// `None` if the build has no sources or was not produced by a compiler.
    fn details(&self) -> Option<&BuildDetails> {
        self.sources.first()?.lines.attachment()
    }

    /// The settings of the project's other tools.
    #[doc(hidden)]
    pub fn tools(&self) -> Arc<ToolSettings> {
        self.details().map(|it| it.tools.clone()).unwrap_or_default()
    }

    /// The annotations of all sources.
    #[doc(hidden)]
    pub fn annotations(&self) -> Arc<Annotations> {
        self.details().map(|it| it.annotations.clone()).unwrap_or_default()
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
        if let Some(first) = self.sources.first() {
            first.lines.attach(BuildDetails { tools: tools.into(), annotations: annotations.into() });
        }
        self
    }
}
