//! A [`Rule`] is something that every function of a contract keeps.

use crate::{
    call::ObservedCall,
    cells::Cell,
    effect::Action,
    forms::{Closed, Comparison, Locked, NeverFalls, Operator, Ordered, Paired, PerKey, Scope, Verdict, ZeroTogether},
    mentions::Mentions,
    reader::Reader,
    terms::{Origin, Sort, TermId, Terms},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Snapshot;
use bellwether_oracle::experiment::{Asset, Law, Place, Relation, Term, magnitude};
use bellwether_source::compile::Build;
use bellwether_world::input::brief::short;
use serde::{Deserialize, Serialize};

/// The most written cells that a description lists.
const MAX_DESCRIBED: usize = 4;

/// Rules sort by how much their breach says.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Rule(pub(crate) Form);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Form {
    Comparison(Comparison),
    PerKey(PerKey),
    Closed(Closed),
    Locked(Locked),
    ZeroTogether(ZeroTogether),
    NeverFalls(NeverFalls),
    Paired(Paired),
    Ordered(Ordered),
}

impl Rule {
    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        match &self.0 {
            Form::Comparison(form) => form.judge(call),
            Form::PerKey(form) => form.judge(call),
            Form::Closed(form) => form.judge(call),
            Form::Locked(form) => form.judge(call),
            Form::ZeroTogether(form) => form.judge(call),
            Form::NeverFalls(form) => form.judge(call),
            Form::Paired(form) => form.judge(call),
            Form::Ordered(form) => form.judge(call),
        }
    }

    pub fn is_broken_by(&self, call: &ObservedCall) -> bool {
        self.judge(call) == Verdict::Broken
    }

    /// Whether a call has put it to the test, and kept it.
    pub fn is_kept_by(&self, call: &ObservedCall) -> bool {
        self.judge(call) == Verdict::Kept
    }

    /// The variable that it obliges one function to update; `None` if it binds the whole contract.
    pub fn own_update(&self, terms: &Terms) -> Option<String> {
        match &self.0 {
            Form::Paired(Paired { scope: Scope::Function(_), term, .. }) => Some(terms.entry_text(*term)),
            _ => None,
        }
    }

    /// Whether it says who may do something.
    pub fn is_about_access(&self) -> bool {
        matches!(self.0, Form::Closed(_))
    }

    /// Whether a call that breaks it should have reverted. Otherwise it should have written other values.
    pub fn forbids_call(&self) -> bool {
        matches!(self.0, Form::Closed(_) | Form::Locked(_))
    }

    /// Whether it is a lock whose variable the called function names. The author of a new function has then seen the lock.
    pub fn is_lock_named_by(&self, call: &ObservedCall, build: &Build, terms: &Terms) -> bool {
        let Form::Locked(form) = &self.0 else { return false };
        let view = build.semantics().view(build.contract(terms.contract));
        Mentions::in_contract(&view).may_read(&call.function, terms.get(form.lock.term))
    }

    /// The identifiers of its state variables.
    pub fn variables<'a>(&self, terms: &'a Terms) -> Vec<&'a str> {
        let stored = self.terms().into_iter().map(|term| terms.get(term)).filter(|term| term.is_stored());
        stored.map(|term| term.identifier()).collect()
    }

    /// Whether a new function for a privileged account is likely meant to override it, as an emergency withdrawal is.
    pub fn yields_to_privilege(&self) -> bool {
        matches!(self.0, Form::Locked(_) | Form::NeverFalls(_) | Form::Paired(_))
    }

    pub(crate) fn terms_mut(&mut self) -> Vec<&mut TermId> {
        match &mut self.0 {
            Form::Comparison(form) => [&mut form.left].into_iter().chain(&mut form.right).collect(),
            Form::Closed(form) => {
                [&mut form.effect.term].into_iter().chain(form.role.as_mut().map(|role| &mut role.0)).collect()
            }
            Form::Locked(form) => vec![&mut form.effect.term, &mut form.lock.term],
            Form::ZeroTogether(form) => form.0.iter_mut().collect(),
            Form::PerKey(form) => form.0.iter_mut().collect(),
            Form::Ordered(form) => vec![&mut form.source, &mut form.derived],
            Form::NeverFalls(form) => vec![&mut form.term],
            Form::Paired(form) => vec![&mut form.cause.term, &mut form.term],
        }
    }

    pub(crate) fn terms(&self) -> Vec<TermId> {
        self.clone().terms_mut().into_iter().map(|term| *term).collect()
    }

    /// The rule as the object of "breaks", with code in backticks.
    pub fn text(&self, terms: &Terms) -> String {
        let sentence = match &self.0 {
            Form::Comparison(form) if matches!(terms.get(form.left).origin, Origin::OtherTokens) => {
                let debts = Vec::from_iter(form.right.iter().map(|term| terms.text(*term)));
                format!("the contract's tokens cover `{}`", debts.join(" + "))
            }
            Form::Comparison(form) => return format!("`{}`", form.text(terms)),
            Form::Closed(form) => form.text(terms),
            Form::Locked(form) => form.text(terms),
            Form::ZeroTogether(form) => form.text(terms),
            Form::NeverFalls(form) => form.text(terms),
            Form::Paired(form) => form.text(terms),
            Form::PerKey(form) => form.text(terms),
            Form::Ordered(form) => form.text(terms),
        };
        format!("the rule that {sentence}")
    }

    /// The keyword and the condition of an annotation on the contract; `None` if the language cannot state the rule.
    pub(crate) fn clause(&self, terms: &Terms) -> Option<(&'static str, String)> {
        match &self.0 {
            Form::Comparison(form) => {
                form.terms().all(|term| terms.get(term).fits_annotation).then(|| ("invariant", form.text(terms)))
            }
            Form::ZeroTogether(form) => Some(("invariant", form.condition(terms)?)),
            Form::Closed(form) => Some(("if_succeeds", form.condition(terms)?)),
            Form::Locked(form) => Some(("if_succeeds", form.condition(terms)?)),
            Form::NeverFalls(form) => Some(("if_succeeds", form.condition(terms)?)),
            Form::Paired(_) | Form::PerKey(_) | Form::Ordered(_) => None,
        }
    }

    /// The annotation from its `#` to its `;`.
    pub fn annotation(&self, terms: &Terms) -> Option<String> {
        self.clause(terms).map(|(keyword, condition)| format!("#{keyword} {condition};"))
    }

    /// The values of its terms after a call, one on each line.
    pub fn describe(&self, reader: &Reader<'_>, call: &ObservedCall) -> Vec<String> {
        let terms = reader.terms;
        let mut lines = Vec::new();
        for term in self.terms() {
            if matches!(self.0, Form::Comparison(_)) || terms.get(term).sort() == Sort::Asset {
                let value = call.after.get(term).map(|value| magnitude(value).to_string());
                lines.extend(value.map(|value| format!("{} = {value}", terms.text(term))));
                continue;
            }
            for write in call.writes_of(term).take(MAX_DESCRIBED) {
                let [old, new] = [write.old, write.new].map(|value| value_text(reader, term, value));
                lines.push(format!("{} = {new}, was {old}", cell_text(reader, &write.cell)));
            }
        }
        if let Form::ZeroTogether(form) = &self.0
            && let Some((write, other)) = form.breach(call)
        {
            let other = cell_text(reader, &Cell { term: other, ..write.cell.clone() });
            lines.push(format!("{other} is {}", if write.new.is_zero() { "not cleared" } else { "not set" }));
        }
        if let Form::Paired(form) = &self.0
            && !call.changed.contains(&form.term)
        {
            lines.push(format!("{} is unchanged", terms.entry_text(form.term)));
        }
        if let Form::Ordered(form) = &self.0
            && let Some(write) = form.breach(call)
        {
            let derived = cell_text(reader, &Cell { term: form.derived, ..write.cell.clone() });
            let source = cell_text(reader, &write.cell);
            lines.insert(0, format!("{derived} is not updated {} {source} changes", form.order.word()));
        }
        lines
    }

    /// What a test asserts of a missing update, given the call on the version that makes it. `None` for other rules, and if the
    /// variable has moved in the `later` version.
    pub fn law_of_update(&self, reader: &Reader<'_>, call: &ObservedCall, later: &Terms) -> Option<Law> {
        let Form::Paired(form) = &self.0 else { return None };
        let key = &reader.terms.get(form.term).key;
        later.named(&key.name).filter(|term| later.get(*term).key == *key)?;
        let write = call.writes_of(form.term).next()?;
        let place = Place::Slot { account: reader.account, slot: write.cell.slot, mask: write.cell.mask };
        Some(Law::equal(place.after(), Term::Number(write.new)))
    }

    /// What a test asserts after a call that broke the rule and ended in this state.
    pub fn law(&self, reader: &mut Reader<'_>, call: &ObservedCall, state: &Snapshot) -> Option<Law> {
        let account = reader.account;
        let place = |cell: &Cell| Place::Slot { account, slot: cell.slot, mask: cell.mask };
        let effect = match &self.0 {
            Form::Comparison(form) => {
                let (left, right) = (total(reader, &[form.left], state)?, total(reader, &form.right, state)?);
                return Some(match form.operator {
                    Operator::Equal => Law::equal(left, right),
                    Operator::AtLeast => Law::at_most(right, left),
                    Operator::AtMost => Law::at_most(left, right),
                });
            }
            Form::NeverFalls(form) => {
                let place = place(&form.breach(call)?.cell);
                return Some(Law::at_most(place.clone().before(), place.after()));
            }
            Form::ZeroTogether(form) => {
                let (write, other) = form.breach(call)?;
                let relation = if write.new.is_zero() { Relation::Equal } else { Relation::Differs };
                let other = place(reader.cells.entry(other, &write.cell.keys)?);
                return Some(Law::new(other.after(), relation, Term::Number(U256::ZERO)));
            }
            Form::PerKey(form) => {
                let key = form.breach(call)?;
                let [one, other] = form.0.map(|term| {
                    let cells = reader.cells.of_term(term).filter(|cell| cell.keys[0] == key);
                    sum_of(cells.map(|cell| place(cell).after()).collect())
                });
                return Some(Law::equal(one, other));
            }
            Form::Paired(_) | Form::Ordered(_) => return None,
            Form::Closed(form) => form.effect,
            Form::Locked(form) => form.effect,
        };
        if matches!(effect.action, Action::PaysOut | Action::PaysSender) {
            let balance = balance(reader, effect.term, state)?;
            return Some(Law::at_most(balance.clone().before(), balance.after()));
        }
        let place = place(&call.writes_of(effect.term).next()?.cell);
        Some(Law::equal(place.clone().after(), place.before()))
    }
}

/// The sum of some terms, from the entries that a replay has written.
fn total(reader: &mut Reader<'_>, terms: &[TermId], state: &Snapshot) -> Option<Term> {
    let account = reader.account;
    let mut parts = Vec::new();
    for &term in terms {
        if reader.terms.get(term).is_stored() {
            let cells = reader.cells.of_term(term);
            parts.extend(cells.map(|cell| Place::Slot { account, slot: cell.slot, mask: cell.mask }.after()));
        } else {
            parts.push(balance(reader, term, state)?.after());
        }
    }
    Some(sum_of(parts))
}

fn sum_of(mut parts: Vec<Term>) -> Term {
    match parts.len() {
        0 => Term::Number(U256::ZERO),
        1 => parts.remove(0),
        _ => Term::Sum(parts),
    }
}

/// Where a test reads the contract's ether, or a token that it names.
fn balance(reader: &mut Reader<'_>, term: TermId, state: &Snapshot) -> Option<Place> {
    let asset = match &reader.terms.get(term).origin {
        Origin::Ether => Asset::Ether,
        origin => Asset::Erc20(reader.token(state, origin)?),
    };
    Some(Place::holding(asset, reader.account))
}

/// `positions[alice].debt`.
pub(crate) fn cell_text(reader: &Reader<'_>, cell: &Cell) -> String {
    let key = &reader.terms.get(cell.term).key;
    let mut name = key.name.clone();
    for (word, key_type) in cell.keys.iter().zip(&key.keys) {
        let subscript = match key_type.as_str() {
            "address" => account_text(reader, *word),
            // Such a key is a hash.
            _ if word.bit_len() > 192 => short(&format!("{word:#066x}")),
            _ => short(&word.to_string()),
        };
        name = name.replacen("[]", &format!("[{subscript}]"), 1);
    }
    name
}

pub(crate) fn value_text(reader: &Reader<'_>, term: TermId, value: U256) -> String {
    match reader.terms.get(term).sort() {
        Sort::Account => account_text(reader, value),
        Sort::Flag => (!value.is_zero()).to_string(),
        _ => reader.terms.get(term).number_text(value),
    }
}

pub(crate) fn account_text(reader: &Reader<'_>, word: U256) -> String {
    let account = Address::from_word(word.into());
    reader.harness.name_of(account).unwrap_or_else(|| short(&account.to_string()))
}
