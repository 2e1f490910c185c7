//! Shifts a call to other blocks that a proposer or the sender can choose.

use super::judgement::{Judgement, first_violation, judged};
use crate::{
    attack::{Lab, Sighting},
    experiment::{Asset, Divergence, Intervention, Override, Record, Runner, magnitude},
    witness::{Counterfactual, Moved, Mover, Place, RandomWord, Violation},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::{
    code::{BlockId, ProgramId, Programs},
    evm::{Call, Executor, FailureKind, Moment, Outcome, Preimage, SlotAccess, Snapshot, Status, block_hash},
};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    input::{Transaction, packed::has_part},
    world::{ACTORS, World, is_actor},
};
use revm::bytecode::opcode;
use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

/// The maximum number of earlier calls to try as the random draw that decides a later payout. Heuristic.
const MAX_DRAWS: usize = 2;
/// Blocks after which `blockhash` returns zero.
const HASH_WINDOW: i64 = 256;
/// The seconds or blocks by which a proposer or a sender can shift a call. Heuristic.
const MOST: i64 = 15;

/// The bits of a random number that was reduced to a range. Heuristic.
const DRAW_BITS: usize = 32;

/// A block in which the last call pays other accounts, and the transactions that show it. The recipient must alternate
/// from block to block, or depend on a hash of block values: a deadline changes it only once.
pub fn payout(lab: &mut Lab<'_>, mover: Mover, violation: &Violation) -> Judgement<(Moved, Vec<Transaction>)> {
    let Some(scenario) = lab.scenario().filter(|it| it.calls[it.last()].is_plain()) else {
        return Judgement::NotApplicable;
    };
    // Equal deposits come from different accounts, so that there are several possible winners.
    let (senders, mut spread) = (World::senders(), scenario.clone());
    for (at, call) in spread.calls.iter_mut().enumerate().filter(|(_, call)| !call.value.is_zero()) {
        call.sender = senders[scenario.calls[..at].iter().filter(|it| it.call == call.call).count() % senders.len()];
    }
    let spread = (spread.calls != scenario.calls).then_some(spread);
    first_violation([scenario].into_iter().chain(spread), |scenario| {
        judged(lab, |lab| {
            let Sighting { run, failure } = lab.sighting(&scenario, violation)?;
            let token = if let FailureKind::TokenMove { token, .. } = failure.kind { Some(token) } else { None };
            let reads: Vec<_> =
                lab.runner.executor.observation().reads.iter().map(|read| (read.address, read.slot)).collect();
            let writes =
                |at: &usize| run.records[*at].before.differs_at(&run.records[*at].after, reads.iter().copied());
            let mut deciding =
                [scenario.last()].into_iter().chain((0..scenario.last()).rev().filter(writes).take(MAX_DRAWS));
            let moved = deciding.find_map(|at| sweep(lab, mover, token, &run.records[at..]));
            Some(Judgement::of(moved.map(|it| (it, scenario.calls))))
        })
    })
}

/// A call's use of a pseudo-random value, most serious first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Draw {
    /// The call stores a small number, such as a roll or a count of wins.
    StoresNumber,
    /// The call stores a wide number, which may be a seed or only an id.
    StoresWord,
    ReturnsNumber,
}

/// An instruction that reads a block value.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BlockRead {
    at: (ProgramId, u32),
    pub(crate) range: SourceRange,
    /// Whether the value is a block's hash or randomness, as opposed to its number or timestamp.
    pub(crate) is_random: bool,
}

/// The draw that the last step makes from the block value that it reads at `place`, and whether it uses that value as
/// entropy. A number or timestamp is shifted only there, since the same step may also check a deadline.
pub(crate) fn draw_at(lab: &mut Lab<'_>, mover: Mover, place: Place) -> Option<(Draw, bool)> {
    // A test's `setUp()` is many calls in one step, which would all be shifted. The inferred world runs each on its own.
    if lab.last.is_none() && lab.harness.observed_in().is_some() {
        return None;
    }
    lab.replay_last_step()?;
    let mut reads = last_reads(lab, mover);
    let read = *reads.iter().find(|read| read.range == (place.source, place.span))?;
    let reads_elsewhere = reads.len() > 1;
    reads.retain(|it| it.at.0 == read.at.0);
    lab.witness.related = related(&reads);
    let executor = &mut lab.runner.executor;
    let (call, before) = (executor.last_call()?.clone(), executor.before().clone());
    if read.is_random {
        let (draw, slot) = draw(executor, mover)?;
        lab.witness.random_word = random_word(executor, (&before, &call), mover, slot);
        return Some((draw, true));
    }
    let shifted = |executor: &mut Executor, before: &Snapshot, call: &Call, by: i64| {
        executor.shift_block_read(Some((read.at, by.unsigned_abs())));
        let outcome = executor.execute(before, call);
        executor.shift_block_read(None);
        outcome
    };
    let mut is_entropy = hashes_block(mover, &executor.observation().preimages, call.moment);
    if is_entropy && reads_elsewhere {
        executor.set_detailed(true);
        shifted(executor, &before, &call, MOST);
        executor.set_detailed(false);
        is_entropy = hashes_block(mover, &executor.observation().preimages, mover.moved(call.moment, MOST));
    }
    // Remainders of interest and rewards also rise and fall with time.
    if !is_entropy && mover == Mover::Seconds {
        return None;
    }
    let (draw, slot) = draw_under(executor, shifted)?;
    lab.witness.random_word = random_word(executor, (&before, &call), mover, slot);
    Some((draw, is_entropy))
}

/// The next block in which a call leaves another word in this slot, or without one returns another.
fn random_word(
    executor: &mut Executor,
    (before, call): (&Snapshot, &Call),
    mover: Mover,
    slot: Option<SlotAccess>,
) -> Option<RandomWord> {
    let mut word_at = |moment| {
        let outcome = executor.execute(before, &Call { moment, ..call.clone() });
        let returned = || outcome.output.get(..32).map(U256::from_be_slice);
        let word = slot.map_or_else(returned, |it| Some(executor.slot_after(it.address, it.slot)));
        word.filter(|_| outcome.status == Status::Success)
    };
    let first = word_at(call.moment)?;
    let mut later = (1..=MOST).map(|by| mover.moved(call.moment, by));
    Some(RandomWord { slot, other_block: later.find(|it| word_at(*it).is_some_and(|word| word != first))? })
}

/// The draw that the executor's last call makes over the next blocks.
fn draw(executor: &mut Executor, mover: Mover) -> Option<(Draw, Option<SlotAccess>)> {
    draw_under(executor, |executor, before, call, by| {
        executor.execute(before, &Call { moment: mover.moved(call.moment, by), ..call.clone() })
    })
}

/// A word that the executor's last call stores or returns, and that rises and falls as the call is shifted further, with
/// its slot.
fn draw_under(
    executor: &mut Executor,
    shifted: impl Fn(&mut Executor, &Snapshot, &Call, i64) -> Outcome,
) -> Option<(Draw, Option<SlotAccess>)> {
    let (call, before) = (executor.last_call()?.clone(), executor.before().clone());
    let (mut slots, mut ends, mut returned) = (BTreeSet::new(), Vec::new(), Vec::new());
    for by in 0..=MOST {
        let outcome = shifted(executor, &before, &call, by);
        if outcome.status == Status::Success {
            slots.extend(before.changes(executor.after()).into_iter().map(|change| (change.0, change.1)));
            ends.push(executor.after().clone());
            returned.extend(outcome.output.get(..32).map(U256::from_be_slice));
        }
    }
    let stored = slots.into_iter().filter_map(|(address, slot)| {
        let bits = random_bits(&Vec::from_iter(ends.iter().map(|end| end.slot(address, slot))))?;
        Some((
            if bits <= DRAW_BITS { Draw::StoresNumber } else { Draw::StoresWord },
            Some(SlotAccess { address, slot }),
        ))
    });
    let returned = || random_bits(&returned).filter(|bits| *bits <= DRAW_BITS).map(|_| (Draw::ReturnsNumber, None));
    stored.min_by_key(|(draw, _)| *draw).or_else(returned)
}

/// The number of bits in which the words differ, if they rise and fall repeatedly.
fn random_bits(words: &[U256]) -> Option<usize> {
    let count = |way| words.windows(2).filter(|pair| pair[0].cmp(&pair[1]) == way).count();
    let differing = words.windows(2).fold(U256::ZERO, |bits, pair| bits | (pair[0] ^ pair[1]));
    (count(Ordering::Less) > 1 && count(Ordering::Greater) > 1).then(|| differing.count_ones())
}

/// The reads of the shifted block field in the executor's last call.
fn last_reads(lab: &Lab<'_>, mover: Mover) -> Vec<BlockRead> {
    let visits = lab.runner.executor.observation().blocks.iter();
    visits.flat_map(|visit| reads(&lab.harness.programs, visit.program, visit.block, mover)).collect()
}

fn related(reads: &[BlockRead]) -> Vec<(SourceRange, &'static str)> {
    let ranges = BTreeSet::from_iter(reads.iter().map(|read| (!read.is_random, read.range)));
    ranges.into_iter().map(|(_, range)| (range, "the deciding call reads this block value")).collect()
}

/// The instructions of a basic block that read the shifted block field.
pub(crate) fn reads(
    programs: &Programs,
    id: ProgramId,
    block: BlockId,
    mover: Mover,
) -> impl Iterator<Item = BlockRead> {
    let program = programs.get(id);
    let opcodes: &[u8] = match mover {
        Mover::Seconds => &[opcode::TIMESTAMP],
        Mover::Blocks => &[opcode::NUMBER, opcode::BLOCKHASH, opcode::DIFFICULTY],
    };
    let instructions = program
        .instructions_of(program.block(block))
        .iter()
        .filter(|instruction| opcodes.contains(&instruction.opcode));
    instructions.filter_map(move |it| {
        let is_random = matches!(it.opcode, opcode::BLOCKHASH | opcode::DIFFICULTY);
        Some(BlockRead { at: (id, it.pc), range: program.range(it.pc)?, is_random })
    })
}

/// Shifts the block of the first of these calls, and looks at the recipients of the last.
fn sweep(lab: &mut Lab<'_>, mover: Mover, token: Option<Address>, records: &[Rc<Record>]) -> Option<Moved> {
    let (shifted, mut scenario) = (&records[0], records[0].scenario());
    let (run, now) = (lab.runner.run(&scenario)?, shifted.after.moment());
    let (reads, is_draw) = (last_reads(lab, mover), records.len() > 1);
    let is_hashed = reads.iter().any(|read| read.is_random) || hashes_block(mover, &run.preimages, now);
    if reads.is_empty() || is_draw && draw(&mut lab.runner.executor, mover).is_none() {
        return None;
    }
    scenario.calls.extend(records[1..].iter().map(|record| record.transaction.clone()));
    let mut paid = BTreeMap::new();
    for (by, moment) in mover.others(now, shifted.before.moment()).chain([(0, now)]) {
        let run = lab.runner.run(&lab.vary(&scenario, &[Intervention::Override(0, Override::Block(moment))]))?;
        // The claim of a prize may revert for the loser.
        if run.records[0].succeeded() {
            paid.insert(by, (moment, recipients(&mut lab.runner, run.last(), token)));
        }
    }
    let changes = |account| {
        paid.values()
            .zip(paid.values().skip(1))
            .filter(|(one, next)| one.1.contains(account) != next.1.contains(account))
            .count()
    };
    // A claim by a hashed id works in one block only, which makes two changes.
    let needed = if is_draw { 3 } else { 2 - usize::from(is_hashed) };
    let (_, here) = paid.get(&0).filter(|_| ACTORS.iter().any(|actor| changes(&actor.address) >= needed))?;
    let (by, (moment, there)) =
        paid.iter().filter(|(_, it)| it.1 != *here).min_by_key(|(by, _)| (by.abs(), **by < 0))?;
    let who = *here.difference(there).chain(there.difference(here)).next()?;
    // A test can move only its last call to another block.
    if !is_draw {
        lab.prove(Counterfactual::of(
            "in another block",
            Divergence::Recipient { account: who, token, block: *moment },
        ));
    }
    lab.witness.related = related(&reads);
    Some(Moved { moment: *moment, by: *by, who, is_paid: here.contains(&who), token })
}

/// The actors that a transaction pays in ether or in a token. The sender's `msg.value` is left aside.
pub(crate) fn recipients(runner: &mut Runner<'_>, record: &Record, token: Option<Address>) -> BTreeSet<Address> {
    let (Transaction { sender, value, .. }, ledger) = (&record.transaction, runner.ledger(record));
    let gains = ledger.entries().filter(|(asset, _, change)| asset.token() == token && change.is_positive());
    let is_refunded = token.is_none() && record.succeeded() && magnitude(ledger.change(Asset::Ether, *sender)) < *value;
    gains.map(|(_, account, _)| account).chain(is_refunded.then_some(*sender)).filter(|it| is_actor(*it)).collect()
}

/// Whether the last call hashes a block value other than to make a mapping key.
fn hashes_block(mover: Mover, preimages: &[Preimage], now: Moment) -> bool {
    let words = mover.words(now);
    let has = |bytes: &[u8]| words.iter().any(|word| has_part(bytes, word.as_slice()));
    let is_key = |bytes: &[u8]| bytes.len() == 64 && bytes[32..56] == [0; 24] && !has(&bytes[32..]);
    let is_id =
        |hash: &B256| preimages.iter().any(|preimage| preimage.bytes.starts_with(&hash[..]) && is_key(&preimage.bytes));
    preimages.iter().any(|preimage| has(&preimage.bytes) && !is_key(&preimage.bytes) && !is_id(&preimage.hash))
}

impl Mover {
    /// Other blocks with their offsets from `now`, the nearest first. None is earlier than `before`.
    pub(crate) fn others(self, now: Moment, before: Moment) -> impl Iterator<Item = (i64, Moment)> {
        // After a long wait, also a block in which the hashes had not expired yet.
        let waited = i64::try_from(now.number.saturating_sub(before.number)).unwrap_or(i64::MAX);
        let in_time = (self == Self::Blocks && waited > HASH_WINDOW).then(|| HASH_WINDOW / 2 - waited);
        let others = (1..=MOST).flat_map(|by| [by, -by]).chain(in_time).map(move |by| (by, self.moved(now, by)));
        others.filter(move |(_, other)| other.timestamp >= before.timestamp && other.number >= before.number)
    }

    /// The block's values as words of 32 bytes, which contracts hash.
    fn words(self, now: Moment) -> Vec<B256> {
        let word = |number: u64| B256::from(U256::from(number));
        match self {
            Self::Seconds => vec![word(now.timestamp)],
            Self::Blocks => {
                let mut words = vec![word(now.number), block_hash(now.number.saturating_sub(1))];
                // Zero would match unrelated preimages.
                words.extend((!now.prevrandao.is_zero()).then(|| B256::from(now.prevrandao)));
                words
            }
        }
    }

    /// The block environment shifted by `by` seconds or blocks.
    fn moved(self, now: Moment, by: i64) -> Moment {
        match self {
            Self::Seconds => Moment { timestamp: now.timestamp.saturating_add_signed(by), ..now },
            Self::Blocks => {
                let number = now.number.saturating_add_signed(by);
                let prevrandao = alloy_primitives::keccak256(number.to_be_bytes()).into();
                Moment { number, prevrandao, ..now }
            }
        }
    }
}
