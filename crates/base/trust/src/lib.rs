//! Decides whether the certificate of a TLS server is trusted: that of a job service's proxy, a PostgreSQL or an object store.
//!
//! rustls does the checks. People try their certificates with curl and psql, which take three kinds that rustls alone refuses.
//! Those are what the usual `openssl req` commands make, so they are taken here too:
//!
//! | certificate | taken |
//! |---|---|
//! | self-signed and marked as an authority | if it is itself among the trusted ones |
//! | without alternative names | for the host in its common name, unless one of its issuers has name constraints |
//! | of X.509 version 1 | if it is itself among the trusted ones, or with [`Check::Nothing`]; only in TLS 1.3 |
//!
//! A client that is given no list of certificates is made by [`system_client`].

mod fingerprint;
mod system;

use std::error::Error as StdError;
use std::path::Path;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WantsClientCert, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, RootCertStore,
    SignatureScheme,
};
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::der::oid::db::rfc4519::CN;
use x509_cert::der::oid::db::rfc5280::{ID_CE_NAME_CONSTRAINTS, ID_CE_SUBJECT_ALT_NAME};
use x509_cert::der::{Decode as _, Encode as _};
use x509_cert::{Certificate, TbsCertificate};

pub use fingerprint::Fingerprint;
pub use system::{refused_fingerprint, system_client};

/// Certificates of authorities, or of servers themselves.
pub type Certificates = Vec<CertificateDer<'static>>;

/// What must be right about a server's certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// Any will do: the connection is encrypted, but the server may be another one.
    Nothing,
    /// It comes from a trusted one, and is valid now.
    Issuer,
    /// It also names the host.
    IssuerAndName,
}

/// Those that this machine trusts, or else those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
pub fn system_certificates() -> Certificates {
    rustls_native_certs::load_native_certs().certs
}

/// Reads a PEM file with one certificate or more. The error says why it cannot.
pub fn read_certificates(file: &Path) -> Result<Certificates, String> {
    match CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Certificates, _>>) {
        Ok(certificates) if certificates.is_empty() => {
            Err(format!("{} has no certificate in PEM format", file.display()))
        }
        read => read.map_err(|error| format!("cannot read {}: {error}", file.display())),
    }
}

/// The settings of a client that checks its servers in this way.
pub fn client(check: Check, trusted: Certificates) -> ConfigBuilder<ClientConfig, WantsClientCert> {
    client_with(Arc::new(Verifier::new(check, trusted)))
}

#[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
fn provider() -> Arc<crypto::CryptoProvider> {
    Arc::new(crypto::ring::default_provider())
}

fn client_with(verifier: Arc<dyn ServerCertVerifier>) -> ConfigBuilder<ClientConfig, WantsClientCert> {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let builder = builder.expect("ring has ciphers for these versions");
    builder.dangerous().with_custom_certificate_verifier(verifier)
}

/// Finds the error of TLS among the causes of a failed connection. Trying again does not help against one.
pub fn tls_error<'a>(error: &'a (dyn StdError + 'static)) -> Option<&'a Error> {
    // `source` passes over the error that an `io::Error` holds.
    let cause = |error: &&'a (dyn StdError + 'static)| match error.downcast_ref::<std::io::Error>() {
        Some(error) => error.get_ref().map(|inner| inner as &(dyn StdError + 'static)),
        None => (*error).source(),
    };
    std::iter::successors(Some(error), cause).find_map(|error| error.downcast_ref())
}

/// Says in plain words what is wrong.
pub fn explain(error: &Error) -> String {
    match system::Refusal::of(error).map_or(error, |refusal| &refusal.cause) {
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            "its certificate is not from a trusted authority".into()
        }
        Error::InvalidCertificate(why) if format!("{why:?}").contains("UnsupportedCertVersion") => {
            "its certificate is of X.509 version 1; trust that one itself, or make a new one with a subjectAltName".into()
        }
        Error::InvalidCertificate(why) => format!("its certificate is not accepted: {why}"),
        Error::InvalidMessage(_) => "it does not speak TLS".into(),
        error => error.to_string(),
    }
}

#[derive(Debug)]
struct Verifier {
    check: Check,
    trusted: Certificates,
    authorities: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

fn parse(certificate: &CertificateDer<'_>) -> Result<TbsCertificate, Error> {
    let certificate = Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
    Ok(certificate.tbs_certificate().clone())
}

impl Verifier {
    fn new(check: Check, trusted: Certificates) -> Verifier {
        let mut authorities = RootCertStore::empty();
        authorities.add_parsable_certificates(trusted.iter().cloned());

        let algorithms = provider().signature_verification_algorithms;
        Verifier { check, trusted, authorities, algorithms }
    }

    fn check_issuer(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        authorities: &RootCertStore,
        now: UnixTime,
    ) -> Result<(), Error> {
        if self.trusted.iter().any(|trusted| trusted[..] == certificate[..]) {
            let validity = *parse(certificate)?.validity();
            let [from, until] =
                [validity.not_before, validity.not_after].map(|it| it.to_unix_duration().as_secs());
            return match now.as_secs() {
                now if now < from => Err(CertificateError::NotValidYet.into()),
                now if now > until => Err(CertificateError::Expired.into()),
                _ => Ok(()),
            };
        }
        if parse(certificate).is_ok_and(|fields| fields.issuer() == fields.subject()) {
            return Err(CertificateError::UnknownIssuer.into());
        }
        let parsed = ParsedCertificate::try_from(certificate)?;
        verify_server_cert_signed_by_trust_anchor(
            &parsed, authorities, intermediates, now, self.algorithms.all,
        )
    }

    /// Whether a certificate is trusted also without the issuers that may sign only for some names. rustls holds only alternative
    /// names against such constraints.
    fn may_have_any_name(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> bool {
        let mut authorities = self.authorities.clone();
        authorities.roots.retain(|authority| authority.name_constraints.is_none());
        let mut intermediates = intermediates.to_vec();
        intermediates
            .retain(|it| parse(it).is_ok_and(|fields| !has_extension(&fields, ID_CE_NAME_CONSTRAINTS)));
        self.check_issuer(certificate, &intermediates, &authorities, now).is_ok()
    }
}

fn has_extension(fields: &TbsCertificate, id: ObjectIdentifier) -> bool {
    fields.extensions().into_iter().flatten().any(|it| it.extn_id == id)
}

fn has_only_common_name(certificate: &CertificateDer<'_>, host: &ServerName<'_>) -> bool {
    parse(certificate).is_ok_and(|fields| {
        let mut names = fields.subject().iter().filter(|it| it.oid == CN);
        !has_extension(&fields, ID_CE_SUBJECT_ALT_NAME)
            && names.any(|name| name.value.value().eq_ignore_ascii_case(host.to_str().as_bytes()))
    })
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.check != Check::Nothing {
            self.check_issuer(certificate, intermediates, &self.authorities, now)?;
        }
        if self.check == Check::IssuerAndName
            && !(has_only_common_name(certificate, host)
                && self.may_have_any_name(certificate, intermediates, now))
        {
            verify_server_name(&ParsedCertificate::try_from(certificate)?, host)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if ParsedCertificate::try_from(certificate).is_ok() {
            return crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms);
        }
        let key = parse(certificate)?
            .subject_public_key_info()
            .to_der()
            .map_err(|_| CertificateError::BadEncoding)?;
        crypto::verify_tls13_signature_with_raw_key(message, &key.into(), signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
