//! A client of `bellwether dap`.

use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    io::{BufRead, BufReader, Read, Write},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
};

pub(crate) struct Adapter {
    pub(crate) process: Child,
    output: BufReader<ChildStdout>,
    events: VecDeque<Value>,
    requests: u64,
}

impl Adapter {
    /// `command` runs `bellwether dap`.
    pub(crate) fn start(mut command: Command) -> Self {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let mut adapter = Self { process, output, events: VecDeque::new(), requests: 0 };
        adapter.request("initialize", json!({ "adapterID": "bellwether" }));
        adapter
    }

    /// Returns the body of the first `stopped` event.
    pub(crate) fn launch(&mut self, configuration: Value) -> Value {
        self.request("launch", configuration);
        self.request("configurationDone", json!({}));
        self.event("stopped")
    }

    pub(crate) fn request(&mut self, command: &str, arguments: Value) -> Value {
        self.try_request(command, arguments).unwrap_or_else(|error| panic!("{command}: {error}"))
    }

    pub(crate) fn try_request(&mut self, command: &str, arguments: Value) -> Result<Value, String> {
        self.requests += 1;
        let request = json!({ "seq": self.requests, "type": "request", "command": command, "arguments": arguments });
        let text = request.to_string();
        write!(self.process.stdin.as_ref().unwrap(), "Content-Length: {}\r\n\r\n{text}", text.len()).unwrap();
        loop {
            let message = self.receive();
            if message["type"] == "event" {
                self.events.push_back(message);
            } else if message["success"] == true {
                return Ok(message["body"].clone());
            } else {
                return Err(message["message"].as_str().unwrap().to_owned());
            }
        }
    }

    /// Steps or continues, and returns the reason of the next stop.
    pub(crate) fn go(&mut self, command: &str) -> String {
        self.request(command, json!({ "threadId": 1 }));
        self.event("stopped")["reason"].as_str().unwrap().to_owned()
    }

    pub(crate) fn set_breakpoints(&mut self, file: &Path, breakpoints: Value) -> Value {
        let arguments = json!({ "source": { "path": file }, "breakpoints": breakpoints });
        self.request("setBreakpoints", arguments)["breakpoints"].take()
    }

    pub(crate) fn frames(&mut self) -> Vec<Value> {
        self.request("stackTrace", json!({ "threadId": 1 }))["stackFrames"].as_array().unwrap().clone()
    }

    /// The names and values in a scope of the innermost frame.
    pub(crate) fn scope(&mut self, name: &str) -> Vec<(String, String)> {
        let scopes = self.request("scopes", json!({ "frameId": 1 }));
        let scope = scopes["scopes"].as_array().unwrap().iter().find(|scope| scope["name"] == name).unwrap();
        let answer = self.request("variables", json!({ "variablesReference": scope["variablesReference"] }));
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        answer["variables"].as_array().unwrap().iter().map(|it| (text(&it["name"]), text(&it["value"]))).collect()
    }

    pub(crate) fn evaluate(&mut self, expression: &str) -> Result<String, String> {
        let answer = self.try_request("evaluate", json!({ "expression": expression, "frameId": 1 }))?;
        Ok(answer["result"].as_str().unwrap().to_owned())
    }

    fn event(&mut self, name: &str) -> Value {
        loop {
            let mut event = self.events.pop_front().unwrap_or_else(|| self.receive());
            if event["event"] == name {
                return event["body"].take();
            }
            assert_ne!(event["event"], "terminated", "the session ended before `{name}`");
        }
    }

    fn receive(&mut self) -> Value {
        let mut header = String::new();
        while !header.ends_with("\r\n\r\n") {
            assert_ne!(self.output.read_line(&mut header).unwrap(), 0, "the adapter has ended");
        }
        let length = header.trim().strip_prefix("Content-Length: ").unwrap().parse().unwrap();
        let mut body = vec![0; length];
        self.output.read_exact(&mut body).unwrap();
        serde_json::from_slice(&body).unwrap()
    }
}

impl Drop for Adapter {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
