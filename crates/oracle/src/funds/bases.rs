//! [`Bases`] keeps the histories in which the holder takes a position, and checks each new one without attackers.

use super::{
    adoption::for_holder,
    amounts::{enlarged, tiny_amounts},
    bank_run::bank_runs,
    base::{ATTACKERS, Base, HOLDER, Lead, LeadKind, involved},
    cash_out::{CashOut, Enablers},
    deposits::Deposits,
    draw::Draw,
    history::History,
    rewrites::Rewrites,
    trail::{Seen, Trail, keep, shorter_of_two},
};
use crate::{attack::Lab, experiment::map_accounts};
use bellwether_world::{
    input::{CallId, EnvStep, Transaction},
    world::World,
};
use rand::RngExt;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most calls of a base that does not pay the holder, and of any base. Heuristic, as are the following.
const MAX_UNPAID_STEPS: usize = 6;
const MAX_STEPS: usize = 10;
const MAX_BASES: usize = 48;
/// The bases that are drawn without a new way out before they count as explored.
const MAX_STALE_DRAWS: u32 = 100;

/// A base that is kept.
#[derive(Debug)]
pub(super) struct Start {
    pub(super) base: Base,
    pub(super) trail: Trail,
    /// The latest of its beginnings that pays the holder, if it does not do so itself.
    paying: Option<Arc<Start>>,
}

#[derive(Debug)]
pub(super) struct Bases {
    root: Trail,
    starts: Vec<Arc<Start>>,
    seen: Seen,
    /// The functions that have enabled an exit.
    pub(super) enablers: BTreeSet<CallId>,
    /// The owner's calls among them.
    pub(super) switches: BTreeMap<CallId, Transaction>,
    rewrites: Rewrites,
    pub(super) deposits: Deposits,
    /// The bases that were drawn since one had a new set of exits.
    stale_draws: u32,
    /// Whether a cash-out has not finished since this was last reset.
    pub(super) is_unfinished: bool,
}

impl Bases {
    pub(super) fn new(root: History) -> Self {
        Self {
            root: Trail { history: root, kinds: Vec::new() },
            starts: Vec::new(),
            seen: Seen::default(),
            enablers: BTreeSet::new(),
            switches: BTreeMap::new(),
            rewrites: Rewrites::default(),
            deposits: Deposits::default(),
            stale_draws: 0,
            is_unfinished: false,
        }
    }

    /// The history before all calls.
    pub(super) fn root(&self) -> &History {
        &self.root.history
    }

    /// Those after which the holder can cash out.
    pub(super) fn paying(&self) -> impl Iterator<Item = &Arc<Start>> {
        self.starts.iter().filter(|start| start.base.pays_holder())
    }

    /// Whether new bases have stopped showing new ways out.
    pub(super) fn are_explored(&self) -> bool {
        self.stale_draws >= MAX_STALE_DRAWS
    }

    /// Makes a base of the calls that the last one of a sequence needs. The holder takes nothing out.
    pub(super) fn adopt(&mut self, lab: &mut Lab<'_>, draw: &mut Draw, calls: &[Transaction]) -> Option<Vec<Lead>> {
        let goal = calls.last()?.call;
        draw.last_function = Some(goal);
        let calls = for_holder(lab, &self.root.history, calls)?;
        let mut trail = self.root.clone();
        for call in enlarged(lab, &self.root.history, &calls)?.calls().into_iter().take(MAX_STEPS) {
            let Some(next) = trail.then(lab, call) else { continue };
            draw.remember(lab, next.history.last());
            let is_exit = next.history.last().call.call == goal && next.history.last().debits;
            if is_exit || !next.history.is_passive(HOLDER) {
                break;
            }
            trail = next;
        }
        (!trail.kinds.is_empty()).then(|| self.add(lab, draw, trail, None))?
    }

    /// Adds one drawn call of the holder or the owner to a base.
    pub(super) fn extend(&mut self, lab: &mut Lab<'_>, draw: &mut Draw) -> Option<Vec<Lead>> {
        self.stale_draws = self.stale_draws.saturating_add(1);
        let parent = shorter_of_two(&self.starts, &mut draw.rng, |start| start.trail.kinds.len()).cloned();
        let has_room = |start: &Arc<Start>| {
            start.trail.kinds.len() < if start.base.pays_holder() { MAX_STEPS } else { MAX_UNPAID_STEPS }
        };
        let parent = parent.filter(|start| has_room(start) && draw.rng.random_ratio(7, 8));
        let from = parent.as_ref().map_or(&self.root, |start| &start.trail).clone();
        let trail = match draw.rng.random_ratio(3, 5) {
            true => from.drawn(lab, draw, HOLDER, &[HOLDER, HOLDER, HOLDER, World::owner()])?,
            false => from.drawn(lab, draw, World::owner(), &[HOLDER, HOLDER, ATTACKERS[0], World::owner()])?,
        };
        let step = trail.history.last();
        let is_gift = step.call.sender == HOLDER && step.is_payment() && !step.named.is_empty();
        if is_gift || step.is_payment() && tiny_amounts(step).next().is_some() || !trail.history.is_passive(HOLDER) {
            return None;
        }
        // A cash-out is costly, and more of the same assets seldom changes it.
        let is_more = step.is_payment() && trail.history.assets() == from.history.assets();
        if is_more && parent.as_ref().is_some_and(|start| start.base.pays_holder()) && draw.rng.random_ratio(2, 3) {
            return None;
        }
        self.add(lab, draw, trail, parent)
    }

    /// Cashes out a new history without calls of the attackers, and keeps it if it may lead somewhere.
    fn add(
        &mut self,
        lab: &mut Lab<'_>,
        draw: &mut Draw,
        trail: Trail,
        parent: Option<Arc<Start>>,
    ) -> Option<Vec<Lead>> {
        if !self.seen.has_new_end(&trail.kinds) {
            return None;
        }
        let base = Base::of(lab, trail.history.clone());
        self.is_unfinished |= base.is_none();
        let base = base?;
        self.deposits.observe(lab, &base);
        if self.seen.is_new(BTreeSet::from_iter(base.exits().map(|step| step.call.call))) {
            self.stale_draws = 0;
        }
        for step in base.cash_out().filter(|step| !step.is_payout_to(step.call.sender)) {
            self.enablers.insert(step.call.call);
            if step.call.sender == World::owner() {
                self.switches.insert(step.call.call, step.call.clone());
            }
        }

        let is_first = parent.is_none();
        let paying =
            parent.and_then(|parent| if parent.base.pays_holder() { Some(parent) } else { parent.paying.clone() });
        let mut leads = Vec::new();
        if let Some(earlier) = &paying
            && trail.history.last().is_free()
            && earlier.base.pays_more_than(&base)
        {
            leads.extend(earlier.base.short_exit(lab, &trail.history, 0));
        }
        let pays = base.pays_holder();
        if pays {
            leads.extend(self.rewrites.leads(lab, &self.root.history, &base));
            leads.extend(self.bank_runs(lab, &base));
        }
        let granted = pays.then(|| with_same_grants(lab, &trail)).flatten();
        // A call that leads nowhere yet may prepare a deposit, and one that blocks the exit may be undone badly.
        if pays || paying.is_some() || is_first || trail.kinds.len() <= 2 {
            let start = Arc::new(Start { base, trail, paying: paying.filter(|_| !pays) });
            keep(&mut self.starts, start, MAX_BASES, &mut draw.rng);
        }
        leads.extend(granted.and_then(|trail| self.add(lab, draw, trail, None)).unwrap_or_default());
        Some(leads)
    }

    /// The bank runs on a base, once for each set of functions.
    fn bank_runs(&mut self, lab: &mut Lab<'_>, base: &Base) -> Vec<Lead> {
        let calls = base.history.calls();
        let payments = base.history.steps.iter().filter(|step| step.is_payment());
        if !self.seen.is_new(BTreeSet::from_iter(payments.map(|step| (step.call.sender, step.call.call)))) {
            return Vec::new();
        }
        let patient = CashOut::patient(&base.history, Enablers::Known(&self.enablers));
        let runs = [CashOut::IMPATIENT, patient]
            .map(|cash_out| bank_runs(lab, &self.root.history, &calls, [HOLDER, ATTACKERS[0]], cash_out));
        runs.into_iter().flatten().map(|calls| Lead { kind: LeadKind::Shortfall, calls }).collect()
    }
}

/// The trail after the owner has done for the first attacker all that it did for the holder. `None` if that is nothing, or if
/// the holder has paid for its position, as the attacker can too.
fn with_same_grants(lab: &mut Lab<'_>, trail: &Trail) -> Option<Trail> {
    let has_paid = trail.history.steps_of(HOLDER).any(|step| step.spends(HOLDER).next().is_some());
    if has_paid || !involved(&trail.history).is_empty() {
        return None;
    }
    let mut granted = trail.clone();
    for step in trail.history.steps_of(HOLDER).filter(|step| step.call.sender == World::owner()) {
        let mut grant = Transaction { env: EnvStep::default(), ..step.call.clone() };
        map_accounts(&lab.harness.calls, &mut grant, &|account| if account == HOLDER { ATTACKERS[0] } else { account });
        granted = granted.then(lab, grant)?;
    }
    (granted.kinds.len() > trail.kinds.len()).then_some(granted)
}
