//! Replaces the fragments of secrets in text and in JSON with a label that names their variable: `[secret API_KEY]`.

use super::{
    index::{Fragment, Index},
    known::known,
};
use alloy_primitives::U256;
use regex::Regex;
use serde_json::Value;
use std::{borrow::Cow, ops::Range, sync::LazyLock};

/// A decimal number of about eight bytes or more.
static LONG_NUMBER: LazyLock<Regex> = LazyLock::new(|| Regex::new("[1-9][0-9]{18,}").expect("a valid pattern"));

/// A range of a text that reveals a secret.
pub(super) enum Leak<'a> {
    Fragment(Fragment<'a>),
    /// A decimal number whose bytes hold fragments, such as a storage word of a string.
    Number {
        range: Range<usize>,
        is_negative: bool,
        hex: String,
        fragments: Vec<Fragment<'a>>,
    },
}

/// The text without secrets.
pub fn mask(text: &str) -> Cow<'_, str> {
    replace(text, |leak| leak.label())
}

/// Masks each string in a JSON value, except below these keys.
pub fn mask_json(json: &mut Value, except: &[&str]) {
    if known().is_some() {
        replace_strings(json, except, &mut mask);
    }
}

/// Masks a text that may be a JSON document, which then stays valid.
pub fn mask_document<'a>(text: &'a str, except: &[&str]) -> Cow<'a, str> {
    let Cow::Owned(masked) = mask(text) else { return text.into() };
    let Ok(mut json) = serde_json::from_str(text) else { return masked.into() };
    mask_json(&mut json, except);
    let (document, ending) = text.split_at(text.trim_end().len());
    if document.contains('\n') { format!("{json:#}{ending}") } else { format!("{json}{ending}") }.into()
}

/// Whether a text has a secret.
pub fn is_in(text: &str) -> bool {
    label_in(text).is_some()
}

/// The label of the first secret in a text. It stands for a value whose abbreviation could not be recognised later.
pub fn label_in(text: &str) -> Option<String> {
    let index = known()?;
    leaks(&index, text).first().map(Leak::label)
}

pub(super) fn replace(text: &str, replacement: impl Fn(&Leak<'_>) -> String) -> Cow<'_, str> {
    let Some(index) = known() else { return text.into() };
    let leaks = leaks(&index, text);
    if leaks.is_empty() {
        return text.into();
    }
    spliced(text, leaks.iter().map(|leak| (leak.range(), replacement(leak)))).into()
}

/// The text with these ranges replaced. They are in order.
pub(super) fn spliced(text: &str, replacements: impl Iterator<Item = (Range<usize>, String)>) -> String {
    let mut result = String::new();
    let mut end = 0;
    for (range, replacement) in replacements {
        result.extend([&text[end..range.start], &replacement]);
        end = range.end;
    }
    result + &text[end..]
}

pub(super) fn replace_strings(json: &mut Value, except: &[&str], change: &mut impl FnMut(&str) -> Cow<'_, str>) {
    match json {
        Value::String(text) => {
            if let Cow::Owned(changed) = change(text) {
                *text = changed;
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace_strings(item, except, change)),
        Value::Object(fields) => {
            for (_, value) in fields.iter_mut().filter(|(key, _)| !except.contains(&key.as_str())) {
                replace_strings(value, except, change);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// The leaks of a text, in order.
fn leaks<'a>(index: &'a Index, text: &str) -> Vec<Leak<'a>> {
    let mut leaks = Vec::new();
    let mut end = 0;
    for fragment in index.fragments(text) {
        leaks.extend(numbers(index, text, end..fragment.range.start));
        end = fragment.range.end;
        leaks.push(Leak::Fragment(fragment));
    }
    leaks.extend(numbers(index, text, end..text.len()));
    leaks
}

fn numbers<'a>(index: &'a Index, text: &str, within: Range<usize>) -> Vec<Leak<'a>> {
    let leak = |digits: regex::Match<'_>| {
        let range = within.start + digits.start()..within.start + digits.end();
        let number: U256 = digits.as_str().parse().ok()?;
        let negative = text[..range.start].ends_with('-').then(|| (true, number.wrapping_neg()));
        [(false, number)].into_iter().chain(negative).find_map(|(is_negative, word)| {
            let hex = format!("{word:064x}");
            let fragments = index.fragments(&hex);
            (!fragments.is_empty()).then(|| Leak::Number { range: range.clone(), is_negative, hex, fragments })
        })
    };
    LONG_NUMBER.find_iter(&text[within.clone()]).filter_map(leak).collect()
}

impl Leak<'_> {
    fn range(&self) -> Range<usize> {
        match self {
            Self::Fragment(Fragment { range, .. }) | Self::Number { range, .. } => range.clone(),
        }
    }

    fn label(&self) -> String {
        match self {
            Self::Fragment(fragment) => fragment.secret.label(),
            Self::Number { fragments, .. } => fragments[0].secret.label(),
        }
    }
}
