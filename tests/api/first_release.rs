//! The public paths of release 4b5604b still resolve, except those that `docs/compatibility.md` lists as removed.

#![allow(deprecated, unused_imports, reason = "the imports are the test")]

mod archive {
    use bellwether::archive::{Archive, Kept, KeptFinding, Key, Warn};
}

mod code {
    use bellwether::code::{
        Block, BlockId, Change, Conditions, Descent, Exit, Instruction, Leaves, Numbering, Origin, Program, ProgramId,
        Programs, Stage, Test, disassemble,
    };
}

mod compile {
    use bellwether::compile::{
        Ast, Build, Bytecode, Compiler, Contract, ContractId, ContractKind, Diagnostic, Enum, Jump, LineIndex, Link,
        NoCompiler, Node, NodeKind, Severity, SolcError, Source, SourceElement, SourceId, Span, cache_folder,
        default_cache, project_folder, read_source_map,
    };
}

mod evm {
    use bellwether::evm::{
        Account, BlockVisit, Branch, Call, CallKind, Executor, Failure, FailureKind, MAX_BRANCHES, MAX_TRACE, Moment,
        Observation, Operator, Outcome, PROBE, Preimage, Role, SlotAccess, SlotWrite, Snapshot, Status, Step, Target,
        World, WorldError, probe_near,
    };
}

mod finding {
    use bellwether::finding::{
        Change, Discovery, Finding, FindingError, Lines, RegressionError, RegressionTest, Saved, Step, Story,
        TestChange, confirm, describe, last_violations, lines, regression_path, regression_test, regression_test_at,
        shows, shrink, tell,
    };
}

mod fuzz {
    use bellwether::fuzz::{
        Campaign, Configuration, Coverage, Entry, Event, Focus, Lane, Lines, Meter, Notice, Options, Progress,
        Reaching, Session, Share, State, Target, TargetState, Targets, Techniques, Weight,
    };
}

mod input {
    use bellwether::input::{
        Adaptation, Delay, Deployment, Dictionary, Field, Function, FunctionId, Generator, InputError, Interface, Kind,
        Mutability, Parameter, Part, Position, Sequence, Shape, Source, Transaction, Type, Value, mutate, set_word,
        words,
    };
}

mod input_adapt {
    use bellwether::input::adapt::Adaptation;
}

mod input_dictionary {
    use bellwether::input::dictionary::{CAPACITY, Dictionary};
}

mod input_encode {
    use bellwether::input::encode::{decode, encode};
}

mod input_generate {
    use bellwether::input::generate::Generator;
}

mod input_interface {
    use bellwether::input::interface::{Function, FunctionId, Interface, Kind, Mutability};
}

mod input_mutate {
    use bellwether::input::mutate::mutate;
}

mod input_print {
    use bellwether::input::print::{
        Names, amount, display, display_call, duration, solidity_calldata, solidity_literal, solidity_literals,
        solidity_string,
    };
}

mod input_sequence {
    use bellwether::input::sequence::{Delay, Deployment, Field, Sequence, Transaction};
}

mod input_text {
    use bellwether::input::text::{parse, to_text};
}

mod input_types {
    use bellwether::input::types::{Parameter, Type};
}

mod input_value {
    use bellwether::input::value::{MAX_BYTES, MAX_ELEMENTS, Source, Value, arguments};
}

mod input_words {
    use bellwether::input::words::{Part, Position, Shape, set_word, shape, word, words};
}

mod lookahead {
    use bellwether::lookahead::{Ahead, Lookahead, LookaheadId, SplitPoint, Work};
}

mod oracle {
    use bellwether::oracle::{ARBITRARY_WRITE, Bench, Cause, Oracle, Scene, Violation, all, find};
}

mod project {
    use bellwether::project::{
        CONFIG_FILE, CompilerConfig, CompilerDiagnostics, Config, EvmVersion, Kind, Layout, Level, Project,
        ProjectError, ProjectWarning, Remapping, Role, Run, Scope, Setting, SolcChoice, default_level,
    };
}

mod solve {
    use bellwether::solve::{
        Comparison, Condition, Constraint, Difference, Fuel, Integer, Problem, Relation, Span, Sum, System, curve,
        secant,
    };
}

mod subject {
    use bellwether::subject::{Step, Subject};
}
