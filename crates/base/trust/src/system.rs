//! Checks a server as the operating system does, and also accepts the one certificate that a person has confirmed.
//!
//! A list of the system's authorities is not enough: Windows downloads most of them only when its own verifier needs one.

use std::fmt;
use std::sync::{Arc, OnceLock};

use rustls::client::WantsClientCert;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, OtherError, SignatureScheme,
};

use crate::{Check, Fingerprint, Verifier, client_with, system_certificates};

/// The certificates that these variables name replace the system's.
const VARIABLES: [&str; 2] = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

/// The settings of a client that trusts what this computer trusts, and the `confirmed` certificate. Nothing is read from the disk
/// before the first secure connection.
pub fn system_client(confirmed: Option<Fingerprint>) -> ConfigBuilder<ClientConfig, WantsClientCert> {
    client_with(Arc::new(SystemVerifier {
        confirmed,
        platform: OnceLock::new(),
        listed: OnceLock::new(),
        signatures: Verifier::new(Check::Nothing, Vec::new()),
    }))
}

/// The fingerprint of the certificate that a [`system_client`] has refused, if a person may still confirm it.
pub fn refused_fingerprint(error: &Error) -> Option<Fingerprint> {
    Refusal::of(error).map(|refusal| refusal.fingerprint)
}

/// Carries the fingerprint of a refused certificate through rustls and hyper.
#[derive(Debug)]
pub(crate) struct Refusal {
    fingerprint: Fingerprint,
    pub(crate) cause: Error,
}

impl Refusal {
    pub(crate) fn of(error: &Error) -> Option<&Refusal> {
        match error {
            Error::InvalidCertificate(CertificateError::Other(OtherError(inner))) => inner.downcast_ref(),
            _ => None,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cause.fmt(out)
    }
}

impl std::error::Error for Refusal {}

#[derive(Debug)]
struct SystemVerifier {
    confirmed: Option<Fingerprint>,
    /// `None` if one of the [`VARIABLES`] is set, or if the system has no authorities.
    platform: OnceLock<Option<rustls_platform_verifier::Verifier>>,
    /// Checks against [`system_certificates`].
    listed: OnceLock<Verifier>,
    /// Only checks that the server has the key of its certificate.
    signatures: Verifier,
}

fn platform_verifier() -> Option<rustls_platform_verifier::Verifier> {
    if VARIABLES.iter().any(|name| std::env::var_os(name).is_some()) {
        return None;
    }
    rustls_platform_verifier::Verifier::new(crate::provider()).ok()
}

impl ServerCertVerifier for SystemVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        // Its name and dates do not matter. A NAS comes with a certificate for its brand, and keeps it after it has expired.
        let fingerprint = Fingerprint::of(certificate);
        if self.confirmed == Some(fingerprint) {
            return Ok(ServerCertVerified::assertion());
        }

        if let Some(platform) = self.platform.get_or_init(platform_verifier) {
            let verdict = platform.verify_server_cert(certificate, intermediates, host, ocsp_response, now);
            if matches!(verdict, Ok(_) | Err(Error::InvalidCertificate(CertificateError::Revoked))) {
                return verdict;
            }
        }

        // This also accepts the three kinds of home-made certificate that the top of `lib.rs` lists, once they are installed.
        let listed = self.listed.get_or_init(|| Verifier::new(Check::IssuerAndName, system_certificates()));
        let verdict = listed.verify_server_cert(certificate, intermediates, host, ocsp_response, now);
        verdict.map_err(|cause| {
            CertificateError::Other(OtherError(Arc::new(Refusal { fingerprint, cause }))).into()
        })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.signatures.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.signatures.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.signatures.supported_verify_schemes()
    }
}
