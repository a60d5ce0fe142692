//! The self-signed TLS certificate of an address in the local network. It is kept in the home, since a phone remembers the
//! certificate that its user has accepted, and warns again of any other.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, PKCS_ECDSA_P256_SHA256, SanType};
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;

use commands::api::{Code, Failure, Result};
use commands::sharing::GalleryFolder;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Apple's systems refuse a certificate that is valid for more than 825 days (support.apple.com/103769).
const VALID_DAYS: u32 = 820;
/// How many days before its end a certificate is replaced.
const RENEWAL_DAYS: u32 = 30;

/// The TLS side of the server, and the fingerprint by which people recognize it.
pub struct PageCertificate {
    pub acceptor: TlsAcceptor,
    /// SHA-256 of the certificate, as browsers show it: `5D:41:…`.
    pub fingerprint: String,
    pub renew_at: SystemTime,
}

/// The content of its file. Certificate and key are in DER.
#[derive(Serialize, Deserialize)]
struct Stored {
    certificate: Vec<u8>,
    key: Vec<u8>,
    renew_at: SystemTime,
}

/// The certificate of an address. If there is none, or it is damaged or near its end, a new one is made. Blocks.
pub fn certificate_of(folder: &GalleryFolder, address: IpAddr) -> Result<PageCertificate> {
    let name = format!("certificate-{}.json", address.to_string().replace(':', "-"));
    let _lock = folder.lock()?;
    let stored = std::fs::read(folder.path(&name)).ok().and_then(|text| serde_json::from_slice(&text).ok());
    let stored = stored.filter(|stored: &Stored| SystemTime::now() < stored.renew_at);
    if let Some(Ok(certificate)) = stored.map(load) {
        return Ok(certificate);
    }
    let stored = make(address).map_err(|error| failure(&error))?;
    folder.write(&name, &serde_json::to_vec(&stored).map_err(|error| failure(&error))?)?;
    load(stored)
}

fn make(address: IpAddr) -> Result<Stored, rcgen::Error> {
    // Browsers accept this type of key, unlike others that rcgen can make.
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "calotype gallery");
    params.subject_alt_names = vec![SanType::IpAddress(address)];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    // The phone's clock may differ from ours.
    let begin = SystemTime::now() - DAY;
    params.not_before = begin.into();
    params.not_after = (begin + DAY * VALID_DAYS).into();
    let certificate = params.self_signed(&key)?.der().to_vec();
    Ok(Stored { certificate, key: key.serialize_der(), renew_at: begin + DAY * (VALID_DAYS - RENEWAL_DAYS) })
}

fn load(Stored { certificate, key, renew_at }: Stored) -> Result<PageCertificate> {
    let hash = digest(&SHA256, &certificate);
    let fingerprint: Vec<String> = hash.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
    let config = central::tls::server_config(certificate.into(), PrivatePkcs8KeyDer::from(key).into());
    let acceptor = TlsAcceptor::from(Arc::new(config.map_err(|error| failure(&error))?));
    Ok(PageCertificate { acceptor, fingerprint: fingerprint.join(":"), renew_at })
}

fn failure(error: &dyn std::fmt::Display) -> Failure {
    Failure::new(Code::Internal, format!("no certificate could be made: {error}"), "please report this")
}
