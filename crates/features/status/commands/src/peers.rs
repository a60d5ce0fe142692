//! `peers`: lists the devices of the other members. A device is linked while this node has a connection with it.
//!
//! The command first has the node compare its albums with the linked devices, and waits a moment for the answers. So the list
//! can say who is up to date.
//!
//! Effects of `peers`: none.

use engine::Standing;
use tokio::time::{Instant, sleep};

use crate::offline::with_offline_notice;
use commands_core::prelude::*;
use succession_commands::exchange::begin_comparing;

/// How long linked peers may take to compare their albums with ours. Then the list shows what is known.
const COMPARE_WAIT: Duration = Duration::from_millis(300);
/// Time between two checks whether they have done it.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// List the other members' devices, and which are connected
///
/// A device is linked if it is connected to this one. For a linked device, the list shows its address, its response time
/// and the amount of data exchanged. It also shows whether both devices have the same albums, or how many changes are still
/// to be received and sent. For any other device, it shows when the device was last linked. The last column is the version
/// of calotype that the device runs.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype peers
  /peers")]
pub struct Peers {}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PeerList {
    /// Devices of members of this user's albums, without this one; and others while they are linked or blocked.
    pub peers: Vec<PeerEntry>,
    /// Whether `offline` has cut all syncing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
    /// The version of calotype that each device ran when it was linked last, by the device's id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub program_versions: BTreeMap<String, String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeerEntry {
    pub user: String,
    pub device: String,
    /// What the device calls itself, if its user has several; else `null`.
    pub label: Option<String>,
    pub address: Option<String>,
    /// For a connected device, how it is reached: `lan`, `direct` (across the internet) or `relayed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way: Option<String>,
    /// `linked`, `connecting` (an address is being tried right now), `online` (in a large album: linked with other members),
    /// `away`, `blocked`.
    pub state: String,
    /// Whether the connection goes through a relay; the address is then the relay's.
    pub relayed: bool,
    pub albums: Vec<String>,
    pub bytes_in: u64,
    pub bytes_out: u64,
    /// When the last connection with it was up, RFC 3339 UTC, by this node's clock; `null` if there was none.
    pub last_seen: Option<String>,
    /// The shortest time of its last answers, from the request to the first frame, in milliseconds; `null` unless
    /// connected.
    pub rtt_ms: Option<f64>,
    /// For a connected device: how far the two are apart, for each shared album.
    pub lag: Vec<Lag>,
}

/// How far a peer and this node are apart in an album, counted in changes: added images, ratings, chat lines and the
/// like.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Lag {
    pub album: String,
    /// `in-step`, `apart`, or `unknown` if the two have not been compared yet.
    pub state: String,
    /// Changes that the peer has and this node lacks, according to the peer when the two were last compared.
    pub missing_here: Option<u64>,
    pub missing_there: Option<u64>,
}

impl Typed for Peers {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Peers {
    const NAME: &str = "peers";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = PeerList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let deadline = Instant::now() + COMPARE_WAIT;
        call.node.with(start_comparing_albums).await?;
        while Instant::now() < deadline && !call.node.with(|node| are_all_equal(node)).await? {
            sleep(POLL_INTERVAL).await;
        }
        let peers = call.node.with(|node| peer_entries(node)).await?;

        let versions = call.node.read_snapshot(node::account::program_versions::of_devices).await?;
        let version_of = |peer: &PeerEntry| {
            let version = versions.get(&PublicKey::from_hex(&peer.device)?)?;
            Some((peer.device.clone(), version.clone()))
        };
        let program_versions = peers.iter().filter_map(version_of).collect();

        Ok(PeerList { peers, offline: call.node.is_offline(), program_versions })
    }
}

/// Asks all linked peers to compare their albums with ours.
fn start_comparing_albums(node: &mut Node) {
    let albums: Vec<AlbumId> = node.engine.albums().map(Album::id).collect();
    begin_comparing(node, albums);
    // Sends the questions that `compare` has queued.
    node.carry_out();
}

/// Whether all linked peers have the same albums as this node.
fn are_all_equal(node: &Node) -> bool {
    let mut standings = node.engine.albums().flat_map(|album| node.engine.standing(&album.id()));
    standings.all(|(_, standing)| standing == Standing::Equal)
}

fn peer_entries(node: &Node) -> Vec<PeerEntry> {
    let own_device = node.device();
    let (mut links, mut connecting) = (BTreeMap::new(), Vec::new());
    if let Some(net) = &node.net {
        links.extend(net.links().into_iter().map(|link| (link.peer, link)));
        connecting = net.connecting();
    }
    let known_peers = node.known_devices.iter().filter(|(device, _)| Some(**device) != own_device);
    let entries = known_peers.map(|(device, known_peer)| {
        let user = known_peer.certificate.user();
        let link: Option<&net::LinkInfo> = links.get(device);
        let state = match (node.is_blocked(device, known_peer), link) {
            (true, _) => "blocked",
            (false, Some(_)) => "linked",
            (false, None) if connecting.contains(device) => "connecting",
            (false, None) if node.engine.is_device_online(device) => "online",
            (false, None) => "away",
        };
        let shared_albums = || node.engine.albums().filter(|album| album.lists(&user));
        let address = link.map(|link| link.address).or(known_peer.addresses_to_try().first().copied());
        let last_seen = link.map(|_| clock_ms()).or(known_peer.last_seen_ms);
        let shortest_answer = link.and(node.response_times.get(device)).and_then(|times| times.iter().min());
        PeerEntry {
            user: node.name_of(&user),
            device: device.hex(),
            label: node.label_of(device),
            address: address.map(|address| address.to_string()),
            way: link.map(|link| {
                let way = if link.relayed { "relayed" } else { node::access::reach::way_name(link.address) };
                way.to_owned()
            }),
            state: state.into(),
            relayed: link.is_some_and(|link| link.relayed),
            albums: shared_albums().map(|album| album.name().to_owned()).collect(),
            bytes_in: link.map_or(0, |link| link.bytes_in),
            bytes_out: link.map_or(0, |link| link.bytes_out),
            last_seen: last_seen.map(rfc3339),
            // In milliseconds, with two decimals.
            rtt_ms: shortest_answer.map(|time| (time.as_secs_f64() * 1e5).round() / 1e2),
            lag: shared_albums().filter_map(|album| lag_in_album(node, album, device)).collect(),
        }
    });
    // A device that shares no album is listed only while it is linked or blocked.
    let mut peers: Vec<PeerEntry> = entries
        .filter(|peer| !peer.albums.is_empty() || matches!(&*peer.state, "linked" | "blocked"))
        .collect();
    peers.sort_by(|a, b| (&a.user, &a.device).cmp(&(&b.user, &b.device)));
    peers
}

/// How far a linked device is apart from this node in an album.
fn lag_in_album(node: &Node, album: &Album, device: &PublicKey) -> Option<Lag> {
    let standing = node.engine.standing(&album.id());
    let (_, standing) = standing.into_iter().find(|(peer, _)| peer == device)?;
    let lag = node.engine.lag(&album.id(), device);
    let (state, lag) = match (standing, lag) {
        (Standing::Equal, _) => ("in-step", Some(engine::Lag::default())),
        (Standing::Unsure, Some(lag)) => ("apart", Some(lag)),
        (Standing::Unsure, None) => ("unknown", None),
    };
    Some(Lag {
        album: album.name().to_owned(),
        state: state.into(),
        missing_here: lag.map(|lag| lag.missing_here),
        missing_there: lag.map(|lag| lag.missing_there),
    })
}

impl Show for PeerList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |peer: &PeerEntry| {
            let state = left(match &*peer.state {
                "away" => "offline",
                state => state,
            })
            .paint(|t| match t {
                "linked" => paint.good(t),
                "blocked" => paint.bad(t),
                _ => paint.dim(t),
            });
            let bytes = match &*peer.state {
                "linked" => format!("↓{} ↑{}", human::bytes(peer.bytes_in), human::bytes(peer.bytes_out)),
                _ => String::new(),
            };
            let mut cells = vec![
                left(peer_name(peer)),
                state,
                left(shorten(peer.address.as_deref().unwrap_or("-"), 48)),
                left(clean(peer.way.as_deref().unwrap_or_default())),
                left(match peer.rtt_ms {
                    Some(ms) if ms < 10.0 => format!("{ms:.1} ms"),
                    Some(ms) => format!("{ms:.0} ms"),
                    None => String::new(),
                }),
                left(sync_text(peer)),
                left(bytes).paint(|t| paint.dim(t)),
                left(human::list_names(&peer.albums, 3)),
                left(human::short_id(&peer.device)).paint(|t| paint.dim(t)),
            ];

            if !self.program_versions.is_empty() {
                let version = self.program_versions.get(&peer.device).map_or("", String::as_str);
                cells.push(left(clean(version)).paint(|t| paint.dim(t)));
            }
            cells
        };
        let page = if self.peers.is_empty() {
            let notes = "no other members yet\n".to_owned();
            let next = Some("\0/addUser NAME".to_owned());
            Page { notes, next, ..Page::default() }
        } else {
            let rows: Vec<_> = self.peers.iter().map(row).collect();
            Page::from(lay_out_rows("", &rows))
        };
        with_offline_notice(page, self.offline)
    }
}

/// `bob`, or `bob (laptop)` if bob has several devices.
fn peer_name(peer: &PeerEntry) -> String {
    let user = shorten(&peer.user, USER_NAME_COLUMNS);
    match &peer.label {
        Some(label) => format!("{user} ({})", shorten(label, 24)),
        None => user,
    }
}

/// For a connected peer: `up to date`, or how many changes are still to be received and sent. For others: when they
/// were connected last.
fn sync_text(peer: &PeerEntry) -> String {
    if peer.state == "online" {
        return "through other members".to_owned();
    }
    if peer.state != "linked" {
        return match &peer.last_seen {
            Some(seen) => format!("last seen {}", clean(&terminal::time::date_and_time(seen))),
            None => String::new(),
        };
    }
    // Saturating, as these numbers come from the peer.
    let incoming = peer.lag.iter().filter_map(|lag| lag.missing_here).fold(0, u64::saturating_add);
    let outgoing = peer.lag.iter().filter_map(|lag| lag.missing_there).fold(0, u64::saturating_add);
    match (incoming, outgoing) {
        (0, 0) if peer.lag.is_empty() => String::new(),
        (0, 0) if peer.lag.iter().all(|lag| lag.state == "in-step") => "up to date".to_owned(),
        (0, 0) => "comparing".to_owned(),
        (incoming, 0) => format!("{} to receive", human::count(incoming, "change", "changes")),
        (0, outgoing) => format!("{} to send", human::count(outgoing, "change", "changes")),
        (incoming, outgoing) => {
            format!(
                "{} to receive, {} to send",
                human::count(incoming, "change", "changes"),
                human::group_digits(outgoing)
            )
        }
    }
}
