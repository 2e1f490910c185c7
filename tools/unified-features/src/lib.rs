//! Cargo unifies features only among the packages that it builds, so `cargo test -p CRATE` would rebuild dependencies
//! with fewer features. This empty crate depends on all of them, and each crate has it as a dev-dependency.
