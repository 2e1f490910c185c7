//! A [`Client`] sends one thread's requests to a node, within the [`Limits`] that all threads share.

use super::endpoint::Secret;
use alloy_rpc_client::RpcClient;
use alloy_transport::{RpcError, TransportError};
use reqwest::{
    Url,
    header::{AUTHORIZATION, HeaderMap},
};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{
    net::IpAddr,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

/// The back-off after a node's first "too many requests" response. It doubles on each repeat.
const FIRST_BACK_OFF: Duration = Duration::from_millis(250);
/// Substrings of the errors that nodes return for pruned state.
const PRUNED: [&str; 6] = ["trie", "prun", "archiv", "historical", "not available", "outofrange"];

/// The request limits per process and node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    pub per_second: u64,
    pub max_requests: u64,
    /// The longest wait for an answer, and for the end of a rate limit.
    pub timeout: Duration,
}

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
    #[error("gave an invalid answer; check that the URL is that of an Ethereum JSON-RPC node")]
    Invalid,
    #[error("has had its budget of {0} requests; raise `fork.maxRequests`, or restart to continue from the cache")]
    OverBudget(u64),
    #[error("no longer has the state of this block; use an archive node, or a recent block")]
    Pruned,
    #[error("does not have this block or transaction; check it, and that the node is on the right chain")]
    Unknown,
    #[error("now has another block at this number than the cache; restart to fork that one")]
    OtherBlock,
    #[error("rejects the request with error code {0}; check the key, or use another node")]
    Rejected(i64),
}

impl Failure {
    /// Whether other requests would fail too.
    pub(super) fn is_general(self) -> bool {
        matches!(self, Self::Down | Self::Slow(_) | Self::RateLimited | Self::Http(_) | Self::OverBudget(_))
    }
}

/// Counts and spaces the requests to a node.
pub(super) struct Throttle(Mutex<Pace>);

pub(super) struct Pace {
    pub(super) limits: Limits,
    pub(super) requests: u64,
    next: Instant,
}

impl Throttle {
    pub(super) fn new(limits: Limits) -> Self {
        Self(Mutex::new(Pace { limits, requests: 0, next: Instant::now() }))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Pace> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reserves a send time at or after `earliest`, and returns it. Later requests queue behind this one.
    fn reserve(&self, earliest: Instant) -> Result<Instant, Failure> {
        let mut pace = self.lock();
        if pace.requests >= pace.limits.max_requests {
            return Err(Failure::OverBudget(pace.limits.max_requests));
        }
        let at = pace.next.max(earliest);
        pace.requests += 1;
        pace.next = at + Duration::from_nanos(1_000_000_000 / pace.limits.per_second.max(1));
        Ok(at)
    }
}

pub(super) struct Client<'a> {
    rpc: RpcClient,
    runtime: tokio::runtime::Runtime,
    throttle: &'a Throttle,
}

impl<'a> Client<'a> {
    pub(super) fn new(url: &Url, auth: Option<&Secret>, throttle: &'a Throttle) -> Option<Self> {
        // Another thread may have installed the provider already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let headers = HeaderMap::from_iter(auth.and_then(|auth| Some((AUTHORIZATION, auth.0.parse().ok()?))));
        let http = reqwest::Client::builder().default_headers(headers).redirect(reqwest::redirect::Policy::none());
        let host = url.host_str()?.trim_matches(['[', ']']);
        let is_local = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        let http = if is_local { http.no_proxy() } else { http }.build().ok()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        Some(Self { rpc: RpcClient::new_http_with_client(http, url.clone()), runtime, throttle })
    }

    /// Sends a request. Retries after rate limiting, and once after a broken connection.
    pub(super) fn call<T: DeserializeOwned>(&self, method: &'static str, params: &Value) -> Result<T, Failure> {
        // The transport logs the URL.
        let _silent = tracing::subscriber::set_default(tracing::subscriber::NoSubscriber::new());
        let (timeout, mut pause) = (self.throttle.lock().limits.timeout, Duration::ZERO);
        loop {
            std::thread::sleep(self.throttle.reserve(Instant::now() + pause)?.duration_since(Instant::now()));
            let request = async { tokio::time::timeout(timeout, self.rpc.request(method, params.clone())).await };
            let answer = self.runtime.block_on(request).map_err(|_| Failure::Slow(timeout.as_secs()))?;
            match answer.map_err(|error| classify(&error)) {
                Err(Failure::RateLimited) if pause * 4 <= timeout => {}
                Err(Failure::Down | Failure::Http(500..)) if pause.is_zero() => {}
                answer => return decode(&answer?),
            }
            pause = FIRST_BACK_OFF.max(pause * 2);
        }
    }
}

pub(super) fn decode<T: DeserializeOwned>(value: &Value) -> Result<T, Failure> {
    T::deserialize(value).map_err(|_| if value.is_null() { Failure::Unknown } else { Failure::Invalid })
}

fn classify(error: &TransportError) -> Failure {
    match error {
        RpcError::ErrorResp(error) => match error.message.to_lowercase() {
            message if message.contains("header not found") => Failure::Unknown,
            _ if error.is_retry_err() => Failure::RateLimited,
            message if PRUNED.iter().any(|word| message.contains(word)) => Failure::Pruned,
            _ => Failure::Rejected(error.code),
        },
        RpcError::Transport(error) => match error.as_http_error() {
            Some(error) if error.is_rate_limit_err() => Failure::RateLimited,
            Some(error) => Failure::Http(error.status),
            None => Failure::Down,
        },
        _ => Failure::Invalid,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_spaced_until_the_budget_is_spent() {
        let throttle = Throttle::new(Limits { per_second: 10, max_requests: 4, timeout: Duration::ZERO });
        let start = Instant::now();
        let sent = [0, 0, 1_000, 0, 0]
            .map(|pause| throttle.reserve(start + Duration::from_millis(pause)).map(|at| (at - start).as_millis()));
        assert_eq!(sent, [Ok(0), Ok(100), Ok(1_000), Ok(1_100), Err(Failure::OverBudget(4))]);
    }
}
