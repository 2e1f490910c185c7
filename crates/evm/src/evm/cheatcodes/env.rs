//! Cheatcodes that read environment variables. `setEnv` changes the state of the test, never the process.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    fork::{hide_key, uses_forks},
    returns,
    text::parse,
};
use crate::evm::cheatcode_state::MAX_NAMED;
use alloy_dyn_abi::{DynSolType, DynSolValue};
use bellwether_source::{project::HostInput, secrets};
use std::{borrow::Cow, sync::Arc};

/// The longest variable name or value, in bytes. Heuristic.
const MAX_VARIABLE: usize = 1 << 14;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Environment",
    about: "In a trusted workspace (`--trust`), tests read the process environment and `.env`. Otherwise a test \
            that needs one of those variables is not run. \
            Keys, mnemonics and tokens are [masked](secrets.md) in all output.",
    cheatcodes: &[
        supported("setEnv(string,string)", "", set, "Sets a variable, for this test only."),
        supported("envExists(string)", "bool", exists, "Whether a variable is set."),
        supported("envBool(string)", "bool", |call, a| one(call, a, &DynSolType::Bool), ONE),
        supported("envUint(string)", "uint256", |call, a| one(call, a, &DynSolType::Uint(256)), ONE),
        supported("envInt(string)", "int256", |call, a| one(call, a, &DynSolType::Int(256)), ONE),
        supported("envAddress(string)", "address", |call, a| one(call, a, &DynSolType::Address), ONE),
        supported("envBytes32(string)", "bytes32", |call, a| one(call, a, &DynSolType::FixedBytes(32)), ONE),
        supported("envString(string)", "string", |call, a| one(call, a, &DynSolType::String), ONE),
        supported("envBytes(string)", "bytes", |call, a| one(call, a, &DynSolType::Bytes), ONE),
        supported("envBool(string,string)", "bool[]", |call, a| list(call, a, &DynSolType::Bool), LIST),
        supported("envUint(string,string)", "uint256[]", |call, a| list(call, a, &DynSolType::Uint(256)), LIST),
        supported("envInt(string,string)", "int256[]", |call, a| list(call, a, &DynSolType::Int(256)), LIST),
        supported("envAddress(string,string)", "address[]", |call, a| list(call, a, &DynSolType::Address), LIST),
        supported("envBytes32(string,string)", "bytes32[]", |call, a| list(call, a, &DynSolType::FixedBytes(32)), LIST),
        supported("envString(string,string)", "string[]", |call, a| list(call, a, &DynSolType::String), LIST),
        supported("envBytes(string,string)", "bytes[]", |call, a| list(call, a, &DynSolType::Bytes), LIST),
        supported("envOr(string,bool)", "bool", |call, a| one_or(call, a, &DynSolType::Bool), OR),
        supported("envOr(string,uint256)", "uint256", |call, a| one_or(call, a, &DynSolType::Uint(256)), OR),
        supported("envOr(string,int256)", "int256", |call, a| one_or(call, a, &DynSolType::Int(256)), OR),
        supported("envOr(string,address)", "address", |call, a| one_or(call, a, &DynSolType::Address), OR),
        supported("envOr(string,bytes32)", "bytes32", |call, a| one_or(call, a, &DynSolType::FixedBytes(32)), OR),
        supported("envOr(string,string)", "string", |call, a| one_or(call, a, &DynSolType::String), OR),
        supported("envOr(string,bytes)", "bytes", |call, a| one_or(call, a, &DynSolType::Bytes), OR),
        supported("envOr(string,string,bool[])", "bool[]", |call, a| list_or(call, a, &DynSolType::Bool), OR_LIST),
        supported(
            "envOr(string,string,uint256[])",
            "uint256[]",
            |call, a| list_or(call, a, &DynSolType::Uint(256)),
            OR_LIST,
        ),
        supported(
            "envOr(string,string,int256[])",
            "int256[]",
            |call, a| list_or(call, a, &DynSolType::Int(256)),
            OR_LIST,
        ),
        supported(
            "envOr(string,string,address[])",
            "address[]",
            |call, a| list_or(call, a, &DynSolType::Address),
            OR_LIST,
        ),
        supported(
            "envOr(string,string,bytes32[])",
            "bytes32[]",
            |call, a| list_or(call, a, &DynSolType::FixedBytes(32)),
            OR_LIST,
        ),
        supported(
            "envOr(string,string,string[])",
            "string[]",
            |call, a| list_or(call, a, &DynSolType::String),
            OR_LIST,
        ),
        supported("envOr(string,string,bytes[])", "bytes[]", |call, a| list_or(call, a, &DynSolType::Bytes), OR_LIST),
        supported("resolveEnv(string)", "string", resolve, "Replaces each `${NAME}` in a string."),
        supported("isContext(ForgeContext)", "bool", is_context, "Whether it is a test, or `forge test`."),
    ],
};

const ONE: &str = "The value of a variable.";
const LIST: &str = "An array in a variable, split at a delimiter.";
const OR: &str = "The default applies if the variable is missing or does not parse.";
const OR_LIST: &str = "An array in a variable, or else the default.";

fn set(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (name, value) = (arguments.text(0)?, arguments.text(1)?);
    ensure(!name.is_empty(), "environment variable key can't be empty")?;
    ensure(!name.contains('='), "environment variable key can't contain equal sign `=`")?;
    ensure(!name.contains('\0'), "environment variable key can't contain NUL character `\\0`")?;
    ensure(!value.contains('\0'), "environment variable value can't contain NUL character `\\0`")?;
    ensure(name.len() <= MAX_VARIABLE && value.len() <= MAX_VARIABLE, "the variable is longer than 16 KiB")?;
    let environment = &mut call.cheats.state_mut().environment;
    ensure(environment.len() < MAX_NAMED || environment.contains_key(name.as_ref()), "too many variables are set")?;
    Arc::make_mut(environment).insert(name.into_owned(), value.into_owned());
    Ok(returns::nothing())
}

fn exists(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let name = arguments.text(0)?;
    ensure_not_withheld(call, &name)?;
    Ok(returns::boolean(variable(call, &name).is_ok()))
}

/// A test that went on without a variable which is set could end otherwise than under forge.
fn ensure_not_withheld(call: &CheatCall<'_>, name: &str) -> Result<(), CheatError> {
    if call.chain().withheld.contains(name) && !call.cheats.state().environment.contains_key(name) {
        return Err(needs_trust(name));
    }
    Ok(())
}

fn needs_trust(name: &str) -> CheatError {
    CheatError::Unsupported(
        format!("`{name}` is read only in a trusted workspace{}", bellwether_fork::fork::TRUST_REMEDY).into(),
    )
}

fn variable<'a>(call: &'a CheatCall<'_>, name: &str) -> Result<Cow<'a, str>, CheatError> {
    let host = call.chain().host.as_deref();
    if let Some(value) = call.cheats.state().environment.get(name) {
        return Ok(value.into());
    }
    if let Some(host) = host {
        host.reads.record(HostInput::Variable(name.to_owned()));
    }
    match host.and_then(|host| host.variables.get(name)) {
        Some(value) => match hide_key(call, value).filter(|_| uses_forks(call)) {
            Some(url) => Ok(url.into()),
            None => {
                record_secrets(call, name, value);
                Ok(value.into())
            }
        },
        None if host.is_some() => Err(CheatError::new(format!("environment variable {name:?} not found"))),
        None => Err(needs_trust(name)),
    }
}

fn record_secrets(call: &CheatCall<'_>, name: &str, value: &str) {
    let build = call.build();
    let sources = build.into_iter().flat_map(|build| &build.sources).map(|source| &*source.text);
    secrets::record_read(name, value, build.map_or("", |build| &build.id), sources);
}

/// Reads a variable without a default. In fork tests, an unset variable usually means missing configuration, not a bug.
fn required<'a>(call: &'a CheatCall<'_>, name: &str) -> Result<Cow<'a, str>, CheatError> {
    variable(call, name).map_err(|error| match error {
        CheatError::Message(unset) if uses_forks(call) => {
            CheatError::Unset(format!("{unset}; export it, or add it to `.env`").replace('"', "`"))
        }
        other => other,
    })
}

/// The error names the variable and leaves out its value, which may be a secret.
fn read(name: &str, text: &str, kind: &DynSolType) -> Result<DynSolValue, CheatError> {
    parse(text, kind).map_err(|_| CheatError::new(format!("failed parsing ${name} as type `{kind}`")))
}

fn one(call: &mut CheatCall<'_>, arguments: Arguments<'_>, kind: &DynSolType) -> Answer {
    let name = arguments.text(0)?;
    Ok(read(&name, required(call, &name)?.trim(), kind)?.abi_encode().into())
}

fn list(call: &mut CheatCall<'_>, arguments: Arguments<'_>, kind: &DynSolType) -> Answer {
    let (name, delimiter) = (arguments.text(0)?, arguments.text(1)?);
    let text = variable(call, &name)?;
    let mut parts = text.split(&*delimiter).map(str::trim).peekable();
    let values = match parts.peek() {
        Some(&"") => Vec::new(),
        _ => parts.map(|part| read(&name, part, kind)).collect::<Result<_, _>>()?,
    };
    Ok(DynSolValue::Array(values).abi_encode().into())
}

fn one_or(call: &mut CheatCall<'_>, arguments: Arguments<'_>, kind: &DynSolType) -> Answer {
    let name = arguments.text(0)?;
    ensure_not_withheld(call, &name)?;
    let value = variable(call, &name).and_then(|text| read(&name, text.trim(), kind));
    value.map(|value| value.abi_encode().into()).or_else(|_| match kind {
        DynSolType::String | DynSolType::Bytes => arguments.bytes(1).map(returns::bytes),
        _ => arguments.word(1).map(returns::word),
    })
}

fn list_or(call: &mut CheatCall<'_>, arguments: Arguments<'_>, kind: &DynSolType) -> Answer {
    ensure_not_withheld(call, &arguments.text(0)?)?;
    list(call, arguments, kind).or_else(|_| match kind {
        DynSolType::String | DynSolType::Bytes => arguments.many(2).map(returns::many),
        _ => Ok(returns::list(arguments.words(2)?.into_iter())),
    })
}

fn resolve(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let text = arguments.text(0)?;
    let (mut resolved, mut rest) = (String::new(), &*text);
    while let Some((before, after)) = rest.split_once("${")
        && let Some((name, after)) = after.split_once('}')
    {
        resolved.extend([before, &variable(call, name.trim())?]);
        ensure(resolved.len() <= 1 << 20, "the string would be longer than 1 MiB")?;
        rest = after;
    }
    Ok(returns::text(&(resolved + rest)))
}

/// True for the contexts 0 (`TestGroup`) and 1 (`Test`).
fn is_context(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::boolean(arguments.u64(0)? <= 1))
}
