//! An [`Endpoint`] is the address of a node. URLs hold API keys, so only their host is ever shown.

use super::reads::Missing;
use alloy_primitives::{hex, keccak256};
use reqwest::Url;
use std::{collections::BTreeMap, fmt, net::IpAddr};

/// Firewalls reject a request without one.
pub(super) const USER_AGENT: &str = concat!("bellwether/", env!("CARGO_PKG_VERSION"));

/// A string that may contain an API key. `Debug` prints only its hash.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({})", digest(&self.0))
    }
}

impl From<&str> for Secret {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl Secret {
    /// Replaces each `${NAME}`.
    pub(super) fn expanded(&self, variables: &BTreeMap<String, Self>) -> Result<Self, Missing> {
        let (mut expanded, mut rest) = (String::new(), self.0.as_str());
        while let Some((before, after)) = rest.split_once("${")
            && let Some((name, after)) = after.split_once('}')
        {
            let unset =
                || format!("the RPC URL needs the variable `{name}`, which is not set; export it, or add it to `.env`");
            let value = variables
                .get(name.trim())
                .filter(|variable| !variable.0.is_empty())
                .ok_or_else(|| Missing::because(unset()))?;
            expanded.extend([before, &value.0]);
            rest = after;
        }
        Ok(Self((expanded + rest).trim().to_owned()))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    /// A URL, or the path of an anvil state file.
    pub url: Secret,
    /// The value of the `Authorization` header.
    pub auth: Option<Secret>,
}

/// The redacted form of a URL that may hold an API key. Tests see only this, so the key cannot reach a trace or a
/// corpus.
pub fn masked(text: &str) -> Option<String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https" | "ws" | "wss"))?;
    let is_bare = url.path() == "/" && url.query().is_none() && url.username().is_empty() && url.password().is_none();
    (!is_bare).then(|| format!("{}://{}/redacted-{}", url.scheme(), host(&url), digest(text)))
}

/// The host, with the port unless that is the default.
pub(super) fn host(url: &Url) -> String {
    let name = url.host_str().unwrap_or_default();
    url.port().map_or_else(|| name.to_owned(), |port| format!("{name}:{port}"))
}

pub(super) fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// A hash of sixteen hex digits.
pub(super) fn digest(text: &str) -> String {
    hex::encode(&keccak256(text)[..8])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_masked_in_the_path_the_query_and_the_credentials() {
        for url in ["https://a.test/v2/KEY", "https://a.test?key=KEY", "https://KEY@a.test", "https://:KEY@a.test"] {
            let shown = format!("{} {:?}", masked(url).unwrap(), Secret::from(url));
            assert!(shown.starts_with("https://a.test/") && !shown.contains("KEY"), "{shown}");
        }
        assert_eq!(["http://a.test:8545", "ipfs://a/b", "mainnet"].map(masked), [None, None, None]);
    }

    #[test]
    fn an_empty_variable_counts_as_unset() {
        let variables = BTreeMap::from([("A".to_owned(), "x".into()), ("B".to_owned(), "".into())]);
        assert_eq!(Secret::from("${A}/${ A }").expanded(&variables), Ok("x/x".into()));
        assert!(Secret::from("${A}/${B}").expanded(&variables).unwrap_err().to_string().contains("`B`"));
    }
}
