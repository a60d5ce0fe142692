//! What `calotype gallery --phone` needs to show its page on a phone in the same network: an address at which the phone reaches
//! this machine, and a self-signed TLS certificate that is made for this run only.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, PKCS_ECDSA_P256_SHA256, SanType};
use ring::digest::{SHA256, digest};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;

use commands::api::{Code, Failure, Result};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The TLS side of the server, and the fingerprint by which people recognize it.
pub struct PageCertificate {
    pub acceptor: TlsAcceptor,
    /// SHA-256 of the certificate, as browsers show it: `5D:41:…`.
    pub fingerprint: String,
}

/// The address at which a phone in the same network finds this machine. `lan` is the address that the settings allow for the
/// network, or `None` if they allow no connections from other machines.
pub fn address(lan: Option<IpAddr>) -> Result<IpAddr> {
    let lan = lan.ok_or_else(|| {
        let why = "this home keeps to this machine: lan = false, or --no-lan";
        Failure::new(Code::Denied, why, "without --phone the page is shown here")
    })?;
    if !lan.is_unspecified() {
        return Ok(lan);
    }
    // The settings allow all addresses, so choose one that a home's network would have.
    // `own_addresses` begins with that of the default route, and leaves out loopback and the bridges of containers.
    let addresses = node::reach::own_addresses();
    let address = addresses.iter().find(|ip| ip.is_private()).or(addresses.first());
    address.map(|ip| (*ip).into()).ok_or_else(|| {
        let why = "this machine is in no network that a phone could be in";
        Failure::new(Code::Unreachable, why, "join the phone's network, or open its hotspot")
    })
}

/// Makes a new key and a certificate for `address` that is valid at least as long as the page is served.
pub fn make_certificate(address: IpAddr, lasts: Duration) -> Result<PageCertificate> {
    let certificate_failure = |error: &dyn std::fmt::Display| {
        let why = format!("no certificate could be made: {error}");
        Failure::new(Code::Internal, why, "please report this")
    };
    // Browsers accept this type of key, unlike others that rcgen can make.
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(|error| certificate_failure(&error))?;
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "calotype gallery");
    params.subject_alt_names = vec![SanType::IpAddress(address)];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    // The phone's clock may differ from ours.
    params.not_before = (SystemTime::now() - DAY).into();
    params.not_after = (SystemTime::now() + lasts + DAY).into();
    let certificate = params.self_signed(&key).map_err(|error| certificate_failure(&error))?.der().clone();
    let hash = digest(&SHA256, &certificate);
    let fingerprint: Vec<String> = hash.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
    let key = PrivatePkcs8KeyDer::from(key.serialize_der());
    let config =
        central::tls::server_config(certificate, key.into()).map_err(|error| certificate_failure(&error))?;
    Ok(PageCertificate { acceptor: TlsAcceptor::from(Arc::new(config)), fingerprint: fingerprint.join(":") })
}
