//! The NATS backend. Records are messages in a JetStream stream, which persists them and deduplicates them by id. A
//! record's subject is `bellwether.CAMPAIGN.FORM.CONTRACT.KIND.ID`, so another version's format is recognized without
//! reading the payload.

use super::{
    machine::{Machine, MachineRank},
    nats_history::History,
    nats_leases::NatsLeases,
    nats_stream,
    record_name::{OtherFormats, RecordName},
    sent::{Sent, Stored},
    store_error::StoreError,
    subjects::subjects,
};
use async_nats::{
    Client, ConnectError, ConnectErrorKind, ConnectOptions, Event, ServerAddr,
    connection::State,
    jetstream::{
        self, Context,
        consumer::{self, AckPolicy, Consumer, DeliverPolicy, pull},
        context::GetStreamErrorKind,
        message::PublishMessage,
        stream::{Config, DiscardPolicy, LastRawMessageErrorKind, Stream},
    },
};
use bellwether_search::corpus::{
    exchange::{MAX_RECORD, Mailbox, Record, Topic},
    store::{FORM, Kind},
};
use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use std::{collections::BTreeSet, error::Error as _, future, io, iter, path::PathBuf, sync::Arc, time::Duration};

/// The minimum polling interval, and the interval per live machine, which caps a fleet at a thousand polls a second.
/// Heuristic.
const INTERVAL: Duration = Duration::from_millis(100);
const INTERVAL_PER_MACHINE: Duration = Duration::from_millis(1);
/// How long one request may take.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Messages per fetch, and the maximum number of unacknowledged publishes. Heuristic.
const BATCH: usize = 256;
const AT_ONCE: usize = 64;
/// The stream's retention limits; the oldest messages are discarded. Heuristic: a year of a large campaign.
const MAX_MESSAGES: i64 = 1_000_000;
const MAX_BYTES: i64 = 1 << 30;
/// The allowance for a message's headers, in bytes.
const HEADERS: usize = 1 << 10;
/// The server's deduplication window. Later duplicates are dropped by receivers; a corpus copy avoids them by listing
/// the stored ids first.
const DUPLICATE_WINDOW: Duration = Duration::from_secs(60 * 60);
/// The server removes a consumer that is inactive for this long.
const CONSUMER_TTL: Duration = Duration::from_secs(60);
/// After this many empty fetches in a row the consumer is recreated, since the server may have lost it. Heuristic: ten
/// seconds.
const MAX_EMPTY_FETCHES: u32 = 100;
/// The error code for a missing stream.
const NOT_FOUND: usize = 404;

/// A stream on a NATS server.
#[derive(Debug)]
pub(super) struct Nats {
    client: Client,
    context: Context,
    stream: Stream,
    campaign: String,
    subject: String,
    pub(super) leases: NatsLeases,
    server_error: LastServerError,
    /// `None` for a read-only connection.
    history: Option<History>,
    reader: Option<Consumer<pull::Config>>,
    /// The mailbox's subscription number. When it changes, the stream is read from the start.
    subscription: u64,
    /// The sequence number of the next message.
    next: u64,
    /// Consecutive empty fetches.
    empty: u32,
    other_formats: OtherFormats,
}

impl Nats {
    /// Connects, and creates the campaign's stream if it is missing.
    pub(super) async fn connect(server: &str, campaign: &str) -> Result<Self, StoreError> {
        let (client, context, server_error) = reach(server).await?;
        let (stream, leases) = create(&context, campaign, &server_error).await?;
        let history = Some(History::default());
        Ok(Self { history, ..Self::of((client, context, server_error), campaign, stream, leases) })
    }

    /// Connects to an existing campaign's stream.
    pub(super) async fn visit(server: &str, campaign: &str) -> Result<Self, StoreError> {
        let (client, context, server_error) = reach(server).await?;
        let stream = context.get_stream(stream_name(campaign)).await.map_err(|error| match error.kind() {
            GetStreamErrorKind::JetStream(error) if error.code() == NOT_FOUND => StoreError::unused(),
            _ => StoreError {
                what: server_error.because(format!("the stream cannot be read: {error}")),
                remedy: "start the server with JetStream (`nats-server -js`), and grant read permission",
            },
        })?;
        let leases = NatsLeases::visit(&context, campaign).await.map_err(|error| StoreError {
            what: server_error.because(format!("the bucket of machines cannot be read: {error}")),
            remedy: "grant read permission, or try again",
        })?;
        Ok(Self::of((client, context, server_error), campaign, stream, leases))
    }

    /// A connection that is positioned at the start of the stream.
    fn of(
        (client, context, server_error): (Client, Context, LastServerError),
        campaign: &str,
        stream: Stream,
        leases: NatsLeases,
    ) -> Self {
        Self {
            client,
            context,
            stream,
            campaign: campaign.to_owned(),
            subject: subject(campaign),
            leases,
            server_error,
            history: None,
            reader: None,
            subscription: 0,
            next: 1,
            empty: 0,
            other_formats: OtherFormats::default(),
        }
    }

    /// Recovers after a failure. If the server has lost its data, a writable connection recreates the stream and
    /// republishes the missing records. Reading then restarts at the beginning of the new stream.
    pub(super) async fn recover(&mut self) -> Result<(), String> {
        self.check()?;
        let stream = match self.history {
            Some(_) => create(&self.context, &self.campaign, &self.server_error).await.map_err(|why| why.what)?.0,
            None => self.context.get_stream(stream_name(&self.campaign)).await.map_err(|error| error.to_string())?,
        };
        if stream.cached_info().created == self.stream.cached_info().created {
            return Ok(());
        }
        if let Some(history) = &self.history {
            let there = BTreeSet::from_iter(subjects(&stream, format!("{}.>", self.subject)).await?);
            let missing = history.records().filter(|record| !there.contains(&self.subject_of(&RecordName::of(record))));
            let (sent, _) = self.publish(missing.cloned().collect()).await;
            sent.why.map_or(Ok(()), Err)?;
        }
        (self.stream, self.reader, self.next) = (stream, None, 1);
        Ok(())
    }

    /// Takes the warning about records in another version's format, which is given once.
    pub(super) fn take_format_warning(&mut self) -> Option<StoreError> {
        self.other_formats.take()
    }

    /// The subject of a record.
    fn subject_of(&self, name: &RecordName) -> String {
        format!("{}.{FORM}.{}", self.subject, name.parts().join("."))
    }

    /// Parses a record's subject. Records in another format are remembered for a warning.
    fn named(&mut self, subject: &str) -> Option<RecordName> {
        let [_, _, form, topic, folder, id] = subject.split('.').collect::<Vec<_>>().try_into().ok()?;
        self.other_formats.see(form);
        RecordName::read(topic, folder, id).filter(|_| form == FORM)
    }

    /// The polling interval.
    pub(super) fn interval(&self) -> Duration {
        (INTERVAL_PER_MACHINE * self.leases.machines() as u32).max(INTERVAL)
    }

    /// Publishes records. The result includes the unacknowledged records and the first error.
    pub(super) async fn send(&mut self, records: Vec<Record>) -> Sent {
        let (sent, arrived) = self.publish(records).await;
        if let Some(history) = &mut self.history {
            arrived.into_iter().for_each(|record| history.add(record));
        }
        sent
    }

    /// Publishes records. Also returns the acknowledged records.
    async fn publish(&self, records: Vec<Record>) -> (Sent, Vec<Record>) {
        let publish = |record: Record| async move {
            let message = PublishMessage::build().payload(record.text.clone().into()).message_id(&record.id);
            let subject = self.subject_of(&RecordName::of(&record));
            let acknowledged = match self.context.send_publish(subject, message).await {
                Ok(acknowledgement) => acknowledgement.await,
                Err(error) => Err(error),
            };
            (record, acknowledged)
        };
        let (mut sent, mut arrived) = (Sent::default(), Vec::new());
        if let Err(why) = self.check() {
            records.into_iter().for_each(|record| sent.fail(record, why.clone()));
            return (sent, arrived);
        }
        let mut published = stream::iter(records.into_iter().map(publish)).buffered(AT_ONCE);
        while let Some((record, acknowledged)) = published.next().await {
            match acknowledged {
                Ok(acknowledgement) => {
                    sent.count(acknowledgement.duplicate);
                    arrived.push(record);
                }
                Err(error) => sent.fail(record, self.server_error.because(error.to_string())),
            }
        }
        (sent, arrived)
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, String> {
        self.leases.heartbeat(machine, set).await.map_err(|what| self.server_error.because(what))
    }

    /// Fetches new messages, or the whole stream if the subscriptions have changed.
    pub(super) async fn receive(&mut self, mailbox: &Mailbox) -> Result<(), String> {
        self.check()?;
        let (_, subscription) = mailbox.subscriptions();
        if subscription != self.subscription {
            (self.reader, self.subscription, self.next) = (None, subscription, 1);
        }
        let fetched = self.fetch(mailbox).await;
        if fetched.is_err() || self.empty > MAX_EMPTY_FETCHES {
            (self.reader, self.empty) = (None, 0);
        }
        fetched
    }

    async fn fetch(&mut self, mailbox: &Mailbox) -> Result<(), String> {
        let reader = match self.reader.take() {
            Some(reader) => reader,
            None => self.begin().await?,
        };
        loop {
            let pending = tokio::time::timeout(TIMEOUT, self.batch(&reader, mailbox)).await;
            if pending.unwrap_or_else(|_| Err("no answer".to_owned()))? == 0 {
                self.reader = Some(reader);
                return Ok(());
            }
        }
    }

    /// Fetches one batch, and returns the number of pending messages.
    async fn batch(&mut self, reader: &Consumer<pull::Config>, mailbox: &Mailbox) -> Result<u64, String> {
        let batch = reader.fetch().max_messages(BATCH).messages().await;
        let mut batch = batch.map_err(|error| error.to_string())?;
        let mut pending = 0;
        self.empty += 1;
        while let Some(message) = batch.next().await {
            let message = message.map_err(|error| error.to_string())?;
            let info = message.info().map_err(|error| error.to_string())?;
            (self.next, pending, self.empty) = (info.stream_sequence + 1, info.pending, 0);
            if let Some(RecordName { topic, kind, id }) = self.named(&message.subject)
                && mailbox.wants(&topic, &id)
            {
                match Record::received(&topic, kind, &id, message.payload.to_vec()) {
                    Ok(record) => {
                        self.history.iter_mut().for_each(|history| history.add(record.clone()));
                        mailbox.accept(record);
                    }
                    Err(why) => mailbox.refuse_content(&topic, &id, &why),
                }
            }
        }
        Ok(pending)
    }

    /// The contracts that have records.
    pub(super) async fn topics(&mut self) -> Result<Vec<Topic>, String> {
        let names = self.names(format!("{}.>", self.subject)).await?;
        let topics: BTreeSet<Topic> = names.into_iter().map(|name| name.topic).collect();
        Ok(topics.into_iter().collect())
    }

    /// The ids of a contract's records.
    pub(super) async fn ids(&mut self, topic: &Topic) -> Result<BTreeSet<String>, String> {
        let names = self.names(format!("{}.{FORM}.{}.>", self.subject, topic.name())).await?;
        Ok(names.into_iter().map(|name| name.id).collect())
    }

    /// The names of the records whose subjects match a filter.
    async fn names(&mut self, filter: String) -> Result<Vec<RecordName>, String> {
        let subjects = subjects(&self.stream, filter).await?;
        Ok(subjects.iter().filter_map(|subject| self.named(subject)).collect())
    }

    /// Reads a record; `None` if it is missing or invalid.
    pub(super) async fn read(&self, name: &RecordName) -> Result<Option<Record>, String> {
        match self.stream.get_last_raw_message_by_subject(&self.subject_of(name)).await {
            Ok(message) => Ok(Record::received(&name.topic, name.kind, &name.id, message.payload.to_vec()).ok()),
            Err(error) if error.kind() == LastRawMessageErrorKind::NoMessageFound => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Removes a record, if it is there.
    pub(super) async fn remove(&self, name: &RecordName) -> Result<(), String> {
        let removed = self.stream.purge().filter(self.subject_of(name)).await;
        removed.map(drop).map_err(|error| self.server_error.because(error.to_string()))
    }

    /// Resets the read position.
    pub(super) fn rewind(&mut self) {
        (self.reader, self.subscription, self.next) = (None, 0, 1);
    }

    /// The stored sequences and findings.
    pub(super) async fn stored(&mut self) -> Result<Stored, String> {
        let all = self.stream.get_info().await.map_err(|error| error.to_string())?.state.messages;
        if self.count(format!("{}.{FORM}.>", self.subject)).await? < all {
            // Other formats show only in the subjects. There may be a million, so list them only when the counts
            // differ.
            self.names(format!("{}.>", self.subject)).await?;
        }
        let of = |kind: Kind| format!("{}.{FORM}.*.{}.*", self.subject, kind.folder());
        let entries = self.count(of(Kind::Entry)).await?;
        let findings = self.names(of(Kind::Finding)).await?;
        Ok(Stored { entries, findings })
    }

    /// The number of messages whose subjects match a filter.
    async fn count(&self, filter: String) -> Result<u64, String> {
        let config = pull::Config { filter_subject: filter, ..reading() };
        let counter = self.stream.create_consumer(config).await.map_err(|error| error.to_string())?;
        let consumer::Info { num_pending, name, .. } = counter.cached_info();
        self.stream.delete_consumer(name).await.map_err(|error| error.to_string())?;
        Ok(*num_pending)
    }

    /// Creates a consumer that resumes at the next unread message.
    async fn begin(&mut self) -> Result<Consumer<pull::Config>, String> {
        let info = self.stream.get_info().await.map_err(|error| error.to_string())?;
        if info.created != self.stream.cached_info().created {
            return Err("the server has lost the stream".to_owned());
        }
        if info.state.last_sequence + 1 < self.next {
            // The server has lost the latest messages.
            self.next = 1;
        }
        let config = pull::Config {
            deliver_policy: DeliverPolicy::ByStartSequence { start_sequence: self.next },
            filter_subject: format!("{}.>", self.subject),
            ..reading()
        };
        self.stream.create_consumer(config).await.map_err(|error| error.to_string())
    }

    /// Fails while disconnected. The client reconnects automatically.
    fn check(&self) -> Result<(), String> {
        match self.client.connection_state() {
            State::Connected => Ok(()),
            State::Pending | State::Disconnected => Err("the connection is lost".to_owned()),
        }
    }
}

/// Opens a campaign's stream and key-value bucket, creating them if they are missing.
async fn create(
    context: &Context,
    campaign: &str,
    server_error: &LastServerError,
) -> Result<(Stream, NatsLeases), StoreError> {
    let config = Config {
        name: stream_name(campaign),
        description: Some("sequences and findings of bellwether".to_owned()),
        subjects: vec![format!("{}.>", subject(campaign))],
        max_messages: MAX_MESSAGES,
        max_bytes: MAX_BYTES,
        max_message_size: (MAX_RECORD + HEADERS) as i32,
        duplicate_window: DUPLICATE_WINDOW,
        discard: DiscardPolicy::Old,
        ..Config::default()
    };
    let stream = nats_stream::open(context, config).await.map_err(|error| StoreError {
        what: server_error.because(format!("cannot create the stream: {error}")),
        remedy: "start the server with JetStream (`nats-server -js`), and with room for 1 GiB",
    })?;
    let leases = NatsLeases::open(context, campaign).await.map_err(|error| StoreError {
        what: server_error.because(format!("cannot create the key-value bucket: {error}")),
        remedy: "allow key-value buckets, or leave the option out",
    })?;
    Ok((stream, leases))
}

/// The configuration of an ephemeral, in-memory consumer.
fn reading() -> pull::Config {
    pull::Config {
        ack_policy: AckPolicy::None,
        inactive_threshold: CONSUMER_TTL,
        memory_storage: true,
        ..pull::Config::default()
    }
}

/// Explains a connection error.
fn unusable(error: &ConnectError) -> StoreError {
    match error.kind() {
        ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => StoreError {
            what: "the server rejected the credentials".to_owned(),
            remedy: "give nats://USER:PASSWORD@HOST or nats://TOKEN@HOST, or name a credentials file in NATS_CREDS",
        },
        _ => match certificates(error) {
            Some(why) => StoreError {
                what: why.to_string(),
                remedy: "check the certificates: NATS_CA names the CA file, NATS_CERT and NATS_KEY the client certificate and key",
            },
            None => {
                StoreError { what: error.to_string(), remedy: "start it with `nats-server -js`, or check the address" }
            }
        },
    }
}

/// The TLS error behind a connection error, if any.
fn certificates(error: &ConnectError) -> Option<&rustls::Error> {
    let first = error.source();
    let mut sources = iter::successors(first, |error: &&(dyn std::error::Error + 'static)| (*error).source());
    sources.find_map(|error| {
        let inner = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        inner.and_then(|inner| inner.downcast_ref()).or_else(|| error.downcast_ref())
    })
}

/// The server's last error. NATS sends errors out of band and leaves the offending request unanswered.
#[derive(Debug, Default, Clone)]
struct LastServerError(Arc<Mutex<Option<String>>>);

impl LastServerError {
    /// Registers the callback that records server errors.
    fn listen(&self, options: ConnectOptions) -> ConnectOptions {
        let last = self.0.clone();
        options.event_callback(move |event| {
            if let Event::ServerError(error) = event {
                *last.lock() = Some(error.to_string());
            }
            future::ready(())
        })
    }

    /// Appends the pending server error, if any, to a message.
    fn because(&self, what: String) -> String {
        match self.0.lock().take() {
            Some(server_error) => format!("{what}: {server_error}"),
            None => what,
        }
    }
}

/// The connection options, with credentials and certificates from the same environment variables as the NATS tools.
async fn options(server: &str) -> Result<ConnectOptions, StoreError> {
    let address: ServerAddr = server.parse().map_err(|error: std::io::Error| StoreError {
        what: error.to_string(),
        remedy: "give nats://HOST:PORT/CAMPAIGN",
    })?;
    let mut options = ConnectOptions::new().name("bellwether").connection_timeout(TIMEOUT);
    options = options.request_timeout(Some(TIMEOUT)).reconnect_delay_callback(|attempts| {
        // From a tenth of a second to two seconds.
        Duration::from_millis(100 * (attempts as u64).clamp(1, 20))
    });
    let decoded = |text: &str| percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned();
    options = match (address.username(), address.password()) {
        (Some(user), Some(password)) => options.user_and_password(decoded(user), decoded(password)),
        (Some(token), None) => options.token(decoded(token)),
        (None, _) => options,
    };
    if let Some(file) = std::env::var_os("NATS_CREDS") {
        options = options.credentials_file(&file).await.map_err(|error| StoreError {
            what: format!("NATS_CREDS {}: {error}", file.display()),
            remedy: "name a credentials file, or unset NATS_CREDS",
        })?;
    }
    if let Some(file) = readable("NATS_CA", "name a file with certificates, or unset NATS_CA")? {
        options = options.add_root_certificates(file);
    }
    let remedy = "name a certificate and its key, or unset NATS_CERT and NATS_KEY";
    match (readable("NATS_CERT", remedy)?, readable("NATS_KEY", remedy)?) {
        (Some(certificate), Some(key)) => options = options.add_client_certificate(certificate, key),
        (None, None) => {}
        _ => return Err(StoreError { what: "NATS_CERT and NATS_KEY must be set together".to_owned(), remedy }),
    }
    Ok(options)
}

/// The file named by an environment variable, if it is set. Fails if the file is unreadable.
fn readable(variable: &str, remedy: &'static str) -> Result<Option<PathBuf>, StoreError> {
    let Some(file) = std::env::var_os(variable) else { return Ok(None) };
    std::fs::File::open(&file)
        .map_err(|error| StoreError { what: format!("{variable} {}: {error}", file.display()), remedy })?;
    Ok(Some(file.into()))
}

/// Connects to a server. The returned `LastServerError` records later server errors.
async fn reach(server: &str) -> Result<(Client, Context, LastServerError), StoreError> {
    let server_error = LastServerError::default();
    let options = server_error.listen(options(server).await?);
    let client = options.connect(server).await.map_err(|error| unusable(&error))?;
    Ok((client.clone(), jetstream::new(client), server_error))
}

fn stream_name(campaign: &str) -> String {
    format!("bellwether-{campaign}")
}

/// The subject prefix of a campaign's records.
fn subject(campaign: &str) -> String {
    format!("bellwether.{campaign}")
}
