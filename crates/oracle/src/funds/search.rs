//! The [`FundsSearch`] lets one user take a position, with the owner's help, and then lets two others act. It divides its work
//! between the two.

use super::{base::Lead, bases::Bases, draw::Draw, history::History, walks::Walks};
use crate::attack::Lab;
use bellwether_evm::evm::Snapshot;
use bellwether_world::input::{CallId, Transaction};
use rand_chacha::ChaCha8Rng;

/// Attacks get as much work as bases at first, and this many times as much once the bases are explored. Heuristic.
const ATTACK_WEIGHT: u64 = 4;

#[derive(Debug)]
pub struct FundsSearch {
    draw: Draw,
    bases: Bases,
    walks: Walks,
    base_work: u64,
    attack_work: u64,
}

impl FundsSearch {
    /// A search from the state after the planned setup.
    pub fn new(lab: &mut Lab<'_>, start: Snapshot, rng: ChaCha8Rng) -> Self {
        let bases = Bases::new(History::starting(lab, start));
        Self { draw: Draw::new(rng), bases, walks: Walks::default(), base_work: 0, attack_work: 0 }
    }

    /// Whether a holder has been seen to get funds back.
    pub fn has_exit(&self) -> bool {
        self.bases.paying().next().is_some()
    }

    /// The functions that take deposits, each with whether a holder has been seen to get one back.
    pub fn deposits(&self) -> impl Iterator<Item = (CallId, bool)> {
        self.bases.deposits.0.iter().map(|(function, is_followed)| (*function, *is_followed))
    }

    /// Extends one history, or adopts the calls of a sequence that the fuzzer has found.
    ///
    /// # Errors
    ///
    /// The function after which a cash-out could not finish.
    pub fn step(&mut self, lab: &mut Lab<'_>, found: Option<&[Transaction]>) -> Result<Vec<Lead>, CallId> {
        let weight = if self.bases.are_explored() { ATTACK_WEIGHT } else { 1 };
        let is_attack = found.is_none() && self.has_exit() && self.attack_work < weight * self.base_work;
        let leads = match found {
            Some(calls) => self.bases.adopt(lab, &mut self.draw, calls),
            None if is_attack => self.walks.extend(lab, &mut self.draw, &self.bases).map(|lead| vec![lead]),
            None => self.bases.extend(lab, &mut self.draw),
        };
        let work = if is_attack { &mut self.attack_work } else { &mut self.base_work };
        *work += lab.runner.work();

        let is_unfinished = std::mem::take(&mut self.bases.is_unfinished) || lab.runner.is_exhausted();
        match self.draw.last_function {
            Some(function) if is_unfinished => Err(function),
            _ => Ok(leads.unwrap_or_default()),
        }
    }
}
