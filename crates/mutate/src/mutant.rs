//! A [`Mutant`] is one small change of a source that should change its behaviour. It has no code and no result.

use bellwether_source::compile::{Comments, Source, Span};
use std::sync::Arc;

/// The characters of code that a description quotes.
const MAX_QUOTE: usize = 60;

/// A kind of change. The likely security slips come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MutantKind {
    DropModifier,
    DropCheck,
    WeakenCheck,
    DropWrite,
    HalveDebit,
    OtherAccount,
    DropSignedField,
    WriteAfterCall,
    Rounding,
    DropCall,
    Comparison,
    Condition,
    Arithmetic,
    SwapArguments,
    DropAssignment,
    Constant,
    DropEvent,
}

impl MutantKind {
    /// The kind's name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::DropModifier => "drop-modifier",
            Self::DropCheck => "drop-check",
            Self::WeakenCheck => "weaken-check",
            Self::DropWrite => "drop-write",
            Self::HalveDebit => "halve-debit",
            Self::OtherAccount => "other-account",
            Self::DropSignedField => "drop-signed-field",
            Self::WriteAfterCall => "write-after-call",
            Self::Rounding => "rounding",
            Self::DropCall => "drop-call",
            Self::Comparison => "comparison",
            Self::Condition => "condition",
            Self::Arithmetic => "arithmetic",
            Self::SwapArguments => "swap-arguments",
            Self::DropAssignment => "drop-assignment",
            Self::Constant => "constant",
            Self::DropEvent => "drop-event",
        }
    }

    /// Whether such a change is a typical cause of a vulnerability.
    pub fn is_security_slip(self) -> bool {
        self <= Self::Rounding
    }
}

/// The code at which a schema chooses between the original and its mutants. One site may contain others.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Site {
    pub(super) span: Span,
    pub(super) form: SiteForm,
}

/// The syntax of a site.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SiteForm {
    Statement,
    /// Operands that are all joined by `&&`, or all by `||`. Each mutant changes one of those operators.
    Chain {
        is_and: bool,
        operands: Arc<[Span]>,
    },
    Expression,
    YulStatement,
    /// An assignment to a part of a storage or calldata pointer, which solc demands on every path.
    YulPointer,
    /// The `:= value` of a `let` with these names.
    YulValue {
        names: Span,
    },
    /// The condition of an `if` or a `switch`.
    YulCondition {
        keyword: Span,
        statement_end: u32,
    },
    /// The condition of a `for`, whose body has its first statement at this offset.
    YulLoopCondition {
        body_start: u32,
    },
}

impl Site {
    pub(super) fn statement(span: Span) -> Self {
        Self { span, form: SiteForm::Statement }
    }

    pub(super) fn expression(span: Span) -> Self {
        Self { span, form: SiteForm::Expression }
    }

    /// Whether the schema keeps a value on the stack while code of this site runs.
    pub(super) fn takes_stack_slot(&self) -> bool {
        matches!(self.form, SiteForm::YulPointer | SiteForm::YulValue { .. } | SiteForm::YulCondition { .. })
    }
}

/// The names and spans of the functions and modifiers of a source.
pub fn functions(source: &Source) -> impl Iterator<Item = (&str, Span)> {
    let nodes = source.semantics.callables();
    nodes.map(|node| (if node.name.is_empty() { "constructor" } else { node.name.as_str() }, node.span))
}

/// One change of one source.
#[derive(Debug, Clone)]
pub struct Mutant {
    /// Identifies it within a project, also after its lines have moved.
    pub id: String,
    pub kind: MutantKind,
    pub source: Arc<Source>,
    /// The code that is replaced.
    pub span: Span,
    pub replacement: String,
    /// The function or modifier around it; `None` in the initializer of a variable.
    pub function: Option<Span>,
    /// `None` if it can only be compiled alone.
    pub(super) site: Option<Site>,
}

impl Mutant {
    /// Its first line, 1-based.
    pub fn line(&self) -> u32 {
        self.source.lines.line(self.span.start)
    }

    /// The code on its first line.
    pub fn source_line(&self) -> &str {
        self.source.code_on(self.line()).map_or("", |code| code.text(&self.source.text))
    }

    /// `Contract.function`, as far as it is in either.
    pub fn scope(&self) -> String {
        let file = &self.source.semantics;
        let contract = file.contract_at(self.span).map(|contract| contract.name.as_str());
        let function = functions(&self.source).find(|(_, span)| span.contains(self.span)).map(|(name, _)| name);
        Vec::from_iter(contract.into_iter().chain(function)).join(".")
    }

    /// The code that it replaces.
    pub fn original(&self) -> &str {
        self.span.text(&self.source.text)
    }

    /// The replacement with enough line breaks that later lines keep their numbers.
    pub fn padded_replacement(&self) -> String {
        let lost = self.original().matches('\n').count().saturating_sub(self.replacement.matches('\n').count());
        self.replacement.clone() + &"\n".repeat(lost)
    }

    /// The text of its file with this change alone.
    pub fn text(&self) -> String {
        let text = &self.source.text;
        [&text[..self.span.start as usize], &self.padded_replacement(), &text[self.span.end as usize..]].concat()
    }

    /// The change as an instruction, with code in backticks: "replace `a < b` with `a <= b`".
    pub fn description(&self) -> String {
        let [old, new] =
            [self.original(), &self.replacement].map(|it| Vec::from_iter(one_line(it).split_whitespace()).join(" "));
        match &self.site {
            Some(site) if self.kind == MutantKind::WriteAfterCall => {
                format!("move {} after the external call", quote(&one_line(site.span.text(&self.source.text)), 0))
            }
            _ if matches!(new.as_str(), "" | "{}") => format!("delete {}", quote(&old, 0)),
            _ => {
                let same = old.chars().zip(new.chars()).take_while(|(old, new)| old == new).count();
                let from = if same + 10 > MAX_QUOTE { same - MAX_QUOTE / 2 } else { 0 };
                format!("replace {} with {}", quote(&old, from), quote(&new, from))
            }
        }
    }
}

/// Code without comments and line breaks.
pub(super) fn one_line(code: &str) -> String {
    let code = Comments::of(code).blanked(code);
    Vec::from_iter(code.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty())).join(" ")
}

/// A part of some code in backticks, starting at a character.
fn quote(code: &str, from: usize) -> String {
    let part = String::from_iter(code.chars().skip(from).take(MAX_QUOTE)).replace('`', "'");
    let [before, after] =
        [from > 0, code.chars().count() > from + MAX_QUOTE].map(|is_cut| if is_cut { "…" } else { "" });
    format!("`{before}{part}{after}`")
}
