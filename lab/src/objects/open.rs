//! Opens an object store that speaks S3, for the option `--bytes s3://BUCKET[/FOLDER]`. The store's address, its region and
//! the keys come from the environment variables that Amazon's own programs read.

use std::time::Duration;

use hyper_rustls::HttpsConnectorBuilder;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use messages::Code;
use rusty_s3::{Bucket, Credentials, UrlStyle};

use super::{HttpClient, Objects};
use crate::error::{self, Result};
use crate::state::new_id;

/// How long connecting to the store may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

impl Objects {
    /// Opens the store, and writes and removes a small object, so that wrong settings show at the start. `variable` reads an
    /// environment variable.
    pub async fn open(bucket_url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Objects> {
        let (bucket_name, folder) = parse_bucket_url(bucket_url)?;
        let setting = |name: &str| variable(name).filter(|value| !value.trim().is_empty());
        let credentials = read_credentials(setting)?;
        let bucket = locate_bucket(bucket_name, setting)?;
        let client = new_http_client(&bucket)?;
        let objects = Objects { bucket, credentials, folder, client };
        let trial_name = format!("trial-{}", new_id());
        objects.put(&trial_name, b"calotype-lab can write here".to_vec()).await?;
        objects.remove(&trial_name).await?;
        Ok(objects)
    }
}

/// Splits `s3://BUCKET/FOLDER` into `BUCKET` and `FOLDER/`. Without a folder the second part is empty.
fn parse_bucket_url(bucket_url: &str) -> Result<(&str, String)> {
    let no_bucket = || {
        let hint = "write --bytes s3://BUCKET or s3://BUCKET/FOLDER";
        error::new(Code::Usage, format!("{bucket_url:?} is no bucket"), hint)
    };
    let path = bucket_url.strip_prefix("s3://").ok_or_else(no_bucket)?;
    let (name, folder) = path.split_once('/').unwrap_or((path, ""));
    let folder = folder.trim_matches('/');
    if name.is_empty() || folder.split('/').any(|part| [".", ".."].contains(&part)) {
        return Err(no_bucket());
    }
    let folder = if folder.is_empty() { String::new() } else { format!("{folder}/") };
    Ok((name, folder))
}

fn read_credentials(setting: impl Fn(&str) -> Option<String>) -> Result<Credentials> {
    let (Some(key), Some(secret)) = (setting("AWS_ACCESS_KEY_ID"), setting("AWS_SECRET_ACCESS_KEY")) else {
        let hint = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to those of the object store";
        return Err(error::new(Code::Usage, "there are no keys for the object store", hint));
    };
    Ok(match setting("AWS_SESSION_TOKEN") {
        Some(token) => Credentials::new_with_token(key, secret, token),
        None => Credentials::new(key, secret),
    })
}

/// Finds the address of a bucket: at the endpoint that the settings name, or else at Amazon. The bucket's name becomes a part of
/// either the path or the host name ([`UrlStyle`]).
fn locate_bucket(name: &str, setting: impl Fn(&str) -> Option<String>) -> Result<Bucket> {
    let region = setting("AWS_REGION").or_else(|| setting("AWS_DEFAULT_REGION"));
    let region = region.unwrap_or_else(|| "us-east-1".into());
    let (address, style) = match setting("AWS_ENDPOINT_URL_S3").or_else(|| setting("AWS_ENDPOINT_URL")) {
        Some(address) => (address, UrlStyle::Path),
        // Amazon's certificates cover one label before the region, so a name with a dot goes into the path.
        None if name.contains('.') => (format!("https://s3.{region}.amazonaws.com"), UrlStyle::Path),
        None => (format!("https://s3.{region}.amazonaws.com"), UrlStyle::VirtualHost),
    };
    let wrong_address = |why: String| {
        let hint = "write AWS_ENDPOINT_URL=http://HOST:PORT";
        error::new(Code::Usage, format!("{address:?} is no address of an object store: {why}"), hint)
    };
    let endpoint = address.parse().map_err(|error| wrong_address(format!("{error}")))?;
    Bucket::new(endpoint, style, name.to_owned(), region).map_err(|error| wrong_address(error.to_string()))
}

fn new_http_client(bucket: &Bucket) -> Result<HttpClient> {
    let mut connector = HttpConnector::new();
    connector.set_connect_timeout(Some(CONNECT_TIMEOUT));
    connector.set_nodelay(true);
    connector.enforce_http(false);
    let tls = HttpsConnectorBuilder::new();
    // In a plain container there may be no certificates of authorities. Without TLS none are needed.
    let tls = if bucket.base_url().scheme() == "https" {
        tls.with_provider_and_native_roots(rustls::crypto::ring::default_provider()).map_err(|error| {
            let hint = "install them (Debian: ca-certificates)";
            error::new(
                Code::Usage,
                format!("there are no certificates of authorities on this machine: {error}"),
                hint,
            )
        })?
    } else {
        let no_certificates = rustls::RootCertStore::empty();
        tls.with_tls_config(
            rustls::ClientConfig::builder().with_root_certificates(no_certificates).with_no_client_auth(),
        )
    };
    let connector = tls.https_or_http().enable_http1().wrap_connector(connector);
    Ok(Client::builder(TokioExecutor::new()).build(connector))
}
