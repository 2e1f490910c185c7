//! Reads a running frame.

use revm::interpreter::{Interpreter, interpreter::EthInterpreter, interpreter_types::InputsTr};

/// The selector in a frame's calldata.
pub(super) fn selector_of(interpreter: &Interpreter<EthInterpreter>) -> Option<[u8; 4]> {
    let input = interpreter.input.input();
    // The offset of empty calldata may be outside memory.
    if input.len() < 4 {
        return None;
    }
    input.as_bytes_memory(&interpreter.memory).first_chunk().copied()
}
