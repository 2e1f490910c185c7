//! Names the contracts of an inherited `setUp()`: by the test contract's variables, or else through getters.

use super::{Reachable, Writer};
use crate::{
    inheriting::{self, Getter},
    model::{Statement, simple, uses},
    source_types::RESERVED,
};
use alloy_primitives::Address;
use bellwether_evm::evm::Snapshot;
use bellwether_world::input::InstanceId;

impl Writer<'_> {
    /// Reads the variables of the inherited test contract.
    pub(super) fn inherit(&mut self, state: &Snapshot) {
        if let Some(parent) = inheriting::parent(self.harness) {
            let build = &self.harness.build;
            let is_shadowed = |name: &str| RESERVED.contains(&name);
            let constants = self.constants.get_or_insert_with(|| inheriting::constants(build, parent, is_shadowed));
            self.inherited = inheriting::variables(build, parent, state, constants.clone(), is_shadowed);
        }
    }

    /// Has no names but those of the test contract's variables.
    pub(crate) fn only_inherit(&mut self, state: &Snapshot) {
        self.named.clear();
        self.inherit(state);
    }

    /// Names the contracts that exist after the inherited `setUp()`.
    pub(crate) fn enter(&mut self, state: &Snapshot) {
        self.inherit(state);
        let calls = &self.harness.calls;
        let found = inheriting::getters(self.harness, state, self.inherited.keys().copied());
        let others =
            calls.instances().iter().map(|instance| instance.address).filter(|it| found.iter().all(|(at, _)| at != it));
        let others =
            Vec::from_iter(others.filter(|other| state.has_code(*other) && !self.inherited.contains_key(other)));
        let all = others.into_iter().map(|other| (other, None)).chain(found.into_iter().map(|(it, by)| (it, Some(by))));
        for (address, getter) in all {
            let Some(instance) = calls.at(address) else { continue };
            let named_by = getter.as_ref().and_then(|getter| getter.signature.split('(').next());
            let name = self.local(named_by.unwrap_or(&calls.instance(instance).name));
            let ty = self.with_types(|types, _| types.as_instance(instance, "")).map(|(ty, _)| ty);
            let declaration = self.bind(address, &name, ty.as_deref());
            self.reachable.push(Reachable { instance, name, declaration, getter });
        }
    }

    /// The declarations of the contracts that `code` uses, and of those through which they are read.
    pub(super) fn reached(&self, code: &str) -> Vec<Statement> {
        let (mut code, mut statements) = (code.to_owned(), Vec::new());
        for Reachable { instance, name, declaration, getter } in self.reachable.iter().rev() {
            if uses(&code, name) {
                let value = self.locate((*instance, self.harness.calls.instance(*instance).address), getter.as_ref());
                code += &format!(";{value}");
                statements.insert(0, simple!("{declaration} = {value}"));
            }
        }
        statements
    }

    /// An instance by its getter or else its address, with its contract type if the test can name that.
    pub(super) fn locate(&self, (instance, address): (InstanceId, Address), getter: Option<&Getter>) -> String {
        let (code, contract) = match getter {
            Some(Getter { owner, signature }) => self.read_address(*owner, signature),
            None => (address.to_string(), None),
        };
        self.with_types(|types, _| types.convert(Some(instance), &code, contract.as_deref())).1
    }

    /// The call of a getter, and the contract type that it returns in place of `address`.
    fn read_address(&self, owner: Address, signature: &str) -> (String, Option<String>) {
        let callee = self.address(owner);
        let typed =
            self.harness.calls.at(owner).and_then(|id| self.types.borrow_mut().getter(id, &callee, signature, &[]));
        match typed {
            Some((call, output)) => (call, output.contract),
            None => (format!("_addressFrom({callee}, \"{signature}\")"), None),
        }
    }
}
