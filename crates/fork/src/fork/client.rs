//! A [`Client`] sends one thread's requests to a node, and retries those that fail for a passing reason.

use super::{
    endpoint::{Secret, is_loopback},
    failure::Failure,
    throttle::Throttle,
};
use alloy_json_rpc::{Id, Request, Response, ResponsePayload};
use reqwest::{
    Url,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, RETRY_AFTER},
    redirect::Policy,
};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::time::{Duration, Instant};

/// The pause before the first retry. It doubles with each further one.
const FIRST_BACK_OFF: Duration = Duration::from_millis(250);
/// `Retry-After` is honoured for this long even beyond the timeout, since providers count requests by the minute.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(65);
const MAX_REDIRECTS: usize = 5;
/// Firewalls reject a request without one.
const USER_AGENT: &str = concat!("bellwether/", env!("CARGO_PKG_VERSION"));

pub(super) struct Client<'a> {
    http: reqwest::Client,
    url: Url,
    runtime: tokio::runtime::Runtime,
    throttle: &'a Throttle,
}

/// A failed attempt.
struct Rejection {
    failure: Failure,
    retry_after: Option<Duration>,
}

impl From<Failure> for Rejection {
    fn from(failure: Failure) -> Self {
        Self { failure, retry_after: None }
    }
}

impl<'a> Client<'a> {
    pub(super) fn new(url: &Url, auth: Option<&Secret>, throttle: &'a Throttle) -> Option<Self> {
        // Another thread may have installed the provider already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let headers = HeaderMap::from_iter(auth.and_then(|auth| Some((AUTHORIZATION, auth.0.parse().ok()?))));
        let redirects = Policy::custom(|attempt| match attempt.previous() {
            all @ [.., last] if all.len() <= MAX_REDIRECTS && may_follow(last, attempt.url()) => attempt.follow(),
            _ => attempt.stop(),
        });
        let http = reqwest::Client::builder().default_headers(headers).user_agent(USER_AGENT);
        let http = http.redirect(redirects).referer(false);
        let http = if is_loopback(url) { http.no_proxy() } else { http }.build().ok()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        Some(Self { http, url: url.clone(), runtime, throttle })
    }

    /// Sends a request. The pauses between its retries add up to at most the timeout, unless the node asks for more.
    pub(super) fn call<T: DeserializeOwned>(&self, method: &'static str, params: &Value) -> Result<T, Failure> {
        // The transport logs the URL.
        let _silent = tracing::subscriber::set_default(tracing::subscriber::NoSubscriber::new());
        let body = serde_json::to_vec(&Request::new(method, Id::Number(1), params)).map_err(|_| Failure::Invalid)?;
        let timeout = self.throttle.lock().limits.timeout;
        let (mut retries, mut pause, mut paused) = (0, Duration::ZERO, Duration::ZERO);
        loop {
            std::thread::sleep(self.throttle.reserve(Instant::now() + pause)?.duration_since(Instant::now()));
            let request = async { tokio::time::timeout(timeout, self.send(body.clone())).await };
            let answer = self.runtime.block_on(request).map_err(|_| Failure::Slow(timeout.as_secs()))?;
            let Rejection { failure, retry_after } = match answer {
                Ok(value) => return decode(&value),
                Err(rejection) => rejection,
            };
            pause = (FIRST_BACK_OFF * 2_u32.pow(retries)).max(retry_after.unwrap_or_default());
            (retries, paused) = (retries + 1, paused.saturating_add(pause));
            let patience = if retry_after.is_some() { timeout.max(MAX_RETRY_AFTER) } else { timeout };
            if retries > failure.retries() || paused > patience {
                return Err(failure);
            }
        }
    }

    async fn send(&self, body: Vec<u8>) -> Result<Value, Rejection> {
        let request = self.http.post(self.url.clone()).header(CONTENT_TYPE, "application/json").body(body);
        let response = request.send().await.map_err(|_| Failure::Down)?;
        let status = response.status();
        let seconds = response.headers().get(RETRY_AFTER).and_then(|it| it.to_str().ok()?.trim().parse().ok());
        let body = response.bytes().await.map_err(|_| Failure::Down)?;
        let error = match serde_json::from_slice::<Response>(&body).map(|it| it.payload) {
            Ok(ResponsePayload::Success(result)) if status.is_success() => {
                return serde_json::from_str(result.get()).map_err(|_| Failure::Invalid.into());
            }
            Ok(ResponsePayload::Failure(error)) => Some(error),
            _ => None,
        };
        let failure = Failure::of(status.as_u16(), error.as_ref());
        Err(Rejection { failure, retry_after: seconds.map(Duration::from_secs) })
    }
}

/// Whether a redirect stays with the node, which alone may see the URL's key.
fn may_follow(from: &Url, to: &Url) -> bool {
    let is_upgrade = from.host() == to.host() && to.scheme() == "https" && to.port().is_none();
    from.origin() == to.origin() || is_upgrade
}

pub(super) fn decode<T: DeserializeOwned>(value: &Value) -> Result<T, Failure> {
    T::deserialize(value).map_err(|_| if value.is_null() { Failure::Unknown } else { Failure::Invalid })
}

#[cfg(test)]
mod tests;
