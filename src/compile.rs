//! Compiler selection, builds and their cache.
//!
//! ```
//! use bellwether::{compile::{Compiler, default_cache}, project::Project};
//!
//! let project = Project::load(&std::path::Path::new("fixtures/vault").canonicalize()?)?;
//! let build = Compiler::new(&default_cache(), &project.root, false).build(&project);
//! assert!(!build.has_errors());
//!
//! let vault = build.find_contract("src/Vault.sol", "Vault").ok_or("no such contract")?;
//! assert!(build.contract(vault).abi.function("deposit").is_some());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub use bellwether_source::compile::{
    AddressFlow, Ast, Build, Bytecode, Comments, CompileStage, Compiler, CompilerEvent, Contract, ContractDeclaration,
    ContractId, ContractKind, Decider, Decision, Declarations, Diagnostic, Enum, Files, Holder, IncrementalCompiler,
    IntegerType, Jump, LeftOut, LineIndex, Link, Listener, MemberWrite, NO_ANSWER, NeededCompiler, NoCompiler, Node,
    NodeKind, Operation, OperationKind, Parameters, Placements, PointerPlacement, RawAccess, Severity, SlotCall,
    SlotConstant, SlotExpression, SlotMention, SlotOperator, SlotParameter, SlotValue, SolcError, Source,
    SourceElement, SourceId, SourceRange, Span, StructDeclaration, StructUse, Timeouts, Toolchain, Uses,
    VariableDeclaration, WantedCompiler, WrittenHash, cache_folder, command, default_cache, is_gap, needed_compilers,
    programs_in, project_folder, read_source_map, used_as, value_bytes,
};
