//! An [`Expression`] of an annotation: a Solidity expression without side effects, plus `old`, `let`, quantifiers and `==>`.

use std::fmt;

/// The binary operators, from the weakest to the strongest binding.
pub(super) const OPERATORS: [&[&str]; 12] = [
    &["==>"],
    &["||"],
    &["&&"],
    &["==", "!="],
    &["<", "<=", ">", ">="],
    &["|"],
    &["^"],
    &["&"],
    &["<<", ">>"],
    &["+", "-"],
    &["*", "/", "%"],
    &["**"],
];
const UNARY: usize = OPERATORS.len() + 1;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Expression {
    /// An identifier, an elementary type or `$result`.
    Name(String),
    /// A literal as Solidity writes it.
    Literal(String),
    Member(Box<Self>, String),
    Index(Box<[Self; 2]>),
    /// `base[start:end]`, of an array in calldata.
    Slice {
        base: Box<Self>,
        start: Option<Box<Self>>,
        end: Option<Box<Self>>,
    },
    Call(Box<Self>, Vec<Self>),
    Tuple(Vec<Self>),
    Unary(&'static str, Box<Self>),
    Binary(&'static str, Box<[Self; 2]>),
    Conditional(Box<[Self; 3]>),
    Old(Box<Self>),
    Let {
        names: Vec<String>,
        value: Box<Self>,
        body: Box<Self>,
    },
    /// `range` is an array or a mapping, or the two ends of `start...end`.
    Forall {
        quantifier: Quantifier,
        ty: String,
        name: String,
        range: Vec<Self>,
        body: Box<Self>,
    },
}

/// How the values of an expression over a range are combined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quantifier {
    All,
    Any,
    Sum,
}

impl Expression {
    /// The direct subexpressions, in source order.
    pub fn parts(&self) -> Vec<&Self> {
        match self {
            Self::Name(_) | Self::Literal(_) => Vec::new(),
            Self::Member(part, _) | Self::Unary(_, part) | Self::Old(part) => vec![part],
            Self::Index(parts) | Self::Binary(_, parts) => parts.iter().collect(),
            Self::Slice { base, start, end } => {
                std::iter::once(&**base).chain(start.as_deref()).chain(end.as_deref()).collect()
            }
            Self::Conditional(parts) => parts.iter().collect(),
            Self::Tuple(parts) => parts.iter().collect(),
            Self::Call(callee, arguments) => std::iter::once(&**callee).chain(arguments).collect(),
            Self::Let { value, body, .. } => vec![value, body],
            Self::Forall { range, body, .. } => range.iter().chain([&**body]).collect(),
        }
    }

    /// Prints the expression from the texts of its [`parts`](Self::parts), adding parentheses where needed.
    pub fn compose(&self, texts: &[String]) -> String {
        let parts = self.parts();
        let at_least = |at: usize, precedence: usize| match parts[at].precedence() < precedence {
            true => format!("({})", texts[at]),
            false => texts[at].clone(),
        };
        match self {
            Self::Name(text) | Self::Literal(text) => text.clone(),
            Self::Member(_, name) => format!("{}.{name}", at_least(0, UNARY + 1)),
            Self::Index(_) => format!("{}[{}]", at_least(0, UNARY + 1), texts[1]),
            Self::Slice { start, end, .. } => {
                let start = if start.is_some() { texts[1].as_str() } else { "" };
                let end = if end.is_some() { texts[texts.len() - 1].as_str() } else { "" };
                format!("{}[{start}:{end}]", at_least(0, UNARY + 1))
            }
            Self::Call(..) => format!("{}({})", at_least(0, UNARY + 1), texts[1..].join(", ")),
            Self::Tuple(_) => format!("({})", texts.join(", ")),
            Self::Unary(operator, _) => format!("{operator}{}", at_least(0, UNARY + 1)),
            Self::Binary(operator, _) => {
                // Solidity 0.8 changed the associativity of `**`.
                let left = self.precedence() + usize::from(matches!(*operator, "==>" | "**"));
                let right = self.precedence() + usize::from(*operator != "==>");
                format!("{} {operator} {}", at_least(0, left), at_least(1, right))
            }
            Self::Conditional(_) => format!("{} ? {} : {}", at_least(0, 1), at_least(1, 1), texts[2]),
            Self::Old(_) => format!("old({})", texts[0]),
            Self::Let { names, .. } => format!("let {} := {} in {}", names.join(", "), texts[0], texts[1]),
            Self::Forall { quantifier, ty, name, range, .. } => {
                let (head, body) =
                    (format!("{ty} {name} in {}", texts[..range.len()].join("...")), &texts[range.len()]);
                match quantifier {
                    Quantifier::All => format!("forall ({head}) {body}"),
                    Quantifier::Any => format!("exists ({head}) {body}"),
                    Quantifier::Sum => format!("sum({head}, {body})"),
                }
            }
        }
    }

    fn precedence(&self) -> usize {
        match self {
            Self::Forall { quantifier: Quantifier::Sum, .. } => UNARY + 1,
            Self::Conditional(_) | Self::Let { .. } | Self::Forall { .. } => 0,
            Self::Binary(operator, _) => 1 + OPERATORS.iter().position(|level| level.contains(operator)).unwrap_or(0),
            Self::Unary(..) => UNARY,
            _ => UNARY + 1,
        }
    }

    pub fn name(&self) -> Option<&str> {
        if let Self::Name(name) = self { Some(name) } else { None }
    }

    /// Whether the expression is an elementary type name, so that calling it is a type conversion.
    pub fn is_conversion(&self) -> bool {
        let name = self.name().unwrap_or_default().trim_end_matches(|it: char| it.is_ascii_digit());
        ["address", "payable", "uint", "int", "bytes", "type"].contains(&name)
    }

    /// Whether it is a call of a built-in that reads the history of payments.
    pub fn reads_payments(&self) -> bool {
        matches!(self, Self::Call(callee, _) if matches!(callee.name(), Some("$paid" | "$received" | "$withdrawable")))
    }

    /// The argument of `sum` or `unchecked_sum`.
    pub fn summed(&self) -> Option<&Self> {
        let Self::Call(callee, arguments) = self else { return None };
        arguments.first().filter(|_| arguments.len() == 1 && matches!(callee.name(), Some("sum" | "unchecked_sum")))
    }

    /// The operator and the sides of a comparison.
    pub fn comparison(&self) -> Option<(&'static str, &[Self; 2])> {
        let Self::Binary(operator, sides) = self else { return None };
        OPERATORS[3..5].iter().any(|level| level.contains(operator)).then_some((*operator, &**sides))
    }

    /// Whether the expression or any subexpression satisfies `wanted`.
    pub fn any(&self, wanted: &impl Fn(&Self) -> bool) -> bool {
        wanted(self) || self.parts().iter().any(|part| part.any(wanted))
    }

    pub fn mentions(&self, name: &str) -> bool {
        self.any(&|it| it.name() == Some(name))
    }

    /// The names that a `let` or a quantifier binds in its body.
    pub(super) fn binds(&self) -> &[String] {
        match self {
            Self::Let { names, .. } => names,
            Self::Forall { name, .. } => std::slice::from_ref(name),
            _ => &[],
        }
    }

    /// The owner and the name in `Base.name` or `name`.
    pub fn qualified(&self) -> Option<(Option<&str>, &str)> {
        match self {
            Self::Member(owner, name) => Some((Some(owner.name()?), name)),
            _ => Some((None, self.name()?)),
        }
    }

    /// A copy in which free names are replaced.
    pub fn substituted(&self, replacement: &dyn Fn(&str) -> Option<Self>) -> Self {
        let free = |part: &Self| part.substituted(replacement);
        let bound = |body: &Self, names: &[String]| {
            Box::new(body.substituted(&|name| replacement(name).filter(|_| names.iter().all(|it| it != name))))
        };
        match self {
            Self::Name(name) => replacement(name).unwrap_or_else(|| self.clone()),
            Self::Literal(_) => self.clone(),
            Self::Member(base, name) => Self::Member(free(base).into(), name.clone()),
            Self::Index(parts) => Self::Index(parts.each_ref().map(free).into()),
            Self::Slice { base, start, end } => Self::Slice {
                base: free(base).into(),
                start: start.as_deref().map(free).map(Box::new),
                end: end.as_deref().map(free).map(Box::new),
            },
            Self::Call(callee, arguments) => Self::Call(free(callee).into(), arguments.iter().map(free).collect()),
            Self::Tuple(parts) => Self::Tuple(parts.iter().map(free).collect()),
            Self::Unary(operator, operand) => Self::Unary(operator, free(operand).into()),
            Self::Binary(operator, sides) => Self::Binary(operator, sides.each_ref().map(free).into()),
            Self::Conditional(parts) => Self::Conditional(parts.each_ref().map(free).into()),
            Self::Old(inner) => Self::Old(free(inner).into()),
            Self::Let { names, value, body } => {
                Self::Let { names: names.clone(), value: free(value).into(), body: bound(body, names) }
            }
            Self::Forall { quantifier, ty, name, range, body } => Self::Forall {
                quantifier: *quantifier,
                ty: ty.clone(),
                name: name.clone(),
                range: range.iter().map(free).collect(),
                body: bound(body, std::slice::from_ref(name)),
            },
        }
    }

    /// Splits a condition at `&&`, `==>`, `let` and `forall` into separately checked clauses. Each clause comes with
    /// its antecedents, and has its `let` bindings substituted.
    pub fn clauses(&self) -> Vec<(Vec<Self>, Self)> {
        match self {
            Self::Binary("&&", sides) => sides.iter().flat_map(Self::clauses).collect(),
            Self::Binary("==>", sides) => {
                let guarded = |(guards, clause)| ([vec![sides[0].clone()], guards].concat(), clause);
                sides[1].clauses().into_iter().map(guarded).collect()
            }
            Self::Forall { quantifier: Quantifier::All, body, .. } => body.clauses(),
            Self::Let { names, value, body } => {
                let inline =
                    |it: &Self| it.substituted(&|name| names.iter().any(|it| it == name).then(|| Self::clone(value)));
                let inlined =
                    |(guards, clause): (Vec<Self>, Self)| (guards.iter().map(inline).collect(), inline(&clause));
                body.clauses().into_iter().map(inlined).collect()
            }
            _ => vec![(Vec::new(), self.clone())],
        }
    }
}

impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.compose(&Vec::from_iter(self.parts().iter().map(ToString::to_string))))
    }
}
