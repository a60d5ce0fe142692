//! TLS 1.3 between devices. Instead of certificates both sides show raw Ed25519 public keys (RFC 7250): a device is known by its
//! key.

use std::sync::Arc;

use crdt::id::PublicKey;
use crdt::keys::KeyPair;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{AlwaysResolvesClientRawPublicKeys, Resumption};
use rustls::crypto::{CryptoProvider, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{AlwaysResolvesServerRawPublicKeys, NoServerSessionStorage};
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, ClientConfig, DistinguishedName, Error, ServerConfig, SignatureScheme};
use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::TransportError;
use super::mux::{Link, WindowBudget};

/// The name of the protocol inside TLS, and its version. Both sides must name the same.
const ALPN: &[u8] = b"calotype/1";
/// SubjectPublicKeyInfo of an Ed25519 key up to the 32 key bytes (RFC 8410 §4).
const SPKI_PREFIX: [u8; 12] = [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];
/// PKCS #8 version 1 of an Ed25519 key up to the 32 seed bytes (RFC 8410 §7).
const PKCS8_PREFIX: [u8; 16] =
    [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

/// Makes links under our key, on both sides of a connection.
pub(crate) struct TlsEndpoint {
    provider: Arc<CryptoProvider>,
    key: Arc<CertifiedKey>,
    server_config: Arc<ServerConfig>,
}

impl TlsEndpoint {
    #[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
    pub(crate) fn new(keys: &KeyPair) -> Result<Self, Error> {
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut pkcs8 = zeroize::Zeroizing::new(PKCS8_PREFIX.to_vec());
        pkcs8.extend_from_slice(&keys.seed()[..]);
        let signing = rustls::crypto::ring::sign::any_eddsa_type(&PrivatePkcs8KeyDer::from(&pkcs8[..]))?;
        let spki = [&SPKI_PREFIX[..], &keys.public().0].concat();
        let key = Arc::new(CertifiedKey::new(vec![CertificateDer::from(spki)], signing));
        let verifier = Arc::new(Verifier { provider: provider.clone(), expected_key: None });
        let mut server_config = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(Arc::new(AlwaysResolvesServerRawPublicKeys::new(key.clone())));
        server_config.alpn_protocols = vec![ALPN.to_vec()];
        // A resumed session would skip the proof of the key.
        server_config.session_storage = Arc::new(NoServerSessionStorage {});
        server_config.send_tls13_tickets = 0;
        Ok(Self { provider, key, server_config: Arc::new(server_config) })
    }

    /// Answers a connection. Any device may be at the other end: the caller decides by the key that it has proved.
    pub(crate) async fn accept(
        &self,
        tcp: TcpStream,
        window_budget: &WindowBudget,
    ) -> Result<Link, TransportError> {
        let tls = TlsAcceptor::from(self.server_config.clone()).accept(buffered(tcp)).await?;
        let state = tls.get_ref().1;
        let remote = remote_key(state.peer_certificates()).ok_or(TransportError::Key)?;
        if state.alpn_protocol() != Some(ALPN) {
            return Err(TransportError::Protocol);
        }
        Ok(Link::answering(tls, remote, window_budget))
    }

    /// Makes a link over a connection that we have made. Fails if another device than `peer` is at the other end.
    pub(crate) async fn dial(
        &self,
        tcp: TcpStream,
        peer: PublicKey,
        window_budget: &WindowBudget,
    ) -> Result<Link, TransportError> {
        Ok(Link::new(self.dial_tls(tcp, peer).await?, yamux::Mode::Client, peer, window_budget))
    }

    /// Like [`TlsEndpoint::dial`], but without yamux.
    pub(crate) async fn dial_tls(
        &self,
        tcp: TcpStream,
        peer: PublicKey,
    ) -> Result<TlsStream<BufReader<TcpStream>>, TransportError> {
        let verifier = Arc::new(Verifier { provider: self.provider.clone(), expected_key: Some(peer) });
        let mut client_config = ClientConfig::builder_with_provider(self.provider.clone())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(std::io::Error::other)?
            .dangerous()
            .with_custom_certificate_verifier(verifier)
            .with_client_cert_resolver(Arc::new(AlwaysResolvesClientRawPublicKeys::new(self.key.clone())));
        client_config.alpn_protocols = vec![ALPN.to_vec()];
        client_config.resumption = Resumption::disabled();
        client_config.enable_sni = false;
        // The library demands a server name, but raw keys have none. Without SNI it is never sent.
        let name = ServerName::try_from("calotype").map_err(std::io::Error::other)?;
        let tls = TlsConnector::from(Arc::new(client_config)).connect(name, buffered(tcp)).await?;
        let state = tls.get_ref().1;
        if remote_key(state.peer_certificates()) != Some(peer) {
            return Err(TransportError::Key);
        }
        if state.alpn_protocol() == Some(ALPN) { Ok(tls) } else { Err(TransportError::Protocol) }
    }
}

/// rustls reads 4 KiB at a time, which would take 64 calls of the system for a chunk.
fn buffered(tcp: TcpStream) -> BufReader<TcpStream> {
    BufReader::with_capacity(64 * 1024, tcp)
}

fn remote_key(certificates: Option<&[CertificateDer<'_>]>) -> Option<PublicKey> {
    match certificates {
        Some([spki]) => raw_key(spki),
        _ => None,
    }
}

/// The key in a SubjectPublicKeyInfo, if it is exactly an Ed25519 one and not of small order (for such a key
/// signatures can be made without knowing a secret).
fn raw_key(spki: &[u8]) -> Option<PublicKey> {
    let key: [u8; 32] = spki.strip_prefix(&SPKI_PREFIX[..])?.try_into().ok()?;
    let point = ed25519_dalek::VerifyingKey::from_bytes(&key).ok()?;
    (!point.is_weak()).then_some(PublicKey(key))
}

/// Accepts one raw Ed25519 key, and has rustls check the signature.
#[derive(Debug)]
struct Verifier {
    provider: Arc<CryptoProvider>,
    /// The only key to accept; `None` accepts any.
    expected_key: Option<PublicKey>,
}

type Signature = rustls::DigitallySignedStruct;
type SignatureResult = Result<HandshakeSignatureValid, Error>;

impl Verifier {
    /// rustls calls the key a certificate. `intermediates` would be those of its issuers, which a raw key does not have.
    fn check_key(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
    ) -> Result<(), Error> {
        let key = raw_key(certificate).ok_or(CertificateError::BadEncoding)?;
        if !intermediates.is_empty() {
            return Err(CertificateError::BadEncoding.into());
        }
        match self.expected_key {
            Some(expected) if expected != key => Err(CertificateError::ApplicationVerificationFailure.into()),
            _ => Ok(()),
        }
    }

    fn check_signature(
        &self,
        text: &[u8],
        key: &CertificateDer<'_>,
        signature: &Signature,
    ) -> SignatureResult {
        let key = SubjectPublicKeyInfoDer::from(key.as_ref());
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature_with_raw_key(text, &key, signature, algorithms)
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.check_key(certificate, intermediates)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &Signature) -> SignatureResult {
        Err(Error::General("tls 1.3 only".into()))
    }

    fn verify_tls13_signature(
        &self,
        text: &[u8],
        key: &CertificateDer<'_>,
        signature: &Signature,
    ) -> SignatureResult {
        self.check_signature(text, key, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}

impl ClientCertVerifier for Verifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.check_key(certificate, intermediates)?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &Signature) -> SignatureResult {
        Err(Error::General("tls 1.3 only".into()))
    }

    fn verify_tls13_signature(
        &self,
        text: &[u8],
        key: &CertificateDer<'_>,
        signature: &Signature,
    ) -> SignatureResult {
        self.check_signature(text, key, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_strong_ed25519_key_is_a_key() {
        let good = KeyPair::from_seed(&[3; 32]).public();
        let spki = [&SPKI_PREFIX[..], &good.0].concat();
        assert_eq!(raw_key(&spki), Some(good));
        assert_eq!(raw_key(&spki[..43]), None);
        assert_eq!(raw_key(&[&spki[..], &[0]].concat()), None);
        assert_eq!(raw_key(&[]), None);
        let mut other = spki.clone();
        other[8] = 0x71; // Ed448's object id
        assert_eq!(raw_key(&other), None);
        let mut weak = SPKI_PREFIX.to_vec();
        weak.push(1);
        weak.extend([0; 31]);
        assert_eq!(raw_key(&weak), None);
    }
}
