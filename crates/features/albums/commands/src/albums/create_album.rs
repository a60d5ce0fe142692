//! `create-album`: makes a new album, owned by this user.
//!
//! Effects of `create-album`: adds a place, adds a right.

use super::members_of::{let_in, other_members};
use crate::albums::entering::EnteredAlbum;

use commands_core::prelude::*;

/// Create an album and enter it
///
/// You become the album's owner. To share the album, create an invitation code with /invite.
///
/// With --members-of, the members of an earlier album are in the new one from the start, and the output lists them. Viewers
/// stay viewers, and all others become contributors. Later changes to one album's members do not affect the other.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype create-album trip
  calotype create-album rome --members-of trip
  /createAlbum Summer in Rome")]
pub struct Arguments {
    /// Name of the album
    #[arg(required = true)]
    pub name: Vec<String>,
    /// Start with the members of this album, by name or id
    #[arg(long, value_name = "ALBUM")]
    pub members_of: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CreateAlbum {
    pub name: String,
    /// An earlier album, by name or id, with whose members the new one starts.
    pub members_of: Option<String>,
}

impl CreateAlbum {
    /// An album without other members.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), members_of: None }
    }
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let name = check::album_name(&self.name.join(" "))?;
        Ok(DoorTask::Ask(CreateAlbum { name, members_of: self.members_of }.into()))
    }
}

/// Errors: `exists` if the user owns an album of this name.
pub fn refuse_own_name(node: &Node, name: &str) -> Result<()> {
    let is_mine = |album: &Album| {
        album.name() == name
            && node.my_role(album) == Role::Owner
            && !node::albums::has_quit(node, &album.id())
    };
    if node.engine.albums().any(is_mine) {
        let message = format!("you have an album {name:?} already");
        let hint = format!("\0/enterAlbum {}, or choose another name", as_argument(name));
        return Err(
            Failure::new(Code::Exists, message, hint).because(Reason::AlbumExists { name: name.to_owned() })
        );
    }
    Ok(())
}

impl Command for CreateAlbum {
    const NAME: &str = "create-album";
    const ACCESS: Access = Access::Paired;
    // The new album is empty, and no phone feeds it.
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("create-album", |page| {
        let name = check::album_name(&page.get::<String>("name")?)?;
        Ok(CreateAlbum { name, members_of: page.get("members_of")? }.into())
    })];

    type Scope = OfHome;
    type Reply = EnteredAlbum;

    fn access(&self) -> Access {
        if self.members_of.is_some() { Self::ACCESS } else { Access::PairedTemporarily }
    }

    fn changes(&self) -> bool {
        true
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // This comes first, so that a mistyped name leaves no album behind.
        let members = match self.members_of {
            Some(earlier) => Some(call.node.with(move |node| other_members(node, &earlier)).await??),
            None => None,
        };

        let album = create(call.node, &self.name).await?;
        let let_in = match members {
            Some(members) => Some(let_in(call.node, album, members).await?),
            None => None,
        };

        // Tells the central server, which keeps a list of each album's members.
        central::announce_members(call.node, album).await;
        let entered = call.node.with(move |node| EnteredAlbum::read(node, album)).await??;
        Ok(EnteredAlbum { created: true, let_in, ..entered })
    }
}

/// Creates an album durably, and enters it. The caller still has to tell the central server.
pub async fn create(node: &Handle, typed_name: &str) -> Result<AlbumId> {
    let name = crdt::name::album_name(typed_name).map_err(|error| {
        let message = format!("{typed_name:?} cannot be an album's name: {error}");
        Failure::new(Code::Usage, message, "for example: \0/createAlbum trip")
    })?;

    let create = move |node: &mut Node| {
        refuse_own_name(node, &name)?;
        node::swarm::require_room_for_album(node, None)?;
        let (album, token) = node.engine.create(&name, clock_ms()).map_err(edit_failure)?;
        node.enter_album(album);
        Ok::<_, Failure>((album, node.durable(token)))
    };
    let (album, durable) = node.with(create).await??;

    wait_until_stored(durable).await?;
    Ok(album)
}
