//! The check of a law that compares two values.

use super::{
    output,
    terms::Terms,
    values::{Expr, type_name},
};
use crate::{
    abi::bare,
    model::{Check, Claim, ExpectedEnd, Statement, code_of, simple, uses},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Status;
use bellwether_oracle::experiment::{Change, Law, Place, Relation, Term};
use bellwether_source::spec::Class;

/// The longest constant that stays inside the assertion, in bytes.
const MAX_INLINE: usize = 40;

pub(super) fn check(terms: &mut Terms<'_, '_>, law: &Law) -> Check {
    match (&law.observed, &law.bound) {
        (observed, Term::Again(change)) => return repeated(terms, observed, change),
        (Term::Output, Term::Bytes(data)) => return of_output(terms, law, data),
        _ => {}
    }
    let after = assertion(terms, law);
    let ending = ExpectedEnd::Succeeds(uses(&code_of(&after), "result").then(|| terms.returned.clone()));
    Check { ending, after, ..Check::default() }
}

/// The statements that assert a comparison of two words.
pub(super) fn assertion(terms: &mut Terms<'_, '_>, law: &Law) -> Vec<Statement> {
    let is_constant = |term: &Term| matches!(term, Term::Number(_) | Term::Read(_, 1..));
    // The observed value stands on the left.
    let (observed, operator, bound) = match law.relation {
        Relation::NoGreater if is_constant(&law.observed) && !is_constant(&law.bound) => {
            (&law.bound, ">=", &law.observed)
        }
        relation => (&law.observed, relation.operator(), &law.bound),
    };
    let (writer, class) = (terms.writer, class_of(terms, law));
    // An earlier reading is written first, since it declares what both need.
    let right = terms.term(bound, class).code;
    let (left, mut right, mut statements) = (bare(&terms.term(observed, class).code), bare(&right), Vec::new());
    let Term::Number(word) = bound else { return vec![Statement::Assert(Claim::Compare(left, operator, right))] };
    if law.relation == Relation::Differs {
        statements.push(Statement::comment("The value that the bug leaves."));
    }
    if right.len() > MAX_INLINE {
        let name = writer.local(if law.relation == Relation::Differs { "wrong" } else { "expected" });
        statements.push(simple!("{} {name} = {right}", type_name(class)));
        right = name;
    }
    statements.push(Statement::Assert(match class {
        Class::Bool if word.is_zero() == (operator == "==") => Claim::False(left),
        Class::Bool => Claim::True(left),
        _ => Claim::Compare(left, operator, right),
    }));
    statements
}

/// The class in which both sides are compared.
fn class_of(terms: &Terms<'_, '_>, Law { observed, relation, bound, .. }: &Law) -> Class {
    let is_account = |word: &U256| {
        word.bit_len() <= 160 && !word.is_zero() && terms.writer.name(Address::from_word((*word).into())).is_some()
    };
    match (observed, bound) {
        _ if *relation == Relation::NoGreater => Class::Unsigned,
        // A slot that holds an account is compared with that account's name.
        (Term::Read(Place::Slot { .. }, _), Term::Number(word)) if is_account(word) => Class::Address,
        _ => terms.class(observed).or(terms.class(bound)).unwrap_or(Class::Unsigned),
    }
}

/// The call returns this data, or any other.
fn of_output(terms: &Terms<'_, '_>, law: &Law, data: &[u8]) -> Check {
    let last = &terms.replayed.last;
    let given = law.given.iter().fold(last.before.clone(), |state, change| match change {
        Change::Store { account, slot, word } => state.with_slot(*account, *slot, *word),
        _ => state,
    });
    // A typed call that reverts would end the test before its assertion.
    let succeeds =
        law.given.is_empty() || last.harness.executor().execute(&given, &last.call).status == Status::Success;
    let (ending, claims) = output::returns(terms.writer, last, data, succeeds);
    let after = match law.relation {
        Relation::Differs => {
            let comment = Statement::comment("The result with the bug. A fix may return any other.");
            std::iter::once(comment).chain(claims.into_iter().map(|claim| Statement::Assert(claim.negated()))).collect()
        }
        _ => claims.into_iter().map(Statement::Assert).collect(),
    };
    Check { ending, after, ..Check::default() }
}

/// The last call is made once more after a change, and must give the same value.
fn repeated(terms: &mut Terms<'_, '_>, observed: &Term, change: &Change) -> Check {
    let (writer, mut check) = (terms.writer, Check::default());
    let (first, class) = (writer.local("expected"), terms.class(observed).unwrap_or(Class::Unsigned));
    let (mut again, claim) = match observed {
        Term::Output => {
            check.ending = ExpectedEnd::Captured { success: false, output: true };
            (vec![simple!("bytes memory {first} = output")], Claim::SameBytes("output".to_owned(), first))
        }
        _ => {
            let Expr { code, .. } = terms.term(observed, class);
            let mut kept = terms.take_final_statements();
            kept.push(simple!("{} {first} = {code}", type_name(class)));
            (kept, Claim::Compare(terms.term(observed, class).code, "==", first))
        }
    };
    if matches!(change, Change::Block(_)) {
        let snapshot = writer.local("snapshot");
        check.before.push(simple!("uint256 {snapshot} = vm.snapshotState()"));
        let comment = Statement::comment("The same call in another block.");
        again.extend([Statement::Blank, comment, simple!("vm.revertToState({snapshot})")]);
    }
    again.extend(terms.change(change));
    Check { again: Some(again), after: vec![Statement::Assert(claim)], ..check }
}
