//! Upgrades: the storage layout of each contract, compared with that of its older build.

use super::{
    baseline::{Baseline, Compared, Outcome, contract_key},
    model::Campaign,
};
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::{Remark, Session};
use bellwether_oracle::{
    oracle::{LAYOUT_CHANGE, is_recomputed},
    proof::{Checked, Reason, Skip, SkipKind},
};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{Config, Level},
};
use bellwether_upgrade::{LAST_COMMIT, LayoutChecks};
use bellwether_world::harness::{Harness, HarnessKind};
use parking_lot::MutexGuard;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

impl Campaign {
    /// Sets the build of the last commit as the baseline for storage layouts. With `None`, the baseline is the first
    /// build in which a contract was seen.
    pub fn set_committed(&self, committed: Option<Arc<Build>>) {
        self.set_base(committed, LAST_COMMIT);
    }

    /// Like `set_committed`, for any revision. Messages refer to the revision as `name`.
    pub fn set_base(&self, base: Option<Arc<Build>>, name: &str) {
        self.lock_baseline().set_committed(base, name);
    }

    /// Sets why the base revision has no build. While there is a reason, comparisons with it are skipped.
    pub fn set_base_gap(&self, gap: Option<Skip>) {
        self.lock_baseline().gap = gap;
    }

    /// Sets whether nothing is deployed yet, so that no contract is compared with an older build.
    pub fn set_undeployed(&self, is_undeployed: bool) {
        self.lock_baseline().is_undeployed = is_undeployed;
    }

    /// Sets whether the user has named the base revision as the deployed one.
    pub fn set_base_deployed(&self, is_deployed: bool) {
        self.lock_baseline().is_deployed = is_deployed;
    }

    /// The layout comparisons and upgrades that were skipped, each with its remark on the contract.
    pub fn skipped_layouts(&self) -> Vec<(Remark, Skip)> {
        let (sessions, mut skipped) = (self.sessions().clone(), Vec::new());
        for compared in self.lock_baseline().results.values() {
            let Some(harness) = sessions.get(&compared.session).map(|session| &session.harness) else { continue };
            let skips = compared
                .outcomes
                .iter()
                .flat_map(|outcome| &outcome.skips)
                .filter(|skip| skip.kind != SkipKind::Pending);
            skipped.extend(skips.map(|skip| located(&harness.build, harness.contract, skip.clone())));
        }
        let newest = sessions.values().max_by_key(|session| (!session.is_outdated, session.generation));
        let unfuzzed = newest.map(|session| self.lock_baseline().missing.skipped(&session.harness.build));
        let unfuzzed = unfuzzed.into_iter().flatten().filter(|(_, skip)| skip.kind != SkipKind::Pending);
        skipped.extend(unfuzzed.map(|(harness, skip)| located(&harness.build, harness.contract, skip)));
        skipped
    }

    /// The validations of OpenZeppelin's `Upgrades` library that tests skipped, each with its remark on the
    /// implementation. A dependency's remark is on the test contract.
    pub fn skipped_validations(&self) -> Vec<(Remark, Skip)> {
        let (sessions, mut skipped) = (self.sessions().clone(), BTreeMap::new());
        for session in sessions.values() {
            let Harness { build, contract, .. } = &*session.harness;
            let test = (session.harness.kind() != HarnessKind::Contract).then_some(*contract);
            for qualified in session.unvalidated() {
                let (file, name) = qualified.rsplit_once(':').unwrap_or(("", &qualified));
                let own =
                    build.find_contract(file, name).filter(|id| !build.source(build.contract(*id).source).foreign);
                let reason = format!("OpenZeppelin's `Upgrades` library needs FFI to validate `{name}`");
                let skip = Skip::new("upgrade validation skipped", reason, "run `forge test` before you deploy it");
                skipped.extend(own.or(test).map(|id| (qualified.clone(), located(build, id, skip))));
            }
        }
        skipped.into_values().collect()
    }

    /// The remarks on skipped layout comparisons and validations.
    pub(super) fn upgrade_remarks(&self) -> impl Iterator<Item = Remark> {
        self.skipped_layouts().into_iter().chain(self.skipped_validations()).map(|(remark, _)| remark)
    }

    /// Compares the storage layout of a session's contract with its earlier versions, and reports incompatible changes.
    /// A skipped comparison keeps the earlier findings. A test's world is used only if the contract has no other.
    pub(super) fn compare_layout(&self, session: &Session, config: &Config) {
        let (harness, generation, key) = (&session.harness, session.generation, session.harness.key());
        let earlier = self.lock_baseline().results.get(&contract_key(harness)).cloned();
        let is_reported = |it: &Compared| it.session != key && (it.generation == generation || session.is_outdated);
        if harness.proxied().is_some() || key.suite.is_some() && earlier.as_ref().is_some_and(is_reported) {
            return;
        }
        let mut outcomes = earlier.map(|it| it.outcomes).unwrap_or_default();
        for finding in outcomes.iter_mut().flat_map(|outcome| &mut outcome.findings) {
            *finding = LayoutChecks::kept(finding, harness);
        }
        // The base lacks a contract whose file no longer compiles.
        if !session.is_outdated {
            outcomes.iter_mut().zip(self.check_layout(session, config)).for_each(|(known, new)| known.update(new));
        }
        let mut findings = Vec::from_iter(outcomes.iter().flat_map(|outcome| &outcome.findings));
        findings.sort_by(|one, other| (&one.id, one.most).cmp(&(&other.id, other.most)));
        findings.dedup_by(|one, other| one.id == other.id);
        for finding in findings {
            Triage::of(session).publish(Arc::new(finding.clone().under(config)));
        }
        self.lock_baseline().results.insert(contract_key(harness), Compared { session: key, generation, outcomes });
    }

    /// The comparisons with the project's own files, and with the base.
    fn check_layout(&self, session: &Session, config: &Config) -> [Outcome; 2] {
        let harness = &session.harness;
        let discovery = session.discovery();
        let checks = self.lock_baseline().checks(&harness.build, config);
        let mut versions = Outcome { findings: checks.findings(harness, config, discovery), skips: Vec::new() };
        if config.level(LAYOUT_CHANGE) == Level::Off || harness.build.source(harness.compiled().source).foreign {
            return [versions, Outcome::default()];
        }
        versions.skips = checks.skips(harness);
        let (is_certain, mut findings, mut skips) = (checks.is_upgradeable(harness, config), Vec::new(), Vec::new());
        if is_certain || checks.may_be_upgradeable(harness, config) {
            let base = self.lock_baseline().of(harness);
            let checked = match base {
                Some(Ok(older)) => LayoutChecks::compare_with_base(older.as_base(), harness, config, discovery),
                Some(Err(skip)) => Checked::Skipped(skip),
                None => Checked::NotApplicable,
            };
            match checked {
                Checked::Violated(found) if is_certain => findings.extend(found),
                Checked::Violated(found) => {
                    let doubt = Reason::UnconfirmedUpgrade.as_in("only its initializer and the project's proxy suggest that it is upgraded. Confirm it with `/// @custom:oz-upgrades`");
                    findings.extend(found.into_iter().map(|finding| finding.assuming(doubt.clone())));
                }
                Checked::Skipped(skip) => skips.push(skip),
                Checked::Held(()) | Checked::NotApplicable => {}
            }
        }
        [versions, Outcome { findings, skips }]
    }

    /// The ids of the findings on layouts.
    pub(super) fn recomputed_findings(&self) -> BTreeSet<String> {
        let sessions: Vec<Arc<Session>> = self.sessions().values().cloned().collect();
        let findings = sessions.iter().flat_map(|session| session.findings());
        findings.filter(|finding| is_recomputed(&finding.violation)).map(|finding| finding.id.clone()).collect()
    }

    /// Drops the first-seen builds.
    pub(super) fn forget_first_layouts(&self) {
        self.lock_baseline().forget_first();
    }

    fn lock_baseline(&self) -> MutexGuard<'_, Baseline> {
        self.baseline.lock()
    }
}

fn located(build: &Build, contract: ContractId, skip: Skip) -> (Remark, Skip) {
    let source = build.source(build.contract(contract).source);
    let (line, message) = (source.lines.line(build.name_span(contract).start), format!("{}: {skip}", skip.label));
    (Remark { path: source.path.clone(), file: source.name.clone(), line, message }, skip)
}
