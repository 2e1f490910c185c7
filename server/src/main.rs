//! The `bellwether` executable, a thin wrapper around the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    bellwether_server::run()
}
