//! Writes tests as Solidity, formatted like `forge fmt`: a whole file, or the members that one test adds to a contract. The
//! content of the test is decided before, in its plan.

pub(super) mod body;
mod evidence;

use super::{
    abi::{Abi, TypedCall},
    layout::{Data, Lines, comment_line, grouped, path_string},
    pin::Pin,
    style::Style,
    support::{CHEATCODES, MOCKS, RECENT_CHEATCODES, Support},
    support_file::{self, BASE, HELPERS},
};
use crate::{
    evm::{CHEATCODE_ADDRESS, Moment, START},
    finding::loops::Loop,
    input::print::amount,
    oracle::Evidence,
    syntax::tokens::{renamed, tokens},
    world::{ACTORS, INITIAL_BALANCE},
};
use alloy_primitives::{Address, U256};
use std::{collections::BTreeMap, fmt::Write};

/// Gas given to a call that may burn all of it, and the least gas such a call burns. Heuristic.
const GAS: (&str, &str) = ("10_000_000", "9_000_000");

/// The variable with the calldata of a getter that is read before, during and after an external call.
pub(super) const QUESTION: &str = "question";

/// The parts shared by all tests of one contract.
#[derive(Debug)]
pub(super) struct Suite {
    /// The name of the contract under test.
    pub(super) contract: String,
    /// The name of the generated test contract.
    pub(super) name: String,
    /// The pragma directives.
    pub(super) pragmas: Vec<String>,
    /// The import of the contract under test or of the inherited test contract; `None` if the code is loaded from an
    /// artifact.
    pub(super) import: Option<Import>,
    /// The test contract that is inherited for its `setUp()`.
    pub(super) parent: Option<String>,
    /// Files that are imported only so that forge compiles them.
    pub(super) artifacts: Vec<String>,
    /// All named accounts.
    pub(super) accounts: Vec<Account>,
    /// The block in which the session starts.
    pub(super) start: Moment,
    pub(super) chain_id: u64,
    /// A note on how to run the tests.
    pub(super) note: String,
    pub(super) style: Style,
    /// The import path of the support file.
    pub(super) support: String,
}

/// The import of the tested contract.
#[derive(Debug)]
pub(super) struct Import {
    /// Its name in the test file.
    pub(super) alias: String,
    /// The import path.
    pub(super) path: String,
}

/// A named account.
#[derive(Debug)]
pub(super) struct Account {
    pub(super) name: String,
    pub(super) address: Address,
    pub(super) balance: U256,
}

/// One test.
#[derive(Debug)]
pub(super) struct Test {
    pub(super) name: String,
    /// The id of the finding, and its call sequence.
    pub(super) comment: Vec<String>,
    /// The steps before the contract's deployment.
    pub(super) before: Vec<Preparation>,
    /// The deployment of the contract; `None` if a call before creates it.
    pub(super) creation: Option<Creation>,
    /// The addresses and balances for a world that a test contract sets up.
    pub(super) given: Option<Given>,
    /// The steps between the deployment and the calls.
    pub(super) after: Vec<Preparation>,
    pub(super) calls: Vec<Call>,
    pub(super) evidence: Evidence,
    /// An expression for the account that the regression assertion checks.
    pub(super) subject: String,
    /// The target and calldata of the regression assertion's getter.
    pub(super) question: Option<(String, Data)>,
    /// The message of a failure.
    pub(super) message: String,
    /// Custom assertions that replace the checks for `evidence`.
    pub(super) pin: Option<Pin>,
    /// Whether `tx.origin` matters.
    pub(super) origin: bool,
    /// State variables for the deployed contracts. Local variables would overflow the stack in a large world.
    pub(super) variables: Vec<String>,
    pub(super) abi: Abi,
    /// The names that it imports, each with the path of its file.
    pub(super) imports: BTreeMap<String, String>,
}

/// The addresses and balances that a test adds to an inherited setup.
#[derive(Debug)]
pub(super) struct Given {
    /// Local variables with their expressions, for addresses that the test contract has no variable for.
    pub(super) instances: Vec<(String, String)>,
    /// The accounts to fund, with their balances in wei.
    pub(super) balances: Vec<(String, U256)>,
}

/// A step that makes the world of a test.
#[derive(Debug)]
pub(super) enum Preparation {
    Deploy(Box<Other>),
    Call(Box<Call>),
}

/// Another instance of the world.
#[derive(Debug)]
pub(super) struct Other {
    /// The variable that holds its address.
    pub(super) name: String,
    /// A description, if it is not a contract of the project.
    pub(super) note: Option<String>,
    pub(super) place: Place,
    pub(super) creation: Creation,
}

/// The address at which a dependency is deployed.
#[derive(Debug, Clone, Copy)]
pub(super) enum Place {
    /// The `CREATE` address for this nonce of the sender.
    Nonce(u16),
    /// The sender's next `CREATE` address.
    Anywhere,
    /// At a hard-coded address.
    Fixed(Address),
}

/// The deployment of the contract.
#[derive(Debug)]
pub(super) struct Creation {
    /// The sender, as an expression.
    pub(super) sender: String,
    pub(super) value: U256,
    pub(super) code: Code,
}

/// The source of the contract's code.
#[derive(Debug)]
pub(super) enum Code {
    /// `new Alias(arguments)`.
    New { alias: String, arguments: Vec<String> },
    /// `Alias variable = new Alias(arguments)`, after the statements that build the arguments.
    Typed { alias: String, arguments: Vec<String>, variable: String, statements: Vec<String> },
    /// An expression of type `bytes`, followed by the encoded arguments.
    Bytes { creation: String, arguments: Data },
}

/// One call after the deployment.
#[derive(Debug)]
pub(super) struct Call {
    /// The sender, as an expression.
    pub(super) sender: String,
    /// The variable that holds the called address.
    pub(super) target: String,
    pub(super) value: U256,
    pub(super) form: Form,
    pub(super) expect: Expect,
    /// The cheatcode that ends an open prank or broadcast before it.
    pub(super) stop: Option<&'static str>,
    /// The block environment of the call and a description of the delay, if any time passed.
    pub(super) moment: Option<(Moment, String)>,
    /// The variable for the address of the contract that it creates and returns.
    pub(super) creates: Option<String>,
    /// The attacker's callback during the call.
    pub(super) reaction: Option<Box<AttackerCallback>>,
    /// Statements that build its arguments.
    pub(super) statements: Vec<String>,
    /// The loop whose last round it belongs to.
    pub(super) repeats: Option<Repeats>,
}

/// A loop, and the time that one round takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Repeats {
    pub(super) of: Loop,
    pub(super) seconds: u64,
    pub(super) blocks: u64,
}

/// The syntax of a call.
#[derive(Debug)]
pub(super) enum Form {
    Typed(TypedCall),
    LowLevel(Data),
    /// An inherited test function with its arguments.
    Internal(String, Vec<String>),
    /// An inherited test function whose revert is caught. A delegatecall keeps `msg.sender`.
    Delegated(Data),
    /// A deployment that a test of the project makes.
    Deployment(Box<Other>),
    Comment(String),
}

/// How a call must end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Expect {
    Success,
    Any,
    /// The last call, which this regression assertion checks.
    Finding(Evidence),
}

/// An attacker callback.
#[derive(Debug)]
pub(super) struct AttackerCallback {
    /// The attacker's account, as an expression.
    pub(super) account: String,
    /// Its action.
    pub(super) does: CallbackAction,
    /// The callback's calls after the first.
    pub(super) then: Vec<CallBack>,
    /// Its return value, unless that is the default.
    pub(super) answer: Option<U256>,
}

/// The action of an attacker callback.
#[derive(Debug)]
pub(super) enum CallbackAction {
    /// Reverts.
    Refuse,
    /// Consumes all gas.
    BurnGas,
    /// Returns as many bytes as the gas pays for.
    Bomb,
    /// Accepts the call.
    Answer,
    /// Makes a call, once.
    CallBack(CallBack),
}

/// A reentrant call.
#[derive(Debug)]
pub(super) struct CallBack {
    /// The callee, as an expression.
    pub(super) target: String,
    pub(super) value: U256,
    pub(super) data: Data,
}

impl Suite {
    /// A whole file with one test.
    pub(super) fn file(&self, test: &Test) -> String {
        let mut text = String::from("// SPDX-License-Identifier: UNLICENSED\n");
        for pragma in &self.pragmas {
            let _ = writeln!(text, "pragma {pragma};");
        }
        text.push('\n');
        if self.style.shares_support {
            return text + &self.shared_file(test);
        }
        if let Some(Import { alias, path }) = &self.import {
            let imported = self.parent.as_ref().unwrap_or(&self.contract);
            let name = if alias == imported { alias.clone() } else { format!("{imported} as {alias}") };
            let _ = writeln!(text, "import {{{name}}} from {};", path_string(path));
        }
        for (number, path) in (1..).zip(&self.artifacts) {
            let _ = writeln!(text, "import {} as Artifacts{number}; // For vm.getCode.", path_string(path));
        }
        if self.import.is_some() || !self.artifacts.is_empty() {
            text.push('\n');
        }
        let (interface, vm) = self.vm();
        let _ = writeln!(text, "interface {interface} {{");
        let used = Vec::from_iter(test.cheatcodes());
        for cheatcode in CHEATCODES.into_iter().chain(MOCKS.into_iter().filter(|it| used.contains(&name_of(it)))) {
            let _ = writeln!(text, "    function {cheatcode};");
        }
        let base = self.parent.as_ref().map(|parent| format!(" is {parent}")).unwrap_or_default();
        let _ = writeln!(text, "}}\n\n{}contract {}{base} {{", self.comment(), self.name);
        let private = if self.parent.is_some() { "private " } else { "" };
        let _ = writeln!(text, "    {interface} {private}constant {vm} = {interface}({CHEATCODE_ADDRESS});\n");
        let declarations: String = test.abi.declarations().iter().map(|it| format!("\n{}", it.text())).collect();
        text + &self.members(test, |_| false) + "}\n" + &declarations
    }

    /// The imports and the contract of a file that inherits from the support file.
    fn shared_file(&self, test: &Test) -> String {
        let bases = self.parent.as_ref().map_or_else(|| BASE.to_owned(), |parent| format!("{parent}, {HELPERS}"));
        let head = format!("{}\ncontract {} is {bases} {{\n", self.imports(test, |_| false), self.name);
        let declarations: String = test.abi.declarations().iter().map(|it| format!("\n{}", it.text())).collect();
        head + &self.members(test, |_| false) + "}\n" + &declarations
    }

    /// The imports that a test needs in a file that uses the support file, except the names and paths that the file
    /// already `knows`.
    pub(super) fn imports(&self, test: &Test, knows: impl Fn(&str) -> bool) -> String {
        let mut by_path: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        if let Some(Import { alias, path }) = self.import.as_ref().filter(|it| !knows(&it.alias)) {
            let imported = self.parent.as_ref().unwrap_or(&self.contract);
            by_path.entry(path).or_default().push(if alias == imported {
                alias.clone()
            } else {
                format!("{imported} as {alias}")
            });
        }
        let base = (if self.parent.is_some() { HELPERS } else { BASE }, self.support.as_str());
        let is_own = |name: &str| self.import.as_ref().is_some_and(|import| import.alias == name);
        let names = test.imports.iter().map(|(name, path)| (name.as_str(), path.as_str()));
        for (name, path) in std::iter::once(base).chain(names).filter(|(name, _)| !knows(name) && !is_own(name)) {
            by_path.entry(path).or_default().push(name.to_owned());
        }
        let mut text = String::new();
        for (path, names) in &by_path {
            let _ = writeln!(text, "import {{{}}} from {};", names.join(", "), path_string(path));
        }
        let is_missing = |path: &&String| !by_path.contains_key(path.as_str()) && !knows(&path_string(path));
        let mut aliases = (1..).map(|number| format!("Artifacts{number}")).filter(|alias| !knows(alias));
        for (path, alias) in self.artifacts.iter().filter(is_missing).zip(&mut aliases) {
            let _ = writeln!(text, "import {} as {alias}; // For vm.getCode.", path_string(path));
        }
        text
    }

    /// The accounts and `setUp()` of the support file's base contract.
    pub(super) fn base_members() -> String {
        let accounts = Self::fuzzer_accounts();
        let (constants, body) = (String::from_iter(accounts.iter().map(constant)), set_up_body(&accounts, START, 1));
        format!("{constants}\n    function setUp() public virtual {{\n{body}    }}\n")
    }

    fn fuzzer_accounts() -> Vec<Account> {
        ACTORS.map(|it| Account { name: it.name.to_owned(), address: it.address, balance: INITIAL_BALANCE }).into()
    }

    /// The names of the cheatcode interface and of its instance.
    pub(super) fn vm(&self) -> (&'static str, &'static str) {
        if self.parent.is_some() { OWN_VM } else { ("Vm", "vm") }
    }

    /// The comment above the contract.
    fn comment(&self) -> String {
        let mut text =
            format!("// Bellwether's regression tests for {}. Each fails until its bug is fixed.\n", self.contract);
        text.push_str("// If the fix makes a preparing call revert, change the test to expect that revert.\n");
        if let Some(parent) = &self.parent {
            let _ = writeln!(text, "// The contract inherits {parent} for its setUp(), so those tests run here too.");
        }
        if !self.note.is_empty() {
            let _ = writeln!(text, "// {}", self.note);
        }
        text
    }

    /// The contract members that a test needs, except those that the contract already `declares`.
    pub(super) fn members(&self, test: &Test, declares: impl Fn(&str) -> bool) -> String {
        let is_shared = self.style.shares_support;
        let is_inherited = |account: &Account| is_shared && ACTORS.iter().any(|actor| actor.name == account.name);
        let constants: String =
            self.accounts.iter().filter(|it| !declares(&it.name) && !is_inherited(it)).map(constant).collect();
        let variables = test.variables.iter().filter(|name| !declares(name));
        let mut members = vec![constants, variables.map(|name| format!("    address {name};\n")).collect()];
        members.extend((self.parent.is_none() && !declares("setUp")).then(|| self.set_up()));
        members.push(self.function(test));
        let support = test.support().into_iter().filter(|it| !is_shared && !declares(it.name()));
        members.extend(support.map(|it| self.with_own_cheatcodes(it.text().to_owned())));
        let support = test.pin.iter().flat_map(Pin::support).filter(|(name, _)| !is_shared && !declares(name));
        members.extend(support.map(|(_, text)| self.with_own_cheatcodes(text.to_owned())));
        members.extend(test.abi.helpers.iter().filter(|(name, _)| !declares(name)).map(|(_, text)| text.clone()));
        members.retain(|text| !text.is_empty());
        members.join("\n")
    }

    /// The contract's `setUp()`; empty if the support file's `setUp()` is enough.
    fn set_up(&self) -> String {
        let own = set_up_body(&self.accounts, self.start, self.chain_id);
        if !self.style.shares_support {
            return format!("    function setUp() public {{\n{own}    }}\n");
        }
        let inherited = set_up_body(&Self::fuzzer_accounts(), START, 1);
        let more = String::from_iter(own.split_inclusive('\n').filter(|line| !inherited.contains(line)));
        if more.is_empty() {
            more
        } else {
            format!("    function setUp() public override {{\n        super.setUp();\n{more}    }}\n")
        }
    }

    /// The function of a test.
    pub(super) fn function(&self, test: &Test) -> String {
        self.with_own_cheatcodes(test.function())
    }

    /// Renames `vm` in a member where an inherited `vm` may clash with it or lack a cheatcode.
    fn with_own_cheatcodes(&self, member: String) -> String {
        let own = |member: String, name: &str| {
            member.replace(&format!("vm.{name}("), &format!("{}.{name}(", support_file::OWN_VM))
        };
        match (self.style, &self.parent) {
            (Style { has_forge_std: true, .. }, _) => RECENT_CHEATCODES.into_iter().fold(member, own),
            (Style { shares_support: true, .. }, Some(_)) => renamed(&member, "vm", support_file::OWN_VM),
            (_, Some(_)) => renamed(&member, "vm", OWN_VM.1),
            (_, None) => member,
        }
    }
}

pub(super) fn set_up_body(accounts: &[Account], start: Moment, chain_id: u64) -> String {
    let mut body = Lines::default();
    body.line(&format!("vm.chainId({chain_id});"));
    body.moment(start);
    for account in accounts {
        body.line(&format!("vm.deal({}, {});", account.name, grouped(&amount(account.balance))));
    }
    body.text
}

/// The interface of the cheatcodes and its instance, in a contract that inherits a test contract.
const OWN_VM: (&str, &str) = ("BellwetherVm", "BELLWETHER_VM");

pub(super) fn name_of(declaration: &str) -> &str {
    declaration.split('(').next().unwrap_or_default()
}

pub(super) fn constant(account: &Account) -> String {
    format!("    address constant {} = {};\n", account.name, account.address)
}

impl Test {
    /// The declared cheatcodes that the test uses.
    pub(super) fn cheatcodes(&self) -> impl Iterator<Item = &'static str> {
        let body = self.body();
        CHEATCODES.into_iter().chain(MOCKS).map(name_of).filter(move |name| body.contains(&format!("vm.{name}(")))
    }

    /// The support functions that it calls.
    pub(super) fn support(&self) -> Vec<Support> {
        let body = self.body();
        let create = [Support::Create, Support::Deploy, Support::AddressFrom, Support::Sign]
            .into_iter()
            .filter(|it| uses(&body, it.name()));
        let reactions = || self.calls.iter().filter_map(|call| call.reaction.as_deref());
        let mut reacts: Vec<Support> = Vec::new();
        for reaction in reactions() {
            let support = match reaction.does {
                CallbackAction::Refuse => Support::Refuses,
                CallbackAction::BurnGas => Support::BurnsGas,
                CallbackAction::Bomb => Support::Bombs,
                CallbackAction::Answer => Support::Answers,
                CallbackAction::CallBack(_) => Support::CallsBack,
            };
            let answers = reaction.answer.map(|_| Support::AnswersWith);
            let then = reaction.then.first().map(|_| Support::ThenCalls);
            for support in std::iter::once(support).chain(then).chain(answers) {
                if !reacts.contains(&support) {
                    reacts.push(support);
                }
            }
        }
        let store = reactions().next().map(|_| Support::Store);
        let needed = create.chain(reacts).chain(store);
        needed.chain(self.evidence_support().iter().copied()).collect()
    }

    /// The text of the function, with its comment.
    fn function(&self) -> String {
        let mut text = String::new();
        for line in &self.comment {
            let _ = writeln!(text, "    //{}", comment_line(line));
        }
        let _ = write!(text, "    function {}() public {{\n{}    }}\n", self.name, self.body());
        text
    }
}

/// Whether code uses this identifier, other than as a member of something.
pub(super) fn uses(code: &str, name: &str) -> bool {
    tokens(code).iter().any(|token| token.text == name && !code[..token.start].ends_with('.'))
}

#[cfg(test)]
mod tests;
