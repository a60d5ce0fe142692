//! Opens an object store that speaks S3, for the option `--bytes s3://BUCKET[/FOLDER]`. The store's address, its region and
//! the keys come from the environment variables that Amazon's own programs read.

use messages::Code;
use rusty_s3::{Bucket, Credentials, UrlStyle};

use super::Objects;
use crate::error::{self, Result};
use crate::state::new_id;

impl Objects {
    /// Opens the store, and writes and removes a small object, so that wrong settings show at the start. `variable` reads an
    /// environment variable.
    pub async fn open(bucket_url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Objects> {
        let (bucket_name, folder) = parse_bucket_url(bucket_url)?;
        let setting = |name: &str| variable(name).filter(|value| !value.trim().is_empty());
        let credentials = read_credentials(setting)?;
        let bucket = locate_bucket(bucket_name, setting)?;
        let client = lab_client::http(trusted_certificates(&bucket, setting)?);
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

fn trusted_certificates(
    bucket: &Bucket,
    setting: impl Fn(&str) -> Option<String>,
) -> Result<trust::Certificates> {
    match setting("AWS_CA_BUNDLE") {
        _ if bucket.base_url().scheme() != "https" => Ok(Vec::new()),
        Some(file) => trust::read_certificates(file.as_ref())
            .map_err(|why| error::new(Code::Usage, why, "check AWS_CA_BUNDLE")),
        None => Some(trust::system_certificates()).filter(|trusted| !trusted.is_empty()).ok_or_else(|| {
            let why = "there are no certificates of authorities on this machine";
            error::new(Code::Usage, why, "install them (Debian: ca-certificates)")
        }),
    }
}
