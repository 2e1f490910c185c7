//! The known secrets belong to the process, so each test has values of its own.

use super::{classify::secrets_in, files::secrets_in_text, *};
use alloy_primitives::{Address, I256, U256, hex, keccak256};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn read(name: &str, value: &str) {
    record_read(name, value, "", std::iter::empty());
}

fn key(seed: &str) -> U256 {
    U256::from_be_bytes(keccak256(seed).0) | U256::ONE << 255
}

fn derive(mnemonic: &str, derivation: &Derivation) -> Option<U256> {
    Some(key(&format!("{mnemonic}{derivation:?}")))
}

/// Asserts the masked form of a text, and that its sealed form shows nothing and opens again.
#[track_caller]
fn check(text: &str, masked: &str) {
    assert_eq!(mask(text), masked);
    let mut json = json!([text]);
    seal(&mut json);
    assert!(is_sealed(&json) && !is_in(&json.to_string()), "{json}");
    assert_eq!(*unseal(&json, derive).unwrap(), json!([text]));
}

#[test]
fn ordinary_values_are_no_secrets() {
    let address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    for (name, value) in [
        ("CHAIN_ID", "11155111"),
        ("AMOUNT", "123456789012345678901234567"),
        ("TOKEN", "1000000000000000000000000"),
        ("CAP", &U256::MAX.to_string()),
        ("SQRT_PRICE", "1461446703485210103287273052203988822378723970342"),
        ("TOKEN", address),
        ("OWNERS", &format!("{address},{address}")),
        ("PEER", &format!("0x{:0>64}", &address[2..])),
        ("USE_SECRET", "true"),
        ("NETWORK_KEY", "arbitrum-sepolia"),
        ("NAME", "Wrapped Staked Ether V2"),
        ("OUT", "deployments/84532/v2/Addresses.json"),
        ("BASE_URI", "https://example.test/metadata/?format=json"),
    ] {
        assert_eq!(secrets_in(name, value), [""; 0], "{name}");
    }
}

#[test]
fn keys_mnemonics_and_tokens_are_secrets_under_any_name() {
    let (hex, decimal) = (format!("{:#x}", key("one")), key("two").to_string());
    let words = "letter advice cage absurd amount doctor acoustic avoid letter advice cage above";
    for secret in [&hex, &hex[2..], &hex[2..34], &decimal, words, "tok_4fQz8LmW2xVb7NcR", "wJ4lr/K7MdEnG/bPx+fiCY9"] {
        assert_eq!(secrets_in("X", secret), [secret]);
    }
    assert_eq!(secrets_in("X", &format!("{hex}, 5, {decimal}")), [hex, decimal]);
    assert_eq!(secrets_in("X", "https://a.test/v2/4fQz8LmW2xVb7NcR?chain=mainnet"), ["4fQz8LmW2xVb7NcR"]);
    assert_eq!(secrets_in("X", "https://ann:opensesame@a.test/?apiKey=hunter222"), ["hunter222", "opensesame"]);
    assert_eq!(secrets_in("DB_PASSWORD", "correct horse"), ["correct horse"]);
    assert_eq!(secrets_in("GREETING", "correct horse"), [""; 0]);
}

#[test]
fn a_key_is_masked_in_each_spelling() {
    let key = key("spelled");
    read("PK", &format!("{key:#x}"));
    for text in [
        key.to_string(),
        format!("{key:#x}"),
        format!("{key:X}"),
        hex::encode(key.to_string()),
        (key >> 128_usize).to_string(),
    ] {
        check(&format!("f({text}, 5)"), "f([secret PK], 5)");
    }
    check(&I256::from_raw(key).to_string(), "-[secret PK]");
    assert!(mask(&(key + U256::ONE).to_string()).len() < 16);
    assert_eq!(mask(&Address::from_word(key.into()).to_string()), "0x[secret PK]");
    assert_eq!(origin_of(&key.to_string()).unwrap().name, "PK");
}

#[test]
fn a_token_is_masked_when_joined_split_or_truncated() {
    let token = "tok_9hT2mKq7ZxW4bNv8RcY3dLp6GsJ5uEa1Fo";
    read("API", token);
    let joined = format!("Bearer {token}");
    check(&joined, "Bearer [secret API]");
    check(&format!("{}…", &joined[..17]), "Bearer [secret API]…");
    check(&format!("{}0000", hex::encode(&joined)), "42656172657220[secret API]0000");
    check(&U256::from_be_slice(&joined.as_bytes()[..32]).to_string(), "[secret API]");
}

#[test]
fn a_mnemonic_is_masked_with_its_keys_but_not_its_single_words() {
    let words = "scheme spot photo card baby mountain device kick cradle pact join borrow";
    read("WORDS", words);
    check(words, "[secret WORDS]");
    check(&format!("{:?}", Vec::from_iter(words.split(' '))), "[\"[secret WORDS]\"]");
    assert!(!is_in("the mountain") && !is_in("borrow"));

    let derivation = Derivation { language: "english".into(), path: "m/44'/60'/0'/0".into(), index: 3 };
    let [secret, public] = [words, "another phrase"].map(|words| {
        let key = derive(words, &derivation).unwrap();
        record_derived_key(words, derivation.clone(), key);
        key.to_string()
    });
    check(&secret, "[secret key of WORDS]");
    assert!(!is_in(&public));
}

#[test]
fn a_value_in_the_sources_is_public() {
    let key = format!("{:#x}", key("public"));
    record_read("PK", &key, "one", [format!("uint constant KEY = {key};").as_str()].into_iter());
    assert!(!is_in(&key));
    record_read("PK", &key, "other", ["contract A {}"].into_iter());
    assert!(is_in(&key));
}

#[test]
fn a_masked_document_stays_json() {
    let password = "n\"quoted\" <päss>\\";
    read("PASSWORD", password);
    let text = json!({ "message": format!("\n{}", &password[1..]), "uri": password }).to_string();
    let masked: Value = serde_json::from_str(&mask_document(&text, &["uri"])).unwrap();
    assert_eq!(masked, json!({ "message": "\n[secret PASSWORD]", "uri": password }));
    check(&format!("{password:?}"), "\"[secret PASSWORD]\"");
}

#[test]
fn a_reference_needs_the_same_value_in_a_trusted_environment() {
    let token = "tok_Zp3Xk8Qw1Mv6Hb4Ty9Cn";
    let sealed = |tag: &str| json!(format!("[secret UNREAD#{tag} text 0..24]"));
    let right = sealed(&secret::tag(token));
    assert!(unseal(&right, derive).unwrap_err().to_string().contains("`UNREAD`"));
    add_environment(&BTreeMap::from([("UNREAD".to_owned(), token.to_owned())]), &ReadableFiles::default());
    assert!(unseal(&sealed("00000000"), derive).is_err() && !is_in(token));
    assert_eq!(*unseal(&right, derive).unwrap(), json!(token));
    assert!(is_in(token));
}

#[test]
fn a_committed_file_has_secrets_only_in_fields_that_are_named_so() {
    let [a, b] = ["field", "vector"].map(|seed| format!("{:#x}", key(seed)));
    for text in [
        format!(r#"{{"root":"{b}","key":"{b}","publicKey":"{b}","deployer":{{"privateKey":"{a}"}}}}"#),
        format!("{{\n  \"proof\": [\"{b}\"],\n  \"signerKeys\": [\n    \"{a}\"\n  ]\n}}"),
        format!("salt = '{b}'\r\napi_key = '{a}'\r\n"),
        format!("hash: {b}\nwallet:\n  secret: {a}\n"),
        format!("ROOT={b}\nexport DEPLOYER_PK={a}\n"),
    ] {
        assert_eq!(secrets_in_text("data", &text, false), [&*a], "{text}");
        assert_eq!(secrets_in_text("data", &text, true).len(), 2, "{text}");
    }
    let vectors = (0..40).map(|number| json!({ "privateKey": format!("{:#x}", key(&number.to_string())) }));
    assert_eq!(secrets_in_text("data", &Value::from_iter(vectors).to_string(), false), [""; 0]);
}

#[test]
fn a_file_is_private_if_it_is_ignored_or_hidden_and_no_artifact() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().to_owned();
    std::fs::write(root.join(".gitignore"), "local/\nout\n").unwrap();
    let readable = ReadableFiles { permitted: vec![root.clone()], public: vec![root.join("out")], root };
    for (name, is_private) in [("local/a/b.txt", true), (".hidden", true), ("out/c.txt", false), ("d.txt", false)] {
        let (file, text) = (readable.root.join(name), format!("{:#x}", key(name)));
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, &text).unwrap();
        record_file(&readable, &file, &text, "", std::iter::empty());
        assert_eq!(is_in(&text), is_private, "{name}");
    }
    check(&key("local/a/b.txt").to_string(), "[secret b.txt]");

    let unread = "tok_Yc6Nb2Vx9Lk4Jh7Gf3Ds";
    std::fs::write(readable.root.join("local/unread.txt"), format!("{unread}\n")).unwrap();
    add_environment(&BTreeMap::new(), &readable);
    let sealed = json!(format!("[secret unread_txt#{} text 0..24]", secret::tag(unread)));
    assert_eq!(*unseal(&sealed, derive).unwrap(), json!(unread));
}
