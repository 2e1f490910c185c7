//! Logs to standard error, filtered by `--log`; standard output is reserved for the protocol. User-facing warnings and
//! errors also go to the client. A dedicated thread does the writing, so the server does not block if the client never
//! reads standard error.

use super::{
    outbox::{Outbox, Outgoing},
    phases::ToClocks,
};
use std::{
    fmt::{Debug, Write},
    sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel},
    time::Duration,
};
use tower_lsp_server::ls_types::MessageType;
use tracing::{
    Event, Level, Subscriber,
    field::{Field, Visit},
};
use tracing_subscriber::{
    EnvFilter, Layer,
    filter::Targets,
    layer::{Context, SubscriberExt},
    util::SubscriberInitExt,
};

/// The tracing target for informational messages that also go to the client.
pub(crate) const CLIENT_LOG: &str = "bellwether::told";

/// The capacity of the log queue; further lines are dropped. Heuristic.
const MAX_LINES: usize = 1_024;

/// Starts logging.
///
/// # Errors
///
/// If the level is invalid, or the thread cannot be spawned.
pub(crate) fn start(level: &str, outbox: Outbox) -> anyhow::Result<Log> {
    let filter = EnvFilter::builder()
        .parse(level)
        .map_err(|_| anyhow::anyhow!("--log {level:?} is not a level; give one of error, warn, info, debug, trace"))?;
    let (lines, waiting) = sync_channel(MAX_LINES);
    std::thread::Builder::new().name("log".to_owned()).spawn(move || write(&waiting))?;
    let log = Log { lines: lines.clone() };
    // Do not report write errors: doing so on a closed standard error would end the server.
    let stderr = tracing_subscriber::fmt::layer()
        .with_writer(move || LineWriter { lines: lines.clone() })
        .with_ansi(false)
        .log_internal_errors(false);
    // A layer without a filter would enable every event, and the fuzzer would describe each of its transactions.
    tracing_subscriber::registry()
        .with(stderr.with_filter(filter))
        .with(ToClient { outbox }.with_filter(Targets::new().with_target("bellwether", Level::INFO)))
        .with(ToClocks.with_filter(Targets::new().with_target("phase", Level::TRACE)))
        .try_init()?;
    Ok(log)
}

/// Writes the log to standard error.
pub(crate) struct Log {
    lines: SyncSender<LogEntry>,
}

enum LogEntry {
    Line(Vec<u8>),
    /// Acknowledged once all earlier entries are written.
    Flush(SyncSender<()>),
}

impl Log {
    /// Waits until the queue is written, for at most `patience`, since the client may not be reading.
    pub(crate) fn flush(&self, patience: Duration) {
        let (written, flushed) = sync_channel(1);
        if self.lines.try_send(LogEntry::Flush(written)).is_ok() {
            let _: Result<(), RecvTimeoutError> = flushed.recv_timeout(patience);
        }
    }
}

/// Queues log lines.
struct LineWriter {
    lines: SyncSender<LogEntry>,
}

impl std::io::Write for LineWriter {
    fn write(&mut self, text: &[u8]) -> std::io::Result<usize> {
        // Dropped if the queue is full.
        let _ = self.lines.try_send(LogEntry::Line(text.to_owned()));
        Ok(text.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Writes the entries, for as long as the process runs.
fn write(waiting: &Receiver<LogEntry>) {
    use std::io::Write;
    for entry in waiting {
        // There is nowhere to report a write error.
        let _ = match entry {
            LogEntry::Line(text) => crate::output::LogOutput.write_all(&text),
            LogEntry::Flush(written) => {
                let _ = written.send(());
                Ok(())
            }
        };
    }
}

/// Forwards Bellwether's own warnings and errors to the client. The LSP library's are filtered out, since it may log
/// while it sends one.
struct ToClient {
    outbox: Outbox,
}

impl<S: Subscriber> Layer<S> for ToClient {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let metadata = event.metadata();
        let kind = match *metadata.level() {
            Level::ERROR => MessageType::ERROR,
            Level::WARN => MessageType::WARNING,
            _ if metadata.target() == CLIENT_LOG => MessageType::INFO,
            _ => return,
        };
        let mut words = EventText::default();
        event.record(&mut words);
        self.outbox.send(Outgoing::Log(kind, format!("{}{}", words.message, words.fields)));
    }
}

#[derive(Default)]
struct EventText {
    message: String,
    fields: String,
}

impl Visit for EventText {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        // Writing to a string cannot fail.
        let _ = match field.name() {
            "message" => write!(self.message, "{value:?}"),
            name => write!(self.fields, " {name}={value:?}"),
        };
    }
}
