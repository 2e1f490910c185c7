//! A [`SharedMap`] is a persistent map that is cheap to clone. A small map is a copy-on-write hash table, which is
//! fastest to read. Beyond [`MAX_TABLE`] entries it becomes a hash trie, where an update copies only a few nodes.

use alloy_primitives::map::{DefaultHashBuilder, HashMap};
use archery::ArcK;
use rpds::HashTrieMap;
use std::{
    fmt::{Debug, Formatter},
    hash::Hash,
    sync::Arc,
};

/// The size up to which copying a table is about as fast as copying trie nodes, or faster. Two updates to a map of
/// words cost 100 ns and 1 KiB in a table of 8 entries, and 350 ns and 4 KiB in a table of 32. In a 64-way trie they
/// cost 1,200 ns and 600 bytes with 32 entries, and 2 KiB with 10,000.
const MAX_TABLE: usize = 16;
/// The trie's branching factor. Heuristic: a lower one copies less per change, but deepens the trie.
const DEGREE: u8 = 16;
/// The size of a node without its children, in bytes: its reference count and child index.
const NODE: u64 = 56;

type Trie<K, V> = HashTrieMap<K, V, ArcK, DefaultHashBuilder>;

/// A map with structural sharing between clones.
#[derive(Clone)]
pub(super) struct SharedMap<K: Eq + Hash, V> {
    entries: Entries<K, V>,
    /// The number of trie updates since the map was copied, for estimating its unshared size.
    changes: u32,
}

#[derive(Clone)]
enum Entries<K: Eq + Hash, V> {
    Table(Arc<HashMap<K, V>>),
    Trie(Trie<K, V>),
}

impl<K: Eq + Hash + Clone + Debug, V: Clone + Debug> Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Eq + Hash, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self { entries: Entries::Table(Arc::default()), changes: 0 }
    }
}

impl<K: Eq + Hash + Clone, V: Clone> SharedMap<K, V> {
    pub(super) fn get(&self, key: &K) -> Option<&V> {
        match &self.entries {
            Entries::Table(table) => table.get(key),
            Entries::Trie(trie) => trie.get(key),
        }
    }

    pub(super) fn insert(&mut self, key: K, value: V) {
        if let Entries::Table(table) = &self.entries
            && table.len() >= MAX_TABLE
            && !table.contains_key(&key)
        {
            let mut trie = Trie::new_with_hasher_and_degree_and_ptr_kind(DefaultHashBuilder::default(), DEGREE);
            table.iter().for_each(|(key, value)| trie.insert_mut(key.clone(), value.clone()));
            self.entries = Entries::Trie(trie);
            self.changes = MAX_TABLE as u32;
        }
        match &mut self.entries {
            Entries::Table(table) => drop(Arc::make_mut(table).insert(key, value)),
            Entries::Trie(trie) => {
                trie.insert_mut(key, value);
                self.changes += 1;
            }
        }
    }

    pub(super) fn remove(&mut self, key: &K) {
        match &mut self.entries {
            Entries::Table(table) if table.contains_key(key) => drop(Arc::make_mut(table).remove(key)),
            Entries::Table(_) => {}
            Entries::Trie(trie) => self.changes += u32::from(trie.remove_mut(key)),
        }
    }

    pub(super) fn iter(&self) -> Box<dyn Iterator<Item = (&K, &V)> + '_> {
        match &self.entries {
            Entries::Table(table) => Box::new(table.iter()),
            Entries::Trie(trie) => Box::new(trie.iter()),
        }
    }

    pub(super) fn len(&self) -> usize {
        match &self.entries {
            Entries::Table(table) => table.len(),
            Entries::Trie(trie) => trie.size(),
        }
    }

    /// A clone whose update counter starts at zero.
    pub(super) fn share(&self) -> Self {
        Self { entries: self.entries.clone(), changes: 0 }
    }

    /// Whether a map and its copy are both unmodified since copying. May be false for maps with equal contents.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        match (&self.entries, &other.entries) {
            (Entries::Table(one), Entries::Table(other)) => Arc::ptr_eq(one, other),
            (Entries::Trie(_), Entries::Trie(_)) => self.changes == 0 && self.len() == other.len(),
            _ => false,
        }
    }

    /// The approximate bytes not shared with the map that it was copied from, excluding the entries' heap data.
    pub(super) fn own_bytes(&self) -> u64 {
        let entry = size_of::<(K, V)>() as u64;
        match &self.entries {
            Entries::Table(table) => table_bytes(table.capacity(), entry),
            Entries::Trie(_) if self.changes == 0 => 0,
            Entries::Trie(trie) => root_bytes(trie.size()) + u64::from(self.changes) * path_bytes(trie.size(), entry),
        }
    }
}

/// The size of a trie's root in bytes. The root is copied only once, however many updates follow.
fn root_bytes(size: usize) -> u64 {
    NODE + 8 * (size as u64).min(DEGREE.into())
}

/// The bytes that one trie update allocates below the root: a node per level, and an entry with two reference counts.
fn path_bytes(size: usize, entry: u64) -> u64 {
    let below = |entries: &u64| Some(entries / u64::from(DEGREE)).filter(|entries| *entries > 1);
    let levels = std::iter::successors(below(&(size as u64)), below);
    NODE + 16 + entry + levels.map(|entries| NODE + 8 * entries.min(DEGREE.into())).sum::<u64>()
}

/// The size of a hash table in bytes: a power-of-two bucket count at a load factor of 7/8, with one control byte per
/// bucket.
fn table_bytes(capacity: usize, entry: u64) -> u64 {
    if capacity == 0 { 0 } else { (capacity * 8 / 7).next_power_of_two() as u64 * (entry + 1) }
}

impl<K: Eq + Hash + Clone, V: Clone + PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().all(|(key, value)| other.get(key) == Some(value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Under any interleaving of changes, a map and its copies behave like independent `HashMap`s.
        #[test]
        fn copies_are_independent(
            changes in prop::collection::vec((any::<prop::sample::Index>(), 0..48_u8, prop::option::of(0..9_u32), any::<bool>()), 0..200),
        ) {
            let mut maps = vec![(SharedMap::default(), HashMap::default())];
            for (which, key, value, copies) in changes {
                let at = which.index(maps.len());
                if copies {
                    let (shared, known) = (maps[at].0.share(), maps[at].1.clone());
                    prop_assert!(shared.is_same(&maps[at].0));
                    maps.push((shared, known));
                }
                let (shared, known) = &mut maps[at];
                match value {
                    Some(value) => {
                        shared.insert(key, value);
                        known.insert(key, value);
                    }
                    None => {
                        shared.remove(&key);
                        known.remove(&key);
                    }
                }
            }
            for (shared, known) in &maps {
                prop_assert!((0..48).all(|key| shared.get(&key) == known.get(&key)));
                prop_assert_eq!(&shared.iter().map(|(key, value)| (*key, *value)).collect::<HashMap<_, _>>(), known);
                prop_assert!(maps.iter().all(|(other, it)| (shared == other) == (known == it)));
            }
        }
    }

    #[test]
    fn a_copy_of_a_large_map_shares_most_memory() {
        let mut map = SharedMap::default();
        (0..10_000_u64).for_each(|key| map.insert([key; 4], [key; 4]));
        let mut copy = map.share();
        copy.insert([7; 4], [8; 4]);
        assert!(copy.own_bytes() < 1_024, "{}", copy.own_bytes());
        assert!(!copy.is_same(&map));
    }
}
