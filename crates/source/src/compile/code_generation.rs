//! The modes in which solc is asked to generate code.

/// The code generation mode. After "stack too deep", a file is retried with the optimizer, and then via-IR.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum CodeGeneration {
    /// Without via-IR although the project sets it, for a quick first build.
    Fast,
    /// With the project's settings.
    #[default]
    Configured,
    /// With the optimizer.
    Optimized,
    /// With the optimizer and via-IR.
    ViaIr,
}
