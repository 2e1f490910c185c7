//! Finds the contracts whose structure shows production code, although their name suggests a mock.

use super::build::{Build, Contract};
use crate::project::{Config, Products};
use bellwether_syntax::{ContractKind, Syntax, Tree};

impl Build {
    /// Like [`Config::products`], but a contract's structure overrides its name.
    pub fn products(&self, config: &Config) -> Products {
        self.derived(("products", config.include.clone()), || {
            let products = config.products();
            let production = self.contracts.iter().filter_map(|contract| {
                let source = self.source(contract.source);
                let is_misnamed = |mark| !source.foreign && mark == contract.name && is_original(self, contract);
                let is_production = products.support(&source.name, &contract.name).is_none_or(is_misnamed);
                is_production.then(|| (source.name.clone(), contract.name.clone()))
            });
            products.clone().with_known(production.collect())
        })
    }
}

/// Whether a contract has its own access control, and imitates no base contract, token or interface.
fn is_original(build: &Build, contract: &Contract) -> bool {
    let definition = build.semantics().definition_of(contract);
    let inherits = matches!(definition.syntax(), Syntax::Contract(header) if header.bases().next().is_some());
    let has = |name: &str| contract.abi.function(name).is_some();
    let mut interfaces = build
        .contracts
        .iter()
        .filter(|contract| contract.kind == ContractKind::Interface)
        .map(|contract| &contract.abi.functions);
    definition.descendants().any(compares_sender)
        && !inherits
        && !has("balanceOf")
        && !interfaces.any(|functions| 2 * functions.keys().filter(|name| has(name)).count() > functions.len())
}

fn compares_sender(node: Tree<'_>) -> bool {
    let Syntax::Binary { operator: "==" | "!=", left, right } = node.syntax() else { return false };
    left.is_global("msg", "sender") || right.is_global("msg", "sender")
}
