//! [`Terms`] writes the terms of a law as expressions, with the statements that they need around the last call.

use super::values::{Expr, bits, bytes32, load, number, returned_type, type_name};
use crate::{
    abi::bare,
    model::{Check, Statement, simple},
    replay::Replayed,
    write::Writer,
};
use alloy_primitives::{U256, hex, keccak256};
use bellwether_finding::{Finding, owner};
use bellwether_oracle::{
    experiment::{Change, Effect, Law, Place, Query, Term},
    oracle::Cause,
};
use bellwether_source::spec::Class;
use bellwether_world::{input::print::solidity_string, world::STRANGERS_CONTRACT};

pub(super) struct Terms<'a, 'w> {
    pub(super) writer: &'a Writer<'w>,
    pub(super) replayed: &'a Replayed<'a>,
    /// The ABI type of `result`.
    pub(super) returned: String,
    /// The statements so far, by the number of calls that follow them.
    statements: Vec<(usize, Statement)>,
    /// The variables that hold readings and slots.
    variables: Vec<(Term, String)>,
}

impl<'a, 'w> Terms<'a, 'w> {
    pub(super) fn new(writer: &'a Writer<'w>, replayed: &'a Replayed<'a>) -> Self {
        Self {
            writer,
            replayed,
            returned: returned_type(&replayed.last),
            statements: Vec::new(),
            variables: Vec::new(),
        }
    }

    /// Writes what a law is given.
    pub(super) fn prepare(&mut self, finding: &Finding, law: &Law) {
        if law.given.iter().any(|change| matches!(change, Change::Store { .. })) {
            self.add(1, Statement::comment("Storage as the previous version left it."));
        }
        if let (Term::Read(Place::Slot { .. }, _), Term::Read(..), Cause::Collision(declaration, _)) =
            (&law.observed, &law.bound, finding.violation.cause)
        {
            self.add(1, Statement::Comment(format!("The slot of {}.", owner(self.writer.harness, declaration))));
            if law.only_if.is_none() {
                self.add(1, Statement::comment("Update it if your fix moves that variable."));
            }
        }
        for change in &law.given {
            let statements = self.change(change);
            statements.into_iter().for_each(|statement| self.add(1, statement));
        }
    }

    /// A check, after the statements that its terms need.
    pub(super) fn around(self, mut check: Check) -> Check {
        let at = |calls| self.statements.iter().filter(move |(own, _)| *own == calls).map(|(_, it)| it.clone());
        check.before.splice(..0, at(1));
        check.after.splice(..0, at(0));
        check.earlier.extend(self.statements.iter().filter(|(calls, _)| *calls > 1).cloned());
        check
    }

    /// Takes the statements after the last call, for a term that is read there more than once.
    pub(super) fn take_final_statements(&mut self) -> Vec<Statement> {
        self.statements.extract_if(.., |(calls, _)| *calls == 0).map(|(_, statement)| statement).collect()
    }

    /// Adds a statement that so many calls follow.
    pub(super) fn add(&mut self, calls: usize, statement: Statement) {
        self.statements.push((calls, statement));
    }

    /// The statements that make a change.
    pub(super) fn change(&mut self, change: &Change) -> Vec<Statement> {
        let writer = self.writer;
        match change {
            Change::Gift(account) => {
                let account = writer.address(*account);
                vec![simple!("vm.deal({account}, {account}.balance + 1)")]
            }
            Change::Store { account, slot, word } => {
                vec![simple!("vm.store({}, {}, {})", writer.address(*account), bytes32(*slot), bytes32(*word))]
            }
            Change::Block(block) => Writer::jump(self.replayed.last.call.moment, *block).into_iter().collect(),
            Change::Hook(hook) => {
                let data = [vec![solidity_string(hook.signature)], self.all(&hook.arguments)].concat().join(", ");
                let (recipient, selector) =
                    (writer.address(STRANGERS_CONTRACT), hex::encode(&keccak256(hook.signature)[..4]));
                vec![
                    Statement::comment("The recipient accepts only the right arguments."),
                    simple!(
                        "vm.mockCall({recipient}, abi.encodeWithSignature({data}), abi.encode(bytes4(0x{selector})))"
                    ),
                ]
            }
        }
    }

    /// The class that a term has by itself; `None` for a number, which fits any.
    pub(super) fn class(&self, term: &Term) -> Option<Class> {
        match term {
            Term::Number(_) | Term::List(_) | Term::Bytes(_) | Term::Output | Term::Again(_) => None,
            Term::Account(_) => Some(Class::Address),
            Term::Returned => Class::of(&self.returned),
            Term::Has(_) => Some(Class::Bool),
            Term::Read(Place::Getter(query), _) => Some(self.writer.result_class(query)),
            Term::Read(..) | Term::Sum(_) => Some(Class::Unsigned),
        }
    }

    /// Terms as arguments of `abi.encode`.
    pub(super) fn all(&mut self, terms: &[Term]) -> Vec<String> {
        terms.iter().map(|term| bare(&self.term(term, self.class(term).unwrap_or(Class::Unsigned)).code)).collect()
    }

    /// The calldata of a getter.
    pub(super) fn calldata(&mut self, query: &Query) -> String {
        let arguments = self.arguments(query).into_iter().map(|argument| bare(&argument.code));
        let all = Vec::from_iter(std::iter::once(solidity_string(&query.signature)).chain(arguments));
        format!("abi.encodeWithSignature({})", all.join(", "))
    }

    fn arguments(&mut self, query: &Query) -> Vec<Expr> {
        let types = query.signature.trim_end_matches(')').split_once('(').map_or("", |(_, types)| types).split(',');
        let typed = query.arguments.iter().zip(types);
        typed.map(|(term, ty)| self.term(term, Class::of(ty).unwrap_or(Class::Unsigned))).collect()
    }

    pub(super) fn term(&mut self, term: &Term, class: Class) -> Expr {
        let (writer, own) = (self.writer, self.class(term).unwrap_or(class));
        let code = match term {
            Term::Number(word) => return writer.literal(class, *word),
            Term::Account(account) => writer.address(*account),
            Term::Returned => Expr::of_type("result".to_owned(), &self.returned).map(|it| it.code).unwrap_or_default(),
            Term::Bytes(bytes) => format!("hex\"{}\"", hex::encode(bytes)),
            Term::List(items) => {
                let name = writer.local("list");
                self.add(1, simple!("uint256[] memory {name} = new uint256[]({})", items.len()));
                items
                    .iter()
                    .enumerate()
                    .for_each(|(at, item)| self.add(1, simple!("{name}[{at}] = {}", number(*item))));
                name
            }
            Term::Sum(terms) => match &terms[..] {
                [Term::Read(place, calls @ 1..), others @ ..]
                    if others.iter().all(|it| matches!(it, Term::Read(_, own) if own == calls)) =>
                {
                    let places = terms
                        .iter()
                        .filter_map(|term| if let Term::Read(place, _) = term { Some(place) } else { None });
                    let sum = Vec::from_iter(places.map(|place| bare(&self.read(place, *calls).code))).join(" + ");
                    self.kept(term, (place, *calls), Expr { code: sum, class: own })
                }
                _ => Vec::from_iter(terms.iter().map(|term| self.summand(term))).join(" + "),
            },
            Term::Read(place, 0) => self.read(place, 0).code,
            Term::Read(place, calls) => match self.variable_of(term) {
                Some(name) => name,
                None => {
                    let value = self.read(place, *calls);
                    self.kept(term, (place, *calls), value)
                }
            },
            Term::Has(Effect::Callback(account)) => {
                format!("Attacker(payable({})).hasSucceeded()", writer.address(*account))
            }
            Term::Has(Effect::Payment(place)) => {
                let [after, before] =
                    [0, 1].map(|calls| self.term(&Term::Read(place.clone(), calls), Class::Unsigned).code);
                format!("({after} > {before})")
            }
            Term::Has(_) | Term::Output | Term::Again(_) => "output".to_owned(),
        };
        Expr { code, class: own }.to(class)
    }

    fn summand(&mut self, term: &Term) -> String {
        if let Term::Number(word) = term { number(*word) } else { bare(&self.term(term, Class::Unsigned).code) }
    }

    fn variable_of(&self, term: &Term) -> Option<String> {
        self.variables.iter().find(|(known, _)| known == term).map(|(_, name)| name.clone())
    }

    /// Keeps the value of a term in a variable, so many calls before the end.
    fn kept(&mut self, term: &Term, (place, calls): (&Place, usize), value: Expr) -> String {
        let name = self.writer.local(&format!("{}_before", self.writer.noun(place)));
        self.add(calls, simple!("{} {name} = {}", type_name(value.class), value.code));
        self.variables.push((term.clone(), name.clone()));
        name
    }

    /// An expression that reads a place. The statements that it needs go so many calls before the end.
    fn read(&mut self, place: &Place, calls: usize) -> Expr {
        let writer = self.writer;
        match place {
            Place::Ether(account) => {
                Expr { code: format!("{}.balance", writer.address(*account)), class: Class::Unsigned }
            }
            Place::Slot { account, slot, mask: U256::MAX } if slot.bit_len() <= 128 => {
                Expr { code: load(&writer.address(*account), &slot.to_string()), class: Class::Unsigned }
            }
            Place::Slot { account, slot, mask } => {
                let key = Term::Number(*slot);
                let name = self.variable_of(&key).unwrap_or_else(|| {
                    let name = writer.local("slot");
                    self.add(calls.max(1), simple!("bytes32 {name} = {}", bytes32(*slot)));
                    self.variables.push((key, name.clone()));
                    name
                });
                Expr {
                    code: bits(&format!("vm.load({}, {name})", writer.address(*account)), *mask),
                    class: Class::Unsigned,
                }
            }
            Place::Getter(query) if writer.has_only_whole_result(query) => {
                let code = format!("_outputHash({}, {})", writer.address(query.contract), self.calldata(query));
                Expr { code, class: Class::Bytes(32) }
            }
            Place::Getter(query) => {
                let arguments = self.arguments(query);
                let (declaration, value) = writer.read_query(query, &arguments);
                declaration.into_iter().for_each(|statement| self.add(calls, statement));
                value
            }
        }
    }
}
