//! A [`Machine`] is the status that a process publishes to its fleet. This module also chooses machine numbers.

use super::blocks::Blocks;
use serde::{Deserialize, Serialize};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// The maximum size of a serialized status. Contracts and findings are truncated to fit.
pub(super) const MAX_BYTES: usize = 128 << 10;
/// The exclusive upper bound of machine numbers. Heuristic.
pub(super) const MAX_MACHINES: u32 = 4096;

/// The maximum number of points in a progress history. Heuristic.
const MAX_POINTS: usize = 60;

/// A machine's published status.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Machine {
    /// Unique to the process.
    pub(crate) id: String,
    /// The version of Bellwether.
    pub(crate) version: String,
    /// The RNG seed.
    pub(crate) seed: u64,
    /// The number of worker threads.
    pub(crate) workers: usize,
    /// Seconds since the machine started fuzzing.
    pub(crate) seconds: u64,
    /// The number of executed transactions.
    pub(crate) executions: u64,
    /// The number of transactions spent replaying stored or shared sequences.
    pub(crate) replayed: u64,
    /// The contracts being fuzzed.
    pub(crate) contracts: Vec<MachineContract>,
    /// The ids of the machine's findings.
    pub(crate) findings: Vec<String>,
    /// The machine's progress history.
    pub(crate) growth: Growth,
}

/// A machine's progress over time.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Growth(Vec<GrowthPoint>);

/// One sample of a machine's progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GrowthPoint {
    /// Seconds since the machine started fuzzing.
    pub(crate) seconds: u64,
    /// Covered branch edges, summed over all contracts.
    pub(crate) covered: u32,
    /// The number of findings.
    pub(crate) findings: u32,
}

/// A machine's progress on one contract.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MachineContract {
    pub(crate) name: String,
    pub(crate) file: String,
    pub(crate) executions: u64,
    /// Covered branch edges in the contract's source, out of `known`.
    pub(crate) covered: u32,
    pub(crate) known: u32,
    /// The hash of the deployed code, its number of basic blocks, and the covered ones.
    pub(crate) code: String,
    pub(crate) blocks: u32,
    pub(crate) reached: Blocks,
}

/// A machine's number and its rank among the live machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MachineRank {
    /// Unique among live machines. It is freed when the machine leaves or its lease expires.
    pub(crate) number: u32,
    /// The number of peers with a lower number.
    pub(crate) position: usize,
    /// The number of live machines that fuzz the same contract set, including this one.
    pub(crate) peers: usize,
    /// The number of live machines.
    pub(crate) machines: usize,
}

/// A marker whose name holds a machine's number and contract set. Machines find their peers by listing these names,
/// without reading every status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SetMarker {
    pub(super) number: u32,
    pub(super) set: String,
}

impl Growth {
    /// Adds a point if it differs from the last one. Drops every second point when there are too many.
    pub(crate) fn add(&mut self, point: GrowthPoint) {
        let is_same = |last: &GrowthPoint| (last.covered, last.findings) == (point.covered, point.findings);
        if self.0.last().is_some_and(is_same) {
            return;
        }
        self.0.push(point);
        if self.0.len() > MAX_POINTS {
            let newest = self.0.len() - 1;
            let mut at = 0..;
            self.0.retain(|_| at.next().is_some_and(|at| at % 2 == 0 || at == newest));
        }
    }

    /// The points, the earliest first.
    pub(crate) fn points(&self) -> &[GrowthPoint] {
        &self.0
    }
}

/// The order in which a machine tries to lease numbers: the lowest free one, then others at growing pseudo-random
/// strides, so that many machines starting together do not contend for the same ones.
pub(super) fn numbers_to_try(taken: &[u32], id: &str) -> impl Iterator<Item = u32> {
    let free: Vec<u32> = (0..MAX_MACHINES).filter(|number| !taken.contains(number)).collect();
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let mut apart = Vec::new();
    let (mut at, mut furthest) = (0, 2);
    while let Some(number) = free.get(at) {
        apart.push(*number);
        at += 1 + (hasher.hash_one((id, at)) % furthest) as usize;
        furthest = (furthest * 2).min(MAX_MACHINES.into());
    }
    apart.into_iter().chain(free)
}

/// The error when no number is free.
pub(super) const ALL_TAKEN: &str = "all machine numbers are taken";

impl MachineRank {
    /// Ranks machine `number` among the live machines that fuzz `set`. Without a set it has no peers.
    pub(super) fn among(number: u32, living: &[u32], markers: &[SetMarker], set: Option<&str>) -> Self {
        let others = || living.iter().filter(|other| **other != number);
        let has_marker = |other: u32| markers.iter().any(|marker| marker.number == other && set == Some(&marker.set));
        let peers = || others().filter(|other| has_marker(**other));
        Self {
            number,
            position: peers().filter(|other| **other < number).count(),
            peers: peers().count() + 1,
            machines: others().count() + 1,
        }
    }
}

impl SetMarker {
    /// `NUMBER.SET`.
    pub(super) fn name(&self) -> String {
        format!("{}.{}", self.number, self.set)
    }

    /// Parses `NUMBER.SET`.
    pub(super) fn named(name: &str) -> Option<Self> {
        let (number, set) = name.split_once('.')?;
        let number = number.parse().ok().filter(|number| *number < MAX_MACHINES)?;
        let is_set = set.len() == 16 && set.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_set.then(|| Self { number, set: set.to_owned() })
    }
}

impl Machine {
    /// Serializes the status as JSON, within the size limit.
    pub(super) fn to_text(&self) -> String {
        let mut truncated = self.clone();
        loop {
            let text = serde_json::to_string(&truncated).unwrap_or_default();
            if text.len() <= MAX_BYTES || (truncated.contracts.is_empty() && truncated.findings.is_empty()) {
                return text;
            }
            truncated.contracts.truncate(truncated.contracts.len() / 2);
            truncated.findings.truncate(truncated.findings.len() / 2);
        }
    }

    /// Parses a status; `None` if it is invalid or too large.
    pub(super) fn read(content: &[u8]) -> Option<Self> {
        (content.len() <= MAX_BYTES).then(|| serde_json::from_slice(content).ok()).flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::super::documented::{documented, fields};
    use super::*;

    #[test]
    fn rank_counts_live_machines_with_the_same_contracts() {
        let (here, elsewhere) = ("00000000000000aa", "00000000000000bb");
        let marker = |number, set: &str| SetMarker { number, set: set.to_owned() };
        let markers = [marker(2, here), marker(4, elsewhere), marker(5, here), marker(7, here), marker(9, here)];
        let place = |number, living: &[u32], set| {
            let MachineRank { position, peers, machines, .. } = MachineRank::among(number, living, &markers, set);
            (position, peers, machines)
        };
        assert_eq!(place(7, &[2, 4, 7, 9], Some(here)), (1, 3, 4), "the one that is dead does not count");
        assert_eq!(place(4, &[2, 4, 7, 9], Some(elsewhere)), (0, 1, 4));
        assert_eq!(place(7, &[2, 4, 7, 9], None), (0, 1, 4), "it fuzzes nothing yet");
        assert_eq!(place(8, &[2, 4], Some(here)), (1, 2, 3), "it may not see itself yet");
        assert_eq!(place(1, &[1, 3], Some(here)), (0, 1, 2), "one that notes nothing fuzzes something else");
    }

    #[test]
    fn marker_name_round_trips() {
        let marker = SetMarker { number: 12, set: "29a30643673cf355".to_owned() };
        assert_eq!(SetMarker::named(&marker.name()), Some(marker));
        for other in ["12", "12.json", "bill", "now-1-2", "4096.29a30643673cf355", "1.29a30643673cf35x", "1.2.3"] {
            assert_eq!(SetMarker::named(other), None, "{other}");
        }
    }

    #[test]
    fn concurrent_machines_try_different_fallback_numbers() {
        let [one, other] = ["3f2a9c01d4e5", "94760c5fd09d"].map(|id| numbers_to_try(&[0, 2], id).collect::<Vec<u32>>());
        assert_eq!((one[0], other[0]), (1, 1));
        let first = |numbers: &[u32]| numbers[1..6].to_vec();
        assert_ne!(first(&one), first(&other));
        assert!(first(&one).is_sorted() && first(&one)[0] > 1);
        // Every free number is tried eventually.
        assert!((0..MAX_MACHINES).all(|number| one.contains(&number) != [0, 2].contains(&number)));
        assert_eq!(numbers_to_try(&(0..MAX_MACHINES).collect::<Vec<u32>>(), "a").count(), 0);
    }

    #[test]
    fn docs_list_all_status_fields() {
        let mut machine = Machine { contracts: vec![MachineContract::default()], ..Machine::default() };
        machine.growth.add(GrowthPoint { seconds: 0, covered: 0, findings: 0 });
        let serialized = serde_json::to_value(machine).unwrap();
        assert_eq!(documented("Each fuzzing machine also sends"), fields(&serialized));
    }

    #[test]
    fn downsampling_keeps_first_and_last_points() {
        let mut growth = Growth::default();
        for seconds in 0..1000 {
            growth.add(GrowthPoint { seconds, covered: seconds as u32 / 2, findings: 0 });
        }
        let points = growth.points();
        assert!((MAX_POINTS / 2..=MAX_POINTS).contains(&points.len()), "{}", points.len());
        assert_eq!((points[0].covered, points[points.len() - 1].covered), (0, 499));
        assert!(points.is_sorted_by_key(|point| point.seconds));
    }

    #[test]
    fn status_is_bounded_and_ignores_unknown_fields() {
        let contract = MachineContract { name: "a".repeat(100), ..MachineContract::default() };
        let machine = Machine { id: "a".to_owned(), contracts: vec![contract; 10_000], ..Machine::default() };
        let text = machine.to_text();
        assert!(text.len() <= MAX_BYTES);
        assert!(Machine::read(text.as_bytes()).unwrap().contracts.len() > 100);
        assert_eq!(Machine::read(b"{\"id\": \"b\", \"unknown\": 1}").unwrap().id, "b");
        assert_eq!(Machine::read(b"[1"), None);
    }
}
