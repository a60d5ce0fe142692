//! How the place of a vault or of a web space is typed.

use std::io::Read as _;

use platform::surroundings::text_variable as variable;
use remote::Fingerprint;
use remote::{Address, Credentials, Place};

use crate::prelude::*;

const SECRET_BYTES_MAX: u64 = 16 << 10;

#[derive(Debug, Args)]
pub struct PlaceFlags {
    /// The server of an s3:// bucket that is not Amazon's
    #[arg(long, value_name = "URL", requires = "place")]
    pub endpoint: Option<String>,
    /// Read USER:PASSWORD of a share, or KEY:SECRET of a bucket, from FILE
    #[arg(long, value_name = "FILE", requires = "place")]
    pub secret_file: Option<PathBuf>,
}

pub fn typed_address(typed: &str, endpoint: Option<&str>, context: &Context<'_>) -> Result<Address> {
    match Address::parse_typed(typed, endpoint, variable)? {
        Address::Folder(path) => match paths::make_absolute(&path, context) {
            path if path.to_str().is_some() => Ok(Address::Folder(path)),
            _ => Err(Failure::new(Code::Usage, "the path of a vault must be UTF-8", "name another folder")),
        },
        address => Ok(address),
    }
}

pub fn read_secret_file(file: &std::path::Path, context: &Context<'_>) -> Result<String> {
    let path = paths::make_absolute(file, context);
    let mut text = String::new();

    let read =
        std::fs::File::open(&path).and_then(|file| file.take(SECRET_BYTES_MAX).read_to_string(&mut text));
    read.map(|_| text).map_err(|error| {
        let code = if path.exists() { Code::Usage } else { Code::NotFound };
        let hint = "name a file in UTF-8 with the line USER:SECRET";
        Failure::new(code, format!("cannot read {}: {error}", path.display()), hint)
    })
}

impl PlaceFlags {
    /// With `album_may_know`, missing credentials are left empty.
    pub fn place(&self, typed: &str, album_may_know: bool, context: &Context<'_>) -> Result<Place> {
        let address = typed_address(typed, self.endpoint.as_deref(), context)?;
        let text = self.secret_file.as_ref().map(|file| read_secret_file(file, context)).transpose()?;
        let typed =
            if matches!(address, Address::Bucket { .. }) { address.to_string() } else { typed.to_owned() };
        let credentials = match Credentials::find(&typed, text.as_deref(), variable) {
            Err(_) if album_may_know && text.is_none() => Credentials::default(),
            found => found?,
        };
        Ok(Place { address, credentials, is_chosen: true })
    }
}

/// Has a place trust the certificate whose fingerprint a person has given.
pub fn confirm(place: &mut Place, typed: &str) -> Result<()> {
    if !place.address.server_key().is_some_and(|server| server.starts_with("https:")) {
        let why = "only a server with https:// has a certificate";
        return Err(Failure::new(Code::Usage, why, "check the address, or leave out --fingerprint"));
    }

    let fingerprint = Fingerprint::parse(typed).ok_or_else(|| {
        let hint = "copy all 64 digits, with or without the colons";
        Failure::new(Code::Usage, "that is no SHA-256 fingerprint", hint)
    })?;
    place.credentials = place.credentials.with_certificate(Some(fingerprint));
    Ok(())
}
