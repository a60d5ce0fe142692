//! Tells the gallery, an album's page in a browser, which role its user has in the album, and what that role allows.
//!
//! Effects of `Standing`: none.

use node::account::called::NamesToShow;

use commands_core::prelude::*;

/// Asks what the user who is logged in may do in an album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Standing {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MyStanding {
    pub album: String,
    pub user: Option<String>,
    /// The role that counts now; `none` if the user was removed or this device was revoked (shut out of the account).
    pub role: String,
    /// What the role allows, as in `may see, rate and chat`.
    pub may: String,
    /// Why the role is `none`.
    pub why: Option<String>,
    pub names: NamesToShow,
}

impl Command for Standing {
    const NAME: &str = "standing";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = MyStanding;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let find_role = move |node: &mut Node| {
            let album = node.album(call.album.as_deref())?;
            let (role, why) = role_that_counts(node, album);
            let role = role.to_string();
            Ok(MyStanding {
                album: album.name().to_owned(),
                user: node.user().map(|user| node.name_of(&user)),
                may: rights::describe_role(&role).to_owned(),
                role,
                why,
                names: NamesToShow::of(node.engine.albums(), |user| node.name_of(user)),
            })
        };
        call.node.with(find_role).await?
    }
}

/// The highest role for which the commands' own check of rights passes; or `Role::None`, with the reason.
fn role_that_counts(node: &Node, album: &Album) -> (Role, Option<String>) {
    let highest_first = [Role::Owner, Role::Curator, Role::Contributor, Role::Viewer];
    let role = highest_first.into_iter().find(|role| rights::require_role(node, album, *role).is_ok());
    match role {
        Some(_) if node.is_revoked() => {
            let revoked = edit_failure(EditError::Author(crdt::AuthorError::Revoked));
            (Role::None, Some(revoked.message))
        }
        Some(role) => (role, None),
        None => {
            let refusal = rights::require_role(node, album, Role::Viewer).err();
            (Role::None, refusal.map(|failure| failure.message))
        }
    }
}

impl Show for MyStanding {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let user = self.user.as_deref().unwrap_or("nobody");
        format!("{} {} in {}\n", clean(user), clean(&self.may), clean(&self.album)).into()
    }
}
