//! `bellwether check --hook` answers the events of Claude Code's hooks. After a tool call it only informs the agent, whose work
//! may be half done. When the agent wants to stop, a failed check sends it back. The same edits are checked and told once.

use super::{arguments::Arguments, project::check_all, subject::Subject};
use crate::{output, repository::top_of};
use anyhow::{Context, Result, bail};
use bellwether_source::compile::{default_cache, hash, project_folder, write_atomically};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{
    io::{IsTerminal, Read},
    path::PathBuf,
    process::ExitCode,
};

/// An event holds the output of the agent's tools.
const MAX_EVENT_BYTES: u64 = 256 << 20;

#[derive(Deserialize)]
struct HookEvent {
    hook_event_name: EventName,
    /// Follows the agent into a worktree.
    cwd: PathBuf,
    #[serde(default)]
    session_id: String,
    #[serde(default)]
    agent_id: Option<String>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum EventName {
    PostToolUse,
    PostToolBatch,
    Stop,
    SubagentStop,
}

/// The last check of a repository. It is only a cache.
#[derive(Default, Serialize, Deserialize)]
struct LastCheck {
    /// A hash of the edits, their base and the options.
    key: String,
    has_failed: bool,
    /// Empty if there is nothing to tell.
    text: String,
    /// The agents that have the text, and those that were kept from stopping.
    told: Vec<String>,
    blocked: Vec<String>,
}

pub(super) fn run(arguments: &Arguments) -> ExitCode {
    match read_event().and_then(|event| answer(arguments, &event)) {
        Ok(answer) => {
            output::verbatim(&answer.to_string());
            ExitCode::SUCCESS
        }
        // Exit code 2 would keep the agent from ever stopping.
        Err(error) => {
            output::error(&error);
            ExitCode::FAILURE
        }
    }
}

fn read_event() -> Result<HookEvent> {
    const REMEDY: &str =
        "--hook needs the JSON event of an agent's hook on standard input; in a terminal, leave it out";
    let input = std::io::stdin();
    if input.is_terminal() {
        bail!(REMEDY);
    }
    let mut text = String::new();
    input.take(MAX_EVENT_BYTES).read_to_string(&mut text).context(REMEDY)?;
    serde_json::from_str(text.trim_start_matches('\u{feff}')).context(REMEDY)
}

fn answer(arguments: &Arguments, event: &HookEvent) -> Result<Value> {
    let folder = top_of(&event.cwd).unwrap_or_else(|| event.cwd.clone());
    std::env::set_current_dir(&folder)
        .with_context(|| format!("the event's `cwd`, {}, is no folder", folder.display()))?;
    let file = project_folder(&default_cache(), &folder).join("hook.json");
    let stored = std::fs::read(&file).ok().and_then(|text| serde_json::from_slice(&text).ok());
    let mut last: LastCheck = stored.unwrap_or_default();
    if let Err(error) = last.update(arguments) {
        let text = format!("check could not run: {error:#}");
        if last.text != text {
            last = LastCheck { has_failed: true, text, ..LastCheck::default() };
        }
    }
    let answer = last.answer(event);
    write_atomically(&file, &bellwether_source::secrets::mask_document(&serde_json::to_string(&last)?, &[]))
        .with_context(|| format!("{} cannot be written; make the cache writable", file.display()))?;
    Ok(answer)
}

impl LastCheck {
    fn update(&mut self, arguments: &Arguments) -> Result<()> {
        let subjects = Subject::all(arguments)?;
        let bases = subjects.iter().filter_map(|subject| Some(subject.edits.as_ref()?.base.commit.as_str()));
        // Installing a package changes no edit, but it can mend the build.
        let inputs = Vec::from_iter(subjects.iter().map(|subject| subject.inputs.files()));
        let key = hash(bases.chain([&*Subject::digest(&subjects), &format!("{arguments:?} {inputs:?}")]));
        if key == self.key {
            return Ok(());
        }
        let result = check_all(arguments, &subjects)?;
        if result.report.interrupted {
            bail!("it was interrupted; give the hook a longer `timeout`");
        }
        let text = if result.has_news() { result.to_text(false).trim().to_owned() } else { String::new() };
        *self = Self { key, has_failed: result.has_failed(), text, ..Self::default() };
        Ok(())
    }

    fn answer(&mut self, event: &HookEvent) -> Value {
        let agent = format!("{} {}", event.session_id, event.agent_id.as_deref().unwrap_or_default());
        let text = format!("bellwether check:\n{}", self.text);
        let is_told = self.told.contains(&agent);
        if !is_told {
            self.told.push(agent.clone());
        }
        if self.has_failed && matches!(event.hook_event_name, EventName::Stop | EventName::SubagentStop) {
            if self.blocked.contains(&agent) {
                return json!({ "systemMessage": text });
            }
            self.blocked.push(agent);
            return json!({ "decision": "block", "reason": text });
        }
        if is_told || self.text.is_empty() {
            return json!({});
        }
        json!({ "hookSpecificOutput": { "hookEventName": event.hook_event_name, "additionalContext": text } })
    }
}
