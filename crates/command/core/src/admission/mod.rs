//! The gate through which every photo enters an album: [`admit`].
//!
//! What the members of an album have got cannot be taken back. So the gate looks at who sees the album, and then removes, keeps out or
//! asks about what the user may not want them to see. An edit that brings a new file into an album is written only with an
//! [`Admitted`], and nothing but the gate makes one.
//!
//! | module | job |
//! |---|---|
//! | `rule` | says what is done about places, boxes, comments and libraries, for each way in and each audience |
//! | `covered` | finds the files of which another album covers a part |
//! | `places` | finds the files that tell their place, and stores copies without it |
//! | `doubts` | asks the user |
//! | `sharing` | asks about what has entered earlier, before an album gets a wider audience |

mod covered;
mod doubts;
mod places;
mod rule;
mod sharing;

use node::invitations::links::open_seats;

pub use self::places::Twin;
pub use self::rule::{AlbumChoice, Way};
use self::rule::{Remedy, Terms, Viewers};
pub use self::sharing::{require_yes_to_places, require_yes_to_trash};
use crate::arrivals::{Admitted, Arrival};
use crate::edits::PlannedEdit;
use crate::entrances::{AlbumAudience, other_members};
use crate::prelude::*;
use crate::reveals::Doubt;

/// On which terms some photos may enter an album.
pub struct Admission {
    /// For the edit that writes them.
    pub admitted: Admitted,
    /// The files that stay out, each with the reason.
    pub kept_out: BTreeMap<BlobHash, Failure>,
    /// The files that enter without their place, each with the file that enters instead.
    pub twins: BTreeMap<BlobHash, Twin>,
    /// Whether the notes about places go along.
    pub takes_places: bool,
    /// Whether the user's comments go along, unless the user has said which do.
    pub takes_comments: bool,
}

/// Decides on which terms these files enter an album. A caller that has long work before it may first ask without any files.
///
/// Errors: a question, if the user has to agree first; `busy` if the files of a feed have to wait for such a yes.
pub async fn admit(node: &Handle, id: AlbumId, way: &Way, arrivals: Vec<Arrival>) -> Result<Admission> {
    if let Way::Feed(feed, agreement) = way {
        agreement.require(*feed, node, id).await?;
    }
    let (terms, arrivals) = terms_for_new_files(node, id, way, arrivals).await?;
    let (mut kept_out, mut twins, mut doubts) = (BTreeMap::new(), BTreeMap::new(), Vec::new());

    // 1. Photos that another program may hide.
    if let (Remedy::Ask, Way::Files { libraries }) = (terms.library, way) {
        doubts.extend(libraries.iter().map(|folder| Doubt::Library { folder: folder.display().to_string() }));
    }
    if terms.library == Remedy::KeepOut {
        let of_libraries = arrivals.iter().filter(|arrival| arrival.is_from_library);
        kept_out.extend(of_libraries.map(|arrival| (arrival.image.hash, library_refusal())));
    }

    // 2. Parts that other albums cover.
    if terms.covered_part == Remedy::Ask {
        doubts.extend(Box::pin(covered::doubts(node, id, &arrivals)).await?);
    } else if terms.covered_part == Remedy::KeepOut {
        let covering = Box::pin(covered::covering_albums(node, id, &arrivals)).await?;
        kept_out.extend(covering.iter().map(|(file, album)| (*file, covered::refusal(album))));
    }

    // 3. Places.
    if terms.place == Remedy::Remove {
        twins = Box::pin(places::store_twins(node, &arrivals)).await?;
    } else if terms.place == Remedy::Ask {
        doubts.extend(Box::pin(places::doubts(node, &arrivals)).await);
    }

    // 4. Photos that may be meant for another album.
    if let (Remedy::Ask, Way::Unchanged(choice)) = (terms.guessed_album, way) {
        let (choice, arrivals) = (*choice, arrivals.clone());
        doubts
            .extend(node.read_snapshot(move |node| doubts::about_album(node, id, choice, &arrivals)).await??);
    }

    // 5. An heir who was removed. An undo that brings no file back gives them nothing.
    if !(arrivals.is_empty() && matches!(way, Way::Unchanged(_))) {
        let way = way.clone();
        doubts.extend(node.with(move |node| doubts::about_heir(node, id, &way)).await??);
    }
    Box::pin(doubts::require_yes(node, id, doubts)).await?;

    let entering =
        arrivals.iter().map(|arrival| arrival.image.hash).filter(|file| !kept_out.contains_key(file));
    let files = entering.map(|file| twins.get(&file).map_or(file, |twin| twin.hash)).collect();
    Ok(Admission {
        admitted: Admitted::new(id, files),
        kept_out,
        twins,
        takes_places: terms.place == Remedy::None,
        takes_comments: terms.comments == Remedy::None,
    })
}

/// [`admit`], for the files that a planned edit brings into its album.
pub async fn admit_edit(node: &Handle, way: &Way, edit: PlannedEdit) -> Result<PlannedEdit> {
    let arrivals = edit.arrivals().to_vec();
    let admission = Box::pin(admit(node, edit.album(), way, arrivals)).await?;
    Ok(edit.with(admission.admitted))
}

/// Also returns the arrivals on which the terms bear. A file that the album has already shows nobody anything new.
async fn terms_for_new_files(
    node: &Handle,
    id: AlbumId,
    way: &Way,
    mut arrivals: Vec<Arrival>,
) -> Result<(Terms, Vec<Arrival>)> {
    let strip_gps = node.strip_gps.is_on().await;
    let way = way.clone();

    let decide = move |node: &mut Node| {
        let album = album_here(node, id)?;
        let source_members = match way {
            Way::Copy { from } => other_members(album_here(node, from)?, node.user()).collect(),
            _ => BTreeSet::new(),
        };
        let terms = Terms::of(&way, &viewers_of(node, album, &way), &source_members, strip_gps);

        if terms != Terms::NONE {
            arrivals.retain(|arrival| !album.has_file(&arrival.image.hash));
        }
        Ok((terms, arrivals))
    };
    node.with(decide).await?
}

fn viewers_of(node: &Node, album: &Album, way: &Way) -> Viewers {
    let links = match way {
        // A link for chosen photos gets no new ones, but it shows one again that comes back.
        Way::Unchanged(_) => AlbumAudience::of(node, album).links,
        _ => AlbumAudience::of_new_photos(node, album).links,
    };
    Viewers {
        members: other_members(album, node.user()).collect(),
        has_open_invitation: !open_seats(node, album).is_empty(),
        has_outsiders: links.iter().any(|link| !link.is_ending),
    }
}

fn library_refusal() -> Failure {
    let why = "it is from the library of another program, where it may be hidden or deleted, and others see this album";
    Failure::new(
        Code::Usage,
        why,
        "add the library to a private album, and copy the photos that are to be shared",
    )
}
