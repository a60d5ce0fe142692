//! Opens connections to PostgreSQL, with or without TLS. `sslmode` and `sslrootcert` mean what the PostgreSQL manual says in
//! "SSL Support", but `verify-full` without a file of authorities takes those of the machine.

use postgres::config::SslMode;
use postgres::{Client, Config, SimpleQueryMessage};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use tokio_postgres_rustls::MakeRustlsConnect;
use trust::Check;

use super::errors::{CERTIFICATE_HINT, failure};
use super::settings::Settings;
use crate::db::DbError;

#[derive(Clone)]
pub(super) struct Connector {
    config: Config,
    tls: MakeRustlsConnect,
    /// The ways to connect. The second one is tried if the server refuses the first.
    modes: &'static [SslMode],
}

impl Connector {
    pub(crate) fn new(settings: &Settings) -> Result<Connector, DbError> {
        let wrong = |why: String| DbError::Setup { why, hint: CERTIFICATE_HINT };
        let wants_system = settings.get("sslrootcert") == Some("system");
        let mode = settings.get("sslmode").unwrap_or(if wants_system { "verify-full" } else { "prefer" });
        let modes: &[SslMode] = match mode {
            "disable" => &[SslMode::Disable],
            "allow" => &[SslMode::Disable, SslMode::Require],
            "prefer" => &[SslMode::Prefer, SslMode::Disable],
            "require" | "verify-ca" | "verify-full" => &[SslMode::Require],
            _ => {
                let hint = "use disable, allow, prefer, require, verify-ca or verify-full";
                return Err(DbError::Setup { why: format!("there is no sslmode {mode:?}"), hint });
            }
        };
        let file = settings.file("sslrootcert", ".postgresql/root.crt").filter(|_| !wants_system);
        let (check, trusted) = match (mode, file) {
            ("verify-full", None) => (Check::IssuerAndName, trust::system_certificates()),
            // Anybody can get some certificate from the machine's authorities.
            _ if wants_system => return Err(wrong("sslrootcert=system needs sslmode=verify-full".into())),
            ("verify-ca", None) => return Err(wrong("sslmode=verify-ca needs sslrootcert".into())),
            ("verify-full", Some(file)) => {
                (Check::IssuerAndName, trust::read_certificates(&file).map_err(wrong)?)
            }
            ("verify-ca" | "require", Some(file)) => {
                (Check::Issuer, trust::read_certificates(&file).map_err(wrong)?)
            }
            _ => (Check::Nothing, Vec::new()),
        };
        let tls = trust::client(check, trusted);
        let own_certificate = settings.file("sslcert", ".postgresql/postgresql.crt");
        let mut tls = match own_certificate.zip(settings.file("sslkey", ".postgresql/postgresql.key")) {
            None => tls.with_no_client_auth(),
            Some((certificate, key)) => {
                let wrong_key = |why: String| wrong(format!("cannot use the key {}: {why}", key.display()));
                let chain = trust::read_certificates(&certificate).map_err(wrong)?;
                let key = PrivateKeyDer::from_pem_file(&key).map_err(|error| wrong_key(error.to_string()))?;
                tls.with_client_auth_cert(chain, key).map_err(|error| wrong_key(error.to_string()))?
            }
        };
        // Servers from version 17 on ask for this with `sslnegotiation=direct`.
        tls.alpn_protocols = vec![b"postgresql".to_vec()];
        // The server speaks no TLS on its socket.
        let modes =
            if settings.hosts().all(|host| host.starts_with('/')) { &[SslMode::Disable] } else { modes };
        Ok(Connector { config: settings.to_config()?, tls: MakeRustlsConnect::new(tls), modes })
    }

    pub(crate) fn connect(&self) -> Result<Client, DbError> {
        let connect = |mode| {
            self.config.clone().ssl_mode(mode).connect(self.tls.clone()).map_err(|error| failure(&error))
        };
        match (connect(self.modes[0]), self.modes.get(1)) {
            (Err(refusal @ DbError::Setup { .. }), Some(other_mode)) => {
                connect(*other_mode).map_err(|_| refusal)
            }
            (connected, _) => connected,
        }
    }

    /// Whether a pooler, such as PgBouncer in transaction mode, lends the server's sessions out for one transaction at a time.
    /// Without one, each connection keeps a process of the server to itself.
    pub(crate) fn are_sessions_shared(&self) -> Result<bool, DbError> {
        let process_of = |client: &mut Client| {
            let answer = client.simple_query("SELECT pg_backend_pid()").map_err(|error| failure(&error))?;
            Ok::<_, DbError>(answer.iter().find_map(|message| match message {
                SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
                _ => None,
            }))
        };
        let (mut one, mut other) = (self.connect()?, self.connect()?);
        let first = (process_of(&mut one)?, process_of(&mut other)?);
        // The order changes, as a pooler may lend two sessions out in turn.
        for _ in 0..4 {
            if first.0 == first.1 || process_of(&mut other)? != first.1 || process_of(&mut one)? != first.0 {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
