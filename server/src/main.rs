//! The `bellwether` executable, a thin wrapper around the library.

use std::process::ExitCode;

/// Returns freed memory to the system. glibc keeps it in the arena of each thread that has read a compiler's output.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    bellwether_server::run()
}
