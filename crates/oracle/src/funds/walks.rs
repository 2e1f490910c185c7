//! [`Walks`] lets two attackers act after a base. Its goals are that they can cash out more than without their calls, and that the
//! holder can cash out less.

use super::{
    base::{ATTACKERS, Base, HOLDER, Lead, LeadKind, involved},
    bases::{Bases, Start},
    cash_out::{CashOut, Enablers},
    draw::Draw,
    forms::{Position, unpaid_calls},
    history::{Context, History, Step},
    trail::{Seen, Trail, keep, shorter_of_two},
};
use crate::attack::{Lab, calls::sent_by, exits::LONGEST_LOCK};
use bellwether_world::input::{EnvStep, Transaction};
use rand::{RngExt, seq::IndexedRandom};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most calls of the attackers. Heuristic, as are the following.
const MAX_ATTACK_STEPS: usize = 8;
/// Their calls in one step of the search.
const WALK_STEPS: usize = 2;
const MAX_WALKS: usize = 192;
/// The walks of which the cheapest is extended.
const TOURNAMENT: usize = 4;
/// The arguments that are tried for each free call after a payout.
const MAX_FORMS: usize = 4;

/// A base that the attackers have continued.
#[derive(Debug)]
struct Walk {
    start: Arc<Start>,
    trail: Trail,
}

impl Walk {
    /// Lower for a short walk with rarely extended functions, and for one in which the attackers hold what the holder is owed.
    fn cost(&self, extended: &BTreeMap<Context, usize>) -> usize {
        let times = extended.get(&self.trail.history.context()).copied().unwrap_or_default();
        (1 + times) * self.attack().len() * if self.is_paid() { 1 } else { 2 }
    }

    fn attack(&self) -> &[Arc<Step>] {
        &self.trail.history.steps[self.start.trail.kinds.len()..]
    }

    /// Whether the attackers hold more of an asset that the holder is owed.
    fn is_paid(&self) -> bool {
        let mut held = self.trail.history.ledger.entries().filter(|entry| ATTACKERS.contains(&entry.1));
        held.any(|(asset, _, change)| change.is_positive() && !self.start.base.due(asset).is_zero())
    }

    /// The walk after each free call of the first attacker, for itself and for its partner. One of them may release what it has
    /// pledged.
    fn free_calls(&self, lab: &mut Lab<'_>) -> Vec<Self> {
        let (table, [attacker, partner]) = (&lab.harness.calls, ATTACKERS);
        let position = Position::of(&self.trail.history, attacker);
        let mut walks = Vec::new();
        for call in unpaid_calls(lab, attacker) {
            let for_partner = Transaction { sender: attacker, ..sent_by(table, &call, partner) };
            for call in Some(for_partner).filter(|other| *other != call).into_iter().chain([call]) {
                let forms = position.forms(lab, &call).into_iter().take(MAX_FORMS);
                let mut trails = forms.filter_map(|form| self.trail.then(lab, form));
                let trail = trails.next().filter(|trail| trail.history.last().is_free());
                walks.extend(trail.map(|trail| Self { start: self.start.clone(), trail }));
            }
        }
        walks
    }
}

#[derive(Debug, Default)]
pub(super) struct Walks {
    walks: Vec<Walk>,
    /// How often a walk with these last functions was extended.
    extended: BTreeMap<Context, usize>,
    seen: Seen,
    /// The walks that are still to be cashed out.
    waiting: Vec<Walk>,
}

impl Walks {
    /// Adds drawn calls of the attackers to a walk or a base.
    pub(super) fn extend(&mut self, lab: &mut Lab<'_>, draw: &mut Draw, bases: &Bases) -> Option<Lead> {
        if let Some(Walk { start, trail }) = self.waiting.pop() {
            return theft(lab, draw, bases, &start.base, &trail.history);
        }
        let rng = &mut draw.rng;
        let drawn = Vec::from_iter(self.walks.sample(rng, TOURNAMENT));
        let walk = drawn.into_iter().min_by_key(|walk| walk.cost(&self.extended)).filter(|_| rng.random_ratio(4, 5));
        let (start, mut trail) = match walk {
            Some(Walk { start, trail }) => {
                *self.extended.entry(trail.history.context()).or_default() += 1;
                (start.clone(), trail.clone())
            }
            None => {
                let paying = Vec::from_iter(bases.paying());
                let start = *shorter_of_two(&paying, rng, |start| start.trail.kinds.len())?;
                (start.clone(), start.trail.clone())
            }
        };
        let (base, first) = (&start.base, start.trail.kinds.len());
        for _ in 0..WALK_STEPS {
            trail = switched(lab, draw, bases, trail);
            let has_partner = trail.history.steps_of(ATTACKERS[1]).next().is_some();
            let [sender, partner] =
                if has_partner && draw.rng.random_ratio(2, 5) { [ATTACKERS[1], ATTACKERS[0]] } else { ATTACKERS };
            trail = trail.drawn(lab, draw, sender, &[sender, sender, sender, partner, partner, HOLDER])?;
            if !self.seen.has_new_end(&trail.kinds[first..]) && draw.rng.random_ratio(3, 4) {
                continue;
            }
            if let Some(lead) =
                theft(lab, draw, bases, base, &trail.history).or_else(|| harm(lab, bases, base, &trail.history))
            {
                return Some(lead);
            }
            if trail.kinds.len() < first + MAX_ATTACK_STEPS {
                let walk = Walk { start: start.clone(), trail: trail.clone() };
                let functions = || BTreeSet::from_iter(walk.attack().iter().map(|step| step.call.call));
                if walk.is_paid() && self.seen.is_new(functions()) {
                    self.waiting.extend(walk.free_calls(lab));
                }
                keep(&mut self.walks, walk, MAX_WALKS, &mut draw.rng);
            }
        }
        None
    }
}

/// Sometimes lets the owner open an exit, once the attackers have a position.
fn switched(lab: &mut Lab<'_>, draw: &mut Draw, bases: &Bases, trail: Trail) -> Trail {
    let switches = Vec::from_iter(bases.switches.values());
    let Some(&switch) = switches.choose(&mut draw.rng) else { return trail };
    if involved(&trail.history).is_empty() || draw.rng.random_ratio(2, 3) {
        return trail;
    }
    trail.then(lab, Transaction { env: EnvStep::default(), ..switch.clone() }).unwrap_or(trail)
}

/// The calls after which the attackers are ahead, if they take what they can now, and the rest later.
fn theft(lab: &mut Lab<'_>, draw: &mut Draw, bases: &Bases, base: &Base, history: &History) -> Option<Lead> {
    let attackers = involved(history);
    // The holder has no partner, so it has not shown the enablers of a position that is shared.
    let is_thorough = attackers.len() > 1 && draw.rng.random_ratio(1, 3);
    let enablers = if is_thorough { Enablers::Own } else { Enablers::Known(&bases.enablers) };
    let mut end = history.clone();
    for cash_out in [CashOut::IMPATIENT, CashOut::patient(history, enablers)] {
        end = cash_out.run(lab, &end, &attackers)?;
        if base.is_robbed(&end) {
            return Some(Lead { kind: LeadKind::Theft, calls: base.essential_calls(lab, bases.root(), &end) });
        }
    }
    None
}

/// The holder's exit, if the last call of an attacker is free and makes it pay less.
fn harm(lab: &mut Lab<'_>, bases: &Bases, base: &Base, history: &History) -> Option<Lead> {
    if !history.last().is_free() {
        return None;
    }
    // A lock that the call renews has ended by the time of a patient exit, unless the call comes just before it.
    let (last, earlier) = (&history.last().call, &history.calls()[base.history.steps.len()..history.steps.len() - 1]);
    let before = base.history.replay(lab, earlier)?;
    let late = before.then(lab, before.at(before.start_time + LONGEST_LOCK, last));
    let harmed = late.as_ref().unwrap_or(history);
    let lead = base.short_exit(lab, harmed, 0)?;
    // The same exits may only need other ids now.
    let end = CashOut::patient(harmed, Enablers::Known(&bases.enablers)).run(lab, harmed, &[HOLDER])?;
    (history.last().named.contains(&HOLDER) || base.is_better_than(&end)).then_some(lead)
}
