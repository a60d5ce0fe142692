//! A typed change with `--all-albums`. It finds the photos that the names and flags mean, and then goes the way of a change in Photos.
//!
//! Effects of `InAllAlbums`: part of `remove-image`.

use super::ChangedPhotos;
use crate::page_command::{CarryOut, PageCommand, PageFields, PageSender, Runner};
use commands_core::command::Agreed;
use commands_core::outsiders::uncovering::require_consent;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, ForPhotos, Meant, Shelf};
use commands_core::selection::image_choice::{ImageChoice, looks_like_pattern};
use commands_core::selection::page_image::PageImage;
use commands_core::selection::select::SelectFlags;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InAllAlbums {
    /// The page's name for the command, and its fields.
    command: String,
    fields: PageFields,
    which: ImageChoice,
}

impl InAllAlbums {
    /// The request to send in place of a change that was typed with `--all-albums`. `None` for any other request.
    pub fn instead_of(request: &Request) -> Result<Option<Self>> {
        if request.album() != Some(ALL_ALBUMS) {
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
        Ok(Some(Self { command: command.to_owned(), fields, which }))
    }

    /// Takes the place of `run`, as for a [`PageCommand`].
    pub async fn run_with(
        self,
        agreed: Agreed,
        carry_out: CarryOut,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        let (album, which) = (Some(ALL_ALBUMS.to_owned()), self.which.clone());
        let photos =
            Meant::by(node, album.clone()).await?.read(node, move |shelf| find_photos(shelf, &which)).await?;

        let mut asked = Request::from(self.clone());
        asked.agreed = agreed.clone();
        let runner = Runner { carry_out, node, progress_sender, agreed: agreed.clone() };
        let Self { command, fields, .. } = self;
        let change = PageCommand {
            album,
            command,
            fields,
            images: Some(photos),
            uploads: None,
            sender: PageSender::Local,
            agreed,
        };

        let result = change.work(&runner).await;
        // After a yes the door has to send this request again, and not the part that has asked.
        if let Some(question) = result.as_ref().err().and_then(Question::<Request>::of) {
            require_consent(&asked, question.uncovered.clone())?;
        }
        result
    }
}

/// Errors: `not_found` if a name or the flags find nothing; `ambiguous` if different photos have one of the names.
fn find_photos(shelf: &Shelf<'_>, which: &ImageChoice) -> Result<Vec<PageImage>> {
    let mut named = BTreeSet::new();
    for name in &which.names {
        let by_name = ImageChoice::from_names(vec![name.clone()]);
        let with_namesakes =
            |album: &Album| Ok([by_name.find(shelf.node, album)?, album.namesakes(name)].concat());
        let found = shelf.find_in_each(&with_namesakes)?;

        let files: BTreeSet<BlobHash> = found.iter().map(|(_, view)| view.image.hash).collect();
        if files.len() > 1 && !looks_like_pattern(name) {
            let message = format!("{} photos are named {name:?}, so nothing was done", files.len());
            let digits: Vec<String> =
                files.iter().map(|file| human::short_id(&file.hex()).to_string()).collect();
            let hint = format!("give the first digits of one's hash: {}", human::list_names(&digits, 8));
            return Err(Failure::new(Code::Ambiguous, message, hint));
        }
        named.extend(files);
    }

    let named = Vec::from_iter(named);
    let (found, _) = which.select.find_across(shelf, (!which.names.is_empty()).then_some(&named[..]))?;
    if found.is_empty() {
        return Err(Failure::new(Code::NotFound, "no photo matches", "\0/getImages --all-albums shows all"));
    }
    Ok(found
        .into_iter()
        .map(|(_, view)| PageImage { hash: view.image.hash.hex(), name: view.name })
        .collect())
}

impl Command for InAllAlbums {
    const NAME: &str = "in-all-albums";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    type Reply = ChangedPhotos;

    fn changes(&self) -> bool {
        true
    }

    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        Some((Some(ALL_ALBUMS), &mut self.which.select))
    }

    async fn run(self, _node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let message = "a change in all albums has to be carried out by `run_with`";
        Err(Failure::new(Code::Internal, message, "please report this"))
    }
}
