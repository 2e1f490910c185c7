//! Creates a JetStream stream that other machines may be creating at the same moment.

use async_nats::jetstream::{
    Context, ErrorCode,
    context::{CreateStreamError, CreateStreamErrorKind},
    stream::{Config, Stream},
};
use std::time::Duration;

/// The maximum number of attempts. Heuristic.
const ATTEMPTS: u32 = 4;
/// The wait before the next attempt. Heuristic.
const PAUSE: Duration = Duration::from_millis(100);

/// Gets or creates the stream. If two machines race to create it, the server rejects the loser for overlapping
/// subjects, so that error is retried.
pub(super) async fn open(context: &Context, config: Config) -> Result<Stream, CreateStreamError> {
    for _ in 1..ATTEMPTS {
        match context.get_or_create_stream(config.clone()).await {
            Err(error) if is_overlap(&error) => tokio::time::sleep(PAUSE).await,
            result => return result,
        }
    }
    context.get_or_create_stream(config).await
}

fn is_overlap(error: &CreateStreamError) -> bool {
    matches!(error.kind(), CreateStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_SUBJECT_OVERLAP)
}
