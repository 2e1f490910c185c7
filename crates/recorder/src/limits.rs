//! Keeps a recording small enough to commit and to read. Segments that call a rare function have priority.

use super::chain::{Part, kind};
use bellwether_world::recording::Code;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

const MAX_STEPS: usize = 20_000;
/// Leaves room for the signers below the 16 MiB up to which a project's files are read.
const MAX_MIB: usize = 12;

/// The parts that fit, in their order, and a sentence about the rest.
pub(super) fn select(mut parts: Vec<Part>, contracts: &BTreeMap<String, Code>) -> (Vec<Part>, Option<String>) {
    let total: usize = parts.iter().map(|part| part.segment.steps.len()).sum();
    let (mut steps, mut bytes, mut stored) = (0, 0, BTreeSet::new());
    let mut is_whole = vec![false; parts.len()];
    for index in by_priority(&parts) {
        let segment = &mut parts[index].segment;
        let has_start = segment.parent.is_none_or(|parent| is_whole[parent]);
        let mut kept = 0;
        for step in segment.steps.iter().take(if has_start { MAX_STEPS - steps } else { 0 }) {
            let new = step.action.contract().filter(|key| !stored.contains(*key));
            let name = if kept == 0 { size(&segment.name) } else { 0 };
            let cost = name + size(step) + new.map_or(0, |key| size(&contracts.get_key_value(key)));
            if bytes + cost > MAX_MIB << 20 {
                break;
            }
            stored.extend(new.cloned());
            (kept, bytes) = (kept + 1, bytes + cost);
        }
        is_whole[index] = kept == segment.steps.len();
        segment.steps.truncate(kept);
        steps += kept;
    }
    let note = is_whole.iter().position(|is_whole| !is_whole).map(|first| {
        let name = &parts[first].segment.name;
        let place = if name.is_empty() { String::new() } else { format!(", the first in `{name}`") };
        format!(
            "{} of {total} steps are not stored{place}: a recording holds {MAX_STEPS} steps or {MAX_MIB} MiB. Record fewer tests at a time.",
            total - steps
        )
    });
    let (mut kept, mut new_index) = (Vec::new(), Vec::new());
    for mut part in parts {
        new_index.push(kept.len());
        part.segment.parent = part.segment.parent.map(|parent| new_index[parent]);
        if !part.segment.steps.is_empty() {
            kept.push(part);
        }
    }
    (kept, note)
}

/// The first part with each kind of step, then the second, and so on. Parents precede their children.
fn by_priority(parts: &[Part]) -> Vec<usize> {
    let mut seen = BTreeMap::<String, usize>::new();
    let mut ranks = Vec::from_iter(parts.iter().map(|part| {
        let kinds = BTreeSet::from_iter(part.segment.steps.iter().map(|step| kind(&step.action)));
        kinds.into_iter().map(|kind| *seen.entry(kind).and_modify(|count| *count += 1).or_default()).min()
    }));
    for (index, part) in parts.iter().enumerate().rev() {
        if let Some(parent) = part.segment.parent {
            ranks[parent] = ranks[parent].min(ranks[index]);
        }
    }
    let mut order = Vec::from_iter(0..parts.len());
    order.sort_by_key(|&index| ranks[index]);
    order
}

fn size(value: &impl Serialize) -> usize {
    serde_json::to_vec(value).map_or(0, |json| json.len())
}
