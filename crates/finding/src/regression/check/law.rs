//! The check of a [`Law`].

use super::{
    slot_getter,
    values::{Expr, load, number, result_class, returned_type, type_name},
};
use crate::regression::{
    abi::bare,
    model::{Check, Claim, ExpectedEnd, Statement, code_of, simple, uses},
    observed::Ended,
    write::Writer,
};
use alloy_primitives::{Address, U256, hex, keccak256};
use bellwether_oracle::{
    experiment::{Law, Term},
    oracle::Replay,
};
use bellwether_source::spec::Class;
use bellwether_world::{
    input::print::solidity_string,
    world::{STRANGERS_CONTRACT, attacker::SUCCESS_SLOT},
};

pub(super) fn check(writer: &Writer<'_>, (law, limits): (&Law, &[(U256, Term)]), replay: &Replay<'_>) -> Check {
    let mut terms = Terms { writer, returned: returned_type(replay), before: Vec::new() };
    let (mut ending, mut after) = (ExpectedEnd::IfSucceeds(None), Vec::new());
    let attacker = replay.transaction.as_ref().and_then(|transaction| Some(transaction.reaction.as_ref()?.account));
    match law {
        Law::Reverts => ending = ExpectedEnd::Reverts,
        Law::Succeeds => {
            for (amount, limit) in limits {
                let limit = terms.term(limit, Class::Unsigned).code;
                terms.before.push(Statement::comment("A lower maximum is a valid fix."));
                terms.before.push(simple!("if ({limit} < {}) return", number(*amount)));
            }
            ending = ExpectedEnd::Succeeds(None);
        }
        Law::SurvivesGift(account) => {
            let account = writer.address(*account);
            terms.before.push(simple!("vm.deal({account}, {account}.balance + 1)"));
            ending = ExpectedEnd::Succeeds(None);
        }
        // The fuzzer's attacker stores whether its calls have succeeded.
        Law::AtMost(Term::Sum(terms), _) if matches!(terms[..], [Term::Stored(account, slot), _] if Some(account) == attacker && slot == SUCCESS_SLOT) =>
        {
            let account = attacker.map(|it| writer.address(it)).unwrap_or_default();
            after.push(Statement::Assert(Claim::False(format!("Attacker(payable({account})).hasSucceeded()"))));
            ending = ExpectedEnd::Any;
        }
        Law::Equal(left, right) | Law::AtMost(left, right) => {
            let is_equal = matches!(law, Law::Equal(..));
            // A slot that holds an account is compared with that account's name.
            let is_account = |word: &U256| {
                word.bit_len() <= 160 && !word.is_zero() && writer.name(Address::from_word((*word).into())).is_some()
            };
            let account = matches!((left, right), (Term::Stored(..), Term::Number(word)) if is_account(word))
                .then_some(Class::Address);
            let class =
                account.or(terms.class(left)).or(terms.class(right)).filter(|_| is_equal).unwrap_or(Class::Unsigned);
            let by_getter = match *law {
                Law::Equal(Term::Stored(account, slot), Term::Number(word)) => slot_getter::assertion(
                    writer,
                    replay,
                    (account, slot),
                    "==",
                    [word, replay.after.slot(account, slot)],
                ),
                _ => None,
            };
            after.extend(by_getter.unwrap_or_else(|| {
                let [left, right] = [left, right].map(|side| bare(&terms.term(side, class).code));
                vec![Statement::Assert(Claim::Compare(left, if is_equal { "==" } else { "<=" }, right))]
            }));
            if holds_after_revert(law, replay) {
                ending = ExpectedEnd::Any;
            }
        }
        Law::Emits(event) => {
            let (topics, data) = event.topics_and_data();
            let topic = format!("keccak256({})", solidity_string(event.signature));
            let mut words = format!("abi.encode({})", [vec![topic], terms.all(topics)].concat().join(", "));
            if !data.is_empty() {
                words = format!("abi.encodePacked({words}, abi.encode({}))", terms.all(data).join(", "));
            }
            let name = writer.local("expectedLog");
            terms.before.push(simple!("vm.recordLogs()"));
            after.extend([
                simple!("bytes memory {name} = {words}"),
                Statement::Assert(Claim::True(format!("_hasEmitted({name})"))),
            ]);
        }
        Law::CallsHook(hook) => {
            let (signature, arguments) = (hook.signature, &hook.arguments);
            let data = [vec![solidity_string(signature)], terms.all(arguments)].concat().join(", ");
            let (recipient, selector) = (writer.address(STRANGERS_CONTRACT), hex::encode(&keccak256(signature)[..4]));
            terms.before.extend([
                Statement::comment("The recipient accepts only the right arguments."),
                simple!("vm.mockCall({recipient}, abi.encodeWithSignature({data}), abi.encode(bytes4(0x{selector})))"),
            ]);
            ending = ExpectedEnd::Succeeds(None);
        }
        Law::Answers(query) => {
            let (contract, signature, arguments) = (&query.contract, query.signature, &query.arguments);
            let data = [vec![solidity_string(signature)], terms.all_for(signature, arguments)].concat().join(", ");
            let (callee, name) = (writer.address(*contract), writer.local("answers"));
            after.push(simple!("(bool {name},) = {callee}.staticcall(abi.encodeWithSignature({data}))"));
            after.push(Statement::Assert(Claim::True(name)));
        }
    }
    if uses(&code_of(&after), "result") {
        ending = ExpectedEnd::IfSucceeds(Some(terms.returned));
    }
    Check { before: terms.before, ending, after, ..Check::default() }
}

/// Whether a comparison holds if the last call changes nothing, so that the test may assert it after a revert too.
fn holds_after_revert(law: &Law, replay: &Replay<'_>) -> bool {
    let (Law::Equal(left, right) | Law::AtMost(left, right)) = law else { return false };
    let call =
        Ended { before: &replay.before, after: &replay.before, outcome: &replay.outcome, moved: &Default::default() };
    let mut executor = replay.harness.executor();
    // Values that grow with time are read in the block of the call.
    let is_same_block = replay.before.moment() == replay.after.moment();
    let values = call.value(&mut executor, left).zip(call.value(&mut executor, right));
    values
        .is_some_and(|(left, right)| is_same_block && (left == right || left < right && matches!(law, Law::AtMost(..))))
}

/// Writes terms. Those that are read before the call get a variable.
struct Terms<'a, 'w> {
    writer: &'a Writer<'w>,
    /// The ABI type of `result`.
    returned: String,
    before: Vec<Statement>,
}

impl Terms<'_, '_> {
    /// The class that a term has by itself; `None` for a number, which fits any.
    fn class(&self, term: &Term) -> Option<Class> {
        match term {
            Term::Number(_) | Term::List(_) | Term::Bytes(_) => None,
            Term::Account(_) => Some(Class::Address),
            Term::Returned => Class::of(&self.returned),
            Term::Ether(_) | Term::Stored(..) | Term::Sum(_) => Some(Class::Unsigned),
            Term::Before(query) | Term::After(query) => {
                let declared =
                    self.writer.functions_at(query.contract).find(|function| function.signature() == query.signature);
                Some(declared.and_then(result_class).unwrap_or(Class::Unsigned))
            }
        }
    }

    /// Terms as arguments of `abi.encode`.
    fn all(&mut self, terms: &[Term]) -> Vec<String> {
        terms.iter().map(|term| bare(&self.term(term, self.class(term).unwrap_or(Class::Unsigned)).code)).collect()
    }

    /// Terms as the arguments of a function.
    fn arguments(&mut self, signature: &str, terms: &[Term]) -> Vec<Expr> {
        let types = signature.trim_end_matches(')').split_once('(').map_or("", |(_, types)| types).split(',');
        terms.iter().zip(types).map(|(term, ty)| self.term(term, Class::of(ty).unwrap_or(Class::Unsigned))).collect()
    }

    fn all_for(&mut self, signature: &str, terms: &[Term]) -> Vec<String> {
        self.arguments(signature, terms).iter().map(|argument| bare(&argument.code)).collect()
    }

    fn term(&mut self, term: &Term, class: Class) -> Expr {
        let (writer, own) = (self.writer, self.class(term).unwrap_or(class));
        let code = match term {
            Term::Number(word) => return writer.literal(class, *word),
            Term::Account(account) => writer.address(*account),
            Term::Returned => Expr::of_type("result".to_owned(), &self.returned).map(|it| it.code).unwrap_or_default(),
            Term::Ether(account) => format!("{}.balance", writer.address(*account)),
            Term::Stored(account, slot) if slot.bit_len() > 128 => {
                let name = writer.local("entrySlot");
                self.before.push(simple!("uint256 {name} = {}", number(*slot)));
                load(&writer.address(*account), &name)
            }
            Term::Stored(account, slot) => load(&writer.address(*account), &slot.to_string()),
            Term::Sum(terms) => Vec::from_iter(terms.iter().map(|term| bare(&self.term(term, own).code))).join(" + "),
            Term::Bytes(bytes) => format!("hex\"{}\"", hex::encode(bytes)),
            Term::List(items) => {
                let name = writer.local("list");
                self.before.push(simple!("uint256[] memory {name} = new uint256[]({})", items.len()));
                self.before
                    .extend(items.iter().enumerate().map(|(at, item)| simple!("{name}[{at}] = {}", number(*item))));
                name
            }
            Term::Before(query) | Term::After(query) => {
                let (contract, signature, arguments) = (&query.contract, query.signature, &query.arguments);
                let arguments = self.arguments(signature, arguments);
                let code = writer.read((Some(*contract), &writer.address(*contract)), signature, &arguments, own).code;
                if matches!(term, Term::After(_)) {
                    return Expr { code, class: own }.to(class);
                }
                let getter = signature.split('(').next().unwrap_or_default();
                let name = writer.local(&format!("{}_before", getter.trim_end_matches("Of")));
                self.before.push(simple!("{} {name} = {code}", type_name(own)));
                name
            }
        };
        Expr { code, class: own }.to(class)
    }
}
