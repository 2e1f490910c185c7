//! [`Disruptions`] of a day's saves. In each round of ten, the compilers are killed once, and then the branch is switched.

#![allow(clippy::disallowed_macros, reason = "a benchmark prints its results")]

use crate::{branches::Branches, client::Client, edits::ROUND, process::descendants};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

pub(crate) struct Disruptions {
    branches: Branches,
    rng: ChaCha8Rng,
    /// The save of this round after which the compilers are killed.
    fatal_save: u32,
    killed: usize,
    switches: usize,
    /// The switches after which the finding was not shown one interval later.
    lost: usize,
}

impl Disruptions {
    pub(crate) fn prepare(root: &Path, seed: u64) -> Self {
        let (branches, rng) = (Branches::create(root, seed), ChaCha8Rng::seed_from_u64(seed));
        Self { branches, rng, fatal_save: 0, killed: 0, switches: 0, lost: 0 }
    }

    /// Waits for the finding that must last.
    pub(crate) fn start(&self, client: &mut Client, open: &mut BTreeSet<PathBuf>) {
        open.insert(self.branches.file.clone());
        client.open(&self.branches.file);
        assert!(self.branches.wait_for_finding(client), "the assertion is not reached: choose another --seed");
    }

    /// Kills the compilers if this is the round's save for it, at a moment when they are likely to run.
    pub(crate) fn after_save(&mut self, number: u32, client: &Client) {
        if number.is_multiple_of(ROUND) {
            self.fatal_save = number + self.rng.random_range(0..ROUND);
        }
        if number != self.fatal_save {
            return;
        }
        std::thread::sleep(Duration::from_millis(self.rng.random_range(100..1500)));
        for compiler in descendants(client.process_id()) {
            let kill = Command::new("kill").args(["-KILL", &compiler.to_string()]).output().unwrap();
            self.killed += usize::from(kill.status.success());
        }
    }

    pub(crate) fn switch_branch(&mut self, client: &mut Client, open: &BTreeSet<PathBuf>) {
        self.branches.switch(client, open);
        self.switches += 1;
    }

    pub(crate) fn check_finding(&mut self, client: &mut Client) {
        if !self.branches.is_reported(client) {
            self.lost += 1;
            println!("the finding is not shown after switch {}", self.switches);
        }
    }

    pub(crate) fn print_summary(&self) {
        let Self { killed, switches, lost, .. } = self;
        println!("\n{killed} compilers killed, {switches} branch switches, the finding missing after {lost} of them");
    }
}
