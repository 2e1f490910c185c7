//! Seeded mutation fuzzing of the readers of configuration files, source headers and other fuzzers' corpora.
//! `PROPTEST_CASES` makes the run longer.

use bellwether_search::corpus::formats;
use bellwether_source::{compile::needed_compilers, project::Project};
use proptest::{
    prelude::*,
    sample::{Index, select},
    test_runner::RngSeed,
};

const FILES: &[(&str, &str)] = &[
    ("foundry.toml", "[profile.default]\nsolc = '0.8.30'\nskip = ['a/**']\nno_match_test = 'a|b'\ngas_limit = 'max'\nchain_id = 1
        remappings = ['c:a/=b/']\nlibraries = ['a/L.sol:L:0x0000000000000000000000000000000000005005']
        fs_permissions = [{ access = 'read', path = 'x' }]\nextends = { path = 'base.toml', strategy = 'extend-arrays' }
        additional_compiler_profiles = [{ name = 'a', optimizer_runs = 1 }]
        compilation_restrictions = [{ paths = '*', version = '>0.8.1', max_optimizer_runs = 1 }]\n[fuzz]\nseed = '0x1'"),
    (".env", "export FOUNDRY_SKIP=[a, b]\nFOUNDRY_FUZZ_SEED=1\nFOUNDRY_PROFILE='ci' # c\nFOUNDRY_REMAPPINGS=a/=b/\nA=\"${B}\\n\""),
    ("remappings.txt", "a/=lib/a/\nsrc:b/B.sol=../B.sol"),
    ("bellwether.toml", "seed = 1\nexclude = ['a/*']\n[[ignore]]\noracle = 'assertion'\nreason = 'r'\n[world.A]\ncalls = ['f(1)']"),
    ("hardhat.config.js", "const a = { version: '0.8.30', settings: { optimizer: { runs: 1 } } }; /* c */ export default { paths: { sources: `src` },
        solidity: { compilers: [a], overrides: { 'src/A.sol': { ...a } } }, test: { solidity: { gasLimit: 1n, from: '0x1' } } }"),
    ("echidna.yaml", "sender: &a ['0x1', 0x2]\nb: *a\n<<: { maxValue: 1e19 }\nseqLen: 1\nfilterBlacklist: no\ndeployContracts:\n - ['0x1', 'A']"),
    ("medusa.json", r#"{"fuzzing": {"targetContracts": ["A"], "targetContractsBalances": ["1e18"], "constructorArgs": {"A": {"x": 1}}}}"#),
    ("src/A.sol", "pragma solidity >0.8.1 <0.9.0 || 0.7.1 - 0.7.6; import {B} from '@a/b/\\x42.sol'; contract A { B b = new B(hex'00'); }"),
];

const CORPORA: &[&str] = &[
    r#"[{"warp":"0x5","roll":"0x1","sender":"@","target":"@","calldata":"0x1b9265b8"}]"#,
    r#"[{"call":{"from":"@","to":"@","value":"0x2a","data":"0xd2282dc5"},"blockNumberDelay":3,"blockTimestampDelay":4}]"#,
    r#"[{"src":"@","dst":"@","value":"0x0","delay":["0x1","0x2"],"call":{"tag":"SolCall","contents":["f",[
        {"tag":"AbiInt","contents":[8,"-1"]},{"tag":"AbiBytes","contents":[2,"\"\\222\\SOH\""]},
        {"tag":"AbiArray","contents":[1,{"tag":"AbiUIntType","contents":8},[{"tag":"AbiUInt","contents":[8,"7"]}]]}]]}}]"#,
];

const TOKENS: &[&str] = &[
    "",
    "0",
    "-1",
    "1e99",
    "18446744073709551615",
    "0x",
    "null",
    "true",
    "é",
    "\n",
    "\\",
    "'",
    "\"",
    "[",
    "]",
    "{",
    "}",
    "*",
    "$",
    "/",
    "..",
    ":",
    ",",
];

/// Each edit replaces a word or a mark with a token, repeated once or many times.
fn edits() -> impl Strategy<Value = Vec<(Index, String)>> {
    let replacement = (select(TOKENS), select(&[1, 1, 1, 2, 3000][..])).prop_map(|(token, times)| token.repeat(times));
    prop::collection::vec((any::<Index>(), replacement), 1..4)
}

fn mutated(text: &str, edits: &[(Index, String)]) -> Vec<u8> {
    let mut words: Vec<_> =
        text.as_bytes().chunk_by(|a, b| a.is_ascii_alphanumeric() && b.is_ascii_alphanumeric()).collect();
    for (at, replacement) in edits {
        *at.get_mut(&mut words) = replacement.as_bytes();
    }
    words.concat()
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_project_loads_or_its_error_names_the_cause((name, text) in select(FILES), edits in edits()) {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        std::fs::create_dir(root.join("src")).unwrap();
        std::fs::write(root.join("src/A.sol"), "").unwrap();
        std::fs::write(root.join(if name == "hardhat.config.js" { name } else { "foundry.toml" }), "").unwrap();
        std::fs::write(root.join(name), mutated(text, &edits)).unwrap();
        match Project::load(root) {
            // A mutated path must not have the whole disk searched for sources.
            Ok(project) if project.sources != [root.join("src")] => {}
            Ok(project) => prop_assert!(needed_compilers(&project, false, root).len() <= 1),
            Err(error) => prop_assert!(error.to_string().to_lowercase().contains("foundry"), "{error}"),
        }
    }

    #[test]
    fn a_corpus_file_gives_its_call_or_an_error(text in select(CORPORA), edits in edits()) {
        let text = text.replace('@', "0x0000000000000000000000000000000000010000");
        prop_assert_eq!(formats::read(&text).map(|(_, calls)| calls.len()), Ok(1));
        if let Ok((_, calls)) = formats::read(&String::from_utf8_lossy(&mutated(&text, &edits))) {
            prop_assert_eq!(calls.len(), 1);
        }
    }
}
