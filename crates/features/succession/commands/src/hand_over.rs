//! `set-role NAME owner`: the owner names an heir, with her root key. When that member continues the album, all follow unasked.
//!
//! Effects of `HandOver`: part of `set-role`.

use messages::ELSEWHERE;

use commands_core::admission::require_yes_to_trash;
use commands_core::common::absent_albums;
use commands_core::common::named::{albums_in_use, find_member, find_member_of_any};
use commands_core::common::password::{own_account, unlock_account, with_password};
use commands_core::prelude::*;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HandOver {
    /// The heir. The owner's own name takes a hand-over back.
    pub user: String,
    pub all_albums: bool,
    pub password: Secret,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HandedOver {
    pub heir: String,
    pub albums: Vec<String>,
    /// With `--all-albums`: the user's albums of which the heir is no member.
    pub skipped: Vec<String>,
    /// Whether the owner has named herself.
    pub taken_back: bool,
}

impl HandOver {
    /// Returns the heir, the albums, and the reply.
    fn plan(&self, album_label: Option<&str>, node: &Snapshot) -> Result<(UserId, Vec<AlbumId>, HandedOver)> {
        let mut albums = albums_in_use(node);
        albums.retain(|album| node.my_role(album) == Role::Owner);
        if !self.all_albums || albums.is_empty() {
            let album = node.album(album_label)?;
            rights::require_role(node, album, Role::Owner)?;
            albums = vec![album];
        }

        let heir = match find_member_of_any(node, &albums, &self.user)? {
            Some(heir) => heir,
            None => find_member(node, albums[0], &self.user)?.user,
        };

        let (albums, skipped): (Vec<&Album>, _) =
            albums.into_iter().partition(|it| node.engine.members(it).may(&heir, Role::Viewer));
        if albums.is_empty() {
            let message = format!("{} may have been removed, so nothing is handed over", node.name_of(&heir));
            return Err(Failure::new(Code::Denied, message, "\0/status says why, and how to settle it"));
        }

        let names = |albums: &[&Album]| albums.iter().map(|album| album.name().to_owned()).collect();
        let reply = HandedOver {
            heir: node.name_of(&heir),
            albums: names(&albums),
            skipped: names(&skipped),
            taken_back: node.user() == Some(heir),
        };
        Ok((heir, albums.into_iter().map(Album::id).collect(), reply))
    }

    /// The albums whose trash the heir cannot restore yet.
    fn with_closed_trash(&self, album_label: Option<&str>, node: &Snapshot) -> Result<Vec<AlbumId>> {
        let (heir, mut albums, _) = self.plan(album_label, node)?;
        albums.retain(|id| {
            node.engine.album(id).is_some_and(|album| !node.engine.members(album).may(&heir, Role::Curator))
        });
        Ok(albums)
    }

    async fn sign(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
        password: Secret,
    ) -> Result<HandedOver> {
        let (heir, albums, reply) = node.with(move |node| self.plan(album_label.as_deref(), node)).await??;
        let root = unlock_account(node, &own_account(node).await?, &password).await?;

        for id in albums {
            let root = root.clone();
            let write = move |node: &mut Node| {
                let album = album_here(node, id)?;
                let statement = match album.heir() {
                    _ if album.owner() == Some(heir) => album.take_back_hand_over(),
                    Some(named) if named == heir => return Ok(None),
                    _ => album.hand_over(&root, heir, clock_ms()),
                };
                node::succession::write(node, id, &statement).map_err(edit_failure)
            };
            wait_until_stored(node.with(write).await??).await?;
        }
        Ok(reply)
    }
}

impl Command for HandOver {
    const NAME: &str = "hand-over";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("hand-over", |page| {
        Ok(HandOver {
            user: page.get("user")?,
            all_albums: page.get("all_albums")?,
            password: page.get("password")?,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = HandedOver;

    fn set_password(&mut self, password: Secret) {
        self.password = password;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (request, label) = (self.clone(), call.album.clone());
        for id in call.node.with(move |node| request.with_closed_trash(label.as_deref(), node)).await?? {
            Box::pin(require_yes_to_trash(call.node, Some(id.into()))).await?;
        }
        let signed = with_password(self.password.clone(), |password| {
            self.clone().sign(call.album.clone(), call.node, password)
        });
        let reply = signed.await?;

        let consequence =
            if reply.taken_back { "a hand-over there still holds" } else { "nothing is handed over there" };
        if self.all_albums
            && let Some(shortfall) = absent_albums::shortfall_of_change(call.node, consequence).await?
        {
            return Err(shortfall.with_reply(reply));
        }
        Ok(reply)
    }
}

impl Show for HandedOver {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("heir albums skipped taken_back"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (heir, albums) = (clean(&self.heir), human::list_names(&self.albums, 8));
        if self.taken_back {
            let notes = "whoever has followed an heir already stays there\n".to_owned();
            return Page { notes, ..page_with_next(format!("you keep {albums}"), "\0/status") };
        }

        let mut notes = "you stay the owner until then, and are a curator afterwards; the same command with your own name \
                         takes it back\n"
            .to_owned();
        if !self.skipped.is_empty() {
            notes += &format!(
                "not handed over, as {heir} is no member: {}\n",
                human::list_names(&self.skipped, 8)
            );
        }

        let flag = if self.albums.len() > 1 { " --all-albums" } else { "" };
        let out =
            format!("{heir} may take over {albums}; the members' computers will follow when that happens");
        Page { notes, ..page_with_next(out, format!("ask {heir} to type {ELSEWHERE}\0/continueAlbum{flag}")) }
    }
}
