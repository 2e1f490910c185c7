//! The attacker contract: code that is placed at an actor's address and runs a scripted callback. The bytecode is
//! checked in beside its source, `attacker.sol`; a test recompiles it.

use crate::input::{CallTable, Callback, CallbackAction, Transaction};
use alloy_primitives::{Address, B256, Bytes, U256, hex};
use bellwether_evm::evm::{AccountCode, Scripted, Snapshot};
use std::sync::LazyLock;

/// The Solidity source of the attacker contract.
pub const SOURCE: &str = include_str!("attacker.sol");

/// Its runtime code, as solc 0.8.30 makes it for Byzantium with 200 optimizer runs and without metadata.
pub const CODE: &str = include_str!("attacker.hex");

/// Code that reverts on every call: `revert(0, 0)`.
const REFUSE: [u8; 5] = hex!("60006000fd");

/// The code of an account that uses up the gas of every call: `INVALID`.
const BURN: [u8; 1] = hex!("fe");

/// A returndata bomb, which leaves its caller no gas to copy the data. From 64 bytes, it grows the size by an eighth
/// while the remaining gas exceeds the memory cost, `bytes * bytes / 524288 + bytes / 8`.
const BOMB: [u8; 39] = hex!("60405b8060089004018080026208000090048160089004015a11600257600802600990046000f3");

/// Code that returns the bytes which follow it.
pub const RETURN_REST: [u8; 13] = hex!("600d380380600d6000396000f3");

/// The slot that says whether the attacker's call succeeded.
pub const SUCCESS_SLOT: U256 = U256::ZERO;
/// The values of that slot before the call, and after it succeeded.
const READY: U256 = U256::ONE;
pub const SUCCEEDED: U256 = U256::from_limbs([3, 0, 0, 0]);

/// The first slots of a script without a call.
const NO_CALL: [U256; 4] = [U256::ZERO; 4];

static ATTACKER: LazyLock<AccountCode> = LazyLock::new(|| {
    let code = hex::decode(CODE.trim()).expect("hexadecimal digits");
    Bytes::from(code).into()
});
static REFUSING: LazyLock<AccountCode> = LazyLock::new(|| Bytes::from_static(&REFUSE).into());
static BURNING: LazyLock<AccountCode> = LazyLock::new(|| Bytes::from_static(&BURN).into());
static BOMBING: LazyLock<AccountCode> = LazyLock::new(|| Bytes::from_static(&BOMB).into());

/// The runtime code.
///
/// # Panics
///
/// Never: the file holds hexadecimal digits.
pub fn code() -> AccountCode {
    ATTACKER.clone()
}

/// The code and storage that make an account run a callback.
pub fn script(callback: &Callback, transaction: &Transaction, calls: &CallTable) -> Scripted {
    let Callback { account, action, answer } = callback;
    let made: Vec<&Transaction> = match action {
        CallbackAction::Revert => return coded(*account, &REFUSING),
        CallbackAction::BurnGas => return coded(*account, &BURNING),
        CallbackAction::Bomb => return coded(*account, &BOMBING),
        CallbackAction::Answer => return scripted(*account, NO_CALL, *answer, Vec::new()),
        CallbackAction::Return(words) if transaction.has_svm_words() => return transaction.svm_script(words, calls),
        CallbackAction::Return(words) => return coded(*account, &returning(words)),
        CallbackAction::Repeat => vec![transaction],
        CallbackAction::Call(call) => std::iter::once(&**call).chain(call.callback_calls()).collect(),
    };
    let mut words = Vec::new();
    for call in made {
        let data = call.calldata(calls);
        let target = call.at.unwrap_or_else(|| calls.instance(call.call.target).address);
        words.extend([target.into_word().into(), call.value, U256::from(data.len())]);
        words.extend(data.chunks(32).map(|chunk| U256::from_be_bytes(B256::right_padding_from(chunk).0)));
    }
    // A zero target ends the list.
    words.push(U256::ZERO);
    let rest = words.split_off(3);
    scripted(*account, [READY, words[0], words[1], words[2]], *answer, rest)
}

fn returning(words: &[U256]) -> AccountCode {
    Bytes::from_iter(RETURN_REST.into_iter().chain(words.iter().flat_map(U256::to_be_bytes::<32>))).into()
}

/// An account with this code, and no script.
fn coded(account: Address, code: &AccountCode) -> Scripted {
    Scripted { account, code: code.clone(), storage: Vec::new() }
}

/// An account that accepts every call, and returns the selector that it is called with.
pub fn answering(account: Address) -> Scripted {
    scripted(account, NO_CALL, None, Vec::new())
}

/// An account with the attacker's code. Its storage holds the first call's header, the return value, and the remaining
/// words.
fn scripted(account: Address, call: [U256; 4], answer: Option<U256>, words: Vec<U256>) -> Scripted {
    let answer = [U256::from(u8::from(answer.is_some())), answer.unwrap_or_default()];
    let storage = (0_u64..).map(U256::from).zip(call.into_iter().chain(answer).chain(words)).collect();
    Scripted { account, code: code(), storage }
}

/// Whether an account accepts every call, and makes none.
pub fn only_answers(scripted: &Scripted) -> bool {
    !lets_calls_fail(scripted) && scripted.storage.first().is_none_or(|(_, word)| *word != READY)
}

/// Whether an account makes calls to it fail, by reverting or by exhausting gas.
pub fn lets_calls_fail(scripted: &Scripted) -> bool {
    [&REFUSING, &BURNING, &BOMBING].into_iter().any(|failing| **failing == scripted.code)
}

/// Whether an account is an attacker contract whose reentrant call succeeded.
pub fn has_succeeded(state: &Snapshot, account: Address) -> bool {
    tells_success(state.slot(account, SUCCESS_SLOT)) && state.has_code(account)
}

/// Whether this value of [`SUCCESS_SLOT`] means that the attacker's call succeeded.
pub fn tells_success(word: U256) -> bool {
    word == SUCCEEDED
}
