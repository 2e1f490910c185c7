//! The variables of the paused step. The client names those with parts by a number, which holds until the next move.

use bellwether_finding::TracedRun;
use bellwether_trace::{Data, Inspector, Value, Variable};
use dapts::Scope;

/// The most characters in the summary of a variable with parts.
const MAX_SUMMARY: usize = 200;

#[derive(Debug, Clone)]
pub(super) enum Parts {
    Locals,
    State,
    Globals,
    Of(Data),
    /// The parts of a value that is kept nowhere, such as a call's result.
    Listed(Vec<Variable>),
}

/// Each entry has the index of its frame.
#[derive(Debug, Default)]
pub(super) struct References(Vec<(usize, Parts)>);

impl References {
    pub(super) fn get(&self, reference: u32) -> Option<(usize, Parts)> {
        self.0.get((reference as usize).checked_sub(1)?).cloned()
    }

    fn add(&mut self, frame: usize, parts: Parts) -> u32 {
        self.0.push((frame, parts));
        self.0.len() as u32
    }

    pub(super) fn scopes(&mut self, frame: usize) -> Vec<Scope> {
        let scopes = [("Locals", Parts::Locals), ("State", Parts::State), ("Message and block", Parts::Globals)];
        let scope = |(name, parts): (&str, Parts)| Scope {
            name: name.to_owned(),
            variables_reference: self.add(frame, parts),
            expensive: false,
            column: None,
            end_column: None,
            end_line: None,
            indexed_variables: None,
            line: None,
            named_variables: None,
            presentation_hint: None,
            source: None,
        };
        scopes.map(scope).into()
    }

    /// A variable for the client. A stored value names the line that wrote it.
    pub(super) fn describe(
        &mut self,
        run: &TracedRun<'_>,
        inspector: &Inspector<'_>,
        frame: usize,
        variable: Variable,
    ) -> dapts::Variable {
        let mut value = variable.value.exact(&|address| run.name(address));
        let writer = variable.data.as_ref().and_then(|data| inspector.last_writer(data));
        if let Some(range) = writer.and_then(|write| write.range) {
            value += &format!("  (written at {})", run.location(range));
        }
        let parts = match variable.data {
            Some(data) => data.has_parts().then_some(Parts::Of(data)),
            None => listed_parts(variable.value).map(Parts::Listed),
        };
        if let Some((end, _)) = value.char_indices().nth(MAX_SUMMARY).filter(|_| parts.is_some()) {
            value.replace_range(end.., "…");
        }
        dapts::Variable {
            name: variable.name,
            value,
            ty: Some(variable.ty).filter(|ty| !ty.is_empty()),
            variables_reference: parts.map_or(0, |parts| self.add(frame, parts)),
            declaration_location_reference: None,
            evaluate_name: None,
            indexed_variables: None,
            memory_reference: None,
            named_variables: None,
            presentation_hint: None,
            value_location_reference: None,
        }
    }
}

impl Parts {
    pub(super) fn variables(self, inspector: &Inspector<'_>) -> Vec<Variable> {
        match self {
            Self::Locals => inspector.locals(),
            Self::State => inspector.state_variables(),
            Self::Globals => inspector.globals(),
            Self::Of(data) => inspector.parts(&data),
            Self::Listed(variables) => variables,
        }
    }
}

fn listed_parts(value: Value) -> Option<Vec<Variable>> {
    let parts = match value {
        Value::Struct(members) => members,
        Value::Array { items, .. } => {
            items.into_iter().enumerate().map(|(index, item)| (format!("[{index}]"), item)).collect()
        }
        _ => return None,
    };
    Some(parts.into_iter().map(|(name, value)| Variable { name, ty: String::new(), value, data: None }).collect())
}
