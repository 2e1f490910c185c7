//! Cheatcodes for random values. In handlers and symbolic tests the fuzzer chooses them. Elsewhere they depend on the seed and
//! the number of earlier draws, so a replay gets the same values.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    returns, svm,
};
use crate::evm::{cheatcode_state::Cheats, hooks::Machine};
use alloy_primitives::{Address, Bytes, U256, keccak256};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha20Rng;
use std::sync::LazyLock;

/// The longest result of `randomBytes`. Heuristic.
const MAX_BYTES: usize = 1 << 20;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Random values",
    about: "In handlers and `check_…` tests, the values are inputs of the fuzzer. Elsewhere they depend on `fuzz.seed`, the arguments of the call and earlier draws.",
    cheatcodes: &[
        supported("randomUint()", "uint256", uint, "Any number."),
        supported(
            "randomUint(uint256,uint256)",
            "uint256",
            uint_between,
            "A number between two others, both included.",
        ),
        supported("randomUint(uint256)", "uint256", uint_of_bits, "A number of this many bits."),
        supported("randomInt()", "int256", int, "Any signed number."),
        supported("randomInt(uint256)", "int256", int_of_bits, "A signed number of this many bits."),
        supported("randomAddress()", "address", address, "Any account."),
        supported("randomBool()", "bool", boolean, "True or false."),
        supported("randomBytes(uint256)", "bytes", bytes, "This many bytes."),
        supported("randomBytes4()", "bytes4", bytes4, "Four bytes."),
        supported("randomBytes8()", "bytes8", bytes8, "Eight bytes."),
        supported("setSeed(uint256)", "", set_seed, "Restarts the draws from a seed."),
        supported("shuffle(uint256[])", "uint256[]", shuffle, "The numbers, shuffled."),
        supported("sort(uint256[])", "uint256[]", sort, "The numbers in order, the smallest first."),
        supported(
            "bound(uint256,uint256,uint256)",
            "uint256",
            bound,
            "Another number between the last two, near the first.",
        ),
        supported("bound(int256,int256,int256)", "int256", bound_int, ""),
    ],
};

/// The selectors of the cheatcodes that return a random value.
pub fn selectors() -> impl Iterator<Item = [u8; 4]> {
    static SELECTORS: LazyLock<Vec<[u8; 4]>> = LazyLock::new(|| {
        let draws = FAMILY.cheatcodes.iter().filter(|cheatcode| cheatcode.signature.starts_with("random"));
        draws.map(|cheatcode| keccak256(cheatcode.signature)[..4].try_into().expect("a hash has four bytes")).collect()
    });
    SELECTORS.iter().copied()
}

/// The gas per random word: the cost of a hash.
const DRAW_GAS: u64 = 36;

/// The next word: an input of the fuzzer if the transaction brings any, or else from the stream.
fn draw(call: &mut CheatCall<'_>) -> U256 {
    svm::next_input(call).unwrap_or_else(|| next_word(call.machine, call.cheats))
}

/// The next 32 bytes of the seed's ChaCha20 stream, which is what forge draws from.
pub(super) fn next_word(machine: &Machine, cheats: &mut Cheats) -> U256 {
    let state = cheats.state_mut();
    // Each fuzz run gets its own stream. With a fixed stream, the fuzzer would learn the values and pass them as
    // arguments.
    let arguments = machine.tx.data.get(4..).filter(|data| !data.is_empty() && machine.tx.kind.is_call());
    let run = arguments.map_or(U256::ZERO, |data| keccak256(data).into());
    let seed = state.seed.unwrap_or(machine.journaled_state.database.chain_or_forge().seed ^ run);
    let mut stream = ChaCha20Rng::from_seed(seed.to_be_bytes());
    stream.set_word_pos(8 * u128::from(state.drawn));
    state.drawn += 1;
    U256::from_limbs([(); 4].map(|()| stream.next_u64()))
}

/// A word from 0 to `most`.
fn draw_below(call: &mut CheatCall<'_>, most: U256) -> U256 {
    // The modulo bias is below range / 2^256.
    let word = draw(call);
    most.checked_add(U256::ONE).map_or(word, |count| word % count)
}

/// Returns a number, and logs it if the fuzzer has chosen it, since no argument shows it.
fn logged(call: &mut CheatCall<'_>, number: U256) -> Bytes {
    if svm::has_inputs(call) {
        call.machine.chain.recorder.log_console(format!("random number = {number}"));
    }
    returns::word(number)
}

fn uint(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let number = draw(call);
    Ok(logged(call, number))
}

fn between(call: &mut CheatCall<'_>, least: U256, most: U256) -> Answer {
    ensure(least <= most, "min must be less than or equal to max")?;
    let number = least + draw_below(call, most - least);
    Ok(logged(call, number))
}

fn uint_between(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    between(call, arguments.word(0)?, arguments.word(1)?)
}

fn bits(arguments: Arguments<'_>) -> Result<usize, CheatError> {
    let bits = arguments.word(0)?;
    let bits = usize::try_from(bits).ok().filter(|bits| *bits <= 256);
    bits.ok_or(CheatError::new("number of bits cannot exceed 256"))
}

fn uint_of_bits(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let bits = bits(arguments)?;
    let word = draw(call);
    Ok(returns::word(if bits == 0 { U256::ZERO } else { word >> (256 - bits) }))
}

fn int(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(draw(call)))
}

fn int_of_bits(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let bits = bits(arguments)?;
    let word = draw(call);
    Ok(returns::word(if bits == 0 { U256::ZERO } else { word.arithmetic_shr(256 - bits) }))
}

fn address(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::address(Address::from_word(draw(call).into())))
}

fn boolean(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::boolean(draw(call).bit(0)))
}

fn bytes(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let length = usize::try_from(arguments.word(0)?).ok().filter(|length| *length <= MAX_BYTES);
    let length = length.ok_or(CheatError::new("more than 1 MiB is asked for"))?;
    call.charge(DRAW_GAS * (length as u64).div_ceil(32))?;
    let mut bytes: Vec<u8> = Vec::with_capacity(length + 32);
    while bytes.len() < length {
        bytes.extend(draw(call).to_be_bytes::<32>());
    }
    bytes.truncate(length);
    Ok(returns::bytes(&bytes))
}

fn bytes4(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(draw(call) << 224))
}

fn bytes8(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(draw(call) << 192))
}

fn set_seed(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let seed = arguments.word(0)?;
    let state = call.cheats.state_mut();
    (state.seed, state.drawn) = (Some(seed), 0);
    Ok(returns::nothing())
}

fn shuffle(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let mut words = arguments.words(0)?;
    call.charge(DRAW_GAS * words.len() as u64)?;
    for at in (1..words.len()).rev() {
        let other = draw_below(call, U256::from(at));
        words.swap(at, other.saturating_to());
    }
    Ok(returns::list(words.into_iter()))
}

fn sort(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let mut words = arguments.words(0)?;
    words.sort_unstable();
    Ok(returns::list(words.into_iter()))
}

fn bound(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let [current, least, most] = [arguments.word(0)?, arguments.word(1)?, arguments.word(2)?];
    if least >= most || current < least || current > most {
        return Err(CheatError::new(format!("cannot bound {current} in [{least}, {most}] range")));
    }
    between(call, least, most)
}

fn bound_int(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let [current, least, most] = [arguments.int(0)?, arguments.int(1)?, arguments.int(2)?];
    if least >= most || current < least || current > most {
        return Err(CheatError::new(format!("cannot bound {current} in [{least}, {most}] range")));
    }
    let range = most.into_raw().wrapping_sub(least.into_raw());
    Ok(returns::word(least.into_raw().wrapping_add(draw_below(call, range))))
}
