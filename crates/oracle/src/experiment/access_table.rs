//! An [`AccessTable`] says who can make some calls in one state, and what they then write. The access of a variable is that of its
//! writers. The oracles read the table of one build, and the diff compares the tables of two.

use super::access::SenderCheck;
use alloy_primitives::Address;
use bellwether_evm::evm::Branch;
use bellwether_world::input::{CallId, CallTable, Transaction};

/// Runs calls, each from the same state.
pub trait AccessProbe {
    /// What a table keeps of a call.
    type Run;

    fn calls(&self) -> &CallTable;

    /// The accounts that may have a role or own a record.
    fn holders(&self) -> Vec<Address>;

    /// `None` if the call cannot be run.
    fn attempt(&mut self, call: &Transaction) -> Option<Attempt<Self::Run>>;
}

pub struct Attempt<R> {
    pub has_succeeded: bool,
    pub branches: Vec<Branch>,
    pub run: R,
}

pub struct AccessTable<R> {
    rows: Vec<Row<R>>,
}

/// One call, and who can make it.
pub(crate) struct Row<R> {
    /// It is sent by the role's holder if it is restricted.
    pub(crate) call: Transaction,
    /// `None` if it reverts even so.
    pub(crate) run: Option<R>,
    guard: Option<Guard>,
}

/// A check of `msg.sender` that a call fails, and that another account passes.
#[derive(Clone, Copy)]
pub(crate) struct Guard {
    pub(crate) holder: Address,
    /// The holder's branch.
    pub(crate) branch: Branch,
    /// Otherwise the call names the holder, as in `withdraw(holder)`, and anyone could make it for their own account.
    pub(crate) is_role: bool,
    check: SenderCheck,
    lets_holder_succeed: bool,
}

impl<R> AccessTable<R> {
    /// Tries these calls. A role's holder repeats those that an access check denies.
    pub fn of(probe: &mut impl AccessProbe<Run = R>, calls: impl IntoIterator<Item = Transaction>) -> Self {
        Self { rows: calls.into_iter().map(|call| Row::of(probe, call)).collect() }
    }

    /// Whether a function succeeds for the account that first tried it.
    pub fn is_open(&self, function: CallId) -> bool {
        self.rows_of(function).any(|row| row.run.is_some() && !row.is_restricted())
    }

    /// Whether it succeeds only for another account, which has a role or is the one that the call is about.
    pub fn is_reserved(&self, function: CallId) -> bool {
        let mut guards = self.rows_of(function).filter_map(|row| row.guard);
        guards.any(|guard| guard.lets_holder_succeed && guard.check != SenderCheck::OwnEntry)
    }

    /// Whether some account can call it.
    pub(crate) fn is_usable(&self, function: CallId) -> bool {
        self.rows_of(function).any(|row| row.run.is_some())
    }

    pub(crate) fn restricted(&self) -> impl Iterator<Item = &Row<R>> {
        self.rows.iter().filter(|row| row.is_restricted())
    }

    pub(crate) fn rows(&self) -> &[Row<R>] {
        &self.rows
    }

    fn rows_of(&self, function: CallId) -> impl Iterator<Item = &Row<R>> {
        self.rows.iter().filter(move |row| row.call.call == function)
    }
}

impl<R> Row<R> {
    /// Whether the call needs a role.
    pub(crate) fn is_restricted(&self) -> bool {
        self.guard.is_some_and(|guard| guard.is_role)
    }

    fn of(probe: &mut impl AccessProbe<Run = R>, call: Transaction) -> Self {
        let Some(first) = probe.attempt(&call) else { return Self { call, run: None, guard: None } };
        if first.has_succeeded {
            return Self { call, run: Some(first.run), guard: None };
        }
        match Guard::find(probe, &call, &first.branches) {
            Some((guard, run)) if guard.is_role => Self {
                call: Transaction { sender: guard.holder, ..call },
                run: guard.lets_holder_succeed.then_some(run),
                guard: Some(guard),
            },
            other => Self { call, run: None, guard: other.map(|(guard, _)| guard) },
        }
    }
}

impl Guard {
    /// The check at which a call with the branches `denied` parts from a holder's copy, and that copy's run. A role comes first.
    pub(crate) fn find<P: AccessProbe>(probe: &mut P, call: &Transaction, denied: &[Branch]) -> Option<(Self, P::Run)> {
        let mut of_named_account = None;
        for holder in probe.holders() {
            let Some(held) = probe.attempt(&Transaction { sender: holder, ..call.clone() }) else { continue };
            let Some((check, branch)) = SenderCheck::between(holder, &held.branches, denied) else { continue };
            if check == SenderCheck::Flag && !held.has_succeeded {
                continue;
            }
            let is_role = check == SenderCheck::Flag || !call.names(holder, probe.calls());
            let guard = Self { holder, branch, is_role, check, lets_holder_succeed: held.has_succeeded };
            if is_role {
                return Some((guard, held.run));
            }
            of_named_account.get_or_insert((guard, held.run));
        }
        of_named_account
    }
}
