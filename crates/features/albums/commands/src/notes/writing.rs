//! What all commands that write notes share: they choose images, plan notes for them, write these as one command, and give the
//! same reply.

use crdt::ImageView;
use crdt::note::{self, Field, Note};
use node::photos::details::Reading;
use node::photos::photo::Photo;
use node::photos::{PhotoCount, Photos, library_with};

use commands_core::arguments::spaced_names::file_extension;
use commands_core::changes::notes::{NamedNote, Notes};
use commands_core::common::apart;
use commands_core::entrances::announcements::{HideWarning, Publication, replaced_edit_line};
use commands_core::prelude::*;
use commands_core::printing::page::names_note;
use commands_core::selection::image_choice::{ImageChoice, looks_like_pattern};
use commands_core::selection::select::SelectFlags;

/// The reply of a command that writes notes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NotedImages {
    pub album: String,
    pub field: Field,
    /// Id of the command, hex, if it wrote something.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// What was written. One note of each photo comes first.
    pub changed: Vec<NamedNote>,
    /// How many photos these notes are about.
    pub photos: PhotoCount,
    /// Names of the chosen images that were so already.
    pub unchanged: Vec<String>,
    /// Names of the chosen images that have no date to shift.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undated: Vec<String>,
    /// For `set-place`: the place that was taken, and then others of its name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub places: Vec<String>,
    /// The links that showed an edit, and now show what has replaced it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replacement_seen_by: Vec<Publication>,
    /// For `set-top`: the photos that keep their edit, since the selected picture may show what that leaves out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_edits: Vec<String>,
    #[serde(flatten)]
    pub hide: HideWarning,
}

/// The notes that a command is about to write.
pub struct Plan {
    pub(crate) reply: NotedImages,
    notes: Vec<Note>,
    /// For each of `notes` that [`Plan::write`] has planned: its position, and the name of its image. The reply is made of
    /// these when the views of the images are gone, so that both are not in memory at once.
    written: Vec<(usize, String)>,
    /// The files that were so already, with their names.
    unchanged: Vec<(BlobHash, String)>,
    others_can_edit: bool,
    at: u64,
}

impl Plan {
    /// Plans a note about an image. A second one for the same file and key is passed over.
    pub fn write(&mut self, view: &ImageView, key: &str, value: Option<String>) {
        let (image, field) = (Some(view.image.hash), self.reply.field);
        self.written.push((self.notes.len(), view.name.clone()));
        self.notes.push(Note { image, field, key: key.to_owned(), value, at: self.at });
    }

    /// A file that only goes with its photo is left out, since the reply tells of that.
    fn unchanged_names(&self, photos: &Photos<'_>) -> Vec<String> {
        let changed = self.notes.iter().filter_map(|note| note.image);
        let files: BTreeSet<BlobHash> = changed.chain(self.unchanged.iter().map(|(file, _)| *file)).collect();

        let is_named = |file: BlobHash| {
            let top = photos.top_of(file);
            top == file || !files.contains(&top)
        };
        self.unchanged.iter().filter(|(file, _)| is_named(*file)).map(|(_, name)| name.clone()).collect()
    }

    fn finish(self) -> (NotedImages, Vec<Fact>) {
        let Plan { mut reply, notes, written, .. } = self;
        let (mut slots, mut is_repeated) = (BTreeSet::new(), vec![false; notes.len()]);
        for (position, name) in written {
            let note = &notes[position];
            match slots.insert((&note.image, &note.key)) {
                true => reply.changed.push(NamedNote { name, ..note.clone().into() }),
                false => is_repeated[position] = true,
            }
        }
        drop(slots);
        let kept = notes.into_iter().zip(is_repeated).filter(|(_, is_repeated)| !is_repeated);
        (reply, kept.map(|(note, _)| Fact::Note(note)).collect())
    }

    /// Plans finished notes. The reply tells of those of its own field.
    pub(crate) fn add(&mut self, album: &Album, notes: Vec<Note>) {
        for note in notes.iter().filter(|note| note.field == self.reply.field) {
            let view = note.image.and_then(|file| album.images_of_blob(&file).pop());
            let name = view.map(|view| view.name).unwrap_or_default();
            self.reply.changed.push(NamedNote { name, ..album.with_names(note.clone()).into() });
        }
        self.notes.extend(notes);
    }

    /// Plans to give a field without a key this value.
    pub(crate) fn set(&mut self, album: &Album, view: &ImageView, value: Option<String>) {
        match album.noted(&view.image.hash, self.reply.field) == value.as_deref() {
            true => self.confirm(album, view, "", value),
            false => self.write(view, "", value),
        }
    }

    /// As [`Plan::set`], for a detail that Photos reads across the albums of the `library`. If another album's value counts there, the
    /// note is written although this album has it, since the user has asked for it later.
    pub(crate) fn set_detail(
        &mut self,
        library: &[&Album],
        album: &Album,
        view: &ImageView,
        value: Option<String>,
    ) {
        let field = self.reply.field;
        let can_count = value.is_some() || Reading::of(field) == Reading::LastChange;

        if can_count && Photo::among(library, view.image.hash).noted(field) != value.as_deref() {
            self.write(view, "", value);
        } else {
            self.set(album, view, value);
        }
    }

    /// Lets each note count in Photos against all that this computer knows, whatever its clock says.
    fn date_after_what_is_replaced(&mut self, library: &[&Album]) {
        for note in &mut self.notes {
            if let Some(file) = note.image
                && matches!(Reading::of(note.field), Reading::LastChange | Reading::LastValue)
            {
                note.at = Photo::among(library, file).time_for_change(note.field, note.at);
            }
        }
    }

    /// Plans a value that an image shows already. If that settles a collision, it counts as a change.
    pub(crate) fn confirm(&mut self, album: &Album, view: &ImageView, key: &str, value: Option<String>) {
        let note =
            Note { key: key.to_owned(), ..Note::of_file(view.image.hash, self.reply.field, value, self.at) };
        if album.is_disputed(&note) {
            return self.write(view, key, note.value);
        }

        self.leave(view);
        self.repeat(album, vec![note]);
    }

    /// As [`Plan::set`] without a value, where that is a choice which has to count against one made apart.
    pub(crate) fn choose_none(&mut self, album: &Album, view: &ImageView) {
        let planned_before = self.notes.len();
        self.set(album, view, None);

        if self.others_can_edit && self.notes.len() == planned_before {
            self.notes.push(Note::of_file(view.image.hash, self.reply.field, None, self.at));
        }
    }

    /// Plans those of these notes that are worth writing, although the album shows their values already.
    pub(crate) fn repeat(&mut self, album: &Album, mut notes: Vec<Note>) {
        notes.retain(|note| apart::is_worth_repeating(album, note, self.others_can_edit));
        self.notes.extend(notes);
    }

    /// If nothing is planned so far: as [`Plan::repeat`], for what this command's field says of a person.
    pub(crate) fn repeat_if_empty(&mut self, album: &Album, person: &note::people::Person) {
        if self.notes.is_empty() {
            self.repeat(album, person.repeat(album, self.reply.field, None, self.at));
        }
    }

    /// Notes that an image is as it should be.
    pub(crate) fn leave(&mut self, view: &ImageView) {
        self.unchanged.push((view.image.hash, view.name.clone()));
    }
}

/// Writes what `make_plan` plans, as one command, and waits until it is on disk.
pub async fn write_notes(
    node: &Handle,
    album_label: Option<AlbumLabel>,
    field: Field,
    make_plan: impl FnOnce(&Snapshot, &Album, &mut Plan) -> Result<()> + Send + 'static,
) -> Result<NotedImages> {
    let plan_notes = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        rights::require_role(
            node,
            album,
            if field == Field::Comment { Role::Viewer } else { Role::Contributor },
        )?;
        let reply = NotedImages {
            album: album.name().to_owned(),
            field,
            id: None,
            changed: Vec::new(),
            photos: PhotoCount::default(),
            unchanged: Vec::new(),
            undated: Vec::new(),
            places: Vec::new(),
            replacement_seen_by: Vec::new(),
            kept_edits: Vec::new(),
            hide: HideWarning::default(),
        };
        let others_can_edit = apart::others_can_edit(node, album);
        let mut plan = Plan {
            reply,
            notes: Vec::new(),
            written: Vec::new(),
            unchanged: Vec::new(),
            others_can_edit,
            at: clock_ms(),
        };
        make_plan(node, album, &mut plan)?;

        let changed_notes = plan.written.iter().map(|(position, _)| &plan.notes[*position]);
        let choices = changed_notes.filter(|note| note.field == Field::Top);
        plan.reply.replacement_seen_by =
            Publication::showing_edits_of(node, album, choices.filter_map(|note| note.image));

        plan.date_after_what_is_replaced(&library_with(node, album));
        let photos = Photos::of_album(node, album);
        plan.reply.unchanged = plan.unchanged_names(&photos);
        let (mut reply, facts) = plan.finish();

        let file_of = |note: &NamedNote| note.hash.map(|hash| hash.0);
        photos.put_photos_first(&mut reply.changed, file_of);
        reply.photos = photos.count_touched(reply.changed.iter().filter_map(file_of));
        Ok((reply, album.id(), Wish::draft(facts, Vec::new())))
    };
    let (reply, edit) = plan_edit(node, Origin::Person, plan_notes).await?;
    let id = edit.write(node).await?.map(|command| command.hex());
    Ok(NotedImages { id, ..reply })
}

/// Tells the images from the text in `NAME TEXT…`. A shell makes many names of `*.jpg`, so if all words but the last are names of
/// images, the last alone is the text. Where flags choose the images, all words are the text unless the first looks like a name.
pub(crate) fn images_and_text(
    node: &Snapshot,
    album: &Album,
    mut words: Vec<String>,
    select: SelectFlags,
    example: &str,
) -> Result<(Vec<ImageView>, String)> {
    let is_name = |word: &String| matches!(album.image_named(word), crdt::Found::One(_));
    // A mistyped `sunst.jpg` has to fail, and must not begin the text of all selected images.
    let looks_like_name = |word: &String| {
        let is_known = !matches!(album.image_named(word), crdt::Found::None);
        is_known || looks_like_pattern(word) || file_extension(word).is_some()
    };
    let name_count = match words.split_last() {
        Some((_, others)) if select.narrows() && !others.first().is_some_and(looks_like_name) => 0,
        Some((_, names @ [_, ..])) if names.iter().all(is_name) => names.len(),
        Some((_, [_, ..])) => 1,
        _ => {
            return Err(Failure::new(
                Code::Usage,
                "an image and a text are needed",
                format!("for example: {example}"),
            ));
        }
    };
    let text = words.split_off(name_count).join(" ");
    Ok((ImageChoice { names: words, select }.find(node, album)?, text))
}

impl Show for NotedImages {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(self.photos.get())
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album field id changed unchanged undated places replacement_seen_by")
                .visitor_details("kept_edits links_of_others"),
        )
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.changes_page();

        if !self.kept_edits.is_empty() {
            let photos = human::list_names(&self.kept_edits, 20);
            page.notes += &format!("skipped, since that would show what their edits leave out: {photos}\n");
            page.notes += "\0/filter NAME RECIPE --show adds steps to an edit; \0/setTop NAME replaces it\n";
        }
        page.notes.extend(self.hide.warnings().iter().map(|warning| format!("{warning}\n")));
        page
    }
}

impl NotedImages {
    fn changes_page(&self) -> Page {
        let mut notes = names_note("unchanged", &self.unchanged, 5)
            + &names_note("without an exact date to shift, which \0/setDate --to gives", &self.undated, 5)
            + &replaced_edit_line(&self.replacement_seen_by);
        if self.field == Field::Listed
            && self.changed.iter().any(|it| it.value.as_deref() == Some(note::people::FORGOTTEN))
        {
            notes += "the name stays in the album's history, and inside files that came with it\n";
        }
        if self.field == Field::Person {
            // The first line tells of only one person.
            let (taken_off, named): (Vec<_>, Vec<_>) =
                self.changed.iter().partition(|note| note.value.as_deref() == Some(note::people::NO));
            let names: BTreeSet<String> = taken_off.iter().map(|note| note.key.clone()).collect();
            if !named.is_empty() {
                notes += &names_note("taken off", &Vec::from_iter(names), 5);
            }
        }
        if let [_, others @ ..] = &self.places[..]
            && !others.is_empty()
        {
            notes += &format!("others of that name: {}\n", clean(&others.join("; ")));
        }
        let place = self.places.first().map(|name| format!(" ({})", clean(name))).unwrap_or_default();
        let album = clean(&self.album);
        if self.changed.is_empty() {
            if self.id.is_some() {
                notes +=
                    "it was written again, so that it counts against changes that others made meanwhile\n";
            }
            return Page { out: format!("{album}: nothing changed\n"), notes, next: None };
        }
        let done = Notes {
            field: self.field,
            count: self.changed.len() as u64,
            photos: self.photos,
            notes: self.changed.clone(),
        };
        Page {
            out: format!("{album}: {}{place}\n", done.text()),
            notes,
            next: Some("\0/undo takes it back".to_owned()),
        }
    }
}
