//! The flag `--all-albums` of `storage` and `free-space`.

use clap::{Arg, ArgAction};

use crate::extension::ROOM_OF_ALL;
use crate::prelude::*;
use crate::selection::all_albums::ALL_ALBUMS;

pub(super) fn flag(help: &'static str) -> Arg {
    Arg::new(ROOM_OF_ALL).long("all-albums").help(help).help_heading(None::<&str>).action(ArgAction::SetTrue)
}

/// Makes a request one for all albums. `None` if it does not take the flag.
pub(crate) fn widen(request: &mut Request) -> Option<()> {
    let album = match request {
        Request::Storage(request) => &mut request.album,
        Request::TrustVault(request) => &mut request.album,
        Request::FreeSpace(request) => &mut request.album,
        _ => return None,
    };

    *album = Some(ALL_ALBUMS.to_owned());
    Some(())
}
