//! What the owner says about an album: its name, description and cover, and that it is deleted. The commands that change one of
//! these share `change_album` and its reply.

use crdt::Draft;
use crdt::note::{Field, Note};

use super::only_here::OnlyHere;
use commands_core::common::apart;
use commands_core::prelude::*;

/// Width to which a description is cut in the list of albums, in columns.
const SUMMARY_COLUMNS: usize = 72;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AboutAlbum {
    pub description: Option<String>,
    /// The name of the image that stands for the album.
    pub cover: Option<String>,
    /// The hash of that image.
    pub cover_hash: Option<Hex<BlobHash>>,
    /// Whether the owner has deleted the album.
    pub deleted: bool,
}

impl AboutAlbum {
    pub(crate) fn of(album: &Album) -> Self {
        let cover = album.cover().and_then(|file| album.images_of_blob(&file).into_iter().next());
        Self {
            description: album.description().map(str::to_owned),
            cover_hash: cover.as_ref().map(|view| view.image.hash.into()),
            cover: cover.map(|view| view.name),
            deleted: album.is_deleted(),
        }
    }

    /// All of it, in whole lines.
    pub(crate) fn lines(&self) -> String {
        let description =
            self.description.iter().flat_map(|text| commands_core::selection::entries::word_lines(text));
        self.marks().chain(description).map(|line| format!("  {line}\n")).collect()
    }

    /// One short line; empty if there is nothing to say.
    pub(crate) fn summary(&self) -> String {
        let description = self.description.as_ref().map(|text| text.replace(['\n', '\t'], " "));
        shorten(&self.marks().chain(description).collect::<Vec<_>>().join("; "), SUMMARY_COLUMNS)
    }

    fn marks(&self) -> impl Iterator<Item = String> {
        let cover = self.cover.as_ref().map(|name| format!("cover {}", shorten(name, IMAGE_NAME_COLUMNS)));
        self.deleted.then(|| "deleted by its owner".to_owned()).into_iter().chain(cover)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AlbumPart {
    Name,
    Description,
    Cover,
    Deleted,
}

/// An album as it is after a command has changed a part of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChangedAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Id of the command, hex; `null` if the album was so already.
    pub id: Option<String>,
    pub changed: AlbumPart,
    /// Its name before the command.
    pub was: String,
    #[serde(flatten)]
    pub about: AboutAlbum,
    /// Only for `delete-album`.
    #[serde(flatten)]
    pub only_here: OnlyHere,
}

/// The edit that sets a field of the album from `present` to `value`. It may be empty if they are equal.
pub(super) fn set_note(
    node: &Snapshot,
    album: &Album,
    field: Field,
    present: Option<&str>,
    value: Option<String>,
) -> Draft {
    let note = Some(Note::of_album(field, value, clock_ms())).filter(|note| {
        present != note.value.as_deref()
            || apart::is_worth_repeating(album, note, apart::has_other_computer(node))
    });
    Draft { facts: note.into_iter().map(Fact::from).collect(), removes: Vec::new() }
}

/// Checks that the user owns the album, and writes the edit that `plan` returns.
pub(super) async fn change_album(
    node: &Handle,
    label: Option<AlbumLabel>,
    changed: AlbumPart,
    plan: impl FnOnce(&Node, &Album) -> Result<Draft> + Send + 'static,
) -> Result<ChangedAlbum> {
    let write = move |node: &mut Node| {
        let album = node.album(label.as_deref())?;
        require_owner(node, album, changed)?;
        let (id, was, draft) = (album.id(), album.name().to_owned(), plan(node, album)?);
        let edit = write_edit_by(node, Origin::Person, id, draft.facts, draft.removes)?;
        let album = album_here(node, id)?;
        let reply = ChangedAlbum {
            album: album.name().to_owned(),
            album_id: id.into(),
            id: edit.as_ref().map(|edit| edit.command.hex()),
            changed,
            was,
            about: AboutAlbum::of(album),
            only_here: OnlyHere::default(),
        };
        Ok::<_, Failure>((id, reply, edit))
    };
    let (id, reply, edit) = node.with(write).await??;
    stored_command(edit).await?;
    if changed == AlbumPart::Name {
        // The central server has the name in the album's member list. If it is away, it is told later.
        central::announce_members(node, id).await;
    }
    Ok(reply)
}

fn require_owner(node: &Node, album: &Album, part: AlbumPart) -> Result<()> {
    rights::require_role(node, album, Role::Viewer)?;
    if node.my_role(album) == Role::Owner {
        return Ok(());
    }
    let owner = album.owner().map(|owner| node.name_of(&owner)).unwrap_or_default();
    let (deed, hint) = match part {
        AlbumPart::Name => ("rename", format!("ask {owner}")),
        AlbumPart::Description => ("describe", format!("ask {owner}")),
        AlbumPart::Cover => ("choose the cover of", format!("ask {owner}")),
        AlbumPart::Deleted => {
            ("delete", "\0/quitAlbum ends your membership and frees the album's disk space".to_owned())
        }
    };
    Err(Failure::new(Code::Denied, format!("only its owner can {deed} {}", album.name()), hint))
}

impl Show for ChangedAlbum {
    fn changed_photo_count(&self) -> Option<u64> {
        (!matches!(self.changed, AlbumPart::Deleted)).then_some(0)
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album album_id id changed was description cover cover_hash deleted"))
    }

    fn new_album_name(&self) -> Option<&str> {
        (self.changed == AlbumPart::Name).then_some(&self.album)
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.change_page();
        page.notes += &self.only_here.offer(&self.album);
        page
    }
}

impl ChangedAlbum {
    fn change_page(&self) -> Page {
        let (album, AboutAlbum { description, cover, .. }) = (clean(&self.album), &self.about);
        let out = match (self.changed, description, cover) {
            _ if self.id.is_none() => return format!("nothing changed in {album}\n").into(),
            (AlbumPart::Name, ..) if self.was == self.album => format!("kept the name {album}"),
            (AlbumPart::Name, ..) => format!("renamed {} to {album}", clean(&self.was)),
            (AlbumPart::Description, Some(text), _) => {
                format!("described {album}: {}", shorten(&text.replace(['\n', '\t'], " "), SUMMARY_COLUMNS))
            }
            (AlbumPart::Description, None, _) => format!("cleared the description of {album}"),
            (AlbumPart::Cover, _, Some(name)) => {
                format!("made {} the cover of {album}", shorten(name, IMAGE_NAME_COLUMNS))
            }
            (AlbumPart::Cover, _, None) => format!("cleared the cover of {album}"),
            (AlbumPart::Deleted, ..) => {
                let next = match self.id.as_deref().map(human::short_id) {
                    Some(id) => {
                        format!(
                            "\0/undo {id} takes the deletion back; \0/quitAlbum frees its disk space here"
                        )
                    }
                    None => "\0/quitAlbum frees its disk space here".to_owned(),
                };
                let notes = "each member is told, and decides whether to keep a copy; yours is still here\n";
                return Page { notes: notes.to_owned(), ..page_with_next(format!("deleted {album}"), next) };
            }
        };
        page_with_next(out, "\0/undo takes it back")
    }
}
