//! Prints rustdoc's types, bounds and generics as Rust.

use crate::api::{Api, list, text, variant};
use serde_json::Value;

#[derive(Clone, Copy)]
pub(crate) struct Printer<'a> {
    pub(crate) api: &'a Api<'a>,
    /// The text for `Self`.
    pub(crate) this: &'a str,
    /// The text for an elided lifetime.
    pub(crate) elided: &'a str,
}

impl Printer<'_> {
    /// A type. One without a public path is `_`.
    pub(crate) fn ty(self, ty: &Value) -> String {
        match variant(ty) {
            ("", _) => "()".to_owned(),
            ("generic", name) if name == "Self" => self.this.to_owned(),
            ("generic" | "primitive", name) => text(name).to_owned(),
            ("resolved_path", path) => self.path(path),
            ("tuple", types) => format!("({})", join(list(types).map(|ty| self.ty(ty) + ","), " ")),
            ("slice", element) => format!("[{}]", self.ty(element)),
            ("array", array) => format!("[{}; {}]", self.ty(&array["type"]), text(&array["len"])),
            ("borrowed_ref", reference) => {
                let lifetime = format!("{} ", self.lifetime(&reference["lifetime"])).replace("'_ ", "");
                let mutable = if reference["is_mutable"] == true { "mut " } else { "" };
                format!("&{lifetime}{mutable}{}", self.ty(&reference["type"]))
            }
            ("impl_trait", bounds) => format!("(impl {})", self.bounds(bounds)),
            ("dyn_trait", object) => {
                let traits = list(&object["traits"]).map(|bound| self.trait_bound(bound));
                let lifetime = object["lifetime"].is_string().then(|| self.lifetime(&object["lifetime"]));
                format!("(dyn {})", join(traits.chain(lifetime), " + "))
            }
            ("function_pointer", pointer) => {
                let inputs = list(&pointer["sig"]["inputs"]).map(|input| &input[1]);
                format!("fn{}", self.signature(inputs, &pointer["sig"]["output"]))
            }
            (kind, _) => unsupported(kind),
        }
    }

    /// A type or trait with its arguments.
    pub(crate) fn path(self, path: &Value) -> String {
        let Some(name) = self.api.path(&path["id"]) else { return "_".to_owned() };
        let (kind, arguments) = variant(&path["args"]);
        if kind == "parenthesized" {
            return name + &self.signature(list(&arguments["inputs"]), &arguments["output"]);
        }
        let positional = list(&arguments["args"]).map(|argument| match variant(argument) {
            ("lifetime", lifetime) => self.lifetime(lifetime),
            ("type", ty) => self.ty(ty),
            ("const", constant) => text(&constant["expr"]).to_owned(),
            (kind, _) => unsupported(kind),
        });
        let associated = list(&arguments["constraints"])
            .map(|it| format!("{} = {}", text(&it["name"]), self.ty(&it["binding"]["equality"]["type"])));
        name + &angled(positional.chain(associated))
    }

    /// The declared parameters, each with all its bounds.
    pub(crate) fn parameters(self, generics: &Value) -> Vec<String> {
        let declared = list(&generics["params"]).filter(|it| it["kind"]["type"]["is_synthetic"] != true);
        let parameter = |it: &Value| match variant(&it["kind"]) {
            ("const", constant) => format!("const {}: {}", text(&it["name"]), self.ty(&constant["type"])),
            ("type", ty) => {
                let predicates = list(&generics["where_predicates"]).map(|it| &it["bound_predicate"]);
                let own = predicates.filter(|predicate| predicate["type"]["generic"] == it["name"]).chain([ty]);
                format!("{}: {}", text(&it["name"]), join(own.map(|it| self.bounds(&it["bounds"])), " + "))
            }
            _ => text(&it["name"]).to_owned(),
        };
        declared.map(parameter).collect()
    }

    pub(crate) fn bounds(self, bounds: &Value) -> String {
        let bound = |bound| match variant(bound) {
            ("trait_bound", bound) => self.trait_bound(bound),
            ("outlives", lifetime) => self.lifetime(lifetime),
            ("use", captured) => format!("use<{}>", join(list(captured).map(|it| self.lifetime(variant(it).1)), ", ")),
            (kind, _) => unsupported(kind),
        };
        join(list(bounds).map(bound), " + ")
    }

    fn trait_bound(self, bound: &Value) -> String {
        let binder = angled(list(&bound["generic_params"]).map(|it| text(&it["name"]).to_owned()));
        let binder = if binder.is_empty() { binder } else { format!("for{binder} ") };
        let maybe = if bound["modifier"] == "maybe" { "?" } else { "" };
        format!("{binder}{maybe}{}", self.path(&bound["trait"]))
    }

    /// The signature of a closure or function pointer, which has elided lifetimes of its own.
    fn signature<'v>(self, inputs: impl Iterator<Item = &'v Value>, output: &Value) -> String {
        let inner = Self { elided: "'_", ..self };
        format!("({}) -> {}", join(inputs.map(|ty| inner.ty(ty)), ", "), inner.ty(output))
    }

    pub(crate) fn lifetime(self, lifetime: &Value) -> String {
        lifetime.as_str().filter(|name| *name != "'_").unwrap_or(self.elided).to_owned()
    }
}

/// Fails the generated program, so that no item is left unchecked in silence.
pub(crate) fn unsupported(kind: &str) -> String {
    format!("compile_error! {{ \"tools/api-usage cannot print `{kind}`\" }}")
}

/// Joins the parts that are not empty.
pub(crate) fn join(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(separator)
}

/// `<a, b>`, or nothing without parts.
pub(crate) fn angled(parts: impl IntoIterator<Item = String>) -> String {
    let inner = join(parts, ", ");
    if inner.is_empty() { inner } else { format!("<{inner}>") }
}
