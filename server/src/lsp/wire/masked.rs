//! [`MaskedOutput`] masks the secrets in each message that the LSP codec writes.

use bellwether_source::secrets::mask_document;
use std::{
    io::{self, ErrorKind},
    pin::Pin,
    task::{Context, Poll, ready},
};
use tokio::io::AsyncWrite;

/// A mask in these fields would address another file, or change the user's text. Generated tests hold no secrets.
const VERBATIM_FIELDS: [&str; 3] = ["method", "uri", "newText"];

/// Takes no more input until the client has read the last, so that the codec still sees a slow client.
pub(in crate::lsp) struct MaskedOutput<W> {
    output: W,
    /// The start of a frame that is not complete yet.
    incomplete: Vec<u8>,
    masked: Vec<u8>,
    /// The bytes of `masked` that are written.
    written: usize,
}

impl<W: AsyncWrite + Unpin> MaskedOutput<W> {
    pub(in crate::lsp) fn new(output: W) -> Self {
        Self { output, incomplete: Vec::new(), masked: Vec::new(), written: 0 }
    }

    fn poll_drain(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.written < self.masked.len() {
            match ready!(Pin::new(&mut self.output).poll_write(context, &self.masked[self.written..]))? {
                0 => return Poll::Ready(Err(ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        self.masked = Vec::new();
        self.written = 0;
        Poll::Ready(Ok(()))
    }
}

impl<W: AsyncWrite + Unpin> AsyncWrite for MaskedOutput<W> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        ready!(this.poll_drain(context))?;
        this.incomplete.extend_from_slice(bytes);
        let mut rest = &this.incomplete[..];
        while let Some((body, after)) = first_body(rest) {
            let body = String::from_utf8_lossy(body);
            let body = mask_document(&body, &VERBATIM_FIELDS);
            this.masked.extend_from_slice(format!("Content-Length: {}\r\n\r\n{body}", body.len()).as_bytes());
            rest = after;
        }
        this.incomplete = rest.to_vec();
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_drain(context))?;
        Pin::new(&mut self.output).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_drain(context))?;
        Pin::new(&mut self.output).poll_shutdown(context)
    }
}

/// The body of the first frame and the bytes after it, if it is complete. The codec writes no other header.
fn first_body(frames: &[u8]) -> Option<(&[u8], &[u8])> {
    let frames = frames.strip_prefix(b"Content-Length: ")?;
    let (digits, rest) = frames.split_at(frames.iter().position(|byte| !byte.is_ascii_digit())?);
    rest.strip_prefix(b"\r\n\r\n")?.split_at_checked(str::from_utf8(digits).ok()?.parse().ok()?)
}
