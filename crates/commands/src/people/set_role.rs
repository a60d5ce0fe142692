//! `set-role`: gives a member another role.

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::error::ErrorKind;
use clap::{ArgMatches, FromArgMatches, ValueEnum as _};

use crate::people::membership::{GivenRole, change_role};
use crate::prelude::*;
use crate::selection::all_albums::AllAlbumsFlag;

/// The role that makes the command a hand-over (`succession/hand_over.rs`).
pub(crate) const OWNER: &str = "owner";

/// Change a member's role
///
/// The member's earlier changes stay. If you lower the role, any of their changes that have not reached this computer yet,
/// and that the new role does not allow, are put on hold.
///
/// The role owner hands the album over, and the command then asks for your password. The handover takes effect when that
/// member runs /continueAlbum. Until then, you can cancel it by giving the role owner to yourself.
#[derive(Args)]
#[command(after_help = "Example:
  calotype set-role bob viewer
  calotype set-role bob owner --all-albums
  /setRole carol curator")]
#[command(arg = AllAlbumsFlag::argument("With the role owner: hand over all your albums that they are a member of"))]
struct Arguments {
    /// A member's name
    user: String,
    /// The member's new role
    role: GivenRole,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetRole {
    pub album: Option<String>,
    /// A member's name.
    pub user: String,
    /// What they may do from now on.
    pub role: GivenRole,
}

impl SetRole {
    arguments_are!([One(Member), One(Role)]);
}

impl Args for SetRole {
    fn augment_args(parser: clap::Command) -> clap::Command {
        Arguments::augment_args(parser)
    }

    fn augment_args_for_update(parser: clap::Command) -> clap::Command {
        Arguments::augment_args_for_update(parser)
    }
}

/// This is not derived, because the parser that accepts the role owner keeps the role as a word.
impl FromArgMatches for SetRole {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut request = SetRole { album: None, user: String::new(), role: GivenRole::Viewer };
        request.update_from_arg_matches(matches)?;
        Ok(request)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        if let Some(user) = matches.get_one::<String>("user") {
            self.user.clone_from(user);
        }

        if let Some(word) = matches.get_raw("role").into_iter().flatten().next() {
            let ignores_case = false;
            let role = GivenRole::from_str(&word.to_string_lossy(), ignores_case);
            self.role = role.map_err(|why| clap::Error::raw(ErrorKind::InvalidValue, why))?;
        }
        Ok(())
    }
}

/// Lets the parser of this command accept the role owner, which the derived one refuses.
pub(crate) fn accepting_owner(parser: clap::Command) -> clap::Command {
    parser.mut_args(|arg| if arg.get_id() == "role" { arg.value_parser(roles_with_owner()) } else { arg })
}

/// Takes that role out of a parser of all commands again, for programs that read its matches themselves.
pub(crate) fn refusing_owner(parser: clap::Command) -> clap::Command {
    let restrict = |arg: clap::Arg| {
        if arg.get_id() == "role" { arg.value_parser(clap::value_parser!(GivenRole)) } else { arg }
    };
    parser.mut_subcommands(|sub| if sub.get_name() == "set-role" { sub.mut_args(restrict) } else { sub })
}

fn roles_with_owner() -> PossibleValuesParser {
    let roles = GivenRole::value_variants().iter().filter_map(GivenRole::to_possible_value);
    let owner = PossibleValue::new(OWNER).help("Take the album over from you");

    PossibleValuesParser::new(roles.chain([owner]))
}

impl Command for SetRole {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        change_role(node, self.album, self.user, self.role.into()).await
    }
}
