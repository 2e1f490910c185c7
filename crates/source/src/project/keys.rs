//! A [`KeyTable`] classifies every documented key of another tool's configuration as honoured, irrelevant or unsupported. It
//! warns about a document; the tool's own reader takes the values.

use super::{
    document::{DocumentNode, Value},
    javascript::COMPUTED,
    nearest::suggestion,
    warning::{MAX_WARNINGS, WarningKind, too_many_warnings},
};

/// The words of the two advisory messages.
pub(super) const UNSUPPORTED: &str = "is not supported, so results can differ from";
pub(super) const UNKNOWN: &str = "is not a known";

/// A key that is not used as written. The tool's reader knows its file.
#[derive(Debug)]
pub(super) struct KeyProblem {
    pub(super) kind: WarningKind,
    pub(super) line: Option<usize>,
    pub(super) message: String,
}

/// The keys of one tool.
#[derive(Debug)]
pub(super) struct KeyTable {
    pub(super) tool: &'static str,
    pub(super) rows: &'static [Keys],
}

/// Keys that are treated alike.
#[derive(Debug)]
pub(super) struct Keys {
    /// Dotted paths, separated by white space. A path covers everything below it.
    names: &'static str,
    support: Support,
}

#[derive(Debug, Clone, Copy)]
enum Support {
    Honoured(Kind),
    Irrelevant,
    Unsupported { default: &'static str, instead: &'static str },
}

/// The values that an honoured key accepts.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    /// The key's reader checks the value.
    Any,
    Boolean,
    U64,
    Uint,
    Address,
    Text,
    OneOf(&'static [&'static str]),
    ListOf(&'static Kind),
    /// A description of the accepted values, and a validator.
    Checked(&'static str, fn(&DocumentNode) -> bool),
}

impl Keys {
    pub(super) const fn honoured(names: &'static str, kind: Kind) -> Self {
        Self { names, support: Support::Honoured(kind) }
    }

    /// Keys that cannot change a verdict, such as those for output and budgets.
    pub(super) const fn irrelevant(names: &'static str) -> Self {
        Self { names, support: Support::Irrelevant }
    }

    /// Keys that could change a verdict. Unless the value is empty or `default`, a warning says what happens `instead`.
    pub(super) const fn unsupported(names: &'static str, default: &'static str, instead: &'static str) -> Self {
        Self { names, support: Support::Unsupported { default, instead } }
    }
}

impl KeyTable {
    /// Warns about unsupported keys, wrong values and unknown keys.
    pub(super) fn check(&self, document: &DocumentNode) -> Vec<KeyProblem> {
        let mut problems = Vec::new();
        self.check_table(document, "", &mut problems);
        problems.truncate(MAX_WARNINGS + 1);
        if let Some(last) = problems.get_mut(MAX_WARNINGS) {
            last.kind = WarningKind::Mistake;
            last.message = too_many_warnings();
        }
        problems
    }

    /// The dotted paths of all keys.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.rows.iter().flat_map(|row| row.names.split_whitespace())
    }

    fn check_table(&self, table: &DocumentNode, prefix: &str, problems: &mut Vec<KeyProblem>) {
        if !matches!(table.value, Value::Table(_) | Value::Nothing) {
            let subject = prefix.strip_suffix('.').map_or("the configuration".to_owned(), |key| format!("`{key}`"));
            let message = format!("{subject} must be a table, not {}; it is ignored", table.describe());
            problems.push(KeyProblem { kind: kind_of_wrong_value(table), line: table.line, message });
        }
        for (name, node) in table.entries().iter().filter(|(_, node)| node.value != Value::Nothing) {
            if problems.len() > MAX_WARNINGS {
                return;
            }
            let (key, below) = (format!("{prefix}{name}"), format!("{prefix}{name}."));
            let row = self.rows.iter().find(|row| row.names.split_whitespace().any(|name| name == key));
            let (kind, message) = match row.map(|row| row.support) {
                Some(Support::Honoured(kind)) => {
                    let Some(wrong) = kind.mismatch(node) else { continue };
                    let message =
                        format!("`{key}` must be {}, not {}; it is ignored", kind.describe(), wrong.describe());
                    (kind_of_wrong_value(wrong), message)
                }
                Some(Support::Unsupported { default, instead }) if !is_default(node, default) => {
                    (WarningKind::Advisory, format!("`{key}` {UNSUPPORTED} {}'s: {instead}", self.tool))
                }
                Some(_) => continue,
                None if self.names().any(|name| name.starts_with(&below)) => {
                    self.check_table(node, &below, problems);
                    continue;
                }
                None => {
                    let near = suggestion(name, self.names().filter_map(|name| name.strip_prefix(prefix)));
                    (WarningKind::Advisory, format!("`{key}` {UNKNOWN} {} key and is ignored{near}", self.tool))
                }
            };
            problems.push(KeyProblem { kind, line: node.line, message });
        }
    }

    /// The table for the reference docs.
    #[cfg(test)]
    pub(super) fn markdown(&self) -> String {
        let mut groups: Vec<(String, Vec<String>)> = Vec::new();
        for row in self.rows {
            let status = match row.support {
                Support::Honoured(_) => "Honoured".to_owned(),
                Support::Irrelevant => "Irrelevant".to_owned(),
                Support::Unsupported { instead, .. } => format!("Unsupported: {instead}"),
            };
            let names = row.names.split_whitespace().map(|name| format!("`{name}`"));
            match groups.iter_mut().find(|(known, _)| *known == status) {
                Some((_, known)) => known.extend(names),
                None => groups.push((status, names.collect())),
            }
        }
        let rows = groups.iter().map(|(status, names)| format!("| {status} | {} |\n", names.join(", ")));
        format!("| Status | Keys |\n|---|---|\n{}", rows.collect::<String>())
    }
}

fn kind_of_wrong_value(node: &DocumentNode) -> WarningKind {
    if node.value == Value::Other(COMPUTED) { WarningKind::ComputedValue } else { WarningKind::Mistake }
}

fn is_default(node: &DocumentNode, default: &str) -> bool {
    match &node.value {
        Value::Table(entries) => entries.is_empty(),
        Value::List(items) => items.is_empty(),
        Value::Text(text) if text.is_empty() || text.eq_ignore_ascii_case(default) => true,
        _ => {
            node.describe() == default
                || (!default.is_empty() && node.uint().is_some_and(|it| default.parse() == Ok(it)))
        }
    }
}

impl Kind {
    /// The value, or the first item of it, that is not of this kind.
    fn mismatch(self, node: &DocumentNode) -> Option<&DocumentNode> {
        let fits = match self {
            Self::Any => true,
            Self::Checked(_, fits) => fits(node),
            Self::Boolean => node.boolean().is_some(),
            Self::U64 => node.u64().is_some(),
            Self::Uint => node.uint().is_some(),
            Self::Address => node.address().is_some(),
            Self::Text => node.text().is_some(),
            Self::OneOf(names) => node.text().is_some_and(|text| names.contains(&text)),
            Self::ListOf(kind) => match &node.value {
                Value::List(items) => return items.iter().find_map(|item| kind.mismatch(item)),
                _ => false,
            },
        };
        (!fits).then_some(node)
    }

    fn describe(self) -> String {
        match self {
            Self::Any => "a value".to_owned(),
            Self::Checked(description, _) => description.to_owned(),
            Self::Boolean => "`true` or `false`".to_owned(),
            Self::U64 => "a whole number below 2^64".to_owned(),
            Self::Uint => "a whole number below 2^256".to_owned(),
            Self::Address => "an address".to_owned(),
            Self::Text => "a string".to_owned(),
            Self::OneOf(names) => format!("one of `{}`", names.join("`, `")),
            Self::ListOf(kind) => format!("a list in which each item is {}", kind.describe()),
        }
    }
}
