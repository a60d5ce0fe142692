//! `add-user`: lets somebody who has an account into an album.
//!
//! Effects of `add-user`: adds a right.

use crate::people::membership::{GivenRole, Membership, RoleChange, change_role_of};
use commands_core::prelude::*;

/// How long to wait for the central, the server that keeps the accounts, to say which account has a name.
const LOOKUP_WAIT: Duration = Duration::from_secs(5);

/// Add somebody who already has an account to the album
///
/// The new member is notified, and can open the album with /enterAlbum. This needs a common central server or album;
/// for anybody else, create a code with /invite. /members shows each member's role, and /setRole changes it.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype add-user bob
  /addUser carol --role viewer")]
pub struct AddUser {
    /// Account name
    pub user: String,
    /// Role of the new member (default: contributor)
    #[arg(long, value_name = "ROLE")]
    pub role: Option<GivenRole>,
}

impl Typed for AddUser {
    arguments_are!([One(NewMember)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.user = check::user_name(&check::without_spaces(&self.user))?;
        Ok(DoorTask::Ask(self.in_album(context.album()).into()))
    }
}

impl AddUser {
    /// As a contributor.
    pub fn new(user: impl Into<String>) -> Self {
        Self { user: user.into(), role: None }
    }
}

impl Command for AddUser {
    const NAME: &str = "add-user";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Album(|_, album| Some(SharedAlbum::Named(album)));
    changes_album!();

    type Scope = OfAlbum;
    type Reply = Membership;

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        (self.role == Some(GivenRole::Curator)).then_some(GivenOriginals::InTrash(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let new_role = self.role.map_or(Role::Contributor, Role::from);
        let needed_role = if new_role == Role::Curator { Role::Owner } else { Role::Curator };
        rights::require_role_in(call.node, call.album.as_deref(), needed_role).await?;
        let user = find_user(call.node, &self.user).await?;
        let is_role_given = self.role.is_some();
        let write_grant = move |node: &mut Node| {
            let (name, album) = (self.user, node.album(call.album.as_deref())?);
            #[expect(clippy::disallowed_methods, reason = "the change has to undo what the copy says")]
            let (id, old_role) = (album.id(), album.role_of(&user));
            let is_owner = node.my_role(album) == Role::Owner;
            // Refuses a name that this machine knows with another key.
            node.claim_name(&name, user)?;
            if old_role == Role::None {
                return RoleChange::admit(node, id, user, name, new_role);
            }

            // A grant never lowers a role. If a lower one was asked for, that follows.
            let settles_doubt = is_owner && node.engine.is_in_doubt(&id, &user);
            if settles_doubt || node.is_paused(id, user) {
                let role = self.role.map_or(old_role, |given| old_role.max(given.into()));
                return RoleChange::admit(node, id, user, name, role);
            }
            if self.role.is_some() && old_role != new_role {
                let message = format!("{name} is {old_role} of {} already", album.name());
                let hint = format!("\0/setRole {name} {new_role} changes that");
                return Err(Failure::new(Code::Exists, message, hint));
            }
            // They are a member already, and nothing is written.
            Ok(RoleChange { album: id, user, was: old_role, role: old_role, durable: None, before: None })
        };
        let change = call.node.with(write_grant).await??;
        let (id, granted_role) = (change.album, change.role);
        let mut membership = change.announce(call.node).await?;

        if is_role_given && new_role < granted_role {
            let (lowered, _) = Box::pin(change_role_of(call.node, id, user, new_role)).await?;
            membership.role = lowered.role;
        }

        membership.still_paused = call.node.with(move |node| node.is_paused(id, user)).await?;
        Ok(membership)
    }
}

/// Finds the user who has a name: by asking the central, or else from the albums here. Members who came by a code usually have
/// another central.
async fn find_user(node: &Handle, name: &str) -> Result<UserId> {
    let failure = match ask_central(node, name).await {
        Err(failure) if matches!(failure.code, Code::NotFound | Code::Unreachable) => failure,
        answer => return answer,
    };

    let wanted_name = name.to_owned();
    let users = node.with(move |node| node.users_named(&wanted_name)).await?;
    // If exactly one known user has the name, that is who is meant.
    users.first().filter(|_| users.len() == 1).copied().ok_or(failure)
}

async fn ask_central(node: &Handle, name: &str) -> Result<UserId> {
    let client = central::wait_for_client(node, LOOKUP_WAIT).await?;
    let account = client.lookup(name).await.map_err(|error| {
        let mut failure = central::client_failure(error);
        if failure.code != Code::NotFound {
            return failure;
        }

        let has_similar_name = failure.suggests_name();
        failure.message = format!("there is no account {name:?}");
        if !has_similar_name {
            failure.hint = "check the name, or let them in with a code: \0/invite".to_owned();
        }
        failure.caused_by(Cause::NoAccount { has_similar_name })
    });
    Ok(account?.user)
}
