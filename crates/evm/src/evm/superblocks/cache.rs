//! Each thread's [`Cache`] counts arrivals in code, and keeps the superblocks of the frequent ones.

use super::{
    model::{Next, Superblock},
    registers::Registers,
    run::{Frame, Observer},
    translate::translate,
};
use alloy_primitives::{B256, map::HashMap};
use revm::{
    bytecode::Bytecode,
    interpreter::{
        InstructionExecResult, InterpreterAction,
        interpreter_types::{Jumps, LoopControl, RuntimeFlag},
    },
    primitives::hardfork::SpecId,
};
use std::cell::RefCell;

/// The arrivals at an instruction before it gets a superblock. Heuristic: a unit test that runs once should not pay for translation.
const WARM_UP: u32 = 6;
/// The size at which the cache is emptied. Heuristic.
const MAX_BYTES: usize = 16 << 20;

/// Runs a frame until it calls or ends.
pub(in crate::evm) fn interpret<H: Observer>(mut frame: Frame<'_, H>) -> InterpreterAction {
    thread_local! {
        static CACHE: RefCell<Cache> = RefCell::new(Cache::new(WARM_UP));
    }
    CACHE.with(|cache| match cache.try_borrow_mut() {
        Ok(mut cache) => cache.interpret(&mut frame),
        // A long transaction has yielded, and its stack is in the registers.
        Err(_) => frame.interpreter.run_plain(frame.handlers, frame.prices, frame.host),
    })
}

pub(super) struct Cache {
    codes: HashMap<(B256, SpecId), Code>,
    registers: Registers,
    bytes: usize,
    warm_up: u32,
}

struct Code {
    bytecode: Bytecode,
    /// By pc.
    entries: HashMap<usize, Entry>,
}

enum Entry {
    Cold { arrivals: u32 },
    Hot(Superblock),
}

impl Cache {
    pub(super) fn new(warm_up: u32) -> Self {
        Self { codes: HashMap::default(), registers: Registers::default(), bytes: 0, warm_up }
    }

    pub(super) fn interpret<H: Observer>(&mut self, frame: &mut Frame<'_, H>) -> InterpreterAction {
        if self.bytes > MAX_BYTES || !self.registers.has_room() {
            *self = Self::new(self.warm_up);
        }
        let Err(result) = self.run_hot(frame) else {
            return frame.interpreter.run_plain(frame.handlers, frame.prices, frame.host);
        };
        if frame.interpreter.bytecode.action().is_none() {
            frame.interpreter.halt(result);
        }
        frame.interpreter.take_next_action()
    }

    /// Runs superblocks until the frame calls or ends (`Err`, as in revm), or comes to an instruction that has none.
    fn run_hot<H: Observer>(&mut self, frame: &mut Frame<'_, H>) -> InstructionExecResult {
        let Self { codes, registers, bytes, warm_up } = self;
        let (running, spec) = (&frame.interpreter.bytecode, frame.interpreter.runtime_flag.spec_id());
        // Most init code has no hash.
        let Some(hash) = running.hash().filter(|_| running.is_legacy()) else { return Ok(()) };
        let code = codes.entry((hash, spec)).or_insert_with(|| {
            *bytes += size_of::<Code>() + running.len();
            Code { bytecode: Bytecode::clone(running), entries: HashMap::default() }
        });
        if !code.is(running) {
            return Ok(());
        }
        let mut pc = running.pc();
        let mut height = registers.load(frame.interpreter.stack.data_mut());
        loop {
            let Some(Entry::Hot(block)) = code.entries.get(&pc) else {
                let entry = code.entries.entry(pc).or_insert_with(|| {
                    *bytes += 2 * size_of::<Entry>();
                    Entry::Cold { arrivals: 0 }
                });
                if entry.arrive() <= *warm_up || *bytes > MAX_BYTES || !registers.has_room() {
                    break;
                }
                let block = translate(&code.bytecode, spec, pc, registers);
                *bytes += block.bytes();
                *entry = Entry::Hot(block);
                continue;
            };
            if !block.heights.contains(&height) {
                break;
            }
            let (exit, next) = frame.run(block, registers.window(height))?;
            (pc, height) = (next, height.wrapping_add_signed(exit.growth));
            if matches!(exit.next, Next::Instruction) {
                registers.store(frame.interpreter.stack.data_mut(), height);
                frame.interpreter.bytecode.absolute_jump(pc);
                frame.interpreter.step(frame.handlers, frame.prices, frame.host)?;
                (pc, height) = (frame.interpreter.bytecode.pc(), registers.load(frame.interpreter.stack.data_mut()));
            }
        }
        registers.store(frame.interpreter.stack.data_mut(), height);
        frame.interpreter.bytecode.absolute_jump(pc);
        Ok(())
    }
}

impl Code {
    /// Compares the bytes, once for each copy of them: revm does not check a pc, so a wrong hash must not select superblocks.
    fn is(&mut self, running: &Bytecode) -> bool {
        let [known, other] = [&self.bytecode, running].map(Bytecode::original_byte_slice);
        if !std::ptr::eq(known, other) {
            if known != other {
                return false;
            }
            self.bytecode = running.clone();
        }
        true
    }
}

impl Entry {
    /// Counts an arrival, and returns their number.
    fn arrive(&mut self) -> u32 {
        let Self::Cold { arrivals } = self else { return u32::MAX };
        *arrivals += 1;
        *arrivals
    }
}
