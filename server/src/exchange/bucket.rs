//! A [`Bucket`] on S3, Google Cloud Storage or Azure. Credentials and endpoint come from each provider's standard
//! environment variables.

use object_store::{
    ClientOptions, Error, ObjectStore, RetryConfig, aws::AmazonS3Builder, azure::MicrosoftAzureBuilder,
    gcp::GoogleCloudStorageBuilder, path::Path, prefix::PrefixStore,
};
use std::{collections::BTreeMap, env, fmt, sync::Arc, time::Duration};

/// The timeout for one request, and for its retries.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The provider whose API the store implements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Provider {
    Amazon,
    Google,
    Azure,
}

impl Provider {
    const ALL: [Self; 3] = [Self::Amazon, Self::Google, Self::Azure];

    /// The provider of addresses with this scheme.
    pub(super) fn of(scheme: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|provider| provider.scheme() == scheme)
    }

    pub(super) fn scheme(self) -> &'static str {
        match self {
            Self::Amazon => "s3",
            Self::Google => "gs",
            Self::Azure => "az",
        }
    }

    /// The advice to show if a bucket cannot be opened.
    pub(super) fn remedy(self) -> &'static str {
        match self {
            Self::Amazon => {
                "check the bucket, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, and AWS_ENDPOINT_URL if it is not Amazon's"
            }
            Self::Google => {
                "check the bucket, and GOOGLE_SERVICE_ACCOUNT or GOOGLE_APPLICATION_CREDENTIALS, which name a credentials file"
            }
            Self::Azure => "check the container, AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY",
        }
    }

    /// Our default timeouts, overridden by client options from the environment, such as `AWS_ALLOW_HTTP` and
    /// `AWS_PROXY_URL`.
    fn client_options(self, variables: &BTreeMap<String, String>) -> ClientOptions {
        let endpoint = self.endpoints().iter().find_map(|name| variables.get(*name));
        let ours = ClientOptions::new()
            .with_timeout(TIMEOUT)
            .with_connect_timeout(TIMEOUT / 2)
            .with_allow_http(endpoint.is_some_and(|url| url.starts_with("http://")));
        let prefix = match self {
            Self::Amazon => "AWS_",
            Self::Google => "GOOGLE_",
            Self::Azure => "AZURE_",
        };
        let set = variables
            .iter()
            .filter_map(|(name, value)| Some((name.strip_prefix(prefix)?.to_lowercase().parse().ok()?, value)));
        set.fold(ours, |options, (key, value)| options.with_config(key, value))
    }

    /// The environment variables that set a custom endpoint.
    fn endpoints(self) -> &'static [&'static str] {
        match self {
            Self::Amazon => &["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"],
            Self::Google => &["GOOGLE_BASE_URL"],
            Self::Azure => &["AZURE_STORAGE_ENDPOINT", "AZURE_ENDPOINT", "AZURITE_BLOB_STORAGE_URL"],
        }
    }
}

/// A bucket (on Azure, a container) and a prefix in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Bucket {
    pub(super) provider: Provider,
    /// `BUCKET/PREFIX`.
    path: String,
}

impl Bucket {
    /// Parses `BUCKET/PREFIX`; `None` if it is empty.
    pub(super) fn of(provider: Provider, path: &str) -> Option<Self> {
        let path = path.trim_start_matches('/');
        (!path.is_empty()).then(|| Self { provider, path: path.to_owned() })
    }

    /// Creates a client rooted at the prefix. Sends no request.
    pub(super) fn open(&self) -> Result<Arc<dyn ObjectStore>, Error> {
        let variables =
            env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let client = self.provider.client_options(&variables.collect());
        let retry = RetryConfig { max_retries: 2, retry_timeout: TIMEOUT, ..RetryConfig::default() };
        let (name, folder) = self.path.split_once('/').unwrap_or((&self.path, ""));
        let bucket: Arc<dyn ObjectStore> = match self.provider {
            Provider::Amazon => {
                let builder = AmazonS3Builder::from_env().with_bucket_name(name);
                Arc::new(builder.with_client_options(client).with_retry(retry).build()?)
            }
            Provider::Google => {
                // Objects are deleted one at a time, and emulators lack the batch API.
                let builder =
                    GoogleCloudStorageBuilder::from_env().with_bucket_name(name).with_disable_bulk_delete(true);
                Arc::new(builder.with_client_options(client).with_retry(retry).build()?)
            }
            Provider::Azure => {
                let builder = MicrosoftAzureBuilder::from_env().with_container_name(name);
                Arc::new(builder.with_client_options(client).with_retry(retry).build()?)
            }
        };
        Ok(Arc::new(PrefixStore::new(bucket, Path::from(folder))))
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", self.provider.scheme(), self.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use object_store::ClientConfigKey;

    #[test]
    fn the_environment_decides_whether_http_is_allowed() {
        for (name, value, allowed) in [
            ("AWS_ALLOW_HTTP", "true", "true"),
            ("AWS_ENDPOINT_URL_S3", "http://store.invalid", "true"),
            ("AZURE_ALLOW_HTTP", "true", "false"),
        ] {
            let options = Provider::Amazon.client_options(&[(name.to_owned(), value.to_owned())].into());
            assert_eq!(options.get_config_value(&ClientConfigKey::AllowHttp).as_deref(), Some(allowed), "{name}");
        }
    }
}
