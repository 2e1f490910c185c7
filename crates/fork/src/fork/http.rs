//! [`Http`] posts requests to a node with an `http` or `https` URL.

use super::{
    endpoint::{Secret, USER_AGENT, is_loopback},
    failure::Failure,
};
use reqwest::{
    Url,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, RETRY_AFTER},
    redirect::Policy,
};
use std::time::Duration;

const MAX_REDIRECTS: usize = 5;

pub(super) struct Http {
    client: reqwest::Client,
    url: Url,
    runtime: tokio::runtime::Runtime,
}

/// A node's response, whatever it says.
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) retry_after: Option<Duration>,
    pub(super) body: Vec<u8>,
}

impl Http {
    pub(super) fn new(url: &Url, auth: Option<&Secret>) -> Option<Self> {
        let headers = HeaderMap::from_iter(auth.and_then(|auth| Some((AUTHORIZATION, auth.0.parse().ok()?))));
        let redirects = Policy::custom(|attempt| match attempt.previous() {
            all @ [.., last] if all.len() <= MAX_REDIRECTS && may_follow(last, attempt.url()) => attempt.follow(),
            _ => attempt.stop(),
        });
        let client = reqwest::Client::builder().default_headers(headers).user_agent(USER_AGENT);
        let client = client.redirect(redirects).referer(false);
        let client = if is_loopback(url) { client.no_proxy() } else { client }.build().ok()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        Some(Self { client, url: url.clone(), runtime })
    }

    pub(super) fn send(&self, body: &str, timeout: Duration) -> Result<Reply, Failure> {
        let exchange = async {
            let request = self.client.post(self.url.clone()).header(CONTENT_TYPE, "application/json");
            let response = request.body(body.to_owned()).send().await?;
            let seconds =
                response.headers().get(RETRY_AFTER).and_then(|header| header.to_str().ok()?.trim().parse().ok());
            let (status, retry_after) = (response.status().as_u16(), seconds.map(Duration::from_secs));
            response.bytes().await.map(|body| Reply { status, retry_after, body: body.into() })
        };
        let reply = self.runtime.block_on(async { tokio::time::timeout(timeout, exchange).await });
        reply.map_err(|_| Failure::Slow(timeout.as_secs()))?.map_err(|_| Failure::Down)
    }
}

/// Whether a redirect stays with the node, which alone may see the URL's key.
pub(super) fn may_follow(from: &Url, to: &Url) -> bool {
    let is_upgrade = from.host() == to.host() && to.scheme() == "https" && to.port().is_none();
    from.origin() == to.origin() || is_upgrade
}
