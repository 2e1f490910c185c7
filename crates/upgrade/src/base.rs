//! Compares a contract's storage layout with that of its predecessor in an older build.

use super::changes;
use bellwether_evm::code::{Layout, Programs, predecessors, upgrade_layouts};
use bellwether_finding::{Discovery, Finding, with_remedy};
use bellwether_oracle::proof::{BaseRevision, Checked, Proof, Reason, Skip};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{Config, deployments::has_deployment_record},
};
use bellwether_syntax::Tree;
use bellwether_world::{harness::Harness, world::has_first_initializer};
use std::sync::Arc;

pub(super) const NOT_COMPARED: &str = "storage layout not compared";

/// The older build that upgrades start from.
#[derive(Clone, Copy)]
pub struct Base<'a> {
    pub build: &'a Arc<Build>,
    pub programs: &'a Arc<Programs>,
    /// Its name in messages.
    pub name: &'a str,
    /// Whether the user has named it as the deployed revision.
    pub is_deployed: bool,
}

impl Base<'_> {
    /// Whether the settings, or the files of the current build's project, show that anything is deployed.
    pub(super) fn shows_deployment(&self, current: &Build) -> bool {
        self.is_deployed || current.derived("deployment record", || has_deployment_record(&current.root))
    }

    /// Whether the edit makes a contract upgradeable for the first time. Only a constructor has set up the storage of the old
    /// version, so no proxy holds that storage.
    pub(super) fn predates_proxy(&self, old: ContractId, after: &Harness) -> bool {
        let is_implementation =
            |build: &Build, id| [Layout::is_upgradeable(build, id), has_first_initializer(build, id)];
        is_implementation(self.build, old) == [false; 2]
            && is_implementation(&after.build, after.contract) == [true; 2]
            && constructor_uses_storage(self.build, old)
            && !self.shows_deployment(&after.build)
    }
}

fn constructor_uses_storage(build: &Build, contract: ContractId) -> bool {
    let semantics = build.semantics();
    let view = semantics.view(build.contract(contract));
    let is_constructor = |member: &Tree<'_>| member.as_function().is_some_and(|it| it.is_constructor());
    let is_stored = |member: &Tree<'_>| member.as_variable().is_some_and(|it| !it.is_constant() && !it.is_immutable());
    let setup = view.reachable(view.members().filter(is_constructor));
    view.members().filter(is_stored).any(|variable| setup.iter().any(|code| semantics.uses_variable(*code, variable)))
}

/// `NotApplicable` if the contract is new, or has just become upgradeable.
pub(super) fn compare(
    base @ Base { build, programs, name: since, .. }: Base<'_>,
    after: &Arc<Harness>,
    config: &Config,
    discovery: Discovery,
) -> Checked<(), Vec<Finding>> {
    if build.id == after.build.id {
        return Checked::Held(());
    }
    let old = match predecessor(build, after, since) {
        Ok(Some(old)) if !base.predates_proxy(old, after) => old,
        Ok(_) => return Checked::NotApplicable,
        Err(skip) => return Checked::Skipped(skip),
    };
    let layouts = upgrade_layouts([(&**build, &**programs, old), (&*after.build, &*after.programs, after.contract)]);
    if layouts.is_none() && build.contract(old).runtime.code != after.compiled().runtime.code {
        return Checked::Skipped(no_layout(after, since));
    }
    let mut doubt = None;
    let before = || {
        let planned = Harness::with_config(build.clone(), programs.clone(), old, config).ok();
        doubt = planned.is_none().then(|| {
            Reason::UnprovedCorruption.as_in("the old version cannot be deployed. Describe its deployment in `[world]`")
        });
        planned
    };
    let found = changes::findings((layouts, Some(build.contract(old))), before, after, since, discovery);
    let qualify = |finding: Finding| {
        let finding = finding.assuming(doubt.clone());
        if !finding.most.is_serious() {
            return finding.under(config);
        }
        let revision = BaseRevision::of(base.shows_deployment(&after.build));
        let proof = Arc::new(Proof { base: Some(revision), ..Proof::clone(&finding.proof) });
        Finding { because: with_remedy(&finding.because, revision), proof, ..finding }.under(config)
    };
    let found = Vec::from_iter(found.into_iter().map(qualify));
    if found.is_empty() { Checked::Held(()) } else { Checked::Violated(found) }
}

pub(super) fn no_layout(after: &Harness, since: &str) -> Skip {
    let name = &after.compiled().name;
    let reason = format!("the compiler gave no usable layout for `{name}`, now or in {since}");
    Skip::new(NOT_COMPARED, reason, "compile with solc 0.5.13 or newer, or compare the variables yourself")
}

pub(super) fn predecessor(before: &Build, after: &Harness, since: &str) -> Result<Option<ContractId>, Skip> {
    let (file, name) = after.build.qualified_name(after.contract);
    let candidates = predecessors(before, &after.build, after.contract);
    // Without a namesake, the predecessor may be in any file that failed.
    let has_namesake = candidates.iter().any(|id| before.contract(*id).name == name);
    if let Some(failed) = before.failed.get(file).or(before.failed.first().filter(|_| !has_namesake)) {
        let reason = format!("{failed} does not compile in {since}, so the old layout of `{name}` is unknown");
        return Err(Skip::new(NOT_COMPARED, reason, "fetch that revision's submodules, or choose another base"));
    }
    if candidates.len() > 1 {
        let names = candidates.iter().map(|id| before.qualified_name(*id)).map(|(file, name)| format!("{file}:{name}"));
        let reason = format!("`{name}` may have been {} in {since}", Vec::from_iter(names).join(" or "));
        return Err(Skip::new(NOT_COMPARED, reason, "commit the move or rename apart from other edits"));
    }
    Ok(candidates.first().copied())
}
