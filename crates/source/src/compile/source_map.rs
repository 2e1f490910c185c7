//! A [`SourceMap`] gives the source range of each instruction. Most ranges occur many times, so each is stored once, and
//! copies of a map share their memory.

use alloy_primitives::map::HashMap;
use bellwether_syntax::{SourceId, Span};
use std::sync::Arc;

/// The jump type of a source map element, which marks internal calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Jump {
    /// Enters a function.
    In,
    /// Returns from a function.
    Out,
    /// Neither enters nor leaves a function.
    Regular,
}

/// The source range of one instruction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct SourceElement {
    /// The source, or none for code that the compiler generated.
    pub source: Option<SourceId>,
    /// Byte range in it.
    pub span: Span,
    /// Its jump type.
    pub jump: Jump,
}

/// One element for each instruction, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SourceMap {
    distinct: Arc<[SourceElement]>,
    /// For each instruction, its index in `distinct`.
    indices: Arc<[u32]>,
}

impl SourceMap {
    /// The number of instructions that it covers.
    pub fn len(&self) -> usize {
        self.indices.len()
    }

    /// Whether it covers no instruction.
    pub fn is_empty(&self) -> bool {
        self.indices.is_empty()
    }

    /// The element of the instruction with this index.
    #[inline]
    pub fn get(&self, instruction: usize) -> Option<&SourceElement> {
        self.indices.get(instruction).map(|index| &self.distinct[*index as usize])
    }

    /// The element of each instruction.
    pub fn iter(&self) -> impl Iterator<Item = &SourceElement> {
        self.indices.iter().map(|index| &self.distinct[*index as usize])
    }

    /// The elements without repeats, in the order of their first use.
    pub fn elements(&self) -> std::slice::Iter<'_, SourceElement> {
        self.distinct.iter()
    }

    /// Replaces the ids of the sources.
    pub(super) fn renumber(&mut self, new_id: impl Fn(SourceId) -> Option<SourceId>) {
        let renumbered =
            |element: &SourceElement| SourceElement { source: element.source.and_then(&new_id), ..*element };
        self.distinct = self.distinct.iter().map(renumbered).collect();
    }
}

impl FromIterator<SourceElement> for SourceMap {
    fn from_iter<I: IntoIterator<Item = SourceElement>>(elements: I) -> Self {
        let mut distinct = Vec::new();
        let mut known = HashMap::<SourceElement, u32>::default();
        let index = |element: SourceElement| {
            *known.entry(element).or_insert_with(|| {
                distinct.push(element);
                distinct.len() as u32 - 1
            })
        };
        let indices = elements.into_iter().map(index).collect();
        Self { distinct: distinct.into(), indices }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    proptest! {
        #[test]
        fn a_renumbered_map_keeps_each_range(ranges in vec((0..3_u32, 0..4_u32), 0..40)) {
            let elements = |shift: u32| {
                let element = |&(source, end): &(u32, u32)| {
                    SourceElement { source: Some(SourceId(source + shift)), span: Span::new(0, end), jump: Jump::Regular }
                };
                Vec::from_iter(ranges.iter().map(element))
            };
            let mut map = SourceMap::from_iter(elements(0));
            map.renumber(|id| Some(SourceId(id.0 + 7)));
            prop_assert_eq!(Vec::from_iter(map.iter().copied()), elements(7));
            prop_assert!(map.elements().len() <= 12);
        }
    }
}
