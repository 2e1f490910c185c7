//! Several campaigns in one pool share threads and memory fairly, and do not affect each other.

use crate::support::{
    campaign::{Events, run},
    given,
    running::until_quiet,
    sandbox::Sandbox,
};
use bellwether_campaign::{Campaign, Focus, Pool};
use bellwether_fuzzer::{Event, Options};
use bellwether_source::{compile::Build, project::Config};
use std::{path::PathBuf, sync::Arc, time::Duration};

const SLOTS: &str = "contract Slots {
    mapping(uint256 => uint256) public slots;
    function set(uint256 at, uint256 to) external { slots[at % 1000] = to; }
}";

/// A campaign in a pool, with its events.
struct Member {
    campaign: Campaign,
    events: Events,
    build: Arc<Build>,
    _sandbox: Sandbox,
}

impl Member {
    /// Joins the pool, paused.
    fn join(pool: &Pool, source: &str, options: Options) -> Self {
        let mut sandbox = Sandbox::single(source);
        let (send, events) = Events::channel();
        let listener = Arc::new(move |event| drop(send.send(event)));
        let campaign = Campaign::start_in(pool, Options { seed: 1, ..options }, listener).unwrap();
        campaign.set_paused(true);
        let build = sandbox.build();
        campaign.rebase(&build, &Config::default(), 1);
        Self { campaign, events, build, _sandbox: sandbox }
    }

    fn of_one_worker(pool: &Pool, source: &str) -> Self {
        Self::join(pool, source, Options { workers: 1, ..Options::default() })
    }

    fn executions(&self) -> u64 {
        self.campaign.progress().iter().map(|progress| progress.executions).sum()
    }

    fn file(&self) -> Option<PathBuf> {
        Some(self.build.sources[0].path.clone())
    }
}

/// Runs `others` beside a new campaign until that has spent `budget` transactions. Returns how many each of them ran
/// meanwhile.
fn race(pool: &Pool, others: &[Member], budget: u64) -> Vec<u64> {
    let options = Options { workers: 1, executions: Some(budget), ..Options::default() };
    let last = Member::join(pool, SLOTS, options);
    // The campaigns are resumed one by one, so the first may get a slice or two more.
    others.iter().for_each(|member| member.campaign.set_paused(false));
    last.campaign.set_paused(false);
    let start: Vec<u64> = others.iter().map(Member::executions).collect();
    while !matches!(last.events.recv(), Event::Quiet { .. }) {}
    let had = others.iter().zip(start).map(|(member, start)| member.executions() - start).collect();
    last.campaign.stop();
    others.iter().for_each(|member| member.campaign.pause_and_wait());
    had
}

#[test]
#[ignore = "a load test"]
fn active_campaigns_get_equal_shares() {
    let pool = Pool::new(false);
    let two_contracts = format!("{SLOTS} contract Other {{ uint256 public n; function up() external {{ n++; }} }}");
    let others = [Member::of_one_worker(&pool, SLOTS), Member::of_one_worker(&pool, &two_contracts)];
    assert_eq!(pool.workers(), 1);
    // A late joiner gets an equal share from then on, and does not catch up.
    for _ in 0..2 {
        let had = race(&pool, &others, 24_000);
        assert!(had.iter().all(|had| (19_000..31_000).contains(had)), "{had:?}");
    }
    // A paused campaign gets nothing.
    let before = others[0].executions();
    let had = race(&pool, &others[1..], 24_000);
    assert!((19_000..31_000).contains(&had[0]), "{had:?}");
    assert_eq!(others[0].executions(), before);
}

#[test]
fn the_focused_project_has_priority() {
    let pool = Pool::new(false);
    let (one, two) = (Member::of_one_worker(&pool, SLOTS), Member::of_one_worker(&pool, SLOTS));
    let focus = Focus { looked: one.file(), changed: None };
    [&one, &two].iter().for_each(|member| member.campaign.focus(focus.clone()));
    // The focused file gets seven of eight slices. The two other campaigns share the eighth.
    let had = race(&pool, &[one, two], 5_000);
    assert!((50_000..100_000).contains(&had[0]) && (3_500..7_500).contains(&had[1]), "{had:?}");
}

#[test]
fn a_search_without_discoveries_rests_until_a_burst_or_a_build() {
    let member = Member::of_one_worker(&Pool::new(false), SLOTS);
    member.campaign.rest_after(Some(Duration::from_millis(20)));
    member.campaign.set_paused(false);
    while !matches!(member.events.recv(), Event::Quiet { generation: 1 }) {}
    let before = member.executions();
    std::thread::sleep(Duration::from_millis(50));
    assert!(before > 0 && member.executions() == before);
    member.campaign.trickle();
    while !matches!(member.events.recv(), Event::Quiet { generation: 1 }) {}
    assert!(member.executions() > before);
    let before = member.executions();
    member.campaign.rebase(&member.build, &Config::default(), 2);
    while !matches!(member.events.recv(), Event::Quiet { generation: 2 }) {}
    assert!(member.executions() > before);
}

#[test]
fn a_contract_with_many_branches_gets_more_transactions_than_one_without() {
    let branches = String::from_iter((0..20).map(|at| format!("if (a == {at}) n = {at};")));
    let source = format!("contract Core {{ uint256 n; function f(uint256 a) external {{ {branches} }} }} {SLOTS}");
    let options = Options { workers: 1, executions: Some(20_000), ..Options::default() };
    let member = Member::join(&Pool::new(false), &source, options);
    member.campaign.set_paused(false);
    while !matches!(member.events.recv(), Event::Quiet { .. }) {}
    let [core, slots] = [0, 1].map(|at| member.campaign.progress()[at].executions);
    assert!(slots > 1_000 && 2 * core > 3 * slots, "{core} and {slots}");
}

#[test]
fn the_largest_request_sets_the_thread_count() {
    let pool = Pool::new(false);
    let asks = |workers| Member::join(&pool, SLOTS, Options { workers, ..Options::default() });
    let (one, three) = (asks(1), asks(3));
    assert_eq!(pool.workers(), 3);
    one.campaign.set_workers(2).unwrap();
    assert_eq!(pool.workers(), 3);
    three.campaign.stop();
    assert_eq!(pool.workers(), 2);
    drop(one);
    assert_eq!(pool.workers(), 0);
}

#[test]
fn a_panicking_or_stopped_campaign_does_not_affect_others() {
    let pool = Pool::new(false);
    let mut sandbox = Sandbox::single("contract Falls { function f(uint8 x) external pure { assert(x != 3); } }");
    // The listener runs on the worker's thread, and panics there.
    let falls = |event: Event| assert!(!matches!(event, Event::Found { .. }), "on purpose");
    let options = Options { workers: 1, seed: 1, ..Options::default() };
    let fallen = Campaign::start_in(&pool, options, Arc::new(falls)).unwrap();
    fallen.rebase(&sandbox.build(), &Config::default(), 1);
    let counter =
        "contract Counter { uint256 count; function add(uint256 by) external { require(by <= 10); count += by; }
        function check() external view { assert(count != 20); } }";
    let member = Member::join(&pool, counter, until_quiet(1));
    member.campaign.set_paused(false);
    let mut told = Vec::new();
    while !matches!(told.last(), Some(Event::Quiet { .. })) {
        told.push(member.events.recv());
    }
    std::assert_matches!(&told[..], [Event::Found { .. }, Event::Shrunk { .. }, Event::Quiet { .. }]);
    fallen.stop();
    assert_eq!(pool.workers(), 1);
    member.campaign.stop();
}

/// Every call adds many new storage slots to the state.
const HOARD: &str = "contract Hoard {
    mapping(uint => uint) slots; uint public filled;
    function fill(uint8 many) external { for (uint i; i < 100 + many; i++) slots[filled++] = gasleft(); }
    function check(uint8 x) external view { assert(filled < 1000 || x != 42); }
}";

#[test]
#[ignore = "a load test"]
fn campaigns_share_one_memory_limit() {
    let pool = Pool::new(false);
    let bound = |megabytes| Config { memory: Some(megabytes), ..Config::default() };
    let spend = |member: &Member| {
        member.campaign.set_paused(false);
        while !matches!(member.events.recv(), Event::Quiet { .. }) {}
        member.campaign.pause_and_wait();
    };
    let memory = |member: &Member| member.campaign.progress()[0].memory;
    let hoards = || Member::join(&pool, HOARD, Options { workers: 1, executions: Some(20_000), ..Options::default() });
    let one = hoards();
    one.campaign.configure(&bound(4));
    spend(&one);
    assert!((2 << 20..=4 << 20).contains(&memory(&one)), "{}", memory(&one));
    // A second campaign asks for less. The largest limit applies, and each gets half. The first frees memory although
    // it is idle.
    let two = hoards();
    two.campaign.configure(&bound(1));
    assert!(memory(&one) <= 2 << 20, "{}", memory(&one));
    spend(&two);
    assert!((1 << 20..=2 << 20).contains(&memory(&two)), "{}", memory(&two));
}

#[test]
fn a_finding_that_is_confirmed_again_does_not_delay_idling() {
    const PLATEAU: u64 = 3_000;
    /// The most transactions between two checks for a plateau.
    const SLICE: u64 = 64;
    let mut sandbox = Sandbox::single(
        "interface IFeed { function price() external view returns (uint); }
        contract MockFeed is IFeed { uint public price = 100; function setPrice(uint8 next) external { price = next; } }
        contract A { IFeed feed; constructor(IFeed it) { feed = it; }
            function share() external view returns (uint) { return 1e18 / feed.price(); } }",
    );
    // With only this feed, the given calls cover all code that the search can reach.
    sandbox.write("bellwether.toml", "world.A.constructor = { it = 'mockFeed' }");
    let calls = [("A", "share{value: 1}()"), ("A", "share(); mockFeed.setPrice(0); share()")];
    let options = Options {
        contracts: vec!["A".to_owned()],
        quiet_after: PLATEAU,
        executions: Some(2 * PLATEAU),
        ..given::search_options(&mut sandbox, &calls)
    };
    let ended = run(&sandbox.build(), &sandbox.project().config, options).checked();
    let [finding] = &ended.findings[..] else { panic!("{} findings", ended.findings.len()) };
    assert!(finding.is_provisional(), "only a provisional finding is confirmed again");
    let (found, idled) = (finding.discovery.executions, ended.progress[0].executions);
    assert_eq!(found, 4, "the last given call");
    assert!((PLATEAU + 1..=PLATEAU + SLICE).contains(&(idled - found)), "{idled}");
}
