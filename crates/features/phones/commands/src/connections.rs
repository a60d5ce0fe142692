//! `connections`: lists the phones' apps and file managers that are connected to this machine, and ends connections.
//!
//! Effects of `connections`: ends a place, ends a right, adds a right.

use node::custody::Custody;
use node::health::jobs::JobKind;

use crate::received::warnings::{Condition, Intake};
use crate::watched_folders::WatchedFolderEntry;
use commands_core::entrances::phone_notes::{AlbumPast, set_up_for_phones};
use commands_core::entrances::{
    Agreement, AlbumAudience, ConnectionKind, DavConnection, Ending, FolderFeed, FurtherAudience,
    GalleryFolder, Record, URL_COLUMNS, change_record, folder_of, time_text, unserved_note,
};
use commands_core::prelude::*;

/// List the connected phones and folders, or end a connection
///
/// For each connection, the list shows when the last file arrived, how many files have arrived, and which were refused.
/// Ending a connection deletes no photos, either on this computer or on the phone. The list also has the watched folders, with
/// who sees their albums.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype connections
  /connections --end 3f2a9c1b")]
pub struct Connections {
    /// End the connection with this id, or `all`
    #[arg(long, value_name = "ID")]
    pub end: Option<String>,
    /// Show who sees the album of this connection or watched folder, and let its files in after a yes
    #[arg(long, value_name = "ID", conflicts_with = "end")]
    pub agree: Option<String>,
}

impl Typed for Connections {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        // For guest links and published links, `--album` narrows `--end all`. Here it does not, so it must not be ignored.
        let ends_all = self.end.as_ref().is_some_and(|id| id.trim().eq_ignore_ascii_case("all"));
        if ends_all && context.album_flag().is_some() {
            let why = "--end all ends the connections of all albums, whichever --album names";
            return Err(Failure::new(
                Code::Usage,
                why,
                "end one by its id, which \0/connections shows; or leave --album out",
            ));
        }

        Ok(DoorTask::Ask(self.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ConnectionList {
    /// The oldest first.
    pub connections: Vec<ConnectionEntry>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watched_folders: Vec<WatchedFolderEntry>,
    /// Ids of those that this command has ended.
    pub ended: Vec<String>,
    /// In the reply to `Feeders`: the album's name, if anything may add to it, here or on another computer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fed_album: Option<String>,
    /// In the same reply: who would get a phone's files besides that album's audience.
    #[serde(default, skip_serializing_if = "FurtherAudience::is_empty")]
    pub further: FurtherAudience,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ConnectionEntry {
    pub id: String,
    pub kind: ConnectionKind,
    pub label: Option<String>,
    /// The album that gets its files.
    pub album: Option<String>,
    pub album_id: Option<Hex<AlbumId>>,
    /// Who else sees them there; `null` if the album takes none.
    pub audience: Option<AlbumAudience>,
    /// Who may see them besides.
    #[serde(default, skip_serializing_if = "FurtherAudience::is_empty")]
    pub further: FurtherAudience,
    /// Number of that album's members, and of its images that are not known to be on two machines.
    pub members: u64,
    pub unsafe_images: u64,
    pub may_see: bool,
    /// The server.
    pub url: String,
    /// From where it works: `lan`, `proxy`, or only on this `machine`.
    pub reach: String,
    pub served: bool,
    /// One that has ended is listed while it has files or a warning.
    pub is_ended: bool,
    /// Whether its files wait until the user agrees that the audience sees them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_held: bool,
    pub made: String,
    /// Up to five minutes early.
    pub last_seen: Option<String>,
    /// When the last file came.
    pub last_file: Option<String>,
    /// Number of files that have come, of those that wait for the album, and of those that stay outside it.
    pub received: u64,
    pub waiting: u64,
    pub kept: u64,
    /// The folder of the last two.
    pub kept_in: String,
    /// The last 20.
    pub refused: Vec<RefusedUpload>,
    pub warnings: Vec<String>,
    /// The warning that nothing answers at its address although calotype runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unserved_warning: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RefusedUpload {
    /// The sender's path.
    pub path: String,
    pub why: String,
}

async fn read_record(node: &Handle) -> Result<Record> {
    let folder = folder_of(node).await?;
    Ok(blocking(move || folder.read().unwrap_or_default()).await)
}

pub(super) async fn find_connection(node: &Handle, id: &str) -> Result<Option<DavConnection>> {
    let mut connections = read_record(node).await?.connections.into_iter();
    Ok(connections.find(|connection| connection.id.eq_ignore_ascii_case(id)))
}

/// Tells the list of background jobs how all connections are doing that bring files.
pub async fn report_all(node: &Handle) -> Result<()> {
    let mut record = read_record(node).await?;
    record.connections.retain(|connection| connection.album.is_some());
    let mut conditions = Condition::of_all(node, record).await?;
    conditions.retain(|condition| condition.connection.ended != Some(Ending::ByUser) || condition.is_held());

    node.jobs().replace(JobKind::Phone, conditions.iter().flat_map(Condition::reports).collect());
    Ok(())
}

/// The warnings of all connections, for `status`.
pub async fn warnings(node: &Handle) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for condition in Condition::of_all(node, read_record(node).await?).await? {
        warnings.extend(
            condition.warning_texts().iter().map(|text| format!("{}: {text}", condition.connection.name())),
        );
    }
    Ok(warnings)
}

/// Returns all who would get the next file of the connection with this id. A phone's album is set up first.
async fn agree_to_everybody(node: &Handle, id: String) -> Result<Agreement> {
    let Some(DavConnection { album: Some(album), kind, .. }) = find_connection(node, &id).await? else {
        return Ok(Agreement::default());
    };

    if kind == ConnectionKind::Phone {
        set_up_for_phones(node, album, AlbumPast::Unknown).await?;
    }
    crate::feeders::everybody_in(node, album).await
}

/// An entry for each connection of a record.
pub(super) async fn entries(node: &Handle, record: Record) -> Result<Vec<ConnectionEntry>> {
    let folder = folder_of(node).await?;
    let conditions = Condition::of_all(node, record.clone()).await?;
    let closed: Vec<bool> = conditions.iter().map(|condition| condition.intake == Intake::Closed).collect();
    let read = move || {
        conditions.into_iter().map(|condition| ConnectionEntry::read(&folder, &record, condition)).collect()
    };
    let mut entries: Vec<ConnectionEntry> = blocking(read).await;

    let add_further = move |node: &mut Node| {
        for entry in &mut entries {
            let album = entry.album_id.and_then(|id| node.album(Some(&id.hex())).ok());
            entry.further =
                album.map(|album| FurtherAudience::of(entry.kind.feed(), node, album)).unwrap_or_default();
        }
        entries
    };
    let mut entries = node.with(add_further).await?;

    let add_albums = move |node: &Snapshot| {
        for (entry, is_closed) in entries.iter_mut().zip(closed) {
            let Some(album) = entry.album_id.and_then(|id| node.engine.album(&id)) else { continue };
            entry.album = Some(album.name().to_owned());
            if is_closed {
                continue;
            }
            let audience = AlbumAudience::of_new_photos(node, album);
            entry.members = audience.others.len() as u64 + 1;
            entry.audience = Some(audience);
            let custody = Custody::of(node, album);
            let at_risk = album.entry_refs().filter(|entry| !custody.verdict(&entry.file()).is_safe());
            entry.unsafe_images = at_risk.count() as u64;
        }
        entries
    };
    node.read_snapshot(add_albums).await
}

impl ConnectionEntry {
    /// Without what only the node knows of the album. Blocks.
    fn read(folder: &GalleryFolder, record: &Record, condition: Condition) -> Self {
        let (unserved_warning, warnings) = condition.split_warning_texts();
        let is_held = condition.is_held();
        let Condition { connection, summary, file_count, .. } = condition;
        let tree = dav::TreeFolder(folder.connection(&connection.id));
        let reach = match connection.entrance().is_in_lan() {
            true => "lan",
            false if connection.is_proxied => "proxy",
            false => "machine",
        };
        ConnectionEntry {
            id: connection.id.clone(),
            kind: connection.kind,
            label: connection.label.clone(),
            album: connection.album.map(|id| human::short_id(&id.hex())),
            album_id: connection.album,
            audience: None,
            further: FurtherAudience::default(),
            members: 0,
            unsafe_images: 0,
            may_see: connection.may_see,
            url: connection.url(record),
            reach: reach.to_owned(),
            served: connection.ended.is_none() && folder.is_served(connection.address),
            is_ended: connection.ended.is_some(),
            is_held,
            made: rfc3339(connection.made),
            last_seen: connection.last_seen.map(rfc3339),
            last_file: summary.last_file.map(rfc3339),
            received: summary.received,
            waiting: file_count.saturating_sub(summary.kept),
            kept: file_count.min(summary.kept),
            kept_in: tree.files().display().to_string(),
            warnings,
            unserved_warning,
            refused: summary
                .refused
                .into_iter()
                .map(|it| RefusedUpload { path: it.path, why: it.why })
                .collect(),
        }
    }

    /// Such as `adds to camera (only you)`.
    pub(super) fn rights_text(&self) -> String {
        let who = match &self.audience {
            None => "not here any more".to_owned(),
            Some(audience) => match self.further.text_after(audience) {
                Some(others) => format!("seen by {others}"),
                None => audience.text(),
            },
        };
        let adds = self
            .album
            .as_ref()
            .map(|album| format!("adds to {} ({who})", shorten(album, IMAGE_NAME_COLUMNS)));
        adds.into_iter()
            .chain(self.may_see.then(|| "reads all albums".to_owned()))
            .collect::<Vec<_>>()
            .join(" and ")
    }

    fn text(&self, paint: Paint) -> String {
        let name = shorten(self.label.as_deref().unwrap_or(self.kind.noun()), IMAGE_NAME_COLUMNS);
        let rights = if self.is_ended { "ended".to_owned() } else { self.rights_text() };
        let seen = self
            .last_seen
            .as_ref()
            .map_or("not seen yet".to_owned(), |at| format!("last seen {}", time_text(at)));
        let mut lines = vec![format!("{}, {seen}", shorten(&self.url, URL_COLUMNS))];
        if let Some(time) = &self.last_file {
            lines[0] += &format!(", last file {}", time_text(time));
        }
        let folder = shorten(&self.kept_in, URL_COLUMNS);
        let counts = [
            (self.received, "received".to_owned()),
            (self.waiting, format!("still to be added, in {folder}")),
            (self.kept, format!("kept outside the album, in {folder}")),
            (self.unsafe_images, "of the album on 1 computer only".to_owned()),
        ];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        lines.extend(counts.map(|(count, what)| format!("{} {what}", human::count(*count, "file", "files"))));
        let cut = |text: &str| shorten(text, REASON_COLUMNS);
        lines.extend(self.refused.iter().map(|it| format!("refused {}: {}", cut(&it.path), cut(&it.why))));
        let warnings = self.warnings.iter().chain(&self.unserved_warning);
        lines.extend(warnings.map(|warning| paint.bold(&shorten_advice(warning, REASON_COLUMNS))));
        format!(
            "{}  {name}: {rights}\n  {}\n",
            paint.bold(&shorten(&self.id, USER_NAME_COLUMNS)),
            lines.join("\n  ")
        )
    }
}

impl Command for Connections {
    const NAME: &str = "connections";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> =
        Reveals::Album(|request, _| request.agree.clone().map(SharedAlbum::OfConnection));
    const PAUSES_BACKGROUND_WORK: bool = false;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("connections", |page| {
        Ok(Connections { end: page.get("end")?, agree: page.get("agree")? }.into())
    })];

    type Scope = OfHome;
    type Reply = ConnectionList;

    fn only_looks(&self) -> bool {
        self.end.is_none() && self.agree.is_none()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let is_agreeing = self.agree.is_some();
        let mut which = self.end.or(self.agree).map(|which| which.to_lowercase());

        let mut watched = FolderFeed::all(call.node).await?.into_iter();
        if let Some(feed) = watched.find(|feed| which.as_ref() == Some(&feed.id)) {
            if !is_agreeing {
                let hint = "stop the command that watches it, or type \0/config unset watch_folder";
                return Err(Failure::new(Code::Usage, format!("{} is a watched folder", feed.id), hint));
            }
            Box::pin(feed.require_consent(call.node)).await?;
            which = None;
        }

        let agreement = match which.clone().filter(|_| is_agreeing) {
            Some(id) => agree_to_everybody(call.node, id).await?,
            None => Agreement::default(),
        };

        let (record, ended) = change_record(call.node, move |folder, record| {
            let ends_all = !is_agreeing && which.as_deref() == Some("all");
            if let Some(id) = which.as_ref().filter(|_| !ends_all)
                && record.connections.iter().all(|connection| connection.id != *id)
            {
                let why = format!("no connection has the id \"{}\"", shorten(id, USER_NAME_COLUMNS));
                return Err(Failure::new(Code::NotFound, why, "\0/connections lists them"));
            }

            let mut ended = Vec::new();
            for connection in
                record.connections.iter_mut().filter(|it| ends_all || which.as_ref() == Some(&it.id))
            {
                if is_agreeing {
                    connection.agreement = agreement.clone();
                } else {
                    connection.end(Ending::ByUser);
                    ended.push(connection.id.clone());
                }
            }
            let mut listed = record.clone();
            listed.connections.retain(|it| {
                it.ended != Some(Ending::ByUser)
                    || dav::TreeFolder(folder.connection(&it.id)).file_count() > 0
            });
            Ok((listed, ended))
        })
        .await?;
        let connections = entries(call.node, record).await?;
        let watched_folders = WatchedFolderEntry::all(call.node).await?;
        Ok(ConnectionList {
            connections,
            watched_folders,
            ended,
            fed_album: None,
            further: FurtherAudience::default(),
        })
    }
}

impl Show for ConnectionList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("connections watched_folders ended fed_album further"))
    }

    fn names_commands(&self) -> bool {
        true
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let ended =
            self.ended.iter().map(|id| format!("ended the connection {}\n", shorten(id, USER_NAME_COLUMNS)));
        let connections = self.connections.iter().map(|entry| entry.text(paint));
        let out = ended
            .chain(connections)
            .chain(self.watched_folders.iter().map(|entry| entry.text(paint)))
            .collect();
        let unserved = self.connections.iter().filter(|it| !it.served && !it.is_ended);
        let mut notes: String = unserved.map(|it| unserved_note(&it.id)).collect();
        if self.connections.is_empty() && self.watched_folders.is_empty() {
            notes += "nothing is connected\n";
        }
        Page { out, notes, next: self.connections.is_empty().then(|| "\0/connect phone".to_owned()) }
    }
}
