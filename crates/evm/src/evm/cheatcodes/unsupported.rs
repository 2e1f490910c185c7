//! Cheatcodes that write files, run programs or need another chain's rules. Each reverts with its name and the reason.

use super::cheatcode::{CheatFamily, unsupported};

const FILES_REASON: &str = "files are not written";
pub(super) const PROGRAMS: &str = "programs are not run";
const TEMPO_REASON: &str = "tests run by Ethereum's rules, not Tempo's";
const NO_INPUT: &str = "there is no interactive input";
const HOOKS: &str = "storage accesses do not call back; use `record` or `startStateDiffRecording`";
const TIME: &str = "the machine's time is not read; use block.timestamp and warp";

pub(super) const FILES: CheatFamily = CheatFamily {
    title: "Writing files and running programs",
    about: "A fuzzer repeats each call many times, so no cheatcode has an effect outside the EVM.",
    cheatcodes: &[
        unsupported("writeFile(string,string)", "", FILES_REASON),
        unsupported("writeFileBinary(string,bytes)", "", FILES_REASON),
        unsupported("writeLine(string,string)", "", FILES_REASON),
        unsupported("writeJson(string,string)", "", FILES_REASON),
        unsupported("writeJson(string,string,string)", "", FILES_REASON),
        unsupported("writeToml(string,string)", "", FILES_REASON),
        unsupported("writeToml(string,string,string)", "", FILES_REASON),
        unsupported("copyFile(string,string)", "uint64", FILES_REASON),
        unsupported("createDir(string,bool)", "", FILES_REASON),
        unsupported("removeDir(string,bool)", "", FILES_REASON),
        unsupported("removeFile(string)", "", FILES_REASON),
        unsupported("ffi(string[])", "bytes", PROGRAMS),
        unsupported("ffiBytes(string[])", "bytes", PROGRAMS),
        unsupported("ffiString(string[])", "string", PROGRAMS),
        unsupported("ffiUint(string[])", "uint256", PROGRAMS),
        unsupported("tryFfi(string[])", "FfiResult", PROGRAMS),
        unsupported("prompt(string)", "string", NO_INPUT),
        unsupported("promptSecret(string)", "string", NO_INPUT),
        unsupported("promptSecretUint(string)", "uint256", NO_INPUT),
        unsupported("promptAddress(string)", "address", NO_INPUT),
        unsupported("promptUint(string)", "uint256", NO_INPUT),
        unsupported("unixTime()", "uint256", TIME),
        unsupported("sleep(uint256)", "", TIME),
    ],
};

pub(super) const TEMPO: CheatFamily = CheatFamily {
    title: "Tempo",
    about: "",
    cheatcodes: &[
        unsupported("isImplicitlyApproved(address)", "bool", TEMPO_REASON),
        unsupported("assumeImplicitApproval(address)", "", TEMPO_REASON),
        unsupported("signKeychain(uint256,address,bytes32)", "bytes", TEMPO_REASON),
        unsupported("signKeychainAdmin(uint256,address,bytes32)", "bytes", TEMPO_REASON),
        unsupported("expectKeychainVerified(address,bytes32,bytes)", "", TEMPO_REASON),
        unsupported("expectKeychainAdminVerified(address,bytes32,bytes)", "", TEMPO_REASON),
        unsupported("setLogoURI(address,string)", "", TEMPO_REASON),
        unsupported("setTip20LogoURI(address,string)", "", TEMPO_REASON),
        unsupported("expectLogoURIUpdated(address,address,string)", "", TEMPO_REASON),
        unsupported("expectTip20LogoURIUpdated(address,address,string)", "", TEMPO_REASON),
    ],
};

pub(super) const STORAGE_HOOKS: CheatFamily = CheatFamily {
    title: "Storage hooks",
    about: "",
    cheatcodes: &[
        unsupported("registerSloadHook(address,bytes4)", "", HOOKS),
        unsupported("registerSstoreHook(address,bytes4)", "", HOOKS),
        unsupported("registerMappingSstoreHook(address,bytes32,bytes4)", "", HOOKS),
    ],
};
