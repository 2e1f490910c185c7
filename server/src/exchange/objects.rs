//! The object store backend: records are files in a folder or objects in a bucket, laid out like a corpus folder. There
//! are no change notifications, so the store is polled.

use super::{
    bucket::Bucket,
    error_chain::error_chain,
    machine::{Machine, MachineRank},
    object_leases::ObjectLeases,
    record_name::{OtherFormats, RecordName},
    sent::{Sent, Stored},
    store_error::StoreError,
};
use bellwether_search::corpus::{
    exchange::{MAX_RECORD, Mailbox, Record, Refusal, Topic},
    store::{CorpusStore, FORM, Kind},
};
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::{
    Error, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutOptions, local::LocalFileSystem, path::Path,
};
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

/// The polling intervals. Heuristic: each listing of a bucket is a billed request.
const FOLDER_INTERVAL: Duration = Duration::from_millis(500);
const BUCKET_INTERVAL: Duration = Duration::from_secs(5);
/// The heartbeat intervals.
const FOLDER_HEARTBEAT: Duration = Duration::from_secs(5);
const BUCKET_HEARTBEAT: Duration = Duration::from_secs(15);
/// The maximum number of findings to list.
const MAX_LISTED: usize = 200_000;
/// The maximum number of objects to fetch per contract; the latest win. Heuristic: as many as a corpus folder keeps.
const MAX_FETCHED: usize = 1024;
/// How often to check for records in other formats, which costs an extra request. Heuristic.
const FORMAT_CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The number of concurrent requests. Heuristic.
const AT_ONCE: usize = 16;

/// A folder or a bucket.
#[derive(Debug)]
pub(super) struct Objects {
    store: Arc<dyn ObjectStore>,
    interval: Duration,
    pub(super) leases: ObjectLeases,
    /// The path, if the store is a folder.
    folder: Option<PathBuf>,
    other_formats: OtherFormats,
    /// The time of the last check for other formats.
    last_poll: Option<Instant>,
}

impl Objects {
    /// Opens a folder, creating it if it is missing.
    pub(super) fn folder(folder: &std::path::Path) -> Result<Self, StoreError> {
        CorpusStore::check_folder(folder).map_err(|error| StoreError {
            what: error.to_string(),
            remedy: "give a folder that can be written or created",
        })?;
        try_hard_link(folder).map_err(|error| StoreError {
            what: format!("it does not support hard links: {error}"),
            remedy: "give a folder on another file system, a bucket or a NATS server",
        })?;
        let store = LocalFileSystem::new_with_prefix(folder).map_err(|error| StoreError {
            what: error.to_string(),
            remedy: "give a folder that can be written or created",
        })?;
        Ok(Self::of_folder(store, folder))
    }

    /// Opens an existing folder for reading.
    pub(super) fn visit_folder(folder: &std::path::Path) -> Result<Self, StoreError> {
        if !folder.is_dir() {
            return Err(StoreError { what: "no such folder".to_owned(), remedy: "give a fleet's shared folder" });
        }
        let store = LocalFileSystem::new_with_prefix(folder)
            .map_err(|error| StoreError { what: error.to_string(), remedy: "give a folder that can be read" })?;
        Ok(Self::of_folder(store, folder))
    }

    fn of_folder(store: LocalFileSystem, folder: &std::path::Path) -> Self {
        let folder = Some(folder.to_owned());
        Self { folder, ..Self::new(Arc::new(store), FOLDER_INTERVAL, FOLDER_HEARTBEAT) }
    }

    /// Opens a bucket and checks that it responds.
    pub(super) async fn bucket(bucket: &Bucket) -> Result<Self, StoreError> {
        let unusable = |error: Error| StoreError { what: error_chain(&error), remedy: bucket.provider.remedy() };
        let store = bucket.open().map_err(unusable)?;
        if let Some(first) = store.list(Some(&Path::from(FORM))).next().await {
            first.map_err(unusable)?;
        }
        Ok(Self::new(store, BUCKET_INTERVAL, BUCKET_HEARTBEAT))
    }

    fn new(store: Arc<dyn ObjectStore>, interval: Duration, heartbeat_interval: Duration) -> Self {
        let (leases, other_formats) = (ObjectLeases::new(store.clone(), heartbeat_interval), OtherFormats::default());
        Self { store, interval, leases, folder: None, other_formats, last_poll: None }
    }

    /// Fails if the folder is gone. A write would otherwise create a new one that the other machines do not see.
    fn check(&self) -> Result<(), String> {
        match &self.folder {
            Some(folder) if !folder.is_dir() => Err("the folder is not there any more".to_owned()),
            _ => Ok(()),
        }
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, String> {
        self.check()?;
        self.leases.heartbeat(machine, set).await
    }

    /// Takes the warning about records in another version's format, which is given once.
    pub(super) fn take_format_warning(&mut self) -> Option<StoreError> {
        self.other_formats.take()
    }

    /// Checks for records in other formats.
    async fn check_other_formats(&mut self) -> Result<(), Error> {
        let listed = self.store.list_with_delimiter(None).await?;
        self.last_poll = Some(Instant::now());
        listed.common_prefixes.iter().filter_map(|path| path.filename()).for_each(|name| self.other_formats.see(name));
        Ok(())
    }

    /// The polling interval.
    pub(super) fn interval(&self) -> Duration {
        self.interval
    }

    /// Writes the records that the store lacks. The result includes the failed records and the first error.
    pub(super) async fn send(&self, records: Vec<Record>) -> Sent {
        let write = |record: Record| async move {
            let location = location(&RecordName::of(&record));
            let written = self.create(&location, record.text.clone().into_bytes()).await;
            (record, written)
        };
        let mut sent = Sent::default();
        if let Err(why) = self.check() {
            records.into_iter().for_each(|record| sent.fail(record, why.clone()));
            return sent;
        }
        let mut written = stream::iter(records.into_iter().map(write)).buffered(AT_ONCE);
        while let Some((record, written)) = written.next().await {
            match written {
                Ok(is_new) => sent.count(!is_new),
                Err(error) => sent.fail(record, error_chain(&error)),
            }
        }
        sent
    }

    /// Writes an object; false if it is there already.
    async fn create(&self, location: &Path, content: Vec<u8>) -> Result<bool, Error> {
        let options = PutOptions { mode: PutMode::Create, ..PutOptions::default() };
        match self.store.put_opts(location, content.into(), options).await {
            Ok(_) => Ok(true),
            Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Fetches new records for the mailbox's subscriptions.
    pub(super) async fn receive(&mut self, mailbox: &Mailbox) -> Result<(), String> {
        self.check()?;
        if self.last_poll.is_none_or(|last_poll| last_poll.elapsed() >= FORMAT_CHECK_INTERVAL) {
            self.check_other_formats().await.map_err(|error| error_chain(&error))?;
        }
        let wanted = self.wanted(mailbox).await.map_err(|error| error_chain(&error))?;
        let objects = &*self;
        let fetch = |(name, meta): Wanted| async move {
            let content = objects.fetch(&name, &meta.location, meta.size).await;
            content.map(|record| (name, record))
        };
        let mut fetched = stream::iter(wanted.into_iter().map(fetch)).buffered(AT_ONCE);
        while let Some((name, record)) = fetched.try_next().await? {
            match record {
                Some(Ok(record)) => mailbox.accept(record),
                Some(Err(why)) => mailbox.refuse_content(&name.topic, &name.id, &why),
                None => {}
            }
        }
        Ok(())
    }

    /// Fetches a record. None if it was removed meanwhile.
    async fn fetch(
        &self,
        RecordName { topic, kind, id }: &RecordName,
        location: &Path,
        size: u64,
    ) -> Result<Option<Result<Record, Refusal>>, String> {
        if size > MAX_RECORD as u64 {
            return Ok(Some(Err(Refusal::TooLarge(size))));
        }
        let content = match self.store.get(location).await {
            Ok(object) => object.bytes().await,
            Err(error) => Err(error),
        };
        match content {
            Ok(content) => Ok(Some(Record::received(topic, *kind, id, content.to_vec()))),
            Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error_chain(&error)),
        }
    }

    /// Reads a record; `None` if it is missing or invalid.
    pub(super) async fn read(&self, name: &RecordName) -> Result<Option<Record>, String> {
        let location = location(name);
        let size = match self.store.head(&location).await {
            Ok(meta) => meta.size,
            Err(Error::NotFound { .. }) => return Ok(None),
            Err(error) => return Err(error_chain(&error)),
        };
        Ok(self.fetch(name, &location, size).await?.and_then(Result::ok))
    }

    /// Removes a record, if it is there.
    pub(super) async fn remove(&self, name: &RecordName) -> Result<(), String> {
        match self.store.delete(&location(name)).await {
            Ok(()) | Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(error_chain(&error)),
        }
    }

    /// The contracts that have records.
    pub(super) async fn topics(&mut self) -> Result<Vec<Topic>, String> {
        self.check_other_formats().await.map_err(|error| error_chain(&error))?;
        let listed =
            self.store.list_with_delimiter(Some(&Path::from(FORM))).await.map_err(|error| error_chain(&error))?;
        Ok(listed.common_prefixes.iter().filter_map(|path| Topic::named(path.filename()?)).collect())
    }

    /// Whether any machine has written to the store.
    pub(super) async fn is_used(&self) -> Result<bool, String> {
        let used = async {
            let mut records = self.store.list(Some(&Path::from(FORM)));
            Ok(records.try_next().await?.is_some() || self.leases.is_used().await?)
        };
        used.await.map_err(|error: Error| error_chain(&error))
    }

    /// The stored sequences and findings.
    pub(super) async fn stored(&mut self) -> Result<Stored, String> {
        self.check_other_formats().await.map_err(|error| error_chain(&error))?;
        let mut listed = self.store.list(Some(&Path::from(FORM)));
        let mut stored = Stored::default();
        while let Some(meta) = listed.try_next().await.map_err(|error| error_chain(&error))? {
            match named(&meta.location) {
                Some(name) if name.kind == Kind::Finding => {
                    stored.findings.extend((stored.findings.len() < MAX_LISTED).then_some(name));
                }
                Some(_) => stored.entries += 1,
                None => {}
            }
        }
        Ok(stored)
    }

    /// The objects to fetch, oldest first within each contract: early sequences are the easiest to build on.
    async fn wanted(&self, mailbox: &Mailbox) -> Result<Vec<Wanted>, Error> {
        let mut listed = self.store.list(Some(&Path::from(FORM)));
        let mut wanted: BTreeMap<Topic, Vec<Wanted>> = BTreeMap::new();
        while let Some(meta) = listed.try_next().await? {
            if let Some(name) = named(&meta.location).filter(|name| mailbox.wants(&name.topic, &name.id)) {
                // Stores do not list by time, so the whole listing is read.
                let of_topic = wanted.entry(name.topic.clone()).or_default();
                of_topic.push((name, meta));
                if of_topic.len() >= 2 * MAX_FETCHED {
                    keep_latest(of_topic);
                }
            }
        }
        wanted.values_mut().for_each(keep_latest);
        Ok(wanted.into_values().flatten().collect())
    }
}

/// Checks for hard link support, which creating a record requires. Some network and FUSE file systems lack it.
fn try_hard_link(folder: &std::path::Path) -> std::io::Result<()> {
    let file = tempfile::NamedTempFile::new_in(folder)?;
    tempfile::Builder::new().make_in(folder, |link| std::fs::hard_link(file.path(), link)).map(drop)
}

/// Keeps the latest `MAX_FETCHED` objects, sorted oldest first.
fn keep_latest(objects: &mut Vec<Wanted>) {
    objects.sort_by_key(|(_, meta)| meta.last_modified);
    objects.drain(..objects.len().saturating_sub(MAX_FETCHED));
}

/// An object to fetch.
type Wanted = (RecordName, ObjectMeta);

/// The object path of a record.
fn location(name: &RecordName) -> Path {
    let [topic, folder, id] = name.parts();
    Path::from_iter([FORM, topic, folder, &format!("{id}.json")])
}

/// Parses an object path; `None` if it is not a record's.
fn named(location: &Path) -> Option<RecordName> {
    let parts: Vec<String> = location.parts().map(|part| part.as_ref().to_owned()).collect();
    let [_, topic, folder, file] = parts.try_into().ok()?;
    RecordName::read(&topic, &folder, file.strip_suffix(".json")?)
}
