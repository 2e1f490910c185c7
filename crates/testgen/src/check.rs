//! Turns the [`Law`] of a finding into a [`Check`]. A pinned behaviour becomes one too.

mod annotation;
mod comparison;
mod condition;
mod effect;
mod event;
mod moved;
mod old_slot;
mod output;
mod pin;
mod repeats;
mod shared_slot;
mod terms;
mod transient;
mod values;

use super::{
    error::RegressionError,
    model::{Check, Statement},
    replay::Replayed,
    write::Writer,
};
use bellwether_finding::Finding;
use bellwether_oracle::experiment::{Change, Law};
use bellwether_source::spec::Class;
pub(super) use condition::is_clock;
pub(super) use moved::MOVED_MESSAGE;
pub(super) use output::error;
pub(super) use pin::of_pins;
use terms::Terms;
use values::Expr;

/// The check that the last call of a finding fails.
pub(super) fn of_finding(
    writer: &Writer<'_>,
    (finding, law): (&Finding, &Law),
    replayed: &Replayed<'_>,
) -> Result<Check, RegressionError> {
    let moved = moved::assertions(writer, &replayed.last.after, finding.proof.moved());
    let is_checked_slot =
        |change: &Change| matches!(change, Change::Store { slot, .. } if moved.returned_slots.contains(slot));
    // Another variable cannot read this slot once its own is back.
    if finding.stored.is_some() && law.given.last().is_some_and(is_checked_slot) {
        let comment = Statement::comment("Each variable must be read from the slot that the previous version wrote.");
        return Ok(Check { before: vec![comment], after: moved.statements, omits_call: true, ..Check::default() });
    }
    let mut terms = Terms::new(writer, replayed);
    terms.prepare(finding, law);
    let mut own = match law.effect() {
        Some((effect, is_wanted)) => effect::check(&mut terms, finding, effect, is_wanted)?,
        None => comparison::check(&mut terms, law),
    };
    if let Some(term) = &law.only_if {
        let Expr { code, class } = terms.term(term, terms.class(term).unwrap_or(Class::Unsigned));
        let condition =
            if class == Class::Bool { code } else { format!("{} != 0", Expr { code, class }.to(Class::Unsigned).code) };
        own.after = vec![Statement::Block(format!("if ({condition})"), own.after)];
    }
    let mut check = terms.around(own);
    check.after.extend(moved.statements);
    Ok(check)
}
