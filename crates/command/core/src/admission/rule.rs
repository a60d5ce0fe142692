//! The gate's rule: what happens to a photo that comes a certain way into an album with a certain audience. It is pure.

use crate::entrances::{Agreement, Feed};
use crate::prelude::*;

/// How photos come to an album. It has no default, so that each new way has to be thought about here.
#[derive(Debug, Clone)]
pub enum Way {
    /// Files that the user has named. Some may lie in these libraries of other programs, which also hold hidden and deleted photos.
    Files { libraries: BTreeSet<PathBuf> },
    /// Files that the user's browser sends. They come in many batches, so the user cannot be asked about them.
    Upload,
    /// Files that a guest or a visitor sends.
    Outsider,
    /// Files that come by themselves, with the yes that the user has given for that.
    Feed(Feed, Agreement),
    /// From another album.
    Copy { from: AlbumId },
    /// A file that has to stay as it is: one from the trash, or one that is named by its hash.
    Unchanged(AlbumChoice),
    /// Made of the album's own photos, or written once more: for a successor, or for a revoked computer.
    Within,
}

/// Who has chosen the album to which a photo returns.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AlbumChoice {
    #[default]
    User,
    /// The program, and the user has seen that album beside the photo.
    Shown,
    /// The program. The user has named only the photo.
    Guessed,
}

/// Who besides the user has the photos of an album, or will get them without a further question.
#[derive(Debug, Clone, Default)]
pub(super) struct Viewers {
    pub members: BTreeSet<UserId>,
    pub has_open_invitation: bool,
    /// Links and TVs. They withhold by themselves what a box covers.
    pub has_outsiders: bool,
}

impl Viewers {
    fn can_open_originals(&self) -> bool {
        !self.members.is_empty() || self.has_open_invitation
    }

    fn is_anybody(&self) -> bool {
        self.can_open_originals() || self.has_outsiders
    }

    fn are_all_among(&self, members: &BTreeSet<UserId>) -> bool {
        self.members.is_subset(members) && !self.has_open_invitation && !self.has_outsiders
    }
}

/// What is done about something that the user may not want others to see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Remedy {
    /// Nobody would see more, or an earlier step has dealt with it.
    None,
    /// The photo enters without it.
    Remove,
    Ask,
    /// The photo does not enter.
    KeepOut,
}

/// The remedy for each such thing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Terms {
    /// The place at which a photo was taken.
    pub place: Remedy,
    /// A part that another album covers with a box.
    pub covered_part: Remedy,
    /// A photo that may be hidden in the library of another program.
    pub library: Remedy,
    /// The user's comments.
    pub comments: Remedy,
    /// A photo that the user may have meant to restore elsewhere.
    pub guessed_album: Remedy,
}

impl Terms {
    pub(super) const NONE: Terms = Terms {
        place: Remedy::None,
        covered_part: Remedy::None,
        library: Remedy::None,
        comments: Remedy::None,
        guessed_album: Remedy::None,
    };

    /// `source_members` are the other members of the album from which a copy comes.
    pub(super) fn of(
        way: &Way,
        viewers: &Viewers,
        source_members: &BTreeSet<UserId>,
        strip_gps: bool,
    ) -> Terms {
        if !viewers.is_anybody() {
            return Terms::NONE;
        }
        let remedy_if = |is_needed: bool, remedy: Remedy| if is_needed { remedy } else { Remedy::None };
        let for_covered_part = |remedy: Remedy| remedy_if(viewers.can_open_originals(), remedy);

        match way {
            // An import removes the place as it reads a file, whoever sees the album.
            Way::Files { .. } => {
                Terms { covered_part: for_covered_part(Remedy::KeepOut), library: Remedy::Ask, ..Terms::NONE }
            }
            Way::Upload | Way::Feed(..) => Terms {
                covered_part: for_covered_part(Remedy::KeepOut),
                library: Remedy::KeepOut,
                ..Terms::NONE
            },
            Way::Copy { .. } => Terms {
                // The command has asked already if the album has members (`Command::REVEALS`). It knows of no invitations.
                covered_part: remedy_if(
                    viewers.has_open_invitation && viewers.members.is_empty(),
                    Remedy::Ask,
                ),
                place: remedy_if(strip_gps && !viewers.are_all_among(source_members), Remedy::Remove),
                comments: remedy_if(source_members.is_empty(), Remedy::Remove),
                ..Terms::NONE
            },
            Way::Unchanged(choice) => Terms {
                place: remedy_if(strip_gps, Remedy::Ask),
                covered_part: for_covered_part(Remedy::Ask),
                guessed_album: remedy_if(*choice != AlbumChoice::User, Remedy::Ask),
                ..Terms::NONE
            },
            // An outsider's file is their own, and a refusal would tell them about the user's other albums.
            Way::Outsider | Way::Within => Terms::NONE,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COPY: Way = Way::Copy { from: AlbumId([0; 32]) };

    fn users(numbers: &[u8]) -> BTreeSet<UserId> {
        numbers.iter().map(|number| UserId([*number; 32])).collect()
    }

    fn members(numbers: &[u8]) -> Viewers {
        Viewers { members: users(numbers), ..Viewers::default() }
    }

    fn users_own_ways() -> [Way; 5] {
        [
            Way::Files { libraries: BTreeSet::new() },
            Way::Upload,
            Way::Feed(Feed::Automatic, Agreement::default()),
            COPY,
            Way::Unchanged(AlbumChoice::Guessed),
        ]
    }

    #[test]
    fn a_private_album_takes_everything_unasked() {
        for way in users_own_ways() {
            assert_eq!(Terms::of(&way, &Viewers::default(), &users(&[]), true), Terms::NONE, "{way:?}");
        }
    }

    #[test]
    fn an_open_invitation_counts_as_a_member() {
        let invited = Viewers { has_open_invitation: true, ..Viewers::default() };

        for way in users_own_ways() {
            let terms = |viewers: &Viewers| Terms::of(&way, viewers, &users(&[]), true);
            let covered_part = terms(&invited).covered_part;

            assert_ne!(covered_part, Remedy::None, "{way:?}");
            assert_eq!(terms(&invited), Terms { covered_part, ..terms(&members(&[1])) }, "{way:?}");
        }
    }

    #[test]
    fn a_copy_loses_its_place_only_if_somebody_would_get_it_who_has_not_got_it() {
        let with_link = Viewers { has_outsiders: true, ..members(&[1]) };

        for (viewers, source_members, strip_gps, remedy) in [
            (members(&[1]), users(&[]), true, Remedy::Remove),
            (members(&[1, 2]), users(&[1]), true, Remedy::Remove),
            (with_link, users(&[1]), true, Remedy::Remove),
            (members(&[1]), users(&[1, 2]), true, Remedy::None),
            (members(&[1]), users(&[]), false, Remedy::None),
        ] {
            assert_eq!(Terms::of(&COPY, &viewers, &source_members, strip_gps).place, remedy, "{viewers:?}");
        }
    }

    #[test]
    fn only_the_comments_of_a_private_album_stay_behind() {
        let comments =
            |source_members| Terms::of(&COPY, &members(&[1]), &users(source_members), false).comments;

        assert_eq!(comments(&[]), Remedy::Remove);
        assert_eq!(comments(&[2]), Remedy::None);
    }

    #[test]
    fn a_covered_photo_enters_an_album_that_only_links_show() {
        let with_link = Viewers { has_outsiders: true, ..Viewers::default() };

        for way in users_own_ways() {
            assert_eq!(Terms::of(&way, &with_link, &users(&[]), true).covered_part, Remedy::None, "{way:?}");
        }
    }
}
