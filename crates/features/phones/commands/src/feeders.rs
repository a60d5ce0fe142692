//! Whoever sees an album also sees what its phones and watched folders send later. So each request that lets others see one first names those
//! connections, and one that connects a phone or lets its files in first names the album's audience. Such a request says so itself
//! (`Command::REVEALS`).
//! The user's other computers ask too, because the album tells them of the phone (`phone_notes.rs`).
//! If the album gets an audience without a yes, as from another member, the files of a phone wait (`add_received.rs`).
//!
//! Effects of `Feeders`: none.

use crate::connections::{ConnectionList, entries, find_connection};
use crate::watched_folders::WatchedFolderEntry;
use commands_core::entrances::phone_notes::{may_be_fed_elsewhere, note_sharing};
use commands_core::entrances::{
    Agreement, ConnectionKind, Feed, FurtherAudience, Record, change_record, folder_of, upload_audience_text,
};
use commands_core::prelude::*;
use commands_core::reveals::Revealed;

/// Most connections that the warning names.
const NAMED_MAX: usize = 5;

/// That a request lets others see what phones send.
pub struct PhoneWarning {
    /// What the user has to know; `None` if no phone adds to the album now.
    pub text: Option<String>,
    pub prompt: &'static str,
    /// Those of whom the text speaks. The text alone does not tell one invitation from two.
    pub audience: Agreement,
    /// `None` if the request is about one connection, since it then notes the yes itself.
    pub sharing: Option<FedAlbum>,
}

/// An album that a request is about to share, with the ids of the connections and watched folders that the warning names.
pub struct FedAlbum {
    album: Hex<AlbumId>,
    feeds: Vec<String>,
    audience_before: Agreement,
    was_asked: bool,
}

pub(super) async fn everybody_in(node: &Handle, album: Hex<AlbumId>) -> Result<Agreement> {
    node.with(move |node| Ok(Agreement::to_everybody_in(node, node.album(Some(&album.hex()))?))).await?
}

impl PhoneWarning {
    /// `None` also for a wrong album or id, which the command itself reports.
    pub async fn by(request: &Request, node: &Handle) -> Option<Self> {
        if let Some(InAlbum { album: label, command: feeders }) = Feeders::before(request) {
            let (album, list) = feeders.find(label, node).await.ok()?;
            let text = Feeders::warning(&list);

            let audience_before = everybody_in(node, album).await.ok()?;
            let connections = list.connections.into_iter().map(|entry| entry.id);
            let feeds = connections.chain(list.watched_folders.into_iter().map(|entry| entry.id)).collect();
            let sharing = Some(FedAlbum { album, feeds, audience_before, was_asked: text.is_some() });
            return Some(PhoneWarning { text, prompt: "Share it?", audience: Agreement::default(), sharing });
        }

        let Revealed::Album(shared) = request.revealed() else { return None };
        let (kind, album, prompt) = match shared {
            SharedAlbum::ForNewPhone(album) => (ConnectionKind::Phone, album, "Connect it?"),
            SharedAlbum::OfConnection(id) => {
                let connection = find_connection(node, &id).await.ok()??;
                (connection.kind, connection.album?.into(), "Let its files in?")
            }
            _ => return None,
        };

        let describe = move |node: &mut Node| {
            let album = node.album(Some(&album)).ok()?;
            let who = upload_audience_text(kind.feed(), node, album)?;
            let name = shorten(album.name(), IMAGE_NAME_COLUMNS);
            let text = format!("all that the {} sends to {name} is seen by {who}\n", kind.noun());
            Some((text, Agreement::to_everybody_in(node, album)))
        };
        let (text, audience) = node.with(describe).await.ok()??;
        Some(PhoneWarning { text: Some(text), prompt, audience, sharing: None })
    }
}

impl FedAlbum {
    /// Notes the user's yes for those whom the request has let in. Their ids are known only when it has run.
    pub async fn note_agreement(self, node: &Handle) -> Result<()> {
        if !self.was_asked {
            return note_sharing(node, self.album, Agreement::default()).await;
        }

        let audience_now = everybody_in(node, self.album).await?;
        let newcomers = audience_now.newcomers_since(&self.audience_before);
        note_sharing(node, self.album, newcomers.clone()).await?;

        change_record(node, move |_, record| {
            let of_connections = record.connections.iter_mut().map(|it| (&it.id, &mut it.agreement));
            let of_folders = record.watched_folders.iter_mut().map(|it| (&it.id, &mut it.agreement));

            for (_, agreement) in of_connections.chain(of_folders).filter(|(id, _)| self.feeds.contains(id)) {
                agreement.add(&newcomers);
            }
            Ok(())
        })
        .await
    }
}

/// Asks for the open connections and the watched folders that add to an album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Feeders {
    /// Id of a published link, whose album is meant in place of `album`.
    pub link: Option<String>,
}

impl Feeders {
    /// What has to be asked before this request, if it lets others see an album.
    fn before(request: &Request) -> Option<InAlbum<Feeders>> {
        match request.revealed() {
            Revealed::Album(SharedAlbum::Named(album) | SharedAlbum::ForOutsiders(album)) => {
                Some(Feeders { link: None }.in_album(album))
            }
            Revealed::Album(SharedAlbum::OfLink(link)) => {
                Some(Feeders { link: Some(link) }.in_current_album())
            }
            Revealed::Album(SharedAlbum::ForNewPhone(_) | SharedAlbum::OfConnection(_))
            | Revealed::Nothing
            | Revealed::CutParts(_) => None,
        }
    }

    /// What a person has to know before they share the album; `None` if nothing feeds it.
    fn warning(feeders: &ConnectionList) -> Option<String> {
        let album = shorten(feeders.fed_album.as_deref()?, IMAGE_NAME_COLUMNS);
        let mut names = Vec::new();
        for entry in &feeders.connections {
            names.push(format!("the {} {}", entry.kind.noun(), entry.label.as_ref().unwrap_or(&entry.id)));
        }
        names.extend(feeders.watched_folders.iter().map(|entry| format!("the folder {}", entry.folder)));

        let source = if names.is_empty() {
            "is set up for phones or folders, which may add to it through another of your computers"
                .to_owned()
        } else {
            format!("gets all that comes from {}", clean(&human::list_names(&names, NAMED_MAX)))
        };
        Some(format!(
            "{album} {source}: whoever you share it with also sees what is sent later\n\
             to share only some photos, copy them to another album with \0/copyImage\n"
        ))
    }

    /// The album's id, and what adds to it.
    async fn find(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
    ) -> Result<(Hex<AlbumId>, ConnectionList)> {
        let label = match &self.link {
            Some(link) => Some(publish_commands::album_of_link(node, link).await?.into()),
            None => album_label,
        };
        let describe = move |node: &mut Node| {
            let album = node.album(label.as_deref())?;
            let further = FurtherAudience::of(Feed::Automatic, node, album);
            let is_fed_elsewhere = may_be_fed_elsewhere(node, album);
            Ok::<_, Failure>((Hex(album.id()), album.name().to_owned(), further, is_fed_elsewhere))
        };
        let (id, name, further, is_fed_elsewhere) = node.with(describe).await??;

        let folder = folder_of(node).await?;
        let mut record: Record = blocking(move || folder.read()).await?;
        record.connections.retain(|it| it.ended.is_none() && it.album.as_ref() == Some(&id));

        let mut watched_folders = WatchedFolderEntry::all(node).await?;
        watched_folders.retain(|entry| entry.album_id == id);

        let is_fed_here = !record.connections.is_empty() || !watched_folders.is_empty();
        let fed_album = (is_fed_elsewhere || is_fed_here).then_some(name);
        let connections = entries(node, record).await?;
        Ok((id, ConnectionList { connections, watched_folders, ended: Vec::new(), fed_album, further }))
    }
}

impl Command for Feeders {
    const NAME: &str = "feeders";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("feeders", |page| Ok(Feeders { link: None }.in_album(page.album()?).into()))];

    type Scope = OfAlbum;
    type Reply = ConnectionList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (_, list) = self.find(call.album.clone(), call.node).await?;
        Ok(list)
    }
}
