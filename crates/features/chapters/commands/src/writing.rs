//! What `chapter` and `arrange` share: they find photos, write notes as one command, and give the same reply.

use std::collections::HashSet;

use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{SelectFlags, Sort};
use crdt::note::Note;
use crdt::order::{NoRoom, Pen};
use node::photos::{PhotoCount, Photos};
use node::timeline::{AlbumOrder, new_pen};

/// Up to so many photos are named in a reply.
const NAMED_MAX: usize = 3;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangedOrder {
    pub album: String,
    /// Id of the command, hex, if it wrote something.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// How many photos have got another place.
    pub photos: PhotoCount,
    /// What was done, in words.
    pub steps: Vec<String>,
}

/// A command that is being planned.
pub(crate) struct Planning<'a> {
    pub node: &'a Snapshot,
    pub album: &'a Album,
    pub pen: Pen,
    notes: Vec<Note>,
    reply: ChangedOrder,
}

impl Planning<'_> {
    /// Adds notes about a chapter.
    pub(crate) fn add(&mut self, notes: Vec<Note>, done: String) {
        self.notes.extend(notes);
        self.reply.steps.push(done);
    }

    /// Adds the positions of some of the `chosen` photos. `done` gets the words for those.
    pub(crate) fn add_positions(
        &mut self,
        chosen: &[BlobHash],
        notes: Vec<Note>,
        done: impl FnOnce(&str) -> String,
    ) {
        if notes.is_empty() {
            return;
        }
        let files = || notes.iter().filter_map(|note| note.image);
        self.reply.photos = Photos::of_album(self.node, self.album).count_touched(files());

        let photos = if notes.len() <= NAMED_MAX {
            let moved = chosen.iter().filter(|photo| files().any(|file| file == **photo));
            let views = moved.filter_map(|file| self.album.images_of_blob(file).into_iter().next());
            let names: Vec<String> = views.map(|view| view.name).collect();
            human::list_names(&names, NAMED_MAX)
        } else {
            self.reply.photos.to_string()
        };
        self.reply.steps.push(done(&photos));

        // They come first, so that each is in the same op as in another member's arrangement of the same photos (`crdt::order`).
        self.notes.splice(..0, notes);
    }

    /// The tops of the chosen photos, each once: as they were typed, or as `--sort` says, or else as they stand now.
    pub(crate) fn chosen_photos(&self, order: &AlbumOrder, which: &ImageChoice) -> Result<Vec<BlobHash>> {
        let is_one_photo = which.single_name().is_some_and(|name| image_named(self.album, name).is_ok())
            || which.select.ids.as_ref().is_some_and(|ids| ids.len() == 1);

        // Sorting takes a pass over the album, which one photo does not need.
        let usual = if is_one_photo { Sort::Date } else { Sort::Album };
        let select =
            SelectFlags { stacks: true, sort: which.select.sort.or(Some(usual)), ..which.select.clone() };
        let views = ImageChoice { names: which.names.clone(), select }.find_chosen(self.node, self.album)?;

        let mut seen = HashSet::new();
        let tops =
            which.in_typed_order(self.album, views).into_iter().map(|view| order.top_of(view.image.hash));
        Ok(tops.filter(|top| seen.insert(*top)).collect())
    }
}

pub(crate) fn no_room(error: NoRoom) -> Failure {
    let hint = "arranging all photos of the chapter at once mends this: \0/arrange --chapter TITLE --first";
    Failure::new(Code::TooLarge, error.to_string(), hint)
}

/// Writes what `make_plan` plans, and waits until it is on disk.
pub(crate) async fn write_order(
    call: Call<'_>,
    make_plan: impl FnOnce(&mut Planning<'_>, &AlbumOrder) -> Result<()> + Send + 'static,
) -> Result<ChangedOrder> {
    let label = call.album;
    let plan = move |node: &Snapshot| {
        let album = node.album(label.as_deref())?;
        rights::require_role(node, album, Role::Contributor)?;

        let reply = ChangedOrder { album: album.name().to_owned(), ..ChangedOrder::default() };
        let mut planning = Planning { node, album, pen: new_pen(node), notes: Vec::new(), reply };
        make_plan(&mut planning, &AlbumOrder::of(node, album))?;

        let facts = planning.notes.into_iter().map(Fact::Note).collect();
        Ok((planning.reply, album.id(), Wish::draft(facts, Vec::new())))
    };

    let (reply, edit) = plan_edit(call.node, Origin::Person, plan).await?;
    let id = edit.write(call.node).await?.map(|command| command.hex());
    Ok(ChangedOrder { id, ..reply })
}

impl Show for ChangedOrder {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(self.photos.get())
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album id photos"))
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let album = clean(&self.album);
        if self.steps.is_empty() {
            return format!("{album}: nothing changed\n").into();
        }
        let out = format!("{album}: {}\n", clean(&self.steps.join("; ")));
        Page { out, notes: String::new(), next: Some("\0/getImages, \0/undo".to_owned()) }
    }
}
