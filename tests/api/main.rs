//! The released API of the engine. The test is that this compiles. `tools/api-usage/record` adds a release.

#![allow(warnings, clippy::all, reason = "generated code that uses deprecated items")]

mod first_release;

use bellwether::*;

include!("prelude.rs");
include!("released.rs");
