//! [`Features`] is the coverage map of fast runs. It has a bit for each edge in each calling context, and for each size of the
//! words that an SSTORE has written. Features are hashed into the map as in AFL, so a collision may hide one.

use super::{edge::Edge, observation::SlotWrite, recorder::spread};

/// The words of the map, which takes a mebibyte. Heuristic.
const WORDS: usize = 1 << 17;
/// Stored words have the same size unless their lengths differ by about this many bits. Heuristic.
const BITS_PER_SIZE: usize = 16;

#[derive(Debug)]
pub struct Features {
    seen: Box<[u64; WORDS]>,
    /// The calling context of the running call.
    context: u64,
    /// The edges that the last call took for the first time in its context.
    new_edges: Vec<Edge>,
}

impl Default for Features {
    fn default() -> Self {
        let seen = vec![0; WORDS].try_into().expect("the length is right");
        Self { seen, context: 0, new_edges: Vec::new() }
    }
}

impl Features {
    /// Starts a call.
    pub(super) fn begin(&mut self, context: u64) {
        self.context = context;
        self.new_edges.clear();
    }

    /// The edges of a program are neighbours in the map, so that they share cache lines.
    #[inline]
    pub(super) fn add_edge(&mut self, edge: Edge) {
        let first_bit = spread(self.context ^ u64::from(edge.program.0)) as usize;
        if self.insert(first_bit.wrapping_add(2 * edge.pc as usize + usize::from(edge.taken))) {
            self.list_edge(edge);
        }
    }

    #[cold]
    #[inline(never)]
    fn list_edge(&mut self, edge: Edge) {
        self.new_edges.push(edge);
    }

    pub(super) fn new_edges(&self) -> &[Edge] {
        &self.new_edges
    }

    /// Adds a write. Returns whether its instruction has never stored a word of that size.
    pub(super) fn add_write(&mut self, write: &SlotWrite) -> bool {
        let Some((program, pc)) = write.at else { return false };
        let instruction = spread(u64::from(program.0) << 32 | u64::from(pc)) as usize;
        self.insert(instruction.wrapping_add(write.value.bit_len().div_ceil(BITS_PER_SIZE)))
    }

    /// Sets a bit, and returns whether it is new.
    #[inline]
    fn insert(&mut self, bit: usize) -> bool {
        let word = &mut self.seen[bit / 64 % WORDS];
        let mask = 1 << (bit % 64);
        let is_new = *word & mask == 0;
        *word |= mask;
        is_new
    }
}
