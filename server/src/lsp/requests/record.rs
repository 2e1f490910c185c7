//! The quick fix that records a Hardhat project's tests. It runs the project's code, so it needs a trusted workspace.
//! The client names only the project, never the command.

use crate::lsp::{
    client::{command::RECORD, outbox::Outgoing},
    project::build::Compiled,
    view::View,
};
use bellwether_source::project::{Project, read_unicode};
use serde_json::{Value, json};
use std::{
    io::{self, BufRead, BufReader},
    path::PathBuf,
    process::{self, Stdio},
};
use tokio::sync::oneshot;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, MessageType};

/// The action, if the project may be recorded.
pub(super) fn action(compiled: &Compiled) -> Option<CodeActionOrCommand> {
    let TestRun { root, command } = TestRun::of(compiled).ok()?;
    let title = format!("Run `{command}` and record its deployments");
    let arguments = Some(vec![json!(root.to_str()?)]);
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        command: Some(Command { title: title.clone(), command: RECORD.to_owned(), arguments }),
        title,
        kind: Some(CodeActionKind::QUICKFIX),
        ..CodeAction::default()
    }))
}

/// The test command of a trusted project.
#[derive(Debug)]
pub(crate) struct TestRun {
    pub(crate) root: PathBuf,
    command: &'static str,
}

impl TestRun {
    /// The run for the project whose root is the only argument.
    pub(crate) fn requested(view: &View, arguments: &[Value]) -> Result<Self, String> {
        let [Value::String(root)] = arguments else { return Err("the argument must be a project's root".to_owned()) };
        let mut projects = view.projects.iter().filter_map(|results| results.compiled.as_deref());
        let compiled = projects.find(|project| project.project.root.to_str() == Some(root.as_str()));
        Self::of(compiled.ok_or_else(|| format!("{root} is not the root of an open project"))?)
    }

    /// Runs `bellwether record`, and returns its summary. Dropping the future, or the server's death, stops the tests.
    pub(crate) async fn record(&self) -> Outgoing {
        let (kind, summary) = match self.output().await {
            Ok(output) => {
                let kind = if output.status.success() { MessageType::INFO } else { MessageType::WARNING };
                (kind, String::from_utf8_lossy(&output.stderr).trim().replace('\n', " "))
            }
            Err(error) => (MessageType::ERROR, format!("cannot start `bellwether record`: {error}")),
        };
        let advice = format!(" (For the tests' output, run `bellwether record -- {}`.)", self.command);
        let advice = if kind == MessageType::WARNING { advice.as_str() } else { "" };
        Outgoing::Show(kind, format!("Bellwether: {summary}{advice}"))
    }

    fn of(compiled: &Compiled) -> Result<Self, String> {
        let root = compiled.project.root.clone();
        if !compiled.trusted {
            return Err("recording runs the project's tests, and the workspace is not trusted".to_owned());
        }
        if !Project::HARDHAT_CONFIGS.iter().any(|name| root.join(name).is_file()) {
            return Err(format!("{} is not a Hardhat project", root.display()));
        }
        let manifest = read_unicode(&root.join("package.json")).unwrap_or_default();
        let manifest: Value = serde_json::from_str(&manifest).unwrap_or_default();
        // The script may also be npm's placeholder or forge.
        let has_script = manifest["scripts"]["test"]
            .as_str()
            .is_some_and(|script| ["hardhat", "mocha", "vitest"].iter().any(|runner| script.contains(runner)));
        Ok(Self { root, command: if has_script { "npm test" } else { "npx hardhat test" } })
    }

    async fn output(&self) -> io::Result<process::Output> {
        let mut command = process::Command::new(std::env::current_exe()?);
        command.args(["record", "--supervised", "--"]).args(self.command.split(' ')).current_dir(&self.root);
        // Without a terminal, npx would install a missing Hardhat unasked.
        command.env("npm_config_yes", "false");
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let (_keeps_running, tests) = (child.stdin.take(), child.stdout.take());
        std::thread::Builder::new().spawn(move || {
            let lines = tests.into_iter().flat_map(|pipe| BufReader::new(pipe).split(b'\n').map_while(Result::ok));
            lines.for_each(|line| tracing::info!("tests: {}", String::from_utf8_lossy(&line)));
        })?;
        let (ended, output) = oneshot::channel();
        std::thread::Builder::new().spawn(move || drop(ended.send(child.wait_with_output())))?;
        output.await.map_err(io::Error::other)?
    }
}
