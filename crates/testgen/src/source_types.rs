//! [`SourceTypes`] writes calls with the project's own contracts, structs and enums, so that a rename breaks the test's build.

mod arguments;

use super::{
    abi::is_identifier,
    artifacts::compiles_with,
    library::{PROXY, STUB},
    old_version::OldVersionFile,
    own_proxy::OwnProxy,
    spelling::variable_name,
};
use crate::nearest::Known;
use alloy_json_abi::{InternalType, JsonAbi, Param, StateMutability};
use bellwether_source::{
    compile::{ContractId, SourceId},
    project::release_of,
};
use bellwether_syntax::Tree;
use bellwether_world::{
    harness::Harness,
    input::{Function, FunctionKind, InstanceId, Origin, Transaction, Value, print::Names},
};
use semver::Version;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    rc::Rc,
};

/// The most statements that build the arguments of one call.
const MAX_STATEMENTS: usize = 64;
/// Words that cannot name a variable, beside those of [`is_identifier`].
const KEYWORDS: &str = "address after anonymous as assembly assert block bool break bytes case catch constant continue contract default \
    delete do else enum ether event external false final for function if import in indexed inline int interface internal is let \
    library mapping match memory modifier msg new null of payable pragma private public pure require return returns revert static \
    storage string struct switch true try tx type typeof uint using var view while days hours minutes \
    seconds weeks years wei gwei now abi";
/// Names that generated tests use themselves.
pub(super) const RESERVED: [&str; 25] = [
    "Attacker",
    "Cheatcodes",
    "GasBurner",
    "Getters",
    "Rejecter",
    "ReturnBomb",
    PROXY,
    STUB,
    "Test",
    "TransientSlots",
    "Vm",
    "accounts",
    "cheatcodes",
    "code",
    "first",
    "gas",
    "i",
    "ok",
    "output",
    "reason",
    "result",
    "returned",
    "success",
    "vm",
    "wrongOutput",
];
/// The first compiler whose `abi.encodeCall` has no known bug.
const ENCODES_CALLS: Version = Version::new(0, 8, 13);
/// The first compiler in which every error has a `selector`.
const NAMES_ERRORS: Version = Version::new(0, 8, 4);

/// The only return value of a getter.
pub(super) struct Output {
    /// Its ABI type.
    pub(super) ty: String,
    /// Its contract type, if it has one.
    pub(super) contract: Option<String>,
}

/// Where a name is imported from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Provider {
    Source(SourceId),
    SupportFile,
    OwnProxy,
    OldVersion,
}

/// The imports and local variables of one test.
#[derive(Clone)]
pub(super) struct SourceTypes<'a> {
    harness: &'a Harness,
    /// The compiler of the test.
    solc: Version,
    /// Whether the project's files may be imported.
    pub(super) may_import: bool,
    /// The number of variables that hold arguments.
    pub(super) locals: usize,
    pub(super) imports: BTreeMap<String, Provider>,
    /// The file that declares each imported name, since two files may declare the same one.
    declarers: BTreeMap<String, Option<SourceId>>,
    /// Pending statements that must precede the expressions returned so far.
    pub(super) statements: Vec<String>,
    /// The expressions in scope that may stand for arguments.
    pub(super) known: Vec<Known>,
    /// The contract type of each variable.
    variables: BTreeMap<String, String>,
    taken: BTreeSet<String>,
    pub(super) own_proxy: Option<OwnProxy>,
    pub(super) old_file: Option<Rc<OldVersionFile>>,
}

/// A contract type that a test can name.
#[derive(Clone, Copy)]
struct ContractType<'a> {
    name: &'a str,
    abi: &'a JsonAbi,
    /// The file that declares it; `None` for a built-in mock.
    source: Option<SourceId>,
}

impl<'a> SourceTypes<'a> {
    pub(super) fn new(harness: &'a Harness, solc: &Version, may_import: bool, taken: BTreeSet<String>) -> Self {
        Self {
            harness,
            solc: release_of(solc),
            may_import,
            locals: 0,
            imports: BTreeMap::new(),
            declarers: BTreeMap::new(),
            statements: Vec::new(),
            known: Vec::new(),
            variables: BTreeMap::new(),
            taken,
            own_proxy: None,
            old_file: None,
        }
    }

    /// Records that a variable has a contract type.
    pub(super) fn know(&mut self, variable: &str, contract: &str) {
        self.variables.insert(variable.to_owned(), contract.to_owned());
    }

    /// Keeps new variables from taking a name.
    pub(super) fn reserve(&mut self, name: &str) {
        self.taken.insert(name.to_owned());
    }

    /// Reserves a unique name for a local variable.
    pub(super) fn local(&mut self, wanted: &str) -> String {
        let plain = variable_name(wanted);
        let is_word = plain.starts_with(char::is_alphabetic) && is_identifier(&plain);
        let is_free = is_word && !RESERVED.contains(&&*plain) && KEYWORDS.split_whitespace().all(|it| it != plain);
        let plain = if is_free { plain } else { variable_name(&format!("the_{plain}")) };
        let separator = if plain.ends_with(|it: char| it.is_ascii_digit()) { "_" } else { "" };
        let numbered = (2..).map(|number| format!("{plain}{separator}{number}"));
        let mut names = std::iter::once(plain.clone()).chain(numbered);
        let name = names.find(|name| !self.taken.contains(name)).unwrap_or_default();
        self.taken.insert(name.clone());
        name
    }

    /// The contract to create with `new` for an instance, and the arguments.
    pub(super) fn creation(
        &mut self,
        id: InstanceId,
        values: &[Value],
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        let deployed = self.harness.deployed_contract(id);
        match self.harness.calls.instance(id).origin {
            _ if deployed.is_some() => self.creation_of(deployed?, values, names),
            // A recording holds other code as bytecode.
            _ if self.harness.recorded().is_some() => None,
            Origin::StandIn => Some((STUB.to_owned(), Vec::new())),
            Origin::Deployed => self.construction(self.type_of(id)?, values, names),
            Origin::Proxy(_) | Origin::Created | Origin::SetUp => None,
        }
    }

    /// Like [`Self::creation`], for a contract of the build.
    pub(super) fn creation_of(
        &mut self,
        id: ContractId,
        values: &[Value],
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        self.construction(self.contract_type(id), values, names)
    }

    /// The copy of the old version to create with `new`, and the arguments.
    pub(super) fn creation_of_old_version(
        &mut self,
        values: &[Value],
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        let old = self.harness.upgraded_from()?;
        let constructor = old.build.contract(old.contract).abi.constructor.as_ref();
        self.for_old_version(values, constructor.map_or(&[], |it| &it.inputs), names)
    }

    /// The calldata of a call of the old version's copy.
    pub(super) fn encoded_for_old_version(&mut self, call: &Transaction, names: Names<'_>) -> Option<String> {
        let (old, function) = (self.harness.upgraded_from()?, self.harness.calls.function(call.call));
        let (inputs, [_]) = declaration(&old.build.contract(old.contract).abi, function)? else { return None };
        let (contract, arguments) = self.for_old_version(&call.arguments, inputs, names)?;
        Some(self.encoding(&format!("{contract}.{}", function.name), &arguments))
    }

    /// The name of the old version's copy, and arguments for it. `None` if one has a type that was copied too.
    fn for_old_version(
        &mut self,
        values: &[Value],
        inputs: &[Param],
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        let file = self.old_file.clone().filter(|file| file.is_source)?;
        if inputs.iter().any(|input| file.copied_names.contains(top_name(&source_type(input)))) {
            return None;
        }
        self.attempt(|types| {
            let arguments = types.arguments(types.contract_type(types.harness.contract), values, inputs, names)?;
            types.imports.insert(file.name.clone(), Provider::OldVersion);
            Some((file.name.clone(), arguments))
        })
    }

    fn construction(
        &mut self,
        contract: ContractType<'_>,
        values: &[Value],
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        self.attempt(|types| {
            let inputs = contract.abi.constructor.as_ref().map_or(&[][..], |it| &it.inputs);
            let arguments = types.arguments(contract, values, inputs, names)?;
            types.import(contract.name, contract.source)?;
            Some((contract.name.to_owned(), arguments))
        })
    }

    /// The contract type of an instance, and an `address` expression cast to it.
    pub(super) fn as_instance(&mut self, id: InstanceId, address: &str) -> Option<(String, String)> {
        let contract = self.type_of(id)?;
        Some((contract.name.to_owned(), self.cast(contract, address)?))
    }

    /// An expression of type `address`, or of the contract type `from`, as an instance: its type if the test can name it, and the
    /// converted expression.
    pub(super) fn convert(
        &mut self,
        id: Option<InstanceId>,
        code: &str,
        from: Option<&str>,
    ) -> (Option<String>, String) {
        let address = from.map_or_else(|| code.to_owned(), |_| format!("address({code})"));
        match id.and_then(|id| self.as_instance(id, &address)) {
            Some((ty, _)) if from == Some(&ty) => (Some(ty), code.to_owned()),
            Some((ty, cast)) => (Some(ty), cast),
            None => (None, address),
        }
    }

    /// The call of a getter and its result, if the getter takes and returns only plain values and contracts.
    pub(super) fn getter(
        &mut self,
        id: InstanceId,
        address: &str,
        signature: &str,
        arguments: &[String],
    ) -> Option<(String, Output)> {
        self.attempt(|types| {
            let (call, [output]) = types.view_call(id, address, signature, arguments)? else { return None };
            let returned = output.internal_type.as_ref().and_then(InternalType::as_contract).map(ToOwned::to_owned);
            if matches!(output.internal_type, Some(InternalType::Enum { .. })) {
                return Some((format!("uint256({call})"), Output { ty: "uint256".to_owned(), contract: None }));
            }
            let is_plain = returned.is_some() || source_type(output) == output.ty;
            is_plain.then(|| (call, Output { ty: output.ty.clone(), contract: returned }))
        })
    }

    /// The call of a view and its results, if it takes only plain values and contracts.
    pub(super) fn view_call(
        &mut self,
        id: InstanceId,
        address: &str,
        signature: &str,
        arguments: &[String],
    ) -> Option<(String, &'a [Param])> {
        self.attempt(|types| {
            let contract = types.receiver_type(id, address, signature)?;
            let function = contract.abi.functions().find(|function| function.signature() == signature)?;
            let overloads =
                contract.abi.function(&function.name)?.iter().filter(|it| it.inputs.len() == function.inputs.len());
            let is_view = matches!(function.state_mutability, StateMutability::View | StateMutability::Pure);
            if !is_view || overloads.count() != 1 {
                return None;
            }
            let argument = |(input, code): (&Param, &String)| match &input.internal_type {
                Some(InternalType::Contract(ty)) => types.cast_to_declared(contract, ty, code),
                _ => (source_type(input) == input.ty).then(|| code.clone()),
            };
            let arguments = function.inputs.iter().zip(arguments).map(argument).collect::<Option<Vec<_>>>()?;
            let call = format!("{}.{}({})", types.cast(contract, address)?, function.name, arguments.join(", "));
            Some((call, &function.outputs[..]))
        })
    }

    /// The name of a custom error, with the contract that declares it.
    pub(super) fn error(&mut self, error: &alloy_json_abi::Error) -> Option<String> {
        let (build, name) = (&self.harness.build, error.name.as_str());
        let semantics = build.semantics();
        let namesakes = build.contracts.iter().flat_map(|contract| contract.abi.error(name)).flatten();
        if self.solc < NAMES_ERRORS || namesakes.into_iter().any(|other| other.selector() != error.selector()) {
            return None;
        }
        // The fuzzed contract's own imports are the likeliest.
        let near = build.imported_by(self.harness.compiled().source);
        let (source, scope) = near.into_iter().chain((0..).map(SourceId).take(build.sources.len())).find_map(|id| {
            let declares = |contract: &Tree<'_>| contract.definitions().any(|member| member.name() == name);
            let has_error = |contract: &Tree<'_>| {
                build
                    .contracts_in(id)
                    .any(|compiled| compiled.name == contract.name() && compiled.abi.error(name).is_some())
            };
            let in_contract =
                semantics.tree(id).definitions().find(|contract| declares(contract) && has_error(contract));
            let is_free = declares(&semantics.tree(id)) && build.contracts_in(id).all(|contract| contract.name != name);
            in_contract.map(|contract| Some(contract.name())).or(is_free.then_some(None)).map(|scope| (id, scope))
        })?;
        self.import(scope.unwrap_or(name), Some(source))?;
        Some(scope.map_or_else(|| name.to_owned(), |scope| format!("{scope}.{name}")))
    }

    /// The type through which a function is called: that of the variable in `address` if it has the function, so that no cast is
    /// needed, and otherwise the instance's.
    fn receiver_type(&self, id: InstanceId, address: &str, signature: &str) -> Option<ContractType<'a>> {
        let own = self.type_of(id);
        let declared = self.variable_type(address).filter(|ty| own.is_none_or(|own| own.name != *ty));
        let declared =
            declared.and_then(|ty| self.harness.build.find_contract("", ty)).map(|it| self.contract_type(it));
        declared.filter(|it| it.abi.functions().any(|function| function.signature() == signature)).or(own)
    }

    /// The contract type of `name` in `address(name)`.
    fn variable_type(&self, address: &str) -> Option<&str> {
        Some(self.variables.get(address.strip_prefix("address(")?.strip_suffix(')')?)?)
    }

    /// The receiver and the arguments of a call, whose callee is at the expression `address`.
    pub(super) fn call(
        &mut self,
        call: &Transaction,
        address: &str,
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        self.attempt(|types| {
            let function = types.harness.calls.function(call.call);
            let contract = types.receiver_type(call.call.target, address, &function.signature)?;
            let (inputs, overloads) = declaration(contract.abi, function)?;
            if overloads.iter().filter(|it| it.inputs.len() == inputs.len()).count() > 1 {
                return None;
            }
            let arguments = types.arguments(contract, &call.arguments, inputs, names)?;
            Some((types.cast(contract, address)?, arguments))
        })
    }

    /// The calldata of a call.
    pub(super) fn encoded(&mut self, call: &Transaction, address: &str, names: Names<'_>) -> Option<String> {
        let function = self.harness.calls.function(call.call);
        let contract = self.receiver_type(call.call.target, address, &function.signature)?;
        let (_, [_]) = declaration(contract.abi, function)? else { return None };
        let (receiver, arguments) = self.call(call, address, names)?;
        Some(self.encoding(&format!("{receiver}.{}", function.name), &arguments))
    }

    /// The calldata for an external function with these arguments.
    pub(super) fn encoding(&self, function: &str, arguments: &[String]) -> String {
        match self.solc >= ENCODES_CALLS {
            true => format!("abi.encodeCall({function}, ({}))", arguments.join(", ")),
            false => format!(
                "abi.encodeWithSelector({})",
                [&[format!("{function}.selector")], arguments].concat().join(", ")
            ),
        }
    }

    /// The arguments for an inherited function of a test contract.
    pub(super) fn inherited(&mut self, suite: ContractId, call: &Transaction, names: Names<'_>) -> Option<Vec<String>> {
        let (contract, function) = (self.contract_type(suite), self.harness.calls.function(call.call));
        let (inputs, _) = declaration(contract.abi, function)?;
        self.attempt(|types| types.arguments(contract, &call.arguments, inputs, names))
    }

    /// Runs `write`, and rolls back its imports and statements if it fails.
    fn attempt<T>(&mut self, write: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut trial = self.clone();
        let written = write(&mut trial).filter(|_| trial.statements.len() <= MAX_STATEMENTS)?;
        *self = trial;
        Some(written)
    }

    fn type_of(&self, id: InstanceId) -> Option<ContractType<'a>> {
        let built_in =
            self.harness.blueprint(id).built_in().map(|(name, abi)| ContractType { name, abi, source: None });
        built_in.or_else(|| Some(self.contract_type(self.harness.contract_of(id)?)))
    }

    fn contract_type(&self, id: ContractId) -> ContractType<'a> {
        let contract = self.harness.build.contract(id);
        ContractType { name: &contract.name, abi: &contract.abi, source: Some(contract.source) }
    }

    fn import(&mut self, name: &str, declarer: Option<SourceId>) -> Option<()> {
        self.import_from(name, declarer, declarer)
    }

    /// Imports a name from a file that has it in scope. `None` stands for the support file.
    fn import_from(&mut self, name: &str, declarer: Option<SourceId>, from: Option<SourceId>) -> Option<()> {
        let is_usable = from.map_or(self.solc.minor >= 8, |source| {
            self.may_import && compiles_with(&self.harness.build, source, &self.solc)
        });
        let provider = from.map_or(Provider::SupportFile, Provider::Source);
        let is_free = !RESERVED.contains(&name) && self.declarers.get(name).is_none_or(|known| *known == declarer);
        (is_usable && is_free).then(|| {
            self.declarers.insert(name.to_owned(), declarer);
            self.imports.entry(name.to_owned()).or_insert(provider);
        })
    }

    /// Casts an `address` expression to this contract type.
    fn cast(&mut self, contract: ContractType<'_>, address: &str) -> Option<String> {
        if self.variable_type(address) == Some(contract.name) {
            return Some(address["address(".len()..address.len() - 1].to_owned());
        }
        self.import(contract.name, contract.source)?;
        let JsonAbi { receive, fallback, .. } = contract.abi;
        let is_payable =
            receive.is_some() || fallback.is_some_and(|fallback| fallback.state_mutability.as_json_str() == "payable");
        Some(if is_payable {
            format!("{}(payable({address}))", contract.name)
        } else {
            format!("{}({address})", contract.name)
        })
    }

    /// Casts an `address` expression to the contract type that `owner` means by this name.
    fn cast_to_declared(&mut self, owner: ContractType<'_>, ty: &str, address: &str) -> Option<String> {
        let declarer = self.declarer(owner, ty)?;
        let contract = self.harness.build.contracts_in(declarer).find(|contract| contract.name == ty)?;
        self.import_type(owner, ty)?;
        self.cast(ContractType { name: ty, abi: &contract.abi, source: Some(declarer) }, address)
    }

    /// The nearest file in `owner`'s import graph that declares the first segment of a type name.
    fn declarer(&self, owner: ContractType<'_>, ty: &str) -> Option<SourceId> {
        let (build, name) = (&self.harness.build, top_name(ty));
        let (mut seen, mut open) = (BTreeSet::new(), VecDeque::from([owner.source?]));
        while let Some(id) = open.pop_front() {
            let declared = &build.source(id).semantics.declarations;
            let contracts = declared
                .contracts
                .iter()
                .map(|contract| &contract.name)
                .chain(declared.structs.iter().map(|it| &it.name));
            let values = declared.enums.iter().map(|it| &it.0).chain(declared.value_types.iter().map(|ty| &ty.0));
            if contracts.chain(values).any(|it| it == name) {
                return Some(id);
            }
            open.extend(build.source(id).imports.iter().filter(|id| seen.insert(**id)));
        }
        None
    }

    /// Imports a type. A dependency's type is imported via the contract's own file if that file imports it, which
    /// avoids a path into `lib`.
    fn import_type(&mut self, owner: ContractType<'_>, ty: &str) -> Option<()> {
        let (build, name, declarer) = (&self.harness.build, top_name(ty), self.declarer(owner, ty)?);
        let has_it = |id: &SourceId| build.semantics().is_visible(*id, name);
        let from = owner.source.filter(|id| build.source(declarer).foreign && has_it(id)).unwrap_or(declarer);
        self.import_from(name, Some(declarer), Some(from))
    }
}

/// The entry of a function in an ABI.
pub(super) fn abi_entry<'a>(abi: &'a JsonAbi, function: &Function) -> Option<&'a alloy_json_abi::Function> {
    abi.function(&function.name)?.iter().find(|it| Some(it.selector().0) == function.selector)
}

/// The declared parameters of a function, and all its overloads.
fn declaration<'a>(abi: &'a JsonAbi, function: &Function) -> Option<(&'a [Param], &'a [alloy_json_abi::Function])> {
    let overloads = abi.function(&function.name).filter(|_| function.kind == FunctionKind::Function)?;
    let declared = abi_entry(abi, function)?;
    is_identifier(&function.name).then_some((&declared.inputs, overloads))
}

/// The type of a parameter as Solidity names it: `Desk.Ticket[]`.
pub(crate) fn source_type(input: &Param) -> String {
    let declared = input.internal_type.as_ref().map_or_else(|| input.ty.clone(), ToString::to_string);
    let prefix = ["struct ", "enum ", "contract "].into_iter().find(|prefix| declared.starts_with(prefix));
    declared[prefix.map_or(0, str::len)..].to_owned()
}

/// `Desk` for `Desk.Ticket[]`.
fn top_name(ty: &str) -> &str {
    ty.split(['.', '[']).next().unwrap_or(ty)
}
