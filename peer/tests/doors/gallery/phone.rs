//! `gallery --phone`: the page over TLS at an address of the local network, for the one who scanned the code.

use std::io::{BufRead as _, BufReader};
use std::net::{SocketAddr, TcpStream};
use std::process::Stdio;
use std::sync::Arc;

use crate::world::{Home, PATIENCE, World, lan_address};
use ring::digest::{SHA256, digest};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};

/// A browser whose user goes on past the warning.
#[derive(Debug)]
struct GoesOn;

type Signed = Result<HandshakeSignatureValid, Error>;

impl ServerCertVerifier for GoesOn {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &DigitallySignedStruct) -> Signed {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(&self, _: &[u8], _: &CertificateDer<'_>, _: &DigitallySignedStruct) -> Signed {
        Ok(HandshakeSignatureValid::assertion())
    }

    #[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        tokio_rustls::rustls::crypto::ring::default_provider()
            .signature_verification_algorithms
            .supported_schemes()
    }
}

/// What a phone's browser gets for a request: the answer, and the fingerprint of the certificate that it would warn of.
#[expect(deprecated, reason = "decisions.md says why TLS uses ring")]
fn get(host: SocketAddr, request: &str) -> (String, String) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let config = ClientConfig::builder_with_provider(Arc::new(
            tokio_rustls::rustls::crypto::ring::default_provider(),
        ));
        let config = config.with_safe_default_protocol_versions().unwrap().dangerous();
        let config = config.with_custom_certificate_verifier(Arc::new(GoesOn)).with_no_client_auth();
        let stream = tokio::net::TcpStream::connect(host).await.unwrap();
        let name = ServerName::from(lan_address());
        let mut stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await.unwrap();
        let request = format!("{request}\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut answer = Vec::new();
        let read = tokio::time::timeout(PATIENCE, stream.read_to_end(&mut answer)).await;
        read.expect("an answer").unwrap();
        let shown = stream.get_ref().1.peer_certificates().unwrap()[0].clone();
        let hash = digest(&SHA256, &shown);
        let hash: Vec<String> = hash.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
        (String::from_utf8(answer).unwrap(), hash.join(":"))
    })
}

/// The address and port of an HTTPS link, and what follows the slash after them.
fn split_link(url: &str) -> (SocketAddr, &str) {
    let (host, rest) = url.strip_prefix("https://").unwrap().split_once('/').unwrap();
    (host.parse().unwrap(), rest)
}

fn alone(world: &World) -> Home<'_> {
    let alice = world.home("alice").in_lan();
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    alice
}

/// Alice's phone opens the link; her terminal has told the fingerprint that the phone's browser shows, and says that somebody came
/// in. The link is used up, and this machine's own address has nothing open.
#[test]
fn a_phone_is_let_in_once_over_tls() {
    let world = World::new();
    let alice = alone(&world);
    let mut command = alice.command(&["gallery", "--phone", "--json"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let told: Value = serde_json::from_str(&line).unwrap();
    let url = told["url"].as_str().unwrap();
    let (host, link) = split_link(url);
    assert_eq!(host.ip(), lan_address());
    assert!(TcpStream::connect(("127.0.0.1", host.port())).is_err(), "one address only");

    let (answer, fingerprint) = get(host, &format!("GET /{link} HTTP/1.1"));
    assert_eq!(fingerprint, told["phone"]["fingerprint"]);
    assert!(answer.starts_with("HTTP/1.1 200 ") && answer.contains("; Secure\r\n"), "{answer}");
    let mut said = String::new();
    BufReader::new(child.stderr.take().unwrap()).read_line(&mut said).unwrap();
    assert!(said.contains("a browser has opened the link"), "{said}");
    let (again, _) = get(host, &format!("GET /{link} HTTP/1.1"));
    assert!(again.starts_with("HTTP/1.1 410 "), "{again}");
    let cookie = answer.lines().find_map(|line| line.strip_prefix("set-cookie: ")).unwrap();
    let (pair, rest) = cookie.split_once("; Path=").unwrap();
    let place = rest.split("; ").next().unwrap();
    let (page, _) = get(host, &format!("GET {place} HTTP/1.1\r\nCookie: {pair}"));
    assert!(page.starts_with("HTTP/1.1 200 ") && page.contains("main.js"), "{page}");

    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(0));
}

/// The page ends when its time is over, and there is none where the home keeps to this machine.
#[test]
fn a_phones_page_has_its_time_and_its_place() {
    let world = World::new();
    let alice = alone(&world);
    let over = alice.run(&["gallery", "--phone", "--for", "10ms"], "");
    assert_eq!(over.code, 0, "{over:?}");
    // The code stands above the link, which is there for who has no camera.
    assert!(over.out.contains('▄'), "{over:?}");
    let (host, _) = split_link(over.out.lines().last().unwrap());
    assert_eq!(host.ip(), lan_address());
    assert!(over.err.contains("SHA-256 fingerprint") && over.err.contains("nobody opened"), "{}", over.err);
    let kept = world.home("alice").run(&["gallery", "--phone"], "");
    assert_eq!((kept.code, kept.err.contains("keeps to this computer")), (5, true), "{kept:?}");
    assert_eq!(alice.run(&["gallery", "--phone", "--for", "8d"], "").code, 2);
    assert_eq!(alice.run(&["gallery", "--for", "1h"], "").code, 2);
}
