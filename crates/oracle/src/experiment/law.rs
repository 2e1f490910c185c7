//! A [`Law`] says what must hold at the last call of a sequence: an observable, a relation and a bound. Judges evaluate laws, and
//! every regression test asserts one.

use super::{
    event::{canonical, encoded},
    intervention::{Intervention, Override},
    ledger::Asset,
    relation::Relation,
    run::Record,
    runner::Runner,
    term::{Change, Effect, Event, Query, Term},
};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_world::world::STRANGERS_CONTRACT;

/// A condition on the last call of a sequence. Unless it is about success, it holds if the call reverts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Law {
    pub observed: Term,
    pub relation: Relation,
    pub bound: Term,
    /// What a test changes before the call.
    pub given: Vec<Change>,
    /// A term that must not be zero for it to apply. A fix may move a variable, or reject a reentrant call.
    pub only_if: Option<Term>,
}

impl Law {
    pub fn new(observed: Term, relation: Relation, bound: Term) -> Self {
        Self { observed, relation, bound, given: Vec::new(), only_if: None }
    }

    pub fn equal(observed: Term, bound: Term) -> Self {
        Self::new(observed, Relation::Equal, bound)
    }

    pub fn at_most(observed: Term, bound: Term) -> Self {
        Self::new(observed, Relation::NoGreater, bound)
    }

    pub fn always(effect: Effect) -> Self {
        Self::equal(Term::Has(effect), Term::Number(U256::ONE))
    }

    pub fn never(effect: Effect) -> Self {
        Self::equal(Term::Has(effect), Term::Number(U256::ZERO))
    }

    pub fn succeeds() -> Self {
        Self::always(Effect::Success)
    }

    pub fn reverts() -> Self {
        Self::never(Effect::Success)
    }

    #[must_use]
    pub fn given(mut self, change: Change) -> Self {
        self.given.push(change);
        self
    }

    /// The effect that it is about, and whether the call must have it.
    pub fn effect(&self) -> Option<(&Effect, bool)> {
        let (Term::Has(effect), Term::Number(number)) = (&self.observed, &self.bound) else { return None };
        Some((effect, !number.is_zero()))
    }

    /// Whether it only demands that the call succeeds as it is.
    pub fn demands_success(&self) -> bool {
        self.effect() == Some((&Effect::Success, true)) && self.given.is_empty()
    }

    /// Describes how a call breaks the law; `None` if the law holds or cannot be evaluated.
    pub(crate) fn breach(&self, runner: &mut Runner<'_>, call: &Record) -> Option<String> {
        match (self.effect(), self.given.first()) {
            (_, Some(Change::Gift(account))) => {
                let gift = Intervention::Override(0, Override::Fund(Asset::Ether, *account, U256::ONE));
                let run = runner.run(&call.scenario().with(&runner.harness.calls, &[gift]))?;
                Self::succeeds().breach(runner, run.last())
            }
            (_, Some(Change::Hook(hook))) => wrong_hook(hook, runner, call),
            (Some((Effect::Success, true)), _) => {
                (!call.succeeded()).then(|| "The call reverts, but must succeed.".to_owned())
            }
            (Some((Effect::Success, false)), _) => {
                call.succeeded().then(|| "The call succeeds, but must revert.".to_owned())
            }
            _ if !call.succeeded() => None,
            (Some((Effect::Answer(query), true)), _) => missing_answer(query, runner, call),
            (Some((Effect::Event(event), true)), _) => {
                let text = || event.text(&|account| runner.harness.name_of(account));
                (!event.is_in(&call.outcome.logs)).then(|| format!("The call does not emit `{}`.", text()))
            }
            _ => self.false_comparison(runner, call),
        }
    }

    fn false_comparison(&self, runner: &mut Runner<'_>, call: &Record) -> Option<String> {
        let sides = [self.observed.value(runner, call)?, self.bound.value(runner, call)?];
        if self.relation.holds(sides) {
            return None;
        }
        let names = |account| runner.harness.name_of(account);
        let [left, right] =
            sides.map(|word| names(Address::from_word(word.into())).unwrap_or_else(|| word.to_string()));
        let (observed, operator, bound) =
            (self.observed.text(&names), self.relation.operator(), self.bound.text(&names));
        Some(format!("`{observed} {operator} {bound}` is false: the sides are {left} and {right}."))
    }
}

/// If the call invokes a hook on the contract that rejects tokens, the hook must get these leading arguments.
fn wrong_hook(hook: &Event, runner: &mut Runner<'_>, call: &Record) -> Option<String> {
    let (run, selector) = (runner.run(&call.scenario())?, keccak256(hook.signature));
    let calls = run.calls.iter().filter(|call| call.target == STRANGERS_CONTRACT);
    let arguments = calls.filter_map(|call| call.input.strip_prefix(&selector[..4])).next()?;
    let arguments = canonical(hook.signature, arguments).unwrap_or_default();
    let text = || hook.text(&|account| runner.harness.name_of(account));
    (!arguments.starts_with(&encoded(&hook.arguments))).then(|| format!("The call must be `{}`.", text()))
}

fn missing_answer(query: &Query, runner: &mut Runner<'_>, call: &Record) -> Option<String> {
    let data = query.calldata(|argument| argument.value(runner, call))?;
    let reverts = runner.reverts(&call.after, query.contract, data);
    let text = || Term::after(query.clone()).text(&|account| runner.harness.name_of(account));
    reverts.then(|| format!("`{}` reverts after the call.", text()))
}
