//! The home's self-signed TLS certificate, and its name in the local network. There is one for all addresses, since a phone
//! remembers the certificate that its user has accepted, and stops at any other.

use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use messages::{Code, Failure};
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, PKCS_ECDSA_P256_SHA256, SanType};
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

use super::{GalleryFolder, new_secret};
use crate::command::Result;

const FILE: &str = "certificate.json";
const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Apple's systems refuse a certificate that is valid for more than 825 days (support.apple.com/103769).
const VALID_DAYS: u32 = 820;
/// How many days before its end a certificate is replaced.
const RENEWAL_DAYS: u32 = 30;

/// The content of its file. Certificate and key are in DER.
#[derive(Serialize, Deserialize)]
pub struct Certificate {
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    pub renew_at: SystemTime,
}

impl Certificate {
    /// Its SHA-256, as browsers show it: `5D:41:…`.
    pub fn fingerprint(&self) -> String {
        let hash = digest(&SHA256, &self.certificate);
        hash.as_ref().iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":")
    }

    fn is_usable(&self) -> bool {
        let fits = |key| central::tls::server_config(self.certificate.clone().into(), key).is_ok();
        SystemTime::now() < self.renew_at && self.key.clone().try_into().is_ok_and(fits)
    }
}

impl GalleryFolder {
    /// If there is none, or it is damaged or near its end, a new one is made for the home's name and `address`.
    pub fn certificate(&self, address: IpAddr) -> Result<Certificate> {
        let read = |name: &str| {
            serde_json::from_slice(&std::fs::read(self.path(name)).ok()?).ok().filter(Certificate::is_usable)
        };
        self.change(|record| {
            let name =
                record.local_name.get_or_insert_with(|| format!("calotype-{}.local", &new_secret()[..6]));
            if let Some(certificate) = read(FILE) {
                return Ok(certificate);
            }
            // Older programs have one for each address, which phones may have accepted.
            let of_address = read(&format!("certificate-{}.json", address.to_string().replace(':', "-")));
            let certificate =
                of_address.map_or_else(|| make(name, address), Ok).map_err(|error| failure(&error))?;
            self.write(FILE, &serde_json::to_vec(&certificate).map_err(|error| failure(&error))?)?;
            Ok(certificate)
        })
    }
}

fn make(name: &str, address: IpAddr) -> Result<Certificate, rcgen::Error> {
    // Browsers accept this type of key, unlike others that rcgen can make.
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "calotype gallery");
    params.subject_alt_names = vec![SanType::DnsName(name.try_into()?), SanType::IpAddress(address)];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    // The phone's clock may differ from ours.
    let begin = SystemTime::now() - DAY;
    params.not_before = begin.into();
    params.not_after = (begin + DAY * VALID_DAYS).into();
    let certificate = params.self_signed(&key)?.der().to_vec();
    Ok(Certificate {
        certificate,
        key: key.serialize_der(),
        renew_at: begin + DAY * (VALID_DAYS - RENEWAL_DAYS),
    })
}

fn failure(error: &dyn std::fmt::Display) -> Failure {
    Failure::new(Code::Internal, format!("no certificate could be made: {error}"), "please report this")
}
