//! An [`ExpectedRevert`] is a pending `expectRevert`. An [`AssumedNoRevert`] rejects the run if the next call reverts.

use crate::evm::selectors::{CHEATCODE_ERROR, ERROR};
use alloy_primitives::{Address, Bytes, hex};

/// A pattern for reverts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::evm) struct AcceptedRevert {
    /// The data, or the message of an `Error(string)`; `None` for any.
    pub(in crate::evm) reason: Option<Bytes>,
    /// Whether only the first four bytes count.
    pub(in crate::evm) is_partial: bool,
    /// The contract that reverts; `None` for any.
    pub(in crate::evm) reverter: Option<Address>,
}

impl AcceptedRevert {
    /// Checks that a revert matches, or describes the mismatch.
    fn check(&self, output: &[u8], reverter: Option<Address>, is_cheatcode: bool) -> Result<(), String> {
        if let (Some(expected), Some(actual)) = (self.reverter, reverter)
            && expected != actual
        {
            return Err(format!("Reverter != expected reverter: {actual} != {expected}"));
        }
        let Some(expected) = &self.reason else { return Ok(()) };
        if !expected.is_empty() && output.is_empty() {
            return Err("call reverted as expected, but without data".to_owned());
        }
        if self.is_partial && output.get(..4) == expected.get(..4) {
            return Ok(());
        }
        let actual = message(output);
        let contains = || !expected.is_empty() && actual.windows(expected.len()).any(|part| part == expected.as_ref());
        if actual == expected.as_ref() || actual == message(expected) || (is_cheatcode && contains()) {
            return Ok(());
        }
        Err(format!("Error != expected error: {} != {}", readable(actual), readable(expected)))
    }
}

/// The message of an `Error(string)`, or else the data itself.
fn message(output: &[u8]) -> &[u8] {
    let inner = || {
        let (selector, rest) = output.split_first_chunk::<4>()?;
        if !matches!(*selector, ERROR | CHEATCODE_ERROR) {
            return None;
        }
        let word = |at: usize| {
            let (high, low) = rest.get(at..)?.get(..32)?.split_at(24);
            high.iter().all(|byte| *byte == 0).then(|| u64::from_be_bytes(low.try_into().unwrap_or_default()))
        };
        let at = usize::try_from(word(0)?).ok()?;
        let length = usize::try_from(word(at)?).ok()?;
        rest.get(at.checked_add(32)?..)?.get(..length)
    };
    inner().unwrap_or(output)
}

/// Formats data as text if it is printable, else as hex.
fn readable(data: &[u8]) -> String {
    match std::str::from_utf8(data) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => hex::encode_prefixed(data),
    }
}

/// A revert that is expected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) struct ExpectedRevert {
    /// The pattern that the revert must match.
    pub(in crate::evm) revert: AcceptedRevert,
    /// The depth of the call that is to revert.
    pub(in crate::evm) depth: usize,
    /// The greatest call depth reached since the expectation was set.
    pub(in crate::evm) max_depth: usize,
    /// The expected number of reverts; may be 0.
    pub(in crate::evm) count: u64,
    /// The number of reverts so far.
    pub(in crate::evm) seen: u64,
    /// The contract that reverted.
    pub(in crate::evm) reverted_by: Option<Address>,
    /// Whether the test itself may revert.
    pub(in crate::evm) may_be_internal: bool,
    /// Whether the revert is expected from a cheatcode, rather than a contract.
    pub(in crate::evm) of_cheatcode: bool,
    /// Whether the cheatcode call that set it is still running.
    pub(in crate::evm) is_new: bool,
}

/// The verdict on an expected revert.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) enum RevertEnd {
    /// The expectation is met, so the call appears to succeed.
    AsExpected,
    /// The expectation is unmet, so the call reverts with this message.
    Unmet(String),
}

impl ExpectedRevert {
    /// Records the reverting contract.
    pub(in crate::evm) fn record_reverter(&mut self, reverter: Address) {
        if self.revert.reverter.is_some() && (self.reverted_by.is_none() || self.count > 1) {
            self.reverted_by = Some(reverter);
        }
    }

    /// Checks a call's result against the expectation.
    pub(in crate::evm) fn judge(&self, succeeded: bool, output: &[u8]) -> RevertEnd {
        match self.failure_message(succeeded, output) {
            None => RevertEnd::AsExpected,
            Some(failure_message) => RevertEnd::Unmet(failure_message),
        }
    }

    fn failure_message(&self, succeeded: bool, output: &[u8]) -> Option<String> {
        if !self.of_cheatcode && !self.may_be_internal && self.max_depth <= self.depth {
            return Some("call didn't revert at a lower depth than cheatcode call depth".to_owned());
        }
        if self.count == 0 {
            return self.unexpected_revert_message(succeeded, output);
        }
        if succeeded {
            return Some("next call did not revert as expected".to_owned());
        }
        self.revert.check(output, self.reverted_by, self.of_cheatcode).err()
    }

    /// The failure message for an expected count of 0.
    fn unexpected_revert_message(&self, succeeded: bool, output: &[u8]) -> Option<String> {
        if succeeded {
            return None;
        }
        let (actual, by) = (message(output), self.reverted_by.unwrap_or_default());
        let actual_text = readable(actual);
        let AcceptedRevert { reason, reverter, .. } = &self.revert;
        let is_it = reason.as_ref().is_none_or(|reason| actual == reason.as_ref())
            && reverter.is_none_or(|reverter| self.reverted_by == Some(reverter));
        let expected = reason.as_ref().map(|reason| readable(reason));
        Some(match (expected, reverter) {
            (None, None) => "call reverted when it was expected not to revert".to_owned(),
            (Some(reason), Some(from)) if is_it => {
                format!("expected 0 reverts with reason: {reason}, from address: {from}, but got one")
            }
            (Some(reason), None) if is_it => format!("expected 0 reverts with reason: {reason}, but got one"),
            (None, Some(from)) if is_it => format!("expected 0 reverts from address: {from}, but got one"),
            (Some(_), None) => format!("call reverted with '{actual_text}' when it was expected not to revert"),
            (None, Some(from)) => {
                format!("call reverted with '{actual_text}' from {by}, but expected 0 reverts from {from}")
            }
            (Some(reason), Some(from)) => format!(
                "call reverted with '{actual_text}' from {by}, but expected 0 reverts with reason '{reason}' from {from}"
            ),
        })
    }
}

/// A pending `assumeNoRevert`: a revert of the next call rejects the run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) struct AssumedNoRevert {
    /// The depth of the call.
    pub(in crate::evm) depth: usize,
    /// The reverts that reject the run; empty for any.
    pub(in crate::evm) reasons: Vec<AcceptedRevert>,
    /// The contract that reverted first.
    pub(in crate::evm) reverted_by: Option<Address>,
}

impl AssumedNoRevert {
    /// Whether a revert with this data rejects the run.
    pub(in crate::evm) fn drops(&self, output: &[u8]) -> bool {
        let is_it = |reason: &AcceptedRevert| reason.check(output, self.reverted_by, false).is_ok();
        self.reasons.is_empty() || self.reasons.iter().any(is_it)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expected(revert: AcceptedRevert, count: u64) -> ExpectedRevert {
        ExpectedRevert {
            may_be_internal: false,
            revert,
            depth: 1,
            max_depth: 2,
            count,
            seen: 0,
            reverted_by: None,
            of_cheatcode: false,
            is_new: false,
        }
    }

    /// `Error("no")`
    fn error() -> Vec<u8> {
        let mut data = ERROR.to_vec();
        data.extend([[0; 31].as_slice(), &[32], &[0; 31], &[2], b"no", &[0; 30]].concat());
        data
    }

    #[test]
    fn reverts_match_by_message_or_raw_data() {
        let with = |reason: &'static [u8]| AcceptedRevert { reason: Some(reason.into()), ..AcceptedRevert::default() };
        let judge = |revert: AcceptedRevert, output: &[u8]| expected(revert, 1).judge(false, output);
        assert_eq!(judge(with(b"no"), &error()), RevertEnd::AsExpected);
        assert_eq!(judge(AcceptedRevert::default(), &[]), RevertEnd::AsExpected);
        let failure_message = |text: &str| RevertEnd::Unmet(text.to_owned());
        assert_eq!(judge(with(b"yes"), &error()), failure_message("Error != expected error: no != yes"));
        assert_eq!(judge(with(b"yes"), &[]), failure_message("call reverted as expected, but without data"));
        let partial = AcceptedRevert { is_partial: true, ..with(&[1, 2, 3, 4]) };
        assert_eq!(judge(partial, &[1, 2, 3, 4, 5]), RevertEnd::AsExpected);
        assert_eq!(
            expected(with(b"no"), 0).judge(false, &error()),
            failure_message("expected 0 reverts with reason: no, but got one")
        );
    }

    proptest::proptest! {
        #[test]
        fn arbitrary_revert_data_does_not_panic(data: Vec<u8>, head in proptest::sample::select(vec![ERROR, CHEATCODE_ERROR])) {
            let with_head = [&head[..], &data].concat();
            let reason = Some(Bytes::from(data.clone()));
            let revert = AcceptedRevert { reason, ..AcceptedRevert::default() };
            for count in 0..2 {
                expected(revert.clone(), count).judge(false, &with_head);
                expected(revert.clone(), count).judge(false, &data);
            }
        }
    }
}
