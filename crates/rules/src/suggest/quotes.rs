//! A [`Quote`] is a candidate that pairs a function which returns a number with a view that previews it from the function's
//! leading arguments.

use crate::{
    forms::{MIN_CHECKS, MIN_WITNESSES},
    reader::Reader,
    terms::is_number,
};
use alloy_json_abi::{
    Function, JsonAbi, Param,
    StateMutability::{NonPayable, Pure, View},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Call, CallTarget, Snapshot};
use bellwether_oracle::experiment::StateNames;
use bellwether_source::compile::{Build, ContractId, SourceRange};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(super) struct Quote {
    pub(super) definition: SourceRange,
    pub(super) condition: String,
    pub(super) checks: u64,
    /// The selectors of the function and of the view.
    selectors: [[u8; 4]; 2],
    /// The results that are not just an argument.
    witnesses: BTreeSet<U256>,
}

/// The quotes for the functions in the project's own code.
pub(super) fn quotes(build: &Build, id: ContractId, names: &StateNames) -> Vec<Quote> {
    let abi = &build.contract(id).abi;
    let numeric = || abi.functions().filter(|function| matches!(&function.outputs[..], [output] if is_number(output)));
    let of_action = |action: &Function| {
        let (source, node) = names.definition(build, action).filter(|it| !build.source(it.0).foreign)?;
        let fits = |(given, it): (&Param, &Param)| {
            (&given.ty, &given.internal_type) == (&it.ty, &it.internal_type) && !given.name.is_empty()
        };
        // The annotation stands in the function's contract, which must have the view.
        let owner = build
            .find_contract(&build.source(source).name, &build.source(source).semantics.contract_at(node.span)?.name)?;
        let mut views = Vec::from_iter(numeric().filter(|view| {
            matches!(view.state_mutability, View | Pure)
                && (1..=action.inputs.len()).contains(&view.inputs.len())
                && action.inputs.iter().zip(&view.inputs).all(fits)
                && is_unique(abi, view)
                && is_unique(&build.contract(owner).abi, view)
        }));
        // If the function calls its preview, the quote would restate it.
        let semantics = build.semantics();
        let used = semantics.references(semantics.at((source, node.span)));
        let is_called = |view: &Function| used.iter().any(|reference| reference.definition.name() == view.name);
        let calls_own_preview = views.iter().any(|view| is_called(view) && is_number(&view.inputs[0]));
        if calls_own_preview {
            return None;
        }
        // Of the views that agree, the one named after the function reads best.
        views.sort_by_key(|view| !view.name.to_lowercase().contains(&action.name.to_lowercase()));
        Some(Vec::from_iter(views.into_iter().map(|view| {
            let arguments = Vec::from_iter(action.inputs[..view.inputs.len()].iter().map(|it| it.name.as_str()));
            Quote {
                definition: (source, node.span),
                condition: format!("$result == old(this.{}({}))", view.name, arguments.join(", ")),
                checks: 0,
                selectors: [action, view].map(|it| it.selector().0),
                witnesses: BTreeSet::new(),
            }
        })))
    };
    numeric().filter(|it| it.state_mutability == NonPayable).filter_map(of_action).flatten().collect()
}

/// Whether a function has no overload, with which a call could be ambiguous.
pub(super) fn is_unique(abi: &JsonAbi, function: &Function) -> bool {
    abi.function(&function.name).is_some_and(|all| all.len() == 1)
}

impl Quote {
    /// Adds the evidence of a successful call of the contract. Returns whether the quote survives it.
    pub(super) fn survives(&mut self, reader: &mut Reader<'_>, before: &Snapshot, call: &Call, output: &[u8]) -> bool {
        let CallTarget::Account(to, data) = &call.target else { return true };
        let Some(arguments) = data.strip_prefix(&self.selectors[0][..]) else { return true };
        // The view ignores the arguments after its own.
        let quoted = reader.view(before, call.moment, *to, [&self.selectors[1][..], arguments].concat().into());
        self.checks += 1;
        let is_telling = self.witnesses.len() < MIN_WITNESSES && arguments.chunks(32).all(|chunk| chunk != output);
        self.witnesses.extend(quoted.filter(|_| is_telling));
        quoted.is_some_and(|quoted| quoted.to_be_bytes::<32>() == output)
    }

    pub(super) fn is_supported(&self) -> bool {
        self.checks >= MIN_CHECKS && self.witnesses.len() >= MIN_WITNESSES
    }
}
