//! [`ExpectedEmits`] is the queue of `expectEmit` expectations. The test first emits a template for each. The next
//! call's logs must then match the templates in order, with other logs allowed in between.

use alloy_primitives::{Address, Log, LogData, hex};
use std::collections::VecDeque;

/// The most pending expectations. Heuristic, meant to exceed any real test.
const MAX_EXPECTED: usize = 256;
/// The most distinct emitters counted per expectation. Heuristic.
const MAX_EMITTERS: usize = 64;

/// The parts of a log to check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::evm) struct EmitChecks {
    /// Whether each topic is checked. Topic 0 is the event signature.
    pub(in crate::evm) topics: [bool; 4],
    /// Whether the data is checked.
    pub(in crate::evm) data: bool,
    /// The expected emitter; `None` for any.
    pub(in crate::evm) emitter: Option<Address>,
    /// Whether the event may be anonymous.
    pub(in crate::evm) is_anonymous: bool,
    /// The expected number of matching logs.
    pub(in crate::evm) count: u64,
}

/// A log that is expected.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ExpectedEmit {
    depth: usize,
    checks: EmitChecks,
    /// The template, once the test has emitted it.
    log: Option<LogData>,
    /// The number of matching logs per emitter.
    counts: Vec<(Address, u64)>,
    is_found: bool,
    /// How the last log differed.
    mismatch: Option<String>,
}

impl ExpectedEmit {
    /// Whether a log matches the template, ignoring the emitter.
    fn fits(&self, log: &LogData) -> bool {
        let Some(expected) = &self.log else { return false };
        let topics = expected.topics().iter().zip(log.topics()).zip(self.checks.topics);
        expected.topics().len() == log.topics().len()
            && topics.into_iter().all(|((expected, actual), is_checked)| !is_checked || expected == actual)
            && (!self.checks.data || expected.data == log.data)
    }

    fn is_from(&self, emitter: Address) -> bool {
        self.checks.emitter.is_none_or(|expected| expected == emitter)
    }

    fn count(&mut self, emitter: Address) {
        let known = self.counts.iter().position(|(address, _)| *address == emitter);
        match known {
            Some(at) => self.counts[at].1 += 1,
            None if self.counts.len() < MAX_EMITTERS => self.counts.push((emitter, 1)),
            None => {}
        }
    }

    /// The number of matching logs from accepted emitters.
    fn seen(&self) -> u64 {
        self.counts.iter().filter(|(emitter, _)| self.is_from(*emitter)).map(|(_, count)| count).sum()
    }

    /// Compares a log with the template, and records the result.
    fn compare(&mut self, log: &Log) {
        if !self.fits(&log.data) {
            self.mismatch = Some(self.difference(log));
            return;
        }
        self.count(log.address);
        if !self.is_from(log.address) {
            let expected = self.checks.emitter.unwrap_or_default();
            self.mismatch = Some(format!("log emitter mismatch: expected={expected:#x}, got={:#x}", log.address));
            return;
        }
        let enough = |count: &u64| *count >= self.checks.count;
        self.is_found = self.counts.iter().any(|(emitter, count)| self.is_from(*emitter) && enough(count));
    }

    /// Describes a mismatch, per parameter if both logs are of the same event.
    fn difference(&self, log: &LogData) -> String {
        let (checks, other) = (&self.checks, "log != expected log".to_owned());
        let Some(expected) = &self.log else { return other };
        let (wanted, topics) = (expected.topics(), log.topics());
        let signature = usize::from(!checks.is_anonymous);
        if wanted.len() != topics.len() || (signature == 1 && checks.topics[0] && wanted.first() != topics.first()) {
            return other;
        }
        let words = !expected.data.is_empty() && expected.data.len().is_multiple_of(32);
        let data_differs = checks.data && expected.data != log.data;
        if data_differs && (expected.data.len() != log.data.len() || !words) {
            return other;
        }
        let of_topics = wanted.iter().zip(topics).zip(checks.topics).enumerate().skip(signature);
        let of_topics = of_topics.filter(|(_, ((wanted, topic), is_checked))| *is_checked && wanted != topic);
        let mut differences: Vec<String> = of_topics
            .map(|(at, ((wanted, topic), _))| format!("param {}: expected={wanted}, got={topic}", at - signature))
            .collect();
        if data_differs {
            let first = wanted.len().saturating_sub(signature);
            let words = expected.data.chunks(32).zip(log.data.chunks(32)).enumerate();
            differences.extend(words.filter(|(_, (wanted, word))| wanted != word).map(|(at, (wanted, word))| {
                let (wanted, word) = (hex::encode_prefixed(wanted), hex::encode_prefixed(word));
                format!("param {}: expected={wanted}, got={word}", first + at)
            }));
        }
        if differences.is_empty() {
            return other;
        }
        let anonymous = if checks.is_anonymous { "anonymous " } else { "" };
        format!("{anonymous}log mismatch at {}", differences.join(", "))
    }
}

/// The verdict on a call's expected logs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) enum EmitEnd {
    /// No expectation failed.
    Fine,
    /// An expectation is unmet, so the call reverts with this message.
    Unmet(String),
}

/// The expected logs. Matched ones move to the back.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::evm) struct ExpectedEmits(VecDeque<ExpectedEmit>);

impl ExpectedEmits {
    pub(in crate::evm) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(in crate::evm) fn clear(&mut self) {
        self.0.clear();
    }

    fn found_from(&self) -> usize {
        self.0.iter().position(|emit| emit.is_found).unwrap_or(self.0.len())
    }

    /// Expects one more log of calls at this depth. Returns whether there was room for it.
    #[must_use]
    pub(in crate::evm) fn expect(&mut self, depth: usize, checks: EmitChecks) -> bool {
        let has_room = self.0.len() < MAX_EXPECTED;
        if has_room {
            let (log, counts, mismatch) = (None, Vec::new(), None);
            let emit = ExpectedEmit { depth, checks, log, counts, is_found: false, mismatch };
            self.0.insert(self.found_from(), emit);
        }
        has_room
    }

    /// Handles an emitted log.
    ///
    /// # Errors
    ///
    /// The revert message for the emitting frame.
    pub(in crate::evm) fn emitted(&mut self, log: &Log) -> Result<(), &'static str> {
        if self.0.iter().all(|emit| emit.is_found) {
            return Ok(());
        }
        let is_unwanted = |emit: &ExpectedEmit| {
            emit.checks.count == 0 && !emit.is_found && emit.fits(&log.data) && emit.is_from(log.address)
        };
        if self.0.iter().any(is_unwanted) {
            return Err("log emitted but expected 0 times");
        }
        let found_from = self.found_from();
        if self.0.iter().any(|emit| emit.log.is_none()) {
            // The log is the template of the latest expectation.
            let Some(emit) = found_from.checked_sub(1).and_then(|at| self.0.get_mut(at)) else { return Ok(()) };
            if emit.log.is_some() {
                return Ok(());
            }
            if !emit.checks.is_anonymous && log.topics().is_empty() {
                return Err("use vm.expectEmitAnonymous to match anonymous events");
            }
            emit.log = Some(log.data.clone());
            return Ok(());
        }
        let next = self.0.iter().position(|emit| !emit.is_found && emit.checks.count > 0);
        if let Some(mut emit) = next.and_then(|at| self.0.remove(at)) {
            emit.compare(log);
            if emit.is_found { self.0.push_back(emit) } else { self.0.push_front(emit) }
        }
        Ok(())
    }

    /// Checks the expectations after a successful non-static call at `depth`. Failed calls are not checked.
    pub(in crate::evm) fn end_call(&mut self, depth: usize) -> EmitEnd {
        if !self.0.iter().any(|emit| emit.depth == depth) {
            return EmitEnd::Fine;
        }
        if let Some(missing) = self.0.iter().find(|emit| !emit.is_found && emit.checks.count > 0) {
            let failure_message = missing.mismatch.clone().unwrap_or_else(|| "log != expected log".to_owned());
            return EmitEnd::Unmet(failure_message);
        }
        if let Some(other) = self.0.iter().find(|emit| emit.seen() != emit.checks.count) {
            return EmitEnd::Unmet(format!("log emitted {} times, expected {}", other.seen(), other.checks.count));
        }
        self.0.clear();
        EmitEnd::Fine
    }

    /// The failure message, if expectations remain at the end of the transaction.
    pub(in crate::evm) fn failure_message(&mut self) -> Option<String> {
        self.0.retain(|emit| !emit.is_found && emit.checks.count > 0);
        (!self.0.is_empty()).then(|| {
            "expected an emit, but no logs were emitted afterwards. \
             you might have mismatched events or not enough events were emitted"
                .to_owned()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::B256;

    const CHECKS: EmitChecks =
        EmitChecks { topics: [true; 4], data: true, emitter: None, is_anonymous: false, count: 1 };

    fn log(emitter: u8, topics: &[u8], data: u8) -> Log {
        let topics = topics.iter().map(|topic| B256::repeat_byte(*topic)).collect();
        Log { address: Address::repeat_byte(emitter), data: LogData::new_unchecked(topics, vec![data; 32].into()) }
    }

    /// The verdict on a call that emits `logs`, given the `expected` templates.
    fn end(expected: &[(EmitChecks, Log)], logs: &[Log]) -> EmitEnd {
        let mut emits = ExpectedEmits::default();
        for (checks, log) in expected {
            assert!(emits.expect(1, *checks));
            emits.emitted(log).unwrap();
        }
        logs.iter().for_each(|log| emits.emitted(log).unwrap());
        emits.end_call(1)
    }

    #[test]
    fn logs_are_expected_in_order_with_others_between() {
        let (one, two) = ((CHECKS, log(0, &[1], 1)), (CHECKS, log(0, &[2], 2)));
        let emitted = [log(9, &[1], 1), log(9, &[3], 3), log(9, &[2], 2)];
        assert_eq!(end(&[one.clone(), two.clone()], &emitted), EmitEnd::Fine);
        assert!(matches!(end(&[two, one], &emitted), EmitEnd::Unmet(_)), "the other way around");
    }

    #[test]
    fn unchecked_fields_may_differ() {
        let emitted = [log(9, &[1, 5], 7)];
        let expected = log(0, &[1, 6], 8);
        let all = end(&[(CHECKS, expected.clone())], &emitted);
        let EmitEnd::Unmet(text) = all else { panic!() };
        assert!(text.starts_with("log mismatch at param 0: expected=0x0606"), "{text}");
        let loose = EmitChecks { topics: [true, false, true, true], data: false, ..CHECKS };
        assert_eq!(end(&[(loose, expected.clone())], &emitted), EmitEnd::Fine);
        let by_other = EmitChecks { emitter: Some(Address::repeat_byte(8)), ..loose };
        std::assert_matches!(end(&[(by_other, expected)], &emitted), EmitEnd::Unmet(_));
    }

    #[test]
    fn logs_are_counted() {
        let twice = EmitChecks { count: 2, ..CHECKS };
        let expected = [(twice, log(0, &[1], 1))];
        std::assert_matches!(end(&expected, &[log(9, &[1], 1)]), EmitEnd::Unmet(_));
        assert_eq!(end(&expected, &[log(9, &[1], 1), log(9, &[1], 1)]), EmitEnd::Fine);
        let never = EmitChecks { count: 0, ..CHECKS };
        let mut emits = ExpectedEmits::default();
        assert!(emits.expect(1, never));
        emits.emitted(&log(9, &[1], 1)).unwrap();
        assert_eq!(emits.clone().end_call(1), EmitEnd::Fine);
        assert!(emits.emitted(&log(9, &[1], 1)).is_err());
    }
}
