//! Puts signature placeholders into the arguments of a call, and signers into a setup.

use super::{
    calls::CallTable,
    leaves::addresses_mut,
    setup::{Setup, SetupStep},
    transaction::Transaction,
    types::{Parameter, Type},
    value::Value,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::signatures::{PLACEHOLDER_S, PLACEHOLDER_V, SIGNERS, has_placeholder, placeholder_r};
use bellwether_source::names;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// Whether these parameters hold a signature, by their types or names.
pub fn takes_signature(parameters: &[Parameter]) -> bool {
    split_at(parameters).is_some()
        || parameters.iter().any(|it| match element(&it.ty) {
            Type::Tuple { fields, .. } => takes_signature(fields),
            ty => *ty == Type::Bytes && is_named_signature(it),
        })
}

fn element(ty: &Type) -> &Type {
    if let Type::Array(inner) | Type::FixedArray(inner, _) = ty { element(inner) } else { ty }
}

fn is_named_signature(parameter: &Parameter) -> bool {
    names::SIGNATURES.is_in(&parameter.name)
}

/// The positions of `r` and `v` in `(v, r, s)`, `(r, s, v)` or `(r, vs)`. Each may be an array.
fn split_at(parameters: &[Parameter]) -> Option<(usize, Option<usize>)> {
    (0..parameters.len()).rev().find_map(|r| {
        let like_r = |leaf: Type| match parameters[r].ty {
            Type::Array(_) => Type::Array(leaf.into()),
            Type::FixedArray(_, length) if length <= SIGNERS.len() => Type::FixedArray(leaf.into(), length),
            _ => leaf,
        };
        let is = |at: usize, leaf: Type| parameters.get(at).is_some_and(|parameter| parameter.ty == like_r(leaf));
        let v = [r.wrapping_sub(1), r + 2].into_iter().find(|at| is(*at, Type::Uint(8)));
        let is_pair = is(r, Type::FixedBytes(32)) && is(r + 1, Type::FixedBytes(32));
        (is_pair && (v.is_some() || parameters[r + 1].name.trim_matches('_') == "vs")).then_some((r, v))
    })
}

/// Puts placeholders into the arguments that may hold a signature, and usually sets one address argument to the signer.
pub(super) fn sign<R: Rng + ?Sized>(rng: &mut R, parameters: &[Parameter], values: &mut [Value]) {
    if fill(rng, parameters, values, 0) && rng.random_ratio(2, 3) {
        let mut addresses: Vec<_> = values.iter_mut().flat_map(addresses_mut).collect();
        let at = if rng.random() { 0 } else { rng.random_range(0..addresses.len().max(1)) };
        if let Some(address) = addresses.get_mut(at) {
            **address = SIGNERS[0].address;
        }
    }
}

fn fill<R: Rng + ?Sized>(rng: &mut R, parameters: &[Parameter], values: &mut [Value], signer: u8) -> bool {
    if let Some((r, v)) = split_at(parameters) {
        let count =
            if matches!(parameters[r].ty, Type::Array(_)) { rng.random_range(1..=SIGNERS.len() as u8) } else { 1 };
        let part = |item: &dyn Fn(u8) -> Value| match parameters[r].ty {
            Type::Array(_) => Value::Array((0..count).map(item).collect()),
            Type::FixedArray(_, length) => Value::FixedArray((0..length as u8).map(item).collect()),
            _ => item(signer),
        };
        values[r] = part(&|signer| Value::FixedBytes(placeholder_r(signer, 0), 32));
        values[r + 1] = part(&|_| Value::FixedBytes(PLACEHOLDER_S, 32));
        v.into_iter().for_each(|v| values[v] = part(&|_| Value::Uint(U256::from(PLACEHOLDER_V), 8)));
        return true;
    }
    let (is_known, mut signed) = (takes_signature(parameters), false);
    for (serial, (parameter, value)) in (0..=u8::MAX).zip(parameters.iter().zip(values)) {
        let is_bytes = *element(&parameter.ty) == Type::Bytes;
        if !is_bytes || is_named_signature(parameter) || !is_known && rng.random_ratio(1, 4) {
            signed |= fill_value(rng, &parameter.ty, value, (signer, serial));
        }
    }
    signed
}

fn fill_value<R: Rng + ?Sized>(rng: &mut R, ty: &Type, value: &mut Value, (signer, serial): (u8, u8)) -> bool {
    let packed = |signer| packed_placeholder(signer, serial);
    match (ty, value) {
        (Type::Bytes, Value::Bytes(bytes)) => {
            *bytes = match rng.random_range(0..8) {
                1 => packed(signer)[..64].to_vec(),
                count @ (2 | 3) => (0..count).flat_map(packed).collect(),
                _ => packed(signer),
            };
            true
        }
        (Type::Tuple { fields, .. }, Value::Tuple(items)) => fill(rng, fields, items, signer),
        (Type::Array(inner) | Type::FixedArray(inner, _), Value::Array(items) | Value::FixedArray(items)) => {
            let signers = (0..SIGNERS.len() as u8).zip(items);
            signers.fold(false, |any, (signer, item)| fill_value(rng, inner, item, (signer, serial)) | any)
        }
        _ => false,
    }
}

fn packed_placeholder(signer: u8, serial: u8) -> Vec<u8> {
    [&placeholder_r(signer, serial)[..], &PLACEHOLDER_S[..], &[PLACEHOLDER_V]].concat()
}

impl Transaction {
    /// If the function takes a signature, has the first signer sign, and passes that signer as the first address.
    pub fn sign_plainly(&mut self, calls: &CallTable) {
        let parameters = &calls.function(self.call).inputs;
        if !takes_signature(parameters) {
            return;
        }
        fill(&mut ChaCha8Rng::seed_from_u64(0), parameters, &mut self.arguments, 0);
        for (serial, (parameter, value)) in (0..=u8::MAX).zip(parameters.iter().zip(&mut self.arguments)) {
            if parameter.ty == Type::Bytes && is_named_signature(parameter) {
                *value = Value::Bytes(packed_placeholder(0, serial));
            }
        }
        self.arguments.iter_mut().flat_map(addresses_mut).take(1).for_each(|it| *it = SIGNERS[0].address);
    }

    /// Whether the transaction carries a signature, which implies the signer's consent.
    pub fn is_signed(&self, calls: &CallTable) -> bool {
        has_placeholder(&self.calldata(calls))
    }
}

impl Setup {
    /// The setup in which the first signer replaces `owner`, and the signers replace `accounts` in lists.
    pub fn with_signers(&self, owner: Address, accounts: &[Address]) -> Option<Self> {
        let mut steps = self.steps().to_vec();
        for step in &mut steps {
            let (sender, arguments) = match step {
                SetupStep::Deploy(it) => (&mut it.sender, &mut it.arguments),
                SetupStep::Call(it) => (&mut it.sender, &mut it.arguments),
            };
            for list in
                arguments.iter_mut().filter(|argument| matches!(argument, Value::Array(_) | Value::FixedArray(_)))
            {
                let members = addresses_mut(list).into_iter().filter(|address| accounts.contains(address));
                members.zip(&*SIGNERS).for_each(|(member, signer)| *member = signer.address);
            }
            let all = arguments.iter_mut().flat_map(addresses_mut).chain([sender]);
            all.filter(|it| **it == owner).for_each(|it| *it = SIGNERS[0].address);
        }
        Self::new(steps)
    }
}
