//! Indirect evidence of an address's type: `push`, constructor arguments, mapping keys, encoded calls and transfer libraries.
//!
//! It is recorded under an alias of the holder, which [`used_as`](super::used_as) does not follow. The types that `used_as` finds decide
//! the order of a world's instances, and stored sequences rely on that order.

use super::{AddressFlow, Holder, Reader, contract_type, is_value, reached};
use crate::tree::{Call, Literal, Syntax, Tree};
use std::collections::BTreeSet;

/// The type of an address on which ERC-20 transfers are made without an interface.
pub const TRANSFERRED_TOKEN: &str = "an ERC-20 token";
/// The prefix that marks a use of an address as a mapping key.
const KEY: &str = "key of ";

/// The direct and indirect uses of an address.
pub struct Indirect {
    /// The contract types that it is used as.
    pub types: BTreeSet<String>,
    /// The mapping keys that it is used as.
    pub keys: BTreeSet<String>,
}

/// The uses of these holders, each given with the index of its source.
pub fn used_indirectly(sources: &[&AddressFlow], from: impl IntoIterator<Item = (usize, Holder)>) -> Indirect {
    let mut uses = BTreeSet::new();
    for (source, holder) in reached(sources, from, |holder| Some(alias(holder))) {
        for name in [alias(&holder), holder] {
            uses.extend(sources[source].uses_of(&name).map(str::to_owned));
        }
    }
    let (keys, types) = uses.into_iter().partition(|name| name.starts_with(KEY));
    Indirect { types, keys }
}

fn alias(holder: &Holder) -> Holder {
    Holder::Named(format!("{holder:?}"))
}

impl Reader {
    pub(super) fn visit_indirect(&mut self, syntax: Syntax<'_>) {
        match syntax {
            Syntax::Index { base, index } if is_value(index) => {
                let (mut mapping, mut depth) = (base, 0);
                while let Syntax::Index { base, .. } = mapping.syntax() {
                    (mapping, depth) = (base, depth + 1);
                }
                self.use_indirectly(index, &format!("{KEY}{}[{depth}]", mapping.last_name()));
            }
            Syntax::Call(call) => self.call_indirect(call),
            _ => {}
        }
    }

    fn call_indirect(&mut self, call: Call<'_>) {
        let callee = call.callee;
        let (receiver, first) = (callee.receiver(), call.arguments.get(0));
        let arguments: Vec<Tree<'_>> =
            call.is_attached().then_some(receiver).into_iter().chain(call.arguments.iter()).collect();
        let is_external = callee.type_identifier().starts_with("t_function_external");
        let is_library =
            matches!(callee.syntax(), Syntax::Member { .. }) && !is_external && receiver.last_name() != "super";
        match (callee.last_name(), arguments.len()) {
            ("push", _) => self.copy_indirectly(first, self.holder(receiver)),
            ("add" | "contains", 2) if call.is_attached() && is_value(first) => {
                self.use_indirectly(first, &format!("{KEY}{}", receiver.last_name()));
            }
            ("safeTransfer" | "safeApprove", 3) | ("safeTransferFrom", 4) if is_library => {
                self.use_indirectly(arguments[0], TRANSFERRED_TOKEN);
            }
            ("call" | "staticcall", 1) => {
                let function = first.as_call().map_or(Tree::EMPTY, |encode| encode.arguments.get(0));
                let is_transfer = matches!(
                    function.as_literal().map_or("", Literal::value),
                    "transfer(address,uint256)" | "transferFrom(address,address,uint256)" | "0xa9059cbb" | "0x23b872dd"
                );
                if let Some(used_as) = contract_type(function.receiver()).or(is_transfer.then_some(TRANSFERRED_TOKEN)) {
                    self.use_indirectly(receiver, used_as);
                }
            }
            _ if [callee, receiver].iter().any(|it| matches!(it.syntax(), Syntax::New)) => {
                for (index, argument) in (0..).zip(arguments) {
                    self.copy_indirectly(
                        argument,
                        contract_type(call.node).map(|it| Holder::Parameter(it.to_owned(), index)),
                    );
                }
            }
            _ => {}
        }
    }

    fn use_indirectly(&mut self, node: Tree<'_>, used_as: &str) {
        self.flow.uses.extend(self.holder(node).map(|holder| (alias(&holder), used_as.to_owned())));
    }

    fn copy_indirectly(&mut self, from: Tree<'_>, to: Option<Holder>) {
        self.flow.copies.extend(self.holder(from).as_ref().map(alias).zip(to));
    }
}
