//! The public modules whose code is in the inner crates. Each names what it exports, so an item that is `pub` only to
//! cross a crate's border stays private.

/// Basic blocks, source lines, build diffs and storage layouts.
pub mod code {
    pub use crate::compat::code::*;
    pub use bellwether_evm::code::{
        Arithmetic, ArithmeticSite, Block, BlockId, ChangeKind, Clash, CodeChange, Conditions, Contests,
        ContractLineage, ContractTypes, Definitions, Derivation, DerivationStep, Exit, FunctionOutline, GetterArgument,
        HashedSlot, Instruction, Kept, Layout, LayoutChange, Leaf, Line, Lines, Namespace, Numbering, OwnerKind, Part,
        Program, ProgramArithmetic, ProgramClaims, ProgramId, ProgramOutline, Programs, RawSlot, SlotOwner, SlotWatch,
        StackEffect, Stage, StatedSlot, StorageType, Test, WordOrigin, derivation_of, disassemble,
    };
    #[doc(hidden)]
    pub use bellwether_evm::code::{may_be_upgraded, predecessor};
}

/// Compiler selection, builds and their cache.
///
/// ```
/// use bellwether::{compile::{Compiler, default_cache}, project::Project};
///
/// let project = Project::load(&std::path::Path::new("fixtures/vault").canonicalize()?)?;
/// let build = Compiler::new(&default_cache(), &project.root, false).build(&project);
/// assert!(!build.has_errors());
///
/// let vault = build.find_contract("src/Vault.sol", "Vault").ok_or("no such contract")?;
/// assert!(build.contract(vault).abi.function("deposit").is_some());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub mod compile {
    #[doc(hidden)]
    pub use bellwether_source::compile::folder_of_spelling;
    pub use bellwether_source::compile::{
        AddressFlow, Ast, Build, Bytecode, Comments, CompileStage, Compiler, CompilerEvent, Contract,
        ContractDeclaration, ContractId, ContractKind, Decider, Decision, Declarations, Diagnostic, Enum, Files,
        Holder, IncrementalCompiler, IntegerType, Jump, LeftOut, LineIndex, Link, Listener, MemberWrite, NO_ANSWER,
        NeededCompiler, NoCompiler, Node, NodeKind, Operation, OperationKind, Parameters, Placements, PointerPlacement,
        RawAccess, Severity, SlotCall, SlotConstant, SlotExpression, SlotMention, SlotOperator, SlotParameter,
        SlotValue, SolcError, Source, SourceElement, SourceId, SourceRange, Span, StructDeclaration, StructUse,
        Timeouts, Toolchain, Uses, VariableDeclaration, WantedCompiler, WrittenHash, cache_folder, command,
        default_cache, is_gap, needed_compilers, programs_in, project_folder, read_source_map, used_as, value_bytes,
    };
    #[doc(hidden)]
    pub use bellwether_source::compile::{
        AnnotationFix, NameKind, SlowCompiler, SolcInput, Unsaved, annotation_completions, has_rewritten_tests,
        is_complete, solc_inputs,
    };
}

/// Execution on snapshots, with observation and cheatcodes.
pub mod evm {
    pub use crate::compat::evm::*;
    pub use bellwether_evm::evm::{
        ASSUME, AccountCode, AccountState, Artifacts, BlockVisit, Branch, BuildArtifacts, CHEAT_FAMILIES,
        CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, Call, CallEvent, CallKind, CallNode, CallTarget, CallTree,
        CheatFamily, Cheatcode, Comparison, DEFAULT_SENDER, Edge, Exact, Executor, FAILED_SLOT, Failure, FailureKind,
        Instruments, MAX_BRANCHES, MAX_TRACE, Moment, Observation, Operator, Outcome, PlacedWrite, Preimage, SKIP,
        START, Scripted, SlotAccess, SlotWrite, Snapshot, Status, StorageAccess, Support, TEST_ADDRESS, TEST_GAS,
        TraceStep, Unpaid, Wrap, WriteWatch, cheatcode_document, cheatcode_interface, cheatcodes,
    };
}

/// Confirmation, shrinking, explanations and regression tests.
pub mod finding {
    pub use crate::compat::finding::*;
    #[doc(hidden)]
    pub use bellwether_finding::NOT_REPLAYED;
    pub use bellwether_finding::{
        BEHAVIOUR, Change, ComparedValue, Comparison, Discovery, Finding, FindingError, IgnoreComment, IgnoreMistake,
        Ignored, IgnoredBy, LAST_COMMIT, LayoutChecks, LineValues, Pattern, RegressionError, RegressionTest, Saved,
        Shrinker, Story, StoryStep as Step, TestChange, TextRange, TurningPoint, Unproven, Verified, VerifyError,
        describe, distinct, escape_markdown, escape_terminal, ignore_comments, ignore_mistakes, ignored_lines,
        last_violations, patterns, regression_path, regression_test, regression_test_at, scaffold, shows, shows_while,
        shrink, tell, told_setup_calls, trace, upgrade_findings,
    };
    #[doc(hidden)]
    pub use bellwether_finding::{FileChange, GeneratedTest, MUTANT, TestFiles, host_path};
}

/// A live chain's state, from caches or a node.
#[doc(hidden)]
pub mod fork {
    pub use bellwether_fork::fork::{Usage, usage, with_missing_state};
}

/// A contract and its world, ready to run.
pub mod harness {
    #[doc(hidden)]
    pub use bellwether_world::harness::ProxyWorld;
    pub use bellwether_world::harness::{Action, Checkpoints, ExecutedStep as Step, Harness, HarnessKind, Key, Member};
}

/// Generation, mutation and encoding of calls and sequences.
#[allow(deprecated, reason = "released aliases")]
pub mod input {
    pub use bellwether_world::input::{
        Adaptation, BlockReads, BlockWords, CallId, CallRules, CallTable, Deed, Delay, Delays, Deployment, Dictionary,
        EnvStep, Field, Fitting, Function, FunctionId, FunctionKind, Generator, InputError, Instance, InstanceId,
        Interface, Kind, MadeCalls, Mutability, Origin, Parameter, Part, Position, Property, PropertyKind, Reaction,
        Sequence, Setup, SetupStep, Shape, Source, Transaction, Type, Value, ValuePart, ValueSource, adapt,
        addresses_mut, brief, calls, dictionary, encode, env, generate, interface, mutate, print, replace_text,
        sequence, set_word, setup, text, text_of, types, value, words,
    };
}

/// Static reachability of targets.
pub mod lookahead {
    pub use crate::compat::lookahead::*;
    pub use bellwether_analysis::lookahead::{Ahead, Lookahead, LookaheadId, SplitPoint, WorkCounts};
}

/// The oracles, which decide whether a transaction shows a bug.
pub mod oracle {
    pub use crate::compat::oracle::*;
    pub use bellwether_oracle::oracle::{
        Arrival, Cause, Compared, ComparedWord, Difference, Evidence, Execution, Expected, Getter, Grounds, Moved,
        Mover, Needs, Oracle, OracleMeta, OracleSet, OutOfOrder, Overwriting, Place, PlaceKind, Reentry, Replay,
        SENTINEL_SLOT, SETTINGS, Share, StatedComparison, StatedSides, StoredRead, StoredWord, StrangerPower,
        Strangers, Theft, Trial, Violation, Violations, Weight, WriteGoal, all, enabled, find,
    };
    #[doc(hidden)]
    pub use bellwether_oracle::oracle::{UserCheck, only};
}

/// A project's layout and settings, and the configuration of its other tools.
///
/// ```
/// use bellwether::project::{Config, Level, Project};
///
/// let mut project = Project::load(&std::path::Path::new("fixtures/vault").canonicalize()?)?;
/// project.configure(Config { oracles: [("overflow".to_owned(), Level::Off)].into(), ..Config::default() });
/// assert!(project.config.looks_for("assertion") && !project.config.looks_for("overflow"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub mod project {
    pub use crate::compat::project::*;
    pub use bellwether_source::project::{
        CONFIG_FILE, CompilerConfig, CompilerDiagnostics, Config, DiffSettings, EvmVersion, FileRole, ForkSettings,
        FunctionFilter, IgnoreRule, Layout, Level, LevelRule, MAX_MIB, PlaceNames, PlaceRule, Products, Project,
        ProjectError, ProjectWarning, PropertyConfig, PropertyConfigs, Remapping, Run, Scope, Setting, SettingKind,
        Settings, SolcChoice, TestConfig, TestMode, UserSettings, WorldConfig, Written, check_glob, read_any_encoding,
        read_bytes, read_text,
    };
    #[doc(hidden)]
    pub use bellwether_source::project::{FileIdentity, FileMap};
}

/// Arithmetic for input prediction.
pub mod solve {
    pub use crate::compat::solve::*;
    pub use bellwether_analysis::solve::{
        Comparison, Condition, Constraint, Difference, Integer, Problem, Relation, StepRange, Sum, System, WorkBudget,
        curve, secant,
    };
}

/// Deployment plans: dependencies, mocks, proxies and funding.
pub mod world {
    pub use bellwether_world::world::{
        ACTORS, Account, Action, Actor, ActorRole, Blueprint, INITIAL_BALANCE, Plan, Plans, STRANGERS_CONTRACT, World,
        WorldError, attacker, foundry, is_actor, is_deployer, minimal_proxy_of, stand_in, unknown_contracts,
        unknown_harness_names, users,
    };
}
