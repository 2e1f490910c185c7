//! Opens a contract's session on the new build, with the findings, corpus and targets that its lineage passes on.

use super::{lineage::Lineage, turn::Rebase};
use crate::campaign::suite_choice;
use bellwether_evm::code::CodeChange;
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::session::archive::Archive;
use bellwether_fuzzer::session::settings::SearchSettings;
use bellwether_fuzzer::{
    Options, Session, Targets,
    coverage::variables::annotation_targets,
    session::{findings::Earlier, new_checks::NewCheck, priority::Relevance},
    target::edited_assertions,
};
use bellwether_search::corpus::ReplayQueue;
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, Sequence},
};
use std::{collections::BTreeSet, sync::Arc};

impl Rebase<'_> {
    /// The session on a contract, with the findings that still fail.
    pub(super) fn session(&mut self, harness: Arc<Harness>, lineage: Lineage) -> Arc<Session> {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        let (session, before, findings) = match lineage {
            Lineage::Same(before) => {
                let session = before.migrate_to(harness, self.config.clone(), self.generation);
                let findings =
                    [Triage::of(&before).with_undecided(&before.take_findings()), self.take_postponed(&before)]
                        .concat();
                (session, Some(before), findings)
            }
            Lineage::Restored(restored, before) => {
                let session = self.seeded(restored.migrate_to(harness, self.config.clone(), self.generation));
                before.iter().for_each(|before| session.archive.take_files_of(&before.archive));
                // The restored session's findings apply again, even if the build in between fixed them.
                self.record_other_world(&session);
                let mut findings = Triage::of(&restored).with_undecided(&restored.findings());
                let is_restored = |old: &Arc<Earlier>| findings.iter().any(|known| known.saved.id == old.saved.id);
                let in_between = before.iter().flat_map(|before| Triage::of(before).with_undecided(&before.findings()));
                let in_between = Vec::from_iter(in_between.filter(|old| !is_restored(old)));
                findings.extend(in_between);
                self.replay_or_postpone(&session, findings, true);
                session.report_undeployable();
                self.ended.extend(before.map(|before| (before.harness.key(), before)));
                self.back.push(session.clone());
                return session;
            }
            Lineage::Changed(before) => {
                let session = self.replacing(&before, harness);
                let findings =
                    [Triage::of(&before).with_undecided(&before.findings()), self.take_postponed(&before)].concat();
                // An early session must not take the place of the one that an undo restores.
                self.ended.entry(before.harness.key()).or_insert(before);
                (session, None, findings)
            }
            Lineage::Seeded(corpus, findings) => {
                let session = self.loading(harness, corpus);
                let session = self.seeded(session);
                // Only the session that produced these findings reports them as fixed.
                self.record_other_world(&session);
                Triage::of(&session).replay_earlier(&Earlier::all(&findings, true));
                return session;
            }
            Lineage::New => (self.loading(harness, Vec::new()), None, Vec::new()),
        };
        let session = self.seeded(session);
        self.record_other_world(&session);
        self.replay_or_postpone(&session, findings, before.is_none());
        if let Some(before) = before {
            let is_new = |suite: &Arc<Harness>| !before.suites.iter().any(|known| known.runs_the_same(suite));
            if self.options.until_quiet && session.is_quiet() && session.suites.iter().any(is_new) {
                session.refresh();
                self.back.push(session.clone());
            }
            session.report_undeployable();
            before.hand_over(session.clone());
        }
        session
    }

    /// A session on changed code. It replays the corpus of `before`, starting with the sequences that reached the edit.
    fn replacing(&mut self, before: &Session, harness: Arc<Harness>) -> Session {
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let change = self.change_to(&before.harness, &harness);
        let adaptation = Adaptation::between(&before.harness.calls, &harness.calls);
        let (reach, near_edit) = before.shared.reach().rebased(&harness, &adaptation);
        let unaffected_tests = self.edited_code(&before.harness).unaffected_tests(before, &harness);
        let relevance = Relevance { unaffected_tests, is_corpus_unaffected: near_edit.is_empty() };
        let replays = ReplayQueue::of(near_edit).followed_by(before.hand_over_corpus(&harness));
        let is_edited = harness.code().iter().any(|id| !change.changed_in(*id).is_empty());
        // A test that is compiled again, or the via-IR build, replaces a session in the middle of its search.
        let goes_on = !is_edited && before.is_due_for_edit();
        let targets = if goes_on {
            Targets::on_same_lines([(&*before.targets, &*before.harness)], &harness)
        } else {
            targets(&self.options, before, &harness, &change)
        };
        let mut session =
            self.fresh(harness).with_earlier(before, &change).with_replays(replays).with_archive_of(before);
        *session.shared.reach() = reach;
        *session.shared.rejections() =
            before.shared.rejections().rebased(&before.harness, &session.harness, &change, &adaptation);
        if !targets.is_empty() {
            session.edit = if is_edited { Some(self.edit()) } else { before.edit.clone().filter(|_| goes_on) };
        }
        let targets = self.with_annotations(targets, &session.harness);
        let session = session.with_targets(targets).with_relevance(relevance);
        if session.settings.keeps_states && Arc::ptr_eq(&session.harness.build, self.build) {
            if let Some(edit) = &session.edit {
                edit.add_checks(NewCheck::all(&session.harness, &change));
            }
            session.keep_states_of(before, |earlier| self.change(earlier));
        }
        session
    }

    /// Seeds a session with the tests of each test contract that deploys the session's contract.
    fn seeded(&self, mut session: Session) -> Arc<Session> {
        let harness = session.harness.clone();
        session.is_outdated = !Arc::ptr_eq(&harness.build, self.build);
        if harness.suite().is_some() && !session.is_outdated {
            session.suites = suite_choice::seeding(&self.suites, harness.contract);
        }
        Arc::new(session)
    }

    /// Records whether a session's contract is also fuzzed in another world.
    fn record_other_world(&self, session: &Session) {
        if session.harness.observed_in().is_none() && self.made.contains(&session.harness.contract) {
            session.role.set_has_other_world();
        }
        if !session.is_outdated {
            self.record_subclass(session);
        }
    }

    /// A session on a contract that is new in this process: it starts from the corpus store and this corpus.
    fn loading(&mut self, harness: Arc<Harness>, corpus: Vec<Sequence>) -> Session {
        let mut session = self.fresh(harness.clone());
        session.archive = Archive::new(harness, self.options.archive.as_ref(), self.options.exchange.as_ref());
        let mut kept =
            if session.settings.keeps_states { session.archive.load_findings() } else { session.archive.load_corpus() };
        kept.sequences.extend(corpus);
        kept.sequences.splice(..0, Triage::of(&session).replay_kept(&kept.findings));
        if kept.sequences.is_empty() {
            session.archive.prune_unconfirmed(true);
        }
        let targets = self.edited_in(&session.harness).unwrap_or_else(|| self.options.targets_of(&session.harness));
        let is_beside_targets = !self.options.targets.is_empty() && targets.is_empty();
        if targets.are_named() && !targets.is_empty() {
            let with_new_check = self.edited.iter().find(|edited| edited.puts_check_first());
            session.edit = with_new_check.and_then(|edited| edited.edit.clone()).or_else(|| Some(self.edit()));
        }
        let relevance = if is_beside_targets { Relevance::none(&session.harness) } else { Relevance::default() };
        let targets = self.with_annotations(targets, &session.harness);
        session.with_corpus(kept.sequences).with_targets(targets).with_relevance(relevance)
    }

    /// The lines of a new world that were last edited in other worlds. A test may be compiled long after the save.
    fn edited_in(&self, harness: &Harness) -> Option<Targets> {
        if self.edited.is_empty() || !self.options.targets.is_empty() {
            return None;
        }
        let earlier = self.edited.iter().map(|session| (&*session.targets, &*session.harness));
        Some(Targets::on_same_lines(earlier, harness)).filter(|targets| !targets.is_empty())
    }

    /// Adds the targets of the contract's annotations, unless the user has named targets.
    fn with_annotations(&self, targets: Targets, harness: &Harness) -> Targets {
        if self.options.targets.is_empty() {
            targets.with_annotations(harness, annotation_targets(harness))
        } else {
            targets
        }
    }

    fn fresh(&self, harness: Arc<Harness>) -> Session {
        let listener = self.campaign.listener.clone();
        let mut session = Session::new(harness, self.config.clone(), self.options.seed, self.generation, listener);
        session.settings = SearchSettings {
            techniques: self.options.techniques,
            quiet_after: self.options.quiet_after,
            replays_only: self.options.replays_only,
            reports_improvements: self.campaign.reports_improvements,
            keeps_states: self.campaign.keeps_states,
            ..session.settings
        };
        session
    }
}

/// The targets after a change: changed blocks, the failures of the assertions among them, and blocks of targets that
/// were open before and still exist. If there are none, as after a change of settings, the targets of a first build.
/// Targets that the user named replace all of these.
fn targets(options: &Options, before: &Session, harness: &Harness, change: &CodeChange) -> Targets {
    if !options.targets.is_empty() {
        return options.targets_of(harness);
    }
    let waiting = before.targets.open_named_blocks();
    let waiting: BTreeSet<_> = waiting.into_iter().collect();
    let code = harness.code();
    let changed = code.iter().flat_map(|id| {
        let changed = change.changed_in(*id);
        let failures = edited_assertions(harness.programs.get(*id), changed);
        changed.iter().copied().chain(failures).map(|block| (*id, block))
    });
    let still = code.iter().flat_map(|id| {
        let blocks = harness.programs.get(*id).block_ids();
        blocks.map(move |block| (*id, block))
    });
    let still = still.filter(|(id, block)| change.old(*id, *block).is_some_and(|old| waiting.contains(&old)));
    let targets = Targets::of_blocks(harness, changed.chain(still));
    if targets.is_empty() { options.targets_of(harness) } else { targets }
}
