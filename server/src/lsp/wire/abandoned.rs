//! Detects that standard input is abandoned: that no process can write to it any more. That is known before the input is read
//! to its end, so that a server with a full backlog, which does not read, notices it too.

/// Ends when standard input is abandoned; never where that cannot be detected, as on Windows.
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

/// Waits until it is abandoned; false if that cannot be detected.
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
