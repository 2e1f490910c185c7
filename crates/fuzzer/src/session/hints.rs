//! Samples a session's calls, and writes the hint about an invariant that all functions but one preserve.

use super::{model::Session, remarks::Remark};
use bellwether_finding::{HINT, ignored_at, tell};
use bellwether_rules::{Exception, Exceptions};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, InstanceId, Transaction},
};
use std::sync::Arc;

/// The first calls that are sampled for each function, and as many again on new paths. As many later ones follow at this
/// distance, when more accounts have a balance. Heuristic.
const MAX_SAMPLES: u32 = 32;

/// Samples a call that changed storage, unless its function has enough samples.
pub(crate) fn sample_for_hints(session: &Session, state: &State, transaction: &Transaction, is_new_path: bool) {
    let harness = &*session.harness;
    let is_plain = transaction.call.target == InstanceId::MAIN && transaction.is_plain();
    let is_product = harness.kind() == HarnessKind::Contract && !session.role.is_support();
    if !is_plain || !is_product || harness.build.is_wrapper(harness.contract) {
        return;
    }
    let mut samples = session.shared.samples();
    let count = samples.counts.entry((transaction.call, is_new_path)).or_default();
    *count = count.saturating_add(1);
    if *count > MAX_SAMPLES && (*count > MAX_SAMPLES.pow(2) || !count.is_multiple_of(MAX_SAMPLES)) {
        return;
    }
    let exceptions = samples.exceptions.get_or_insert_with(|| Arc::new(Exceptions::new(harness))).clone();
    drop(samples);
    exceptions.sample(harness, &state.snapshot, transaction, || state.sequence_with(transaction));
}

/// A hint for each function that alone makes a rule false, unless the rule is already an annotation.
pub fn hints(session: &Session) -> Vec<Remark> {
    let harness = &*session.harness;
    let Some(exceptions) = session.shared.samples().exceptions.clone() else { return Vec::new() };
    let name = |call: &CallId| format!("`{}`", harness.calls.function(*call).name);
    let hints = exceptions.found(harness).into_iter().filter_map(|exception| {
        let Exception { condition, function, keepers, sequence } = exception;
        let (source, span) = harness.definition(function)?;
        let source =
            Some(harness.build.source(source)).filter(|it| !it.foreign && ignored_at(it, span, HINT).is_none())?;
        let message = format!(
            "`{condition}` is kept by {}, and only {} breaks it: {}. If it must hold, write \
             `/// #invariant {condition};` above the contract `{}`; \
             if not, write `// bellwether-ignore {HINT}: why` above the function",
            Vec::from_iter(keepers.iter().map(name)).join(", "),
            name(&function),
            tell(harness, &sequence).calls(", "),
            harness.compiled().name,
        );
        let (path, file, line) = (source.path.clone(), source.name.clone(), source.lines.line(span.start));
        Some(Remark { path, file, line, message })
    });
    hints.collect()
}
