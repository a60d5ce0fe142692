//! Shows the reply of `held` as text. It lists the commands that are on hold in an album: they have no effect, because their
//! authors had no right to them. Each author gets a heading with sums, and each command two lines: what it does, and why it
//! is on hold.

use super::{HeldAct, HeldEntry, HeldList};
use commands_core::changes::effects::effects_text;
use commands_core::changes::overruled::OverruledWork;
use commands_core::common::held_work::LostInvitation;
use commands_core::prelude::*;

pub(super) const ONLY_BY_ID: &str = "a thief may have used the revoked computer, so a change that lets somebody in, or that adds \
                                     a photo which was purged there, is accepted only by its id";

impl Show for HeldList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album act held dropped"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let album = clean(&self.album);
        let words: BTreeMap<_, _> = self.overruled.iter().map(|work| (&work.command, work)).collect();
        let mut out = String::new();
        for group in self.held.chunk_by(|a, b| a.user_id == b.user_id) {
            let user = paint.bold(&shorten(&group[0].user, 60));
            out.push_str(&format!("{user}: {}\n", describe_content(group)));
            out.extend(
                group.iter().map(|entry| entry_lines(entry, words.get(&entry.id).copied(), self, paint)),
            );
        }
        let commands = |count| human::count(count, "command", "commands");
        let commands_text = commands(self.held.len() as u64);
        let (mut notes, next) = match self.act {
            HeldAct::List => {
                let mut notes = String::new();
                if self.held.is_empty() {
                    notes = format!("nothing is on hold in {album}\n");
                }
                if self.dropped > 0 {
                    let dropped = commands(self.dropped);
                    notes.push_str(&format!(
                        "{dropped} dropped on this computer; \0/held --all lists them too\n"
                    ));
                }
                let is_accepted_by_name =
                    |entry: &&HeldEntry| entry.accept.is_some() && !self.only_by_id.contains(&entry.id);
                let next = self.held.iter().find(is_accepted_by_name).map(|entry| {
                    let who = terminal::quote_if_needed(&entry.user);
                    format!("\0/held accept {who}, \0/held drop {who}")
                });
                (notes, next)
            }
            HeldAct::Accept => {
                let count_left = self.held.iter().filter(|entry| entry.state != "accepted").count() as u64;
                let notes = match count_left {
                    0 => format!("accepted {commands_text} of {album}, for everybody\n"),
                    count => format!("{} still on hold, for the reasons above\n", commands(count)),
                };
                (notes, None)
            }
            HeldAct::Drop => (
                format!(
                    "{commands_text} of {album} dropped on this computer; others still have them, and \0/held accept brings them back\n"
                ),
                Some("\0/held --all".to_owned()),
            ),
        };

        if let Some(id) = self.only_by_id.first().filter(|_| self.act != HeldAct::Drop) {
            notes += &format!("{ONLY_BY_ID}; if you trust it: \0/held accept {}\n", human::short_id(id));
        }
        if !self.edited_meanwhile.is_empty() && self.act != HeldAct::Drop {
            let photos = human::list_names(&self.edited_meanwhile, 6);
            notes += &format!(
                "the album keeps another edit of {photos}, without what the revoked computer has cropped or hidden; make that edit again\n"
            );
        }
        for (text, advice) in self.lost_invitations.iter().map(LostInvitation::text_and_advice) {
            notes += &format!("{text}; {advice}\n");
        }
        Page { out, notes, next }
    }
}

/// `2 images, 1 rating`
fn describe_content(entries: &[HeldEntry]) -> String {
    let sum = |count_of: fn(&HeldEntry) -> u64| entries.iter().map(count_of).fold(0, u64::saturating_add);
    let kinds = [
        (sum(|entry| entry.images), "file", "files"),
        (sum(|entry| entry.ratings), "rating", "ratings"),
        (sum(|entry| entry.chat), "chat line", "chat lines"),
        (sum(|entry| entry.removals), "removal", "removals"),
        (sum(|entry| entry.members), "change of members", "changes of members"),
        (sum(|entry| entry.other), "other thing", "other things"),
    ];
    let present = kinds.into_iter().filter(|(count, ..)| *count > 0);
    let parts: Vec<String> = present.map(|(count, one, many)| human::count(count, one, many)).collect();
    parts.join(", ")
}

fn entry_lines(entry: &HeldEntry, words: Option<&OverruledWork>, list: &HeldList, paint: Paint) -> String {
    let time = entry.at.as_deref().map(terminal::time::date_and_time).unwrap_or_default();
    let names = match entry.names.len() {
        0 => String::new(),
        _ => format!(": {}", human::list_names(&entry.names, 3)),
    };
    let mark = match entry.state.as_str() {
        "accepted" => " (accepted)",
        "dropped" => " (dropped on this computer)",
        _ if list.only_by_id.contains(&entry.id) => " (only by its id)",
        _ => "",
    };
    let (id, what) = (human::short_id(&entry.id), describe_content(std::slice::from_ref(entry)));
    let why = format!("{:12}{}\n", "", shorten(&entry.why, REASON_COLUMNS));
    let effects = list.did.get(&entry.id).filter(|effects| !effects.is_empty());
    let what = match (effects, words) {
        (Some(effects), _) => effects_text(effects),
        (None, Some(words)) if entry.images + entry.removals == 0 => {
            let photo = words.name.as_ref().map(|name| format!("{}: ", shorten(name, IMAGE_NAME_COLUMNS)));
            photo.unwrap_or_default() + &words.short_text()
        }
        _ => what,
    };
    let line = format!("  {id}  {:<16}  {what}{names}{mark}\n", clean(&time));
    line + &paint.dim(&why)
}
