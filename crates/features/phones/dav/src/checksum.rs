//! Checks a file against the header `OC-Checksum`, such as `SHA1:da39…`.

use data_encoding::HEXLOWER;
use sha1::Digest as _;

use crate::{Refusal, Result};

enum Hasher {
    Sha1(sha1::Sha1),
    Sha256(Box<ring::digest::Context>),
    Md5(md5::Md5),
    Adler32(simd_adler32::Adler32),
}

pub(crate) struct Checksum {
    hasher: Hasher,
    kind: String,
    stated: String,
}

impl Checksum {
    /// `None` if the header names no kind that is known here.
    pub(crate) fn expecting(header: &str) -> Option<Self> {
        header.split(' ').find_map(|checksum| {
            let (kind, stated) = checksum.split_once(':').filter(|(_, stated)| !stated.is_empty())?;
            let kind = kind.to_ascii_uppercase();
            let hasher = match kind.as_str() {
                "SHA1" => Hasher::Sha1(sha1::Sha1::new()),
                "SHA256" => Hasher::Sha256(Box::new(ring::digest::Context::new(&ring::digest::SHA256))),
                "MD5" => Hasher::Md5(md5::Md5::new()),
                "ADLER32" => Hasher::Adler32(simd_adler32::Adler32::new()),
                _ => return None,
            };
            Some(Checksum { hasher, kind, stated: stated.to_ascii_lowercase() })
        })
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        match &mut self.hasher {
            Hasher::Sha1(hasher) => hasher.update(bytes),
            Hasher::Sha256(hasher) => hasher.update(bytes),
            Hasher::Md5(hasher) => hasher.update(bytes),
            Hasher::Adler32(hasher) => hasher.write(bytes),
        }
    }

    /// Returns the checksum as listings give it.
    pub(crate) fn verify(self) -> Result<String> {
        let bytes = match self.hasher {
            Hasher::Sha1(hasher) => hasher.finalize().to_vec(),
            Hasher::Sha256(hasher) => hasher.finish().as_ref().to_vec(),
            Hasher::Md5(hasher) => hasher.finalize().to_vec(),
            Hasher::Adler32(hasher) => hasher.finish().to_be_bytes().to_vec(),
        };
        let found = HEXLOWER.encode(&bytes);
        // Adler-32 is written as a number, without leading zeros.
        match found.strip_suffix(&self.stated).is_some_and(|rest| rest.bytes().all(|digit| digit == b'0')) {
            true => Ok(format!("{}:{}", self.kind, self.stated)),
            false => Err(Refusal::bad("it does not have the checksum that was stated")),
        }
    }
}
