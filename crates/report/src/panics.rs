//! Lists a contract whose work has panicked as not checked, whatever else the report says about it.

use super::{Report, gaps::Unchecked, path::path};
use bellwether_campaign::{Campaign, PanickedContract};
use bellwether_fuzzer::verdict::{Verdict, skip_for_panic};

impl Report {
    /// Adds the panics that a campaign has had so far.
    pub fn add_panics(&mut self, project: &str, campaign: &Campaign) {
        for PanickedContract { build, contract, error } in campaign.panicked() {
            let (file, name) = build.shown_name(contract);
            self.skipped.add(Unchecked::Contract, format!("{}:{name}", path(project, file)), &error);
            self.verdicts.insert([project, file, name].map(str::to_owned), Verdict::Skipped(skip_for_panic(&error)));
            self.panicked_projects.insert(project.to_owned());
        }
    }

    /// Adds the panics of another run on the same contracts.
    pub(super) fn take_panics_of(&mut self, other: &Self) {
        let of_contracts = other.skipped.0.iter().filter(|((kind, _), _)| *kind == Unchecked::Contract);
        self.skipped.0.extend(of_contracts.map(|(subject, reason)| (subject.clone(), reason.clone())));
        self.panicked_projects.extend(other.panicked_projects.iter().cloned());
    }
}
