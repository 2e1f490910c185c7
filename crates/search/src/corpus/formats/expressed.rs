//! Exports sequences in other fuzzers' formats, mapping our sender and contract addresses to theirs.

use super::{
    argument::Argument,
    echidna,
    foreign_call::{ForeignCall, Format},
    forge, medusa,
};
use alloy_primitives::{Address, U64, hex, keccak256};
use bellwether_source::project::crytic::{DEPLOYER, HARNESS_ADDRESS, SENDERS, Tool};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{FunctionKind, InstanceId, PropertyKind, Sequence, Transaction, Value, addresses_mut},
    world::{is_actor, is_deployer},
};
use serde_json::Value as Json;
use std::{collections::BTreeMap, path::PathBuf};
use thiserror::Error;

/// Why a sequence cannot be exported to a fuzzer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Error)]
pub enum Inexpressible {
    /// forge has corpora only for test contracts.
    #[error("the contract is not a test contract, and forge's corpora are those of tests")]
    NoTest,
    /// Echidna and Medusa do not run `setUp()` as forge does.
    #[error("the contract is a test contract of forge")]
    Test,
    /// Echidna gives a constructor no arguments.
    #[error("the contract's constructor takes arguments, and Echidna gives it none")]
    Constructor,
    /// The sequence calls a contract other than the fuzzed one.
    #[error("other contracts are called than the one that is fuzzed")]
    Elsewhere,
    /// The sequence has an attacker callback.
    #[error("the sequence has a callback")]
    Reaction,
    /// The sequence sets block values, such as the base fee.
    #[error("values of a block are set, such as its base fee")]
    Block,
    /// The sequence sends ether.
    #[error("ether is sent, which forge's corpora cannot express")]
    Ether,
    /// The sequence has more senders than the other fuzzer.
    #[error("there are more senders than the other fuzzer has")]
    People,
    /// An argument has an unsupported type.
    #[error("an argument is a function, which Echidna cannot express")]
    Value,
    /// The sequence has no exportable call.
    #[error("there is no call that the other fuzzer makes")]
    Nothing,
}

/// An exported sequence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expressed {
    /// Its paths, relative to the fuzzer's corpus folder. forge gets a copy for each invariant.
    pub files: Vec<PathBuf>,
    /// The content of the file.
    pub text: String,
}

/// Exports a sequence as a file of a fuzzer's corpus. The file is named by its content, so the name is stable.
///
/// # Errors
///
/// If the format cannot express the sequence.
pub fn write(format: Format, harness: &Harness, sequence: &Sequence) -> Result<Expressed, Inexpressible> {
    let is_test = harness.kind() == HarnessKind::Test;
    match format {
        Format::Forge if !is_test => return Err(Inexpressible::NoTest),
        Format::Echidna | Format::Medusa if is_test => return Err(Inexpressible::Test),
        Format::Echidna if !harness.interface().constructor.inputs.is_empty() => {
            return Err(Inexpressible::Constructor);
        }
        _ => {}
    }
    let (folders, transactions) = match format {
        Format::Forge => of_test(harness, sequence)?,
        Format::Echidna => (vec![PathBuf::from("coverage")], sequence.transactions.iter().collect()),
        Format::Medusa => (vec![PathBuf::from("call_sequences")], sequence.transactions.iter().collect()),
    };
    let mut sender_map = SenderMap::of(format, harness);
    let calls = transactions.into_iter().map(|transaction| call(format, harness, &mut sender_map, transaction));
    let calls = calls.collect::<Result<Vec<Json>, _>>()?;
    if calls.is_empty() {
        return Err(Inexpressible::Nothing);
    }
    let text = format!("{}\n", Json::Array(calls));
    let name = name(format, &text);
    Ok(Expressed { files: folders.into_iter().map(|folder| folder.join(&name)).collect(), text })
}

/// A file name in the fuzzer's convention: a number for Echidna, a UUID and a timestamp for the others.
fn name(format: Format, text: &str) -> String {
    let hash = keccak256(text);
    let digits = hex::encode(hash);
    // Set the version and variant digits of a custom UUID.
    let uuid =
        format!("{}-{}-8{}-8{}-{}", &digits[..8], &digits[8..12], &digits[12..15], &digits[15..18], &digits[18..30]);
    match format {
        Format::Forge => format!("{uuid}-0.json"),
        Format::Medusa => format!("0-{uuid}.json"),
        Format::Echidna => format!("{}.txt", U64::from_be_slice(&hash[..8])),
    }
}

/// The forge corpus folders and calls for a sequence: a fuzz test's call goes to that test's folder, and calls to
/// invariant targets go to every invariant's.
fn of_test<'a>(
    harness: &Harness,
    sequence: &'a Sequence,
) -> Result<(Vec<PathBuf>, Vec<&'a Transaction>), Inexpressible> {
    let calls = &harness.calls;
    // forge reads this folder, and writes to a subfolder per worker.
    let folder = |name: &str| [&harness.compiled().name, name].iter().collect::<PathBuf>();
    let drawn = sequence.transactions.iter().find(|transaction| {
        let property = calls.property(transaction.call);
        matches!(property, Some(PropertyKind::FuzzTest | PropertyKind::FailingFuzzTest))
    });
    if let Some(drawn) = drawn {
        return Ok((vec![folder(&calls.function(drawn.call).name)], vec![drawn]));
    }
    let invariants = calls.rules().properties.iter().filter(|property| property.kind == PropertyKind::Invariant);
    let folders = invariants.map(|property| folder(&calls.function(property.call).name)).collect::<Vec<_>>();
    let is_made = |transaction: &&Transaction| calls.property(transaction.call).is_none();
    let made: Vec<&Transaction> = sequence.transactions.iter().filter(is_made).collect();
    if folders.is_empty() || made.is_empty() { Err(Inexpressible::Nothing) } else { Ok((folders, made)) }
}

fn call(
    format: Format,
    harness: &Harness,
    sender_map: &mut SenderMap,
    transaction: &Transaction,
) -> Result<Json, Inexpressible> {
    let calls = &harness.calls;
    let (instance, function) = (calls.instance(transaction.call.target), calls.function(transaction.call));
    if !transaction.is_plain() {
        return Err(Inexpressible::Reaction);
    }
    if transaction.env.block != Default::default() {
        return Err(Inexpressible::Block);
    }
    let tool = harness.crytic().filter(|_| harness.has_fixed_setup()).map(|config| config.tool);
    let is_its_world = matches!(
        (format, tool),
        (Format::Forge, _) | (Format::Echidna, Some(Tool::Echidna)) | (Format::Medusa, Some(Tool::Medusa))
    );
    let target = match format {
        Format::Forge if !transaction.value.is_zero() => return Err(Inexpressible::Ether),
        Format::Forge => transaction.at.unwrap_or(instance.address),
        _ if is_its_world => transaction.at.unwrap_or(instance.address),
        _ if transaction.call.target != InstanceId::MAIN => return Err(Inexpressible::Elsewhere),
        Format::Echidna => HARNESS_ADDRESS,
        // The first contract that the deployer makes.
        Format::Medusa => DEPLOYER.create(0),
    };
    let mut renamed = transaction.clone();
    if !is_its_world {
        for argument in &mut renamed.arguments {
            sender_map.rename(argument, (calls.main().address, target))?;
        }
    }
    let call = ForeignCall {
        sender: sender_map.map_sender(transaction.sender)?,
        target,
        calldata: renamed.calldata(calls),
        value: transaction.value,
        seconds: transaction.env.seconds,
        blocks: transaction.env.blocks,
    };
    let named = renamed.arguments.iter().zip(&function.inputs);
    let arguments: Vec<Argument<'_>> = named.map(|(value, input)| Argument { value, ty: &input.ty }).collect();
    match format {
        Format::Forge => Ok(forge::write(&call)),
        Format::Medusa => {
            let is_named = function.kind == FunctionKind::Function;
            let (signature, arguments) = if is_named { (&*function.signature, arguments) } else { ("", Vec::new()) };
            Ok(medusa::write(&call, signature, &arguments))
        }
        Format::Echidna => echidna::write(&call, &function.name, function.kind, &arguments).ok_or(Inexpressible::Value),
    }
}

/// Maps our senders to another fuzzer's.
struct SenderMap {
    /// Whether addresses are left unchanged.
    is_identity: bool,
    known: BTreeMap<Address, Address>,
}

impl SenderMap {
    fn of(format: Format, harness: &Harness) -> Self {
        let is_identity = format == Format::Forge || !harness.calls.rules().senders.is_empty();
        Self { is_identity, known: BTreeMap::new() }
    }

    /// Maps a sender: the deployer to the other fuzzer's deployer, and others to its next free sender.
    fn map_sender(&mut self, here: Address) -> Result<Address, Inexpressible> {
        if self.is_identity {
            return Ok(here);
        }
        if let Some(there) = self.known.get(&here) {
            return Ok(*there);
        }
        let is_free = |there: &Address| !self.known.values().any(|taken| taken == there);
        let there = if is_deployer(here) { Some(DEPLOYER) } else { SENDERS.into_iter().find(is_free) };
        let there = there.filter(is_free).ok_or(Inexpressible::People)?;
        self.known.insert(here, there);
        Ok(there)
    }

    /// Maps the sender and contract addresses inside a value.
    fn rename(&mut self, value: &mut Value, (main, target): (Address, Address)) -> Result<(), Inexpressible> {
        for address in addresses_mut(value) {
            if *address == main {
                *address = target;
            } else if is_actor(*address) {
                *address = self.map_sender(*address)?;
            }
        }
        Ok(())
    }
}
