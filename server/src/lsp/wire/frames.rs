//! [`Frames`] splits a byte stream into LSP frames. For any input:
//!
//! - the output does not depend on how the input is chunked;
//! - a valid frame is never lost, even after garbage, headers without a body, or a wrong `Content-Length`;
//! - at most one incomplete frame is buffered.
//!
//! Resynchronization relies on JSON never containing `Content-Length: <digits>\r\n`: a raw line break is invalid inside
//! a string, and the rest is invalid outside one. So that pattern always starts a frame.

use serde::Deserialize;
use serde_json::Value;
use tower_lsp_server::jsonrpc::{Id, Request, Response};

/// The maximum body size in bytes, which LSP leaves unbounded. Heuristic.
const MAX_BODY: usize = 64 << 20;
/// The maximum header size in bytes. Heuristic.
pub(super) const MAX_HEADERS: usize = 8 << 10;
/// The header with the length of the body.
const LENGTH: &[u8] = b"content-length:";
/// The maximum number of blanks before a length's digits when resynchronizing. Heuristic.
const MAX_BLANKS: usize = 16;
/// The maximum number of digits in a length, enough for 2^64.
const MAX_DIGITS: usize = 20;
/// The longest length header that is recognised when resynchronizing.
const MAX_LENGTH: usize = LENGTH.len() + MAX_BLANKS + MAX_DIGITS + 2;
/// The buffer capacity kept between frames, in bytes. Heuristic.
const MAX_RESERVED: usize = 1 << 20;

/// A received frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Frame {
    /// A request, a notification or a response.
    Message {
        /// The JSON text.
        body: Vec<u8>,
        /// The method; `None` for a response.
        method: Option<String>,
    },
    /// Bytes between frames, or a malformed response, with the reason. Needs no reply.
    Skipped(String),
    /// A frame whose body is not a message.
    Unreadable {
        /// The request id, if it can be read.
        id: Option<Id>,
        /// Whether the body is valid JSON.
        is_json: bool,
        /// Why the body is not a valid message.
        why: String,
    },
}

/// An incremental parser of LSP frames.
#[derive(Debug, Default)]
pub struct Frames {
    received: Vec<u8>,
    /// The number of bytes of `received` already consumed.
    done: usize,
    at: ReadState,
}

/// The parser's state.
#[derive(Debug, Default, Clone, Copy)]
enum ReadState {
    /// The headers of a frame.
    #[default]
    Headers,
    /// A frame's body. The first `searched` bytes are known to contain no frame header.
    Body { length: usize, searched: usize },
    /// An invalid body, in which another frame may begin.
    BadBody { length: usize },
    /// Bytes to skip until the next frame.
    Garbage,
}

impl Frames {
    /// Adds received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.received.drain(..self.done);
        self.done = 0;
        if self.received.capacity() > MAX_RESERVED {
            self.received.shrink_to(MAX_RESERVED);
        }
        self.received.extend_from_slice(bytes);
    }

    /// The number of buffered bytes that do not form a complete frame yet.
    pub fn held(&self) -> usize {
        self.received.len() - self.done
    }

    /// The next frame, if it is complete.
    #[allow(clippy::should_implement_trait, reason = "after none there may be more")]
    pub fn next(&mut self) -> Option<Frame> {
        loop {
            let bytes = &self.received[self.done..];
            match self.at {
                ReadState::Headers => {
                    if let Some(frame) = self.headers()? {
                        return Some(frame);
                    }
                }
                ReadState::Body { length, .. } if bytes.len() >= length => return Some(self.body(length)),
                ReadState::Body { length, searched } => {
                    let Some(at) = find_length(&bytes[searched..]) else {
                        let searched = bytes.len().saturating_sub(MAX_LENGTH - 1).max(searched);
                        self.at = ReadState::Body { length, searched };
                        return None;
                    };
                    return Some(self.cut_short(searched + at));
                }
                ReadState::BadBody { length } => {
                    let begins =
                        (length.saturating_sub(MAX_LENGTH)..length).find_map(|at| match length_at(&bytes[at..]) {
                            Recognised::No => None,
                            yes_or_maybe => Some((at, yes_or_maybe)),
                        });
                    match begins {
                        Some((_, Recognised::Maybe)) => return None,
                        Some((at, _)) => self.done += at,
                        None => self.done += length,
                    }
                    self.at = ReadState::Headers;
                }
                ReadState::Garbage => match find_length(bytes) {
                    Some(at) => {
                        self.done += at;
                        self.at = ReadState::Headers;
                    }
                    None => {
                        // Keep the tail, which may be the start of a header.
                        self.done += bytes.len().saturating_sub(MAX_LENGTH - 1);
                        return None;
                    }
                },
            }
        }
    }

    /// Parses headers. Returns `None` if they are incomplete, `Some(None)` if they are valid, and otherwise the skipped
    /// frame.
    fn headers(&mut self) -> Option<Option<Frame>> {
        let bytes = &self.received[self.done..];
        let Some(end) = headers_end(bytes) else {
            // The headers exceed the size limit.
            return (bytes.len() >= MAX_HEADERS + 3).then(|| Some(self.skip(1, "headers without an end".to_owned())));
        };
        let headers = &bytes[..end];
        let lengths: Vec<usize> = lengths(headers).collect();
        if let Some(last) = lengths.last().copied().filter(|last| lengths.len() > 1 || !begins_line(headers, *last)) {
            self.done += last;
            return Some(Some(Frame::Skipped("a frame begins in the headers of another".to_owned())));
        }
        match content_length(headers) {
            Ok(length) => {
                self.done += end;
                // An empty body needs no reply.
                self.at = if length == 0 { ReadState::Headers } else { ReadState::Body { length, searched: 0 } };
                Some(None)
            }
            Err(why) => match lengths.last() {
                Some(at) if *at > 0 => {
                    self.done += at;
                    Some(Some(Frame::Skipped(why)))
                }
                _ => Some(Some(self.skip(end, why))),
            },
        }
    }

    /// Drops `count` bytes and resynchronizes at the next frame.
    fn skip(&mut self, count: usize, why: String) -> Frame {
        self.done += count;
        self.at = ReadState::Garbage;
        Frame::Skipped(why)
    }

    /// Parses a complete body.
    fn body(&mut self, length: usize) -> Frame {
        let bytes = &self.received[self.done..self.done + length];
        match read(bytes) {
            Ok(method) => {
                let frame = Frame::Message { body: bytes.to_vec(), method };
                self.done += length;
                self.at = ReadState::Headers;
                frame
            }
            Err(frame) => match find_length(bytes) {
                Some(at) => self.cut_short(at),
                None => {
                    self.at = ReadState::BadBody { length };
                    frame
                }
            },
        }
    }

    /// Rejects a truncated body and resumes at offset `at`, where the next frame starts.
    fn cut_short(&mut self, at: usize) -> Frame {
        self.done += at;
        self.at = ReadState::Headers;
        let why = "it is shorter than its length: another one begins in it".to_owned();
        Frame::Unreadable { id: None, is_json: false, why }
    }
}

/// A body, parsed as the codec parses it.
#[derive(Deserialize)]
#[serde(untagged)]
enum Message {
    Response(#[allow(dead_code, reason = "only whether it is one matters")] Response),
    Request(Request),
}

/// Returns a message's method (`None` for a response), or the frame to report if the body is invalid.
fn read(body: &[u8]) -> Result<Option<String>, Frame> {
    let unreadable = |why: String| Frame::Unreadable { id: None, is_json: false, why };
    let text = std::str::from_utf8(body).map_err(|error| unreadable(error.to_string()))?;
    match serde_json::from_str::<Message>(text) {
        // The codec parses a missing method as an empty string.
        Ok(Message::Request(request)) if !request.method().is_empty() => return Ok(Some(request.method().to_owned())),
        Ok(Message::Response(_)) => return Ok(None),
        Ok(Message::Request(_)) | Err(_) => {}
    }
    let value: Value = serde_json::from_str(text).map_err(|error| unreadable(error.to_string()))?;
    let why = "it is JSON, but neither a request nor a response".to_owned();
    // A response must not be answered.
    if value.get("method").is_none() && (value.get("result").is_some() || value.get("error").is_some()) {
        return Err(Frame::Skipped(why));
    }
    let id = value.get("id").and_then(|id| serde_json::from_value(id.clone()).ok()).filter(|id| *id != Id::Null);
    Err(Frame::Unreadable { id, is_json: true, why })
}

/// The offset after the headers' empty line; `None` if they are incomplete.
fn headers_end(bytes: &[u8]) -> Option<usize> {
    bytes.windows(4).take(MAX_HEADERS).position(|window| window == b"\r\n\r\n").map(|at| at + 4)
}

fn content_length(headers: &[u8]) -> Result<usize, String> {
    let text = String::from_utf8_lossy(headers);
    let mut length = None;
    for line in text.split("\r\n").filter(|line| !line.is_empty()) {
        let (name, value) = line.split_once(':').ok_or_else(|| format!("not a header: {:?}", shortened(line)))?;
        if name.trim().eq_ignore_ascii_case("content-length") {
            let value = value.trim();
            let digits = value.bytes().all(|byte| byte.is_ascii_digit()).then_some(value);
            let number = digits.and_then(|digits| digits.parse::<usize>().ok());
            length = Some(number.ok_or_else(|| format!("not a length: {:?}", shortened(value)))?);
        }
    }
    match length {
        None => Err("no Content-Length".to_owned()),
        Some(length) if length > MAX_BODY => {
            Err(format!("a message of {length} bytes, more than the {MAX_BODY} that are read"))
        }
        Some(length) => Ok(length),
    }
}

fn shortened(text: &str) -> String {
    text.chars().take(80).collect()
}

fn begins_line(bytes: &[u8], at: usize) -> bool {
    at == 0 || bytes[..at].ends_with(b"\r\n")
}

/// Whether the bytes start with a length header.
enum Recognised {
    Yes,
    No,
    /// More bytes are needed.
    Maybe,
}

/// Whether `bytes` starts with `Content-Length: <digits>\r\n`.
fn length_at(bytes: &[u8]) -> Recognised {
    let name = &bytes[..bytes.len().min(LENGTH.len())];
    if !name.eq_ignore_ascii_case(&LENGTH[..name.len()]) {
        return Recognised::No;
    }
    let count = |bytes: &[u8], is: fn(&u8) -> bool| bytes.iter().take_while(|byte| is(byte)).count();
    let rest = &bytes[name.len()..];
    let blanks = count(rest, |byte| matches!(byte, b' ' | b'\t'));
    let digits = count(&rest[blanks..], u8::is_ascii_digit);
    let end = &rest[blanks + digits..];
    if blanks > MAX_BLANKS || digits > MAX_DIGITS {
        return Recognised::No;
    }
    match (digits, end) {
        (_, []) => Recognised::Maybe,
        (1.., [b'\r']) => Recognised::Maybe,
        (1.., [b'\r', b'\n', ..]) => Recognised::Yes,
        _ => Recognised::No,
    }
}

/// The offsets of all length headers.
fn lengths(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let begins = bytes.iter().enumerate().filter(|(_, byte)| byte.eq_ignore_ascii_case(&b'c'));
    begins.map(|(at, _)| at).filter(|at| matches!(length_at(&bytes[*at..]), Recognised::Yes))
}

/// The offset of the first length header.
fn find_length(bytes: &[u8]) -> Option<usize> {
    lengths(bytes).next()
}
