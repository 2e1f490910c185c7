//! Reports a namespace that is used twice, and a slot constant that does not match its ERC-7201 id. No call is needed.

use super::report;
use bellwether_evm::code::{NamespaceFault, NamespaceStruct, namespace_faults};
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{
    oracle::namespace_fault,
    proof::{Grounds, Proof, Reason},
};
use bellwether_source::compile::{SourceRange, Span};
use bellwether_world::harness::Harness;
use std::sync::Arc;

pub(super) fn findings(harness: &Arc<Harness>, discovery: Discovery) -> Vec<Finding> {
    let faults = namespace_faults(&harness.build, &harness.programs, harness.contract);
    let finding = |fault: &NamespaceFault<'_>| {
        let violation = namespace_fault(place(harness, fault)?);
        let (what, because) = describe(fault);
        let proof = Proof::of(Grounds::Declared).assuming(Reason::UnprovedCorruption.implied());
        Some(report::finding(harness, violation, proof, Words { what, because }, None, discovery))
    };
    faults.iter().filter_map(finding).collect()
}

/// The value of the constant that a finding is about, and the literal to put in its place.
pub(super) fn right_constant(finding: &Finding) -> Option<(Span, String)> {
    let Harness { build, programs, contract, .. } = &*finding.harness;
    let reported = (finding.violation.place.source, finding.violation.place.span);
    if finding.violation != namespace_fault(reported) {
        return None;
    }
    let right_slot = namespace_faults(build, programs, *contract).into_iter().find_map(|fault| match fault {
        NamespaceFault::Misplaced { right_slot, constant, .. } if constant == Some(reported) => Some(right_slot),
        _ => None,
    })?;
    let constant = build.semantics().at(reported);
    let value = constant.as_variable().filter(|_| matches!(constant.ty(), "bytes32" | "uint256"))?.value();
    Some((value.span()?, format!("{right_slot:#066x}")))
}

/// Where the project can correct a fault. `None` if it lies in dependencies alone.
fn place(harness: &Harness, fault: &NamespaceFault<'_>) -> Option<SourceRange> {
    let is_own = |(source, _): &SourceRange| !harness.build.source(*source).foreign;
    let name_of = |NamespaceStruct { source, declaration, .. }: &NamespaceStruct<'_>| {
        let name = declaration.name.rsplit('.').next().unwrap_or_default();
        (*source, harness.build.source(*source).name_in(declaration.span, name))
    };
    match fault {
        NamespaceFault::UsedTwice(both) => {
            // Two bases or libraries are each right on their own, and the contract that combines them is not.
            let contract = harness.compiled();
            let is_in_contract =
                |(source, span): &SourceRange| *source == contract.source && contract.span.contains(*span);
            let own = Vec::from_iter(both.iter().rev().map(name_of).filter(is_own));
            let name = (contract.source, harness.build.name_span(harness.contract));
            (!own.is_empty()).then(|| own.into_iter().find(is_in_contract).unwrap_or(name)).filter(is_own)
        }
        NamespaceFault::Misplaced { namespace, constant, .. } => {
            // A dependency may let its users move a namespace, as OpenZeppelin's `Initializable` does.
            let name = Some(name_of(namespace)).filter(is_own)?;
            Some(constant.filter(is_own).unwrap_or(name))
        }
    }
}

/// The headline and the explanation.
fn describe(fault: &NamespaceFault<'_>) -> (String, String) {
    match fault {
        NamespaceFault::UsedTwice([first, second]) => (
            format!("the namespace `{}` is used twice", first.id),
            format!(
                "`{}` and `{}` start at the same slot, so a write to one changes the other. Give each struct its own id and slot.",
                first.declaration.name, second.declaration.name
            ),
        ),
        NamespaceFault::Misplaced { namespace, right_slot, rival, .. } => {
            let effect = match rival {
                Some(rival) => {
                    format!("The code puts it at the slot of `{rival}`, so a write to one changes the other.")
                }
                None => "Tools that check upgrades go by the id, and look at the wrong slots.".to_owned(),
            };
            (
                format!("`{}` is not at the slot of `{}`", namespace.declaration.name, namespace.id),
                format!(
                    "{effect} The id's slot is {right_slot:#066x}. If the contract is deployed, keep the slot, since its data is there."
                ),
            )
        }
    }
}
