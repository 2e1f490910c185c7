//! [`Embedded`] finds programs contained in other programs, such as the creation code in a factory. It matches bytes,
//! so assembly and `type(C).creationCode` count like `new C()`, whether or not the code ever runs. Identical programs
//! are represented by the first of them, and do not contain each other.

use super::{
    prefixes::Prefixes,
    program::ProgramId,
    program::{Program, Stage},
};
use alloy_primitives::Bytes;
use bellwether_source::compile::Stub;
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
};

/// The length of the prefix by which code is indexed, in bytes. Shorter code is ignored. Heuristic.
const HEAD: usize = 16;

/// An index of embedded programs and identical programs.
#[derive(Debug)]
pub(super) struct Embedded {
    /// For each program id, its representative: the first program with identical code.
    first: Vec<ProgramId>,
    /// The programs embedded in each representative.
    held: BTreeMap<ProgramId, Vec<ProgramId>>,
}

impl Embedded {
    /// Indexes the programs in `list`, skipping unused ids.
    pub(super) fn of(list: &[Option<Arc<Program>>], named_by: &dyn Fn(Stub) -> Option<ProgramId>) -> Self {
        let mut firsts: HashMap<(&Bytes, Stage), ProgramId> = HashMap::new();
        let ids = (0..).map(ProgramId).zip(list);
        let first = ids.map(|(id, program)| match program {
            Some(program) if !program.code.is_empty() => *firsts.entry((&program.code, program.stage)).or_insert(id),
            _ => id,
        });
        let first = first.collect();
        let long = || firsts.iter().filter(|((code, _), _)| code.len() >= HEAD);
        let heads: HashSet<&[u8]> = long().map(|((code, _), _)| &code[..HEAD]).collect();
        // Two bytes are enough to rule out most positions.
        let mut begins = vec![false; 1 << 16];
        let pair = |code: &[u8]| usize::from(u16::from_be_bytes([code[0], code[1]]));
        heads.iter().for_each(|head| begins[pair(head)] = true);
        let prefixes = Prefixes::of(long().map(|((code, _), id)| ((*code).clone(), *id)).collect());
        let held_by = |(code, id): (&Bytes, ProgramId)| {
            let windows = code.windows(HEAD).enumerate();
            let starts = windows.filter(|(_, window)| begins[pair(window)] && heads.contains(window));
            let mut held: Vec<ProgramId> = starts.flat_map(|(at, _)| prefixes.begin(&code[at..])).collect();
            held.extend(Stub::all_in(code).filter_map(named_by));
            held.sort_unstable();
            held.dedup();
            held.retain(|other| *other != id);
            held
        };
        let held = firsts.iter().map(|((code, _), id)| (*id, held_by((*code, *id))));
        let held = held.filter(|(_, held)| !held.is_empty()).collect();
        Self { first, held }
    }

    /// The first program with identical code and stage, possibly `id` itself.
    pub(super) fn first(&self, id: ProgramId) -> ProgramId {
        self.first[id.0 as usize]
    }

    /// The representatives of the programs embedded in `id`, in order.
    pub(super) fn held_by(&self, id: ProgramId) -> &[ProgramId] {
        self.held.get(&self.first(id)).map_or(&[], Vec::as_slice)
    }
}
