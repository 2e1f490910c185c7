//! The assertions of a test that pins a call's behaviour.

use super::layout::{Data, Lines};
use crate::experiment::{Law, Term};
use crate::input::print::solidity_string;
use crate::world::STRANGERS_CONTRACT;
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, B256, Bytes, Log, U256, hex, keccak256};

/// The name and text of each support function that checks can call.
pub(super) const SUPPORT: [(&str, &str); 5] = [
    ("_ask", include_str!("support/ask.sol")),
    ("_forceWei", include_str!("support/force_wei.sol")),
    ("_wordAt", include_str!("support/word_at.sol")),
    ("_recordEvents", include_str!("support/events.sol")),
    ("_hasEmitted", include_str!("support/emitted.sol")),
];

/// A condition that holds after the last call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Assertion {
    /// Whether the call succeeds, and optionally its return or revert data.
    Ends(bool, Option<Bytes>),
    Balance(Address, U256),
    /// An account, a slot and its word.
    Stores(Address, U256, U256),
    Emits(Vec<Log>),
    Obeys(Law),
}

/// The statements before and after the last call, which sets `success` and `result`.
#[derive(Debug)]
pub(super) struct Pin {
    pub(super) before: String,
    pub(super) after: String,
}

impl Pin {
    pub(super) fn new(assertions: &[Assertion], message: &str, name: impl Fn(Address) -> String) -> Self {
        let (mut before, mut after) = (Lines::default(), Lines::default());
        for assertion in assertions {
            match assertion {
                Assertion::Ends(success, output) => {
                    after.require(if *success { "success" } else { "!success" }, message);
                    if let Some(output) = output {
                        after.require(&format!("keccak256(result) == keccak256({})", expression(output)), message);
                    }
                }
                Assertion::Balance(account, wei) => {
                    after.require(&format!("{}.balance == {wei}", name(*account)), message);
                }
                Assertion::Stores(account, slot, word) => {
                    after.require(&format!("_wordAt({}, {slot}) == {word}", name(*account)), message);
                }
                Assertion::Obeys(Law::Reverts) => after.require("!success", message),
                Assertion::Obeys(Law::Succeeds) => after.require("success", message),
                Assertion::Obeys(Law::SurvivesGift(account)) => {
                    before.line(&format!("_forceWei({});", name(*account)));
                    after.require("success", message);
                }
                Assertion::Obeys(law @ (Law::Equal(left, right) | Law::AtMost(left, right))) => {
                    after.line("if (!success) return;");
                    let [left, right] = [left, right].map(|side| term(side, &name, &mut before, &mut after));
                    let operator = if matches!(law, Law::Equal(..)) { "==" } else { "<=" };
                    after.require(&format!("{left} {operator} {right}"), message);
                }
                Assertion::Obeys(Law::Emits(event)) => {
                    before.line("_recordEvents();");
                    after.line("if (!success) return;");
                    after.line(&format!("bytes32 topic = keccak256({});", solidity_string(event.signature)));
                    let [topics, data] = <[_; 2]>::from(event.topics_and_data())
                        .map(|terms| Vec::from_iter(terms.iter().map(|it| term(it, &name, &mut before, &mut after))));
                    let start = format!("abi.encode({})", [vec!["topic".to_owned()], topics].concat().join(", "));
                    let start = match data.is_empty() {
                        true => start,
                        false => format!("abi.encodePacked({start}, abi.encode({}))", data.join(", ")),
                    };
                    after.require(&format!("_hasEmitted({start})"), message);
                }
                Assertion::Obeys(Law::CallsHook(hook)) => {
                    let data = calldata(hook.signature, &hook.arguments, &name, &mut before, &mut after);
                    before.line("// The recipient accepts only the right arguments.");
                    let answer = format!("abi.encode(bytes4(0x{}))", hex::encode(&keccak256(hook.signature)[..4]));
                    before.call("vm.mockCall", &[name(STRANGERS_CONTRACT), data.expression(), answer], ";");
                    after.require("success", message);
                }
                Assertion::Obeys(Law::Answers(query)) => {
                    after.line("if (!success) return;");
                    let data = calldata(query.signature, &query.arguments, &name, &mut before, &mut after);
                    after.low_level_call("(success,) =", &format!("{}.staticcall", name(query.contract)), &data);
                    after.require("success", message);
                }
                Assertion::Emits(logs) => {
                    before.line("_recordEvents();");
                    let digest = logs.iter().fold(B256::ZERO, |digest, log| {
                        let words = std::iter::once(&digest).chain(log.topics()).flat_map(|word| word.0);
                        keccak256(words.chain(log.data.data.iter().copied()).collect::<Vec<u8>>())
                    });
                    after.require(&format!("_eventsHash() == {digest}"), message);
                }
            }
        }
        Self { before: before.text, after: after.text }
    }

    /// The name and text of each support function that the assertions call.
    pub(super) fn support(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        SUPPORT.into_iter().filter(|(name, _)| self.before.contains(name) || self.after.contains(name))
    }
}

/// A term as an expression, of type `uint256` if it is a number. Each getter result gets a variable before or after the call.
fn term(it: &Term, name: &dyn Fn(Address) -> String, before: &mut Lines, after: &mut Lines) -> String {
    match it {
        Term::Number(number) => format!("uint256({number})"),
        Term::Account(account) => format!("uint160({})", name(*account)),
        Term::Returned => "abi.decode(result, (uint256))".to_owned(),
        Term::Ether(account) => format!("{}.balance", name(*account)),
        // The slot of a mapping's entry does not fit on the line of a comparison.
        Term::Stored(account, slot) if slot.bit_len() > 128 => {
            after.line(&format!("uint256 entrySlot = {slot};"));
            format!("_wordAt({}, entrySlot)", name(*account))
        }
        Term::Stored(account, slot) => format!("_wordAt({}, {slot})", name(*account)),
        Term::Sum(terms) => Vec::from_iter(terms.iter().map(|it| term(it, name, before, after))).join(" + "),
        Term::Bytes(bytes) => format!("hex\"{}\"", hex::encode(bytes)),
        Term::List(items) => {
            let variable = format!("list{}", before.text.matches("= new uint256[]").count() + 1);
            before.line(&format!("uint256[] memory {variable} = new uint256[]({});", items.len()));
            items.iter().enumerate().for_each(|(at, item)| before.line(&format!("{variable}[{at}] = {item};")));
            variable
        }
        Term::Before(query) | Term::After(query) => {
            let data = calldata(query.signature, &query.arguments, name, before, after);
            let (lines, when) = if matches!(it, Term::Before(_)) { (before, "Before") } else { (after, "After") };
            let mut variable = format!("{}{when}", query.signature.split('(').next().unwrap_or_default());
            while lines.text.contains(&variable) {
                variable.push('2');
            }
            lines.declare(&format!("uint256 {variable}"), "_ask", &[name(query.contract), data.expression()]);
            variable
        }
    }
}

fn calldata(
    signature: &str,
    arguments: &[Term],
    name: &dyn Fn(Address) -> String,
    before: &mut Lines,
    after: &mut Lines,
) -> Data {
    let arguments = arguments.iter().map(|it| match it {
        Term::Account(account) => name(*account),
        _ => term(it, name, before, after),
    });
    Data::Encoded("abi.encodeWithSignature", [solidity_string(signature)].into_iter().chain(arguments).collect())
}

/// Return or revert data as Solidity: readable if it is a revert string or a few words.
fn expression(data: &[u8]) -> String {
    let reason = data.strip_prefix(&keccak256("Error(string)")[..4]).and_then(|encoded| {
        let value = DynSolType::String.abi_decode(encoded).ok().filter(|value| value.abi_encode() == encoded)?;
        value.as_str().map(solidity_string)
    });
    match (reason, data.len()) {
        (Some(reason), _) => format!("abi.encodeWithSignature(\"Error(string)\", {reason})"),
        (None, 32 | 64 | 96 | 128) => {
            let words = data.chunks(32).map(|word| format!("uint256({})", U256::from_be_slice(word)));
            format!("abi.encode({})", Vec::from_iter(words).join(", "))
        }
        _ => format!("hex\"{}\"", hex::encode(data)),
    }
}
