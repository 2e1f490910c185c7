//! Turns the transactions of a finding into the calls of a test, and keeps track of the expression for each address.

use super::{
    abi::{Abi, TypedCall},
    inheriting,
    layout::Data,
    replay::{CreatedContract, ReplayedStep},
    reserved::RESERVED,
    source_types::{SourceTypes, abi_entry},
    write::{AttackerCallback, Call, CallBack, CallbackAction, Code, Expect, Form, Repeats, Suite},
};
use crate::{
    evm::{CHEATCODE_ADDRESS, DEFAULT_SENDER, Snapshot, signatures::Signature},
    finding::{loops::Loop, story::wait},
    harness::{Action, Harness},
    input::{Deed, Deployment, FunctionKind, InstanceId, Parameter, Reaction, Transaction, Value, print::Names},
    oracle::{Evidence, Expected},
};
use alloy_json_abi::{InternalType, Param};
use alloy_primitives::{Address, hex};
use std::{cell::RefCell, collections::BTreeMap};

const WITH_SELECTOR: &str = "abi.encodeWithSelector";

/// The state of a test that is being planned.
pub(super) struct Writer<'a> {
    pub(super) harness: &'a Harness,
    pub(super) suite: &'a Suite,
    /// The test's own variables so far.
    pub(super) named: BTreeMap<Address, String>,
    /// The variables that hold contracts deployed by the test.
    pub(super) variables: Vec<String>,
    /// The variables of the inherited test contract, as they are before the current call.
    inherited: BTreeMap<Address, String>,
    pub(super) abi: RefCell<Abi>,
    /// The project's types, if the test imports them.
    types: Option<RefCell<SourceTypes<'a>>>,
    /// Whether `setUp()` or a test function ran since the last direct call, and may have left a prank open.
    may_prank: bool,
}

impl<'a> Writer<'a> {
    pub(super) fn new(harness: &'a Harness, suite: &'a Suite) -> Self {
        let (named, variables, inherited, abi) = Default::default();
        let types = suite.style.imports_types.then(|| {
            let parent = inheriting::parent(harness);
            let inherited = Vec::from_iter(parent.into_iter().flat_map(inheriting::state_variables));
            let accounts = suite.accounts.iter().map(|account| account.name.clone());
            let taken = inherited.iter().map(|(name, _)| (*name).to_owned()).chain(accounts);
            let mut types = SourceTypes::new(harness, &parent.unwrap_or(harness.compiled()).solc, taken);
            for (name, ty) in inherited {
                ty.strip_prefix("contract ").into_iter().for_each(|contract| types.know(name, contract));
            }
            RefCell::new(types)
        });
        Self { harness, suite, named, variables, inherited, abi, types, may_prank: true }
    }

    /// Runs `write` with the project's types; `None` if the test does not import them.
    pub(super) fn with_types<T>(&self, write: impl FnOnce(&mut SourceTypes<'a>, Names<'_>) -> Option<T>) -> Option<T> {
        write(&mut self.types.as_ref()?.borrow_mut(), &|address| self.name(address))
    }

    /// Takes the pending statements that build call arguments.
    pub(super) fn take_statements(&self) -> Vec<String> {
        self.with_types(|types, _| Some(std::mem::take(&mut types.statements))).unwrap_or_default()
    }

    /// Deploys an instance with `new` into a typed local variable; `None` if the test cannot name the type.
    pub(super) fn create(&mut self, deployment: &Deployment) -> Option<Code> {
        let instance = self.harness.calls.instance(deployment.instance);
        let (alias, arguments, variable) = self.with_types(|types, names| {
            let (alias, arguments) = types.creation(deployment.instance, &deployment.arguments, names)?;
            let variable = types.local(&instance.name);
            types.know(&variable, &alias);
            Some((alias, arguments, variable))
        })?;
        self.named.insert(instance.address, format!("address({variable})"));
        Some(Code::Typed { alias, arguments, variable, statements: self.take_statements() })
    }

    /// The expression for an account, or for an instance that exists by now.
    pub(super) fn name(&self, address: Address) -> Option<String> {
        let account =
            || self.suite.accounts.iter().find(|account| account.address == address).map(|account| &account.name);
        let name = self.inherited.get(&address).or_else(|| self.named.get(&address)).or_else(account);
        name.cloned().or_else(|| address.is_zero().then(|| "address(0)".to_owned()))
    }

    /// The expression for an address, or else its literal.
    pub(super) fn address(&self, address: Address) -> String {
        self.name(address).unwrap_or_else(|| address.to_string())
    }

    /// Names an instance that was deployed.
    pub(super) fn deployed(&mut self, id: InstanceId) {
        self.declare(self.harness.calls.instance(id).address, instance_name(self.suite, self.harness, id));
    }

    fn declare(&mut self, address: Address, name: String) {
        self.variables.push(name.clone());
        self.named.insert(address, name);
    }

    /// Reads the variables of the inherited test contract.
    pub(super) fn inherit(&mut self, state: &Snapshot) -> &BTreeMap<Address, String> {
        if let Some(parent) = inheriting::parent(self.harness) {
            let is_shadowed = |name: &str| name != "target" && RESERVED.contains(&name);
            self.inherited = inheriting::variables(&self.harness.build, parent, state, is_shadowed);
        }
        &self.inherited
    }

    pub(super) fn literals(&self, values: &[Value], inputs: &[Parameter]) -> Option<Vec<String>> {
        self.abi.borrow_mut().literals(values, inputs, &|address| self.name(address))
    }

    /// The call of a transaction. A preparing call that reverted in the replay may revert in the test.
    pub(super) fn call(&mut self, transaction: &Transaction, step: &ReplayedStep, expect: Expect) -> Call {
        self.inherit(&step.before);
        let expect = if expect == Expect::Success && !step.succeeded { Expect::Any } else { expect };
        let now = step.before.moment();
        let then = self.harness.call(Action::Call(transaction), now).moment;
        let callee = transaction.at.unwrap_or(self.harness.calls.instance(transaction.call.target).address);
        let created = step.created.filter(|_| !matches!(expect, Expect::Finding(_)));
        let is_test = self.suite.parent.is_some()
            && callee == self.harness.test_address()
            && (transaction.sender == DEFAULT_SENDER || self.harness.suite().is_some());
        let stop = step.before.stop_cheatcode().filter(|_| self.may_prank);
        let form = match is_test {
            true => self.test_function(transaction, expect, stop.is_some()),
            // `vm.sign` gives only the lower `s`.
            false if step.signatures.iter().any(|it| it.is_mirrored) => {
                let mut calldata = transaction.calldata(&self.harness.calls);
                step.signatures.iter().for_each(|it| it.write(&mut calldata));
                Form::LowLevel(Data::Raw(calldata))
            }
            false if !step.signatures.is_empty() => {
                Form::LowLevel(step.signatures.iter().fold(self.data(transaction), signed))
            }
            false => {
                let is_typed = step.before.has_code(callee)
                    && callee != CHEATCODE_ADDRESS
                    && !matches!(expect, Expect::Finding(it) if reads_result(it));
                let typed = is_typed.then(|| self.typed(transaction, created.is_some())).flatten();
                typed.unwrap_or_else(|| Form::LowLevel(self.data(transaction)))
            }
        };
        self.may_prank = is_test;
        let call = Call {
            target: self.address(callee),
            sender: self.address(transaction.sender),
            value: transaction.value,
            form,
            expect,
            stop: stop.filter(|_| !is_test),
            moment: (then != now).then(|| (then, wait(transaction))),
            creates: created.map(|created| self.name_of_created(created)),
            reaction: transaction
                .reaction
                .as_deref()
                .map(|reaction| Box::new(self.attacker_callback(reaction, transaction))),
            statements: self.take_statements(),
            repeats: None,
        };
        if let (Some(created), Some(name)) = (created, &call.creates) {
            self.declare(created.address, name.clone());
        }
        call
    }

    /// The calls of a sequence. Of a loop, only the last round is written.
    pub(super) fn calls(
        &mut self,
        transactions: &[Transaction],
        steps: &[ReplayedStep],
        expects: Vec<Expect>,
    ) -> Vec<Call> {
        let all =
            Vec::from_iter(transactions.iter().zip(steps).zip(expects).map(|((call, step), it)| (call, step, it)));
        let loops = Loop::split(&all, |(call, step, expect), (next, next_step, next_expect)| {
            // A signature differs in each round, and a prank is stopped only once.
            (call, step.succeeded, expect) == (next, next_step.succeeded, next_expect)
                && step.signatures.is_empty()
                && step.before.stop_cheatcode().is_none()
        });
        let mut calls = Vec::new();
        for of in loops {
            let round = of.range().end - of.period..of.range().end;
            let repeats = (of.rounds > 1).then(|| {
                let [earlier, later] = [round.start - of.period, round.start].map(|at| steps[at].before.moment());
                let seconds = later.timestamp.saturating_sub(earlier.timestamp);
                Repeats { of, seconds, blocks: later.number.saturating_sub(earlier.number) }
            });
            calls.extend(
                all[round].iter().map(|(call, step, expect)| Call { repeats, ..self.call(call, step, *expect) }),
            );
        }
        calls
    }

    fn typed(&self, transaction: &Transaction, creates: bool) -> Option<Form> {
        let calls = &self.harness.calls;
        let (instance, function) = (calls.instance(transaction.call.target), calls.function(transaction.call));
        if !function.is_payable() && !transaction.value.is_zero() {
            return None;
        }
        let address = self.callee(transaction);
        if self.types.is_some() && creates && !self.returns_one_address(transaction) {
            return None;
        }
        let imported = self.with_types(|types, names| types.call(transaction, &address, names));
        let imported = imported.map(|(receiver, arguments)| TypedCall {
            receiver,
            function: function.name.clone(),
            arguments,
            converts: creates,
        });
        let names = |address| self.name(address);
        let declared =
            || self.abi.borrow_mut().call((instance, function), &transaction.arguments, (&address, creates), &names);
        imported.or_else(declared).map(Form::Typed)
    }

    fn returns_one_address(&self, call: &Transaction) -> bool {
        let function = self.harness.calls.function(call.call);
        let contract = self.harness.contract_of(call.call.target).map(|id| self.harness.build.contract(id));
        let declared = contract.and_then(|it| abi_entry(&it.abi, function));
        declared.is_some_and(|it| matches!(&it.outputs[..], [only] if only.ty == "address"))
    }

    /// The expression for the address that a transaction calls.
    fn callee(&self, call: &Transaction) -> String {
        self.address(call.at.unwrap_or(self.harness.calls.instance(call.call.target).address))
    }

    /// The call of an inherited test function. Only an internal call stays under a prank that `setUp()` left open.
    fn test_function(&self, transaction: &Transaction, expect: Expect, is_pranked: bool) -> Form {
        let function = self.harness.calls.function(transaction.call);
        let must_succeed = match expect {
            Expect::Success | Expect::Finding(Evidence::Broken(Expected::Success)) => true,
            // Once the assertion is fixed, a fuzz test may go on to reject its arguments.
            Expect::Finding(Evidence::Reverts(_)) => function.inputs.is_empty() || is_pranked,
            Expect::Any | Expect::Finding(_) => false,
        };
        let arguments = || {
            let declared = abi_entry(&inheriting::parent(self.harness)?.abi, function)?;
            source_arguments(&declared.inputs, &self.literals(&transaction.arguments, &function.inputs)?)
        };
        let parent = inheriting::parent_id(self.harness);
        let imported = || self.with_types(|types, names| types.inherited(parent?, transaction, names));
        let has_values = function.inputs.iter().all(|input| super::abi::is_value_type(&input.ty));
        let is_internal = must_succeed && inheriting::is_public(self.harness, transaction.call);
        if let Some(arguments) = is_internal.then(|| imported().or_else(|| has_values.then(arguments)?)).flatten() {
            return Form::Internal(function.name.clone(), arguments);
        }
        let is_overloaded = inheriting::parent(self.harness)
            .and_then(|it| it.abi.function(&function.name))
            .is_none_or(|it| it.len() > 1);
        Form::Delegated(match (!is_overloaded).then(imported).flatten() {
            Some(arguments) => {
                Data::Encoded(WITH_SELECTOR, [vec![format!("this.{}.selector", function.name)], arguments].concat())
            }
            None => self.untyped_data(transaction),
        })
    }

    /// The calldata, readable where the arguments can be written as expressions.
    fn data(&self, transaction: &Transaction) -> Data {
        let typed = self.with_types(|types, names| types.encoded(transaction, &self.callee(transaction), names));
        typed.map_or_else(|| self.untyped_data(transaction), |arguments| Data::Encoded(WITH_SELECTOR, arguments))
    }

    fn untyped_data(&self, transaction: &Transaction) -> Data {
        let function = self.harness.calls.function(transaction.call);
        let raw = || Data::Raw(transaction.calldata(&self.harness.calls));
        let (encoder, first) = match (function.kind, function.selector) {
            (FunctionKind::Answer, Some(selector)) => {
                (WITH_SELECTOR, format!("bytes4({})", hex::encode_prefixed(selector)))
            }
            (FunctionKind::Function, _) => ("abi.encodeWithSignature", format!("\"{}\"", function.signature)),
            _ => return raw(),
        };
        let literals = self.literals(&transaction.arguments, &function.inputs);
        literals.map_or_else(raw, |literals| Data::Encoded(encoder, std::iter::once(first).chain(literals).collect()))
    }

    /// The attacker's callback during a transaction.
    fn attacker_callback(&self, reaction: &Reaction, transaction: &Transaction) -> AttackerCallback {
        let names = |address| self.name(address);
        let call = match &reaction.deed {
            Deed::Refuse => Err(CallbackAction::Refuse),
            Deed::BurnGas => Err(CallbackAction::BurnGas),
            Deed::Bomb => Err(CallbackAction::Bomb),
            Deed::Answer => Err(CallbackAction::Answer),
            Deed::Repeat => Ok(transaction),
            Deed::Call(call) => Ok(&**call),
        };
        let written =
            |call: &Transaction| CallBack { target: self.callee(call), value: call.value, data: self.data(call) };
        AttackerCallback {
            answer: reaction.answer,
            account: names(reaction.account).unwrap_or_else(|| reaction.account.to_string()),
            does: call.map_or_else(|does| does, |call| CallbackAction::CallBack(written(call))),
            then: transaction.callback_calls().skip(1).map(written).collect(),
        }
    }

    /// The variable for a contract that a call creates.
    fn name_of_created(&self, created: CreatedContract) -> String {
        if created.address == self.harness.calls.main().address {
            return instance_name(self.suite, self.harness, InstanceId::MAIN);
        }
        let kind = created.kind.map(|id| instance_name(self.suite, self.harness, id));
        let plain = kind.unwrap_or_else(|| "createdInstance".to_owned());
        let numbered = (2..).map(|number| format!("{plain}{number}"));
        let mut names = std::iter::once(plain.clone()).chain(numbered);
        names.find(|name| !self.named.values().any(|taken| taken == name)).unwrap_or(plain)
    }
}

/// The calldata with one more placeholder signed.
fn signed(data: Data, Signature { signer, digest, r_at, s_at, v_at, .. }: &Signature) -> Data {
    let key = format!("{:#x}", signer.secret);
    let mut arguments = vec![data.expression(), key, digest.to_string()];
    arguments.extend([*r_at, *s_at, v_at.unwrap_or(0)].map(|at| at.to_string()));
    Data::Encoded("_signAt", arguments)
}

/// The variable that holds the address of an instance.
pub(super) fn instance_name(suite: &Suite, harness: &Harness, id: InstanceId) -> String {
    if suite.parent.is_some() {
        // The test contract may have a variable of the instance's own name.
        return format!("{}Instance", harness.calls.instance(id).name);
    }
    if id == InstanceId::MAIN {
        return "target".to_owned();
    }
    let name = &harness.calls.instance(id).name;
    let taken = RESERVED.contains(&name.as_str()) || suite.accounts.iter().any(|account| account.name == *name);
    if taken { format!("{name}Instance") } else { name.clone() }
}

/// The arguments for parameters as the source declares them; `None` if a type cannot be converted from a literal.
pub(super) fn source_arguments(inputs: &[Param], literals: &[String]) -> Option<Vec<String>> {
    let pairs = inputs.iter().zip(literals);
    pairs
        .map(|(input, literal)| match input.internal_type.as_ref()? {
            InternalType::AddressPayable(_) => Some(format!("payable({literal})")),
            InternalType::Other { contract: None, ty } if *ty == input.ty => Some(literal.clone()),
            _ => None,
        })
        .collect()
}

/// Whether the check for this evidence reads `success` or `result` of a low-level call.
fn reads_result(evidence: Evidence) -> bool {
    matches!(
        evidence,
        Evidence::Reads(_) | Evidence::Freezes(_) | Evidence::Unnoticed(_) | Evidence::Refused | Evidence::Broken(_)
    )
}
