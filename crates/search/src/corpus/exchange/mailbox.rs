//! A [`Mailbox`] is the in-process side of corpus sync: bounded queues of outgoing and received records. Publishing and
//! polling never wait for the transport.

use super::{
    interface::{Exchange, GoalPart},
    record::{Record, Refusal, Topic},
};
use crate::corpus::store::{
    FORM, Kind,
    folder::{MAX_ENTRIES, MAX_ENTRY_BYTES, name_of},
};
use alloy_primitives::map::HashSet;
use parking_lot::{Condvar, Mutex, MutexGuard};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
    time::{Duration, Instant},
};

/// The capacity of the outgoing queue. Heuristic: the same as the disk writer's. Beyond it the oldest sequences are
/// dropped, since they were the cheapest to find.
const MAX_OUTGOING: usize = 4096;
/// Records per poll. Heuristic: parsing them should not lengthen a time slice much.
const BATCH: usize = 64;
/// The number of ids kept for deduplication. Heuristic. When full, the set is cleared and the server deduplicates.
const MAX_KNOWN: usize = 1 << 18;
/// The maximum size of all inboxes together. Heuristic.
const MAX_BYTES: u64 = 64 << 20;
/// Hex digits in the name of a contract set. Heuristic.
const SET_NAME: usize = 16;

/// Corpus sync statistics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Counts {
    /// Records sent.
    pub sent: u64,
    /// Sent records that the store already had.
    pub sent_twice: u64,
    /// Records received.
    pub received: u64,
    /// Received records that were rejected.
    pub refused: u64,
    /// Records dropped because the outgoing queue was full.
    pub dropped: u64,
}

/// The queues of outgoing and received records.
#[derive(Debug)]
pub struct Mailbox {
    state: Mutex<State>,
    changed: Condvar,
    /// How long a subscription waits for existing records.
    patience: Duration,
}

#[derive(Debug, Default)]
struct State {
    inboxes: BTreeMap<Topic, Inbox>,
    /// This machine's contract set, which it divides with its peers.
    fuzzed: BTreeSet<Topic>,
    bytes: u64,
    known: HashSet<u128>,
    outgoing: VecDeque<Record>,
    /// The number of subscriptions, and how many of them have received the existing records.
    subscriptions: u64,
    complete: u64,
    /// Whether the other machines cannot be reached now.
    alone: bool,
    /// Whether publishing is disabled.
    is_receive_only: bool,
    /// This machine's rank among its live peers, and their number including itself.
    place: (usize, usize),
    counts: Counts,
    refusal: Option<String>,
}

/// The received records of one contract.
#[derive(Debug, Default)]
struct Inbox {
    records: VecDeque<Arc<Record>>,
    /// The position of the first record.
    first: u64,
    bytes: u64,
}

impl Mailbox {
    /// An empty mailbox, in which a subscription waits at most `patience`.
    pub fn new(patience: Duration) -> Self {
        Self { state: Mutex::default(), changed: Condvar::new(), patience }
    }

    /// The subscribed contracts, and a counter that increases with each subscription.
    pub fn subscriptions(&self) -> (Vec<Topic>, u64) {
        let state = self.lock();
        (state.inboxes.keys().cloned().collect(), state.subscriptions)
    }

    /// Whether a subscription is waiting for existing records.
    pub fn is_asked(&self) -> bool {
        let state = self.lock();
        state.complete < state.subscriptions
    }

    /// Marks the existing records as received for all subscriptions up to this one.
    pub fn complete(&self, subscription: u64) {
        let mut state = self.lock();
        state.complete = state.complete.max(subscription);
        drop(state);
        self.changed.notify_all();
    }

    /// Sets whether the store is unreachable. While it is, subscriptions do not wait.
    pub fn set_alone(&self, alone: bool) {
        self.lock().alone = alone;
        self.changed.notify_all();
    }

    /// Enables or disables publishing. Disabling drops the queued records.
    pub fn set_shares(&self, shares: bool) {
        let mut state = self.lock();
        state.is_receive_only = !shares;
        if !shares {
            state.outgoing.clear();
        }
    }

    /// Resets the contract set for the next project. Received records stay.
    pub fn begin_project(&self) {
        let mut state = self.lock();
        state.fuzzed.clear();
        state.place = (0, 1);
    }

    /// A hash of this machine's contract set and the record format; `None` while the set is empty.
    pub fn contract_set(&self) -> Option<String> {
        let state = self.lock();
        let names: Vec<&str> = std::iter::once(FORM).chain(state.fuzzed.iter().map(Topic::name)).collect();
        (!state.fuzzed.is_empty()).then(|| name_of(&names.join("\n"))[..SET_NAME].to_owned())
    }

    /// Sets this machine's rank among the live `machines` that fuzz the same contract set.
    pub fn set_place(&self, position: usize, machines: usize) {
        self.lock().place = (position, machines);
    }

    /// Whether a record is worth fetching: its contract is subscribed and its id is new.
    pub fn wants(&self, topic: &Topic, id: &str) -> bool {
        let state = self.lock();
        state.inboxes.contains_key(topic) && number(id).is_some_and(|id| !state.known.contains(&id))
    }

    /// Adds a received record, unless it is a duplicate or its contract is not subscribed.
    pub fn accept(&self, record: impl Into<Arc<Record>>) {
        let record = record.into();
        let mut state = self.lock();
        if state.inboxes.contains_key(&record.topic) && state.know(&record.id) {
            state.counts.received += 1;
            state.add(record);
        }
    }

    /// Counts an invalid record. The first one's description is kept for a warning.
    pub fn refuse_content(&self, topic: &Topic, id: &str, why: &Refusal) {
        let mut state = self.lock();
        // Remember the id, so that it is not fetched again.
        if state.know(id) {
            state.refuse(&format!("{}/{id} {why}", topic.name()));
        }
    }

    /// Dequeues up to `most` outgoing records.
    pub fn take_outgoing(&self, most: usize) -> Vec<Record> {
        let mut state = self.lock();
        let count = state.outgoing.len().min(most);
        state.outgoing.drain(..count).collect()
    }

    /// Requeues records that could not be sent.
    pub fn put_back(&self, records: Vec<Record>) {
        let mut state = self.lock();
        records.into_iter().rev().for_each(|record| state.outgoing.push_front(record));
        state.bound_outgoing();
    }

    /// Counts sent records, of which the store already had `known_there`.
    pub fn count_sent(&self, sent: u64, known_there: u64) {
        let counts = &mut self.lock().counts;
        counts.sent += sent;
        counts.sent_twice += known_there;
    }

    /// The length of the outgoing queue.
    pub fn waiting(&self) -> usize {
        self.lock().outgoing.len()
    }

    /// The statistics so far.
    pub fn counts(&self) -> Counts {
        self.lock().counts
    }

    /// Takes the description of the first rejected record.
    pub fn take_refusal(&self) -> Option<String> {
        self.lock().refusal.take()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl Exchange for Mailbox {
    fn subscribe(&self, topics: &[Topic]) {
        let mut state = self.lock();
        let before = state.inboxes.len();
        for topic in topics {
            state.inboxes.entry(topic.clone()).or_default();
            state.fuzzed.insert(topic.clone());
        }
        if state.inboxes.len() == before {
            return;
        }
        state.subscriptions += 1;
        let (mine, end) = (state.subscriptions, Instant::now() + self.patience);
        while state.complete < mine && !state.alone {
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return;
            }
            self.changed.wait_for(&mut state, left);
        }
    }

    fn is_publishing(&self) -> bool {
        !self.lock().is_receive_only
    }

    fn publish(&self, record: Record) {
        let mut state = self.lock();
        if !state.is_receive_only && state.know(&record.id) {
            state.outgoing.push_back(record);
            state.bound_outgoing();
        }
    }

    fn poll(&self, topic: &Topic, since: u64) -> (Vec<Arc<Record>>, u64) {
        let state = self.lock();
        let Some(inbox) = state.inboxes.get(topic) else { return (Vec::new(), since) };
        let skipped = since.saturating_sub(inbox.first).min(inbox.records.len() as u64);
        let records: Vec<_> = inbox.records.iter().skip(skipped as usize).take(BATCH).cloned().collect();
        let next = inbox.first + skipped + records.len() as u64;
        (records, next)
    }

    fn falls_here(&self, topic: &Topic) -> bool {
        self.lock().falls_here(topic)
    }

    fn goals_here(&self, topic: &Topic) -> GoalPart {
        let state = self.lock();
        let (position, machines) = state.place;
        let teams = state.teams().max(1);
        // Machines are assigned to teams round-robin.
        let members = machines.saturating_sub(position % teams).div_ceil(teams);
        match state.falls_here(topic) && members > 1 {
            true => GoalPart { index: position / teams, parts: members },
            false => GoalPart::ALL,
        }
    }

    fn refuse(&self, record: &Record, why: &Refusal) {
        self.lock().refuse(&format!("{}/{} {why}", record.topic.name(), record.id));
    }
}

impl State {
    /// The number of teams, each with its own contracts. A team has several machines only if there are fewer contracts
    /// than machines.
    fn teams(&self) -> usize {
        self.place.1.min(self.fuzzed.len())
    }

    /// Whether a contract is assigned to this machine's team.
    fn falls_here(&self, topic: &Topic) -> bool {
        let nth = self.fuzzed.iter().position(|other| other == topic);
        let teams = self.teams();
        teams < 2 || nth.is_none_or(|nth| nth % teams == self.place.0 % teams)
    }

    /// Remembers an id; false if it is a duplicate or invalid.
    fn know(&mut self, id: &str) -> bool {
        if self.known.len() >= MAX_KNOWN {
            self.known.clear();
        }
        number(id).is_some_and(|id| self.known.insert(id))
    }

    fn refuse(&mut self, words: &str) {
        if self.counts.refused == 0 {
            self.refusal = Some(words.to_owned());
        }
        self.counts.refused += 1;
    }

    fn add(&mut self, record: Arc<Record>) {
        let Some(inbox) = self.inboxes.get_mut(&record.topic) else { return };
        let bytes = record.text.len() as u64;
        inbox.records.push_back(record);
        inbox.bytes += bytes;
        self.bytes += bytes;
        while inbox.records.len() > MAX_ENTRIES || inbox.bytes > MAX_ENTRY_BYTES || self.bytes > MAX_BYTES {
            let Some(gone) = inbox.records.pop_front() else { return };
            let bytes = gone.text.len() as u64;
            inbox.first += 1;
            inbox.bytes -= bytes;
            self.bytes -= bytes;
        }
    }

    fn bound_outgoing(&mut self) {
        while self.outgoing.len() > MAX_OUTGOING {
            let at = self.outgoing.iter().position(|record| record.kind == Kind::Entry).unwrap_or(0);
            self.outgoing.remove(at);
            self.counts.dropped += 1;
        }
    }
}

/// Parses a record id.
fn number(id: &str) -> Option<u128> {
    Record::is_id(id).then(|| u128::from_str_radix(id, 16).ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic() -> Topic {
        Topic::named("Vault-0").unwrap()
    }

    fn record(kind: Kind, text: &str) -> Record {
        Record { topic: topic(), kind, id: name_of(text), text: text.to_owned() }
    }

    #[test]
    fn duplicates_are_neither_sent_nor_accepted() {
        let mailbox = Mailbox::new(Duration::ZERO);
        mailbox.accept(record(Kind::Entry, "nobody asked"));
        mailbox.subscribe(&[topic()]);
        mailbox.accept(record(Kind::Entry, "a"));
        mailbox.accept(record(Kind::Entry, "a"));
        mailbox.publish(record(Kind::Entry, "a"));
        mailbox.publish(record(Kind::Entry, "b"));
        mailbox.accept(record(Kind::Entry, "b"));
        let (polled, next) = mailbox.poll(&topic(), 0);
        assert_eq!((polled.len(), &*polled[0].text, next), (1, "a", 1));
        assert_eq!(mailbox.poll(&topic(), next).0, []);
        let outgoing = mailbox.take_outgoing(10);
        assert_eq!(outgoing.iter().map(|record| &*record.text).collect::<Vec<_>>(), ["b"]);
        assert_eq!(mailbox.counts().received, 1);
        assert!(mailbox.wants(&topic(), &name_of("c")) && !mailbox.wants(&topic(), &name_of("b")));
    }

    #[test]
    fn queues_are_bounded_and_findings_are_dropped_last() {
        let mailbox = Mailbox::new(Duration::ZERO);
        mailbox.subscribe(&[topic()]);
        mailbox.publish(record(Kind::Finding, "found"));
        for number in 0..MAX_OUTGOING + 10 {
            mailbox.publish(record(Kind::Entry, &number.to_string()));
            mailbox.accept(record(Kind::Entry, &format!("from elsewhere {number}")));
        }
        let outgoing = mailbox.take_outgoing(usize::MAX);
        assert_eq!((outgoing.len(), outgoing[0].kind, &*outgoing[1].text), (MAX_OUTGOING, Kind::Finding, "11"));
        assert_eq!(mailbox.counts().dropped, 11);
        mailbox.put_back(outgoing);
        assert_eq!(mailbox.waiting(), MAX_OUTGOING);
        let (mut polled, mut since) = (0, 0);
        loop {
            let (records, next) = mailbox.poll(&topic(), since);
            assert!(records.len() <= BATCH);
            if records.is_empty() {
                break;
            }
            (polled, since) = (polled + records.len(), next);
        }
        assert_eq!((polled, since), (MAX_ENTRIES, MAX_OUTGOING as u64 + 10), "the latest, by their own positions");
    }

    #[test]
    fn nothing_is_sent_while_sharing_is_off() {
        let mailbox = Mailbox::new(Duration::ZERO);
        mailbox.publish(record(Kind::Entry, "a"));
        mailbox.set_shares(false);
        mailbox.publish(record(Kind::Finding, "b"));
        assert_eq!(mailbox.take_outgoing(10), []);
        mailbox.set_shares(true);
        mailbox.publish(record(Kind::Finding, "b"));
        assert_eq!(mailbox.take_outgoing(10).len(), 1);
    }

    #[test]
    fn subscription_waits_for_existing_records_unless_offline() {
        let mailbox = Arc::new(Mailbox::new(Duration::from_secs(600)));
        let inside = mailbox.clone();
        let thread = std::thread::spawn(move || {
            inside.subscribe(&[topic()]);
            inside.poll(&topic(), 0).0.len()
        });
        let number = loop {
            let (topics, number) = mailbox.subscriptions();
            if !topics.is_empty() {
                break number;
            }
            std::thread::yield_now();
        };
        mailbox.accept(record(Kind::Entry, "a"));
        mailbox.complete(number);
        assert_eq!(thread.join().unwrap(), 1);
        mailbox.set_alone(true);
        mailbox.subscribe(&[Topic::named("Other-0").unwrap()]);
    }

    #[test]
    fn contracts_are_assigned_round_robin() {
        let topics = ["A-0", "B-0", "C-0", "D-0", "E-0"].map(|name| Topic::named(name).unwrap());
        let fallen = |position, machines, topics: &[Topic]| {
            let mailbox = Mailbox::new(Duration::ZERO);
            mailbox.subscribe(topics);
            mailbox.set_place(position, machines);
            topics.iter().map(|topic| u8::from(mailbox.falls_here(topic))).collect::<Vec<_>>()
        };
        assert_eq!([0, 1].map(|position| fallen(position, 2, &topics)), [[1, 0, 1, 0, 1], [0, 1, 0, 1, 0]]);
        assert_eq!([0, 1, 2].map(|position| fallen(position, 3, &topics[..2])), [[1, 0], [0, 1], [1, 0]]);
        assert_eq!(fallen(0, 1, &topics), [1; 5]);
        assert_eq!(fallen(3, 8, &topics[..1]), [1]);
    }

    #[test]
    fn work_is_even_among_machines_with_the_same_contracts() {
        let topics: Vec<Topic> = (0..7).map(|nth| Topic::named(&format!("C{nth}-0")).unwrap()).collect();
        for machines in 1..=9 {
            let mut takers = vec![0; topics.len()];
            let mut loads = Vec::new();
            for position in 0..machines {
                let mailbox = Mailbox::new(Duration::ZERO);
                mailbox.subscribe(&topics);
                mailbox.set_place(position, machines);
                let fallen: Vec<bool> = topics.iter().map(|topic| mailbox.falls_here(topic)).collect();
                takers.iter_mut().zip(&fallen).for_each(|(takers, falls)| *takers += usize::from(*falls));
                loads.push(fallen.iter().filter(|falls| **falls).count());
            }
            let [least, most] = [loads.iter().min(), loads.iter().max()].map(|load| *load.unwrap());
            assert!(takers.iter().all(|takers| *takers > 0) && most - least <= 1, "{machines}: {takers:?} {loads:?}");
        }
    }

    #[test]
    fn contract_set_name_ignores_order_and_resets_per_project() {
        let [a, b, c] = ["A-0", "B-0", "C-0"].map(|name| Topic::named(name).unwrap());
        let set = |subscriptions: &[Vec<&Topic>]| {
            let mailbox = Mailbox::new(Duration::ZERO);
            for topics in subscriptions {
                mailbox.subscribe(&topics.iter().copied().cloned().collect::<Vec<Topic>>());
            }
            mailbox.contract_set()
        };
        assert_eq!(set(&[]), None);
        assert_eq!(set(&[vec![&a, &b]]), set(&[vec![&b], vec![&a]]));
        assert_ne!(set(&[vec![&a, &b]]), set(&[vec![&a]]));

        let mailbox = Mailbox::new(Duration::ZERO);
        mailbox.subscribe(&[a.clone(), b]);
        mailbox.set_place(1, 2);
        assert!(!mailbox.falls_here(&a));
        mailbox.begin_project();
        assert_eq!(mailbox.contract_set(), None);
        mailbox.subscribe(std::slice::from_ref(&c));
        assert_eq!(mailbox.contract_set(), set(&[vec![&c]]), "what was fuzzed before does not count");
        assert!(mailbox.falls_here(&c), "nobody is known to fuzz it, too");
    }

    #[test]
    fn each_objective_is_assigned_to_one_team_member() {
        let topics = ["A-0", "B-0", "C-0"].map(|name| Topic::named(name).unwrap());
        for machines in 1..=9 {
            let mailboxes = (0..machines).map(|position| {
                let mailbox = Mailbox::new(Duration::ZERO);
                mailbox.subscribe(&topics);
                mailbox.set_place(position, machines);
                mailbox
            });
            let mailboxes: Vec<_> = mailboxes.collect();
            for topic in &topics {
                let team: Vec<_> = mailboxes.iter().filter(|mailbox| mailbox.falls_here(topic)).collect();
                for goal in 0..20 {
                    let having = team.iter().filter(|mailbox| mailbox.goals_here(topic).has(goal)).count();
                    assert_eq!(having, 1, "{machines} machines, {topic:?}, goal {goal}");
                }
            }
        }
        assert_eq!(Mailbox::new(Duration::ZERO).goals_here(&topics[0]), GoalPart::ALL, "alone");
    }

    #[test]
    fn first_rejection_is_reported_once() {
        let mailbox = Mailbox::new(Duration::ZERO);
        let why = Refusal::Foreign;
        mailbox.refuse_content(&topic(), &name_of("a"), &why);
        mailbox.refuse_content(&topic(), &name_of("a"), &why);
        mailbox.refuse(&record(Kind::Entry, "b"), &why);
        let words = format!("Vault-0/{} calls no function of the contract", name_of("a"));
        assert_eq!((mailbox.take_refusal(), mailbox.take_refusal()), (Some(words), None));
        assert_eq!(mailbox.counts().refused, 2);
    }
}
