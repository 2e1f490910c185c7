//! Findings of generated wrappers. A wrapper ignores the preconditions and access control that real callers add, so none is an error.

use super::model::Finding;
use bellwether_oracle::oracle::{Violation, traits};
use bellwether_source::{compile::wrapped_file, project::Level};
use bellwether_world::harness::Harness;

/// Whether a violation says nothing about the project, because a wrapper causes it or contains it.
pub(super) fn is_caused_by_wrapper(harness: &Harness, violation: &Violation) -> bool {
    let file = &harness.build.source(violation.place.source).name;
    wrapped_file(file) != file
        || (harness.build.is_wrapper(harness.contract) && !traits(violation.oracle).holds_for_any_caller)
}

impl Finding {
    /// Lowers the level of a wrapper's finding, and says why.
    pub(super) fn capped_for_wrapper(self) -> Self {
        if !self.harness.build.is_wrapper(self.harness.contract) {
            return self;
        }
        let most = self.most.max(match traits(self.violation.oracle).user_check {
            _ if self.has_real_caller() => Level::Hint,
            Some(_) => Level::Warning,
            None => Level::Information,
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
        let callers = callers.filter(|caller| caller.is_deployable() && !build.source(caller.source).is_test);
        let mut code = callers.flat_map(|caller| caller.runtime.map.iter().chain(&caller.creation.map));
        code.any(|it| it.source == Some(place.source) && function.span.contains(it.span))
    }
}
