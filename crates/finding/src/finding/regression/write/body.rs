//! The statements of a test function: deployments, preparing calls, and the call that shows the bug.

use super::{
    AttackerCallback, Call, CallBack, CallbackAction, Code, Creation, Expect, Form, GAS, Other, Place, Preparation,
    Repeats, Test, uses,
};
use crate::{
    evm::Moment,
    evm::signatures::SIGNERS,
    finding::regression::{
        abi::TypedCall,
        layout::{Lines, grouped},
    },
    input::print::amount,
    oracle::{Evidence, Expected},
    world::STRANGERS_CONTRACT,
};
use alloy_primitives::U256;

/// Local variables that statements share, with their types.
pub(in crate::finding::regression) const LOCALS: [(&str, &str); 3] =
    [("bool", "success"), ("bytes memory", "result"), ("bytes memory", "code")];

impl Preparation {
    /// The statements of this step, without the prank of its sender.
    pub(in crate::finding::regression) fn unpranked(mut self) -> String {
        let sender = match &mut self {
            Self::Deploy(other) => &mut other.creation.sender,
            Self::Call(call) => &mut call.sender,
        };
        "address(this)".clone_into(sender);
        let (name, comment, creation, given, after, calls, subject, question) = Default::default();
        let (message, pin, origin, variables, abi, imports) = Default::default();
        // Without a last call, nothing reads the evidence.
        let (before, evidence) = (vec![self], Evidence::Refused);
        Test {
            name,
            comment,
            before,
            creation,
            given,
            after,
            calls,
            evidence,
            subject,
            question,
            message,
            pin,
            origin,
            variables,
            abi,
            imports,
        }
        .statements()
    }
}

impl Test {
    /// The lines between the function's braces.
    pub(super) fn body(&self) -> String {
        let statements = self.statements();
        let mut head = Lines::default();
        for (ty, name) in LOCALS.into_iter().filter(|(_, name)| uses(&statements, name)) {
            head.line(&format!("{ty} {name};"));
        }
        let instances = self.given.iter().flat_map(|given| &given.instances);
        for (name, expression) in instances.filter(|(name, _)| uses(&statements, name)) {
            head.line(&format!("address {name} = {expression};"));
        }
        etch_stranger(&statements, &mut head);
        head.blank();
        head.text + &statements
    }

    fn statements(&self) -> String {
        let (mut body, mut block) = (Lines::default(), None);
        if self.given.is_some() && self.calls.is_empty() {
            body.line("// The inherited setup fails until the bug is fixed, and this test with it.");
        }
        if self.records_all() {
            body.line("_recordAccesses();");
        }
        for (account, balance) in self.given.iter().flat_map(|given| &given.balances) {
            body.line(&format!("vm.deal({account}, {});", grouped(&amount(*balance))));
        }
        self.prepare(&self.before, &mut block, &mut body);
        if let Some(creation) = &self.creation {
            body.blank();
            if body.text.contains("vm.setNonceUnsafe(") {
                body.line(&format!("vm.setNonceUnsafe({}, 0);", creation.sender));
            }
            match self.calls.is_empty() && self.after.is_empty() {
                true => self.create_only(creation, &mut body),
                false => self.create("target", creation, &mut body),
            }
        }
        self.prepare(&self.after, &mut block, &mut body);
        for calls in self.calls.chunk_by(|one, next| one.repeats == next.repeats) {
            match calls[0].repeats {
                Some(repeats) => self.repeat(calls, repeats, &mut block, &mut body),
                None => calls.iter().for_each(|call| self.step(call, &mut block, &mut body)),
            }
        }
        body.text
    }

    /// Writes a loop, given the calls of its last round.
    fn repeat(
        &self,
        round: &[Call],
        Repeats { of, seconds, blocks }: Repeats,
        block: &mut Option<Moment>,
        body: &mut Lines,
    ) {
        // Via-IR assumes that `block.timestamp` is constant within a call, so the time is computed from the index.
        let in_round = |last: u64, step: u64| {
            let first = last.saturating_sub(step.saturating_mul(of.rounds as u64 - 1));
            format!("{} + i * {}", grouped(&first.to_string()), grouped(&step.to_string()))
        };
        body.blank();
        body.line(&format!("for (uint256 i = 0; i < {}; i++) {{", of.rounds));
        body.indent = "    ";
        for call in round {
            if let Some((moment, _)) = &call.moment {
                body.line(&format!("vm.warp({});", in_round(moment.timestamp, seconds)));
                body.line(&format!("vm.roll({});", in_round(moment.number, blocks)));
                body.block(*moment, block.replace(*moment));
            }
            call.statements.iter().for_each(|statement| body.line(statement));
            self.one_call(call, body);
        }
        body.indent = "";
        body.line("}");
    }

    fn prepare(&self, steps: &[Preparation], block: &mut Option<Moment>, body: &mut Lines) {
        for step in steps {
            match step {
                Preparation::Deploy(other) => self.deploy(other, body),
                Preparation::Call(call) => self.step(call, block, body),
            }
        }
    }

    /// Deploys another instance at the address that it has in the finding.
    fn deploy(&self, Other { name, note, place, creation }: &Other, body: &mut Lines) {
        body.blank();
        if let Some(note) = note {
            body.line(&format!("// {note}"));
        }
        match (place, &creation.code) {
            (Place::Nonce(nonce), _) => {
                body.line(&format!("vm.setNonceUnsafe({}, {nonce});", creation.sender));
                self.create(name, creation, body);
            }
            (Place::Fixed(address), Code::Bytes { creation: code, arguments }) => {
                body.code("code", code, arguments);
                body.line(&format!("{name} = {address};"));
                if name == "target" || creation.sender == SIGNERS[0].name {
                    // A harness creates contracts, whose addresses depend on its nonce.
                    body.line(&format!("vm.setNonceUnsafe({name}, 1);"));
                }
                body.line(&format!("vm.etch({name}, code);"));
                self.prank(&creation.sender, body);
                body.line(&format!("(success, code) = {name}.call{}(\"\");", options(creation.value, None)));
                body.require("success", "a deployment reverted");
                body.line(&format!("vm.etch({name}, code);"));
            }
            (Place::Anywhere | Place::Fixed(_), _) => self.create(name, creation, body),
        }
    }

    fn create(&self, name: &str, Creation { sender, value, code }: &Creation, body: &mut Lines) {
        match code {
            Code::New { alias, arguments } => {
                self.prank(sender, body);
                let new = format!("new {alias}{}({})", options(*value, None), arguments.join(", "));
                body.call(&format!("{name} = address"), &[new], ";");
            }
            Code::Typed { alias, arguments, variable, statements } => {
                statements.iter().for_each(|statement| body.line(statement));
                self.prank(sender, body);
                body.declare(
                    &format!("{alias} {variable}"),
                    &format!("new {alias}{}", options(*value, None)),
                    arguments,
                );
            }
            Code::Bytes { creation, arguments } => {
                body.code("code", creation, arguments);
                self.prank(sender, body);
                body.line(&format!("{name} = _deploy(code, {});", amount(*value)));
            }
        }
    }

    /// Deploys the contract and checks how the deployment ends.
    fn create_only(&self, Creation { sender, value, code }: &Creation, body: &mut Lines) {
        let panics = matches!(self.evidence, Evidence::Reverts(_));
        self.before(body);
        match code {
            Code::New { alias, arguments } | Code::Typed { alias, arguments, .. } => {
                if let Code::Typed { statements, .. } = code {
                    statements.iter().for_each(|statement| body.line(statement));
                }
                self.prank(sender, body);
                let head = format!("try new {alias}{}", options(*value, None));
                body.call(&head, arguments, if panics { " {}" } else { " {} catch {}" });
                if panics {
                    self.catch_panic(body);
                }
            }
            Code::Bytes { creation, arguments } => {
                body.code("code", creation, arguments);
                self.prank(sender, body);
                body.line(&format!("(target, result) = _create(code, {});", amount(*value)));
                if panics {
                    body.require("target != address(0) || keccak256(result) != keccak256(panic)", &self.message);
                }
            }
        }
        self.check_creation(body);
    }

    fn catch_panic(&self, body: &mut Lines) {
        body.line("catch (bytes memory reason) {");
        body.indent = "    ";
        body.require("keccak256(reason) != keccak256(panic)", &self.message);
        body.indent = "";
        body.line("}");
    }

    /// Moves to the block of a call and makes it. The last call is followed by the check for the bug.
    fn step(&self, call: &Call, block: &mut Option<Moment>, body: &mut Lines) {
        if let Some(stop) = call.stop {
            body.line(&format!("vm.{stop}();"));
        }
        body.blank();
        if let Some((moment, wait)) = &call.moment {
            body.line(&format!("// {wait} later"));
            body.moment(*moment);
            body.block(*moment, block.replace(*moment));
        }
        call.statements.iter().for_each(|statement| body.line(statement));
        if !matches!(call.expect, Expect::Finding(_)) || matches!(call.form, Form::Internal(..)) {
            return self.one_call(call, body);
        }
        if let Some(pin) = &self.pin {
            body.text += &pin.before;
            self.one_call(call, body);
            return body.text.push_str(&pin.after);
        }
        self.before(body);
        self.one_call(call, body);
        if self.stores_again(body) {
            self.one_call(call, body);
        }
        match (&call.form, self.evidence) {
            (Form::Typed(_), Evidence::Reverts(_)) => self.catch_panic(body),
            _ => self.check_call(body),
        }
    }

    pub(super) fn one_call(&self, call: &Call, body: &mut Lines) {
        if let Some(reaction) = &call.reaction {
            react(reaction, body);
        }
        let options = options(call.value, (call.expect == Expect::Finding(Evidence::Burns)).then_some(GAS.0));
        let (method, data) = match &call.form {
            Form::Internal(function, arguments) => return body.call(function, arguments, ";"),
            Form::Typed(TypedCall { receiver, function, arguments, converts }) => {
                self.prank(&call.sender, body);
                if let Some(created) = call.creates.as_ref().filter(|_| *converts) {
                    return body.converted(created, &format!("{receiver}.{function}{options}"), arguments);
                }
                let (head, tail) = match (&call.creates, call.expect) {
                    (Some(created), _) => (format!("{created} = "), ";"),
                    (None, Expect::Success) => (String::new(), ";"),
                    (None, Expect::Finding(Evidence::Reverts(_))) => ("try ".to_owned(), " {}"),
                    (None, _) => ("try ".to_owned(), " {} catch {}"),
                };
                let receiver = format!("{head}{receiver}");
                return body.member_call(&receiver, &format!("{function}{options}"), arguments, tail);
            }
            Form::LowLevel(data) => {
                self.prank(&call.sender, body);
                ("call", data)
            }
            Form::Delegated(data) => ("delegatecall", data),
            Form::Deployment(other) => return self.deploy(other, body),
            Form::Comment(text) => return body.line(&format!("// {text}")),
        };
        let has_result = call.creates.is_some()
            || matches!(
                call.expect,
                Expect::Finding(Evidence::Reverts(_) | Evidence::Reads(_) | Evidence::Broken(Expected::True))
            );
        let results = if has_result { "(success, result) =" } else { "(success,) =" };
        body.low_level_call(results, &format!("{}.{method}{options}", call.target), data);
        if call.expect == Expect::Success || call.creates.is_some() {
            body.require("success", "a preparing call reverted");
        }
        if let Some(created) = &call.creates {
            body.line(&format!("{created} = abi.decode(result, (address));"));
        }
    }

    fn prank(&self, sender: &str, body: &mut Lines) {
        if self.origin {
            body.line(&format!("vm.prank({sender}, {sender});"));
        } else if sender != "address(this)" {
            body.line(&format!("vm.prank({sender});"));
        }
    }
}

/// Creates the outside contract of inferred worlds, if the statements have its address.
pub(in crate::finding::regression) fn etch_stranger(statements: &str, head: &mut Lines) {
    if statements.to_lowercase().contains(&format!("{STRANGERS_CONTRACT:x}")) {
        head.line("// A contract that accepts every call and returns nothing.");
        head.line(&format!("vm.etch({STRANGERS_CONTRACT}, hex\"00\");"));
    }
}

/// Turns an account into the attacker's contract.
fn react(AttackerCallback { account, does, then, answer }: &AttackerCallback, body: &mut Lines) {
    let arguments = |it: &CallBack| [account.clone(), it.target.clone(), amount(it.value), it.data.expression()];
    match does {
        CallbackAction::Refuse => body.line(&format!("_refuses({account});")),
        CallbackAction::BurnGas => body.line(&format!("_burnsGas({account});")),
        CallbackAction::Bomb => body.line(&format!("_bombs({account});")),
        CallbackAction::Answer => body.line(&format!("_answers({account});")),
        CallbackAction::CallBack(first) => body.call("_callsBack", &arguments(first), ";"),
    }
    then.iter().for_each(|call| body.call("_thenCalls", &arguments(call), ";"));
    if let Some(answer) = answer {
        body.line(&format!("_answersWith({account}, {answer:#066x});"));
    }
}

/// Call options such as `{value: 1 ether}`, or nothing.
pub(in crate::finding::regression) fn options(value: U256, gas: Option<&str>) -> String {
    let value = (!value.is_zero()).then(|| format!("value: {}", amount(value)));
    let options: Vec<String> = value.into_iter().chain(gas.map(|gas| format!("gas: {gas}"))).collect();
    if options.is_empty() { String::new() } else { format!("{{{}}}", options.join(", ")) }
}
