//! The subjects of a stream on a NATS server.

use async_nats::jetstream::stream::Stream;
use futures_util::TryStreamExt;

/// Lists a stream's subjects that match a filter, in one query.
pub(super) async fn subjects(stream: &Stream, filter: String) -> Result<Vec<String>, String> {
    let listed = stream.info_with_subjects(filter).await.map_err(|error| error.to_string())?;
    let listed: Vec<(String, usize)> = listed.try_collect().await.map_err(|error| error.to_string())?;
    Ok(listed.into_iter().map(|(subject, _)| subject).collect())
}
