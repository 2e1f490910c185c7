//! An [`ArithmeticSite`] is an instruction that the source map attributes to an unchecked [`Operation`]: arithmetic
//! before solc 0.8, in `unchecked` blocks or in assembly, or a narrowing cast. Constructors are skipped, since only the
//! deployer runs them.
//!
//! Via-IR code computes in compiler-generated helpers that map to the whole contract, so the call site identifies the
//! operation. The optimizer inlines those calls. Then every instruction with a matching opcode is a site, without a
//! source location.

use super::{
    instruction::Instruction,
    packed_store::masks_of_old_words,
    program::{Program, ProgramId, Stage},
};
use alloy_primitives::U256;
use bellwether_source::compile::{Build, IntegerType, Jump, Operation, OperationKind, SourceId, Span};
use revm::bytecode::opcode;
use semver::Version;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

/// The most instructions scanned in a compiler-generated helper. Heuristic: twice the longest pure arithmetic helper.
const MAX_LENGTH: usize = 80;
/// Nested helper calls to follow. A checked addition calls the cleanup helper directly; an ABI encoder reaches it
/// through the argument's encoder.
const HELPER_DEPTH: u32 = 2;
/// Sentinel for a missing index.
const NONE: u32 = u32::MAX;

/// An instruction whose result may not fit its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ArithmeticSite {
    /// The operation that the instruction performs.
    pub kind: OperationKind,
    /// The type of the result.
    pub ty: IntegerType,
    /// The source type of a narrowing cast; otherwise the result type.
    pub from: IntegerType,
    /// The source location; `None` if only the called function is known.
    pub place: Option<(SourceId, Span)>,
}

/// The sites of a program.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ProgramArithmetic {
    /// The index of the site at a byte offset, or [`NONE`].
    at: Vec<u32>,
    sites: Vec<ArithmeticSite>,
}

impl ProgramArithmetic {
    /// The site at a byte offset.
    #[inline]
    pub fn site(&self, pc: usize) -> Option<&ArithmeticSite> {
        self.sites.get(*self.at.get(pc)? as usize)
    }
}

/// The sites of all programs of a build.
#[derive(Debug, Default)]
pub struct Arithmetic {
    programs: BTreeMap<ProgramId, Arc<ProgramArithmetic>>,
}

/// Operations by source location.
type Operations<'a> = HashMap<(SourceId, Span), &'a Operation>;
/// Narrowing casts in struct literals, in source order, by the literal's location.
type Members<'a> = HashMap<(SourceId, Span), Vec<&'a Operation>>;

/// The most constants of a program tried as factors. Heuristic: each adds a dictionary value per type.
const MAX_FACTORS: usize = 4;
/// The bit length of a factor, typical of prices and units. Heuristic.
const FACTOR_BITS: std::ops::RangeInclusive<usize> = 10..=128;

impl ProgramArithmetic {
    /// Values that just overflow a result type, alone or multiplied by one of `constants`: `2^16` for a cast to
    /// `uint16`; for a product with `10^18`, `2^256 / 10^18 + 1` (wraps to a small value) and `2^238` (wraps to zero).
    pub fn telling_words<'a>(&self, constants: impl Iterator<Item = &'a U256>) -> BTreeSet<U256> {
        let is_unit = |word: &U256| FACTOR_BITS.contains(&word.bit_len()) && word.trailing_zeros() > 1;
        let factors = constants.copied().filter(is_unit).take(MAX_FACTORS);
        let factors: Vec<U256> = std::iter::once(U256::ONE).chain(factors).collect();
        let mut words = BTreeSet::new();
        for site in &self.sites {
            let bits = match site.kind {
                OperationKind::Narrow => usize::from(site.ty.bits),
                OperationKind::Multiply => usize::from(site.ty.bits.min(256)),
                OperationKind::Add | OperationKind::Subtract | OperationKind::Power => continue,
            };
            for factor in &factors {
                if let Some(place) = bits.checked_sub(factor.trailing_zeros()).filter(|place| *place < 256) {
                    words.insert(U256::ONE << place);
                }
                if bits == 256 {
                    words.insert((U256::MAX / factor).saturating_add(U256::ONE));
                }
            }
        }
        words
    }
}

impl Arithmetic {
    /// Reads all programs. `build` has to be the build of these programs.
    pub(super) fn of<'a>(build: &Build, programs: impl Iterator<Item = (ProgramId, &'a Arc<Program>)>) -> Self {
        let [mut unchecked, mut all, mut cut, mut sides] = std::array::from_fn(|_| Operations::new());
        let mut members = Members::new();
        for (source, id) in build.sources.iter().zip((0..).map(SourceId)).filter(|(source, _)| !source.foreign) {
            for operation in &source.semantics.operations {
                if let Some(place) = operation.within.filter(|_| operation.kind == OperationKind::Narrow) {
                    match operation.is_member {
                        true => members.entry((id, place)).or_default().push(operation),
                        false => drop(cut.insert((id, place), operation)),
                    }
                }
                if let Some(place) = operation.side_of {
                    sides.insert((id, place), operation);
                }
                all.insert((id, operation.span), operation);
                if operation.unchecked {
                    unchecked.insert((id, operation.span), operation);
                }
            }
        }
        let mut found = BTreeMap::new();
        for (id, program) in programs.filter(|(_, program)| program.stage == Stage::Runtime) {
            let contract = build.contract(program.contract);
            let operations = if contract.solc < Version::new(0, 8, 0) { &all } else { &unchecked };
            if operations.is_empty() {
                continue;
            }
            let is_ir = contract.is_through_ir();
            let is_optimized = contract.settings.contains("\"optimizer\":{\"enabled\":true");
            let all_places = || {
                let mut places = cut.clone();
                places.extend(operations.iter().map(|(place, operation)| (*place, *operation)));
                places
            };
            let find = || match (is_ir, is_optimized) {
                (false, _) => {
                    let mut found = helper_truncations(program, &sides);
                    found.extend(direct_sites(program, [operations, &cut]));
                    found.extend(member_truncations(program, &members));
                    found
                }
                (true, false) => helper_sites(program, &all_places()),
                (true, true) => unlocated_sites(program, &all_places(), build),
            };
            let sites = program.analysis(|| table(program, find()));
            if !sites.sites.is_empty() {
                found.insert(id, sites);
            }
        }
        Self { programs: found }
    }

    /// The sites of a program; `None` if it has none.
    pub fn of_program(&self, id: ProgramId) -> Option<&Arc<ProgramArithmetic>> {
        self.programs.get(&id)
    }

    /// Whether there is no site at all.
    pub fn is_empty(&self) -> bool {
        self.programs.is_empty()
    }
}

/// Sites by the index of their instruction.
type Found = BTreeMap<usize, ArithmeticSite>;

fn table(program: &Program, found: Found) -> ProgramArithmetic {
    if found.is_empty() {
        return ProgramArithmetic::default();
    }
    let mut table = ProgramArithmetic { at: vec![NONE; program.read_length()], sites: Vec::new() };
    for (index, site) in found {
        table.at[program.instructions[index].pc as usize] = table.sites.len() as u32;
        table.sites.push(site);
    }
    table
}

fn site(operation: &Operation, source: SourceId) -> ArithmeticSite {
    let Operation { kind, ty, from, span, .. } = *operation;
    ArithmeticSite { kind, ty, from, place: Some((source, span)) }
}

/// Whether the instruction can implement `kind`. The optimizer subtracts a constant by adding, and multiplies by
/// shifting.
fn computes(instruction: &Instruction, kind: OperationKind, ty: IntegerType) -> bool {
    match kind {
        OperationKind::Add => instruction.opcode == opcode::ADD,
        OperationKind::Subtract => matches!(instruction.opcode, opcode::SUB | opcode::ADD),
        OperationKind::Multiply => matches!(instruction.opcode, opcode::MUL | opcode::SHL),
        OperationKind::Power => matches!(instruction.opcode, opcode::EXP | opcode::SHL),
        OperationKind::Narrow if ty.signed => instruction.opcode == opcode::SIGNEXTEND,
        OperationKind::Narrow => instruction.opcode == opcode::AND,
    }
}

/// The instructions that map to an operation, or to the location where its narrowed value is truncated.
fn direct_sites(program: &Program, operations: [&Operations<'_>; 2]) -> Found {
    let mut found = Found::new();
    for block in &program.blocks {
        let mut narrow: HashMap<Span, usize> = HashMap::new();
        let slot_masks = LazyCell::new(|| masks_of_old_words(program, block));
        for index in block.instructions.start as usize..block.instructions.end as usize {
            let instruction = &program.instructions[index];
            let Some((source, span)) = program.range(instruction.pc) else { continue };
            let mut there = operations.iter().filter_map(|operations| operations.get(&(source, span)));
            let computed = there.find(|operation| computes(instruction, operation.kind, operation.ty));
            let Some(operation) = computed.filter(|_| !slot_masks.contains(&index)) else { continue };
            // The masks and shifts of a packed store share the location. Arithmetic precedes them, while a cast is
            // truncated after the slot is cleared. A value stored to memory is truncated twice in a row.
            let known = if operation.ty.bits < 256 { narrow.insert(span, index) } else { None };
            match (known, operation.kind) {
                (Some(first), OperationKind::Narrow) if !repeats_truncation(program, first, index, operation.ty) => {
                    found.remove(&first);
                }
                (Some(first), _) => {
                    narrow.insert(span, first);
                    continue;
                }
                (None, _) => {}
            }
            found.insert(index, site(operation, source));
        }
    }
    found
}

/// The truncations in checked-arithmetic and ABI-encoding helpers whose operand or argument is a narrowing cast. A site
/// shared by several casts has no location: only the execution path distinguishes them.
fn helper_truncations(program: &Program, sides: &Operations<'_>) -> Found {
    let mut found = Found::new();
    for (index, instruction) in program.instructions[..program.mapped_instructions()].iter().enumerate() {
        let enters = program.element(instruction.pc).is_some_and(|element| element.jump == Jump::In);
        let Some(place) = program.range(instruction.pc).filter(|_| enters) else { continue };
        let (Some(operation), Some(entry)) = (sides.get(&place), jump_target(program, index)) else { continue };
        for at in truncations_in(program, entry, operation.ty, HELPER_DEPTH) {
            let own = site(operation, place.0);
            let known = found.entry(at).or_insert(own);
            known.place = known.place.filter(|_| *known == own);
        }
    }
    found
}

/// The truncations of members of struct literals. Casts to one type are matched in source order. If several casts
/// cannot be matched one to one, the location is the whole literal.
fn member_truncations(program: &Program, members: &Members<'_>) -> Found {
    let mut cuts: HashMap<((SourceId, Span), u16), Vec<usize>> = HashMap::new();
    for (index, instruction) in program.instructions[..program.mapped_instructions()].iter().enumerate() {
        let place = program.range(instruction.pc).filter(|place| members.contains_key(place));
        if let (Some(place), Some(bits)) = (place, truncation_width(program, index)) {
            cuts.entry((place, bits)).or_default().push(index);
        }
    }
    let mut found = Found::new();
    for ((place, bits), cuts) in cuts {
        let own = members[&place].iter().filter(|operation| !operation.ty.signed && operation.ty.bits == bits);
        let own: Vec<&&Operation> = own.collect();
        for (nth, at) in cuts.iter().enumerate() {
            let in_turn = own.get(nth).filter(|_| own.len() == cuts.len());
            let Some(operation) = in_turn.or(own.first()) else { continue };
            let is_known = in_turn.is_some() || own.len() == 1;
            let site = site(operation, place.0);
            found.insert(*at, ArithmeticSite { place: if is_known { site.place } else { Some(place) }, ..site });
        }
    }
    found
}

/// Whether `again` repeats the unsigned truncation at `first`.
fn repeats_truncation(program: &Program, first: usize, again: usize, ty: IntegerType) -> bool {
    let moves = |it: &Instruction| (opcode::PUSH0..=opcode::SWAP16).contains(&it.opcode);
    // Clearing part of a slot uses the inverted mask.
    let clears =
        |index: usize| program.instructions[index.saturating_sub(3)..index].iter().any(|it| it.opcode == opcode::NOT);
    let cuts = |index| truncation_width(program, index) == Some(ty.bits) && !clears(index);
    !ty.signed && cuts(first) && cuts(again) && program.instructions[first + 1..again].iter().all(moves)
}

/// The bit width of an unsigned truncation whose mask is built right before it.
fn truncation_width(program: &Program, index: usize) -> Option<u16> {
    let before = &program.instructions[index.saturating_sub(6)..index];
    let pushed = |instruction: &Instruction| instruction.pushed(&program.code);
    let is_mask = |mask: &U256| !mask.is_zero() && (mask & mask.wrapping_add(U256::ONE)).is_zero();
    let whole = || before.iter().rev().take(3).find_map(|it| pushed(it).filter(is_mask)).map(|mask| mask.bit_len());
    // `(1 << bits) - 1`
    let computed = || {
        before.windows(5).rev().find_map(|made| match made {
            [one, unit, bits, shift, minus]
                if (shift.opcode, minus.opcode) == (opcode::SHL, opcode::SUB)
                    && [one, unit].iter().all(|it| pushed(it) == Some(U256::ONE)) =>
            {
                pushed(bits).and_then(|bits| usize::try_from(bits).ok())
            }
            _ => None,
        })
    };
    let is_cut = program.instructions[index].opcode == opcode::AND;
    is_cut.then(|| computed().or_else(whole)).flatten().and_then(|bits| u16::try_from(bits).ok())
}

/// The index of a jump's target instruction, if the target is pushed right before the jump.
fn jump_target(program: &Program, jump: usize) -> Option<usize> {
    let target = program.instructions[jump.checked_sub(1)?].pushed(&program.code)?;
    let target = u32::try_from(target).ok()?;
    program.instructions.binary_search_by_key(&target, |instruction| instruction.pc).ok()
}

/// The truncations to `ty` in a helper and in its callees, down to `depth`.
fn truncations_in(program: &Program, entry: usize, ty: IntegerType, depth: u32) -> Vec<usize> {
    let mask = U256::MAX >> (256 - usize::from(ty.bits));
    let mut found = Vec::new();
    for (index, instruction) in program.instructions.iter().enumerate().skip(entry).take(MAX_LENGTH) {
        let jump = program.element(instruction.pc).map(|element| element.jump);
        let pushes = |before: &Instruction| before.pushed(&program.code) == Some(mask);
        match instruction.opcode {
            opcode::SIGNEXTEND if ty.signed => found.push(index),
            opcode::AND if !ty.signed && program.instructions[entry..index].iter().rev().take(3).any(pushes) => {
                found.push(index);
            }
            opcode::JUMP if jump == Some(Jump::Out) => break,
            opcode::JUMP if jump == Some(Jump::In) && depth > 0 => {
                let inner = jump_target(program, index);
                found.extend(inner.into_iter().flat_map(|inner| truncations_in(program, inner, ty, depth - 1)));
            }
            _ => {}
        }
    }
    found
}

/// The sites in helpers called from an operation's location, and in assembly blocks.
fn helper_sites(program: &Program, operations: &Operations<'_>) -> Found {
    let mut found = Found::new();
    let assembly = |source: SourceId, span: Span| {
        let mut inside = operations.iter().filter(|((of, _), known)| {
            *of == source && known.within == Some(span) && known.kind != OperationKind::Narrow
        });
        inside.next().filter(|_| inside.next().is_none()).map(|(_, operation)| *operation)
    };
    for (index, instruction) in program.instructions[..program.mapped_instructions()].iter().enumerate() {
        let Some((source, span)) = program.range(instruction.pc) else { continue };
        let place = (source, span);
        let enters = program.element(instruction.pc).is_some_and(|element| element.jump == Jump::In);
        if let (true, Some(operation)) = (enters, operations.get(&place)) {
            let computed = jump_target(program, index).and_then(|entry| computed_in(program, entry, operation));
            found.extend(computed.map(|at| (at, site(operation, source))));
        } else if let opcode::ADD | opcode::SUB | opcode::MUL = instruction.opcode
            && let Some(operation) = assembly(source, span).filter(|known| computes(instruction, known.kind, known.ty))
        {
            found.insert(index, site(operation, source));
        }
    }
    found
}

/// The arithmetic instruction of a compiler-generated helper that does nothing else.
fn computed_in(program: &Program, entry: usize, operation: &Operation) -> Option<usize> {
    let mut computed = None;
    for (index, instruction) in program.instructions.iter().enumerate().skip(entry).take(MAX_LENGTH) {
        match instruction.opcode {
            _ if computes(instruction, operation.kind, operation.ty) => computed = computed.or(Some(index)),
            opcode::JUMP if program.element(instruction.pc).is_some_and(|element| element.jump == Jump::Out) => {
                return computed;
            }
            opcode::JUMP | opcode::JUMPDEST | opcode::POP | opcode::AND | opcode::SIGNEXTEND => {}
            opcode::PUSH0..=opcode::SWAP16 => {}
            _ => return None,
        }
    }
    None
}

/// Every ADD, SUB or MUL, if the contract's sources have such an unchecked operation on `uint256` and none on signed
/// types.
fn unlocated_sites(program: &Program, operations: &Operations<'_>, build: &Build) -> Found {
    let instructions = &program.instructions[..program.mapped_instructions()];
    let sources: BTreeSet<SourceId> =
        instructions.iter().filter_map(|instruction| program.range(instruction.pc)).map(|(source, _)| source).collect();
    let mut found = Found::new();
    for kind in [OperationKind::Add, OperationKind::Subtract, OperationKind::Multiply] {
        let own = operations.iter().filter(|((source, _), known)| sources.contains(source) && known.kind == kind);
        let is_word = |ty: IntegerType| ty.bits == 256 && !ty.signed;
        let Some(ty) = own.map(|(_, known)| known.ty).find(|ty| is_word(*ty)) else { continue };
        let all = sources.iter().flat_map(|source| &build.source(*source).semantics.operations);
        if all.into_iter().any(|known| known.kind == kind && known.ty.signed) {
            continue;
        }
        for (index, instruction) in instructions.iter().enumerate() {
            let fits = match kind {
                OperationKind::Add => instruction.opcode == opcode::ADD,
                OperationKind::Subtract => {
                    instruction.opcode == opcode::SUB && !is_comparison(&instructions[index + 1..])
                }
                _ => instruction.opcode == opcode::MUL,
            };
            // The optimizer subtracts a constant by adding its two's complement.
            let before = &instructions[index.saturating_sub(3)..index];
            let is_negative = |word: U256| word.bit(255);
            let negates = |before: &Instruction| {
                before.opcode == opcode::NOT || before.pushed(&program.code).is_some_and(is_negative)
            };
            let is_foreign = || program.range(instruction.pc).is_some_and(|(source, _)| build.source(source).foreign);
            if fits && !(kind == OperationKind::Add && before.iter().any(negates)) && !is_foreign() {
                found.insert(index, ArithmeticSite { kind, ty, from: ty, place: None });
            }
        }
    }
    found
}

/// Whether the instructions after a `SUB` only test its result for zero: the optimizer turns `a != b` into `a - b`.
fn is_comparison(after: &[Instruction]) -> bool {
    let opcodes = [0, 1].map(|at| after.get(at).map(|instruction| instruction.opcode));
    matches!(opcodes, [Some(opcode::ISZERO), _] | [Some(opcode::PUSH1..=opcode::PUSH4), Some(opcode::JUMPI)])
}
