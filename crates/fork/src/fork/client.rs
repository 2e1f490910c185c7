//! A [`Client`] sends one thread's requests to a node, and retries those that fail for a passing reason.

use super::{
    endpoint::Secret,
    failure::Failure,
    http::{Http, Reply},
    throttle::Throttle,
    websocket::WebSocket,
};
use alloy_json_rpc::{Id, Request, Response, ResponsePayload};
use reqwest::Url;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::time::{Duration, Instant};

/// The pause before the first retry. It doubles with each further one.
const FIRST_BACK_OFF: Duration = Duration::from_millis(250);
/// `Retry-After` is honoured for this long even beyond the timeout, since providers count requests by the minute.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(65);

pub(super) struct Client<'a> {
    transport: Transport,
    throttle: &'a Throttle,
}

enum Transport {
    Http(Http),
    WebSocket(WebSocket),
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
        let transport = match url.scheme() {
            "ws" | "wss" => Transport::WebSocket(WebSocket::new(url, auth)),
            _ => Transport::Http(Http::new(url, auth)?),
        };
        Some(Self { transport, throttle })
    }

    /// Sends a request. The pauses between its retries add up to at most the timeout, unless the node asks for more.
    pub(super) fn call<T: DeserializeOwned>(&self, method: &'static str, params: &Value) -> Result<T, Failure> {
        // The transport logs the URL.
        let _silent = tracing::subscriber::set_default(tracing::subscriber::NoSubscriber::new());
        let body = serde_json::to_string(&Request::new(method, Id::Number(1), params)).map_err(|_| Failure::Invalid)?;
        let timeout = self.throttle.lock().limits.timeout;
        let (mut retries, mut pause, mut paused) = (0, Duration::ZERO, Duration::ZERO);
        loop {
            std::thread::sleep(self.throttle.reserve(Instant::now() + pause)?.duration_since(Instant::now()));
            let Rejection { failure, retry_after } = match self.send(&body, timeout) {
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

    fn send(&self, body: &str, timeout: Duration) -> Result<Value, Rejection> {
        let Reply { status, retry_after, body } = match &self.transport {
            Transport::Http(http) => http.send(body, timeout)?,
            Transport::WebSocket(socket) => socket.send(body, timeout)?,
        };
        let error = match serde_json::from_slice::<Response>(&body).map(|it| it.payload) {
            Ok(ResponsePayload::Success(result)) if (200..300).contains(&status) => {
                return serde_json::from_str(result.get()).map_err(|_| Failure::Invalid.into());
            }
            Ok(ResponsePayload::Failure(error)) => Some(error),
            _ => None,
        };
        Err(Rejection { failure: Failure::of(status, error.as_ref()), retry_after })
    }
}

pub(super) fn decode<T: DeserializeOwned>(value: &Value) -> Result<T, Failure> {
    T::deserialize(value).map_err(|_| if value.is_null() { Failure::Unknown } else { Failure::Invalid })
}

#[cfg(test)]
mod tests;
