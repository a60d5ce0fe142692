//! A typed change with `--all-albums`. It finds the photos that the names and flags mean, and then goes the way of a change in Photos.
//!
//! Effects of `InAllAlbums`: part of `remove-image`.

use super::told_dates::ToldDates;
use albums_commands::notes::own_captions::OwnCaptions;
use crdt::Found;
use crdt::story::GoneView;
use node::images::pattern::Pattern;
use serde_json::{Value, json};

use super::ChangedPhotos;
use super::parts::page_image;
use crate::page_command::{CarryOut, PageCommand, PageFields, PageSender, Runner};
use crate::web::whole_trash::WholeTrash;
use commands_core::admission::AlbumChoice;
use commands_core::command::Agreed;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, ForPhotos, Meant, Shelf, Shelved};
use commands_core::selection::image_choice::{
    ImageChoice, looks_like_pattern, removed_image_named, view_of_removed,
};
use commands_core::selection::page_image::PageImage;
use commands_core::selection::select::SelectFlags;
use history_commands::purge::trash::Trash;

const LISTS_HINT: &str = "\0/getImages --all-albums and \0/trash --all-albums list them";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InAllAlbums {
    /// The page's name for the command, and its fields.
    command: String,
    fields: PageFields,
    which: ImageChoice,
}

/// What the user has to agree to first.
struct Questions {
    own_captions: OwnCaptions,
    told_dates: ToldDates,
}

impl InAllAlbums {
    /// The request to send in place of `trash` or a change that was typed with `--all-albums`. `None` for any other request.
    pub fn instead_of(request: &Request) -> Result<Option<Request>> {
        if let Some(trash) = request.get::<Trash>().filter(|_| request.album.as_deref() == Some(ALL_ALBUMS)) {
            let (offset, limit) = (trash.offset, trash.limit.unwrap_or(usize::MAX));
            return Ok(Some(WholeTrash { offset, limit, ..WholeTrash::default() }.into()));
        }
        if request.changed_album() != Some(ALL_ALBUMS) {
            return Ok(None);
        }
        let Some(ForPhotos { command, fields, which }) = request.for_photos() else { return Ok(None) };

        if !which.select.stacks {
            return Err(Failure::new(
                Code::Usage,
                "--all-albums changes whole photos",
                "leave out --no-stacks",
            ));
        }
        let fields = PageFields(fields.as_object().cloned().unwrap_or_default());
        let which = which.refuse_if_empty("--all-albums sunset.jpg")?;
        Ok(Some(Self { command: command.to_owned(), fields, which }.into()))
    }

    /// Takes the place of `run`, as for a [`PageCommand`].
    pub async fn run_with(
        self,
        agreed: Agreed,
        carry_out: CarryOut,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        let (album, typed) = (Some(ALL_ALBUMS.into()), self.clone());
        let meant = Meant::by(node, album.clone()).await?;
        let (photos, fields, questions) =
            meant.read(node, move |shelf| typed.into_page_fields(shelf)).await?;
        questions.own_captions.ask()?;
        questions.told_dates.ask()?;

        let mut asked = Request::from(self.clone());
        let runner = Runner { carry_out, node, progress_sender, agreed: agreed.clone() };
        let change = PageCommand {
            album,
            command: self.command,
            fields,
            images: Some(photos),
            sender: PageSender::Local,
            agreed,
        };

        // After a yes the door has to send this request again, and not the part that has asked.
        let ask_for_whole = |failure: Failure| {
            let Some(question) = Question::<Request>::of(&failure).cloned() else { return failure };
            asked.agreed = question.confirmed.agreed.clone();
            Question { confirmed: asked, ..question }.attached_to(failure)
        };
        change.work(&runner).await.map_err(ask_for_whole)
    }

    fn into_page_fields(self, shelf: &Shelf<'_>) -> Result<(Vec<PageImage>, PageFields, Questions)> {
        let Self { command, mut fields, which } = self;
        let found = if command == "restore" {
            let (found, removals) = find_removed_photos(shelf, &which)?;
            fields.0.insert("removals".to_owned(), removals);
            fields.0.insert("album_choice".to_owned(), json!(AlbumChoice::Guessed));
            found
        } else {
            find_photos(shelf, &which)?
        };

        if found.is_empty() {
            return Err(Failure::new(Code::NotFound, "no photo matches", LISTS_HINT));
        }

        let views = found.iter().map(|(_, view)| view);
        let caption = fields.0.get("words").and_then(|words| words[0].as_str());
        let own_captions =
            caption.map(|caption| OwnCaptions::among(shelf, views.clone(), caption)).unwrap_or_default();
        let is_shift = fields.0.get("shift").is_some_and(Value::is_string);
        let told_dates = if is_shift { ToldDates::among(shelf, views.clone()) } else { ToldDates::default() };
        Ok((views.map(page_image).collect(), fields, Questions { own_captions, told_dates }))
    }
}

fn find_photos(shelf: &Shelf<'_>, which: &ImageChoice) -> Result<Vec<Shelved>> {
    let named = files_named(&which.names, &|name| {
        let by_name = ImageChoice::from_names(vec![name.to_owned()]);
        let with_namesakes =
            |album: &Album| Ok([by_name.find(shelf.node, album)?, album.namesakes(name)].concat());
        Ok(shelf.find_in_each(&with_namesakes)?.iter().map(|(_, view)| view.image.hash).collect())
    })?;

    let named = Vec::from_iter(named);
    Ok(which.select.find_across(shelf, (!which.names.is_empty()).then_some(&named[..]))?.0)
}

/// Finds photos among those that the Trash lists. Also returns the field `removals`, which has the last removal of each.
fn find_removed_photos(shelf: &Shelf<'_>, which: &ImageChoice) -> Result<(Vec<Shelved>, Value)> {
    let listed = WholeTrash { limit: usize::MAX, ..WholeTrash::default() }.read(shelf.node).photos;
    let removals: BTreeMap<&Hex<BlobHash>, &[String]> =
        listed.iter().map(|photo| (&photo.hash, &photo.removals[..1])).collect();

    let mut trashes = BTreeMap::new();
    for album in &shelf.albums {
        let mut gone = album.gone();
        gone.retain(|view| removals.contains_key(&Hex(view.image.hash)));
        trashes.insert(album.id(), gone);
    }

    let named = files_named(&which.names, &|name| {
        let pattern = Pattern::new(name).ok();
        let is_meant = |view: &&GoneView| {
            pattern.as_ref().is_some_and(|pattern| pattern.matches(&view.image.name))
                || !matches!(removed_image_named(std::slice::from_ref(*view), name), Found::None)
        };
        Ok(trashes.values().flatten().filter(is_meant).map(|view| view.image.hash).collect())
    })?;

    let is_named = |view: &&GoneView| which.names.is_empty() || named.contains(&view.image.hash);
    let select = SelectFlags { stacks: false, ..which.select.clone() };
    let (found, _) = select.select_across(shelf, None, &|_, album| {
        Ok(trashes[&album.id()].iter().filter(is_named).map(view_of_removed).collect())
    })?;
    Ok((found, json!(removals)))
}

/// Errors: `not_found` if a name finds nothing; `ambiguous` if different photos have one of the names.
fn files_named(
    names: &[String],
    find: &dyn Fn(&str) -> Result<BTreeSet<BlobHash>>,
) -> Result<BTreeSet<BlobHash>> {
    let mut named = BTreeSet::new();
    for name in names {
        let files = find(name)?;
        if files.is_empty() {
            return Err(Failure::new(Code::NotFound, format!("no photo matches {name:?}"), LISTS_HINT));
        }
        if files.len() > 1 && !looks_like_pattern(name) {
            let message = format!("{} photos are named {name:?}, so nothing was done", files.len());
            let digits: Vec<String> =
                files.iter().map(|file| human::short_id(&file.hex()).to_string()).collect();
            let hint = format!("give the first digits of one's hash: {}", human::list_names(&digits, 8));
            return Err(Failure::new(Code::Ambiguous, message, hint));
        }
        named.extend(files);
    }
    Ok(named)
}

impl Command for InAllAlbums {
    const NAME: &str = "in-all-albums";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    type Scope = OfHome;
    type Reply = ChangedPhotos;

    fn changes(&self) -> bool {
        true
    }

    fn selection(&mut self) -> Option<&mut SelectFlags> {
        Some(&mut self.which.select)
    }

    async fn run(self, _call: Call<'_>) -> Result<Self::Reply> {
        let message = "a change in all albums has to be carried out by `run_with`";
        Err(Failure::new(Code::Internal, message, "please report this"))
    }
}
