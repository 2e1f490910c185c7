//! `bellwether lsp`: the language server on standard input and output.
//!
//! ```text
//! stdin ─▶ wire ─▶ server ─── events ──▶ event loop, with the state (one thread owns everything)
//!                    ▲                      │   │   ▲
//!                    └── requests ◀─ view ──┘   │   └── events from builders and campaigns
//! stdout ◀── deliver ◀── outbox ◀───────────────┤
//!                                               └── orders ─▶ each project's builder: compiles, rebases the campaign
//! ```
//!
//! There are no import cycles, which `tests/cli/layers.rs` checks. The layers, from the bottom up: the client and its
//! documents (`client/`, `documents`); projects (`project/`, `projects`); presentation (`diagnostics`, `publish`,
//! `lenses`, `view`, `requests/`); state changes (`state`, `event_loop`); the protocol (`server`).

mod acceptances;
mod annotation_errors;
mod behaviour;
mod chosen_run;
mod client;
mod coverage;
mod coverage_updates;
mod deliver;
mod diagnostics;
mod documents;
mod edit_marks;
mod event;
mod event_loop;
mod exchange;
mod explainer;
mod facts;
mod focus_tracker;
mod hint_refresh;
mod lens_refresh;
mod lenses;
mod memory;
mod mutants;
mod pages;
mod panics;
mod parent;
mod power;
mod problems;
mod project;
mod projects;
mod publish;
mod requests;
mod server;
mod spelling;
mod state;
mod test_items;
mod test_offers;
mod throttle;
mod trust;
mod uri;
mod view;
pub(crate) mod wire;
mod workspace;

pub(crate) use trust::remembered_trust;

use client::{
    log,
    outbox::{Deliveries, Outbox},
};
use event::ServerEvent;
use event_loop::EventLoop;
use panics::PanicReporter;
use server::Server;
use state::GlobalState;
use std::{
    convert::Infallible,
    process::ExitCode,
    sync::{
        atomic::{AtomicBool, Ordering},
        mpsc::{Sender, channel},
    },
    time::Duration,
};
use tokio::{io::DuplexStream, sync::oneshot};
use tower_lsp_server::LspService;
use view::Views;

/// The timeout for flushing the last messages, and again for the shutdown itself. Heuristic.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(1_900);
/// The maximum number of concurrent requests. Heuristic: responses are quick, so few are pending.
const MAX_REQUESTS: usize = 64;
/// The size of the buffer between the wire and the codec. Heuristic.
const PIPE_BYTES: usize = 64 << 10;

/// Options of `bellwether lsp`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// How much to log on standard error: error, warn, info, debug, trace
    #[arg(long, value_name = "LEVEL", default_value = "info")]
    log: String,
}

/// Runs the server until the client exits. As LSP specifies, the exit code is 0 only after a `shutdown` request.
pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    memory::return_free_pages_at_once();
    let (outbox, deliveries) = Outbox::new();
    let log = log::start(&arguments.log, outbox.clone())?;
    let (events, received) = channel();
    let (showing, views) = Views::new();
    let panics = PanicReporter::new(outbox.clone());
    let event_loop = EventLoop::new(GlobalState::new(events.clone(), outbox.clone()), showing, panics.clone());
    // `alive` is dropped when the state thread ends, even by a panic.
    let (alive, state_ended) = oneshot::channel::<Infallible>();
    std::thread::Builder::new().name("state".to_owned()).spawn(move || {
        event_loop.run(&received);
        drop(alive);
    })?;

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let shut_down = AtomicBool::new(false);
    runtime.block_on(async {
        let (parent_ends, parent_ended) = oneshot::channel();
        let server = Server::new(events.clone(), views, outbox, panics, parent_ends);
        let (pipe, stdin) = tokio::io::duplex(PIPE_BYTES);
        let served = serve(server, stdin, deliveries, events.clone());
        let (reader, feeder) = wire::backlog();
        let served = async {
            tokio::pin!(served);
            tokio::select! {
                () = &mut served => {}
                // The backlog is drained or the codec has ended. Either way the service ends too.
                _ = feeder.feed(pipe) => served.await,
            }
        };
        tokio::pin!(served);
        tokio::select! {
            () = &mut served => {}
            ended = reader.read(tokio::io::stdin(), &shut_down, wire::abandoned()) => {
                if let Err(error) = ended {
                    tracing::warn!("the client cannot be read: {error}");
                }
                // Do not wait forever for a client that does not read.
                let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, served).await;
            }
            () = notified(parent_ended) => tracing::warn!("the client's process ended"),
            () = state_crashed(state_ended, &shut_down) => tracing::error!("the thread that holds the state panicked: the server ends"),
        }
        if !shut_down.load(Ordering::SeqCst) {
            tracing::warn!("the client ended without asking the server to shut down");
        }
        close(&events).await;
    });
    // Do not wait for the pending read: standard input may never close.
    runtime.shutdown_background();
    log.flush(SHUTDOWN_TIMEOUT);
    Ok(ExitCode::from(u8::from(!shut_down.load(Ordering::SeqCst))))
}

/// Answers requests from this input and delivers messages to the client, until the input ends.
async fn serve(server: Server, stdin: DuplexStream, deliveries: Deliveries, events: Sender<ServerEvent>) {
    let mut loopback = None;
    let (service, socket) = LspService::build(|client| {
        loopback = Some(client);
        server
    })
    .custom_method(wire::MALFORMED, Server::malformed)
    .custom_method(focus_tracker::ACTIVE_EDITOR, Server::active_editor)
    .custom_method(client::coverage::METHOD, Server::coverage)
    .custom_method(client::test_item::METHOD, Server::tests)
    .custom_method(requests::overview::METHOD, Server::overview)
    .custom_method(requests::run_test::METHOD, Server::run_test)
    .custom_method(requests::debug::METHOD, Server::debug_configuration)
    .custom_method(requests::finding::TRACE, Server::trace)
    .custom_method(requests::finding::FINDING, Server::finding)
    .finish();
    if let Some(client) = loopback {
        tokio::spawn(deliver::deliver(deliveries, client, events));
    }
    tower_lsp_server::Server::new(stdin, wire::MaskedOutput::new(tokio::io::stdout()), socket)
        .concurrency_level(MAX_REQUESTS)
        .serve(service)
        .await;
}

/// Resolves when notified, and never if the sender is dropped.
async fn notified(event: oneshot::Receiver<()>) {
    if event.await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Resolves if the state thread ends without a shutdown. The server then exits, so that the editor restarts it.
async fn state_crashed(state_ended: oneshot::Receiver<Infallible>, shut_down: &AtomicBool) {
    let _ = state_ended.await;
    if shut_down.load(Ordering::SeqCst) {
        std::future::pending::<()>().await;
    }
}

/// Ends fuzzing and compiling, unless that was done already.
async fn close(events: &Sender<ServerEvent>) {
    let (reply, done) = oneshot::channel();
    if events.send(ServerEvent::Shutdown { reply }).is_ok() {
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, done).await;
    }
}
