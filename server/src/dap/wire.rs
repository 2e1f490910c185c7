//! A [`Connection`] reads the requests of the Debug Adapter Protocol, and writes its responses and events.

use anyhow::{Context, Result, ensure};
use bellwether_source::secrets::mask_json;
use dapts::{IEvent, Request};
use serde::Serialize;
use serde_json::{Value, json};
use std::io::{BufRead, Read, Write};

/// The most bytes of a message, and of one of its header lines.
const MAX_BODY: usize = 64 << 20;
const MAX_HEADER: u64 = 8 << 10;

pub(super) struct Connection<'a> {
    input: Box<dyn BufRead + 'a>,
    output: Box<dyn Write + 'a>,
    sent: u64,
}

impl<'a> Connection<'a> {
    pub(super) fn new(input: impl BufRead + 'a, output: impl Write + 'a) -> Self {
        Self { input: Box::new(input), output: Box::new(output), sent: 0 }
    }

    /// The next request; `None` at the end of the input. A message that is no request is skipped.
    pub(super) fn receive(&mut self) -> Result<Option<Request>> {
        while let Some(length) = self.read_headers()? {
            let mut body = vec![0; length];
            self.input.read_exact(&mut body).context("the input ends inside a message")?;
            if let Ok(request) = serde_json::from_slice(&body) {
                return Ok(Some(request));
            }
        }
        Ok(None)
    }

    /// The length of the next body.
    fn read_headers(&mut self) -> Result<Option<usize>> {
        let mut length = None;
        loop {
            let mut line = Vec::new();
            if (&mut self.input).take(MAX_HEADER).read_until(b'\n', &mut line)? == 0 {
                return Ok(None);
            }
            let line = String::from_utf8_lossy(&line).trim().to_ascii_lowercase();
            if line.is_empty() && length.is_some() {
                return Ok(length);
            }
            if let Some(digits) = line.strip_prefix("content-length:") {
                let bytes: usize =
                    digits.trim().parse().with_context(|| format!("the header `{line}` has no length"))?;
                ensure!(bytes <= MAX_BODY, "a message has {bytes} bytes, and the most are {MAX_BODY}");
                length = Some(bytes);
            }
        }
    }

    pub(super) fn respond<T: Serialize>(&mut self, request: &Request, result: Result<T, String>) -> Result<()> {
        let mut message = json!({ "type": "response", "request_seq": request.seq, "command": request.command, "success": result.is_ok() });
        match result {
            Ok(body) => match serde_json::to_value(body)? {
                Value::Null => {}
                body => message["body"] = body,
            },
            Err(error) => message["message"] = error.into(),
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
