//! Validates frames from standard input before they reach the LSP codec, which would stop at the first malformed frame.
//! Malformed frames are skipped or answered with an error, and reading continues.

mod abandoned;
mod frames;
mod masked;

pub(super) use abandoned::abandoned;
pub use frames::{Frame, Frames};
pub(super) use masked::MaskedOutput;

use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    sync::{Semaphore, mpsc},
};

/// The method that replaces an unreadable body, so that the client gets an error. See `Server::malformed`.
pub(super) const MALFORMED: &str = "$bellwether/malformed";
/// The method that replaces an optional `$/` request. It does not exist, so the client gets an error; the LSP library
/// would leave the original unanswered.
const UNKNOWN: &str = "$bellwether/unknown";

/// The maximum size of the backlog. The codec stalls while the client does not read its responses. Heuristic: the size
/// of the largest frame.
const MAX_BACKLOG_BYTES: usize = 64 << 20;

/// Creates the queue of messages waiting for the codec. Input is still read while messages wait, so EOF and `exit` are
/// detected even if the client does not read the output.
pub(super) fn backlog() -> (Reader, Feeder) {
    let (sender, messages) = mpsc::unbounded_channel();
    let room = Arc::new(Semaphore::new(MAX_BACKLOG_BYTES));
    (Reader { messages: sender, room: room.clone() }, Feeder { messages, room })
}

/// Puts messages into the backlog.
pub(super) struct Reader {
    messages: mpsc::UnboundedSender<Vec<u8>>,
    room: Arc<Semaphore>,
}

/// Forwards messages from the backlog to the codec.
pub(super) struct Feeder {
    messages: mpsc::UnboundedReceiver<Vec<u8>>,
    room: Arc<Semaphore>,
}

impl Reader {
    /// Reads messages until the input ends or the client sends `exit`. Sets `shut_down` here, because a `shutdown`
    /// followed at once by `exit` may be cancelled before its handler runs. With a full backlog, waits until there is
    /// room or `abandoned` resolves.
    ///
    /// # Errors
    ///
    /// If the input cannot be read, or is abandoned with a full backlog.
    pub(super) async fn read(
        self,
        mut input: impl AsyncRead + Unpin,
        shut_down: &AtomicBool,
        abandoned: impl Future<Output = ()>,
    ) -> std::io::Result<()> {
        tokio::pin!(abandoned);
        let mut frames = Frames::default();
        let mut chunk = vec![0; 64 << 10];
        loop {
            let count = input.read(&mut chunk).await?;
            if count == 0 {
                if frames.held() > 0 {
                    tracing::warn!("the input ended in the middle of a message, after {} bytes of it", frames.held());
                }
                return Ok(());
            }
            frames.push(&chunk[..count]);
            while let Some(frame) = frames.next() {
                let Some((body, method)) = message(frame) else { continue };
                if method == "shutdown" {
                    shut_down.store(true, Ordering::SeqCst);
                }
                tokio::select! {
                    biased;
                    () = self.put(body) => {}
                    () = &mut abandoned => {
                        return Err(std::io::Error::other("it ended without reading the server's messages"));
                    }
                }
                if method == "exit" {
                    return Ok(());
                }
            }
        }
    }

    async fn put(&self, body: Vec<u8>) {
        // Both calls fail only after the feeder is dropped, when the message no longer matters.
        if let Ok(room) = self.room.acquire_many(weight(&body)).await {
            room.forget();
            let _ = self.messages.send(body);
        }
    }
}

impl Feeder {
    /// Forwards messages until the reader has ended and the queue is empty.
    ///
    /// # Errors
    ///
    /// If the codec has closed its input.
    pub(super) async fn feed(mut self, mut codec: impl AsyncWrite + Unpin) -> std::io::Result<()> {
        while let Some(body) = self.messages.recv().await {
            codec.write_all(format!("Content-Length: {}\r\n\r\n", body.len()).as_bytes()).await?;
            codec.write_all(&body).await?;
            codec.flush().await?;
            self.room.add_permits(weight(&body) as usize);
        }
        Ok(())
    }
}

/// The bytes that a message takes in the backlog, capped at its capacity.
fn weight(body: &[u8]) -> u32 {
    body.len().min(MAX_BACKLOG_BYTES) as u32
}

/// The message that the codec gets for a frame, and its method.
fn message(frame: Frame) -> Option<(Vec<u8>, String)> {
    match frame {
        Frame::Message { body, method } => {
            let method = method.unwrap_or_default();
            let replacement = match method.as_str() {
                "shutdown" => without_params(&body),
                name if name.starts_with("$/") => as_unknown_request(&body),
                _ => super::uri::with_valid_uris(&body),
            };
            Some((replacement.unwrap_or(body), method))
        }
        Frame::Skipped(why) => {
            tracing::warn!("skipped bytes that are not a message: {why}");
            None
        }
        Frame::Unreadable { id, is_json, why } => {
            tracing::warn!("a message cannot be read: {why}");
            let params = json!({ "isJson": is_json, "reason": why });
            let stand_in = json!({ "jsonrpc": "2.0", "id": id, "method": MALFORMED, "params": params });
            Some((stand_in.to_string().into_bytes(), String::new()))
        }
    }
}

/// Replaces a `$/` request with one that gets an error; `None` for a notification.
fn as_unknown_request(body: &[u8]) -> Option<Vec<u8>> {
    let message: Value = serde_json::from_slice(body).ok()?;
    let stand_in = json!({ "jsonrpc": "2.0", "id": message.get("id")?, "method": UNKNOWN });
    Some(stand_in.to_string().into_bytes())
}

/// Strips the parameters from `shutdown`: the LSP library rejects the empty object that lsp-mode sends.
fn without_params(body: &[u8]) -> Option<Vec<u8>> {
    let mut message: Value = serde_json::from_slice(body).ok()?;
    message.as_object_mut()?.remove("params")?;
    Some(message.to_string().into_bytes())
}

#[cfg(test)]
mod tests;
