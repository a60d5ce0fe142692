//! Keeps the gallery's ports open as the home's record asks for (`cli::sharing`), in any process that runs for long.
//!
//! Several such processes may run in one home. Each port is served by the one that opens it first; when that one ends, another
//! takes over. Until somebody asks for the gallery, the record is empty and nothing listens.

mod guesses;
mod local_name;
mod records;
mod serve;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use axum::Router;
use cli::api::Command as _;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_util::task::AbortOnDropHandle;

pub(crate) use self::guesses::{Guesses, refuse_guesser};
use self::local_name::LocalName;
pub(crate) use self::records::Records;
pub(crate) use self::serve::Connection;
use crate::connections::Connections;
use crate::node_connection::NodeConnection;
use crate::{Gallery, away, guests, routes, televisions};
use cli::api::{Code, Failure, GuestLinks, Result};
use cli::host::run_blocking;
use cli::settings::Settings;
use cli::sharing::{Certificate, Claim, Entrance, GalleryFolder, Holder, Listening, PortKind, Record};
use node::household::Household;
use node::run::rest::{self, Lookout};
use node::run::{clock_ms, sleep_to_beat};
use platform::wakeups::Changes;

/// How often the record is looked at, besides at each request.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(500);
/// How often the node is asked to end the guest links of albums that the user has lost.
const GUEST_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The gallery's server in this process.
pub struct Server {
    node: Arc<NodeConnection>,
    holder: Holder,
    pub(crate) records: Arc<Records>,
    /// The secret path for which the routers were made.
    path: String,
    /// All entrances of an audience share its routes, with their caches and limits.
    routers: BTreeMap<PortKind, Router>,
    open: BTreeMap<Entrance, OpenEntrance>,
    /// What was logged about entrances that cannot be opened.
    complaints: BTreeMap<Entrance, String>,
    connections: Arc<Connections>,
    local_name: LocalName,
    household: household::Keeper,
    _announcement: Option<File>,
}

struct OpenEntrance {
    _task: AbortOnDropHandle<()>,
    /// When it needs a new certificate.
    renew_at: Option<SystemTime>,
}

impl Server {
    /// A server for the prompt or `up`. The home must have a node.
    pub fn beside_node(settings: &Settings) -> Self {
        Server::new(Arc::new(NodeConnection::follow(settings.clone())), Holder::Other)
    }

    pub(crate) fn new(node: Arc<NodeConnection>, holder: Holder) -> Self {
        let settings = node.settings();
        let folder = GalleryFolder::of_home(&settings.home.value);
        let records = Arc::new(Records::new(folder.clone()));
        Server {
            connections: Connections::new(&node, records.clone()),
            local_name: LocalName::default(),
            household: household::Keeper::new(settings),
            node,
            holder,
            path: String::new(),
            routers: BTreeMap::new(),
            open: BTreeMap::new(),
            complaints: BTreeMap::new(),
            // Without it, as on a full disk, commands only do not wait for this server.
            _announcement: folder.announce_server().ok(),
            records,
        }
    }

    /// What keeps the homes of the household running while this server does.
    pub fn household(&self) -> household::Keeper {
        self.household.clone()
    }

    /// Serves until it is dropped.
    pub async fn run(mut self) {
        let (node, records) = (self.node.clone(), self.records.clone());
        let connections = self.connections.clone();
        let follow = async {
            let mut lookout = Lookout::default();
            let home = self.node.settings().home.value.clone();
            loop {
                let is_all_open = self.follow_record().await;
                if has_expiry_soon(&records.last_read()) {
                    rest::wake();
                }

                if is_all_open {
                    lookout.sleep_or_rest(FOLLOW_INTERVAL, || watch_records(&home)).await;
                } else {
                    // Nothing tells when a port becomes free.
                    sleep_to_beat(FOLLOW_INTERVAL).await;
                }
            }
        };
        let check_guests = async {
            loop {
                let has_tvs = records.last_read().televisions.live(clock_ms()).next().is_some();
                if has_tvs || records.last_read().guests.iter().any(|guest| guest.is_live(clock_ms())) {
                    let _ = node.control().ask_at_once(GuestLinks::default().in_current_album().into()).await;
                }
                rest::sleep_or_rest(GUEST_CHECK_INTERVAL).await;
            }
        };
        tokio::join!(Box::pin(follow), Box::pin(check_guests), Box::pin(connections.run()));
    }

    /// Returns whether this process serves all entrances that are wanted.
    async fn follow_record(&mut self) -> bool {
        let Ok(record) = self.records.read() else { return false };
        self.household.follow(record.household_changes);
        self.local_name.follow_address(&self.records, self.node.settings()).await;
        away::household::follow_first_home(&self.node.settings().home.value, &self.records).await;
        self.follow_path(&record);
        let mut wanted = record.entrances(clock_ms());
        if !wanted.is_empty() {
            let lan = self.node.settings().start_choices().lan_address;
            let is_allowed = |ip| lan.is_some_and(|lan| lan.is_unspecified() || lan == ip);
            let is_usable = |ip| is_allowed(ip) && !self.local_name.has_left(ip);
            wanted.retain(|entrance| !entrance.is_in_lan() || is_usable(entrance.address.ip()));
        }
        let is_current = |open: &OpenEntrance| open.renew_at.is_none_or(|at| SystemTime::now() < at);
        self.open.retain(|entrance, open| wanted.contains(entrance) && is_current(open));
        self.complaints.retain(|entrance, _| wanted.contains(entrance));
        wanted.retain(|entrance| !self.open.contains_key(entrance));
        for &entrance in &wanted {
            if let Err(failure) = self.try_to_open(entrance).await {
                let complaint = format!("{}; {}", failure.message, failure.hint);
                if self.complaints.insert(entrance, complaint.clone()).as_ref() != Some(&complaint) {
                    tracing::warn!("{complaint}");
                }
            }
        }
        let named = self
            .open
            .keys()
            .filter(|it| it.uses_tls() && it.audience != PortKind::Guests && self.node.settings().mdns.value);
        self.local_name.announce(record.local_name.as_deref(), named.map(|it| it.address));

        wanted.iter().all(|entrance| self.open.contains_key(entrance))
    }

    /// The path changes when the first link is made, and if the user deletes the record.
    fn follow_path(&mut self, record: &Record) {
        if self.path != record.path {
            self.path.clone_from(&record.path);
            self.routers.remove(&PortKind::User);
            self.open.retain(|entrance, _| entrance.audience != PortKind::User);
        }
    }

    async fn try_to_open(&mut self, entrance: Entrance) -> Result<()> {
        let (folder, holder) = (self.records.folder.clone(), self.holder);
        let claim = move || folder.lock().map(|_lock| folder.claim(entrance.address, holder));
        match run_blocking(claim).await?? {
            Ok(Claim::Granted(listening)) => self.serve(entrance, listening).await,
            Ok(Claim::ServedBy(_)) => Ok(()),
            // The machine is in another network now. Nobody was invited there.
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => Ok(()),
            Err(error) => Err(listen_failure(entrance, &error)),
        }
    }

    /// Serves a port that this process has opened.
    pub(crate) async fn serve(&mut self, entrance: Entrance, listening: Listening) -> Result<()> {
        let folder = self.records.folder.clone();
        let certificate = move || entrance.uses_tls().then(|| folder.certificate(entrance.address.ip()));
        let certificate = run_blocking(certificate).await?.transpose()?;
        let record = self.records.read()?;
        self.follow_path(&record);
        if entrance.audience == PortKind::User && self.path.is_empty() {
            return Ok(());
        }
        let router = self.routers.entry(entrance.audience).or_insert_with(|| {
            let gallery = || Gallery::new(entrance.audience, &self.node, &self.records, &record);
            match entrance.audience {
                PortKind::User => routes::router(&gallery()),
                PortKind::Guests => {
                    let apps_and_guests = self.connections.before_guests(guests::router(&gallery()));
                    let own = away::beside(apps_and_guests, &self.node, &self.records);
                    away::household::before(own, &self.node.settings().home.value, self.records.clone())
                }
                PortKind::Connections => self.connections.router(),
                PortKind::Televisions => televisions::router(&gallery()),
            }
        });
        let Listening { listener, lock } = listening;
        let listener = listener.set_nonblocking(true).and_then(|()| TcpListener::from_std(listener));
        let listener = listener.map_err(|error| listen_failure(entrance, &error))?;
        let renew_at = certificate.as_ref().map(|certificate| certificate.renew_at);
        let tls = certificate.map(acceptor).transpose()?;
        let (router, records) = (router.clone(), self.records.clone());
        let task = platform::tasks::spawn(async move {
            let _lock = lock;
            serve::serve(listener, entrance, tls, router, records).await;
        });
        self.open.insert(entrance, OpenEntrance { _task: AbortOnDropHandle::new(task), renew_at });
        self.complaints.remove(&entrance);
        Ok(())
    }
}

/// Watches the record of this home and that of its household's first home, which has the proxy.
fn watch_records(home: &std::path::Path) -> std::io::Result<Changes> {
    let household = Household::of(home);
    let folders = [home, household.first_home()].map(|home| GalleryFolder::of_home(home).path(""));
    Changes::in_folders(&folders)
}

/// Whether an entrance, a guest link or a TV would end during a rest. Its port is then to be closed, and the members told.
fn has_expiry_soon(record: &Record) -> bool {
    let live_at = |ms: u64| {
        let guest_count = record.guests.iter().filter(|guest| guest.is_live(ms)).count();
        (record.entrances(ms), guest_count, record.televisions.live(ms).count())
    };

    let now = clock_ms();
    live_at(now) != live_at(now + rest::LONGEST.as_millis() as u64)
}

fn acceptor(Certificate { certificate, key, .. }: Certificate) -> Result<TlsAcceptor> {
    let config = central::tls::server_config(certificate.into(), PrivatePkcs8KeyDer::from(key).into());
    let failure = |error| {
        Failure::new(Code::Internal, format!("the certificate cannot be used: {error}"), "please report this")
    };
    Ok(TlsAcceptor::from(Arc::new(config.map_err(failure)?)))
}

fn listen_failure(entrance: Entrance, error: &std::io::Error) -> Failure {
    let hint = match entrance.audience {
        PortKind::User => {
            "it is served as soon as the port is free, and calotype gallery opens it on another"
        }
        PortKind::Guests => "its guests come in again as soon as the port is free",
        PortKind::Connections => "its phones go on as soon as the port is free",
        PortKind::Televisions => "its TVs go on as soon as the port is free",
    };
    Failure::new(Code::Busy, format!("the gallery cannot listen on {}: {error}", entrance.address), hint)
}
