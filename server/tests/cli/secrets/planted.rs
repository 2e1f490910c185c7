//! A [`Planted`] project has made-up secrets in its environment, and searches each output for their spellings.

use crate::{
    base::Repository,
    support::{executable, files::files, links::symlink},
};
use alloy_primitives::{U256, hex};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, cheatcode_interface, derive_key};
use bellwether_source::{compile::default_cache, secrets::Derivation};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// A test vector of BIP-39.
const WORDS: &str = "ozone drill grab fiber curtain grace pudding thank cruise elder eight picnic";
pub(super) const DEPLOYER: &str = "0xc87f2d41b9e6a3507d1c48e2f95b06a7d3e8417c2b6f90d5a41e73c8b20d96f5";
const SIGNERS: [&str; 2] = [
    "0x5e1b7a93d04c62f8b3a917e5c0d84f26a7b1395ec8d20f647a3b91c5e07d28f4",
    "0x91d6c3f07a28e54b1c9f63d80b47a2e5f31c86d9407be25a8c13f69d04e7b5a2",
];
/// This one is in the environment of the process.
const SERVICE: &str = "tok_7Hq2Zx9Lm4Vb8Nc3Rt6Wy1Kd5Fs0Gj2Pa9Ue4Xi7";
/// This one is for a file that git ignores.
pub(super) const IN_FILE: &str = "tok_4Rn8Bv2Qx6Ls9Jd3Wc7Hm1Zk5Tg0Yf";
pub(super) const OWNER: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
pub(super) const LIMIT: &str = "123456789012345678901";
pub(super) const NETWORK: &str = "arbitrum-sepolia";
/// The length of the parts that are searched for.
const PART: usize = 16;

pub(super) struct Planted {
    pub(super) repository: Repository,
    /// Parts and abbreviations of the secrets, in lower case.
    spellings: BTreeSet<String>,
}

impl Planted {
    pub(super) fn new() -> Self {
        let used = [
            "deriveKey",
            "envAddress",
            "envBytes32",
            "envOr",
            "envString",
            "envUint",
            "parseUint",
            "readFile",
            "toString",
        ];
        let repository = Repository::of(&[
            (".gitignore", ".env*\nout"),
            ("test/Vm.sol", &format!("{}Vm constant vm = Vm({CHEATCODE_ADDRESS});", cheatcode_interface(&used))),
        ]);
        repository.0.write("src/Safe.sol", include_str!("Safe.sol"));
        repository.commit("");
        repository.0.write("test/Safe.t.sol", include_str!("Safe.t.sol"));
        let secrets = format!("WORDS='{WORDS}'\nDEPLOYER={DEPLOYER}\nSIGNERS={}", SIGNERS.join(","));
        repository.write(".env", &format!("{secrets}\nOWNER={OWNER}\nLIMIT={LIMIT}\nNETWORK={NETWORK}\n"));
        let planted = Self { repository, spellings: spellings() };
        for folder in [planted.cache(), planted.temporary(), planted.path("out")] {
            fs::create_dir_all(folder).unwrap();
        }
        symlink(default_cache().join("solc"), planted.cache().join("solc")).unwrap();
        planted
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.repository.0.path(name)
    }

    pub(super) fn cache(&self) -> PathBuf {
        self.repository.0.cache().join("bellwether")
    }

    pub(super) fn temporary(&self) -> PathBuf {
        self.repository.0.cache().join("tmp")
    }

    pub(super) fn enter(&self, command: &mut Command) {
        command.current_dir(self.path("")).env("SERVICE", SERVICE);
        command.env("XDG_CACHE_HOME", self.repository.0.cache()).env("TMPDIR", self.temporary());
    }

    pub(super) fn command(&self, arguments: &str) -> Command {
        let mut command = executable();
        self.enter(command.args(arguments.split(' ')).arg("--trust"));
        command
    }

    /// Both streams of a run, which must end with this code and show no secret.
    #[track_caller]
    pub(super) fn run(&self, command: &mut Command, code: i32) -> String {
        let output = command.output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{command:?}: {text}");
        self.assert_clean(&format!("{command:?}"), &text);
        text
    }

    #[track_caller]
    pub(super) fn assert_clean(&self, place: &str, text: &str) {
        for line in text.to_ascii_lowercase().lines() {
            let leak = self.spellings.iter().find(|spelling| line.contains(*spelling));
            assert_eq!(leak, None, "{place}: {line}");
        }
    }

    /// Searches the files below a folder, except the shared compilers. Returns their texts.
    #[track_caller]
    pub(super) fn assert_clean_files(&self, folder: &Path) -> String {
        let mut all = String::new();
        for file in files(folder).iter().filter(|file| !file.starts_with(self.cache().join("solc"))) {
            let text = String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned();
            self.assert_clean(&file.display().to_string(), &text);
            all += &text;
        }
        all
    }
}

fn spellings() -> BTreeSet<String> {
    let derived = [1, 2].map(|index| {
        let derivation = Derivation { language: "english".into(), path: "m/44'/60'/0'/0".into(), index };
        derive_key(WORDS, &derivation).unwrap()
    });
    let keys = [DEPLOYER, SIGNERS[0], SIGNERS[1]].map(|key| key.parse::<U256>().unwrap());
    let mut words = [&keys[..], &derived].concat();
    let mut texts = Vec::from_iter(words.iter().flat_map(|key| [key.to_string(), format!("{key:064x}")]));
    for text in [WORDS, SERVICE, IN_FILE, &format!("Bearer {SERVICE}")] {
        words.extend(bellwether_evm::abi_words(text.as_bytes()));
    }
    texts.extend([WORDS, SERVICE, IN_FILE].map(str::to_owned));
    texts.extend(Vec::from_iter(texts.iter().map(hex::encode)));
    texts.extend(words.iter().map(U256::to_string));

    let mut spellings = BTreeSet::new();
    for text in texts {
        let parts = text.as_bytes().as_chunks::<PART>().0.iter();
        spellings.extend(parts.map(|part| String::from_utf8_lossy(part).to_ascii_lowercase()));
    }
    for word in words {
        let (hex, digits) = (format!("{word:064x}"), word.to_string());
        spellings.insert(format!("0x{}…", &hex[..4]));
        spellings.insert(format!("≈{}.{}e{}", &digits[..1], &digits[1..4], digits.len() - 1));
    }
    spellings
}
