//! Adds the worlds in which the contracts of a build run behind a proxy.

use super::{lineage::Contract, turn::Rebase};
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::session::sessions::{Sessions, is_product};
use std::sync::Arc;

impl Rebase<'_> {
    /// The worlds behind a proxy of each contract that has an inferred world among `sessions`.
    pub(super) fn proxy_worlds(&mut self, sessions: &Sessions, old: &mut Sessions) -> Vec<Contract> {
        let products = self.build.products(self.config);
        let mut contracts = Vec::new();
        for (key, session) in sessions.iter().filter(|(key, session)| key.suite.is_none() && !session.is_outdated) {
            if !is_product(self.build, &products, session.harness.contract) {
                continue;
            }
            let plan = || self.campaign.proxy_worlds(key, &session.harness, self.config);
            for harness in session.contain(Activity::Planning, plan).into_iter().flatten().map(Arc::new) {
                let key = harness.key();
                let lineage = self.lineage(&key, old.remove(&key), &harness);
                contracts.push(Contract { key, harness, lineage });
            }
        }
        contracts
    }
}
