//! Why a request to a node failed, and whether it is worth another attempt.

use alloy_json_rpc::ErrorPayload;

/// Substrings of the errors that nodes return for pruned state.
const PRUNED: [&str; 7] = ["missing trie", "trie node", "prun", "archiv", "historical", "not available", "outofrange"];
/// As many as forge makes.
const MAX_RETRIES: u32 = 8;

/// Why a request failed. The message is printed after the node's name. It never quotes the response, which may contain
/// the URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Failure {
    #[error("cannot be reached; start it, or correct the URL")]
    Down,
    #[error("did not answer within {0} s; use another node, or raise `fork.timeout`")]
    Slow(u64),
    #[error("keeps limiting the rate; lower `fork.requestsPerSecond`, or check your quota")]
    RateLimited,
    #[error("answers with HTTP status {0}; check the URL and its key")]
    Http(u16),
    #[error("keeps answering with HTTP status {0}; try again later, or use another node")]
    Unavailable(u16),
    #[error("gave an invalid answer; check that the URL is that of an Ethereum JSON-RPC node")]
    Invalid,
    #[error("has had its budget of {0} requests; raise `fork.maxRequests`, or restart to continue from the cache")]
    OverBudget(u64),
    #[error("no longer has the state of this block; use an archive node, or a recent block")]
    Pruned,
    #[error("does not have this block or transaction; check it, and that the node is on the right chain")]
    Unknown,
    #[error("does not find the header of this block; check the block, or use another node")]
    Lagging,
    #[error("now has another block at this number than the cache; restart to fork that one")]
    OtherBlock,
    #[error("rejects the request with error code {0}; check the key, or use another node")]
    Rejected(i64),
}

impl Failure {
    /// The failure of a response with this HTTP status, and with this error if its body has one.
    pub(super) fn of(status: u16, error: Option<&ErrorPayload>) -> Self {
        let message = error.map(|it| it.message.to_lowercase()).unwrap_or_default();
        let is_limit =
            |it: &ErrorPayload| ErrorPayload { message: message.clone().into(), ..it.clone() }.is_retry_err();
        match (status, error) {
            (429, _) => Self::RateLimited,
            _ if message.contains("header not found") => Self::Lagging,
            (_, Some(error)) if is_limit(error) => Self::RateLimited,
            _ if PRUNED.iter().any(|words| message.contains(words)) => Self::Pruned,
            (500.., _) => Self::Unavailable(status),
            (200..300, Some(error)) => Self::Rejected(error.code),
            (200..300, None) => Self::Invalid,
            _ => Self::Http(status),
        }
    }

    /// How often a request that fails in this way is sent again.
    pub(super) fn retries(self) -> u32 {
        match self {
            Self::RateLimited | Self::Unavailable(_) | Self::Lagging => MAX_RETRIES,
            Self::Down => 1,
            _ => 0,
        }
    }

    /// Whether other requests would fail too.
    pub(super) fn is_general(self) -> bool {
        use Failure::{Down, Http, OverBudget, RateLimited, Slow, Unavailable};
        matches!(self, Down | Slow(_) | RateLimited | Http(_) | Unavailable(_) | OverBudget(_))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_and_the_error_both_decide() {
        for (status, error, expected) in [
            (429, Some((-32029, "Slow down")), Failure::RateLimited),
            (200, Some((-32029, "Too Many Requests")), Failure::RateLimited),
            (200, Some((-32000, "header not found")), Failure::Lagging),
            (503, Some((-32603, "upstream failed")), Failure::Unavailable(503)),
            (503, None, Failure::Unavailable(503)),
            (400, Some((-32000, "missing trie node 1f")), Failure::Pruned),
            (200, Some((-32603, "upstream failed after 3 retries")), Failure::Rejected(-32603)),
            (401, Some((-32600, "unknown key")), Failure::Http(401)),
            (200, None, Failure::Invalid),
        ] {
            let payload = error.map(|(code, message)| ErrorPayload { code, message: message.into(), data: None });
            assert_eq!(Failure::of(status, payload.as_ref()), expected, "{status} {error:?}");
        }
    }
}
