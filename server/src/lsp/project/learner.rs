//! A [`Learner`] is the thread that learns the rules of a project's baseline. It waits while an edit is being searched, but
//! only for a bounded time once an edited contract lacks its rules.
//!
//! Its thread and the campaign of the base have normal priority. At the lowest, they would get almost no time on busy cores, and no
//! thread can raise its own priority when a save makes its work urgent.

use crate::baseline::{BaseRules, Resources, RuleCache, learn_from};
use bellwether_campaign::{Campaign, Pool};
use bellwether_fork::panics::{Activity, contain};
use bellwether_fuzzer::ContractSurvey;
use bellwether_source::compile::{Build, Compiler, ContractId};
use bellwether_world::harness::HarnessKind;
use cpu_time::ProcessTime;
use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    path::PathBuf,
    sync::{
        Arc, Weak,
        mpsc::{Receiver, RecvTimeoutError, Sender, TryRecvError, channel},
    },
    time::Duration,
};

// These limits are heuristics.
/// How often a waiting learner looks whether it may go on.
const POLL: Duration = Duration::from_millis(500);
/// How often it looks for contracts of the open file that have been fuzzed enough.
const IDLE_POLL: Duration = Duration::from_secs(5);
/// The CPU time of the server for which missing rules wait for the search of edits. Further saves do not extend it.
const PATIENCE: Duration = Duration::from_secs(3);
/// The transactions after which the corpus of an unedited contract is as good as that of a search for its rules.
const ENOUGH_TRANSACTIONS: u64 = 30_000;

/// What there is to learn for one build.
pub(super) struct Lesson {
    pub(super) campaign: Weak<Campaign>,
    pub(super) build: Arc<Build>,
    pub(super) cache: RuleCache,
    /// The files that differ from the baseline.
    pub(super) edited: BTreeSet<PathBuf>,
    /// `None` if no production code is edited.
    pub(super) base: Option<EditedContracts>,
    pub(super) compiler: Box<dyn Fn() -> Compiler + Send>,
}

pub(super) struct EditedContracts {
    pub(super) base: BaseRules,
    /// Those whose rules were not in the cache at the save.
    pub(super) missing: Vec<ContractId>,
}

pub(super) struct Learner {
    lessons: Receiver<Lesson>,
    /// The newest lesson that has arrived during the work on another.
    next: RefCell<Option<Lesson>>,
    /// Since when an edited contract has lacked its rules.
    missing_since: Cell<Option<ProcessTime>>,
}

impl Learner {
    /// Starts the thread, which exits when the returned sender is dropped.
    pub(super) fn start() -> std::io::Result<Sender<Lesson>> {
        let (send, lessons) = channel();
        let learner = Self { lessons, next: RefCell::default(), missing_since: Cell::default() };
        std::thread::Builder::new().name("rules".to_owned()).spawn(move || learner.work())?;
        Ok(send)
    }

    fn work(&self) {
        while let Some(lesson) = self.next.take().or_else(|| self.lessons.recv().ok()) {
            if contain(|| self.take(&lesson)).is_err() {
                tracing::error!("internal error: learning the rules of the base panicked");
            }
        }
    }

    /// Returns once there is a newer lesson, or none will come.
    fn take(&self, lesson: &Lesson) {
        if let Some(base) = &lesson.base {
            self.start_waiting(lesson);
            self.learn_edited(lesson, base);
        }
        self.missing_since.set(None);
        let mut done = BTreeSet::new();
        while self.next.borrow().is_none() {
            match self.lessons.recv_timeout(IDLE_POLL) {
                Ok(next) => *self.next.borrow_mut() = Some(next),
                Err(RecvTimeoutError::Timeout) => self.learn_open_file(lesson, &mut done),
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    /// A save does not end this work, since its result is as good for the next build.
    fn learn_edited(&self, lesson: &Lesson, EditedContracts { base, missing }: &EditedContracts) {
        if missing.is_empty() {
            return;
        }
        // The lesson before may have learned them since.
        let Some(campaign) = lesson.campaign.upgrade() else { return };
        let mut missing = base.check_cached(&campaign);
        if let Some(file) = campaign.open_file() {
            base.put_first(&mut missing, &file);
        }
        drop(campaign);
        let may_go_on = || self.wait_for_turn(lesson);
        if missing.is_empty() || !may_go_on() {
            return;
        }
        // In the editor's pool, the base would get only the small share of an unrelated contract.
        let pool = Pool::new(false);
        let resources = Resources { compiler: &lesson.compiler, pool: &pool, workers: 1, may_go_on: &may_go_on };
        let learned = base.learn_next(&mut missing, &resources);
        let Some(campaign) = lesson.campaign.upgrade() else { return };
        for (contract, learned) in learned {
            if let Err(why) = learned {
                tracing::info!("the rules of an edited contract were not learned: {why}");
                why.report(&campaign, contract);
            }
        }
        base.check_cached(&campaign);
    }

    /// Learns from the running campaign, before the first edit. `done` holds the files that need no more of that.
    fn learn_open_file(&self, lesson: &Lesson, done: &mut BTreeSet<PathBuf>) {
        let Some(campaign) = lesson.campaign.upgrade().filter(|campaign| campaign.has_spare_time()) else { return };
        let Some(file) = campaign.open_file().filter(|file| !done.contains(file)) else { return };
        let is_in_file = |survey: &ContractSurvey| {
            let (build, contract) = (&survey.harness.build, survey.harness.contract);
            let source = build.contract(contract).source;
            build.id == lesson.build.id
                && build.source(source).path == file
                && survey.harness.kind() == HarnessKind::Contract
                && !build.is_wrapper(contract)
                && build.imported_by(source).iter().all(|id| !lesson.edited.contains(&build.source(*id).path))
                && lesson.cache.load(build, contract).is_none()
        };
        let contracts = Vec::from_iter(campaign.survey().contracts.into_iter().filter(is_in_file));
        let is_quiet = campaign.progress().iter().all(|progress| progress.quiet);
        drop(campaign);

        let is_ready = |survey: &&ContractSurvey| survey.executions >= ENOUGH_TRANSACTIONS;
        if is_quiet || contracts.iter().all(|survey| is_ready(&survey)) {
            done.insert(file);
        }
        for survey in contracts.iter().filter(is_ready) {
            let name = &survey.harness.compiled().name;
            let learn = || learn_from(survey, &lesson.cache, &|| self.wait_for_turn(lesson));
            // No verdict needs these rules before an edit, which learns them again.
            if let Err(error) = Activity::LearningRules.run(name, learn) {
                tracing::error!("internal error in {name}: {error}");
            }
        }
    }

    fn start_waiting(&self, lesson: &Lesson) {
        let lacks_rules = lesson.base.as_ref().is_some_and(|base| !base.missing.is_empty());
        if lacks_rules && self.missing_since.get().is_none() {
            self.missing_since.set(Some(ProcessTime::now()));
        }
    }

    /// Returns false if the project has been closed.
    fn wait_for_turn(&self, lesson: &Lesson) -> bool {
        loop {
            match self.lessons.try_recv() {
                Ok(next) => {
                    self.start_waiting(&next);
                    *self.next.borrow_mut() = Some(next);
                }
                Err(TryRecvError::Disconnected) => return false,
                Err(TryRecvError::Empty) => match lesson.campaign.upgrade().map(|campaign| self.may_work(&campaign)) {
                    Some(true) => return true,
                    Some(false) => std::thread::sleep(POLL),
                    None => return false,
                },
            }
        }
    }

    /// A paused campaign neither has spare time nor searches an edit.
    fn may_work(&self, campaign: &Campaign) -> bool {
        let is_overdue = self.missing_since.get().is_some_and(|since| since.elapsed() >= PATIENCE);
        campaign.has_spare_time() || is_overdue && campaign.is_searching_edit()
    }
}
