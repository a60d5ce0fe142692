//! `set-role`: gives a member another role.

use clap::ValueEnum as _;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

use crate::extension::succession::{OWNER, all_albums_flag};
use crate::people::membership::{GivenRole, change_role};
use crate::prelude::*;

/// Give a member another role
///
/// What they did so far stays. After a step down, changes that had not arrived here yet and go beyond the new role are
/// put on hold. The role owner hands the album over, and asks for your password. It takes effect when that member types
/// /continueAlbum; until then your own name takes it back.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype set-role bob viewer
  calotype set-role bob owner --all-albums
  /setRole carol curator")]
#[command(arg = all_albums_flag("With the role owner: hand over all your albums that they are a member of"))]
pub struct SetRole {
    #[arg(skip)]
    pub album: Option<String>,
    /// A member's name
    pub user: String,
    /// What they may do from now on
    pub role: GivenRole,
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

/// [`GivenRole`] has no owner, so that word is read as the next role. `cli/succession.rs` then replaces the whole command.
fn roles_with_owner() -> impl TypedValueParser<Value = GivenRole> {
    let roles = GivenRole::value_variants().iter().filter_map(GivenRole::to_possible_value);
    let owner = PossibleValue::new(OWNER).help("Take the album over from you");

    let ignores_case = false;
    PossibleValuesParser::new(roles.chain([owner]))
        .map(move |word| GivenRole::from_str(&word, ignores_case).unwrap_or(GivenRole::Curator))
}

impl Command for SetRole {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        change_role(node, self.album, self.user, self.role.into()).await
    }
}
