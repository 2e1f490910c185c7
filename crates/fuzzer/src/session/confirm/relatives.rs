//! Tries a finding on the other contracts that inherit its code. It counts for those on which it fails too.

use crate::session::{model::Session, sessions::Sessions, triage::Triage};
use bellwether_finding::Finding;
use bellwether_source::compile::SourceId;
use bellwether_world::harness::HarnessKind;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
};

/// Gives each contract's sessions the inferred worlds of the contracts that are made of one of the same files.
pub fn link_relatives(sessions: &Sessions) {
    let is_linked = |session: &&Arc<Session>| {
        let harness = &session.harness;
        harness.kind() == HarnessKind::Contract && !session.is_outdated && !harness.build.is_wrapper(harness.contract)
    };
    let linked = Vec::from_iter(
        sessions
            .values()
            .filter(is_linked)
            .map(|session| (session, session.links.own_files.get_or_init(|| own_files(session)))),
    );
    let mut by_file: BTreeMap<SourceId, Vec<Weak<Session>>> = BTreeMap::new();
    for (session, files) in
        linked.iter().filter(|(session, _)| session.harness.key().suite.is_none() && !session.harness.has_fixed_setup())
    {
        for file in *files {
            by_file.entry(*file).or_default().push(Arc::downgrade(session));
        }
    }
    for (session, files) in linked {
        let relatives = files.iter().filter_map(|file| Some((*file, by_file.get(file)?.clone())));
        *session.links.relatives.lock() = relatives.collect();
    }
}

/// The project's files that define the session's contract and its bases.
fn own_files(session: &Session) -> BTreeSet<SourceId> {
    let (build, contract) = (&session.harness.build, session.harness.compiled());
    let files = build.semantics().bases_of(contract).into_iter().map(|(source, _)| source);
    files.filter(|file| !build.source(*file).foreign).collect()
}

impl Triage<'_> {
    /// Makes the calls of an error or a warning on each contract that may have its code.
    pub(in crate::session) fn try_on_relatives(&self, finding: &Finding) {
        if !finding.is_serious() || self.session.harness.proxied().is_some() {
            return;
        }
        let file = finding.violation.place.source;
        let relatives = self.session.links.relatives.lock().get(&file).cloned();
        for relative in relatives.iter().flatten().filter_map(Weak::upgrade) {
            // A violation's location belongs to one build.
            let is_other = relative.harness.contract != self.session.harness.contract
                && Arc::ptr_eq(&relative.harness.build, &finding.harness.build);
            if is_other && !relative.findings.reports(&finding.violation, finding.most) {
                Triage::of(&relative).adopt(finding);
            }
        }
    }
}
