//! A world behind a proxy reports only what needs its proxy or its upgrade. A successor without an initializer is the exception: its
//! upgraded proxy reports everything, and its new deployment only information.

use crate::session::model::Session;
use bellwether_finding::{Finding, LayoutChecks, describe};
use bellwether_oracle::oracle::{self, OracleSet, traits};
use bellwether_source::project::{Config, Level};
use std::sync::{Arc, Weak};

impl Session {
    /// Whether a finding is left to the contract's new deployment, which gets it if the same calls show it there.
    pub(super) fn leaves_to_new_deployment(&self, finding: &Finding) -> bool {
        let violation = finding.violation;
        let Some((fresh, sequence)) = self.harness.on_new_deployment(&finding.sequence) else { return false };
        if traits(violation.oracle).needs_proxy || self.harness.is_successors_only_world() {
            return false;
        }
        let relatives = self.relatives.lock().values().flatten().filter_map(Weak::upgrade).collect::<Vec<Arc<Self>>>();
        let inferred = relatives.iter().find(|session| session.harness.contract == self.harness.contract);
        let inferred = inferred.filter(|session| Arc::ptr_eq(&session.harness.build, &self.harness.build));
        let is_known = inferred.is_some_and(|session| session.findings.reports(&violation, finding.most));
        if is_known || finding.level >= Level::Information {
            return true;
        }
        let mut oracles = OracleSet::of(fresh, oracle::find(violation.oracle).into_iter()).under(&self.config());
        let Ok(control) = describe(fresh, &mut oracles, sequence, violation, finding.level, finding.discovery) else {
            return false;
        };
        if let Some(inferred) = inferred {
            inferred.adopt(&control);
        }
        true
    }

    /// Lowers a finding in a new deployment of a contract that only runs on its predecessor's storage.
    pub(super) fn triage_successor(&self, finding: Finding, config: &Config) -> Finding {
        let harness = &self.harness;
        if harness.proxied().is_some() || harness.has_fixed_setup() || finding.most >= Level::Information {
            return finding;
        }
        match LayoutChecks::initializing_predecessor(&harness.build, harness.contract, config) {
            Some(predecessor) => finding.of_bare_successor(&predecessor),
            None => finding,
        }
    }
}
