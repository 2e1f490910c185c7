//! Cheatcodes that record every access to accounts and storage.

mod accesses;
mod labels;
mod recording;
mod summary;

pub(super) use recording::{enter, leave, step};

use super::cheatcode::{CheatFamily, supported};

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "State diffs",
    about: "Slots are always named by the storage layout, as in forge with `extra_output = [\"storageLayout\"]`.",
    cheatcodes: &[
        supported("startStateDiffRecording()", "", accesses::start, "Records accesses from now on, up to 16 MiB."),
        supported("stopAndReturnStateDiff()", "AccountAccess[]", accesses::take, "Returns and clears the accesses."),
        supported("getStorageAccesses()", "StorageAccess[]", accesses::storage, "The storage accesses so far."),
        supported("getStateDiff()", "string", summary::text, "The changed balances, nonces and slots, as text."),
        supported("getStateDiffJson()", "string", summary::json, "The same as JSON."),
        supported("getStorageSlots(address,string)", "uint256[]", labels::slots_of, "The slots of a state variable."),
    ],
};
