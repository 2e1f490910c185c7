//! Finds the locals in scope at each statement in solc's AST, and writes a copy of the source that logs them.

use serde_json::Value;
use std::{collections::BTreeMap, fmt::Write};

/// A statement logs only its innermost locals: the others may be too deep in the stack for the copy to compile.
const MAX_LOCALS: usize = 9;

/// How a value is compared.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kind {
    Unsigned,
    Signed,
    Bool,
    Address,
    Enum,
    FixedBytes,
    Bytes,
    Text,
}

/// A local of a value type, or a member, a length or a first element of another local.
pub(crate) struct Leaf {
    pub(crate) local: String,
    /// The kind of the local, for the table.
    pub(crate) group: &'static str,
    pub(crate) expression: String,
    pub(crate) kind: Kind,
    /// The conditions under which the expression is in bounds.
    guard: String,
}

pub(crate) struct Probe {
    pub(crate) file: String,
    pub(crate) line: usize,
    pub(crate) column: usize,
    offset: usize,
    pub(crate) leaves: Vec<Leaf>,
}

pub(crate) struct Finder<'a> {
    declarations: BTreeMap<u64, &'a Value>,
    pub(crate) probes: Vec<Probe>,
}

impl<'a> Finder<'a> {
    pub(crate) fn new(asts: impl Iterator<Item = &'a Value>) -> Self {
        let mut declarations = BTreeMap::new();
        let mut open = Vec::from_iter(asts);
        while let Some(node) = open.pop() {
            declarations.extend(node["id"].as_u64().map(|id| (id, node)));
            open.extend(children(&node["nodes"]));
        }
        Self { declarations, probes: Vec::new() }
    }

    pub(crate) fn visit(&mut self, file: &str, text: &str, node: &'a Value, scope: &[&'a Value]) {
        let mut scope = scope.to_vec();
        let is_readable = |result: &&Value| !matches!(result["storageLocation"].as_str(), Some("storage" | "calldata"));
        scope.extend(children(&node["parameters"]["parameters"]));
        scope.extend(children(&node["returnParameters"]["parameters"]).filter(is_readable));
        scope.extend(children(&node["initializationExpression"]["declarations"]));
        let parts = ["body", "trueBody", "falseBody", "block"].map(|key| &node[key]);
        let parts = parts.into_iter().filter(|part| part.is_object());
        for part in parts.chain(children(&node["nodes"])).chain(children(&node["clauses"])) {
            self.visit(file, text, part, &scope);
        }
        for statement in children(&node["statements"]) {
            self.add_probe(file, text, statement, &scope);
            self.visit(file, text, statement, &scope);
            let has_value = statement["initialValue"].is_object();
            scope.extend(children(&statement["declarations"]).filter(|local| has_value || is_readable(local)));
        }
    }

    fn add_probe(&mut self, file: &str, text: &str, statement: &Value, scope: &[&Value]) {
        const PLAIN: [&str; 6] = [
            "ExpressionStatement",
            "VariableDeclarationStatement",
            "IfStatement",
            "Return",
            "EmitStatement",
            "RevertStatement",
        ];
        if !PLAIN.iter().any(|kind| statement["nodeType"] == *kind) {
            return;
        }
        let mut leaves = Vec::new();
        for local in scope.iter().rev().take(MAX_LOCALS) {
            let Some(name) = local["name"].as_str().filter(|name| !name.is_empty()) else { continue };
            let ty = local["typeDescriptions"]["typeString"].as_str().unwrap_or_default();
            let group = match ty {
                _ if ty.contains('[') => "arrays",
                _ if ty.starts_with("struct") => "structs",
                "string" | "bytes" => "strings and bytes",
                _ => "value types",
            };
            for (expression, kind, guard) in self.parts(name.to_owned(), &local["typeName"], "true", 0) {
                leaves.push(Leaf { local: name.to_owned(), group, expression, kind, guard });
            }
        }
        let start = |node: &Value| node["src"].as_str().unwrap().split(':').next().unwrap().parse::<usize>().unwrap();
        let offset = start(statement);
        // The debugger stops at the condition of an `if`.
        let before_stop = &text[..statement.get("condition").map_or(offset, start)];
        let line = before_stop.matches('\n').count() + 1;
        let column = before_stop.rsplit('\n').next().unwrap().chars().count() + 1;
        if !leaves.is_empty() {
            self.probes.push(Probe { file: file.to_owned(), line, column, offset, leaves });
        }
    }

    /// The expression, the kind and the guard of each part of a value.
    fn parts(&self, expression: String, ty: &Value, guard: &str, depth: usize) -> Vec<(String, Kind, String)> {
        let declaration = ty["referencedDeclaration"].as_u64().and_then(|id| self.declarations.get(&id));
        let node = declaration.copied().unwrap_or(ty);
        let name = node["name"].as_str().unwrap_or_default();
        let kind = match node["nodeType"].as_str().unwrap_or_default() {
            "StructDefinition" if depth < 3 => {
                let member = |it: &Value| {
                    let path = format!("{expression}.{}", it["name"].as_str().unwrap());
                    self.parts(path, &it["typeName"], guard, depth + 1)
                };
                return children(&node["members"]).flat_map(member).collect();
            }
            "ArrayTypeName" => {
                let not_empty = format!("{guard} && {expression}.length > 0");
                let mut parts = self.parts(format!("{expression}[0]"), &node["baseType"], &not_empty, depth + 1);
                parts.push((format!("{expression}.length"), Kind::Unsigned, guard.to_owned()));
                return parts;
            }
            "UserDefinedValueTypeDefinition" => return self.parts(expression, &node["underlyingType"], guard, depth),
            "ContractDefinition" => Kind::Address,
            "EnumDefinition" => Kind::Enum,
            "ElementaryTypeName" => match name {
                "bool" => Kind::Bool,
                "address" => Kind::Address,
                "string" => Kind::Text,
                "bytes" => Kind::Bytes,
                _ if name.starts_with("bytes") => Kind::FixedBytes,
                _ if name.starts_with("int") => Kind::Signed,
                _ => Kind::Unsigned,
            },
            _ => return Vec::new(),
        };
        vec![(expression, kind, guard.to_owned())]
    }
}

fn children(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten().filter(|node| node.is_object())
}

/// The text with calls of `console.log`, on the same lines. A log has the probe's index and the leaf's in two bytes each, and then the
/// ABI-encoded value. The index after the last leaf begins a visit of the statement.
pub(crate) fn instrument(text: &str, file_index: usize, probes: &[(usize, &Probe)]) -> String {
    let mut text = text.to_owned();
    let mut probes = probes.to_vec();
    probes.sort_by_key(|(_, probe)| std::cmp::Reverse(probe.offset));
    for (index, probe) in probes {
        let id = |leaf: usize| index << 16 | leaf;
        let mut logs = format!("probe{file_index}('', {}); ", id(probe.leaves.len()));
        for (leaf, Leaf { expression, guard, .. }) in probe.leaves.iter().enumerate() {
            let _ = write!(logs, "if ({guard}) {{ probe{file_index}(abi.encode({expression}), {}); }} ", id(leaf));
        }
        text.insert_str(probe.offset, &logs);
    }
    text + &format!(
        "
function send{file_index}(bytes memory value, uint32 id) view {{
    (bool ok,) = address(0x000000000000000000636F6e736F6c652e6c6f67).staticcall(abi.encodeWithSignature('log(bytes)', abi.encodePacked(id, value)));
    require(ok);
}}
function probe{file_index}(bytes memory value, uint32 id) pure {{
    function(bytes memory, uint32) view reading = send{file_index};
    function(bytes memory, uint32) pure callable;
    assembly {{ callable := reading }}
    callable(value, id);
}}
"
    )
}
