//! A [`Plant`] is an assertion that is known to be able to fail. The proof comes from forge, not from Bellwether: a copy of
//! the project logs each site that it passes, with the value of its parameter, while forge runs the tests with two seeds.

use crate::{copy::ProjectCopy, sites::Site};
use rand::{SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Sites that log. With more, functions run out of stack and the logs grow to gigabytes.
const LOGGED_SITES: usize = 80;
/// False for every call, and the optimizer cannot tell.
const NEVER: &str = "msg.data.length > 1e9";
/// Calls `console.log(uint256,uint256)` from any function, a pure one too.
const PROBE: &str = "
library Probe {
    function log(uint256 site, uint256 value) internal pure {
        function(uint256, uint256) internal view from = send;
        function(uint256, uint256) internal pure to;
        assembly { to := from }
        to(site, value);
    }
    function send(uint256 site, uint256 value) private view {
        (bool sent,) = address(0x636F6e736F6c652e6c6f67).staticcall(abi.encodeWithSelector(0xf666715a, site, value));
        sent;
    }
}";
/// Added to the number of a site, to tell its logs from those of the tests.
const FIRST_SITE: usize = 987_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// Fails whenever its line is reached.
    Line,
    /// Fails for one value, which no test has as a constant.
    Value,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Plant {
    pub(crate) kind: Kind,
    pub(crate) site: Site,
    pub(crate) condition: String,
    /// Why it can fail.
    pub(crate) witness: String,
}

impl Plant {
    pub(crate) fn insert_into(&self, text: &str) -> String {
        insert(text, self.site.line, &format!("        assert({});\n", self.condition))
    }
}

/// All plants that there are for a seed, in random order.
pub(crate) fn plants(copy: &ProjectCopy, mut sites: Vec<Site>, seed: u64, top_level: bool) -> Vec<Plant> {
    sites.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
    let line = |site: &Site, witness| Plant { kind: Kind::Line, site: site.clone(), condition: NEVER.into(), witness };
    if top_level || copy.test_files().is_empty() {
        let sites = sites.iter().filter(|site| site.is_on_success_path);
        return sites.map(|site| line(site, "any successful call".to_owned())).collect();
    }
    sites.truncate(LOGGED_SITES);
    instrument(copy, &sites);
    let (first, second) = (logs(copy, 2 * seed), logs(copy, 2 * seed + 1));
    let mut plants = Vec::new();
    for (number, site) in sites.iter().enumerate() {
        let (Some(usual), Some(values)) = (first.get(&number), second.get(&number)) else { continue };
        plants.extend(values.values().next().map(|test| line(site, test.clone())));
        // Small numbers, round ones and those near 2^256 are in every fuzzer's dictionary.
        let is_rare =
            |value: &String| (6..77).contains(&value.len()) && !value.ends_with("000") && !usual.contains_key(value);
        if let (Some(parameter), Some((value, test))) = (&site.parameter, values.iter().find(|it| is_rare(it.0))) {
            let condition = format!("{parameter} != {value}");
            plants.push(Plant { kind: Kind::Value, condition, ..line(site, test.clone()) });
        }
    }
    plants
}

fn instrument(copy: &ProjectCopy, sites: &[Site]) {
    let files: BTreeSet<&String> = sites.iter().map(|site| &site.file).collect();
    for (index, file) in files.into_iter().enumerate() {
        let (mut text, library) = (copy.read(file), format!("Probe{index}"));
        for (number, site) in (FIRST_SITE..).zip(sites).filter(|(_, site)| site.file == *file) {
            let value = site.parameter.as_deref().unwrap_or("0");
            text = insert(&text, site.line, &format!("{library}.log({number}, {value});"));
        }
        copy.write(file, &(text + &PROBE.replace("Probe", &library)));
    }
}

/// By site and value, a test that logged it.
fn logs(copy: &ProjectCopy, seed: u64) -> BTreeMap<usize, BTreeMap<String, String>> {
    let mut forge = copy.forge();
    forge.args(["-vv", "--fuzz-runs", "16", "--fuzz-seed", &seed.to_string(), "--no-match-test", "^testFail|[Ff]ork"]);
    forge.envs([("FOUNDRY_FUZZ_SHOW_LOGS", "true"), ("FOUNDRY_INVARIANT_RUNS", "1"), ("FOUNDRY_VIA_IR", "false")]);
    let tests = crate::copy::results(forge).unwrap_or_else(|output| panic!("forge cannot run the tests: {output}"));
    let mut logged: BTreeMap<usize, BTreeMap<String, String>> = BTreeMap::new();
    for (test, result) in &tests {
        let lines = result["decoded_logs"].as_array().into_iter().flatten().filter_map(Value::as_str);
        for (site, value) in lines.filter_map(|line| line.split_once(' ')) {
            if let Some(site) = site.parse::<usize>().ok().and_then(|site| site.checked_sub(FIRST_SITE)) {
                logged.entry(site).or_default().insert(value.to_owned(), format!("{test} with --fuzz-seed {seed}"));
            }
        }
    }
    logged
}

fn insert(text: &str, line: usize, code: &str) -> String {
    let (before, after) = text.split_at(text.split_inclusive('\n').take(line).map(str::len).sum());
    [before, code, after].concat()
}
