//! An [`Assumption`] is something that a proof does not show, and that must be true for it to be a bug. Each has a general
//! [`Reason`]. Only this file's table of reasons lowers a finding below its configured level. `docs/levels.md` is generated from it.

use bellwether_source::project::Level;
use std::fmt;

/// What a reason is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// The deployment. Reports list such assumptions.
    World,
    /// This sequence. Another one may not need it, so the search goes on.
    Sequence,
    /// The project's code or files, whatever the sequence.
    Project,
}

macro_rules! reasons {
    ($($scope:ident { $($cap:ident: $name:ident $description:literal,)+ })+) => {
        /// A general reason to report a finding at a lower level.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Reason {
            $($(#[doc = $description] $name,)+)+
        }

        impl Reason {
            pub const ALL: &[Self] = &[$($(Self::$name,)+)+];

            pub fn scope(self) -> Scope {
                match self {
                    $($(Self::$name)|+ => Scope::$scope,)+
                }
            }

            /// The highest level of a finding with this reason. `Off` means that the project contradicts it.
            pub fn cap(self) -> Level {
                match self {
                    $($(Self::$name => Level::$cap,)+)+
                }
            }

            /// A clause about the finding.
            pub fn description(self) -> &'static str {
                match self {
                    $($(Self::$name => $description,)+)+
                }
            }
        }
    };
}

reasons! {
    World {
        Error: OtherSetup "it needs another setup than the planned one",
        Error: FailingSetup "it needs a setup that already fails the check",
        Error: StandIn "it needs an answer or a call of a stand-in",
        Warning: UnusualDependency "it needs a dependency to act as only some real ones do, such as a token with six decimals",
        Information: MadeUpAnswer "it needs an answer or a call that the real dependency may never give",
        Information: OtherDeployment "it needs a deployment other than the stated one",
        Information: OpenInitializer "it works only until an initializer is called",
        Off: ContradictedDeployment "it needs a deployment that the project rules out, such as an implementation without its proxy",
        Off: ImpossibleCall "it needs a call that no account can make or would make, such as one in the role of a factory",
        Off: MockSeizure "it needs a mock to take another account's tokens",
        Off: InferredCallee "it needs the callee as the inferred world deploys it",
    }
    Sequence {
        Information: PrivilegedAccount "it needs a privileged account to act against others",
        Information: IntendedEffect "the effect may be intended, and costs nobody an asset that is theirs",
        Information: Guard "the failing check may only stand for a `require`",
        Information: OnlyDependencies "the calls and the failure are all in dependencies",
        Information: UpgradeMayRepair "the real upgrade may make a call that prevents it",
        Information: ForgeVersion "the test passes with another version of forge",
        Information: ProvisionalBuild "the final build has not confirmed it yet",
    }
    Project {
        Warning: UnconfirmedUpgrade "the upgrade or the proxy that it needs is a guess",
        Warning: UnprovedCorruption "two uses of storage overlap, and no call shows that they disagree",
        Warning: UnverifiedRecording "this recording does not say whether the call ever replayed, or whether its test has changed",
        Warning: Wrapper "a check fails behind a generated wrapper, which ignores the preconditions of real callers",
        Information: InvalidInput "the call fails for invalid arguments, during setup, or from the start",
        Information: HarmlessLayoutChange "a layout change moves no data",
        Information: OutsideProduction "it is in code that does not run this way in production, such as a mock",
        Information: Unevaluated "an annotation cannot be evaluated",
        Hint: WrapperOfCalledCode "it is behind a generated wrapper, and a production contract calls the same code",
    }
}

impl Reason {
    /// The assumption that names what this finding needs, with the remedy if there is one.
    pub fn as_in(self, clause: impl Into<String>) -> Assumption {
        Assumption { reason: self, clause: Some(clause.into()) }
    }

    /// The assumption of a finding whose explanation implies it, and does not repeat it.
    pub fn implied(self) -> Assumption {
        Assumption { reason: self, clause: None }
    }

    /// The assumption in the table's own words.
    pub fn stated(self) -> Assumption {
        self.as_in(self.description())
    }
}

/// A reason, as it applies to one finding.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Assumption {
    pub reason: Reason,
    clause: Option<String>,
}

impl Assumption {
    /// The assumption that a real dependency does what the fuzzer made a stand-in or a mock do.
    pub fn made_up(what: impl fmt::Display) -> Self {
        Reason::MadeUpAnswer.as_in(format!("it needs {what}, so add the real contract to `[world]`"))
    }

    /// The assumption that the real upgrade does not call a function that would prevent the failure.
    pub fn upgrade_may_call(function: &str) -> Self {
        Reason::UpgradeMayRepair.as_in(format!("the upgrade may call `{function}`, which prevents it"))
    }

    /// The assumption that two contracts with similar names are versions of each other.
    pub fn paired_by_name() -> Self {
        Reason::UnconfirmedUpgrade
            .as_in("only their names pair the two versions. Confirm it with `/// @custom:oz-upgrades-from`")
    }

    /// The highest level of a finding that needs it.
    pub fn cap(&self) -> Level {
        self.reason.cap()
    }

    /// Whether it lowers a finding that another sequence may prove without it.
    pub fn is_caveat(&self) -> bool {
        self.reason.scope() != Scope::Project && self.cap() != Level::Error
    }

    /// The sentence by which a finding explains its level; `None` if there is nothing to add.
    pub fn sentence(&self) -> Option<String> {
        Some(format!("Reported as {}: {}.", self.cap(), self.clause.as_ref()?))
    }
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.clause.as_deref().unwrap_or(self.reason.description()))
    }
}
