//! An [`Enabler`] is a call that may change the storage behind a guard: it grants a role, lists a token, or sets a mock's
//! answer. Enablers are guessed from the ABI, so they need no earlier success of the function.

use super::{blocked::Blocked, place::Place, runner::RunnerParts};
use crate::{
    input::{CallId, Field, FunctionKind, Generator, Origin, Position, Transaction, Type},
    world::environment::World,
};
use alloy_primitives::{Address, U256};
use rand::seq::SliceRandom;

/// A function is always tried while it changes the variable at least once in this many tries. Heuristic.
const PATIENCE: u32 = 4;
/// The most places of a blocked call for which enablers are guessed. Heuristic.
const MAX_PLACES: usize = 3;

pub(super) struct Enabler {
    pub(super) call: Transaction,
    /// The fields that pass the keys of `place`, or the account that it should hold.
    pub(super) pinned: Vec<Field>,
    pub(super) place: Place,
}

/// The enablers of a blocked call.
pub(super) fn guess(parts: RunnerParts<'_>, blocked: &Blocked) -> Vec<Enabler> {
    let RunnerParts { generator, guards, rng, state, scope, .. } = parts;
    let places = if blocked.places.is_empty() { &blocked.last_reads } else { &blocked.places };
    let mut enablers = Vec::new();
    for place in blocked.stored_accounts.iter().chain(places.iter().take(MAX_PLACES)) {
        let Some(target) = scope.calls.at(place.slot.address) else { continue };
        let mut functions = scope.calls.state_changing().to_vec();
        functions.retain(|function| {
            function.target == target
                && *function != blocked.call.call
                && scope.calls.property(*function).is_none()
                && scope.calls.function(*function).kind == FunctionKind::Function
        });
        functions.shuffle(rng);
        let score =
            |function: &CallId| guards.guessed_writers.get(&(*function, place.variable)).copied().unwrap_or_default();
        functions.retain(|function| score(function).is_worth_trying(PATIENCE, rng));
        functions.sort_by_key(|function| score(function).cost());

        let word_lists = match scope.calls.instance(target).origin {
            Origin::StandIn => answers(blocked, place.value_in(state)),
            _ => words_to_pass(generator, blocked, place, place.value_in(state)),
        };
        for function in functions {
            enablers.extend(word_lists.iter().filter_map(|words| Enabler::passing(generator, function, words, place)));
        }
    }
    enablers
}

/// A mock may have to return its default, or the word that its answer was compared with.
fn answers(blocked: &Blocked, stored: U256) -> Vec<Vec<U256>> {
    let compared = blocked.operands.iter().filter(|operand| **operand != stored).map(|operand| vec![*operand]);
    compared.chain([Vec::new()]).collect()
}

/// The alternatives for what a writer must be given: the place's keys, and an account if it should hold one.
fn words_to_pass(generator: &Generator, blocked: &Blocked, place: &Place, stored: U256) -> Vec<Vec<U256>> {
    let mut accounts = blocked.operands.clone();
    accounts.retain(|operand| *operand != stored && is_account(generator, *operand));
    let needs_code = blocked.stored_accounts.iter().any(|other| other.slot == place.slot);
    if needs_code || stored.is_zero() && blocked.codeless == Some(Address::ZERO) {
        accounts
            .extend(generator.calls.deployed().map(|(_, instance)| U256::from_be_slice(instance.address.as_slice())));
    }
    if accounts.is_empty() {
        return vec![place.keys.clone()];
    }
    accounts.into_iter().map(|account| [&place.keys[..], &[account]].concat()).collect()
}

fn is_account(generator: &Generator, word: U256) -> bool {
    let address = Address::from_word(word.into());
    word.bit_len() <= 160
        && (word.bit_len() > 128
            || generator.senders.contains(&address)
            || generator.accounts.contains(&address)
            || generator.calls.at(address).is_some())
}

impl Enabler {
    /// The deployer's call with each word in a parameter of its type. An account that fits none becomes the sender.
    fn passing(generator: &Generator, function: CallId, words: &[U256], place: &Place) -> Option<Self> {
        let inputs = &generator.calls.function(function).inputs;
        let mut call = generator.ordinary_call(function, World::owner());
        let mut pinned = Vec::new();
        for word in words.iter().rev().copied() {
            let is_account = is_account(generator, word);
            let mut fields = Vec::new();
            for (index, input) in (0..).zip(inputs) {
                let (ty, path) = match &input.ty {
                    Type::Array(item) => (&**item, vec![0]),
                    ty => (ty, Vec::new()),
                };
                let field = Field::Argument { index, position: Position { path, ..Position::WORD } };
                let fits = if is_account {
                    ty.is_address()
                } else {
                    matches!(ty, Type::Uint(_) | Type::FixedBytes(_) | Type::Enum { .. })
                };
                if fits && !pinned.contains(&field) {
                    fields.push(field);
                }
            }
            // An id precedes its amount, and a recipient follows the sender.
            let field = if is_account { fields.pop().unwrap_or(Field::Sender) } else { fields.into_iter().next()? };
            if pinned.contains(&field) || !generator.set_word(&mut call, &field, word) {
                return None;
            }
            pinned.push(field);
        }
        Some(Self { call, pinned, place: place.clone() })
    }
}
