//! Judges dependence on block values. A call runs again in the nearby blocks that a proposer or its sender can choose.
//! It depends on the block if other accounts are paid there, or if it stores or returns a pseudo-random number.

use super::judgement::{Judgement, first_violation, judged};
use crate::{
    attack::{Lab, Sighting},
    experiment::{Asset, Divergence, Intervention, Override, Record, Runner, Scenario, magnitude},
    proof::{Counterfactual, Moved, Mover, Place, RandomWord, Violation},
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
const MAX_SHIFT: i64 = 15;
/// The bits of a random number that was reduced to a range. Heuristic.
const DRAW_BITS: usize = 32;

/// A block in which the last call pays other accounts, and the transactions that show it. The recipient must alternate
/// from block to block, or depend on a hash of block values: a deadline changes it only once.
pub fn payout(lab: &mut Lab<'_>, mover: Mover, violation: &Violation) -> Judgement<(Moved, Vec<Transaction>)> {
    let Some(scenario) = lab.scenario() else { return Judgement::NotApplicable };
    if !scenario.calls[scenario.last()].is_plain() {
        return Judgement::NotApplicable;
    }
    let with_more_players = with_distinct_depositors(&scenario);
    let mut scenarios = vec![scenario];
    scenarios.extend(with_more_players);
    first_violation(scenarios, |scenario| judged(lab, |lab| judge_payout(lab, mover, scenario, violation)))
}

/// The scenario in which the senders take turns at each function that is called with ether, so that there are several
/// possible winners. `None` if that changes nothing.
fn with_distinct_depositors(scenario: &Scenario) -> Option<Scenario> {
    let senders = World::senders();
    let mut changed = scenario.clone();
    for (index, call) in changed.calls.iter_mut().enumerate() {
        if call.value.is_zero() {
            continue;
        }
        let turn = scenario.calls[..index].iter().filter(|earlier| earlier.call == call.call).count();
        call.sender = senders[turn % senders.len()];
    }
    (changed.calls != scenario.calls).then_some(changed)
}

/// Shifts the paying call, and then the latest calls that wrote storage which it reads.
fn judge_payout(
    lab: &mut Lab<'_>,
    mover: Mover,
    scenario: Scenario,
    violation: &Violation,
) -> Option<Judgement<(Moved, Vec<Transaction>)>> {
    let Sighting { run, failure } = lab.sighting(&scenario, violation)?;
    let token = if let FailureKind::TokenMove { token, .. } = failure.kind { Some(token) } else { None };
    let reads = &lab.runner.executor.observation().reads;
    let read_slots: Vec<(Address, U256)> = reads.iter().map(|read| (read.address, read.slot)).collect();

    let earlier_writers = (0..scenario.last()).rev().filter(|index| {
        let record = &run.records[*index];
        record.before.differs_at(&record.after, read_slots.iter().copied())
    });
    let mut deciding_calls = vec![scenario.last()];
    deciding_calls.extend(earlier_writers.take(MAX_DRAWS));

    for index in deciding_calls {
        if let Some(moved) = sweep(lab, mover, token, &run.records[index..]) {
            return Some(Judgement::Violated((moved, scenario.calls)));
        }
    }
    Some(Judgement::Held(()))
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

/// A word that rises and falls as a call is shifted further.
struct DrawnWord {
    draw: Draw,
    /// The slot that the word is stored in; `None` if the word is returned.
    slot: Option<SlotAccess>,
}

/// An instruction that reads a block value.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BlockRead {
    program: ProgramId,
    pc: u32,
    pub(crate) range: SourceRange,
    /// Whether the value is a block's hash or randomness, as opposed to its number or timestamp.
    pub(crate) is_random: bool,
}

/// The part of a call that sees a later block.
#[derive(Clone, Copy)]
enum Shift {
    WholeCall(Mover),
    OneRead(BlockRead),
}

impl Shift {
    /// Executes a call `by` seconds or blocks later.
    fn execute(self, executor: &mut Executor, before: &Snapshot, call: &Call, by: i64) -> Outcome {
        match self {
            Self::WholeCall(mover) => {
                let moment = mover.moved(call.moment, by);
                executor.execute(before, &Call { moment, ..call.clone() })
            }
            Self::OneRead(read) => {
                executor.shift_block_read(Some(((read.program, read.pc), by.unsigned_abs())));
                let outcome = executor.execute(before, call);
                executor.shift_block_read(None);
                outcome
            }
        }
    }
}

/// The draw that the last step makes from the block value that it reads at `place`, whether it uses that value as
/// entropy, and the word that differs in another block. A number or timestamp is shifted only there, since the same step may also check a deadline.
pub(crate) fn draw_at(lab: &mut Lab<'_>, mover: Mover, place: Place) -> Option<(Draw, bool, Option<RandomWord>)> {
    // A test's `setUp()` is many calls in one step, which would all be shifted. The inferred world runs each on its own.
    if lab.last.is_none() && lab.harness.observed_in().is_some() {
        return None;
    }
    lab.replay_last_step()?;
    let mut reads = last_reads(lab, mover);
    let read = *reads.iter().find(|read| read.range == (place.source, place.span))?;
    let has_other_reads = reads.len() > 1;
    reads.retain(|other| other.program == read.program);
    lab.draft.related = related_locations(&reads);

    let executor = &mut lab.runner.executor;
    let call = executor.last_call()?.clone();
    let before = executor.before().clone();
    let shift = if read.is_random { Shift::WholeCall(mover) } else { Shift::OneRead(read) };
    let mut is_entropy = read.is_random || hashes_block(mover, &executor.observation().preimages, call.moment);
    if is_entropy && !read.is_random && has_other_reads {
        // The hashed value may come from another read. It comes from this one if it shifts with it.
        executor.set_detailed(true);
        shift.execute(executor, &before, &call, MAX_SHIFT);
        executor.set_detailed(false);
        is_entropy = hashes_block(mover, &executor.observation().preimages, mover.moved(call.moment, MAX_SHIFT));
    }
    // Remainders of interest and rewards also rise and fall with time.
    if !is_entropy && mover == Mover::Seconds {
        return None;
    }

    let drawn = drawn_word(executor, shift)?;
    let word = random_word(executor, &before, &call, mover, drawn.slot);
    Some((drawn.draw, is_entropy, word))
}

/// The next block in which a call leaves another word in this slot, or without a slot returns another word.
fn random_word(
    executor: &mut Executor,
    before: &Snapshot,
    call: &Call,
    mover: Mover,
    slot: Option<SlotAccess>,
) -> Option<RandomWord> {
    let first = resulting_word(executor, before, call, slot)?;
    for by in 1..=MAX_SHIFT {
        let other_block = mover.moved(call.moment, by);
        let later_call = Call { moment: other_block, ..call.clone() };
        if resulting_word(executor, before, &later_call, slot).is_some_and(|word| word != first) {
            return Some(RandomWord { slot, other_block });
        }
    }
    None
}

/// The word that a successful call leaves in this slot, or without a slot returns.
fn resulting_word(executor: &mut Executor, before: &Snapshot, call: &Call, slot: Option<SlotAccess>) -> Option<U256> {
    let outcome = executor.execute(before, call);
    if outcome.status != Status::Success {
        return None;
    }
    match slot {
        Some(SlotAccess { address, slot }) => Some(executor.slot_after(address, slot)),
        None => returned_word(&outcome),
    }
}

fn returned_word(outcome: &Outcome) -> Option<U256> {
    outcome.output.get(..32).map(U256::from_be_slice)
}

/// The most serious draw that the executor's last call makes, judging by its results in the next blocks.
fn drawn_word(executor: &mut Executor, shift: Shift) -> Option<DrawnWord> {
    let call = executor.last_call()?.clone();
    let before = executor.before().clone();
    let mut written_slots = BTreeSet::new();
    let mut end_states = Vec::new();
    let mut returned_words = Vec::new();
    for by in 0..=MAX_SHIFT {
        let outcome = shift.execute(executor, &before, &call, by);
        if outcome.status != Status::Success {
            continue;
        }
        for (address, slot, ..) in before.changes(executor.after()) {
            written_slots.insert(SlotAccess { address, slot });
        }
        end_states.push(executor.after().clone());
        returned_words.extend(returned_word(&outcome));
    }

    if let Some(stored) = stored_draw(&written_slots, &end_states) {
        return Some(stored);
    }
    let bits = random_bits(&returned_words)?;
    (bits <= DRAW_BITS).then_some(DrawnWord { draw: Draw::ReturnsNumber, slot: None })
}

/// The most serious draw among slots whose words rise and fall from one state to the next.
fn stored_draw(slots: &BTreeSet<SlotAccess>, states: &[Snapshot]) -> Option<DrawnWord> {
    let mut draws = Vec::new();
    for &access in slots {
        let words: Vec<U256> = states.iter().map(|state| state.slot(access.address, access.slot)).collect();
        let Some(bits) = random_bits(&words) else { continue };
        let draw = if bits <= DRAW_BITS { Draw::StoresNumber } else { Draw::StoresWord };
        draws.push(DrawnWord { draw, slot: Some(access) });
    }
    draws.into_iter().min_by_key(|drawn| drawn.draw)
}

/// The number of bits in which the words differ, if they rise and fall repeatedly.
fn random_bits(words: &[U256]) -> Option<usize> {
    let mut rises = 0;
    let mut falls = 0;
    let mut differing_bits = U256::ZERO;
    for pair in words.windows(2) {
        match pair[0].cmp(&pair[1]) {
            Ordering::Less => rises += 1,
            Ordering::Greater => falls += 1,
            Ordering::Equal => {}
        }
        differing_bits |= pair[0] ^ pair[1];
    }
    (rises > 1 && falls > 1).then(|| differing_bits.count_ones())
}

/// The reads of the shifted block field in the executor's last call.
fn last_reads(lab: &Lab<'_>, mover: Mover) -> Vec<BlockRead> {
    let visits = lab.runner.executor.observation().blocks.iter();
    visits.flat_map(|visit| reads(&lab.harness.programs, visit.program, visit.block, mover)).collect()
}

/// The locations of reads for a finding, those of hashes and randomness first.
fn related_locations(reads: &[BlockRead]) -> Vec<(SourceRange, &'static str)> {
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
    let instructions = program.instructions_of(program.block(block));
    instructions.iter().filter_map(move |instruction| {
        if !opcodes.contains(&instruction.opcode) {
            return None;
        }
        let range = program.range(instruction.pc)?;
        let is_random = matches!(instruction.opcode, opcode::BLOCKHASH | opcode::DIFFICULTY);
        Some(BlockRead { program: id, pc: instruction.pc, range, is_random })
    })
}

/// The accounts that are paid if the deciding call runs in a certain block.
struct BlockPayout {
    moment: Moment,
    recipients: BTreeSet<Address>,
}

/// Runs the first of these calls in each nearby block. Returns the nearest block in which the last call pays other
/// accounts, if the recipients change often enough to rule out a deadline.
fn sweep(lab: &mut Lab<'_>, mover: Mover, token: Option<Address>, records: &[Rc<Record>]) -> Option<Moved> {
    let deciding = &records[0];
    let is_earlier_draw = records.len() > 1;
    let now = deciding.after.moment();
    let mut scenario = deciding.scenario();
    let run = lab.runner.run(&scenario)?;
    let reads = last_reads(lab, mover);
    if reads.is_empty() {
        return None;
    }
    if is_earlier_draw && drawn_word(&mut lab.runner.executor, Shift::WholeCall(mover)).is_none() {
        return None;
    }

    scenario.calls.extend(records[1..].iter().map(|record| record.transaction.clone()));
    let is_hashed = reads.iter().any(|read| read.is_random) || hashes_block(mover, &run.preimages, now);
    let mut payouts = BTreeMap::new();
    for (offset, moment) in mover.others(now, deciding.before.moment()).chain([(0, now)]) {
        let shifted = lab.vary(&scenario, &[Intervention::Override(0, Override::Block(moment))]);
        let shifted_run = lab.runner.run(&shifted)?;
        // Only the deciding call has to succeed. The claim of a prize may revert for the loser.
        if shifted_run.records[0].succeeded() {
            let mut recipients = recipients(&mut lab.runner, shifted_run.last(), token);
            if !is_hashed && !is_earlier_draw {
                recipients.retain(|account| !gets_one_token_unit(&mut lab.runner, shifted_run.last(), token, *account));
            }
            payouts.insert(offset, BlockPayout { moment, recipients });
        }
    }

    let needed_changes = if is_earlier_draw {
        // A claim by a hashed id works in one block only, which makes two changes.
        3
    } else if is_hashed {
        1
    } else {
        2
    };
    let alternates = |account| {
        let changes = count_changes(&payouts, account);
        // A period that opens and closes again has two deadlines.
        let is_period =
            changes == 2 && payouts.values().next().is_some_and(|first| !first.recipients.contains(&account));
        changes >= needed_changes && (is_hashed || !is_period)
    };
    if !ACTORS.iter().any(|actor| alternates(actor.address)) {
        return None;
    }
    let moved = nearest_difference(&payouts, token)?;

    // A test can move only its last call to another block.
    if !is_earlier_draw {
        let divergence = Divergence::Recipient { account: moved.who, token, block: moved.moment };
        lab.record(Counterfactual::of("in another block", divergence));
    }
    lab.draft.related = related_locations(&reads);
    Some(moved)
}

/// Whether an account gets the smallest unit of a fungible token. An amount that is computed from the time may round to that in
/// some blocks, and to nothing in others.
fn gets_one_token_unit(runner: &mut Runner<'_>, record: &Record, token: Option<Address>, account: Address) -> bool {
    token.is_some_and(|token| magnitude(runner.ledger(record).change(Asset::Erc20(token), account)) == U256::ONE)
}

/// How often an account changes between paid and unpaid from one block to the next.
fn count_changes(payouts: &BTreeMap<i64, BlockPayout>, account: Address) -> usize {
    let is_paid: Vec<bool> = payouts.values().map(|payout| payout.recipients.contains(&account)).collect();
    is_paid.windows(2).filter(|pair| pair[0] != pair[1]).count()
}

/// The nearest block with other recipients than the one at offset zero. Of two that are equally near, the later one.
fn nearest_difference(payouts: &BTreeMap<i64, BlockPayout>, token: Option<Address>) -> Option<Moved> {
    let actual = &payouts.get(&0)?.recipients;
    let differing = payouts.iter().filter(|(_, payout)| payout.recipients != *actual);
    let (&by, other) = differing.min_by_key(|(offset, _)| (offset.abs(), offset.is_negative()))?;

    let losers = actual.difference(&other.recipients);
    let winners = other.recipients.difference(actual);
    let who = *losers.chain(winners).next()?;
    Some(Moved { moment: other.moment, by, who, is_paid: actual.contains(&who), token })
}

/// The actors that a transaction pays in ether or in a token. The sender's `msg.value` is left aside.
pub(crate) fn recipients(runner: &mut Runner<'_>, record: &Record, token: Option<Address>) -> BTreeSet<Address> {
    let call = &record.transaction;
    let ledger = runner.ledger(record);
    let mut recipients = BTreeSet::new();
    for (asset, account, change) in ledger.entries() {
        if asset.token() == token && change.is_positive() {
            recipients.insert(account);
        }
    }
    // A sender that gets part of its `msg.value` back is paid, although its balance falls.
    let sender_change = magnitude(ledger.change(Asset::Ether, call.sender));
    if token.is_none() && record.succeeded() && sender_change < call.value {
        recipients.insert(call.sender);
    }
    recipients.retain(|account| is_actor(*account));
    recipients
}

/// Whether the last call hashes a block value other than to make a mapping key.
fn hashes_block(mover: Mover, preimages: &[Preimage], now: Moment) -> bool {
    let block_words = mover.words(now);
    for preimage in preimages {
        if !contains_any(&preimage.bytes, &block_words) || is_mapping_access(&preimage.bytes, &block_words) {
            continue;
        }
        // A hash that serves as a mapping key is an id.
        let is_id = preimages
            .iter()
            .any(|other| other.bytes.starts_with(&preimage.hash[..]) && is_mapping_access(&other.bytes, &block_words));
        if !is_id {
            return true;
        }
    }
    false
}

/// Whether hashed bytes are a key and a mapping's slot. That slot is a small number, but none of the block's values.
fn is_mapping_access(bytes: &[u8], block_words: &[B256]) -> bool {
    bytes.len() == 64 && bytes[32..56] == [0; 24] && !contains_any(&bytes[32..], block_words)
}

fn contains_any(bytes: &[u8], words: &[B256]) -> bool {
    words.iter().any(|word| has_part(bytes, word.as_slice()))
}

impl Mover {
    /// Other blocks with their offsets from `now`, the nearest first. None is earlier than `before`.
    pub(crate) fn others(self, now: Moment, before: Moment) -> impl Iterator<Item = (i64, Moment)> {
        let nearby = (1..=MAX_SHIFT).flat_map(|by| [by, -by]);
        // After a long wait, also a block in which the hashes had not expired yet.
        let waited = i64::try_from(now.number.saturating_sub(before.number)).unwrap_or(i64::MAX);
        let hashes_expired = self == Self::Blocks && waited > HASH_WINDOW;
        let before_expiry = hashes_expired.then(|| HASH_WINDOW / 2 - waited);

        let others = nearby.chain(before_expiry).map(move |by| (by, self.moved(now, by)));
        others.filter(move |(_, other)| other.timestamp >= before.timestamp && other.number >= before.number)
    }

    /// The block's values as words of 32 bytes, which contracts hash.
    fn words(self, now: Moment) -> Vec<B256> {
        match self {
            Self::Seconds => vec![B256::from(U256::from(now.timestamp))],
            Self::Blocks => {
                let number = B256::from(U256::from(now.number));
                let parent_hash = block_hash(now.number.saturating_sub(1));
                let mut words = vec![number, parent_hash];
                // Zero would match unrelated preimages.
                if !now.prevrandao.is_zero() {
                    words.push(B256::from(now.prevrandao));
                }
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
