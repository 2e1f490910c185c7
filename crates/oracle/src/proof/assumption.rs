//! An [`Assumption`] is something that a proof does not show, and that must be true for it to be a bug. This file's table is the only
//! place that lowers a finding's level. `docs/levels.md` is generated from it.

use bellwether_source::project::Level;
use std::fmt;

/// What an assumption is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// The deployment. Reports list such assumptions.
    World,
    /// This sequence. Another one may not need it, so the search goes on.
    Sequence,
    /// The project's code or files, whatever the sequence.
    Project,
    /// The kind of bug. The explanation implies it, and does not repeat it.
    Kind,
}

/// A line of the table.
#[derive(Debug, Clone, Copy)]
pub struct Row {
    pub scope: Scope,
    /// The highest level of a finding with this assumption. `Off` means that the project contradicts it.
    pub cap: Level,
    /// A clause about the finding, with the remedy if there is one. Names in braces stand for the assumption's values.
    pub reason: &'static str,
}

macro_rules! assumptions {
    ($($scope:ident { $($cap:ident: $name:ident $(($($value:ident),+))? $reason:literal,)+ })+) => {
        /// A reason to report a finding at a lower level. Strings name functions, files or calls.
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Assumption {
            $($($name $(($(assumptions!(@string $value)),+))?,)+)+
        }

        impl Assumption {
            /// All rows, in order.
            pub const TABLE: &[Row] = &[$($(Row { scope: Scope::$scope, cap: Level::$cap, reason: $reason },)+)+];

            fn row(&self) -> Row {
                match self {
                    $($(Self::$name { .. } => Row { scope: Scope::$scope, cap: Level::$cap, reason: $reason },)+)+
                }
            }
        }

        impl fmt::Display for Assumption {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $($(Self::$name $(($($value),+))? => write!(f, $reason $($(, $value = $value)+)?),)+)+
                }
            }
        }
    };
    (@string $value:ident) => { String };
}

assumptions! {
    World {
        Error: OtherSetup "it needs another setup than the planned one",
        Error: FailingSetup "it needs a setup that already fails the check",
        Error: StandIn "it needs an answer or a call of a stand-in",
        Warning: TokenWithoutResult "it needs a token whose transfers return nothing, such as USDT",
        Warning: SixDecimals "it needs a token with six decimals, such as USDC",
        Warning: PrankedContract(contract) "it needs `{contract}` to send a call, as your tests make it do with a prank",
        Information: PrankedProduct(contract)
            "it needs `{contract}` to send a call, as your tests make it do with a prank, and its code may never make that call",
        Information: OtherWiring "it needs a dependency that is missing or of the wrong kind",
        Information: ExtremeSetup "it needs a deployment with extreme numbers",
        Information: RevertingSetup "a dependency or a setting of the generated world may cause the revert",
        Information: UnrealisticAnswer(functions) "it needs an unrealistic answer from a mock to {functions}",
        Information: ArbitraryNumbers "it needs numbers that the fuzzer made up, so add the real contract to `[world]`",
        Information: MockBalances "a mock changes the balances, so add the real contract to `[world]`",
        Information: MockHelper(call) "it needs `{call}`, which only a mock has",
        Information: UpgradeToMock "it needs an upgrade to a contract of the tests",
        Information: UnknownContract "it needs the fuzzer to act as a trusted dependency, so add the real contract to `[world]`",
        Information: GuessedDeployment "it needs guessed contracts at hard-coded addresses, so deploy them in the harness",
        Information: CallersContract "it needs a contract that the caller passes and that answers wrongly",
        Information: LyingToken "it needs a token of the attacker that misreports its balances",
        Information: MigrationArguments(function) "it needs these arguments of `{function}`, so add your own call to `[world]`",
        Information: OpenInitializer(initializer)
            "it works only until the first `{initializer}`, so call that in the deploying transaction, and disable it on an implementation",
        Information: LateInitializer(initializer, script)
            "`{script}` leaves `{initializer}` to a later transaction, which an attacker can front-run, so make that call in the deploying transaction",
        Off: Uninitialized(initializer) "it needs a deployment without `{initializer}`",
        Off: BareImplementation "it needs a call of an implementation without its proxy",
        Off: AccountAsFactory "it needs an account in the role of the factory",
        Off: AccountAsContract "it needs an account in the role of a trusted contract",
        Off: MockSeizure(function) "it needs `{function}` of a mock, which takes another account's tokens",
        Off: CarelessWallet "it needs a victim whose wallet accepts any signature",
        Off: ImpossibleStep "it needs a step of a test that no transaction can make",
        Off: RejectedToken "it needs a token that the contract does not accept",
        Off: ExpensiveArguments "it needs arguments with which the caller makes its own call run out of gas",
        Off: InferredCallee "it needs the callee as the inferred world deploys it",
    }
    Sequence {
        Warning: TheftAfterWait "it works only after a wait, so it may be the end of an auction or a forfeit",
        Warning: BoundedTheft "a depositor can no longer withdraw in full, but the amount is bounded",
        Warning: PrivilegedSetting "an operand is a privileged account's setting, so check its range in the setter",
        Warning: GuessedMigration(function) "the arguments of `{function}` are guessed, so add that call to `[world]`",
        Warning: PairedByName "only their names pair the two versions. Confirm it with `/// @custom:oz-upgrades-from`",
        Information: OnlyDependencies "the calls and the failure are all in dependencies",
        Information: GuessedDependency "it checks a dependency that Bellwether has guessed",
        Information: PermittedByStandIn "a stand-in answers that the caller is allowed, so add the real contract to `[world]`",
        Information: FuzzedSetting(function) "it needs numbers that the fuzzer made up for the owner's `{function}`",
        Information: Forfeit "the call may be meant to end the holder's claim, as an expiry does",
        Information: Overpayment "it takes only ether that another call sent and did not use, as a router's refund does",
        Information: UncashedGain "no call turns the larger number into an asset, so it may be a debt or a count",
        Information: VictimChoseAttacker "the victim passes the attacker's contract as a dependency, and loses only what it sends",
        Information: NoLoss "no loss was shown, since the transaction pays nothing and changes no storage",
        Information: NoTokensAtRisk "no tokens are at risk in this contract",
        Information: UntriedGrowth "that many calls were not run, and the code may limit them",
        Information: HarmlessReplay "the second call gives no asset away",
        Information: SecondDeployment "it needs a second deployment",
        Information: PrivilegedRelease "a privileged call must allow it first",
        Information: PrivilegedTrigger "only a privileged account can trigger it",
        Information: PrivilegedAmount(amount) "it needs an amount above {amount} from a privileged account",
        Information: WrappingOperands "the operands' names suggest an accumulator or a clock that is meant to wrap",
        Information: WrappingFunction(function) "the name `{function}` suggests that wrapping is intended",
        Information: WrappingComment "a comment says that wrapping is intended",
        Information: AssertAsRequire "before Solidity 0.8, `assert` often stands for `require`",
        Information: EmptyPool "nothing has been deposited yet",
        Information: UnchangedOperand "no earlier call changed the failing operand",
        Information: TurnCounter "the block number may only count turns",
        Information: HashAsId "the stored hash may only be an id",
        Information: ReturnedNumber "the number is only returned",
        Information: UpgradeMayCall(function) "the upgrade may call `{function}`",
        Information: UpgradeMaySet(function) "the upgrade may call `{function}`, which sets it",
        Information: UpgradeMayRestore(function) "a call of `{function}` restores it, which the upgrade may make",
        Information: AssignedByMigration "the migration assigns the variable, and only a getter shows that",
        Information: LostByGuessedMigration(function) "the arguments of `{function}` are guessed, so add that call to `[world]`",
        Information: UnscriptedUpgrade "no script shows whether the upgrade makes the call in the same transaction, which is safe",
        Information: GuessedIsolation
            "it fails before forge 1.8, and passes with `isolate = true`, the default since then; set `isolate` in foundry.toml",
        Information: InternalRevert
            "it expects a revert in its own frame, which fails since forge 1.0; set `allow_internal_expect_revert = true` in foundry.toml",
        Information: IgnoredByForge
            "an assertion fails, but forge ignores those of this ds-test; update it, or set `legacy_assertions = true` in foundry.toml",
        Information: ProvisionalBuild(construct) "it is pending until the final build confirms it, since that may differ in {construct}",
    }
    Project {
        Warning: UnmarkedUpgradeable
            "only its initializer and the project's proxy suggest that it is upgraded. Confirm it with `/// @custom:oz-upgrades`",
        Warning: UndeployableOldVersion "the old version cannot be deployed. Describe its deployment in `[world]`",
        Warning: TestnetDeployment "the deployment is on a testnet",
        Warning: UncertainDeployment "the deployment may be of another contract with the same bases or variables",
        Warning: MigrationMayMove(function) "`{function}` may move the value, if the upgrade calls it",
        Warning: SameType "both have the same type, and may be meant as one variable",
        Warning: UnpairedProxy "neither name nor file shows that the proxy is used with this contract",
        Warning: UnroutedFacets "the contracts are deployed with the diamond, which may not route to both",
        Warning: UnverifiedRecording "this recording does not say whether the call ever replayed, or whether its test has changed",
        Information: RenamedAndRetired "no function but an initializer uses it",
        Information: RenamedWithGetter(getter) "{getter} returns it in both versions",
        Information: BareSuccessor(predecessor) "this version has no initializer, so it is judged after an upgrade from {predecessor}",
        Information: InSupportCode(name)
            "`{name}` says that this is a test, a mock or an example; add its file to `include` if it is production code",
        Information: ShownBySupportCode(name)
            "it is shown only by calling functions of a test, a mock or an example, as `{name}` says; add its file to `include` if it is production code",
    }
    Kind {
        Warning: UnintendedEffect "an attack is judged by its effect, which the author may intend",
        Warning: SharedRole "the attacker takes a role, but nobody loses it",
        Warning: FirstCaller "only the first caller takes the funds, and that may be the deployer",
        Warning: Phishing "the victim must call the attacker's contract",
        Warning: FrontRunning "the attacker must front-run the victim",
        Warning: StaleView "another contract must rely on a view that is stale during a callback",
        Warning: ChosenBlock "the attacker must predict or choose a block value",
        Warning: IgnoredFailure "the author may ignore the callee's failure on purpose",
        Warning: AlwaysReverts "a call that always reverts may be disabled on purpose",
        Warning: LibraryGuard "a library's `assert` may only validate its input",
        Warning: MinorOverflow "a narrowing conversion may be intended, and a wrapped value that is only logged or passed on may be harmless",
        Warning: FixedBeneficiary "the attacker cannot choose who gets the ether of a destroyed contract",
        Warning: UnchosenJump "the attacker overwrites a function pointer, but does not choose its destination",
        Warning: LiteralSlot "a write to a literal slot may be intended",
        Warning: OnlyDeclared "the declarations show a fault of the storage or the upgrade, and no call does",
        Warning: OnlyRenamed "a variable has a new name, and may keep its meaning",
        Warning: CheckInWrapper "a check fails behind a generated wrapper, which ignores the preconditions of real callers",
        Information: FailureInWrapper "any other failure is behind a generated wrapper",
        Information: InputValidation "a check fails during setup, for invalid arguments, or from the start",
        Information: Unevaluated "an annotation cannot be evaluated",
        Information: StaleWrite "reentrancy changes what is stored, but gains nothing",
        Information: LockedEther "ether may be meant to stay in the contract",
        Information: HarmlessLayoutChange "a layout change moves no data",
        Hint: WrapperOfCalledCode "a failure is behind a generated wrapper, and a production contract calls the same code",
    }
}

impl Assumption {
    pub fn scope(&self) -> Scope {
        self.row().scope
    }

    /// The highest level of a finding that needs it.
    pub fn cap(&self) -> Level {
        self.row().cap
    }

    /// Whether it lowers a finding that another sequence may prove without it.
    pub fn is_caveat(&self) -> bool {
        matches!(self.scope(), Scope::World | Scope::Sequence) && self.cap() != Level::Error
    }

    /// The sentence by which a finding explains its level; `None` if there is nothing to add.
    pub fn sentence(&self) -> Option<String> {
        let is_implied = self.scope() == Scope::Kind || self.cap() == Level::Error;
        (!is_implied).then(|| format!("Reported as {}: {self}.", self.cap()))
    }
}
