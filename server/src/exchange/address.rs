//! An [`Address`] locates a fleet's shared store: a folder, an object store bucket or a NATS server.

use super::bucket::{Bucket, Provider};
use anyhow::{Result, anyhow, bail};
use std::{fmt, net::IpAddr, path::PathBuf, str::FromStr};

/// The default campaign name in a NATS address.
const CAMPAIGN: &str = "bellwether";
/// The maximum length of a campaign name. It is part of NATS names, whose length is limited.
const MAX_CAMPAIGN: usize = 64;

/// The location of a fleet's shared store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Address {
    /// A shared folder.
    Folder(PathBuf),
    /// A bucket of an object store: `s3://bucket/prefix`.
    Bucket(Bucket),
    /// A NATS server with JetStream, and the name of a campaign on it.
    Nats { server: String, campaign: String },
}

impl Address {
    /// Checks that a folder address exists. Only readers need this: writers create the folder.
    pub(super) fn check_exists(&self) -> Result<()> {
        match self {
            Self::Folder(folder) if !folder.is_dir() => {
                bail!("{self}: no such folder; give a fleet's shared folder or a corpus folder")
            }
            _ => Ok(()),
        }
    }
}

impl FromStr for Address {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let Some((scheme, rest)) = text.split_once("://") else {
            if text.is_empty() {
                bail!("no address; give a folder, s3://BUCKET/PREFIX (gs://, az://), or nats://HOST:PORT/CAMPAIGN");
            }
            if is_like_a_server(text) {
                let shown = text.rsplit('@').next().unwrap_or(text);
                bail!(
                    "{shown}: no scheme; give nats://HOST:PORT/CAMPAIGN or s3://BUCKET/PREFIX, or begin a folder with `./`"
                );
            }
            return Ok(Self::Folder(text.into()));
        };
        if let Some(provider) = Provider::of(scheme) {
            let bucket = Bucket::of(provider, rest).map(Self::Bucket);
            return bucket.ok_or_else(|| anyhow!("{text}: no bucket; give {scheme}://BUCKET/PREFIX"));
        }
        match scheme {
            "nats" | "tls" => {
                let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
                if host.rsplit('@').next().is_none_or(str::is_empty) {
                    bail!("{}: no server; give {scheme}://HOST:PORT/CAMPAIGN", without_password(text));
                }
                let campaign = Some(path.trim_end_matches('/')).filter(|name| !name.is_empty()).unwrap_or(CAMPAIGN);
                let is_name = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
                if campaign.len() > MAX_CAMPAIGN || !campaign.bytes().all(is_name) {
                    bail!(
                        "{}: not a name for a campaign; use up to {MAX_CAMPAIGN} letters, digits, `-` and `_`",
                        without_password(text)
                    );
                }
                Ok(Self::Nats { server: format!("{scheme}://{host}"), campaign: campaign.to_owned() })
            }
            _ => bail!(
                "{}: unsupported scheme `{scheme}`; give a folder, s3://BUCKET/PREFIX (gs://, az://), or nats://HOST:PORT/CAMPAIGN",
                without_password(text)
            ),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(folder) => write!(f, "{}", folder.display()),
            Self::Bucket(bucket) => write!(f, "{}", without_password(&bucket.to_string())),
            Self::Nats { server, campaign } => write!(f, "{}/{campaign}", without_password(server)),
        }
    }
}

/// Whether a text without `://` begins with `HOST:PORT`, an IP address or a mistyped scheme.
fn is_like_a_server(text: &str) -> bool {
    let first = text.split(['/', '\\']).next().unwrap_or(text);
    let host = first.rsplit('@').next().unwrap_or(first);
    // A number below 80 is more likely part of a timestamp in a folder name than a port.
    let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok_and(|port| port >= 80));
    let is_scheme = |scheme| matches!(scheme, "nats" | "tls") || Provider::of(scheme).is_some();
    has_port || host.parse::<IpAddr>().is_ok() || first.split_once(':').is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// The URL without its credentials, for display.
fn without_password(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let (host, path) = rest.split_once('/').map_or((rest, None), |(host, path)| (host, Some(path)));
    let host = host.rsplit_once('@').map_or(host, |(_, host)| host);
    path.map_or_else(|| format!("{scheme}://{host}"), |path| format!("{scheme}://{host}/{path}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_folder_a_bucket_or_a_server() {
        let nats = |server: &str, campaign: &str| Address::Nats { server: server.into(), campaign: campaign.into() };
        let bucket = |provider, path: &str| Address::Bucket(Bucket::of(provider, path).unwrap());
        for (text, address) in [
            ("shared", Address::Folder("shared".into())),
            ("C:\\shared", Address::Folder("C:\\shared".into())),
            ("./queue:4222/night", Address::Folder("./queue:4222/night".into())),
            ("2026-01-02T15:04", Address::Folder("2026-01-02T15:04".into())),
            ("s3://bucket/a/b", bucket(Provider::Amazon, "bucket/a/b")),
            ("gs://bucket", bucket(Provider::Google, "bucket")),
            ("az://container/a", bucket(Provider::Azure, "container/a")),
            ("nats://localhost", nats("nats://localhost", "bellwether")),
            ("nats://ann:secret@host:4222/night-1/", nats("nats://ann:secret@host:4222", "night-1")),
            ("tls://host/a", nats("tls://host", "a")),
        ] {
            assert_eq!(text.parse::<Address>().unwrap(), address, "{text}");
        }
        for bad in [
            "",
            "s3://",
            "gs:///",
            "az://",
            "nats://",
            "nats://ann@",
            "nats://host/a.b",
            "nats://host/a/b",
            "http://host",
            "127.0.0.1:4222/night",
            "queue:4222",
            "[::1]:4222/night",
            "127.0.0.1/night",
            "nats:/queue/night",
            "s3:bucket",
        ] {
            assert!(bad.parse::<Address>().is_err(), "{bad}");
        }
    }

    #[test]
    fn no_password_is_shown() {
        let shown = |text: &str| text.parse::<Address>().map_or_else(|error| error.to_string(), |it| it.to_string());
        assert_eq!(shown("nats://ann:secret@host:4222/night"), "nats://host:4222/night");
        assert_eq!(shown("s3://ann:secret@bucket/night"), "s3://bucket/night");
        for bad in ["redis://ann:secret@host/0", "nats://ann:secret@host/a.b", "ann:secret@host:4222/night"] {
            assert!(!shown(bad).contains("secret"), "{bad}");
        }
    }
}
