//! Writes the code that uses an item in each way that another crate can. It calls two functions that the including file
//! defines: `any()` has every type, and `is::<T>(&mut &value)` accepts exactly a `T`, without coercion.

use crate::{
    api::{Api, list, text, variant},
    print::{Printer, angled, join, unsupported},
};
use serde_json::Value;

/// Traits that stable Rust cannot name, or that callers cannot depend on.
const SKIPPED_TRAITS: [&str; 5] = ["Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"];

/// The uses of all items, each on one line.
pub(crate) fn lines(api: &Api<'_>) -> Vec<String> {
    let printer = Printer { api, this: "Self", elided: "'_" };
    let mut lines = Vec::new();
    for (id, paths) in &api.paths {
        let (item, path) = (api.item(id), api.path(id).unwrap_or_default());
        // Two glob imports of one name are ambiguous unless they are the same item.
        for other in paths.iter().filter(|other| **other != path && !path.is_empty()) {
            let [a, b] = [&path, other].map(|path| format!("{{ use crate::*; pub use {path} as X; }}"));
            lines.push(format!("mod a {a} mod b {b} use {{a::*, b::*, X as _}};"));
        }
        let (kind, inner) = variant(&item["inner"]);
        let generics = angled(printer.parameters(&inner["generics"]));
        let this = path.clone() + &angled(list(&inner["generics"]["params"]).map(|it| text(&it["name"]).to_owned()));
        let printer = Printer { this: &this, ..printer };
        let with_value = |body: String| format!("fn f{generics}(x: {this}) {{ {body} }}");
        lines.push(match kind {
            "" | "module" => continue,
            "function" => call(printer, &path, inner, &Value::Null),
            "constant" => constant(printer, &path, inner),
            "static" => format!("fn f() {{ is::<{}>(&mut &{path}); }}", printer.ty(&inner["type"])),
            "type_alias" => with_value(format!("is::<{}>(&mut &x);", printer.ty(&inner["type"]))),
            "struct" => with_value(format!("match &x {{ {} }}", arm(printer, &path, item))),
            "enum" => {
                let variants = list(&inner["variants"]).map(|id| api.item(id));
                let arms = variants.map(|it| arm(printer, &format!("E::{}", text(&it["name"])), it));
                let rest = (is_open(item) || inner["has_stripped_variants"] == true).then(|| "_ => {}".to_owned());
                with_value(format!("use {path} as E; match &x {{ {} }}", join(arms.chain(rest), " ")))
            }
            "trait" => {
                lines.extend(trait_uses(printer, inner));
                continue;
            }
            kind => unsupported(kind),
        });
        if kind != "type_alias" {
            lines.extend(impl_uses(printer, inner));
        }
    }
    lines
}

/// A match arm that binds each field of a struct or variant, exhaustively where callers can.
fn arm(printer: Printer<'_>, path: &str, item: &Value) -> String {
    let (shape, content) = variant(&variant(&item["inner"]).1["kind"]);
    let ids = list(if shape == "tuple" { content } else { &content["fields"] });
    let is_open = is_open(item) || content["has_stripped_fields"] == true || ids.clone().any(Value::is_null);
    let fields = ids.filter(|id| !id.is_null()).map(|id| printer.api.item(id)).enumerate();
    let named = fields.clone().map(|(at, field)| format!("{}: a{at}", text(&field["name"])));
    let pattern = if is_open || content.is_object() {
        format!(" {{ {} }}", join(named.chain(is_open.then(|| "..".to_owned())), ", "))
    } else if shape == "tuple" {
        format!("({})", join(fields.clone().map(|(at, _)| format!("a{at}")), ", "))
    } else {
        String::new()
    };
    let checks = fields.map(|(at, it)| format!("is::<{}>(&mut &*a{at});", printer.ty(&it["inner"]["struct_field"])));
    format!("{path}{pattern} => {{{}}}", join(checks, " "))
}

fn is_open(item: &Value) -> bool {
    list(&item["attrs"]).any(|attribute| attribute == "non_exhaustive")
}

/// The uses of a type's methods, constants and traits, auto traits included.
fn impl_uses(printer: Printer<'_>, ty: &Value) -> Vec<String> {
    let (mut lines, mut bounds) = (Vec::new(), std::collections::BTreeMap::<_, Vec<String>>::new());
    let blocks = list(&ty["impls"]).map(|id| &printer.api.item(id)["inner"]["impl"]);
    for block in blocks.filter(|it| it["blanket_impl"].is_null() && it["is_negative"] == false) {
        let this = Printer { elided: "'i", ..printer }.ty(&block["for"]);
        // Such as `From<Released>` for a type of the engine, which no user can name.
        if this == "_" {
            continue;
        }
        let printer = Printer { this: &this, ..printer };
        let members = list(&block["items"]).map(|id| printer.api.item(id));
        if block["trait"].is_null() {
            lines.extend(members.map(|member| member_use(printer, member, &block["generics"])));
        } else if !SKIPPED_TRAITS.contains(&text(&block["trait"]["path"])) {
            let generics = generics(printer, printer.parameters(&block["generics"]));
            let name = Printer { elided: "'static", ..printer }.path(&block["trait"]);
            for member in members.filter(|member| member["inner"]["assoc_type"].is_object()) {
                let (member, ty) = (text(&member["name"]), printer.ty(&member["inner"]["assoc_type"]["type"]));
                lines.push(format!("fn f{generics}(x: &<{this} as {name}>::{member}) {{ is::<{ty}>(&mut &*x); }}"));
            }
            bounds.entry((generics, this)).or_default().push(name);
        }
    }
    for ((generics, this), mut traits) in bounds {
        traits.retain(|name| !has_placeholder(name));
        traits.sort();
        lines.push(format!("fn f{generics}(x: {this}) -> impl {} {{ x }}", join(traits, " + ")));
    }
    lines
}

/// Implements a trait with its required methods alone and with all, and calls each on a trait object.
fn trait_uses(printer: Printer<'_>, definition: &Value) -> Vec<String> {
    let (name, supertraits) = (printer.this, printer.bounds(&definition["bounds"]));
    let members = list(&definition["items"]).map(|id| printer.api.item(id));
    let method = |member: &Value| {
        let (printer, function) = (Printer { this: "Self", ..printer }, &member["inner"]["function"]);
        let inputs = list(&function["sig"]["inputs"]).map(|it| format!("{}: {}", text(&it[0]), printer.ty(&it[1])));
        let (generics, output) = (angled(printer.parameters(&function["generics"])), &function["sig"]["output"]);
        format!("fn {}{generics}({}) -> {} {{ any() }}", text(&member["name"]), join(inputs, ", "), printer.ty(output))
    };
    let required = members.clone().filter(|member| member["inner"]["function"]["has_body"] == false);
    let implement = |body| format!("struct S<T>(T); impl<T> {name} for S<T> where Self: {supertraits} {{ {body} }}");
    let mut lines = Vec::from([join(required.map(method), " "), join(members.clone().map(method), " ")].map(implement));
    if definition["is_dyn_compatible"] == true {
        let this = format!("(dyn {name})");
        lines.extend(members.map(|member| member_use(Printer { this: &this, ..printer }, member, &Value::Null)));
    }
    lines
}

fn member_use(printer: Printer<'_>, member: &Value, outer: &Value) -> String {
    let path = format!("<{}>::{}", printer.this, text(&member["name"]));
    match variant(&member["inner"]) {
        ("function", function) => call(printer, &path, function, outer),
        ("assoc_const", inner) => constant(printer, &path, inner),
        (kind, _) => unsupported(kind),
    }
}

fn constant(printer: Printer<'_>, path: &str, constant: &Value) -> String {
    format!("fn f() {{ is::<{}>(&mut &const {{ {path} }}); }}", printer.ty(&constant["type"]))
}

/// A function with the same signature that forwards to this one. `outer` has the generics of its `impl` block.
fn call(printer: Printer<'_>, path: &str, function: &Value, outer: &Value) -> String {
    let mut parameters = [printer.parameters(outer), printer.parameters(&function["generics"])].concat();
    let (mut inputs, mut arguments, mut elided) = (Vec::new(), Vec::new(), "'_".to_owned());
    for (at, input) in list(&function["sig"]["inputs"]).enumerate() {
        let mut ty = printer.ty(&input[1]);
        // A free function must spell out that its result borrows from the receiver.
        if input[0] == "self" && ty.starts_with('&') {
            let receiver = Printer { elided: "'r", ..printer };
            (ty, elided) = (receiver.ty(&input[1]), receiver.lifetime(&input[1]["borrowed_ref"]["lifetime"]));
            parameters.insert(0, "'r".to_owned());
        }
        if has_placeholder(&ty) {
            arguments.push(format!("any::<{ty}>()"));
        } else {
            inputs.push(format!("a{at}: {ty}"));
            arguments.push(format!("a{at}"));
        }
    }
    let output = Printer { elided: &elided, ..printer }.ty(&function["sig"]["output"]);
    let constness = if function["header"]["is_const"] == true { "const " } else { "" };
    let head = format!("{constness}fn f{}({})", generics(printer, parameters), join(inputs, ", "));
    let call = format!("{path}({})", join(arguments, ", "));
    match (has_placeholder(&output), output.contains("impl ")) {
        (false, _) => format!("{head} -> {output} {{ {call} }}"),
        (true, false) => format!("{head} {{ let _: {output} = {call}; }}"),
        (true, true) => format!("{head} {{ {call}; }}"),
    }
}

/// The parameters with lifetimes first, and with `'i` if `Self` has that in place of an elided lifetime.
fn generics(printer: Printer<'_>, mut parameters: Vec<String>) -> String {
    parameters.extend(printer.this.contains("'i").then(|| "'i".to_owned()));
    parameters.sort_by_key(|parameter| !parameter.starts_with('\''));
    angled(parameters)
}

/// Whether a printed type contains `_`, which a signature cannot.
fn has_placeholder(ty: &str) -> bool {
    ty.split(|letter: char| !letter.is_alphanumeric() && !"_'".contains(letter)).any(|word| word == "_")
}
