//! `connect`: lets a phone's app send its photos here, or a file manager show the albums.
//!
//! Effects of `connect`: adds a place, adds a right.

use dav::nextcloud;
use rand::Rng as _;

use crate::connections::{ConnectionEntry, entries};
use crate::feeders::everybody_in;
use albums_commands::albums::create_album::CreateAlbum;
use commands_core::entrances::phone_notes::{AlbumPast, set_up_for_phones};
use commands_core::entrances::shared_album::{require_right, shared_album};
use commands_core::entrances::{
    Agreement, ConnectionKind, DavConnection, Ending, Feed, Holder, PortKind, Record, THIS_MACHINE,
    URL_COLUMNS, change_record, checked_label, folder_of, lan_address, new_secret, secret_hash,
    unserved_note, upload_audience_text,
};
use commands_core::prelude::*;

/// Number of connections that are open at once.
const CONNECTIONS_MAX: usize = 32;
const DEFAULT_ALBUM: &str = "camera";
/// Number of remembered albums of phones.
const PHONE_ALBUMS_MAX: usize = 64;

/// Upload a phone's photos automatically, or show albums as folders
///
/// `phone` shows a QR code for the free Nextcloud app, and an address, a user name and a password for any other WebDAV app.
/// The phone's uploads go into the album that you give with --album. Otherwise they go into the same private album as those
/// of the previous phone, which at first is the album "camera". Nothing that you do in calotype changes or deletes anything
/// on the phone. docs/guide/phone.md has the steps for Android and iPhone.
///
/// `folder` prints an address at which a file manager on this computer shows all albums, read-only and sorted by year and
/// month. With --album, files that you put next to the folder Albums are added to that album.
///
/// Both work while calotype is running on this computer. The password and the folder's address are shown only once.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype connect phone
  calotype connect phone --label pixel
  calotype connect phone --album trip --see
  calotype connect phone --renew 3f2a9c1b
  /connect folder")]
pub struct Connect {
    /// What to connect
    pub kind: ConnectionKind,
    /// A note for yourself, such as which phone it is
    #[arg(long, value_name = "TEXT")]
    pub label: Option<String>,
    /// Also let the phone read all albums, in the folder Albums
    #[arg(long)]
    pub see: bool,
    /// Put this computer's IP address into the QR code, for a phone that cannot resolve .local names
    #[arg(long)]
    pub by_address: bool,
    /// Give this connection a new password and the current address; it keeps its files, so nothing is uploaded again
    #[arg(long, value_name = "ID", conflicts_with_all = ["label", "see"])]
    pub renew: Option<String>,
    /// Whether the settings of who asks keep out of the local network. Those of the node count too.
    #[arg(skip)]
    pub no_lan: bool,
}

impl Typed for Connect {
    /// Here `--album` would mean that a phone's photos go into that album, which others may see.
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let album = context.album_flag();
        self.no_lan = !context.settings.lan.value;

        if self.renew.is_some() && album.is_some() {
            let hint = "leave out --album, or make a new connection without --renew";
            return Err(Failure::new(Code::Usage, "a renewed connection keeps its album", hint));
        }

        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NewConnection {
    pub id: String,
    /// The server; for a folder the same as `dav`.
    pub url: String,
    /// The server by the home's local name, which stays when its address changes.
    pub lasting_url: Option<String>,
    /// The folder for plain WebDAV clients.
    pub dav: String,
    pub user: Option<String>,
    pub password: Option<String>,
    /// The text of the QR code.
    pub code: Option<String>,
    /// SHA-256 of the certificate, if it is the home's own.
    pub fingerprint: Option<String>,
    pub connection: ConnectionEntry,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_renewed: bool,
    /// Whether `strip_gps` changes what it sends.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub strips_places: bool,
}

/// 90 random bits, in small letters that are easy to tell apart and to type on a phone.
fn new_password() -> String {
    const LETTERS: &[u8] = b"abcdefghjkmnpqrstuvwxyz";
    let letter = |_| char::from(LETTERS[rand::rngs::OsRng.gen_range(0..LETTERS.len())]);
    [(); 4].map(|()| (0..5).map(letter).collect::<String>()).join("-")
}

/// Ids of the albums that phones were connected to, the newest last. Older programs noted them only in the connections.
fn albums_of_phones(record: &Record) -> Vec<Hex<AlbumId>> {
    let phones = record.connections.iter().filter(|connection| connection.kind == ConnectionKind::Phone);
    let mut albums: Vec<Hex<AlbumId>> = phones.filter_map(|phone| phone.album).collect();
    albums.retain(|album| !record.phone_albums.contains(album));
    albums.extend(record.phone_albums.iter().cloned());
    albums
}

/// Ends the warning about the connection whose place a new one takes: the lost one with its label, or the only lost one if
/// their labels do not tell them apart.
fn replace_lost(record: &mut Record, new: &DavConnection) {
    let is_lost = |old: &&mut DavConnection| old.ended == Some(Ending::LedgerLost) && old.kind == new.kind;
    let lost: Vec<&mut DavConnection> = record.connections.iter_mut().filter(is_lost).collect();

    let is_only_one = lost.len() == 1;
    let is_same = |old: &&mut DavConnection| {
        old.label == new.label || (is_only_one && (old.label.is_none() || new.label.is_none()))
    };
    if let Some(old) = lost.into_iter().find(is_same) {
        old.end(Ending::ByUser);
    }
}

/// The open connection that `--renew` names.
fn to_renew<'a>(record: &'a mut Record, id: &str, kind: ConnectionKind) -> Result<&'a mut DavConnection> {
    if record
        .connections
        .iter()
        .any(|old| old.id.eq_ignore_ascii_case(id) && old.ended == Some(Ending::LedgerLost))
    {
        let why = "that connection cannot be renewed, as the list of its files was lost or copied";
        return Err(Failure::new(Code::NotFound, why, "\0/connect phone makes a new one"));
    }

    let mut open = record.connections.iter_mut().filter(|connection| connection.ended.is_none());
    open.find(|connection| connection.id.eq_ignore_ascii_case(id) && connection.kind == kind).ok_or_else(
        || {
            let kind = kind.noun();
            let why = format!("no connected {kind} has the id \"{}\"", shorten(id, USER_NAME_COLUMNS));
            Failure::new(Code::NotFound, why, "\0/connections lists them")
        },
    )
}

/// The id of the last of the `earlier` albums that is still private, whatever it is called now. Else that of `camera`, which is
/// made if need be. If others may see an album of that name, it is `camera 2`, and so on. The album is then set up for phones.
async fn private_album(
    node: &Handle,
    maker: Hex<UserId>,
    earlier: Vec<Hex<AlbumId>>,
    progress_sender: &ProgressSender,
) -> Result<Hex<AlbumId>> {
    let choose = move |node: &mut Node| {
        let is_private = |album: &&Album| {
            let may_add = shared_album(node, album.id().into(), maker).is_ok();
            may_add && upload_audience_text(Feed::Automatic, node, album).is_none()
        };
        let mut earlier = earlier.iter().rev().filter_map(|id| node.engine.album(id));
        if let Some(album) = earlier.find(is_private) {
            return (Some(Hex(album.id())), album.name().to_owned(), node.current_album);
        }

        let (mut name, mut number) = (DEFAULT_ALBUM.to_owned(), 1);
        loop {
            let named: Vec<&Album> = node.engine.albums().filter(|album| album.name() == name).collect();
            let private = named.iter().copied().find(is_private).map(|album| Hex(album.id()));
            if private.is_some() || named.is_empty() {
                return (private, name, node.current_album);
            }
            number += 1;
            name = format!("{DEFAULT_ALBUM} {number}");
        }
    };
    let (private, name, current) = node.with(choose).await?;
    if let Some(id) = private {
        set_up_for_phones(node, id, AlbumPast::Unknown).await?;
        return Ok(id);
    }
    let made = Box::pin(CreateAlbum::new(name).run(Call::of_home(node, progress_sender))).await?;
    set_up_for_phones(node, made.album_id, AlbumPast::Empty).await?;
    node.with(move |node| node.set_current(current.or(node.current_album))).await?;
    Ok(made.album_id)
}

impl Command for Connect {
    const NAME: &str = "connect";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|request, album| match request.kind {
        ConnectionKind::Phone => album.map(SharedAlbum::ForNewPhone),
        // Each file is put into a folder on purpose.
        ConnectionKind::Folder => None,
    });

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("connect", |page| {
        Ok(Connect {
            kind: page.required("kind")?,
            label: page.get("label")?,
            see: page.get("see")?,
            by_address: false,
            no_lan: false,
            renew: page.get("renew")?,
        }
        .in_album(page.get("into")?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = NewConnection;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Connect { kind, label, see, by_address, no_lan, renew } = self;
        let album = call.album;
        let strip_gps = call.node.strip_gps.is_on().await;
        let is_renewed = renew.is_some();
        let (label, is_phone) = (checked_label(label)?, kind == ConnectionKind::Phone);
        let look = move |node: &mut Node| {
            let user = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?.author.user();
            let album = album.map(|label| node.album(Some(&label))).transpose()?;
            album.map(|album| require_right(node, album)).transpose()?;
            let album = album.map(|album| Hex(album.id()));
            Ok::<_, Failure>((album, Hex(user), node.lan_address, node.config.mdns))
        };
        let (mut album, maker, lan, has_name) = call.node.with(look).await??;
        let mut former_albums = Vec::new();
        let mut agreement = Agreement::default();
        if let Some(album) = &album {
            // A yes to what other computers may have done ends with this note, so it is written first.
            if is_phone {
                set_up_for_phones(call.node, *album, AlbumPast::Unknown).await?;
            }
            agreement = everybody_in(call.node, *album).await?;
        } else if is_phone && !is_renewed {
            let folder = folder_of(call.node).await?;
            let record = blocking(move || folder.read()).await?;
            former_albums = albums_of_phones(&record);
            let chosen = private_album(call.node, maker, former_albums.clone(), call.progress).await?;

            // An album that takes the place of earlier ones keeps out what was removed there, for its later phones too.
            former_albums.retain(|id| *id != chosen);
            album = Some(chosen);
        }
        let secret = if is_phone { new_password() } else { new_secret() };
        let secret_hash = secret_hash(&secret);
        let made = change_record(call.node, move |folder, record| {
            if let Some(id) = &renew {
                to_renew(record, id, kind)?;
            } else if record.live_connections().count() >= CONNECTIONS_MAX {
                let why = format!("{CONNECTIONS_MAX} connections are open, which is the most");
                return Err(Failure::new(Code::TooLarge, why, "end one with \0/connections --end ID"));
            }
            let proxy_port =
                record.proxy.as_ref().filter(|proxy| is_phone && proxy.phones).map(|proxy| proxy.port);
            let address = match proxy_port {
                Some(port) => (THIS_MACHINE, port).into(),
                None => {
                    let ip = lan_address(lan.filter(|_| is_phone && !no_lan)).unwrap_or(THIS_MACHINE);
                    folder.open_port(record, PortKind::Connections, (ip, 0), Holder::Other)?.entrance.address
                }
            };
            if let Some(id) = &renew {
                // Its name and its tree stay, so its client finds all that it has sent.
                let connection = to_renew(record, id, kind)?;
                connection.secret_hash = secret_hash;
                connection.address = address;
                connection.is_proxied = proxy_port.is_some();
                return Ok(connection.clone());
            }

            if let Some(album) = album.as_ref().filter(|_| is_phone && agreement.is_empty()) {
                record.phone_albums.retain(|other| other != album);
                record.phone_albums.push(*album);
                record.phone_albums.drain(..record.phone_albums.len().saturating_sub(PHONE_ALBUMS_MAX));
            }
            let connection = DavConnection {
                id: Record::new_id(),
                kind,
                secret_hash,
                address,
                is_proxied: proxy_port.is_some(),
                album,
                former_albums,
                maker,
                label,
                may_see: see || !is_phone,
                agreement,
                made: clock_ms(),
                last_seen: None,
                ended: None,
            };
            dav::TreeFolder(folder.connection(&connection.id))
                .create()
                .map_err(|error| folder.failure(&error))?;
            replace_lost(record, &connection);
            record.connections.push(connection.clone());
            Ok(connection)
        })
        .await?;
        let (folder, entrance, user) = (folder_of(call.node).await?, made.entrance(), made.user());
        let await_server = move || {
            let certificate =
                entrance.is_in_lan().then(|| folder.certificate(entrance.address.ip())).transpose()?;
            folder.wait_until_served(entrance.address);
            Ok::<_, Failure>((certificate.map(|it| it.fingerprint()), folder.read()?))
        };
        let (fingerprint, record) = blocking(await_server).await?;
        let lasting_url = record.named_origin(entrance).filter(|_| has_name && !by_address);
        let connection =
            entries(call.node, Record { connections: vec![made], ..record }).await?.swap_remove(0);
        let [files, _] = nextcloud::files_paths(&user);
        let dav = connection.url.clone() + &if is_phone { files } else { format!("/dav/{secret}/") };
        Ok(NewConnection {
            id: connection.id.clone(),
            url: if is_phone { connection.url.clone() } else { dav.clone() },
            code: is_phone.then(|| {
                nextcloud::login_code(lasting_url.as_ref().unwrap_or(&connection.url), &user, &secret)
            }),
            user: is_phone.then_some(user),
            password: is_phone.then_some(secret),
            lasting_url,
            dav,
            fingerprint,
            is_renewed,
            strips_places: strip_gps && connection.album.is_some(),
            connection,
        })
    }
}

impl Show for NewConnection {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "id url lasting_url dav user password code fingerprint connection is_renewed strips_places",
        ))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let mut notes = format!("it {}\n", self.connection.rights_text());
        if self.is_renewed {
            notes += "it keeps its name and its files; its old password or address no longer works\n";
        }
        if self.strips_places {
            notes += "strip_gps is on: photos are kept without their places, and motion photos without their videos\n";
        }
        let out = match &self.code {
            None => {
                notes +=
                    "open it in a file manager: GNOME wants dav:// in place of http://, and KDE webdav://\n";
                format!("{}\n", shorten(&self.dav, URL_COLUMNS))
            }
            Some(text) => {
                let code = terminal::qr::qr(text, paint, columns);
                notes += match code {
                    Some(_) => "scan the code in the Nextcloud app, then switch on its auto upload\n",
                    None => "a wider window shows a code for the Nextcloud app\n",
                };
                if self.connection.reach == "machine" {
                    notes +=
                        "no phone can reach it: there is no local network, or access to it is turned off\n";
                }
                code.unwrap_or_default() + &self.account_text(paint)
            }
        };
        if let Some(fingerprint) = &self.fingerprint {
            notes +=
                "on an iPhone, first type the address and accept the certificate; then go back and scan\n";
            notes += &format!(
                "the certificate is the right one if its SHA-256 fingerprint is\n{}\n",
                shorten(fingerprint, 100)
            );
        }
        if !self.connection.served {
            notes += &unserved_note("it");
        }
        Page { out, notes, next: Some("\0/connections".to_owned()) }
    }
}

impl NewConnection {
    fn account_text(&self, paint: Paint) -> String {
        let server = self.lasting_url.as_ref().unwrap_or(&self.url);
        let dav = self.dav.strip_prefix(&self.url).map(|path| format!("{server}{path}"));
        let lines = [
            ("address", Some(server)),
            ("or", self.lasting_url.as_ref().and(Some(&self.url))),
            ("WebDAV", dav.as_ref()),
            ("name", self.user.as_ref()),
            ("password", self.password.as_ref()),
        ];
        let row = |(label, value): (&str, Option<&String>)| {
            Some(vec![left(label).paint(|t| paint.dim(t)), left(shorten(value?, URL_COLUMNS))])
        };
        lay_out_rows("", &lines.into_iter().filter_map(row).collect::<Vec<_>>())
    }
}
