//! Writes and reads the JSON of a saved finding, including older formats. The corpus store and FINDING.json use it; for
//! the latter, the report adds the build and the wall-clock time. A finding gets the lowest format that can hold it.

use super::{
    compared::ComparedValue,
    format::{NewerFormat, check_format},
    model::{Discovery, Finding},
    moved::find_contract,
    publish::text_range,
    triage::Unproven,
    turning_point::TurningPoint,
};
use bellwether_oracle::{
    oracle::{self, Violation},
    proof::Checked,
};
use bellwether_source::{
    compile::{Build, ContractId, wrapped_file},
    project::{Config, Level},
    secrets,
};
use bellwether_world::{
    harness::{Harness, Key, ProxyWorld},
    input::{Adapted, CallTable, InputError, Sequence},
    world::foundry::DEPLOY,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};

/// Format 1 has no `format`, `addresses`, `source` or `assumptions`, and no recording as its suite.
const FORMAT: u64 = 2;
/// Adds `gas_limit` to a call. Only a finding with such a call has this format.
const FORMAT_WITH_GAS_LIMIT: u64 = 3;
/// Adds `proxy`, `upgraded_from` and `recorded_test`. Only a finding with one of those has this format.
const FORMAT_WITH_ORIGIN: u64 = 4;
/// Allows `gas_limit` and `reaction` in one call. Only a finding with such a call has this format.
const FORMAT_WITH_LIMITED_CALLBACK: u64 = 5;
/// Adds a `reaction` that returns several `words`. Only a finding with one has this format.
const FORMAT_WITH_RETURNED_WORDS: u64 = 6;
/// Allows references to secrets in a call. Only a finding with one has this format.
const FORMAT_WITH_SECRETS: u64 = 7;
/// Adds `same_transaction` to a call. Only a finding with such a call has this format.
const FORMAT_WITH_BATCH: u64 = 8;
/// Adds signature placeholders that hold the key of a test. Only a finding with one has this format.
const FORMAT_WITH_TEST_KEY: u64 = 9;

/// A reason why a saved finding cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Newer(#[from] NewerFormat),
    #[error(transparent)]
    Invalid(#[from] FindingError),
}

/// A reason why a saved finding cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FindingError {
    /// A field is absent or has the wrong form.
    #[error("field `{field}` is missing or malformed; was the file written by `bellwether fuzz --findings`?")]
    Field {
        /// The field.
        field: &'static str,
    },
    /// The sequence does not fit the contract.
    #[error("sequence{0}")]
    Sequence(#[from] InputError),
    /// The contract does not exist any more.
    #[error("contract {name} of {file} is not in the project any more")]
    Contract {
        /// Its name.
        name: String,
        /// Its source.
        file: String,
    },
}

/// A finding as it was saved, with everything needed to replay it.
#[derive(Debug, Clone)]
pub struct Saved {
    /// Its id.
    pub id: String,
    /// The oracle that reported it.
    pub oracle: &'static str,
    /// The project's root, as it was given.
    pub project: String,
    /// The contract that was fuzzed.
    pub contract: String,
    /// The source that holds that contract, relative to the root.
    pub contract_file: String,
    /// The source and the name of the test contract whose `setUp()` makes the world; `None` for the contract's own
    /// world.
    pub suite: Option<(String, String)>,
    /// Its message. Empty in a fleet's record, which holds no source code.
    pub message: String,
    /// The source of the failing expression.
    pub file: String,
    /// Its first line.
    pub line: u32,
    /// When it was found.
    pub discovery: Discovery,
    /// Whether shrinking has finished.
    pub shrunk: bool,
    proxy: Option<ProxyWorld>,
    /// The recording of a test that has flipped.
    flipped_in: Option<String>,
    sequence: Value,
    addresses: Vec<Value>,
    /// Its level. A fleet's record has none.
    pub(super) level: Option<Level>,
    is_ignored: bool,
    /// The file and line of the violation, if it is in a dependency.
    dependency: Option<(String, u32)>,
}

impl Finding {
    /// Serializes the finding without run-specific data, so that a seed gives the same JSON on every machine. `project`
    /// is the root as the user gave it.
    pub fn to_json(&self, project: &str) -> Value {
        let compiled = self.harness.compiled();
        let mut sequence = self.sequence.to_json(&self.harness.calls);
        for (step, story_step) in sequence.as_array_mut().into_iter().flatten().zip(&self.story.steps) {
            step["result"] = json!(story_step.result);
        }
        let mut finding = json!({
            "format": self.format(secrets::is_sealed(&sequence)),
            "id": self.id,
            "oracle": self.violation.oracle,
            "swc": self.swc(),
            "severity": self.level.name(),
            "contract": self.contract,
            "contract_file": self.harness.build.source(compiled.source).name,
            "source": self.source().name(),
            "project": project,
            "file": self.file,
            "line": self.lines.line,
            "column": self.lines.column,
            "end_line": self.lines.end_line,
            "end_column": self.lines.end_column,
            "message": self.message,
            "because": self.because,
            "values": self.comparison.values.iter().map(value).collect::<Vec<_>>(),
            "executions": self.discovery.executions,
            "seed": self.discovery.seed,
            "sequence": sequence,
        });
        let addresses = self.sequence.addresses_to_json(&self.harness.calls);
        if addresses != json!([]) {
            finding["addresses"] = addresses;
        }
        if self.proof.varies_world() {
            finding["assumptions"] = self.proof.world_assumptions().map(ToString::to_string).collect();
        }
        if let Some(proxied) = self.harness.proxied() {
            finding["proxy"] = json!(proxied.world.name());
            if let Some(old) = &proxied.old {
                finding["upgraded_from"] = json!(old.name);
            }
        } else if let Some((file, suite)) = self.harness.key().suite {
            finding["suite"] = json!(suite);
            finding["suite_file"] = json!(file);
        }
        if let Some(flipped) = self.proof.flipped() {
            finding["recorded_test"] = json!({ "recording": flipped.file, "title": flipped.title });
        }
        if let Some((file, line)) = self.dependency_line() {
            finding["dependency"] = json!({ "file": file, "line": line });
        }
        if let Some(ignored) = &self.ignored {
            let (file, line) = ignored.place().unzip();
            finding["ignored"] = json!({ "reason": ignored.reason, "file": file, "line": line });
        }
        if let Some(TurningPoint { step, write }) = &self.turning_point {
            let place = write.map(|(source, span)| {
                let range = text_range(&self.harness, source, span);
                (&self.harness.build.source(source).name, range.line, range.column)
            });
            let (file, line, column) =
                place.map_or((None, None, None), |(file, line, column)| (Some(file), Some(line), Some(column)));
            finding["turning_point"] = json!({ "step": step, "file": file, "line": line, "column": column });
        }
        if !self.shrunk {
            // Only if the run ended before shrinking did: a later run may continue.
            finding["shrunk"] = json!(false);
        }
        secrets::mask_json(&mut finding, &[]);
        finding
    }

    fn format(&self, has_secrets: bool) -> u64 {
        if self.sequence.has_test_key() {
            FORMAT_WITH_TEST_KEY
        } else if self.sequence.has_batch() {
            FORMAT_WITH_BATCH
        } else if has_secrets {
            FORMAT_WITH_SECRETS
        } else if self.sequence.has_returned_words() {
            FORMAT_WITH_RETURNED_WORDS
        } else if self.sequence.transactions.iter().any(|call| call.gas_limit.is_some() && call.callback.is_some()) {
            FORMAT_WITH_LIMITED_CALLBACK
        } else if self.harness.proxied().is_some() || self.proof.flipped().is_some() {
            FORMAT_WITH_ORIGIN
        } else if self.sequence.has_gas_limit() {
            FORMAT_WITH_GAS_LIMIT
        } else {
            FORMAT
        }
    }
}

fn value(ComparedValue { expression, value }: &ComparedValue) -> Value {
    json!({ "expression": expression, "value": value })
}

impl Saved {
    /// The newest format that this release reads.
    pub const NEWEST_FORMAT: u64 = FORMAT_WITH_TEST_KEY;

    /// Reads the JSON form.
    ///
    /// # Errors
    ///
    /// If the format is newer than this release, or a field is missing or malformed.
    pub fn read(json: &Value) -> Result<Self, ReadError> {
        check_format(json, Self::NEWEST_FORMAT)?;
        let text = |field: &'static str| {
            json.get(field).and_then(Value::as_str).map(str::to_owned).ok_or(FindingError::Field { field })
        };
        let number = |field: &'static str| json.get(field).and_then(Value::as_u64).ok_or(FindingError::Field { field });
        let oracle = oracle::find(&text("oracle")?).ok_or(FindingError::Field { field: "oracle" })?;
        Ok(Self {
            id: text("id")?,
            oracle: oracle.meta().id,
            project: text("project")?,
            contract: text("contract")?,
            contract_file: text("contract_file")?,
            suite: match json.get("suite") {
                Some(_) => Some((text("suite_file")?, text("suite")?)),
                None => None,
            },
            proxy: match json.get("proxy") {
                Some(_) => Some(ProxyWorld::from_name(&text("proxy")?).ok_or(FindingError::Field { field: "proxy" })?),
                None => None,
            },
            flipped_in: json["recorded_test"]["recording"].as_str().map(str::to_owned),
            message: json.get("message").map_or(Ok(String::new()), |_| text("message"))?,
            file: text("file")?,
            line: u32::try_from(number("line")?).map_err(|_| FindingError::Field { field: "line" })?,
            discovery: Discovery {
                seed: number("seed")?,
                executions: number("executions")?,
                elapsed: number("elapsed_ms").ok().map(Duration::from_millis),
            },
            dependency: json
                .get("dependency")
                .and_then(|it| Some((it["file"].as_str()?.to_owned(), it["line"].as_u64()?.try_into().ok()?))),
            level: json["severity"].as_str().and_then(Level::from_name),
            addresses: json["addresses"].as_array().cloned().unwrap_or_default(),
            is_ignored: json.get("ignored").is_some(),
            shrunk: json.get("shrunk").and_then(Value::as_bool).unwrap_or(true),
            sequence: json.get("sequence").cloned().ok_or(FindingError::Field { field: "sequence" })?,
        })
    }

    /// Whether the finding compares the storage layouts of two builds, so that replaying its calls cannot reproduce it.
    pub fn is_of_layouts(&self) -> bool {
        oracle::traits(self.oracle).is_static
    }

    /// The contract in a build, even if its file was moved.
    ///
    /// # Errors
    ///
    /// If it does not exist any more.
    pub fn contract(&self, build: &Build) -> Result<ContractId, FindingError> {
        find(build, &self.contract_file, &self.contract)
    }

    /// The test contract whose `setUp()` makes the world, in a build; `None` for the contract's own world.
    ///
    /// # Errors
    ///
    /// If it does not exist any more.
    pub fn suite(&self, build: &Build) -> Result<Option<ContractId>, FindingError> {
        let suite = self.suite.as_ref().filter(|_| self.recording().is_none());
        suite.map(|(file, name)| find(build, file, name)).transpose()
    }

    /// The kind of its world, if that was made for a proxy.
    pub fn proxy_world(&self) -> Option<ProxyWorld> {
        self.proxy
    }

    /// The file of the recording, if the finding is a call of it that has flipped.
    pub fn flipped_in(&self) -> Option<&str> {
        self.flipped_in.as_deref()
    }

    /// The file of the recording that makes the world, if one does. It is stored as `suite` and `suite_file`.
    pub fn recording(&self) -> Option<&str> {
        self.suite.as_ref().map(|(file, _)| file.as_str()).filter(|file| Harness::is_recording(file))
    }

    /// The harness of `contract` in the world of `suite`; `None` if the suite no longer creates the contract.
    pub fn harness_in(&self, suite: &Harness, contract: ContractId) -> Option<Harness> {
        Harness::made_for(suite, contract, &created_contracts(&self.sequence))
    }

    /// The sequence, for a world with these calls.
    ///
    /// # Errors
    ///
    /// Names the call and the field that do not fit.
    pub fn sequence(&self, calls: &CallTable) -> Result<Sequence, FindingError> {
        let whole = self.adapted(calls).ok().filter(|it| it.is_whole);
        Ok(calls.conform(whole.map_or_else(|| Sequence::from_json(&self.sequence, calls), |it| Ok(it.sequence))?))
    }

    /// The sequence, converted to a world that may have changed. The error names a malformed field.
    pub fn adapted(&self, calls: &CallTable) -> Result<Adapted, String> {
        Adapted::read_with(&self.sequence, &self.addresses, &self.contract, calls)
    }

    /// Whether a finding has the same deployments and calls, with the same results.
    pub fn has_sequence_of(&self, finding: &Finding) -> bool {
        finding.to_json(&self.project)["sequence"] == self.sequence
    }

    /// Whether a call of this function had failed, other than the last call.
    pub(super) fn has_failed(&self, signature: &str) -> bool {
        let mut earlier = self.sequence.as_array().into_iter().flatten().rev().skip(1);
        earlier
            .any(|call| call["function"] == signature && call["result"].as_str().map_or(!self.shrunk, |it| it != "ok"))
    }

    /// Whether a replay proves only a lower level than the saved one.
    pub fn is_lowered_by(&self, now: &Finding) -> bool {
        self.level.is_some_and(|level| level < now.most)
    }

    /// Its level under these settings; `None` if it is suppressed or switched off.
    pub fn level_under(&self, config: &Config) -> Option<Level> {
        let level = self.level.unwrap_or(Level::Information).max(config.level(self.oracle));
        (level != Level::Off && !self.is_ignored).then_some(level)
    }

    /// The key of the session that found it.
    pub fn key(&self) -> Key {
        Key {
            file: self.contract_file.clone(),
            name: self.contract.clone(),
            suite: self.suite.clone().or(self.proxy.map(ProxyWorld::key)),
        }
    }

    /// The files of its contract and its test contract.
    pub fn files(&self) -> impl Iterator<Item = &str> {
        [wrapped_file(&self.contract_file)].into_iter().chain(self.suite.as_ref().map(|(file, _)| file.as_str()))
    }

    /// The file of a build in which to show it: its own, or else its contract's.
    pub fn file_in<'a>(&'a self, build: &'a Build) -> Option<&'a str> {
        let is_known =
            |file: &&str| build.failed.contains(*file) || build.sources.iter().any(|source| source.name == *file);
        let moved = self.contract(build).ok().map(|id| wrapped_file(build.qualified_name(id).0));
        [self.file.as_str()].into_iter().chain(moved).chain(self.files()).find(is_known)
    }

    /// The violations that may be the saved one: those of the same oracle in the same file, unless that was moved.
    /// The nearest line comes first, and a matching cause breaks ties.
    pub fn recognise(&self, build: &Build, violations: &[Violation]) -> Vec<Violation> {
        let (file, saved_line) = self.dependency.clone().unwrap_or_else(|| (self.file.clone(), self.line));
        let has_moved = self.has_moved(build, &file);
        let alike = |violation: &&Violation| {
            violation.oracle == self.oracle && (has_moved || build.source(violation.place.source).name == file)
        };
        let line = |violation: &Violation| build.source(violation.place.source).lines.line(violation.place.span.start);
        let has_other_cause = |violation: &Violation| !self.message.starts_with(violation.cause.describe());
        let mut alike: Vec<Violation> = violations.iter().filter(alike).copied().collect();
        alike.sort_by_key(|violation| (line(violation).abs_diff(saved_line), has_other_cause(violation)));
        alike
    }

    /// This finding among those of a layout comparison. Its id changes if its file is moved.
    pub fn among(&self, build: &Build, findings: Vec<Finding>) -> Option<Finding> {
        let has_id = |it: &Finding| it.ids().contains(&self.id);
        let is_it =
            |it: &Finding| has_id(it) || it.violation.oracle == self.oracle && self.has_moved(build, &self.file);
        findings
            .into_iter()
            .filter(is_it)
            .min_by_key(|finding| (!has_id(finding), finding.lines.line.abs_diff(self.line)))
    }

    /// Whether its contract, or this file, is no longer where it was.
    fn has_moved(&self, build: &Build, file: &str) -> bool {
        build.find_contract(&self.contract_file, &self.contract).is_none()
            || build.sources.iter().all(|source| source.name != file)
    }

    /// Matches a replay's violations to this saved finding: by id, or else the likeliest violation that `describe`
    /// confirms. A fleet's record lacks the cause and the failing dependency, so only the id identifies it.
    pub fn identify(
        &self,
        build: &Build,
        violations: &[Violation],
        mut describe: impl FnMut(Violation) -> Result<Finding, Unproven>,
    ) -> Checked<(), Finding> {
        let alike = self.recognise(build, violations);
        let elsewhere =
            violations.iter().filter(|violation| violation.oracle == self.oracle && !alike.contains(violation));
        let mut likeliest = Checked::Held(());
        for violation in alike.iter().chain(elsewhere) {
            let result = match describe(*violation) {
                Ok(finding) if finding.id == self.id || finding.former_id().as_ref() == Some(&self.id) => {
                    return Checked::Violated(finding);
                }
                Ok(finding) if alike.contains(violation) || finding.file == self.file => Checked::Violated(finding),
                Ok(_) => continue,
                Err(unproven) => unproven.as_checked(),
            };
            likeliest = likeliest.or_try(|| result);
        }
        likeliest
    }
}

fn find(build: &Build, file: &str, name: &str) -> Result<ContractId, FindingError> {
    let gone = || FindingError::Contract { name: name.to_owned(), file: file.to_owned() };
    find_contract(build, file, name).ok_or_else(gone)
}

/// The names of the contracts that the JSON of a sequence deploys, or calls by their address.
pub fn created_contracts(sequence: &Value) -> BTreeSet<&str> {
    let created = sequence.as_array().into_iter().flatten().filter_map(|call| match call.get("address") {
        Some(_) => call.get("target_contract").or(call.get("contract"))?.as_str(),
        None => call["args"][0].as_str().filter(|_| call["function"] == DEPLOY)?.rsplit(':').next(),
    });
    created.map(|name| name.trim_end_matches('"')).collect()
}
