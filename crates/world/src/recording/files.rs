//! Where a project keeps its recordings, and how they are read and written.

use super::format::{FORMAT, Recording};
use bellwether_source::project::read_unicode;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// The folder of the recordings, in the project's root.
pub const FOLDER: &str = "bellwether-recordings";

/// Why a file is not a usable recording. The message does not name the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordingError {
    /// The file is missing, too large or not text.
    #[error("the recording cannot be read: {0}")]
    Unreadable(String),
    /// Another release wrote it.
    #[error(
        "the recording has format {0}, but this release reads formats up to {FORMAT}. Update Bellwether, or record again"
    )]
    Format(u32),
    /// It is truncated or inconsistent.
    #[error("the recording is damaged: {0}. Run `bellwether record` again")]
    Damaged(String),
}

/// The recordings of the project at `root`, sorted by name.
pub fn files(root: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(root.join(FOLDER)).into_iter().flatten().flatten();
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(|path| is_recording(path)).collect();
    files.sort();
    files
}

/// Whether `path` has the name and the folder of a recording.
pub fn is_recording(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "json")
        && path.file_name().is_some_and(|name| !name.as_encoded_bytes().starts_with(b"."))
        && path.parent().is_some_and(|folder| folder.ends_with(FOLDER))
}

impl Recording {
    /// Reads a file.
    ///
    /// # Errors
    ///
    /// If it cannot be read, and as [`Self::parse`].
    pub fn read(file: &Path) -> Result<Self, RecordingError> {
        Self::parse(&read_unicode(file).map_err(|error| RecordingError::Unreadable(error.to_string()))?)
    }

    /// Parses a file's text. In the result, parents precede their children and every contract key resolves.
    ///
    /// # Errors
    ///
    /// If it has another format, or is damaged.
    pub fn parse(text: &str) -> Result<Self, RecordingError> {
        #[derive(Deserialize)]
        struct Header {
            format: u32,
        }
        let damaged = |error: serde_json::Error| RecordingError::Damaged(error.to_string());
        let Header { format } = serde_json::from_str(text).map_err(damaged)?;
        if !(1..=FORMAT).contains(&format) {
            return Err(RecordingError::Format(format));
        }
        let recording: Self = serde_json::from_str(text).map_err(damaged)?;
        recording.validate().map_err(RecordingError::Damaged)?;
        Ok(recording)
    }

    /// The file's text: JSON with one contract or step per line, for small diffs.
    pub fn to_text(&self) -> String {
        let segments = self.segments.iter().map(|segment| {
            let (parent, name, fixture) = (json(&segment.parent), json(&segment.name), segment.fixture);
            let steps = lines(2, segment.steps.iter().map(json));
            let file = segment.file.as_ref().map(|file| format!(r#""file":{},"#, json(file))).unwrap_or_default();
            format!(r#"{{"parent":{parent},"name":{name},{file}"fixture":{fixture},"steps":[{steps}]}}"#)
        });
        let of_format_2 = [("verified", json(&self.is_verified)), ("files", object(&self.files))];
        let mut fields = vec![
            ("format", json(&self.format)),
            ("command", json(&self.command)),
            ("complete", json(&self.complete)),
            ("left_out", json(&self.left_out)),
            ("chain_id", json(&self.chain_id)),
            ("accounts", json(&self.accounts)),
            ("signers", object(&self.signers)),
            ("contracts", object(&self.contracts)),
            ("segments", format!("[{}]", lines(1, segments))),
        ];
        fields.splice(3..3, of_format_2.into_iter().filter(|_| self.format > 1));
        format!("{{{}}}\n", lines(0, fields.iter().map(|(key, value)| format!("\"{key}\":{value}"))))
    }

    fn validate(&self) -> Result<(), String> {
        for (key, code) in &self.contracts {
            if code.bytecode.is_none() && (code.source.is_none() || code.name.is_none()) {
                return Err(format!("the contract `{key}` has neither a source nor bytecode"));
            }
        }
        for (index, segment) in self.segments.iter().enumerate() {
            if segment.parent.is_some_and(|parent| parent >= index) {
                return Err(format!("segment {index} does not follow its parent"));
            }
            if segment.steps.is_empty() {
                return Err(format!("segment {index} has no steps"));
            }
            let mut keys = segment.steps.iter().filter_map(|step| step.action.contract());
            if let Some(key) = keys.find(|key| !self.contracts.contains_key(*key)) {
                return Err(format!("segment {index} deploys `{key}`, which is not among the contracts"));
            }
        }
        Ok(())
    }
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("the keys of a recording's maps are strings")
}

fn object(map: &BTreeMap<impl Serialize, impl Serialize>) -> String {
    format!("{{{}}}", lines(1, map.iter().map(|(key, value)| format!("{}:{}", json(key), json(value)))))
}

/// The members of an array or object at `depth`, one per line.
fn lines(depth: usize, members: impl Iterator<Item = String>) -> String {
    let indent = " ".repeat(depth);
    let members: Vec<String> = members.map(|member| format!("\n {indent}{member}")).collect();
    format!("{}\n{indent}", members.join(","))
}
