use super::{
    CryticConfig, SENDERS, Tool, echidna,
    files::{parse, tool_of},
    medusa,
};
use alloy_primitives::U256;
use rand::{SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::path::Path;

fn read(text: &str, tool: Tool) -> (CryticConfig, Vec<String>) {
    let (config, warnings) = parse(text, tool).unwrap();
    (config, warnings.into_iter().map(|warning| warning.message).collect())
}

#[test]
fn echidna_values_may_exceed_64_bits() {
    let (config, warnings) =
        read("balanceContract: 0x1043561a8829300000\nsender: ['0x10000', 0x20000]\ntestLimit: 5", Tool::Echidna);
    assert_eq!((config.balance, config.senders()), (U256::from(300 * 10_u128.pow(18)), &SENDERS[..2]));
    assert_eq!(warnings, [""; 0]);
}

#[test]
fn wrong_and_unsupported_keys_are_named_and_keep_the_default() {
    for (tool, text, key) in [
        (Tool::Echidna, "testMode: Property", "`testMode`"),
        (Tool::Echidna, "initialize: state.json", "`initialize`"),
        (Tool::Echidna, "deployContracts: [[Rate]]", "`deployContracts`"),
        (Tool::Echidna, "seqlen: 3", "`seqlen`"),
        (Tool::Medusa, r#"{"fuzzing": {"_note": 1, "senderAddresses": ["alice"]}}"#, "`fuzzing.senderAddresses`"),
    ] {
        let (config, warnings) = read(text, tool);
        std::assert_matches!(&warnings[..], [only] if only.starts_with(key));
        assert_eq!(config, CryticConfig::defaults(tool));
    }
}

#[test]
fn any_value_of_any_key_gives_a_usable_configuration() {
    let huge = "9".repeat(90);
    let values = [
        "0",
        "-1",
        "1.5",
        "18446744073709551615",
        &huge,
        "null",
        "true",
        "\"\"",
        "\"1e999\"",
        "[]",
        "[[1,\"é\"]]",
        "{\"a\":{}}",
    ];
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    for (tool, keys) in [(Tool::Echidna, echidna::KEYS), (Tool::Medusa, medusa::KEYS)] {
        for key in keys.names() {
            for value in values {
                let list = format!("[{value}, {}]", values.choose(&mut rng).unwrap());
                for value in [value.to_owned(), list] {
                    let text = key.rsplit('.').fold(value, |inner, name| format!("{{\"{name}\": {inner}}}"));
                    let (config, _) = read(&text, tool);
                    assert!(!config.senders().is_empty() && config.calls.max_calls != Some(0), "{text}");
                    assert!(config.chain.call_gas <= 1 << 30, "{text}");
                }
            }
        }
    }
}

#[test]
fn config_files_are_recognised_by_name() {
    for (file, tool) in [
        ("test/VaultEchidna.yml", Some(Tool::Echidna)),
        ("test/echidna/config.yaml", Some(Tool::Echidna)),
        ("medusa.json", Some(Tool::Medusa)),
        ("out/VaultMedusa.sol/VaultMedusa.json", None),
        ("pnpm-lock.yaml", None),
    ] {
        assert_eq!(tool_of(Path::new(file)), tool, "{file}");
    }
}

#[test]
fn the_docs_list_every_key() {
    let docs = include_str!("../../../../../docs/echidna-medusa.md");
    for table in [echidna::KEYS, medusa::KEYS].map(|keys| keys.markdown().replace("`fuzzing.", "`")) {
        assert!(docs.contains(&table), "docs/echidna-medusa.md lacks this table:\n{table}");
    }
}
