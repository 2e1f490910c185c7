//! A [`SuggestionSearch`] compiles and fuzzes the rounds that yield suggested annotations, for the command line and the editor.

use crate::deadline::Deadline;
use anyhow::{Context, Result, bail};
use bellwether::{
    compile::{Build, Compiler, ContractId},
    fuzz::{Campaign, Event, Options, Survey},
    oracle::OracleMeta,
    project::{Config, Level, Project},
    suggest::{Round, Suggestions, suggest},
};
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::Duration,
};

pub(crate) struct SuggestionSearch {
    pub(crate) project: Project,
    pub(crate) compiler: Compiler,
    /// The files that are compiled and fuzzed.
    pub(crate) files: Vec<PathBuf>,
    pub(crate) workers: usize,
    pub(crate) seed: u64,
    pub(crate) time: Duration,
    /// A transaction limit that replaces the time limit.
    pub(crate) executions: Option<u64>,
    pub(crate) interrupted: Arc<AtomicBool>,
}

impl SuggestionSearch {
    /// Disables all oracles except `annotation`, and compiles the files on disk.
    pub(crate) fn build(&mut self) -> Build {
        let level = |id| if id == "annotation" { Level::Error } else { Level::Off };
        let oracles = OracleMeta::ids().map(|id| (id.to_owned(), level(id))).collect();
        self.project.configure(Config { oracles, levels: Some(Vec::new()), ..Config::default() });
        self.compiler.build_overlaid(&self.project, self.files.clone(), &BTreeMap::new())
    }

    /// Finds suggestions for `contracts`. Calls `begins` with the round number at the start of each round.
    pub(crate) fn run(&mut self, build: &Build, contracts: &[ContractId], begins: impl Fn(u64)) -> Result<Suggestions> {
        let mut found = suggest(build, contracts, |round| {
            begins(round.number);
            let annotated = Arc::new(self.compiler.build_overlaid(&self.project, self.files.clone(), round.texts));
            self.fuzz(&annotated, &round)
        })?;
        found.notes.extend(
            build.failed.iter().map(|file| format!("{file} does not compile; run `bellwether fuzz` for the error")),
        );
        Ok(found)
    }

    fn fuzz(&self, build: &Arc<Build>, round: &Round<'_>) -> Result<Survey> {
        let options = Options {
            workers: self.workers,
            seed: self.seed.wrapping_add(round.number),
            executions: self.executions.map(|all| all / 4 * u64::from(round.quarters)),
            until_quiet: true,
            ..Options::default()
        };
        let (send, events) = mpsc::channel();
        // The receiver is gone once the round is over.
        let campaign = Campaign::start(options, Arc::new(move |event| drop(send.send(event))));
        let campaign = campaign.context("cannot start the fuzzing threads")?;
        let time = self.time / 4 * round.quarters;
        let mut deadline = Deadline::new(self.executions.is_none().then_some(time), &self.interrupted);
        deadline.start_if(true);
        campaign.set_paused(true);
        campaign.rebase_until(build, &self.project.config, 1, deadline.stop());
        campaign.set_paused(false);
        while !deadline.has_passed() && !deadline.is_final() {
            match events.recv_timeout(Deadline::TICK) {
                Ok(Event::Quiet { .. }) => break,
                Ok(Event::Panicked { report, .. }) => bail!("internal error, please report it: {report}"),
                _ => {}
            }
        }
        campaign.end();
        campaign.wind_up(Deadline::WIND_UP);
        if self.interrupted.load(Ordering::SeqCst) {
            bail!("interrupted");
        }
        Ok(campaign.survey())
    }
}
