//! A [`HookEvent`] is what Claude Code writes to a hook's standard input. The fields follow `sdk.d.ts` of the agent SDK 0.3.358.

use anyhow::{Context, Result, bail};
use bellwether_source::project::decode_unicode;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{
    io::{IsTerminal, Read},
    path::PathBuf,
};

/// An event holds the output of the agent's tools.
const MAX_EVENT_BYTES: u64 = 256 << 20;
const EDITING_TOOLS: [&str; 3] = ["Edit", "MultiEdit", "Write"];

#[derive(Deserialize)]
pub(super) struct HookEvent {
    hook_event_name: EventName,
    /// Follows the agent into a worktree, and its shell into any folder.
    pub(super) cwd: PathBuf,
    #[serde(default)]
    session_id: String,
    agent_id: Option<String>,
    permission_mode: Option<String>,
    /// The tool of `PostToolUse`, and those of `PostToolBatch`.
    tool_name: Option<String>,
    tool_calls: Option<Vec<ToolCall>>,
    /// The whole session's work that is still running at a stop.
    background_tasks: Option<Vec<BackgroundTask>>,
    /// Whether a hook has already sent the agent back from a stop.
    #[serde(default)]
    pub(super) stop_hook_active: bool,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum EventName {
    PostToolUse,
    PostToolBatch,
    Stop,
    SubagentStop,
}

#[derive(Deserialize)]
struct ToolCall {
    tool_name: Option<String>,
}

#[derive(Deserialize)]
struct BackgroundTask {
    #[serde(default)]
    id: String,
}

impl HookEvent {
    pub(super) fn read() -> Result<Self> {
        const REMEDY: &str =
            "--hook needs the JSON event of an agent's hook on standard input; in a terminal, leave it out";
        let input = std::io::stdin();
        if input.is_terminal() {
            bail!(REMEDY);
        }
        let mut bytes = Vec::new();
        input.take(MAX_EVENT_BYTES).read_to_end(&mut bytes).context(REMEDY)?;
        serde_json::from_str(&decode_unicode(&bytes).context(REMEDY)?).context(REMEDY)
    }

    /// Identifies the session's main agent, or one of its subagents.
    pub(super) fn agent(&self) -> String {
        format!("{} {}", self.session_id, self.agent_id.as_deref().unwrap_or_default())
    }

    pub(super) fn is_stop(&self) -> bool {
        matches!(self.hook_event_name, EventName::Stop | EventName::SubagentStop)
    }

    /// Whether the agent is in plan mode, in which it cannot edit.
    pub(super) fn is_planning(&self) -> bool {
        self.permission_mode.as_deref() == Some("plan")
    }

    /// Whether the session has work in the background, apart from this agent itself.
    pub(super) fn is_paused(&self) -> bool {
        self.background_tasks.iter().flatten().any(|task| Some(&task.id) != self.agent_id.as_ref())
    }

    pub(super) fn has_edited(&self) -> bool {
        let of_batch = self.tool_calls.iter().flatten().flat_map(|call| &call.tool_name);
        of_batch.chain(&self.tool_name).any(|tool| EDITING_TOOLS.contains(&tool.as_str()))
    }

    /// The answer that gives the agent a text.
    pub(super) fn informing(&self, text: &str) -> Value {
        json!({ "hookSpecificOutput": { "hookEventName": self.hook_event_name, "additionalContext": text } })
    }
}
