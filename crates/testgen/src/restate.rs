//! Restates a [`Law`] as a maintainer would write it: with getters in place of slots, and with earlier readings in place of the
//! constants that they had in the finding.

use super::{replay::Replayed, slot_getter};
use alloy_primitives::{Address, U256};
use bellwether_oracle::experiment::{Law, Place, Relation, Term};

/// The most significant digits of a number that is as readable as a reading. Heuristic.
const SHORT_NUMBER: usize = 4;

/// `calls` is the number of calls in the test function before which it may read a value.
pub(super) fn restated(mut law: Law, replayed: &Replayed<'_>, calls: usize) -> Law {
    // The constant may be on either side.
    let is_lower_bound = matches!(law.observed, Term::Number(_));
    let (observed, bound) =
        if is_lower_bound { (&mut law.bound, &mut law.observed) } else { (&mut law.observed, &mut law.bound) };
    let Term::Number(mut constant) = *bound else { return law };
    if let Some((getter, value)) = by_getter(observed, constant, (law.relation, is_lower_bound), replayed) {
        (*observed, *bound, constant) = (getter, Term::Number(value), value);
    }
    let anchors = Anchors { observed, replayed, calls };
    let Some((reading, value)) = anchors.best(constant, law.relation) else { return law };
    // A difference is added to the smaller side, so that nothing underflows.
    let plus =
        |term: Term, number: U256| if number.is_zero() { term } else { Term::Sum(vec![term, Term::Number(number)]) };
    *observed = plus(observed.clone(), value.saturating_sub(constant));
    *bound = plus(reading, constant.saturating_sub(value));
    law
}

/// The getter of an observed slot and its value for the constant, if the finding breaks the law with those too.
fn by_getter(
    observed: &Term,
    constant: U256,
    (relation, is_lower_bound): (Relation, bool),
    replayed: &Replayed<'_>,
) -> Option<(Term, U256)> {
    let Term::Read(Place::Slot { account, slot, mask: U256::MAX }, 0) = *observed else { return None };
    let actual = replayed.last.after.slot(account, slot);
    // A pinned word is the actual one.
    let other =
        [actual, replayed.last.before.slot(account, slot), !constant].into_iter().find(|word| *word != constant)?;
    let getter = slot_getter::find(replayed, (account, slot), [constant, other], |_| true)?;
    let [bound, value] = getter.values;
    let sides = if is_lower_bound { [bound, value] } else { [value, bound] };
    let is_usable = relation != Relation::NoGreater || getter.is_unsigned && !relation.holds(sides);
    is_usable.then(|| (Place::Getter(getter.query).after(), bound))
}

/// The earlier readings of a term.
struct Anchors<'a, 'h> {
    observed: &'a Term,
    replayed: &'a Replayed<'h>,
    calls: usize,
}

impl Anchors<'_, '_> {
    /// The reading that stands for a constant, with its value.
    fn best(&self, constant: U256, relation: Relation) -> Option<(Term, U256)> {
        let readings = (1..=self.calls).filter_map(|ago| {
            let reading = self.earlier(self.observed, ago)?;
            Some((self.replayed.value(&reading)?, reading, ago))
        });
        let readings = Vec::from_iter(readings);
        let (is_balance, is_short) = (is_balance(self.observed), digits(constant) <= SHORT_NUMBER);
        let mut equal = readings.iter().filter(|(value, _, ago)| {
            *value == constant && relation != Relation::Differs && (is_balance || *ago == 1 || !is_short)
        });
        // A bound is mostly the value before the attack.
        let exact = if relation == Relation::NoGreater { equal.next_back() } else { equal.next() };
        // No fix changes what is read before the first call, so any difference from that stays the same.
        let first = || {
            let (value, ..) = readings.last().filter(|(.., ago)| is_balance && *ago == self.calls)?;
            (!is_short && digits(value.abs_diff(constant)) < digits(constant)).then(|| readings.last())?
        };
        exact.or_else(first).map(|(value, reading, _)| (reading.clone(), *value))
    }

    /// The same reading, some calls earlier; `None` if a test cannot make it there.
    fn earlier(&self, term: &Term, ago: usize) -> Option<Term> {
        match term {
            Term::Sum(terms) => terms.iter().map(|term| self.earlier(term, ago)).collect::<Option<_>>().map(Term::Sum),
            Term::Read(place, 0) if ago == 1 || accounts(place)?.into_iter().all(|account| self.has_name(account)) => {
                Some(Term::Read(place.clone(), ago))
            }
            _ => None,
        }
    }

    /// Whether a test has a name for an account from its first call on.
    fn has_name(&self, account: Address) -> bool {
        let (last, calls) = (&self.replayed.last, &self.replayed.last.harness.calls);
        let start = self.replayed.before(self.replayed.steps.len() - self.calls);
        let is_instance = calls.at(account).is_some_and(|id| !calls.is_created(id)) && start.has_code(account);
        is_instance || last.after.created().all(|created| created != account)
    }
}

/// The accounts that a place names; `None` if it depends on other readings.
fn accounts(place: &Place) -> Option<Vec<Address>> {
    let query = match place {
        Place::Ether(account) | Place::Slot { account, .. } => return Some(vec![*account]),
        Place::Getter(query) => query,
    };
    let mut accounts = vec![query.contract];
    for argument in &query.arguments {
        match argument {
            Term::Account(account) => accounts.push(*account),
            Term::Number(_) => {}
            _ => return None,
        }
    }
    Some(accounts)
}

fn is_balance(term: &Term) -> bool {
    match term {
        Term::Sum(terms) => terms.iter().all(is_balance),
        Term::Read(Place::Ether(_), _) => true,
        Term::Read(Place::Getter(query), _) => query.name() == "balanceOf",
        _ => false,
    }
}

fn digits(number: U256) -> usize {
    number.to_string().trim_end_matches('0').len()
}
