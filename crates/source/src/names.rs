//! The word lists behind all name-based heuristics. `docs/names.md` is generated from this table.

use heck::ToSnakeCase;

/// Words, separated by spaces.
pub struct Words(&'static str);

macro_rules! table {
    ($($name:ident: $place:literal, $effect:literal, $words:literal;)*) => {
        $(pub const $name: Words = Words($words);)*

        #[cfg(test)]
        const ROWS: &[[&str; 3]] = &[$([$place, $words, $effect]),*];
    };
}

table! {
    SUPPORT_FOLDERS: "A folder", "Its contracts are tests, mocks or examples.",
        "test tests testing tester testers mock mocks mocked stub stubs fake fakes spec specs certora harness \
         harnesses example examples sample samples script scripts echidna medusa halmos fuzz fuzzing";
    TEST_FOLDERS: "A folder", "It counts as a test folder, so an `assert` in one of its mocks is no error.",
        "test tests mock mocks";
    SUPPORT_CONTRACTS: "The first or last word of a contract", "It is a test, a mock or an example.",
        "test tests tester mock mocks mocked harness echidna example stub fake dummy";
    HARNESSES: "A contract or its path", "Each `assert` in it is a property, also before Solidity 0.8.",
        "echidna medusa crytic halmos fuzz fuzzing harness invariant invariants property properties";
    INITIALIZERS: "The first word of a function, `setup`, or `…_init`", "The setup calls it, and a takeover before that call is information.",
        "init initialize initialise initializer initialization reinitialize reinitialise";
    APPROVALS: "A function that the deployer calls", "A theft may need it, unlike a setting.",
        "approve approval approved";
    MINTS: "A function of a token", "It stands for buying the token.",
        "mint";
    FAUCETS: "The whole name of a function", "The token is preferred as a dependency.",
        "mint deposit faucet issue setbalance";
    SIGNATURES: "A `bytes` parameter", "It gets a signature, and no nested call.",
        "sig sigs sign signed signature signatures";
    IMPLEMENTATIONS: "An address that a constructor takes", "It gets the implementation.",
        "impl logic code target singleton master delegate library implementation mastercopy";
    PROXIES: "The last words of a contract", "They are left out to pair a proxy with its implementation.",
        "proxy delegator delegate dispatcher shell forwarder logic implementation impl library upgradeable v";
    STABLECOINS: "The first token parameter", "It gets a token with 6 decimals.",
        "usdc usdt";
    NFTS: "An interface", "It gets an ERC-721 mock.",
        "nft inft nfts";
    WRAPPED_ETHER: "An interface", "It gets the WETH mock.",
        "weth iweth wrapped native";
    PRICES: "A signed number of the setup", "It is 2,000 with 8 decimals.",
        "price answer";
    STARTS: "A number of the setup", "It is now, or else tomorrow.",
        "start starts started starting begin begins opening launch";
    ENDS: "A number of the setup", "It is in 30 days.",
        "end ends ending closing deadline expiry expiration expires finish until maturity release unlock";
    MOMENTS: "The last word of a start or an end", "It is a time, and not an amount.",
        "time timestamp date at on";
    PERIODS: "A number of the setup", "It is one day.",
        "period duration delay interval timeout window cooldown cliff grace lifetime timelock";
    PARTS: "A number of the setup", "It is 100.",
        "fee fees bps bips percent percentage ratio rate share penalty commission tax royalty";
    FEW: "The last word of a number of the setup", "It is 1.",
        "threshold quorum required confirmations signatures id version index";
    FUZZER_TOOLS: "Any part of a contract, case-sensitive", "It can be a harness of those tools, even with a `setUp()` or a derived contract.",
        "Echidna Medusa Crytic";
    FORGE_TOOLS: "Any part of such a harness, case-sensitive", "It needs its `setUp()`, so it is a Foundry test.",
        "Foundry Forge";
    HARNESS_PARTS: "Any part of another contract, case-sensitive", "It is no harness by itself.",
        "Mock Handler";
    KEYS: "The last word of an environment variable or a field", "Its value is a secret if it has a digit or 20 characters, and is no address or amount.",
        "key keys apikey privatekey privkey pk token pat auth";
    PRIVATE: "Any word of such a field", "It is a secret in a committed file too.",
        "private priv privatekey privkey pk api apikey access auth signing signer deployer wallet";
    PASSWORDS: "An environment variable, a field or a file", "Its value is a secret from 8 characters on, unless it is an address or an amount.",
        "secret secrets password passwd passphrase mnemonic";
}

impl Words {
    pub fn has(&self, word: &str) -> bool {
        self.0.split(' ').any(|it| it.eq_ignore_ascii_case(word))
    }

    /// Whether `text` contains one of these words as a case-sensitive substring.
    pub fn is_part_of(&self, text: &str) -> bool {
        self.0.split(' ').any(|word| text.contains(word))
    }

    /// Whether `text` contains one of these words as a whole word.
    pub fn is_in(&self, text: &str) -> bool {
        words(text).iter().any(|word| self.has(word))
    }
}

/// The words of a name in lower case. Digits and punctuation separate words, as a change of case does.
pub fn words(name: &str) -> Vec<String> {
    name.to_snake_case().split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

pub fn is_called_initializer(name: &str) -> bool {
    words(name).first().is_some_and(|word| INITIALIZERS.has(word))
        || name.trim_start_matches('_').eq_ignore_ascii_case("setup")
        || name.ends_with("_init")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_match() {
        for (name, expected) in
            [("_startDate", "start date"), ("MAX_FEE", "max fee"), ("NFTMock2", "nft mock"), ("__", "")]
        {
            assert_eq!(words(name).join(" "), expected);
        }
        assert_eq!(["ownerSig", "design"].map(|it| SIGNATURES.is_in(it)), [true, false]);
        assert_eq!(["initializeV2", "initiateSwap"].map(is_called_initializer), [true, false]);
    }

    #[test]
    fn the_page_lists_the_table() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/names.md");
        let page = std::fs::read_to_string(path).unwrap();
        let rows = ROWS
            .iter()
            .map(|[place, words, effect]| format!("| {place} | {} | {effect} |\n", words.replace(' ', ", ")));
        let expected = format!("{}---|\n{}", page.rsplit_once("---|\n").unwrap().0, String::from_iter(rows));
        if std::env::var_os("BELLWETHER_UPDATE").is_some() {
            std::fs::write(path, expected).unwrap();
        } else {
            assert_eq!(page, expected, "BELLWETHER_UPDATE=1 regenerates it");
        }
    }
}
