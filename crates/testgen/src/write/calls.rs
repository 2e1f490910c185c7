//! Writes transactions as calls: typed where the test can name the function, and otherwise low-level.

use super::{
    THIS, Writer,
    endings::{Form, Role},
    time::Rounds,
};
use crate::{
    inheriting,
    model::{Check, ExpectedEnd, Statement, TestStep, code_of, simple, uses},
    print::wrap::grouped,
    replay::{CreatedContract, ReplayedStep},
    script::{mentions, transaction},
    source_types::abi_entry,
    write::pranks,
};
use alloy_json_abi::InternalType;
use alloy_primitives::{Address, U256, hex};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, DEFAULT_SENDER, Moment};
use bellwether_finding::Loop;
use bellwether_world::{
    harness::Action,
    input::{CallbackAction, FunctionKind, SetupStep, Transaction, encode::decode, print::amount},
    world::attacker::RETURN_REST,
};

/// The number of local variables from which the arguments of a call get a scope of their own, to spare the stack.
const MAX_LOCALS: usize = 5;

impl Writer<'_> {
    /// The steps that prepare the last one. Each comes with its replay.
    pub(crate) fn steps(&mut self, steps: &[(&SetupStep, &ReplayedStep)]) -> Vec<TestStep> {
        let mut written = Vec::new();
        let mut is_initialized = false;
        let runs = Vec::from_iter(steps.chunk_by(|one, next| transaction(one.0).and(transaction(next.0)).is_some()));
        for (at, run) in runs.iter().enumerate() {
            let calls = run
                .iter()
                .skip(usize::from(std::mem::take(&mut is_initialized)))
                .filter_map(|(step, replayed)| Some((transaction(step)?, *replayed)));
            match run[0] {
                (SetupStep::Deploy(deployment), replayed) => {
                    let next = runs.get(at + 1).and_then(|run| Some((transaction(run[0].0)?, run[0].1)));
                    is_initialized =
                        next.is_some_and(|(call, replayed)| self.initialize_with(deployment, call, replayed));
                    written.push(self.deploy(deployment, replayed));
                }
                _ => written.extend(self.calls(&Vec::from_iter(calls))),
            }
        }
        written
    }

    /// Repeated calls become a loop.
    fn calls(&mut self, calls: &[(&Transaction, &ReplayedStep)]) -> Vec<TestStep> {
        let loops = Loop::split(calls, |(call, step), (next, next_step)| {
            // A signature differs in each round, and a prank is stopped only once.
            (call, step.succeeded) == (next, next_step.succeeded)
                && step.signatures.is_empty()
                && step.before.stop_cheatcode().is_none()
        });
        let mut steps = Vec::new();
        for of in loops {
            let last = of.range().end - of.period..of.range().end;
            let rounds = (of.rounds > 1).then(|| {
                let [earlier, later] = [last.start - of.period, last.start].map(|at| calls[at].1.before.moment());
                let (seconds, blocks) =
                    (later.timestamp.saturating_sub(earlier.timestamp), later.number.saturating_sub(earlier.number));
                Rounds { count: of.rounds as u64, seconds, blocks }
            });
            let round = Vec::from_iter(calls[last].iter().map(|(call, step)| {
                let role = if step.succeeded { Role::Prepares } else { Role::Reverts };
                self.call(call, step, role, rounds)
            }));
            match rounds {
                Some(Rounds { count, .. }) => {
                    let head = format!("for (uint256 i = 0; i < {count}; i++)");
                    let act = vec![Statement::Block(head, pranks::statements(&round, false))];
                    steps.push(TestStep { act, ..TestStep::default() });
                }
                None => steps.extend(round),
            }
        }
        steps
    }

    /// The last call, with the check that `check` makes from the names that exist by then.
    pub(crate) fn last_call<E>(
        &mut self,
        call: &Transaction,
        replayed: &ReplayedStep,
        check: impl FnOnce(&Self) -> Result<Check, E>,
    ) -> Result<TestStep, E> {
        self.inherit(&replayed.before);
        let contracts = self.name_contracts(&replayed.before, |_| true);
        let check = check(self)?;
        let mut step = match check.omits_call {
            true => TestStep { prepare: check.before, then: check.after, ..TestStep::default() },
            false => self.call(call, replayed, Role::Checked(&check), None),
        };
        for (name, declaration) in contracts.into_iter().rev() {
            let code = [&step.prepare, &step.act, &step.then].map(|it| code_of(it)).join(";");
            if uses(&code, &name) || step.prank.as_ref().is_some_and(|prank| uses(prank, &name)) {
                step.prepare.splice(..0, declaration);
            }
        }
        Ok(step)
    }

    fn call(
        &mut self,
        call: &Transaction,
        replayed: &ReplayedStep,
        role: Role<'_>,
        rounds: Option<Rounds>,
    ) -> TestStep {
        self.inherit(&replayed.before);
        let now = replayed.before.moment();
        let mut step = TestStep::default();
        let is_test = inheriting::parent(self.harness).is_some()
            && self.callee(call) == self.harness.test_address()
            && (call.sender == DEFAULT_SENDER || self.harness.suite().is_some());
        let stop = replayed.before.stop_cheatcode().filter(|_| self.may_prank);
        self.may_prank = is_test;
        if is_test {
            let keys = self.harness.world.dummy_keys.iter();
            step.prepare.extend(keys.map(|(name, key)| simple!("vm.setEnv({name:?}, \"{key}\")")));
        }
        step.prepare.extend(stop.filter(|_| !is_test).map(|it| simple!("vm.{it}()")));
        let waited = std::mem::take(&mut self.waited);
        let reached = Moment { timestamp: now.timestamp + waited.seconds, number: now.number + waited.blocks, ..now };
        step.prepare.extend(self.wait(reached, self.harness.call(Action::Call(call), now).moment, rounds));
        let changes_state = self.harness.calls.function(call.call).can_change_state();
        self.changes_state |= changes_state && !self.is_set_up;
        if self.cheat(call, replayed, &mut step) {
            step.has_no_sender = step.prank.is_none();
            self.predict(&mut step);
            return step;
        }
        // A variable of a loop's body would be out of scope afterwards.
        let (harness, own) = (self.harness, SetupStep::Call(call.clone()));
        let contracts = self.name_contracts(&replayed.before, |it| rounds.is_none() && mentions(harness, &own, it));
        let mut opening = Vec::from_iter(contracts.into_iter().flat_map(|(_, declaration)| declaration));
        let call = &self.signed(call, replayed, &mut opening);
        let (locals, known) = (self.types.borrow().locals, self.types.borrow().known.len());
        self.attacker(call, role, &mut step);
        if !is_test && !replayed.pranks && (changes_state || replayed.reads_sender || replayed.reads_origin) {
            step.prank = self.prank(call.sender, replayed);
        }
        let form = match is_test {
            true => self.test_function(call, role, stop.is_some()),
            false => self.form(call, replayed, role),
        };
        let arguments = self.take_statements();
        let names_created = !replayed.created.is_empty() && rounds.is_none() && !matches!(role, Role::Checked(_));
        match names_created {
            true => self.create(call, form, &replayed.created, &mut step),
            false => match (form, role) {
                (Form::Typed(code), Role::Prepares) if rounds.is_none() && !self.is_set_up => {
                    let declaration = self.name_result(call, replayed).map(|variable| variable + " = ");
                    step.act.push(simple!("{}{code}", declaration.unwrap_or_default()));
                }
                (form, role) => form.write(role, &mut step),
            },
        }
        let declares = names_created || self.types.borrow().known.len() > known;
        let is_crowded = self.is_set_up || locals >= MAX_LOCALS && !declares;
        match !arguments.is_empty() && is_crowded && call.is_plain() && !matches!(role, Role::Checked(_)) {
            true => step.act = vec![Statement::Block(String::new(), [arguments, step.act].concat())],
            false => step.prepare = [arguments, step.prepare].concat(),
        }
        step.prepare.splice(..0, opening);
        self.predict(&mut step);
        step.then.extend(self.name_main(replayed));
        step
    }

    /// The arguments of the prank for a sender.
    pub(super) fn prank(&self, sender: Address, replayed: &ReplayedStep) -> Option<String> {
        match replayed.reads_origin && self.may_set_origin {
            true => Some(format!("{0}, {0}", self.address(sender))),
            false => self.plain_prank(sender),
        }
    }

    /// The same for a call that does not read `tx.origin`.
    pub(super) fn plain_prank(&self, sender: Address) -> Option<String> {
        Some(self.address(sender)).filter(|it| it != THIS)
    }

    pub(super) fn callee(&self, call: &Transaction) -> Address {
        call.at.unwrap_or(self.harness.calls.instance(call.call.target).address)
    }

    /// The call with finished signatures in place of their placeholders.
    fn signed(&self, call: &Transaction, replayed: &ReplayedStep, comments: &mut Vec<Statement>) -> Transaction {
        let (calls, mut data) = (&self.harness.calls, call.calldata(&self.harness.calls));
        let signers = Vec::from_iter(replayed.signatures.iter().map(|signature| signature.signer.name));
        if signers.is_empty() || calls.function(call.call).kind != FunctionKind::Function {
            return call.clone();
        }
        replayed.signatures.iter().for_each(|signature| signature.write(&mut data));
        comments.push(Statement::Comment(format!("Signed by {}.", signers.join(" and "))));
        Transaction { arguments: decode(&calls.function(call.call).inputs, &data[4..]), ..call.clone() }
    }

    fn form(&self, call: &Transaction, replayed: &ReplayedStep, role: Role<'_>) -> Form {
        let (callee, check) = (self.callee(call), if let Role::Checked(check) = role { Some(check) } else { None });
        let limit = call.gas_limit.or(replayed.exceeded_gas).map(|gas| grouped(&gas.to_string()));
        let gas = limit.as_deref().or(check.and_then(|check| check.gas));
        let (address, options) = (self.address(callee), options(call.value, gas));
        let result = match check.map(|it| &it.ending) {
            Some(ExpectedEnd::Succeeds(ty)) => ty.as_deref(),
            _ => None,
        };
        let created = if check.is_none() { &replayed.created[..] } else { &[] };
        let is_unpacked = self.returns_as_addresses(call, created);
        let result = match created {
            [CreatedContract { output: 0, .. }] if !is_unpacked => Some("address"),
            _ => result,
        };
        let needs_return_data = !created.is_empty() && !is_unpacked && result.is_none();
        // Any call makes the attacker's contract act.
        if call.callback.as_ref().is_some_and(|callback| callback.account == callee) {
            return Form::LowLevel(format!("{address}.call{options}(\"\")"));
        }
        let may_be_typed = replayed.before.has_code(callee)
            && callee != CHEATCODE_ADDRESS
            && !needs_return_data
            && check.is_none_or(|check| !matches!(check.ending, ExpectedEnd::Captured { .. }));
        if let Some(text) = self.last_call_text.clone().filter(|_| may_be_typed && check.is_some() && gas.is_none()) {
            return Form::Typed(text);
        }
        match may_be_typed.then(|| self.typed(call, &address, result, is_unpacked)).flatten() {
            Some((function, arguments)) => Form::Typed(format!("{function}{options}({})", arguments.join(", "))),
            None => Form::LowLevel(format!("{address}.call{options}({})", self.data(call))),
        }
    }

    /// The function with its receiver, and the arguments. If `result` is set, the function must return only that ABI type.
    /// Several results can be unpacked only with the project's own declaration.
    fn typed(
        &self,
        call: &Transaction,
        address: &str,
        result: Option<&str>,
        is_unpacked: bool,
    ) -> Option<(String, Vec<String>)> {
        let calls = &self.harness.calls;
        let (instance, function) = (calls.instance(call.call.target), calls.function(call.call));
        if !function.is_payable() && !call.value.is_zero() {
            return None;
        }
        let fits = result
            .map(|ty| ty.trim_end_matches(" memory"))
            .is_none_or(|ty| self.output(call).is_some_and(|it| it.ty == ty && (ty == "address" || source_is(it, ty))));
        let imported = fits.then(|| self.with_types(|types, names| types.call(call, address, names))).flatten();
        let declared = || {
            let names = |address| self.name(address);
            self.abi.borrow_mut().call((instance, function), &call.arguments, (address, result), &names)
        };
        let (receiver, arguments) = if is_unpacked { imported? } else { imported.or_else(declared)? };
        Some((format!("{receiver}.{}", function.name), arguments))
    }

    /// The only return value of a called function.
    pub(super) fn output(&self, call: &Transaction) -> Option<&alloy_json_abi::Param> {
        if let [only] = self.outputs(call) { Some(only) } else { None }
    }

    pub(super) fn outputs(&self, call: &Transaction) -> &[alloy_json_abi::Param] {
        let contract = self.harness.contract_of(call.call.target).map(|id| self.harness.build.contract(id));
        let declared = contract.and_then(|contract| abi_entry(&contract.abi, self.harness.calls.function(call.call)));
        declared.map_or(&[], |declared| &declared.outputs)
    }

    /// The call of an inherited test function. Only an internal call stays under a prank that `setUp()` left open.
    fn test_function(&self, call: &Transaction, role: Role<'_>, is_pranked: bool) -> Form {
        let function = self.harness.calls.function(call.call);
        let must_succeed = match role {
            Role::Prepares | Role::Checked(Check { ending: ExpectedEnd::Succeeds(None), .. }) => true,
            Role::Reverts | Role::Checked(_) => false,
        };
        let parent = inheriting::parent_id(self.harness);
        let arguments = || self.with_types(|types, names| types.inherited(parent?, call, names));
        let receiver = match inheriting::is_public(self.harness, call.call) {
            true => Some(""),
            false => (!is_pranked && !inheriting::reads_sender(self.harness)).then_some("this."),
        };
        if let Some((receiver, arguments)) =
            receiver.filter(|_| must_succeed).and_then(|receiver| Some((receiver, arguments()?)))
        {
            return Form::Internal(format!("{receiver}{}({})", function.name, arguments.join(", ")));
        }
        let overloads = inheriting::parent(self.harness).and_then(|it| it.abi.function(&function.name));
        let data = match overloads.is_some_and(|overloads| overloads.len() == 1).then(arguments).flatten() {
            Some(arguments) => self.types.borrow().encoding(&format!("this.{}", function.name), &arguments),
            None => self.untyped_data(call),
        };
        // A delegatecall keeps `msg.sender`.
        Form::LowLevel(format!("{THIS}.delegatecall({data})"))
    }

    /// The calldata, readable where the arguments can be written as expressions.
    pub(crate) fn data(&self, call: &Transaction) -> String {
        let callee = self.address(self.callee(call));
        self.with_types(|types, names| types.encoded(call, &callee, names)).unwrap_or_else(|| self.untyped_data(call))
    }

    pub(super) fn untyped_data(&self, call: &Transaction) -> String {
        let function = self.harness.calls.function(call.call);
        let literals =
            (function.kind == FunctionKind::Function).then(|| self.literals(&call.arguments, &function.inputs));
        match (literals.flatten(), call.calldata(&self.harness.calls)) {
            (Some(literals), _) => {
                let arguments = [vec![format!("\"{}\"", function.signature)], literals].concat();
                format!("abi.encodeWithSignature({})", arguments.join(", "))
            }
            (None, data) if data.is_empty() => "\"\"".to_owned(),
            (None, data) => format!("hex\"{}\"", hex::encode(data)),
        }
    }

    /// Turns an account into the attacker's contract, if the call has a callback.
    fn attacker(&self, call: &Transaction, role: Role<'_>, step: &mut TestStep) {
        let Some(callback) = call.callback.as_deref() else { return };
        let (contract, callbacks) = match &callback.action {
            CallbackAction::Revert => ("Rejecter", Vec::new()),
            CallbackAction::BurnGas => ("GasBurner", Vec::new()),
            CallbackAction::Bomb => ("ReturnBomb", Vec::new()),
            CallbackAction::Return(words) => {
                let words = Vec::from_iter(words.iter().map(U256::to_string)).join(", ");
                let code = format!(
                    "abi.encodePacked(hex\"{}\", abi.encode({words}))",
                    alloy_primitives::hex::encode(RETURN_REST)
                );
                return step.prepare.push(simple!("vm.etch({}, {code})", self.address(callback.account)));
            }
            CallbackAction::Answer => ("Attacker", Vec::new()),
            CallbackAction::Repeat => ("Attacker", vec![call]),
            CallbackAction::Call(_) => ("Attacker", call.callback_calls().collect()),
        };
        let account = self.address(callback.account);
        step.prepare.push(simple!("vm.etch({account}, type({contract}).runtimeCode)"));
        let attacker = format!("Attacker(payable({account}))");
        let read = if let Role::Checked(check) = role { check.read_in_callback.as_ref() } else { None };
        step.prepare.extend(read.map(|(callee, data)| simple!("{attacker}.readInCallback({callee}, {data})")));
        for callback in callbacks.into_iter().skip(usize::from(read.is_some())) {
            let (callee, value) = (self.address(self.callee(callback)), amount(callback.value));
            step.prepare.push(simple!("{attacker}.callBack({callee}, {value}, {})", self.data(callback)));
        }
        if let Some(word) = callback.answer
            && contract == "Attacker"
        {
            step.prepare.push(simple!("{attacker}.answerWith({word:#066x})"));
        }
    }
}

/// Whether a value is declared with its ABI type, and not as an enum or a user-defined type.
fn source_is(value: &alloy_json_abi::Param, ty: &str) -> bool {
    value.internal_type.as_ref().is_none_or(
        |internal_type| matches!(internal_type, InternalType::Other { contract: None, ty: own } if own == ty),
    )
}

/// Call options such as `{value: 1 ether}`, or nothing.
pub(super) fn options(value: U256, gas: Option<&str>) -> String {
    let value = (!value.is_zero()).then(|| format!("value: {}", amount(value)));
    let options: Vec<String> = value.into_iter().chain(gas.map(|gas| format!("gas: {gas}"))).collect();
    if options.is_empty() { String::new() } else { format!("{{{}}}", options.join(", ")) }
}
