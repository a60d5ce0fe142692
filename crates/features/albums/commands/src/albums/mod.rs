//! Commands about an album as a whole: they list, create, enter, leave, rename, describe and delete albums.

pub mod about;
mod continued_twice;
pub mod create_album;
pub mod delete_album;
pub mod describe_album;
pub mod entering;
pub mod heir_warning;
pub mod leave_album;
pub mod list;
pub mod members_of;
pub mod only_here;
pub mod rename_album;
pub mod set_cover;
pub mod succession_notes;
pub mod succession_texts;

use commands_core::prelude::*;

/// The album that the words after a command name, or else `--album`. `None`: the current one.
pub fn named_album(words: &[String], context: &Context<'_>) -> Result<Option<AlbumLabel>> {
    match ((!words.is_empty()).then(|| AlbumLabel::from(words.join(" "))), context.album_flag()) {
        (Some(named), Some(album)) if named != album => {
            let message = format!("two albums are named: {named} and {album}");
            Err(Failure::new(Code::Usage, message, "name one of them only"))
        }
        (named, _) => Ok(named.or_else(|| context.album())),
    }
}

/// Tells a member that the owner has deleted an album, and what they can do.
pub fn deletion_text(owner: &str, album: &str) -> String {
    format!(
        "{} deleted {}. Your copy stays. \0/export DIR saves its photos; free its disk space with \0/quitAlbum {}",
        shorten(owner, USER_NAME_COLUMNS),
        clean(album),
        as_argument(album)
    )
}

/// The album that a prompt is in, or without a label the current one. Each prompt keeps its own, so that nothing typed in another
/// window changes where a line goes. An album that the user has quit counts as none.
pub fn album_of_prompt(node: &Snapshot, label: Option<&str>) -> Option<AlbumId> {
    match label {
        Some(_) => node.album_id(label).ok().map(|id| node.followed(id)),
        None => node.current_album,
    }
}
