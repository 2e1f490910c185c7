//! The structs and enums that cheatcode signatures refer to by name.

/// A struct, with the types and names of its fields.
struct Struct {
    name: &'static str,
    fields: &'static [(&'static str, &'static str)],
}

const STRUCTS: &[Struct] = &[
    Struct {
        name: "Wallet",
        fields: &[("address", "addr"), ("uint256", "publicKeyX"), ("uint256", "publicKeyY"), ("uint256", "privateKey")],
    },
    Struct { name: "Log", fields: &[("bytes32[]", "topics"), ("bytes", "data"), ("address", "emitter")] },
    Struct {
        name: "PotentialRevert",
        fields: &[("address", "reverter"), ("bool", "partialMatch"), ("bytes", "revertData")],
    },
    Struct { name: "AccessListItem", fields: &[("address", "target"), ("bytes32[]", "storageKeys")] },
    Struct {
        name: "SignedDelegation",
        fields: &[
            ("uint8", "v"),
            ("bytes32", "r"),
            ("bytes32", "s"),
            ("uint64", "nonce"),
            ("address", "implementation"),
        ],
    },
    Struct {
        name: "DirEntry",
        fields: &[
            ("string", "errorMessage"),
            ("string", "path"),
            ("uint64", "depth"),
            ("bool", "isDir"),
            ("bool", "isSymlink"),
        ],
    },
    Struct {
        name: "FsMetadata",
        fields: &[
            ("bool", "isDir"),
            ("bool", "isSymlink"),
            ("uint256", "length"),
            ("bool", "readOnly"),
            ("uint256", "modified"),
            ("uint256", "accessed"),
            ("uint256", "created"),
        ],
    },
    Struct { name: "Rpc", fields: &[("string", "key"), ("string", "url")] },
    Struct {
        name: "Chain",
        fields: &[("string", "name"), ("uint256", "chainId"), ("string", "chainAlias"), ("string", "rpcUrl")],
    },
    Struct {
        name: "EthGetLogs",
        fields: &[
            ("address", "emitter"),
            ("bytes32[]", "topics"),
            ("bytes", "data"),
            ("bytes32", "blockHash"),
            ("uint64", "blockNumber"),
            ("bytes32", "transactionHash"),
            ("uint64", "transactionIndex"),
            ("uint256", "logIndex"),
            ("bool", "removed"),
        ],
    },
    Struct { name: "ChainInfo", fields: &[("uint256", "forkId"), ("uint256", "chainId")] },
    Struct {
        name: "StorageAccess",
        fields: &[
            ("address", "account"),
            ("bytes32", "slot"),
            ("bool", "isWrite"),
            ("bytes32", "previousValue"),
            ("bytes32", "newValue"),
            ("bool", "reverted"),
        ],
    },
    Struct {
        name: "AccountAccess",
        fields: &[
            ("ChainInfo", "chainInfo"),
            ("uint8", "kind"),
            ("address", "account"),
            ("address", "accessor"),
            ("bool", "initialized"),
            ("uint256", "oldBalance"),
            ("uint256", "newBalance"),
            ("bytes", "deployedCode"),
            ("uint256", "value"),
            ("bytes", "data"),
            ("bool", "reverted"),
            ("StorageAccess[]", "storageAccesses"),
            ("uint64", "depth"),
            ("uint64", "oldNonce"),
            ("uint64", "newNonce"),
        ],
    },
    Struct {
        name: "Gas",
        fields: &[
            ("uint64", "gasLimit"),
            ("uint64", "gasTotalUsed"),
            ("uint64", "gasMemoryUsed"),
            ("int64", "gasRefunded"),
            ("uint64", "gasRemaining"),
        ],
    },
];

/// Enums, which are `uint8` in the ABI.
const ENUMS: &[&str] = &["ForgeContext"];

/// The ABI type of a struct or enum name without an array suffix.
fn known(name: &str) -> Option<String> {
    if ENUMS.contains(&name) {
        return Some("uint8".to_owned());
    }
    let found = STRUCTS.iter().find(|known| known.name == name)?;
    let types: Vec<&str> = found.fields.iter().map(|(kind, _)| *kind).collect();
    Some(format!("({})", types.join(",")))
}

/// The canonical signature, from which the selector is computed.
pub(super) fn expanded(signature: &str) -> String {
    let Some((name, parameters)) = signature.split_once('(') else { return signature.to_owned() };
    let parameters = parameters.trim_end_matches(')').split(',');
    let types = parameters.map(|kind| {
        let base = kind.trim_end_matches("[]");
        known(base).map_or_else(|| kind.to_owned(), |known| format!("{known}{}", &kind[base.len()..]))
    });
    format!("{name}({})", types.collect::<Vec<_>>().join(","))
}

/// The type to use in a declaration: enums become `uint8`.
pub(super) fn declared(kind: &str) -> &str {
    if ENUMS.contains(&kind) { "uint8" } else { kind }
}

/// The Solidity definitions of the struct that a type names and of the structs in it.
pub(super) fn definitions(kind: &str) -> Vec<String> {
    let base = kind.trim_end_matches("[]");
    let Some(found) = STRUCTS.iter().find(|known| known.name == base) else { return Vec::new() };
    let fields: Vec<String> = found.fields.iter().map(|(kind, name)| format!("{kind} {name};")).collect();
    let nested = found.fields.iter().flat_map(|(kind, _)| definitions(kind));
    nested.chain([format!("struct {base} {{ {} }}", fields.join(" "))]).collect()
}

/// Whether a type needs a data location.
pub(super) fn is_in_memory(kind: &str) -> bool {
    let is_struct = STRUCTS.iter().any(|known| known.name == kind.trim_end_matches("[]"));
    is_struct || kind.ends_with(']') || matches!(kind, "string" | "bytes")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_expanded() {
        assert_eq!(expanded("sign(Wallet,bytes32)"), "sign((address,uint256,uint256,uint256),bytes32)");
        assert_eq!(expanded("assumeNoRevert(PotentialRevert[])"), "assumeNoRevert((address,bool,bytes)[])");
        assert_eq!(expanded("isContext(ForgeContext)"), "isContext(uint8)");
        assert_eq!(expanded("record()"), "record()");
    }
}
