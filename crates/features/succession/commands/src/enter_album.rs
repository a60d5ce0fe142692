//! `enter-album`: makes an album the current one, on which commands act. It looks for the name among the albums on this
//! machine, and among those that the central server lists for this user. An album that is not here yet is fetched from a
//! member who is online.
//!
//! Effects of `enter-album`: adds a place.

use messages::ELSEWHERE;
use node::images::view::{NamedAlbum, pick_album};
use tokio::time::{Instant, sleep};

use crate::follow_albums::{FollowAlbums, FollowQuestion};
use albums_commands::albums::entering::{ENTER_WAIT, EnteredAlbum, open_album, refresh_album_list};
use albums_commands::albums::list::{known_albums, pick_known_album};
use commands_core::prelude::*;

/// Time between two questions to the central while waiting.
const REFRESH_INTERVAL: Duration = Duration::from_millis(100);

/// Make an album the current album, and download its images
///
/// Commands act on the current album, unless you choose another album with --album. If you were added to the
/// album only a moment ago, the command waits until your membership arrives.
///
/// If a member has taken over one of your albums, NAME@MEMBER switches to that member's new album. The command first shows
/// who would own the album and who is left out, and asks you to confirm. To switch back, give the former owner as MEMBER.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype enter-album trip
  calotype enter-album trip@bob --yes
  /enterAlbum Summer in Rome")]
pub struct Arguments {
    /// Album, by name or id
    // `album` is the id of the flag `--album`.
    #[arg(id = "name", value_name = "ALBUM", required_unless_present = "all_albums")]
    pub album: Vec<String>,
    /// Switch to all albums that were taken over; with ALBUM, only those of its owner
    #[arg(long)]
    pub all_albums: bool,
}

impl Typed for Arguments {
    arguments_are!([One(Album)]);
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let album = self.album.join(" ");

        if self.all_albums {
            let albums = if self.album.is_empty() { Vec::new() } else { vec![album.into()] };
            return Ok(DoorTask::Ask(
                FollowAlbums { albums, all_albums: true, consent: Consent::Ask }.into(),
            ));
        }

        let is_unquoted = self.album.len() > 1;
        Ok(DoorTask::Ask(EnterAlbum { may_return: true, is_unquoted, ..EnterAlbum::new(album) }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EnterAlbum {
    pub album: AlbumLabel,
    /// Whether it may be an album that the user has quit. A service that starts with `--album` must not bring that back.
    pub may_return: bool,
    /// Whether `album` was typed as several words. If they name no album, they were too many.
    pub is_unquoted: bool,
    /// Whether the user agrees to follow the album, if it replaces another.
    pub consent: Consent,
}

reply_forms! {
    #[derive(Debug)]
    pub enum EnterReply {
        Entered(EnteredAlbum),
        /// Only in a failure: what following would change, where nobody can be asked.
        Unasked(FollowQuestion),
    }
}

impl EnterAlbum {
    pub fn new(album: impl Into<AlbumLabel>) -> Self {
        Self { album: album.into(), may_return: false, is_unquoted: false, consent: Consent::Ask }
    }
}

impl Command for EnterAlbum {
    const NAME: &str = "enter-album";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("enter-album", |page| {
        Ok(EnterAlbum::new(page.album()?.as_deref().unwrap_or_default()).into())
    })];

    type Scope = OfHome;
    type Reply = EnterReply;

    fn agree(&mut self) {
        self.consent = Consent::All;
    }

    // It writes nothing, but a node that runs for this command alone has to stay until images have come.
    fn changes(&self) -> bool {
        true
    }

    fn album_in_arguments(&self) -> Option<&str> {
        Some(&self.album)
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        crate::entering::enter(self, call.node).await.map(EnterReply::Entered)
    }
}

/// The two halves of the command. `entering.rs` puts the question about following between them.
impl EnterAlbum {
    pub(super) async fn find(&self, node: &Handle) -> Result<AlbumId> {
        find_album(node, self, Instant::now() + node.periods.grant_wait).await.map_err(
            |failure| match failure.code {
                Code::NotFound if self.is_unquoted => Failure { code: Code::Usage, ..failure },
                _ => failure,
            },
        )
    }

    pub(super) async fn open(&self, node: &Handle, album: AlbumId) -> Result<EnteredAlbum> {
        match open_album(node, album, &self.album, Instant::now() + ENTER_WAIT).await {
            Err(failure) if failure.code == Code::Unreachable => {
                Err(node.with(move |node| find_removal(node, album)).await?.unwrap_or(failure))
            }
            opened => opened,
        }
    }
}

/// The failure to show if an album does not open because this user was removed from it. Members who are online do not answer
/// then.
fn find_removal(node: &Node, id: AlbumId) -> Option<Failure> {
    // If the central lists the album, the user was let in again, and a member has yet to bring the news.
    let is_listed = node.central.listed_albums.iter().any(|listed| listed.album == id);
    // The genesis is the first edit of an album. Without it nothing is known about the album.
    let album = node.engine.album(&id).filter(|album| album.has_genesis() && !is_listed)?;
    rights::removal_in_album(node, album)
}

/// Says how to get an album of an unknown name, unless the name looks like a typing error.
fn offer_ways_in(node: &Node, name: &str, failure: Failure) -> Failure {
    let Some(account) = node.account.as_ref().filter(|_| !failure.suggests_name()) else {
        return failure;
    };

    let mut own_way = format!("\0/createAlbum {} makes it", as_argument(name));
    if !known_albums(node).is_empty() {
        own_way += ", and \0/list shows your albums";
    }

    let user = as_argument(&account.name);
    let hint =
        format!("{own_way}; if it is somebody else's, they can let you in with {ELSEWHERE}\0/addUser {user}");
    Failure { hint, ..failure }
}

/// The albums that the user has quit, and is still a member of as far as this machine knows.
fn quit_albums(node: &Node) -> Vec<NamedAlbum> {
    let listed =
        node.central.listed_albums.iter().filter(|listed| node::albums::is_hidden(node, &listed.album));
    let listed = listed.map(|listed| (listed.album, (listed.name.clone(), listed.owner.clone())));
    let unheard = node::albums::unheard_quits(node)
        .filter_map(|album| Some((album.id(), (album.name().to_owned(), node.name_of(&album.owner()?)))));
    let albums: BTreeMap<_, _> = listed.chain(unheard).collect();
    albums.into_iter().map(|(id, (name, owner))| NamedAlbum { id, name, owner }).collect()
}

/// Finds an album by its name or id, among those here and those that the central lists. Until the deadline it waits for
/// the news that this user was let in.
async fn find_album(node: &Handle, request: &EnterAlbum, deadline: Instant) -> Result<AlbumId> {
    let mut was_refreshed = false;
    loop {
        let (label, may_return) = (request.album.clone(), request.may_return);
        let find_in_lists = move |node: &mut Node| {
            if !node.signed_in {
                return Err(edit_failure(EditError::NoUser));
            }
            match pick_known_album(node, &label) {
                Err(failure) if failure.code == Code::NotFound && may_return => {
                    pick_album(&label, quit_albums(node)).map_err(|_| offer_ways_in(node, &label, failure))
                }
                found_or_failed => found_or_failed,
            }
        };
        let failure = match node.with(find_in_lists).await? {
            Err(failure) if failure.code == Code::NotFound => failure,
            found_or_failed => return found_or_failed,
        };
        // The list is refreshed at least once, also if there is no time to wait.
        if was_refreshed {
            if Instant::now() >= deadline {
                return Err(failure);
            }
            sleep(REFRESH_INTERVAL).await;
        }
        refresh_album_list(node).await?;
        was_refreshed = true;
        let has_nobody_to_ask = |node: &mut Node| {
            let is_central_away = node.central.client.is_none() && node.central.connect_error.is_some();
            is_central_away && node.engine.linked().next().is_none()
        };
        if node.with(has_nobody_to_ask).await? {
            return Err(failure);
        }
    }
}
