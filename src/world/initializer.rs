//! Recognises initializers by name.

/// `initialize`, `init`, `initializeV2`, `setup`, `__Token_init`.
pub(crate) fn is_called_initializer(name: &str) -> bool {
    let name = name.trim_start_matches('_');
    name.starts_with("init") || name.eq_ignore_ascii_case("setup") || name.ends_with("_init")
}
