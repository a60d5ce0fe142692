//! The words of `set-role`. The role owner leads to a hand-over, and any other to the request in `people/set_role.rs`.
//!
//! Effects of `set-role`: adds a right, ends a right.

use clap::ValueEnum as _;
use clap::builder::{PossibleValue, PossibleValuesParser};

use crate::hand_over::HandOver;
use commands_core::prelude::*;
use members_commands::people::membership::GivenRole;
use members_commands::people::set_role::SetRole;

/// Change a member's role
///
/// The member's earlier changes stay. If you lower the role, any of their changes that have not reached this computer yet,
/// and that the new role does not allow, are put on hold.
///
/// The role owner hands the album over, and the command then asks for your password. The handover takes effect when that
/// member runs /continueAlbum. Until then, you can cancel it by giving the role owner to yourself.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype set-role bob viewer
  calotype set-role bob owner --all-albums
  /setRole carol curator")]
pub struct Arguments {
    /// A member's name
    pub user: String,
    /// The member's new role
    #[arg(value_parser = roles_with_owner())]
    pub role: String,
    /// With the role owner: hand over all your albums that they are a member of
    #[arg(long)]
    pub all_albums: bool,
}

fn roles_with_owner() -> PossibleValuesParser {
    let roles = GivenRole::value_variants().iter().filter_map(GivenRole::to_possible_value);
    let owner = PossibleValue::new("owner").help("Take the album over from you");
    PossibleValuesParser::new(roles.chain([owner]))
}

impl Typed for Arguments {
    arguments_are!([One(Member), One(Role)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        // The only other word that the parser lets through is `owner`.
        let ignores_case = false;
        let Ok(role) = GivenRole::from_str(&self.role, ignores_case) else {
            return self.hand_over(context);
        };

        if self.all_albums {
            let why = "--all-albums goes only with the role owner";
            return Err(Failure::new(Code::Usage, why, "leave it out, and change the role in each album"));
        }
        Ok(DoorTask::Ask(SetRole { user: self.user, role }.in_album(context.album()).into()))
    }
}

impl Arguments {
    fn hand_over(self, context: &Context<'_>) -> Result<DoorTask> {
        let Arguments { user, all_albums, .. } = self;

        let flag = if all_albums { " --all-albums" } else { "" };
        let line = format!("\0/setRole {} owner{flag}", quote_if_needed(&user));
        let from = context.own_password_source(&line)?;

        let request = HandOver { user, all_albums, password: Secret::default() }.in_album(context.album());
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::OfAccount(request.into()), from })
    }
}
