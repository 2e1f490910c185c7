//! Detects a hangup on standard input, meaning that no writer remains. This works without reading to EOF, so the server
//! notices even when a full backlog has stopped it from reading.

/// Resolves when standard input hangs up. Never resolves if hangups cannot be detected, as on Windows.
pub(in crate::lsp) async fn abandoned() {
    #[cfg(unix)]
    {
        let (ended, on_end) = tokio::sync::oneshot::channel::<()>();
        let watching = move || {
            if wait_for_hangup() {
                // The receiver is gone once the server has shut down.
                let _ = ended.send(());
            }
        };
        match std::thread::Builder::new().name("input".to_owned()).spawn(watching) {
            Ok(_) if on_end.await.is_ok() => return,
            Ok(_) => {}
            Err(error) => tracing::warn!("cannot start the thread that watches standard input: {error}"),
        }
    }
    std::future::pending::<()>().await;
}

/// Blocks until standard input hangs up; false if hangups cannot be detected.
#[cfg(unix)]
fn wait_for_hangup() -> bool {
    use rustix::{
        event::{PollFd, PollFlags, poll},
        io::Errno,
    };
    // A client that uses a socket as the pipe, as Node.js does, may half-close it.
    #[cfg(target_os = "linux")]
    let events = PollFlags::RDHUP;
    #[cfg(not(target_os = "linux"))]
    let events = PollFlags::empty();
    let input = std::io::stdin();
    loop {
        match poll(&mut [PollFd::new(&input, events)], None) {
            Err(Errno::INTR) => {}
            Ok(_) => return true,
            Err(error) => {
                tracing::info!("standard input cannot be watched: {error}");
                return false;
            }
        }
    }
}
