//! An [`Enabler`] is a call that may change the storage behind a guard: it grants a role, lists a token, or sets a mock's
//! answer. Enablers are guessed from the ABI, so they need no earlier success of the function.

use super::{blocked::Blocked, guard::Guards, place::Place, runner::RunnerParts};
use crate::{
    input::{CallId, CallTable, Field, FunctionKind, Generator, Position, Transaction, Type},
    world::environment::World,
};
use alloy_primitives::{Address, U256};
use rand::{Rng, RngExt, seq::SliceRandom};

/// A function is always tried while it changes the variable at least once in this many tries. Heuristic.
const PATIENCE: u32 = 4;
/// The most places of a blocked call for which enablers are guessed. Heuristic.
const MAX_PLACES: usize = 3;

#[derive(Debug)]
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
        let word_lists = if scope.calls.is_stand_in(place.slot.address) {
            answers(blocked, place.value_in(state))
        } else {
            words_to_pass(generator, blocked, place, place.value_in(state))
        };
        for function in likely_writers(scope.calls, guards, place, rng) {
            if function == blocked.call.call {
                continue;
            }
            let known = guards.writers.get(&function).filter(|writer| writer.variables.contains(&place.variable));
            let call =
                known.map_or_else(|| generator.ordinary_call(function, World::owner()), |writer| writer.call.clone());
            let count = enablers.len();
            enablers
                .extend(word_lists.iter().filter_map(|words| Enabler::passing(generator, call.clone(), words, place)));
            // It may compute the key itself.
            if known.is_some() && enablers.len() == count {
                enablers.push(Enabler { call, pinned: Vec::new(), place: place.clone() });
            }
        }
    }
    enablers
}

/// The enablers that pass an account, with or without the other keys of what a blocked call read.
pub(super) fn naming(parts: RunnerParts<'_>, blocked: &Blocked, account: Address) -> Vec<Enabler> {
    let RunnerParts { generator, guards, rng, .. } = parts;
    let word = account.into_word().into();
    let mut enablers: Vec<Enabler> = Vec::new();
    for place in blocked.places.iter().take(MAX_PLACES).chain(&blocked.last_reads) {
        let mut with_keys = place.keys.clone();
        if !with_keys.contains(&word) {
            with_keys.push(word);
        }
        for function in likely_writers(&generator.calls, guards, place, rng) {
            for words in [&with_keys[..], &[word]] {
                let call = generator.ordinary_call(function, World::owner());
                let enabler = Enabler::passing(generator, call, words, place);
                enablers.extend(enabler.filter(|new| enablers.iter().all(|known| known.call != new.call)));
            }
        }
    }
    enablers
}

/// The functions that have written a place's variable, and then the others of its contract.
fn likely_writers(calls: &CallTable, guards: &Guards, place: &Place, rng: &mut impl Rng) -> Vec<CallId> {
    let mut ranked = Vec::new();
    for &function in calls.state_changing() {
        if calls.property(function).is_some()
            || calls.function(function).kind != FunctionKind::Function
            || guards.excluded.contains(&function)
        {
            continue;
        }
        let known = guards.writers.get(&function);
        let has_written = known.is_some_and(|writer| writer.variables.contains(&place.variable));
        let is_of_contract = calls.instance(function.target).address == place.slot.address;
        // With other arguments, a known function may write other variables.
        let may_write = has_written || is_of_contract && (known.is_none() || rng.random_ratio(1, 8));
        let score = guards.guessed_writers.get(&(function, place.variable)).copied().unwrap_or_default();
        if may_write && score.is_worth_trying(PATIENCE, rng) {
            ranked.push((function, (!has_written, score.cost())));
        }
    }
    ranked.shuffle(rng);
    ranked.sort_by_key(|(_, rank)| *rank);
    ranked.into_iter().map(|(function, _)| function).collect()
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
    /// The call with each word in a parameter of its type. An account that fits none becomes the sender.
    fn passing(generator: &Generator, mut call: Transaction, words: &[U256], place: &Place) -> Option<Self> {
        let inputs = &generator.calls.function(call.call).inputs;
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
