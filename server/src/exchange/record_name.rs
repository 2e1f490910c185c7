//! A [`RecordName`] identifies a stored record. [`OtherFormats`] detects records in another version's format.

use super::store_error::StoreError;
use bellwether_search::corpus::{
    exchange::{Record, Topic},
    store::{FORM, Kind},
};

/// The maximum number of digits in a format version. Heuristic.
const MAX_FORMAT_DIGITS: usize = 9;

/// The key of a record in a store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecordName {
    pub(super) topic: Topic,
    pub(super) kind: Kind,
    /// The hash of the record's content.
    pub(super) id: String,
}

impl RecordName {
    /// The name of a record.
    pub(super) fn of(record: &Record) -> Self {
        let Record { topic, kind, id, .. } = record;
        Self { topic: topic.clone(), kind: *kind, id: id.clone() }
    }

    /// Parses the contract's topic, the kind's folder and the id.
    pub(super) fn read(topic: &str, folder: &str, id: &str) -> Option<Self> {
        let kind = Kind::ALL.into_iter().find(|kind| kind.folder() == folder)?;
        Some(Self { topic: Topic::named(topic)?, kind, id: Some(id).filter(|id| Record::is_id(id))?.to_owned() })
    }

    /// The contract's topic, the kind's folder and the id.
    pub(super) fn parts(&self) -> [&str; 3] {
        [self.topic.name(), self.kind.folder(), &self.id]
    }
}

/// Remembers the first unsupported format version seen.
#[derive(Debug, Default)]
pub(super) struct OtherFormats {
    first: Option<String>,
    is_reported: bool,
}

impl OtherFormats {
    /// Records the format component of a path or subject.
    pub(super) fn see(&mut self, name: &str) {
        let is_form =
            name.len() <= MAX_FORMAT_DIGITS && !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_digit());
        if is_form && name != FORM {
            self.first.get_or_insert_with(|| name.to_owned());
        }
    }

    /// The warning about another format, at most once.
    pub(super) fn take(&mut self) -> Option<StoreError> {
        if self.is_reported {
            return None;
        }
        let form = self.first.as_ref()?;
        self.is_reported = true;
        Some(StoreError {
            what: format!("has records in format {form}, which another version of Bellwether wrote; they are skipped"),
            remedy: "run the same version on all machines",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_name_round_trips() {
        let id = "0123456789abcdef0123456789abcdef";
        let name = RecordName::read("Vault-0", "findings", id).unwrap();
        assert_eq!((name.kind, name.parts()), (Kind::Finding, ["Vault-0", "findings", id]));
        for [topic, folder, id] in
            [["a.b", "corpus", id], ["Vault-0", "other", id], ["Vault-0", "corpus", "README"], ["", "", ""]]
        {
            assert_eq!(RecordName::read(topic, folder, id), None, "{topic} {folder} {id}");
        }
    }

    #[test]
    fn other_format_is_reported_once() {
        let mut forms = OtherFormats::default();
        for name in [FORM, "machines", "packages", "", "1x", "12345678901234567890"] {
            forms.see(name);
        }
        assert!(forms.take().is_none());
        forms.see("2");
        forms.see("3");
        assert!(forms.take().unwrap().what.starts_with("has records in format 2, "));
        assert!(forms.take().is_none());
    }
}
