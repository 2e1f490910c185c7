//! A [`Client`] is a strict editor for tests, which runs the real server over pipes. It panics on any message beyond
//! its capabilities, and when it is dropped without a shutdown or with an unread message.

#![allow(dead_code, reason = "each test uses a part")]

pub(crate) mod kiln;
mod offer;
pub(crate) mod position;
pub(crate) mod project;

pub(crate) use crate::support::poll;
pub(crate) use offer::profile;

use offer::Offer;
use position::Encoding;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, VecDeque},
    io::{BufRead, BufReader, Read, Write},
    path::Path,
    process::{Child, ChildStdin, Command, ExitStatus, Stdio},
    sync::mpsc::{Receiver, Sender, channel},
    thread::JoinHandle,
    time::{Duration, Instant},
};

/// The timeout of each wait. A project may need a million transactions to go idle, at the lowest priority on a busy
/// machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(240);

pub(crate) struct Client {
    process: Child,
    input: Option<ChildStdin>,
    messages: Receiver<Value>,
    log: Option<JoinHandle<String>>,
    /// When the log reported the first build after each save.
    builds: Receiver<Instant>,
    offer: Offer,
    /// How columns are counted, as agreed in `initialize`.
    pub(crate) encoding: Encoding,
    requests: i64,
    versions: BTreeMap<String, i32>,
    /// Received messages that the test has not read.
    unread: VecDeque<Value>,
    /// The `bellwether/coverage` notifications, oldest first.
    pub(crate) coverages: Vec<Value>,
    /// The `bellwether/status` notifications, oldest first.
    pub(crate) statuses: Vec<Value>,
    /// Requests that the server made, by method.
    pub(crate) asked: BTreeMap<String, usize>,
    /// Errors and warnings that the server logged. A test that expects some takes them.
    pub(crate) complaints: Vec<String>,
    /// Information that the server logged.
    pub(crate) told: Vec<String>,
    /// The edits of `workspace/applyEdit`, each answered as applied.
    pub(crate) edits: VecDeque<Value>,
    /// The `window/showDocument` requests.
    pub(crate) shown: VecDeque<Value>,
    /// Questions that the user was asked.
    pub(crate) questions: Vec<String>,
    /// Whether questions and opened documents may be left unread at the end.
    pub(crate) ignores_offers: bool,
    /// The action that the user takes when asked; none dismisses the question.
    pub(crate) choice: Option<&'static str>,
    /// The response to `workspace/configuration`.
    pub(crate) settings: Value,
    /// The same for a folder, by its URI.
    pub(crate) folder_settings: BTreeMap<String, Value>,
    /// The diagnostics that were published last, by URI.
    pub(crate) published: BTreeMap<String, Vec<Value>>,
    /// Notifications are dropped as they come.
    is_leaving: bool,
}

/// Waits for a server to exit.
pub(crate) fn end_of(server: &mut Child) -> ExitStatus {
    // The standard library has no wait with a timeout.
    poll::poll("the end of the server", || server.try_wait().unwrap())
}

/// VS Code's capabilities.
pub(crate) fn vscode() -> Value {
    profile("vscode")["capabilities"].take()
}

impl Client {
    /// Starts the server without initializing it.
    pub(crate) fn start() -> Self {
        Self::start_with(|_| {})
    }

    /// Starts a server that idles only after this many transactions without new coverage.
    pub(crate) fn start_with_plateau(transactions: u64) -> Self {
        Self::start_with(|command| _ = command.env("BELLWETHER_QUIET_AFTER", (4 * transactions).to_string()))
    }

    /// Starts a server that fuzzes beyond the tuning's `late_proofs`, and so proves lines unreachable.
    pub(crate) fn start_with_proofs() -> Self {
        Self::start_with_plateau(25_000)
    }

    /// Starts the server with an adjusted command.
    pub(crate) fn start_with(surround: impl FnOnce(&mut Command)) -> Self {
        let mut command = crate::support::executable();
        surround(&mut command);
        Self::start_command(command)
    }

    /// Starts the server of another executable.
    pub(crate) fn start_command(mut command: Command) -> Self {
        let mut process = command
            .args(["lsp", "--log", "bellwether=debug"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let (sender, messages) = channel();
        let output = BufReader::new(process.stdout.take().unwrap());
        std::thread::spawn(move || read_messages(output, &sender));
        let (errors, (built, builds)) = (BufReader::new(process.stderr.take().unwrap()), channel());
        let log = std::thread::spawn(move || {
            let mut was_saved = false;
            let lines = errors.split(b'\n').map(|line| String::from_utf8_lossy(&line.unwrap()).into_owned() + "\n");
            let lines = lines.inspect(|line| {
                was_saved |= line.contains(": saved ");
                if line.contains(": compiled project") && std::mem::take(&mut was_saved) {
                    let _ = built.send(Instant::now());
                }
            });
            lines.collect()
        });
        Self {
            input: process.stdin.take(),
            process,
            messages,
            log: Some(log),
            builds,
            offer: Offer::new(json!({}), false),
            encoding: Encoding::default(),
            requests: 0,
            versions: BTreeMap::new(),
            unread: VecDeque::new(),
            coverages: Vec::new(),
            statuses: Vec::new(),
            asked: BTreeMap::new(),
            complaints: Vec::new(),
            told: Vec::new(),
            edits: VecDeque::new(),
            shown: VecDeque::new(),
            questions: Vec::new(),
            ignores_offers: false,
            choice: None,
            settings: Value::Null,
            folder_settings: BTreeMap::new(),
            published: BTreeMap::new(),
            is_leaving: false,
        }
    }

    /// Starts the server and opens a folder as VS Code does.
    pub(crate) fn open_folder(folder: &Path, options: Value) -> Self {
        Self::start().initialized(folder, options)
    }

    /// Initializes the server as VS Code does, in this folder.
    pub(crate) fn initialized(mut self, folder: &Path, options: Value) -> Self {
        self.initialize(vscode(), Some(folder), options);
        self.notify("initialized", json!({}));
        self
    }

    /// The server's process id.
    pub(crate) fn process_id(&self) -> u32 {
        self.process.id()
    }

    /// Sends `initialize`, and returns its result.
    pub(crate) fn initialize(&mut self, capabilities: Value, folder: Option<&Path>, options: Value) -> Value {
        let client = json!({ "clientInfo": { "name": "test" }, "capabilities": capabilities });
        self.initialize_as(client, folder, options)
    }

    /// Sends the `initialize` of a client's [`profile`], and returns its result.
    pub(crate) fn initialize_as(&mut self, client: Value, folder: Option<&Path>, options: Value) -> Value {
        let has_finding_commands = options["findingCommands"] == json!(true);
        self.offer = Offer::new(client["capabilities"].clone(), has_finding_commands);
        let folders: Vec<Value> =
            folder.iter().map(|folder| json!({ "uri": uri(folder), "name": "workspace" })).collect();
        let mut params = client;
        params["processId"] = json!(std::process::id());
        params["workspaceFolders"] = json!(folders);
        params["initializationOptions"] = options;
        let answer = self.request("initialize", params);
        self.encoding = self.offer.accept(&answer);
        answer
    }

    /// Whether the client offered something, by its path in the capabilities.
    pub(crate) fn offers(&self, path: &str) -> bool {
        self.offer.has(path)
    }

    /// Whether the client offered to create files when an edit says so.
    pub(crate) fn creates_files(&self) -> bool {
        self.offer.lists("/workspace/workspaceEdit/resourceOperations", &json!("create"))
    }

    /// Sends a notification.
    pub(crate) fn notify(&mut self, method: &str, params: Value) {
        self.send(&json!({ "jsonrpc": "2.0", "method": method, "params": params }));
    }

    /// Sends a request and gives its result. An error fails the test.
    pub(crate) fn request(&mut self, method: &str, params: Value) -> Value {
        self.try_request(method, params).unwrap_or_else(|error| panic!("{method}: {error}"))
    }

    /// Sends a request and gives its result or its error.
    pub(crate) fn try_request(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        self.requests += 1;
        let id = json!(self.requests);
        self.send(&json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params }));
        let answer = self.answer(&id)?;
        self.offer.check_result(method, &answer);
        Ok(answer)
    }

    /// Waits for the answer to a request that was sent.
    pub(crate) fn answer(&mut self, id: &Value) -> Result<Value, Value> {
        let mut answer = self.wait(&format!("the answer to request {id}"), |message| {
            message.get("method").is_none() && message["id"] == *id
        });
        match answer.get("error") {
            Some(error) => Err(error.clone()),
            None => Ok(answer["result"].take()),
        }
    }

    /// Waits for the next diagnostics of a file in which all findings are shrunk.
    pub(crate) fn diagnostics(&mut self, path: &Path) -> Vec<Value> {
        loop {
            let diagnostics = self.next_diagnostics(path);
            if is_shrunk(&diagnostics) {
                return diagnostics;
            }
        }
    }

    /// Waits for shrunk diagnostics of a file that meet a condition. `what` describes it in the timeout message.
    pub(crate) fn diagnostics_with(
        &mut self,
        path: &Path,
        what: &str,
        is_match: impl Fn(&[Value]) -> bool,
    ) -> Vec<Value> {
        let deadline = Instant::now() + PATIENCE;
        let mut last = None;
        loop {
            let what = format!("diagnostics of {} with {what} after {last:#?}", path.display());
            let diagnostics = self.diagnostics_until(path, deadline, &what);
            if is_shrunk(&diagnostics) && is_match(&diagnostics) {
                return diagnostics;
            }
            last = Some(diagnostics);
        }
    }

    /// Waits for the next diagnostics of a file, whatever they say.
    pub(crate) fn next_diagnostics(&mut self, path: &Path) -> Vec<Value> {
        self.diagnostics_until(path, Instant::now() + PATIENCE, &format!("diagnostics of {}", path.display()))
    }

    /// The first thing that `pick` takes from diagnostics of a file, or `None` after `limit`. Other messages are dropped.
    pub(crate) fn diagnostics_within<T>(
        &mut self,
        path: &Path,
        limit: Duration,
        pick: impl Fn(&[Value]) -> Option<T>,
    ) -> Option<T> {
        let deadline = Instant::now() + limit;
        loop {
            while let Some(message) = self.unread.pop_front() {
                let diagnostics =
                    message["params"]["diagnostics"].as_array().filter(|_| message["params"]["uri"] == uri(path));
                if let Some(picked) = diagnostics.and_then(|all| pick(all)) {
                    return Some(picked);
                }
            }
            let message = self.messages.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok()?;
            self.sort(message);
        }
    }

    fn diagnostics_until(&mut self, path: &Path, deadline: Instant, what: &str) -> Vec<Value> {
        let uri = uri(path);
        let mut message = self.wait_until(deadline, what, |message| {
            message["method"] == "textDocument/publishDiagnostics" && message["params"]["uri"] == uri
        });
        match message["params"]["diagnostics"].take() {
            Value::Array(diagnostics) => diagnostics,
            other => panic!("diagnostics are a list, not {other}"),
        }
    }

    /// Waits for a notification.
    pub(crate) fn notification(&mut self, method: &str) -> Value {
        self.wait(method, |message| message["method"] == method)["params"].take()
    }

    /// Waits for a status with this state.
    pub(crate) fn status(&mut self, state: &str) -> Value {
        self.status_with(|status| status["state"] == state, &format!("status {state}"))
    }

    /// Waits until the latest status meets a condition.
    pub(crate) fn status_with(&mut self, is_match: impl Fn(&Value) -> bool, what: &str) -> Value {
        let deadline = Instant::now() + PATIENCE;
        loop {
            if let Some(status) = self.statuses.last().filter(|status| is_match(status)) {
                return status.clone();
            }
            self.receive(deadline, what);
        }
    }

    /// Waits until the server has pushed the coverage of a file.
    pub(crate) fn wait_for_coverage(&mut self, path: &Path) {
        let deadline = Instant::now() + PATIENCE;
        while !self.coverages.iter().any(|coverage| coverage["uri"] == uri(path)) {
            self.receive(deadline, "coverage");
        }
    }

    /// Waits for `workspace/applyEdit`.
    pub(crate) fn edit(&mut self) -> Value {
        let deadline = Instant::now() + PATIENCE;
        loop {
            match self.edits.pop_front() {
                Some(edit) => return edit,
                None => self.receive(deadline, "edit"),
            }
        }
    }

    /// The edits that the server has asked for and that were not read yet. An answer follows the messages before it.
    pub(crate) fn edits_so_far(&mut self) -> Vec<Value> {
        self.request("bellwether/tests", json!({}));
        self.edits.drain(..).collect()
    }

    /// Waits until the user is asked something.
    pub(crate) fn question(&mut self) -> String {
        let deadline = Instant::now() + PATIENCE;
        while self.questions.is_empty() {
            self.receive(deadline, "question");
        }
        self.questions.remove(0)
    }

    /// Waits for `window/showDocument`.
    pub(crate) fn document(&mut self) -> Value {
        let deadline = Instant::now() + PATIENCE;
        loop {
            match self.shown.pop_front() {
                Some(document) => return document,
                None => self.receive(deadline, "document to open"),
            }
        }
    }

    /// `textDocument/didOpen` with what is on disk.
    pub(crate) fn open(&mut self, path: &Path) -> String {
        let text = std::fs::read_to_string(path).unwrap();
        self.versions.insert(uri(path), 1);
        let document = json!({ "uri": uri(path), "languageId": "solidity", "version": 1, "text": text });
        self.notify("textDocument/didOpen", json!({ "textDocument": document }));
        text
    }

    /// `textDocument/didChange`.
    pub(crate) fn change(&mut self, path: &Path, changes: Value) {
        let version = self.versions.get_mut(&uri(path)).unwrap();
        *version += 1;
        let document = json!({ "uri": uri(path), "version": *version });
        self.notify("textDocument/didChange", json!({ "textDocument": document, "contentChanges": changes }));
    }

    /// Writes the file atomically, then sends `textDocument/didSave`.
    pub(crate) fn save(&mut self, path: &Path, text: &str) {
        let whole = path.with_extension("tmp");
        std::fs::write(&whole, text).and_then(|()| std::fs::rename(whole, path)).unwrap();
        self.notify("textDocument/didSave", json!({ "textDocument": { "uri": uri(path) } }));
    }

    /// Writes a file, then sends `workspace/didChangeWatchedFiles`.
    pub(crate) fn send_changed(&mut self, path: &Path, text: &str) {
        std::fs::write(path, text).unwrap();
        let changes = json!([{ "uri": uri(path), "type": 2 }]);
        self.notify("workspace/didChangeWatchedFiles", json!({ "changes": changes }));
    }

    /// Sends bytes as they are.
    pub(crate) fn send_raw(&mut self, bytes: &[u8]) {
        let input = self.input.as_mut().unwrap();
        input.write_all(bytes).and_then(|()| input.flush()).unwrap();
    }

    /// Drops unread messages, for benchmarks.
    pub(crate) fn discard_unread(&mut self) {
        while let Ok(message) = self.messages.try_recv() {
            self.sort(message);
        }
        self.unread.clear();
    }

    /// Waits for the build of the oldest save that was not waited for, and returns when it ended.
    pub(crate) fn next_build(&self) -> Instant {
        self.builds.recv_timeout(PATIENCE).unwrap()
    }

    /// Forgets the builds that were not waited for.
    pub(crate) fn skip_builds(&self) {
        self.builds.try_iter().for_each(drop);
    }

    /// `shutdown` and `exit`. The pipe to the server stays open: it has to end all the same.
    pub(crate) fn shut_down(mut self) -> String {
        self.request("shutdown", Value::Null);
        self.notify("exit", Value::Null);
        let status = self.wait_for_end();
        assert_eq!(status.code(), Some(0), "exit code");
        self.finish()
    }

    /// The same, but drops unread and later diagnostics.
    pub(crate) fn shut_down_while_fuzzing(mut self) -> String {
        self.is_leaving = true;
        self.unread.clear();
        self.shut_down()
    }

    /// `exit` after a `shutdown` that was sent already. Returns the log, and checks no message that is left.
    pub(crate) fn exit_while_fuzzing(mut self) -> String {
        self.notify("exit", Value::Null);
        assert_eq!(self.wait_for_end().code(), Some(0), "exit code");
        self.unread.clear();
        self.log.take().unwrap().join().unwrap()
    }

    /// Waits until the server has sent a request with this method.
    pub(crate) fn wait_for_request(&mut self, method: &str) {
        let deadline = Instant::now() + PATIENCE;
        while !self.asked.contains_key(method) {
            self.receive(deadline, method);
        }
    }

    /// Waits until the server has logged this many errors and warnings.
    pub(crate) fn wait_for_complaints(&mut self, count: usize) {
        let deadline = Instant::now() + PATIENCE;
        while self.complaints.len() < count {
            self.receive(deadline, "complaint");
        }
    }

    /// Waits until the server has logged an error or warning with these words.
    pub(crate) fn wait_for_complaint(&mut self, words: &str) {
        let deadline = Instant::now() + PATIENCE;
        while !self.complaints.iter().any(|said| said.contains(words)) {
            self.receive(deadline, &format!("complaint of {words}"));
        }
    }

    /// Closes the pipe to the server, as when the editor was killed.
    pub(crate) fn hang_up(mut self) -> String {
        self.input = None;
        let status = self.wait_for_end();
        assert_eq!(status.code(), Some(1), "exit code without shutdown");
        self.finish()
    }

    /// Asserts that no message is left unread, and returns the server's log.
    fn finish(mut self) -> String {
        while let Ok(message) = self.messages.recv_timeout(PATIENCE) {
            self.sort(message);
        }
        assert!(self.unread.is_empty(), "unread: {:#?}", self.unread);
        assert!(self.edits.is_empty(), "edits that nobody asked for: {:#?}", self.edits);
        // This offer follows a written test whenever its check ends.
        self.questions.retain(|question| !question.ends_with("fails until the bug is fixed."));
        assert!(self.ignores_offers || self.questions.is_empty(), "asked, and nobody looked: {:#?}", self.questions);
        assert!(self.ignores_offers || self.shown.is_empty(), "opened, and nobody looked: {:#?}", self.shown);
        assert!(self.complaints.is_empty(), "the server complained: {:#?}", self.complaints);
        self.input = None;
        self.log.take().unwrap().join().unwrap()
    }

    /// Waits until the process ends.
    pub(crate) fn wait_for_end(&mut self) -> ExitStatus {
        end_of(&mut self.process)
    }

    /// Waits for the first matching message.
    fn wait(&mut self, what: &str, is_match: impl Fn(&Value) -> bool) -> Value {
        self.wait_until(Instant::now() + PATIENCE, what, is_match)
    }

    fn wait_until(&mut self, deadline: Instant, what: &str, is_match: impl Fn(&Value) -> bool) -> Value {
        loop {
            if let Some(at) = self.unread.iter().position(&is_match) {
                return self.unread.remove(at).unwrap();
            }
            self.receive(deadline, what);
        }
    }

    fn receive(&mut self, deadline: Instant, what: &str) {
        let left = deadline.saturating_duration_since(Instant::now());
        match self.messages.recv_timeout(left) {
            Ok(message) => self.sort(message),
            Err(error) => panic!(
                "no {what}: {error}; unread: {:#?}; complaints: {:#?}; status: {:?}",
                self.unread,
                self.complaints,
                self.statuses.last()
            ),
        }
    }

    /// Answers a request of the server, records a recurring notification, or queues the message as unread.
    fn sort(&mut self, message: Value) {
        assert_eq!(message["jsonrpc"], "2.0", "{message}");
        let Some(method) = message["method"].as_str() else {
            self.unread.push_back(message);
            return;
        };
        if let Some(id) = message.get("id").cloned() {
            self.offer.check_request(method, &message["params"]);
            let answer = match method {
                "workspace/configuration" => {
                    let answer = |item: &Value| match item["scopeUri"].as_str() {
                        Some(folder) => self.folder_settings.get(folder).cloned().unwrap_or_default(),
                        None => self.settings.clone(),
                    };
                    message["params"]["items"].as_array().unwrap().iter().map(answer).collect()
                }
                "workspace/applyEdit" => {
                    self.edits.push_back(message["params"]["edit"].clone());
                    json!({ "applied": true })
                }
                "window/showDocument" => {
                    self.shown.push_back(message["params"].clone());
                    json!({ "success": true })
                }
                "window/showMessageRequest" => {
                    self.questions.push(message["params"]["message"].as_str().unwrap().to_owned());
                    let actions = message["params"]["actions"].as_array().unwrap();
                    let chosen = |title| actions.iter().find(|action| action["title"] == title).unwrap().clone();
                    self.choice.map_or(Value::Null, chosen)
                }
                _ => Value::Null,
            };
            *self.asked.entry(method.to_owned()).or_default() += 1;
            // A server that has ended needs no answer.
            let _ = self.write(&json!({ "jsonrpc": "2.0", "id": id, "result": answer }));
            return;
        }
        self.offer.check_notification(method, &message["params"]);
        if let Some(diagnostics) = message["params"]["diagnostics"].as_array() {
            self.published.insert(message["params"]["uri"].as_str().unwrap().to_owned(), diagnostics.clone());
        }
        match method {
            "bellwether/status" => self.statuses.push(message["params"].clone()),
            "bellwether/coverage" => self.coverages.push(message["params"].clone()),
            "$/progress" => {}
            "window/logMessage" => {
                let text = message["params"]["message"].as_str().unwrap().to_owned();
                if message["params"]["type"].as_u64() <= Some(2) {
                    self.complaints.push(text);
                } else {
                    self.told.push(text);
                }
            }
            _ if self.is_leaving => {}
            _ => self.unread.push_back(message),
        }
    }

    fn send(&mut self, message: &Value) {
        self.write(message).unwrap();
    }

    fn write(&mut self, message: &Value) -> std::io::Result<()> {
        let body = message.to_string();
        let Some(input) = self.input.as_mut() else { return Ok(()) };
        write!(input, "Content-Length: {}\r\n\r\n{body}", body.len())?;
        input.flush()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        let ended = self.process.try_wait().is_ok_and(|status| status.is_some());
        let _ = self.process.kill();
        let _ = self.process.wait();
        if std::thread::panicking() {
            self.input = None;
            if let Some(log) = self.log.take().and_then(|log| log.join().ok()) {
                let _ = write!(std::io::stderr(), "--- the server's log:\n{log}---\n");
            }
            return;
        }
        assert!(ended, "a client was dropped without a shutdown");
        assert!(self.unread.is_empty(), "unread: {:#?}", self.unread);
    }
}

/// A file's URI.
pub(crate) fn uri(path: &Path) -> String {
    format!("file://{}", path.display())
}

/// Whether all findings among them are shrunk.
pub(crate) fn is_shrunk(diagnostics: &[Value]) -> bool {
    diagnostics
        .iter()
        .filter_map(|said| said["message"].as_str()?.lines().next())
        .all(|words| !words.ends_with(" (not shrunk yet)"))
}

fn read_messages(mut output: BufReader<impl Read>, sender: &Sender<Value>) {
    loop {
        let mut header = String::new();
        if output.read_line(&mut header).unwrap() == 0 {
            return;
        }
        // Anything else on standard output is a bug.
        let length = header.strip_prefix("Content-Length: ").and_then(|length| length.trim_end().parse().ok());
        let mut body = vec![0; length.unwrap_or_else(|| panic!("no header: {header:?}"))];
        let mut empty = String::new();
        output.read_line(&mut empty).unwrap();
        assert_eq!(empty, "\r\n");
        output.read_exact(&mut body).unwrap();
        if sender.send(serde_json::from_slice(&body).unwrap()).is_err() {
            return;
        }
    }
}
