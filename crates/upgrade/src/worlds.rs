//! Chooses the worlds behind a proxy in which a contract is fuzzed, beside its inferred one.

use super::{
    base::{self, Base},
    checks::LayoutChecks,
    versions::Earlier,
};
use bellwether_evm::code::predecessor;
use bellwether_oracle::{
    oracle::PROXY_STATE,
    proof::{Assumption, Checked, Skip, SkipKind},
};
use bellwether_source::project::Config;
use bellwether_world::{
    harness::{Harness, HarnessKind, ProxyWorld},
    input::InstanceId,
    world::{
        Blueprint, Plans, initializer_modifier,
        proxied::{OldVersion, UpgradeGap},
    },
};
use std::sync::Arc;

/// The label of an upgrade that was not run.
const NOT_FUZZED: &str = "upgrade not fuzzed";

impl LayoutChecks {
    /// The harness of an inferred world's contract in one kind of world behind a proxy. `NotApplicable` if it needs none.
    pub fn proxy_world(
        &self,
        (inferred, world): (&Arc<Harness>, ProxyWorld),
        base: Option<Base<'_>>,
        plans: &Plans,
        config: &Config,
    ) -> Checked<Harness, ()> {
        let Harness { build, contract, .. } = &**inferred;
        let is_own = !build.source(inferred.compiled().source).foreign && !build.is_wrapper(*contract);
        let is_inferred = inferred.kind() == HarnessKind::Contract && !inferred.has_fixed_setup();
        if !config.looks_for(PROXY_STATE) || !is_own || !is_inferred || !self.may_need_proxy_world(inferred, config) {
            return Checked::NotApplicable;
        }
        let old = match world {
            ProxyWorld::New if self.is_behind_proxy(inferred, config) => {
                return Harness::behind_new_proxy(inferred, config).map_or(Checked::NotApplicable, Checked::Held);
            }
            ProxyWorld::New => None,
            ProxyWorld::FromBase if !self.is_behind_proxy(inferred, config) && !has_initializer(inferred) => None,
            ProxyWorld::FromBase => base.and_then(|base| self.in_base(inferred, base)),
            ProxyWorld::FromPredecessor => self.predecessor(inferred),
        };
        let Some(old) = old else { return Checked::NotApplicable };
        let name = old.name.clone();
        match Harness::upgraded(inferred, (world, old), plans, config) {
            Ok(harness) => Checked::Held(harness),
            Err(gap) => Checked::Skipped(skip(&inferred.compiled().name, &name, &gap)),
        }
    }

    /// Whether a contract may have any world behind a proxy. It runs nothing.
    pub fn may_need_proxy_world(&self, inferred: &Harness, config: &Config) -> bool {
        self.has_earlier_version(inferred.contract) || self.is_upgradeable(inferred, config)
    }

    /// Whether only a contract's code decides if it needs a world behind a new proxy.
    pub fn has_planned_new_proxy(&self, inferred: &Harness, config: &Config) -> bool {
        config.looks_for(PROXY_STATE) && self.is_behind_proxy(inferred, config)
    }

    /// Whether the project shows that a contract runs behind a proxy. A gap or a namespace alone does not.
    fn is_behind_proxy(&self, harness: &Harness, config: &Config) -> bool {
        let comment = || harness.build.semantics().definition_of(harness.compiled()).documentation();
        let is_annotated = || comment().split_whitespace().any(|word| word == "@custom:oz-upgrades");
        matches!(harness.blueprint(InstanceId::MAIN), Blueprint::Proxy { .. })
            || self.proxied.contains(&harness.contract)
            || self.has_earlier_version(harness.contract)
            || self.delegates(harness, config).targets.contains(&harness.contract)
            || is_annotated()
    }

    /// The contract's version in an older build, if its code differs there. For a new contract, that of its predecessor.
    fn in_base(&self, harness: &Harness, base @ Base { build, programs, name, .. }: Base<'_>) -> Option<OldVersion> {
        if build.id == harness.build.id {
            return None;
        }
        // The comparison of layouts reports a version that is not known.
        let (contract, current, name, is_paired_by_name) = match base::predecessor(build, harness, name).ok()? {
            Some(contract) if base.predates_proxy(contract, harness) => return None,
            Some(contract) => (contract, harness.contract, name.to_owned(), false),
            None => {
                let OldVersion { contract: current, is_paired_by_name, .. } = self.predecessor(harness)?;
                let contract = predecessor(build, &harness.build, current)?;
                (contract, current, format!("{} of {name}", build.contract(contract).name), is_paired_by_name)
            }
        };
        let old = build.contract(contract);
        let differs = old.is_deployable() && old.creation.code != harness.build.contract(current).creation.code;
        let is_deployed = base.shows_deployment(&harness.build);
        differs.then(|| OldVersion {
            build: build.clone(),
            programs: programs.clone(),
            contract,
            name,
            is_paired_by_name,
            is_deployed,
        })
    }

    fn predecessor(&self, harness: &Harness) -> Option<OldVersion> {
        self.versions.iter().filter(|version| version.contract == harness.contract).find_map(|version| {
            let Earlier::Contract(contract) = version.earlier else { return None };
            let (build, programs) = (harness.build.clone(), harness.programs.clone());
            Some(OldVersion {
                build,
                programs,
                contract,
                name: version.name.clone(),
                is_paired_by_name: version.doubt == Some(Assumption::paired_by_name()),
                is_deployed: true,
            })
        })
    }
}

fn has_initializer(harness: &Harness) -> bool {
    let mut functions = harness.interface().functions.iter();
    functions.any(|function| initializer_modifier(&harness.build, harness.contract, function).is_some())
}

fn skip(contract: &str, since: &str, gap: &UpgradeGap) -> Skip {
    const IN_WORLD: &str = "describe the deployment in `[world]` of bellwether.toml";
    let (reason, remedy) = match gap {
        UpgradeGap::OldVersion => {
            (format!("the version of {since} could not be deployed and initialized behind a proxy"), IN_WORLD)
        }
        UpgradeGap::NewVersion => {
            (format!("`{contract}` could not be deployed beside the version of {since}"), IN_WORLD)
        }
        UpgradeGap::Migration(function) => (
            format!("no call of `{function}` succeeded after the upgrade from {since}"),
            "add that call to `calls` in `[world]` of bellwether.toml",
        ),
        UpgradeGap::Dependency(getter) => {
            (format!("`{contract}` and the version of {since} were deployed with another `{getter}`"), IN_WORLD)
        }
    };
    Skip::new(NOT_FUZZED, reason, remedy).of_kind(SkipKind::Upgrade)
}
