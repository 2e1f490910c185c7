//! Cheatcodes that hash typed data (EIP-712).

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    host, returns, types,
};
use alloy_dyn_abi::{Eip712Types, TypedData, eip712_parser::EncodeType};
use alloy_primitives::keccak256;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "EIP-712",
    about: "A type is a definition such as `Mail(address to,string text)`, or a name in the output of \
            `forge bind-json`. That file is `bind_json.out` of `foundry.toml` unless the first argument names another.",
    cheatcodes: &[
        supported("eip712HashType(string)", "bytes32", hash_type::<0>, "The `typeHash` of a type."),
        supported("eip712HashType(string,string)", "bytes32", hash_type::<1>, ""),
        supported("eip712HashStruct(string,bytes)", "bytes32", hash_struct::<0>, "The `hashStruct` of encoded data."),
        supported("eip712HashStruct(string,string,bytes)", "bytes32", hash_struct::<1>, ""),
        supported("eip712HashTypedData(string)", "bytes32", hash_typed_data, "The digest of typed data in JSON."),
    ],
};

/// The canonical definition of the type in argument `index`.
fn definition(call: &mut CheatCall<'_>, arguments: Arguments<'_>, index: usize) -> Result<String, CheatError> {
    let name = arguments.text(index)?;
    if name.contains('(') {
        types::resolver(&name)?;
        return EncodeType::parse(&name).and_then(|it| it.canonicalize()).map_err(CheatError::context("invalid type"));
    }
    let file = match index {
        0 => host::access(call)?.json_bindings.clone().unwrap_or_else(|| "utils/JsonBindings.sol".into()),
        _ => arguments.text(0)?.into_owned(),
    };
    let bindings = host::read_text(call, &file)?;
    let found =
        bindings.split_once(&format!("string constant schema_{name} =")).and_then(|(_, rest)| rest.split('"').nth(1));
    found.map(str::to_owned).ok_or_else(|| CheatError::new(format!("'{name}' not found in '{file}'.")))
}

fn hash_type<const TYPE: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::b256(keccak256(definition(call, arguments, TYPE)?)))
}

fn hash_struct<const TYPE: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let definition = definition(call, arguments, TYPE)?;
    let value = types::decode(&types::parse(&definition)?, arguments.bytes(TYPE + 1)?)?;
    types::resolver(&definition)?
        .eip712_data_word(&value)
        .map(returns::b256)
        .map_err(CheatError::context("invalid data"))
}

fn hash_typed_data(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let data: TypedData =
        serde_json::from_str(&arguments.text(0)?).map_err(CheatError::context("invalid typed data"))?;
    ensure(Eip712Types::from(&data.resolver).len() <= 256, "there are more than 256 types")?;
    if data.primary_type != "EIP712Domain" {
        types::resolve(&data.resolver, &data.primary_type)?;
    }
    data.eip712_signing_hash().map(returns::b256).map_err(CheatError::context("invalid typed data"))
}
