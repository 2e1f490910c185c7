use super::*;
use crate::project::tree::Tree;
use proptest::prelude::*;
use serde_json::{Value as Json, json};

/// The export of a tree's first file, and its warnings as `file:line: text`. The workspace is the folder `w`.
fn exported_with(name: &str, text: &str, variables: &[(&str, &str)]) -> (Json, Vec<String>) {
    let tree = Tree::new(&format!("//- w/{name}\n{}", text.replace("//- ", "//- w/")));
    let root = tree.path("w");
    let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let environment = Environment::read(&root, variables, &mut Vec::new());
    let exported =
        read(&root.join(name), &Boundary::around(&root, Some(&root)), &environment, &|path| path[0] != "other");
    let unknown = exported.unknown.into_iter().map(|it| (Some(it.line), format!("{}: {}", it.key, it.reason)));
    let warnings =
        exported.problems.into_iter().chain(unknown).map(|(line, text)| exported.sources.warning(line, text));
    let shown = warnings.map(|warning| warning.to_string().replace(&format!("{}/", root.display()), ""));
    (exported.document.to_json(), shown.collect())
}

fn exported(text: &str) -> (Json, Vec<String>) {
    exported_with("c.ts", text, &[])
}

#[track_caller]
fn assert_all_give_one(scripts: &[&str]) {
    for script in scripts {
        assert_eq!(exported(script), (json!({ "a": 1 }), vec![]), "{script}");
    }
}

#[test]
fn every_form_of_export() {
    assert_all_give_one(&[
        "module.exports = { a: 1 }",
        "exports.a = 1",
        "module.exports.a = 1",
        "exports.default = { 'a': 1 }",
        "export default { a: 1 }",
        "export = { a: 1 }",
        "const c = { a: 1 }; export { c as default }",
        "import { defineConfig as define } from 'hardhat/config'; export default define({ a: 1, other: f() })",
        "const c: Config = { a: 1 as const } satisfies Config; export default <Config>c!",
        "type T = { a: 2 }; interface I { a: 3 } /* { a: 4 } */ const r = /['\"{]/g; export default { a: 1 }",
        "export default await (async () => ({ a: 1 }))()",
    ]);
    for name in ["c.js", "c.cjs", "c.cts"] {
        assert_eq!(exported_with(name, "#!/bin/node\nmodule.exports = { a: 1 }", &[]), (json!({ "a": 1 }), vec![]));
    }
    for name in ["c.js", "c.mjs", "c.mts"] {
        assert_eq!(exported_with(name, "export default { a: await 1 }", &[]), (json!({ "a": 1 }), vec![]));
    }
}

#[test]
fn variables_spreads_and_later_writes() {
    assert_all_give_one(&[
        "const a = 1; export default { a }",
        "const b = { a: 2 }; export default { ...b, ...{ ['a']: 1 }, ...(false && b), ...undefined }",
        "const c = { a: 2 }; export default c; c.a = 1",
        "const c = { a: 2, b: 3 }; const alias = c; (alias as any)['a']--; delete c.b; export default c",
        "const c = {}; c.a ??= 1; c.a ||= 2; export default Object.freeze(c)",
        "export default Object.assign({ a: 2 }, { a: 1 })",
        "let a = 1; { let a = 2; } function f() { const a = 3; } f(); export default { a }",
        "if (true) { var a = 1 } export default { a }",
        "const { x: [, a = 1], ...rest } = { x: [5], y: 2 }; export default { a, b: rest.x }",
        "let a, b; ({ a, b = 2 } = { a: 2 }); [a] = [a / b]; export default { a }",
        "enum E { A = 1 } export default { a: E.A }",
        "const c = { a: 1 }; console.log(c, JSON.stringify(c)); export default c",
        "const c = { a: 1 }; task('t').setAction(() => { c.a = 2 }); export default c",
    ]);
}

#[test]
fn functions_and_control_flow() {
    assert_all_give_one(&[
        "export default make(); function make(a = 1, ...rest) { return { a } }",
        "const set = (c) => { c.a = 1 }, c = {}; set(c); export default c",
        "const c = { a: 2, other() { this.a = 1 } }; c.other(); export default c",
        "let a; switch ('x') { case 'y': a = 3; break; case 'x': a = 0; default: a += 1 } export default { a }",
        "const c = {}; for (const [k, v] of Object.entries({ a: 1 })) c[k] = v; export default c",
        "const c = {}; for (const k in { b: 0, a: 0 }) { if (k === 'b') continue; c[k] = 1 } export default c",
        "export default Object.fromEntries(['a', 'b'].filter((k) => k < 'b').map((k, i) => [k, i + 1]))",
        "const l = [0]; l.push(1); export default { a: [...l].concat([2]).find((x) => x > 0) }",
        "let c; try { c = require('./local.json') } catch { c = { a: 1 } } export default c",
        "if (!process.env.KEY) throw new Error('no key'); export default { a: 1 }",
        "if (f()) { throw new Error('no key') } export default { a: 1 }",
        "export default { a: process.argv.includes('coverage') ? 2 : 1 }",
        "export default { a: require('fs').existsSync('foundry.toml') ? 2 : 1 }",
    ]);
}

#[test]
fn operators_and_conversions() {
    for (expression, value) in [
        ("`0.${4 * 2}.` + 28", json!("0.8.28")),
        ("[1_000, 1e6, 0xff, 2 ** 32 - 1, 10n ** 18n]", json!([1000, 1_000_000, 255, u32::MAX, 10_u64.pow(18)])),
        ("[!0, !!'', 1 == '1', 1 === '1', null == undefined]", json!([true, false, true, false, true])),
        ("[parseInt('200 runs', 10), Number('7'), +'8', Number(undefined) || 9]", json!([200, 7, 8, 9])),
        ("['' || 'a', '' ?? 'a', undefined?.b.c ?? 'd', typeof undefined]", json!(["a", "", "d", "undefined"])),
        ("' A,b '.trim().toLowerCase().split(',').join('+')", json!("a+b")),
        ("JSON.parse('{\"b\": [true]}')", json!({ "b": [true] })),
        ("require('node:path').join(__dirname, 'x', '..', 'y') === require('path').resolve('y')", json!(true)),
    ] {
        assert_eq!(exported(&format!("export default {{ a: {expression} }}")), (json!({ "a": value }), vec![]));
    }
}

#[test]
fn local_imports() {
    assert_all_give_one(&[
        "module.exports = require('./b')\n//- b.js\nmodule.exports = { a: 1 }",
        "import b from './b.js'; export default b\n//- b.ts\nexport default { a: 1 }",
        "import b from './b.cjs'; export default b\n//- b.cjs\nmodule.exports = { a: 1 }",
        "import * as b from './d'; export default { ...b }\n//- d/index.ts\nexport * from '../e'\n//- e.mjs\nexport const a = 1",
        "export { c as default } from './b.base'\n//- b.base.ts\nexport let c; c = { a: 1 }",
        "import b = require('./b'); export default b.f()\n//- b.js\nconst a = 1; exports.f = () => ({ a })",
        "import b from './b.json' with { type: 'json' }; export default b\n//- b.json\n\u{feff}{ \"a\": 1 }",
        "import fs from 'fs'; export default JSON.parse(fs.readFileSync('b.json', 'utf8'))\n//- b.json\n{ \"a\": 1 }",
        "export default await import('./b.mjs').then((m) => m.default)\n//- b.mjs\nexport default { a: 1 }",
        "exports.a = 2; require('./b')\n//- b.js\nrequire('./c').a = 1",
        "import './broken'; import './absent'; export default { a: 1 }\n//- broken.js\n{",
    ]);
}

#[test]
fn variables_have_their_values_unless_they_could_be_secrets() {
    let script = "const { V = '0.8.1' } = process.env;\nexport default { v: V, r: +(process.env.R || 200) }";
    let with = |variables| exported_with("c.js", script, variables);
    assert_eq!(with(&[]), (json!({ "v": "0.8.1", "r": 200 }), vec![]));
    assert_eq!(with(&[("V", "0.7.6"), ("R", "1")]), (json!({ "v": "0.7.6", "r": 1 }), vec![]));
    let warning = "c.js:1: v: the value of the environment variable `V` is not read, as it could be a secret";
    assert_eq!(with(&[("V", "hunter2")]), (json!({ "v": "0.8.1", "r": 200 }), vec![warning.to_owned()]));

    for (loads, runs) in [
        ("", 200),
        ("import 'dotenv/config'", 5),
        ("require('dotenv').config()", 5),
        ("import { config } from 'dotenv'; config({ path: `${__dirname}/.env.ci` })", 6),
    ] {
        assert_eq!(exported(&format!("{loads}\n{script}\n//- .env\nR=5\n//- .env.ci\nR=6")).0["r"], runs, "{loads}");
    }
}

#[test]
fn yargs_options_have_their_defaults_or_their_variables() {
    let script = "const { argv } = require('yargs/yargs')().env('').help(false)
        .options({ runs: { type: 'number', default: 200 }, viaIr: { alias: 'ir', type: 'boolean', default: false } });
        module.exports = { runs: argv.runs, ir: argv.ir }";
    assert_eq!(exported(script), (json!({ "runs": 200, "ir": false }), vec![]));
    assert_eq!(exported_with("c.js", script, &[("RUNS", "7"), ("VIA_IR", "true")]).0, json!({ "runs": 7, "ir": true }));
}

#[test]
fn an_unknown_value_has_the_line_of_its_cause_and_an_assumed_value() {
    for (script, assumed, warning) in [
        ("const a = f();\nexport default { a }", None, "c.ts:1: a: `f` is not evaluated"),
        ("export default {\na: f() || 1 }", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("import { a } from 'p';\nexport default { a }", None, "c.ts:2: a: `p.a` is not evaluated"),
        ("export default { a: 1,\n...f() }", Some(1), "c.ts:2: : `f` is not evaluated"),
        ("export default\nwrap({ a: 1 })", Some(1), "c.ts:2: : `wrap` is not evaluated"),
        ("const c = { a: 1 }; export default c;\nchange(c)", Some(1), "c.ts:2: : `change` is not evaluated"),
        ("exports.a = 1;\nif (f()) exports.a = 2", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("let a;\nif (f()) a = 2; else a = 1; exports.a = a", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("function g() {\nif (f()) return 2; return 1 } exports.a = g()", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("exports.a = 1;\nswitch (f()) { case 1: exports.a = 2 }", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("exports.a = 1;\nf(() => { exports.a = 2 })", Some(1), "c.ts:2: a: `f` is not evaluated"),
        ("exports.a = 1;\nexports[f()] = 2", Some(1), "c.ts:2: : `f` is not evaluated"),
        ("exports.a = 1;\n[exports][f()].a = 2", Some(1), "c.ts:2: : `f` is not evaluated"),
        ("exports.a = 1;\ntry { f() } catch { exports.a = 2 }", Some(1), "c.ts:2: a: `f` is not evaluated"),
        (
            "exports.a = 1;\nfor (let i = 0; ; i++) if (i === 3) exports.a = 2",
            Some(1),
            "c.ts:2: a: this loop is not evaluated",
        ),
        ("exports.a = require('./b').a\n//- b.js\n\r\n\rexports.a = f()", None, "b.js:3: a: `f` is not evaluated"),
        ("exports.a = require('./b').a", None, "c.ts:1: a: `./b` does not exist"),
        ("exports.a = require('./b').a\n//- b.js\n\n)", None, "b.js:2: a: syntax error: Unexpected token"),
        (
            "exports.a = require('../b')\n//- ../b.js\nmodule.exports = 1",
            None,
            "c.ts:1: a: `../b` is outside the workspace",
        ),
        (
            "exports.a = require('fs').readFileSync('.secret')\n//- .secret\nkey",
            None,
            "c.ts:1: a: `fs.readFileSync` is not evaluated",
        ),
    ] {
        let (value, warnings) = exported(script);
        assert_eq!((value["a"].as_i64(), warnings), (assumed, vec![warning.to_owned()]), "{script}");
    }
}

#[cfg(unix)]
#[test]
fn a_link_does_not_lead_out_of_the_workspace() {
    let (value, warnings) =
        exported("exports.a = require('./b')\n//- b.js -> ../b.js\n//- ../b.js\nmodule.exports = 1");
    assert_eq!((value, warnings), (json!({}), vec!["c.ts:1: a: `./b` is outside the workspace".to_owned()]));
}

#[test]
fn broken_and_endless_scripts_end_with_their_cause() {
    let limit = "repeats or nests too much";
    for (script, words) in [
        ("export default {\n a: 1\n b: 2 }".to_owned(), "c.ts:3: syntax error: Expected"),
        ("/* open".to_owned(), "c.ts:1: syntax error: "),
        (" ".repeat(300_000), "c.ts: cannot be read: it is larger than 256 KiB"),
        ("[".repeat(200_000), "brackets nest more than 256 deep"),
        (format!("{}'{}',", "[".repeat(250), "]".repeat(250)).repeat(100), "syntax error"),
        (format!("exports.a = {}1", "!".repeat(50_000)), limit),
        (format!("exports.a = {}1", "1+".repeat(50_000)), limit),
        (format!("{}1", "a=".repeat(50_000)), limit),
        ("const f = () => f() + f(); exports.a = f()".to_owned(), limit),
        (format!("let a = [1], s = 's'; {} exports.a = a", "a = [...a, ...a]; s += s;".repeat(60)), limit),
        ("const c = {}; c.a = c; c.b = c; c.c = c; module.exports = c".to_owned(), "it is cyclic or too large"),
    ] {
        let (_, warnings) = exported(&script);
        assert!(
            warnings.iter().any(|warning| warning.contains(words)),
            "{}: {warnings:?}",
            &script[..script.len().min(60)]
        );
    }
    // The plain code after an endless call is still read.
    assert_eq!(exported("const f = () => f() + f(); f(); while (true) {} exports.a = 1").0, json!({ "a": 1 }));
}

proptest! {
    /// The same statements are read with a condition that is unknown, true and false.
    #[test]
    fn a_value_without_a_warning_does_not_depend_on_unknown_code(
        statements in prop::collection::vec((0..6_usize, 0..9_usize), 1..6),
    ) {
        let guards = ["#", "if (@) { # }", "if (!@) { # }", "@ && (() => { # })();", "(() => { if (@) return; # })();",
            "for (const _ of [1, 2]) { if (@) break; # }"];
        let writes = ["c.a = v;", "v++;", "o.x = v;", "c.o = o;", "o = { ...o };", "delete c.a;", "c.l.push(v);",
            "c.a = o.x ?? c.l.length;", "Object.assign(c, o);"];
        let body: String = statements.iter().map(|(guard, write)| guards[*guard].replace('#', writes[*write])).collect();
        let with = |condition: &str| {
            exported(&format!("let v = 1, o = {{}}; const c = {{ l: [] }}; {} export default c", body.replace('@', condition)))
        };
        let (value, warnings) = with("f()");
        prop_assert!(!warnings.is_empty() || (value == with("true").0 && value == with("false").0), "{}", body);
    }
}
