//! Reads the history of an album for people, for `log`, `undo`, `why`, `held` and the gallery. The album itself has only ids and
//! hashes; here they become names and sentences.
//!
//! The history is a list of commands: each is what one user did at one go, in one or several signed edits (ops). The album
//! says what a command did as `Deed`s, which become the [`Effect`]s of a [`LogEntry`]. A command is on hold (`held`) if its
//! author had no right to it: it is kept, but has no effect.

use super::photo_counts::count_photos;
use crdt::history::{Command, Deed, Entry, Held, HeldReason};
use crdt::revoked_work::open_commands;
use crdt::story::HistoryNames;
use crdt::undo::Removals;
use crdt::{FactId, Found};
use node::images::view::ambiguous_name_failure;
use node::photos::{PhotoCount, Photos};

use crate::changes::effects::{Effect, ImageNames, LogEntry, NamedImage, PurgedNames, RemovedEntry};
use crate::changes::notes::Notes;
use crate::changes::summaries::{self, Summary};
use crate::prelude::*;
use crate::selection::image_choice::{files_ever_named, removed_image_named};

/// How a fact begins that lists what was removed in an old album. Only a carrying writes these, before all else.
const TOMBSTONES: &str = r#"{"kind":"chat","ended":"#;

/// Turns commands of an album's history into log entries with names.
pub struct HistoryReader<'a> {
    node: &'a Snapshot,
    pub album: &'a Album,
    removals: Removals<'a>,
    photos: Photos<'a>,
    image_names: HistoryNames<'a>,
    /// Names that were looked up already.
    names: BTreeMap<UserId, String>,
    /// The held commands that were not written again. Finding them may read the whole album, so it waits until one is described.
    still_held: Option<BTreeSet<CommandId>>,
    /// Whether the ratings of many images are summed up.
    pub is_brief: bool,
    /// Whether files and notes stay in the order in which they were written, as scripts expect. Otherwise those of photos come first.
    pub keeps_order: bool,
    /// The summaries of the large commands that were read in brief and had none.
    new_summaries: Vec<(CommandId, Summary)>,
}

impl<'a> HistoryReader<'a> {
    pub fn new(node: &'a Snapshot, album: &'a Album) -> Self {
        HistoryReader {
            node,
            album,
            removals: Removals::of(album),
            photos: Photos::of_history(node, album),
            image_names: HistoryNames::of(album),
            names: BTreeMap::new(),
            still_held: None,
            is_brief: false,
            keeps_order: false,
            new_summaries: Vec::new(),
        }
    }

    /// The name of a user.
    pub fn name(&mut self, user: &UserId) -> String {
        self.names.entry(*user).or_insert_with(|| self.node.name_of(user)).clone()
    }

    /// Describes a command. The names of rated images are missing: see [`HistoryReader::fill_rated_names`].
    pub fn entry(&mut self, command: &Command) -> LogEntry {
        LogEntry {
            id: command.id.hex(),
            user: self.name(&command.user),
            guest: self.album.guest_in(command).map(node::guests::guest_name),
            device: command.device.hex(),
            lamport: command.lamport,
            at: self.stated_time(&command.id, command.at),
            seen: None,
            did: self.effects_of(command),
            held: command.held.map(|Held { ops, reason }| {
                let part = if ops < command.op_count() { "in part: " } else { "" };
                let is_repeated = reason == HeldReason::Revoked && !self.is_still_held(&command.id);
                let remark = if is_repeated { "; it was written again" } else { "" };
                format!("{part}{}{remark}", self.reason(&command.user, reason))
            }),
            undoes: command.undoes.map(|id| id.hex()),
            undone_by: command.undone_by.map(|id| id.hex()),
        }
    }

    fn is_still_held(&mut self, command: &CommandId) -> bool {
        let find = || open_commands(self.album).iter().map(|command| command.id).collect();
        self.still_held.get_or_insert_with(find).contains(command)
    }

    /// The time at which an op was written, RFC 3339, given the time in its first fact. `None` if the op does not say.
    pub fn stated_time(&self, op: &CommandId, time_in_fact: Option<u64>) -> Option<String> {
        time_in_fact.filter(|_| !self.album.repeats_entry(op)).map(rfc3339)
    }

    /// Whether a command has carried something here from an old album. `entry` is its description.
    pub fn is_inherited(&self, command: &Command, entry: &LogEntry) -> bool {
        let album = self.album;
        if album.continues().is_none() || command.undoes.is_some() {
            return false;
        }

        let first_text = album.op(&command.id).and_then(|op| op.fact_text(0));
        if first_text.is_some_and(|text| text.starts_with(TOMBSTONES)) {
            return true;
        }

        // The first fact of any other carrying op is the label that names the author of the others.
        let second_fact = album.op(&command.id).map(|op| FactId {
            actor: op.header.actor,
            seq: op.header.first.saturating_add(1),
            header: command.id,
        });
        if second_fact.is_some_and(|id| album.is_inherited(&id)) {
            return true;
        }

        let first_added = entry.did.iter().find_map(|effect| match effect {
            Effect::Added(names) => names.images.first(),
            _ => None,
        });
        let Some(image) = first_added else { return false };
        let file = image.hash.0;

        // While the album has that entry, a large command need not be read again.
        for view in album.images_of_blob(&file) {
            if dot_of_fact(&view.id) == image.dot {
                return album.is_inherited(&view.id);
            }
        }

        album.deeds_in_brief(command).iter().any(|deed| match deed {
            Deed::Added { images, .. } => images.iter().any(|image| album.is_inherited(&image.id)),
            _ => false,
        })
    }

    /// Takes the summaries that are worth storing.
    pub fn take_new_summaries(&mut self) -> Vec<(CommandId, Summary)> {
        std::mem::take(&mut self.new_summaries)
    }

    fn effects_of(&mut self, command: &Command) -> Vec<Effect> {
        if self.removals.undoes_only_twins(command) {
            return Vec::new();
        }

        if !self.is_brief {
            let mut deeds = as_people_see(self.album.deeds(command));

            return self.effects_of_deeds(command, &mut deeds);
        }
        if let Some(effects) = summaries::read_effects(self.node, self.album, &self.image_names, command) {
            return effects;
        }

        let mut deeds = as_people_see(self.album.deeds_in_brief(command));

        let effects = self.effects_of_deeds(command, &mut deeds);
        if let Some(summary) = Summary::of(command, &deeds, &effects)
            && !summaries::has_purged_notes(self.album, &effects)
        {
            self.new_summaries.push((command.id, summary));
        }
        effects
    }

    /// The undo of a repeated add removes and writes entries of a photo that stays. That photo has neither gone nor come back.
    fn leave_out_staying(&self, command: &Command, staying: &BTreeSet<BlobHash>, deeds: &mut Vec<Deed>) {
        deeds.retain_mut(|deed| {
            let is_removal = matches!(deed, Deed::Removed { .. });
            let (Deed::Restored { images, count } | Deed::Removed { images, count }) = deed else {
                return true;
            };
            if staying.is_empty() || images.iter().all(|image| image.version.is_some()) {
                return true;
            }

            let is_complete = images.len() == *count;
            images.retain(|image| !staying.contains(&image.hash));
            *count = match is_complete {
                true => images.len(),
                false => self.album.entries_of_command(command, is_removal, staying).len(),
            };
            *count > 0
        });
    }

    /// The lists of the deeds are sorted as those of the effects are.
    fn effects_of_deeds(&mut self, command: &Command, deeds: &mut Vec<Deed>) -> Vec<Effect> {
        let staying = self.removals.left_in_place_by(command);
        self.leave_out_staying(command, &staying, deeds);

        let counts = match self.keeps_order {
            true => count_photos(&self.photos, self.album, command, &staying, &mut deeds.clone()),
            false => count_photos(&self.photos, self.album, command, &staying, deeds),
        };

        let effect = |(deed, photos): (&Deed, PhotoCount)| match deed {
            Deed::Limited { user, .. } if node::albums::confirms_quit(self.album, command) => {
                Effect::MemberQuit { user: self.name(user) }
            }
            deed => self.effect(deed.clone(), photos),
        };
        deeds.iter().zip(counts).map(effect).collect()
    }

    /// Turns what the album says about a command into an effect with names.
    fn effect(&mut self, deed: Deed, photos: PhotoCount) -> Effect {
        let image_names = |images: Vec<Entry>, count| ImageNames {
            count: count as u64,
            photos,
            images: images.into_iter().map(|entry| named_image(&self.image_names, entry)).collect(),
        };
        let purged_names = |files: Vec<BlobHash>, count| {
            let image =
                |file: &BlobHash| RemovedEntry { name: String::new(), hash: file.into(), is_version: false };
            PurgedNames { count: count as u64, photos, images: files.iter().map(image).collect() }
        };
        match deed {
            Deed::Purged { files, count } => Effect::Purged(purged_names(files, count)),
            Deed::CalledBack { files, count } => Effect::CalledBack(purged_names(files, count)),
            Deed::Expiry { after } => Effect::Expiry { after: after.map(|ms| ms / 1000) },
            Deed::Created { name } => Effect::Created { name },
            Deed::Added { images, count } => Effect::Added(image_names(images, count)),
            Deed::Restored { images, count } => Effect::Restored(image_names(images, count)),
            Deed::Removed { images, count } => Effect::Removed(image_names(images, count)),
            Deed::Rated { image, stars, before } => {
                Effect::Rated { name: String::new(), hash: image.into(), stars, before, count: None, photos }
            }
            Deed::RatedMany { image, stars, count } => Effect::Rated {
                name: String::new(),
                hash: image.into(),
                stars,
                before: None,
                count: Some(count as u64),
                photos,
            },
            Deed::Noted { field, notes, count, is_taken_back } => {
                let notes = Notes {
                    field,
                    count: count as u64,
                    photos,
                    notes: notes.into_iter().map(Into::into).collect(),
                };
                if is_taken_back { Effect::Unnoted(notes) } else { Effect::Noted(notes) }
            }
            Deed::Renamed { name } => Effect::Renamed { name },
            // Only the grant itself may have the name of somebody whose invitation is on hold.
            Deed::Granted { user, role, name } if self.node.stated_name(&user).is_none() => {
                let user = self.node.display_name(&user, crdt::name::clean_for_display(&name));
                Effect::MemberAdded { user, role: role.to_string() }
            }
            Deed::Granted { user, role, .. } => {
                Effect::MemberAdded { user: self.name(&user), role: role.to_string() }
            }
            Deed::Limited { user, role } => {
                Effect::MemberChanged { user: self.name(&user), role: role.to_string() }
            }
            Deed::Accepted { ops } => Effect::Accepted { ops },
            Deed::Revoked { device } => Effect::Revoked { device: device.hex() },
            Deed::Vault { name, is_set } => Effect::Vault { name, set: is_set },
            Deed::Link { is_open } => Effect::Link { open: is_open },
            Deed::Other { count } => Effect::Other { count: count as u64 },
        }
    }

    /// Fills in the names of rated, noted and purged images, since such facts have only the file's hash. It may read the whole album, so call
    /// it once for all entries.
    pub fn fill_rated_names(&self, entries: &mut [LogEntry]) {
        // The hash of each rated file, and where its name belongs.
        let mut rated_files = Vec::new();
        for effect in entries.iter_mut().flat_map(|entry| &mut entry.did) {
            match effect {
                Effect::Rated { name, hash, .. } => rated_files.push((hash.0, name)),
                Effect::Purged(names) | Effect::CalledBack(names) => {
                    let images = names.images.iter_mut();
                    rated_files.extend(images.map(|it| (it.hash.0, &mut it.name)));
                }
                // The name that an image has now may be a later one.
                Effect::Noted(notes) if notes.field == crdt::note::Field::Name => {
                    notes.notes.iter_mut().for_each(|note| note.name.clone_from(&note.key));
                }
                Effect::Noted(notes) | Effect::Unnoted(notes) => {
                    let notes = notes.notes.iter_mut();
                    rated_files.extend(notes.filter_map(|it| Some((it.hash?.0, &mut it.name))));
                }
                _ => {}
            }
        }
        if rated_files.is_empty() {
            return;
        }
        let names_by_hash = self.album.names_of(&rated_files.iter().map(|(hash, _)| *hash).collect());
        for (hash, name) in rated_files {
            let known_name = names_by_hash.get(&hash).cloned();
            *name = known_name.unwrap_or_else(|| hash.hex()[..8].to_owned());
        }
    }

    /// Says why an op of this user is on hold.
    pub fn reason(&self, user: &UserId, reason: HeldReason) -> String {
        node::news::why_held(self.node, user, reason)
    }
}

fn named_image(names: &HistoryNames<'_>, entry: Entry) -> NamedImage {
    let (version_of, recipe) = entry.version.unzip();
    NamedImage {
        name: names.name(&entry.id).unwrap_or(entry.name),
        hash: entry.hash.into(),
        dot: dot_of_fact(&entry.id),
        version_of: version_of.map(Hex::from),
        recipe,
    }
}

/// Identifies an element of the album (a fact) in JSON, by its dot: the device that wrote it, and its number there.
pub fn dot_of_fact(id: &FactId) -> (String, u64) {
    (id.actor.to_string(), id.seq)
}

/// Finds the image that a name means or once meant: in the album, in the trash, or on hold. Returns the name that it shows
/// under now, and its hash.
pub fn find_past_image(album: &Album, name: &str) -> Result<(String, BlobHash)> {
    match image_named(album, name) {
        Err(failure) if failure.code == Code::NotFound => {}
        view => return view.map(|view| (view.name, view.image.hash)),
    }
    let removed_images = album.gone();
    match removed_image_named(&removed_images, name) {
        Found::One(view) => return Ok((view.name.clone(), view.image.hash)),
        Found::Ambiguous(views) => {
            let names = views.into_iter().map(|view| view.name.clone());
            return Err(ambiguous_name_failure(name, names.collect()));
        }
        Found::None => {}
    }
    // What is on hold or purged is in neither, and nor is an earlier name.
    if let [(hash, name)] =
        &crate::changes::purged::purged_named(&crate::changes::purged::purged_images(album), name)[..]
    {
        return Ok((name.clone(), *hash));
    }

    let found = Vec::from_iter(album.names_of(&files_ever_named(album, name)));
    match &found[..] {
        [(hash, present_name)] => Ok((present_name.clone(), *hash)),
        [] => {
            let present_names = album.images().map(|view| view.name);
            let removed_names = removed_images.into_iter().map(|view| view.name);
            let names: Vec<String> = present_names.chain(removed_names).collect();
            let list_hint = "\0/getImages lists what is here, \0/trash what was removed";
            let hint = node::images::view::similar_image_hint(name, names, list_hint);
            let message = format!("{} never had an image {name:?}", album.name());
            Err(Failure::new(Code::NotFound, message, hint))
        }
        _ => Err(ambiguous_name_failure(name, found.into_iter().map(|(_, name)| name).collect())),
    }
}

/// Leaves out what the program has done only for itself.
fn as_people_see(mut deeds: Vec<Deed>) -> Vec<Deed> {
    for deed in &mut deeds {
        if let Deed::Noted { notes, count, .. } = deed {
            let listed_count = notes.len();
            notes.retain(|note| crdt::note::CopyLine::of(note).is_none());
            // `keep-best` writes its lines last, so those beyond the list are of that kind too.
            if notes.len() < listed_count {
                *count = notes.len();
            }
        }
    }
    deeds.retain(|deed| !matches!(deed, Deed::Noted { count: 0, .. }));

    // Adding one's own images again replaces their entries. To people that is no removal.
    if let [
        Deed::Added { images: new, .. } | Deed::Restored { images: new, .. },
        Deed::Removed { images: old, count },
        ..,
    ] = &deeds[..]
        && old.len() == *count
        && old.iter().all(|old| new.iter().any(|new| old.hash == new.hash && old.name == new.name))
    {
        deeds.remove(1);
    }
    deeds
}
