//! A [`Base`] is a history in which the holder has a position and the attackers have done nothing. Other histories are compared
//! with its cash-out.

use super::{
    cash_out::{CashOut, Enablers},
    history::{History, Step},
};
use crate::{
    attack::{Lab, effects::is_much_less},
    experiment::Asset,
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{Transaction, without_calls},
    world::{ACTORS, is_deployer},
};

pub(super) const HOLDER: Address = ACTORS[1].address;
pub(super) const ATTACKERS: [Address; 2] = [ACTORS[2].address, ACTORS[3].address];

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
    /// The last call is an exit that pays too much.
    Surplus,
}

#[derive(Debug)]
pub(super) struct Base {
    pub(super) history: History,
    /// The history after everybody has cashed out.
    control: History,
}

impl Base {
    /// `None` if the cash-out does not finish.
    pub(super) fn of(lab: &mut Lab<'_>, history: History) -> Option<Self> {
        let patient = CashOut::patient(&history, Enablers::UntilRepaid);
        let beneficiaries = patient.run(lab, &history, &involved(&history))?;
        Some(Self { control: patient.finish(lab, &beneficiaries, &[HOLDER])?, history })
    }

    /// The steps of the cash-out.
    pub(super) fn cash_out(&self) -> impl Iterator<Item = &Step> {
        self.control.steps[self.history.steps.len()..].iter().map(AsRef::as_ref)
    }

    /// The steps by which the holder leaves.
    pub(super) fn exits(&self) -> impl Iterator<Item = &Step> {
        self.cash_out().filter(|step| !ATTACKERS.contains(&step.call.sender))
    }

    /// What the holder cashes out of an asset.
    pub(super) fn due(&self, asset: Asset) -> U256 {
        self.control.paid_since(self.history.steps.len(), asset, &[HOLDER])
    }

    pub(super) fn pays_holder(&self) -> bool {
        self.cash_out().any(|step| step.is_payout_to(HOLDER))
    }

    /// Whether the holder ends with much more of some asset than after another cash-out.
    pub(super) fn is_better_than(&self, other: &History) -> bool {
        let paid = |asset| other.paid_since(self.history.steps.len(), asset, &[HOLDER]);
        self.control.assets().into_iter().any(|asset| is_much_less(paid(asset), self.due(asset)))
    }

    /// Whether it pays the holder much more than another base does.
    pub(super) fn pays_more_than(&self, other: &Self) -> bool {
        self.is_better_than(&other.control)
    }

    /// The holder's exits after another history, but for the `skipped` first, up to the first that pays much less there.
    pub(super) fn short_exit(&self, lab: &mut Lab<'_>, history: &History, skipped: usize) -> Option<Lead> {
        let mut history = history.clone();
        for step in self.exits().skip(skipped) {
            history = history.replay(lab, &[history.at(step.time, &step.call)])?;
            if step.gains(HOLDER).any(|(asset, due)| is_much_less(history.last().pays(asset, HOLDER), due)) {
                return Some(Lead { kind: LeadKind::Shortfall, calls: history.calls() });
            }
        }
        None
    }

    /// Whether the attackers end another history with more of an asset that was paid in, and that the holder can cash out.
    pub(super) fn is_robbed(&self, other: &History) -> bool {
        let is_taken = |asset: Asset| {
            let is_deposited =
                self.history.steps.iter().any(|step| step.spends(step.call.sender).any(|it| it == asset));
            is_deposited && other.gain_over(&self.control, &ATTACKERS, asset, self.due(asset)).is_some()
        };
        !other.ledger.has_loss(&ATTACKERS) && other.ledger.entries().any(|(asset, ..)| is_taken(asset))
    }

    /// The calls of a robbery, without needless ones. `root` is the history before all calls.
    pub(super) fn essential_calls(&self, lab: &mut Lab<'_>, root: &History, robbery: &History) -> Vec<Transaction> {
        match self.without_owner(lab, root, robbery) {
            Some((base, robbery)) => base.shortened(lab, &robbery),
            None => self.shortened(lab, robbery),
        }
    }

    /// The base and the robbery without the owner's calls, if it needs none of them. A judge would take one that names an attacker
    /// for aid, and the owner's deposit would cover the holder's loss.
    fn without_owner(&self, lab: &mut Lab<'_>, root: &History, robbery: &History) -> Option<(Self, History)> {
        let calls = self.history.calls();
        let users_calls = without_calls(&calls, |_, call| is_deployer(call.sender));
        if users_calls.len() == calls.len() {
            return None;
        }
        let history = root.replay(lab, &users_calls)?;
        let base = Self::of(lab, history)?;
        let end = base.robbed_by(lab, &robbery.calls()[calls.len()..])?;
        Some((base, end))
    }

    /// The history after an attack, if all its calls succeed and it is a robbery.
    fn robbed_by(&self, lab: &mut Lab<'_>, attack: &[Transaction]) -> Option<History> {
        let end = self.history.replay(lab, attack)?;
        (end.steps.iter().all(|step| step.succeeded) && self.is_robbed(&end)).then_some(end)
    }

    /// The calls of a robbery, without the attackers' needless ones.
    fn shortened(&self, lab: &mut Lab<'_>, robbery: &History) -> Vec<Transaction> {
        let mut attack = robbery.calls().split_off(self.history.steps.len());
        for index in (0..attack.len()).rev() {
            let shorter = without_calls(&attack, |at, _| at == index);
            if self.robbed_by(lab, &shorter).is_some() {
                attack = shorter;
            }
        }
        [self.history.calls(), attack].concat()
    }
}

/// The attackers that a history gives a part.
pub(super) fn involved(history: &History) -> Vec<Address> {
    ATTACKERS.into_iter().filter(|attacker| history.steps_of(*attacker).next().is_some()).collect()
}
