//! Keeps bytes in an object store that speaks S3 (Amazon's, MinIO, SeaweedFS, Garage …), for the option
//! `--bytes s3://BUCKET[/FOLDER]`. Address, region and keys come from the environment variables that Amazon's own programs read.

use messages::{Code, Failure};
use platform::deleting::{Permit, Reason};
use remote::{Address, Bytes, Credentials, Options, Store};

use crate::error::{self, Error, Result};
use crate::http::BODY_BYTES_MAX;
use crate::state::new_id;

const CA_BUNDLE: &str = "AWS_CA_BUNDLE";

/// One folder of a bucket, in which all objects lie.
#[derive(Clone)]
pub(crate) struct Objects(Store);

impl Objects {
    /// Opens the store, and writes and removes a small object, so that wrong settings show at the start. `variable` reads an
    /// environment variable.
    pub(crate) async fn open(bucket_url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Objects> {
        if !bucket_url.starts_with("s3://") {
            let hint = "write --bytes s3://BUCKET or s3://BUCKET/FOLDER";
            return Err(error::new(Code::Usage, format!("{bucket_url:?} is no bucket"), hint));
        }
        let address = Address::parse(bucket_url, None, &variable)?;
        let credentials = Credentials::find(bucket_url, None, &variable)?;
        let certificates = Some(trusted_certificates(&address, variable(CA_BUNDLE))?);
        let options = Options { certificates, certificates_variable: CA_BUNDLE, ..Options::default() };
        let objects = Objects(Store::open(&address, &credentials, options)?);
        let trial_name = format!("trial-{}", new_id());
        objects.put(&trial_name, b"calotype-lab can write here".to_vec()).await?;
        objects.remove(&trial_name).await?;
        Ok(objects)
    }

    /// The address of the folder, for people.
    pub(crate) fn address(&self) -> String {
        self.0.location()
    }

    pub(crate) async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        self.0.put(name, bytes.into()).await.map_err(for_client)
    }

    pub(crate) async fn get(&self, name: &str) -> Result<Bytes> {
        // Each object came in a request to this service, so none is longer than such a request can be.
        self.0.get(name, BODY_BYTES_MAX).await.map_err(for_client)?.ok_or_else(|| {
            let why = format!("the object store at {} does not have {name}", self.address());
            error::new(Code::NotFound, why, "upload the picture again")
        })
    }

    /// Removes an object. One that is not there is no failure.
    pub(crate) async fn remove(&self, name: &str) -> Result<()> {
        // Clients keep what they hand in, and results are made of that.
        self.0.delete_with(Permit::because(Reason::NoOriginal), name).await.map_err(for_client)
    }
}

/// The service's client has done nothing wrong if the store is away or wrongly set up.
fn for_client(failure: Failure) -> Error {
    match failure.code {
        Code::Unreachable => error::new(Code::Busy, failure.message, "try again in a moment"),
        Code::Usage => error::new(Code::Internal, failure.message, failure.hint),
        _ => Error(failure),
    }
}

fn trusted_certificates(address: &Address, bundle: Option<String>) -> Result<trust::Certificates> {
    if matches!(address, Address::Bucket { endpoint: Some(url), .. } if url.starts_with("http:")) {
        return Ok(Vec::new());
    }
    match bundle.filter(|file| !file.trim().is_empty()) {
        Some(file) => trust::read_certificates(file.as_ref())
            .map_err(|why| error::new(Code::Usage, why, format!("check {CA_BUNDLE}"))),
        None => Some(trust::system_certificates()).filter(|trusted| !trusted.is_empty()).ok_or_else(|| {
            let why = "there are no certificates of authorities on this computer";
            error::new(Code::Usage, why, "install them (Debian: ca-certificates)")
        }),
    }
}
