//! Medusa's `constructorArgs`: values by parameter name, in which `DeployedContract:Name` is the address of another target.

use crate::input::{Instance, Parameter, Type, Value};
use alloy_dyn_abi::DynSolType;
use serde_json::Value as Json;

/// The values of `parameters` in an object. The error names the parameter.
pub(super) fn read(object: &Json, parameters: &[Parameter], instances: &[Instance]) -> Result<Vec<Value>, String> {
    let read = |Parameter { name, ty }: &Parameter| {
        let value = object.get(name).and_then(|json| value(json, ty, instances)).filter(|value| ty.accepts(value));
        value.ok_or_else(|| format!("`{name}` needs a value of type `{ty}`"))
    };
    parameters.iter().map(read).collect()
}

fn value(json: &Json, ty: &Type, instances: &[Instance]) -> Option<Value> {
    let items = |inner| json.as_array()?.iter().map(|item| value(item, inner, instances)).collect::<Option<_>>();
    match ty {
        Type::Tuple { fields, .. } => read(json, fields, instances).ok().map(Value::Tuple),
        Type::Array(inner) => items(inner).map(Value::Array),
        Type::FixedArray(inner, _) => items(inner).map(Value::FixedArray),
        Type::String => Some(Value::String(json.as_str()?.to_owned())),
        Type::Address | Type::Contract { .. } => match json.as_str()?.strip_prefix("DeployedContract:") {
            Some(name) => instances
                .iter()
                .find(|instance| instance.contract == name)
                .map(|instance| Value::Address(instance.address)),
            None => format!("{:0>40}", json.as_str()?.trim_start_matches("0x")).parse().ok().map(Value::Address),
        },
        _ => DynSolType::parse(&ty.to_string()).ok()?.coerce_str(json.as_str()?).ok(),
    }
}
