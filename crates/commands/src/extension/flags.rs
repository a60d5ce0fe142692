//! The flags that commands got after their structs were released, and the envelope in which they reach the node.

use clap::ArgMatches;
use clap::error::ErrorKind;
use serde::{Deserialize, Serialize};

use super::editing::{self, EditKind};
use super::rating::{self, RatingChoice};
use crate::registry::Request;

/// The id of the argument behind [`AddedFlags::room_of_all`].
pub(crate) const ROOM_OF_ALL: &str = "room-of-all";

/// The added flags of one typed command. A flag that was not given is not sent, so that only a node which would have to obey it
/// refuses it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct AddedFlags {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) rating: Option<RatingChoice>,
    /// `filter --show` or `filter --separate`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) edit: Option<EditKind>,
    /// `export --shown`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) shown: bool,
    /// `export --all-albums`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) tree: bool,
    /// Of `backup`, when `household remove --to` sends it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) moving_out: bool,
    /// `enter-album --yes`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) follow: bool,
    /// Of `remove-vault`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) only_copies: Option<OnlyCopies>,
    /// `--all-albums` of `storage` and `free-space`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) room_of_all: bool,
}

/// What `remove-vault` does about originals that only the vault has. Without this it refuses.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum OnlyCopies {
    /// It goes on, as `--yes` was given.
    GiveUp,
    /// It refuses, and changes nothing even if there are none.
    CheckOnly,
}

impl AddedFlags {
    /// Reads them from a parsed line.
    pub(crate) fn read(line: &ArgMatches) -> Result<Self, clap::Error> {
        let Some((command, matches)) = line.subcommand() else { return Ok(Self::default()) };

        // clap gives an error for a command that does not have the flag.
        let rating = matches.try_get_one::<RatingChoice>(rating::FLAG).ok().flatten().copied();

        // A link stores its selection, and an older program that opens the home would publish it without the flag.
        if rating.is_some() && matches!(command, "publish" | "published") {
            let why = "a published link cannot follow --rating; choose its photos by --min-rating or --tag";
            return Err(clap::Error::raw(ErrorKind::ValueValidation, why));
        }

        let edit = editing::read_edit_kind(command, matches);
        let shown = editing::read_shown(command, matches);
        let tree = command == "export" && matches.get_flag("all_albums");

        let says_yes = matches!(matches.try_get_one::<bool>("yes"), Ok(Some(true)));
        let only_copies =
            (says_yes && matches!(command, "remove-vault" | "removeVault")).then_some(OnlyCopies::GiveUp);

        let room_of_all = matches!(matches.try_get_one::<bool>(ROOM_OF_ALL), Ok(Some(true)));

        let follow = says_yes && matches!(command, "enter-album" | "enterAlbum");

        Ok(Self { follow, room_of_all, rating, edit, shown, tree, moving_out: false, only_copies })
    }

    /// Those that concern this request. One command may send several, as `browse` does for its list and for each key.
    pub(crate) fn meant_for(&self, request: &mut Request) -> Self {
        let mut flags = Self::default();
        if matches!(request, Request::EnterAlbum(_)) {
            flags.follow = self.follow;
        }
        if matches!(request, Request::Storage(_) | Request::TrustVault(_) | Request::FreeSpace(_)) {
            flags.room_of_all = self.room_of_all;
        }
        if matches!(request, Request::RemoveVault(_)) {
            flags.only_copies = self.only_copies;
        }

        if request.selection().is_some_and(|(_, select)| rating::is_awaited(select.min_rating)) {
            flags.rating = self.rating;
        }
        if matches!(request, Request::Filter(_) | Request::FilterNamed(_) | Request::FilterMany(_)) {
            flags.edit = self.edit;
        }
        if matches!(request, Request::Export(_) | Request::ExportZip(_)) {
            flags.shown = self.shown;
            flags.tree = self.tree;
        }

        flags
    }

    /// Whether a node that knows none of them does what they ask anyway.
    pub(crate) fn may_be_left_out(&self) -> bool {
        self.is_empty()
            || *self == Self { follow: true, ..Self::default() }
            || *self == Self { only_copies: Some(OnlyCopies::GiveUp), ..Self::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A request with its added flags. Whoever sends it can also read an [`super::ExtendedReply`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ExtendedRequest {
    pub(crate) flags: AddedFlags,
    pub(crate) request: Box<Request>,
}

impl Request {
    /// This request in an envelope, unless it is one already.
    pub(crate) fn with_flags(self, flags: AddedFlags) -> Request {
        match self {
            Request::Extended(_) => self,
            request => Request::Extended(ExtendedRequest { flags, request: Box::new(request) }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flag_of_a_later_release_is_refused() {
        let known = r#"{"extended":{"flags":{"rating":"none"},"request":"status"}}"#;
        let request: Request = serde_json::from_str(known).unwrap();
        assert_eq!(serde_json::to_string(&request).unwrap(), known);

        let error = serde_json::from_str::<Request>(&known.replace("rating", "mood")).unwrap_err();
        assert!(error.to_string().contains("unknown field `mood`"), "{error}");
    }
}
