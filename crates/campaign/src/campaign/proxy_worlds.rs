//! Plans the worlds behind a proxy for a campaign, and records the upgrades that cannot be run.

use super::{missing_worlds::Missing, model::Campaign};
use bellwether_oracle::proof::{Checked, Skip};
use bellwether_source::project::{Config, Level};
use bellwether_world::harness::{Harness, Key, ProxyWorld};
use std::sync::{Arc, Weak};

impl Campaign {
    /// The worlds behind a proxy for the contract of an inferred world, whose layout has been compared.
    pub(super) fn proxy_worlds(&self, key: &Key, inferred: &Arc<Harness>, config: &Config) -> Vec<Harness> {
        let checks = self.baseline.lock().checks(&inferred.build, config);
        if !checks.may_need_proxy_world(inferred, config) {
            return Vec::new();
        }
        let mut harnesses = Vec::new();
        for world in ProxyWorld::ALL {
            let world_key = Key { suite: Some(world.key()), ..key.clone() };
            let known = self.baseline.lock().missing.0.remove(&world_key);
            let is_needless = known.is_some_and(|it| it.needless_for.as_ptr() == Arc::as_ptr(inferred.compiled()));
            let base = (world == ProxyWorld::FromBase).then(|| self.baseline.lock().of(inferred)).flatten();
            let planned = match &base {
                _ if is_needless || self.has_broken_layout(key, world) => Checked::NotApplicable,
                // The comparison of layouts reports it. Findings of the world wait for the base.
                Some(Err(gap)) => Checked::Skipped(Skip::pending(gap.reason.clone(), gap.remedy)),
                _ => {
                    let base = base.as_ref().and_then(|base| base.as_ref().ok());
                    let base = base.map(|base| base.as_base());
                    checks.proxy_world((inferred, world), base, &self.plans, config)
                }
            };
            if let Checked::Held(harness) = planned {
                harnesses.push(harness);
                continue;
            }
            let is_settled = world == ProxyWorld::New && checks.has_planned_new_proxy(inferred, config);
            let needless_for = if is_settled { Arc::downgrade(inferred.compiled()) } else { Weak::new() };
            let missing = Missing { inferred: Arc::downgrade(inferred), needless_for, skip: planned.skip().cloned() };
            self.baseline.lock().missing.0.insert(world_key, missing);
        }
        harnesses
    }

    /// Whether the upgrade of a world is known to misread storage, so that every call would show the same mistake, or was declared
    /// never to happen.
    fn has_broken_layout(&self, key: &Key, world: ProxyWorld) -> bool {
        let baseline = self.baseline.lock();
        let Some([with_predecessors, with_base]) = baseline.results.get(key).map(|compared| &compared.outcomes) else {
            return false;
        };
        let findings = match world {
            ProxyWorld::New => return false,
            ProxyWorld::FromBase => &with_base.findings,
            ProxyWorld::FromPredecessor => &with_predecessors.findings,
        };
        findings.iter().any(|finding| finding.most == Level::Error || finding.ignored.is_some())
    }
}
