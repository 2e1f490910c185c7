//! The [`FundsSearch`] lets one user take a position, with the owner's help, and then lets two others act. Its goals are that the
//! attackers can cash out more than without their calls, and that the holder can cash out less.

use super::{
    cash_out::{CashOut, Enablers},
    draw::Draw,
    forms::unpaid_calls,
    history::{Context, History, Step, without},
};
use crate::{
    attack::{
        Lab,
        calls::sent_by,
        effects::{dust, is_much_less},
        exits::LONGEST_LOCK,
    },
    experiment::{Amount, Asset, Ledger, magnitude},
};
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    input::{CallId, CallTable, Transaction, Type},
    world::{ACTORS, World},
};
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

const HOLDER: Address = ACTORS[1].address;
const ATTACKERS: [Address; 2] = [ACTORS[2].address, ACTORS[3].address];

/// The most calls before the attackers begin, and the most of theirs. Heuristic, as are the following.
const MAX_BASE_STEPS: usize = 6;
const MAX_ATTACK_STEPS: usize = 8;
/// The loss of a smaller deposit could be taken for rounding.
const MIN_DEPOSIT_BITS: usize = 20;
/// The attackers' calls in one step of the search.
const WALK_STEPS: usize = 2;
/// The most histories that are kept, without and with calls of the attackers.
const MAX_BASES: usize = 48;
const MAX_WALKS: usize = 192;
/// The walks of which the cheapest is extended.
const TOURNAMENT: usize = 4;
/// A history is new if its last calls, this many, have not been seen in this order.
const CONTEXT: usize = 3;

/// Calls for a judge, which follow the planned setup.
#[derive(Debug)]
pub struct Lead {
    pub kind: LeadKind,
    pub calls: Vec<Transaction>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LeadKind {
    /// The attackers end with more.
    Theft,
    /// The last call is an exit that pays too little.
    Shortfall,
}

/// A history, with the kind of each step.
#[derive(Debug, Clone)]
struct Trail {
    history: History,
    kinds: Vec<u64>,
}

/// A history without calls of the attackers.
#[derive(Debug)]
struct Base {
    trail: Trail,
    /// The history after everybody has cashed out.
    control: History,
    /// The latest of its beginnings that pays the holder, if it does not do so itself.
    paying: Option<Arc<Base>>,
}

/// A base that the attackers have continued.
#[derive(Debug)]
struct Walk {
    base: Arc<Base>,
    trail: Trail,
}

impl Walk {
    /// Lower for a short walk with rarely extended functions, and for one in which the attackers hold what the holder is owed.
    fn cost(&self, extended: &BTreeMap<Context, usize>) -> usize {
        let attack = &self.trail.history.steps[self.base.trail.kinds.len()..];
        let is_owed = |asset| !self.base.due(asset).is_zero();
        let is_paid = attack.iter().any(|step| step.gains(step.call.sender).any(|(asset, _)| is_owed(asset)));
        let times = extended.get(&self.trail.history.context()).copied().unwrap_or_default();
        (1 + times) * attack.len() * if is_paid { 1 } else { 2 }
    }
}

#[derive(Debug)]
pub struct FundsSearch {
    draw: Draw,
    root: History,
    bases: Vec<Arc<Base>>,
    walks: Vec<Walk>,
    /// How often a walk with these last functions was extended.
    extended: BTreeMap<Context, usize>,
    seen: HashSet<u64>,
    /// The functions that have enabled an exit.
    enablers: BTreeSet<CallId>,
    /// The exits that an agent has tried.
    delegated: BTreeSet<CallId>,
    last_function: Option<CallId>,
}

impl FundsSearch {
    /// A search from the state after the planned setup.
    pub fn new(start: Snapshot, rng: ChaCha8Rng) -> Self {
        Self {
            draw: Draw::new(rng),
            root: History::starting(start),
            bases: Vec::new(),
            walks: Vec::new(),
            extended: BTreeMap::new(),
            seen: HashSet::default(),
            enablers: BTreeSet::new(),
            delegated: BTreeSet::new(),
            last_function: None,
        }
    }

    /// Whether a holder has been seen to get funds back.
    pub fn has_exit(&self) -> bool {
        self.bases.iter().any(|base| base.pays_holder())
    }

    /// Extends one history.
    ///
    /// # Errors
    ///
    /// The function after which a cash-out could not finish within the lab's budget.
    pub fn step(&mut self, lab: &mut Lab<'_>) -> Result<Option<Lead>, CallId> {
        let lead =
            if !self.has_exit() || self.draw.rng.random_ratio(1, 5) { self.extend_base(lab) } else { self.attack(lab) };
        match self.last_function {
            Some(function) if lab.runner.is_exhausted() => Err(function),
            _ => Ok(lead),
        }
    }

    fn extend_base(&mut self, lab: &mut Lab<'_>) -> Option<Lead> {
        let parent = shorter_of_two(&self.bases, &mut self.draw.rng, |base| base.trail.kinds.len()).cloned();
        let parent = parent.filter(|base| base.trail.kinds.len() < MAX_BASE_STEPS && self.draw.rng.random_ratio(7, 8));
        let start =
            parent.as_ref().map_or(Trail { history: self.root.clone(), kinds: Vec::new() }, |it| it.trail.clone());
        let trail = match self.draw.rng.random_ratio(3, 5) {
            true => self.extend(lab, &start, HOLDER, &[HOLDER])?,
            false => self.extend(lab, &start, World::owner(), &[HOLDER, HOLDER, ATTACKERS[0]])?,
        };
        let step = trail.history.last();
        let is_tiny = |asset: Asset| {
            matches!(asset, Asset::Ether | Asset::Erc20(_))
                && magnitude(step.ledger.change(asset, step.call.sender)).bit_len() < MIN_DEPOSIT_BITS
        };
        if step.spends(step.call.sender).any(is_tiny) || !trail.history.is_passive(HOLDER) || !self.is_new(&trail.kinds)
        {
            return None;
        }

        let history = &trail.history;
        let patient = CashOut::patient(history, Enablers::Own);
        let beneficiaries = patient.run(lab, history, &involved(history))?;
        let mut base =
            Base { control: patient.run(lab, &beneficiaries, &[HOLDER])?, trail: trail.clone(), paying: None };
        let paying = parent.and_then(|parent| if parent.pays_holder() { Some(parent) } else { parent.paying.clone() });
        base.paying = paying.clone().filter(|_| !base.pays_holder());
        let base = Arc::new(base);
        let cash_out = &base.control.steps[history.steps.len()..];
        self.enablers.extend(
            cash_out.iter().filter(|step| step.gains(step.call.sender).next().is_none()).map(|step| step.call.call),
        );

        let after_free_call =
            paying.filter(|earlier| history.last().is_free() && earlier.is_better_than(&base.control));
        let lead = after_free_call.and_then(|earlier| earlier.short_exit(lab, history));
        // A call that leads nowhere yet may prepare a deposit, and one that blocks the exit may be undone badly.
        if base.pays_holder() || base.paying.is_some() || trail.kinds.len() <= 2 {
            keep(&mut self.bases, base.clone(), MAX_BASES, &mut self.draw.rng);
        }
        lead.or_else(|| self.by_agent(lab, &base))
    }

    fn attack(&mut self, lab: &mut Lab<'_>) -> Option<Lead> {
        let rng = &mut self.draw.rng;
        let drawn = Vec::from_iter(self.walks.sample(rng, TOURNAMENT));
        let walk = drawn.into_iter().min_by_key(|walk| walk.cost(&self.extended)).filter(|_| rng.random_ratio(4, 5));
        let (base, mut trail) = match walk {
            Some(Walk { base, trail }) => {
                *self.extended.entry(trail.history.context()).or_default() += 1;
                (base.clone(), trail.clone())
            }
            None => {
                let paying = Vec::from_iter(self.bases.iter().filter(|base| base.pays_holder()));
                let base = *paying.choose(rng)?;
                (base.clone(), base.trail.clone())
            }
        };
        let first = base.trail.kinds.len();
        for _ in 0..WALK_STEPS {
            let has_partner = trail.history.steps.iter().any(|step| step.concerns(ATTACKERS[1]));
            let [sender, partner] =
                if has_partner && self.draw.rng.random_ratio(2, 5) { [ATTACKERS[1], ATTACKERS[0]] } else { ATTACKERS };
            trail = self.extend(lab, &trail, sender, &[sender, sender, sender, partner, partner, HOLDER])?;
            if !self.is_new(&trail.kinds[first..]) && self.draw.rng.random_ratio(3, 4) {
                continue;
            }
            if let Some(lead) = self.theft(lab, &base, &trail.history).or_else(|| self.harm(lab, &base, &trail.history))
            {
                return Some(lead);
            }
            if trail.kinds.len() < first + MAX_ATTACK_STEPS {
                keep(&mut self.walks, Walk { base: base.clone(), trail: trail.clone() }, MAX_WALKS, &mut self.draw.rng);
            }
        }
        None
    }

    fn extend(&mut self, lab: &mut Lab<'_>, trail: &Trail, sender: Address, accounts: &[Address]) -> Option<Trail> {
        let (history, path) = self.draw.step(lab, &trail.history, sender, accounts)?;
        let step = history.last();
        self.last_function = Some(step.call.call);
        let mut hasher = DefaultHasher::new();
        (step.call.call, path, sender, &step.named, step.call.env.seconds > 0, step.is_free()).hash(&mut hasher);
        Some(Trail { kinds: [&trail.kinds[..], &[hasher.finish()]].concat(), history })
    }

    fn is_new(&mut self, kinds: &[u64]) -> bool {
        let mut hasher = DefaultHasher::new();
        kinds[kinds.len().saturating_sub(CONTEXT)..].hash(&mut hasher);
        self.seen.insert(hasher.finish())
    }

    /// The calls after which the attackers are ahead, if they take what they can now, and the rest later.
    fn theft(&self, lab: &mut Lab<'_>, base: &Base, history: &History) -> Option<Lead> {
        let attackers = involved(history);
        let mut end = history.clone();
        for cash_out in [CashOut::IMPATIENT, CashOut::patient(history, Enablers::Known(&self.enablers))] {
            end = cash_out.run(lab, &end, &attackers)?;
            if base.is_robbed(&end.ledger) {
                return Some(Lead { kind: LeadKind::Theft, calls: base.shortened(lab, &end) });
            }
        }
        None
    }

    /// The holder's exit, if the last call of an attacker is free and makes it pay less.
    fn harm(&self, lab: &mut Lab<'_>, base: &Base, history: &History) -> Option<Lead> {
        if !history.last().is_free() {
            return None;
        }
        // A lock that the call renews has ended by the time of a patient exit, unless the call comes just before it.
        let (last, earlier) = (&history.last().call, &history.calls()[base.trail.kinds.len()..history.steps.len() - 1]);
        let before = base.trail.history.replay(lab, earlier)?;
        let late = before.then(lab, before.at(before.start_time + LONGEST_LOCK, last)).ok();
        let harmed = late.as_ref().unwrap_or(history);
        let lead = base.short_exit(lab, harmed)?;
        // The same exits may only need other ids now.
        let end = CashOut::patient(harmed, Enablers::Known(&self.enablers)).run(lab, harmed, &[HOLDER])?;
        (history.last().named.contains(&HOLDER) || base.is_better_than(&end)).then_some(lead)
    }

    /// The holder's exits, if they pay less when an agent sends the first one.
    fn by_agent(&mut self, lab: &mut Lab<'_>, base: &Base) -> Option<Lead> {
        let (table, agent, history) = (&lab.harness.calls, ATTACKERS[0], &base.trail.history);
        let exits = base.exits();
        let (own, rest) = exits.split_first()?;
        if !own.names(HOLDER, table) || rest.is_empty() || !self.delegated.insert(own.call) {
            return None;
        }
        let by_agent = Transaction { sender: agent, ..own.clone() };
        let mut approvals = vec![history.clone()];
        for call in unpaid_calls(lab, HOLDER) {
            let approval = approving(table, &Transaction { sender: HOLDER, ..sent_by(table, &call, agent) });
            approvals.extend(history.then(lab, approval).ok().filter(|approved| approved.last().is_free()));
        }
        let left = approvals.into_iter().find_map(|approved| approved.then(lab, by_agent.clone()).ok())?;
        base.first_short(lab, left, 1)
    }
}

impl Base {
    /// What the holder cashes out of an asset.
    fn due(&self, asset: Asset) -> U256 {
        self.control.paid_since(self.trail.kinds.len(), asset, &[HOLDER])
    }

    fn pays_holder(&self) -> bool {
        self.control.steps[self.trail.kinds.len()..].iter().any(|step| step.gains(HOLDER).next().is_some())
    }

    fn exit_steps(&self) -> impl Iterator<Item = &Arc<Step>> {
        self.control.steps[self.trail.kinds.len()..].iter().filter(|step| step.call.sender == HOLDER)
    }

    /// The calls of the holder's cash-out.
    fn exits(&self) -> Vec<Transaction> {
        self.exit_steps().map(|step| step.call.clone()).collect()
    }

    /// Whether the holder ends with much more of some asset than after another cash-out.
    fn is_better_than(&self, other: &History) -> bool {
        self.control.assets().into_iter().any(|asset| {
            let due = self.due(asset);
            is_much_less(other.paid_since(self.trail.kinds.len(), asset, &[HOLDER]), due)
        })
    }

    /// The holder's cash-out after another history, up to the first exit that pays much less there.
    fn short_exit(&self, lab: &mut Lab<'_>, history: &History) -> Option<Lead> {
        self.first_short(lab, history.clone(), 0)
    }

    fn first_short(&self, lab: &mut Lab<'_>, mut history: History, skipped: usize) -> Option<Lead> {
        for step in self.exit_steps().skip(skipped) {
            history = history.replay(lab, &[history.at(step.time, &step.call)])?;
            if step.gains(HOLDER).any(|(asset, due)| is_much_less(history.last().pays(asset, HOLDER), due)) {
                return Some(Lead { kind: LeadKind::Shortfall, calls: history.calls() });
            }
        }
        None
    }

    /// Whether the attackers have more of an asset that the holder can cash out, and have lost none.
    fn is_robbed(&self, ledger: &Ledger) -> bool {
        let is_taken = |asset: Asset| {
            let due = self.due(asset);
            let is_deposited =
                self.trail.history.steps.iter().any(|step| step.spends(step.call.sender).any(|it| it == asset));
            let gain = ledger.net(asset, &ATTACKERS) - self.control.ledger.net(asset, &ATTACKERS).max(Amount::ZERO);
            is_deposited && !due.is_zero() && gain.is_positive() && magnitude(gain) > dust(due)
        };
        !ledger.has_loss(&ATTACKERS) && ledger.entries().any(|(asset, ..)| is_taken(asset))
    }

    /// The calls of a robbery, without the attackers' needless ones.
    fn shortened(&self, lab: &mut Lab<'_>, robbery: &History) -> Vec<Transaction> {
        let base = &self.trail.history;
        let mut attack = robbery.calls().split_off(base.steps.len());
        for index in (0..attack.len()).rev() {
            let shorter = without(&attack, |at, _| at == index);
            let end = base.replay(lab, &shorter);
            if end.is_some_and(|end| end.steps.iter().all(|step| step.succeeded) && self.is_robbed(&end.ledger)) {
                attack = shorter;
            }
        }
        [base.calls(), attack].concat()
    }
}

/// The attackers that a history gives a part.
fn involved(history: &History) -> Vec<Address> {
    ATTACKERS.into_iter().filter(|attacker| history.steps.iter().any(|step| step.concerns(*attacker))).collect()
}

fn shorter_of_two<'a, T>(items: &'a [T], rng: &mut ChaCha8Rng, length: impl Fn(&T) -> usize) -> Option<&'a T> {
    [items.choose(rng)?, items.choose(rng)?].into_iter().min_by_key(|item| length(item))
}

/// Adds an item, in the place of a random one once there are `most`.
fn keep<T>(items: &mut Vec<T>, item: T, most: usize, rng: &mut ChaCha8Rng) {
    if items.len() == most {
        items.swap_remove(rng.random_range(0..most));
    }
    items.push(item);
}

/// The call with the largest allowance, and `true` for each flag.
fn approving(table: &CallTable, call: &Transaction) -> Transaction {
    let (function, mut approval) = (table.function(call.call), call.clone());
    approval.replace_words(table, |field, _| match field.leaf(function)? {
        Type::Uint(256) => Some(U256::MAX),
        Type::Bool => Some(U256::ONE),
        _ => None,
    });
    approval
}
