//! Compares superblocks with revm's interpreter on random programs.

use super::{
    cache::Cache,
    run::{Frame, Observer},
};
use alloy_primitives::{B256, U256};
use proptest::{collection::vec, prelude::*, sample::select};
use revm::{
    Context, Journal, MainContext,
    bytecode::{Bytecode, opcode as op},
    context::{BlockEnv, CfgEnv, TxEnv},
    database_interface::EmptyDB,
    interpreter::{
        InputsImpl, Instruction, InstructionContext, InstructionExecResult, Interpreter, InterpreterAction,
        SharedMemory,
        instructions::{InstructionTable, gas_table_spec, instruction_table},
        interpreter::{EthInterpreter, ExtBytecode},
        interpreter_types::Jumps,
    },
    primitives::hardfork::SpecId,
};

/// The pc and the operands of each observed instruction.
type Events = Vec<(usize, U256, U256)>;
type Host = Context<BlockEnv, TxEnv, CfgEnv, EmptyDB, Journal<EmptyDB>, Events>;

const COMPARISONS: [u8; 7] = [op::LT, op::GT, op::SLT, op::SGT, op::EQ, op::SUB, op::XOR];
const OTHERS: [u8; 17] = [
    op::ADD,
    op::MUL,
    op::AND,
    op::OR,
    op::NOT,
    op::SHL,
    op::SHR,
    op::SAR,
    op::ISZERO,
    op::DIV,
    op::ADDMOD,
    op::EXP,
    op::GAS,
    op::PC,
    op::MSIZE,
    op::POP,
    op::PUSH0,
];

impl Observer for Host {
    fn enter_block(&mut self, pc: usize) -> InstructionExecResult {
        self.chain.push((pc, U256::ZERO, U256::ZERO));
        Ok(())
    }

    fn compare(&mut self, pc: usize, left: U256, right: U256) {
        self.chain.push((pc, left, right));
    }

    fn branch(&mut self, pc: usize, condition: U256) {
        self.chain.push((pc, condition, U256::ZERO));
    }

    fn watches(&self, pc: usize) -> bool {
        pc.is_multiple_of(5)
    }
}

fn observed(at: InstructionContext<'_, Host, EthInterpreter>) -> InstructionExecResult {
    static PLAIN: InstructionTable<EthInterpreter, Host> = instruction_table();
    let pc = at.interpreter.bytecode.pc() - 1;
    let opcode = at.interpreter.bytecode.bytes_slice()[pc];
    match (opcode, &at.interpreter.stack.data()[..]) {
        (op::JUMPDEST, _) => at.host.enter_block(pc)?,
        (op::JUMPI, [.., condition, _]) => at.host.branch(pc, *condition),
        (op::ISZERO, [.., word]) => at.host.compare(pc, *word, U256::ZERO),
        (_, [.., right, left]) if COMPARISONS.contains(&opcode) => at.host.compare(pc, *left, *right),
        _ => {}
    }
    PLAIN[usize::from(opcode)].execute(at)
}

#[derive(Debug, PartialEq)]
struct Ending {
    action: InterpreterAction,
    events: Events,
    memory: Vec<u8>,
    /// The stack and the pc, unless the frame halted.
    position: Option<(Vec<U256>, usize)>,
}

fn run(cache: Option<&mut Cache>, code: &[u8], stack: &[U256], spec: SpecId, gas: u64) -> Ending {
    let code = ExtBytecode::new_with_hash(Bytecode::new_legacy(code.to_vec().into()), B256::ZERO);
    let mut interpreter = Interpreter::new(SharedMemory::new(), code, InputsImpl::default(), false, spec, gas);
    interpreter.stack.data_mut().extend(stack);
    let mut host = Context::mainnet().with_chain(Events::new());
    let (handlers, prices) = (&[Instruction::new(observed); 256], &gas_table_spec(spec));
    let action = match cache {
        Some(cache) => cache.interpret(&mut Frame { interpreter: &mut interpreter, host: &mut host, handlers, prices }),
        None => interpreter.run_plain(handlers, prices, &mut host),
    };
    let position = action
        .instruction_result()
        .is_none_or(|it| it.is_ok_or_revert())
        .then(|| (interpreter.stack.data().clone(), interpreter.bytecode.pc()));
    let memory = interpreter.memory.context_memory().to_vec();
    Ending { action, events: host.chain, memory, position }
}

#[derive(Debug, Clone)]
enum Piece {
    Code(Vec<u8>),
    /// Pushes the offset of a block, and goes on with this code.
    Label(usize, &'static [u8]),
}

fn word() -> impl Strategy<Value = U256> {
    prop_oneof![
        (0..2_u16).prop_map(U256::from),
        (0..300_u16).prop_map(U256::from),
        (0..256_usize).prop_map(|bit| U256::ONE << bit),
        any::<[u64; 4]>().prop_map(U256::from_limbs)
    ]
}

fn piece() -> impl Strategy<Value = Piece> {
    const JUMPS: &[&[u8]] = &[
        &[op::JUMP],
        &[op::JUMPI],
        &[op::JUMPI, op::INVALID],
        &[op::NOT, op::NOT, op::JUMP],
        &[op::NOT, op::NOT, op::JUMPI],
    ];
    // These expect the frame's account in the journal.
    let is_stateless = |it: &u8| ![op::SLOAD, op::SSTORE, op::SELFDESTRUCT].contains(it);
    let code = prop_oneof![
        40 => (op::DUP1..=op::SWAP16).prop_map(|it| vec![it]),
        30 => select([&COMPARISONS[..], &OTHERS].concat()).prop_map(|it| vec![it]),
        10 => word().prop_map(|it| [&[op::PUSH32], &it.to_be_bytes::<32>()[..]].concat()),
        8 => (any::<u8>(), select(&[op::MLOAD, op::MSTORE, op::MSTORE8][..])).prop_map(|(at, it)| vec![op::PUSH1, at, it]),
        2 => any::<u8>().prop_filter("needs an account", is_stateless).prop_map(|it| vec![it]),
    ];
    prop_oneof![12 => code.prop_map(Piece::Code), 1 => (0..8_usize, select(JUMPS)).prop_map(|(to, code)| Piece::Label(to, code))]
}

fn assemble(blocks: &[Vec<Piece>]) -> Vec<u8> {
    let (mut code, mut starts, mut labels) = (Vec::new(), Vec::new(), Vec::new());
    for block in blocks {
        starts.push(code.len() as u16);
        code.push(op::JUMPDEST);
        for piece in block {
            match piece {
                Piece::Code(bytes) => code.extend(bytes),
                Piece::Label(to, bytes) => {
                    labels.push((code.len() + 1, to % blocks.len()));
                    code.extend([op::PUSH2, 0, 0].iter().chain(*bytes));
                }
            }
        }
    }
    labels.into_iter().for_each(|(at, to)| code[at..at + 2].copy_from_slice(&starts[to].to_be_bytes()));
    code
}

proptest! {
    #[test]
    fn results_gas_and_observations_are_those_of_revm(
        blocks in vec(vec(piece(), 0..24), 1..8),
        words in vec(word(), 23),
        height in prop_oneof![0..30_usize, 30..300_usize, 1_000..=1_024_usize],
        spec in select(&[SpecId::BYZANTIUM, SpecId::LONDON, SpecId::CANCUN, SpecId::OSAKA][..]),
        gas in prop_oneof![0..400_u64, 400..6_000_u64],
        warm_up in 0..2_u32,
    ) {
        let (code, mut cache) = (assemble(&blocks), Cache::new(warm_up));
        for first in 0..4 {
            let stack = Vec::from_iter(words.iter().copied().cycle().skip(first).take(height));
            prop_assert_eq!(run(Some(&mut cache), &code, &stack, spec, gas), run(None, &code, &stack, spec, gas));
        }
    }
}

#[test]
fn other_code_under_the_same_hash_runs_as_itself() {
    let mut cache = Cache::new(0);
    for byte in [1, 2] {
        let (stack, _) = run(Some(&mut cache), &[op::PUSH1, byte], &[], SpecId::OSAKA, 100).position.unwrap();
        assert_eq!(stack, [U256::from(byte)]);
    }
}

#[test]
fn code_may_have_more_constants_than_there_are_registers() {
    let add = |number: u32| [&[op::PUSH4], &number.to_be_bytes()[..], &[op::ADD]].concat();
    let (code, mut cache) = (Vec::from_iter((1..=70_000).flat_map(add)), Cache::new(0));
    for _ in 0..2 {
        let (stack, _) = run(Some(&mut cache), &code, &[U256::ZERO], SpecId::OSAKA, 1 << 20).position.unwrap();
        assert_eq!(stack, [U256::from(35_000 * 70_001_u64)]);
    }
}
