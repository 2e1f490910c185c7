//! Cheatcodes that report the emulated Foundry version.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    returns,
};
use alloy_primitives::{I256, U256};
use semver::Version;
use std::cmp::Ordering;

/// The version, and thus the defaults, for a project that pins none.
const RELEASE: Version = Version::new(1, 7, 1);

/// The commit, build time and profile of that release.
const BUILD: &str = "4072e48705.1778226655.dist";

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Versions",
    about: "The release is the one that the project [pins](properties.md#the-forge-version), or else 1.7.1.",
    cheatcodes: &[
        supported("getFoundryVersion()", "string", version, "The release, followed by build metadata."),
        supported(
            "foundryVersionCmp(string)",
            "int256",
            compare,
            "-1, 0 or 1: the release is older than another one, the same, or newer.",
        ),
        supported(
            "foundryVersionAtLeast(string)",
            "bool",
            at_least,
            "Whether the release is at least as new as another one.",
        ),
    ],
};

fn release(call: &CheatCall<'_>) -> Version {
    call.chain().forge_version.clone().unwrap_or(RELEASE)
}

fn version(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let release = release(call);
    let build = if release == RELEASE { BUILD } else { "0000000000.0.dist" };
    Ok(returns::text(&format!("{release}+{build}")))
}

fn order(call: &CheatCall<'_>, arguments: Arguments<'_>) -> Result<Ordering, CheatError> {
    let text = arguments.text(0)?;
    let other = Version::parse(&text).map_err(|error| CheatError::new(format!("invalid version {text:?}: {error}")))?;
    ensure(other.pre.is_empty() && other.build.is_empty(), "the version may have no pre-release or build part")?;
    Ok(release(call).cmp(&other))
}

fn compare(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let order = match order(call, arguments)? {
        Ordering::Less => I256::MINUS_ONE,
        Ordering::Equal => I256::ZERO,
        Ordering::Greater => I256::ONE,
    };
    Ok(returns::word(order.into_raw()))
}

fn at_least(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::word(U256::from(order(call, arguments)?.is_ge())))
}
