//! `create-album`: makes a new album, owned by this user.

use crate::albums::entering::EnteredAlbum;
use crate::prelude::*;

/// Create an album and enter it
///
/// You become the album's owner. To share the album, create an invitation code with /invite.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype create-album trip
  /createAlbum Summer in Rome")]
pub struct Arguments {
    /// Name of the album
    #[arg(required = true)]
    pub name: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CreateAlbum {
    pub name: String,
}

impl Arguments {
    pub(crate) const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    pub(crate) fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let name = check::album_name(&self.name.join(" "))?;
        Ok(DoorTask::Ask(CreateAlbum { name }.into()))
    }
}

/// Errors: `exists` if the user owns an album of this name.
pub(crate) fn refuse_own_name(node: &Node, name: &str) -> Result<()> {
    let is_mine = |album: &Album| {
        album.name() == name
            && node.my_role(album) == Role::Owner
            && !node::albums::has_quit(node, &album.id())
    };
    if node.engine.albums().any(is_mine) {
        let message = format!("you have an album {name:?} already");
        let hint = format!("/enterAlbum {}, or choose another name", as_argument(name));
        return Err(Failure::new(Code::Exists, message, hint));
    }
    Ok(())
}

impl Command for CreateAlbum {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    fn changes(&self) -> bool {
        true
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let name = crdt::name::album_name(&self.name).map_err(|error| {
            let message = format!("{:?} cannot be an album's name: {error}", self.name);
            Failure::new(Code::Usage, message, "for example: /createAlbum trip")
        })?;
        let create = move |node: &mut Node| {
            refuse_own_name(node, &name)?;
            node::swarm::require_room_for_album(node, None)?;
            let (album, token) = node.engine.create(&name, clock_ms()).map_err(edit_failure)?;
            node.enter_album(album);
            Ok((album, node.durable(token)))
        };
        let (album, durable) = node.with(create).await??;
        wait_until_stored(durable).await?;
        // Tells the central server, which keeps a list of each album's members.
        central::announce_members(node, album).await;
        let entered = node.with(move |node| EnteredAlbum::read(node, album)).await??;
        Ok(Reply::Entered(EnteredAlbum { created: true, ..entered }))
    }
}
