//! The [`Focus`] is the files that the user works on. It gives each contract a [`Rank`].

use bellwether_fuzzer::Session;
use bellwether_source::compile::Build;
use bellwether_world::harness::Harness;
use std::{
    path::PathBuf,
    sync::{Arc, Weak},
};

/// The files that the user works on. By default there are none, and all contracts have the same rank.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Focus {
    /// The path of the open file.
    pub looked: Option<PathBuf>,
    /// The path of the file that changed last.
    pub changed: Option<PathBuf>,
}

/// The priority of a contract, by the files that the user works on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// The contract is in the open file.
    OpenFile,
    /// The contract is in the most recently changed file, or imports that file.
    Changed,
    /// Any other production contract.
    Rest,
    /// Tests, mocks and examples.
    Support,
}

impl Focus {
    /// The rank of each source of a build.
    fn ranks(&self, build: &Build) -> Vec<Rank> {
        let changed = self.changed.as_ref().and_then(|changed| build.source_at(changed));
        let affected = changed.map_or_else(Vec::new, |changed| build.dependents_of(changed));
        let rank = |at: usize| {
            if self.looked.as_ref() == Some(&build.sources[at].path) {
                Rank::OpenFile
            } else if affected.get(at) == Some(&true) {
                Rank::Changed
            } else {
                Rank::Rest
            }
        };
        (0..build.sources.len()).map(rank).collect()
    }
}

/// The ranks of contracts by a [`Focus`], for each build that has fuzzers: usually one.
#[derive(Debug, Default)]
pub(crate) struct Ranks {
    focus: Focus,
    by_build: Vec<(Weak<Build>, Vec<Rank>)>,
}

/// The maximum number of builds whose ranks are cached. Contracts in files that fail to compile stay on older builds.
/// Heuristic.
const MAX_BUILDS: usize = 4;

impl Ranks {
    pub(crate) fn by(focus: Focus) -> Self {
        Self { focus, by_build: Vec::new() }
    }

    /// The path of the open file.
    pub(crate) fn looked(&self) -> Option<&PathBuf> {
        self.focus.looked.as_ref()
    }

    /// The rank of a session. Support code in the open or changed file ranks like production code.
    pub(crate) fn of(&mut self, session: &Session) -> Rank {
        match self.of_subject(&session.harness) {
            _ if session.is_outdated && session.harness.has_fixed_setup() => Rank::Support,
            Rank::Rest if session.role.is_support() => Rank::Support,
            rank => rank,
        }
    }

    fn of_subject(&mut self, harness: &Harness) -> Rank {
        let known = self.by_build.iter().position(|(build, _)| build.as_ptr() == Arc::as_ptr(&harness.build));
        let at = known.unwrap_or_else(|| {
            self.by_build.truncate(MAX_BUILDS - 1);
            self.by_build.insert(0, (Arc::downgrade(&harness.build), self.focus.ranks(&harness.build)));
            0
        });
        self.by_build[at].1[harness.compiled().source.0 as usize]
    }
}
