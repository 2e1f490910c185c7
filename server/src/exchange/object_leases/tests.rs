//! Tests of leases in memory, in a folder and on an S3-compatible server.

#[allow(clippy::duplicate_mod, unreachable_pub, reason = "other tests use them too")]
#[path = "../../../tests/servers/mod.rs"]
mod servers;

use super::*;
use object_store::{aws::AmazonS3Builder, local::LocalFileSystem, memory::InMemory};

const HOUR: i64 = 3600;
const ONE: &str = "00000000000000aa";
const OTHER: &str = "00000000000000bb";

fn leases(store: &Arc<dyn ObjectStore>) -> ObjectLeases {
    ObjectLeases::new(store.clone(), Duration::from_secs(5))
}

fn store() -> Arc<dyn ObjectStore> {
    Arc::new(InMemory::new())
}

fn machine(id: &str) -> Machine {
    Machine { id: id.to_owned(), ..Machine::default() }
}

async fn names(store: &Arc<dyn ObjectStore>) -> Vec<String> {
    let listed: Vec<ObjectMeta> = store.list(None).try_collect().await.unwrap();
    listed.iter().map(|meta| meta.location.to_string()).collect()
}

/// A listing of leases that were last renewed at these times, by the store's clock.
fn written(times: &[i64]) -> Listed {
    let meta = |lease: Lease, seconds: i64| ObjectMeta {
        location: lease.location(),
        last_modified: (SystemTime::UNIX_EPOCH + Duration::from_secs(seconds as u64)).into(),
        size: 2,
        e_tag: None,
        version: None,
    };
    let leases = (0..).map(|number| Lease { number, generation: 0 });
    Listed { leases: leases.zip(times).map(|(lease, at)| (lease, meta(lease, *at))).collect(), markers: Vec::new() }
}

#[test]
fn liveness_uses_the_clock_of_the_store() {
    let leases = leases(&store());
    // The store's clock may differ from the machines' clocks, so only store timestamps are compared.
    for now in [HOUR, 24 * HOUR, 1_000_000 * HOUR] {
        let times = [now, now - 29, now - 30, now - 31, now - HOUR];
        assert_eq!(leases.living(&written(&times), Some(now)), [0, 1, 2], "{now}");
        assert_eq!(leases.living(&written(&times), None), [0, 1, 2], "the latest news are new");
    }
    // A file server whose clock is ahead must not expire the leases on other file servers.
    let ahead = [2 * HOUR + 40, 2 * HOUR, 2 * HOUR - 31];
    assert_eq!(leases.living(&written(&ahead), Some(2 * HOUR)), [0, 1]);
    assert!(leases.living(&Listed::default(), None).is_empty());
}

#[test]
fn lease_name_round_trips() {
    let lease = Lease { number: 12, generation: 3 };
    assert_eq!(Lease::named(&lease.name()), Some(lease));
    for other in [
        "12.json",
        "12-3",
        "012-3.json",
        "12-03.json",
        "12-+3.json",
        "4096-0.json",
        "bill.json",
        "now-1-2",
        "1.29a30643673cf355",
    ] {
        assert_eq!(Lease::named(other), None, "{other}");
    }
}

/// Two machines race for an expired lease, and only one wins. The previous holder, which is still running, notices that
/// it lost its number.
async fn one_of_two_gets_the_number_of_a_dead_machine(store: Arc<dyn ObjectStore>) {
    let [mut dead, one, other] = [(); 3].map(|()| leases(&store));
    assert_eq!(dead.heartbeat(&machine("dead"), None).await.unwrap().number, 0);
    let (seen, later) = (one.listed().await.unwrap(), one.now().await.unwrap() + HOUR);
    let (a, b) = (machine("a"), machine("b"));
    let taken = tokio::join!(one.take(&a, &seen, later), other.take(&b, &seen, later));
    let [(a, _), (b, _)] = [taken.0.unwrap(), taken.1.unwrap()];
    let mut taken = [a, b].map(|lease| (lease.number == 0, lease.generation));
    taken.sort_unstable();
    assert_eq!(taken, [(false, 0), (true, 1)], "{a:?} {b:?}");

    let again = dead.heartbeat(&machine("dead"), None).await.unwrap();
    assert!(![a.number, b.number].contains(&again.number), "{again:?} {a:?} {b:?}");
    let statuses = dead.statuses().await.unwrap();
    let mut lives: Vec<&str> = statuses.iter().map(|(_, machine)| machine.id.as_str()).collect();
    lives.sort_unstable();
    assert_eq!(lives, ["a", "b", "dead"]);
}

#[tokio::test]
async fn one_of_two_gets_the_number_of_a_dead_machine_in_a_folder() {
    let folder = tempfile::tempdir().unwrap();
    let store = LocalFileSystem::new_with_prefix(folder.path()).unwrap();
    one_of_two_gets_the_number_of_a_dead_machine(Arc::new(store)).await;
}

#[tokio::test]
#[ignore = "needs moto, a storage emulator in Python"]
async fn one_of_two_gets_the_number_of_a_dead_machine_on_an_s3_server() {
    let server = servers::s3("corpora");
    let store = AmazonS3Builder::new()
        .with_endpoint(format!("http://127.0.0.1:{}", server.port()))
        .with_allow_http(true)
        .with_bucket_name("corpora")
        .with_region("us-east-1")
        .with_access_key_id("test")
        .with_secret_access_key("test")
        .build();
    one_of_two_gets_the_number_of_a_dead_machine(Arc::new(store.unwrap())).await;
}

/// If an expired lease is renewed during a takeover, both machines lose that lease.
#[tokio::test]
async fn takeover_fails_if_the_lease_is_renewed_meanwhile() {
    let store = store();
    let [mut slow, other] = [(); 2].map(|()| leases(&store));
    slow.heartbeat(&machine("slow"), None).await.unwrap();
    // Simulate a lease that had expired at the time of the listing and was renewed since.
    let mut seen = slow.listed().await.unwrap();
    seen.leases.values_mut().for_each(|meta| meta.last_modified -= Duration::from_secs(HOUR as u64));
    let now = slow.now().await.unwrap();
    let (taken, _) = other.take(&machine("other"), &seen, now).await.unwrap();
    assert_ne!(taken.number, 0);
    assert_eq!(slow.heartbeat(&machine("slow"), None).await.unwrap().number, 0);
    assert_eq!(names(&store).await, ["machines/0-2.json".to_owned(), taken.location().to_string()]);
}

/// A machine with a stale listing may recreate an old lease file. The current holder keeps its number.
#[tokio::test]
async fn stale_listing_does_not_steal_a_lease() {
    let store = store();
    let [mut first, mut second, late] = [(); 3].map(|()| leases(&store));
    let seen = late.listed().await.unwrap();
    first.heartbeat(&machine("first"), None).await.unwrap();
    first.release().await;
    second.heartbeat(&machine("second"), None).await.unwrap();
    assert_eq!(names(&store).await, ["machines/0-1.json"]);
    let now = late.now().await.unwrap();
    let (taken, _) = late.take(&machine("late"), &seen, now).await.unwrap();
    assert_ne!(taken.number, 0);
    assert_eq!(second.heartbeat(&machine("second"), None).await.unwrap().number, 0);
    assert_eq!(names(&store).await, ["machines/0-1.json".to_owned(), taken.location().to_string()]);
}

#[tokio::test]
async fn machines_that_fuzz_the_same_contracts_are_counted_together() {
    let store = store();
    let [mut a, mut b, mut c] = [(); 3].map(|()| leases(&store));
    let counted = |place: MachineRank| (place.number, place.position, place.peers, place.machines);
    assert_eq!(counted(a.heartbeat(&machine("a"), None).await.unwrap()), (0, 0, 1, 1));
    a.heartbeat(&machine("a"), Some(ONE)).await.unwrap();
    assert_eq!(counted(b.heartbeat(&machine("b"), Some(ONE)).await.unwrap()), (1, 1, 2, 2));
    assert_eq!(counted(c.heartbeat(&machine("c"), Some(OTHER)).await.unwrap()), (2, 0, 1, 3));
    assert_eq!(counted(a.heartbeat(&machine("a"), Some(ONE)).await.unwrap()), (0, 0, 2, 3));
    // `b` moves on to another project.
    assert_eq!(counted(b.heartbeat(&machine("b"), Some(OTHER)).await.unwrap()), (1, 0, 2, 3));
    assert_eq!(counted(a.heartbeat(&machine("a"), Some(ONE)).await.unwrap()), (0, 0, 1, 3));
    b.release().await;
    c.release().await;
    assert_eq!(
        names(&store).await,
        ["machines/0-0.json", "machines/0.00000000000000aa", "machines/1-0.json", "machines/2-0.json"]
    );
    // A marker left by a killed machine.
    store.put(&marker_location(&SetMarker { number: 7, set: ONE.to_owned() }), Vec::new().into()).await.unwrap();
    assert_eq!(counted(a.heartbeat(&machine("a"), Some(ONE)).await.unwrap()), (0, 0, 1, 1));
    a.release().await;
    let free = ["machines/0-0.json", "machines/1-0.json", "machines/2-0.json"];
    assert_eq!(names(&store).await, free);
    assert_eq!(a.statuses().await, Ok(Vec::new()));
    // The next machine leases the first free number, in its second generation.
    assert_eq!(counted(b.heartbeat(&machine("b"), None).await.unwrap()), (0, 0, 1, 1));
    assert_eq!(names(&store).await, ["machines/0-1.json", free[1], free[2]]);
}

#[tokio::test]
async fn reader_leaves_no_files() {
    let store = store();
    let visitor = leases(&store);
    assert_eq!((visitor.statuses().await, visitor.bill().await), (Ok(Vec::new()), Ok(None)));
    assert!(!visitor.is_used().await.unwrap());
    let mut a = leases(&store);
    a.heartbeat(&machine("a"), Some(ONE)).await.unwrap();
    a.settle(Bill::default()).await.unwrap();
    let before = names(&store).await;
    assert_eq!(visitor.statuses().await.unwrap().len(), 1);
    assert!(visitor.bill().await.unwrap().is_some() && visitor.is_used().await.unwrap());
    assert_eq!(names(&store).await, before);
}
