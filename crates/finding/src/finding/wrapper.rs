//! Findings of generated wrappers. A wrapper ignores the preconditions and access control that real callers add, so none is an error.

use super::model::Finding;
use crate::{compile::wrapped_file, harness::Harness, oracle::Violation, project::Level};

/// The oracles whose findings do not depend on who may call a function.
const ORACLES: [&str; 6] =
    ["annotation", "assertion", "compiler-check", "checked-arithmetic", "overflow", "uninitialized-storage"];

/// Whether a violation says nothing about the project, because a wrapper causes it or contains it.
pub(super) fn is_caused_by_wrapper(harness: &Harness, violation: &Violation) -> bool {
    let file = &harness.build.source(violation.place.source).name;
    wrapped_file(file) != file || (harness.build.is_wrapper(harness.contract) && !ORACLES.contains(&violation.oracle))
}

impl Finding {
    /// Lowers the level of a wrapper's finding, and says why.
    pub(super) fn capped_for_wrapper(self) -> Self {
        if !self.harness.build.is_wrapper(self.harness.contract) {
            return self;
        }
        let most = self.most.max(match self.violation.oracle {
            _ if self.has_real_caller() => Level::Hint,
            "annotation" | "assertion" => Level::Warning,
            _ => Level::Information,
        });
        let because =
            format!("{} It was called through a generated wrapper; real callers may exclude this input.", self.because);
        Self { most, level: self.level.max(most), because, ..self }
    }

    /// Whether a production contract contains the failing code, which is then also fuzzed with real preconditions.
    fn has_real_caller(&self) -> bool {
        let (build, place) = (&self.harness.build, &self.violation.place);
        let Some(function) = build.source(place.source).ast.function_at(place.span) else { return false };
        let callers = build.contract_ids().filter(|id| !build.is_wrapper(*id)).map(|id| build.contract(id));
        let callers = callers.filter(|it| it.is_deployable() && !build.source(it.source).is_test);
        let mut code = callers.flat_map(|it| it.runtime.map.iter().chain(&it.creation.map));
        code.any(|it| it.source == Some(place.source) && function.span.contains(it.span))
    }
}
