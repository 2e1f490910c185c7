//! Turns the logs of `bellwether record`'s Node.js hook into a [`Recording`]. It runs no command.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod artifacts;
mod chain;
mod clock;
mod create2;
mod limits;
mod log;
mod verify;

pub use verify::verify;

use self::{
    artifacts::Artifacts,
    chain::{Chain, Chains},
    log::Omission,
};
use alloy_primitives::B256;
use bellwether_source::project::{FileIdentity, Project};
use bellwether_world::recording::{FORMAT, Recording};
use std::{collections::BTreeSet, io, path::Path};

/// A new recording.
#[derive(Debug)]
pub struct Capture {
    /// Its `command` and `complete` are for the caller to set.
    pub recording: Recording,
    /// For each step of each segment, whether the command moved the clock before it.
    travels: Vec<Vec<bool>>,
}

impl Capture {
    /// Reads the logs in a folder, and names their deployments after the project's Hardhat artifacts.
    ///
    /// # Errors
    ///
    /// If a log cannot be read.
    pub fn read(logs: &Path, project: &Project) -> io::Result<Self> {
        let artifacts = Artifacts::of(project);
        let mut read = Chains::new(&artifacts);
        log::read(logs, |event| read.apply(event))?;
        let Chains { mut chains, mut contracts, signers, mut omissions, .. } = read;
        chains.retain(|chain| !chain.parts.is_empty());
        // Parallel workers start in any order.
        chains.sort_by_cached_key(Chain::sort_key);
        let mut recording = Recording { format: FORMAT, ..Recording::default() };
        if let Some(largest) = chains.iter().max_by_key(|chain| chain.parts.len()) {
            (recording.chain_id, recording.accounts) = (largest.id, largest.accounts.clone());
        }
        let mut parts = Vec::new();
        for chain in chains {
            if chain.id != recording.chain_id {
                omissions.insert(Omission::ChainId);
            }
            let offset = parts.len();
            parts.extend(chain.parts.into_iter().map(|mut part| {
                part.segment.parent = part.segment.parent.map(|parent| parent + offset);
                part
            }));
        }
        let (parts, dropped) = limits::select(parts, &contracts);
        recording.left_out = omissions.iter().map(ToString::to_string).chain(dropped).collect();
        let actions = || parts.iter().flat_map(|part| &part.segment.steps).map(|step| &step.action);
        let used: BTreeSet<&String> = actions().filter_map(|action| action.contract()).collect();
        contracts.retain(|key, _| used.contains(key));
        recording.contracts = contracts;
        let words = actions().flat_map(|action| action.input().windows(32)).map(B256::from_slice);
        recording.signers = words.filter_map(|word| Some((word, *signers.get(&word)?))).collect();
        let travels;
        (recording.segments, travels) = parts.into_iter().map(|part| (part.segment, part.travels)).unzip();
        let root = FileIdentity::of(&project.root);
        for segment in &mut recording.segments {
            let inside = |file: String| {
                Some(
                    FileIdentity::of(Path::new(&file))
                        .path()
                        .strip_prefix(root.path())
                        .ok()?
                        .to_string_lossy()
                        .replace('\\', "/"),
                )
            };
            segment.file = segment.file.take().and_then(inside);
        }
        recording.add_test_files(project);
        Ok(Self { recording, travels })
    }

    /// Whether `earlier` is the same run at another time of day, and so need not be replaced.
    pub fn repeats(&self, earlier: &Recording) -> bool {
        clock::is_same_run(earlier, &self.recording, &self.travels)
    }
}
