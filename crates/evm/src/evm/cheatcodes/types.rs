//! Parses the type descriptions that tests pass to cheatcodes. A short description can stand for a huge type, so sizes are
//! checked before a type is expanded or decoded.

use super::error::{CheatError, ensure};
use alloy_dyn_abi::{DynSolType, DynSolValue, Resolver, TypeDef};

const MAX_TEXT: usize = 1 << 14;
const MAX_DEPTH: usize = 64;
/// The most fields and fixed-array elements in an expanded type.
const MAX_FIELDS: usize = 1 << 16;
const TOO_LARGE: &str = "the type is recursive, nests more than 64 levels, or has more than 65,536 fields";

/// A Solidity type, or the first struct of an EIP-712 `encodeType` string.
pub(super) fn parse(description: &str) -> Result<DynSolType, CheatError> {
    let name = description.split('(').next().unwrap_or_default().trim();
    if description.contains('(') && !matches!(name, "" | "tuple") {
        return resolve(&resolver(description)?, name);
    }
    ensure(description.matches(['[', '(']).count() <= MAX_DEPTH, TOO_LARGE)?;
    bounded(DynSolType::parse(description).map_err(CheatError::context("invalid type"))?)
}

/// The structs of an `encodeType` string.
pub(super) fn resolver(description: &str) -> Result<Resolver, CheatError> {
    ensure(description.len() <= MAX_TEXT, "the type description is longer than 16 KiB")?;
    let mut resolver = Resolver::default();
    resolver.ingest_string(description).map_err(CheatError::context("invalid type"))?;
    Ok(resolver)
}

/// Expands one struct.
pub(super) fn resolve(resolver: &Resolver, name: &str) -> Result<DynSolType, CheatError> {
    let structs = resolver.linearize(name).map_err(CheatError::context("invalid type"))?;
    ensure(fits(&structs, name, 0, &mut 0), TOO_LARGE)?;
    bounded(resolver.resolve(name).map_err(CheatError::context("invalid type"))?)
}

pub(super) fn decode(kind: &DynSolType, data: &[u8]) -> Result<DynSolValue, CheatError> {
    kind.abi_decode(data).map_err(CheatError::context("the data does not match the type"))
}

fn fits(structs: &[&TypeDef], name: &str, depth: usize, seen: &mut usize) -> bool {
    *seen += 1;
    let fields = structs.iter().find(|it| it.type_name() == name).map_or(&[][..], |it| it.props());
    depth <= MAX_DEPTH
        && *seen <= MAX_FIELDS
        && fields.iter().all(|field| {
            fits(structs, field.root_type_name(), depth + 1 + field.type_name().matches('[').count(), seen)
        })
}

fn bounded(kind: DynSolType) -> Result<DynSolType, CheatError> {
    ensure(fields(&kind) <= MAX_FIELDS, TOO_LARGE).map(|()| kind)
}

fn fields(kind: &DynSolType) -> usize {
    match kind {
        DynSolType::Array(item) => fields(item),
        DynSolType::FixedArray(item, length) => fields(item).saturating_mul(*length),
        DynSolType::Tuple(tuple) | DynSolType::CustomStruct { tuple, .. } => {
            tuple.iter().map(fields).fold(1, usize::saturating_add)
        }
        _ => 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn huge_types_are_rejected() {
        let doubling: String = (0..40).map(|n| format!("S{n}(S{0} a,S{0} b)", n + 1)).collect();
        for text in [doubling + "S40(bool a)", "bool[99999][99999]".into(), format!("bool{}", "[]".repeat(999))] {
            assert_eq!(parse(&text), Err(CheatError::new(TOO_LARGE)));
        }
        assert!(parse("A(A[] children)").is_err());
        assert_eq!(parse("A(B[2] b)B(bool c)").map(|kind| fields(&kind)), Ok(5));
    }
}
