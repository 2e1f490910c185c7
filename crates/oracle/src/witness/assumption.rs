//! An [`Assumption`] is something about the deployment that a counterexample needs and the project does not show.
//! [`Assumption::cap`] is the one rule that turns assumptions into a level.

use bellwether_source::project::Level;
use std::fmt;

/// A property of the world without which a finding disappears. Strings name functions or calls.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Assumption {
    /// Other arguments or steps than the planned setup has.
    OtherSetup,
    /// A varied setup that fails the check before any transaction.
    FailingSetup,
    /// An answer or a call of a stand-in.
    StandIn,

    /// A constructor argument above any real amount.
    ExtremeSetup,
    /// A setting or dependency that makes a standard function revert.
    RevertingSetup,
    /// An answer that no real dependency gives.
    UnrealisticAnswer(String),
    /// Numbers that a stand-in makes up.
    ArbitraryNumbers,
    /// A mock keeps a token's balances.
    MockBalances,
    /// A call that only a mock has.
    MockHelper(String),
    /// The fuzzer acts for a contract that the project does not have.
    UnknownContract,
    /// The contracts at hard-coded addresses are as the planner deploys them.
    GuessedDeployment,
    /// The caller passes its own contract, which answers wrongly.
    CallersContract,
    /// The attacker's token misreports balances.
    LyingToken,
    /// Other arguments of this function of the migration than the planned ones.
    MigrationArguments(String),
    /// A call comes before an initializer that nothing protects.
    OpenInitializer(String),
    /// A call comes before an initializer that a deploy script leaves to a later transaction.
    LateInitializer { initializer: String, script: String },

    /// A contract that is initialized when it is created is not.
    Uninitialized(String),
    /// An implementation is used without its proxy.
    BareImplementation,
    /// An account has the role of the contract's factory.
    AccountAsFactory,
    /// A privileged account puts an account in the place of a trusted contract.
    AccountAsContract,
    /// A mock's function takes another account's tokens.
    MockSeizure(String),
    /// Another account's wallet accepts a signature that the account never gave.
    CarelessWallet,
    /// A step of a test that no transaction can make.
    ImpossibleStep,
    /// A callee that always reverts is the one that the project deploys, with the same arguments.
    InferredCallee,
}

impl Assumption {
    /// The highest level of a finding that needs it: any if it is plausible, information if it is doubtful, and none if
    /// the project contradicts it.
    pub fn cap(&self) -> Level {
        match self {
            Self::OtherSetup | Self::FailingSetup | Self::StandIn => Level::Error,
            Self::ExtremeSetup
            | Self::RevertingSetup
            | Self::UnrealisticAnswer(_)
            | Self::ArbitraryNumbers
            | Self::MockBalances
            | Self::MockHelper(_)
            | Self::UnknownContract
            | Self::GuessedDeployment
            | Self::CallersContract
            | Self::LyingToken
            | Self::MigrationArguments(_)
            | Self::OpenInitializer(_)
            | Self::LateInitializer { .. } => Level::Information,
            Self::Uninitialized(_)
            | Self::BareImplementation
            | Self::AccountAsFactory
            | Self::AccountAsContract
            | Self::MockSeizure(_)
            | Self::CarelessWallet
            | Self::ImpossibleStep
            | Self::InferredCallee => Level::Off,
        }
    }
}

/// A clause about the finding, with the remedy if there is one.
impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const ADD: &str = "so add the real contract to `[world]`";
        match self {
            Self::OtherSetup => write!(f, "it needs another setup than the planned one"),
            Self::FailingSetup => write!(f, "it needs a setup that already fails the check"),
            Self::StandIn => write!(f, "it needs an answer or a call of a stand-in"),
            Self::ExtremeSetup => write!(f, "it needs a deployment with extreme numbers"),
            Self::RevertingSetup => write!(f, "a dependency or a setting of the generated world may cause the revert"),
            Self::UnrealisticAnswer(names) => write!(f, "it needs an unrealistic answer from a mock to {names}"),
            Self::ArbitraryNumbers => write!(f, "it needs numbers that the fuzzer made up, {ADD}"),
            Self::MockBalances => write!(f, "a mock changes the balances, {ADD}"),
            Self::MockHelper(call) => write!(f, "it needs `{call}`, which only a mock has"),
            Self::UnknownContract => write!(f, "it needs the fuzzer to act as a trusted dependency, {ADD}"),
            Self::GuessedDeployment => {
                write!(f, "it needs guessed contracts at hard-coded addresses, so deploy them in the harness")
            }
            Self::CallersContract => write!(f, "it needs a contract that the caller passes and that answers wrongly"),
            Self::LyingToken => write!(f, "it needs a token of the attacker that misreports its balances"),
            Self::MigrationArguments(name) => {
                write!(f, "it needs these arguments of `{name}`, so add your own call to `[world]`")
            }
            Self::OpenInitializer(name) => write!(
                f,
                "it works only until the first `{name}`, so call that in the deploying transaction, and disable it on an implementation"
            ),
            Self::LateInitializer { initializer, script } => write!(
                f,
                "`{script}` leaves `{initializer}` to a later transaction, which an attacker can front-run, so make that call in the deploying transaction"
            ),
            Self::Uninitialized(name) => write!(f, "it needs a deployment without `{name}`"),
            Self::BareImplementation => write!(f, "it needs a call of an implementation without its proxy"),
            Self::AccountAsFactory => write!(f, "it needs an account in the role of the factory"),
            Self::AccountAsContract => write!(f, "it needs an account in the role of a trusted contract"),
            Self::MockSeizure(name) => write!(f, "it needs `{name}` of a mock, which takes another account's tokens"),
            Self::CarelessWallet => write!(f, "it needs a victim whose wallet accepts any signature"),
            Self::ImpossibleStep => write!(f, "it needs a step of a test that no transaction can make"),
            Self::InferredCallee => write!(f, "it needs the callee as the inferred world deploys it"),
        }
    }
}
