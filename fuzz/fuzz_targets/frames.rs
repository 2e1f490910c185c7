//! Fuzzes the LSP frame parser. Its output must not depend on chunking, it must recover a valid frame after any input,
//! and it must buffer only unconsumed bytes. The first byte sets the chunk size.

#![no_main]

use bellwether_server::{Frame, Frames};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let Some((cut, input)) = data.split_first() else { return };
    let whole = read(std::iter::once(input));
    assert_eq!(whole, read(input.chunks(usize::from(*cut) + 1)), "in pieces of {}", usize::from(*cut) + 1);
    assert!(whole.1 <= input.len(), "more is kept than came");

    let last = br#"{"jsonrpc":"2.0","id":"the last","method":"the/last"}"#;
    let frame = [format!("Content-Length: {}\r\n\r\n", last.len()).as_bytes(), last].concat();
    let (frames, held) = read([input, &frame]);
    assert_eq!(held, 0, "a frame that is complete is not kept");
    match frames.last() {
        Some(Frame::Message { body, .. }) => assert_eq!(body, last),
        other => panic!("a good frame is lost: {other:?}"),
    }
    // Appending a frame does not change the earlier ones.
    assert!(frames.starts_with(&whole.0));
});

/// The parsed frames, and the number of bytes still buffered.
fn read<'a>(pieces: impl IntoIterator<Item = &'a [u8]>) -> (Vec<Frame>, usize) {
    let mut frames = Frames::default();
    let mut out = Vec::new();
    for piece in pieces {
        frames.push(piece);
        while let Some(frame) = frames.next() {
            out.push(frame);
        }
    }
    (out, frames.held())
}
