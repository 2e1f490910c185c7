//! A [`Connection`] reads the requests of the Debug Adapter Protocol, and writes its responses and events.

use anyhow::{Context, Result, ensure};
use bellwether_source::secrets::mask_json;
use dapts::{IEvent, Request};
use serde::Serialize;
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    io::{BufRead, Read, Write},
    sync::mpsc::{self, Receiver},
};

/// The most bytes of a message, and of one of its header lines.
const MAX_BODY: usize = 64 << 20;
const MAX_HEADER: u64 = 8 << 10;

pub(super) struct Connection {
    /// A thread reads the requests, so that a long move can see a `pause`.
    incoming: Receiver<Result<Request>>,
    /// The requests that have been looked at, but not taken.
    waiting: VecDeque<Result<Request>>,
    output: Box<dyn Write>,
    sent: u64,
}

impl Connection {
    pub(super) fn new(mut input: impl BufRead + Send + 'static, output: impl Write + 'static) -> Self {
        let (sender, incoming) = mpsc::channel();
        std::thread::spawn(move || {
            while let Some(request) = read_request(&mut input).transpose() {
                let is_last = request.is_err();
                if sender.send(request).is_err() || is_last {
                    break;
                }
            }
        });
        Self { incoming, waiting: VecDeque::new(), output: Box::new(output), sent: 0 }
    }

    /// The next request; `None` at the end of the input.
    pub(super) fn receive(&mut self) -> Result<Option<Request>> {
        self.waiting.pop_front().or_else(|| self.incoming.recv().ok()).transpose()
    }

    /// Whether the client has asked to pause or to disconnect since the last request that was taken.
    pub(super) fn is_interrupted(&mut self) -> bool {
        self.waiting.extend(self.incoming.try_iter());
        self.waiting.iter().flatten().any(|request| matches!(request.command.as_str(), "pause" | "disconnect"))
    }

    pub(super) fn respond<T: Serialize>(&mut self, request: &Request, result: Result<T, String>) -> Result<()> {
        let mut message = json!({ "type": "response", "request_seq": request.seq, "command": request.command, "success": result.is_ok() });
        match result {
            Ok(body) => match serde_json::to_value(body)? {
                Value::Null => {}
                body => message["body"] = body,
            },
            Err(error) => {
                // Clients show the body's error. In its text, braces would name variables.
                message["body"] = json!({ "error": { "id": 1, "format": "{_text}", "variables": { "_text": error } } });
                message["message"] = error.into();
            }
        }
        self.send(message)
    }

    pub(super) fn notify<E: IEvent>(&mut self, body: E::Body) -> Result<()> {
        let mut message = json!({ "type": "event", "event": E::EVENT });
        let body = serde_json::to_value(body)?;
        if !body.is_null() {
            message["body"] = body;
        }
        self.send(message)
    }

    fn send(&mut self, mut message: Value) -> Result<()> {
        self.sent += 1;
        message["seq"] = self.sent.into();
        mask_json(&mut message, &["path"]);
        let body = message.to_string();
        write!(self.output, "Content-Length: {}\r\n\r\n{body}", body.len())?;
        Ok(self.output.flush()?)
    }
}

/// `None` at the end of the input. A message that is no request is skipped.
fn read_request(input: &mut impl BufRead) -> Result<Option<Request>> {
    while let Some(length) = read_headers(input)? {
        let mut body = vec![0; length];
        input.read_exact(&mut body).context("the input ends inside a message")?;
        if let Ok(request) = serde_json::from_slice(&body) {
            return Ok(Some(request));
        }
    }
    Ok(None)
}

/// The length of the next body.
fn read_headers(input: &mut impl BufRead) -> Result<Option<usize>> {
    let mut length = None;
    loop {
        let mut line = Vec::new();
        if input.take(MAX_HEADER).read_until(b'\n', &mut line)? == 0 {
            return Ok(None);
        }
        let line = String::from_utf8_lossy(&line).trim().to_ascii_lowercase();
        if line.is_empty() && length.is_some() {
            return Ok(length);
        }
        if let Some(digits) = line.strip_prefix("content-length:") {
            let bytes: usize = digits.trim().parse().with_context(|| format!("the header `{line}` has no length"))?;
            ensure!(bytes <= MAX_BODY, "a message has {bytes} bytes, and the most are {MAX_BODY}");
            length = Some(bytes);
        }
    }
}
