//! An [`Outcome`] is the result of a call: its status and output.

use super::selectors::{CHEATCODE_ERROR, ERROR, PANIC};
use super::{
    cheatcode_state::{ASSUME, SKIP},
    instrument::TRANSFER_EVENT,
    panic,
};
use alloy_primitives::{Address, Bytes, Log, U256, hex};
use revm::context::result::HaltReason;

/// The most characters shown of a revert reason. Heuristic.
const MAX_REASON: usize = 200;

/// How a call ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Status {
    /// The call succeeded.
    Success,
    /// REVERT.
    Revert,
    /// An exceptional halt, which consumes all gas: INVALID, an invalid jump, or out of gas.
    Halt(HaltReason),
    /// The call did not run: the sender cannot pay, or fork state is unavailable.
    Refused,
}

/// The result of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// The exit status.
    pub status: Status,
    /// The return or revert data.
    pub output: Bytes,
    /// The address of the created contract, if any.
    pub created: Option<Address>,
    /// Gas used.
    pub gas: u64,
    /// The emitted logs, in order; empty if the call failed.
    pub logs: Vec<Log>,
}

impl Outcome {
    /// Whether `vm.assume` or `vm.skip` rejected the run.
    pub fn is_given_up(&self) -> bool {
        self.status == Status::Revert && (self.output.as_ref() == ASSUME || self.output.starts_with(SKIP))
    }

    /// Whether the call needed unavailable fork state. If so, the output is the reason.
    pub fn is_void(&self) -> bool {
        self.status == Status::Refused && !self.output.is_empty()
    }

    /// Whether a test skipped itself.
    pub fn is_skipped(&self) -> bool {
        self.status == Status::Revert && self.output.starts_with(SKIP)
    }

    /// Whether an account is a net recipient of a token, according to its `Transfer` events (ERC-20 and ERC-721).
    pub fn gives_tokens(&self, token: Address, account: Address) -> bool {
        let moves = self.logs.iter().filter(|log| log.address == token).filter_map(|log| match log.topics() {
            [event, from, to, number @ ..] if U256::from_be_bytes(event.0) == TRANSFER_EVENT => {
                let amount = || log.data.data.get(..32).map(U256::from_be_slice);
                // An ERC-721 token id is a topic; an ERC-20 amount is in the data.
                let amount = if number.is_empty() { amount()? } else { U256::from(1) };
                Some((Address::from_word(*from), Address::from_word(*to), amount))
            }
            _ => None,
        });
        let (gets, gives) = moves.fold((U256::ZERO, U256::ZERO), |(gets, gives), (from, to, amount)| {
            let of = |holder: Address, sum: U256| if holder == account { sum.saturating_add(amount) } else { sum };
            (of(to, gets), of(from, gives))
        });
        gets > gives
    }

    /// The outcome of a failed call.
    pub fn failed(status: Status, output: Bytes, gas: u64) -> Self {
        Self { status, output, created: None, gas, logs: Vec::new() }
    }

    /// Like [`told`](Self::told), with the meaning of a panic code appended.
    pub fn told_in_words(&self, error: impl FnOnce([u8; 4]) -> Option<String>) -> String {
        let description = self.told(error);
        let code = description.strip_prefix("panic 0x").and_then(|code| u64::from_str_radix(code, 16).ok());
        match code.and_then(panic::words) {
            Some(words) => format!("{description}: {words}"),
            None => description,
        }
    }

    /// Whether it is the revert of a cheatcode that cannot do its work. Forge starts that message with the cheatcode's name,
    /// unlike the message of an assertion or of an unmet expectation.
    pub fn is_cheatcode_error(&self) -> bool {
        let Some((&CHEATCODE_ERROR | &ERROR, arguments)) = self.output.split_first_chunk() else { return false };
        self.status == Status::Revert && arguments.get(64..).is_some_and(|message| message.starts_with(b"vm."))
    }

    /// Formats the outcome as in the JSON output: `ok`, `panic 0x01`, `revert "reason"`, `revert Error`, `invalid`.
    /// `error` resolves a custom error's selector to its name.
    pub fn told(&self, error: impl FnOnce([u8; 4]) -> Option<String>) -> String {
        match &self.status {
            Status::Success => "ok".to_owned(),
            Status::Refused if self.is_void() => format!("not run: {}", String::from_utf8_lossy(&self.output)),
            Status::Refused => "refused: the sender cannot pay".to_owned(),
            Status::Halt(reason) => match reason {
                HaltReason::InvalidFEOpcode => "invalid".to_owned(),
                HaltReason::OutOfGas(_) => "out of gas".to_owned(),
                other => format!("halt {other:?}"),
            },
            Status::Revert => match self.output.split_first_chunk::<4>() {
                Some((&PANIC, code)) if code.len() == 32 => {
                    format!("panic {:#04x}", U256::from_be_slice(code))
                }
                Some((&ERROR | &CHEATCODE_ERROR, message)) => {
                    let decoded = alloy_dyn_abi::DynSolType::Bytes.abi_decode(message);
                    let bytes = decoded.ok().and_then(|value| value.as_bytes().map(<[u8]>::to_vec)).unwrap_or_default();
                    match std::str::from_utf8(&bytes) {
                        Ok(text) => format!("revert {:?}", shortened(text)),
                        Err(_) => format!("revert {}", shortened(&hex::encode_prefixed(&bytes))),
                    }
                }
                Some((selector, _)) => {
                    error(*selector).map_or_else(|| "revert".to_owned(), |name| format!("revert {name}"))
                }
                None => "revert".to_owned(),
            },
        }
    }
}

/// Truncates a revert reason, which can be as long as gas allows.
fn shortened(text: &str) -> String {
    match text.char_indices().nth(MAX_REASON) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revert_reasons_are_shown_as_utf8_or_hex() {
        for (reason, expected) in
            [(&b"early"[..], "revert \"early\""), (&[0x92, 0x2c, 0x1e, 0x6f], "revert 0x922c1e6f")]
        {
            let mut output = vec![0x08, 0xc3, 0x79, 0xa0];
            output.extend(U256::from(32).to_be_bytes::<32>());
            output.extend(U256::from(reason.len()).to_be_bytes::<32>());
            output.extend(reason);
            output.resize(4 + 96, 0);
            assert_eq!(Outcome::failed(Status::Revert, output.into(), 0).told(|_| None), expected);
        }
    }

    #[test]
    fn known_panic_codes_are_described() {
        for (code, expected) in [
            (0x01, "panic 0x01: assertion failed"),
            (0x11, "panic 0x11: arithmetic overflow"),
            (0x32, "panic 0x32: index out of bounds"),
            (0x99, "panic 0x99"),
        ] {
            let output = [[0x4e, 0x48, 0x7b, 0x71].as_slice(), &U256::from(code).to_be_bytes::<32>()].concat();
            assert_eq!(Outcome::failed(Status::Revert, output.into(), 0).told_in_words(|_| None), expected);
        }
        assert_eq!(Outcome::failed(Status::Revert, Bytes::new(), 0).told_in_words(|_| None), "revert");
    }
}
