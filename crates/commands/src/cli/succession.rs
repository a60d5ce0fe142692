//! `set-role NAME owner` and `enter-album --all-albums` are commands of their own, typed as forms of released ones. The structs
//! of those cannot hold them, so the parsed command is replaced.

use clap::ArgMatches;
use clap::error::ErrorKind;

use crate::api::{FollowAlbums, HandOver};
use crate::extension::succession::{ALL_ALBUMS_FLAG, OWNER};
use crate::registry::CommonCommand;

pub(super) fn replace(command: &mut CommonCommand, line: &ArgMatches) -> Result<(), clap::Error> {
    let Some((_, matches)) = line.subcommand() else { return Ok(()) };
    let all_albums = matches!(matches.try_get_one::<bool>(ALL_ALBUMS_FLAG), Ok(Some(true)));
    let names_owner = || matches.get_raw("role").into_iter().flatten().any(|word| word == OWNER);

    match command {
        CommonCommand::SetRole(typed) if names_owner() => {
            let user = typed.user.clone();
            *command = CommonCommand::HandOver(HandOver { user, all_albums, ..HandOver::default() });
        }
        CommonCommand::SetRole(_) if all_albums => {
            return Err(clap::Error::raw(
                ErrorKind::ValueValidation,
                "--all-albums goes only with the role owner",
            ));
        }
        CommonCommand::EnterAlbum(typed) if all_albums => {
            let albums = Vec::from_iter((!typed.album.is_empty()).then(|| typed.album.join(" ")));
            *command =
                CommonCommand::FollowAlbums(FollowAlbums { albums, all_albums, ..FollowAlbums::default() });
        }
        _ => {}
    }
    Ok(())
}
