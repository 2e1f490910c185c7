//! Models `process.env` and dotenv. An untrusted configuration could copy a secret into a setting, and from there into a
//! warning, so only values that look like compiler settings are known.

use super::{
    evaluator::Evaluator,
    heap::{PROCESS_ENV, Variables, placeholder},
    sources,
    value::Value,
};
use crate::project::{dotenv, evm::parse_evm_version};

/// The digits of the greatest number of optimizer runs, 2^32 - 1.
const MAX_DIGITS: usize = 10;

impl Evaluator<'_> {
    /// Adds the variables of the process and of a `.env` text that are not set yet.
    pub(super) fn add_variables(&mut self, dotenv: String) {
        let mut environment = self.environment.clone();
        environment.dotenv = dotenv;
        let variables = environment.literal();
        self.spend(variables.len());
        for (name, text) in variables {
            if self.objects[PROCESS_ENV].get(&name).is_none() {
                let reason =
                    format!("the value of the environment variable `{name}` is not read, as it could be a secret");
                let value = match self.variables {
                    Variables::AllNamed if text.is_empty() => Value::text(&placeholder(&name)),
                    _ if is_setting(&text) => Value::text(&text),
                    Variables::Hidden => self.cause(&reason).assume(None),
                    Variables::Named | Variables::AllNamed => Value::text(&placeholder(&name)),
                };
                self.write(PROCESS_ENV, name.into(), value, self.line);
            }
        }
    }

    /// `dotenv.config(options)`
    pub(super) fn load_dotenv(&mut self, options: Option<&Value>) -> Value {
        let path = match options.map(|options| self.get(options, "path")) {
            None | Some(Value::Undefined) => Value::text(".env"),
            Some(path) => path,
        };
        match self.in_workspace(&path) {
            Some(file) if self.spend(1000) => {
                self.add_variables(dotenv::in_memory(&file).or_else(|| sources::read(&file).ok()).unwrap_or_default());
            }
            _ => self.objects[PROCESS_ENV].open = Some(self.cause("the file that dotenv loads is not read")),
        }
        self.unsupported()
    }
}

/// Whether a string is empty, a boolean flag, an optimizer run count, a solc version or an EVM version.
fn is_setting(text: &str) -> bool {
    ["true", "false", "yes", "no", "on", "off"].iter().any(|word| text.eq_ignore_ascii_case(word))
        || (text.len() <= MAX_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.'))
        || parse_evm_version(text).is_ok()
}
