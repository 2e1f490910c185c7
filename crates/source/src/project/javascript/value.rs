//! The evaluator's values: JavaScript values, and placeholders for values known only at run time.

use alloy_primitives::U256;
use std::rc::Rc;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    Undefined,
    Null,
    Boolean(bool),
    Number(f64),
    BigInt(U256),
    Text(Rc<str>),
    /// An object or an array.
    Object(ObjectId),
    /// An index into the evaluator's closures.
    Function(usize),
    /// A global or a package's export, by its dotted name, such as `path.join`. As data it is unknown.
    External(Rc<str>),
    /// A yargs parser: an index into the evaluator's parsers.
    Yargs(usize),
    Unknown(Rc<Unknown>),
}

/// An index into the evaluator's objects. Later objects have greater ids.
pub(super) type ObjectId = usize;

/// A value known only at run time.
#[derive(Debug, PartialEq)]
pub(super) struct Unknown {
    pub(super) cause: Cause,
    /// The likeliest value, such as the `b` of `unknown || b`. It is never unknown itself.
    pub(super) assumed: Option<Value>,
    /// The object that the value may be a part of, so that a write to the value may change that object.
    pub(super) part_of: Option<ObjectId>,
}

/// Why a value is unknown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cause {
    /// A line of the source map.
    pub(super) line: usize,
    /// A clause for a warning.
    pub(super) reason: Rc<str>,
}

impl Cause {
    /// An unknown value with this cause.
    pub(super) fn assume(&self, value: Option<Value>) -> Value {
        let part_of = value.as_ref().and_then(Value::part_of);
        let assumed = value.as_ref().and_then(Value::assumed);
        Value::Unknown(Rc::new(Unknown { cause: self.clone(), assumed, part_of }))
    }

    /// An unknown part of an object.
    pub(super) fn part_of(&self, object: ObjectId) -> Value {
        Value::Unknown(Rc::new(Unknown { cause: self.clone(), assumed: None, part_of: Some(object) }))
    }
}

impl Value {
    pub(super) fn text(text: &str) -> Self {
        Self::Text(text.into())
    }

    /// The value itself if it is known, or else the assumed one.
    pub(super) fn assumed(&self) -> Option<Self> {
        match self {
            Self::Unknown(unknown) => unknown.assumed.clone(),
            Self::External(_) => None,
            known => Some(known.clone()),
        }
    }

    pub(super) fn part_of(&self) -> Option<ObjectId> {
        if let Self::Unknown(unknown) = self { unknown.part_of } else { None }
    }

    /// The steps that it costs to copy or compare the value.
    pub(super) fn size(&self) -> usize {
        if let Some(Self::Text(text)) = self.assumed() { text.len() / 64 } else { 0 }
    }

    pub(super) fn is_nullish(&self) -> bool {
        matches!(self, Self::Undefined | Self::Null)
    }

    /// JavaScript's `ToBoolean` of a known value.
    pub(super) fn is_truthy(&self) -> bool {
        match self {
            Self::Undefined | Self::Null => false,
            Self::Boolean(boolean) => *boolean,
            Self::Number(number) => *number != 0.0 && !number.is_nan(),
            Self::BigInt(number) => !number.is_zero(),
            Self::Text(text) => !text.is_empty(),
            _ => true,
        }
    }

    /// JavaScript's `ToString` of a primitive.
    pub(super) fn to_text(&self) -> Option<Rc<str>> {
        Some(match self {
            Self::Undefined => "undefined".into(),
            Self::Null => "null".into(),
            Self::Boolean(boolean) => boolean.to_string().into(),
            Self::Number(number) => number.to_string().into(),
            Self::BigInt(number) => number.to_string().into(),
            Self::Text(text) => text.clone(),
            _ => return None,
        })
    }

    /// JavaScript's `ToNumber` of a primitive.
    pub(super) fn to_number(&self) -> Option<f64> {
        Some(match self {
            Self::Undefined => f64::NAN,
            Self::Null => 0.0,
            Self::Boolean(boolean) => f64::from(*boolean),
            Self::Number(number) => *number,
            Self::BigInt(number) => f64::from(*number),
            Self::Text(text) => match text.trim() {
                "" => 0.0,
                hex if hex.starts_with("0x") => hex.parse::<U256>().map_or(f64::NAN, f64::from),
                decimal => decimal.parse().unwrap_or(f64::NAN),
            },
            _ => return None,
        })
    }
}

/// The reason why the external `name` is unknown.
pub(super) fn not_evaluated(name: &str) -> String {
    format!("`{name}` is not evaluated")
}
