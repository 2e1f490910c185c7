//! Models of the globals and packages that configurations use. The command line is that of `hardhat compile`.

use super::{
    evaluator::Evaluator,
    heap::{PROCESS_ENV, Property, RESOLVED_CONFIG, placeholder},
    sources,
    value::{Value, not_evaluated},
};
use crate::project::paths::resolve;
use path_clean::clean;
use serde_json::Value as Json;
use std::path::{Path, PathBuf};

/// The longest dotted name of an external. Heuristic.
const MAX_NAME: usize = 200;

impl Evaluator<'_> {
    /// A member of a package or of a Node global. `process.argv` is that of `hardhat compile`.
    pub(super) fn external_member(&mut self, external: &str, name: &str) -> Value {
        // Hardhat 2 also has these as globals.
        let path = if external == "hardhat/config" { name.to_owned() } else { format!("{external}.{name}") };
        match path.as_str() {
            _ if name == "default" || path.len() > MAX_NAME => Value::External(external.into()),
            "process.env" => Value::Object(PROCESS_ENV),
            "process.argv" => Value::Object(self.new_array(["node", "hardhat", "compile"].map(Value::text))),
            "import.meta.dirname" => self.variable("__dirname"),
            // Only `fileURLToPath` can use it.
            "import.meta.url" | "import.meta.filename" => self.variable("__filename"),
            _ => {
                self.check_extension(&path, false);
                Value::External(path.into())
            }
        }
    }

    /// Reports an `extendConfig` callback that uses the compiler's settings or moves the sources.
    pub(super) fn check_extension(&mut self, path: &str, is_written: bool) {
        let key = path.strip_prefix(RESOLVED_CONFIG).unwrap_or_default();
        if key == ".solidity" || is_written && [".paths", ".paths.sources", ".paths.tests"].contains(&key) {
            let message =
                format!("changes of `{}` in `extendConfig` are not read; move them to the exported object", &key[1..]);
            self.problems.push((Some(self.line), message));
        }
    }

    pub(super) fn call_external(&mut self, name: &str, arguments: &[Value]) -> Value {
        let cause = self.cause(&not_evaluated(name));
        match (name, arguments) {
            ("defineConfig" | "Object.freeze" | "Object.seal" | "Promise.resolve" | "url.fileURLToPath", [value]) => {
                value.clone()
            }
            ("require", [specifier]) => self.require(specifier),
            ("module.createRequire", _) => Value::External("require".into()),
            ("Object.assign", [target, sources @ ..]) => self.derive(std::slice::from_ref(target), |this, target| {
                let Value::Object(object) = target[0] else { return None };
                sources.iter().for_each(|source| this.spread(object, source));
                Some(Value::Object(object))
            }),
            ("dotenv.config", _) => self.load_dotenv(arguments.first()),
            ("extendConfig", [callback]) => {
                self.maybe(&cause, false, |this| this.call(callback, &[Value::External(RESOLVED_CONFIG.into())]))
            }
            ("yargs" | "yargs/yargs", _) => Value::Yargs(self.new_yargs()),
            _ if name.starts_with("yargs.") => {
                let parser = self.new_yargs();
                self.yargs_method(parser, name.trim_start_matches("yargs."), arguments)
            }
            // These change no argument, and run their callbacks only after the configuration is loaded.
            ("task" | "subtask" | "extendEnvironment" | "JSON.stringify" | "util.inspect", _) => cause.assume(None),
            _ if name.starts_with("console.") => Value::Undefined,
            _ => {
                let mut is_modelled = false;
                let result = self
                    .derive(arguments, |this, known| this.pure_function(name, known).inspect(|_| is_modelled = true));
                if is_modelled { result } else { self.call_unknown(&cause, arguments) }
            }
        }
    }

    /// The result of a function without side effects, for known arguments.
    fn pure_function(&mut self, name: &str, arguments: &[Value]) -> Option<Value> {
        let paths =
            || arguments.iter().map(|argument| if let Value::Text(text) = argument { Some(&**text) } else { None });
        Some(match (name, arguments) {
            // The variable is read when a fork needs it, as in `foundry.toml`.
            ("configVariable", [Value::Text(name)]) => Value::text(&placeholder(name)),
            ("configVariable", [Value::Text(name), Value::Text(format)]) => {
                Value::text(&format.replace("{variable}", &placeholder(name)))
            }
            ("Boolean", [value, ..]) => Value::Boolean(value.is_truthy()),
            ("String", [value, ..]) => Value::Text(value.to_text()?),
            ("Number", [value, ..]) => Value::Number(value.to_number()?),
            ("BigInt", [value]) => Value::BigInt(value.to_text()?.parse().ok()?),
            ("parseInt" | "Number.parseInt", [value] | [value, Value::Number(10.0)]) => {
                let text = value.to_text().filter(|text| !text.contains(['-', '+', 'x', 'X']))?;
                let digits = text.trim().split(|letter: char| !letter.is_ascii_digit()).next()?;
                Value::Number(digits.parse().unwrap_or(f64::NAN))
            }
            ("Math.pow", [base, exponent]) => Value::Number(base.to_number()?.powf(exponent.to_number()?)),
            ("Array.isArray", [value]) => {
                Value::Boolean(matches!(value, Value::Object(it) if self.objects[*it].is_array))
            }
            ("Object.keys" | "Object.values" | "Object.entries", &[Value::Object(object)]) => {
                let array = self.new_array([]);
                for Property { key, value, .. } in self.properties(object) {
                    let item = match name {
                        "Object.keys" => Value::Text(key),
                        "Object.values" => value,
                        _ => Value::Object(self.new_array([Value::Text(key), value])),
                    };
                    self.push(array, item);
                }
                self.objects[array].open = self.objects[object].open.clone();
                Value::Object(array)
            }
            ("Object.fromEntries", [entries]) => {
                let ((entries, open), object) = (self.items(entries), self.new_object());
                for entry in entries {
                    let (key, value) = (self.get(&entry, "0"), self.get(&entry, "1"));
                    self.set(&Value::Object(object), &key, Some(value));
                }
                open.iter().for_each(|cause| self.invalidate(object, cause));
                Value::Object(object)
            }
            ("JSON.parse", [text]) => self.json(&serde_json::from_str(&text.to_text()?).ok()?),
            ("process.cwd", []) => path_value(self.root),
            ("path.join", _) => path_value(&clean(Path::new(&paths().collect::<Option<Vec<_>>>()?.join("/")))),
            ("path.resolve", _) => path_value(&resolve(self.root, paths().collect::<Option<PathBuf>>()?)),
            ("path.dirname", [Value::Text(path)]) => path_value(Path::new(&**path).parent()?),
            ("fs.existsSync", [path]) => Value::Boolean(self.in_workspace(path)?.exists()),
            // Other files may hold a key or a mnemonic, which a warning could show.
            ("fs.readFileSync", [path, ..]) => {
                let path = self.in_workspace(path).filter(|path| path.extension().is_some_and(|it| it == "json"))?;
                let text = self.spend(100).then(|| sources::read(&path).ok())??;
                self.spend(text.len() / 64).then(|| Value::text(&text))?
            }
            _ => return None,
        })
    }

    /// The file that a path names, if it is inside the workspace.
    pub(super) fn in_workspace(&self, path: &Value) -> Option<PathBuf> {
        Some(resolve(self.root, &*path.to_text()?)).filter(|path| self.boundary.holds(path))
    }

    fn json(&mut self, json: &Json) -> Value {
        self.spend(1);
        match json {
            Json::Null => Value::Null,
            Json::Bool(boolean) => Value::Boolean(*boolean),
            Json::Number(number) => Value::Number(number.as_f64().unwrap_or(f64::NAN)),
            Json::String(text) => Value::text(text),
            Json::Array(items) => {
                let items: Vec<Value> = items.iter().map(|item| self.json(item)).collect();
                Value::Object(self.new_array(items))
            }
            Json::Object(entries) => {
                let object = self.new_object();
                for (key, value) in entries {
                    let value = self.json(value);
                    self.write(object, key.as_str().into(), value, self.line);
                }
                Value::Object(object)
            }
        }
    }
}

pub(super) fn path_value(path: &Path) -> Value {
    Value::text(&path.to_string_lossy())
}
