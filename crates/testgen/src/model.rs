//! The model of a generated test: [`TestStep`]s that arrange and act, and a [`Check`] that asserts. It holds Solidity expressions, but no
//! layout, and does not know which test framework the project has.

use bellwether_syntax::tokens::tokens;

/// The function of a test that makes an upgrade.
pub(super) const UPGRADE_HELPER: &str = "_upgrade";

/// A statement of a test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Statement {
    Blank,
    Comment(String),
    /// A call, a declaration or an assignment, without its semicolon.
    Simple(String),
    Tuple(Destructuring),
    Assert(Claim),
    /// An assertion with a message of its own.
    AssertWith(Claim, String),
    /// A loop with its head, or a scope with an empty one.
    Block(String, Vec<Statement>),
    /// A statement of the project's tests, as it is written there.
    Quoted(String),
}

/// The declaration of variables for some of a call's results: `(, uint256 end,) = locked(owner)`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Destructuring {
    /// The type and the name of each result's variable; `None` for a result that is left out.
    pub(super) variables: Vec<Option<String>>,
    pub(super) call: String,
}

/// What an assertion requires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Claim {
    True(String),
    False(String),
    /// Two values of one type, and a comparison operator.
    Compare(String, &'static str, String),
    /// Two equal values of type `bytes`.
    SameBytes(String, String),
    /// Two equal strings.
    SameText(String, String),
}

/// One call or deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct TestStep {
    /// Statements that must not consume the prank.
    pub(super) prepare: Vec<Statement>,
    /// The arguments of the prank; `None` if the test contract is the sender.
    pub(super) prank: Option<String>,
    pub(super) act: Vec<Statement>,
    /// Whether `act` makes more calls than one `vm.prank` covers.
    pub(super) has_several_calls: bool,
    /// Whether it makes no call, so that any prank may be on.
    pub(super) has_no_sender: bool,
    /// The sender of a prank that `act` leaves open.
    pub(super) opens_prank: Option<String>,
    /// Statements that follow the prank.
    pub(super) then: Vec<Statement>,
}

/// The assertion of a test, around its last call.
#[derive(Debug, Default)]
pub(super) struct Check {
    /// Statements before earlier calls, each with the number of calls that follow it.
    pub(super) earlier: Vec<(usize, Statement)>,
    pub(super) before: Vec<Statement>,
    pub(super) ending: ExpectedEnd,
    /// Whether the statements make their own calls, in place of the last one.
    pub(super) omits_call: bool,
    /// Statements after which the last call is made a second time.
    pub(super) again: Option<Vec<Statement>>,
    pub(super) after: Vec<Statement>,
    /// The gas limit of the last call.
    pub(super) gas: Option<&'static str>,
    /// The callee and the calldata of a view that the attacker reads in place of its first callback.
    pub(super) read_in_callback: Option<(String, String)>,
}

/// How the last call must end. A type is that of a variable `result`, which holds the first return value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ExpectedEnd {
    Succeeds(Option<String>),
    /// With this error, or with any.
    Reverts(Option<ExpectedError>),
    /// In any way, and the assertions read these variables.
    Captured {
        success: bool,
        output: bool,
    },
}

impl Default for ExpectedEnd {
    fn default() -> Self {
        Self::Succeeds(None)
    }
}

/// The data with which a call must revert.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ExpectedError {
    /// The argument of `vm.expectRevert`.
    pub(super) argument: String,
    /// An expression of type `bytes`.
    pub(super) data: String,
}

impl ExpectedError {
    pub(super) fn of_data(data: String) -> Self {
        Self { argument: data.clone(), data }
    }
}

/// A named piece of Solidity: a member of a contract, or a declaration in a file. Its text ends with a line break.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) name: String,
    pub(super) text: String,
}

impl Destructuring {
    /// One declaration for the variables of both, if they take different results of the same call.
    pub(super) fn joined(&self, other: &Self) -> Option<Self> {
        if self.call != other.call || self.variables.len() != other.variables.len() {
            return None;
        }
        let mut variables = Vec::new();
        for pair in self.variables.iter().zip(&other.variables) {
            let ((variable, None) | (None, variable)) = pair else { return None };
            variables.push(variable.clone());
        }
        Some(Self { variables, call: self.call.clone() })
    }

    /// The statement without its semicolon, spaced as by `forge fmt`.
    pub(super) fn code(&self) -> String {
        let spaced = |variable: &Option<String>| variable.as_ref().map_or(String::new(), |text| format!(" {text}"));
        let variables = Vec::from_iter(self.variables.iter().map(spaced)).join(",");
        format!("({}) = {}", variables.trim_start(), self.call)
    }
}

impl Claim {
    /// The opposite of a claim that a value is true, false or equal to another.
    pub(super) fn negated(self) -> Self {
        let hashes = |left: String, right: String| {
            Self::Compare(format!("keccak256({left})"), "!=", format!("keccak256({right})"))
        };
        match self {
            Self::True(code) => Self::False(code),
            Self::False(code) => Self::True(code),
            Self::Compare(left, _, right) => Self::Compare(left, "!=", right),
            Self::SameBytes(left, right) => hashes(left, right),
            Self::SameText(left, right) => hashes(format!("bytes({left})"), format!("bytes({right})")),
        }
    }

    fn map(&self, change: &impl Fn(&str) -> String) -> Self {
        match self {
            Self::True(code) => Self::True(change(code)),
            Self::False(code) => Self::False(change(code)),
            Self::Compare(left, operator, right) => Self::Compare(change(left), operator, change(right)),
            Self::SameBytes(left, right) => Self::SameBytes(change(left), change(right)),
            Self::SameText(left, right) => Self::SameText(change(left), change(right)),
        }
    }

    fn code(&self) -> String {
        match self {
            Self::True(code) | Self::False(code) => code.clone(),
            Self::Compare(left, _, right) | Self::SameBytes(left, right) | Self::SameText(left, right) => {
                format!("{left}, {right}")
            }
        }
    }
}

impl Statement {
    pub(super) fn comment(text: &str) -> Self {
        Self::Comment(text.to_owned())
    }

    /// The statement with each piece of code changed.
    pub(super) fn map(&self, change: &impl Fn(&str) -> String) -> Self {
        let all = |statements: &[Self]| statements.iter().map(|statement| statement.map(change)).collect();
        match self {
            Self::Blank | Self::Comment(_) => self.clone(),
            Self::Assert(claim) => Self::Assert(claim.map(change)),
            Self::AssertWith(claim, message) => Self::AssertWith(claim.map(change), message.clone()),
            Self::Simple(code) => Self::Simple(change(code)),
            Self::Tuple(Destructuring { variables, call }) => Self::Tuple(Destructuring {
                variables: variables.iter().map(|variable| variable.as_deref().map(change)).collect(),
                call: change(call),
            }),
            Self::Block(head, body) => Self::Block(change(head), all(body)),
            Self::Quoted(code) => Self::Quoted(change(code)),
        }
    }

    /// All code of the statement, for a search.
    fn code(&self) -> String {
        match self {
            Self::Blank | Self::Comment(_) => String::new(),
            Self::Simple(code) | Self::Quoted(code) => code.clone(),
            Self::Tuple(declaration) => declaration.code(),
            Self::Assert(claim) | Self::AssertWith(claim, _) => claim.code(),
            Self::Block(head, body) => format!("{head} {}", code_of(body)),
        }
    }
}

/// A [`Statement::Simple`] from a format string.
macro_rules! simple {
    ($($format:tt)*) => { $crate::model::Statement::Simple(format!($($format)*)) };
}
pub(super) use simple;

/// All code of these statements, for a search.
pub(super) fn code_of(statements: &[Statement]) -> String {
    Vec::from_iter(statements.iter().map(Statement::code)).join(";")
}

/// Whether code uses this identifier, other than as a member of something or as the name of an argument.
pub(super) fn uses(code: &str, name: &str) -> bool {
    let is_label = |end: usize| code[end..].starts_with(':');
    tokens(code).iter().any(|token| token.text == name && !code[..token.start].ends_with('.') && !is_label(token.end()))
}
