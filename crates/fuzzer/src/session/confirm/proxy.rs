//! A world behind a proxy reports only what needs its proxy or its upgrade.

use crate::session::model::Session;
use bellwether_finding::{Finding, describe};
use bellwether_oracle::oracle::{self, OracleSet, traits};
use bellwether_source::project::Level;
use std::sync::{Arc, Weak};

impl Session {
    /// Whether a finding is left to the contract's new deployment, which gets it if the same calls show it there.
    pub(super) fn leaves_to_new_deployment(&self, finding: &Finding) -> bool {
        let violation = finding.violation;
        let Some((fresh, sequence)) = self.harness.on_new_deployment(&finding.sequence) else { return false };
        if traits(violation.oracle).needs_proxy {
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
}
