//! The JSON keys that replies got after their structs were released, and the envelope in which they reach a door.

use messages::Failure;
use serde::{Deserialize, Serialize};
use terminal::Paint;

use super::kept::{FormerVault, KeptByAdder, OverLimit, RefusedAnswer};
use super::links::{SendingResult, StillShown, WaitingPhotos};
use super::succession::{FollowedAlbum, SuccessionNote};
use super::{ImageSafety, PersonsReport, SafetyCaution};
use crate::changes::overruled::OverruledWork;
use crate::changes::overruled::later_work::TouchedWork;
use crate::command::Show;
use crate::printing::json_line;
use crate::printing::page::Page;
use crate::registry::Reply;

/// Most refused answers that people are shown. `--json` has more.
const REFUSALS_SHOWN: usize = 10;

/// The added keys of one reply. `--json` prints those that are set after the reply's own.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AddedKeys {
    /// Of `status`, `peers` and the prompt: whether `offline` has cut all syncing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
    /// Of `status` and `add-vault`: what the counts of copies do not tell.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
    /// Of `status`, `fsck` and `storage` in the first home of a household: the other homes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<PersonsReport>,
    /// Of `peers`: the version of calotype that each device ran when it was linked last, by the device's id.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub program_versions: std::collections::BTreeMap<String, String>,
    /// Of `fsck`: the originals that the home is to keep and does not have.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing_originals: Vec<node::missing::MissingOriginal>,
    /// Of `status` and `list`: hand-overs and successors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub successions: Vec<SuccessionNote>,
    /// Of `enter-album`: what has changed, if it has followed the album instead of another.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub followed: Vec<FollowedAlbum>,
    /// Of the same: why it has only entered an album that claims to be a successor.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_followed: Option<String>,
    /// Of `enter-album` and `add-image`: that the user has followed an heir who was removed, or whom the owner did not name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heir_warning: Option<String>,
    /// Of `log`: the position of the first entry that is from an album which this one continues.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archived_from: Option<usize>,
    /// Of `why`: its replies in those albums.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<Reply>,
    /// Of `holders`: one for each of its images, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<ImageSafety>,
    /// Of `status`: the size of the files that are set aside.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_aside_bytes: Option<u64>,
    /// Of `purge` and `empty-trash`: the members whose computers set some of the images aside.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub set_aside_by: Vec<KeptByAdder>,
    /// Of `published` and `answers`: the files that wait beyond the limit of a link.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub over_limit: Vec<OverLimit>,
    /// Of the same: the files that were refused last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refused_answers: Vec<RefusedAnswer>,
    /// Of `backup`: the images whose originals this computer had lost, and has got back from the backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub given_back: Vec<String>,
    /// Of `vaults`: those from before an album was continued. Of `purge` and `purges`: those of them with purged files.
    /// Of the question of `purge`: those that would keep its files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_vaults: Vec<FormerVault>,
    /// Of `recover --vault`: how many different photos came, if `vault.photos` counts some of them more than once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub distinct_photos: Option<u64>,
    /// Of `recover --vault`: the people of the household who are back too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recovered_people: Vec<String>,
    /// Of `recover --vault`: the people who need their own words, each with the command that brings them back.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub people_to_recover: std::collections::BTreeMap<String, String>,
    /// Of `recover --vault`: the published links of the recovered accounts, in words. A vault does not have their keys.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links_left_behind: Vec<String>,
    /// Of `info`, `log`, `trash`, `held` and the question of `purge`: changes that do not show because of something done apart.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    /// Of `status`: how many of those are this user's, by album.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_shown: Vec<node::overruled::NotShown>,
    /// Of `undo`: the later work that it has touched.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub later_work: Vec<TouchedWork>,
    /// Of `undo`: whether the album shows the same values as before.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shows_the_same: bool,
    /// Of `add-image`: the name of an image that the album had already, and that has got a new entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub added_again: Option<String>,
    /// Of `status`: the albums in which photos of visitors wait for a member.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub waiting_photos: Vec<WaitingPhotos>,
    /// Of the commands that take photos out of an album: the published links that still show them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub still_shown: Vec<StillShown>,
    /// Of `web-space`: whether visitors can send, if that was tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sending: Option<Box<SendingResult>>,
    /// Of `filter`, `preview`, `apply` and `stage keep`: the photos in which `background` or `backdrop` has found no person.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nobody_found: Vec<String>,
    /// Of `filter`: the image that has the very bytes of the result, though it was not made of this photo.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub same_file_as: Option<String>,
    #[serde(flatten)]
    pub(crate) of_edits: Box<super::editing::EditKeys>,
    #[serde(flatten)]
    pub(crate) of_carrying: Box<super::carried::CarryKeys>,
    #[serde(flatten)]
    pub(crate) of_keepers: Box<super::kept::KeeperKeys>,
}

/// What people read for [`AddedKeys::nobody_found`].
pub(crate) fn nobody_note(photos: &[String]) -> String {
    let photos = terminal::human::list_names(photos, 5);
    format!("nobody was found in {photos}, or only somebody very small: nearly all was treated as background")
}

impl AddedKeys {
    /// What people read for [`AddedKeys::links_left_behind`].
    pub(crate) fn links_warning(&self) -> Option<String> {
        if self.links_left_behind.is_empty() {
            return None;
        }

        let links = self.links_left_behind.join("; ");
        Some(format!(
            "a vault does not bring published links back: {}. If their computer is lost, they stay online, and nobody \
             gets what visitors send: restore a backup, or delete their folders on the web space",
            terminal::clean::clean_uncut(&links)
        ))
    }

    /// Changes the page of the reply, so that people read what these keys say.
    fn amend(&self, page: &mut Page) {
        if self.offline {
            page.out.insert_str(0, "OFFLINE: this peer syncs with nobody\n");
            page.next = Some("/online".to_owned());
        }

        page.out.extend(self.followed.iter().map(FollowedAlbum::lines));
        if let Some(why) = &self.not_followed {
            page.notes += &format!("warning: it replaces no album, because {}\n", terminal::clean(why));
        }
        if let Some(warning) = &self.heir_warning {
            page.notes += &format!("warning: {}\n", terminal::clean::clean_uncut(warning));
        }
        for reply in &self.earlier {
            page.out += &format!("before that: {}", reply.as_show().page(Paint::Plain, None).out);
        }

        page.out.extend(self.set_aside_by.iter().map(KeptByAdder::line));
        page.out.extend(self.refused_answers.iter().rev().take(REFUSALS_SHOWN).map(RefusedAnswer::line));
        if !self.given_back.is_empty() {
            let names = terminal::human::list_names(&self.given_back, 10);
            page.out += &format!("copied back from the backup, as this computer had lost them: {names}\n");
        }

        if !self.recovered_people.is_empty() {
            page.out += &format!("also back: {}\n", terminal::human::list_names(&self.recovered_people, 10));
            page.notes += "each of their phones needs a new code: calotype household code NAME\n";
        }
        for (name, command) in &self.people_to_recover {
            let command = terminal::clean::clean_uncut(command);
            page.notes += &format!("only their own words bring {} back: {command}\n", terminal::clean(name));
        }

        page.notes.extend(self.links_warning().map(|warning| format!("warning: {warning}\n")));

        if !self.nobody_found.is_empty() {
            page.notes.push_str(&format!("{}\n", nobody_note(&self.nobody_found)));
        }

        page.notes.extend(self.still_shown.iter().map(StillShown::line));
        page.notes.extend(self.former_vaults.iter().map(FormerVault::line));
        if let Some(sending) = &self.sending {
            sending.amend(page);
        }

        self.of_edits.amend(page);
        self.of_carrying.amend(page);

        if let Some(name) = &self.same_file_as {
            page.out =
                format!("nothing was added: the result is the same file as {}\n", terminal::clean(name));
        }

        if let Some(name) = &self.added_again {
            // The summary and the line about the file would say that nothing was added, or give the entry's long name.
            let is_kept =
                |line: &&str| line.starts_with("  came along") || line.starts_with("  place removed");
            let details: String = page.out.split_inclusive('\n').filter(is_kept).collect();

            let shown = terminal::clean(name);
            page.out =
                format!("added {shown} again; it stays even if somebody has removed it meanwhile\n{details}");
            page.next = Some(format!("/why {}", terminal::as_argument(name)));
        }
    }

    /// Adds these keys to a line with one JSON object.
    pub(crate) fn add_to_json(&self, line: String) -> String {
        // The line of the keys is `{"schema":1,KEYS}`, and has no comma if none is set.
        let own_line = json_line::to_line(self);

        match (line.strip_suffix("}\n"), own_line.split_once(',')) {
            (Some(beginning), Some((_, keys))) => format!("{beginning},{keys}"),
            _ => line,
        }
    }
}

/// A reply with its added keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ExtendedReply {
    pub(crate) keys: AddedKeys,
    pub(crate) reply: Box<Reply>,
}

impl Reply {
    /// This reply with added keys. It stays as it is if none of them is set.
    pub(crate) fn with_keys(self, keys: AddedKeys) -> Reply {
        if keys == AddedKeys::default() {
            return self;
        }

        Reply::Extended(ExtendedReply { keys, reply: Box::new(self) })
    }

    /// This reply with further added keys.
    #[doc(hidden)]
    pub fn change_keys(self, change: impl FnOnce(&mut AddedKeys)) -> Reply {
        let mut keys = self.added_keys();
        change(&mut keys);
        self.without_keys().with_keys(keys)
    }

    /// The added keys that this reply has.
    #[doc(hidden)]
    pub fn added_keys(&self) -> AddedKeys {
        match self {
            Reply::Extended(extended) => extended.keys.clone(),
            _ => AddedKeys::default(),
        }
    }

    /// The reply as it was released.
    #[doc(hidden)]
    pub fn without_keys(self) -> Reply {
        match self {
            Reply::Extended(extended) => extended.reply.without_keys(),
            reply => reply,
        }
    }
}

impl Show for ExtendedReply {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let mut page = self.reply.as_show().page_with_keys(&self.keys, paint, columns);
        self.keys.amend(&mut page);
        page
    }

    fn details(&self) -> Option<String> {
        self.reply.as_show().details()
    }

    fn shortfall(&self) -> Option<Failure> {
        self.reply.as_show().shortfall()
    }

    fn warning(&self) -> Option<String> {
        self.reply.as_show().warning()
    }

    fn names_commands(&self) -> bool {
        self.reply.as_show().names_commands()
    }

    fn new_album_name(&self) -> Option<&str> {
        self.reply.as_show().new_album_name()
    }

    fn undo_id(&self) -> Option<&str> {
        self.reply.as_show().undo_id()
    }
}
