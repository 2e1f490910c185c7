//! Describes a broken annotation: its title, the values of its operands, and the function at fault.

use super::{
    compared::{ComparedValue, Comparison},
    model::Finding,
    story,
};
use alloy_primitives::{Address, I256, U256, hex};
use bellwether_oracle::proof::BrokenAnnotation;
use bellwether_source::{
    compile::{SourceRange, Span},
    spec::{Annotation, Class, Expression, Kind, Operand, Role},
};
use bellwether_world::{harness::Harness, input::brief::short};

/// The clause that is false, with the antecedents before it.
pub fn failed_clause(broken: &BrokenAnnotation, harness: &Harness) -> Option<(Vec<Expression>, Expression)> {
    match &broken.written(harness)?.kind {
        Kind::Outcome(_, condition) => Some((Vec::new(), condition.clone())),
        kind => kind.condition()?.clauses().into_iter().nth(broken.clause),
    }
}

pub(super) fn title(broken: &BrokenAnnotation, harness: &Harness) -> Option<String> {
    let Annotation { kind, message, .. } = broken.written(harness)?;
    let noun = match kind {
        Kind::Invariant(_) => "invariant",
        Kind::IfSucceeds(_) => "postcondition",
        _ => "annotation",
    };
    let message = message
        .as_ref()
        .map(|message| format!(" \"{}\"", message.escape_debug().to_string().replace("\\'", "'")))
        .unwrap_or_default();
    let how = match kind {
        Kind::Outcome(..) if broken.has_reverted => " by a call that reverts",
        Kind::Outcome(..) => " by a call that succeeds",
        _ => "",
    };
    Some(format!("{noun}{message} can be broken{how}"))
}

pub(super) fn comparison(broken: &BrokenAnnotation, harness: &Harness) -> Comparison {
    let operator = failed_clause(broken, harness).and_then(|(_, it)| Some(it.comparison()?.0));
    let sides = values(broken, harness, Role::Side);
    if sides.len() == 2 { Comparison { values: sides, operator } } else { Comparison::default() }
}

/// A sentence with the values of the annotation's operands, other than the two sides of the comparison.
pub(super) fn parts(broken: &BrokenAnnotation, harness: &Harness) -> Option<String> {
    let lone_side = Some(values(broken, harness, Role::Side)).filter(|it| it.len() == 1);
    let values = lone_side.into_iter().flatten().chain(values(broken, harness, Role::Part));
    let mut parts = Vec::from_iter(values.map(|value| format!("`{}` is {}", value.expression, short(&value.value))));
    parts.extend(broken.is_wide.then(|| "a result exceeds 256 bits".to_owned()));
    (!parts.is_empty()).then(|| format!("Here {}.", parts.join(", ")))
}

fn values(broken: &BrokenAnnotation, harness: &Harness, role: Role) -> Vec<ComparedValue> {
    let value = |(operand, word): &(Operand, U256)| ComparedValue {
        expression: operand.text.clone(),
        value: print(harness, operand.class, *word),
    };
    broken.operands.iter().filter(|(operand, _)| operand.role == role).map(value).collect()
}

fn print(harness: &Harness, class: Class, word: U256) -> String {
    let address = Address::from_word(word.into());
    match class {
        Class::Unsigned => word.to_string(),
        Class::Signed => I256::from_raw(word).to_string(),
        Class::Address => story::name(harness, address).unwrap_or_else(|| address.to_string()),
        Class::Bool => (!word.is_zero()).to_string(),
        Class::Bytes(length) => hex::encode_prefixed(&word.to_be_bytes::<32>()[..length.into()]),
    }
}

impl Finding {
    /// The function to show for a broken annotation: the annotated function, or else the last function called. `None`
    /// for an annotation inside a function body.
    pub fn annotated_function(&self) -> Option<SourceRange> {
        let annotation = self.harness.programs.annotations().all.get(&self.proof.annotation()?.id)?;
        let Annotation { anchor, kind, .. } = &annotation.written;
        let function =
            self.harness.build.source(annotation.source).semantics.function_at(Span::new(*anchor, anchor + 1));
        match function.filter(|_| !matches!(kind, Kind::IfUpdated(_) | Kind::IfAssigned(..))) {
            Some(function) => (function.span.start == *anchor).then_some((annotation.source, function.span)),
            None => self.harness.definition(self.sequence.transactions.last()?.call),
        }
    }
}
