//! The corpus on disk: after a restart, findings return without fuzzing and the corpus is replayed. Damaged files are
//! harmless.

use crate::support::{
    campaign::{Events, assert_compiles, start},
    files::texts,
    running::until_quiet,
    sandbox::Sandbox,
};
use bellwether_campaign::{Campaign, Pool};
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Options};
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::project::{Config, Level};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::{Arc, mpsc},
};
use tempfile::TempDir;

/// Its bug needs three calls in order.
const STAGES: &str = "contract Stages {
    uint256 public stage;
    mapping(address => uint256) public paid;
    function first(uint256 key) external { require(key ^ 0x5eed == 0xbeef1234); stage = 1; }
    function second(uint64 key) external { require(stage == 1 && key > 1 ether); stage = 2; }
    function third(bytes4 key, string calldata word) external payable {
        if (stage == 2 && key == 0xdecafbad && msg.value > 7) { paid[msg.sender] += bytes(word).length; stage = 3; }
    }
    function check() external view { assert(stage != 3); }
}";

/// Turns off `frozen-ether`, which `third` would trigger.
fn config() -> Config {
    Config { oracles: [("frozen-ether".to_owned(), Level::Off)].into(), ..Config::default() }
}

fn archive(folder: &Path) -> Option<Arc<CorpusStore>> {
    let warn = Box::new(|words: &str| panic!("{words}"));
    Some(Arc::new(CorpusStore::in_folder(folder, ".", warn).unwrap()))
}

/// Stands for one process: a campaign with one worker, its corpus store and its events.
struct Process {
    campaign: Campaign,
    events: Events,
}

impl Process {
    /// Starts paused.
    fn start(archive: Option<Arc<CorpusStore>>, executions: Option<u64>) -> Self {
        let options = Options { executions, archive, ..until_quiet(3) };
        let (campaign, events) = start(options);
        campaign.set_paused(true);
        Self { campaign, events }
    }

    /// Starts paused, on the current sources of the sandbox.
    fn on(sandbox: &mut Sandbox, folder: &Path, executions: Option<u64>) -> Self {
        let process = Self::start(archive(folder), executions);
        let build = sandbox.build();
        assert_compiles(&build);
        process.campaign.rebase(&build, &config(), 1);
        process
    }

    /// The first finding, once it is shrunk.
    fn found(&self) -> Arc<Finding> {
        self.campaign.set_paused(false);
        loop {
            match self.events.recv() {
                Event::Shrunk { finding, .. } => return finding,
                Event::Quiet { .. } => panic!("nothing found"),
                _ => {}
            }
        }
    }

    /// Runs until all transactions are spent, or nothing new is found.
    fn spend(&self) {
        self.campaign.set_paused(false);
        while !matches!(self.events.recv(), Event::Quiet { .. }) {}
    }

    fn end(self) {
        self.campaign.pause_and_wait();
        self.campaign.stop();
    }
}

/// The files of one kind, of all contracts.
fn files(folder: &Path, kind: &str) -> BTreeMap<PathBuf, String> {
    texts(folder).into_iter().filter(|(path, _)| path.parent().unwrap().ends_with(kind)).collect()
}

fn source(contract: &str) -> String {
    format!("// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n{contract}")
}

#[test]
fn after_a_restart_a_finding_is_back_without_fuzzing() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), None);
    let found = first.found();
    first.end();

    // The assertion has moved, and a function was added.
    let edited =
        STAGES.replace("uint256 public stage;", "\n    function aaa(int8) external {}\n    uint256 public stage;");
    for (text, line) in [(STAGES.to_owned(), 11), (edited, 13), (STAGES.to_owned(), 11)] {
        sandbox.write("A.sol", &source(&text));
        let again = Process::on(&mut sandbox, folder.path(), None);
        let back = again.campaign.findings();
        assert_eq!(again.campaign.progress()[0].executions, 0);
        assert_eq!(back.len(), 1);
        let (back, told) = (&back[0], again.events.try_iter().collect::<Vec<_>>());
        std::assert_matches!(&told[..], [Event::Found { generation: 1, finding }] if finding.id == found.id);
        assert_eq!((back.lines.line, &back.message), (line, &found.message));
        assert_eq!((back.discovery.seed, back.discovery.executions), (3, found.discovery.executions));
        assert_eq!(back.discovery.elapsed, None);
        again.end();
        let kept = files(folder.path(), "findings");
        assert_eq!(kept.len(), 1, "one finding is one file");
        assert!(kept.values().next().unwrap().contains(&format!("\"line\": {line}")));
    }
}

#[test]
fn a_finding_fixed_between_runs_is_deleted_silently() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), None);
    first.found();
    first.end();
    assert_eq!(files(folder.path(), "findings").len(), 1);
    for fixed in [
        STAGES.replace("stage != 3", "stage != 4"),
        // The assertion is deleted.
        STAGES.replace("function check() external view { assert(stage != 3); }", ""),
    ] {
        let copy = TempDir::new().unwrap();
        for (path, text) in texts(folder.path()) {
            let path = copy.path().join(path.strip_prefix(folder.path()).unwrap());
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        sandbox.write("A.sol", &source(&fixed));
        let again = Process::on(&mut sandbox, copy.path(), None);
        let told: Vec<_> = again.events.try_iter().collect();
        assert!(told.is_empty() && again.campaign.findings().is_empty(), "{told:?}");
        again.end();
        assert_eq!(files(copy.path(), "findings").len(), 0);
    }
}

#[test]
fn a_fix_deletes_the_stored_finding() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let process = Process::on(&mut sandbox, folder.path(), None);
    process.found();
    sandbox.write("A.sol", &source(&STAGES.replace("stage != 3", "stage != 4")));
    process.campaign.rebase(&sandbox.build(), &config(), 2);
    process.end();
    assert_eq!(files(folder.path(), "findings").len(), 0);
}

#[test]
fn a_restart_replays_the_corpus() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), None);
    let found = first.found();
    first.end();
    let corpus = files(folder.path(), "corpus");
    assert!(corpus.len() > 3, "{corpus:#?}");
    for finding in files(folder.path(), "findings").into_keys() {
        fs::remove_file(finding).unwrap();
    }
    // Replaying the corpus finds it again, in at most as many transactions as the corpus has.
    let again = Process::on(&mut sandbox, folder.path(), Some(20_000));
    let sooner = again.found();
    let calls: u64 = corpus.values().map(|text| text.matches("\"function\"").count() as u64).sum();
    assert_eq!(sooner.id, found.id);
    let (before, after) = (found.discovery.executions, sooner.discovery.executions);
    assert!(after < before && after <= calls, "{after} of {calls} instead of {before}");
    again.spend();
    again.end();
    // Entries that add no coverage are pruned, so the corpus stays bounded.
    let settled = files(folder.path(), "corpus");
    let process = Process::on(&mut sandbox, folder.path(), Some(20_000));
    process.spend();
    process.end();
    assert!(files(folder.path(), "corpus").len() <= settled.len() + corpus.len());
}

#[test]
fn storing_the_corpus_is_deterministic_and_does_not_affect_the_search() {
    let mut sandbox = Sandbox::single(STAGES);
    let run = |folder: Option<&Path>, sandbox: &mut Sandbox| {
        let process = Process::start(folder.and_then(archive), Some(20_000));
        process.campaign.rebase(&sandbox.build(), &config(), 1);
        process.spend();
        let progress = process.campaign.progress().remove(0);
        let findings: Vec<_> =
            process.campaign.findings().iter().map(|f| (f.discovery.executions, f.message.clone())).collect();
        process.end();
        (progress.executions, progress.paths, progress.branches, progress.instructions, findings)
    };
    let folders = [TempDir::new().unwrap(), TempDir::new().unwrap()];
    let without = run(None, &mut sandbox);
    for folder in &folders {
        assert_eq!(run(Some(folder.path()), &mut sandbox), without);
    }
    let [one, other] = folders.map(|folder| {
        let strip = |path: PathBuf| path.strip_prefix(folder.path()).unwrap().to_owned();
        texts(folder.path()).into_iter().map(|(path, text)| (strip(path), text)).collect::<Vec<_>>()
    });
    assert_eq!(one, other);
    assert!(one.len() > 5, "{one:#?}");
}

#[test]
fn entries_awaiting_replay_survive_a_rebuild() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), Some(20_000));
    let found = first.found();
    first.spend();
    first.end();
    let corpus = files(folder.path(), "corpus");
    for finding in files(folder.path(), "findings").into_keys() {
        fs::remove_file(finding).unwrap();
    }
    // Two builds arrive before anything runs; the second adds a function.
    let again = Process::on(&mut sandbox, folder.path(), Some(20_000));
    sandbox.write(
        "A.sol",
        &source(&STAGES.replace("uint256 public stage;", "uint256 public stage; function aaa() external {}")),
    );
    again.campaign.rebase(&sandbox.build(), &config(), 2);
    let sooner = again.found();
    let calls: u64 = corpus.values().map(|text| text.matches("\"function\"").count() as u64).sum();
    assert_eq!(sooner.message, found.message);
    assert!(sooner.discovery.executions <= calls, "{} of {calls}", sooner.discovery.executions);
    again.spend();
    again.end();
    let left = files(folder.path(), "corpus");
    assert!(corpus.keys().all(|path| left.contains_key(path)), "only who begins with nothing can tell what goes");
}

#[test]
fn a_renamed_contract_keeps_its_corpus() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let process = Process::on(&mut sandbox, folder.path(), None);
    let found = process.found();
    process.campaign.pause_and_wait();
    let before = process.campaign.progress().remove(0).paths;
    sandbox.write("A.sol", &source(&STAGES.replace("contract Stages", "contract Levels")));
    process.campaign.rebase(&sandbox.build(), &config(), 2);
    process.end();
    let again = Process::on(&mut sandbox, folder.path(), None);
    let back = again.campaign.findings();
    assert_eq!(back.iter().map(|finding| &finding.message).collect::<Vec<_>>(), [&found.message]);
    again.spend();
    let paths = again.campaign.progress()[0].paths;
    assert!(paths >= before.min(5), "{paths} of {before}");
    again.end();
    let folders: Vec<_> =
        fs::read_dir(folder.path().join("1")).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    std::assert_matches!(&folders[..], [one] if one.to_str().unwrap().starts_with("Levels-"));
}

#[test]
fn forget_clears_the_folder() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let process = Process::on(&mut sandbox, folder.path(), None);
    process.found();
    process.campaign.forget(2);
    assert_eq!(texts(folder.path()), BTreeMap::new());
    process.campaign.set_paused(true);
    process.campaign.rebase(&sandbox.build(), &config(), 3);
    assert!(process.campaign.findings().is_empty());
    assert_eq!(process.campaign.progress()[0].paths, 0);
    // Fuzzing starts from scratch.
    process.found();
    process.end();
    assert_eq!(files(folder.path(), "findings").len(), 1);
}

#[test]
fn a_reverting_constructor_keeps_the_corpus() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), Some(5_000));
    first.spend();
    first.end();
    let corpus = files(folder.path(), "corpus");
    sandbox.write(
        "A.sol",
        &source(&STAGES.replace("uint256 public stage;", "uint256 public stage; constructor() { revert(); }")),
    );
    let again = Process::on(&mut sandbox, folder.path(), None);
    again.campaign.set_paused(false);
    while !matches!(again.events.recv(), Event::Undeployable { .. }) {}
    again.end();
    assert_eq!(files(folder.path(), "corpus"), corpus);
}

/// A deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 33) % limit as u64) as usize
    }
}

#[test]
fn damaged_files_cause_only_one_warning() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let first = Process::on(&mut sandbox, folder.path(), None);
    first.found();
    first.end();
    let good = texts(folder.path());
    let mut rng = Rng(7);
    let most = "115792089237316195423570985008687907853269984665640564039457584007913129639935";
    let strange: [(&str, String); 6] = [
        ("\"value\":\"0\"", format!("\"value\":\"{most}\"")),
        ("\"delay_seconds\":0", format!("\"delay_seconds\":{}", u64::MAX)),
        ("\"delay_blocks\":0", format!("\"delay_blocks\":{}", u64::MAX)),
        ("0x000000000000000000000000000000000000", "0x000000000000000000000000000000000001".to_owned()),
        ("first(uint256)", "second(uint64)".to_owned()),
        ("stage", "\\u0000".to_owned()),
    ];
    for (number, (path, text)) in good.iter().cycle().take(400).enumerate() {
        let mut bytes = text.clone().into_bytes();
        if number % 2 == 0 {
            let (old, new) = &strange[rng.below(strange.len())];
            bytes = text.replace(old, new).into_bytes();
        }
        for _ in 0..rng.below(4) {
            let at = rng.below(bytes.len());
            match rng.below(4) {
                0 => bytes[at] = rng.below(256) as u8,
                1 => bytes[at] = b"0123456789\"[]{},:x"[rng.below(18)],
                2 => drop(bytes.remove(at)),
                _ if rng.below(4) == 0 => bytes.truncate(at.max(1)),
                _ => bytes.insert(at, b'9'),
            }
        }
        fs::write(path.with_file_name(format!("{number:032x}.json")), bytes).unwrap();
    }
    let (send, said) = mpsc::channel();
    let send = std::sync::Mutex::new(send);
    let warn = Box::new(move |words: &str| send.lock().unwrap().send(words.to_owned()).unwrap());
    let archive = Arc::new(CorpusStore::in_folder(folder.path(), ".", warn).unwrap());
    let process = Process::start(Some(archive), Some(20_000));
    process.campaign.rebase(&sandbox.build(), &config(), 1);
    process.spend();
    assert_eq!(process.campaign.findings().len(), 1);
    process.end();
    // Damage to the number of a format has a warning of its own.
    let said: Vec<_> = said.try_iter().filter(|words| !words.contains(": has format ")).collect();
    std::assert_matches!(&said[..], [words] if words.contains("damaged or not written by Bellwether"));
}

#[test]
fn two_processes_share_a_folder() {
    let (mut sandbox, folder) = (Sandbox::single(STAGES), TempDir::new().unwrap());
    let one = Process::on(&mut sandbox, folder.path(), None);
    let other = Process::on(&mut sandbox, folder.path(), None);
    let (found, too) = (one.found(), other.found());
    assert_eq!(found.id, too.id);
    // One process keeps fuzzing while others start and stop.
    one.campaign.set_paused(false);
    for _ in 0..3 {
        let third = Process::on(&mut sandbox, folder.path(), Some(3_000));
        third.spend();
        third.end();
    }
    one.end();
    other.end();
    let last = Process::on(&mut sandbox, folder.path(), Some(1));
    assert_eq!(last.campaign.findings().len(), 1);
    last.end();
    assert_eq!(files(folder.path(), "findings").len(), 1);
}

/// Its states take much memory.
const HOARD: &str = "contract Hoard {
    mapping(uint => uint) slots; uint filled;
    function fill(uint8 many) external { for (uint i; i < 100 + uint(many); i++) slots[filled++] = i + 1; }
    function check(uint8 x) external view { assert(filled < 1000 || x != 42); }
}";

/// A process in a pool that has fuzzed the sandbox.
fn fuzzed_in(pool: &Pool, store: Option<Arc<CorpusStore>>, sandbox: &mut Sandbox, config: &Config) -> Process {
    let (send, events) = Events::channel();
    let options = Options { workers: 1, seed: 1, executions: Some(3_000), archive: store, ..Options::default() };
    let campaign = Campaign::start_in(pool, options, Arc::new(move |event| drop(send.send(event)))).unwrap();
    campaign.rebase(&sandbox.build(), config, 1);
    let process = Process { campaign, events };
    process.spend();
    process
}

#[test]
fn a_process_over_its_memory_limit_loses_no_finding_and_no_stored_entry() {
    let folder = TempDir::new().unwrap();
    let store = archive(folder.path());
    let pool = Pool::new(false);
    let process = fuzzed_in(&pool, store.clone(), &mut Sandbox::single(HOARD), &Config { memory: Some(8), ..config() });
    let stored = || {
        store.as_ref().unwrap().flush();
        [files(folder.path(), "corpus"), files(folder.path(), "findings")]
    };
    let memory = || process.campaign.progress()[0].memory;
    let before = stored();
    assert!(memory() > 1 << 20 && before.iter().all(|files| !files.is_empty()), "{}", memory());

    pool.fit_into_process(1 << 30);
    assert!(memory() < 1 << 20, "{}", memory());
    assert_eq!((stored(), process.campaign.findings().len()), (before, 1));
    process.end();
}

#[test]
fn a_session_that_is_put_away_keeps_its_finding_and_its_corpus() {
    let folder = TempDir::new().unwrap();
    let store = archive(folder.path());
    let pool = Pool::new(false);
    let mut sandbox = Sandbox::single(HOARD);
    let process = fuzzed_in(&pool, store.clone(), &mut sandbox, &config());
    let kept = || {
        store.as_ref().unwrap().flush();
        let progress = &process.campaign.progress()[0];
        (files(folder.path(), "corpus"), files(folder.path(), "findings"), progress.branches)
    };
    let memory = || process.campaign.progress()[0].memory;
    let (before, memory_before) = (kept(), memory());

    pool.put_away_cold_sessions();
    assert!(memory() < memory_before / 2, "{} of {memory_before}", memory());
    assert_eq!(kept(), before);

    // The next build gets the finding, and each entry with new coverage.
    sandbox.write("A.sol", &source(&HOARD.replace("i + 1", "i + 2")));
    process.campaign.rebase(&sandbox.build(), &config(), 2);
    assert_eq!(process.campaign.findings().len(), 1);
    assert!(process.campaign.progress()[0].awaiting_rerun >= before.0.len());
    process.end();
}
