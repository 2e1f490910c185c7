//! The code that a schema inserts at one site. The original stays in its place as variant 0, so a site may contain others.

use super::mutant::{Mutant, MutantKind, Site, SiteForm, one_line};
use bellwether_evm::evm::Switch;
use bellwether_source::compile::{Build, Source, Span, hash};

/// The operands of a long chain that share parentheses. solc's time grows with the depth of an expression times its size.
const GROUP: usize = 10;

/// The function by which the Solidity code of one file asks the switch.
pub(super) struct Question {
    name: String,
    /// Whether the compiler knows free functions. An importer depends on every library, but not on a function that it does not call.
    is_free: bool,
}

impl Question {
    pub(super) fn of(build: &Build, source: &Source) -> Self {
        let mut compilers = build.contracts.iter().filter(|contract| contract.creation.code.len() > 1);
        let is_free = compilers.all(|contract| (contract.solc.minor, contract.solc.patch) >= (7, 1));
        Self { name: format!("{}{}", Switch::NAME, &hash([source.name.as_str()])[..8]), is_free }
    }

    pub(super) fn definition(&self) -> String {
        let name = &self.name;
        let rest = format!(
            "pure returns (uint256 selected) {{ assembly {{ selected := calldataload(add({:#x}, site)) }} }}",
            Switch::OFFSET
        );
        match self.is_free {
            true => format!("\nfunction {name}(uint256 site) {rest}\n"),
            false => format!("\nlibrary {name} {{ function variant(uint256 site) internal {rest} }}\n"),
        }
    }

    fn in_solidity(&self, site: u32) -> String {
        format!("{}{}({site})", self.name, if self.is_free { "" } else { ".variant" })
    }
}

/// A text that takes the place of some code, mostly of none.
pub(super) struct Insertion {
    pub(super) replaced: Span,
    pub(super) text: String,
    /// The copy of each mutant of the site, within the text.
    pub(super) copies: Vec<Span>,
    role: Role,
}

/// What an insertion does, in the order of those at one offset.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Closes,
    /// It is a statement that a mutant moves here.
    Follows,
    Opens,
}

impl Insertion {
    fn at(offset: u32, role: Role, text: String) -> Self {
        Self { replaced: Span::new(offset, offset), text, copies: Vec::new(), role }
    }

    /// Its sort key, given the position of its site among those of the file. Inner sites open last and close first.
    pub(super) fn order(&self, position: usize) -> (u32, u8, i64) {
        let nesting = if self.role == Role::Closes { -(position as i64) } else { position as i64 };
        (self.replaced.start, self.role as u8, nesting)
    }

    /// Appends each copy between the two texts that `frame` gives for its variant and for whether it is the last.
    fn with_copies(mut self, copies: &[String], frame: impl Fn(usize, bool) -> [String; 2]) -> Self {
        for (variant, copy) in (1..).zip(copies) {
            let [before, after] = frame(variant, variant == copies.len());
            self.text += &before;
            self.copies.push(Span::new(self.text.len() as u32, (self.text.len() + copy.len()) as u32));
            self.text += copy;
            self.text += &after;
        }
        self
    }

    /// Appends the copies as the other cases of a Yul `switch`, each between two texts.
    fn with_cases(self, copies: &[String], before: &str, after: &str) -> Self {
        self.with_copies(copies, |variant, is_last| {
            let head = if is_last { "default".to_owned() } else { format!("case {variant}") };
            [format!(" {head} {{ {before}"), format!("{after} }}")]
        })
    }

    /// Appends the copies as Yul `if` statements, each between two texts. Unlike a `switch`, they take no stack slot.
    fn with_ifs(self, selected: &str, copies: &[String], before: &str, after: &str) -> Self {
        self.with_copies(copies, |variant, _| {
            [format!(" if eq({selected}, {variant}) {{ {before}"), format!("{after} }}")]
        })
    }

    fn ending(mut self, text: &str) -> Self {
        self.text += text;
        self
    }
}

/// The variant of each mutant of a site, and the insertions that let the switch choose between them.
pub(super) fn insertions(
    text: &str,
    (site, number): (&Site, u32),
    question: &Question,
    mutants: &[&Mutant],
) -> (Vec<u32>, Vec<Insertion>) {
    let selected = question.in_solidity(number);
    let open = |text: String| Insertion::at(site.span.start, Role::Opens, text);
    let close = |text: &str| Insertion::at(site.span.end, Role::Closes, text.to_owned());
    let open_expression = || open(format!("({selected} == 0 ? ("));
    let in_yul = format!("calldataload(add({:#x}, {number}))", Switch::OFFSET);
    let (switch, if_original) = (format!("switch {in_yul} case 0 {{"), format!("if iszero({in_yul}) {{"));
    let copies = || Vec::from_iter(mutants.iter().map(|mutant| copy(text, site.span, mutant)));
    let mut variants = Vec::from_iter((1..).take(mutants.len()));
    let insertions = match &site.form {
        SiteForm::Statement => {
            // The last branch has no condition, so that the compiler sees that one of them runs.
            let others = close(" }").with_copies(&copies(), |variant, is_last| {
                let condition = if is_last { String::new() } else { format!(" if ({selected} == {variant})") };
                [format!(" else{condition} {{ "), " }".to_owned()]
            });
            let moving = (1..).zip(mutants).filter(|(_, mutant)| mutant.kind == MutantKind::WriteAfterCall);
            let moved = moving.map(|(variant, mutant): (u32, _)| {
                let write = format!(" if ({selected} == {variant}) {{ {} }}", one_line(site.span.text(text)));
                Insertion::at(mutant.span.end, Role::Follows, write)
            });
            [open(format!("{{ if ({selected} == 0) {{ ")), others.ending(" }")].into_iter().chain(moved).collect()
        }
        SiteForm::Expression => {
            let others = close(")").with_copies(&copies(), |variant, is_last| {
                let condition = if is_last { String::new() } else { format!(" {selected} == {variant} ?") };
                [format!(" :{condition} ("), ")".to_owned()]
            });
            vec![open_expression(), others.ending(")")]
        }
        SiteForm::Chain { is_and, operands } => {
            // The variant is the index of the operand after the changed operator.
            let after = |mutant: &&Mutant| {
                let same =
                    mutant.original().bytes().zip(mutant.replacement.bytes()).take_while(|(old, new)| old == new);
                let operator = mutant.span.start + same.count() as u32;
                operands.partition_point(|operand| operand.end <= operator) as u32
            };
            variants = mutants.iter().map(after).collect();
            let texts = Vec::from_iter(operands.iter().map(|operand| one_line(operand.text(text))));
            let changed = if *is_and { split_conjunction } else { joined_disjunction }(&selected, &texts);
            let mut insertions = vec![open_expression()];
            for group in operands.chunks(GROUP) {
                insertions.push(Insertion::at(group[0].start, Role::Opens, "(".to_owned()));
                insertions.push(Insertion::at(group[group.len() - 1].end, Role::Closes, ")".to_owned()));
            }
            insertions.push(close(&format!(") : ({changed}))")));
            insertions
        }
        SiteForm::YulStatement => {
            vec![open(format!("{if_original} ")), close(" }").with_ifs(&in_yul, &copies(), "", "")]
        }
        SiteForm::YulPointer => vec![open(format!("{switch} ")), close(" }").with_cases(&copies(), "", "")],
        SiteForm::YulValue { names } => {
            let names = one_line(names.text(text)) + " ";
            vec![open(format!(" {switch} {names}")), close(" }").with_cases(&copies(), &names, "")]
        }
        SiteForm::YulCondition { keyword, statement_end } => {
            let variable = format!("bellwetherCondition{number}");
            let assignment = format!("{variable} := ");
            let others = close(" }").with_cases(&copies(), &assignment, "");
            vec![
                Insertion { replaced: *keyword, ..open(format!("{{ let {variable} {switch} {assignment}")) },
                others.ending(&format!(" {} {variable} ", keyword.text(text))),
                Insertion::at(*statement_end, Role::Closes, " }".to_owned()),
            ]
        }
        SiteForm::YulLoopCondition { body_start } => {
            let (condition, leave) = (site.span.text(text), ") { break }");
            let check = format!(" {if_original} if iszero({}{leave} }}", one_line(condition));
            let always = "1".to_owned() + &"\n".repeat(condition.matches('\n').count());
            vec![
                Insertion { replaced: site.span, ..open(always) },
                Insertion::at(*body_start, Role::Follows, check)
                    .with_ifs(&in_yul, &copies(), "if iszero(", leave)
                    .ending(" "),
            ]
        }
    };
    (variants, insertions)
}

/// The code of a site with one mutant, on one line.
fn copy(text: &str, site: Span, mutant: &Mutant) -> String {
    if mutant.kind == MutantKind::WriteAfterCall {
        return String::new();
    }
    let (before, after) = (Span::new(site.start, mutant.span.start), Span::new(mutant.span.end, site.end));
    one_line(&[before.text(text), &mutant.replacement, after.text(text)].concat())
}

/// `a && b && …` with `||` before the selected operand. Each operand stands twice, however many there are.
fn split_conjunction(selected: &str, operands: &[String]) -> String {
    let side = |is_skipped: &str| {
        let terms =
            operands.iter().enumerate().map(|(at, operand)| format!("({selected} {is_skipped} {at} || ({operand}))"));
        grouped(&Vec::from_iter(terms), " && ")
    };
    format!("{} || {}", side("<="), side(">"))
}

/// `a || b || …` with `&&` before the selected operand. Each operand stands twice, however many there are.
fn joined_disjunction(selected: &str, operands: &[String]) -> String {
    let terms = operands.iter().enumerate().map(|(at, operand)| {
        let with_next = operands.get(at + 1).map(|next| format!(" && ({selected} != {} || ({next}))", at + 1));
        format!("({selected} != {at} && ({operand}){})", with_next.unwrap_or_default())
    });
    grouped(&Vec::from_iter(terms), " || ")
}

fn grouped(terms: &[String], operator: &str) -> String {
    Vec::from_iter(terms.chunks(GROUP).map(|group| format!("({})", group.join(operator)))).join(operator)
}
