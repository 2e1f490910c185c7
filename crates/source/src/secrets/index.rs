//! An [`Index`] finds fragments of secrets in text, ignoring case. It looks up each eight bytes of the text, and extends
//! a hit in both directions. So it also finds a secret that was truncated, split into words or mutated.

use super::{
    classify::MIN_LENGTH,
    secret::{Secret, Spelling},
};
use alloy_primitives::map::HashMap;
use std::{collections::BTreeSet, ops::Range};

/// The bytes that are looked up at once.
const GRAM: usize = MIN_LENGTH;
/// The shortest fragment that is found: each one of this length holds an indexed gram. Shorter ones include ordinary
/// words of a mnemonic, such as `transfer`.
const MIN_FRAGMENT: usize = 2 * GRAM;
/// The fewest different characters in a fragment, so that padding is none. Heuristic.
const MIN_VARIETY: usize = 5;

#[derive(Default)]
pub(super) struct Index {
    secrets: Vec<Secret>,
    grams: HashMap<u64, Vec<Position>>,
}

/// A position in a spelling of a secret.
#[derive(Clone, Copy)]
struct Position {
    secret: usize,
    spelling: usize,
    offset: usize,
}

/// A range of a text that repeats a part of a secret.
pub(super) struct Fragment<'a> {
    pub(super) range: Range<usize>,
    pub(super) secret: &'a Secret,
    pub(super) spelling: &'a Spelling,
    /// Where it starts in the spelling.
    pub(super) offset: usize,
}

impl Index {
    pub(super) fn secrets(&self) -> &[Secret] {
        &self.secrets
    }

    pub(super) fn add(&mut self, secret: Secret) {
        for (spelling, Spelling { text, .. }) in secret.spellings.iter().enumerate() {
            let Some(last) = text.len().checked_sub(GRAM) else { continue };
            for offset in (0..last).step_by(GRAM).chain([last]) {
                let bytes = &text.as_bytes()[offset..offset + GRAM];
                // Calldata is full of zeros, each of which would be a hit.
                if offset == 0 || bytes != [b'0'; GRAM] {
                    let position = Position { secret: self.secrets.len(), spelling, offset };
                    self.grams.entry(gram(bytes)).or_default().push(position);
                }
            }
        }
        self.secrets.push(secret);
    }

    /// The fragments in a text, in order and without overlaps.
    pub(super) fn fragments(&self, text: &str) -> Vec<Fragment<'_>> {
        let mut fragments = Vec::<Fragment<'_>>::new();
        for (at, bytes) in text.as_bytes().windows(GRAM).enumerate() {
            if fragments.last().is_some_and(|last| last.range.end >= at + GRAM) {
                continue;
            }
            let Some(positions) = self.grams.get(&gram(bytes)) else { continue };
            // Of equally long fragments, the last wins, which is that of the earliest secret.
            let candidates = positions.iter().rev().filter_map(|position| self.extend(text, at, *position));
            let Some(mut fragment) = candidates.max_by_key(|fragment| fragment.range.len()) else { continue };
            while fragments.pop_if(|last| last.range.start >= fragment.range.start).is_some() {}
            let overlap = fragments.last().map_or(0, |last| last.range.end.saturating_sub(fragment.range.start));
            fragment.range.start += overlap;
            fragment.offset += overlap;
            if !fragment.range.is_empty() {
                fragments.push(fragment);
            }
        }
        fragments
    }

    /// The longest match around a hit, if that is unlikely to be a coincidence.
    fn extend(&self, text: &str, at: usize, position: Position) -> Option<Fragment<'_>> {
        let secret = &self.secrets[position.secret];
        let spelling = &secret.spellings[position.spelling];
        let (text_before, text_after) = text.as_bytes().split_at(at);
        let (before, after) = spelling.text.as_bytes().split_at(position.offset);
        let is_same = |(one, other): &(&u8, &u8)| one.eq_ignore_ascii_case(other);
        let left = text_before.iter().rev().zip(before.iter().rev()).take_while(is_same).count();
        let right = text_after.iter().zip(after).take_while(is_same).count();
        let range = text.ceil_char_boundary(at - left)..text.floor_char_boundary(at + right);
        let offset = position.offset + range.start - at;

        let is_whole = range.len() == spelling.text.len();
        let is_truncated = offset == 0 && text[range.end..].starts_with('…');
        let is_varied = BTreeSet::from_iter(text.get(range.clone())?.bytes()).len() >= MIN_VARIETY;
        let is_fragment = is_whole || is_varied && (is_truncated || range.len() >= MIN_FRAGMENT);
        is_fragment.then_some(Fragment { range, secret, spelling, offset })
    }
}

fn gram(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |gram, byte| gram << 8 | u64::from(byte.to_ascii_lowercase()))
}
