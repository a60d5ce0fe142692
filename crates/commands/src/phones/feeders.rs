//! Whoever sees an album also sees what its phones send later. So each request that lets others see one first names those
//! connections. [`Feeders::before`] is the list of these requests; the page has the same in `core/feeders.js`.

use super::connections::{ConnectionList, entries};
use crate::entrances::{ConnectionKind, Record, folder_of};
use crate::prelude::*;
use crate::selection::select::SelectFlags;

/// Most connections that the warning names.
const NAMED_MAX: usize = 5;

/// Asks for the open connections that add to an album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Feeders {
    pub album: Option<String>,
    /// Id of a published link, whose album is meant in place of `album`.
    #[serde(default)]
    pub link: Option<String>,
}

impl Feeders {
    /// What has to be asked before this request, if it lets others see an album.
    pub fn before(request: &Request) -> Option<Feeders> {
        let album = match request {
            Request::AddUser(request) => &request.album,
            Request::Invite(request) => &request.album,
            Request::InviteLink(request) => &request.album,
            Request::MakeGuestLink(request) => &request.album,
            Request::Publish(request) => &request.album,
            Request::PublishForAnswers(request) => &request.link.album,
            Request::AdmitTv(request) => &request.album,
            Request::ChangeLink(request) => {
                let chooses_anew = request.all_photos || request.select != SelectFlags::default();
                let feeders = Feeders { album: None, link: Some(request.id.clone()) };
                return (chooses_anew && !request.dry_run).then_some(feeders);
            }
            _ => return None,
        };
        Some(Feeders { album: album.clone(), link: None })
    }

    /// What a person has to know before they share the album; `None` if nothing feeds it.
    pub fn warning(feeders: &ConnectionList) -> Option<String> {
        let album = shorten(feeders.connections.first()?.album.as_deref()?, IMAGE_NAME_COLUMNS);
        let mut names = Vec::new();
        for entry in &feeders.connections {
            let kind = if entry.kind == ConnectionKind::Phone { "phone" } else { "folder" };
            names.push(format!("the {kind} {}", entry.label.as_ref().unwrap_or(&entry.id)));
        }

        let names = human::list_names(&names, NAMED_MAX);
        let names = clean(&names);
        Some(format!(
            "{album} gets all that comes from {names}: whoever you share it with also sees what is sent later\n\
             to share only some photos, /copyImage them to another album\n"
        ))
    }
}

impl Command for Feeders {
    const ACCESS: Access = Access::Paired;
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let find_album =
            move |node: &mut Node| node.album(self.album.as_deref()).map(|album| album.id().hex());
        let album = match &self.link {
            Some(link) => Some(crate::published::album_of_link(node, link).await?),
            None => Some(node.with(find_album).await??),
        };

        let folder = folder_of(node).await?;
        let mut record: Record = blocking(move || folder.read()).await?;
        record.connections.retain(|connection| connection.ended.is_none() && connection.album == album);
        Ok(Reply::Connections(ConnectionList {
            connections: entries(node, record).await?,
            ended: Vec::new(),
        }))
    }
}
