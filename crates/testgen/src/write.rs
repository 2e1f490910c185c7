//! The [`Writer`] turns the steps of a script into those of a test, and keeps track of the expression for each address.

mod calls;
mod cheats;
mod created;
mod deployments;
mod endings;
mod host;
pub(super) mod pranks;
mod proxies;
pub(super) mod quotes;
mod time;

use super::{
    abi::Abi,
    framework::Framework,
    inheriting::{self, Getter},
    model::{Statement, code_of, simple, uses},
    nearest::Known,
    own_proxy::OwnProxy,
    print::wrap::grouped,
    script::{Needs, Script},
    source_types::SourceTypes,
    spelling::noun_of,
};
use alloy_primitives::Address;
use bellwether_evm::evm::signatures::Signer;
use bellwether_source::{compile::ContractId, project::Project};
use bellwether_world::{
    harness::Harness,
    input::{
        Deployment, EnvStep, InstanceId, Parameter, Value,
        print::{Names, amount},
    },
    world::{ACTORS, STRANGERS_CONTRACT},
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

/// The expression for the test contract.
pub(super) const THIS: &str = "address(this)";

/// The state of a test that is being written.
pub(super) struct Writer<'a> {
    pub(super) harness: &'a Harness,
    pub(super) project: &'a Project,
    pub(super) framework: &'a Framework,
    pub(super) needs: &'a Needs,
    pub(super) types: RefCell<SourceTypes<'a>>,
    pub(super) abi: RefCell<Abi>,
    /// Whether the steps go into `setUp()`, whose variables must be state variables.
    pub(super) is_set_up: bool,
    /// Whether a step of the test function may change state.
    pub(super) changes_state: bool,
    /// Whether the test has signatures, whose digests may hold the address of a contract that a factory creates.
    pub(super) has_signatures: bool,
    pub(super) may_read_clock: bool,
    /// The file of the main contract, if that is a wrapper outside of the test file.
    pub(super) wrapper_path: Option<PathBuf>,
    /// The body of the helper that makes the upgrade.
    pub(super) upgrade: Option<Vec<Statement>>,
    /// The last call, as a test of the project has written it.
    pub(super) last_call_text: Option<String>,
    /// The kept statements so far, and the expressions of the project's tests that need others.
    quoted: BTreeSet<String>,
    unknown: Vec<Known>,
    /// The accounts that such an expression names.
    spelled: BTreeSet<Address>,
    /// How long kept statements have waited since the last call.
    waited: EnvStep,
    /// The calldata with which the next proxy is initialized.
    proxy_data: Option<String>,
    /// The main instance's transparent or beacon proxy with its deployer, and the variable of its beacon.
    deployed_proxy: Option<(OwnProxy, Address)>,
    beacon: String,
    /// The variables that are declared if the test uses them.
    variables: Vec<Variable>,
    /// The expressions of type `address` that the test has made so far.
    named: BTreeMap<Address, String>,
    /// Those of the inherited test contract, as they are before the current call.
    inherited: BTreeMap<Address, String>,
    /// Those of its constants, once they are read.
    constants: Option<BTreeMap<Address, String>>,
    /// The contracts of an inherited `setUp()` that no variable holds.
    reachable: Vec<Reachable>,
    /// The variable of each instance that the test deploys.
    names: BTreeMap<InstanceId, String>,
    /// The deployments that are still to come, and whose addresses must be predicted until then.
    coming: Vec<Deployment>,
    /// The instance that stands for each named contract that a call has created.
    kinds: BTreeMap<Address, InstanceId>,
    /// Whether `setUp()` or a test function ran since the last direct call, and may have left a prank open.
    may_prank: bool,
    /// Whether a prank may set `tx.origin`. Handlers start pranks of their own, which that would prevent.
    may_set_origin: bool,
}

/// A variable with its declaration, which has no semicolon.
struct Variable {
    name: String,
    declaration: String,
    is_local: bool,
}

/// A contract of an inherited `setUp()` that gets a local variable if the test uses it.
struct Reachable {
    instance: InstanceId,
    name: String,
    declaration: String,
    getter: Option<Getter>,
}

impl<'a> Writer<'a> {
    /// A writer that has named the accounts and the instances of a script. An `attacker` gets that name.
    pub(super) fn new(
        (harness, project, framework): (&'a Harness, &'a Project, &'a Framework),
        (script, needs): (&Script, &'a Needs),
        types: SourceTypes<'a>,
        attacker: Option<Address>,
    ) -> Self {
        let (abi, variables, named, inherited, reachable, names, coming, kinds) = Default::default();
        let mut writer = Self {
            harness,
            project,
            framework,
            needs,
            types: RefCell::new(types),
            abi,
            is_set_up: false,
            changes_state: false,
            has_signatures: false,
            may_read_clock: script.may_read_clock(project),
            wrapper_path: None,
            upgrade: None,
            last_call_text: None,
            quoted: BTreeSet::new(),
            unknown: Vec::new(),
            spelled: BTreeSet::new(),
            waited: EnvStep::default(),
            proxy_data: None,
            deployed_proxy: None,
            beacon: String::new(),
            variables,
            named,
            inherited,
            constants: None,
            reachable,
            names,
            coming,
            kinds,
            may_prank: true,
            may_set_origin: !inheriting::calls_handlers(harness, script.own()),
        };
        writer.name_accounts(script, attacker);
        writer.name_instances(script);
        for (name, ty) in [("ok", "bool"), ("returned", "bytes memory")] {
            writer.variables.push(Variable { name: name.into(), declaration: format!("{ty} {name}"), is_local: true });
        }
        writer
    }

    fn name_accounts(&mut self, script: &Script, attacker: Option<Address>) {
        let is_local = inheriting::parent(self.harness).is_some();
        for address in script.accounts(self.harness).into_iter().chain([STRANGERS_CONTRACT]) {
            let is_deployer = script.deployer() == Some(address);
            if is_deployer && !self.needs.deployer {
                self.named.insert(address, THIS.to_owned());
                continue;
            }
            let known = ACTORS.iter().find(|it| it.address == address).map(|it| it.name);
            let name = self.local(match known.or(Signer::at(address).map(|it| it.name)) {
                _ if address == STRANGERS_CONTRACT => "emptyContract",
                _ if attacker == Some(address) && !is_deployer => "attacker",
                Some(name) => name,
                None if is_deployer => "deployer",
                None => script.parameter_for(self.harness, address).map_or("user", noun_of),
            });
            let is_free =
                !self.needs.account_addresses && Signer::at(address).is_none() && address != STRANGERS_CONTRACT;
            let declaration = match is_free && self.framework.has("makeAddr") {
                true => format!("address {name} = makeAddr(\"{name}\")"),
                false => format!("address {}{name} = {address}", if is_local { "" } else { "constant " }),
            };
            self.named.insert(address, name.clone());
            self.variables.push(Variable { name, declaration, is_local });
        }
    }

    /// Reserves a unique name for a variable.
    pub(super) fn local(&self, wanted: &str) -> String {
        self.types.borrow_mut().local(wanted)
    }

    /// Runs `write` with the project's types.
    pub(super) fn with_types<T>(&self, write: impl FnOnce(&mut SourceTypes<'a>, Names<'_>) -> T) -> T {
        write(&mut self.types.borrow_mut(), &|address| self.name(address))
    }

    /// Takes the pending statements that build call arguments.
    fn take_statements(&self) -> Vec<Statement> {
        std::mem::take(&mut self.types.borrow_mut().statements).into_iter().map(Statement::Simple).collect()
    }

    /// The expression for an account, or for an instance that exists by now.
    pub(super) fn name(&self, address: Address) -> Option<String> {
        let name = self.inherited.get(&address).or_else(|| self.named.get(&address));
        name.cloned().or_else(|| address.is_zero().then(|| "address(0)".to_owned()))
    }

    /// The address that an expression of [`name`](Self::name) stands for.
    pub(super) fn address_named(&self, expression: &str) -> Option<Address> {
        let mut names = self.inherited.iter().chain(&self.named);
        names.find(|(_, name)| *name == expression).map(|(address, _)| *address)
    }

    /// The instance at an address, or the one that stands for the created contract there.
    pub(super) fn instance_at(&self, address: Address) -> Option<InstanceId> {
        self.harness.calls.at(address).or_else(|| self.kinds.get(&address).copied())
    }

    /// The expression for an address, or else its literal.
    pub(super) fn address(&self, address: Address) -> String {
        self.name(address).unwrap_or_else(|| address.to_string())
    }

    /// The name by which forge finds the code of a contract.
    pub(super) fn artifact(&self, id: ContractId) -> String {
        let contract = self.harness.build.contract(id);
        let own = self.wrapper_path.as_ref().filter(|_| id == self.harness.contract);
        let path = own.unwrap_or(&self.harness.build.source(contract.source).path);
        format!("{}:{}", self.project.relative(path), contract.name)
    }

    pub(super) fn literals(&self, values: &[Value], inputs: &[Parameter]) -> Option<Vec<String>> {
        self.abi.borrow_mut().literals(values, inputs, &|address| self.name(address))
    }

    /// Names a contract by a variable of this contract type, or else of type `address`. Returns its declaration.
    fn bind(&mut self, address: Address, name: &str, ty: Option<&str>) -> String {
        ty.into_iter().for_each(|ty| self.types.borrow_mut().know(name, ty));
        self.named.insert(address, ty.map_or_else(|| name.to_owned(), |_| format!("address({name})")));
        format!("{} {name}", ty.unwrap_or("address"))
    }

    /// The target of the assignment of a new contract: a state variable in `setUp()`, and otherwise a declaration.
    fn declare(&mut self, address: Address, name: &str, ty: Option<&str>) -> String {
        let declaration = self.bind(address, name, ty);
        if !self.is_set_up {
            return declaration;
        }
        self.variables.push(Variable { name: name.to_owned(), declaration, is_local: false });
        name.to_owned()
    }

    /// The statements that move the main contract from where `created` says to its address in the finding, if signatures need that.
    /// A `CREATE2` address depends on the compiler's metadata.
    fn move_main(&self, created: &str) -> Option<[Statement; 2]> {
        let main = self.harness.calls.main().address;
        self.has_signatures.then(|| {
            [Statement::comment("The signatures are for this address."), simple!("vm.cloneAccount({created}, {main})")]
        })
    }

    /// Gives ether and code to the accounts for which `is_used` holds.
    pub(super) fn fund(&self, is_used: impl Fn(&str) -> bool) -> Vec<Statement> {
        let accounts = self.needs.balances.iter().map(|(account, wei)| (self.address(*account), *wei));
        let mut accounts = Vec::from_iter(accounts.filter(|(name, _)| name != THIS && is_used(name)));
        accounts.sort();
        let deals = accounts.into_iter().map(|(name, wei)| simple!("vm.deal({name}, {})", grouped(&amount(wei))));
        let empty = Some(self.address(STRANGERS_CONTRACT)).filter(|name| is_used(name));
        deals.chain(empty.map(|name| simple!("vm.etch({name}, hex\"00\")"))).collect()
    }

    /// A function's body, after the declarations of the local variables that it uses.
    pub(super) fn with_locals(&self, body: Vec<Statement>) -> Vec<Statement> {
        let mut contracts = self.reached(&code_of(&body));
        contracts.extend(body);
        let code = code_of(&contracts);
        let locals = self.variables.iter().filter(|variable| variable.is_local && uses(&code, &variable.name));
        locals.map(|local| Statement::Simple(local.declaration.clone())).chain(contracts).collect()
    }

    /// The names and declarations of the state variables that `code` uses.
    pub(super) fn state_variables(&self, code: &str) -> Vec<(&str, &str)> {
        let used = self.variables.iter().filter(|variable| !variable.is_local && uses(code, &variable.name));
        used.map(|it| (it.name.as_str(), it.declaration.as_str())).collect()
    }
}
