//! Evaluates each function to the contracts that its expressions may hold. A helper is evaluated once for each list of
//! arguments, so its callers do not mix. State variables collect all their values, in any order of functions.

use super::{
    brackets::{Tokens, group, items, skip, text, until},
    scopes::{ScopeId, Scopes},
    value::Value,
};
use std::collections::{BTreeMap, BTreeSet};

/// The deepest nesting of brackets and calls that is followed. It bounds the stack.
const MAX_DEPTH: usize = 64;
/// The most evaluations of functions per pass. Heuristic, meant to exceed any real project.
const MAX_CALLS: usize = 200_000;
/// Each pass carries a value through at least one more state variable. Heuristic.
const MAX_PASSES: usize = 6;

/// The member under which creation code holds the contract that it deploys.
const CODE: &str = "#code";

/// The tokens of a variable with its members and indices: `deployed.vault`.
type Variable<'a> = Vec<&'a str>;

/// The contracts that reach a proxy as its implementation.
pub(super) fn proxied<'a>(scopes: &'a Scopes<'a>) -> BTreeSet<ScopeId> {
    let mut flow = Flow { scopes, state: BTreeMap::new(), calls: BTreeMap::new(), found: Value::default(), depth: 0 };
    for _ in 0..MAX_PASSES {
        let before = flow.state.clone();
        flow.calls.clear();
        (0..scopes.list.len()).for_each(|this| flow.run_scope(this));
        if flow.state == before {
            break;
        }
    }
    flow.found.contracts().filter(|id| !scopes.list[*id].is_proxy).collect()
}

struct Flow<'a> {
    scopes: &'a Scopes<'a>,
    state: BTreeMap<(ScopeId, Variable<'a>), Value>,
    /// Results by `this`, owner, function index and arguments.
    calls: BTreeMap<([usize; 3], Vec<Value>), Value>,
    found: Value,
    depth: usize,
}

#[derive(Default)]
struct Frame<'a> {
    /// The contract that runs, and the scope that declares the code.
    this: ScopeId,
    owner: ScopeId,
    /// The brace depth of a function's body; `None` outside functions.
    body: Option<usize>,
    declared: BTreeSet<&'a str>,
    values: BTreeMap<Variable<'a>, Value>,
    result: Value,
    expects_revert: bool,
}

impl<'a> Flow<'a> {
    fn run_scope(&mut self, this: ScopeId) {
        let list = &self.scopes.list;
        for &owner in list[this].lineage.iter().rev() {
            let mut frame = Frame { this, owner, ..Frame::default() };
            for tokens in &list[owner].statements {
                self.run(&mut frame, tokens);
            }
            for (index, _) in
                list[owner].functions.iter().enumerate().filter(|(_, it)| owner == this || !it.is_internal)
            {
                self.run_function([this, owner, index], &[]);
            }
        }
    }

    fn run_function(&mut self, id @ [this, owner, index]: [usize; 3], arguments: &[Value]) -> Value {
        let key = (id, if arguments.iter().all(Value::is_empty) { Vec::new() } else { arguments.to_vec() });
        if self.calls.contains_key(&key) || self.calls.len() >= MAX_CALLS {
            return self.calls.get(&key).cloned().unwrap_or_default();
        }
        // This entry ends recursion.
        self.calls.insert(key.clone(), Value::default());
        let function = &self.scopes.list[owner].functions[index];
        let mut frame = Frame { this, owner, body: function.body.first().map(|it| it.depth), ..Frame::default() };
        let names = function.parameters.iter().map(|(_, name)| *name);
        frame.values.extend(names.clone().map(|name| vec![name]).zip(arguments.iter().cloned()));
        frame.declared.extend(names.chain(function.results.iter().copied()));
        self.run(&mut frame, function.body);
        let results = function.results.iter().map(|name| frame.values.remove(&vec![*name]).unwrap_or_default());
        frame.result.extend(if function.results.len() == 1 { results.collect() } else { Value::tuple(results) });
        self.calls.insert(key, frame.result.clone());
        frame.result
    }

    /// Evaluates statements or an expression. Only a single operand, or a choice between operands, has a value.
    fn run(&mut self, frame: &mut Frame<'a>, tokens: Tokens<'a>) -> Value {
        let (mut rest, mut result) = (tokens, Value::default());
        self.depth += 1;
        while !rest.is_empty() && self.depth <= MAX_DEPTH {
            let previous = text(tokens, (tokens.len() - rest.len()).wrapping_sub(1));
            if rest[0].text == "return" {
                let (value, after) = self.right_side(frame, skip(rest, 1));
                frame.result.extend(value);
                rest = after;
            } else if previous == ";"
                && !matches!(rest[0].text, "vm" | "hoax")
                && std::mem::take(&mut frame.expects_revert)
            {
                rest = until(rest, &[";"]).1;
            } else {
                let (value, after) = self.operand(frame, rest);
                let target = &rest[..rest.len() - after.len()];
                rest = after;
                if text(after, 0) == "="
                    && !matches!(text(after, 1), "=" | ">")
                    && (target[0].is_word() || target.len() > 2)
                {
                    let (value, after) = self.right_side(frame, skip(after, 1));
                    self.assign(frame, previous, target, value);
                    rest = after;
                } else if (text(after, 0), text(after, 1)) == (":", "=") {
                    let (value, after) = self.operand(frame, skip(after, 2));
                    self.assign(frame, ";", target, value);
                    rest = after;
                } else if matches!((previous, text(after, 0)), ("" | ":", "" | "as") | ("?", ":")) {
                    result.extend(value);
                }
            }
        }
        self.depth -= 1;
        result
    }

    /// Evaluates the expression after `=` or `return`. JavaScript need not end it with a semicolon.
    fn right_side(&mut self, frame: &mut Frame<'a>, tokens: Tokens<'a>) -> (Value, Tokens<'a>) {
        if self.scopes.list[frame.owner].is_javascript {
            return self.operand(frame, tokens);
        }
        let (expression, rest) = until(tokens, &[";"]);
        (self.run(frame, expression), rest)
    }

    fn assign(&mut self, frame: &mut Frame<'a>, previous: &str, target: Tokens<'a>, mut value: Value) {
        if !target[0].is_word() {
            for (at, item) in items(group(target).0)
                .into_iter()
                .enumerate()
                .filter(|(_, it)| it.first().is_some_and(|it| it.is_word()))
            {
                let member =
                    value.member(&if target[0].text == "{" { item[0].text.to_owned() } else { at.to_string() });
                match item {
                    [.., before, last] if last.is_word() && before.text != "." => {
                        self.assign(frame, "let", &item[item.len() - 1..], member);
                    }
                    _ => self.assign(frame, previous, item, member),
                }
            }
            return;
        }
        if let [object @ .., dot, member] = target
            && dot.text == "."
            && target.len() < MAX_DEPTH
        {
            let mut whole = self.read(frame, variable(object)).unwrap_or_default();
            whole.extend(value.clone().under(member.text));
            self.assign(frame, ";", object, whole);
        }
        let (variable, is_javascript) = (variable(target), self.scopes.list[frame.owner].is_javascript);
        let is_declaration = match is_javascript {
            true => matches!(previous, "const" | "let" | "var"),
            false => !matches!(previous, "" | ";" | "}" | ")" | "else"),
        };
        if is_declaration && frame.body.is_some() {
            frame.declared.insert(variable[0]);
        }
        if !value.is_empty() && !frame.declared.contains(variable[0]) {
            self.state.entry((frame.this, variable.clone())).or_default().extend(value.clone());
        }
        let is_conditional = frame.body != Some(target[0].depth) || matches!(previous, ")" | "else");
        if is_conditional && !is_declaration && !is_javascript {
            value.extend(frame.values.remove(&variable).unwrap_or_default());
        }
        frame.values.insert(variable, value);
    }

    /// Evaluates one token or bracket, with the members and calls that follow it.
    fn operand(&mut self, frame: &mut Frame<'a>, tokens: Tokens<'a>) -> (Value, Tokens<'a>) {
        let tokens = skip(tokens, usize::from(text(tokens, 0) == "await"));
        let is_new = text(tokens, 0) == "new";
        let tokens = skip(tokens, usize::from(is_new));
        let (mut name, mut rest, mut receiver) = (text(tokens, 0), skip(tokens, 1), None);
        let mut value = match tokens.first() {
            Some(_) if matches!(name, "(" | "{" | "[") => {
                let (inside, after) = group(tokens);
                let value = self.bracket(frame, name, inside);
                if name != "(" {
                    return (value, after);
                }
                rest = after;
                value
            }
            Some(_) if matches!(name, "const" | "let") => return (Value::default(), rest),
            Some(token) if token.is_string() => Value::of(self.scopes.artifact(name.trim_matches(['"', '\'']))),
            Some(token) if token.is_word() => self.read(frame, vec![name]).unwrap_or_else(|| self.named(frame, name)),
            _ => return (Value::default(), rest),
        };
        // A longer chain is no variable.
        let read = |rest: Tokens<'a>| variable(&tokens[..(tokens.len() - rest.len()).min(MAX_DEPTH)]);
        loop {
            match text(rest, 0) {
                "." => {
                    let object = std::mem::replace(&mut name, text(rest, 1));
                    rest = skip(rest, 2);
                    let member = self.read(frame, read(rest)).unwrap_or_else(|| self.member(frame, &value, name));
                    receiver = Some((object, std::mem::replace(&mut value, member)));
                }
                "[" => {
                    rest = group(rest).1;
                    value = self.read(frame, read(rest)).unwrap_or_default();
                }
                "{" if matches!(text(rest, 1), "salt" | "value" | "gas") && text(rest, 2) == ":" => {
                    rest = group(rest).1;
                }
                "(" => {
                    let (inside, after) = group(rest);
                    rest = after;
                    if name == "expectRevert" || name == "expectPartialRevert" || name == "expect" && is_rejected(rest)
                    {
                        frame.expects_revert = !self.scopes.list[frame.owner].is_javascript;
                        continue;
                    }
                    let arguments = Vec::from_iter(items(inside).into_iter().map(|item| self.run(frame, item)));
                    value = match receiver.take() {
                        None if is_new => self.create(value, &arguments),
                        receiver => self.call(frame, receiver, name, &arguments).unwrap_or(value),
                    };
                }
                _ => return (value, rest),
            }
        }
    }

    /// Evaluates a block, an expression in parentheses, a tuple or named members.
    fn bracket(&mut self, frame: &mut Frame<'a>, open: &str, inside: Tokens<'a>) -> Value {
        let parts = items(inside);
        let is_member = |it: &Tokens<'_>| it.len() == 1 || text(it, 1) == ":" && text(it, 2) != "=";
        match open {
            "{" if parts.iter().all(is_member) => {
                parts.iter().map(|part| self.run(frame, part).under(part[0].text)).collect()
            }
            "(" | "[" if parts.len() > 1 => Value::tuple(parts.iter().map(|part| self.run(frame, part))),
            "(" => self.run(frame, inside),
            _ => {
                self.run(frame, inside);
                Value::default()
            }
        }
    }

    fn read(&self, frame: &Frame<'a>, variable: Variable<'a>) -> Option<Value> {
        let is_state = !frame.declared.contains(variable[0]);
        frame.values.get(&variable).or_else(|| self.state.get(&(frame.this, variable)).filter(|_| is_state)).cloned()
    }

    /// The value of an identifier that is no variable.
    fn named(&self, frame: &Frame<'a>, name: &str) -> Value {
        Value::of(match name.strip_suffix("__factory") {
            Some(typechain) => self.scopes.artifact(typechain),
            None => self.scopes.contract(frame.owner, name),
        })
    }

    fn member(&self, frame: &Frame<'a>, object: &Value, name: &'a str) -> Value {
        let variables = object.contracts().filter_map(|id| self.state.get(&(id, vec![name])));
        match name {
            "address" | "target" | "getAddress" | "connect" | "deployed" | "waitForDeployment"
                if self.scopes.list[frame.owner].is_javascript =>
            {
                object.clone()
            }
            "creationCode" => object.clone().under(CODE),
            _ => variables.cloned().chain([object.member(name)]).collect(),
        }
    }

    /// The value of a new instance. A beacon stands for its implementation.
    fn create(&mut self, contracts: Value, arguments: &[Value]) -> Value {
        let mut created = Value::default();
        for id in contracts.contracts() {
            self.dispatch(id, &[id], "constructor", arguments);
            let scope = &self.scopes.list[id];
            let implementation = scope.implementation.and_then(|at| arguments.get(at)).cloned().unwrap_or_default();
            if scope.is_proxy || implementation.is_empty() {
                self.found.extend(implementation);
                created.extend(Value::of(Some(id)));
            } else {
                created.extend(implementation);
            }
        }
        created
    }

    /// The result of a call; `None` for a getter or an unknown function.
    fn call(
        &mut self,
        frame: &Frame<'a>,
        receiver: Option<(&str, Value)>,
        name: &str,
        arguments: &[Value],
    ) -> Option<Value> {
        let (list, is_member) = (&self.scopes.list, receiver.is_some());
        let ((object, instances), owner) = (receiver.unwrap_or_default(), &list[frame.owner]);
        let argument = |at: usize| arguments.get(at).cloned().unwrap_or_default();
        let is_proxy = |value: &Value| value.contracts().any(|id| list[id].is_proxy);
        let is_plugin = matches!(object, "Upgrades" | "UnsafeUpgrades" | "upgrades");
        let result = match object {
            _ if is_plugin => None,
            "super" => self.dispatch(frame.this, &owner.lineage[1..], name, arguments),
            "" | "this" => self
                .dispatch(frame.this, &list[frame.this].lineage, name, arguments)
                .or_else(|| self.dispatch(frame.this, &list[owner.file?].visible, name, arguments)),
            _ if owner.is_javascript && matches!(name, "deploy" | "new") => {
                Some(self.create(instances.clone(), arguments))
            }
            _ => instances
                .contracts()
                .filter_map(|id| self.dispatch(id, &list[id].lineage, name, arguments))
                .reduce(|a, b| Value::from_iter([a, b])),
        };
        let implementation = match name {
            "upgradeTo" | "upgradeToAndCall" if is_member => Some(0),
            "setImplementation" if is_proxy(&instances) => Some(0),
            "upgrade" if is_proxy(&argument(0)) && result.is_none() => Some(1),
            "upgradeAndCall" if result.is_none() => Some(1),
            "deployERC1967" | "deployDeterministicERC1967" if result.is_none() => Some(0),
            _ if !is_plugin && (!owner.is_javascript || result.is_some()) => None,
            "deployProxy" | "deployUUPSProxy" | "deployTransparentProxy" | "deployBeacon" | "deployImplementation" => {
                Some(0)
            }
            "upgradeProxy" | "upgradeBeacon" => Some(1),
            "prepareUpgrade" => Some(usize::from(owner.is_javascript)),
            _ => None,
        };
        self.found.extend(implementation.map(argument).unwrap_or_default());
        let deployed = Value::from_iter(arguments.iter().map(|argument| argument.member(CODE)));
        result.filter(|it| !it.is_empty() || deployed.is_empty()).or_else(|| match name {
            "getCode" => Some(argument(0).under(CODE)),
            "encode" => Some(Value::tuple(arguments.to_vec())),
            "encodePacked" | "concat" => Some(self.create(deployed, &argument(1).items()).under(CODE)),
            "add" if !is_member => Some(argument(0)),
            _ if !deployed.is_empty() => Some(deployed),
            "type" | "address" | "payable" | "deployCode" | "getContractFactory" | "deployContract" | "require" => {
                Some(argument(0))
            }
            _ if arguments.len() > 1 => {
                Some(self.scopes.members(name)?.zip(arguments).map(|(name, it)| it.clone().under(name)).collect())
            }
            // A conversion to a contract type.
            _ => (!is_member && name.starts_with(char::is_uppercase) && arguments.len() == 1).then(|| argument(0)),
        })
    }

    /// Calls the overloads of a function in the first scope that has any.
    fn dispatch(&mut self, this: ScopeId, owners: &[ScopeId], name: &str, arguments: &[Value]) -> Option<Value> {
        let list = &self.scopes.list;
        owners.iter().find_map(|&owner| {
            let named = list[owner].functions.iter().enumerate().filter(|(_, it)| it.name == name);
            let fitting = named.filter(|(_, it)| list[owner].is_javascript || it.parameters.len() == arguments.len());
            fitting
                .map(|(index, _)| self.run_function([this, owner, index], arguments))
                .reduce(|a, b| Value::from_iter([a, b]))
        })
    }
}

fn variable(tokens: Tokens<'_>) -> Variable<'_> {
    tokens.iter().map(|token| token.text).collect()
}

/// Whether the Chai matchers that these tokens start with expect a failure.
fn is_rejected(tokens: Tokens<'_>) -> bool {
    let words = tokens.chunks(2).take_while(|chunk| chunk[0].text == ".").map(|chunk| text(chunk, 1));
    words.take_while(|word| *word != "not").any(|word| word.starts_with("revert") || word.starts_with("reject"))
}
