//! Reads JSON and TOML into one kind of tree, and selects values in it by path.

use crate::evm::cheatcodes::error::{CheatError, ensure};
use serde_json::{Number, Value};
use toml::de::{DeTable, DeValue};

/// A parser of documents.
pub(super) type Format = fn(&str) -> Result<Value, CheatError>;

pub(super) fn json(text: &str) -> Result<Value, CheatError> {
    serde_json::from_str(text).map_err(CheatError::context("failed parsing JSON"))
}

pub(super) fn toml(text: &str) -> Result<Value, CheatError> {
    from_table(DeTable::parse(text).map_err(CheatError::context("failed parsing TOML"))?.get_ref())
}

/// Keeps the keys in the order of the document.
fn from_table(table: &DeTable<'_>) -> Result<Value, CheatError> {
    let mut entries: Vec<_> = table.iter().collect();
    entries.sort_by_key(|(key, _)| key.span().start);
    entries.into_iter().map(|(key, value)| Ok((key.get_ref().to_string(), from_toml(value.get_ref())?))).collect()
}

fn from_toml(value: &DeValue<'_>) -> Result<Value, CheatError> {
    Ok(match value {
        // TOML has no null, so forge spells it as a string.
        DeValue::String(text) if text == "null" => Value::Null,
        DeValue::String(text) => text.as_ref().into(),
        DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix())
            .map_err(CheatError::context("failed parsing TOML"))?
            .into(),
        DeValue::Float(number) => {
            let number: f64 = number.as_str().parse().map_err(CheatError::context("failed parsing TOML"))?;
            Number::from_f64(number).map_or_else(|| number.to_string().into(), Value::Number)
        }
        DeValue::Boolean(value) => (*value).into(),
        DeValue::Datetime(time) => time.to_string().into(),
        DeValue::Array(items) => items.iter().map(|item| from_toml(item.get_ref())).collect::<Result<_, _>>()?,
        DeValue::Table(table) => from_table(table)?,
    })
}

/// The values at a JSONPath, whose leading `$` is optional.
pub(super) fn select<'a>(root: &'a Value, path: &str) -> Result<Vec<&'a Value>, CheatError> {
    // Each descent and each union multiplies the number of results.
    let is_bounded = path.len() <= 1_024 && path.matches("..").count() <= 2 && path.matches(',').count() <= 16;
    ensure(is_bounded, "the path has more than 1,024 bytes, two `..` or 16 commas")?;
    let path = format!("${}", if path == "." { "" } else { path.strip_prefix('$').unwrap_or(path) });
    // The library panics on some paths that it parses, such as a slice with a step of zero.
    let selected = std::panic::catch_unwind(|| jsonpath_lib::select(root, &path));
    let selected = selected.map_err(|_| CheatError::new(format!("the path {path:?} cannot be evaluated")))?;
    selected.map_err(CheatError::context("failed selecting from JSON"))
}
