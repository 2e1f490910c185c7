//! `bellwether check --hook` answers the events of Claude Code's hooks. After a tool call it only informs the agent, whose work
//! may be half done. When the agent wants to stop, a failed check sends it back. The same edits are told once, and checked until a
//! check of them finishes.

mod event;
mod folder;
mod message;

use super::{arguments::Arguments, project::check_all, subject::Subject};
use crate::{output, trust};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_fork::panics::{InternalError, contain};
use bellwether_source::{
    compile::{default_cache, hash, project_folder},
    secrets::mask,
    writes::write_cache,
};
use event::HookEvent;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{path::Path, process::ExitCode};

/// The last check of a repository. It is only a cache.
#[derive(Default, Serialize, Deserialize)]
struct LastCheck {
    /// A hash of the edits, their base and the options. Empty if they could not be read.
    key: String,
    /// Only a finished verdict answers the next event. Of any other, only who was told is of use.
    is_finished: bool,
    has_failed: bool,
    /// Empty if there is nothing to tell.
    text: String,
    /// The agent whose editing tool made the last edit, if that is known.
    author: Option<String>,
    /// The agents that have the text, and those that were kept from stopping.
    told: Vec<String>,
    blocked: Vec<String>,
}

pub(super) fn run(arguments: &Arguments) -> ExitCode {
    match HookEvent::read().and_then(|event| answer(arguments, &event)) {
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

fn answer(arguments: &Arguments, event: &HookEvent) -> Result<Value> {
    let folder = folder::to_check(&event.cwd, arguments.search.trust);
    std::env::set_current_dir(&folder)
        .with_context(|| format!("the event's `cwd`, {}, is no folder", folder.display()))?;
    let cache = project_folder(&default_cache(), &folder);
    let file = cache.join("hook.json");
    let stored = std::fs::read(&file).ok().and_then(|text| serde_json::from_slice(&text).ok());
    let mut last: LastCheck = stored.unwrap_or_default();
    last.update(arguments, event);

    let answer = last.answer(event, &folder);
    let Err(error) = write_cache(&file, &serde_json::to_string(&last)?) else { return Ok(answer) };
    let warning = trust::unwritable_cache(&cache, &error);
    let text = message::fitted(&last.text, Some(&warning), &folder);
    // Nothing remembers that the agent was sent back, except for its own event.
    Ok(if answer.get("decision").is_some() && !event.stop_hook_active {
        json!({ "decision": "block", "reason": text })
    } else if event.is_stop() || last.text.is_empty() {
        json!({ "systemMessage": text })
    } else {
        event.informing(&text)
    })
}

impl LastCheck {
    /// Checks the current edits, unless this is their finished verdict.
    fn update(&mut self, arguments: &Arguments, event: &HookEvent) {
        let mut key = String::new();
        let checked = contain(|| {
            let subjects = Subject::all(arguments)?;
            key = key_of(arguments, &subjects);
            if key == self.key && self.is_finished {
                return Ok(None);
            }
            Self::of(arguments, &subjects).map(Some)
        });
        let checked = checked.unwrap_or_else(|panic| Err(anyhow!("{panic}; {}", InternalError::REMEDY)));
        let could_not_run = |error: anyhow::Error| Self {
            has_failed: true,
            text: mask(&format!("check could not run: {error:#}")).into_owned(),
            ..Self::default()
        };
        let Some(mut next) = checked.unwrap_or_else(|error| Some(could_not_run(error))) else { return };

        let agent = event.agent();
        let has_same_edits = key == self.key && (!key.is_empty() || next.text == self.text);
        if has_same_edits {
            next.author = self.author.take();
        } else if event.has_edited() || !event.is_stop() && self.author.as_ref() == Some(&agent) {
            next.author = Some(agent);
        }
        // A compiler that crashes every time must not keep the agent from ever stopping.
        if has_same_edits && (next.has_failed, next.is_finished) == (self.has_failed, self.is_finished) {
            next.told = std::mem::take(&mut self.told);
            next.blocked = std::mem::take(&mut self.blocked);
        }
        *self = Self { key, ..next };
    }

    fn of(arguments: &Arguments, subjects: &[Subject]) -> Result<Self> {
        let result = check_all(arguments, subjects)?;
        if result.report.interrupted {
            bail!("it was interrupted; give the hook a longer `timeout`");
        }
        let text = if result.has_news() { message::verdict_first(&result) } else { String::new() };
        Ok(Self { is_finished: !result.is_unfinished, has_failed: !result.has_passed(), text, ..Self::default() })
    }

    fn answer(&mut self, event: &HookEvent, folder: &Path) -> Value {
        let agent = event.agent();
        let text = message::fitted(&self.text, None, folder);
        // At a stop, any text for the agent would send it back to work.
        if event.is_stop() && !self.is_responsible(event) {
            return if self.has_failed { json!({ "systemMessage": text }) } else { json!({}) };
        }
        let is_told = self.told.contains(&agent);
        if !is_told {
            self.told.push(agent.clone());
        }
        if self.has_failed && event.is_stop() {
            if self.blocked.contains(&agent) {
                return json!({ "systemMessage": text });
            }
            self.blocked.push(agent);
            return json!({ "decision": "block", "reason": text });
        }
        if is_told || self.text.is_empty() {
            return json!({});
        }
        event.informing(&text)
    }

    /// Whether an agent that stops has to answer for the edits. A background task may be in the middle of one. It may also be a
    /// node that runs for good, so the author of the last edit is not excused.
    fn is_responsible(&self, event: &HookEvent) -> bool {
        !event.is_planning() && (!event.is_paused() || self.author == Some(event.agent()))
    }
}

fn key_of(arguments: &Arguments, subjects: &[Subject]) -> String {
    let bases = subjects.iter().filter_map(|subject| Some(subject.edits.as_ref()?.base.commit.as_str()));
    // Installing a package changes no edit, but it can fix the build.
    let inputs = Vec::from_iter(subjects.iter().map(|subject| subject.inputs.files()));
    hash(bases.chain([&*Subject::digest(subjects), &format!("{arguments:?} {inputs:?}")]))
}
