//! Copies records between stores, for example to save a campaign as a corpus or to seed a campaign from one.

use super::{address::Address, link::Link, record_name::RecordName, store_error::StoreError};
use anyhow::{Context, Result, anyhow};
use bellwether_search::corpus::exchange::{Exchange, Mailbox, Topic};
use std::{path::PathBuf, time::Duration};

/// The number of contracts whose records are in memory at once. Heuristic.
const AT_ONCE: usize = 64;

/// The totals of a copy.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Copied {
    /// Records read, up to the latest thousand per contract.
    pub(crate) read: u64,
    /// Records that were new to the destination.
    pub(crate) new: u64,
    /// Invalid records.
    pub(crate) refused: u64,
    /// A message, with a remedy, if records in another version's format were skipped.
    pub(crate) of_other_version: Option<String>,
}

/// Copies the records of one store into another.
///
/// # Errors
///
/// If either store is unusable.
pub(crate) fn copy(from: &Address, into: &Address) -> Result<Copied> {
    from.check_exists()?;
    block_on(async {
        let mut source = Link::visit(from).await.map_err(|why| unusable(from, &why))?;
        let mut target = Link::open(into).await.map_err(|why| unusable(into, &why))?;
        copy_all((from, &mut source), (into, &mut target)).await
    })
}

/// Copies missing records in both directions. Returns the totals for `one` to `other`, then for the reverse.
///
/// # Errors
///
/// If either store is unusable.
pub(crate) fn sync(one: &Address, other: &Address) -> Result<(Copied, Copied)> {
    one.check_exists()?;
    block_on(async {
        let mut here = Link::open(one).await.map_err(|why| unusable(one, &why))?;
        let mut there = Link::open(other).await.map_err(|why| unusable(other, &why))?;
        let sent = copy_all((one, &mut here), (other, &mut there)).await?;
        let fetched = copy_all((other, &mut there), (one, &mut here)).await?;
        Ok((sent, fetched))
    })
}

/// Removes records by their paths relative to a corpus folder. Missing records are ignored.
///
/// # Errors
///
/// If the store is not writable.
pub(crate) fn remove(from: &Address, files: &[PathBuf]) -> Result<()> {
    block_on(async {
        let link = Link::visit(from).await.map_err(|why| unusable(from, &why))?;
        for name in files.iter().filter_map(|file| name_of(file)) {
            link.remove(&name).await.map_err(|why| anyhow!("{from}: {why}; grant delete permission, or try again"))?;
        }
        Ok(())
    })
}

/// Parses a path relative to a corpus folder: `FORM/CONTRACT/KIND/ID.json`.
fn name_of(file: &std::path::Path) -> Option<RecordName> {
    let parts: Vec<&str> = file.iter().map(|part| part.to_str()).collect::<Option<_>>()?;
    let [_, topic, folder, name] = parts.try_into().ok()?;
    RecordName::read(topic, folder, name.strip_suffix(".json")?)
}

/// Runs a future to completion on the current thread.
fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.context("cannot use the network")?;
    let done = runtime.block_on(work);
    runtime.shutdown_background();
    done
}

/// Copies the records of all contracts.
async fn copy_all((from, source): (&Address, &mut Link), (into, target): (&Address, &mut Link)) -> Result<Copied> {
    let topics = source.topics().await.map_err(|why| failed(from, &why))?;
    let mut copied = Copied::default();
    for topics in topics.chunks(AT_ONCE) {
        let mailbox = Mailbox::new(Duration::ZERO);
        mailbox.subscribe(topics);
        source.receive(&mailbox).await.map_err(|why| failed(from, &why))?;
        copied.refused += mailbox.counts().refused;
        for topic in topics {
            copy_one(&mailbox, topic, target, &mut copied).await.map_err(|why| failed(into, &why))?;
        }
        source.rewind();
    }
    copied.of_other_version =
        source.take_format_warning().map(|StoreError { what, remedy }| format!("{what}; {remedy}"));
    Ok(copied)
}

/// Copies the records of one contract.
async fn copy_one(mailbox: &Mailbox, topic: &Topic, target: &mut Link, copied: &mut Copied) -> Result<(), String> {
    let there = target.stored_ids(topic).await?;
    let mut since = 0;
    loop {
        let (records, next) = mailbox.poll(topic, since);
        if records.is_empty() {
            return Ok(());
        }
        since = next;
        copied.read += records.len() as u64;
        let missing = records.iter().filter(|record| !there.contains(&record.id));
        let sent = target.send(missing.map(|record| (**record).clone()).collect()).await;
        copied.new += sent.count - sent.known_there;
        if let Some(why) = sent.why {
            return Err(why);
        }
    }
}

fn unusable(address: &Address, why: &StoreError) -> anyhow::Error {
    anyhow!("{address}: {}; {}", why.what, why.remedy)
}

fn failed(address: &Address, why: &str) -> anyhow::Error {
    anyhow!("{address}: {why}; try again: records that arrived are not copied again")
}
