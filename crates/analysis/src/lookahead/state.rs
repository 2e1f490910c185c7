//! An [`AbstractState`] describes a frame at one program point: its stack, memory and storage, and facts about symbolic
//! words (`caller == owner` is 1). The join of two states keeps the facts common to both.

use super::{
    domain::{Expression, Inputs, Word, Words, is_commutative},
    memory::Memory,
    slots::AbstractStorage,
};
use alloy_primitives::{U256, map::HashMap};
use revm::bytecode::opcode;

/// The most facts recorded per state. Heuristic.
const MAX_FACTS: usize = 64;
/// The EVM's stack limit, in words.
const MAX_STACK: usize = 1024;

/// The abstract state of a frame.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct AbstractState {
    /// The stack, the top last. Its height is always known.
    pub(super) stack: Vec<Word>,
    pub(super) memory: Memory,
    pub(super) storage: AbstractStorage,
    pub(super) transient: AbstractStorage,
    /// The result of RETURNDATASIZE.
    pub(super) returned: Word,
    /// Known equalities between words and constants, sorted by word.
    facts: Vec<(Word, Word)>,
    /// The next unused symbol number.
    names: u32,
}

impl AbstractState {
    /// The state at the start of a frame, in an unknown environment.
    pub(super) fn entry(words: &mut Words) -> Self {
        Self {
            stack: Vec::new(),
            memory: Memory::empty(),
            storage: AbstractStorage::fresh(),
            transient: AbstractStorage::fresh(),
            returned: words.known(U256::ZERO),
            facts: Vec::new(),
            names: 0,
        }
    }

    /// A fresh, unconstrained symbol.
    pub(super) fn any(&mut self, words: &mut Words) -> Word {
        self.names += 1;
        words.any(self.names - 1)
    }

    /// Pops the top of the stack; `None` if it is empty.
    pub(super) fn pop(&mut self) -> Option<Word> {
        self.stack.pop()
    }

    /// Pushes a word; `None` if the stack is full.
    pub(super) fn push(&mut self, word: Word) -> Option<()> {
        (self.stack.len() < MAX_STACK).then(|| self.stack.push(word))
    }

    /// The result of an opcode on these words, simplified by all known facts.
    pub(super) fn make(&mut self, words: &mut Words, byte: u8, inputs: Inputs) -> Word {
        match self.try_make(words, byte, inputs) {
            Some(word) => word,
            None => self.any(words),
        }
    }

    /// Like `make`, but returns `None` instead of a fresh symbol if the expression would be too large.
    pub(super) fn try_make(&self, words: &mut Words, byte: u8, inputs: Inputs) -> Option<Word> {
        let inputs = inputs.map(|word| self.resolve(words, word));
        let made = words.make(byte, inputs)?;
        Some(self.fact(made).unwrap_or(made))
    }

    /// Simplifies a word using the known facts about it and its subexpressions.
    pub(super) fn resolve(&self, words: &mut Words, word: Word) -> Word {
        if self.facts.is_empty() {
            return word;
        }
        if let Some(known) = self.fact(word) {
            return known;
        }
        match words.node(word) {
            Expression::Made(byte, inputs) => {
                let resolved = inputs.map(|input| self.resolve(words, input));
                if resolved == inputs {
                    return word;
                }
                let made = words.make(byte, resolved).unwrap_or(word);
                self.fact(made).unwrap_or(made)
            }
            Expression::Known(_) | Expression::Any(_) => word,
        }
    }

    /// The constant that a word is equal to.
    pub(super) fn value(&self, words: &mut Words, word: Word) -> Option<U256> {
        let word = self.resolve(words, word);
        words.value(word)
    }

    /// A word's value, if it is a constant small enough for an offset or a length.
    pub(super) fn small(&self, words: &mut Words, word: Word) -> Option<u32> {
        let word = self.resolve(words, word);
        words.small(word)
    }

    fn fact(&self, word: Word) -> Option<Word> {
        self.facts.binary_search_by_key(&word, |(word, _)| *word).ok().map(|at| self.facts[at].1)
    }

    /// Records that `word` equals `known`. At the limit an old comparison is evicted, which is sound.
    pub(super) fn record_fact(&mut self, words: &Words, word: Word, known: Word) {
        if self.facts.len() >= MAX_FACTS {
            match self.facts.iter().position(|(old, _)| words.is_flag(*old)) {
                Some(at) => {
                    self.facts.remove(at);
                }
                None => return,
            }
        }
        match self.facts.binary_search_by_key(&word, |(word, _)| *word) {
            Ok(at) => self.facts[at].1 = known,
            Err(at) => self.facts.insert(at, (word, known)),
        }
    }

    /// The canonical form: symbols are numbered by position and facts about dead words are dropped, so equivalent
    /// states are equal.
    pub(super) fn canonical(&self, words: &mut Words) -> Self {
        let mut names = Renaming { state: self, given: HashMap::default(), count: 0 };
        let stack = self.stack.iter().map(|word| names.rename(words, *word)).collect();
        let memory = self.memory.map(|word| names.rename(words, word));
        let slots = |slots: &AbstractStorage, words: &mut Words, names: &mut Renaming<'_>| {
            let constant: Vec<bool> = slots.words().iter().map(|(slot, _)| words.value(*slot).is_some()).collect();
            let mut constant = constant.into_iter();
            slots.map(|_| constant.next().unwrap_or_default(), |word| names.rename(words, word))
        };
        let storage = slots(&self.storage, words, &mut names);
        let transient = slots(&self.transient, words, &mut names);
        let returned = names.rename(words, self.returned);
        let mut facts: Vec<(Word, Word)> = Vec::with_capacity(self.facts.len());
        for (word, known) in &self.facts {
            // Drop facts about words that no longer occur in the state.
            if let Some(renamed) = names.renamed(words, *word)
                && words.value(renamed).is_none()
            {
                facts.push((renamed, *known));
            }
        }
        facts.sort_unstable();
        facts.dedup_by_key(|(word, _)| *word);
        let count = names.count;
        Self { stack, memory, storage, transient, returned, facts, names: count }
    }

    /// The join of two canonical states with equal stack heights.
    pub(super) fn join(&self, other: &Self, words: &mut Words) -> Self {
        let mut pairs = Pairs { given: HashMap::default(), count: 0 };
        let stack = self.stack.iter().zip(&other.stack).map(|(a, b)| pairs.join(words, *a, *b)).collect();
        let zero = words.known(U256::ZERO);
        let memory = self.memory.join(&other.memory, zero, |a, b| pairs.join(words, a, b));
        let storage = self.storage.join(&other.storage, words, opcode::SLOAD, |words, a, b| pairs.join(words, a, b));
        let transient =
            self.transient.join(&other.transient, words, opcode::TLOAD, |words, a, b| pairs.join(words, a, b));
        let returned = pairs.join(words, self.returned, other.returned);
        let mut facts = Vec::new();
        for (word, known) in &self.facts {
            let kept = if words.is_closed(*word) {
                (other.resolve(words, *word) == *known).then_some(*word)
            } else {
                // Two visits of a block mostly number their symbols alike.
                let same = (other.fact(*word) == Some(*known)).then_some(*word);
                let joined = same.and_then(|there| pairs.joined(words, *word, there)).or_else(|| {
                    let alike = other.facts.iter().filter(|(_, value)| value == known);
                    alike.copied().find_map(|(there, _)| {
                        if words.is_closed(there) { None } else { pairs.joined(words, *word, there) }
                    })
                });
                joined.filter(|word| words.value(*word).is_none())
            };
            facts.extend(kept.map(|word| (word, *known)));
        }
        facts.sort_unstable();
        facts.dedup_by_key(|(word, _)| *word);
        Self { stack, memory, storage, transient, returned, facts, names: pairs.count }
    }

    /// The state reduced to constants on the stack, so that repeated joins reach a fixpoint.
    pub(super) fn coarse(&self, words: &mut Words) -> Self {
        let mut coarse = Self::entry(words);
        coarse.memory.forget_all();
        coarse.storage.forget();
        coarse.transient.forget();
        for word in &self.stack {
            let kept = if words.value(*word).is_some() { *word } else { coarse.any(words) };
            coarse.stack.push(kept);
        }
        // The symbols are in canonical order.
        coarse.returned = coarse.any(words);
        coarse
    }
}

/// A renumbering of a state's symbols.
struct Renaming<'a> {
    state: &'a AbstractState,
    given: HashMap<Word, Word>,
    count: u32,
}

impl Renaming<'_> {
    fn rename(&mut self, words: &mut Words, word: Word) -> Word {
        let word = self.state.resolve(words, word);
        self.given_to(words, word)
    }

    fn given_to(&mut self, words: &mut Words, word: Word) -> Word {
        if words.is_closed(word) {
            return word;
        }
        if let Some(given) = self.given.get(&word) {
            return *given;
        }
        let given = match words.node(word) {
            Expression::Made(byte, inputs) => {
                let inputs = inputs.map(|input| self.given_to(words, input));
                words.make(byte, inputs).unwrap_or(word)
            }
            Expression::Any(_) | Expression::Known(_) => {
                self.count += 1;
                words.any(self.count - 1)
            }
        };
        self.given.insert(word, given);
        given
    }

    /// The renumbered word, if all of its symbols already have new numbers.
    fn renamed(&self, words: &mut Words, word: Word) -> Option<Word> {
        if words.is_closed(word) {
            return Some(word);
        }
        if let Some(given) = self.given.get(&word) {
            return Some(*given);
        }
        let Expression::Made(byte, inputs) = words.node(word) else { return None };
        let inputs = try_map(inputs, |input| self.renamed(words, input))?;
        words.make(byte, inputs)
    }
}

/// The joined word for each pair of words from the two states.
struct Pairs {
    given: HashMap<(Word, Word), Word>,
    count: u32,
}

impl Pairs {
    /// The most specific generalisation of two words.
    fn join(&mut self, words: &mut Words, a: Word, b: Word) -> Word {
        if a == b && words.is_closed(a) {
            return a;
        }
        if let Some(joined) = self.joined(words, a, b) {
            return joined;
        }
        let joined = match (words.node(a), words.node(b)) {
            (Expression::Made(x, left), Expression::Made(y, right)) if x == y => {
                let inputs = match (left, right) {
                    (Inputs::One(a), Inputs::One(b)) => Inputs::One(self.join(words, a, b)),
                    (Inputs::Two(a, c), Inputs::Two(b, d)) => {
                        let first = self.join(words, a, b);
                        Inputs::Two(first, self.join(words, c, d))
                    }
                    _ => left,
                };
                words.make(x, inputs)
            }
            _ => None,
        };
        let joined = joined.unwrap_or_else(|| {
            self.count += 1;
            words.any(self.count - 1)
        });
        self.given.insert((a, b), joined);
        joined
    }

    /// Like `join`, but returns `None` if a fresh symbol would be needed.
    fn joined(&self, words: &mut Words, a: Word, b: Word) -> Option<Word> {
        if a == b && words.is_closed(a) {
            return Some(a);
        }
        if let Some(joined) = self.given.get(&(a, b)) {
            return Some(*joined);
        }
        let (Expression::Made(x, left), Expression::Made(y, right)) = (words.node(a), words.node(b)) else {
            return None;
        };
        let inputs = match (left, right) {
            (Inputs::One(a), Inputs::One(b)) if x == y => Inputs::One(self.joined(words, a, b)?),
            (Inputs::Two(a, c), Inputs::Two(b, d)) if x == y => {
                let mut both = |b, d| Some((self.joined(words, a, b)?, self.joined(words, c, d)?));
                // Try both operand orders for a commutative opcode.
                let swapped = is_commutative(x);
                let (first, second) = both(b, d).or_else(|| if swapped { both(d, b) } else { None })?;
                Inputs::Two(first, second)
            }
            _ => return None,
        };
        words.make(x, inputs)
    }
}

fn try_map(inputs: Inputs, mut f: impl FnMut(Word) -> Option<Word>) -> Option<Inputs> {
    Some(match inputs {
        Inputs::None => Inputs::None,
        Inputs::One(a) => Inputs::One(f(a)?),
        Inputs::Two(a, b) => {
            let a = f(a)?;
            Inputs::Two(a, f(b)?)
        }
    })
}
