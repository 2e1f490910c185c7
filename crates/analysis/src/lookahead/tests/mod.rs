//! Runs small assembly programs on the real EVM, and checks their lookahead analysis.

mod proptests;

use super::{code::Code, domain::Words, state::AbstractState, *};
use alloy_json_abi::JsonAbi;
use alloy_primitives::{Address, Bytes, U256, address};
use bellwether_evm::{
    code::Stage,
    evm::{Call, CallTarget, Executor, Moment, Outcome, Snapshot, Status, TraceStep},
};
use bellwether_source::compile::{Build, Bytecode, Contract, ContractKind, SourceId, Span};
use foundry_compilers::artifacts::EvmVersion;
use revm::bytecode::opcode::{self, OpCode};
use std::collections::BTreeMap;

/// Assembles opcode names, numbers (pushed), `name:` (a JUMPDEST) and `@name` (pushes its offset). `;` starts a
/// comment. Returns the code and the label offsets.
fn assemble(text: &str) -> (Vec<u8>, BTreeMap<String, u32>) {
    let byte_of = |name: &str| {
        let found = (0..=u8::MAX).find(|byte| OpCode::new(*byte).is_some_and(|opcode| opcode.as_str() == name));
        found.unwrap_or_else(|| panic!("no opcode {name}"))
    };
    let (mut code, mut labels, mut uses) = (Vec::new(), BTreeMap::new(), Vec::new());
    for word in text.lines().flat_map(|line| line.split(';').next().unwrap().split_whitespace()) {
        if let Some(label) = word.strip_suffix(':') {
            labels.insert(label.to_owned(), code.len() as u32);
            code.push(opcode::JUMPDEST);
        } else if let Some(label) = word.strip_prefix('@') {
            uses.push((code.len() + 1, label.to_owned()));
            code.extend([opcode::PUSH2, 0, 0]);
        } else if word.starts_with(|first: char| first.is_ascii_digit()) {
            let number = match word.strip_prefix("0x") {
                Some(hex) => U256::from_str_radix(hex, 16).unwrap(),
                None => U256::from_str_radix(word, 10).unwrap(),
            };
            let bytes = number.to_be_bytes_trimmed_vec();
            code.push(opcode::PUSH0 + bytes.len() as u8);
            code.extend(bytes);
        } else {
            code.push(byte_of(&word.to_uppercase()));
        }
    }
    for (at, label) in uses {
        let position = *labels.get(&label).unwrap_or_else(|| panic!("no label {label}")) as u16;
        code[at..at + 2].copy_from_slice(&position.to_be_bytes());
    }
    (code, labels)
}

/// Code that deploys `runtime`.
fn creation(runtime: &[u8]) -> Vec<u8> {
    let [high, low] = (runtime.len() as u16).to_be_bytes();
    let mut code = vec![opcode::PUSH2, high, low, opcode::DUP1, opcode::PUSH1, 11, opcode::PUSH0, opcode::CODECOPY];
    code.extend([opcode::PUSH0, opcode::RETURN, opcode::INVALID]);
    code.extend(runtime);
    code
}

/// A deployed program.
struct Deployed {
    programs: Arc<Programs>,
    runtime: ProgramId,
    executor: Executor,
    state: Snapshot,
    address: Address,
    labels: BTreeMap<String, u32>,
}

const SENDER: Address = address!("0x00000000000000000000000000000000000a11ce");

fn bytecode(code: Vec<u8>) -> Bytecode {
    Bytecode { code: code.into(), ..Bytecode::default() }
}

fn contract(name: &str, runtime: Vec<u8>) -> Arc<Contract> {
    Arc::new(Contract {
        name: name.to_owned(),
        source: SourceId(0),
        span: Span { start: 0, end: 0 },
        kind: ContractKind::Contract,
        abi: JsonAbi::default(),
        creation: bytecode(creation(&runtime)),
        runtime: bytecode(runtime),
        immutables: Vec::new(),
        storage: None,
        solc: semver::Version::new(0, 8, 30),
        evm_version: EvmVersion::Osaka,
        settings: "".into(),
    })
}

impl Deployed {
    fn new(code: Vec<u8>, labels: BTreeMap<String, u32>) -> Self {
        let build = Build::of(Vec::new(), vec![contract("A", code)]);
        let programs = Arc::new(Programs::of(&build));
        let runtime = programs.id(bellwether_source::compile::ContractId(0), Stage::Runtime);
        let mut executor = Executor::new(programs.clone(), EvmVersion::Osaka);
        let moment = Moment::new(1_700_000_000, 18_500_000);
        let init = build.contracts[0].creation.code.clone();
        let address = Address::repeat_byte(0xaa);
        let call = Call {
            sender: SENDER,
            target: CallTarget::Create(address, init),
            value: U256::ZERO,
            moment,
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        let outcome = executor.execute(&Snapshot::empty(moment), &call);
        assert_eq!(outcome.status, Status::Success, "it is deployed");
        let state = executor.commit();
        executor.set_detailed(true);
        Self { programs, runtime, executor, state, address, labels }
    }

    fn assembled(text: &str) -> Self {
        let (code, labels) = assemble(text);
        Self::new(code, labels)
    }

    fn call(&mut self, data: &[u8]) -> Outcome {
        let target = CallTarget::Account(self.address, Bytes::copy_from_slice(data));
        let call = Call {
            sender: SENDER,
            target,
            value: U256::ZERO,
            moment: self.state.moment(),
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        self.executor.execute(&self.state, &call)
    }

    /// The block at a label.
    fn block(&self, label: &str) -> (ProgramId, BlockId) {
        let position = *self.labels.get(label).unwrap_or_else(|| panic!("no label {label}"));
        (self.runtime, self.programs.get(self.runtime).block_of(position).expect("a block starts there"))
    }
}

fn words(calldata: &[u64]) -> Vec<u8> {
    calldata.iter().flat_map(|word| U256::from(*word).to_be_bytes::<32>()).collect()
}

#[test]
fn builds_share_the_graph_of_equal_code() {
    let [first, again, other] = [41, 41, 42].map(|number| {
        let deployed = Deployed::assembled(&format!("{number} calldataload @a jumpi stop a: stop"));
        let mut lookahead = Lookahead::new(deployed.programs.clone(), []);
        assert!(lookahead.knows_jumps(deployed.runtime));
        lookahead.graphs[&deployed.runtime].clone()
    });
    assert!(Arc::ptr_eq(&first, &again) && !Arc::ptr_eq(&first, &other));
}

#[test]
fn a_shared_function_returns_only_to_its_caller_in_both_graphs() {
    let deployed = Deployed::assembled(
        "callvalue @other jumpi near: @target @shared 0xffffffff and jump target: stop
        other: @end @shared jump end: stop shared: 7 dup2 swap1 pop jump",
    );
    let program = deployed.programs.get(deployed.runtime);
    assert!(graph_cache::graph_of(program, &[], Precision::Precise, &|| true).is_none());
    let mut goal = Reach::nothing(program.blocks.len());
    goal.add(deployed.block("target").1);
    for precision in [Precision::Coarse, Precision::Precise] {
        let graph = graph_cache::graph_of(program, &[], precision, &|| false).unwrap();
        let distances = ["near", "shared", "other"].map(|it| graph.distances(&goal)[deployed.block(it).1.0 as usize]);
        assert_eq!((graph.is_complete, distances), (true, [2, 1, FAR]), "{precision:?}");
    }
}

/// Checks whether a program may send ether, whatever the state and the calldata.
fn may_send_ether(text: &str, expected: bool) {
    let deployed = Deployed::assembled(text);
    let mut lookahead = Lookahead::new(deployed.programs.clone(), []);
    assert_eq!(lookahead.may_send_ether(deployed.runtime), expected, "{text}");
}

/// Checks which labels are proved unreachable whatever the state and the calldata.
fn unreachable(text: &str, expected: &[&str]) {
    let deployed = Deployed::assembled(text);
    let mut lookahead = Lookahead::new(deployed.programs.clone(), []);
    let found: Vec<&str> = deployed
        .labels
        .keys()
        .filter(|label| {
            let (program, block) = deployed.block(label);
            !lookahead.is_reachable(program, block)
        })
        .map(String::as_str)
        .collect();
    assert_eq!(found, expected);
}

#[test]
fn earlier_comparisons_constrain_later_branches() {
    // if (x == 5) { if (x == 6) bad }
    let text = "
        0 calldataload 5 eq @five jumpi stop
        five: 0 calldataload 6 eq @bad jumpi stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn all_encodings_of_inequality_refine_the_state() {
    for differs in ["5 sub", "5 swap1 sub", "5 xor", "5 eq iszero", "5 eq iszero iszero iszero"] {
        let text = format!(
            "0 calldataload {differs} @other jumpi
            0 calldataload 5 lt @bad jumpi 0 calldataload 5 gt @bad jumpi stop
            other: 0 calldataload 5 eq @worse jumpi stop
            bad: stop
            worse: stop"
        );
        unreachable(&text, &["bad", "worse"]);
    }
}

#[test]
fn a_copy_on_the_stack_is_refined_too() {
    // w = x % 256; while (w != 0) w--; if (w != 0) bad
    let text = "
        0x100 0 calldataload mod
        loop: dup1 iszero @done jumpi 1 swap1 sub @loop jump
        done: @bad jumpi stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn a_loop_leaves_its_exit_condition_known() {
    // ret = 256; if (y even) ret = 257; z %= ret; while (ret != z) z++; if (ret != z) never; if (z > 257) bad   (fig. 2)
    let text = "
        0x100
        1 0 calldataload and @odd jumpi
        pop 0x101
        odd: dup1 32 calldataload mod
        loop: dup1 dup3 eq @done jumpi 1 add @loop jump
        done: dup2 dup2 sub @never jumpi
        dup1 0x101 lt @bad jumpi stop
        never: stop
        bad: stop";
    unreachable(text, &["never"]);
}

#[test]
fn an_internal_function_returns_to_each_of_its_callers() {
    let text = "
        0 calldataload @second jumpi
        @back1 3 @double jump
        back1: 6 eq iszero @bad1 jumpi stop
        second: @back2 4 @double jump
        back2: 8 eq iszero @bad2 jumpi stop
        double: 2 mul swap1 jump
        bad1: stop
        bad2: stop";
    unreachable(text, &["bad1", "bad2"]);
}

#[test]
fn a_loop_with_constant_bounds_ends() {
    // for (i = 0; i != 3; i++) {}  if (i != 3) bad
    let text = "
        0
        loop: dup1 3 eq @done jumpi 1 add @loop jump
        done: 3 sub @bad jumpi stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn storage_is_known_until_an_aliasing_write() {
    let text = "
        1 7 sstore
        0 calldataload @known jumpi
        1 32 calldataload 9 add sstore                ; another slot, maybe 7
        7 sload 1 sub @changed jumpi stop
        known: 2 8 sstore 7 sload 1 sub @bad jumpi
        8 sload 2 eq iszero @bad jumpi stop
        changed: stop
        bad: stop";
    unreachable(text, &["bad"]);
    let text = "
        1 0 calldataload sstore
        0 calldataload sload 1 sub @bad jumpi
        1 7 sstore
        2 0 calldataload sstore
        7 sload 1 sub @changed jumpi stop
        changed: stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn memory_writes_are_tracked() {
    let text = "
        0x1234 0x40 mstore
        5 0x41 mstore8
        0x40 mload 0x1234 eq @maybe jumpi
        7 0x80 mstore 0x80 mload 7 sub @bad jumpi
        0x20 0x80 0xa0 mcopy 0xa0 mload 7 sub @bad jumpi
        0x20 0x80 keccak256 0x20 0xa0 keccak256 sub @bad jumpi
        0xe0 mload @bad jumpi                          ; nobody wrote there
        9 0 calldataload mstore                        ; anywhere
        0x80 mload 7 sub @maybe jumpi stop
        maybe: stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn codecopy_yields_known_bytes() {
    let text = "
        0x20 0 0 codecopy 0 mload 0xf8 shr 0x60 eq iszero @bad jumpi stop   ; its first byte is PUSH1
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn a_call_to_an_unknown_address_may_reenter() {
    let text = "
        1 7 sstore
        0 0 0 0 0 0 calldataload gas call pop
        7 sload 1 sub @changed jumpi
        stop
        changed: stop";
    unreachable(text, &[]);
}

#[test]
fn distances_ignore_reentrancy() {
    let deployed = Deployed::assembled(
        "0 calldataload @other jumpi
        pays: 0 0 0 0 0 32 calldataload gas call stop
        other: 32 calldataload @target jumpi stop
        target: stop",
    );
    let mut lookahead = Lookahead::new(deployed.programs.clone(), [deployed.block("target")]);
    let distances = |lookahead: &mut Lookahead| {
        ["pays", "other"].map(|label| lookahead.blocks_to_target(deployed.runtime, deployed.block(label).1))
    };
    assert_eq!(distances(&mut lookahead), [None, Some(1)]);
    // Only an external call leads to the targets of other programs.
    lookahead.set_targets([]);
    assert_eq!(distances(&mut lookahead), [Some(FAR), None]);
}

#[test]
fn a_static_call_changes_nothing() {
    let text = "
        1 7 sstore
        0 0 0 0 0 calldataload gas staticcall pop
        7 sload 1 sub @bad jumpi stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn a_delegatecall_changes_everything_but_the_stack_and_memory() {
    let text = "
        1 7 sstore 5 0x80 mstore
        0 0 0 0 0 calldataload gas delegatecall pop
        0x80 mload 5 sub @bad jumpi
        7 sload 1 sub @changed jumpi stop
        changed: stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn a_precompile_does_not_reenter() {
    let text = "
        0 calldataload @target jumpi
        1 7 sstore
        0x20 0x80 0 0 4 gas staticcall @on jumpi stop
        on: 7 sload 1 sub @bad jumpi stop
        target: stop
        bad: stop";
    unreachable(text, &["bad"]);
}

#[test]
fn selfdestruct_ends_the_frame() {
    unreachable("caller selfdestruct after: stop", &["after"]);
}

#[test]
fn constant_function_pointers_are_resolved() {
    // p = x == 1 ? one : two; p()
    let text = "
        @one 0 calldataload 1 eq @call jumpi
        pop @two
        call: jump
        one: stop
        two: stop
        three: stop";
    unreachable(text, &["three"]);
}

#[test]
fn an_unresolved_jump_may_reach_any_block() {
    let text = "
        0 sload 3 jump
        one: stop
        two: stop";
    // There is no JUMPDEST at 3.
    unreachable(text, &["one", "two"]);
    let text = "
        0 calldataload jump
        one: stop
        two: stop";
    unreachable(text, &[]);
}

#[test]
fn recursion_makes_every_block_reachable() {
    let text = "
        @end
        again: @again 0 calldataload @more jumpi jump
        more: @again jump
        end: stop
        other: stop";
    unreachable(text, &[]);
}

#[test]
fn creation_code_is_analysed_too() {
    let deployed = Deployed::assembled("0 calldataload @a jumpi stop a: stop");
    let creation = deployed.programs.id(bellwether_source::compile::ContractId(0), Stage::Creation);
    let mut lookahead = Lookahead::new(deployed.programs.clone(), [deployed.block("a")]);
    assert!(lookahead.knows_jumps(creation));
    assert_eq!(lookahead.blocks_to_target(creation, BlockId(0)), None);
}

#[test]
fn a_detailed_run_has_a_trace_of_frames_and_blocks() {
    let text = "
        0 calldataload @inner jumpi
        0 0 0 0 4 gas staticcall pop
        1 0 mstore 0 0 0x20 0 0 address gas call pop stop
        inner: 0 0 revert";
    let mut deployed = Deployed::assembled(text);
    deployed.call(&words(&[0]));
    let (enter, block) = (TraceStep::Enter(Some(deployed.runtime)), |index| TraceStep::Block(BlockId(index)));
    let outer = [enter, block(0), block(1), TraceStep::CallWithoutFrame(true)];
    let inner = [enter, block(0), block(2), TraceStep::Leave(false), TraceStep::Leave(true)];
    assert_eq!(deployed.executor.observation().trace, [&outer[..], &inner[..]].concat());
    deployed.executor.set_detailed(false);
    deployed.call(&words(&[0]));
    assert!(deployed.executor.observation().trace.is_empty());
}

#[test]
fn value_transfers_delegation_and_selfdestruct_may_send_ether() {
    let pay = |value: &str| format!("0 0 0 0 {value} caller gas call stop");
    for (text, expected) in [
        ("stop".to_owned(), false),
        (pay("0"), false),
        (pay("1"), true),
        (pay("0 sload"), true),
        (pay("callvalue"), true),
        (pay("7 7 sub"), false),
        ("0 0 0 0 caller gas staticcall stop".to_owned(), false),
        ("0 0 0 0 caller gas delegatecall stop".to_owned(), true),
        ("0 0 0 0 0 caller gas callcode stop".to_owned(), true),
        ("0 0 0 create stop".to_owned(), false),
        ("0 0 1 create stop".to_owned(), true),
        ("0 0 0 0 create2 stop".to_owned(), false),
        ("0 0 0 callvalue create2 stop".to_owned(), true),
        ("caller selfdestruct".to_owned(), true),
    ] {
        may_send_ether(&text, expected);
    }
}

#[test]
fn unreachable_code_sends_no_ether() {
    let send = "send: 0 0 0 0 1 caller gas call stop";
    may_send_ether(&format!("0 @send jumpi stop {send}"), false);
    may_send_ether(&format!("0 sload @send jumpi stop {send}"), true);
    may_send_ether("0 @end jumpi stop end: caller selfdestruct", false);
    may_send_ether(&format!("0xff 0 calldataload and 0x100 eq @send jumpi stop {send}"), false);
    // A jump with an unknown target may reach `send`.
    may_send_ether(&format!("0 calldataload jump {send}"), true);
}

#[test]
fn a_helper_called_only_with_zero_sends_no_ether() {
    // pay(value) jumps back to where it was called.
    let pay = "pay: 0 0 0 0 dup5 caller gas call pop pop jump";
    may_send_ether(&format!("@back 0 @pay jump back: @done 0 @pay jump done: stop {pay}"), false);
    may_send_ether(&format!("@back 0 @pay jump back: @done callvalue @pay jump done: stop {pay}"), true);
}
