//! Upgrades: the storage layout of each contract, compared with that of its older build.

use super::{baseline::Baseline, model::Campaign};
use crate::{
    compile::Build,
    finding::{Discovery, LAST_COMMIT, LayoutChecks, not_compared, upgrade_findings},
    fuzz::session::Session,
    harness::Harness,
    oracle::{LAYOUT_CHANGE, is_layout_change},
    project::{Config, Level},
};
use std::{
    collections::BTreeSet,
    sync::{Arc, MutexGuard, PoisonError},
};

const NO_LAYOUT: &str = "A type in its storage is not understood. Compare the variables by hand.";

impl Campaign {
    /// Sets the build of the last commit as the baseline for storage layouts. With `None`, the baseline is the first
    /// build in which a contract was seen.
    pub fn set_committed(&self, committed: Option<Arc<Build>>) {
        self.set_base(committed, LAST_COMMIT);
    }

    /// Like `set_committed`, for any revision. Messages refer to the revision as `name`.
    #[doc(hidden)]
    pub fn set_base(&self, base: Option<Arc<Build>>, name: &'static str) {
        self.lock_baseline().set_committed(base, name);
    }

    /// Compares the storage layout of a session's contract with its older build, and reports incompatible changes.
    pub(super) fn compare_layout(&self, session: &Session, config: &Config) {
        let harness = &session.harness;
        let elapsed = Some(session.shared.started.elapsed());
        let discovery = Discovery { seed: session.seed, executions: session.executions(), elapsed };
        let checks = self.lock_baseline().checks(&harness.build, config);
        let mut findings = if session.is_support() { Vec::new() } else { checks.findings(harness, config, discovery) };
        let level = config.level(LAYOUT_CHANGE);
        let is_certain = level != Level::Off && checks.is_upgradeable(harness, config);
        let is_compared = is_certain || level != Level::Off && checks.may_be_upgradeable(harness, config);
        let before = is_compared.then(|| self.lock_baseline().of(harness, config)).flatten();
        if let Some((before, since)) = before {
            let has_layout = |it: &Harness| it.programs.layout(&it.build, it.contract).is_some();
            let compared = match before {
                Ok(before) if Arc::ptr_eq(&before, harness) => Vec::new(),
                Ok(before) if has_layout(&before) && has_layout(harness) => {
                    upgrade_findings(&before, harness, since, level, discovery)
                }
                Ok(before) if before.compiled().runtime.code == harness.compiled().runtime.code => Vec::new(),
                Ok(_) => vec![not_compared(harness, since, NO_LAYOUT, discovery)],
                Err(why) => vec![not_compared(harness, since, why, discovery)],
            };
            for finding in compared.into_iter().map(|it| if is_certain { it } else { LayoutChecks::lowered(it) }) {
                if !findings.iter().any(|known| known.id == finding.id && known.most <= finding.most) {
                    findings.retain(|known| known.id != finding.id);
                    findings.push(finding.under(config));
                }
            }
        }
        for finding in findings {
            session.publish(Arc::new(finding));
        }
    }

    /// The ids of the findings on layouts.
    pub(super) fn layout_findings(&self) -> BTreeSet<String> {
        let sessions: Vec<Arc<Session>> = self.sessions().values().cloned().collect();
        let findings = sessions.iter().flat_map(|session| session.findings());
        findings.filter(|finding| is_layout_change(&finding.violation)).map(|finding| finding.id.clone()).collect()
    }

    /// Drops the first-seen builds.
    pub(super) fn forget_first_layouts(&self) {
        self.lock_baseline().forget_first();
    }

    fn lock_baseline(&self) -> MutexGuard<'_, Baseline> {
        self.baseline.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
