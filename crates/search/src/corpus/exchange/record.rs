//! A [`Record`] is a shared sequence or finding: JSON text named by its hash. It holds calls and the names needed to
//! replay them, but no source code.

use crate::corpus::store::{
    Kind,
    folder::{folder_name, is_ours, name_of},
    record::{Decoded, entry, read_sequence, shared_finding},
};
use bellwether_finding::Finding;
use bellwether_world::{
    harness::Key,
    input::{CallTable, Sequence},
};
use serde_json::Value;

/// The maximum size of a record, in bytes. Heuristic: the largest of 3,302 records from this repository's fixtures has
/// 11 kB.
pub const MAX_RECORD: usize = 256 << 10;
/// The maximum length of a topic, which is a truncated contract name and a hash.
const MAX_TOPIC: usize = 64;

/// Identifies a contract in one of its worlds, by its folder name in a corpus store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Topic(String);

impl Topic {
    /// The topic of a contract.
    pub fn of(key: &Key) -> Self {
        Self(folder_name(key))
    }

    /// Parses a topic; `None` if the name is invalid.
    pub fn named(name: &str) -> Option<Self> {
        let is_one = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | b'-');
        (!name.is_empty() && name.len() <= MAX_TOPIC && name.bytes().all(is_one)).then(|| Self(name.to_owned()))
    }

    /// Its name: letters, digits, `_`, `$` and `-`.
    pub fn name(&self) -> &str {
        &self.0
    }
}

/// Why a record is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The record is too large.
    #[error("has {0} bytes, more than {MAX_RECORD}")]
    TooLarge(u64),
    /// The record's name is not the hash of its content.
    #[error("is not named by the hash of its content")]
    WrongName,
    /// The record is not UTF-8.
    #[error("is not UTF-8")]
    NoText,
    /// The record is not a valid sequence for this contract.
    #[error("{0}")]
    Malformed(String),
    /// None of the called functions exists.
    #[error("calls no function of the contract")]
    Foreign,
    /// No fuzzer would make these calls.
    #[error("{0}")]
    NotOurs(&'static str),
}

/// One sequence or finding as it is shared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The contract.
    pub topic: Topic,
    /// Whether the record is a sequence or a finding.
    pub kind: Kind,
    /// The hash of its content, 32 hex digits.
    pub id: String,
    /// Its content.
    pub text: String,
}

/// The decoded content of a record.
#[derive(Debug, PartialEq)]
pub struct Shared {
    /// The sequence, adapted to the contract's current interface.
    pub sequence: Sequence,
    /// For a finding, its id and whether it is shrunk.
    pub finding: Option<(String, bool)>,
}

impl Record {
    /// The record of a corpus entry; `None` if it is too large.
    pub fn of_entry(key: &Key, calls: &CallTable, sequence: &Sequence) -> Option<Self> {
        Self::new(Topic::of(key), Kind::Entry, entry(key, calls, sequence))
    }

    /// The record of a finding; `None` if it is too large.
    pub fn of_finding(key: &Key, finding: &Finding) -> Option<Self> {
        Self::new(Topic::of(key), Kind::Finding, shared_finding(finding))
    }

    /// A record with this content; none if it is too large to be shared.
    pub fn new(topic: Topic, kind: Kind, text: String) -> Option<Self> {
        (text.len() <= MAX_RECORD).then(|| Self { topic, kind, id: name_of(&text), text })
    }

    /// Validates a received record.
    ///
    /// # Errors
    ///
    /// If it is too large, not UTF-8, or not named by its hash.
    pub fn received(topic: &Topic, kind: Kind, id: &str, content: Vec<u8>) -> Result<Self, Refusal> {
        if content.len() > MAX_RECORD {
            return Err(Refusal::TooLarge(content.len() as u64));
        }
        let text = String::from_utf8(content).map_err(|_| Refusal::NoText)?;
        if !Self::is_id(id) || name_of(&text) != id {
            return Err(Refusal::WrongName);
        }
        Ok(Self { topic: topic.clone(), kind, id: id.to_owned(), text })
    }

    /// Whether this is a valid record id.
    pub fn is_id(id: &str) -> bool {
        is_ours(id)
    }

    /// Decodes the record against a call table.
    pub fn read(&self, calls: &CallTable) -> Result<Shared, Refusal> {
        let decoded = read_sequence(&self.text, self.kind, calls);
        let sequence = match decoded.map_err(|error| Refusal::Malformed(error.to_string()))? {
            Decoded::Whole(sequence) | Decoded::Adapted(sequence) => sequence,
            Decoded::Foreign => return Err(Refusal::Foreign),
        };
        let finding = match self.kind {
            Kind::Entry => None,
            Kind::Finding => Some(finding_of(&self.text).ok_or(Refusal::Malformed("no `id`".to_owned()))?),
        };
        Ok(Shared { sequence, finding })
    }
}

/// The id of a saved finding, and whether it is shrunk.
fn finding_of(text: &str) -> Option<(String, bool)> {
    let json: Value = serde_json::from_str(text).ok()?;
    let shrunk = json.get("shrunk").and_then(Value::as_bool).unwrap_or(true);
    Some((json.get("id")?.as_str().filter(|id| id.len() <= MAX_TOPIC)?.to_owned(), shrunk))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topic_names_reject_separators_and_wildcards() {
        let key = Key { file: "src/Vault.sol".to_owned(), name: "Vault".to_owned(), suite: None };
        let topic = Topic::of(&key);
        assert_eq!(Topic::named(topic.name()), Some(topic));
        for bad in ["", "..", "a/b", "a.b", "a*", "a>", "a b", &"a".repeat(65)] {
            assert_eq!(Topic::named(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_record_of_a_newer_format_is_refused_by_name() {
        for kind in Kind::ALL {
            let record = Record::new(Topic::named("Vault-0").unwrap(), kind, r#"{"format": 99}"#.to_owned()).unwrap();
            let refusal = record.read(&CallTable::sample(&[])).unwrap_err().to_string();
            assert!(refusal.starts_with("has format 99, but this release reads"), "{refusal}");
        }
    }

    #[test]
    fn received_records_are_checked_for_hash_encoding_and_size() {
        let topic = Topic::named("Vault-0").unwrap();
        let receive = |id: &str, content: &[u8]| Record::received(&topic, Kind::Entry, id, content.to_vec());
        let id = name_of("{}");
        assert_eq!(receive(&id, b"{}").unwrap().text, "{}");
        assert_eq!(receive(&id, b"{ }"), Err(Refusal::WrongName));
        assert_eq!(receive("../../x", b"{}"), Err(Refusal::WrongName));
        assert_eq!(receive(&id, &[0xff, 0xfe]), Err(Refusal::NoText));
        assert_eq!(receive(&id, &vec![b' '; MAX_RECORD + 1]), Err(Refusal::TooLarge(MAX_RECORD as u64 + 1)));
    }
}
