//! The way into an album, shared by `create-album`, `enter-album` and `join`. Who enters an album has it on this machine, and the
//! commands act on it until another one is entered.
//!
//! The central server only says which albums a user may enter ([`refresh_album_list`]), and where their members are. The
//! album itself, its history of edits, comes from a member who is online ([`open_album`]).

use node::custody::was_removed_from;
use node::photos::{PhotoCount, Photos};
use tokio::time::{Instant, sleep, timeout_at};

use crate::albums::members_of::{NewMember, members_line};
use crate::albums::succession_texts::FollowedAlbum;
use commands_core::common::shut_out_receipt::seems_online;
use commands_core::prelude::*;

/// How long to wait for the album's history, and for the news that this user was let in.
pub const ENTER_WAIT: Duration = Duration::from_secs(5);

/// How long the central may take to list the albums that this user may enter.
const LIST_WAIT: Duration = Duration::from_secs(1);
/// Time between two requests for that list.
const LIST_INTERVAL: Duration = Duration::from_millis(20);
/// Time between two searches for the album's members.
const SEARCH_INTERVAL: Duration = Duration::from_millis(50);
/// How long an album's history may stand still while it arrives.
const HISTORY_PAUSE_MAX: Duration = Duration::from_secs(5);
/// How long a member who was removed waits for the news that they were let in again.
const READMISSION_WAIT: Duration = Duration::from_secs(2);

/// Asks the central and the linked devices which albums this user may enter, since the last list may be older than an
/// invitation. The command goes on without those that do not answer soon.
pub async fn refresh_album_list(node: &Handle) -> Result<()> {
    ask_central_for_albums(node).await?;
    Box::pin(node::account::returning::offered::refresh(node)).await
}

async fn ask_central_for_albums(node: &Handle) -> Result<()> {
    let deadline = Instant::now() + LIST_WAIT;
    loop {
        let read_central = |node: &mut Node| {
            let client = node.central.client.clone().filter(|client| !client.is_closed());
            let is_unreachable = client.is_none() && node.central.connect_error.is_some();
            let is_hopeless = !node.signed_in || is_unreachable || node.central.session_error.is_some();
            (client.zip(node.user()), is_hopeless)
        };
        let (client_and_user, is_hopeless) = node.with(read_central).await?;
        if let Some((client, me)) = client_and_user
            // The central refuses as long as the session is still being opened.
            && let Ok(Ok((listed_albums, _))) = timeout_at(deadline, central::fetch_listed_albums(&client, &me)).await
        {
            return node.with(move |node| node.central.note_listed_albums(listed_albums)).await;
        }
        if is_hopeless || Instant::now() >= deadline {
            return Ok(());
        }
        sleep(LIST_INTERVAL).await;
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct EnteredAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    pub role: String,
    pub members: u64,
    pub images: u64,
    /// The number of images if one file under one name counts once, where that is less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distinct: Option<PhotoCount>,
    pub photos: PhotoCount,
    /// Whether the album was made just now.
    pub created: bool,
    /// Whether its owner has deleted it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
    /// With `create-album --members-of`: who is in it from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub let_in: Option<Vec<NewMember>>,
    /// What has changed, if the user has followed the album instead of another.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub followed: Vec<FollowedAlbum>,
    /// Why the user has only entered an album that claims to be a successor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_followed: Option<String>,
    /// As in [`Warnings`].
    #[serde(skip)]
    pub heir_warning: Option<String>,
}

impl EnteredAlbum {
    /// Describes an album that was not made just now.
    pub fn read(node: &Node, id: AlbumId) -> Result<Self> {
        let album = node.album(Some(&id.hex()))?;
        let owner = album.owner().map(|owner| node.name_of(&owner));
        let members = album.members().filter(|member| member.is_listed());
        let photos = Photos::of_album(node, album).count();
        let role = if was_removed_from(node, album) { Role::None } else { rights::shown_role(node, album) };
        Ok(Self {
            album: album.name().to_owned(),
            album_id: id.into(),
            owner: owner.unwrap_or_default(),
            role: role.to_string(),
            members: members.count() as u64,
            images: album.image_count() as u64,
            distinct: Some(photos).filter(|photos| photos.get() < album.image_count() as u64),
            photos,
            deleted: album.is_deleted(),
            ..Self::default()
        })
    }
}

/// Whether so much of the album's history is here that it gives this user a role; the genesis is its first edit. If it
/// says that they were removed, the answer is `false` too: the news that they were let in again may be on its way.
pub fn knows_own_role(node: &Node, album: &Album) -> bool {
    album.has_genesis() && node.is_listed_in(album)
}

/// Looks for the album's members until its history gives this user a role, and makes it the current album. `name` is the
/// album's name, for the failure.
pub async fn open_album(
    node: &Handle,
    id: AlbumId,
    name: &str,
    mut deadline: Instant,
) -> Result<EnteredAlbum> {
    let start_sync = move |node: &mut Node| {
        node::swarm::require_room_for_album(node, Some(id))?;
        // This machine now keeps the album, also after a restart. `enter_album` below also makes it the current one.
        node::keep_album(node, id);
        node::account::returning::offered::expect_sources(node, id);
        // The engine, which keeps the albums in sync, only queues its questions to the members. This sends them.
        node.carry_out();
        // The engine does not report a new album as a change of access, but the node has to subscribe to it.
        node.access_changed();
        Ok::<_, Failure>(())
    };
    node.with(start_sync).await??;
    let has_arrived =
        move |node: &mut Node| node.engine.album(&id).is_some_and(|album| knows_own_role(node, album));
    let count_ops = move |node: &mut Node| node.engine.album(&id).map_or(0, Album::op_count);
    let mut op_count = node.with(count_ops).await?;
    let mut has_redialled = false;
    while !node.with(has_arrived).await? {
        // A newcomer's role stands at the end of the history, which may take minutes.
        if std::mem::replace(&mut op_count, node.with(count_ops).await?) < op_count {
            deadline = deadline.max(Instant::now() + HISTORY_PAUSE_MAX);
        }
        if Instant::now() >= deadline {
            let name = name.to_owned();
            return Err(node.with(move |node| nobody_has_sent(node, id, name)).await?);
        }
        if let Some(client) = node.with(|node| node.central.client.clone()).await? {
            // An error is not the end: another member may connect by itself. If the central does not answer, the client
            // gives up after a few seconds.
            let _ = central::find_members(node, &client, id).await;
        }
        // After an album was quit, its members' devices and this one have refused each other, and the pauses between the tries
        // have grown. They are ended only now that the central has named the members, whom this device then accepts.
        if !has_redialled {
            node.with(|node| node.redial_now()).await?;
            has_redialled = true;
        }
        sleep(SEARCH_INTERVAL).await;
    }

    // A member who was removed and is listed again has yet to hear that from another member.
    if node.with(move |node| node.central.listed_albums.iter().any(|listed| listed.album == id)).await? {
        wait_until_readmitted(node, id, Instant::now() + READMISSION_WAIT).await?;
    }

    // The news of what has arrived is reported once that is stored. A prompt can leave it out only if it comes before the reply.
    let _ = node.with(|node| node.queued_writes()).await?.await;

    let make_current = move |node: &mut Node| {
        node.enter_album(id);
        EnteredAlbum::read(node, node.followed(id))
    };
    node.with(make_current).await?
}

/// The failure for an album that has not arrived. A member who was off during the invitation cannot send it.
fn nobody_has_sent(node: &Node, id: AlbumId, name: String) -> Failure {
    let hint =
        "the album arrives automatically as soon as a member who knows of you is online; then try again";

    if node.gate.expected_devices(&id).iter().any(|device| seems_online(node, device)) {
        let message = format!("a member of {name} is online, but may not have received your invitation yet");
        return Failure::new(Code::Unreachable, message, hint);
    }

    let message = format!("no member of {name} is online");
    Failure::new(Code::Unreachable, message, hint).because(Reason::NoMemberOnline { album: name })
}

/// Waits while this user is said to be removed from an album, and asks its members meanwhile.
///
/// The central may say so, or a removal that has come without the album's history. In both cases the copy here still shows
/// the old role, and only the history can admit the user again.
pub async fn wait_until_readmitted(node: &Handle, id: AlbumId, deadline: Instant) -> Result<()> {
    let is_out = move |node: &mut Node| {
        node.engine.album(&id).is_some_and(|album| rights::shown_role(node, album) == Role::None)
    };
    if node.with(is_out).await? {
        node.with(|node| node.redial_now()).await?;
    }

    while node.with(is_out).await? && Instant::now() < deadline {
        sleep(LIST_INTERVAL).await;
    }
    Ok(())
}

impl Show for EnteredAlbum {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album album_id owner role members images distinct created deleted"))
    }

    fn shared_warnings(&self) -> Warnings {
        Warnings { heir_warning: self.heir_warning.clone(), ..Warnings::default() }
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.with_remarks(self.welcome())
    }

    fn brief_page(&self, _paint: Paint) -> Option<Page> {
        // Whoever may do less than usual is told so.
        let has_usual_rights = matches!(self.role.as_str(), "contributor" | "curator" | "owner");
        if self.deleted || !has_usual_rights {
            return None;
        }

        let name = clean(&self.album);
        let out = if self.created {
            format!("created {name} and entered it\n")
        } else {
            format!("entered {name} of {}: {}\n", clean(&self.owner), self.photos)
        };
        Some(self.with_remarks(Page { out, notes: String::new(), next: self.welcome().next }))
    }
}

impl EnteredAlbum {
    fn with_remarks(&self, mut page: Page) -> Page {
        page.out.extend(self.let_in.as_deref().map(members_line));
        page.out.extend(self.followed.iter().map(FollowedAlbum::lines));
        if let Some(why) = &self.not_followed {
            page.notes += &format!("warning: it replaces no album, because {}\n", clean_advice(why));
        }
        page
    }

    /// Says which album it is, and what the user may do there.
    fn welcome(&self) -> Page {
        let name = clean(&self.album);
        if self.created {
            let out = format!("created {name} and entered it; you are its owner");
            return page_with_next(out, "\0/addImage PATH, or \0/invite");
        }
        let (owner, role) = (clean(&self.owner), clean(&self.role));
        let images = self.photos;
        let members = human::count(self.members, "member", "members");
        if self.role == "none" {
            let out = format!("entered {name} of {owner}: {images}; you are not a member");
            let notes = "your copy can be read, but it gets nothing new and cannot be changed\n".to_owned();
            return Page { notes, ..page_with_next(out, "\0/getImages, \0/export DIR, \0/quitAlbum") };
        }

        let out = format!("entered {name} of {owner}: {images}, {members}, you are {role}");
        if self.deleted {
            let notes = "it is deleted, so it cannot be changed\n".to_owned();
            return Page { notes, ..page_with_next(out, "\0/getImages, \0/export DIR, \0/quitAlbum") };
        }
        let notes = format!("you {}\n", rights::describe_role(&self.role));
        Page { notes, ..page_with_next(out, "\0/getImages") }
    }
}
