//! `quit-album`: ends the user's membership, and deletes the album on this machine (`node::albums`). Without `--yes` the node first
//! answers with a [`QuitQuestion`]; the door asks it, and sends the request again.

use super::entering::refresh_album_list;
use super::list::pick_known_album;
use crate::prelude::*;
use crate::sync::{Sync, has_other_members};

/// How long members who are online get to fetch the newest images, and to say what they have, in milliseconds.
const SYNC_MS: u64 = 3_000;

/// End your membership of an album, and free its room
///
/// This machine deletes the album with its trash, but for files that your other albums have too. What you added stays with the
/// other members. It warns of images that none of them has, and asks whether you are sure; /undo cannot take it back. An owner
/// can quit an album only after /deleteAlbum. /leaveAlbum only closes an album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype quit-album trip --yes
  /quitAlbum")]
pub struct Arguments {
    /// Album, by name or id (default: the current one)
    #[arg(value_name = "ALBUM")]
    pub name: Vec<String>,
}

impl Arguments {
    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = super::named_album(&self.name, context)?;
        let consent = match (context.flags.yes, context.can_ask()) {
            (true, _) => QuitConsent::All,
            (false, true) => QuitConsent::Ask,
            (false, false) => QuitConsent::CannotAsk,
        };
        Ok(DoorTask::Ask(QuitAlbum { album, consent }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QuitAlbum {
    pub album: Option<String>,
    pub consent: QuitConsent,
}

/// What the user has agreed to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QuitConsent {
    /// Nothing yet.
    Ask,
    /// Nothing, and nobody can be asked.
    CannotAsk,
    /// That this many last copies go.
    LastCopies(u64),
    All,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct QuitQuestion {
    pub album: String,
    pub album_id: String,
    /// Whether the album's history is on this machine. Without it the members cannot be told.
    pub here: bool,
    pub deleted: bool,
    /// About how many bytes would be freed.
    pub bytes: u64,
    /// The names of the images whose files would go, and that no other member's machine is known to have.
    pub last_copies: Vec<String>,
    /// The same for files that stay here, for another album.
    pub unsent: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QuitReport {
    pub album: String,
    pub album_id: String,
    /// The bytes of the files that were deleted.
    pub bytes: u64,
    /// The names of the images whose files were deleted, and that no other member's machine was known to have.
    pub last_copies: Vec<String>,
    /// Whether the members still have to hear of it. The album's history stays on this machine until then.
    pub pending: bool,
    /// Whether the user stays in the member list, because the album's history was not on this machine.
    pub still_member: bool,
}

impl QuitAlbum {
    /// The request after the user has said yes.
    pub fn confirmed(question: &QuitQuestion) -> Self {
        let consent = QuitConsent::LastCopies(question.last_copies.len() as u64);
        Self { album: Some(question.album_id.clone()), consent }
    }
}

impl Command for QuitAlbum {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let (id, is_shared) = find_album(node, self.album).await?;
        if is_shared && !matches!(self.consent, QuitConsent::LastCopies(_)) {
            let sync = Sync { album: Some(id.hex()), timeout_ms: SYNC_MS, quiet: true, one_copy: false };
            Box::pin(sync.run(node, progress_sender)).await?;
        }
        // Later lists tell whether the quit was confirmed.
        refresh_album_list(node).await?;
        let question = node.with(move |node| QuitQuestion::about(node, id)).await?;
        match self.consent {
            QuitConsent::Ask => return Ok(Reply::QuitQuestion(question)),
            QuitConsent::CannotAsk => return Err(question.unasked_failure()),
            QuitConsent::LastCopies(count) if count < question.last_copies.len() as u64 => {
                let message = "more last copies have come while you were asked; nothing was changed";
                return Err(Failure::new(Code::Busy, message, "type the command again"));
            }
            _ => {}
        }
        let quit = node::albums::quit(node, id).await?;
        let QuitQuestion { album, album_id, here, last_copies, .. } = question;
        let (bytes, pending) = (quit.bytes, !quit.is_finished);
        Ok(Reply::Quit(QuitReport { album, album_id, bytes, last_copies, pending, still_member: !here }))
    }
}

/// Finds the album, also if only the central server lists it, and checks that the user may quit it. Also returns whether it has
/// other members.
async fn find_album(node: &Handle, label: Option<String>) -> Result<(AlbumId, bool)> {
    let find = move |node: &mut Node| {
        node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let id = match (node.album_id(label.as_deref()), &label) {
            (Err(failure), Some(label)) if failure.code == Code::NotFound => pick_known_album(node, label)?,
            (id, _) => id?,
        };
        let Some(album) = node.engine.album(&id) else { return Ok((id, false)) };
        if node.my_role(album) == Role::Owner && !album.is_deleted() {
            let message = format!("you own {}, and an album keeps its owner for ever", album.name());
            let hint = "/deleteAlbum ends it for all members; after that /quitAlbum frees its room";
            return Err(Failure::new(Code::Denied, message, hint));
        }
        Ok((id, has_other_members(node, album)))
    };
    match node.with(find.clone()).await? {
        Err(failure) if failure.code == Code::NotFound => {
            refresh_album_list(node).await?;
            node.with(find).await?
        }
        found_or_failed => found_or_failed,
    }
}

impl QuitQuestion {
    fn about(node: &Node, id: AlbumId) -> Self {
        let Some(album) = node.engine.album(&id).filter(|album| album.has_genesis()) else {
            let listed = node.central.listed_albums.iter().find(|listed| listed.album == id);
            let album = listed.map_or_else(|| human::short_id(&id.hex()), |listed| listed.name.clone());
            return Self { album, album_id: id.hex(), ..Self::default() };
        };
        let removed = album.gone().into_iter().map(|gone| (gone.image.hash, gone.image.size));
        let sizes: BTreeMap<BlobHash, u64> =
            album.blobs().chain(removed).filter(|(file, _)| node.engine.is_here(file)).collect();
        let going = node::albums::files_only_of(node, album, &sizes.keys().copied().collect());
        // The user's other machines do not count: members fetch nothing from those once the membership has ended.
        let copies = node.engine.copies_in(album);
        let mut leaving = node::albums::quitters(album);
        leaving.extend(node.user());
        let is_only_here = |file: &BlobHash| {
            sizes.contains_key(file) && copies.elsewhere(file).all(|holder| leaving.contains(&holder.user))
        };
        let (mut last_copies, mut unsent) = (Vec::new(), Vec::new());
        for view in album.images().filter(|view| is_only_here(&view.image.hash)) {
            if going.contains(&view.image.hash) { &mut last_copies } else { &mut unsent }.push(view.name);
        }
        Self {
            album: album.name().to_owned(),
            album_id: id.hex(),
            here: true,
            deleted: album.is_deleted(),
            bytes: going
                .iter()
                .filter_map(|file| sizes.get(file))
                .fold(0, |sum, size| size.saturating_add(sum)),
            last_copies,
            unsent: if has_other_members(node, album) { unsent } else { Vec::new() },
        }
    }

    fn unasked_failure(&self) -> Failure {
        let last_copies = match self.last_copies.is_empty() {
            true => String::new(),
            false => format!(" with the last known copy of {}", images_text(&self.last_copies)),
        };
        let message = format!(
            "this deletes {} on this machine{last_copies}, and nobody can be asked here whether you are sure",
            self.album
        );
        Failure::new(Code::Usage, message, "say so with --yes")
    }
}

/// `3 images (a.jpg, b.jpg and c.jpg)`
fn images_text(names: &[String]) -> String {
    format!("{} ({})", human::count(names.len() as u64, "image", "images"), human::list_names(names, 5))
}

impl Show for QuitQuestion {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (album, bytes) = (clean(&self.album), human::bytes(self.bytes));
        if !self.here {
            return format!(
                "This takes {album} off your list. It is not on this machine, so its members cannot be told, and you stay one \
                 of them.\nTo end your membership, first /enterAlbum {}.\n",
                as_argument(&self.album)
            )
            .into();
        }
        let mut out =
            format!("This ends your membership of {album}, and deletes it on this machine ({bytes}).\n");
        if !self.last_copies.is_empty() {
            out += &format!(
                "Last copies: no other member is known to have {}. /sync passes them on; /export saves them.\n",
                images_text(&self.last_copies)
            );
        }
        if !self.unsent.is_empty() {
            out += &format!(
                "No other member is known to have {}. They stay in another album of yours.\n",
                images_text(&self.unsent)
            );
        }
        if self.deleted {
            out += "The album is deleted, so the other members may delete their copies too.\n";
        }
        out.into()
    }
}

impl Show for QuitReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = String::new();
        if !self.last_copies.is_empty() {
            notes += &format!("no other member was known to have {}\n", images_text(&self.last_copies));
        }
        if self.pending {
            notes += "no other member knows it yet; they hear of it, and get your last changes, when calotype runs here \
                      while one of them is online\n";
        }
        if self.still_member {
            notes += "it was not on this machine, so its members were not told; a curator can end your membership\n";
        }
        let out = format!("quit {} and freed {}", clean(&self.album), human::bytes(self.bytes));
        Page { notes, ..page_with_next(out, "/list") }
    }
}
