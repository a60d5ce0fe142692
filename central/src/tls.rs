//! TLS 1.3 between client and central. There are no certificate authorities: clients pin the server's key.

use std::sync::Arc;

use parking_lot::Mutex;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, Error, PeerIncompatible, ServerConfig, SignatureScheme};

/// What clients pin: the BLAKE3 hash of the public key (SubjectPublicKeyInfo, DER). So a new certificate for the same
/// key is accepted.
pub type Fingerprint = [u8; 32];

/// Which key a client accepts from the central.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pin {
    /// Only the key with this fingerprint.
    Key(Fingerprint),
    /// Any key. The caller must remember the one that `connect` returns, and pin it from then on.
    FirstUse,
}

/// The fingerprint of the key in a certificate.
pub fn fingerprint(certificate: &CertificateDer<'_>) -> Result<Fingerprint, Error> {
    Ok(*blake3::hash(&ParsedCertificate::try_from(certificate)?.subject_public_key_info()).as_bytes())
}

/// The TLS configuration of the server.
#[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
pub fn server_config(
    certificate: CertificateDer<'static>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, Error> {
    let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key)?;
    // Resumption is off: it would save little, and cost memory for each client.
    config.send_tls13_tickets = 0;
    config.session_storage = Arc::new(rustls::server::NoServerSessionStorage {});
    Ok(config)
}

/// The TLS configuration of a client, and the verifier, which knows after the handshake which key the server showed.
/// The verifier remembers only one key, so make a configuration for each connection whose key you need.
#[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
pub fn client_config(pin: Pin) -> Result<(ClientConfig, Arc<Pinned>), Error> {
    let provider = Arc::new(ring::default_provider());
    let pinned = Arc::new(Pinned { pin, seen_key: Mutex::new(None), provider: provider.clone() });
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(pinned.clone())
        .with_no_client_auth();
    config.resumption = rustls::client::Resumption::disabled();
    // Centrals have no names: the client is given a made-up one, which need not be sent.
    config.enable_sni = false;
    Ok((config, pinned))
}

/// A verifier that looks only at the server's key. It ignores names and dates in the certificate.
#[derive(Debug)]
pub struct Pinned {
    pin: Pin,
    /// The key that the server showed.
    seen_key: Mutex<Option<Fingerprint>>,
    provider: Arc<CryptoProvider>,
}

impl Pinned {
    /// The key that the server showed.
    pub fn met(&self) -> Option<Fingerprint> {
        *self.seen_key.lock()
    }
}

type Signature = rustls::DigitallySignedStruct;
type SignatureCheck = Result<HandshakeSignatureValid, Error>;

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let seen_key = fingerprint(end_entity)?;
        *self.seen_key.lock() = Some(seen_key);
        match self.pin {
            Pin::Key(expected) if expected != seen_key => {
                Err(CertificateError::ApplicationVerificationFailure.into())
            }
            Pin::Key(_) | Pin::FirstUse => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &Signature) -> SignatureCheck {
        Err(PeerIncompatible::ServerDoesNotSupportTls12Or13.into())
    }

    fn verify_tls13_signature(
        &self,
        text: &[u8],
        cert: &CertificateDer<'_>,
        sig: &Signature,
    ) -> SignatureCheck {
        verify_tls13_signature(text, cert, sig, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        // The key of a central is always of this kind (`identity`).
        vec![SignatureScheme::ED25519]
    }
}
