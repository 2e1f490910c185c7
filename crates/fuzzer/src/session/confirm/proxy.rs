//! A world behind a proxy reports only what needs its proxy or its upgrade. A successor without an initializer is the exception: its
//! upgraded proxy reports everything, and its new deployment only information.

use crate::session::{model::Session, triage::Triage};
use bellwether_finding::{Confirmed, Discovery, describe};
use bellwether_oracle::{
    oracle::{self, OracleSet, traits},
    proof::{Assumption, Reason},
};
use bellwether_source::project::Config;
use bellwether_upgrade::LayoutChecks;
use std::sync::{Arc, Weak};

impl Triage<'_> {
    /// Whether a finding is left to the contract's new deployment, which gets it if the same calls show it there.
    pub(super) fn leaves_to_new_deployment(&self, confirmed: &Confirmed, discovery: Discovery) -> bool {
        let violation = confirmed.violation;
        let Some((fresh, sequence)) = self.session.harness.on_new_deployment(&confirmed.sequence) else { return false };
        if traits(violation.oracle).needs_proxy || self.session.harness.is_successors_only_world() {
            return false;
        }
        let relatives = self
            .session
            .links
            .relatives
            .lock()
            .values()
            .flatten()
            .filter_map(Weak::upgrade)
            .collect::<Vec<Arc<Session>>>();
        let inferred = relatives.iter().find(|session| session.harness.contract == self.session.harness.contract);
        let inferred = inferred.filter(|session| Arc::ptr_eq(&session.harness.build, &self.session.harness.build));
        let is_known = inferred.is_some_and(|session| session.findings.reports(&violation, confirmed.level()));
        let level = self.session.level(&violation).max(confirmed.level());
        if is_known || !confirmed.level().is_serious() {
            return true;
        }
        let mut oracles =
            OracleSet::of(fresh, oracle::find(violation.oracle).into_iter()).under(&self.session.config());
        let Ok(control) = describe(fresh, &mut oracles, sequence, violation, level, discovery) else {
            return false;
        };
        if let Some(inferred) = inferred {
            Triage::of(inferred).adopt(&control);
        }
        true
    }

    /// What a finding assumes in a new deployment of a contract that only runs on its predecessor's storage.
    pub(super) fn bare_successor(&self, config: &Config) -> Option<Assumption> {
        let harness = &self.session.harness;
        if harness.proxied().is_some() || harness.has_fixed_setup() {
            return None;
        }
        let predecessor = LayoutChecks::initializing_predecessor(&harness.build, harness.contract, config)?;
        Some(
            Reason::OutsideProduction
                .as_in(format!("this version has no initializer, so it is judged after an upgrade from {predecessor}")),
        )
    }
}
