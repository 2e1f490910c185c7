//! An [`Observation`] is the record of one transaction: its path, the branches it decided, the state it touched, the calls it
//! made, and where it failed. It holds facts. Oracles decide what they mean.

use super::{call_tree::CallTree, placed_write::PlacedWrite, wrap::Wrap};
use crate::code::{BlockId, Derivation, ProgramId};
use alloy_primitives::{Address, B256, U256};

/// The most branches recorded per transaction, so that a loop cannot exhaust memory. Later branches affect only the
/// path hash. Heuristic.
pub const MAX_BRANCHES: usize = 8192;
/// Steps of the trace recorded per transaction: the length to which the paper bounds its prefixes, in instructions
/// (§5). A block has at least one instruction.
pub const MAX_TRACE: usize = 8192;

/// The most comparisons recorded per transaction; the oldest are dropped. Heuristic.
pub(super) const MAX_COMPARISONS: usize = 1024;

/// How the operands of a branch were compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Operator {
    /// `left == right`
    Equal,
    /// `left != right`: SUB or XOR in front of a JUMPI, or a word tested against zero
    Differ,
    /// `left < right`, unsigned
    Less,
    /// `left > right`, unsigned
    Greater,
    /// `left < right`, signed
    SignedLess,
    /// `left > right`, signed
    SignedGreater,
}

/// One executed JUMPI.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Branch {
    /// The program.
    pub program: ProgramId,
    /// The byte offset of the JUMPI.
    pub pc: u32,
    /// Whether the jump was taken.
    pub taken: bool,
    /// The comparison; `negated` tells whether a true comparison means "not taken".
    pub operator: Operator,
    /// Whether the comparison was negated before the JUMPI.
    pub negated: bool,
    /// Whether the JUMPI maps to source code; false in the dispatcher and in compiler-generated code.
    pub in_source: bool,
    /// Left operand.
    pub left: U256,
    /// Right operand.
    pub right: U256,
}

impl Branch {
    /// Whether the comparison held.
    pub fn held(&self) -> bool {
        self.taken != self.negated
    }

    /// The branch distance (HARVEY §IV-C): the smallest operand change that flips the branch, so at least 1. It is
    /// exact in 256 bits, and saturates if `|left - right| + 1` is 2^256.
    pub fn cost(&self) -> U256 {
        self.operator.cost(self.left, self.right, self.held())
    }
}

impl Operator {
    /// Whether the relation holds between `left` and `right`.
    #[inline(always)]
    pub fn holds(self, left: U256, right: U256) -> bool {
        match self {
            Self::Equal => left == right,
            Self::Differ => left != right,
            Self::Less => left < right,
            Self::Greater => left > right,
            Self::SignedLess => by_sign(left) < by_sign(right),
            Self::SignedGreater => by_sign(left) > by_sign(right),
        }
    }

    /// The smallest operand change that flips the result of `holds`.
    pub(super) fn cost(self, left: U256, right: U256, held: bool) -> U256 {
        let one = U256::from(1);
        let order = |less: U256, greater: U256| {
            if held { greater.saturating_sub(less) } else { less.saturating_sub(greater).saturating_add(one) }
        };
        match self {
            Self::Equal | Self::Differ if left == right => one,
            Self::Equal | Self::Differ => left.abs_diff(right),
            Self::Less => order(left, right),
            Self::Greater => order(right, left),
            Self::SignedLess => order(by_sign(left), by_sign(right)),
            Self::SignedGreater => order(by_sign(right), by_sign(left)),
        }
    }
}

/// Signed order is unsigned order with the sign bit flipped.
fn by_sign(word: U256) -> U256 {
    word ^ (U256::from(1) << 255)
}

/// The first time that a transaction entered a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockVisit {
    /// The program.
    pub program: ProgramId,
    /// The block.
    pub block: BlockId,
}

/// One step of a transaction's trace.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum TraceStep {
    /// A frame started, at the top level or in a subcall. `None` if its code is not from the build.
    Enter(Option<ProgramId>),
    /// The frame entered a block, the first one included.
    Block(BlockId),
    /// The frame ended; `true` if it succeeded.
    Leave(bool),
    /// A call returned without a frame of its own, as calls of precompiles and of accounts without code do. The flag tells
    /// whether it succeeded.
    CallWithoutFrame(bool),
}

/// A storage slot that was read or written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SlotAccess {
    /// The account.
    pub address: Address,
    /// The slot.
    pub slot: U256,
}

/// A word that was stored, whether or not the transaction was reverted later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SlotWrite {
    /// The account.
    pub address: Address,
    /// The slot.
    pub slot: U256,
    /// The word that is stored.
    pub value: U256,
    /// The program and pc of the SSTORE; `None` in code from outside the build.
    pub at: Option<(ProgramId, u32)>,
    /// The number of branches recorded before the write.
    pub branches: u32,
}

/// The input of a KECCAK256, kept in detailed runs to name slots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Preimage {
    /// The hash.
    pub hash: B256,
    /// The input.
    pub bytes: Vec<u8>,
}

/// A payment that exceeds the payer's balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unpaid {
    /// The paying contract.
    pub payer: Address,
    /// The shortfall, in wei.
    pub missing: U256,
}

/// A comparison that was executed, whatever its result was used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Comparison {
    /// The program.
    pub program: ProgramId,
    /// The byte offset of the comparing instruction.
    pub pc: u32,
    /// The top stack operand.
    pub left: U256,
    /// The second stack operand.
    pub right: U256,
}

/// A trace event for the oracles: a failure, or a successful operation of interest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FailureKind {
    /// The frame raised `Panic(code)`, as opposed to bubbling it up from a callee.
    Panic(u64),
    /// INVALID.
    Invalid,
    /// An `AssertionFailed` event. Dropped on revert.
    Event,
    /// A write that matches the [`WriteWatch`](super::WriteWatch) of this name. Dropped on revert.
    Write(&'static str),
    /// A call to an EOA or to a [`Scripted`](super::Scripted) account. Dropped on revert.
    CallOut {
        /// The caller.
        account: Address,
        /// The callee.
        to: Address,
        /// Whether the call sends ether.
        pays: bool,
        /// Whether the call has calldata.
        speaks: bool,
        /// Whether the callee gets more gas than the stipend of `transfer` and `send`.
        may_act: bool,
    },
    /// A token transfer to the sender, seen as a call or an event
    /// ([`Instruments::token_moves`](super::Instruments::token_moves)). Dropped on revert.
    TokenMove {
        /// The contract that made the call or emitted the event.
        account: Address,
        /// The token.
        token: Address,
        /// The previous holder.
        from: Address,
        /// The recipient.
        to: Address,
    },
    /// A failed call after which the caller continued
    /// ([`Instruments::failed_calls`](super::Instruments::failed_calls)). Dropped on revert.
    FailedCall {
        /// The caller.
        account: Address,
        /// The callee.
        to: Address,
        /// Whether the call sends ether.
        pays: bool,
    },
    /// A callee of the build reverted without a panic, and none of its own calls had failed
    /// ([`Instruments::refusals`](super::Instruments::refusals)).
    Refused {
        /// The caller.
        account: Address,
        /// The reverting callee.
        by: Address,
    },
    /// A jump to an invalid destination ([`Instruments::jumps`](super::Instruments::jumps)).
    WildJump {
        /// The jump destination.
        to: U256,
    },
    /// A delegatecall to untrusted code ([`Instruments::delegates`](super::Instruments::delegates)). Dropped on revert.
    Delegate {
        /// The account whose storage is used.
        account: Address,
        /// The account whose code runs.
        code: Address,
    },
    /// A SELFDESTRUCT of a contract that predates the transaction. Dropped on revert.
    Destroy {
        /// The contract.
        account: Address,
        /// The beneficiary.
        heir: Address,
    },
    /// A write to a watched slot by delegatecalled code
    /// ([`Instruments::delegated_writes`](super::Instruments::delegated_writes)). Dropped on revert.
    DelegatedWrite {
        /// The account whose storage is written.
        account: Address,
        /// The slot.
        slot: U256,
        /// The slot's derivation from a watched slot; `None` if the slot itself is watched.
        derivation: Option<Derivation>,
    },
    /// A call of an unsupported cheatcode, which reverted.
    Cheatcode {
        /// The cheatcode; empty if its name is not known.
        name: &'static str,
        /// The first four bytes of the calldata.
        selector: [u8; 4],
    },
    /// An overflow in unchecked arithmetic ([`Instruments::arithmetic`](super::Instruments::arithmetic)). Dropped on
    /// revert.
    Wrap(Wrap),
    /// A change to a colliding slot ([`Instruments::contests`](super::Instruments::contests)). Dropped on revert.
    PlacedWrite(PlacedWrite),
}

impl FailureKind {
    /// Whether the event is dropped if its frame or an enclosing one reverts.
    pub(super) fn is_dropped_on_revert(self) -> bool {
        match self {
            Self::Panic(_) | Self::Invalid | Self::WildJump { .. } | Self::Refused { .. } | Self::Cheatcode { .. } => {
                false
            }
            Self::Event
            | Self::Write(_)
            | Self::CallOut { .. }
            | Self::TokenMove { .. }
            | Self::FailedCall { .. }
            | Self::Delegate { .. }
            | Self::Destroy { .. }
            | Self::DelegatedWrite { .. }
            | Self::Wrap(_)
            | Self::PlacedWrite(_) => true,
        }
    }

    /// Whether two events at one instruction are duplicates, ignoring computed values.
    pub(super) fn is_like(self, other: Self) -> bool {
        match (self, other) {
            (Self::Wrap(_), Self::Wrap(_)) | (Self::WildJump { .. }, Self::WildJump { .. }) => true,
            (Self::PlacedWrite(one), Self::PlacedWrite(other)) => one.is_like(&other),
            // Writes to different keys of one mapping are duplicates.
            (
                Self::DelegatedWrite { account: one, derivation: Some(derivation), .. },
                Self::DelegatedWrite { account: other, derivation: Some(other_derivation), .. },
            ) => one == other && derivation == other_derivation,
            _ => self == other,
        }
    }

    /// The event with addresses and jump targets zeroed, for comparing by kind.
    pub fn without_accounts(self) -> Self {
        let (account, code, heir, token, from, to) = Default::default();
        match self {
            Self::CallOut { pays, speaks, may_act, .. } => Self::CallOut { account, to, pays, speaks, may_act },
            Self::TokenMove { .. } => Self::TokenMove { account, token, from, to },
            Self::FailedCall { pays, .. } => Self::FailedCall { account, to, pays },
            Self::Refused { .. } => Self::Refused { account, by: heir },
            Self::WildJump { .. } => Self::WildJump { to: U256::ZERO },
            Self::Delegate { .. } => Self::Delegate { account, code },
            Self::Destroy { .. } => Self::Destroy { account, heir },
            Self::DelegatedWrite { slot, derivation, .. } => {
                let slot = if derivation.is_some() { U256::ZERO } else { slot };
                Self::DelegatedWrite { account, slot, derivation }
            }
            Self::PlacedWrite(_) => Self::PlacedWrite(PlacedWrite::any()),
            Self::Panic(_) | Self::Invalid | Self::Event | Self::Write(_) | Self::Cheatcode { .. } | Self::Wrap(_) => {
                self
            }
        }
    }

    /// The affected account.
    pub fn affected(self) -> Option<Address> {
        match self {
            Self::CallOut { account, .. }
            | Self::TokenMove { account, .. }
            | Self::FailedCall { account, .. }
            | Self::Refused { account, .. }
            | Self::Delegate { account, .. }
            | Self::Destroy { account, .. }
            | Self::DelegatedWrite { account, .. }
            | Self::PlacedWrite(PlacedWrite { account, .. }) => Some(account),
            Self::Panic(_)
            | Self::Invalid
            | Self::Event
            | Self::Write(_)
            | Self::Cheatcode { .. }
            | Self::Wrap(_)
            | Self::WildJump { .. } => None,
        }
    }

    /// The counterparty: the callee, the delegatecall target or the recipient.
    pub fn decisive(self) -> Option<Address> {
        match self {
            Self::CallOut { to, .. } | Self::TokenMove { to, .. } | Self::FailedCall { to, .. } => Some(to),
            Self::Refused { by, .. } => Some(by),
            Self::Delegate { code, .. } => Some(code),
            Self::Destroy { heir, .. } => Some(heir),
            Self::Panic(_)
            | Self::Invalid
            | Self::Event
            | Self::Write(_)
            | Self::DelegatedWrite { .. }
            | Self::Cheatcode { .. }
            | Self::Wrap(_)
            | Self::PlacedWrite(_)
            | Self::WildJump { .. } => None,
        }
    }
}

/// A failure in a frame of the build's own code, at any depth.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The kind of event.
    pub kind: FailureKind,
    /// The program.
    pub program: ProgramId,
    /// The pc of the instruction.
    pub pc: u32,
    /// Depth of the frame, 0 for the first.
    pub depth: u32,
    /// The first four bytes of the frame's calldata: which function was called.
    pub selector: Option<[u8; 4]>,
    /// Blocks that the frame entered before it failed, the failing one last. Only the latest are kept.
    pub history: Vec<BlockId>,
}

/// The record of one transaction.
#[derive(Debug, Default)]
pub struct Observation {
    /// Hash over (program, pc, taken) of every JUMPI, across calls.
    pub path: u64,
    /// Hash over the set of (program, pc, taken), without order and count.
    pub edges: u64,
    /// The number of executed JUMPIs.
    pub length: u64,
    /// The first [`MAX_BRANCHES`] executed JUMPIs.
    pub branches: Vec<Branch>,
    /// Blocks in the order of their first entry.
    pub blocks: Vec<BlockVisit>,
    /// Slots read.
    pub reads: Vec<SlotAccess>,
    /// Slots written, reverted writes included.
    pub writes: Vec<SlotWrite>,
    /// The call tree; only in detailed runs, or if an instrument needs it.
    pub calls: CallTree,
    /// Failures, in order.
    pub failures: Vec<Failure>,
    /// Hashes computed; only in detailed runs.
    pub preimages: Vec<Preimage>,
    /// Its first [`MAX_TRACE`] steps; only in detailed runs.
    pub trace: Vec<TraceStep>,
    /// Its latest comparisons, in order; only in detailed runs.
    pub comparisons: std::collections::VecDeque<Comparison>,
    /// Its `console.log` lines, up to a limit; only with cheatcodes.
    pub console: Vec<String>,
    /// The first accounts without code on which the build's code ran EXTCODESIZE or a call with calldata, even in
    /// reverted frames; only with [`Instruments::calls_out`](super::Instruments::calls_out).
    pub codeless: Vec<Address>,
    /// The first payment that failed since its payer has too little ether; only with
    /// [`Instruments::calls_out`](super::Instruments::calls_out).
    pub unpaid: Option<Unpaid>,
    /// Whether forge's `isolate` could change this run of a test: it depends on gas, on a nonce, or on transient storage that an
    /// earlier call left.
    pub may_depend_on_isolation: bool,
}

impl Observation {
    /// Every block of the build's code in the trace, in execution order and with repetitions.
    pub fn entered(&self) -> Vec<(ProgramId, BlockId)> {
        let (mut open, mut entered) = (Vec::new(), Vec::new());
        for step in &self.trace {
            match step {
                TraceStep::Enter(program) => open.push(*program),
                TraceStep::Leave(_) => drop(open.pop()),
                TraceStep::CallWithoutFrame(_) => {}
                TraceStep::Block(block) => {
                    entered.extend(open.last().copied().flatten().map(|program| (program, *block)));
                }
            }
        }
        entered
    }

    /// Whether an unsupported cheatcode was called.
    pub fn lacks_cheatcode(&self) -> bool {
        self.failures.iter().any(|failure| matches!(failure.kind, FailureKind::Cheatcode { .. }))
    }

    pub(super) fn clear(&mut self) {
        (self.path, self.edges, self.length) = (0, 0, 0);
        self.branches.clear();
        self.blocks.clear();
        self.reads.clear();
        self.writes.clear();
        self.calls.clear();
        self.failures.clear();
        self.preimages.clear();
        self.trace.clear();
        self.comparisons.clear();
        self.console.clear();
        self.codeless.clear();
        self.unpaid = None;
        self.may_depend_on_isolation = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn branch(operator: Operator, left: U256, right: U256, held: bool) -> Branch {
        Branch { program: ProgramId(0), pc: 0, taken: held, operator, negated: false, in_source: true, left, right }
    }

    #[test]
    fn costs_are_exact_at_boundary_values() {
        use Operator::{Differ, Equal, Greater, Less, SignedGreater, SignedLess};
        let word = U256::from::<u64>;
        let minus = |n: u64| U256::ZERO.wrapping_sub(word(n));
        let (zero, max) = (U256::ZERO, U256::MAX);
        let lowest = word(1) << 255;
        let highest = lowest - word(1);
        for (left, operators, right, held, cost) in [
            (word(1), [Equal, Differ], word(1), [true, false], word(1)),
            (max, [Equal, Differ], max, [true, false], word(1)),
            (zero, [Equal, Differ], max, [false, true], max),
            (lowest, [Equal, Differ], highest, [false, true], word(1)),
            (word(3), [Less, Less], word(10), [true, true], word(7)),
            (word(10), [Less, Less], word(3), [false, false], word(8)),
            (zero, [Less, Greater], zero, [false, false], word(1)),
            (max, [Less, Greater], max, [false, false], word(1)),
            (zero, [Less, Less], max, [true, true], max),
            (zero, [Greater, Greater], max, [false, false], max),
            (zero, [Greater, Greater], minus(2), [false, false], max),
            (max, [Less, Less], zero, [false, false], max),
            (max, [Greater, Greater], zero, [true, true], max),
            (max, [Less, Less], word(1), [false, false], max),
            (max, [Less, Less], word(2), [false, false], minus(2)),
            (minus(3), [SignedLess, SignedLess], word(4), [true, true], word(7)),
            (word(4), [SignedLess, SignedLess], minus(3), [false, false], word(8)),
            (minus(1), [SignedGreater, SignedGreater], zero, [false, false], word(2)),
            (lowest, [SignedLess, SignedGreater], lowest, [false, false], word(1)),
            (lowest, [SignedLess, SignedLess], highest, [true, true], max),
            (lowest, [SignedGreater, SignedGreater], highest, [false, false], max),
            (highest, [SignedGreater, SignedGreater], lowest, [true, true], max),
            (highest, [SignedLess, SignedLess], lowest, [false, false], max),
            (lowest, [SignedLess, SignedLess], minus(1), [true, true], highest),
            (minus(1), [SignedLess, SignedLess], lowest, [false, false], lowest),
            (zero, [SignedGreater, SignedGreater], lowest, [true, true], lowest),
        ] {
            for (operator, held) in operators.into_iter().zip(held) {
                assert_eq!(operator.holds(left, right), held, "{left} {operator:?} {right}");
                assert_eq!(branch(operator, left, right, held).cost(), cost, "{left} {operator:?} {right}");
            }
        }
    }

    proptest::proptest! {
        /// The cost is the smallest change to one operand that flips the comparison.
        #[test]
        fn cost_is_the_smallest_change_that_flips_the_comparison(
            operator in proptest::sample::select(vec![
                Operator::Equal, Operator::Differ, Operator::Less, Operator::Greater, Operator::SignedLess,
                Operator::SignedGreater,
            ]),
            left in -300_i64..300,
            right in -300_i64..300,
        ) {
            let word = |n: i64| if n < 0 { U256::ZERO.wrapping_sub(U256::from(n.unsigned_abs())) } else { U256::from(n.unsigned_abs()) };
            let signed = matches!(operator, Operator::SignedLess | Operator::SignedGreater);
            let (left, right) = if signed { (left, right) } else { (left + 300, right + 300) };
            let held = operator.holds(word(left), word(right));
            // No unsigned value is below 0, so in that case the bound must change.
            let flips = |by: i64| [(left - by, right), (left + by, right), (left, right - by), (left, right + by)]
                .into_iter()
                .filter(|(left, right)| signed || (*left >= 0 && *right >= 0))
                .any(|(left, right)| operator.holds(word(left), word(right)) != held);
            let least = (1..=1300).find(|by| flips(*by));
            proptest::prop_assert_eq!(Some(branch(operator, word(left), word(right), held).cost()), least.map(word));
        }
    }
}
