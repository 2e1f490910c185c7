//! Serializes a sequence or a finding as one file, and parses it against the contract's current interface.

use super::folder::{
    ENTRY_FORMAT, ENTRY_FORMAT_WITH_RETURNED_WORDS, ENTRY_FORMAT_WITH_SECRETS, ENTRY_FORMAT_WITH_TEST_KEY, Kind,
};
use bellwether_finding::{Finding, NewerFormat, Saved, check_format};
use bellwether_source::secrets::is_sealed;
use bellwether_world::{
    harness::Key,
    input::{Adapted, CallTable, Sequence},
};
use serde_json::{Value, json};
use std::path::PathBuf;

/// Why a file cannot be used.
#[derive(Debug, PartialEq, thiserror::Error)]
pub(in crate::corpus) enum RecordError {
    #[error(transparent)]
    Newer(#[from] NewerFormat),
    #[error("{0}")]
    Damaged(String),
}

/// A sequence read from a file.
#[derive(Debug, PartialEq)]
pub(in crate::corpus) enum Decoded {
    /// Exactly the sequence that was written.
    Whole(Sequence),
    /// Written for another interface, and adapted to this one.
    Adapted(Sequence),
    /// None of the called functions exists any more.
    Foreign,
}

/// A finding read from a file.
#[derive(Debug, Clone)]
pub struct KeptFinding {
    /// The saved fields of the finding.
    pub saved: Saved,
    /// The sequence, without calls to removed functions; `None` if no call is left.
    pub sequence: Option<Sequence>,
}

/// A finding that a later release stored. It cannot be replayed, so it is never fixed.
#[derive(Debug, Clone)]
pub struct NewerFinding {
    /// Its file in the store.
    pub path: PathBuf,
    pub format: NewerFormat,
    /// Its source and line, if its format names them as ours does.
    pub location: Option<(String, u32)>,
}

/// The text of a sequence, one call a line.
pub(in crate::corpus) fn entry(key: &Key, table: &CallTable, sequence: &Sequence) -> String {
    let calls = calls_of(table, sequence);
    let format = if sequence.has_test_key() {
        ENTRY_FORMAT_WITH_TEST_KEY
    } else if is_sealed(&calls) {
        ENTRY_FORMAT_WITH_SECRETS
    } else if sequence.has_returned_words() {
        ENTRY_FORMAT_WITH_RETURNED_WORDS
    } else {
        ENTRY_FORMAT
    };
    let calls: Vec<String> = calls.as_array().into_iter().flatten().map(|call| format!("    {call}")).collect();
    let (contract, file) = (json!(key.name), json!(key.file));
    format!(
        "{{\n  \"format\": {format},\n  \"contract\": {contract},\n  \"file\": {file},\n  \"sequence\": [\n{}\n  ]\n}}\n",
        calls.join(",\n")
    )
}

/// The calls of a sequence as JSON, without redundant fields.
fn calls_of(table: &CallTable, sequence: &Sequence) -> Value {
    let mut calls = sequence.to_json(table);
    for call in calls.as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        // The contract is named once, and only arguments are read back from the call.
        if call.get("contract").and_then(Value::as_str) == Some(&table.main().name) {
            call.shift_remove("contract");
        }
        call.shift_remove("calldata");
    }
    calls
}

/// The text of a finding.
pub(super) fn finding(finding: &Finding, project: &str) -> String {
    format!("{:#}\n", finding.to_json(project))
}

/// The fields of a finding that are shared with other machines: its location and the data needed to replay it. The
/// others reveal source code, and the replay regenerates them.
const SHARED: [&str; 14] = [
    "format",
    "id",
    "oracle",
    "swc",
    "contract",
    "contract_file",
    "project",
    "suite",
    "suite_file",
    "proxy",
    "file",
    "line",
    "executions",
    "seed",
];

/// The text of a finding as it is shared with other machines.
pub(in crate::corpus) fn shared_finding(finding: &Finding) -> String {
    let mut whole = finding.to_json(".");
    let mut shared = serde_json::Map::new();
    for field in SHARED {
        if let Some(value) = whole.get_mut(field) {
            shared.insert(field.to_owned(), value.take());
        }
    }
    if !finding.shrunk {
        shared.insert("shrunk".to_owned(), json!(false));
    }
    shared.insert("sequence".to_owned(), calls_of(&finding.harness.calls, &finding.sequence));
    format!("{:#}\n", Value::Object(shared))
}

/// Reads the sequence of a file of either kind.
pub(in crate::corpus) fn read_sequence(text: &str, kind: Kind, table: &CallTable) -> Result<Decoded, RecordError> {
    decode(&parse(text, kind)?, table)
}

/// Reads a finding.
pub(in crate::corpus) fn read_finding(text: &str, table: &CallTable) -> Result<KeptFinding, RecordError> {
    let json = parse(text, Kind::Finding)?;
    let saved = Saved::read(&json).map_err(|error| RecordError::Damaged(error.to_string()))?;
    let sequence = match decode(&json, table)? {
        Decoded::Whole(sequence) | Decoded::Adapted(sequence) => Some(sequence),
        Decoded::Foreign => None,
    };
    Ok(KeptFinding { saved, sequence })
}

fn parse(text: &str, kind: Kind) -> Result<Value, RecordError> {
    let json = serde_json::from_str(text).map_err(|error| RecordError::Damaged(error.to_string()))?;
    check_format(&json, kind.newest_format())?;
    Ok(json)
}

/// Reads the field `sequence`, adapted if it was written for another call table.
fn decode(json: &Value, table: &CallTable) -> Result<Decoded, RecordError> {
    let main = json["contract"].as_str().unwrap_or(&table.main().contract);
    let Adapted { sequence, is_whole, is_emptied, .. } =
        Adapted::read(&json["sequence"], main, table).map_err(RecordError::Damaged)?;
    let conformed = table.conform(sequence.clone());
    Ok(if is_emptied {
        Decoded::Foreign
    } else if is_whole && conformed == sequence {
        Decoded::Whole(sequence)
    } else {
        Decoded::Adapted(conformed)
    })
}
