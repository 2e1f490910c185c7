//! Sealed JSON has a reference in place of each fragment of a secret, so a stored call can be replayed by a process that
//! has the same variable. Stored files hold this syntax:
//!
//! ```text
//! [secret API_KEY#3fa2c1d0 text-bytes 0..64]                  variable, tag, spelling and its range
//! [secret PRIVATE_KEY#91be07aa hex 24..64 upper]              the same in upper or lower case
//! [secret MNEMONIC#5d0c41e9 decimal 0..77 english m/44'/0/3]  a derived key
//! [decimal 4265[secret …]]  [negated …]                       the digits of a word, or of its negation
//! ```
//!
//! Only a reference with the right tag is resolved, so a file from elsewhere cannot ask for an arbitrary variable.

use super::{
    index::Fragment,
    known::{add, in_environment, known},
    masking::{Leak, replace, replace_strings, spliced},
    secret::{Derivation, Secret, plain_name},
};
use alloy_primitives::U256;
use regex::{Captures, Regex};
use serde_json::Value;
use std::{borrow::Cow, sync::LazyLock};

static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    let secret = r"(?<name>[0-9A-Za-z_]+)#(?<tag>[0-9a-f]{8})";
    let part = r"(?<spelling>[a-z-]+) (?<start>[0-9]+)\.\.(?<end>[0-9]+)(?: (?<case>upper|lower))?";
    let derivation = r"(?: (?<language>[a-z_]+) (?<path>[^ \]]*)/(?<index>[0-9]+))?";
    Regex::new(&format!(r"\[secret {secret} {part}{derivation}\]")).expect("a valid pattern")
});
static NUMBER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\[(?<kind>decimal|negated) (?<hex>[0-9a-f]{64})\]").expect("a valid pattern"));

/// Derives a private key from a mnemonic.
type Derive = fn(&str, &Derivation) -> Option<U256>;

/// A sealed secret that this process cannot read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("needs the secret in `{0}`, which is unset or has changed; set it as it was, and trust the workspace")]
pub struct MissingSecret(String);

/// Replaces the secrets in each string with references.
pub fn seal(json: &mut Value) {
    if known().is_some() {
        replace_strings(json, &[], &mut sealed);
    }
}

/// Whether a string in this value has a reference.
pub fn is_sealed(json: &Value) -> bool {
    match json {
        Value::String(text) => text.contains("[secret ") && REFERENCE.is_match(text),
        Value::Array(items) => items.iter().any(is_sealed),
        Value::Object(fields) => fields.values().any(is_sealed),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Undoes [`seal`]. The secrets are masked from then on.
///
/// # Errors
///
/// If no trusted project has one of the variables with the same value.
pub fn unseal(json: &Value, derive: Derive) -> Result<Cow<'_, Value>, MissingSecret> {
    if !is_sealed(json) {
        return Ok(Cow::Borrowed(json));
    }
    let mut json = json.clone();
    let mut missing = None;
    replace_strings(&mut json, &[], &mut |text| {
        let resolved = REFERENCE.replace_all(text, |reference: &Captures<'_>| {
            resolve(reference, derive).unwrap_or_else(|| {
                missing = Some(MissingSecret(reference["name"].to_owned()));
                String::new()
            })
        });
        NUMBER.replace_all(&resolved, digits).into_owned().into()
    });
    missing.map_or(Ok(Cow::Owned(json)), Err)
}

fn sealed(text: &str) -> Cow<'_, str> {
    replace(text, |leak| match leak {
        Leak::Fragment(fragment) => reference(text, fragment),
        Leak::Number { is_negative, hex, fragments, .. } => {
            let word = spliced(hex, fragments.iter().map(|it| (it.range.clone(), reference(hex, it))));
            format!("[{} {word}]", if *is_negative { "negated" } else { "decimal" })
        }
    })
}

fn reference(text: &str, fragment: &Fragment<'_>) -> String {
    let Fragment { range, secret, spelling, offset } = fragment;
    let (found, end) = (&text[range.clone()], offset + range.len());
    // An address with a checksum has mixed case, and parses in lower case too.
    let case = match found {
        _ if spelling.text.get(*offset..end) == Some(found) => "",
        _ if found == found.to_ascii_uppercase() => " upper",
        _ => " lower",
    };
    let derivation = match &secret.origin.derivation {
        Some(Derivation { language, path, index }) => format!(" {language} {path}/{index}"),
        None => String::new(),
    };
    let name = plain_name(&secret.origin.name);
    format!("[secret {name}#{} {} {offset}..{end}{case}{derivation}]", secret.tag, spelling.name)
}

fn resolve(reference: &Captures<'_>, derive: Derive) -> Option<String> {
    let derivation = match reference.name("language") {
        Some(language) => Some(Derivation {
            language: language.as_str().to_owned(),
            path: reference["path"].to_owned(),
            index: reference["index"].parse().ok()?,
        }),
        None => None,
    };
    let is_wanted = |secret: &&Secret| secret.tag == reference["tag"] && secret.origin.derivation == derivation;
    if let Some(index) = known()
        && let Some(secret) = index.secrets().iter().find(is_wanted)
    {
        return part_of(secret, reference);
    }
    let mut secret = in_environment(&reference["name"], &reference["tag"])?;
    if let Some(derivation) = derivation {
        let key = derive(secret.text(), &derivation)?;
        secret = Secret::derived(&secret.origin, secret.text(), derivation, key);
    }
    let part = part_of(&secret, reference);
    add(secret);
    part
}

fn part_of(secret: &Secret, reference: &Captures<'_>) -> Option<String> {
    let spelling = secret.spellings.iter().find(|spelling| spelling.name == reference["spelling"])?;
    let part = spelling.text.get(reference["start"].parse::<usize>().ok()?..reference["end"].parse().ok()?)?;
    Some(match reference.name("case").map(|case| case.as_str()) {
        None => part.to_owned(),
        Some("upper") => part.to_ascii_uppercase(),
        Some(_) => part.to_ascii_lowercase(),
    })
}

fn digits(number: &Captures<'_>) -> String {
    let word = U256::from_str_radix(&number["hex"], 16).expect("64 hex digits");
    if &number["kind"] == "negated" { word.wrapping_neg() } else { word }.to_string()
}
