//! The short name by which a person compares a certificate, and confirms it.

use std::fmt;

use data_encoding::HEXLOWER_PERMISSIVE;
use ring::digest::{SHA256, digest};

/// The SHA-256 hash of a certificate. It is displayed as browsers and `openssl x509 -fingerprint -sha256` show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    pub(crate) fn of(certificate: &[u8]) -> Fingerprint {
        let mut bytes = [0; 32];
        bytes.copy_from_slice(digest(&SHA256, certificate).as_ref());
        Fingerprint(bytes)
    }

    /// Reads 64 hexadecimal digits, with or without colons and blanks. OpenSSL's label `sha256 Fingerprint=` may come first.
    pub fn parse(text: &str) -> Option<Fingerprint> {
        let without_label = text.rsplit('=').next()?;
        let digits = without_label.replace(|sign: char| sign == ':' || sign.is_whitespace(), "");

        let bytes = HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()?;
        bytes.try_into().ok().map(Fingerprint)
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0.map(|byte| format!("{byte:02X}")).join(":"))
    }
}
