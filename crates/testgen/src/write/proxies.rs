//! Writes a proxy's life: its creation with the initializer, the old version, and the upgrade in the way of the project's proxy.

use super::{Variable, Writer, deployments::Creation, endings::Form};
use crate::{
    library::{PROXY, STUB},
    model::{Statement, TestStep, simple},
    own_proxy::{BEACON, OwnProxy, PROXY_ADMIN_CONTRACT, ProxyKind, TRANSPARENT_INTERFACE, TRANSPARENT_PROXY},
    replay::ReplayedStep,
    source_types::Provider,
};
use alloy_primitives::Address;
use bellwether_world::{
    input::{Deployment, EnvStep, InstanceId, Origin, Transaction, Value},
    world::{is_initializer, proxied::PROXY_ADMIN},
};

impl Writer<'_> {
    /// Passes a call to the constructor of the project's proxy, if it is the initializer of this deployment. Returns whether it is.
    pub(super) fn initialize_with(
        &mut self,
        deployment: &Deployment,
        call: &Transaction,
        replayed: &ReplayedStep,
    ) -> bool {
        let (harness, calls) = (self.harness, &self.harness.calls);
        let proxy = calls.instance(deployment.instance).address;
        let Some(implementation) = self.first_implementation(deployment.instance) else { return false };
        let is_plain = (self.callee(call), call.sender, call.env) == (proxy, deployment.sender, EnvStep::default())
            && call.value.is_zero()
            && call.is_plain()
            && replayed.succeeded
            && replayed.signatures.is_empty();
        let function = calls.function(call.call);
        let is_initializer = match harness.upgraded_from() {
            Some(old) => is_initializer(&old.build, Some(old.contract), function),
            None => is_initializer(&harness.build, harness.contract_of(call.call.target), function),
        };
        let can_take_call =
            self.own_proxy().is_some() && !self.has_fixed_address(deployment) && !call.names(proxy, calls);
        if !(is_plain && is_initializer && can_take_call) {
            return false;
        }
        // The implementation's variable names the function.
        let callee = self.address(calls.instance(implementation).address);
        let typed = self.with_types(|types, names| {
            types.encoded_for_old_version(call, names).or_else(|| types.encoded(call, &callee, names))
        });
        self.proxy_data = Some(typed.unwrap_or_else(|| self.untyped_data(call)));
        true
    }

    /// The creation of a proxy that is none of the project's contracts, or of an old version in its own file.
    pub(super) fn creation_for_proxy(&mut self, deployment: &Deployment) -> Option<Creation> {
        let (contract, arguments) = self.proxy_creation(deployment).or_else(|| self.old_creation(deployment))?;
        let new = format!("new {contract}({})", arguments.join(", "));
        let (ty, value) = self.with_types(|types, _| types.convert(Some(deployment.instance), &new, Some(&contract)));
        Some(Creation { ty, value, attempt: Form::Typed(new) })
    }

    /// An expression for the creation code of the old version, if that is in its own file.
    pub(super) fn old_creation_code(&self, id: InstanceId) -> Option<String> {
        let mut types = self.types.borrow_mut();
        let file = types.old_file.clone().filter(|_| self.is_old_version(id))?;
        types.imports.insert(file.name.clone(), Provider::OldVersion);
        Some(if file.is_source {
            format!("type({}).creationCode", file.name)
        } else {
            format!("{}.creationCode()", file.name)
        })
    }

    pub(super) fn is_old_version(&self, id: InstanceId) -> bool {
        self.harness
            .calls
            .proxy_rules()
            .and_then(|rules| rules.upgrade.as_ref())
            .is_some_and(|upgrade| upgrade.old == id)
    }

    /// The upgrade by the proxy's admin or the beacon's owner.
    pub(super) fn upgrade_by_admin(&self, upgrade: &Transaction, step: &mut TestStep) -> Statement {
        let proxy = self.address(self.harness.calls.main().address);
        let implementation = self.address(upgrade.arguments.first().and_then(Value::as_address).unwrap_or_default());
        let Some((own, deployer)) = &self.deployed_proxy else {
            step.act.push(Statement::comment("The proxy's admin upgrades it."));
            return set_implementation(&proxy, &implementation);
        };
        step.prank = self.plain_prank(if own.kind == ProxyKind::Beacon { *deployer } else { PROXY_ADMIN });
        match own.kind {
            ProxyKind::Erc1967 => set_implementation(&proxy, &implementation),
            ProxyKind::Beacon => simple!("{}.upgradeTo({implementation})", self.beacon),
            ProxyKind::Transparent if own.is_version_5 => {
                let (admin, interface) = (self.own_name(PROXY_ADMIN_CONTRACT), self.own_name(TRANSPARENT_INTERFACE));
                let (word, variable) = (self.local("adminSlot"), self.local("admin"));
                step.prepare.extend([
                    simple!("bytes32 {word} = vm.load({proxy}, {})", slot("admin")),
                    simple!("{admin} {variable} = {admin}(address(uint160(uint256({word}))))"),
                ]);
                simple!("{variable}.upgradeAndCall({interface}({proxy}), {implementation}, \"\")")
            }
            ProxyKind::Transparent if own.has_interface => {
                simple!("{}({proxy}).upgradeTo({implementation})", self.own_name(TRANSPARENT_INTERFACE))
            }
            ProxyKind::Transparent => simple!("{TRANSPARENT_PROXY}(payable({proxy})).upgradeTo({implementation})"),
        }
    }

    /// The contract to create with `new` for a proxy, and the arguments.
    fn proxy_creation(&mut self, deployment: &Deployment) -> Option<(String, Vec<String>)> {
        let first = self.first_implementation(deployment.instance)?;
        let Some(implementation) = self.name(self.harness.calls.instance(first).address) else {
            // Shrinking has dropped the implementation, so the test needs only an account with code.
            return self.types.borrow().may_import.then(|| (STUB.to_owned(), Vec::new()));
        };
        let data = self.proxy_data.take();
        let Some(mut own) = self.own_proxy().filter(|own| !own.needs_initializer || data.is_some()) else {
            return Some((PROXY.to_owned(), vec![implementation]));
        };
        // A beacon would take the nonce from which the proxy's address follows.
        if deployment.instance != InstanceId::MAIN || own.kind == ProxyKind::Beacon && self.needs.contract_addresses {
            own.kind = ProxyKind::Erc1967;
        }
        let mut arguments = match own.kind {
            ProxyKind::Erc1967 => vec![implementation],
            ProxyKind::Transparent => vec![implementation, self.declare_admin()],
            ProxyKind::Beacon => vec![self.deploy_beacon(&own, implementation, deployment.sender)],
        };
        arguments.push(data.unwrap_or_else(|| "\"\"".to_owned()));
        let contract = self.own_name(own.kind.contract()).to_owned();
        if own.kind != ProxyKind::Erc1967 {
            self.deployed_proxy = Some((own, deployment.sender));
        }
        Some((contract, arguments))
    }

    fn old_creation(&self, deployment: &Deployment) -> Option<(String, Vec<String>)> {
        if !self.is_old_version(deployment.instance) || !deployment.value.is_zero() {
            return None;
        }
        self.with_types(|types, names| types.creation_of_old_version(&deployment.arguments, names))
    }

    fn declare_admin(&mut self) -> String {
        let name = self.local("proxyAdmin");
        let declaration = match self.framework.has("makeAddr") {
            true => format!("address {name} = makeAddr(\"{name}\")"),
            false => format!("address constant {name} = {PROXY_ADMIN}"),
        };
        self.named.insert(PROXY_ADMIN, name.clone());
        self.variables.push(Variable { name: name.clone(), declaration, is_local: false });
        name
    }

    /// Returns the beacon's address. Its creation precedes the next statement.
    fn deploy_beacon(&mut self, own: &OwnProxy, implementation: String, deployer: Address) -> String {
        self.beacon = self.local("beacon");
        let (name, contract) = (self.beacon.clone(), self.own_name(BEACON));
        let arguments =
            if own.is_version_5 { format!("{implementation}, {}", self.address(deployer)) } else { implementation };
        self.types.borrow_mut().statements.push(format!("{name} = new {contract}({arguments})"));
        self.variables.push(Variable {
            declaration: format!("{contract} {name}"),
            name: name.clone(),
            is_local: false,
        });
        format!("address({name})")
    }

    /// The implementation that a proxy is created with; `None` for a proxy of the project's or of a recording.
    fn first_implementation(&self, proxy: InstanceId) -> Option<InstanceId> {
        let Origin::Proxy(implementation) = self.harness.calls.instance(proxy).origin else { return None };
        if self.harness.deployed_contract(proxy).is_some() || self.harness.recorded().is_some() {
            return None;
        }
        let upgrade = self.harness.calls.proxy_rules().and_then(|rules| rules.upgrade.as_ref());
        Some(upgrade.filter(|_| proxy == InstanceId::MAIN).map_or(implementation, |upgrade| upgrade.old))
    }

    fn own_proxy(&self) -> Option<OwnProxy> {
        self.types.borrow().own_proxy.clone()
    }

    /// Imports a name of OpenZeppelin's proxies.
    fn own_name(&self, name: &'static str) -> &'static str {
        self.types.borrow_mut().imports.entry(name.to_owned()).or_insert(Provider::OwnProxy);
        name
    }
}

fn set_implementation(proxy: &str, implementation: &str) -> Statement {
    simple!("vm.store({proxy}, {}, bytes32(uint256(uint160({implementation}))))", slot("implementation"))
}

/// An expression for a slot of ERC-1967.
fn slot(name: &str) -> String {
    format!("bytes32(uint256(keccak256(\"eip1967.proxy.{name}\")) - 1)")
}
