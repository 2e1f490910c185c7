//! The released API of the server. The test is that this compiles. `tools/api-usage/record` adds a release.

#![allow(warnings, clippy::all, reason = "generated code that uses deprecated items")]

use bellwether_server::*;

include!("../../../tests/api/prelude.rs");
include!("released.rs");
