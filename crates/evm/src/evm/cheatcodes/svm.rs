//! Halmos's cheatcodes. They return symbolic values, and one concrete value would prove nothing, so a test that calls one is not run.

use super::error::revert;
use alloy_primitives::{Bytes, keccak256};

const SIGNATURES: [&str; 20] = [
    "createUint(uint256,string)",
    "createUint256(string)",
    "createUint256(string,uint256,uint256)",
    "createInt(uint256,string)",
    "createInt256(string)",
    "createBytes(uint256,string)",
    "createString(uint256,string)",
    "createBytes4(string)",
    "createBytes32(string)",
    "createAddress(string)",
    "createBool(string)",
    "createCalldata(address)",
    "createCalldata(address,bool)",
    "createCalldata(string)",
    "createCalldata(string,bool)",
    "createCalldata(string,string)",
    "createCalldata(string,string,bool)",
    "enableSymbolicStorage(address)",
    "snapshotStorage(address)",
    "snapshotState()",
];

/// The cheatcode's name (empty if unknown) and its revert data.
pub(super) fn refuse(selector: [u8; 4]) -> (&'static str, Bytes) {
    let signature = SIGNATURES.into_iter().find(|signature| keccak256(signature)[..4] == selector);
    let name = signature.and_then(|signature| signature.split('(').next()).unwrap_or_default();
    let message = match name {
        "" => format!("unknown svm cheatcode with selector {}; run this test with Halmos", Bytes::from(selector)),
        _ if name.starts_with("create") => {
            format!("svm.{name} is not supported: its value is symbolic; make it a test parameter to fuzz it")
        }
        _ => format!("svm.{name} is not supported: it needs symbolic execution; run this test with Halmos"),
    };
    (name, revert(&message))
}
